"""Tests of the match between a target and a failure."""

from __future__ import annotations

import pytest

from autograder.base.catalog import LABS
from autograder.base.failure import Failure, Kind
from autograder.cluster.runner.violation import mistake_then_symptom
from autograder.course.checkoff import topics
from autograder.course.errors import CourseError
from autograder.suites.mapreduce.requirements import ATOMIC_FILES, SORTED_OUTPUT

LAB = LABS["mapreduce"]


@pytest.mark.parametrize(
    ("expected", "shows", "matches"),
    [
        (ATOMIC_FILES.expected, "", True),
        (f"{ATOMIC_FILES.expected} This holds across faults.", "", True),
        (ATOMIC_FILES.expected, "mistake", True),
        (ATOMIC_FILES.expected, "symptom", True),
        (ATOMIC_FILES.expected, "detail", False),
        (SORTED_OUTPUT.expected, "mistake", False),
    ],
)
def test_a_failure_must_match_the_requirement_and_the_pattern(expected, shows, matches):
    target = topics.Target("test", "why", shows, cites=["REASSIGNS", "ATOMIC_FILES"])
    message = mistake_then_symptom("mistake\ndetail", "symptom\ndetail")
    assert target.explains(LAB, Failure(Kind.SAFETY, expected=expected), message) == matches


@pytest.mark.parametrize("name", ["ATOMIC_FLIES", "WORKER_FILES"])
def test_an_unknown_requirement_is_rejected(name, tmp_path, monkeypatch):
    file = tmp_path / "checkoff.toml"
    file.write_bytes(topics.topics_file(LAB).read_bytes().replace(b"ATOMIC_FILES", name.encode()))
    monkeypatch.setattr(topics, "topics_file", lambda _: file)
    with pytest.raises(CourseError, match=f"{name} is not a requirement"):
        topics.read_topics(LAB)
