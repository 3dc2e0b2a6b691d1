"""The conversion of the exceptions that nodes report into the bounded, sanitized data of a failure."""

from __future__ import annotations

from collections.abc import Sequence

from autograder.base.failure import Frame, Raised
from autograder.base.sanitize import line
from labs.node.hosts import control
from labs.node.hosts.tracebacks import MAX_CHAIN, MAX_FRAMES, MAX_TEXT

_MAX_NAME = 100  # characters in the name of a file or a function
_MAX_NUMBER = 999_999_999


def sanitized_chain(chain: Sequence[control.Raised]) -> tuple[Raised, ...]:
    """Convert a chain of exceptions. The earlier ones get the frames that the later ones leave over."""
    converted, room = [], MAX_FRAMES
    for each in reversed(chain[-MAX_CHAIN:]):
        frames = tuple(map(_frame, each.frames[-max(room, 1) :]))
        text, hint = line(each.text, MAX_TEXT), line(each.hint, MAX_TEXT)
        converted.append(Raised(text, frames, hint, each.link.value))
        room -= len(frames)
    return tuple(reversed(converted))


def _frame(frame: control.Frame) -> Frame:
    return Frame(
        line(frame.file, _MAX_NAME),
        min(max(frame.line, 0), _MAX_NUMBER),
        line(frame.function, _MAX_NAME),
        line(frame.source, MAX_TEXT),
        line(frame.expression, MAX_TEXT),
        min(max(frame.omitted, 0), _MAX_NUMBER),
    )
