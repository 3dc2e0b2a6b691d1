"""A Sphinx extension with the directives that include a lab's handout and design notes in its pages.

`autograder/course/stubs/notebook.py` renders the rules and the notes for the notebooks. The extension
also adds the terminal's commands below the last check of each step.
"""

from __future__ import annotations

import re
from pathlib import Path
from typing import ClassVar

from docutils import nodes
from docutils.parsers.rst import directives
from docutils.statemachine import StringList
from sphinx.application import Sphinx
from sphinx.util.docutils import SphinxDirective
from sphinx.util.typing import OptionSpec

from autograder.base.catalog import LABS
from autograder.base.steps import STEPS_FILE, steps_of
from autograder.course.stubs import StubsError
from autograder.course.stubs.excerpts import design_notes, select_clauses, select_rules, split_rule
from autograder.course.stubs.guidance import DESIGN_TITLE, NOTES_TITLE
from autograder.course.stubs.myst import without_references
from autograder.course.stubs.steps import parse_check, render_commands
from autograder.grading.handout_rules import FENCE_OR_HEADING, Rule
from book.tooling.dropdowns import dropdown
from book.tooling.modes import in_both_modes

_LIMITS_LINK = re.compile(r"\[([^\[\]]+)\]\([./\w]*LIMITS\.md\)")


def setup(app: Sphinx) -> dict[str, bool]:
    """Register the extension."""
    app.setup_extension("book.tooling.modes")
    app.add_directive("rules", Rules)
    app.add_directive("handout", Handout)
    app.add_directive("after-you-pass", AfterYouPass)
    app.connect("doctree-read", _fold_table_of_tests, priority=400)  # before cells are marked
    app.connect("doctree-read", _add_terminal_commands, priority=400)
    return {"parallel_read_safe": True, "parallel_write_safe": True}


class _LabDirective(SphinxDirective):
    """A directive whose first argument is a lab's name."""

    required_arguments = 1

    def lab_file(self, directory: str, name: str) -> Path:
        file = Path(self.env.srcdir).parent.joinpath(directory, self.arguments[0], name)
        if not file.is_file():
            raise self.error(f"{directory}/{self.arguments[0]}/{name} does not exist.")
        self.env.note_dependency(str(file))
        return file

    def read_handout(self) -> str:
        return self.lab_file("labs", "README.md").read_text(encoding="utf-8")

    def parse(self, markdown: str) -> list[nodes.Node]:
        parent = nodes.Element()
        self.state.nested_parse(StringList(markdown.splitlines()), self.content_offset, parent)
        return list(parent.children)

    def parse_excerpt(self, markdown: str) -> list[nodes.Node]:
        """Parse text from a lab's file. Of the files that it links to, the site has only the limits."""
        book = Path(self.env.srcdir)
        parts = [without_references(part, book) for part in _LIMITS_LINK.split(markdown)]
        parts[1::2] = (f"{{download}}`{text} <../labs/LIMITS.md>`" for text in parts[1::2])
        return self.parse("".join(parts))


class Rules(_LabDirective):
    """`{rules} lock 1, 2, Budgets`: rules and sections of a handout, open unless `:folded:`.

    A rule shows its opening and the special cases in `:clauses:`, and has a fold for the others.
    """

    required_arguments = 2
    final_argument_whitespace = True
    option_spec: ClassVar[OptionSpec] = {"folded": directives.flag, "clauses": directives.unchanged}

    def run(self) -> list[nodes.Node]:
        try:
            rules = select_rules(self.read_handout(), self.arguments[1])
            clauses = select_clauses(rules, self.options.get("clauses", ""))
        except StubsError as error:
            raise self.error(str(error)) from None
        return [self.render(rule, clauses) for rule in rules]

    def render(self, rule: Rule, clauses: list[str]) -> nodes.Node:
        shown, rest = split_rule(rule, clauses)
        content = self.parse_excerpt(shown)
        if others := len(rule.clauses.keys() - clauses):
            more = " more" if others < len(rule.clauses) else ""
            title = f"{others}{more} special case{'s' if others > 1 else ''}"
            content.append(dropdown(title, self.parse_excerpt(rest), "other-clauses"))
        return dropdown(rule.label, content, "step-rule", "folded" not in self.options)


