"""A lab is one more assignment in an existing course, whose own settings and assignments stay."""

import re
import shutil

import nbformat
import pytest

from autograder.course.stubs.guidance import Guidance, guidance_in
from tests.course.classes import SOLVED
from tests.course.clone import EXCHANGE, Clone, added
from tests.course.nbgrader.courses import (
    ACTIVATED,
    DUE,
    QUICK,
    TWO_DAYS_LATE,
    append,
    contents,
    join,
    scores,
    submit,
)
from tests.helpers import write_root

pytestmark = pytest.mark.usefixtures("tiny_lock_suite")

PLUGINS = """
from nbgrader.exchange.default import ExchangeCollect
from nbgrader.plugins import BasePlugin
from nbgrader.preprocessors import NbGraderPreprocessor

class Half(BasePlugin):
    def late_submission_penalty(self, student_id, score, total_seconds_late):
        return score / 2

class Stamp(NbGraderPreprocessor):
    def preprocess(self, nb, resources):
        nb.metadata.campus = "stamped"
        return nb, resources

class Collect(ExchangeCollect):
    def start(self):
        print("the campus collects", self.coursedir.assignment_id)
"""
OWN_SETTINGS = """
import secrets
secrets.token_hex = lambda size: "a" * 2 * size  # the salt of HASHED AUTOTEST
from nbgrader.preprocessors import Execute
Execute.coalesce_streams = True  # not configurable; a kernel splits printed text at arbitrary points
c.AssignLatePenalties.plugin_class = "campus.Half"
c.GenerateAssignment.preprocessors.append("campus.Stamp")
"""
OWN_TEST = """
from autograder.testing import points
@points(5)
async def test_extra(cluster):
    '''Nothing is checked.'''
"""


def teach_ps1(course):
    """Grade a blank submission, and the instructor's own solution as a late one."""
    root = course.folder
    course.steps(
        ["generate_assignment", "ps1"],
        ["due", "ps1", DUE],
        ["release_assignment", "ps1", *EXCHANGE],
    )
    for student, origin, time in (("blank", "release", DUE), ("late", "source", TWO_DAYS_LATE)):
        work = shutil.copytree(root / origin / "ps1", root / "submitted" / student / "ps1")
        (work / "timestamp.txt").write_text(time)
    course.steps(
        ["autograde", "ps1", "--Execute.timeout=300", "--Execute.iopub_timeout=60"],
        ["generate_feedback", "ps1"],
        ["export"],
    )


@pytest.mark.nightly
def test_the_quickstart_course_is_the_same_with_and_without_a_lab(tmp_path):
    Clone(tmp_path).run("-m", "nbgrader", "quickstart", "cs451", "--autotest")
    plain = Clone(tmp_path / "cs451", ACTIVATED)
    write_root(plain.folder, {"campus.py": PLUGINS})
    append(plain.folder / "nbgrader_config.py", OWN_SETTINGS)
    joined = join(shutil.copytree(plain.folder, tmp_path / "joined"))
    submit(joined, "late")
    joined.steps(["due", "lock", DUE], ["generate_assignment", "lock"], ["autograde", "lock"])
    teach_ps1(plain)
    teach_ps1(joined)

    for directory in ("release", "exchange/cs451/outbound", "feedback/blank", "feedback/late"):
        expected = contents(plain.folder / directory / "ps1")
        assert expected
        assert contents(joined.folder / directory / "ps1") == expected
    rows = (joined.folder / "grades.csv").read_text().splitlines()
    own = [row for row in rows if not row.startswith("lock,")]
    assert sorted(own) == sorted((plain.folder / "grades.csv").read_text().splitlines())
    assert float(scores(joined)["ps1", "blank"]) == 0 < float(scores(joined)["ps1", "late"])

    # The course's late policy, header and preprocessor apply to the lab too.
    assert scores(joined)["lock", "late"] == "50.0"
    released = nbformat.read(joined.folder / "release/lock/lock.ipynb", 4)
    assert released.cells[0].source.startswith("Before you turn this problem in")
    assert released.metadata.campus == "stamped"
    assert any("class Lock" in cell.source for cell in released.cells)


