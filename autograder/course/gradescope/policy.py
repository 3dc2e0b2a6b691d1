"""The course's policy on Gradescope, where the autograder sees one submission at a time."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from datetime import datetime
from pathlib import Path

import msgspec

from autograder.course.grades.arrivals import Arrivals
from autograder.course.grades.ledger import Ledger
from autograder.course.grades.policy import Hold, Policy, Statement
from autograder.course.grades.safety_cap import SAFE, Safety
from autograder.course.gradescope.metadata import read_metadata
from autograder.course.settings.course_toml import CourseSettings
from autograder.course.submissions.batches import batches_of
from autograder.course.submissions.receipts import Times, UnknownTime
from autograder.course.submissions.students import Student

_UNMATCHED = "your email address and student ID match no name in the earlier assignments"


class ClassFacts(msgspec.Struct, frozen=True):
    """The inputs of a policy other than `course.toml`, as they were when the zip was built.

    `times` has every known student's earlier assignments, which the term's grace hours depend on.
    """

    checkoff: dict[str, float]
    flagged: dict[str, list[str]]
    times: dict[str, Times]
    platform_deadlines: dict[str, dict[str, datetime]] = {}


def gather_facts(settings: CourseSettings, assignment: str) -> ClassFacts | None:
    """Collect the facts from the course's directory, or return None if the policy needs none."""
    results = Path(settings.folder, "results")
    arrivals = Arrivals(settings, settings.assignment(assignment), results)
    policy, earlier = arrivals.policy, arrivals.policy.earlier_assignments()
    if not policy.rules.depends_on_student:
        return None
    batches = {batch for name in [assignment, *earlier] for batch in batches_of(results, name)}
    students = {
        Student(path.name, path).label for batch in batches for path in batch.glob("[!.]*/")
    }
    return ClassFacts(
        dict(policy.checkoff),
        {name: sorted(policy.flagged.get(name, ())) for name in earlier},
        {student: arrivals.earlier_times(student, Ledger()) for student in sorted(students)},
        {name: dict(policy.platform_deadlines.get(name, {})) for name in earlier},
    )


def apply_policy(
    policy: Policy,
    facts: ClassFacts,
    metadata: Path,
    earned: float,
    max_points: float,
    digest: str = "",
    holds: Sequence[Hold] = (),
    safety: Safety = SAFE,
) -> Statement:
    """Return the grade of the submission that a metadata file describes, whose files have `digest`."""
    capped, steps = safety.limit(earned)

    def held(reason: str) -> Statement:
        return Statement(
            earned, capped, max_points, steps, [*(each.reason for each in holds), reason]
        )

    submission = read_metadata(metadata)
    if not submission.users or not all(user.identifiers() for user in submission.users):
        return held("Gradescope did not identify the student")
    known = {*policy.named_students(), *facts.times}
    statements = []
    for user in submission.users:
        names = [name for name in known if name.casefold() in user.identifiers()] or [""]
        if len(names) > 1:
            return held(f"the course has several names for you: {', '.join(sorted(names))}")
        name, unmatched = names[0], UnknownTime(_UNMATCHED)
        earlier = facts.times.get(name, dict.fromkeys(policy.earlier_assignments(), unmatched))
        time = submission.arrival(policy.assignment, digest, policy.rules.submitted_at.get(name))
        own = submission.own_deadline(user)
        deadlines = facts.platform_deadlines | {policy.assignment: {name: own} if own else {}}
        statement = replace(policy, platform_deadlines=deadlines).apply(
            name, earned, max_points, earlier | {policy.assignment: time}, holds, safety=safety
        )
        is_excusable = statement.points < capped and policy.named_students()
        if facts.times and not name and (is_excusable or policy.rules.adjustments):
            statement = msgspec.structs.replace(
                statement, pending=list(dict.fromkeys([*statement.pending, _UNMATCHED]))
            )
        statements.append(statement)
    first = statements[0]
    if any((each.points, each.pending) != (first.points, first.pending) for each in statements):
        return held("your group's members have different grades, but Gradescope keeps one")
    # A member's own circumstances are not shown to the others.
    shared = [step for step in first.steps if all(step in each.steps for each in statements)]
    return msgspec.structs.replace(first, steps=shared)
