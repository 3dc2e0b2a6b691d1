"""The search for an execution that proves a history serializable or snapshot-isolated.

Dependency cycles do not reveal every anomaly, because reads show only part of the order of the writes to a
key. This search chooses the rest of that order, so it either finds an execution or proves that none exists.
The problem is NP-complete (Papadimitriou, 1979), but commit times are usually a good first guess.

A transaction is a start, which reads, and a commit, which writes. Under serializability the two are one
step. The search schedules commits in order of completion, and before each step it schedules the steps that
this one waits for:

- A start waits for the commits that it read from, and for its predecessors in the model's order.
- A start waits for the commit of any running transaction that writes one of its keys.
- A commit waits for all readers of the values that it overwrites.

The last two kinds of wait depend on a choice: one writer of a key was scheduled before another. If the
waits form a cycle, one of its choices must be reversed. The search tries each, and when all fail it jumps
back to the latest reversal that was involved (conflict-directed backjumping, Prosser 1993). It also
remembers why that reversal failed, and does not try it again while the same reasons hold (nogood learning).
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from itertools import groupby, pairwise
from typing import Any, NamedTuple

from autograder.base.verdict import Verdict
from autograder.checkers.finding import Finding
from autograder.checkers.history import Operation
from autograder.checkers.transactions import lists, registers
from autograder.checkers.transactions.levels import Level
from autograder.checkers.transactions.time_order import preceding
from autograder.checkers.transactions.transaction import (
    READ,
    Status,
    Transaction,
    TransactionIndex,
    index_transactions,
    values_of,
)

Choice = tuple[int, int]  # two writers of a key, in the order in which they were scheduled


class Witness(NamedTuple):
    """The outcome of the search and, for a pass, the transactions in commit order."""

    finding: Finding
    order: tuple[Operation, ...] = ()


class _Wait(NamedTuple):
    """A prerequisite in the schedule: a transaction's start or commit (`step`) that must come first.

    The reason is the order that the search chose for two writers of a key (`choice`), the reversal
    of such a choice (`reversal`), or else the history itself.
    """

    step: int
    choice: Choice | None = None
    reversal: Choice | None = None
    reader: int | None = None  # the transaction whose list shows this order


@dataclass
class _Conflict:
    """A dead end of the search: starts and commits that wait for each other in a cycle.

    It holds the writer orders (`choices`) that can still be reversed to break the cycle, and the
    earlier reversals and the transactions that the cycle depends on.
    """

    choices: list[Choice]
    reversals: set[Choice]
    transactions: set[int]


def find_witness(history: Iterable[Operation], level: Level, appends: bool, budget: int) -> Witness:
    """Search for an execution of a history in which `judge_transactions` found no anomaly.

    The execution is serial if `level` forbids write skew, and snapshot-isolated otherwise. `budget` limits
    the number of steps that are undone.
    """
    index = index_transactions(history, open_count=True)
    search = _Search(index, level, appends)
    verdict, numbers = search.run(budget)
    transactions = [index.transactions[number] for number in numbers]
    if verdict is Verdict.PASS and appends and (misread := _misread_list(index)):
        verdict, transactions = Verdict.FAIL, misread
    operations = tuple(txn.operation for txn in transactions)
    if verdict is Verdict.PASS:
        return Witness(Finding(verdict, states=search.undone), operations)
    sentence = f"not {level.name}: no valid execution of these transactions produces their reads"
    if verdict is Verdict.UNKNOWN:
        sentence = "no anomaly was found, but the search found no valid order within its budget"
    return Witness(Finding(verdict, sentence, operations, search.undone))


def _misread_list(index: TransactionIndex) -> list[Transaction]:
    """Find a list read that has only part of another transaction's appends, or has them interleaved.

    Returns the reader and that writer in history order, or an empty list if there is no such read.
    """
    appended: dict[tuple[int, Any], list[Any]] = defaultdict(list)
    for (key, value), write in index.writes.items():
        appended[write.by.number, key].append(value)
    for reader in index.committed():
        for verb, key, read in reader.micros:
            runs = groupby(values_of(read), lambda value: index.writer(key, value))  # noqa: B023
            for writer, run in runs if verb == READ else ():
                if writer not in (reader, None) and list(run) != appended[writer.number, key]:
                    return sorted((reader, writer), key=lambda txn: txn.number)
    return []


class _Search:
    """A backtracking search for a valid order of the transactions' starts and commits (the steps).

    Transaction n commits in step 2n + 1. Under snapshot isolation, it starts in step 2n.
    """

    def __init__(self, index: TransactionIndex, level: Level, appends: bool) -> None:
        self._snapshots = "G2" not in level.forbids
        members = [txn for txn in index.transactions if txn.number in index.members]
        self._writes = {
            txn.number: list(dict.fromkeys(micro.key for micro in txn.writes())) for txn in members
        }
        self._waits: dict[int, list[_Wait]] = defaultdict(list)
        # The readers of each version, by key and writer.
        self._readers: dict[tuple[Any, int | None], list[int]] = defaultdict(list)
        for before, after in preceding(members, level.order):
            self._order(before, after)
        if appends:
            self._add_list_reads(index)
        else:
            for (key, value), reader in registers.reads_of(index):
                self._add_read(reader, key, index.writer(key, value))
        self._commits = [2 * txn.number + 1 for txn in sorted(members, key=_completion)]
        self._cursor = 0  # all commits before this position in `_commits` are scheduled
        self._schedule: list[tuple[int, int]] = []  # steps, each with the cursor at its time
        self._positions: dict[int, int] = {}
        self._committed: dict[Any, list[int]] = defaultdict(list)  # writers, by key
        self._running: dict[Any, int] = {}  # the started but uncommitted writer of each key
        # The reversals in force, oldest first, each with the conflict that prompted it.
        self._reversals: dict[Choice, _Conflict] = {}
        # The latest dead end to which the reversal of each choice has led.
        self._refuted: dict[Choice, _Conflict] = {}
        self.undone = 0

    def _start(self, number: int) -> int:
        return 2 * number + (not self._snapshots)

    def _order(self, before: int, after: int, reader: int | None = None) -> None:
        self._waits[self._start(after)].append(_Wait(2 * before + 1, reader=reader))

    def _add_read(self, reader: Transaction, key: Any, writer: Transaction | None) -> None:
        self._readers[key, writer.number if writer else None].append(reader.number)
        if writer is not None:
            self._order(writer.number, reader.number)

    def _add_list_reads(self, index: TransactionIndex) -> None:
        reads = lists.reads_of(index)
        unread = lists.unread_appends(index, reads)
        for key, seen in reads.items():
            for reader, values in seen:
                self._add_read(reader, key, index.writer(key, values[-1]) if values else None)
            reader, longest = max(seen, key=lambda read: len(read.values))
            later = [(last, value) for last in longest[-1:] for value in unread[key]]
            for pair in (*pairwise(longest), *later):
                before, after = (index.writes[key, value].by.number for value in pair)
                if before != after:
                    self._order(before, after, reader.number)

    def run(self, budget: int) -> tuple[Verdict, list[int]]:
        """Return the verdict with the commit order, or with the transactions that rule out every order."""
        while self._cursor < len(self._commits):
            conflict = self._place(self._commits[self._cursor])
            if conflict is None:
                self._cursor += 1
                continue
            self._drop_refuted_choices(conflict)
            while not conflict.choices:
                if not conflict.reversals:
                    return Verdict.FAIL, sorted(conflict.transactions)
                conflict = self._jump_back(conflict)
                self._drop_refuted_choices(conflict)
            if self.undone >= budget:
                return Verdict.UNKNOWN, []
            self._reverse(conflict)
        return Verdict.PASS, [step // 2 for step, _ in self._schedule if step % 2]

    def _place(self, goal: int) -> _Conflict | None:
        """Schedule a step after all that it waits for, or return the cycle that prevents this."""
        if goal in self._positions:
            return None
        path = [(_Wait(goal), self._blockers(goal))]
        depths = {goal: 0}
        while path:
            wait = next(path[-1][1], None)
            if wait is None:
                step = path.pop()[0].step
                del depths[step]
                self._do(step)
            elif wait.step in depths:
                return self._conflict(
                    [wait, *(earlier for earlier, _ in path[depths[wait.step] + 1 :])]
                )
            else:
                depths[wait.step] = len(path)
                path.append((wait, self._blockers(wait.step)))
        return None

    def _blockers(self, step: int) -> Iterator[_Wait]:
        """Yield a step's prerequisites. The caller schedules each before asking for the next."""
        start = self._start(step // 2)
        for wait in self._waits.get(step, ()) if step == start else [_Wait(start)]:
            if wait.step not in self._positions:
                yield wait
        blocked = True
        while blocked:  # scheduling one wait can commit another writer of a key
            blocked = False
            for wait in self._key_blockers(step):
                blocked = True
                yield wait

    def _key_blockers(self, step: int) -> Iterator[_Wait]:
        number, commits = divmod(step, 2)
        for key in self._writes[number]:
            if not commits:
                if (other := self._running.get(key)) is not None:
                    yield _Wait(2 * other + 1, (other, number))
                continue
            writer = self._committed[key][-1] if self._committed[key] else None
            for reader in self._readers.get((key, writer), ()):
                if reader != number and self._start(reader) not in self._positions:
                    yield _Wait(self._start(reader), None if writer is None else (writer, number))

    def _do(self, step: int) -> None:
        self._positions[step] = len(self._schedule)
        self._schedule.append((step, self._cursor))
        number, commits = divmod(step, 2)
        for key in self._writes[number]:
            if commits:
                self._committed[key].append(number)
                self._running.pop(key, None)
            else:
                self._running[key] = number

    def _undo(self) -> None:
        step, self._cursor = self._schedule.pop()
        del self._positions[step]
        self.undone += 1
        number, commits = divmod(step, 2)
        for key in self._writes[number]:
            if not commits:
                del self._running[key]
                continue
            self._committed[key].pop()
            if self._snapshots:
                self._running[key] = number

    def _conflict(self, cycle: list[_Wait]) -> _Conflict:
        self.undone += len(cycle)
        choices = list(dict.fromkeys(wait.choice for wait in cycle if wait.choice))
        # The latest choice goes last, so that it is tried first.
        choices.sort(key=lambda choice: self._positions[self._start(choice[0])])
        return _Conflict(
            choices,
            {wait.reversal for wait in cycle if wait.reversal is not None},
            {wait.step // 2 for wait in cycle}
            | {wait.reader for wait in cycle if wait.reader is not None}
            | {first for first, _ in choices},
        )

    def _drop_refuted_choices(self, conflict: _Conflict) -> None:
        """Replace the next choices, if reversing them is known to fail, by the reasons for that failure."""
        while conflict.choices:
            failed = self._refuted.get(conflict.choices[-1])
            if failed is None or not failed.reversals <= self._reversals.keys():
                return
            conflict.choices.pop()
            conflict.reversals |= failed.reversals
            conflict.transactions |= failed.transactions

    def _reverse(self, conflict: _Conflict) -> None:
        """Try the opposite order for the conflict's next pair of writers, and undo the affected steps."""
        first, second = choice = conflict.choices[-1]
        start = self._start(first)
        self._waits[start].append(_Wait(2 * second + 1, reversal=choice))
        self._reversals[choice] = conflict
        while start in self._positions:
            self._undo()

    def _jump_back(self, failed: _Conflict) -> _Conflict:
        """Backtrack to the latest reversal that `failed` depends on, and record it as refuted.

        Returns the conflict that prompted that reversal, so that its other choices can be tried.
        """
        while True:
            choice, conflict = self._reversals.popitem()
            self._waits[self._start(choice[0])].pop()
            if choice in failed.reversals:
                failed.reversals.remove(choice)
                self._refuted[choice] = failed
                return conflict


def _completion(transaction: Transaction) -> tuple[bool, int]:
    return transaction.status is not Status.COMMITTED, transaction.operation.returned or 0