@pytest.mark.nightly
def test_a_course_keeps_its_layout_exchange_graded_header_and_hints(tmp_path):
    pledge = nbformat.from_dict(added("pledge", "markdown", 5, True, "Sign here."))
    header = nbformat.writes(nbformat.v4.new_notebook(cells=[pledge]))
    write_root(tmp_path, {"campus.py": PLUGINS, "header.ipynb": header})
    course = join(
        tmp_path,
        """
        c.CourseDirectory.source_directory = "masters"
        c.CourseDirectory.directory_structure = "{student_id}/{nbgrader_step}/{assignment_id}"
        c.ExchangeFactory.collect = "campus.Collect"
        c.IncludeHeaderFooter.header = "header.ipynb"
        c.Autograde.autograde_preprocessors.prepend(["nbgrader.preprocessors.ClearOutput"])
        """,
    )
    (tmp_path / "course.toml").write_text(f"outlines = false\n{QUICK}")
    log = course.steps(["generate_assignment", "lock"], ["collect", "lock"])
    assert "the campus collects lock" in log
    assert (tmp_path / "masters/lock/lock.py").exists()
    notebook = (tmp_path / "release/lock/lock.ipynb").read_text()
    work = {"lock.ipynb": notebook.replace("YOUR ANSWER HERE", "Lovelace"), "lock.py": SOLVED}
    write_root(tmp_path / "ada/submitted/lock", work)
    shutil.copytree(tmp_path / "release/lock", tmp_path / "bob/submitted/lock")
    course.steps(
        ["autograde", "lock"],
        ["override", "lock", "ada", "pledge", "5"],
        ["generate_feedback", "lock"],
        ["export"],
    )
    assert scores(course) == {("lock", "ada"): "105.0", ("lock", "bob"): "0.0"}
    page = (tmp_path / "ada/feedback/lock/lock.html").read_text()
    assert "Lovelace" in page
    assert "<summary>Hint: the idea</summary>" in page
    for directory in ("release", "ada/feedback"):
        assert b"Hint: an outline" not in b"".join(contents(tmp_path / directory).values())
    assert not re.search("worth( |&#32;)nothing", page)
    assert list(tmp_path.rglob(".autograding-*")) == []


@pytest.mark.nightly
def test_regenerating_after_grading_never_removes_the_release(tmp_path):
    course, regenerate = join(tmp_path), ["generate_assignment", "lock", "--force"]
    submit(course, "ada")
    write_root(tmp_path, {"hidden/lock/test_extra.py": OWN_TEST})
    course.steps(
        regenerate,
        ["autograde", "lock"],
        ["write", "course.toml", f'hidden_tests = "hidden"\n{QUICK}'],
        regenerate,
        ["autograde", "lock"],
        ["export", "--to=with.csv"],
        ["write", "course.toml", QUICK],
        regenerate,
        ["autograde", "lock"],
        ["export"],
    )
    assert [scores(course, file)["lock", "ada"] for file in ("with.csv", "grades.csv")] == [
        "105.0",
        "100.0",
    ]
    release, source = contents(tmp_path / "release"), tmp_path / "source/lock/lock.ipynb"
    assert {*release} == {
        f"lock/{name}"
        for name in (
            "HINTS.md",
            "README.md",
            "lock.ipynb",
            "lock.py",
            "steps.json",
            "grading.json",
            "nbgrader_config.json",
        )
    }
    notebook = nbformat.read(source, 4)
    notebook.cells.append(nbformat.from_dict(added("why", "markdown", 5, True, "Why?")))
    nbformat.write(notebook, source)
    log = course.steps(["refused", *regenerate], ["autograde", "lock", "--force"])
    assert "The earlier release was kept" in log
    assert "The cell why is not graded" in log
    assert contents(tmp_path / "release") == release


