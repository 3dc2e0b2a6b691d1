"""The downloads and commands of a small course.

The lab is due on 9 November. A `day` is noon on that day of the month.
"""

from __future__ import annotations

import csv
import os
import shutil
from datetime import UTC, datetime
from pathlib import Path
from zipfile import ZipFile, ZipInfo

from click.testing import CliRunner, Result

from autograder.__main__ import autograder
from tests.course.term import write

GOOD, FLAWED, STUB = "good = 1", "flawed = 1", "stub = 1"
HELD, EXTENDED = "held", 'extensions.alee = "3 days"'
CANVAS = "Student,ID,SIS Login ID,Section,Lock (9)\nPoints Possible,,,,100\n"
CANVAS += "Anna Lee,101,alee,A,\nBo Kim,102,bkim,A,\nCy Diaz,103,cdiaz,A,\n"
ALEE, LATE = "leeanna_101_1_lock.py", "leeanna_LATE_101_7_lock.py"
BKIM, CDIAZ = {"kimbo_102_2_lock.py": GOOD}, {"diazcy_103_3_lock.py": GOOD}
SUBMITTED = "Submitted for grading"
UNTIL_12TH = " - Extension granted until: Thursday, 12 November 2020, 11:59 PM"


def configure(lab="", top='timezone = "UTC"', penalty="10% per day"):
    Path("course.toml").write_text(
        f'sandbox = "none"\nunconfined = true\nassume_on_time = true\nlate_penalty = "{penalty}"\n'
        f'{top}\n[labs.lock.milestones.first]\ntests = ["pace"]\ndue = 2020-11-02T23:59:00Z\n'
        f"[labs.lock]\ndue = 2020-11-09T23:59:00Z\n{lab}"
    )


def run(command) -> Result:
    return CliRunner().invoke(autograder, command, catch_exceptions=False)


def date(name, day):
    for path in Path(name), *Path(name).rglob("*"):
        os.utime(path, (0, datetime(2020, 11, day, 12, tzinfo=UTC).timestamp()))
    return name


def zipped(files, day):
    with ZipFile(f"{day}.zip", "w") as archive:
        for path, text in files.items():
            archive.writestr(ZipInfo(path, (2020, 11, day, 12, 0, 0)), text)
    return date(f"{day}.zip", day)


def unpacked(files, day):
    write(Path(str(day)), files)
    return date(str(day), day)


def clones(code, day):
    files = {"alee/lock.py": code, "bkim/lock.py": GOOD}
    return unpacked(files | {f"{name}/.git/HEAD": "ref" for name in ("alee", "bkim")}, day)


def worksheet(status, day=None):
    Path("roster.csv").write_text(
        "Identifier,Full name,Username,Status,Grade,Maximum Grade,Last modified (submission)\n"
        f'Participant 1,Anna Lee,alee,"{status}",,100,{f"2020-11-{day:02} 11:00" if day else "-"}\n'
        f"Participant 2,Bo Kim,bkim,{SUBMITTED},,100,2020-11-08 11:00\n"
    )


def moodle(code, day):
    files = {"Anna Lee_1": code, "Bo Kim_2": GOOD}
    return zipped({f"{k}_assignsubmission_file/lock.py": v for k, v in files.items() if v}, day)


def collect(download, lab="lock"):
    return run(f"import {download} --lab {lab} --roster roster.csv").exit_code


def marks() -> Result:
    run("grade-class submitted --lab lock")
    shutil.copy("roster.csv", "book.csv")
    return run(
        "marks --lab lock --into book.csv --column "
        + Path("book.csv").read_text().split(",")[4][:5]
    )


def grade():
    """Grade the class, and return alee's cell, which is empty only if `marks` asks for attention."""
    done = marks()
    [cell] = [r[4] for r in csv.reader(Path("book.csv").read_text().splitlines()) if r[2] == "alee"]
    assert cell or done.exit_code == 3, done.output
    return cell or HELD


def confirmed():
    assert run("confirm-time alee --lab lock").exit_code == 0
    return grade()


def attempt(day, file="lock.py", student="alee"):
    return f"Lock_{student}_attempt_2020-11-{day:02}-11-00-00_{file}"
