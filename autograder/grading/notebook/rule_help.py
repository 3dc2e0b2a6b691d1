"""The text of the rule that a failure cites, and the step whose hints cover that rule.

The cells below a check belong to its tests, but a test can fail on an earlier step's rule.
"""

from __future__ import annotations

from autograder.catalog import given_file
from autograder.failure import INVARIANTS, Rule
from autograder.grading.handout_rules import HINTS_FILE, rules_in
from autograder.grading.notebook.events import Help


def find_help(lab: str, module: str, test: str, rule: Rule | None) -> Help | None:
    """Return the help for a test's failure, or None without a rule or its handout."""
    if rule is None:
        return None
    for part in rules_in(_read(rule.lab, "README.md")):
        if (part.section, part.number or 0) == (rule.section, rule.number):
            if rule.lab != lab:
                return Help(f"{part.label} (lab {rule.lab})", part.text)
            if rule.section == INVARIANTS:  # steps cite this section only as a whole
                return Help(part.label, part.text)
            return Help(part.label, part.text, _find_step(lab, module, test, part.label))
    return None


def _find_step(lab: str, module: str, test: str, label: str) -> str:
    """Return the test's step if its hints cover a rule, or else the first earlier one that does."""
    earlier = ""
    for step in _read(lab, HINTS_FILE).split("\n## ")[1:]:
        title, *lines = step.splitlines()
        found = title if f"- {label}" in lines and "<details>" in lines else ""
        if {f"{lab}/{module}", f"labs/{lab}::{test}"} & {*step.split()}:
            return found or earlier
        earlier = earlier or found
    return earlier


def _read(lab: str, name: str) -> str:
    try:
        return given_file(f"{lab}/{name}").read_text("utf-8", errors="replace")
    except OSError:  # a browser has no Markdown files, and a handout may omit a lower lab
        return ""