class Handout(_LabDirective):
    """`{handout} lock`: the link to a lab's `README.md`, and its whole text folded."""

    def run(self) -> list[nodes.Node]:
        text = self.read_handout().partition("\n")[2]
        content, start = [], 0
        for heading in (each for each in FENCE_OR_HEADING.finditer(text) if each["heading"]):
            content += self.parse_excerpt(text[start : heading.start()])
            content.append(self.heading(heading["heading"], heading[0].index(" ") + 1))
            start = heading.end()
        content += self.parse_excerpt(text[start:])
        link = f"{{download}}`README.md <../labs/{self.arguments[0]}/README.md>`"
        folded = dropdown("The whole handout", content, "handout")
        if "handout" not in self.state.document.ids:  # the heading was once only this word
            folded[0]["ids"].append("handout")
        return [*self.parse(f"The handout is the lab's {link}."), folded]

    def heading(self, title: str, level: int) -> nodes.Node:
        """Return a heading with the anchor that a section would have. A fold cannot contain sections."""
        [paragraph] = self.parse(title.replace(".", r"\."))  # a number must not begin a list
        heading = nodes.rubric(title, "", *paragraph.children, **{"heading-level": level})
        heading["names"].append(nodes.fully_normalize_name(heading.astext()))
        self.state.document.note_implicit_target(heading, heading)
        return heading


def _fold_table_of_tests(app: Sphinx, tree: nodes.document) -> None:
    """Fold the `hide-output` cell below a handout, which has its `suite_table`, like that handout."""
    for handout in list(tree.findall(nodes.container)):
        if "handout" not in handout.get("container_classes", ()):
            continue
        cell = handout.next_node(descend=False, siblings=True)
        if cell is not None and cell.get("hide_mode") == "output":
            del cell["hide_mode"]  # otherwise MyST-NB adds its own fold
            folded = dropdown("All tests and their points", [], "handout-tests")
            folded[0]["ids"].append("tests-and-points")  # the anchor of a released section
            cell.parent.replace(cell, folded)
            folded.append(cell)


def _add_terminal_commands(app: Sphinx, tree: nodes.document) -> None:
    last_checks: dict[nodes.Element, nodes.Element] = {}  # by section
    lab = None
    for cell in tree.findall(nodes.container):
        is_code = cell.get("nb_element") == "cell_code"
        if is_code and (check := parse_check(cell.astext())) and any(check[1:]):
            lab, last_checks[cell.parent] = LABS[check[0]], cell
    if lab is None:
        return
    app.env.note_dependency(str(lab.given_dir / STEPS_FILE))
    steps = (step for step in steps_of(lab) if step.page == app.env.docname)
    # If the list of steps is stale, `workspace/steps.py` reports that.
    for step, (section, cell) in zip(steps, last_checks.items(), strict=False):
        line = nodes.paragraph(classes=["terminal-commands"])
        for index, part in enumerate(
            render_commands(lab, step.name, step.page, step.tests).split("`")
        ):
            line += nodes.literal(part, part) if index % 2 else nodes.Text(part)
        section.insert(section.index(cell) + 1, line)


class AfterYouPass(_LabDirective):
    """`{after-you-pass} lock`: the design notes, which the guided mode shows under their heading.

    In a section with another heading, they are always folded.
    """

    def run(self) -> list[nodes.Node]:
        notes = self.parse_excerpt(design_notes(self.lab_file("solutions", "DESIGN.md")))
        heading = self.state_machine.node.next_node(nodes.title)
        if heading is None or heading.astext() != DESIGN_TITLE:
            return [dropdown(DESIGN_TITLE, notes, "after-you-pass")]
        return [*in_both_modes(notes, NOTES_TITLE, "after-you-pass")]
