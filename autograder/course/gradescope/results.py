"""Grading of one submission on Gradescope, which reads the outcome from `results.json`.

The zip's `run_autograder` script runs `python -m autograder.course.gradescope HOME`.
"""

from __future__ import annotations

import os
import sys
import time
from collections.abc import Collection, Iterator, Sequence
from pathlib import Path
from typing import Literal, get_args

import msgspec

from autograder.base.catalog import REPOSITORY
from autograder.base.sanitize import MAX_EVIDENCE, MAX_SENTENCE, block, line
from autograder.base.verdict import LabVerdict, TestVerdict, Verdict
from autograder.base.wording import counted
from autograder.course.errors import CourseError
from autograder.course.files import writing_private
from autograder.course.grades.policy import Hold, Policy, Statement
from autograder.course.grades.safety_cap import Safety
from autograder.course.gradescope.metadata import METADATA, read_metadata
from autograder.course.gradescope.policy import ClassFacts, apply_policy
from autograder.course.runner.grade_one import GradingResult, grade_submission
from autograder.course.settings.course_toml import (
    CourseSettings,
    SettingsError,
    Visibility,
    apply_weights,
    check_instructor_tests,
)
from autograder.course.settings.grading_config import UNCONFINED
from autograder.course.settings.suites import register_added_labs
from autograder.grading.tests import hidden_test_names, is_undecided, sum_up
from autograder.report.failure_text import failure_fields
from autograder.report.hardening import describe_hardening, explained_tests, summarized_tests
from autograder.report.short_report import short_failure, shown_failure
from autograder.report.summary import (
    confinement,
    describe_optional,
    describe_total,
    list_problems,
    problem_lines,
)

PLAN, SECRET = "plan.json", "secret"  # file names in the zip
_POLICY_ENTRY = "deadline and adjustments"


class Plan(msgspec.Struct, frozen=True, omit_defaults=True):
    """The configuration stored in the Gradescope zip: the lab to grade and the course settings.

    Paths are relative to the unpacked zip.
    """

    lab: str
    settings: CourseSettings
    facts: ClassFacts | None = None  # only if the policy depends on the student
    own_tests: list[str] = []  # the files of the instructor's tests


class TestEntry(msgspec.Struct, frozen=True, omit_defaults=True):
    """One test in Gradescope's results format."""

    name: str
    number: str
    score: float
    max_score: int
    output: str
    visibility: Visibility
    output_format: Literal["text"]
    name_format: Literal["text"]
    # None if undecided. Gradescope displays that as a failure, so `name` is marked as well.
    status: Literal["passed", "failed"] | None = None


class Results(msgspec.Struct, frozen=True):
    """One submission in Gradescope's results format. `score` is the sum of the tests' scores."""

    score: float
    execution_time: float  # seconds
    output: str
    output_format: Literal["text"]
    visibility: Visibility
    stdout_visibility: Visibility
    extra_data: dict[str, str]
    tests: list[TestEntry]


def build_results(
    result: GradingResult,
    settings: CourseSettings,
    sandbox: str,
    seconds: float,
    hidden: Collection[str] = (),
) -> Results:
    """Apply the course's weights to a result and convert it to Gradescope's format.

    Students see the `hidden` tests only after the grades are published, if at all.
    """
    usual = settings.gradescope_visibility
    late: Visibility = "hidden" if usual == "hidden" else "after_published"
    grade = apply_weights(settings, result.grade)
    (lab,) = grade.labs
    messages = [*result.findings, *grade.problems, *_explain_undecided(result)]
    if is_undecided(lab.tests):
        messages.append("This score is provisional and needs review.")
    # Gradescope has no neutral status, so a test that was not attempted would look like a failure.
    explained = explained_tests(lab.reported)
    listed = [test for test in explained if test.counts or test.is_attempted]
    others = [test for test in explained if test not in listed and test.name not in hidden]
    messages += filter(None, [describe_optional(sum_up(lab.lab, [], others))])
    if sandbox == UNCONFINED:
        messages.append(confinement(sandbox))
    return Results(
        score=lab.points,
        execution_time=round(seconds, 3),
        output=block("\n".join(messages), MAX_EVIDENCE),
        output_format="text",
        visibility="visible",
        stdout_visibility="hidden",
        extra_data={
            "status": result.status.value,
            "trouble": result.trouble,
            "suite": grade.provenance.suite,
            "version": grade.provenance.version,
            "sandbox": sandbox,
            "secret": result.secret,
            "hand_in": result.hand_in,
        },
        tests=_build_overview(lab, grade.problems, hidden, usual)
        + [
            _build_entry(number, test, grade.problems, late if test.name in hidden else usual)
            for number, test in enumerate(listed, 1)
        ]
        + _build_hardening_entry(lab, hidden, len(listed) + 1, usual),
    )


