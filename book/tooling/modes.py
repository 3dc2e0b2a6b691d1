"""A Sphinx extension for the reader's choice between the modes "Guided" and "Design it yourself".

A page contains both forms of whatever depends on the mode, with the classes `when-guided` and
`when-design`: each `{approach}`, the design notes, and the link to the notebook. A pair of radio buttons
below the title decides which form `page.css` displays. So switching needs no script, and
`mode_switch.js` only stores the choice. The workspace copies all of this from the built page.

A chapter's `{spoiler}` is different, because the passage that it folds may have cells, which cannot be
nested or copied. It is an empty fold, and `page.css` hides the rest of its section while it is closed.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from html import escape
from pathlib import Path
from string import Template
from typing import Any

from docutils import nodes
from sphinx.application import Sphinx
from sphinx.util.docutils import SphinxDirective

from autograder.base.steps import MODES, Mode
from autograder.course.stubs.guidance import APPROACH_TITLES, with_mode
from book.tooling.dropdowns import dropdown, dropdown_title

SWITCH, SCRIPT = (Path(__file__).with_name(f"mode_switch.{kind}") for kind in ("html", "js"))
_HINT = "Hint: "  # the start of a dropdown's title
_STEPS_EFFECT = (
    "Show our approach to each step, or fold it into the hints and work from the goal alone."
)
_CHAPTER_EFFECT = "Show the passages that solve the lab, or fold them until you have tried it."
_NOTEBOOK_LINK = re.compile(
    r'<a class="(?P<classes>reference download[^"]*)"(?P<address>[^>]* href="[^"]*_downloads/\w+)/'
    r'(?P<rest>[^"/]+\.ipynb".*?</a>)',
    re.DOTALL,
)


def setup(app: Sphinx) -> dict[str, bool]:
    """Register the extension."""
    app.add_directive("approach", Approach)
    app.add_directive("spoiler", Spoiler)
    app.connect("doctree-read", _move_approaches_to_hints)
    app.connect("doctree-read", _add_switch)
    app.connect("html-page-context", _link_to_both_notebooks)
    app.connect("build-finished", _write_notebooks, priority=600)  # after `edition` has edited them
    return {"parallel_read_safe": True, "parallel_write_safe": True}


def in_both_modes(content: Sequence[nodes.Node], title: str, css_class: str) -> list[nodes.Element]:
    """Return content as it is for the guided mode, and a copy folded under `title` for the other."""
    folded = dropdown(title, [each.deepcopy() for each in content], f"{css_class} when-design")
    return [nodes.container("", *content, classes=[css_class, "when-guided"], is_div=True), folded]


class Approach(SphinxDirective):
    """`{approach}`: a step's recipe, which is either shown in place or folded as its first hint."""

    has_content = True

    def run(self) -> list[nodes.Node]:
        self.assert_has_content()
        body = nodes.Element()
        self.state.nested_parse(self.content, self.content_offset, body)
        shown, folded = in_both_modes(body.children, APPROACH_TITLES["design"], "approach")
        shown.insert(0, nodes.paragraph("", APPROACH_TITLES["guided"], classes=["approach-label"]))
        return [shown, folded]


class Spoiler(SphinxDirective):
    """`{spoiler} step 2 of the lab`: the rest of this section solves that step.

    The mode "Design it yourself" folds the passage, and so does an edition without approaches.
    """

    required_arguments = 1
    final_argument_whitespace = True

    def run(self) -> list[nodes.Node]:
        classes = "spoiler when-design" if self.config.book_approaches else "spoiler"
        title = escape(f"Spoiler: the rest of this section solves {self.arguments[0]}")
        html = f'<details class="{classes}"><summary>{title}</summary></details>'
        return [nodes.raw("", html, format="html", is_spoiler=True)]


def _move_approaches_to_hints(app: Sphinx, tree: nodes.document) -> None:
    """Put each folded approach above its step's first hint, or else at the end of the step's own text."""
    for folded in list(tree.findall(nodes.container)):
        if dropdown_title(folded) != APPROACH_TITLES["design"]:
            continue
        step = folded.parent
        step.remove(folded)
        places = (
            index
            for index, each in enumerate(step.children)
            if dropdown_title(each).startswith(_HINT) or isinstance(each, nodes.section)
        )
        step.insert(next(places, len(step)), folded)


def _add_switch(app: Sphinx, tree: nodes.document) -> None:
    title = tree.next_node(nodes.title)
    has_steps = any("when-guided" in each["classes"] for each in tree.findall(nodes.container))
    has_spoiler = any(each.get("is_spoiler") for each in tree.findall(nodes.raw))
    if not (title and (has_steps or has_spoiler) and app.config.book_approaches):
        return
    for file in (SWITCH, SCRIPT):
        app.env.note_dependency(str(file))
    checked = {str(mode): "checked" if mode == app.config.book_mode else "" for mode in MODES}
    effect = _STEPS_EFFECT if has_steps else _CHAPTER_EFFECT
    switch = Template(SWITCH.read_text("utf-8"))
    html = switch.substitute(checked, effect=effect, script=SCRIPT.read_text("utf-8"))
    title.parent.insert(title.parent.index(title) + 1, nodes.raw("", html, format="html"))


def _link_to_both_notebooks(
    app: Sphinx, name: str, template: str, context: dict[str, Any], tree: nodes.document | None
) -> None:
    def link_for(mode: Mode, link: re.Match[str]) -> str:
        directory = "" if mode == app.config.book_mode else f"{mode}/"
        return (
            f'<a class="{link["classes"]} when-{mode}"{link["address"]}/{directory}{link["rest"]}'
        )

    if 'class="mode-switch"' in context.get("body", ""):
        context["body"] = _NOTEBOOK_LINK.sub(
            lambda link: "".join(link_for(mode, link) for mode in MODES), context["body"]
        )


def _write_notebooks(app: Sphinx, error: Exception | None) -> None:
    """Copy each notebook, which is in the edition's mode, into a subdirectory for the other mode."""
    for stale in Path(app.outdir).glob("_downloads/*/*/*.ipynb"):  # of a build with other settings
        stale.unlink()
    if not app.config.book_approaches:
        return
    [other] = (mode for mode in MODES if mode != app.config.book_mode)
    notebooks = Path(app.outdir).glob("_downloads/*/*.ipynb")
    for path, data in with_mode({path: path.read_bytes() for path in notebooks}, other).items():
        (path.parent / other).mkdir(exist_ok=True)
        (path.parent / other / path.name).write_bytes(data)
