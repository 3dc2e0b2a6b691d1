"""Brute-force isolation checkers, which apply the definitions to every possible execution."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from itertools import combinations, permutations, product
from typing import Any

from autograder.checkers import Operation
from autograder.checkers.transactions.levels import LEVELS
from autograder.checkers.transactions.transaction import (
    Status,
    Transaction,
    parse_transaction,
    values_of,
)
from tests.checkers.transactions.histories import execute

Pair = tuple[int, int]


def is_serializable(history: Sequence[Operation], realtime: bool) -> bool:
    """Return whether some serial order of the transactions produces all replies."""
    transactions = [parse_transaction(n, each) for n, each in enumerate(history)]
    for happened in choices(transactions):
        for order in permutations(happened):
            if (not realtime or keeps_time(order)) and gives_replies(order):
                return True
    return False


def choices(all_of: Sequence[Transaction]) -> Iterator[list[Transaction]]:
    """Yield the committed transactions together with each subset of the open ones."""
    committed = [each for each in all_of if each.status is Status.COMMITTED]
    unknown = [each for each in all_of if each.status is Status.OPEN]
    for number in range(len(unknown) + 1):
        for some in combinations(unknown, number):
            yield [*committed, *some]


def keeps_time(order: Sequence[Transaction]) -> bool:
    """Return whether an order respects real-time order."""
    return not any(precedes(b, a) for a, b in combinations(order, 2))


def precedes(a: Transaction, b: Transaction) -> bool:
    """Return whether `a` precedes `b` in real time or in their client's program order."""
    one, other = a.operation, b.operation
    if one.client == other.client:
        return a.number < b.number
    return (
        one.returned is not None and a.status is Status.COMMITTED and one.returned < other.invoked
    )


def gives_replies(order: Iterable[Transaction]) -> bool:
    """Return whether executing the transactions in this order produces their recorded reads."""
    state: dict[Any, Any] = {}
    for each in order:
        done = execute(state, [m if m[0] != "r" else ("r", m[1], None) for m in each.micros])
        if each.status is Status.COMMITTED and not same(done, each.micros):
            return False
    return True


def same(done: Sequence[Sequence[Any]], told: Sequence[Sequence[Any]]) -> bool:
    """Return whether two replies are equal, treating null as an empty list."""
    return all((a[2] or None) == (b[2] or None) for a, b in zip(done, told, strict=True))


def from_the_future(history: Sequence[Operation]) -> bool:
    """Return whether a read returned before the writer of its value was invoked."""
    transactions = [parse_transaction(n, each) for n, each in enumerate(history)]
    asked = {
        (micro.key, micro.value): each.operation.invoked
        for each in transactions
        for micro in each.writes()
    }
    return any(
        asked.get((micro.key, value), 0) > (each.operation.returned or 0)
        for each in transactions
        if each.status is Status.COMMITTED
        for micro in each.micros
        if micro.verb == "r"
        for value in values_of(micro.value)
    )


# --- registers, by Adya's definitions ---------------------------------------------------------------


def is_allowed(history: Sequence[Operation], model: str) -> bool:
    """Return whether some version order of the registers has no cycle that `model` forbids."""
    transactions = [parse_transaction(n, each) for n, each in enumerate(history)]
    level = LEVELS[model]
    if not all(reads_own(each) for each in transactions if each.status is Status.COMMITTED):
        return False
    for happened in choices(transactions):
        if "G1a" in level.forbids and not reads_finals(happened):
            continue
        pairs = permutations(happened, 2) if level.order == "realtime" else ()
        times = {(a.number, b.number) for a, b in pairs if precedes(a, b)}
        if any(fits(happened, orders, level.forbids, times) for orders in version_orders(happened)):
            return True
    return False


def reads_own(each: Transaction) -> bool:
    """Return whether a transaction reads its own earlier writes and none of its later ones."""
    state: dict[Any, Any] = {}
    to_come = {(micro.key, micro.value) for micro in each.writes()}
    for verb, key, value in each.micros:
        if verb == "w":
            state[key] = value
            to_come.discard((key, value))
        elif state.get(key, value) != value or (key, value) in to_come:
            return False
    return True


def finals(each: Transaction) -> dict[Any, Any]:
    """Return a transaction's last write to each key."""
    return {micro.key: micro.value for micro in each.writes()}


def externals(each: Transaction) -> list[tuple[Any, Any]]:
    """Return a committed transaction's reads of keys that it had not yet written."""
    wrote, found = set(), []
    for verb, key, value in each.micros:
        if verb == "w":
            wrote.add(key)
        elif key not in wrote and each.status is Status.COMMITTED:
            found.append((key, value))
    return found


def reads_finals(happened: Sequence[Transaction]) -> bool:
    """Return whether the history has no aborted reads (G1a) and no intermediate reads (G1b)."""
    installed = {item for each in happened for item in finals(each).items()}
    return all(
        value is None or (key, value) in installed
        for each in happened
        for key, value in externals(each)
    )


def version_orders(happened: Sequence[Transaction]) -> Iterator[dict[Any, tuple[Any, ...]]]:
    """Yield every combination of version orders of the keys."""
    values: dict[Any, list[Any]] = {}
    for each in happened:
        for key, value in finals(each).items():
            values.setdefault(key, []).append(value)
    for orders in product(*(permutations(some) for some in values.values())):
        yield dict(zip(values, orders, strict=True))


def fits(
    happened: Sequence[Transaction],
    orders: dict[Any, tuple[Any, ...]],
    forbids: frozenset[str],
    times: set[Pair],
) -> bool:
    """Return whether these version orders and real-time edges produce no forbidden cycle."""
    writer = {item: each.number for each in happened for item in finals(each).items()}
    ww, wr, rw = set(), set(), set()
    for key, values in orders.items():
        ww |= {(writer[key, a], writer[key, b]) for a, b in combinations(values, 2)}
    for each in happened:
        for key, value in externals(each):
            values = orders.get(key, ())
            if value in values:
                wr.add((writer[key, value], each.number))
            later = values[values.index(value) + 1 :] if value in values else values
            if value is None or value in values:
                rw |= {(each.number, writer[key, after]) for after in later}
    ww, wr, rw = ({(a, b) for a, b in pairs if a != b} for pairs in (ww, wr, rw))
    if "G2" in forbids:
        return acyclic(ww | wr | rw | times)
    if "G-nonadjacent" in forbids:
        base = ww | wr | times
        repeatable = all(
            len({v for k, v in externals(e) if k == key}) == 1
            for e in happened
            for key, _ in externals(e)
        )
        return repeatable and acyclic(base | {(a, d) for a, b in base for c, d in rw if b == c})
    return acyclic(ww | wr) if "G1c" in forbids else acyclic(ww)


def acyclic(pairs: set[Pair]) -> bool:
    """Return whether a graph has no cycle, by removing the edges that lead to a dead end."""
    while pairs:
        sources = {a for a, _ in pairs}
        continuing = {(a, b) for a, b in pairs if b in sources}
        if continuing == pairs:
            return False
        pairs = continuing
    return True
