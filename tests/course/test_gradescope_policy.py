"""The course's policy on Gradescope."""

from __future__ import annotations

import json
import tomllib
from datetime import datetime
from pathlib import Path

import pytest

from autograder.course.grades.policy import Policy
from autograder.course.gradescope.policy import ClassFacts, apply_policy
from autograder.course.settings.course_toml import (
    CourseSettings,
    parse_settings,
)

ZONE = 'timezone = "America/New_York"\n'
DAILY = ZONE + 'late_penalty = "10% per day"\n'
LOCK = "[labs.lock]\ndue = 2026-10-31\n"  # the clocks go back on the next day


def parse(text: str) -> CourseSettings:
    return parse_settings(tomllib.loads(text), ".")


def at(text: str | None) -> datetime | None:
    return datetime.fromisoformat(text) if text else None


@pytest.mark.parametrize(
    ("users", "points", "reason"),
    [
        ([{"email": "A@x.edu"}], 80, ""),
        ([{"email": "c@x.edu", "sid": 7}], 80, ""),
        ([{"email": "c@x.edu"}, {"email": "d@x.edu"}], 72, ""),
        ([{"email": "a@x.edu"}, {"email": "d@x.edu"}], 80, "different grades"),
        ([{"email": "a@x.edu", "sid": "7"}], 80, "several names"),
        ([], 80, "did not identify"),
    ],
)
def test_students_on_gradescope(tmp_path: Path, users: list, points: int, reason: str) -> None:
    policy = Policy(parse(DAILY + LOCK + 'extensions = {a = "1 day", 7 = "2 days"}'), "lock")
    file = tmp_path / "metadata.json"
    file.write_text(json.dumps({"created_at": "2026-11-01T09:00:00.5-08:00", "users": users}))
    statement = apply_policy(policy, ClassFacts({}, {}, {}), file, 80, 100)
    assert statement.points == points
    assert [reason in each for each in statement.pending] == ([True] if reason else [])


def on_gradescope(tmp_path: Path, text: str, facts: ClassFacts, email: str, *digests: str) -> tuple:
    """Grade the files "new", which are one day late, after on-time uploads with these digests."""
    previous = [
        {
            "submission_time": f"2026-10-2{day}T09:00:00-07:00",
            "results": {"extra_data": {"hand_in": digest}},
        }
        for day, digest in enumerate(digests)
    ]
    metadata = {
        "created_at": "2026-11-01T09:00:00-08:00",
        "users": [{"email": email}],
        "previous_submissions": previous,
    }
    file = tmp_path / "metadata.json"
    file.write_text(json.dumps(metadata))
    statement = apply_policy(Policy(parse(text), "lock"), facts, file, 80, 100, "new")
    return statement.points, bool(statement.pending)


def test_an_unmatched_student_on_gradescope_needs_review(tmp_path: Path) -> None:
    shared = f"{DAILY}assume_on_time = true\ngrace_hours_per_term = 24\n{LOCK}[labs.kv]\ndue = 2026-10-01"
    facts = ClassFacts({}, {}, {"alee": {"kv": at("2026-10-09 00:00Z")}})
    assert on_gradescope(tmp_path, shared, facts, "alee@x.edu") == (72, False)
    assert on_gradescope(tmp_path, shared, facts, "anna.lee@x.edu") == (80, True)
    extended = DAILY + LOCK + 'extensions.alee = "2 days"'
    assert on_gradescope(tmp_path, extended, facts, "anna.lee@x.edu") == (72, True)


@pytest.mark.parametrize(
    ("entry", "digests", "expected"),
    [
        ("", ["old", "new"], (80, False)),
        ("", ["new", "old"], (72, False)),
        ("submitted_at.a = 2026-10-01", [], (80, False)),
        ("submitted_at.a = 2026-10-01", ["old"], (80, True)),
    ],
)
def test_resubmissions_on_gradescope(
    tmp_path: Path, entry: str, digests: list, expected: tuple
) -> None:
    facts = ClassFacts({}, {}, {})
    assert on_gradescope(tmp_path, DAILY + LOCK + entry, facts, "a@x.edu", *digests) == expected
