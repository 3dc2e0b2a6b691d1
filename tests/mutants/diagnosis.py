"""The comparison of a failure's record with the known bug of a mutant."""

from __future__ import annotations

from autograder.base.failure import Kind
from autograder.cluster.runner.ending import DIAGNOSIS_FAILED
from autograder.cluster.runner.outcome import Outcome
from tests.mutants.mutants import Mutant


def misdiagnosis(mutant: Mutant, outcome: Outcome) -> str:
    """Return the flaw in a failed run's record, or "" if the record is true of the mutant."""
    failure, recipe = outcome.failure, mutant.recipe
    assert failure is not None
    if DIAGNOSIS_FAILED in outcome.seen:
        return "has a diagnosis that raised an exception"
    if wrong := false_accusation(mutant, outcome):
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


def safety_labels(outcome: Outcome) -> list[str]:
    """Describe each safety violation of a run. An audit's finding caps a score as a failure does."""
    reported = [(outcome.failure, outcome.seen)]
    reported += [(finding.failure, finding.evidence) for finding in outcome.findings]
    return [
        f"breaks {failure.guarantee}: {text}"
        for failure, text in reported
        if failure and failure.kind is Kind.SAFETY
    ]
