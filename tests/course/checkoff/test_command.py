"""Tests of `autograder checkoff`, for a class and for practice."""

from __future__ import annotations

import html
import json
import re
import shutil
import subprocess
import sys

import pytest
from click.testing import CliRunner

from autograder.base.catalog import GIVEN, LABS, REPOSITORY
from autograder.cli.checkoff import checkoff_command
from autograder.cluster.runner.secret import FILE_VARIABLE, VARIABLE
from autograder.course.checkoff import batch
from autograder.course.distribution.export import write_workspace
from autograder.course.settings.checkoff_scores import read_checkoff_scores
from autograder.course.submissions.students import collect_submission
from tests.course.classes import environment, submit

SOLUTIONS = REPOSITORY / "solutions"


@pytest.fixture(autouse=True)
def in_empty_directory(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def checkoff(arguments, secret="one", code=0):
    env = {VARIABLE: secret, FILE_VARIABLE: None}
    result = CliRunner().invoke(checkoff_command, arguments.split(), env=env)
    assert result.exit_code == code, (result.output, result.exception)
    return result.output


def questions(tmp_path, lab, student):
    record = tmp_path / "checkoff" / lab / "records" / f"{student}.json"
    return json.loads(record.read_text())["sheet"]["questions"]


def test_class_gets_sheets_whatever_was_submitted(tmp_path):
    submitted, escaped = tmp_path / "submitted", tmp_path / "escaped"
    shutil.copytree(SOLUTIONS / "quorum", submitted / "ada/quorum")
    replica = submitted / "ada/quorum/replica.py"
    text = replica.read_text().replace(".timestamp:\n", ".timestamp:  # <b>newer</b>\n")
    replica.write_text(
        f"# coding: latin-1\n{text}\nassert len('é') == 1\n"
        f"try:\n    open({str(escaped)!r}, 'w')\nexcept OSError:\n    pass\n",
        encoding="latin-1",
    )
    submit(submitted, "bo", "def broken(:\n", "quorum/clerk.py")
    submit(submitted, "cy", "raise ValueError\n", "quorum/clerk.py")
    (submitted / "=dee").mkdir()

    output = checkoff("submitted --lab quorum --jobs 2")
    assert "ada: 2 questions from the code, 2 from the question bank" in output
    assert re.search(r"bo: 0 questions.*quorum/clerk.py cannot be parsed", output)
    assert re.search(r"cy: 0 questions.*fails most of the tests", output)
    assert re.search(r"=dee: 0 questions.*none of the lab's files", output)
    assert not escaped.exists()
    folder = tmp_path / "checkoff/quorum"
    sheets, keys = (folder / "sheets.html").read_text(), (folder / "keys.html").read_text()
    assert sheets.count("<section>") == keys.count("<section>") == 16
    assert "&lt;b&gt;newer" in sheets
    for question in questions(tmp_path, "quorum", "ada"):
        assert question["answer"][:20] in html.unescape(re.sub("</?code>", "`", keys))
        assert question["answer"][:20] not in html.unescape(re.sub("</?code>", "`", sheets))
    assert "'=dee,quorum,\n" in (folder / "scores.csv").read_text()

    (folder / "records/bo.json").write_text("{")  # as if the run had been interrupted
    assert checkoff("submitted --lab quorum").count("unchanged") == 3
    assert (folder / "sheets.html").read_text() == sheets


def test_secret_and_student_choose_the_questions(tmp_path):
    for student in ("ada", "bo"):
        (tmp_path / "submitted" / student).mkdir(parents=True)

    def drawn(secret):
        checkoff("submitted --lab lock", secret)
        return [[q["topic"] for q in questions(tmp_path, "lock", name)] for name in ("ada", "bo")]

    first = drawn("one")
    assert first[0] != first[1]
    assert drawn("two") != first
    assert drawn("one") == first


def test_edited_scores_are_never_overwritten(tmp_path):
    scores = tmp_path / "checkoff/lock/scores.csv"
    for student in ("ada", "bo"):
        (tmp_path / "submitted" / student).mkdir(parents=True)
        checkoff("submitted --lab lock")
    assert scores.read_text() == "student,lab,score\nada,lock,\nbo,lock,\n"
    edited = scores.read_bytes().replace(b"ada,lock,", b"ada,lock,70")
    scores.write_bytes(edited)
    (tmp_path / "submitted" / "cy").mkdir(parents=True)
    assert "Add rows for:\n  cy\n" in checkoff("submitted --lab lock")
    assert scores.read_bytes() == edited
    assert read_checkoff_scores(scores, "lock") == {"ada": 70}


def test_blank_scores_with_quoted_names_get_new_rows(tmp_path):
    for student in ('Lee, "Ada"', "bo"):
        (tmp_path / "submitted" / student).mkdir(parents=True)
        assert "was edited" not in checkoff("submitted --lab lock")
    assert "\nbo,lock,\n" in (tmp_path / "checkoff/lock/scores.csv").read_text()


def test_error_in_collecting_one_submission_does_not_stop_the_class(tmp_path, monkeypatch):
    def collect(folder, lab):
        if folder.name == "ada":
            raise OSError("bad \udcff sector")
        return collect_submission(folder, lab)

    for student in ("ada", "bo"):
        (tmp_path / "submitted" / student).mkdir(parents=True)
    with monkeypatch.context() as patch:
        patch.setattr(batch, "collect_submission", collect)
        assert re.search("ada: .*Internal error.*sector", checkoff("submitted --lab lock", code=3))
    assert (tmp_path / "checkoff/lock/sheets.html").read_text().count("<section>") == 8
    assert checkoff("submitted --lab lock").count("unchanged") == 1


def test_milestone_uses_the_bank_at_the_time_limit_and_is_retried(tmp_path):
    shutil.copytree(SOLUTIONS / "raft", tmp_path / "submitted/ada/raft-elections")
    settings = 'time_limit = 0.01\n[labs.raft.milestones.elections]\ntests = ["elections"]\n'
    (tmp_path / "course.toml").write_text(settings)
    for _ in range(2):
        output = checkoff("submitted --lab raft-elections", code=3)
        assert "ada: 0 questions from the code, 2 from the question bank. The search took" in output
    assert {q["topic"] for q in questions(tmp_path, "raft-elections", "ada")} == {"Voting", "Terms"}


def test_practice_key_can_be_repeated_in_a_workspace(tmp_path, monkeypatch):
    write_workspace(work := tmp_path / "work", [LABS["quorum"]])
    for file in LABS["quorum"].files:
        shutil.copy(SOLUTIONS / file, work / "labs" / file)
    monkeypatch.chdir(work)
    checkoff("labs/quorum --seed 1")
    clerk = work / "labs/quorum/clerk.py"
    assert clerk.read_text() == (SOLUTIONS / "quorum/clerk.py").read_text()

    key = html.unescape((work / "checkoff/quorum/practice-key.html").read_text())
    section = key.partition(": Write-back</h2>")[2]
    [statement, observed, command] = (
        re.search(pattern, section)[1]
        for pattern in ("<mark>(.*?)</mark>", "Observed</dt><dd>(.{80})", "<code>(pytest .*?)<")
    )
    assert "is removed" in section.partition("</p>")[0]
    clerk.write_text(clerk.read_text().replace(statement, "pass"))
    done = subprocess.run(
        [sys.executable, "-m", *command.split(), "--minimize", "0"],
        env=environment(COLUMNS="2000"),
        capture_output=True,
        text=True,
    )
    assert done.returncode == 1
    assert observed in " ".join(done.stdout.split())


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ("--lab raft", "name the submissions directory"),
        ("submitted", "choose a lab with --lab"),
        ("submitted --lab paxos", "no lab or milestone 'paxos'"),
        ("submitted --lab lock --seed 1", "--seed is for practice"),
        ("submitted --lab lock --output submitted/out", "inside the submissions directory"),
        ("submitted --lab lock --sandbox none", "without a sandbox"),
        ("submitted/ada --lab raft", "has no files of lab raft"),
    ],
)
def test_bad_arguments_are_explained(tmp_path, arguments, message):
    submit(tmp_path / "submitted", "ada", (GIVEN / "lock/lock.py").read_text())
    assert message in checkoff(arguments, code=2)
    assert not (tmp_path / "checkoff").exists()
