"""The values that Canvas can write into each field that we read, according to instructure/canvas-lms.

    file names    `get_filename`, `add_upload_submission` and `add_text_or_url` in
                  lib/content_zipper.rb (at 05e9653c); only the latest attempt is included
    LATE          `late?` in app/models/submission.rb, as the zip is packed. It uses the student's
                  current due date (`recompute` in lib/submission_lifecycle_manager.rb), unless a
                  grader has excused the student or set a status.
    entry times   the time of packing: `add_attachment_to_zip` passes none, and the default of
                  `Entry#initialize` in rubyzip's lib/zip/entry.rb (2.3.2) is the current time
    gradebook     `csv_data` and `hidden_assignment_text` in lib/gradebook_exporter.rb (at 0140a2ef)

Unless there is a new upload, `submission_zip` in lib/api/v1/submission.rb reuses a zip for an hour,
or a day in newer versions. Flags and entry times can therefore be that much older than the download.

The gradebook's labels are never translated. The translations of `Section` that we accept for other
rosters are unsourced. The export has points for every type of grading except a GPA scale, so it does
not reveal a pass/fail or letter assignment.
"""

from __future__ import annotations

from itertools import product
from pathlib import Path

import pytest

from autograder.base.catalog import LABS
from autograder.course.lms.gradebook import FinalGrade, Plan, plan
from autograder.course.lms.roster import people_in
from autograder.course.lms.statuses import status_of
from autograder.course.spreadsheets.csv_table import Rows, TableError
from autograder.course.submissions.receipts import read_receipt
from autograder.course.submissions.status import Status
from tests.course.lms.imports import answer, imported, run_import

ROSTER = 'Student,ID,SIS Login ID\n"Lee, Anna",101,alee\n'


def book(cell: str = "", most: str = "20.00", posting: str = "", **columns: str) -> Rows:
    row = (columns or {"Student": "Lee, Anna"}) | {"ID": "101", "SIS Login ID": "alee"}
    row |= {"Section": "A and B"}
    blank = [""] * len(row)
    return [
        [*row, "Lock (9)", "Lock Current Score"],
        *([[*blank, posting, ""]] if posting else []),
        ["    Points Possible", *blank[1:], most, "(read only)"],
        [*row.values(), cell, ""],
    ]


def planned(rows: Rows) -> Plan:
    return plan(rows, [FinalGrade("alee", 75, 100)], LABS["lock"], "", None)


@pytest.mark.parametrize("ending", ["555_lock.py", "555_lock-1.py", "text.html", "link.html"])
@pytest.mark.parametrize(
    "prefix", ["leeanna_101", "leeanna_LATE_101", "anon_a1B2c", "LATE_anon_a1B2c"]
)
def test_every_form_of_get_filename(prefix: str, ending: str) -> None:
    files = {f"{prefix}_{ending}": "a = 1"}
    run_import(files, ROSTER)
    if "anon" in prefix:
        answer({"a1B2c": "alee"})
        run_import(files, ROSTER)
    assert list(imported().values()) == ["a = 1"]
    assert bool(read_receipt(Path("submitted/alee/lock"), LABS["lock"]).late) == ("LATE" in prefix)


def test_a_group_whose_name_ends_in_a_number_is_a_question() -> None:
    assert run_import({"team_1_101_555_lock.py": "a = 1"}, ROSTER).exit_code == 3
    assert not imported()


def test_every_layout_of_the_gradebook() -> None:
    names = {"Student": "Lee, Anna"}, {"LastName": "Lee", "FirstName": "Anna"}
    ids = {}, {"SIS User ID": "0042", "Integration ID": "x", "Root Account": "uni.example"}
    custom = {}, {"Notes": "Ill", "Status": "Enrolled"}
    for name, id, own, posting in product(names, ids, custom, ("", "Manual Posting")):
        rows = book(posting=posting, **name, **id, **own)
        (person,) = people_in(rows).values()
        assert (person.key, person.ids["number"], person.section) == ("alee", "101", "A and B")
        assert status_of(person) == Status()
        assert [change.new for change in planned(rows).changes] == ["15"]


def test_every_kind_of_cell() -> None:
    for cell in "EX", "N/A":
        assert planned(book(cell)).excused
    for cell in "", "15.00", "15,00":
        assert not planned(book(cell)).changes[0].replaces
    for cell in "0.00", "-1.00", "B+":
        assert planned(book(cell)).changes[0].replaces


def test_every_kind_of_maximum() -> None:
    for most, value in {"20.00": 20, "2,50": 2.5, "1000.00": 1000, "0.00": None, "": None}.items():
        assert planned(book(most=most)).column.maximum == value


def test_hidden_scores_do_not_mean_that_everyone_is_excused() -> None:
    with pytest.raises(TableError, match="anonymous"):
        planned(book("N/A", posting="Manual Posting (scores hidden from instructors)"))
