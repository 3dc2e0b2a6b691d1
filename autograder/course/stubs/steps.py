"""The steps in a lab's pages, from which its list of steps, its hints file and its notebook derive.

A step is a section that directly contains `check` cells. Its name is the number in its heading, or else
the part that it checks. Its text is its goal, except for one `{approach}` directive. Its hints are its
dropdowns titled "Hint: ...", and its rules are the parts of the handout that its tests cite.

A stub belongs to the first step that edits its file, unless a later step's check has an option such as
`:fills: [Raft.submit]`. The option `:uses:` and the tag `review` set a `Step`'s `uses` and `is_review`.
The checks before the one with `:uses:` are the step's `first_stage`.
"""

from __future__ import annotations

import ast
import html
import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from autograder.base.catalog import Lab
from autograder.base.main_path import WARM_UP, WARM_UP_PAGE
from autograder.base.steps import HARDENING, Step
from autograder.cluster.runner.decorators import Citation, citations_of
from autograder.course.stubs.excerpts import select_clauses, select_rules, split_rule
from autograder.course.stubs.guidance import APPROACH_TITLES, place_for_approach
from autograder.course.stubs.markers import StubsError
from autograder.course.stubs.myst import BOOK_ONLY_TAG, PageCell, without_references
from autograder.course.stubs.tasks import files_named, paragraphs_in
from autograder.grading.handout_rules import FENCE_OR_HEADING, HARDENING_SECTION, Rule, rules_in
from autograder.grading.notebook.runner import SelectionError, select_tests
from autograder.grading.progress.unwritten import stubs_in
from autograder.grading.tests import ListedTest, all_tests

_NUMBER = re.compile(r"\w+ (\d[\w.]*):")  # as in "Step 3A.2: vote"
_REVIEW_TAG = "review"  # of a check in a step that adds no feature
_INTERACTIVE_TAGS = frozenset({"demo", "play"})
_SHOWN_FILE = re.compile(r"(?m)^```\{literalinclude\} \.\./labs/(\S+)\n```$")
_HINT = re.compile(r" *\{dropdown\} +(Hint: .*?) *")
_APPROACH = "{approach}"
RULES_DIRECTIVE = re.compile(
    r"```\{rules\} \w+ (?P<names>.+)\n"
    r"(?:(?P<folded>:folded:\n)|:clauses:(?P<clauses>.*(?:\n +.+)*)\n)*```"
)
_INTRODUCTION = """\
`autograder next {lab}` shows the task of the step that you have reached, and [the handout](README.md) has
the rules. Each hint gives away more than the one before, so try the step first, and then read only as
many as you need. `autograder next {lab} --hint`, or the key `h` in `--watch`, prints the hints one at a
time. A Markdown preview keeps them folded.

The commands are for a course directory, which contains `labs/`. Elsewhere, use the notebook's checks."""


@dataclass
class Section:
    """A section of a lab's page.

    Attributes:
        page: The name of the page.
        parent: The enclosing section, unless that is the whole page.
        name: The step's name, if the section is a step.
        position: The index of the cell with the section's last check or hint.
        task: The paragraphs that describe the goal, and need no notebook.
        approach: The body of its `{approach}` directive.
        shown: The files that the section includes.
        hints: The folded hints.
        included: The rules that the section's text includes.
        clauses: The titles of the clauses that it shows with them.
    """

    title: str
    page: str = ""
    parent: Section | None = None
    name: str = ""
    position: int = 0
    task: list[str] = field(default_factory=list)
    approach: str = ""
    shown: list[str] = field(default_factory=list)
    tests: list[ListedTest] = field(default_factory=list)
    fills: list[str] = field(default_factory=list)
    uses: list[str] = field(default_factory=list)
    first_stage: list[ListedTest] = field(default_factory=list)
    is_review: bool = False
    hints: list[str] = field(default_factory=list)
    rules: list[Rule] = field(default_factory=list)
    included: list[Rule] = field(default_factory=list)
    clauses: list[str] = field(default_factory=list)


def find_steps(lab: Lab, cells: Sequence[PageCell], handout: str, book: Path) -> list[Section]:
    """Return the steps in the cells of a lab's pages, or raise `StubsError` if one is invalid."""
    sections = [Section(lab.title)]
    for position, cell in enumerate(cells):
        if not cell.is_code:
            for heading, text in _split_at_headings(cell.source):
                sections += [_new_section(heading, cell.page, sections[-1])] if heading else []
                if _add_directives(sections[-1], text, handout, book):
                    sections[-1].position = position
                _add_approach(sections[-1], text, cell.tags, book)
                if BOOK_ONLY_TAG not in cell.tags:
                    sections[-1].task += paragraphs_in(text)
        elif (check := parse_check(cell.source)) and any(check[1:]):  # the total is not a step
            if cell.uses and not sections[-1].uses:
                sections[-1].first_stage = [*sections[-1].tests]
            _add_check(sections[-1], lab, *check)
            sections[-1].position = position
            sections[-1].fills += cell.fills
            sections[-1].uses += cell.uses
            sections[-1].is_review |= _REVIEW_TAG in cell.tags
        elif _INTERACTIVE_TAGS & {*cell.tags} and _ends_with_paragraph(cells[position - 1]):
            del sections[-1].task[-1:]  # the paragraph that introduces this cell
    return _steps_among(sections, lab, list(rules_in(handout)))


