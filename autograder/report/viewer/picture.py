"""The parts from which a game builds its picture. All text is plain, and the stage never parses it."""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import Literal

import msgspec

Side = Literal["left", "right", "above", "below"]
_COLORS = 6


class Chip(msgspec.Struct, frozen=True, omit_defaults=True):
    """One piece of state, such as a log entry or a shard.

    Attributes:
        text: The contents.
        look: A `color`, and any of `done` (filled), `open` (dashed), `unconfirmed`, `good` and `bad`.
        note: A small label before the text, such as a term.
        column: The number of its column, if its table is a grid such as a log.
        span: The number of columns that it covers, from `column` on.
        title: A description for tooltips and screen readers, if the text alone is unclear.
    """

    text: str
    look: str = ""
    note: str = ""
    column: int | None = None
    span: int = 1
    title: str = ""


class Field(msgspec.Struct, frozen=True):
    """A text box. While it is empty, it shows `default` and has that value."""

    name: str
    default: str


class Button(msgspec.Struct, frozen=True, omit_defaults=True):
    """A button in the action bar, which makes a move while its actor is selected.

    Attributes:
        label: The text.
        move: The name of the move.
        enabled: Whether it can be pressed.
        fields: The text boxes whose values are the move's last arguments.
        takes_id: Whether the first argument is its actor's ID.
    """

    label: str
    move: str
    enabled: bool = True
    fields: Sequence[Field] = ()
    takes_id: bool = True


class Place(msgspec.Struct, frozen=True):
    """A position in percent of the stage, and the side on which an actor's status and chips are.

    The stage has a margin for the sides of the actors on its edges.
    """

    x: int
    y: int
    side: Side


class Actor(msgspec.Struct, frozen=True, omit_defaults=True):
    """A node or a client on the stage.

    Attributes:
        id: Its name in moves and on its disc.
        status: A short phrase such as "leader".
        place: Its position.
        chips: One or two pieces of state, such as a call's result. More belong in a `Row`.
        buttons: Its buttons, in the same order in every picture.
        look: A `color`, and any of `leader`, `candidate`, `down`, `over`, `paused`, `isolated`, `client`,
            `scripted` (a part of the test) and `small` (in a crowd, with a status only while selected).
        note: A second line on its disc, such as "term 2".
        address: Its name in messages, if that is not `id`.
        links: The IDs of the actors to which a line is drawn.
        cut: Those of `links` over which no message passes.
    """

    id: str
    status: str
    place: Place
    chips: Sequence[Chip] = ()
    buttons: Sequence[Button] = ()
    look: str = ""
    note: str = ""
    address: str = ""
    links: Sequence[str] = ()
    cut: Sequence[str] = ()


class Row(msgspec.Struct, frozen=True, omit_defaults=True):
    """A row of state below the stage. The rows with the same `table`, which is its heading, line up.

    A grid begins at the column `first`, so that it can show a window of a long log.
    Only `tracks` sets `kept`, the number of leading chips that it has omitted because they are unchanged.
    """

    table: str
    label: str
    chips: Sequence[Chip] = ()
    look: str = ""
    first: int = 1
    kept: int = 0


class Label(msgspec.Struct, frozen=True, omit_defaults=True):
    """The description of a message.

    Attributes:
        text: A word or two, which travel across the stage.
        description: The whole text, for the list of messages.
        kind: The meaning of its color.
        is_routine: Whether it never decides an outcome, like a heartbeat. See also `traffic`.
    """

    text: str
    description: str
    kind: Literal["request", "ballot", "ok", "refusal"] = "request"
    is_routine: bool = False


def color(number: int) -> str:
    """Return the look of a term or a group. Consecutive numbers, from 1, differ in color."""
    return f"t{(number - 1) % _COLORS}"


def latest(chips: Sequence[Chip], number: int) -> list[Chip]:
    """Return the last `number` chips, after one that counts the others."""
    hidden = len(chips) - number
    return [Chip(f"+{hidden}", "more"), *chips[hidden:]] if hidden > 0 else [*chips]


def ring(number: int) -> list[Place]:
    """Return the places of three or more actors in a ring that fills the stage, from the top."""
    angles = [2 * math.pi * n / number for n in range(number)]
    xs, ys = [math.sin(each) for each in angles], [1 - math.cos(each) for each in angles]
    sides: list[Side] = ["above", *("right" if x > 0 else "left" for x in xs[1:])]
    if number % 2 == 0:
        sides[number // 2] = "below"
    return [
        Place(round(50 + 50 * x / max(xs)), round(100 * y / max(ys)), side)
        for x, y, side in zip(xs, ys, sides, strict=True)
    ]
