"""Solutions, hidden tests and mark schemes never reach students."""

from __future__ import annotations

import json
import re
import shutil
from pathlib import Path
from typing import Any

import pytest

from autograder.base.catalog import REPOSITORY
from tests.course.classes import SOLVED
from tests.helpers import write_root

KINDS: dict[str, dict[str, bool]] = {
    "solution": {"grade": False, "solution": True, "task": False},
    "test": {"grade": True, "solution": False, "task": False},
    "answer": {"grade": True, "solution": True, "task": False},
    "task": {"grade": False, "solution": False, "task": True},
    "text": {"grade": False, "solution": False, "task": False},
}


def cell(kind: str, source: str, cell_type: str = "code") -> dict[str, Any]:
    """Create a cell with the metadata that nbgrader's toolbar would add."""
    about = {"schema_version": 3, "grade_id": f"own-{kind}", "locked": kind != "solution"}
    about |= KINDS[kind] | ({"points": 2} if kind in ("test", "answer", "task") else {})
    metadata = {} if kind == "text" else {"nbgrader": about}
    made = {"cell_type": cell_type, "id": kind, "source": source, "metadata": metadata}
    return made | ({"outputs": [], "execution_count": None} if cell_type == "code" else {})


def region(name: str, text: str) -> str:
    return f"### BEGIN {name}\n{text}\n### END {name}"


def handed_out(course: Path, assignment: str, **options: bool) -> list[str]:
    """Run `nbgrader generate_assignment --no-db`, and return the sources of the released cells."""
    from nbgrader.converters import GenerateAssignment
    from nbgrader.coursedir import CourseDirectory
    from nbgrader.preprocessors import SaveCells
    from traitlets.config import Config

    from autograder.course.nbgrader.generate_assignment import HandOut

    config = Config()
    config.CourseDirectory.source_directory = "labs"
    config.GenerateAssignment.preprocessors = [
        each for each in GenerateAssignment.preprocessors.default() if each is not SaveCells
    ]
    directory = CourseDirectory(root=str(course), assignment_id=assignment, config=config)
    HandOut(coursedir=directory, config=config, no_database=True, **options).start()
    text = (course / "release" / assignment / f"{assignment}.ipynb").read_text("utf-8")
    return ["".join(each["source"]) for each in json.loads(text)["cells"]]


def own(course: Path, *cells: dict[str, Any]) -> None:
    """Create an instructor's own assignment, hw1."""
    notebook = {"cells": cells, "metadata": {}, "nbformat": 4, "nbformat_minor": 5}
    write_root(course, {"labs/hw1/hw1.ipynb": json.dumps(notebook)})


def lab(course: Path, *cells: dict[str, Any]) -> list[str]:
    """Copy the lock lab into a course and append cells. Return the sources of its original cells."""
    shutil.copytree(REPOSITORY / "labs" / "lock", course / "labs" / "lock")
    path = course / "labs" / "lock" / "lock.ipynb"
    notebook = json.loads(path.read_text("utf-8"))
    given = ["".join(each["source"]) for each in notebook["cells"]]
    notebook["cells"] += cells
    path.write_text(json.dumps(notebook), "utf-8")
    return given


OWN = (
    cell("solution", region("SOLUTION", "x = 1")),
    cell("test", "assert x\n" + region("HIDDEN TESTS", "assert x == 1")),
    cell("answer", "Since two could write.", "markdown"),
    cell("task", "Draw it.\n" + region("MARK SCHEME", "2 points for arrows"), "markdown"),
)
LEFT = ["# YOUR CODE HERE\nraise NotImplementedError()", "assert x", "YOUR ANSWER HERE", "Draw it."]


def test_an_instructors_own_assignment_is_cleared(tmp_path: Path) -> None:
    own(tmp_path, *OWN)
    assert handed_out(tmp_path, "hw1") == LEFT


def test_added_cells_are_cleared_but_stubs_are_kept(tmp_path: Path) -> None:
    given = lab(tmp_path, *OWN)
    assert handed_out(tmp_path, "lock") == [*given, *LEFT]


@pytest.mark.parametrize(
    "wrong",
    [
        cell("solution", "### BEGIN SOLUTION\nx = 1"),
        cell("test", "### BEGIN HIDDEN TESTS\nassert x == 1"),
        cell("task", "### BEGIN MARK SCHEME\n2 points", "markdown"),
        cell("text", region("SOLUTION", "x = 1")),
        cell("text", region("HIDDEN TESTS", "assert x == 1")),
    ],
    ids=["open solution", "open tests", "open scheme", "solution in a text", "tests in a text"],
)
@pytest.mark.filterwarnings("ignore::nbformat.warnings.MissingIDFieldWarning")
def test_invalid_regions_are_still_rejected(wrong: dict[str, Any], tmp_path: Path) -> None:
    from nbgrader.converters import NbGraderException

    own(tmp_path, wrong)
    with pytest.raises(NbGraderException):
        handed_out(tmp_path, "hw1")
    assert not (tmp_path / "release" / "hw1").exists()


