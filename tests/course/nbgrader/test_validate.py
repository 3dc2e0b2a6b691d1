"""Validate runs only the cells that it needs, limits their time, and shows complete messages."""

from __future__ import annotations

import io
import shlex
import shutil
import textwrap
from types import SimpleNamespace

import nbformat
import pytest
from nbformat.v4 import new_code_cell, new_notebook

from autograder.base.catalog import GIVEN
from autograder.base.verdict import TestVerdict, Verdict
from autograder.course.nbgrader.validation import allow_slow_checks
from autograder.grading.notebook.live_checks import wrap_failure
from autograder.grading.notebook.ungraded_cells import skip_when_validating
from autograder.report.failure_text import format_failure

COMMAND = (
    "pytest ../mapreduce::test_everybody_ends_when_messages_are_lost --seed 3716651641371665164"
)
PROMISE = (
    "At most one client holds a lock at a time, whatever the network loses, delays or repeats."
)


def test_the_repeat_command_can_be_copied() -> None:
    from nbgrader.validator import Validator

    evidence = f"n1: {'acquired and ' * 20}released\n  lock.py:27"
    found = TestVerdict("test_a", 0, 4, Verdict.FAIL, PROMISE, evidence, 1, COMMAND, 0.0, 0.0)
    validator = Validator()
    validator.stream = io.StringIO()
    validator._print_error("check()", wrap_failure(found, format_failure(found, None)))
    shown = textwrap.dedent(validator.stream.getvalue().partition("The error was:\n\n")[2])
    words = " ".join(shown.split())
    assert "..." not in shown
    assert PROMISE in words
    assert "released lock.py:27" in words
    _, repeat, command = shown.partition("repeat ")
    assert repeat
    assert shlex.split(command.replace("\\\n", "")) == shlex.split(COMMAND)


SETUP = "%load_ext autograder.notebook\nfrom autograder.notebook import check"
LOOP = "class Lock:\n    def __init__(self, *args, **options):\n        while True: pass\n"


def graded(source, id):
    return new_code_cell(source, metadata={"nbgrader": {"grade": True, "grade_id": id}})


@pytest.mark.parametrize(
    ("folder", "id", "skipped"),
    [("lock", "check-test_a", 4), ("lock", "own", 3), ("ps1", "own", 0)],
)
def test_only_a_labs_needless_cells_are_skipped(folder, id, skipped, tmp_path, monkeypatch):
    sources = ['check("lock")', 'explore("lock")', 'play("lock")', "x = 1", 'check("lock", "a")']
    sources += ["from autograder.notebook import check", "%%labfile helper.py\ncheck()"]
    cells = [*map(new_code_cell, sources), graded('check("lock", "a")', id)]
    (tmp_path / folder).mkdir()
    nbformat.write(new_notebook(cells=cells), tmp_path / folder / "renamed.ipynb")
    shell = SimpleNamespace(input_transformers_cleanup=[list])
    skip_when_validating(shell, tmp_path / folder)
    assert shell.input_transformers_cleanup == [list]
    monkeypatch.setenv("NBGRADER_VALIDATING", "1")
    skip_when_validating(shell, tmp_path / folder)
    transform = shell.input_transformers_cleanup[0]
    results = ["".join(transform(each.splitlines(keepends=True))) for each in sources]
    assert results == ["\n"] * skipped + sources[skipped:]


@pytest.mark.parametrize(
    ("setup", "configured", "limits"),
    [
        (SETUP, 30, [1800, 30, 1800]),
        (f'{SETUP}, open_lab\n\nopen_lab("lock")', 30, [1800, 30, 1800]),
        (SETUP, 1800, [1800, 30, 1800]),
        (f"{SETUP}\nwhile True: pass", 60, [60, 60, 1800]),
        ("import os", 60, [60, 60, 60]),
    ],
)
def test_a_students_cell_keeps_the_usual_limit(setup, configured, limits, monkeypatch):
    from nbgrader.preprocessors import Execute
    from nbgrader.validator import Validator
    from traitlets.config import Config

    monkeypatch.setattr(Execute, "preprocess", lambda self, nb: [*map(self._get_timeout, nb.cells)])
    allow_slow_checks.__wrapped__()
    validator = Validator(config=Config({"Validator": {"Execute": {"timeout": configured}}}))
    cells = [new_code_cell(setup), new_code_cell("x = 1"), graded("check()", "check-test_a")]
    assert Execute(parent=validator).preprocess(new_notebook(cells=cells)) == limits


@pytest.mark.slow
@pytest.mark.filterwarnings("default")  # Jupyter's libraries emit deprecation warnings
def test_every_check_after_an_infinite_loop_fails_as_not_run(tmp_path):
    from nbgrader.validator import Validator
    from traitlets.config import Config

    lab = shutil.copytree(GIVEN / "lock", tmp_path / "lock")
    (lab / "lock.py").write_text(LOOP)
    notebook = nbformat.read(lab / "lock.ipynb", 4)
    notebook.cells.append(new_code_cell("open('ran', 'w').close()"))
    nbformat.write(notebook, lab / "lock.ipynb")
    validator = Validator(config=Config({"Execute": {"timeout": 600}}))
    first, *others = (c["raw_error"] for c in validator.validate(str(lab / "lock.ipynb"))["failed"])
    assert "lock.py:3" in first
    assert "tests not run" in " ".join(first.split())
    assert len(others) == sum(cell.id.startswith("check-") for cell in notebook.cells) - 1
    assert all(error.startswith("ChecksFailed: not run") for error in others)
    assert not (lab / "ran").exists()
