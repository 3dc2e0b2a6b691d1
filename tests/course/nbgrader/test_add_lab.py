"""`autograder add-lab` can run again, and never overwrites an instructor's edits."""

import shutil
from pathlib import Path

import nbformat
import pytest
from click.testing import CliRunner

from autograder.__main__ import autograder
from autograder.course.distribution import export
from tests.course.clone import Clone
from tests.course.nbgrader.courses import append, contents, scores
from tests.course.nbgrader.test_generate_assignment import cell, region
from tests.helpers import write_root

CONFIG = Path("nbgrader_config.py")
EMPTY = nbformat.writes(nbformat.v4.new_notebook())


@pytest.fixture(autouse=True)
def in_a_course(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("JUPYTER_CONFIG_DIR", str(tmp_path / "home"))
    monkeypatch.setattr(export, "_check_stubs", lambda: None)  # slow, and tested elsewhere
    monkeypatch.setattr(
        "autograder.course.nbgrader.config.install", lambda: None
    )  # no patches here
    CONFIG.write_text('c.CourseDirectory.course_id = "cs451"\n')


def add(*names, code=0):
    done = CliRunner().invoke(autograder, ["add-lab", *names], catch_exceptions=False)
    assert done.exit_code == code, done.output
    return done.output


def test_running_it_again_changes_nothing(tmp_path):
    add("mapreduce", "lock")
    append(Path("source/lock/README.md"), "Due on Friday.")
    append(CONFIG, "c.Execute.timeout = 60")
    before = contents(tmp_path)
    assert add("mapreduce", "lock").splitlines()[:3] == [
        "source/mapreduce: up to date",
        "source/lock: kept 1 file",
        "  README.md has your edits.",
    ]
    assert contents(tmp_path) == before


def test_a_renamed_notebook_is_not_added_again():
    add("lock")
    Path("source/lock/lock.ipynb").rename("source/lock/lab3.ipynb")
    assert "up to date" in add("lock")


def test_an_upgrade_replaces_only_unedited_files(monkeypatch):
    add("lock")
    Path("source/lock/README.md").write_text("Mine.")
    released = export.exported_bytes
    monkeypatch.setattr(export, "exported_bytes", lambda path: released(path) + b"\n\n\n")
    assert "README.md.new" in add("lock")
    files = contents(Path("source/lock"))
    assert files["README.md"] == b"Mine."
    assert {name for name in files if files[name].endswith(b"\n\n\n")} == {
        "HINTS.md",
        "README.md.new",
        "lock.py",
        "lock.ipynb",
        "steps.json",
    }


@pytest.mark.parametrize(
    "text",
    [
        b"",
        b"\xef\xbb\xbfc = get_config()\r\nc.Execute.timeout = 9\r\n",
        b"#!/usr/bin/env python\n# coding: latin-1\nname = 'Jos\xe9'",
        b'# Ours.\n"""The\nsettings."""\nfrom __future__ import annotations',
    ],
)
def test_a_saved_configuration_keeps_its_lines_link_and_mode(text):
    target = Path("shared.py")
    target.write_bytes(text)
    target.chmod(0o660)
    CONFIG.unlink()
    CONFIG.symlink_to(target)
    add("lock")
    assert "set up" not in add("lock")  # so the file loads, and enables the labs
    written = target.read_bytes()
    assert all(line in written for line in text.removeprefix(b"\xef\xbb\xbf").splitlines())
    assert written.count(b"\r\n") in (0, written.count(b"\n"))
    assert CONFIG.is_symlink()
    assert target.stat().st_mode & 0o777 == 0o660


def test_the_course_may_be_named_in_the_users_configuration(tmp_path):
    CONFIG.unlink()
    assert "is not an nbgrader course" in add("lock", code=2)
    root = f"c.CourseDirectory.root = {str(tmp_path / 'cs451')!r}"
    write_root(tmp_path, {f"home/{CONFIG}": root, "cs451/source/ps1/a.ipynb": EMPTY})
    add("lock")
    assert Path("cs451/source/lock/lock.py").exists()
    assert "enable_labs()" in ("cs451" / CONFIG).read_text()


@pytest.mark.parametrize(
    ("files", "cause"),
    [
        ({"source/mapreduce/spark.ipynb": EMPTY}, "is your own assignment"),
        ({"source/mapreduce/draft.txt": "Spark"}, "is your own assignment"),
        ({"nbgrader_config.py": "\nc.x = typo"}, "NameError"),
        ({"course.toml": "title = 'Other tool'"}, "title: there is no such setting"),
    ],
)
def test_nothing_is_written_if_there_is_a_problem(files, cause, tmp_path):
    write_root(tmp_path, files)
    before = contents(tmp_path)
    assert cause in add("lock", "mapreduce", code=2)
    assert contents(tmp_path) == before


def test_an_own_assignment_may_have_a_labs_name(tmp_path):
    cells = [cell("solution", region("SOLUTION", "x = 1")), cell("test", "assert x == 1")]
    text = nbformat.writes(nbformat.v4.new_notebook(cells=list(map(nbformat.from_dict, cells))))
    write_root(tmp_path, {"source/raft/raft.ipynb": text, "submitted/ada/raft/raft.ipynb": text})
    write_root(tmp_path, {"submitted/ada/raft/raft.py": "x = 1"})
    add("lock")
    Clone(tmp_path).steps(["generate_assignment", "*"], ["autograde", "raft"])
    for archived in ("source/raft", "autograded"):
        shutil.rmtree(archived)
    Clone(tmp_path).steps(["export"])
    assert scores(Clone(tmp_path))["raft", "ada"] == "2.0"
    assert "class Lock" in Path("release/lock/lock.ipynb").read_text()
