"""The messages and the printed output of the last move."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Mapping
from dataclasses import replace
from typing import NamedTuple

from autograder.play.game import Game
from autograder.report.diagram_input import Transmission, find_transmissions
from autograder.report.events.messages import MessageIndex
from autograder.report.logs.rows import printed_rows

_LOOK_BACK = 200  # events, for the messages in flight and the requests that replies answer
_MAX_LINES = 200
_FREQUENT = 4  # repetitions; fewer may be retries, whose order matters


class Line(NamedTuple):
    """A message, or without `dest` a printed line, with the time of its first repetition.

    `fate` is "delivered", "lost", "in flight" or "printed".
    """

    now: int
    src: str
    dest: str
    text: str
    fate: str
    is_reply: bool = False
    times: int = 1


def lines_since(game: Game, since: int, names: Mapping[str, str]) -> list[Line]:
    """Return the lines from the time `since` on. A frequent message, such as a heartbeat, appears once."""
    repeats: dict[object, list[Line]] = defaultdict(list)
    for each in _messages(game, since):
        repeats[each._replace(now=0)].append(each)
    lines = _printed(game, since)
    for same in repeats.values():
        lines += same if len(same) < _FREQUENT else [same[0]._replace(times=len(same))]
    lines.sort(key=lambda each: each.now)
    if (omitted := len(lines) - _MAX_LINES) > 0:
        lines[:omitted] = [Line(since, "", "", f"({omitted:,} earlier lines)", "printed")]
    return [
        each._replace(src=names.get(each.src, each.src), dest=names.get(each.dest, each.dest))
        for each in lines
    ]


def _messages(game: Game, since: int) -> list[Line]:
    events = game.cluster.trace.events
    first = next((n for n, event in enumerate(events) if event.now >= since), len(events))
    recent = find_transmissions(events[max(0, first - _LOOK_BACK) :])
    index, lines = MessageIndex(recent, [*game.cluster.history]), []
    for number, each in enumerate(recent):
        message, fate = each.message, _fate(each)
        if each.last >= since or fate == "in flight":
            text = game.label(message) or index.describe(number)
            is_reply = message.in_reply_to is not None
            lines.append(Line(each.sent, message.src, message.dest, text, fate, is_reply))
    return lines


def _fate(transmission: Transmission) -> str:
    return "delivered" if transmission.arrived else "lost" if transmission.lost else "in flight"


def _printed(game: Game, since: int) -> list[Line]:
    transcript = game.cluster.transcript
    assert transcript is not None
    recent = replace(transcript, entries=[each for each in transcript.entries if each.now >= since])
    return [Line(row.now, row.node, "", row.text, "printed") for row in printed_rows(recent)]
