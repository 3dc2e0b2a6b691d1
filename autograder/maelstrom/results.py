"""The results of a trial, with Maelstrom's keys and a few additional ones."""

from __future__ import annotations

import math
from bisect import bisect_left
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from itertools import accumulate
from typing import Any, Literal

from autograder.base.verdict import Verdict
from autograder.base.wording import counted
from autograder.checkers.history import Operation, no_answer
from autograder.maelstrom.driver import Run
from autograder.maelstrom.overload import shortfall
from autograder.maelstrom.standalone import Trial
from labs.node.errors import KeyAlreadyExists, KeyDoesNotExist, PreconditionFailed

Valid = bool | Literal["unknown"]
_UNKNOWN: Literal["unknown"] = "unknown"
Validity = tuple[Valid, str]  # a verdict and its reason
_VALID: Validity = (True, "")
# Errors that a correct store returns: the key is missing, already exists, or has another value.
_EXPECTED_ERRORS = frozenset({KeyDoesNotExist.code, KeyAlreadyExists.code, PreconditionFailed.code})
_INTERRUPTED = "the run was interrupted"
_NEED_EXISTING_KEY = ("read", "cas")


def exit_code(result: Mapping[str, Any]) -> int:
    """Return 0 for a valid result, 1 for an invalid one, and 2 for an unknown one."""
    return {True: 0, False: 1}.get(result["valid"], 2)


def build_results(trial: Trial) -> dict[str, Any]:
    """Return a trial's results as JSON-compatible data. Invalid takes precedence over unknown."""
    operations = trial.run.operations if trial.run is not None else []
    stats = _operation_stats(operations)
    available = _unless_overloaded(_check_availability(trial, operations), trial)
    figures = trial.judgement.figures
    workload = _workload_verdict(trial)
    ending = _to_validity(trial.ending.verdict, trial.ending.seen)
    verdicts = [
        _unless_overloaded(ending, trial) if trial.timed_out else ending,
        workload,
        available,
        _unless_overloaded(_check_any_succeeded(trial, operations), trial),
        *_reasons_for_unknown(trial, operations, stats),
    ]
    valid, sentence = _worst(verdicts)
    return {
        "valid": valid,
        "sentence": sentence,
        "warnings": list(_warnings(trial)),
        "seed": trial.config.seed,
        "command": trial.config.command,
        "evidence": [_operation_to_json(op) for op in trial.evidence],
        "workload": {"name": trial.config.workload, "valid": workload[0], **figures},
        "stats": stats,
        "availability": {"valid": available[0], "ok-fraction": _ok_fraction(operations)},
        "net": {"valid": True, **trial.run.net()} if trial.run is not None else {},
        "faults": {name: _fault_count(trial.run, name) for name in trial.config.faults},
        "met": {name: _count_operations_during(trial.run, name) for name in trial.config.faults},
    }


def _workload_verdict(trial: Trial) -> Validity:
    """Return the workload's verdict. Overload excuses a failed final read, but no safety violation."""
    finding, run = trial.judgement.finding, trial.run
    verdict = _to_validity(finding.verdict, finding.sentence)
    if run is None or not trial.only_final_reads:
        return verdict
    if trial.interrupted or trial.ending.verdict is Verdict.UNKNOWN:  # a final read may be cut off
        return _UNKNOWN, _INTERRUPTED
    calm = run.load.calm
    valid, sentence = _unless_overloaded(verdict, trial, since=run.quiet / 1e6 - calm / 2)
    if valid is False:
        sentence += (
            f" (the final reads came {calm:g} s after the load; --recovery-time changes that)"
        )
    return valid, sentence


def _unless_overloaded(verdict: Validity, trial: Trial, since: float = 0.0) -> Validity:
    """Turn a missed deadline into an unknown verdict if the run fell behind after time `since`."""
    if verdict[0] is not False or trial.monitor is None:
        return verdict
    if not (symptom := trial.monitor.symptom(trial.run, since)):
        return verdict
    return _UNKNOWN, (
        f"the run was overloaded: {symptom}. Lower --rate or --node-count, or raise --recovery-time. "
        f"The overload may explain this: {verdict[1]}"
    )


def _warnings(trial: Trial) -> Iterator[str]:
    """Yield observations that do not affect the verdict."""
    yield from trial.config.warnings
    if trial.run is not None:
        yield from trial.run.validator.warnings.values()
        finished = trial.ending.verdict is Verdict.PASS and not trial.interrupted
        if finished and (rate := shortfall(trial.run)):
            yield rate


def _worst(verdicts: Iterable[Validity]) -> Validity:
    """Return the first invalid verdict, or else the first unknown one, or else valid."""
    verdicts = [*verdicts]
    for wanted in (False, _UNKNOWN):
        for valid, sentence in verdicts:
            if valid is wanted:
                return valid, sentence
    return _VALID


def _to_validity(verdict: Verdict, sentence: str) -> Validity:
    if verdict is Verdict.PASS:
        return _VALID
    return (False if verdict is Verdict.FAIL else _UNKNOWN), sentence


