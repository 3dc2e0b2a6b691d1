"""The excerpt of the nodes' output that appears below a failure message."""

from __future__ import annotations

import re
from collections.abc import Iterable

from autograder.base.catalog import LABS
from autograder.base.sanitize import line
from autograder.cluster.member import Member
from labs.node.hosts.control import Note
from labs.node.hosts.output import TAG

OUTPUT_HEADING = "the nodes printed:"
PYTEST_HINT = "add -s or --logs DIR to the repeat command"
LAST_LINES = 8  # lines of output shown per node
_LINE_LENGTH = 200  # characters
MAX_WARNING = 300  # characters
_PLACE = re.compile(r"(\w+)/\w+\.py:\d+: ")
_PRINTED = ("out", "err")


def excerpt(members: Iterable[Member], room: int, hint: str = PYTEST_HINT) -> list[str]:
    """Return a heading, the nodes' warnings and their last lines, or nothing if they were silent.

    Args:
        members: The nodes.
        room: The number of characters after which a report would cut the excerpt.
        hint: How to get the whole output, for the notice in an incomplete excerpt.
    """
    shown, omitted = [], 0
    for member in members:
        omitted += max(0, sum(map(_is_own_output, member.notes)) - LAST_LINES)
        shown += [(note.now, member.id, note.text) for note in notes_to_show(member.notes)]
    if not shown:
        return []
    shown.sort(key=lambda entry: entry[0])
    lines = [f"  {now / 1e6:10.6f} s  {node:<12} {_shorten(text)}" for now, node, text in shown]
    if omitted:
        earlier = "1 earlier line is" if omitted == 1 else f"{omitted:,} earlier lines are"
        cut = f"truncated to the last {LAST_LINES} lines of each node; {earlier} not shown"
    elif any(len(text) > _LINE_LENGTH for _, _, text in shown):
        cut = f"long lines are truncated to {_LINE_LENGTH} characters"
    elif len("\n".join([OUTPUT_HEADING, *lines])) > room:
        cut = "truncated, because the report is too long"
    else:
        return [OUTPUT_HEADING, *lines]
    return [OUTPUT_HEADING, f"  ({cut}.", f"  To see everything, {hint}.)", *lines]


def advice_on(members: Iterable[Member]) -> tuple[str, ...]:
    """Return one warning for each line of the student's files that a node has warned about."""
    advice: dict[str, str] = {}
    for member in members:
        for note in member.notes:
            is_advice = note.kind == "advice" and not note.traceback  # or else a routine RPC error
            if is_advice and (place := _PLACE.match(note.text)) and place[1] in LABS:
                advice.setdefault(place[0], line(note.text, MAX_WARNING))
    return tuple(advice.values())


def notes_to_show(log: list[Note]) -> list[Note]:
    """Return a node's last lines of output and all of its warnings."""
    printed = [note for note in log if _is_own_output(note)]
    return printed[-LAST_LINES:] + [note for note in log if note.kind == "advice"]


def _is_own_output(note: Note) -> bool:
    """Return whether a note is a line that the student's code printed, and not a test's program."""
    return note.kind in _PRINTED and not TAG.match(note.text)


def _shorten(text: str) -> str:
    return text[:_LINE_LENGTH] + ("…" if len(text) > _LINE_LENGTH else "")
