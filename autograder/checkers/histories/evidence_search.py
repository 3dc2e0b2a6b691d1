"""Optional searches that follow the verdict, for a counterexample or for a linearization."""

from __future__ import annotations

import heapq
from collections.abc import Sequence
from dataclasses import replace
from typing import Any

import msgspec

from autograder.base.verdict import Verdict
from autograder.checkers import Finding, Model, Operation, check
from autograder.checkers.calls import is_open
from autograder.checkers.check import split_by_key
from autograder.checkers.histories.first_wrong import first_wrong, prefix
from autograder.checkers.histories.result import Judged
from autograder.checkers.minimize import DEFAULT_EFFORT
from autograder.checkers.models import cas_store, registers
from autograder.checkers.search import Search
from autograder.checkers.timeline import Subhistory, timeline
from autograder.checkers.transactions.levels import LEVELS

# The states of a register are small, so many more of them are affordable.
REGISTER_EFFORT = 20 * DEFAULT_EFFORT
# Each state tries every distinct operation, so even a few suspects cost more in a longer history.
EFFORT_PER_OPERATION = 100
MAX_EVIDENCE = 20  # operations; with more, the first impossible completion is shown instead
NEARBY = 8  # updates that are shown next to that completion
REGISTERS = (registers.apply, registers.apply_cas, cas_store.apply)


def with_evidence(judged: Judged, budget: int, effort: int | None = None) -> Judged:
    """Return a failed result with a minimized counterexample and related operations to show.

    If the counterexample stays large or is not minimal, also look for the first response that
    cannot be linearized (`Judged.first`).
    """
    model, finding = judged.model, judged.finding
    if model is None or finding.verdict is not Verdict.FAIL:
        return judged
    operations = judged.operations
    if model.keyed:
        key = finding.evidence[0].args[0]
        operations = [each for each in operations if each.args[0] == key]
    is_large = not finding.fewest and len(finding.evidence) > MAX_EVIDENCE
    if effort is None:
        effort = REGISTER_EFFORT if model.apply in REGISTERS else DEFAULT_EFFORT
        if not is_large:
            effort = max(effort, EFFORT_PER_OPERATION * len(operations))
    first = first_wrong(operations, model, budget) if is_large else None
    if not finding.fewest and effort:
        # Later operations would only make the evidence larger and slower to find.
        end = None if first is None else first.returned
        finding = _counterexample(operations, end, model, budget, effort) or finding
        finding = _without_later_operations(finding, operations, model, budget, effort)
    if finding.fewest and len(finding.evidence) <= MAX_EVIDENCE:
        first = None
    elif not finding.fewest and not is_large:
        first = first_wrong(operations, model, budget)
    shown = finding.evidence if first is None else (first,)
    related = [] if first is None else _nearby_updates(first, operations, model)
    related += _failed_writes_and_their_reads(shown, operations, model)
    extra = {id(each) for each in related} - {id(each) for each in shown}
    related = [each for each in operations if id(each) in extra]
    return replace(judged, finding=finding, first=first, related=related)


def _counterexample(
    operations: Sequence[Operation], end: int | None, model: Model, budget: int, effort: int
) -> Finding | None:
    """Return a minimized counterexample in the history as it was known at time `end`, if given."""
    known = operations = [each for each in operations if end is None or each.invoked <= end]
    if end is not None:  # a slow read may have seen a write that is left out
        known = prefix(operations, (end, len(operations)))
    finding = check(known, model, budget, effort)
    originals = {id(copy): each for copy, each in zip(known, operations, strict=True)}
    evidence = tuple(originals[id(each)] for each in finding.evidence)
    return replace(finding, evidence=evidence) if finding.verdict is Verdict.FAIL else None


def _without_later_operations(
    finding: Finding, operations: Sequence[Operation], model: Model, budget: int, effort: int
) -> Finding:
    """Shorten a counterexample so that it ends with its last read, if that is possible.

    Minimizing lets a removed write take effect at any time, so a stale read of 2 keeps every write of 2,
    even the later ones. A read of a value that was only written later makes no sense without them.
    """
    reads = (each for each in finding.evidence if each.name in model.reads)
    end = max((each.returned for each in reads if each.returned is not None), default=None)
    if end is None or finding.evidence[-1].invoked <= end:
        return finding
    shorter = _counterexample(operations, end, model, budget, effort)
    return shorter if shorter and 1 < len(shorter.evidence) < len(finding.evidence) else finding


