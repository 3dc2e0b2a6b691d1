"""The runs of one cluster test under pytest, from its seeds to its verdict and failure report."""

from __future__ import annotations

import functools
import inspect
from collections.abc import Coroutine
from dataclasses import replace
from typing import Any

import msgspec
import pytest

from autograder.base.catalog import LABS
from autograder.base.failure import Failure, Kind, Parts
from autograder.base.sanitize import MAX_SENTENCE, line
from autograder.base.verdict import (
    NEEDS_PROCESSES,
    NOT_ATTEMPTED,
    PROPERTY,
    SANDBOX,
    AuditFinding,
    Function,
    RunStatus,
    TestVerdict,
    Verdict,
)
from autograder.cluster import Cluster
from autograder.cluster.errors import Unsupported
from autograder.cluster.replay_plan import Plan
from autograder.cluster.runner.cpu_affinity import CAN_FORK
from autograder.cluster.runner.decorators import (
    WITHOUT_FALLBACK,
    cite_rules,
    fallback_of,
    is_hardening,
    is_optional,
    original_name,
    points_of,
)
from autograder.cluster.runner.discovery import source_of
from autograder.cluster.runner.outcome import Outcome, shortest_failure
from autograder.cluster.runner.recording import with_states
from autograder.cluster.runner.runs import seeds_for
from autograder.cluster.runner.secret import secret_of_lab
from autograder.cluster.runner.variants import Test, variants_of
from autograder.cluster.shrinking.search import Candidate
from autograder.cluster.shrinking.shrinker import describe_reduction
from autograder.grading.advice import attach_advice
from autograder.grading.explaining import CHOSEN, can_defer
from autograder.grading.failure_pages import failure_pages
from autograder.grading.failure_reports import FIELDS_PROPERTY
from autograder.grading.findings import BINDING_PROPERTY, DEFERRED_PROPERTY
from autograder.grading.infinite_loops import STUCK_PROPERTY
from autograder.grading.instructor_tests import lab_name
from autograder.grading.loaded_files import attach_loaded_files
from autograder.grading.node_states import is_worth_replaying, node_states
from autograder.grading.optional_tests import fail, is_binding, note_fallback
from autograder.grading.own_tests import with_error_locations
from autograder.grading.plans import ran_whole_seed, run_plan
from autograder.grading.run_logs import run_logs
from autograder.grading.selection import is_course_file
from autograder.grading.suite_session import SuiteSession, is_students_test, suite_session
from autograder.grading.sweep.sweeps import sweeps_of
from autograder.grading.task_warnings import attach_warning
from autograder.grading.tests import enforced_rules
from autograder.grading.validation import find_blocking_problems, find_private_path
from autograder.report.code_text import format_excerpt
from autograder.report.failure_text import LINK, format_failure
from autograder.report.states.edits import Edits
from autograder.report.states.failed_run import quote_calls, summarize_state
from autograder.suites.seeds import runs_of
from autograder.suites.support.own_layers.repeats import lower_lab


def run_cluster_test(item: pytest.Function) -> None:
    """Run a test on its seeds, minimize a failure, and attach the verdict to the report."""
    session = suite_session(item.config)
    test = _bind_arguments(item)
    logs = run_logs(item.config)
    if CHOSEN in item.stash:
        _explain(session, item, test, item.stash[CHOSEN])
        return

    def log_run(outcome: Outcome) -> None:
        outcome = (
            with_states(session.runner, test, outcome, around=None)
            if logs.saves(outcome)
            else outcome
        )
        command = session.command(item, outcome.seed, None)
        logs.record(item, outcome, command, minimized=False)

    session.runner.observer = log_run
    try:
        outcomes = session.unless_sources_lost(_run_seeds(session, item, test))
    except Unsupported as reason:
        pytest.skip(str(reason) if CAN_FORK else NEEDS_PROCESSES)
    reported = _deciding_run(item, outcomes)
    plan = None if ran_whole_seed(item) else session.plan
    verdict = _build_verdict(session, item, outcomes, reported, plan)
    if not verdict.is_attempted:
        sweeps_of(item.config).discard(item)
        item.user_properties.append((PROPERTY, msgspec.to_builtins(verdict)))
        fail(item, verdict, verdict.evidence)
    _attach_properties(session, item, outcomes, verdict, reported)
    if reported.verdict is Verdict.FAIL and can_defer(item):
        item.user_properties.append(
            (DEFERRED_PROPERTY, is_worth_replaying(session.runner, reported))
        )
    elif reported.verdict is Verdict.FAIL:
        item.config.hook.pytest_before_explaining(verdict=verdict)
        if plan is None:
            verdict, reported, plan = _minimize(session, item, test, verdict, reported)
    _report(item, test, verdict, reported, plan)


