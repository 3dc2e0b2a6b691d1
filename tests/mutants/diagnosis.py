"""The comparison of a failure's record with the known bug of a mutant."""

from __future__ import annotations

from autograder.base.failure import Action, Kind, Rejected
from autograder.cluster.runner.ending import DIAGNOSIS_FAILED
from autograder.cluster.runner.outcome import Outcome
from tests.mutants.mutants import Mutant

_EVENT_KINDS = {
    Action.SENT: ("send",),
    Action.RECEIVED: ("deliver", "ask", "start"),
    Action.RETURNED: ("ask",),
    Action.TOLD: ("told",),
    Action.WROTE: ("file", "disk"),
}


def misdiagnosis(mutant: Mutant, outcome: Outcome) -> str:
    """Return the flaw in a failed run's record, or "" if the record is true of the mutant."""
    failure, recipe = outcome.failure, mutant.recipe
    assert failure is not None
    if DIAGNOSIS_FAILED in outcome.seen:
        return "has a diagnosis that raised an exception"
    if wrong := false_accusation(mutant, outcome):
        return wrong
    if wrong := invented_event(outcome):
        return wrong
    if outcome.is_excused:
        return f"only an audit of an undeclared rule failed ({failure.rule and failure.rule.key})"
    is_crash = failure.exception or (failure.kind is Kind.ERROR and failure.rule is None)
    if is_crash and (name := failure.exception or "other") not in recipe.crashes:
        return f"crashed with an undeclared error ({name}), so the edit may be broken"
    if failure.rule is None:
        return "" if is_crash else "cites no rule"
    lab = "" if failure.rule.lab == mutant.lab else f"{failure.rule.lab}: "
    if lab + failure.rule.key not in recipe.breaks:
        return f"cites {lab}{failure.rule.key}, but the mutant breaks {recipe.breaks}"
    return ""


def false_accusation(mutant: Mutant, outcome: Outcome) -> str:
    """Describe a record that blames an unchanged program or calls a safe one unsafe, or return ""."""
    failure = outcome.failure
    assert failure is not None
    edited = {edit.file for edit in mutant.recipe.edits}
    if (failure.at_fault or failure.files) and edited.isdisjoint(failure.files):
        return f"blames {failure.at_fault} {failure.files}, but the edit is in {sorted(edited)}"
    return "calls a safe mutant unsafe" if mutant.recipe.safe and safety_labels(outcome) else ""


def invented_event(outcome: Outcome) -> str:
    """Describe a rejected event that the run does not contain, or return ""."""
    assert outcome.failure is not None
    for each in outcome.failure.rejected:
        if not _has_happened(each, outcome):
            return f"rejects {each}, which no program of the run did"
    return ""


def _has_happened(rejected: Rejected, outcome: Outcome) -> bool:
    events, actor = outcome.trace.events, (rejected.node, rejected.time)
    started = {event.node for event in events if event.kind == "start"}  # a fake has no process
    if rejected.operation is not None:
        operation = outcome.history[rejected.operation]
        time = operation.invoked if operation.returned is None else operation.returned
        return (operation.client, time) == actor and operation.node in started
    if rejected.event is not None:
        found = events[rejected.event : rejected.event + 1]
    else:
        found = [e for e in events if e.message and e.message.number == rejected.message]
    kinds = _EVENT_KINDS[rejected.action]
    return rejected.node in started and any(
        (event.node, event.now) == actor and event.kind in kinds for event in found
    )


def safety_labels(outcome: Outcome) -> list[str]:
    """Describe each safety violation of a run. An audit's finding caps a score as a failure does."""
    reported = [(outcome.failure, outcome.seen)]
    reported += [(finding.failure, finding.evidence) for finding in outcome.findings]
    return [
        f"breaks {failure.guarantee}: {text}"
        for failure, text in reported
        if failure and failure.kind is Kind.SAFETY
    ]
