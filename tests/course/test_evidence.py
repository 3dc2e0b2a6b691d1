"""Missing evidence holds a grade, sufficient evidence does not, and each hold can be cleared.

The lab is due on 9 November. A `day` is noon on that day of the month.
"""

from __future__ import annotations

import csv
import os
import shutil
from datetime import UTC, datetime
from pathlib import Path
from zipfile import ZipFile, ZipInfo

import pytest
from click.testing import CliRunner, Result

from autograder.__main__ import autograder
from autograder.cli import grade_class
from autograder.course.files import hash_files
from autograder.course.lms.submission_writer import Writer
from autograder.verdict import Verdict
from tests.course.classes import result
from tests.course.term import write

GOOD, FLAWED, STUB = "good = 1", "flawed = 1", "stub = 1"
HELD, EXTENDED = "held", 'extensions.alee = "3 days"'
CANVAS = "Student,ID,SIS Login ID,Section,Lock (9)\nPoints Possible,,,,100\n"
CANVAS += "Anna Lee,101,alee,A,\nBo Kim,102,bkim,A,\nCy Diaz,103,cdiaz,A,\n"
ALEE, LATE = "leeanna_101_1_lock.py", "leeanna_LATE_101_7_lock.py"
BKIM, CDIAZ = {"kimbo_102_2_lock.py": GOOD}, {"diazcy_103_3_lock.py": GOOD}
SUBMITTED = "Submitted for grading"
UNTIL_12TH = " - Extension granted until: Thursday, 12 November 2020, 11:59 PM"


@pytest.fixture(autouse=True)
def course(tmp_path, monkeypatch):
    def grade(submission, *_):
        failures = {b"good": 0, b"flaw": 1}.get(submission.files.get("lock/lock.py", b"")[:4], 99)
        return result(*[Verdict.FAIL] * failures, hand_in=hash_files(submission.files))

    write(tmp_path / "course", {"roster.csv": CANVAS, "submitted/alee/kv/server.py": ""})
    monkeypatch.chdir(tmp_path / "course")
    monkeypatch.setattr(grade_class, "grade_files", grade)
    configure()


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


@pytest.mark.parametrize("form", [zipped, unpacked])
@pytest.mark.parametrize("own", [{}, {ALEE: STUB}], ids=["absent", "stub"])
def test_a_zero_needs_a_download_after_the_extension(form, own):
    configure(EXTENDED)
    for day, cell in (12, HELD), (13, "0"):
        collect(form(BKIM | own, day))
        assert grade() == cell
    assert "Zeros (1):\n  Anna Lee" in marks().output


@pytest.mark.parametrize("later", [BKIM, {"cdiaz/lock.py": GOOD}], ids=["partial", "emailed"])
def test_only_a_complete_download_proves_a_zero(later):
    configure(EXTENDED)
    collect(zipped(BKIM | CDIAZ, 10))
    collect(zipped(later, 14))
    assert (grade(), confirmed()) == (HELD, "0")


def test_a_student_who_has_left_does_not_make_a_download_partial():
    collect(zipped(BKIM | CDIAZ, 9))
    Path("roster.csv").write_text(CANVAS.partition("Cy")[0])
    collect(zipped(BKIM, 10))
    assert grade() == "0"


def test_a_missing_section_gets_no_zeros():
    Path("roster.csv").write_text(CANVAS.replace("bkim,A", "bkim,B"))
    collect(zipped(BKIM, 10))
    assert (grade(), confirmed()) == (HELD, "0")


def test_a_copy_of_canvass_zip_is_no_newer_than_its_entries():
    configure(EXTENDED)
    collect(date(zipped(BKIM, 10), 20))
    assert grade() == HELD


