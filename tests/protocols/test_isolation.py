"""Every interleaving of the isolation chapter's transactions."""

from itertools import product

import pytest

from autograder.checkers import judge_transactions
from book.figures.cycle import txn
from book.programs.isolation.bookings import CheckRows, CheckSearch
from book.programs.isolation.ward import Begin, Commit, Read, Snapshots
from labs.node import TransactionConflict
from tests.protocols.search import every_run


def interleave(choose, generators):
    while generators:
        chosen = choose(generators)
        if next(chosen, "done") == "done":
            generators.remove(chosen)


def handled(coroutine):
    """Return the result of a handler that never waits."""
    try:
        coroutine.send(None)
    except StopIteration as stop:
        return stop.value
    raise AssertionError("the handler waited")


class LastCommitterWins(Snapshots):
    async def commit(self, request):
        return await super().commit(Commit(request.row, request.entry, self.time))


class NoSnapshots(Snapshots):
    async def read(self, request):
        return await super().read(Read(request.row, self.time))


class ChecksReads(Snapshots):
    async def commit(self, request):
        if any(self.entries_at(r, request.time) != self.entries_at(r, self.time) for r in "xy"):
            raise TransactionConflict("a row that was read has changed")
        return await super().commit(request)


def provides(level, database, written):
    """Check two transactions that read x, y and x again, and each append to one row."""

    def trial(choose):
        store, history = database(), []

        def transaction(name, target):
            time, reads = handled(store.begin(Begin())).time, []
            for row in "xyx":
                reads.append(("r", row, handled(store.read(Read(row, time))).entries))
                yield
            try:
                handled(store.commit(Commit(target, name, time)))
            except TransactionConflict:
                return
            history.append(txn(name, *reads, ("append", target, name)))

        interleave(choose, list(map(transaction, "AB", written)))
        assert history
        return not judge_transactions(history, level, appends=True).finding.sentence

    return all(every_run(trial))


@pytest.mark.parametrize(
    ("level", "database", "written", "expected"),
    [
        ("snapshot-isolation", Snapshots, "xx", True),
        ("snapshot-isolation", Snapshots, "xy", True),
        ("snapshot-isolation", LastCommitterWins, "xx", False),
        ("snapshot-isolation", NoSnapshots, "xy", False),
        ("serializable", Snapshots, "xy", False),
        ("serializable", Snapshots, "xx", True),
        ("serializable", ChecksReads, "xy", True),
    ],
)
def test_the_level_that_each_set_of_rules_provides(level, database, written, expected):
    assert provides(level, database, written) == expected


@pytest.mark.parametrize(("booking", "expected"), [(CheckSearch, True), (CheckRows, False)])
def test_only_repeating_the_search_serializes_three_bookings(booking, expected):
    def trial(choose):
        table, serial, agreed = {}, {}, []

        def book(patient, hour):
            transaction = booking(table, patient, hour)
            yield
            if (result := transaction.commit()) != "aborted":
                agreed.append(result == booking(serial, patient, hour).commit())

        interleave(choose, list(map(book, "ABC", choose(list(product((9, 10), repeat=3))))))
        return all(agreed) and len(set(table.values())) == len(table) > 0

    assert all(every_run(trial)) == expected


def safe_policies(level, written, connected=False):
    """Return the sets of nodes that never refuse, over all policies that provide a level.

    A and then B may each have a client that reads x and y and appends to one row. A policy maps all
    that a node knows to a reply: a refusal, or a commit with any results for the two reads.
    """

    def trial(choose):
        policy = {}
        for clients in ("A", "B", "AB"):
            history = []
            for name in clients:
                view = name, connected and bool(history)
                if view not in policy:
                    other = "B" if name == "A" else "A"
                    policy[view] = choose([None, *product(([], [other]), repeat=2)])
                if policy[view]:
                    x, y = policy[view]
                    write = ("append", written["AB".index(name)], name)
                    history.append(txn(name, ("r", "x", x), ("r", "y", y), write))
            if history and judge_transactions(history, level, appends=True).finding.sentence:
                return None
        return "".join(n for n in "AB" if all(policy[view] for view in policy if view[0] == n))

    return set(every_run(trial)) - {None}


@pytest.mark.parametrize(
    ("level", "written"),
    [("snapshot-isolation", "xx"), ("serializable", "xy")],
    ids=["lost update", "write skew"],
)
def test_one_side_of_a_partition_must_refuse(level, written):
    assert safe_policies(level, written) == {"", "A", "B"}
    assert "AB" in safe_policies(level, written, connected=True)
    assert "AB" in safe_policies("read-committed", written)
