"""The check that puts and timestamps correspond one to one."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable
from functools import partial

from autograder.base.wording import short
from autograder.checkers import Operation
from autograder.suites.quorum import requirements as req
from autograder.suites.quorum.checks.monitor import Monitor
from autograder.suites.quorum.harness.fakes import Entry, Timestamp
from autograder.testkit import Message, Requirement, Violation


def check_timestamps(
    history: Iterable[Operation], monitor: Monitor, key: str, seeds: Collection[Entry]
) -> None:
    """Check that each put of a key has one timestamp, and that no timestamp has two values.

    `seeds` are the entries of writers outside the history.
    """
    puts = Counter(tuple(op.args) for op in history if op.name == "put")
    violation = partial(_violation, history, monitor, key, seeds)
    values: dict[Timestamp, str] = {}
    timestamps: dict[str, list[Timestamp]] = {}
    for entry in monitor.entries(key):
        timestamp, value = entry
        if (other := values.setdefault(timestamp, value)) != value:
            raise violation(
                req.UNIQUE_TIMESTAMP,
                f"{short(other)} and {short(value)} were both sent for key {short(key)} with "
                f"timestamp {short(timestamp)}; expected a different timestamp for each put",
                Entry(timestamp, other),
                entry,
            )
        used = timestamps.setdefault(value, [])
        used.append(timestamp)
        seeded = sum(seed.value == value for seed in seeds)
        if len(used) > max(puts[key, value] + seeded, 1):
            raise violation(
                req.ONE_TIMESTAMP,
                f"{short(value)} was sent for key {short(key)} with timestamps "
                f"{' and '.join(map(short, sorted(used)))}; expected one timestamp for each "
                "put, which its retries and write-backs keep",
                *(Entry(each, value) for each in used),
            )


def _violation(
    history: Iterable[Operation],
    monitor: Monitor,
    key: str,
    seeds: Collection[Entry],
    broken: Requirement,
    sentence: str,
    *entries: Entry,
) -> Violation:
    """Blame the get that invented one of these entries, or else the sender of the last one."""
    puts = [(key, entry.value) for entry in entries]
    evidence = [op for op in history if tuple(op.args) in puts]
    at_fault, stores = "", list[Message | None]()
    for entry in entries:
        sender, store = monitor.origin(key, entry)
        if sender and entry not in seeds:
            sentence += f"\n{entry} was first sent during {sender}."
            at_fault, stores = sender.session.id, [store, *stores]
            if sender.value is None:
                broken = req.ORIGINAL_ENTRY
                break
    return broken.broken(
        sentence, evidence, at_fault=at_fault, files=["quorum/clerk.py"], rejected=stores
    )
