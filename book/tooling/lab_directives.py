"""A Sphinx extension with the directives that include a lab's rules and design notes in its pages.

`autograder/course/stubs/notebook.py` renders the same directives for the notebooks.
"""

from __future__ import annotations

from pathlib import Path
from typing import ClassVar

from docutils import nodes
from docutils.parsers.rst import directives
from docutils.statemachine import StringList
from sphinx.application import Sphinx
from sphinx.util.docutils import SphinxDirective
from sphinx.util.typing import OptionSpec

from autograder.course.stubs import StubsError
from autograder.course.stubs.excerpts import design_notes, rule_body, select_rules
from autograder.course.stubs.guidance import DESIGN_TITLE
from autograder.course.stubs.myst import without_references


def setup(app: Sphinx) -> dict[str, bool]:
    """Register the extension."""
    app.add_directive("rules", Rules)
    app.add_directive("after-you-pass", AfterYouPass)
    return {"parallel_read_safe": True, "parallel_write_safe": True}


class _LabDirective(SphinxDirective):
    """A directive whose first argument is a lab's name."""

    def lab_file(self, directory: str, name: str) -> Path:
        file = Path(self.env.srcdir).parent.joinpath(directory, self.arguments[0], name)
        self.env.note_dependency(str(file))
        return file

    def dropdown(self, title: str, text: str, css_class: str, is_open: bool = False) -> nodes.Node:
        options = [f":class-container: {css_class}", *[":open:"] * is_open]
        body = without_references(text, Path(self.env.srcdir)).splitlines()
        lines = StringList([f":::{{dropdown}} {title}", *options, "", *body, ":::"])
        parent = nodes.Element()
        self.state.nested_parse(lines, self.content_offset, parent)
        return parent.children[0]


class Rules(_LabDirective):
    """`{rules} lock 1, 2, Budgets`: rules and sections of a handout, open unless `:folded:`."""

    required_arguments = 2
    final_argument_whitespace = True
    option_spec: ClassVar[OptionSpec] = {"folded": directives.flag}

    def run(self) -> list[nodes.Node]:
        handout = self.lab_file("labs", "README.md").read_text(encoding="utf-8")
        try:
            rules = select_rules(handout, self.arguments[1])
        except StubsError as error:
            raise self.error(str(error)) from None
        is_open = "folded" not in self.options
        return [self.dropdown(rule.label, rule_body(rule), "step-rule", is_open) for rule in rules]


class AfterYouPass(_LabDirective):
    """`{after-you-pass} lock`: the folded design notes, unless the edition omits the outlines."""

    required_arguments = 1

    def run(self) -> list[nodes.Node]:
        if not self.config.book_outlines:
            return []
        notes = design_notes(self.lab_file("solutions", "DESIGN.md"))
        return [self.dropdown(DESIGN_TITLE, notes, "after-you-pass")]
