"""A Sphinx extension that makes the sidebar and the Next buttons follow the main path.

The theme's sidebar gives every page the same weight. Ours has one line for each chapter of the path,
with the link to its lab, and folds all other pages. `browser/sidebar.js` adds the reader's progress.
"""

from __future__ import annotations

from dataclasses import dataclass
from html import escape
from itertools import groupby
from typing import Any

from sphinx.application import Sphinx

from autograder.base.main_path import WARM_UP_PAGE, Chapter, Stage
from autograder.course.stubs.notebook import pages_in
from book.tooling.contents import (
    Part,
    built_contents,
    fold_of,
    other_parts,
    reading_paths,
    stages_in,
)


def setup(app: Sphinx) -> dict[str, bool]:
    """Register the extension."""
    app.add_css_file("sidebar.css", priority=900)
    app.connect("html-page-context", set_buttons, priority=900)
    app.connect("html-page-context", skip_theme_sidebar, priority=100)
    app.connect("html-page-context", replace_sidebar, priority=900)
    return {"parallel_read_safe": True, "parallel_write_safe": True}


def set_buttons(app: Sphinx, page: str, template: str, context: dict[str, Any], tree: Any) -> None:
    """Point the Previous and Next buttons at the page's neighbors on its reading path."""
    path = next((path for path in reading_paths(built_contents(app)) if page in path), [page])
    position = path.index(page)
    for button, names in (("prev", path[:position][::-1]), ("next", path[position + 1 :])):
        name = next(iter(names), None)
        context[button] = name and {
            "link": app.builder.get_relative_uri(page, name),
            "title": escape(app.env.titles[name].astext()),
        }


def skip_theme_sidebar(
    app: Sphinx, page: str, template: str, context: dict[str, Any], tree: Any
) -> None:
    """Give the theme an empty tree, because it renders its own sidebar before we can replace it."""
    context["toctree"] = lambda **options: ""


def replace_sidebar(
    app: Sphinx, page: str, template: str, context: dict[str, Any], tree: Any
) -> None:
    """Make the theme show our sidebar."""
    context["generate_toctree_html"] = lambda *args, **options: _Sidebar(app, page).render()


@dataclass(frozen=True)
class _Sidebar:
    app: Sphinx
    current: str

    def render(self) -> str:
        contents = built_contents(self.app)
        extras, reference = other_parts(contents)
        stages = "".join(map(self._stage, stages_in(contents)))
        folds = [
            ("Extras", extras),
            *((name, [*parts]) for name, parts in groupby(reference, fold_of)),
        ]
        rest = "".join(self._fold(title, parts) for title, parts in folds if parts)
        return f'<div class="main-path">{stages}</div>{rest}'

    def _stage(self, stage: Stage) -> str:
        rows = "".join(map(self._row, stage.chapters))
        heading = f'<p role="heading" aria-level="2">{escape(stage.heading)}</p>'
        return f'<div class="stage-{stage.number}">{heading}<ul>{rows}</ul></div>'

    def _row(self, chapter: Chapter) -> str:
        row = self._link(chapter.page, chapter.title)
        if chapter.lab_page or chapter.page == WARM_UP_PAGE:
            steps = chapter.lab_page or chapter.page
            row += f'<span class="page-progress" data-page="{steps}.html"></span>'
        if chapter.lab_page:
            name = escape(f"{chapter.title}: {chapter.lab_link}")
            row += self._link(chapter.lab_page, chapter.lab_link, f' aria-label="{name}"')
        return f"<li>{row}</li>"

    def _fold(self, title: str, parts: list[Part]) -> str:
        body = ""
        for part in parts:
            if part["caption"] != title:
                group = part["caption"].removeprefix(f"{title}: ")
                body += f"<p>{escape(group)}</p>"
            body += self._list(part["chapters"])
        state = " open" if self.current in pages_in({"parts": parts}) else ""
        summary = f"<summary>{escape(title)}</summary>"
        return f'<details class="other-pages"{state}>{summary}{body}</details>'

    def _list(self, entries: list[dict[str, Any]]) -> str:
        items = ""
        for entry in entries:
            title = entry.get("title") or self.app.env.titles[entry["file"]].astext()
            sections = self._list(entry.get("sections", []))
            items += f"<li>{self._link(entry['file'], title)}{sections}</li>"
        return items and f"<ul>{items}</ul>"

    def _link(self, page: str, text: str, attributes: str = "") -> str:
        if page == self.current:
            attributes += ' class="active" aria-current="page"'
        address = self.app.builder.get_relative_uri(self.current, page) or "#"
        return f'<a href="{address}"{attributes}>{escape(text)}</a>'