@pytest.mark.parametrize("is_imported", [True, False])
def test_copying_the_course_proves_nothing(is_imported, monkeypatch):
    configure(EXTENDED)
    if is_imported:
        collect(clones(FLAWED, 10))
    else:
        write(Path("submitted/bkim/lock"), {"lock.py": GOOD})
        date("submitted", 10)
    assert grade() == HELD
    monkeypatch.chdir(shutil.copytree(".", "../copy", copy_function=shutil.copy))
    if is_imported:
        assert collect("10") == collect("10") == 0
    assert grade() == HELD


def test_unfinished_code_waits_for_the_extension():
    configure(EXTENDED)
    collect(clones(FLAWED, 10))
    assert grade() == HELD
    collect(clones(GOOD, 13))
    assert grade() == "100"


def test_a_push_after_the_deadline_is_not_assumed_to_be_on_time():
    collect(clones(STUB, 10))
    collect(clones(GOOD, 13))
    assert grade() == HELD
    configure('submitted_at.alee = "2020-11-11 12:00"')
    assert grade() == "80"


def test_an_older_clone_does_not_replace_a_newer_one_unnoticed():
    assert (collect(clones(GOOD, 10)), collect(clones(FLAWED, 8)), grade()) == (0, 3, HELD)


@pytest.mark.parametrize(
    ("settings", "day", "cell"),
    [
        ({}, 10, "90"),
        ({}, 11, HELD),
        ({"lab": EXTENDED}, 11, "100"),
        ({"lab": EXTENDED}, 13, HELD),
        ({"penalty": "50%"}, 20, "50"),
        ({"lab": "submitted_at.alee = 2020-03-11"}, 11, HELD),
        ({"lab": "submitted_at.alee = 2020-12-10"}, 11, HELD),
    ],
)
def test_a_late_flag_means_between_the_due_date_and_the_download(settings, day, cell):
    configure(**settings)
    collect(zipped({LATE: GOOD}, day))
    assert grade() == cell


@pytest.mark.parametrize(("day", "cell"), [(3, "100"), (5, HELD)])
def test_unknown_grace_hours_matter_only_if_they_could_run_out(day, cell):
    configure(top='timezone = "UTC"\ngrace_hours_per_term = 48')
    collect(zipped({"leeanna_LATE_101_1_lock.py": FLAWED}, day), "lock-first")
    collect(zipped({LATE: GOOD}, 10))
    assert grade() == cell


@pytest.mark.parametrize(("time", "cell"), [("08-12", "100"), ("09-22", HELD)])
def test_a_missing_zone_matters_only_near_the_deadline(time, cell):
    configure(top="")
    collect(zipped({f"Lock_alee_attempt_2020-11-{time}-00-00_lock.py": GOOD}, 11))
    assert grade() == cell


@pytest.mark.parametrize(
    ("status", "day", "downloaded", "cell"),
    [
        (SUBMITTED + UNTIL_12TH, 12, 14, "100"),
        (f"{SUBMITTED} - 11 hours 1 min late{UNTIL_12TH}", 13, 14, "90"),
        (f"{SUBMITTED} - 11 hours 1 min late", 13, 14, "90"),
        ("No submission" + UNTIL_12TH, None, 10, HELD),
    ],
)
def test_a_later_deadline_in_moodle_holds_the_grade_until_it_is_entered(
    status, day, downloaded, cell
):
    worksheet(status, day)
    assert (collect(moodle(day and GOOD, downloaded)), grade()) == (3, HELD)
    configure(EXTENDED)
    assert grade() == cell


def test_an_unused_extension_in_moodle_holds_nothing():
    worksheet(SUBMITTED + UNTIL_12TH, 9)
    assert (collect(moodle(GOOD, 10)), grade()) == (0, "100")


@pytest.mark.parametrize("has_directory", [True, False])
def test_a_submission_that_only_the_worksheet_shows_is_remembered(has_directory):
    if not has_directory:
        shutil.rmtree("submitted")
    worksheet(SUBMITTED, 9)
    assert collect(moodle(None, 10)) == 3
    shutil.rmtree("results")
    Path("roster.csv").write_text(CANVAS)
    assert grade() == HELD
    worksheet(SUBMITTED, 9)
    assert (collect(moodle(GOOD, 11)), grade()) == (0, "100")


