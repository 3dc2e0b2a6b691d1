"""The parts of a handout that tests can cite with `@enforces`: its sections and numbered rules.

A rule opens with its main requirement. Its *clauses* follow, as a list of special cases with bold titles:

    6. **Persistence.** Any state that a message depends on must be on disk before the message is sent.
       - **Slow disk.** If a write takes long, ...

The table of budgets assigns each row to a rule, as in `| 6 |`, or to a clause, as in `| 6 (Slow disk) |`.

A clause that only the hardening step needs is in the handout's last section, with its own limits:

    ## Hardening

    - **Full disk** (rule 6). If the disk is full, ...
"""

from __future__ import annotations

import itertools
import re
import textwrap
from collections.abc import Collection, Iterator
from typing import NamedTuple

from autograder.cluster.runner.decorators import RULES, Citation

HINTS_FILE = "HINTS.md"  # in each lab's directory
HARDENING_SECTION = "Hardening"
# A fenced block of Markdown. The placeholder takes the characters that may form a fence.
FENCE = (
    r"^(?P<fence>(?P<mark>[%s])(?P=mark){2,}+)(?P<info>.*)\n"
    r"(?P<body>(?:.*\n)*?)(?P=fence)(?P=mark)* *$"
)
FENCE_OR_HEADING = re.compile(FENCE % "`~:" + r"|^#+ (?P<heading>.+)", re.MULTILINE)
_NUMBER = re.compile(r"^\d+\. ")
_ITEM = re.compile(r"^(\d+)\. (.*)((?:\n+ .*|\n(?!\d+\. ).+)*)", re.MULTILINE)
_BUDGET = re.compile(r"^\| (\d+)(?: \(([^|()\n]+)\))? (\|.*)", re.MULTILINE)
_BUDGET_HEADER = "| budget | limit |\n|---|---|\n"
_CLAUSE = re.compile(r"^- \*\*([^*\n]+?)\.\*\*.*(?:\n+ .*)*", re.MULTILINE)
_HARDENING_CLAUSE = re.compile(r"^- \*\*([^*\n]+)\*\* \(rule (\d+)\)\..*(?:\n+ .*)*", re.MULTILINE)
_NAME = re.compile(r"\*\*(.+?)\*\*", re.DOTALL)


class Rule(NamedTuple):
    """A numbered rule or, if `number` is None, a whole section.

    Attributes:
        text: Its Markdown, which ends with the table of its budgets.
        budgets: The title of a clause, or "", and the row, for each row of that table.
    """

    section: str
    number: int | None
    label: str
    text: str
    budgets: tuple[tuple[str, str], ...] = ()

    def is_cited_by(self, citation: Citation) -> bool:
        return citation.section == self.section and self.number in (citation.rules or [None])

    @property
    def clauses(self) -> dict[str, str]:
        """The list item of each special case, by its title. A whole section has none."""
        return {each[1]: each[0] for each in _CLAUSE.finditer(self.text) if self.number}

    def split(self, shown: Collection[str] = ()) -> tuple[str, str]:
        """Return the rule's opening with the clauses that have these titles, and then the other clauses.

        Each of the two texts ends with its own budgets. The second is "" if no clause is left.
        """
        if not (clauses := self.clauses):
            return self.text, ""
        opening = _CLAUSE.sub("", self.text.partition(_BUDGET_HEADER)[0]).strip()

        def text_of(titles: Collection[str]) -> list[str]:
            items = "\n".join(item for title, item in clauses.items() if title in titles)
            rows = "\n".join(row for title, row in self.budgets if title in titles)
            return [*filter(None, [items, rows and _BUDGET_HEADER + rows])]

        first, rest = [opening, *text_of({"", *shown})], text_of(clauses.keys() - {*shown})
        return "\n\n".join(first), "\n\n".join(rest)


def hardening_clauses(handout: str) -> dict[tuple[int, str], str]:
    """Return the list item of each hardening clause, by its rule's number and its title."""
    section = handout.partition(f"\n## {HARDENING_SECTION}\n")[2]
    return {(int(each[2]), each[1]): each[0] for each in _HARDENING_CLAUSE.finditer(section)}


def own_hints(text: str) -> list[tuple[str, str]]:
    """Return the title and the text of each hint in the hints file of an instructor's own lab."""
    start, *sections = re.split(r"^## ", text, flags=re.MULTILINE)
    hints = (section.partition("\n") for section in sections)
    return [(title, body.strip()) for title, _, body in hints] or [("Hints", start)]


def section_title(heading: str) -> str:
    """Return the name by which tests cite a section."""
    return _NUMBER.sub("", heading)


def rule_label(section: str, number: int | None = None, name: str = "") -> str:
    """Return a title such as "Rule 2: Progress". `name` is the bold text that opens the rule."""
    if number is None:
        return f"Handout: {section}"
    label = f"Rule {number}" if section == RULES else f"{section}, rule {number}"
    return f"{label}: {name.rstrip('.')}" if name else label


def _budgets_in(handout: str) -> list[tuple[str, str, str]]:
    """Return the rule's number, the clause's title or "", and the other cells of each budget."""
    section = handout.partition(f"\n## {RULES}\n")[2].partition("\n## Budgets\n")[2]
    return _BUDGET.findall(section.partition("\n#")[0])


def with_budgets(handout: str) -> str:
    """Copy each rule's rows of the table of budgets into the rule, so that it can be quoted alone."""
    before, heading, body = handout.partition(f"\n## {RULES}\n")
    rules, budgets = body.partition("\n## Budgets\n")[0], _budgets_in(handout)

    def extend(rule: re.Match[str]) -> str:
        rows = "".join(f"{row}\n" for number, _, row in budgets if number == rule[1])
        table = textwrap.indent(_BUDGET_HEADER + rows, " " * len(f"{rule[1]}. "))
        return f"{rule[0]}\n\n{table}" if rows else rule[0]

    return before + heading + _ITEM.sub(extend, rules) + body.removeprefix(rules)


def rules_in(handout: str) -> Iterator[Rule]:
    """Yield each section of a handout, followed by its numbered rules with their budgets."""
    budgets, handout = _budgets_in(handout), with_budgets(handout)
    headings = [match for match in FENCE_OR_HEADING.finditer(handout) if match["heading"]]
    for heading, end in itertools.zip_longest(headings, (each.start() for each in headings[1:])):
        section, body = section_title(heading["heading"]), handout[heading.end() : end].strip("\n")
        yield Rule(section, None, rule_label(section), body)
        for number, first, rest in _ITEM.findall(body):
            text = first + textwrap.dedent(rest)
            name = bold[1].replace("`", "") if (bold := _NAME.match(text)) else ""
            own = tuple(each[1:] for each in budgets if (each[0], section) == (number, RULES))
            yield Rule(section, int(number), rule_label(section, int(number), name), text, own)