def test_hidden_tests_and_the_secret_are_not_released_with_the_source(tmp_path):
    course = join(tmp_path)
    write_root(tmp_path / "source/lock", {"mine/lock/test_extra.py": OWN_TEST, "secret": "a" * 64})
    log = course.steps(
        ["refused", "autograde", "lock"],
        ["write", "course.toml", 'hidden_tests = "source/lock/mine"'],
        ["refused", "generate_assignment", "lock"],
        ["write", "course.toml", 'secret_file = "source/lock/secret"'],
        ["refused", "generate_assignment", "lock"],
        ["refused", "autograde", "lock"],
    )
    assert f"There is no submission in {tmp_path}/submitted/*/lock." in log
    assert log.count("students would receive") == 3
    assert not (tmp_path / "release").exists()


def test_feedback_follows_the_courses_hints_and_has_no_spare_solution(tmp_path):
    course = join(tmp_path)
    submit(course, "ada")
    write_root(tmp_path / "source/lock", {"lock_solution.py": SOLVED, ".git/lock": SOLVED})
    feedback, source = tmp_path / "feedback/ada/lock", tmp_path / "source/lock/lock.ipynb"
    notebook = nbformat.read(source, 4)
    notebook.cells.append(nbformat.v4.new_code_cell("class Lock: the_whole_answer"))
    nbformat.write(notebook, source)

    def folds(settings):
        course.steps(["write", "course.toml", settings + QUICK], ["generate_feedback", "lock"])
        titles = ("Approach", "Hint: the approach", "Hint: an outline")
        page, hints = (
            {title for title in titles if f">{title}</summary>" in (feedback / name).read_text()}
            for name in ("lock.html", "HINTS.md")
        )
        assert page == hints
        return page

    course.steps(["write", "course.toml", f"approaches = false\n{QUICK}"], ["autograde", "lock"])
    assert folds("") == {"Approach", "Hint: an outline"}
    assert folds("outlines = false\n") == {"Approach"}
    assert folds('mode = "design"\n') == {"Hint: the approach", "Hint: an outline"}
    assert folds("approaches = false\n") == set()
    assert contents(feedback).keys().isdisjoint({"lock_solution.py", ".git/lock"})
    assert "the_whole_answer" not in (feedback / "lock.html").read_text()


def test_configure_keeps_a_courses_settings(tmp_path):
    program = """if True:
        from pathlib import Path
        from traitlets.config import Config
        from autograder.course.nbgrader.config import configure
        own = {
            "CourseDirectory": {"course_id": "cs451", "source_directory": "masters", "root": "/"},
            "ExchangeFactory": {"collect": "campus.Collect"},
            "ExportApp": {"plugin_class": "campus.Export"},
            "GenerateAssignment": {"preprocessors": ["campus.Stamp"]},
        }
        c = Config(own)
        configure(c, Path.cwd())
        c.Autograde.exclude_overwriting["hw1"] = ["a.py"]  # as a released file may do
        c.GenerateFeedback.preprocessors.remove("nbgrader.preprocessors.GetGrades")
        print({name: c[name] for name in own} == own)
        """
    assert Clone(tmp_path).run("-c", program) == "True\n"


@pytest.mark.slow
def test_release_has_the_courses_mode_or_no_approaches(tmp_path):
    course, release = join(tmp_path, ""), tmp_path / "release/lock"
    for setting, guidance in [
        ('mode = "design"', Guidance(mode="design")),
        ("approaches = false", Guidance(approaches=False)),
    ]:
        (tmp_path / "course.toml").write_text(f"{setting}\n{QUICK}")
        course.steps(["generate_assignment", "lock", "--force"])
        assert guidance_in([release]) == guidance
        for name in ("lock.ipynb", "HINTS.md"):
            text = (release / name).read_text("utf-8")
            assert (">Hint: the approach<" in text) == guidance.approaches
            assert ">Approach<" not in text
