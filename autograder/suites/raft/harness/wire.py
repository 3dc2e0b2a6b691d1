"""The suite's own copies of the messages in `raft/messages.py`, and their decoder."""

from __future__ import annotations

from typing import Any

import msgspec

from autograder.testkit import Message, NodeFault
from labs.node.messages import DECODE_ERRORS


class Entry(msgspec.Struct, frozen=True):
    """A log entry."""

    term: int
    command: Any


class RpcBody(msgspec.Struct, frozen=True, tag_field="type", omit_defaults=False):
    """The base class of Raft's requests and replies."""


class RequestVote(RpcBody, frozen=True, tag="request_vote"):
    """A candidate's request for a vote."""

    term: int
    candidate_id: str
    last_log_index: int = 0
    last_log_term: int = 0


class Vote(RpcBody, frozen=True, tag="vote"):
    """The reply to `RequestVote`."""

    term: int
    vote_granted: bool


class AppendEntries(RpcBody, frozen=True, tag="append_entries"):
    """A leader's request to append entries. Without entries, it is a heartbeat."""

    term: int
    leader_id: str
    prev_log_index: int = 0
    prev_log_term: int = 0
    entries: tuple[Entry, ...] = ()
    leader_commit: int = 0

    @property
    def last(self) -> tuple[int, int]:
        """The index and term of the last entry that a successful reply acknowledges."""
        index = self.prev_log_index + len(self.entries)
        return index, self.entries[-1].term if self.entries else self.prev_log_term


class Appended(RpcBody, frozen=True, tag="appended"):
    """The reply to `AppendEntries`."""

    term: int
    success: bool
    next_index: int = 0


class InstallSnapshot(RpcBody, frozen=True, tag="install_snapshot"):
    """A leader's request to install its snapshot."""

    term: int
    leader_id: str
    last_included_index: int
    last_included_term: int
    data: str

    @property
    def last(self) -> tuple[int, int]:
        """The index and term of the last entry that the snapshot covers."""
        return self.last_included_index, self.last_included_term


class Installed(RpcBody, frozen=True, tag="installed"):
    """The reply to `InstallSnapshot`."""

    term: int


Request = RequestVote | AppendEntries | InstallSnapshot
Reply = Vote | Appended | Installed
RequestOrReply = Request | Reply
TYPES = {
    struct.__struct_config__.tag
    for struct in (RequestVote, Vote, AppendEntries, Appended, InstallSnapshot, Installed)
}


class Envelope(msgspec.Struct):
    """A message with a Raft request or reply as its body."""

    body: RequestOrReply


_decode = msgspec.json.Decoder(Envelope).decode


def read(message: Message) -> RequestOrReply | None:
    """Decode the body of a Raft message, or return None if the message has another type.

    Raises:
        NodeFault: If the fields are invalid, which cannot happen with the provided message classes.
    """
    if message.type not in TYPES:
        return None
    try:
        return _decode(message.line).body
    except DECODE_ERRORS as error:
        raise NodeFault(
            message.src, f"sent '{message.type}' with invalid fields: {error}"
        ) from None


def has_old_term(reply: RequestOrReply, request: RequestOrReply) -> bool:
    """Return whether a reply shows that its sender did not adopt the request's term (§5.1)."""
    # A server that knows a leader may disregard a candidate and its term (§6).
    disregarded = isinstance(reply, Vote) and not reply.vote_granted
    return reply.term < request.term and not disregarded


def describe_entry(place: tuple[int, int]) -> str:
    """Name an entry by its index and term, for a failure message."""
    return f"entry {place[0]} of term {place[1]}" if place[0] else "index 0 (no entry)"


def describe_previous(place: tuple[int, int]) -> str:
    """Format the previous entry of an `AppendEntries` request, for a failure message."""
    return f"prevLogIndex={place[0]}, prevLogTerm={place[1]}"


def describe_request(request: Request) -> str:
    """Summarize a request without its commands or data, for a failure message."""
    name = f"{type(request).__name__} of term {request.term}"
    if isinstance(request, AppendEntries):
        previous = describe_previous((request.prev_log_index, request.prev_log_term))
        first, last = request.prev_log_index + 1, request.last[0]
        entries = f"entries {first} to {last}" if first < last else describe_entry(request.last)
        entries = entries if request.entries else "no entries"
        return f"{name} with {previous}, leaderCommit={request.leader_commit} and {entries}"
    if isinstance(request, InstallSnapshot):
        return f"{name} up to {describe_entry(request.last)}"
    return name


def agreed(reply: object) -> bool:
    """Return whether a reply grants a vote or accepts entries."""
    return bool(getattr(reply, "vote_granted", False) or getattr(reply, "success", False))


def accepted(reply: Reply) -> bool:
    """Return whether a reply in the request's own term accepts entries or a snapshot."""
    return isinstance(reply, Installed) or (isinstance(reply, Appended) and reply.success)
