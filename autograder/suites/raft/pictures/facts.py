"""The changes that the observer reports. Each is reported after the observer's state reflects it."""

from __future__ import annotations

from typing import NamedTuple

from autograder.suites.raft.pictures.logs import Copy, LogEntry, Place


class Campaigned(NamedTuple):
    """A server's first `RequestVote` of a term."""

    server: str
    term: int


class Voted(NamedTuple):
    """A vote that a server has granted."""

    server: str
    candidate: str
    term: int


class Counted(NamedTuple):
    """The arrival at a candidate of a voter's reply in the candidate's term."""

    server: str
    voter: str
    term: int
    is_granted: bool


class Won(NamedTuple):
    """The first sign that a server is the leader of a term."""

    server: str
    term: int


class SteppedDown(NamedTuple):
    """The end of a running server's leadership."""

    server: str


class Accepted(NamedTuple):
    """A command for which `submit` has returned a place."""

    server: str
    entry: LogEntry


class Stored(NamedTuple):
    """Entries that are new to a follower, from the leader of `term`."""

    server: str
    entries: list[LogEntry]
    term: int


class Rejected(NamedTuple):
    """A failed consistency check, at the entry before those of a request."""

    server: str
    previous: Place


class Overwritten(NamedTuple):
    """Entries that a follower has deleted for those of the leader of `term`."""

    server: str
    entries: list[LogEntry]
    term: int


class Lost(NamedTuple):
    """Entries that a server has turned out to lack, and a phrase for the event that showed it."""

    server: str
    copies: list[Copy]
    evidence: str


class Applied(NamedTuple):
    """A call of the state machine's `apply`."""

    server: str
    entry: LogEntry


class Compacted(NamedTuple):
    """A snapshot that a server's own state machine has taken."""

    server: str
    last_index: int


class Restored(NamedTuple):
    """A call of the state machine's `restore`, with a leader's snapshot or one from the disk."""

    server: str
    last_index: int
    is_from_leader: bool


Fact = (
    Campaigned | Voted | Counted | Won | SteppedDown
    | Accepted | Stored | Rejected | Overwritten | Lost | Applied | Compacted | Restored
)  # fmt: skip
