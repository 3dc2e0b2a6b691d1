"""The storage of a policy's effect in nbgrader's late penalty, the gradebook's only deduction.

The effect is always removed before it is stored again, so it cannot be deducted twice. Each function
orders its two writes, to the gradebook and to the `PenaltySource`, so that a crash between them
is harmless.
"""

from __future__ import annotations

from pathlib import Path
from typing import Any

from nbgrader.api import Gradebook, SubmittedAssignment

from autograder.course.grades.ledger import Ledger
from autograder.course.grades.penalty_source import (
    CappedPenalty,
    PenaltySource,
    read_penalty_source,
)
from autograder.course.grades.safety_cap import Safety
from autograder.course.grades.term import Term


def restore_own_penalties(gradebook: Gradebook, assignment: str, directory: Path) -> None:
    """Leave only the penalties that nbgrader has assigned itself. `directory` has the verdicts."""
    source = read_penalty_source(directory)
    for submission in gradebook.assignment_submissions(assignment):
        stored = submission.late_submission_penalty
        _set_penalty(submission, source.late_penalty(submission.student_id, stored))
    gradebook.db.commit()
    PenaltySource(from_course_toml=False).save(directory)


def store_grades(gradebook: Gradebook, term: Term, ledger: Ledger) -> None:
    """Replace each penalty with the net effect of `course.toml`, which is negative for a gain."""
    PenaltySource(from_course_toml=True).save(term.directory)
    for submission in gradebook.assignment_submissions(term.lab.assignment):
        deduction = submission.score - ledger.statements[submission.student_id].points
        for number, notebook in enumerate(submission.notebooks):
            notebook.late_submission_penalty = None if number else deduction
    gradebook.db.commit()


def add_safety_caps(gradebook: Gradebook, term: Term, late_plugin: Any) -> None:
    """Add the safety cap's effect to nbgrader's own penalties, which `late_plugin` computes."""
    submissions = {
        each.student_id: each for each in gradebook.assignment_submissions(term.lab.assignment)
    }
    capped = {
        student: _with_cap(submission, safety, late_plugin)
        for student, submission in submissions.items()
        if (safety := term.safety(student)).deduction
    }
    PenaltySource(from_course_toml=False, capped=capped).save(term.directory)
    for student, parts in capped.items():
        _set_penalty(submissions[student], parts.total)
    gradebook.db.commit()


def _with_cap(submission: SubmittedAssignment, safety: Safety, late_plugin: Any) -> CappedPenalty:
    """Return a submission's penalty as if the cap had applied before nbgrader computed it.

    For example, a late penalty of half the score is 48 of 96 points, but only 40 of the capped 80.
    """
    assigned = late = submission.late_submission_penalty
    seconds = submission.total_seconds_late

    def penalty_for(score: float) -> float:
        penalty = late_plugin.late_submission_penalty(submission.student_id, score, seconds)
        return float(min(max(penalty or 0, 0), score))  # the limits that nbgrader applies

    if assigned and seconds and late_plugin:
        saved = penalty_for(safety.points) - penalty_for(safety.points - safety.deduction)
        late = round(max(0, assigned - saved), 6)
    return CappedPenalty(round(late + safety.deduction, 6), assigned, late)


def _set_penalty(submission: SubmittedAssignment, total: float) -> None:
    """Make the penalties of a submission's notebooks add up to `total`, by changing the first one."""
    if change := total - submission.late_submission_penalty:
        first = submission.notebooks[0]
        first.late_submission_penalty = (
            round((first.late_submission_penalty or 0) + change, 6) or None
        )