@pytest.mark.parametrize("is_imported", [True, False])
def test_a_worksheet_with_a_newer_upload_holds_the_old_codes_grade(is_imported):
    worksheet(SUBMITTED, 9)
    collect(moodle(FLAWED, 10))
    worksheet(f"{SUBMITTED} - 1 day 11 hours late", 11)
    if is_imported:
        assert collect("10.zip") == 3
    assert grade() == HELD
    assert (collect(moodle(GOOD, 12)), grade()) == (0, "80")


@pytest.mark.parametrize(
    ("status", "day", "cell"),
    [(SUBMITTED, 9, "100"), (f"{SUBMITTED} - 1 day 11 hours late", 11, HELD)],
)
def test_an_old_worksheet_does_not_date_a_new_download(status, day, cell):
    worksheet(SUBMITTED, 9)
    date("roster.csv", 10)
    collect(moodle(GOOD, 12))
    assert grade() == HELD
    worksheet(status, day)
    collect("12.zip")
    assert grade() == cell


def test_a_dismissed_doubt_returns_only_with_other_code():
    worksheet("Draft (not submitted)", 8)
    assert (collect(moodle(GOOD, 10)), grade(), confirmed()) == (3, HELD, "100")
    assert collect("10.zip") == 0
    worksheet("Draft (not submitted)", 9)
    assert (collect(moodle(FLAWED, 11)), grade()) == (3, HELD)


def test_an_older_download_does_not_repair_a_damaged_one():
    damaged = Path(zipped({LATE: GOOD}, 12))
    damaged.write_bytes(damaged.read_bytes().replace(b"good", b"goof"))
    assert (collect(date(damaged, 12)), grade()) == (2, HELD)
    assert (collect(zipped({ALEE: FLAWED}, 10)), grade()) == (3, HELD)
    configure(EXTENDED)
    assert (collect(zipped({LATE: GOOD}, 12)), grade()) == (0, "100")


def test_another_assignments_download_is_recognized():
    collect(zipped({ALEE: GOOD}, 3), "lock-first")
    assert (collect("3.zip"), grade()) == (3, HELD)
    assert (collect(zipped({LATE: f"{GOOD}0"}, 10)), grade()) == (0, "90")


def test_an_unassigned_file_holds_zeros_after_the_results_are_deleted():
    assert collect(zipped(BKIM | {"nobody_999_5_lock.py": GOOD}, 10)) == 3
    shutil.rmtree("results")
    assert (grade(), confirmed()) == (HELD, "0")
    collect(zipped({"other_998_6_lock.py": GOOD}, 11))
    assert grade() == HELD


def test_an_interrupted_import_holds_the_students_that_it_did_not_reach(monkeypatch):
    def interrupt(*_):
        raise KeyboardInterrupt

    collect(zipped({ALEE: FLAWED}, 10))
    with monkeypatch.context() as patch:
        patch.setattr(Writer, "write", interrupt)
        collect(zipped({LATE: GOOD}, 10))
    assert (grade(), collect("10.zip"), grade()) == (HELD, 0, "90")


def test_lost_files_do_not_become_a_zero():
    collect(zipped(BKIM | {ALEE: GOOD}, 10))
    shutil.rmtree("submitted/alee/lock")
    assert grade() == HELD


@pytest.mark.parametrize(("status", "cell"), [(SUBMITTED, HELD), ("No submission", "0")])
def test_the_findings_survive_a_copy_without_the_log(status, cell):
    worksheet(status)
    collect(moodle(None, 10))
    shutil.rmtree(".submitted.imports")
    Path("roster.csv").write_text(CANVAS)
    assert grade() == cell


