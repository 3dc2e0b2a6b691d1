"""A failure's figure: its contents, and its place in a report."""

import pytest
from msgspec.structs import replace

from autograder.base.verdict import Grade, LabVerdict, TestVerdict, Verdict
from autograder.course.class_report.anonymize import read_drawing
from autograder.course.runner.grade_one import DISPLAY_DIR, _rewrite_diagram_paths
from autograder.report.diagram_files import failure_page, save_figure
from autograder.report.figure_files import figures_in
from autograder.report.page import grade_page
from autograder.report.render.html import JS
from autograder.report.states.edits import Edits
from autograder.report.viewer.pages import SCRIPT
from autograder.testing import run_test
from tests.helpers import write_root
from tests.recordings import unpacked

SOURCE = """
from labs.node import Node

class Server(Node):
    async def poke(self):
        print("printed", "by", __file__)  # a remark
"""
VERDICT = TestVerdict("test_poke", 0, 1, Verdict.FAIL, "It pokes.", "wrong", 1, "pytest app", 0, 0)


async def poke(cluster):
    await cluster.ask(await cluster.start("app/node.py:Server"), "poke")
    raise AssertionError("wrong")


@pytest.fixture(scope="module")
def root(tmp_path_factory):
    return write_root(tmp_path_factory.mktemp("root"), {"app/node.py": SOURCE})


@pytest.fixture(scope="module")
def outcome(root):
    return run_test(poke, root, host="inline", states=True)


def test_a_page_has_the_source_the_prints_and_the_edit(outcome):
    page = unpacked(failure_page("app", VERDICT, outcome, Edits("7Q passed", {"app/node.py": [6]})))
    assert all(text in page for text in ("# a remark", "printed by", "7Q passed"))
    assert "raise AssertionError" not in page


def test_a_hidden_test_gets_only_its_message_diagram(outcome, tmp_path):
    save_figure(tmp_path, "app", replace(VERDICT, command=""), outcome)
    figure = unpacked(figures_in(tmp_path)["app", "test_poke"])
    assert not any(text in figure for text in ("run-recording", "printed by", "# a remark"))
    assert read_drawing(tmp_path / "app.test_poke.html")


def test_a_stored_figure_does_not_name_the_graders_directory(root, outcome, tmp_path):
    save_figure(tmp_path, "app", VERDICT, outcome)
    _rewrite_diagram_paths(tmp_path, root)
    figure = unpacked(figures_in(tmp_path)["app", "test_poke"])
    assert f"printed by {DISPLAY_DIR}/app/node.py" in figure
    assert str(root) not in figure
    assert (tmp_path / "app.test_poke.svg").read_text().startswith("<svg")
    assert read_drawing(tmp_path / "app.test_poke.html")


@pytest.mark.parametrize(
    ("commands", "scripts"), [((), (0, 0)), (("a", "b"), (1, 0)), (("a", "", ""), (1, 1))]
)
def test_a_report_has_each_script_that_it_needs_once(outcome, tmp_path, commands, scripts):
    tests = [replace(VERDICT, name=f"test_{n}", command=each) for n, each in enumerate(commands)]
    for test in tests:
        save_figure(tmp_path, "app", test, outcome)
    page = grade_page(Grade("labs", [LabVerdict("app", 0, 3, tests)]), figures_in(tmp_path))
    assert (page.count(SCRIPT), page.count(JS)) == scripts
