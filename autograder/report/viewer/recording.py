"""The format of a recording, which is all that the viewer knows about a game or a test's run.

Times are in microseconds. A game's recording usually extends beyond the moment that the player sees, so
everything in it has a time, and the stage shows nothing before then. `scripts/types.js` mirrors this
module.
"""

from __future__ import annotations

from typing import Any, Literal, NamedTuple

import msgspec

from autograder.report.viewer.details import Details
from autograder.report.viewer.picture import Actor, Label, Row

Move = tuple[Any, ...]  # the name of a method of `Game`, and its arguments
Choice = int | bool  # the value of an option of `Game.start`


class Pace(msgspec.Struct, frozen=True):
    """The stage's automatic speed. It slows down for each event and each message that is not routine.

    Attributes:
        idle: The virtual seconds per real second while nothing happens.
        routine: The real seconds that a routine message travels, or 0 if it does not slow time down.
    """

    idle: float
    routine: float = 0.0


class Option(msgspec.Struct, frozen=True):
    """A keyword argument of `Game.start`, with its values and their labels. The first is the default."""

    name: str
    choices: tuple[tuple[Choice, str], ...]


class Mark(msgspec.Struct):
    """A move that has begun, with its times and its text in Python."""

    begin: int
    end: int
    text: str


class Flight(msgspec.Struct, array_like=True):
    """A message.

    Attributes:
        src: The sender's address.
        dest: The recipient's address.
        type: The message's type, by which a move finds it.
        label: An index into `Recording.labels`.
        sent: The time at which it was sent.
        ended: The time at which it arrived or was lost, or None.
        is_lost: Whether it was lost then.
        is_routine: Whether Next event skips it, and the list only counts it.
        holds: The times at which the player held and released it, alternately.
        message: Its number in the trace, by which the other views and the debugger refer to it.
    """

    src: str
    dest: str
    type: str
    label: int
    sent: int
    ended: int | None
    is_lost: bool
    is_routine: bool
    holds: list[int]
    message: int


class Line(NamedTuple):
    """A sentence of the narration. Its look is "", "good", "bad" or "goal"."""

    time: int
    text: str
    look: str


class Print(NamedTuple):
    """A line that a node has printed."""

    time: int
    node: str
    text: str


class Progress(msgspec.Struct):
    """A `Goal`, with the time at which it was reached, and whether it has a script."""

    id: str
    title: str
    text: str
    hint: str
    options: dict[str, Choice]
    can_show: bool
    reached: int | None


class Stop(msgspec.Struct):
    """The reason why a game cannot go on after its recording ends.

    Attributes:
        kind: The cause. `error` is one of the game itself, which says nothing about the code.
        headline: A sentence that reveals nothing of the code, unless the cause is a stub.
        report: The whole report, as HTML.
    """

    kind: Literal["failure", "stub", "limit", "error"]
    headline: str
    report: str = ""


class Recording(msgspec.Struct, tag="recording", tag_field="is", kw_only=True):
    """A replay of a game.

    Attributes:
        lab: The lab's name.
        title: The lab's title.
        seed: The game's seed.
        options: The value of every option.
        moves: The question's valid moves, which replace those of the front end.
        notice: A problem with the question, or "".
        offered: The lab's options.
        legend: An explanation of the picture.
        pace: The automatic speed.
        height: The stage's height in pixels.
        latency: The usual time that a message takes.
        begin: The time of the first picture, after the nodes have started.
        end: The time of the last one.
        marks: The moves that have begun, which are the first of `moves`.
        actors: For each actor, its pictures with the times at which they begin. None removes it.
        rows: The same for each row. Its chips follow the first `kept` of its previous picture.
        labels: The descriptions of the messages.
        flights: The messages, in the order in which they were sent.
        narration: The changes in words.
        prints: The nodes' output.
        goals: The things to try.
        stop: The reason why the game ends at `end`, or None if it could go on.
        details: The other views of a test's run. A game asks for them separately.
    """

    lab: str
    title: str
    seed: int = 0
    options: dict[str, Choice] = {}
    moves: list[Move] = []
    notice: str = ""
    offered: list[Option] = []
    legend: str
    pace: Pace
    height: int
    latency: int
    begin: int = 0
    end: int = 0
    marks: list[Mark] = []
    actors: list[list[tuple[int, Actor | None]]] = []
    rows: list[list[tuple[int, Row | None]]] = []
    labels: list[Label] = []
    flights: list[Flight] = []
    narration: list[Line] = []
    prints: list[Print] = []
    goals: list[Progress] = []
    stop: Stop | None = None
    details: Details | None = None


class File(msgspec.Struct, tag="file", tag_field="is"):
    """A saved test or a shared page, with a suggestion for its name."""

    name: str
    text: str
