"""The parts from which a game builds its picture. All text is plain, and the renderer escapes it."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

_COLORS = 6


class Chip(NamedTuple):
    """One piece of state, such as a log entry or a shard.

    Attributes:
        text: The contents.
        look: CSS classes: a `color`, and any of `done`, `open`, `good`, `bad` and `entry`.
        note: A small label above the text, such as a term.
    """

    text: str
    look: str = ""
    note: str = ""


class Field(NamedTuple):
    """A text box. While it is empty, it shows `default` and has that value."""

    name: str
    default: str


class Button(NamedTuple):
    """A button that makes a move. It passes its row's ID if it `takes_id`, and then its `fields`."""

    label: str
    move: str
    enabled: bool = True
    fields: Sequence[Field] = ()
    takes_id: bool = True


class Row(NamedTuple):
    """A node with its state and buttons, or, without an ID, state that belongs to no node.

    Attributes:
        id: The node's name in moves and labels.
        status: A phrase such as "leader of term 2".
        chips: The node's state.
        buttons: The node's buttons, in the same positions on every screen.
        look: CSS classes: a `color`, and any of `leader`, `down`, `isolated` and `client`.
        address: The node's name in messages, if that is not `id`.
    """

    id: str
    status: str
    chips: Sequence[Chip] = ()
    buttons: Sequence[Button] = ()
    look: str = ""
    address: str = ""


def color(number: int) -> str:
    """Return the CSS class for a term or a group. Consecutive numbers, from 1, differ in color."""
    return f"t{(number - 1) % _COLORS}"


def latest(chips: Sequence[Chip], number: int) -> list[Chip]:
    """Return the last `number` chips, after one that counts the others."""
    hidden = len(chips) - number
    return [Chip(f"+{hidden}", "more"), *chips[hidden:]] if hidden > 0 else [*chips]
