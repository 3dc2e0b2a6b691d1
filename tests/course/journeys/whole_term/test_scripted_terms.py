"""Short terms with a stale, missing or misplaced input. The oracle also checks each grade."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from tests.course.journeys.whole_term.instructor import Instructor, new_course
from tests.course.journeys.whole_term.model import COURSE, DAY, STUB
from tests.course.journeys.whole_term.platforms import PLATFORMS
from tests.course.journeys.whole_term.routine import finish, recover

pytestmark = pytest.mark.slow


@pytest.fixture
def term() -> Iterator[Instructor]:
    with new_course() as instructor:
        yield instructor


def start_second_lab(term: Instructor, platform: str = "blackboard") -> None:
    """Give alee a directory from an earlier lab, and let bkim submit `storage` on time."""
    term.use(platform)
    term.upload("alee", "lock", -1)
    term.collect("lock", 1)
    term.upload("bkim", "storage", -30)


@pytest.mark.parametrize("platform", PLATFORMS)
def test_no_zero_during_an_extension(term: Instructor, platform: str) -> None:
    start_second_lab(term, platform)
    term.collect("storage", 24)
    assert term.regrade("storage") == {"alee": 0, "bkim": 100}  # so only the extension can hold it
    term.extend("alee", "storage", 2 * DAY)
    term.upload("alee", "storage", 47)
    assert term.regrade("storage") == {"bkim": 100}
    term.wait("storage", 100)
    assert term.regrade("storage") == {"bkim": 100}  # her work is waiting on the platform
    assert finish(term, "storage") == {"alee": 100, "bkim": 100}


def test_zero_after_an_unused_extension(term: Instructor) -> None:
    start_second_lab(term)
    term.extend("alee", "storage", 2 * DAY)
    term.collect("storage", 47.9)
    assert term.regrade("storage") == {"bkim": 100}
    term.collect("storage", 48.1)
    assert term.regrade("storage") == {"alee": 0, "bkim": 100}


def test_no_zero_while_grace_hours_are_left(term: Instructor) -> None:
    term.edit(COURSE, "grace_hours_per_term", 48)
    term.upload("alee", "lock-first", 10)
    term.upload("bkim", "lock-first", 40)
    term.collect("lock-first", 50)
    term.upload("alee", "lock", 38)
    term.upload("cdiaz", "lock", -1)
    term.collect("lock", 30)
    assert term.regrade("lock") == {"bkim": 0, "cdiaz": 100}


@pytest.mark.parametrize("version", [STUB, 1], ids=["stub", "unfinished"])
def test_early_code_is_not_final_during_an_extension(term: Instructor, version: int) -> None:
    start_second_lab(term, "git")
    term.extend("alee", "storage", 2 * DAY)
    term.upload("alee", "storage", -30, version)
    term.upload("alee", "storage", 47)
    term.collect("storage", 1)
    assert term.regrade("storage") == {"bkim": 100}
    assert finish(term, "storage") == {"alee": 100, "bkim": 100}


def test_extension_saves_the_grace_hours(term: Instructor) -> None:
    term.edit(COURSE, "grace_hours_per_term", 48)
    term.extend("alee", "lock-first", 2 * DAY)
    for name in ("lock-first", "lock"):
        term.upload("alee", name, 47)
        term.upload("bkim", name, 47)
        grades = finish(term, name)
    assert grades == {"alee": 100, "bkim": 80}


@pytest.mark.parametrize("unpacked", [False, True])
def test_old_download_proves_no_zero(term: Instructor, unpacked: bool) -> None:
    start_second_lab(term)
    term.upload("alee", "storage", -1)
    term.wait("storage", -2)
    term.download("storage")
    term.wait("storage", 50)
    term.import_("storage", unpacked=unpacked)
    assert term.regrade("storage") == {"bkim": 100}
    term.copy_course("storage")
    assert finish(term, "storage") == {"alee": 100, "bkim": 100}


def test_partial_download_proves_no_zero(term: Instructor) -> None:
    start_second_lab(term)
    term.upload("alee", "storage", -1)
    term.upload("cdiaz", "storage", -1)
    term.collect("storage", -2)
    term.collect("storage", 50, only=["cdiaz"])
    assert term.regrade("storage") == {"cdiaz": 100}


def test_damaged_file_holds_the_grade(term: Instructor) -> None:
    start_second_lab(term)
    term.upload("alee", "storage", -1)
    term.collect("storage", 50, damaged="alee")
    term.delete_results()
    assert term.regrade("storage") == {"bkim": 100}
    assert finish(term, "storage") == {"alee": 100, "bkim": 100}


def test_worksheet_reveals_a_missing_upload(term: Instructor) -> None:
    start_second_lab(term, "moodle")
    term.upload("alee", "storage", -1)
    term.collect("storage", 50, only=["bkim"])
    assert term.regrade("storage") == {"bkim": 100}
    assert finish(term, "storage") == {"alee": 100, "bkim": 100}


@pytest.mark.parametrize(("hours", "grade"), [(90, 100), (97, 90)])
def test_worksheet_reveals_an_extension(term: Instructor, hours: int, grade: int) -> None:
    start_second_lab(term, "moodle")
    term.extend("alee", "storage", 4 * DAY, forget=True)
    term.upload("alee", "storage", hours)
    for time in (50, 100):
        term.collect("storage", time)
        assert term.regrade("storage") == {"bkim": 100}
    assert recover(term, "storage") == {"alee": grade, "bkim": 100}


@pytest.mark.parametrize("platform", ["blackboard", "canvas", "moodle"])
def test_last_weeks_download(term: Instructor, platform: str) -> None:
    term.use(platform)
    term.upload("alee", "lock-first", -1)
    term.upload("bkim", "lock-first", -1)
    finish(term, "lock-first")
    term.upload("alee", "lock", 1)
    term.wait("lock", 2)
    term.import_other("lock", "lock-first")
    assert term.regrade("lock") == {}
    assert recover(term, "lock") == {"alee": 90, "bkim": 0}


def test_push_after_the_deadline_is_not_on_time(term: Instructor) -> None:
    term.use("git")
    term.upload("alee", "lock", -30, STUB)
    term.upload("alee", "lock", 30)
    term.collect("lock", 1)
    term.collect("lock", 72)
    assert term.regrade("lock") == {}
    assert recover(term, "lock") == {"alee": 80}


def test_new_code_is_held_until_it_is_graded(term: Instructor) -> None:
    for absent in "bkim", "cdiaz":  # if their zeros became final, `marks` would stop for that
        term.extend(absent, "lock", DAY)
    term.upload("alee", "lock", -30, version=1)
    term.upload("alee", "lock", -1)
    term.collect("lock", -20)
    term.regrade("lock", expect=["alee"])
    term.collect("lock", 1)
    assert term.marks("lock") == {}
    assert term.regrade("lock") == {"alee": 100}


@pytest.mark.parametrize(
    ("key", "value"), [("left_out", ["test_pace"]), ("weights.test_pace", 50), ("seeds", 2)]
)
def test_points_change_after_grading(term: Instructor, key: str, value: object) -> None:
    term.upload("alee", "lock", -1, version=1)
    finish(term, "lock")
    term.edit("lock", key, value)
    term.marks("lock")
    term.regrade("lock", expect=["alee"])


def test_import_uses_the_course_timezone(term: Instructor) -> None:
    term.edit(COURSE, "timezone", "Europe/Berlin")
    term.upload("alee", "lock", -0.5)
    term.upload("bkim", "lock", 0.5)
    assert finish(term, "lock") == {"alee": 100, "bkim": 90}


def test_upload_for_another_lab_does_not_count(term: Instructor) -> None:
    term.upload("alee", "storage", -1, with_other_lab=True)
    term.upload("bkim", "lock", -1)
    term.collect("storage", 1)
    assert finish(term, "lock") == {"alee": 0, "bkim": 100}


def test_separate_batch_shares_the_grace_hours(term: Instructor) -> None:
    term.edit(COURSE, "grace_hours_per_term", 72)
    term.upload("alee", "lock-first", 72)
    finish(term, "lock-first")
    term.upload("alee", "lock", 72)
    term.collect("lock", 73, batch="late")
    assert term.marks("lock") == {"alee": 70}


def test_resubmission_uses_the_grace_hours_of_a_later_lab(term: Instructor) -> None:
    term.edit(COURSE, "grace_hours_per_term", 72)
    term.upload("alee", "lock-first", -1, version=1)
    term.upload("alee", "lock-first", 48)
    term.upload("alee", "lock", 48)
    term.collect("lock-first", 1)
    assert finish(term, "lock") == {"alee": 100}
    finish(term, "lock-first")
    term.marks("lock")
    assert term.regrade("lock") == {"alee": 90}


@pytest.mark.parametrize(
    ("platform", "batch", "zone"),
    [
        ("canvas", "submitted", "UTC"),
        ("blackboard", "late", "UTC"),
        ("blackboard", "submitted", "Europe/Berlin"),
    ],
)
def test_submitted_at_stays_tied_to_the_old_code(
    term: Instructor, platform: str, batch: str, zone: str
) -> None:
    term.use(platform)
    term.upload("alee", "lock", 1, version=1)
    term.upload("alee", "lock", 72)
    term.collect("lock", 2)
    term.enter_time("alee", "lock", 1)
    term.regrade("lock", expect=["alee"])
    term.collect("lock", 73, batch=batch)
    term.edit(COURSE, "timezone", zone)
    assert term.regrade("lock") == {}
    assert recover(term, "lock") == {"alee": 70}


def test_milestone_inherits_the_late_penalty(term: Instructor) -> None:
    term.edit(COURSE, "late_penalty", None)
    term.edit("lock", "late_penalty", "50%")
    term.upload("alee", "lock-first", 72)
    term.upload("bkim", "lock-first", -1)
    grades = finish(term, "lock-first")
    assert grades["alee"] == grades["bkim"] / 2


@pytest.mark.parametrize(("zone", "grades"), [("EST", {"alee": 70}), ("IST", {}), ("or so", {})])
def test_timestamp_is_read_or_holds_the_grade(
    term: Instructor, zone: str, grades: dict[str, float]
) -> None:
    term.use("exchange")
    term.upload("alee", "lock", 50)
    term.wait("lock", 51)
    term.stamp("alee", "lock", zone)
    assert term.regrade("lock") == grades


def test_late_flag_survives_deleting_the_results(term: Instructor) -> None:
    term.use("canvas")
    term.upload("alee", "lock", 72)
    term.upload("bkim", "lock", -1)
    term.collect("lock", 73)
    term.delete_results()
    assert term.regrade("lock") == {"bkim": 100}


@pytest.mark.parametrize("platform", ["blackboard", "canvas", "moodle"])
@pytest.mark.parametrize("version", [0, None], ids=["identical", "note"])
def test_late_uploads_without_new_code_are_free(
    term: Instructor, platform: str, version: int | None
) -> None:
    term.use(platform)
    term.upload("alee", "lock", -1)
    for hours in (24, 48):
        term.collect("lock", hours - 1)
        term.upload("alee", "lock", hours, version)
    assert finish(term, "lock") == {"alee": 100}


def test_new_secret_keeps_existing_verdicts(term: Instructor) -> None:
    term.upload("alee", "lock", -30, version=1)
    term.upload("bkim", "lock", -1, version=1)
    term.collect("lock", -20)
    before = term.regrade("lock")
    term.edit(COURSE, "secret_file", "winter")
    after = finish(term, "lock")
    assert before["alee"] == after["alee"] != after["bkim"]


def test_first_secret_replaces_predictable_verdicts(term: Instructor) -> None:
    term.edit(COURSE, "secret_file", None)
    term.upload("alee", "lock", -1, version=1)
    before = finish(term, "lock")
    term.edit(COURSE, "secret_file", "winter")
    assert term.regrade("lock", expect=["alee"]) != before


def test_late_note_does_not_date_code_from_an_earlier_download(term: Instructor) -> None:
    term.use("moodle")
    term.upload("alee", "lock", -0.5)
    term.upload("alee", "lock", 60, None)
    term.download("lock")
    term.collect("lock", 5, roster=-2)
    assert recover(term, "lock") == {"alee": 100}


def test_old_download_reveals_that_code_was_changed_back(term: Instructor) -> None:
    term.use("canvas")
    for hours, version in [(-30, 0), (3, 2), (60, 0)]:
        term.upload("alee", "lock", hours, version)
        term.wait("lock", hours + 1)
        term.download("lock")
    for index in (-3, -1, -2):
        term.import_("lock", index)
    term.regrade("lock")
    assert recover(term, "lock") == {"alee": 70}


def test_separate_batch_that_was_copied_by_hand_proves_no_zero(term: Instructor) -> None:
    start_second_lab(term, "exchange")
    term.upload("alee", "storage", -1)
    term.upload("cdiaz", "storage", 50)
    term.collect("storage", -20)
    term.collect("storage", 92, only=["cdiaz"], batch="late")
    assert term.regrade("storage") == {"bkim": 100, "cdiaz": 70}