def _build_hardening_entry(
    lab: LabVerdict, hidden: Collection[str], number: int, visibility: Visibility
) -> list[TestEntry]:
    """Return one entry for all visible hardening tests without points, if there are any."""
    visible = [test for test in lab.reported if test.name not in hidden]
    if not (tests := summarized_tests(visible)):
        return []
    entry = TestEntry(
        name="hardening (optional)",
        number=str(number),
        score=0,
        max_score=0,
        output=describe_hardening(lab.lab, visible),
        visibility=visibility,
        output_format="text",
        name_format="text",
        status="passed" if all(test.verdict is Verdict.PASS for test in tests) else "failed",
    )
    return [entry]


def _build_overview(
    lab: LabVerdict, problems: Sequence[str], hidden: Collection[str], visibility: Visibility
) -> list[TestEntry]:
    """Return an entry with the total and the problems, if a visible test has any.

    It is an entry because the submission's own output is visible before the tests are.
    """
    if hidden:
        parts = ([t for t in tests if t.name not in hidden] for tests in (lab.tests, lab.optional))
        lab = sum_up(lab.lab, next(parts), next(parts))
    if problems or not any(test.failure or test.findings for test in lab.tests):
        return []
    lines = problem_lines(lab.lab, lab.reported)
    if test := shown_failure(lab.reported):
        [(heading, _), *_] = list_problems(lab.lab, lab.reported)
        lines[:1] = [heading, short_failure(test), ""]
    entry = TestEntry(
        name=f"{'visible tests' if hidden else 'tests'}: {describe_total(lab)}",
        number="0",
        score=0,
        max_score=0,
        output=block("\n".join(lines), 2 * MAX_EVIDENCE),
        visibility=visibility,
        output_format="text",
        name_format="text",
        status="failed" if any(test.failure for test in lab.tests) else "passed",
    )
    return [entry]


def _explain_undecided(result: GradingResult) -> Iterator[str]:
    if result.infinite_loop_count:
        yield (
            f"Infinite loops in {counted(result.infinite_loop_count, 'test')} used up the time limit. "
            "Fix your program and submit again, so that the undecided tests can run too."
        )
    elif result.undecided:
        yield (
            "Some tests are undecided. That is not your fault: ask your instructor to regrade them."
        )


def finish_results(results: Results, result: GradingResult, plan: Plan, metadata: Path) -> Results:
    """Apply the policy, mark a score that needs review, and pass the files' time to the next run."""
    # The time is passed on without a policy too, because a later zip may have one.
    since = read_metadata(metadata).unchanged_since(plan.lab, result.hand_in)
    extra_data = results.extra_data | {"lab": plan.lab} | since.extra_data()
    results = msgspec.structs.replace(results, extra_data=extra_data)
    earned, most = results.score, sum(test.max_score for test in results.tests)
    scored = apply_weights(plan.settings, result.grade).labs[0]
    holds = [Hold("a test is undecided", "Regrade")] * is_undecided(scored.tests)
    safety = Safety(
        earned, most, scored.broken_guarantees, Policy(plan.settings, plan.lab).rules.cap()
    )
    capped, steps = safety.limit(earned)
    if facts := plan.facts:
        policy = Policy(plan.settings, plan.lab, facts.checkoff, facts.flagged)
        statement = apply_policy(
            policy, facts, metadata, earned, most, result.hand_in, holds, safety
        )
        return with_statement(results, statement, "safety cap, " * bool(steps) + _POLICY_ENTRY)
    statement = Statement(earned, capped, most, steps, [each.reason for each in holds])
    name = "safety cap" if steps else "provisional score"
    return with_statement(results, statement, name) if holds or steps else results