def _attach_properties(
    session: SuiteSession,
    item: pytest.Function,
    outcomes: list[Outcome],
    verdict: TestVerdict,
    reported: Outcome,
) -> None:
    """Attach the facts about a test's runs that other plugins read from its report."""
    attach_advice(item, outcomes)
    attach_loaded_files(item, outcomes)
    attach_warning(item, outcomes, lambda seed: session.command(item, seed, None))
    if any(outcome.trace.events for outcome in outcomes):
        item.user_properties.append((SANDBOX, session.runner.sandbox()))
    if verdict.optional and is_binding(item):
        item.user_properties.append((BINDING_PROPERTY, True))
    if reported.is_stuck:
        item.user_properties.append((STUCK_PROPERTY, True))


def _deciding_run(item: pytest.Function, outcomes: list[Outcome]) -> Outcome:
    """Return the run to report, as a pass if its failure is excused."""
    reported = shortest_failure(outcomes)
    # `charge_findings` would fail a test that runs alone, but only after reporting it as passed.
    if not reported.is_excused or (reported.is_unsafe and len(item.session.items) == 1):
        return reported
    return replace(reported, verdict=Verdict.PASS, seen="", failure=None)


def _explain(
    session: SuiteSession, item: pytest.Function, test: Test, verdict: TestVerdict
) -> None:
    """Repeat the failed run of a verdict, and report it again, minimized and with its state."""
    session.runner.observer = None
    failed = session.runner.run_once(test, verdict.seed)
    if _requirement(failed.failure) != _requirement(verdict.failure):
        return
    if failed.is_excused:  # its verdict explains why the test was charged
        _report(item, test, verdict, failed, None)
    else:
        _report(item, test, *_minimize(session, item, test, verdict, failed))


def _requirement(failure: Failure | None) -> object:
    """Return the fields that a repeated run must keep, because the safety cap depends on them."""
    return failure and (failure.kind, failure.rule, failure.expected, failure.guarantee)


def _minimize(
    session: SuiteSession, item: pytest.Function, test: Test, verdict: TestVerdict, failed: Outcome
) -> tuple[TestVerdict, Outcome, Plan | None]:
    """Return the verdict, outcome and plan of a smaller run, or else those of the failed run."""
    search = functools.partial(session.shrinker.smaller, test, failed)
    if (found := sweeps_of(item.config).unless_interrupted(item, search)) is None:
        return verdict, failed, None
    command = session.command(item, failed.seed, found.plan)
    return _with_minimized_run(verdict, failed, found, command), found.outcome, found.plan


