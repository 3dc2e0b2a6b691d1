"""The record of earlier imports, which outlives `import.csv` and moves with the course."""

import os
import shutil
from pathlib import Path

import pytest

from autograder.course.lms.report import files_without_owner, late_students, latest_uploads
from tests.course.lms.imports import imported, run_import

ROSTER = 'Student,ID,SIS Login ID,Section\n"Lee, Ann",101,ann,A\n"Kim, Ben",102,ben,A\n'
ANN, STRANGER = {"leeann_LATE_101_9001_lock.py": "a = 1"}, {"who_109_9009_lock.py": "b = 1"}
COPY = Path("results/lock/import.csv")


@pytest.mark.parametrize("mishap", ["deleted", "edited", "released and saved by Excel"])
def test_a_moved_course_remembers_its_imports(mishap, tmp_path_factory, monkeypatch):
    run_import(ANN | STRANGER, ROSTER, "--into", str(Path("submitted").absolute()))
    monkeypatch.chdir(shutil.copytree(".", tmp_path_factory.mktemp("moved") / "course"))
    if mishap == "deleted":
        shutil.rmtree("results")
    elif mishap == "edited":
        COPY.write_bytes(COPY.read_bytes().replace(b'"9001"', b"9.00E+03"))
    else:
        shutil.rmtree(".submitted.imports")
        COPY.write_text(COPY.read_text("utf-8-sig").replace('","', '";"'), "cp1252")
    assert files_without_owner(COPY) == [*STRANGER]
    assert late_students(COPY) == ["ann"]
    assert latest_uploads(COPY)["ann"].file_id == 9001
    Path("whose.csv").write_text("file,lab,student\nleeann_101,lock,ben\n")
    run_import(ANN, ROSTER)
    assert imported() == {"ben/lock.py": "a = 1"}


def test_another_batch_answers_a_question_and_keeps_the_uploads():
    run_import(ANN | STRANGER, ROSTER)
    Path("whose.csv").write_text("file,lab,student\nwho_109,lock,ben\n")
    run_import(STRANGER, ROSTER, "--into", "late")
    shutil.rmtree("results")
    assert files_without_owner(COPY) == []
    assert latest_uploads(COPY).keys() == {"ann", "ben"}


def test_a_damaged_record_stops_the_import():
    run_import(ANN, ROSTER)
    record = Path(".submitted.imports/lock.csv")
    record.write_bytes(record.read_bytes()[:-20])
    assert "lock.csv is damaged" in run_import(ANN, ROSTER).output


def test_the_batchs_parent_need_not_be_writable(monkeypatch):
    Path("shared/batch").mkdir(parents=True)
    monkeypatch.setattr(os, "access", lambda path, mode: Path(path).name != "shared")
    run_import(ANN, ROSTER, "--into", "shared/batch")
    shutil.rmtree("results")
    assert latest_uploads(COPY).keys() == {"ann"}
    assert not Path("shared/.batch.imports").exists()
