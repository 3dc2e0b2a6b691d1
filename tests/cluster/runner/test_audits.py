"""An audit excuses only a failure that is known to concern another rule of the test's lab."""

import pytest

from autograder.cluster.runner.audits import audit
from autograder.cluster.runner.final_checks import verify_at_end
from autograder.cluster.runner.outcome import shortest_failure
from autograder.suites.mapreduce import requirements as req
from autograder.testing import (
    Kind,
    Requirement,
    Rule,
    Verdict,
    cases,
    enforces,
    fallback,
    run_test,
    variants,
)
from tests.helpers import runner
from tests.mutants.mutants import SOLUTIONS

SUITE = "autograder.suites.mapreduce.test_x"
UNSAFE, HARMLESS, DECLARED = req.ATOMIC_FILES, req.SORTED_OUTPUT, req.REASSIGNS


def declared(test, rule=5, module=SUITE):
    test.__module__ = module
    return enforces(rule)(test)


def run(test, **options):
    return run_test(declared(test, **options), SOLUTIONS, host="inline")


def auditing(*errors, cause=None):
    async def test(cluster):
        cluster.trace.diagnoses.append(lambda error: cause and cause.broken("the cause"))
        for error in errors:
            with audit(cluster):
                for _ in cases(cluster, {"case": 1}):
                    raise error.broken("wrong") if isinstance(error, Requirement) else error

    return test


def overdue():
    error = req.WORKER_EXITS.broken("late")
    error.is_overdue = True
    return error


def test_each_requirement_is_found_once_and_the_unsafe_one_is_reported():
    outcome = run(auditing(HARMLESS, UNSAFE, HARMLESS))
    assert (outcome.verdict, outcome.is_excused, outcome.is_unsafe) == (Verdict.FAIL, True, True)
    found = [(each.failure.rule.number, each.evidence) for each in outcome.findings]
    assert found == [(2, "[case] wrong"), (3, "[case] wrong")]


@pytest.mark.parametrize("cause", [DECLARED, UNSAFE])
def test_an_explanation_changes_no_finding(cause):
    outcome = run(auditing(HARMLESS, cause=cause))
    assert outcome.is_excused
    assert not outcome.is_unsafe


@pytest.mark.parametrize(
    ("test", "options"),
    [
        (auditing(DECLARED), {}),
        (auditing(DECLARED, cause=HARMLESS), {}),
        (auditing(AssertionError("no rule"), cause=HARMLESS), {}),
        (auditing(AssertionError("no rule")), {}),
        (auditing(Requirement(None, Kind.PROGRESS, "It ends.")), {}),
        (auditing(overdue()), {}),
        (auditing(Requirement(Rule("kv", "Retries", 3), Kind.COST, "Few.")), {}),
        (auditing(Requirement(req.FILES, Kind.SAFETY, "Whole.", "atomic output")), {"rule": 3}),
        (auditing(HARMLESS), {"module": "test_of_an_instructor"}),
    ],
)
def test_any_other_failure_counts(test, options):
    outcome = run(test, **options)
    assert (outcome.verdict, outcome.is_excused, outcome.findings) == (Verdict.FAIL, False, ())


@pytest.mark.parametrize("is_audit", [True, False])
def test_a_final_check_is_an_audit_unless_it_decides_the_scenario(is_audit):
    async def verify():
        raise UNSAFE.broken("torn")

    async def test(cluster):
        verify_at_end(cluster, verify, is_audit=is_audit)

    outcome = run(test)
    assert (outcome.verdict, outcome.is_excused) == (Verdict.FAIL, is_audit)


@pytest.mark.parametrize(("later", "variant"), [([], 0), ([DECLARED], 1)])
def test_a_finding_neither_hides_a_later_variant_nor_gets_lost(later, variant):
    @variants(errors={"first": [UNSAFE], "second": later})
    async def test(cluster, errors):
        await auditing(*errors)(cluster)

    outcome = run(test)
    assert (outcome.variant, outcome.is_excused) == (variant, not later)
    assert [each.failure.guarantee for each in outcome.findings] == ["atomic output"]


@pytest.mark.parametrize("later", [DECLARED, KeyError("an internal error")])
def test_a_finding_does_not_hide_a_later_seed(later):
    async def test(cluster):
        await auditing(UNSAFE if cluster.seed == 1 else later)(cluster)

    with runner(SOLUTIONS, "inline") as inline:
        assert shortest_failure(inline.run(declared(test), [1, 2])).seed == 2


def test_a_fallback_has_the_subject_of_its_test():
    outcome = run(fallback(auditing(HARMLESS))(auditing(DECLARED)))
    assert (outcome.used_fallback, outcome.is_excused) == (True, True)
