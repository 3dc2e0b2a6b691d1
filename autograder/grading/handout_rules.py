"""The parts of a handout that tests can cite with `@enforces`: its sections and numbered rules."""

from __future__ import annotations

import itertools
import re
import textwrap
from collections.abc import Iterator
from typing import NamedTuple

from autograder.cluster.runner.decorators import RULES, Citation

HINTS_FILE = "HINTS.md"  # in each lab's directory
# A fenced block of Markdown. The placeholder takes the characters that may form a fence.
FENCE = (
    r"^(?P<fence>(?P<mark>[%s])(?P=mark){2,}+)(?P<info>.*)\n"
    r"(?P<body>(?:.*\n)*?)(?P=fence)(?P=mark)* *$"
)
FENCE_OR_HEADING = re.compile(FENCE % "`~:" + r"|^#+ (?P<heading>.+)", re.MULTILINE)
_NUMBER = re.compile(r"^\d+\. ")
_ITEM = re.compile(r"^(\d+)\. (.*)((?:\n+ .*|\n(?!\d+\. ).+)*)", re.MULTILINE)
_BUDGET = re.compile(r"^\| (\d+) (\|.*)", re.MULTILINE)
_NAME = re.compile(r"\*\*(.+?)\*\*", re.DOTALL)


class Rule(NamedTuple):
    """A numbered rule or, if `number` is None, a whole section. `text` is Markdown."""

    section: str
    number: int | None
    label: str
    text: str

    def is_cited_by(self, citation: Citation) -> bool:
        return citation.section == self.section and self.number in (citation.rules or [None])


def section_title(heading: str) -> str:
    """Return the name by which tests cite a section."""
    return _NUMBER.sub("", heading)


def rule_label(section: str, number: int | None = None, name: str = "") -> str:
    """Return a title such as "Rule 2: Progress". `name` is the bold text that opens the rule."""
    if number is None:
        return f"Handout: {section}"
    label = f"Rule {number}" if section == RULES else f"{section}, rule {number}"
    return f"{label}: {name.rstrip('.')}" if name else label


def with_budgets(handout: str) -> str:
    """Copy each rule's rows of the table of budgets into the rule, so that it can be quoted alone."""
    before, heading, body = handout.partition(f"\n## {RULES}\n")
    rules, _, rest = body.partition("\n## Budgets\n")
    budgets = _BUDGET.findall(rest.partition("\n#")[0])

    def extend(rule: re.Match[str]) -> str:
        rows = "".join(f"    {row}\n" for number, row in budgets if number == rule[1])
        return f"{rule[0]}\n\n    | budget | limit |\n    |---|---|\n{rows}" if rows else rule[0]

    return before + heading + _ITEM.sub(extend, rules) + body.removeprefix(rules)


def rules_in(handout: str) -> Iterator[Rule]:
    """Yield each section of a handout, followed by its numbered rules with their budgets."""
    handout = with_budgets(handout)
    headings = [match for match in FENCE_OR_HEADING.finditer(handout) if match["heading"]]
    for heading, end in itertools.zip_longest(headings, (each.start() for each in headings[1:])):
        section, body = section_title(heading["heading"]), handout[heading.end() : end].strip("\n")
        yield Rule(section, None, rule_label(section), body)
        for number, first, rest in _ITEM.findall(body):
            text = first + textwrap.dedent(rest)
            name = bold[1].replace("`", "") if (bold := _NAME.match(text)) else ""
            yield Rule(section, int(number), rule_label(section, int(number), name), text)
