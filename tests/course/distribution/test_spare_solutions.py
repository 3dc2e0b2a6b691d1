"""A solution that somebody left in a clone or a handout does not reach students."""

import json
import re
import shutil
import subprocess
from pathlib import Path

import pytest
from click.testing import CliRunner

from autograder.__main__ import autograder
from autograder.base.catalog import GIVEN, LABS, REPOSITORY
from autograder.course.distribution import export
from autograder.course.lab_files import files_with_work, has_work, is_public
from book.browser import pack
from tests.course.classes import SOLVED
from tests.course.clone import copy_project
from tests.course.distribution.test_export import run_in
from tests.course.nbgrader.courses import append, contents
from tests.helpers import write_root

ANSWER = re.sub(r".*SOLUTION.*\n", "", SOLVED) + "# the whole answer\n"
NOTEBOOK = (GIVEN / "lock/lock.ipynb").read_text("utf-8")
SOLVED_NOTEBOOK = NOTEBOOK.replace("raise NotImplementedError", "# the whole answer")
SPARE = {
    "labs/lock_answer.py": ANSWER,
    "labs/answers/lock.py": ANSWER,
    "labs/lock/lock_solution.py": ANSWER,
    "labs/lock/lock.py.bak": ANSWER,
    "labs/lock/old/lock.py": ANSWER,
    "labs/lock/notes.md": "# the whole answer",
    "labs/kv/simple.py": "# the whole answer",
    "labs/lock/lock-Copy1.ipynb": SOLVED_NOTEBOOK,
    "labs/lock/.ipynb_checkpoints/lock-checkpoint.ipynb": SOLVED_NOTEBOOK,
}
WORK = {"labs/lock/lock.py": ANSWER, "labs/lock/lock.ipynb": SOLVED_NOTEBOOK}


@pytest.fixture
def handout(tmp_path, monkeypatch):
    monkeypatch.setattr(export, "_check_stubs", lambda: None)  # slow, and tested elsewhere
    export.write_handout(tmp_path / "handout", [LABS["lock"]])
    return tmp_path / "handout"


def leaks(directory):
    return [name for name, data in contents(directory).items() if b"# the whole answer" in data]


def update(directory, *options, code=0):
    done = CliRunner().invoke(autograder, ["update", str(directory), *options])
    assert done.exit_code == code, done.output
    return done.output


@pytest.mark.skipif(
    not shutil.which("git") or not (REPOSITORY / ".git").exists(), reason="needs git"
)
def test_the_courses_own_files_are_declared_and_have_no_work():
    command = ["git", "ls-files", "labs"]
    listed = subprocess.run(command, cwd=REPOSITORY, capture_output=True, text=True, check=True)
    assert [name for name in listed.stdout.split() if not is_public(Path(name))] == []
    assert files_with_work(GIVEN) == []


@pytest.mark.parametrize(
    "change",
    [
        {"source": ANSWER},
        {"id": "a1b2c3", "source": "def acquire(): ..."},
        {"outputs": [{"output_type": "stream", "name": "stdout", "text": "a quoted line"}]},
    ],
)
def test_work_in_any_cell_counts(change):
    notebook = json.loads(NOTEBOOK)
    next(cell for cell in notebook["cells"] if cell["id"].startswith("code-")).update(change)
    assert has_work(LABS["lock"], "lock/lock.ipynb", json.dumps(notebook).encode())


def test_a_clone_exports_no_spare_file(tmp_path, monkeypatch):
    copy_project(tmp_path, "labs")
    write_root(tmp_path, SPARE)
    monkeypatch.setattr(export, "REPOSITORY", tmp_path)
    exported = {path.as_posix() for path in export.exported_files()}
    archived = {path.relative_to(tmp_path).as_posix() for path in pack.files(tmp_path)}
    assert "labs/lock/lock.py" in exported & archived
    assert (exported | archived).isdisjoint(SPARE)


def test_a_handout_exports_no_spare_file(handout):
    write_root(handout, SPARE | {"autograder/lock.py": ANSWER, "labs/node/lock.py": ANSWER})
    done = run_in(handout, "autograder", "handout", "../second", "--lab=lock")
    assert done.returncode == 0, done.stderr
    assert leaks(handout.parent / "second") == []


@pytest.mark.parametrize(
    ("command", "file"),
    [
        ("handout ../new --lab=lock", "labs/lock/lock.py"),
        ("start ../new --lab=lock", "labs/lock/lock.ipynb"),
        ("gradescope lock --out ../new", "labs/lock/lock.py"),
    ],
)
def test_a_solved_handout_exports_nothing(handout, command, file):
    write_root(handout, {file: WORK[file]})
    done = run_in(handout, "autograder", *command.split())
    assert (done.returncode, f"{file} has been edited" in done.stderr) == (2, True), done.stderr
    assert not (handout.parent / "new").exists()


def test_a_handout_with_a_solution_is_not_prepared_for_publishing(handout):
    outside = {"lock.zip": "PK", "mine/lock.py": ANSWER, ".hidden/lock.py": ANSWER}
    private = WORK | SPARE | outside | {"labs/kv/server.py": "# the whole answer"}
    write_root(handout, private)
    before = contents(handout)
    listed = re.findall(r"(?m)^  (\S+)$", update(handout, "--lab=lease", code=2))
    assert sorted(listed) == sorted(private)
    assert contents(handout) == before
    for name in listed:
        (handout / name).unlink()
    write_root(handout, {"labs/lock/__pycache__/lock.cpython-311.pyc": ANSWER})
    update(handout)
    assert leaks(handout) == []
    assert not list(handout.glob("labs/lock/__pycache__/*"))
    assert (handout / "labs/lock/lock.py").read_bytes() == (GIVEN / "lock/lock.py").read_bytes()
    assert not (handout / "labs/kv/README.md").exists()


def test_a_student_can_update_a_handout_from_the_package(handout):
    write_root(handout, WORK)
    assert "add --mine" in update(handout, "--mode=design", code=2)
    update(handout, "--mode=design", "--mine")
    assert sorted(leaks(handout)) == sorted(WORK)


def test_a_published_handout_may_have_the_instructors_text_and_named_files(handout):
    append(handout / "README.md", "Read [the syllabus](syllabus.pdf).")
    append(handout / "labs/lock/README.md", "You may use `timing.py`.")
    names = ("syllabus.pdf", "labs/lock/timing.py", ".github/workflows/test.yml", "env/pyvenv.cfg")
    write_root(handout, dict.fromkeys(names, "x = 1") | {".git/lock": ANSWER})
    assert "kept     labs/lock/README.md" in update(handout)
