"""The released entry point, which returned screens. They now hold a recording's last moment as text."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from pathlib import Path

import msgspec

from autograder.play.goals import Move
from autograder.play.picture import Chip
from autograder.play.recording import Recording
from autograder.play.replay import Question, record
from autograder.play.saved_test import source_of_test
from autograder.sanitize import escaped

_RUN = "wait", 3  # the time that Run covered in one replay


class Request(msgspec.Struct):
    """A game to replay. With `runs`, time then runs on."""

    lab: str
    moves: list[Move] = []
    seed: int = 1
    runs: bool = False


class Element(msgspec.Struct):
    """A part of a screen, with its HTML in `text`."""

    kind: str
    key: str
    look: str = ""
    text: str = ""
    children: Sequence[Element] = ()


class Screen(msgspec.Struct):
    """The state of a game, with the number of moves that Undo keeps and the source of its test."""

    tree: Element
    moves: list[Move]
    undo: int
    is_over: bool
    test: str


def replay(request: Request, root: Path) -> list[Screen]:
    """Return the screen after the last move, followed by a later one if the request `runs`."""
    games = [request.moves, [*request.moves, _RUN]][: 1 + request.runs]
    return [_screen(record(Question(request.lab, each, request.seed), root)) for each in games]


def static_html(element: Element) -> str:
    """Return a part of a screen as HTML."""
    return f"<div>{element.text}{''.join(map(static_html, element.children))}</div>"


def _screen(game: Recording) -> Screen:
    actors = [actor for *_, (_, actor) in game.actors if actor]
    rows = [row for *_, (_, row) in game.rows if row]
    names = {each.address: each.id for each in actors}
    states = {each.id: [each.status, each.note, *_words(each.chips)] for each in actors}
    for row in rows:
        states.setdefault(row.label, []).extend(_words(row.chips))
    messages = [
        f"{names.get(e.src, e.src)} → {names.get(e.dest, e.dest)} {game.labels[e.label].description}"
        for e in game.flights
        if not e.is_routine
    ]
    goals = (f"{'Try' if e.reached is None else '✓ Done'}: {e.text}" for e in game.goals)
    stop, is_limit = game.stop, game.stop is not None and game.stop.kind == "limit"
    parts = [
        _text("clock", [f"{game.end / 1e6:.3f} s"]),
        Element(
            "box", "nodes", children=[_text(f"{id} state", each) for id, each in states.items()]
        ),
        _text("notice", [stop.headline if stop and is_limit else game.notice]),
        Element(
            "html",
            "failure",
            text=f"{stop.headline} {stop.report}" if stop and not is_limit else "",
        ),
        _text("goals", goals),
        _text("log", [*messages, *(f"{e.node} prints {e.text}" for e in game.prints)]),
    ]
    test = source_of_test(game.lab, game.seed, game.moves)
    undo = max((len(game.marks) or len(game.moves)) - 1, 0)
    return Screen(Element("box", "play", children=parts), game.moves, undo, stop is not None, test)


def _words(chips: Iterable[Chip]) -> list[str]:
    return [f"{e.note} {e.text}{' ?' * ('unconfirmed' in e.look.split())}" for e in chips]


def _text(key: str, lines: Iterable[str]) -> Element:
    return Element(
        "html", key, text=" ".join(f"<div>{escaped(each)}</div>" for each in lines if each)
    )
