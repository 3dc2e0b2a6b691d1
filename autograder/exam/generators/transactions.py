"""A problem about serializability. The transaction checker decides the answer."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import combinations, permutations
from typing import NamedTuple

from autograder.checkers import Dependency, Finding, Operation, Verdict, judge_transactions
from autograder.exam.dice import Dice
from autograder.exam.problem import Problem, blocks, bullets, grid, yes_or_no

KEYS = "xyz"
Lists = dict[str, list[int]]
REASONS = {
    "wr": "{a} must precede {b}, because {b} read {a}'s append to {key}.",
    "rw": "{a} must precede {b}, because {a} read {key} without {b}'s append.",
    "ww": "{a} must precede {b}, because {a}'s number comes first in {key}.",
}


class Transaction(NamedTuple):
    """A transaction that reads some lists and then appends its number to the list `target`."""

    number: int
    reads: Lists
    target: str


def serial_order(dice: Dice) -> Problem:
    """Ask whether an execution under snapshot isolation is serializable."""
    is_serializable = dice.chance()
    while True:
        transactions, final = _execute(dice)
        results = [bool(value) for each in transactions for value in each.reads.values()]
        if len(transactions) < 4 or sum(results) < 2:
            continue
        finding = _judge(transactions, final)
        if (finding.verdict is Verdict.PASS) == is_serializable:
            break
    rows = (
        (f"T{each.number}", _lists(each.reads), f"{each.number} to {each.target}")
        for each in transactions
    )
    question = blocks(
        "A database with snapshot isolation stores three lists, x, y and z, which start empty. Four "
        "transactions commit. Each reads some lists and then appends its own number to one list.",
        grid(["Transaction", "Reads", "Appends"], rows),
        f"At the end, {_lists(final)}. Is this execution serializable? Give an equivalent serial "
        "order, or a cycle of dependencies.",
    )
    if is_serializable:
        order = next(each for each in permutations(transactions) if _explains(each, final))
        answer = blocks(
            f"{yes_or_no(True)} Running {', '.join(f'T{each.number}' for each in order)} one after "
            "another gives the same reads and the same final lists. Any order works that satisfies "
            "these dependencies:",
            bullets(_constraints(order)),
        )
    else:
        edges = zip(finding.cycle, (*finding.cycle[1:], finding.cycle[0]), strict=True)
        answer = blocks(
            f"{yes_or_no(False)} These dependencies form a cycle, so no serial order satisfies them:",
            bullets(_reason(edge, following) for edge, following in edges),
            "Snapshot isolation allows this, because no concurrent transactions wrote the same list.",
        )
    return Problem(question, answer, (transactions, final), is_serializable)


def _execute(dice: Dice) -> tuple[list[Transaction], Lists]:
    """Run four transactions under snapshot isolation, and return those that commit."""
    state: Lists = {key: [] for key in KEYS}
    snapshots: dict[int, Lists] = {}
    committed = []
    for number in dice.shuffled([1, 2, 3, 4] * 2):
        if number not in snapshots:
            snapshots[number] = state
            continue
        snapshot, (target, *others) = snapshots[number], dice.shuffled(KEYS)
        if snapshot[target] == state[target]:  # the first committer wins
            reads = {key: snapshot[key] for key in sorted(others[: dice.between(1, 2)])}
            committed.append(Transaction(number, reads, target))
            state = state | {target: [*state[target], number]}
    return sorted(committed, key=lambda each: each.number), state


def _judge(transactions: list[Transaction], final: Lists) -> Finding:
    steps: dict[str, list[list[object]]] = {"final": [["r", *item] for item in final.items()]}
    for number, reads, target in transactions:
        steps[f"T{number}"] = [["r", *item] for item in reads.items()]
        steps[f"T{number}"].append(["append", target, number])
    history = [
        Operation(
            name, "txn", tuple([v, k, None if v == "r" else x] for v, k, x in result), 0, 1, result
        )
        for name, result in steps.items()
    ]
    return judge_transactions(history, "serializable", appends=True).finding


def _explains(order: tuple[Transaction, ...], final: Lists) -> bool:
    state: Lists = {key: [] for key in KEYS}
    for number, reads, target in order:
        if any(state[key] != value for key, value in reads.items()):
            return False
        state[target].append(number)
    return state == final


def _constraints(order: tuple[Transaction, ...]) -> Iterator[str]:
    """Give one reason for each pair of transactions that cannot be swapped in a valid order."""
    for a, b in combinations(order, 2):
        edges = [("wr", a.target)] if a.target in b.reads else []
        edges += [("rw", b.target)] if b.target in a.reads else []
        edges += [("ww", a.target)] if a.target == b.target else []
        for kind, key in edges[:1]:
            yield REASONS[kind].format(a=f"T{a.number}", b=f"T{b.number}", key=key)


def _reason(edge: Dependency, following: Dependency) -> str:
    a, b = edge.operation.client, following.operation.client
    return REASONS[edge.kind].format(a=a, b=b, key=edge.key)


def _lists(lists: Lists) -> str:
    return ", ".join(f"{key}&nbsp;=&nbsp;{value}" for key, value in lists.items())