def _steps_among(sections: Sequence[Section], lab: Lab, rules: Sequence[Rule]) -> list[Section]:
    """Return the sections that have tests, each with the rules that they cite."""
    for section in sections:
        if section.approach and not section.tests:
            raise StubsError(f"{section.title!r} in {lab.name} has an approach, but no check.")
    steps = [section for section in sections if section.tests]
    for step in steps:
        citations = {each for test in step.tests for each in citations_of(test.function)}
        if (
            step.name == HARDENING
        ):  # its tests cite core rules, whose extra cases are in one section
            citations = {Citation(HARDENING_SECTION, ())}
        step.rules = [rule for rule in rules if any(map(rule.is_cited_by, citations))]
        if [each.name for each in steps].count(step.name) > 1:
            raise StubsError(f"several steps of {lab.name} have the name {step.name!r}.")
    return steps


def _ends_with_paragraph(cell: PageCell) -> bool:
    return BOOK_ONLY_TAG not in cell.tags and not cell.source.endswith((":::", "```"))


def _split_at_headings(text: str) -> Iterator[tuple[str, str]]:
    """Yield each heading's line with the text below it. The text above the first has the line ""."""
    heading, start = "", 0
    for match in (each for each in FENCE_OR_HEADING.finditer(text) if each["heading"]):
        yield heading, text[start : match.start()]
        heading, start = match[0], match.end()
    yield heading, text[start:]


def _new_section(heading: str, page: str, previous: Section) -> Section:
    marks, _, title = heading.partition(" ")
    parent = (previous.parent or previous) if len(marks) > len("##") else None
    return Section(title, page, parent, number[1] if (number := _NUMBER.match(title)) else "")


def _add_directives(section: Section, text: str, handout: str, book: Path) -> bool:
    """Record the files, rules and hints in a section's text, and return whether it has a hint."""
    count = len(section.hints)
    section.shown += _SHOWN_FILE.findall(text)
    for block in FENCE_OR_HEADING.finditer(text):
        if directive := RULES_DIRECTIVE.fullmatch(block[0]):
            rules = select_rules(handout, directive["names"])
            section.included += rules
            section.clauses += select_clauses(rules, directive["clauses"] or "")
        elif hint := _HINT.fullmatch(block["info"]):
            body = re.sub(r"\A(:[\w-]+:.*\n)*", "", block["body"])  # the dropdown's options
            section.hints.append(fold(hint[1], without_references(body.strip(), book)))
    return len(section.hints) > count


def _add_approach(section: Section, text: str, tags: Collection[str], book: Path) -> None:
    for block in filter(_is_approach, FENCE_OR_HEADING.finditer(text)):
        if section.approach or BOOK_ONLY_TAG in tags or not block["body"].strip():
            raise StubsError(
                f"{section.title!r} may have one approach, which must have text and must not be in "
                f"a cell tagged `{BOOK_ONLY_TAG}`."
            )
        section.approach = without_references(block["body"].strip(), book)


def _is_approach(block: re.Match[str]) -> bool:
    return (block["info"] or "").strip() == _APPROACH


def render_approaches(text: str, steps: Iterator[Section]) -> str:
    """Replace each `{approach}` directive with the approach of the next of `steps`, as if guided."""

    def render(block: re.Match[str]) -> str:
        if not _is_approach(block):
            return block[0]
        step = next(steps)
        return f"{place_for_approach(step.name, 'guided')}\n{_open_approach(step)}"

    return FENCE_OR_HEADING.sub(render, text)


def _open_approach(step: Section) -> str:
    return fold(APPROACH_TITLES["guided"], step.approach, is_open=True)


