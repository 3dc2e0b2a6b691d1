"""A course's grades and submissions are private, and an export does not erase an edited grade."""

import os
import stat
from pathlib import Path

import pytest

from autograder.base.catalog import GIVEN
from tests.course.classes import SOLVED
from tests.course.clone import Clone
from tests.course.file_modes import open_to
from tests.course.nbgrader.courses import DUE, append, join, scores, submit
from tests.helpers import write_root

pytestmark = pytest.mark.slow
CONFIG = """
c.CourseDirectory.course_id = "cs451"
c.Exchange.root = "{exchange}"
"""


@pytest.fixture(autouse=True)
def usual_umask():
    mask = os.umask(0o022)
    yield
    os.umask(mask)


def test_only_the_exchange_has_a_students_feedback_for_other_accounts(tmp_path):
    config = CONFIG.format(exchange=tmp_path / "exchange")
    write_root(tmp_path, {"ada/nbgrader_config.py": config, "exchange/.keep": ""})
    course, ada = join(tmp_path / "course", config), Clone(tmp_path / "ada")
    append(course.folder / "nbgrader_config.py", "c.ExchangeCollect.check_owner = False")
    course.steps(["generate_assignment", "lock"], ["release_assignment", "lock"])
    ada.steps(
        ["fetch_assignment", "lock"],
        ["write", "lock/lock.py", SOLVED],
        ["write", "lock/lock_v2.py", "other = 1"],
        ["submit", "lock", "--student=ada"],
    )
    steps = "collect", "autograde", "generate_feedback", "release_feedback"
    course.steps(*([step, "lock"] for step in steps), ["export"])
    assert scores(course) == {("lock", "ada"): "100.0"}
    public = {Path(file).parts[0] for file in open_to(course.folder, stat.S_IRWXO | stat.S_IRWXG)}
    assert public <= {
        "course.toml",
        "home",
        "nbgrader_config.json",
        "nbgrader_config.py",
        "release",
    }
    assert not (course.folder / "submitted/ada/lock").stat().st_mode & stat.S_IWOTH
    delivered = open_to(tmp_path / "exchange/cs451", stat.S_IRWXO)
    assert "outbound/lock/lock.ipynb" in delivered
    [page] = [file for file in delivered if file.startswith("feedback/")]
    assert "not used: lock_v2.py" in (tmp_path / "exchange/cs451" / page).read_text()


def test_an_edited_export_is_kept_until_the_gradebook_agrees(tmp_path):
    course = join(tmp_path)
    submit(course, "ada", DUE)
    submit(course, "bob", DUE, (GIVEN / "lock/lock.py").read_text())
    (tmp_path / "submitted/bob/lock/lock.ipynb").write_text("<<<<<<< HEAD\n{")
    course.steps(["autograde", "lock"], ["export"])
    assert scores(course) == {("lock", "ada"): "100.0", ("lock", "bob"): ""}
    table = tmp_path / "grades.csv"
    table.write_text(table.read_text().replace(",", ";").replace(".0", ",00"))
    course.steps(["export"])
    table.write_text(table.read_text().replace("100.0,100.0\n", "85,100.0\n"))
    assert "Adjust the grade by -15" in course.steps(["refused", "export"])
    assert scores(course)["lock", "ada"] == "85"
    append(tmp_path / "course.toml", 'adjustments.ada = { points = -15, reason = "Style." }')
    course.steps(["export"])
    assert scores(course)["lock", "ada"] == "85.0"
