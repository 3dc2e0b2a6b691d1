"""The text of the rule that a failure cites, and the step whose hints cover that rule.

The cells below a check belong to its tests, but a test can fail on an earlier step's rule.
"""

from __future__ import annotations

from autograder.base.catalog import LABS, given_file
from autograder.base.failure import INVARIANTS, Rule
from autograder.base.steps import steps_of
from autograder.grading.handout_rules import (
    HARDENING_SECTION,
    hardening_clauses,
    rule_label,
    rules_in,
)
from autograder.grading.notebook.events import Help


def find_help(lab: str, test: str, rule: Rule | None, clause: str = "") -> Help | None:
    """Return the help for a test's failure, or None without a rule or its handout.

    If the broken `clause` is known, the rule's other clauses are left out.
    """
    if rule is None:
        return None
    handout = _read(rule.lab, "README.md")
    if rule.lab == lab and (text := hardening_clauses(handout).get((rule.number, clause))):
        label = rule_label(HARDENING_SECTION)
        return Help(label, text, _find_step(lab, test, label))
    for part in rules_in(handout):
        if (part.section, part.number or 0) == (rule.section, rule.number):
            text = part.split([clause])[0] if clause in part.clauses else part.text
            if rule.lab != lab:
                return Help(f"{part.label} (lab {rule.lab})", text)
            if rule.section == INVARIANTS:  # steps cite this section only as a whole
                return Help(part.label, text)
            return Help(part.label, text, _find_step(lab, test, part.label))
    return None


def _find_step(lab: str, test: str, label: str) -> str:
    """Return the test's step if its hints cover a rule, or else the first earlier one that does."""
    earlier = ""
    for step in steps_of(LABS[lab]):
        found = step.title if label in step.rules else ""
        if test in step.tests:
            return found or earlier
        earlier = earlier or found
    return earlier


def _read(lab: str, name: str) -> str:
    try:
        return given_file(f"{lab}/{name}").read_text("utf-8", errors="replace")
    except OSError:  # a browser has no Markdown files, and a handout may omit a lower lab
        return ""