@pytest.mark.parametrize("place", ["lock.py", "lock.ipynb"])
def test_a_solved_lab_is_not_released(place: str, tmp_path: Path) -> None:
    from nbgrader.converters import NbGraderException

    lab(tmp_path)
    path = tmp_path / "labs" / "lock" / place
    text = path.read_text("utf-8")
    assert "raise NotImplementedError" in text
    path.write_text(text.replace("raise NotImplementedError", "return None or "), "utf-8")
    with pytest.raises(NbGraderException, match="is not the lab's stub"):
        handed_out(tmp_path, "lock")
    assert any(
        "return None or" in text for text in handed_out(tmp_path, "lock", changed_stubs=True)
    ) == (place == "lock.ipynb")


PLAIN = re.sub(r".*SOLUTION.*\n", "", SOLVED)
SPARE = (
    "lock_solution.py", "lock.py.bak", "lock.py~", "lock.py.backup-1", ".lock.py.swp", "old/lock.py",
    "kv/clerk.py", ".git/objects/lock", "lock.zip", "solution",
)  # fmt: skip


def released(course: Path) -> set[str]:
    directory = course / "release" / "lock"
    return {str(path.relative_to(directory)) for path in directory.rglob("*") if path.is_file()}


def test_only_the_added_files_that_the_lab_names_are_released(tmp_path, caplog) -> None:
    hidden = cell("test", "x\n" + region("HIDDEN TESTS", "import lock_solution"))
    lab(tmp_path, cell("text", "from lock import helper"), hidden)
    source = tmp_path / "labs" / "lock"
    handout = f"{(source / 'README.md').read_text('utf-8')}\nSee [these](slides.pdf), and `data/`."
    named = {"helper.py": "open('a.csv')", "a.csv": "", "slides.pdf": "", "data/b.txt": ""}
    write_root(source, {**dict.fromkeys(SPARE, PLAIN), **named, "README.md": handout})
    handed_out(tmp_path, "lock")
    own_files = {"HINTS.md", "README.md", "lock.ipynb", "lock.py", "steps.json"}
    assert released(tmp_path) - {"grading.json", "nbgrader_config.json"} == {*own_files, *named}
    assert "Students do not get kv/clerk.py, lock.py.backup-1," in caplog.text


@pytest.mark.parametrize(
    ("name", "text", "options", "message"),
    [
        ("mine.py", PLAIN, {}, "is not the lab's stub"),
        ("mine.py", SOLVED, {"changed_stubs": True}, "clears solutions only in notebooks"),
        ("lock.py", SOLVED, {"changed_stubs": True}, "clears solutions only in notebooks"),
    ],
)
def test_a_named_solution_is_not_released(name, text, options, message, tmp_path) -> None:
    from nbgrader.converters import NbGraderException

    lab(tmp_path, cell("text", "%load mine.py"))
    write_root(tmp_path / "labs" / "lock", {name: text})
    with pytest.raises(NbGraderException, match=message):
        handed_out(tmp_path, "lock", **options)
    assert not (tmp_path / "release").exists()


def test_a_solution_in_another_notebook_is_not_released(tmp_path: Path) -> None:
    from nbgrader.converters import NbGraderException

    def refused(message: str) -> None:
        with pytest.raises(NbGraderException, match=message):
            handed_out(tmp_path, "lock")

    lab(tmp_path)
    source = tmp_path / "labs" / "lock"
    own(tmp_path, cell("text", PLAIN))
    (tmp_path / "labs/hw1/hw1.ipynb").rename(source / "scratch.ipynb")
    refused("scratch.ipynb, which is not part of the lab")
    write_root(source, {"README.md": "Begin with scratch.ipynb."})
    refused("scratch.ipynb is not the lab's stub")
    (source / "scratch.ipynb").unlink()
    text = (source / "lock.ipynb").read_text("utf-8")
    (source / "lock.ipynb").unlink()
    write_root(source, {"lab3.ipynb": text.replace("raise NotImplementedError", "return ")})
    refused("lab3.ipynb is not the lab's stub")


def test_an_earlier_release_is_checked_for_solutions(tmp_path: Path) -> None:
    from nbgrader.coursedir import CourseDirectory
    from nbgrader.exchange import ExchangeError

    from autograder.course.nbgrader.exchange import ReleaseAssignment

    own(tmp_path, *OWN)
    (tmp_path / "labs").rename(tmp_path / "release")
    directory = CourseDirectory(root=str(tmp_path), assignment_id="hw1", course_id="ds")
    with pytest.raises(
        ExchangeError, match=r"contains `BEGIN SOLUTION`.*generate_assignment hw1 --force"
    ):
        ReleaseAssignment(coursedir=directory, root=str(tmp_path / "exchange")).start()
    assert not (tmp_path / "exchange" / "ds" / "outbound" / "hw1").exists()


def test_feedback_omits_hidden_tests_but_keeps_student_text() -> None:
    from nbformat import from_dict
    from nbformat.v4 import new_notebook

    from autograder.course.nbgrader.generate_feedback import HideMarkScheme, HideTests

    written = "### BEGIN HIDDEN TESTS\n### BEGIN MARK SCHEME"
    notebook = new_notebook(
        cells=[from_dict(each) for each in (OWN[1], OWN[3], cell("answer", written))]
    )
    for hide in (HideTests, HideMarkScheme):
        notebook, _ = hide().preprocess(notebook, {})
    assert [each.source for each in notebook.cells] == ["assert x", "Draw it.", written]
