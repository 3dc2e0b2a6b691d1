"""The values in each field that we read from Gradescope's export and its scores file.

Gradescope's source is closed, and we know of no specification for either file. These values are from
other projects' importers, so the lists may be incomplete, and any other status is a doubt.

    :submitters, :name           `GradescopeParser` in otter/metadata.py
                                 (ucbds-infra/otter-grader at 00c54410)
    Name, SID, Email, Lateness   `read` in gradelib/io/gradescope.py (eldridgejm/gradelib at ebbb3b35),
                                 which reads the scores of a whole course

Unsourced: Status, Submission Time, :sid, :email, :created_at and :history follow samples that we
cannot cite.
"""

from __future__ import annotations

from datetime import datetime
from pathlib import Path

import pytest

from autograder.base.catalog import LABS
from autograder.course.lms.roster import people_in
from autograder.course.lms.statuses import status_of
from autograder.course.submissions.receipts import UnknownTime, read_arrival
from autograder.course.submissions.status import Status
from tests.course.lms.imports import imported, run_import

HEADER = (
    "Name,SID,Email,Total Score,Max Points,Status,Submission ID,Submission Time,Lateness (H:M:S)"
)
TIME, ISO = "2026-11-09 07:22:13 -0500", "2026-11-09 07:22:13-0500"
ROSTER = "Name,Email\nAnna Lee,alee@uni.example\nBo Kim,bkim@uni.example\n"
ANNA = "  :submitters:\n  - :name: Anna Lee\n    :sid: '042'\n    :email: alee@uni.example\n"
BO = "  - :sid: 43\n    :email: bkim@uni.example\n    :name: Bo Kim\n"
CREATED = "  :created_at: 2026-11-09 12:22:13.861687000 Z\n"
HISTORY = "  :history:\n  - :id: 1\n    :created_at: 2026-11-01 10:00:00.000000000 Z\n"
OUTPUT = "  :results:\n    output: |-\n      :email: bkim@uni.example\n"


@pytest.mark.parametrize(
    ("cells", "expected"),
    [
        (f"Graded,5,{TIME},00:00:00", Status("Graded", True, "", ISO, delay=(0, 0))),
        (f"Ungraded,5,{TIME},100:01:02", Status("Ungraded", True, "", ISO, delay=(360062, 360062))),
        ("Missing", Status("Missing", False)),
        ("Missing,,,", Status("Missing", False)),
        ("Excused,,,", Status("Excused", None, "Gradescope's status 'Excused' is unknown")),
        ("Graded,5,,1.5", Status("Graded", True, "Gradescope's lateness '1.5' is unreadable")),
    ],
)
def test_the_scores_file(cells: str, expected: Status) -> None:
    rows = [HEADER.split(","), f"Anna Lee,,alee@uni.example,,10.0,{cells}".split(",")]
    assert status_of(people_in(rows)[1]) == expected


def arrival(metadata: str) -> object:
    files = {"submission_metadata.yml": f"---\nsubmission_5:\n{metadata}"}
    run_import(files | {"submission_5/lock.py": "a = 1"}, ROSTER)
    return read_arrival(Path("submitted/alee/lock"), LABS["lock"], None, None)


METADATA = {
    "usual": ANNA + CREATED + "  :score: 2.0\n" + HISTORY + "...\n",
    "other order": HISTORY + CREATED + ANNA,
    "team": ANNA + BO + CREATED,
    "offset": f"{ANNA}  :created_at: 2026-11-09 04:22:13.000000000 -08:00\n",
    "keys in a test's output": ANNA + CREATED + OUTPUT,
}


@pytest.mark.parametrize("metadata", METADATA.values(), ids=METADATA)
def test_the_metadata(metadata: str) -> None:
    assert arrival(metadata) == datetime.fromisoformat(ISO)
    assert sorted(imported()) == ["alee/lock.py", *["bkim/lock.py"] * (BO in metadata)]


@pytest.mark.parametrize("rest", [HISTORY, "  :created_at: *1\n", "  :created_at:\n"])
def test_a_missing_or_unreadable_time_is_unknown(rest: str) -> None:
    assert isinstance(arrival(ANNA + rest), UnknownTime)
