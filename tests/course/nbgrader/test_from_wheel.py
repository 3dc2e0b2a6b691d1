"""A lab's whole cycle in nbgrader's quickstart course, with the package installed from a wheel.

`CYCLE_LABS="mapreduce kv lock"` selects other labs than the default.
"""

import os
import shutil

import nbformat
import pytest

from autograder.base.catalog import LABS
from autograder.grading.notebook.cells import file_id
from tests.course.clone import Clone
from tests.course.journeys.test_installed import site
from tests.course.nbgrader.courses import DUE, TWO_DAYS_LATE, open_page, scores
from tests.course.sample_class import cell, solution
from tests.helpers import write_root

__all__ = ["site"]  # a fixture

# A busy machine, on which no check fits into nbgrader's usual limit.
SHARED_CONFIG = """
c.Exchange.root = {exchange!r}
c.CourseDirectory.course_id = "cs451"
c.Execute.timeout = 1
"""


def solve_in_cells(path, lab):
    notebook = nbformat.read(path, 4)
    for file in LABS[lab].files:
        found = cell(notebook, file_id(file))
        found.source = f"{found.source.splitlines()[0]}\n{solution(file)}"
    nbformat.write(notebook, path)


@pytest.fixture
def account(site, tmp_path):
    shared = SHARED_CONFIG.format(exchange=str(tmp_path / "exchange"))
    write_root(tmp_path, {"etc/nbgrader_config.py": shared, "exchange/.keep": ""})
    paths = os.pathsep.join(map(str, (tmp_path / "etc", site / "etc/jupyter")))

    def create(name):
        (tmp_path / name).mkdir(exist_ok=True)
        variables = {"PYTHONPATH": str(site), "JUPYTER_CONFIG_PATH": paths}
        homes = ("HOME", "JUPYTER_CONFIG_DIR", "JUPYTER_DATA_DIR", "JUPYTER_RUNTIME_DIR")
        return Clone(tmp_path / name, variables | dict.fromkeys(homes, str(tmp_path / "home")))

    return create


@pytest.mark.nightly
def test_a_lab_is_added_and_autograded(account):
    """The short cycle, without a browser, which `.ci/versions` repeats on other versions."""
    account(".").run("-m", "nbgrader", "quickstart", "cs451")
    course = account("cs451")
    course.run("-m", "autograder", "add-lab", "lock")
    write_root(course.folder, {"course.toml": "seeds = 1"})
    course.steps(["generate_assignment", "lock"])
    sent = shutil.copytree(course.folder / "release/lock", course.folder / "submitted/ada/lock")
    solve_in_cells(sent / "lock.ipynb", "lock")
    course.run("-m", "nbgrader", "autograde", "lock")
    course.steps(["generate_feedback", "lock"], ["export"])
    assert scores(course) == {("lock", "ada"): "100.0"}
    assert "100 of 100 points" in course.feedback("ada")


@pytest.mark.usefixtures("tiny_lock_suite")
@pytest.mark.parametrize("name", os.environ.get("CYCLE_LABS", "lock").split())
@pytest.mark.nightly
def test_the_whole_cycle(name, account, browser):
    account(".").run("-m", "nbgrader", "quickstart", "cs451")
    course, ada, bob = map(account, ("cs451", "ada", "bob"))
    course.run("-m", "autograder", "add-lab", name)
    write_root(course.folder, {"course.toml": 'seeds = 1\nlate_penalty = "10% per day"'})
    course.steps(["generate_assignment", name], ["due", name, DUE], ["release_assignment", name])

    ada.steps(["fetch_assignment", name])
    solve_in_cells(ada.folder / name / f"{name}.ipynb", name)
    assert "Success!" in account(f"ada/{name}").run("-m", "nbgrader", "validate", f"{name}.ipynb")
    sent = "--Exchange.timestamp_format="
    ada.steps(["submit", name, "--student=ada", sent + TWO_DAYS_LATE])
    bob.steps(["fetch_assignment", name], ["submit", name, "--student=bob", sent + DUE])

    course.steps(["collect", name], ["autograde", name], ["grades", "all.json", name])
    graded = course.grades("all.json")
    assert (graded["ada"]["score"], graded["bob"]["score"]) == (100, 0)
    with course.server() as address, browser.new_context() as context:
        page, looks = open_page(context, address), set()
        for student in ("ada", "bob"):
            page.goto(f"{address}formgrader/submissions/{graded[student]['id']}/")
            badge = page.locator(".run-table .run-verdict").first
            looks.add(badge.evaluate("badge => getComputedStyle(badge).color"))
        assert len(looks) == 2
        assert page.locator(".run-table code").count()
        assert "`" not in "".join(page.locator(".run-table").all_inner_texts())
        assert page.locator(".run-finding:visible").count() == 0
        page.locator(".run-folded > summary").first.click()
        assert page.locator(".run-finding:visible").count() == 1
        check = f"#{min(graded['bob']['cells'])}"
        page.locator(f"{check}_extra_credit[placeholder]").wait_for()
        page.locator(check).press_sequentially("2")
        with page.expect_response(lambda response: response.request.method == "PUT"):
            page.locator(check).blur()

    course.steps(["generate_feedback", name], ["release_feedback", name], ["export"])
    assert scores(course) == {(name, "ada"): "80.0", (name, "bob"): "2.0"}
    ada.steps(["fetch_feedback", name, "--student=ada"])
    feedback = ada.folder / name / "feedback" / TWO_DAYS_LATE / f"{name}.html"
    assert "80 of 100 points" in feedback.read_text()


@pytest.mark.nightly
def test_the_validate_button_gives_only_labs_more_time(account, browser):
    student = account("ada")
    about = {"schema_version": 3, "grade_id": "a", "points": 1}
    about |= {"grade": True, "locked": True, "solution": False}
    for name, imported in (("lab", "autograder.notebook"), ("homework", "os")):
        source = f"import time, {imported}\ntime.sleep(2)"
        slow = nbformat.v4.new_code_cell(source, metadata={"nbgrader": about})
        nbformat.write(nbformat.v4.new_notebook(cells=[slow]), student.folder / f"{name}.ipynb")
    with student.server() as address, browser.new_context() as context:
        open_page(context, address).goto(address)
        token = next(each["value"] for each in context.cookies() if each["name"] == "_xsrf")
        lab, homework = (
            context.request.post(
                f"{address}assignments/validate",
                data={"path": f"{name}.ipynb"},
                headers={"X-XSRFToken": token},
            )
            for name in ("lab", "homework")
        )
        assert lab.json() == {"success": True, "value": {}}
        assert "CellTimeoutError" in homework.text()