def _nearby_updates(
    first: Operation, operations: Sequence[Operation], model: Model
) -> list[Operation]:
    """Return the latest updates that may have taken effect before `first` returned."""
    updates = [
        each
        for each in operations
        if each.name not in model.reads
        and (each.error is None or is_open(each))
        and each.invoked <= (first.returned or 0)
    ]
    return updates[-NEARBY:]


def _failed_writes_and_their_reads(
    shown: Sequence[Operation], operations: Sequence[Operation], model: Model
) -> list[Operation]:
    """Return the failed writes whose values were read, and the reads that returned them."""

    def written(operation: Operation) -> Any:
        return operation.args[model.anew.get(operation.name, -1)]

    def saw(read: Operation, write: Operation) -> bool:
        collection = not model.anew and isinstance(read.result, tuple)
        return written(write) in read.result if collection else written(write) == read.result

    def failed(operation: Operation) -> bool:
        is_update = operation.name not in model.reads and bool(operation.args)
        return is_update and operation.error is not None and not is_open(operation)

    related = []
    for one in shown[:NEARBY]:
        if failed(one):
            reads = (each for each in operations if each.name in model.reads)
            related += [each for each in reads if _overlap(each, one) and saw(each, one)][:2]
        elif len(shown) == 1 and one.name in model.reads:
            writes = (each for each in operations if each.invoked <= (one.returned or 0))
            related += [each for each in writes if failed(each) and saw(one, each)][-2:]
    return related


def _overlap(one: Operation, other: Operation) -> bool:
    return one.invoked <= (other.returned or 0) and other.invoked <= (one.returned or 0)


def with_order(judged: Judged, budget: int) -> Judged:
    """Add a linearization of a valid history, if one is found within the budget."""
    if judged.model is None or judged.finding.verdict is not Verdict.PASS:
        return judged
    return replace(judged, order=order(judged.operations, judged.model, budget))


def order(operations: Sequence[Operation], model: Model, budget: int) -> list[Operation]:
    """Return a linearization, or an empty list if none is found within the budget.

    Each object has its own order. The orders are merged by giving each operation its earliest possible
    moment, so that the result also respects real time.
    """
    sequences = []
    for part in split_by_key(timeline(operations), model):
        found = _register_order(part, model, budget)
        if found is None:
            search = Search(part, model)
            if search.go(budget).verdict is not Verdict.PASS:
                return []
            budget, found = budget - search.visited, search.order()
        now, sequence = 0, []
        for each in found:
            now = max(now, each.invoked)
            sequence.append((now, each))
        sequences.append(sequence)
    merged = heapq.merge(*sequences, key=lambda each: (each[0], each[1].invoked))
    return [each for _, each in merged]


def _register_order(part: Subhistory, model: Model, budget: int) -> list[Operation] | None:
    """Order a register with unique writes by treating its operations as transactions.

    The general search takes exponential time in the number of concurrent writes, and this one does not.
    Returns None if it does not apply.
    """
    if model.apply not in REGISTERS:
        return None
    originals, transactions, written = {}, [], {model.initial, None}
    for operation in (part.timeline.operations[i] for i in part.fixed):
        plain = cas_store.as_register_operation(operation) if model.keyed else operation
        if plain.error in model.refusals.get(plain.name, ()):
            return None
        if plain.error is not None and not is_open(plain):
            continue
        found = [plain.result] if plain.name == "read" else plain.args[:-1]
        steps = [("r", 0, None if value == model.initial else value) for value in found]
        if plain.name != "read":
            if plain.args[-1] in written or (found and is_open(plain)):
                return None
            written.add(plain.args[-1])
            steps.append(("w", 0, plain.args[-1]))
        if any(isinstance(value, tuple) for _, _, value in steps):
            return None
        transactions.append(
            msgspec.structs.replace(plain, name="txn", args=tuple(steps), result=steps)
        )
        originals[id(transactions[-1])] = operation
    from autograder.checkers.transactions.execution_search import find_witness  # slow to import

    finding, serial = find_witness(transactions, LEVELS["strict-serializable"], False, budget)
    return [originals[id(each)] for each in serial] if finding.verdict is Verdict.PASS else None