def list_steps(lab: Lab, sections: Sequence[Section], stubs: Mapping[str, bytes]) -> list[Step]:
    """Return the list of steps that is shipped with a lab. `stubs` has its files' contents by name.

    The first step in an enclosing section begins with that section's text. A step edits the files that
    it shows, or else those that it names, or else those of the step before it.
    """
    unfilled = [f"{file}:{name}" for file in lab.files for name in stubs_in(stubs[file].decode())]
    claimed = {section.name: _claim_stubs(section, unfilled) for section in sections}
    steps: list[Step] = []
    for section, previous in zip(sections, [None, *sections], strict=False):
        is_first = section.parent and not (previous and previous.parent is section.parent)
        parts = [section.parent, section] if section.parent and is_first else [section]
        text = "\n\n".join(paragraph for part in parts for paragraph in part.task)
        shown = [file for part in parts for file in part.shown if file in lab.files]
        approach = "\n\n".join(paragraphs_in(section.approach))
        mentioned = files_named(f"{text}\n{approach}", lab.files)
        named = [file for file in mentioned if file in shown or not shown]
        files = (*dict.fromkeys([*named, *shown]),) or (steps[-1].files if steps else lab.files)
        others = [stub for stub in unfilled if stub.partition(":")[0] in files]
        unfilled = [stub for stub in unfilled if stub not in others]
        steps.append(
            Step(
                section.name,
                section.title,
                section.page,
                text,
                files,
                (*claimed[section.name], *others),
                tuple(dict.fromkeys(test.name for test in section.tests)),
                tuple(rule.label for rule in section.rules),
                section.is_review,
                tuple(section.uses),
                tuple(test.name for test in section.first_stage),
                approach,
                tuple(dict.fromkeys(rule.label for part in parts for rule in part.included)),
                tuple(dict.fromkeys(title for part in parts for title in part.clauses)),
            )
        )
    return steps


def _claim_stubs(section: Section, unfilled: list[str]) -> list[str]:
    """Remove the stubs in a step's `fills` from `unfilled`, and return them."""
    claimed = []
    for name in section.fills:
        matches = [stub for stub in unfilled if stub.endswith(f":{name}")]
        if len(matches) != 1:
            raise StubsError(f"{section.title!r} fills {name}, which is not one remaining stub.")
        unfilled.remove(matches[0])
        claimed += matches
    return claimed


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


def _add_check(step: Section, lab: Lab, checked_lab: str, part: str, names: list[str]) -> None:
    if checked_lab != lab.name:
        raise StubsError(f"the notebook of {lab.name} checks {checked_lab!r}.")
    try:
        modules = select_tests(lab, part, names)
    except SelectionError as error:
        raise StubsError(str(error)) from None
    step.tests += [test for module in modules.values() for test in module]
    step.name = HARDENING if part == HARDENING else step.name or part or names[0]


def render_help(step: Section) -> Iterator[tuple[str, str]]:
    """Yield the kind and the source of a step's notebook cells: one for rules, and one for hints."""
    if rules := [rule for rule in step.rules if rule not in step.included]:
        title = "Other rules" if step.included else "Rules"
        yield "rules", f"**{title} that these tests check**\n\n{render_rules(rules)}"
    if step.hints:
        place = [place_for_approach(step.name, "design")] if step.approach else []
        yield "hints", "\n\n".join(["**Hints**", *place, *step.hints])


def render_commands(lab: Lab, step: str, page: str, tests: Collection[str]) -> str:
    """Return the line with a step's commands, for its page and for the hints file."""
    only_step = f"`pytest labs/{lab.name} --step {step}`"
    if not any(test.counts for test in all_tests(lab) if test.name in tests):
        return f"In a terminal: {only_step}."  # `autograder next` skips an optional step
    assignment = WARM_UP if page == WARM_UP_PAGE else lab.name
    return (
        f"In a terminal: `autograder next {assignment} --watch`, or {only_step} for only this step."
    )


def render_hints_file(lab: Lab, steps: Sequence[Section]) -> str:
    """Return the text of the hints file, for students who work without the notebook."""

    def paragraphs() -> Iterator[str]:
        yield f"# Hints: {lab.title}"
        yield _INTRODUCTION.format(lab=lab.name)
        for step in steps:
            yield f"## {step.title}"
            yield render_commands(lab, step.name, step.page, [test.name for test in step.tests])
            if step.rules:
                yield "These tests check:"
                yield "\n".join(f"- {rule.label}" for rule in step.rules)
            if step.approach:
                yield _open_approach(step)
            yield from step.hints

    return "\n\n".join(paragraphs()) + "\n"


def render_rules(
    rules: Sequence[Rule], is_open: bool = False, clauses: Collection[str] = ()
) -> str:
    """Return each rule's opening and `clauses` under its label, with its other clauses folded."""

    def body(rule: Rule) -> str:
        shown, rest = split_rule(rule, clauses)
        title = "Other special cases" if rule.clauses.keys() & clauses else "Special cases"
        return f"{shown}\n\n{fold(title, rest)}" if rest else shown

    return "\n\n".join(fold(rule.label, body(rule), is_open) for rule in rules)


def fold(title: str, markdown: str, is_open: bool = False) -> str:
    """Fold text. Markdown inside HTML is rendered only between blank lines."""
    summary = f"<summary>{html.escape(title, quote=False)}</summary>"
    tag = "<details open>" if is_open else "<details>"
    return f"{tag}\n{summary}\n<blockquote>\n\n{markdown}\n\n</blockquote>\n</details>"
