"""The doubts that arise when an instructor corrects a team's upload for only some of its members."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import datetime

from autograder.course.grades.evidence import Evidence
from autograder.course.grades.policy import Hold, Policy
from autograder.course.grades.time_bounds import arrival


def team_corrections(evidence: Evidence, student: str, loses_points: bool) -> Iterator[Hold]:
    """Yield a doubt for each correction to a teammate's copy that could change this grade."""
    if not (own := evidence.sighting(student)):
        return
    entered = evidence.rules.submitted_at
    for mate in own.teammates:
        other = evidence.sighting(mate)
        if not other or (other.platform == own.platform and student not in other.teammates):
            continue  # the teammate has left, or has uploaded separately since
        if loses_points and evidence.digest(mate) not in (own.files, evidence.digest(student)):
            source, target = (evidence.located[name].directory for name in (mate, student))
            yield Hold(
                "the team's code was changed for only some members",
                f"Copy the code in {source} to {target}",
            )
        if (
            mate in entered
            and student not in entered
            and _matters(evidence, student, entered[mate])
        ):
            yield Hold(
                "the team's time was entered for only some members",
                f"Enter {mate}'s submitted_at for every member",
            )


def _matters(evidence: Evidence, student: str, entered: datetime) -> bool:
    """Return whether another time could change a student's penalty or remaining grace hours."""
    name, recorded = evidence.lab.assignment, arrival(evidence, student)
    times = recorded, entered
    if evidence.settings.grace_hours_per_term and recorded != entered:
        return any(isinstance(each, datetime) and evidence.is_late(student, each) for each in times)
    policy = Policy(evidence.settings, name)
    return len({policy.apply(student, 100, 100, {name: each}).points for each in times}) > 1