def _report(
    item: pytest.Function, test: Test, verdict: TestVerdict, reported: Outcome, plan: Plan | None
) -> None:
    """Attach a verdict with its run's state and output, and fail the test unless it passed."""
    session, sweeps = suite_session(item.config), sweeps_of(item.config)
    logs, states = run_logs(item.config), node_states(item.config)
    pages = failure_pages(item.config)
    logs.attach_output(item, reported)
    is_shown = states.may_be_shown(item, verdict, is_worth_replaying(session.runner, reported))
    reported = states.record(session.runner, test, reported, plan, is_shown)
    edits = pages.edits(item, verdict, reported)
    excerpt, state = _quoted(reported, edits)
    verdict = msgspec.structs.replace(
        verdict,
        state=state,
        code=format_excerpt(excerpt),
        excerpt=excerpt,
        diverged=reported.has_diverged,
    )
    states.inspect(item, session.runner, test, reported, plan)
    if plan is not None:
        logs.record(item, reported, verdict.command, minimized=True)
    item.user_properties.append((PROPERTY, msgspec.to_builtins(verdict)))
    if verdict.verdict is not Verdict.PASS:
        link = pages.write(item, verdict, reported, edits, is_shown)
        log = logs.describe_log(item, reported, minimized=plan is not None)
        fields = {"log": log, "runs": sweeps.describe_runs(item)}
        text = format_failure(verdict, link, fields)
        fields[LINK] = link
        if verdict.command and not is_course_file(item.path):
            fields["test"] = source_of(item.obj)
        item.user_properties.append((FIELDS_PROPERTY, fields))
        fail(item, verdict, text)


def _quoted(outcome: Outcome, edits: Edits | None) -> tuple[tuple[Function, ...], str]:
    """Return a run's code and state. The nodes have reported both, so neither may undo a failure."""
    try:
        return quote_calls(outcome, edits), summarize_state(outcome)
    except Exception as error:
        return (), line(f"Not shown, because of an internal error: {error!r}", MAX_SENTENCE)


def _bind_arguments(item: pytest.Function) -> Test:
    """Return the test as a function of only the cluster, with its other arguments bound."""
    extra = {name: value for name, value in item.funcargs.items() if name in _parameter_names(item)}

    @functools.wraps(item.obj)  # keeps the attributes set by its decorators
    def test(cluster: Cluster) -> Coroutine[Any, Any, None]:
        run: Coroutine[Any, Any, None] = item.obj(**{**extra, "cluster": cluster})
        return run

    return with_error_locations(test, item.path) if is_students_test(item) else test


def _run_seeds(session: SuiteSession, item: pytest.Function, test: Test) -> list[Outcome]:
    """Run a test once per seed, or fail it immediately if the submission cannot be run."""
    lab = LABS.get(lab_name(item.path))
    problems = find_blocking_problems(session.root, lab) if lab else []
    name = original_name(item.name) if is_optional(item.obj) else item.name
    if item.nodeid in session.passed_runs:
        return session.passed_runs.pop(item.nodeid)
    chosen = getattr(test, "first_seed", None) if session.seed is None else session.seed
    secret = secret_of_lab(session.secret, lab_name(item.path))
    [first] = seeds_for(name, chosen, 1, secret)
    if problems:
        return [
            Outcome(
                first, Verdict.FAIL, "; ".join(problems), 0, 0.0, 0.0, failure=Failure(Kind.ERROR)
            )
        ]
    private = find_private_path(session.settings.root, lab) if lab else None
    if private and session.runner.sandbox() == "uid":
        reason = f"nodes run as another user, who cannot read {private}. Use chmod -R o+rX"
        return [Outcome(first, Verdict.UNKNOWN, reason, 0, 0.0, 0.0)]
    if session.seed is not None and session.plan is not None:
        return [run_plan(item, session.runner, test, session.seed, session.plan)]
    number = runs_of(lab_name(item.path), item.name, session.number, len(variants_of(test)))
    seeds = seeds_for(name, chosen, number, secret)
    if (sweeps := sweeps_of(item.config)).enabled:
        command = functools.partial(session.command, item, plan=None)
        outcomes = sweeps.run(item, session.runner, test, seeds, command)
    else:
        outcomes = session.runner.run(test, seeds)
    if fallback_of(test) and all(
        o.verdict is Verdict.PASS and not o.used_fallback for o in outcomes
    ):
        session.passed_runs[item.nodeid + WITHOUT_FALLBACK] = outcomes
    note_fallback(item, outcomes, lambda seed: session.command(item, seed, None))
    return outcomes


