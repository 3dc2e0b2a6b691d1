"""A Sphinx extension with the directives that show the main path on the front page."""

from __future__ import annotations

from collections.abc import Iterator

from docutils import nodes
from sphinx.application import Sphinx
from sphinx.util.docutils import SphinxDirective

from autograder.base import main_path
from autograder.base.main_path import Stage
from book.tooling.contents import built_contents, stages_in


def setup(app: Sphinx) -> dict[str, bool]:
    """Register the extension."""
    app.add_directive("main-labs", MainLabs)
    app.add_directive("course-map", CourseMap)
    return {"parallel_read_safe": True, "parallel_write_safe": True}


class MainLabs(SphinxDirective):
    """A list with a link to the chapter of each main lab."""

    def run(self) -> list[nodes.Node]:
        items = [
            f"- [**Lab {each.number}:** {each.title}]({each.labs[0]}.md){{.stage-{each.number}}}"
            for each in _stages(self)
            if each.number
        ]
        return self.parse_text_to_nodes("\n".join(["{.main-labs}", *items])) if items else []


class CourseMap(SphinxDirective):
    """A card for each stage, with its chapters and labs."""

    def run(self) -> list[nodes.Node]:
        cards = [line for stage in _stages(self) for line in _card(stage)]
        grid = ["::::{grid} 1 2 3 4", ":gutter: 2", ":class-container: course-map", ""]
        return self.parse_text_to_nodes("\n".join([*grid, *cards, "::::"]))


def _stages(directive: SphinxDirective) -> Iterator[Stage]:
    directive.env.note_dependency(main_path.__file__)
    return stages_in(built_contents(directive.env.app))


def _card(stage: Stage) -> Iterator[str]:
    hours = f" [{stage.hours[0]}\N{EN DASH}{stage.hours[1]} h]{{.time}}" if stage.hours else ""
    yield f":::{{grid-item-card}} {stage.heading}{hours}"
    yield f":class-card: stage-{stage.number}"
    for chapter in stage.chapters:
        lab = f" [{chapter.lab_link}]({chapter.lab_page}.md)" if chapter.lab_page else ""
        yield f"- [{chapter.title}]({chapter.page}.md){lab}"
    yield ":::"
