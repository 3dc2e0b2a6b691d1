"""The opening of nbgrader's feedback page, and its repeat command."""

from __future__ import annotations

import argparse
import html
from pathlib import Path

import pytest

from autograder.base.verdict import Verdict
from autograder.grading.selection import substitute_suites
from autograder.grading.tests import sum_up
from tests.course.classes import make_grade, result
from tests.helpers import write_root
from tests.report.test_summary import STALLED, UNSAFE, verdict


def opening(*verdicts: Verdict) -> str:
    from nbformat.v4 import new_code_cell, new_markdown_cell, new_notebook

    from autograder.course.nbgrader.generate_feedback import NameStudent
    from autograder.course.nbgrader.preprocessors import fill_graded_cell

    cell = new_code_cell(metadata={"nbgrader": {"grade": True, "grade_id": "a", "points": 100}})
    fill_graded_cell(cell, {"a": make_grade(*verdicts).labs[0].tests}, {})
    notebook = new_notebook(cells=[new_markdown_cell("The lesson."), cell])
    info = {"student": "<ann>", "score": 66.5, "max_score": 100.0}
    NameStudent().preprocess(notebook, {"nbgrader": info})
    return "".join(each.outputs[0].data["text/html"] for each in notebook.cells[:-2])


def test_the_page_opens_with_the_score_and_the_first_failure() -> None:
    names = [test.name for test in make_grade().labs[0].tests]
    first = opening(Verdict.PASS, Verdict.FAIL, Verdict.FAIL)
    assert "&lt;ann&gt;" in first
    assert first.index("66.5 of 100 points") < first.index(f"pytest labs/lock::{names[1]} --seed")
    assert names[2] not in first
    assert "failure" not in opening(Verdict.UNKNOWN)


def test_the_page_opens_with_the_rules_and_the_gravest_failure() -> None:
    from nbformat.v4 import new_code_cell, new_notebook

    from autograder.course.nbgrader.generate_feedback import NameStudent
    from autograder.course.nbgrader.preprocessors import _summary_cell, fill_graded_cell

    tests = [verdict("stall", STALLED), verdict("unsafe", UNSAFE)]
    cells = [_summary_cell(result(), sum_up("lock", tests, []))]
    for test in tests:
        cells += [
            new_code_cell(metadata={"nbgrader": {"grade": True, "grade_id": "a", "points": 1}})
        ]
        fill_graded_cell(cells[-1], {"a": [test]}, {})
    notebook, _ = NameStudent().preprocess(
        new_notebook(cells=cells), {"nbgrader": {"student": "a"}}
    )
    _, overview, failure, submission, *_ = notebook.cells
    assert "breaks mutual exclusion</h3><ul><li>Problem 1: Rule 1" in html.unescape(overview.source)
    assert "saw unsafe" in failure.outputs[0].data["text/html"]
    assert submission.source.startswith("<div><h2>Your submission")


@pytest.mark.parametrize("directory", [".", "lock"])
@pytest.mark.parametrize("printed", ["labs/lock", "lock", "../lock"])
def test_the_repeat_command_works_in_and_next_to_a_fetched_lab(
    directory: str, printed: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    write_root(tmp_path, {"home/lock/lock.py": "x = 1\n"})
    monkeypatch.chdir(tmp_path / "home" / directory)
    args = [f"{printed}::test_pace"]
    options = argparse.Namespace(file_or_dir=list(args), root=None)
    assert substitute_suites(options, args) == tmp_path / "home"
    assert args[0].endswith("suites/lock/test_pace.py::test_pace")