def _parameter_names(item: pytest.Function) -> list[str]:
    return list(inspect.signature(item.obj).parameters)


def _build_verdict(
    session: SuiteSession,
    item: pytest.Function,
    outcomes: list[Outcome],
    reported: Outcome,
    plan: Plan | None,
) -> TestVerdict:
    """Combine the outcomes of a test's runs into its verdict."""
    max_points = points_of(item.obj)
    passed = reported.verdict is Verdict.PASS
    evidence, failure, status = "" if passed else reported.seen, reported.failure, RunStatus.RAN
    if is_optional(item.obj) and failure and failure.stub:
        evidence, status = (
            f"{NOT_ATTEMPTED} {failure.stub} is still a stub",
            RunStatus.NOT_ATTEMPTED,
        )
        failure = msgspec.structs.replace(failure, parts=Parts(evidence))
    elif is_optional(item.obj) and failure and failure.missing_file:
        status = RunStatus.NOT_ATTEMPTED
    elif reported.is_disturbed:
        status = RunStatus.DISTURBED
    lower = lower_lab(reported.failure, lab_name(item.path)) if is_optional(item.obj) else ""
    command = session.command(item, reported.seed, plan)
    return TestVerdict(
        name=item.name,
        points=max_points if passed else 0,
        max_points=max_points,
        verdict=reported.verdict,
        promise=" ".join((inspect.getdoc(item.obj) or item.name).split()),
        evidence=evidence,
        seed=reported.seed,
        command=command,
        virtual_seconds=round(sum(o.virtual_seconds for o in outcomes), 6),
        real_seconds=round(sum(o.real_seconds for o in outcomes), 6),
        rule=f"the rules in labs/{lower}/README.md"
        if lower
        else cite_rules(item.obj, lab_name(item.path)),
        infinite_loop=reported.infinite_loop,
        optional=is_optional(item.obj),
        hardening=is_hardening(item.obj),
        failure=failure and _disclosed(failure, command),
        events=0 if passed else reported.length,
        enforces=enforced_rules(item.obj, lab_name(item.path)),
        findings=_distinct_findings(session, item, outcomes),
        charged=reported.is_excused and not passed,
        run=status,
        plan=str(plan) if command and plan is not None else "",
    )


def _disclosed(failure: Failure, command: str) -> Failure:
    """Return a failure for a verdict. A hidden test has no command, and its events stay secret."""
    return failure if command else msgspec.structs.replace(failure, rejected=())


def _distinct_findings(
    session: SuiteSession, item: pytest.Function, outcomes: list[Outcome]
) -> tuple[AuditFinding, ...]:
    """Return the first finding for each requirement, with the command that repeats its run."""
    distinct: dict[object, AuditFinding] = {}
    for outcome in outcomes:
        for finding in outcome.findings:
            command = session.command(item, outcome.seed, None)
            failure = _disclosed(finding.failure, command)
            repeatable = msgspec.structs.replace(
                finding, failure=failure, seed=outcome.seed, command=command
            )
            distinct.setdefault(_requirement(finding.failure), repeatable)
    return tuple(distinct.values())


def _with_minimized_run(
    verdict: TestVerdict, failed: Outcome, minimized: Candidate, command: str
) -> TestVerdict:
    """Return the verdict with the failure message and repeat command of the minimized run."""
    failure = minimized.outcome.failure
    return msgspec.structs.replace(
        verdict,
        evidence=minimized.outcome.seen,
        failure=failure and _disclosed(failure, command),
        events=minimized.outcome.length,
        command=command,
        smaller=describe_reduction(failed, minimized),
        plan=str(minimized.plan) if command else "",  # a hidden test's faults stay secret
    )
