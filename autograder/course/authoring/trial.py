"""The trial grading of a new lab's solution and stub, in the same way as a submission."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import replace
from pathlib import Path

from autograder.base.catalog import Lab, LabError
from autograder.base.own_labs import released_files
from autograder.base.shell import quote_path
from autograder.base.verdict import LabVerdict, Verdict
from autograder.cluster.runner.cpu_affinity import default_jobs
from autograder.course.authoring.drafts import Draft
from autograder.course.runner.grade_one import grade_files
from autograder.course.settings.course_toml import CourseSettings, apply_weights
from autograder.course.submission_files import Submission
from autograder.report.failure_text import observed_text
from autograder.report.wrapping import format_fields


def check_draft(draft: Draft, settings: CourseSettings) -> Iterator[str]:
    """Yield the lines of a summary, or raise `LabError` unless the solution earns every point."""
    lab, source = settings.assignment(draft.lab.name), draft.source
    solution = _grade(lab, source.written, settings)
    _require_full_points(solution, draft)
    stub = _grade(lab, source.stubbed, settings)
    yield (
        f"{lab.name}: the solution earns all {solution.points} points, and the stub earns "
        f"{stub.points}."
    )
    stubs, released = [Path(file).name for file in lab.files], released_files(lab)
    lists = {
        "the stub passes": [test.name for test in stub.tests if test.points],
        "tests that raise an error on the stub, which would hold a grade": [
            test.name for test in stub.tests if test.verdict is Verdict.UNKNOWN
        ],
        "students write": stubs,
        "students also get": [n for n in source.written if n in released and n not in stubs],
        "only for grading": [name for name in source.written if name not in released],
        "not used": source.unused,
    }
    yield from (f"  {label}: {', '.join(names)}" for label, names in lists.items() if names)


def _grade(lab: Lab, files: Mapping[str, bytes], settings: CourseSettings) -> LabVerdict:
    # The code is the instructor's own, so a machine without a sandbox will do.
    config = replace(settings.grading_config(lab), jobs=default_jobs(), unconfined=True).resolved()
    submission = Submission({file: files[Path(file).name] for file in lab.files}, [], lab.name)
    if (result := grade_files(submission, lab, config)).trouble:
        raise LabError(f"{lab.name} could not be graded. {result.trouble}")
    return apply_weights(settings, result.grade).labs[0]


def _require_full_points(solution: LabVerdict, draft: Draft) -> None:
    directory = draft.directory
    for test in (test for test in solution.tests if test.verdict is not Verdict.PASS):
        observed = observed_text(test.evidence, test.failure) if test.failure else test.evidence
        command = f"pytest {quote_path(directory)}::{test.name} --seed {test.seed}"
        raise LabError(
            f"The solution earns {solution.points} of {solution.max_points} points, but must pass "
            f"every test.\n{format_fields(('observed', observed), ('repeat', command))}"
            + draft.source.advice_on_unused()
        )
    if not solution.max_points:
        raise LabError(f"{directory} has no tests with points. Put @points(10) above a test.")
