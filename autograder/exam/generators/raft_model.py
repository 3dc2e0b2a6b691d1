"""A small model of Raft's elections and log replication, which produces reachable states."""

from __future__ import annotations

from typing import NamedTuple

from autograder.exam.dice import Dice

SERVERS = ("S1", "S2", "S3", "S4", "S5")
MAJORITY = 3
MAX_ENTRIES = 6

Log = tuple[int, ...]  # the term of each entry


class Request(NamedTuple):
    """An AppendEntries request."""

    term: int
    previous_index: int
    previous_term: int
    entries: Log


def last(log: Log) -> tuple[int, int]:
    """Return the last entry's term and index. A greater pair is more up-to-date."""
    return term_at(log, len(log)), len(log)


def term_at(log: Log, index: int) -> int:
    """Return the term of the entry at `index`, counting from 1, or 0 if there is none."""
    return log[index - 1] if 0 < index <= len(log) else 0


def voters(logs: dict[str, Log], candidate: str) -> list[str]:
    """Return the servers that the election restriction allows to vote for `candidate`."""
    return [name for name, log in logs.items() if last(log) <= last(logs[candidate])]


def handle(log: Log, term: int, request: Request) -> Log | None:
    """Return a follower's log after a request, or None if it rejects the request."""
    if request.term < term or term_at(log, request.previous_index) != request.previous_term:
        return None
    updated = log[: request.previous_index] + request.entries
    return log if log[: len(updated)] == updated else updated


class RandomGroup:
    """Five servers after a random execution with several leaders and many lost messages.

    Attributes:
        match_index: The acknowledgments that the last leader has received.
        arrivals: Each request with its follower's name, log and term, both when it first arrived and
            whenever a duplicate could have arrived later.
        steps: The execution, from which a test can confirm that the state is reachable.
    """

    def __init__(self, dice: Dice) -> None:
        self.logs: dict[str, Log] = dict.fromkeys(SERVERS, ())
        self.terms = dict.fromkeys(SERVERS, 0)
        self.leader, self.term = "", 0
        self.match_index: dict[str, int] = {}
        self.arrivals: list[tuple[Request, str, Log, int]] = []
        self._sent: dict[str, list[Request]] = {name: [] for name in SERVERS}
        self.steps: list[tuple[object, ...]] = []
        for _ in range(dice.between(3, 5)):
            self._elect(dice)
            for _ in range(dice.between(1, 2)):
                self._append()
            for _ in range(dice.between(0, 4) + (4 if self.term == 1 else 0)):
                self._replicate(dice)

    def _elect(self, dice: Dice) -> None:
        self.leader = dice.pick([s for s in SERVERS if len(voters(self.logs, s)) >= MAJORITY])
        self.term += 1
        self.match_index = {name: 0 for name in SERVERS if name != self.leader}
        others = dice.shuffled(s for s in voters(self.logs, self.leader) if s != self.leader)
        majority = [self.leader, *others[: MAJORITY - 1]]
        self.terms |= dict.fromkeys(majority, self.term)
        self.steps.append(("elect", self.leader, majority))

    def _append(self) -> None:
        if len(self.logs[self.leader]) < MAX_ENTRIES:
            self.logs[self.leader] += (self.term,)
            self.steps.append(("append",))

    def _replicate(self, dice: Dice) -> None:
        """Back up until a follower accepts. A request may carry only some of the entries."""
        follower, log = dice.pick(list(self.match_index)), self.logs[self.leader]
        for previous in reversed(range(len(log))):
            entries = log[previous : dice.between(previous + 1, len(log))]
            request = Request(self.term, previous, term_at(log, previous), entries)
            self._sent[follower].append(request)
            state = follower, self.logs[follower], self.terms[follower]
            self.arrivals += [(each, *state) for each in self._sent[follower]]
            updated = handle(self.logs[follower], self.terms[follower], request)
            self.terms[follower] = self.term
            if updated is not None:
                self.logs[follower] = updated
                matched = previous + len(entries)
                self.match_index[follower] = max(self.match_index[follower], matched)
                self.steps.append(("replicate", follower, matched))
                return
