"""The operations of a Kafka-style history, grouped by type."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import Any

from autograder.base.wording import at
from autograder.checkers.calls import succeeded
from autograder.checkers.finding import Finding, fail
from autograder.checkers.history import Operation, no_answer

_POLLS = frozenset({"poll", "drain"})
_LISTINGS = frozenset({"list_committed_offsets", "assign"})
_FINAL_REQUESTS = frozenset({"drain", "list_committed_offsets"})  # the final requests


@dataclass
class Records:
    """The operations by type, each group in invocation order."""

    sends: dict[Any, Operation] = field(default_factory=dict)  # by message
    polls: list[Operation] = field(default_factory=list)  # successful polls and drains
    commits: list[Operation] = field(default_factory=list)
    lists: list[Operation] = field(default_factory=list)  # successful listings

    @classmethod
    def of(cls, history: Iterable[Operation]) -> Records:
        """Group the operations of a history."""
        records = cls()
        for op in history:
            if op.name == "send":
                records.sends[op.args[1]] = op
            elif op.name == "commit_offsets":
                records.commits.append(op)
            elif op.name in _POLLS and succeeded(op):
                records.polls.append(op)
            elif op.name in _LISTINGS and succeeded(op):
                records.lists.append(op)
        return records


def requested_offsets(poll: Operation) -> dict[str, int]:
    """Return the offset from which a poll reads each key. A drain reads from the start."""
    if poll.name == "drain":
        return dict.fromkeys(poll.args[0], 0)
    offsets: dict[str, int] = poll.args[0]
    return offsets


def find_failed_final_request(history: Iterable[Operation], quiet: int) -> Finding | None:
    """Find a final request that did not succeed."""
    for op in history:
        if op.invoked >= quiet and op.name in _FINAL_REQUESTS and not succeeded(op):
            request = (
                "the final poll"
                if op.name == "drain"
                else "the final request for committed offsets"
            )
            problem = no_answer(op, request)
            return fail(
                f"{op.node} {problem} after the network had healed", op, anomaly="unanswered"
            )
    return None


def describe_witness(witness: Operation) -> str:
    """Describe the response that revealed a message's offset."""
    if witness.name == "send":
        return f"{witness.node} acknowledged it to {witness.client} {at(witness.returned)}"
    return f"{witness.node} returned it to {witness.client} {at(witness.returned)}"
