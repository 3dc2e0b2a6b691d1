"""`generate_assignment` warns about the edits of a lab's source that grading ignores."""

import shutil

import nbformat
import pytest

from autograder.base.catalog import GIVEN, LABS
from autograder.course.nbgrader.source_edits import ignored_edits
from autograder.course.settings.course_toml import CourseSettings, parse_settings
from tests.course.clone import added
from tests.course.sample_class import cell

CHECK = "check-test_pace"


def warnings(source, name, **rules):
    settings = parse_settings({"labs": {source.name: rules}}, ".") if rules else CourseSettings()
    return "".join(ignored_edits(source, settings.assignment(name), settings))


def test_an_unedited_lab_has_no_warning():
    assert [name for name in LABS if warnings(GIVEN / name, name)] == []
    rules = {"weights": {"test_pace": 1}, "milestones": {"a": {"tests": ["test_pace"]}}}
    assert not warnings(GIVEN / "lock", "lock-a", **rules)


def question(is_manual):
    return nbformat.from_dict(added("own", "code", 5, is_manual, "assert x"))


@pytest.mark.parametrize(
    ("edit", "expected"),
    [
        (lambda nb: cell(nb, CHECK).metadata.nbgrader.update(points=2), "set weights"),
        (lambda nb: cell(nb, CHECK).update(source='check("lock")\nassert x'), "hidden_tests"),
        (lambda nb: nb.cells.remove(cell(nb, CHECK)), "left_out"),
        (lambda nb: nb.cells.append(question(is_manual=False)), "own will not run"),
        (lambda nb: nb.cells.append(question(is_manual=True)), ""),
    ],
)
def test_edited_cells(edit, expected, tmp_path):
    source = shutil.copytree(GIVEN / "lock", tmp_path / "lock")
    edit(notebook := nbformat.read(source / "lock.ipynb", 4))
    nbformat.write(notebook, source / "lock.ipynb")
    found = warnings(source, "lock")
    assert expected in found if expected else not found


@pytest.mark.parametrize(
    ("file", "expected"),
    [("messages.py", "use the original"), ("test_more.py", "visible_tests"), ("helper.py", "")],
)
def test_edited_files(file, expected, tmp_path):
    source = shutil.copytree(GIVEN / "kv", tmp_path / "kv")
    with (source / file).open("a") as opened:
        opened.write("LIMIT = 3\n")
    found = warnings(source, "kv")
    assert expected in found if expected else not found
