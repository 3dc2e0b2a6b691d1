"""Checks that polls and sends move forward without skipping messages, and that none is lost."""

from __future__ import annotations

from itertools import pairwise

from autograder.base.wording import at
from autograder.checkers.calls import succeeded
from autograder.checkers.finding import Finding, fail
from autograder.checkers.history import Operation
from autograder.checkers.kafka_log.assignments import Assignment, Assignments
from autograder.checkers.kafka_log.records import Records, describe_witness, requested_offsets

Entries = list[list[int]]


def find_wrong_poll(records: Records, places: Assignments) -> Finding | None:
    """Find a poll that goes backward, repeats a message or skips a known message."""
    for poll in records.polls:
        for key, start in requested_offsets(poll).items():
            entries: Entries = poll.result.get(key) or []
            if entries and (
                violation := _check_increasing(poll, key, start, entries)
                or _check_no_skip(poll, key, start, entries, places)
            ):
                return violation
    return None


def _check_increasing(poll: Operation, key: str, start: int, entries: Entries) -> Finding | None:
    """Report a poll that starts before the requested offset or whose offsets do not increase."""
    prefix = (
        f"{poll.client} polled key {key!r} on {poll.node} from offset {start} {at(poll.invoked)}"
    )
    if entries[0][0] < start:
        return fail(
            f"{prefix} and got offset {entries[0][0]}, which is lower", poll, anomaly="wrong-poll"
        )
    for (before, _), (after, message) in pairwise(entries):
        if after == before:
            return fail(
                f"{prefix} and got message {message} at offset {after} twice",
                poll,
                anomaly="wrong-poll",
            )
        if after < before:
            return fail(
                f"{prefix} and got offset {after} after offset {before}", poll, anomaly="wrong-poll"
            )
    return None


def _check_no_skip(
    poll: Operation, key: str, start: int, entries: Entries, places: Assignments
) -> Finding | None:
    """Report a poll that omits a message between the requested offset and the last one returned.

    It does not matter when the message was sent, because a client that continues from here never
    sees it.
    """
    expected = places.between(key, start, entries[-1][0])
    if len(expected) == len(entries):
        return None
    first = min(set(expected) - {offset for offset, _ in entries})
    assignment = places.by_offset[key][first]
    next_offset = next(offset for offset, _ in entries if offset > first)
    return fail(
        f"{poll.client}'s poll on {poll.node} {at(poll.invoked)} returned offset {next_offset} "
        f"of key {key!r} but skipped message {assignment.message} at offset {first}: "
        f"{describe_witness(assignment.witness)}",
        assignment.witness,
        poll,
        anomaly="wrong-poll",
    )


def find_reordered_send(records: Records) -> Finding | None:
    """Find a client whose later message did not get a higher offset than its earlier one."""
    last: dict[tuple[str, str], Operation] = {}
    for send in records.sends.values():
        if not succeeded(send):
            continue
        before = last.get((send.client, send.args[0]))
        if before is not None and send.result <= before.result:
            return fail(
                f"{send.client} sent message {before.args[1]} to key {send.args[0]!r} "
                f"{at(before.invoked)} and got offset {before.result}, and then message "
                f"{send.args[1]} {at(send.invoked)}, which got offset {send.result}",
                before,
                send,
                anomaly="wrong-offset",
            )
        last[send.client, send.args[0]] = send
    return None


def find_lost_message(records: Records, places: Assignments, quiet: int) -> Finding | None:
    """Find a final poll that misses an acknowledged or polled message.

    Only messages after the last one returned are checked here, since `find_wrong_poll` finds the other
    gaps.
    """
    for poll in records.polls:
        if poll.name != "drain" or poll.invoked < quiet:
            continue
        missing = [
            assignment for key in poll.args[0] for assignment in _messages_after(poll, key, places)
        ]
        if missing:
            first = min(missing, key=lambda assignment: assignment.witness.returned or 0)
            send = records.sends[first.message]
            others = f" (and {len(missing) - 1} more)" if missing[1:] else ""
            return fail(
                f"the final poll on {poll.node} is missing message {first.message} of key "
                f"{send.args[0]!r} at offset {first.offset}{others}: {describe_witness(first.witness)}",
                send,
                first.witness,
                poll,
                anomaly="missing-message",
            )
    return None


def _messages_after(poll: Operation, key: str, places: Assignments) -> list[Assignment]:
    """Return the known messages of a key that follow the last one that the poll returned."""
    entries: Entries = poll.result.get(key) or []
    last = entries[-1][0] if entries else -1
    known = places.offsets.get(key)
    return (
        [places.by_offset[key][offset] for offset in places.between(key, last + 1, known[-1])]
        if known
        else []
    )
