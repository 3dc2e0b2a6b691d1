"""A Sphinx extension for the page of puzzles, whose cards lead to the puzzles in their chapters.

The directive `puzzle-list` has a line `name: topic` for each puzzle, in the order of play. A puzzle is
in the section whose label is its name with hyphens, so an edition that omits the chapter also omits the
card. Each chapter with a puzzle gets the list as JSON, for the "Next puzzle" link. The page has cards
instead of the puzzles themselves, so that no game tree is computed twice.
"""

from __future__ import annotations

from dataclasses import dataclass
from html import escape
from importlib import import_module
from pathlib import Path
from typing import Any

from docutils import nodes
from sphinx.application import Sphinx
from sphinx.environment import BuildEnvironment
from sphinx.util.docutils import SphinxDirective

from autograder.base.sanitize import script_json

PAGE = "puzzles"
DEFINITIONS = "programs/puzzles/single_server.py", "programs/puzzles/several_servers.py"


@dataclass(frozen=True)
class Card:
    """The description of a puzzle in the list. `goal` is HTML."""

    name: str
    topic: str
    title: str
    goal: str
    faults: tuple[str, ...]

    @property
    def label(self) -> str:
        """The label of the puzzle's section."""
        return self.name.replace("_", "-")


class CardList(nodes.General, nodes.Element):  # type: ignore[misc]  # docutils has no types
    """A placeholder for the cards, until the chapters of their puzzles are known."""


class PuzzleList(SphinxDirective):
    """The directive that lists the puzzles."""

    has_content = True

    def run(self) -> list[nodes.Node]:
        """Look up each puzzle's definition, without running it."""
        # These import the simulator, which a book without puzzles should not pay for.
        from book.figures.page import prose
        from book.figures.puzzle_runs import Puzzle

        puzzles: dict[str, Puzzle] = {}
        for file in DEFINITIONS:
            self.env.note_dependency(str(Path(self.env.srcdir, file)))
            values = vars(import_module(f"book.{file.removesuffix('.py').replace('/', '.')}"))
            puzzles |= {v.scenario.name: v for v in values.values() if isinstance(v, Puzzle)}
        cards = []
        for line in self.content:
            name, _, topic = line.partition(": ")
            if name not in puzzles or not topic:
                raise self.error(f"Expected 'name: topic' with a puzzle's name, but got {line!r}.")
            each = puzzles[name]
            cards.append(Card(name, topic, each.title, prose(each.goal), (*each.scenario.kinds,)))
        return [CardList(cards=cards)]


def setup(app: Sphinx) -> dict[str, bool]:
    """Register the extension."""
    app.add_directive("puzzle-list", PuzzleList)
    app.connect("env-updated", _locate_puzzles)
    app.connect("doctree-resolved", _draw_cards)
    app.connect("html-page-context", _add_assets)
    return {"parallel_read_safe": True, "parallel_write_safe": True}


def _locate_puzzles(app: Sphinx, env: Any) -> list[str]:
    """Record the chapter of each puzzle, and return the pages that a change makes stale."""
    lists = env.get_doctree(PAGE).findall(CardList) if PAGE in env.found_docs else []
    labels, before = env.domaindata["std"]["labels"], getattr(env, "puzzle_chapters", [])
    cards = [card for node in lists for card in node["cards"] if card.label in labels]
    env.puzzle_chapters = now = [(card, labels[card.label][0]) for card in cards]
    stale = {PAGE, *(chapter for _, chapter in before + now)} if now != before else set()
    return sorted(stale & env.found_docs)


def _chapters(env: BuildEnvironment) -> dict[Card, str]:
    return dict(getattr(env, "puzzle_chapters", []))


def _link(app: Sphinx, page: str, card: Card) -> str:
    return f"{app.builder.get_relative_uri(page, _chapters(app.env)[card])}#puzzle-{card.name}"


def _draw_cards(app: Sphinx, tree: nodes.document, page: str) -> None:
    for node in list(tree.findall(CardList)):
        items = "".join(
            f'<li data-puzzle="{card.name}"><span class="puzzle-topic">{escape(card.topic)}</span>'
            f'<a href="{_link(app, page, card)}">{escape(card.title)}</a><p>{card.goal}</p>'
            f'<span class="puzzle-faults">Your faults: {", ".join(card.faults)}</span></li>'
            for card in _chapters(app.env)
        )
        node.replace_self(nodes.raw("", f'<ol class="puzzle-cards">{items}</ol>', format="html"))


def _add_assets(app: Sphinx, page: str, template: str, context: dict[str, Any], tree: Any) -> None:
    chapters = _chapters(app.env)
    if page == PAGE:
        app.add_css_file("puzzle_cards.css")
        app.add_js_file("puzzle_cards.js", loading_method="defer")
    if page in chapters.values():
        puzzles = [
            {"name": card.name, "section": card.label, "link": _link(app, page, card)}
            for card in chapters
        ]
        data = script_json({"page": app.builder.get_relative_uri(page, PAGE), "puzzles": puzzles})
        script = f'<script type="application/json" id="puzzle-list">{data}</script>\n'
        context["metatags"] = context.get("metatags", "") + script
