"""The removal of warnings that a test provokes on purpose, which cannot explain a later failure."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from autograder.testkit import Member

_REJECTIONS = ("MalformedRequest: ", "NotSupported: ")


@contextmanager
def invalid_requests(server: Member) -> Iterator[None]:
    """Omit from reports the warnings about the invalid requests that the test sends in the block.

    The same warning about a valid request reveals a bug, such as a missing handler, so only the test
    can distinguish the two. The full log keeps every warning.
    """
    first = len(server.notes)
    try:
        yield
    finally:
        server.notes[first:] = [
            note
            for note in server.notes[first:]
            if note.kind != "advice" or not note.text.startswith(_REJECTIONS)
        ]
