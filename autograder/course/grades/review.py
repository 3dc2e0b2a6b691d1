"""The zeros, penalties and exceptions in a final grade, each with its time and source.

No check can tell a mistyped date from an intended one, so `marks` shows these rows to the instructor.
"""

from __future__ import annotations

from collections.abc import Iterator
from datetime import datetime

from autograder.course.grades.nbgrader_scores import Score
from autograder.course.grades.policy import Statement
from autograder.course.grades.term import Term
from autograder.course.lms.gradebook import ReviewRow
from autograder.course.settings.deadlines import format_time
from autograder.course.submissions.findings import DISTANT_PAST
from autograder.course.submissions.receipts import Times
from autograder.course.submissions.timestamps import TIMESTAMP, timestamp_text


def review_rows(term: Term, student: str, grade: Statement, times: Times) -> Iterator[ReviewRow]:
    """Yield the rows for one grade."""
    score = term.score(student)
    policy, rules = term.arrivals.policy, term.arrivals.policy.rules
    if extension := rules.extensions.get(student):
        yield ReviewRow("extension", "", _shown(term, extension, "until"), "your entry")
    if policy.assignment in times:
        yield from _submission_rows(term, student, grade, times, score)
    else:
        known = _shown(term, term.known_until(student), "as of")
        yield ReviewRow("no submission", "0", known, _source_of_absence(term, student))
    for what, points in ("manual score", score.overrides), ("extra credit", score.extra_credit):
        if points:
            yield ReviewRow(what, f"{points:+g}", "", "nbgrader")
    if adjustment := rules.adjustments.get(student):
        source = f"your entry: {adjustment.reason}"
        yield ReviewRow("adjustment", f"{adjustment.points:+g}", "", source)


def _submission_rows(
    term: Term, student: str, grade: Statement, times: Times, score: Score
) -> Iterator[ReviewRow]:
    policy, arrival = term.arrivals.policy, _time_and_source(term, student, times)
    capped, _ = term.safety(student).limit(grade.earned)
    if capped != grade.earned:
        broken = " and ".join(term.safety(student).broken or ())
        yield ReviewRow("safety cap", f"{capped - grade.earned:g}", "", f"breaks {broken}")
    if penalty := score.penalty or policy.late_penalty(student, capped, times):
        yield ReviewRow("late penalty", f"{-penalty:g}", *arrival)
    elif not grade.earned:
        yield ReviewRow("no points", "0", *arrival)
    elif student in policy.rules.submitted_at:
        yield ReviewRow("no penalty", "", *arrival)
    if grade.earned < grade.max_points and (missing := term.missing_files(student)):
        yield ReviewRow("missing file", "", "", f"the stub replaced {', '.join(missing)}")
    if policy.checkoff.get(student) == 0:
        yield ReviewRow("check-off", "0", "", "checkoff_scores")


def _time_and_source(term: Term, student: str, times: Times) -> tuple[str, str]:
    evidence, time = term.arrivals.evidence, times[term.lab.assignment]
    if entered := evidence.rules.submitted_at.get(student):
        return _shown(term, entered), "submitted_at"
    found, receipt = evidence.located.get(student), evidence.receipt(student)
    if not found:
        source = "last grading"
    elif timestamp_text(found.directory) not in (None, receipt.timestamp):
        source = TIMESTAMP
    else:
        source = (receipt.versions[-1].source if receipt.versions else "") or "directories"
    if isinstance(time, datetime):
        return _shown(term, time), source
    return _shown(term, time.latest if time else None, "before"), source


def _source_of_absence(term: Term, student: str) -> str:
    evidence = term.arrivals.evidence
    if any(each.confirmed_at for each in evidence.findings(student)):
        return "confirm-time"
    return evidence.main_platform or ("nbgrader" if term.scores else "directories")


def _shown(term: Term, time: datetime | None, prefix: str = "") -> str:
    if not time or time == DISTANT_PAST:
        return "unknown"
    return f"{prefix} {format_time(time, term.arrivals.settings.zone)}".lstrip()