def test_an_archived_batch_keeps_its_penalty_without_the_ledger():
    write(Path("late/alee/lock"), {"lock.py": GOOD, "timestamp.txt": "2020-11-11 12:00 UTC"})
    run("grade-class late --lab lock")
    shutil.rmtree("late")
    Path("results/lock/policy.json").unlink()
    assert grade() == "80"
    shutil.rmtree("results")
    assert grade() == HELD


@pytest.mark.parametrize(("name", "code"), [("cdiaz", 0), ("cdias", 3)])
def test_an_enrolled_student_may_have_an_unused_extension(name, code):
    configure(f'extensions.{name} = "1 day"')
    collect(zipped({ALEE: GOOD}, 12))
    assert marks().exit_code == code


def test_an_older_copy_does_not_replace_an_archived_one():
    collect(zipped({attempt(9): STUB}, 10))
    collect(zipped({attempt(11): GOOD}, 12) + " --into late")
    assert grade() == "80"
    shutil.rmtree("late")
    assert (grade(), grade(), confirmed()) == (HELD, HELD, "0")


@pytest.mark.parametrize("setting", ["T11:59:00Z", "T23:59:00Z\nsubmitted_at.alee = 2020-11-11"])
def test_a_setting_that_makes_a_timely_upload_late_is_a_doubt(setting):
    Path("course.toml").write_text(
        Path("course.toml").read_text().replace("9T23:59:00Z", f"9{setting}")
    )
    collect(zipped({"Lock_alee_attempt_2020-11-09-23-00-00_lock.py": GOOD}, 14))
    assert grade() == HELD


def attempt(day, file="lock.py", student="alee"):
    return f"Lock_{student}_attempt_2020-11-{day:02}-11-00-00_{file}"


def test_a_newer_download_with_an_older_upload_is_a_doubt():
    collect(zipped({attempt(9): FLAWED}, 10))
    assert collect(zipped({attempt(8): GOOD}, 8)) == 0
    assert (collect(zipped({attempt(8): GOOD}, 12)), grade()) == (3, HELD)


def test_a_late_file_that_nothing_imports_is_not_penalized_unnoticed():
    collect(zipped({attempt(9): GOOD, attempt(12, "scratch.py"): "x = 1"}, 13))
    assert grade() == HELD
    configure("submitted_at.alee = 2020-11-09")
    assert grade() == "100"


@pytest.mark.parametrize(("code", "cell"), [(FLAWED, HELD), (GOOD, "100")])
@pytest.mark.parametrize("name", ["lock_v2.py", "lock (conflicted copy).py", "new/lock.py", None])
def test_an_ungraded_version_matters_if_points_were_lost(code, cell, name):
    other = "class Lock: version = 2"
    files = {"alee/lock.py": f"{code}\nclass Lock: pass"}
    collect(zipped(files | {f"alee/{name}": other} if name else files, 10))
    write(Path("submitted/alee"), {} if name else {"lock-late/lock.py": other})
    assert grade() == cell


def test_a_link_may_replace_the_code():
    collect(zipped({ALEE: FLAWED}, 8))
    assert (collect(zipped({"leeanna_101_link.html": "<a>"}, 10)), grade()) == (3, HELD)


@pytest.mark.parametrize(("day", "cell"), [(3, "0"), (9, HELD)])
def test_work_may_have_gone_to_the_milestone(day, cell):
    collect(zipped({attempt(day): GOOD}, 10), "lock-first")
    collect(zipped({attempt(9, student="bkim"): GOOD}, 10))
    assert grade() == cell


def test_work_that_is_added_after_the_download_needs_a_time():
    collect(zipped(BKIM, 10))
    write(Path("submitted/alee/lock"), {"lock.py": GOOD})
    assert grade() == HELD


