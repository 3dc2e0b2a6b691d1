"""The assignment of messages to offsets, inferred from acknowledgments and polls.

Each offset must hold one message, each message must have one offset, and every message must have been
sent.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import NamedTuple

from autograder.base.error_codes import error_name
from autograder.base.wording import at
from autograder.checkers.finding import Finding, fail
from autograder.checkers.history import Operation
from autograder.checkers.kafka_log.records import Records, describe_witness, requested_offsets


class Assignment(NamedTuple):
    """A message at an offset, and the first operation that reported it there."""

    offset: int
    message: int
    witness: Operation


@dataclass
class Assignments:
    """All known assignments of messages to offsets."""

    by_offset: dict[str, dict[int, Assignment]] = field(default_factory=dict)
    by_message: dict[int, Assignment] = field(default_factory=dict)
    offsets: dict[str, list[int]] = field(default_factory=dict)  # by key, sorted

    def sort(self) -> None:
        """Sort the offsets, once all are known."""
        self.offsets = {key: sorted(places) for key, places in self.by_offset.items()}

    def between(self, key: str, first: int, last: int) -> list[int]:
        """Return the known offsets of a key from `first` to `last`, inclusive."""
        known = self.offsets.get(key, [])
        return known[bisect_left(known, first) : bisect_left(known, last + 1)]


def collect_assignments(records: Records, places: Assignments) -> Finding | None:
    """Fill `places`, and report the first impossible or contradictory assignment."""
    violation = None
    for witness, key, entries in _reported_offsets(records):
        known = places.by_offset.setdefault(key, {})
        for offset, message in entries:
            before = known.get(offset)
            if before is not None and before.message == message:
                continue
            assignment = Assignment(offset, message, witness)
            violation = violation or (
                _check_was_sent(records, key, assignment)
                or _check_offset_unique(key, before, assignment)
                or _check_message_unique(key, places.by_message.get(message), assignment)
            )
            known.setdefault(offset, assignment)
            places.by_message.setdefault(message, assignment)
    places.sort()
    return violation or _find_unexpected_message(records)


def _reported_offsets(records: Records) -> Iterator[tuple[Operation, str, list[list[int]]]]:
    """Yield each response that reveals offsets, with its key and entries: sends first, then polls."""
    for send in records.sends.values():
        if send.returned is not None and send.error is None:
            yield send, send.args[0], [[send.result, send.args[1]]]
    for poll in records.polls:
        for key, entries in poll.result.items():
            yield poll, key, entries


def _check_was_sent(records: Records, key: str, place: Assignment) -> Finding | None:
    """Report a message that was never sent, was sent to another key, or was rejected."""
    send, poll = records.sends.get(place.message), place.witness
    prefix = f"a poll on {poll.node} {at(poll.returned)} returned message {place.message} for key {key!r}"
    if send is None:
        return fail(f"{prefix}, which no client sent", poll, anomaly="wrong-poll")
    if send.args[0] != key:
        return fail(
            f"{prefix}, but {send.client} had sent it to key {send.args[0]!r} {at(send.invoked)}",
            send,
            poll,
            anomaly="wrong-poll",
        )
    if send.error is not None:
        return fail(
            f"{prefix}, but {send.node} had rejected it {at(send.returned)} with {error_name(send.error)}, "
            "which guarantees that the send has no effect",
            send,
            poll,
            anomaly="rejected-update",
        )
    return None


def _check_offset_unique(key: str, before: Assignment | None, place: Assignment) -> Finding | None:
    """Report two messages at the same offset."""
    if before is None:
        return None
    return fail(
        f"offset {place.offset} of key {key!r} has two messages: {before.message} ("
        f"{describe_witness(before.witness)}) and {place.message} ({describe_witness(place.witness)})",
        before.witness,
        place.witness,
        anomaly="wrong-offset",
    )


def _check_message_unique(key: str, before: Assignment | None, place: Assignment) -> Finding | None:
    """Report one message at two offsets."""
    if before is None or before.offset == place.offset:
        return None
    return fail(
        f"message {place.message} of key {key!r} appears twice, at offset {before.offset} ("
        f"{describe_witness(before.witness)}) and at offset {place.offset} "
        f"({describe_witness(place.witness)})",
        before.witness,
        place.witness,
        anomaly="wrong-offset",
    )


def _find_unexpected_message(records: Records) -> Finding | None:
    """Find a message that was polled before it was sent, or for a key that was not requested."""
    for poll in records.polls:
        requested = requested_offsets(poll)
        for key, entries in poll.result.items():
            if key not in requested and entries:
                return fail(
                    f"{poll.client} polled {poll.node} {at(poll.invoked)} for keys "
                    f"{', '.join(sorted(requested))} but got messages for key {key!r}",
                    poll,
                    anomaly="wrong-poll",
                )
            for _, message in entries:
                send = records.sends.get(message)
                if send is not None and send.invoked > (poll.returned or 0):
                    return fail(
                        f"a poll on {poll.node} {at(poll.returned)} returned message {message} of key "
                        f"{key!r}, which {send.client} sent only {at(send.invoked)}",
                        poll,
                        send,
                        anomaly="wrong-poll",
                    )
    return None