def with_statement(results: Results, statement: Statement, name: str = _POLICY_ENTRY) -> Results:
    """Add the effect of the course's policy as one more entry, so that the entries add up."""
    # The explanation reveals the total, so it appears no earlier than any test.
    order = get_args(Visibility).index
    entry = TestEntry(
        name=name + (" (needs review)" if statement.pending else ""),
        number=str(int(results.tests[-1].number) + 1),
        score=round(statement.points - statement.earned, 2),
        max_score=0,
        output=block("\n".join(statement.sentences()), MAX_EVIDENCE),
        visibility=max((test.visibility for test in results.tests), key=order),
        output_format="text",
        name_format="text",
        status="failed" if statement.pending or statement.points < statement.earned else "passed",
    )
    return msgspec.structs.replace(
        results,
        score=statement.points,
        tests=[*results.tests, entry],
        extra_data=results.extra_data | {"pending": "; ".join(statement.pending)},
    )


def _build_entry(
    number: int,
    test: TestVerdict,
    problems: Sequence[str],
    visibility: Visibility = "after_published",
) -> TestEntry:
    """Describe one test: its guarantee and, unless it passed, the evidence and how to repeat it.

    Evidence that is one of the submission's `problems` is omitted, because the summary reports it once.
    """
    lines = [f"expected: {line(test.promise, MAX_SENTENCE)}"]
    if test.verdict is not Verdict.PASS and test.evidence not in problems:
        lines = [f"{label}: {text}" for label, text in failure_fields(test).items()]
    name = line(test.name.removeprefix("test_").replace("_", " "), MAX_SENTENCE)
    remarks = {
        "optional": not test.counts,
        "not attempted": not test.is_attempted,
        "undecided": test.verdict is Verdict.UNKNOWN,
    }
    remark = ", ".join(text for text, applies in remarks.items() if applies)
    return TestEntry(
        name=f"{name} ({remark})" if remark else name,
        number=str(number),
        score=test.points,
        max_score=test.max_points,
        output="\n".join(lines),
        visibility=visibility,
        output_format="text",
        name_format="text",
        status=_STATUS[test.verdict],
    )


_STATUS: dict[Verdict, Literal["passed", "failed"] | None] = {
    Verdict.PASS: "passed",
    Verdict.FAIL: "failed",
    Verdict.UNKNOWN: None,
}


def _read_plan() -> Plan:
    """Return the zip's plan, or raise `CourseError` if it is damaged or a test's file is missing."""
    remedy = "Create the zip again with `autograder gradescope`, and upload it."
    try:
        plan = msgspec.json.decode((REPOSITORY / PLAN).read_bytes(), type=Plan)
    except (OSError, ValueError) as error:
        raise CourseError(f"{PLAN} cannot be read: {error}. {remedy}") from None
    for name in plan.own_tests:
        if not os.access(REPOSITORY / name, os.R_OK):
            raise CourseError(f"{name} is missing or unreadable. {remedy}")
    return plan


def run(home: Path) -> None:
    """Grade `home/submission/` and write `home/results/results.json`."""
    started = time.monotonic()
    plan = _read_plan()
    settings = msgspec.structs.replace(plan.settings, folder=str(REPOSITORY))
    register_added_labs(REPOSITORY)
    check_instructor_tests(settings)
    lab = settings.assignment(plan.lab)
    config = settings.grading_config(lab).resolved()
    result = grade_submission(home / "submission", lab, config)
    seconds = time.monotonic() - started
    results = build_results(result, settings, config.sandbox, seconds, hidden_test_names(lab))
    plan = msgspec.structs.replace(plan, settings=settings)
    results = finish_results(results, result, plan, home / METADATA)
    with writing_private(home / "results" / "results.json") as file:
        file.write(msgspec.json.format(msgspec.json.encode(results)).decode() + "\n")


def main() -> None:
    """Grade the submission. If no results are written, Gradescope reports a failure and no points."""
    try:
        run(Path(sys.argv[1]))
    except (CourseError, SettingsError) as error:
        sys.exit(str(error))
