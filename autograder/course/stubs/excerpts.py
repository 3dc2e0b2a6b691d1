"""The parts of a lab's handout and design notes that its pages and its notebook include."""

from __future__ import annotations

import re
from collections.abc import Collection, Sequence
from pathlib import Path

from autograder.base.failure import RULES
from autograder.course.stubs.markers import StubsError
from autograder.grading.handout_rules import FENCE_OR_HEADING, Rule, rules_in

_TITLE = re.compile(r"\A\*\*[^*]+\.\*\*\s*")
_DETAILS = "\n## Details of the reference"  # the rest of the notes needs the reference's source


def select_rules(handout: str, names: str) -> list[Rule]:
    """Return the rules and sections in a list such as "1, 2, Budgets", or raise `StubsError`."""
    rules = (rule for rule in rules_in(handout) if rule.section == RULES or not rule.number)
    by_name = {str(rule.number or rule.section): rule for rule in rules}
    try:
        return [by_name[name.strip()] for name in names.split(",")]
    except KeyError as error:
        raise StubsError(f"the handout has no rule or section {error}.") from None


def select_clauses(rules: Sequence[Rule], titles: str) -> list[str]:
    """Split a list such as "Full disk; Timers". Raise `StubsError` unless `rules` have these clauses."""
    selected = [" ".join(title.split()) for title in titles.split(";") if title.strip()]
    known = [title for rule in rules for title in rule.clauses]
    for title in selected:
        if title not in known:
            labels = ", ".join(repr(rule.label) for rule in rules)
            raise StubsError(
                f"{title!r} is not a clause of {labels}. The clauses are: {'; '.join(known) or 'none'}."
            )
    return selected


def split_rule(rule: Rule, clauses: Collection[str] = ()) -> tuple[str, str]:
    """Return the two texts of `Rule.split`, without the bold title if the rule's label repeats it."""
    shown, rest = rule.split(clauses)
    return _TITLE.sub("", shown) if rule.number else shown, rest


def design_notes(file: Path) -> str:
    """Return the general part of a `DESIGN.md`, or raise `StubsError`."""
    if not file.is_file():
        raise StubsError(f"the lab's page includes {file}, which does not exist.")
    text = file.read_text(encoding="utf-8").partition("\n")[2].partition(_DETAILS)[0]
    return bold_headings(text.strip())


def bold_headings(text: str) -> str:
    """Turn headings into bold paragraphs, because folded text cannot have sections."""
    return FENCE_OR_HEADING.sub(lambda m: f"**{m['heading']}**" if m["heading"] else m[0], text)
