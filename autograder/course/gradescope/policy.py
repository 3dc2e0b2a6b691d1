"""The course's policy on Gradescope, where the autograder sees one submission at a time."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime
from pathlib import Path
from typing import Any

import msgspec

from autograder.course.grades.arrivals import Arrivals
from autograder.course.grades.ledger import Ledger
from autograder.course.grades.policy import Hold, Policy, Statement
from autograder.course.settings.course_toml import CourseSettings
from autograder.course.submissions.batches import batches_of
from autograder.course.submissions.receipts import Arrival, Times, UnknownTime, since_last_change
from autograder.course.submissions.students import Student

METADATA = "submission_metadata.json"  # written by Gradescope
_UNMATCHED = "your email address and student ID match no name in the earlier assignments"


class ClassFacts(msgspec.Struct, frozen=True):
    """The inputs of a policy other than `course.toml`, as they were when the zip was built.

    `times` has every known student's earlier assignments, which the term's grace hours depend on.
    """

    checkoff: dict[str, float]
    flagged: dict[str, list[str]]
    times: dict[str, Times]


class _User(msgspec.Struct):
    email: str | None = None
    sid: str | int | None = None

    def identifiers(self) -> set[str]:
        email = (self.email or "").casefold()
        return {email, email.partition("@")[0], str(self.sid or "").casefold()} - {""}


class _Previous(msgspec.Struct):
    submission_time: datetime | None = None
    results: Any = None

    @property
    def digest(self) -> str:
        match self.results:
            case {"extra_data": {"hand_in": str(graded)}}:
                return graded
        return ""


class _Metadata(msgspec.Struct):
    created_at: datetime | None = None
    users: list[_User] = []
    previous_submissions: list[_Previous] = []

    def arrival(self, digest: str, is_entered: bool) -> Arrival:
        """Return the time since which the submissions have had the files with this digest."""
        earlier = self.previous_submissions
        if is_entered and any(each.digest != digest for each in earlier):
            return UnknownTime(
                "the entered time may be that of another upload", overrides_entry=True
            )
        if not (self.created_at and self.created_at.tzinfo):
            return UnknownTime("Gradescope's time of the submission is unreadable")
        dated = {
            time: each.digest for each in earlier if (time := each.submission_time) and time.tzinfo
        }
        dated[self.created_at] = digest
        times = sorted(time for time in dated if time <= self.created_at)
        return since_last_change(times, dated.get)[0]


def gather_facts(settings: CourseSettings, assignment: str) -> ClassFacts | None:
    """Collect the facts from the course's directory, or return None if the assignment has no policy."""
    results = Path(settings.folder, "results")
    arrivals = Arrivals(settings, settings.assignment(assignment), results)
    policy, earlier = arrivals.policy, arrivals.policy.earlier_assignments()
    if not policy.rules.has_policy:
        return None
    batches = {batch for name in [assignment, *earlier] for batch in batches_of(results, name)}
    students = {
        Student(path.name, path).label for batch in batches for path in batch.glob("[!.]*/")
    }
    return ClassFacts(
        dict(policy.checkoff),
        {name: sorted(policy.flagged.get(name, ())) for name in earlier},
        {student: arrivals.earlier_times(student, Ledger()) for student in sorted(students)},
    )


def apply_policy(
    policy: Policy,
    facts: ClassFacts,
    metadata: Path,
    earned: float,
    max_points: float,
    digest: str = "",
    holds: Sequence[Hold] = (),
) -> Statement:
    """Return the grade of the submission that a metadata file describes, whose files have `digest`."""

    def unchanged(reason: str) -> Statement:
        return Statement(earned, earned, max_points, pending=[reason])

    try:
        submission = msgspec.json.decode(metadata.read_bytes(), type=_Metadata)
    except (OSError, ValueError):
        submission = _Metadata()
    if not submission.users or not all(user.identifiers() for user in submission.users):
        return unchanged("Gradescope did not identify the student")
    known = {*policy.named_students(), *facts.times}
    statements = []
    for user in submission.users:
        names = [name for name in known if name.casefold() in user.identifiers()] or [""]
        if len(names) > 1:
            return unchanged(f"the course has several names for you: {', '.join(sorted(names))}")
        name, unmatched = names[0], UnknownTime(_UNMATCHED)
        earlier = facts.times.get(name, dict.fromkeys(policy.earlier_assignments(), unmatched))
        time = submission.arrival(digest, name in policy.rules.submitted_at)
        statement = policy.apply(
            name, earned, max_points, earlier | {policy.assignment: time}, holds
        )
        is_excusable = statement.points < earned and policy.named_students()
        if facts.times and not name and (is_excusable or policy.rules.adjustments):
            statement = msgspec.structs.replace(statement, pending=[_UNMATCHED])
        statements.append(statement)
    first = statements[0]
    if any((each.points, each.pending) != (first.points, first.pending) for each in statements):
        return unchanged("your group's members have different grades, but Gradescope keeps one")
    # A member's own circumstances are not shown to the others.
    shared = [step for step in first.steps if all(step in each.steps for each in statements)]
    return msgspec.structs.replace(first, steps=shared)
