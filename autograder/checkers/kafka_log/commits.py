"""Checks that listings (`list_committed_offsets` replies) are neither stale nor invented.

A commit means that all messages up to its offset have been processed. If offsets only rise, a lower
commit has no effect, and the listed offset of a key never decreases, whichever node replies. Otherwise
a listing must return the last commit, and 0 or -1 may mean that there is none.
"""

from __future__ import annotations

from collections import defaultdict, deque

from autograder.base.wording import at
from autograder.checkers.calls import is_open, succeeded
from autograder.checkers.finding import Finding, fail
from autograder.checkers.history import Operation
from autograder.checkers.kafka_log.records import Records

_HighestOffsets = dict[str, tuple[int, Operation]]


def find_wrong_listing(records: Records, rising: bool) -> Finding | None:
    """Find a reply that lists a committed offset that is stale, or higher than any commit."""
    if rising:
        return _find_decreasing_listing(records) or _find_uncommitted_offset(records, -2)
    return find_stale_listing(records) or _find_uncommitted_offset(records, 0)


def find_forgotten_or_invented_commit(records: Records, quiet: int) -> Finding | None:
    """Find an offset that nobody committed, or a final listing that misses its own node's last commit.

    A commit from another node may arrive late and replace that commit, so any of those is accepted too.
    """
    by_key = _commits_by_key(records)
    for listing in (op for op in records.lists if op.invoked >= quiet):
        for key in listing.args[0]:
            commits = by_key.get(key, [])
            own = [op for op in commits if op.node == listing.node and succeeded(op)]
            if not own:
                continue
            newest = own[-1]
            lowest = min(
                op.args[0][key]
                for op in commits
                if op.node != listing.node or is_open(op) or _response_time(op) >= newest.invoked
            )
            if max(listing.result.get(key, 0), 0) < lowest:
                return fail(
                    _describe_stale_listing(listing, key, newest, newest.args[0][key]),
                    newest,
                    listing,
                    anomaly="wrong-listing",
                )
    return _find_uncommitted_offset(records, 0)


def _commits_by_key(records: Records) -> dict[str, list[Operation]]:
    """Group the commits that may have taken effect."""
    by_key: dict[str, list[Operation]] = {}
    for op in records.commits:
        if op.error is None or is_open(op):
            for key in op.args[0]:
                by_key.setdefault(key, []).append(op)
    return by_key


def find_stale_listing(records: Records) -> Finding | None:
    """Find a reply that lists an outdated committed offset.

    The offset is outdated if it is below every commit that may have been the latest at the time.
    """
    future = {key: deque(commits) for key, commits in _commits_by_key(records).items()}
    recent: dict[str, list[Operation]] = defaultdict(list)  # invoked, and not certainly replaced
    for listing in records.lists:
        for key in listing.args[0]:
            commits = recent[key]
            while future.get(key) and future[key][0].invoked <= _response_time(listing):
                commits.append(future[key].popleft())
            completed = [
                op for op in commits if succeeded(op) and _response_time(op) < listing.invoked
            ]
            if not completed:
                continue
            newest = max(op.invoked for op in completed)
            recent[key] = [op for op in commits if is_open(op) or _response_time(op) >= newest]
            last = [op for op in recent[key] if op.invoked <= _response_time(listing)]
            witness = min(last, key=lambda op: op.args[0][key])
            if listing.result.get(key, -1) < witness.args[0][key]:
                witness = min(
                    (op for op in last if op in completed), key=lambda op: op.args[0][key]
                )
                return fail(
                    _describe_stale_listing(listing, key, witness, witness.args[0][key]),
                    witness,
                    listing,
                    anomaly="wrong-listing",
                )
    return None


def _response_time(each: Operation) -> int:
    return each.returned or 0


def _find_decreasing_listing(records: Records) -> Finding | None:
    """Find a listing that is below a commit or listing that returned before it was invoked."""
    completed = sorted(
        (op for op in (*records.commits, *records.lists) if succeeded(op)),
        key=lambda op: op.returned or 0,
    )
    known: _HighestOffsets = {}
    position = 0
    for listing in records.lists:
        while position < len(completed) and (completed[position].returned or 0) < listing.invoked:
            _update_highest(known, completed[position])
            position += 1
        for key in listing.args[0]:
            offset, witness = known.get(key, (-1, listing))
            if listing.result.get(key, -1) < offset:
                return fail(
                    _describe_stale_listing(listing, key, witness, offset),
                    witness,
                    listing,
                    anomaly="wrong-listing",
                )
    return None


def _update_highest(known: _HighestOffsets, ended: Operation) -> None:
    """Update the highest known offset of each key from a commit or a listing."""
    offsets: dict[str, int] = ended.args[0] if ended.name == "commit_offsets" else ended.result
    for key, offset in offsets.items():
        if key not in known or known[key][0] < offset:
            known[key] = offset, ended


def _describe_stale_listing(listing: Operation, key: str, witness: Operation, offset: int) -> str:
    """Describe a stale listing."""
    listed = listing.result.get(key)
    result = "no committed offset" if listed is None else f"committed offset {listed}"
    if witness.name == "commit_offsets":
        reason = f"{witness.node} had acknowledged the commit of {offset} to {witness.client}"
    else:
        reason = f"{witness.node} had returned {offset} to {witness.client}"
    return (
        f"{listing.node} returned {result} for key {key!r} to {listing.client} "
        f"{at(listing.returned)}, although {reason} {at(witness.returned)}"
    )


def _find_uncommitted_offset(records: Records, nothing: int) -> Finding | None:
    """Find a reply that lists a higher committed offset than any client had tried to commit.

    A listed offset of `nothing` or less means that there is no commit.
    """
    known: _HighestOffsets = {}
    position = 0
    for listing in sorted(records.lists, key=lambda op: op.returned or 0):
        while position < len(records.commits) and records.commits[position].invoked <= (
            listing.returned or 0
        ):
            _update_highest(known, records.commits[position])
            position += 1
        for key, listed in listing.result.items():
            offset, witness = known.get(key, (None, listing))
            if listed > nothing and (offset is None or listed > offset):
                most = "an offset for that key" if offset is None else f"an offset above {offset}"
                return fail(
                    f"{listing.node} returned committed offset {listed} for key {key!r} "
                    f"to {listing.client} {at(listing.returned)}, but no client had tried to commit {most}",
                    witness,
                    listing,
                    anomaly="wrong-listing",
                )
    return None
