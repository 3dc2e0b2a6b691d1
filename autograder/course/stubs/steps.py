"""The hints and rules of a lab's steps, as Markdown for its notebook and its hints file.

As in the book's workspace, a step is a section that directly contains `check` cells. Its hints are
its dropdowns titled "Hint: ...", and its rules are the parts of the handout that its tests cite.
"""

from __future__ import annotations

import ast
import html
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from autograder.catalog import Lab
from autograder.cluster.runner.decorators import citations_of
from autograder.course.stubs.excerpts import rule_body, select_rules
from autograder.course.stubs.markers import StubsError
from autograder.course.stubs.myst import PageCell, without_references
from autograder.grading.handout_rules import FENCE_OR_HEADING, Rule, rules_in
from autograder.grading.notebook.runner import SelectionError, select_tests
from autograder.grading.tests import OWN_LAYERS, ListedTest

_HINT = re.compile(r" *\{dropdown\} +(Hint: .*?) *")
RULES_DIRECTIVE = re.compile(r"```\{rules\} \w+ (?P<names>.+)\n(?P<folded>:folded:\n)?```")
_INTRODUCTION = """\
The book and the notebook `{lab}.ipynb` describe these steps in full, and [the handout](README.md) has
the rules. Each hint gives away more than the one before, so try the step first, and then read one hint
at a time. A Markdown preview keeps the hints folded.

The commands are for a course directory, which contains `labs/`. Elsewhere, use the notebook's checks."""


@dataclass
class Step:
    """A step of a lab.

    Attributes:
        position: The index of the cell with the step's last check or hint.
        commands: The terminal's equivalent of each check.
        hints: The folded hints.
        included: The rules that the step's text includes.
    """

    title: str
    position: int = 0
    tests: list[ListedTest] = field(default_factory=list)
    commands: list[str] = field(default_factory=list)
    hints: list[str] = field(default_factory=list)
    rules: list[Rule] = field(default_factory=list)
    included: list[Rule] = field(default_factory=list)


def find_steps(lab: Lab, cells: Sequence[PageCell], handout: str, book: Path) -> list[Step]:
    """Return the steps in the cells of a lab's pages, or raise `StubsError` if a check is invalid."""
    sections = [Step(lab.title)]
    for position, cell in enumerate(cells):
        if cell.is_code:
            if (check := parse_check(cell.source)) and any(check[1:]):  # the total is not a step
                _add_check(sections[-1], lab, *check)
                sections[-1].position = position
            continue
        for block in FENCE_OR_HEADING.finditer(cell.source):
            if block["heading"]:
                sections.append(Step(block["heading"]))
            elif directive := RULES_DIRECTIVE.fullmatch(block[0]):
                sections[-1].included += select_rules(handout, directive["names"])
            elif hint := _HINT.fullmatch(block["info"]):
                text = re.sub(r"\A(:[\w-]+:.*\n)*", "", block["body"])  # the dropdown's options
                sections[-1].hints.append(fold(hint[1], without_references(text.strip(), book)))
                sections[-1].position = position
    rules = list(rules_in(handout))
    steps = [section for section in sections if section.tests]
    for step in steps:
        citations = {each for test in step.tests for each in citations_of(test.function)}
        step.rules = [rule for rule in rules if any(map(rule.is_cited_by, citations))]
    return steps


def check_call(source: str) -> ast.Call | None:
    """Return the call in a cell that consists of one call of `check`, or None for other cells."""
    if not re.match(r"(#.*\n|\s)*check\(", source):
        return None
    match ast.parse(source).body:
        case [ast.Expr(ast.Call(ast.Name("check")) as call)]:
            return call
    return None


def parse_check(source: str) -> tuple[str, str, list[str]] | None:
    """Parse a `check` cell into its lab, its part and its test names, or return None."""
    if (call := check_call(source)) is None:
        return None
    nodes = [
        *zip(("lab", "part"), call.args, strict=False),
        *((keyword.arg, keyword.value) for keyword in call.keywords),
    ]
    arguments = {name: ast.literal_eval(node) for name, node in nodes}
    return arguments["lab"], arguments.get("part", ""), list(arguments.get("tests", []))


def _add_check(step: Step, lab: Lab, checked_lab: str, part: str, names: list[str]) -> None:
    if checked_lab != lab.name:
        raise StubsError(f"the notebook of {lab.name} checks {checked_lab!r}.")
    try:
        modules = select_tests(lab, part, names)
    except SelectionError as error:
        raise StubsError(str(error)) from None
    tests = [test for module in modules.values() for test in module]
    if part == OWN_LAYERS:
        targets = [f"labs/{lab.name} --own-layers"]
    elif [path.stem for path in modules] == [f"test_{part}"]:
        targets = [f"{lab.name}/test_{part}.py"]
    else:
        targets = [f"labs/{lab.name}::{test.name}" for test in tests]
    step.tests += tests
    step.commands.append(" ".join(["pytest", *targets]))


def render_help(step: Step) -> Iterator[tuple[str, str]]:
    """Yield the kind and the source of a step's notebook cells: one for rules, and one for hints."""
    if rules := [rule for rule in step.rules if rule not in step.included]:
        title = "Other rules" if step.included else "Rules"
        yield "rules", f"**{title} that these tests check**\n\n{render_rules(rules)}"
    if step.hints:
        yield "hints", "\n\n".join(["**Hints**", *step.hints])


def render_hints_file(lab: Lab, steps: Sequence[Step]) -> str:
    """Return the text of the hints file, for students who work without the notebook."""

    def paragraphs() -> Iterator[str]:
        yield f"# Hints: {lab.title}"
        yield _INTRODUCTION.format(lab=lab.name)
        for step in steps:
            yield f"## {step.title}"
            yield "\n".join(["```sh", *step.commands, "```"])
            if step.rules:
                yield "These tests check:"
                yield "\n".join(f"- {rule.label}" for rule in step.rules)
            yield from step.hints

    return "\n\n".join(paragraphs()) + "\n"


def render_rules(rules: Sequence[Rule], is_open: bool = False) -> str:
    """Return each rule under its label."""
    return "\n\n".join(fold(rule.label, rule_body(rule), is_open) for rule in rules)


def fold(title: str, markdown: str, is_open: bool = False) -> str:
    """Fold text. Markdown inside HTML is rendered only between blank lines."""
    summary = f"<summary>{html.escape(title, quote=False)}</summary>"
    tag = "<details open>" if is_open else "<details>"
    return f"{tag}\n{summary}\n<blockquote>\n\n{markdown}\n\n</blockquote>\n</details>"