@pytest.mark.parametrize(
    ("fetched", "mark", "code"), [("aaaa", "", 0), ("bbbb", "", 3), ("aaaa", "not-for-merge", 3)]
)
def test_a_failed_pull_is_a_doubt(fetched, mark, code):
    refs = {"HEAD": "ref: refs/heads/main\n", "refs/heads/main": "aaaa\n"}
    refs["packed-refs"] = f"{fetched} refs/remotes/origin/main\n"
    refs["FETCH_HEAD"] = f"{fetched}\t{mark}\tbranch 'main' of origin\n"
    write(Path(clones(FLAWED, 10), "alee/.git"), refs)
    assert collect("10") == code


def test_grades_do_not_go_into_another_assignments_worksheet():
    worksheet(SUBMITTED, 9)
    collect(moodle(GOOD, 10))
    Path("roster.csv").write_text(Path("roster.csv").read_text().replace("ant ", "ant 7"))
    assert grade() == HELD


def test_a_due_date_that_nobody_has_met_is_a_doubt():
    Path("roster.csv").write_text(CANVAS + "Di Wu,104,dwu,A,")
    files = {attempt(16, student=name): GOOD for name in ("alee", "bkim", "cdiaz", "dwu")}
    assert (collect(zipped(files, 17)), grade()) == (3, HELD)


@pytest.mark.parametrize("is_known", [True, False])
def test_an_upload_does_not_replace_emailed_code_unnoticed(is_known):
    if is_known:
        collect(zipped({ALEE: FLAWED}, 8))
    collect(unpacked({"alee/lock.py": GOOD}, 9))
    assert (collect(zipped({ALEE: FLAWED}, 10)), collect("10.zip"), grade()) == (3, 3, HELD)


def test_a_submission_that_is_gone_by_the_due_date_is_a_doubt():
    collect(zipped({ALEE: GOOD}, 3))
    assert (collect(zipped(BKIM, 10)), grade()) == (3, HELD)


@pytest.mark.parametrize("name", ["onlinetext.html", "new/lock.py"])
def test_new_code_that_is_not_graded_is_a_doubt(name):
    files = {"alee/lock.py": f"{FLAWED}\nclass Lock: pass"}
    collect(zipped(files, 8))
    later = zipped(files | {f"alee/{name}": "class Lock: version = 2"}, 10)
    assert (collect(later), collect(later), grade()) == (3, 3, HELD)


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("[labs.lock]", "extensions.alee = 2020-11-12\n[labs.lock]"),
        ("[labs.lock]", "[labs.lock]\nextensions.alee = 2021-11-10"),
        ('first]\ntests = ["pace"]\ndue', 'other]\ntests = ["pace"]\n# due'),
    ],
    ids=["wrong assignment", "wrong year", "removed assignment"],
)
def test_an_implausible_allowance_holds_a_late_grade(old, new):
    configure(top='timezone = "UTC"\ngrace_hours_per_term = 12')
    collect(zipped({attempt(2): FLAWED}, 5), "lock-first")
    collect(zipped({attempt(11): GOOD}, 12))
    assert grade() == "90"
    Path("course.toml").write_text(Path("course.toml").read_text().replace(old, new))
    assert grade() == HELD


def test_an_empty_upload_is_no_evidence_for_a_zero():
    collect(zipped({attempt(8): GOOD, attempt(9): ""}, 10))
    assert (grade(), confirmed()) == (HELD, "0")


def test_files_that_change_owners_are_a_doubt():
    collect(zipped({"alee/lock.py": GOOD, "bkim/lock.py": FLAWED}, 8))
    assert (collect(zipped({"alee/lock.py": FLAWED, "bkim/lock.py": GOOD}, 10)), grade()) == (
        3,
        HELD,
    )


def test_a_misnamed_timestamp_is_not_an_absent_one():
    write(Path("submitted/alee/lock"), {"lock.py": GOOD, "timestamp.txt.txt": "2020-11-11"})
    assert grade() == HELD


def test_a_late_upload_reveals_a_forgotten_due_date():
    Path("course.toml").write_text(Path("course.toml").read_text().partition("[labs.lock]")[0])
    assert (collect(zipped({LATE: GOOD}, 10)), grade()) == (3, HELD)


