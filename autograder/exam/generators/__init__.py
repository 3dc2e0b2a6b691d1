"""The generated problems.

A generator first chooses the type of answer, such as yes or no, and then draws random executions until
one has that answer. The answers are therefore balanced, and every state is reachable. Raft's logs come
from a small model, because the browser has no solution to run. Tests solve each generated problem again
by brute force.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import NamedTuple

from autograder.exam.dice import Dice
from autograder.exam.generators import (
    clocks,
    failures,
    histories,
    majorities,
    raft,
    replicas,
    transactions,
)
from autograder.exam.problem import Problem


class Generator(NamedTuple):
    """A problem's topic and title, and the function that draws its variants."""

    topic: str
    title: str
    draw: Callable[[Dice], Problem]


GENERATORS = {
    "retries": Generator("rpc", "How often is the deposit made?", failures.retries),
    "history": Generator("linearizability", "Is this history linearizable?", histories.history),
    "read": Generator("linearizability", "The possible results of a read", histories.read),
    "lease-expiry": Generator("locks", "Does the holder stop in time?", failures.lease_expiry),
    "timestamps": Generator("clocks", "Lamport and vector timestamps", clocks.timestamps),
    "election": Generator("raft", "Who can win the election?", raft.election),
    "append-entries": Generator("raft", "Handle an AppendEntries request", raft.append_entries),
    "commit": Generator("raft", "How far may the leader commit?", raft.commit),
    "lost-entry": Generator("raft", "Can this entry be lost?", raft.lost_entry),
    "proposal": Generator("paxos", "Which value must be proposed?", majorities.proposal),
    "in-doubt": Generator("twopc", "Commit, abort or wait?", failures.in_doubt),
    "ring": Generator("partitioning", "Which keys move?", replicas.ring),
    "counter": Generator("availability", "Merge a replicated counter", replicas.counter),
    "overlap": Generator("quorums", "Do these quorums overlap?", majorities.overlap),
    "delivery": Generator("causal", "Deliver in causal order", clocks.delivery),
    "serial-order": Generator("isolation", "Is there a serial order?", transactions.serial_order),
}


def generate(name: str, seed: int | str) -> Problem:
    """Return a variant of the problem `name`. The same seed always gives the same variant."""
    if name not in GENERATORS:
        raise ValueError(f"No generated problem is named {name!r}. Use {', '.join(GENERATORS)}.")
    return GENERATORS[name].draw(Dice(f"{name} {seed}"))