def _operation_stats(operations: Iterable[Operation]) -> dict[str, Any]:
    """Count the operations by name and by completion type."""
    by_name: dict[str, Counter[str]] = {}
    for op in operations:
        counts = by_name.setdefault(op.name, Counter())
        counts[completion_type(op)] += 1
        counts["refused"] += op.error in _EXPECTED_ERRORS
    named = {name: _summarize_counts(counts) for name, counts in sorted(by_name.items())}
    total = _summarize_counts(sum(by_name.values(), Counter()))
    return {**total, "by-f": named}


def _summarize_counts(counts: Counter[str]) -> dict[str, Any]:
    """Build Maelstrom's statistics (`ok-count` and so on) from the counts by completion type.

    `valid` is true if some operation succeeded or got an expected error, and otherwise unknown.
    """
    numbers = {f"{kind}-count": counts[kind] for kind in ("ok", "fail", "info")}
    valid: Valid = True if counts["ok"] or counts["refused"] else _UNKNOWN
    return {"valid": valid, "count": sum(numbers.values()), **numbers}


def completion_type(operation: Operation) -> str:
    """Return Jepsen's completion type: `ok`, `fail`, or `info` for an unknown outcome."""
    if operation.returned is None:
        return "info"
    return "ok" if operation.error is None else "fail"


def _ok_fraction(operations: list[Operation]) -> float | None:
    succeeded = sum(completion_type(op) == "ok" for op in operations)
    return succeeded / len(operations) if operations else None


def _check_availability(trial: Trial, operations: list[Operation]) -> Validity:
    required, fraction = trial.config.availability, _ok_fraction(operations)
    if required is None or fraction is None or fraction >= required:
        return _VALID
    if trial.interrupted or trial.ending.verdict is Verdict.UNKNOWN:
        return _UNKNOWN, _INTERRUPTED
    failed = next(op for op in operations if completion_type(op) != "ok")
    request = f"{failed.client}'s {failed} (sent at {failed.invoked / 1e6:.3f} s)"
    return False, (
        f"{fraction:.4%} of the operations succeeded; expected at least {required:.4%}. "
        f"First failure: {failed.node} {no_answer(failed, request)}"
    )


def _check_any_succeeded(trial: Trial, operations: list[Operation]) -> Validity:
    """Return an invalid verdict if no operation succeeded.

    The verdict is unknown instead if injected faults or keys that were never written explain that.
    """
    cut_short = trial.interrupted or trial.ending.verdict is Verdict.UNKNOWN
    if not operations or _ok_fraction(operations) or cut_short:
        return _VALID
    if all(op.error == KeyDoesNotExist.code and op.name in _NEED_EXISTING_KEY for op in operations):
        return _UNKNOWN, "no key was written: increase --time-limit or --rate"
    if trial.config.faults:
        return _UNKNOWN, "no operation succeeded, so there is nothing to check"
    return False, f"none of {len(operations)} operations succeeded, although no fault was injected"


def _reasons_for_unknown(
    trial: Trial, operations: list[Operation], stats: Mapping[str, Any]
) -> Iterable[Validity]:
    """Yield the reasons why a run is inconclusive even without a violation."""
    if trial.interrupted:
        yield _UNKNOWN, _INTERRUPTED
    if not operations:
        yield _UNKNOWN, "no operation was executed: increase --time-limit or --rate"
    for name in trial.config.faults:
        if not _count_operations_during(trial.run, name):
            yield _UNKNOWN, _describe_unused_fault(name, _fault_count(trial.run, name))
    for name, of_name in stats["by-f"].items():
        if of_name["valid"] is _UNKNOWN:
            yield _UNKNOWN, f"none of {of_name['count']} {name!r} operations succeeded"


def _describe_unused_fault(name: str, times: int) -> str:
    injected = f"was injected {counted(times, 'time')} without overlapping any operation"
    return (
        f"no violation was found, but {name} {injected if times else 'was never injected'}: "
        "increase --rate or --time-limit, or decrease --nemesis-interval"
    )


def _count_operations_during(run: Run | None, fault: str) -> int:
    """Count the operations that overlapped a period of this fault."""
    if run is None:
        return 0
    periods = sorted(period for period in run.fault_periods if period.fault == fault)
    begins = [period.begin for period in periods]
    latest_end = [0, *accumulate((period.end for period in periods), max)]  # of the first n periods
    return sum(
        op.invoked
        < latest_end[bisect_left(begins, math.inf if op.returned is None else op.returned)]
        for op in run.operations
    )


def _fault_count(run: Run | None, name: str) -> int:
    return run.fault_counts.get(name, 0) if run is not None else 0


def _operation_to_json(operation: Operation) -> dict[str, Any]:
    """Convert an operation to JSON-compatible data, with times in seconds."""
    returned = None if operation.returned is None else operation.returned / 1e6
    return {
        "process": operation.client,
        "node": operation.node,
        "f": operation.name,
        "args": list(operation.args),
        "type": completion_type(operation),
        "result": operation.result,
        "error": operation.error,
        "invoked": operation.invoked / 1e6,
        "returned": returned,
    }