def test_a_refused_download_holds_the_grades_of_the_older_one():
    collect(zipped(BKIM, 10))
    Path("12.zip").write_bytes(b"PK")
    assert (collect(date("12.zip", 12)), collect("10.zip"), grade()) == (2, 3, HELD)
    assert (collect(zipped(BKIM, 12)), grade()) == (0, "0")


def test_code_outside_the_students_directories_holds_a_zero():
    collect(zipped(BKIM, 10))
    write(Path("submitted"), {"from Anna.py": GOOD})
    assert grade() == HELD
    run("confirm-time bkim alee --lab lock")
    assert grade() == "0"


def test_a_second_extension_of_the_same_length_is_not_dropped():
    configure(top='exceptions = "e.csv"')
    Path("e.csv").write_text(
        "student,lab,extension,reason\nalee,lock,1 day,Flu\nalee,lock,1 day,Exam"
    )
    assert "do not add up" in marks().output


def test_a_note_does_not_change_which_version_is_graded():
    files = {attempt(9): GOOD, attempt(9, "lock (1).py"): FLAWED, attempt(11, "note.txt"): "Hello"}
    collect(zipped(files, 12))
    assert grade() == "100"


def test_a_change_after_the_deadline_outweighs_a_missing_late_flag():
    collect(zipped({ALEE: FLAWED}, 10))
    collect(zipped({"leeanna_101_7_lock.py": GOOD}, 12))
    assert grade() == HELD


def test_a_classmate_may_have_uploaded_the_work():
    assert (collect(zipped({"kimbo_102_2_alee_lock.py": GOOD}, 10)), grade()) == (3, HELD)


def test_a_failed_checkout_is_no_zero():
    Path(clones(GOOD, 10), "alee/lock.py").unlink()
    assert (collect("10"), grade()) == (0, "0")
    write(Path("10/alee/.git"), {"packed-refs": "aaaa refs/remotes/origin/main\n"})
    assert (collect("10"), grade()) == (3, HELD)


def test_a_copied_directory_does_not_bring_its_time_along():
    collect(zipped({attempt(2): GOOD}, 3), "lock-first")
    shutil.copytree("submitted/alee/lock-first", "submitted/alee/lock")
    assert grade() == HELD


def test_a_decimal_comma_does_not_become_a_note():
    configure('checkoff_weight = 20\ncheckoff_scores = "scores.csv"')
    Path("scores.csv").write_text("student,lab,score,notes\nalee,lock,87,5,\n")
    assert run("grade-class submitted --lab lock").exit_code == 2


def test_a_clone_of_a_classmates_repository_is_a_doubt():
    config = '[remote "origin"]\n\turl = ../class/bkim.git\n\tfetch = +refs/heads/*'
    write(Path(clones(GOOD, 10), "alee/.git"), {"config": config})
    assert (collect("10"), grade()) == (3, HELD)


def test_two_assignments_are_not_attempts_at_one():
    name = "101-{0} - Anna Lee - Nov {0}, 2020 430 PM/lock.py".format
    downloads = zipped({name(8): GOOD}, 10), zipped({name(9): FLAWED}, 11)
    assert (collect(" ".join(downloads)), grade()) == (3, HELD)
    shutil.rmtree("submitted/alee/lock")
    assert (collect("10.zip"), grade()) == (0, "100")


def test_a_late_flag_that_disappears_needs_an_extension():
    collect(zipped({LATE: GOOD}, 11))
    collect(zipped({LATE.replace("_LATE", ""): GOOD}, 12))
    assert grade() == HELD
    configure(EXTENDED)
    assert grade() == "100"


def test_a_late_push_in_another_batch_is_not_on_time():
    collect(clones(FLAWED, 10))
    collect(clones(GOOD, 12) + " --into late")
    shutil.rmtree("submitted/alee/lock")
    assert grade() == HELD
