"""Short terms with a stale, missing or misplaced input. The driver also checks each grade."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from tests.course.whole_term.instructor import Instructor, new_course
from tests.course.whole_term.model import COURSE, DAY, DUE, HOUR

pytestmark = pytest.mark.slow


@pytest.fixture
def term() -> Iterator[Instructor]:
    with new_course() as instructor:
        instructor.edit(COURSE, "assume_on_time", True)
        yield instructor


@pytest.mark.parametrize(("key", "value"), [("left_out", ["test_pace"]), ("weights.test_pace", 50)])
def test_points_change_after_grading(term: Instructor, key: str, value: object) -> None:
    term.upload("alee", "lock", -1, version=1)
    term.settle("lock")
    term.edit("lock", key, value)
    term.marks("lock")
    assert "alee" in term.settle("lock")


def test_no_zero_during_an_extension(term: Instructor) -> None:
    term.upload("alee", "lock", -1)
    term.upload("bkim", "storage", -1)
    term.edit("storage", "extensions.alee", 2 * DAY)
    term.wait("storage", 48)
    assert term.settle("storage") == {"bkim": 100}
    term.wait("storage", 48.1)
    assert term.settle("storage") == {"bkim": 100}  # her work may be waiting on the platform
    term.upload("bkim", "storage", 48.1)
    assert term.settle("storage") == {"alee": 0, "bkim": 100}


def test_import_uses_the_course_timezone(term: Instructor) -> None:
    term.edit(COURSE, "timezone", "Europe/Berlin")
    term.upload("alee", "lock", -0.5)
    term.upload("bkim", "lock", 0.5)
    assert term.settle("lock") == {"alee": 100, "bkim": 90}


def test_upload_for_another_lab_does_not_count(term: Instructor) -> None:
    term.upload("alee", "storage", -1, with_other_lab=True)
    term.upload("bkim", "lock", -1)
    assert term.settle("lock") == {"alee": 0, "bkim": 100}


def test_separate_batch_shares_the_grace_hours(term: Instructor) -> None:
    term.edit(COURSE, "grace_hours_per_term", 72)
    term.upload("alee", "lock-first", 72)
    term.settle("lock-first")
    term.upload("alee", "lock", 72, batch="late")
    assert term.marks("lock") == {"alee": 70}


def test_resubmission_uses_the_grace_hours_of_a_later_lab(term: Instructor) -> None:
    term.edit(COURSE, "grace_hours_per_term", 72)
    term.upload("alee", "lock-first", -1, version=1)
    term.upload("alee", "lock", 48)
    assert term.settle("lock") == {"alee": 100}
    term.upload("alee", "lock-first", 48)
    term.settle("lock-first")
    term.marks("lock")
    assert term.settle("lock") == {"alee": 90}


def test_submitted_at_does_not_apply_to_new_code(term: Instructor) -> None:
    term.use("lock", "canvas")
    term.upload("alee", "lock", 1, version=1)
    term.edit("lock", "submitted_at.alee", DUE["lock"] + HOUR)
    term.settle("lock")
    term.upload("alee", "lock", 72)
    assert term.settle("lock") == {}
    term.edit("lock", "submitted_at.alee", DUE["lock"] + 3 * DAY)
    assert term.settle("lock") == {"alee": 70}


@pytest.mark.parametrize(("batch", "zone"), [("late", "UTC"), ("submitted", "Europe/Berlin")])
def test_submitted_at_stays_tied_to_the_old_code(term: Instructor, batch: str, zone: str) -> None:
    term.upload("alee", "lock", 1, version=1)
    term.edit("lock", "submitted_at.alee", DUE["lock"] + HOUR)
    term.settle("lock")
    term.upload("alee", "lock", 72, batch=batch)
    term.edit(COURSE, "timezone", zone)
    assert term.settle("lock") == {}


def test_milestone_inherits_the_late_penalty(term: Instructor) -> None:
    term.edit(COURSE, "late_penalty", None)
    term.edit("lock", "late_penalty", "50%")
    term.upload("alee", "lock-first", 72)
    term.upload("bkim", "lock-first", -1)
    grades = term.settle("lock-first")
    assert grades["alee"] == grades["bkim"] / 2


@pytest.mark.parametrize(("zone", "grades"), [("EST", {"alee": 70}), ("IST", {}), ("or so", {})])
def test_timestamp_is_read_or_holds_the_grade(
    term: Instructor, zone: str, grades: dict[str, float]
) -> None:
    term.use("lock", "exchange")
    term.upload("alee", "lock", 50)
    term.stamp("alee", "lock", zone)
    assert term.settle("lock") == grades


def test_late_flag_survives_deleting_the_results(term: Instructor) -> None:
    term.use("lock", "canvas")
    term.upload("alee", "lock", 72)
    term.upload("bkim", "lock", -1)
    term.delete_results()
    assert term.settle("lock") == {"bkim": 100}


@pytest.mark.parametrize("version", [0, None], ids=["identical", "note"])
def test_late_upload_without_new_code_is_free(term: Instructor, version: int | None) -> None:
    term.upload("alee", "lock", -1)
    term.upload("alee", "lock", 72, version)
    assert term.settle("lock") == {"alee": 100}


def test_new_secret_keeps_existing_verdicts(term: Instructor) -> None:
    term.upload("alee", "lock", -1, version=1)
    before = term.settle("lock")
    term.edit(COURSE, "secret_file", "winter")
    term.upload("bkim", "lock", -1, version=1)
    after = term.settle("lock")
    assert before["alee"] == after["alee"] != after["bkim"]


def test_first_secret_replaces_predictable_verdicts(term: Instructor) -> None:
    term.edit(COURSE, "secret_file", None)
    term.upload("alee", "lock", -1, version=1)
    before = term.settle("lock")
    term.edit(COURSE, "secret_file", "winter")
    assert term.settle("lock") != before


def test_repeated_late_notes_on_canvas_cost_nothing(term: Instructor) -> None:
    term.use("lock", "canvas")
    term.edit(COURSE, "assume_on_time", True)
    term.upload("alee", "lock", -1)
    term.upload("alee", "lock", 24, None)
    term.upload("alee", "lock", 48, None)
    assert term.settle("lock") == {"alee": 100}
