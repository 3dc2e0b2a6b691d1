"""The stored state from which `nbgrader autograde` decides whether to regrade a submission."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from autograder.course.runner.result_store import ResultStore
from autograder.course.submission_files import Submission
from tests.helpers import write_root

GIVEN: dict[str, Any] = {
    "submission": Submission({"lock/lock.py": b"1"}, []),
    "answers": {"lock.ipynb": {"why": "So."}},
    "entry": (None, "5" * 128),
    "key": "key",
    "worths": {"check-test_pace": 8, "check-test_locks": 25},
}


@pytest.mark.parametrize(
    ("changed", "student"),
    [
        ({"submission": Submission({"lock/lock.py": b"2"}, [])}, True),
        ({"answers": {"lock.ipynb": {"why": "Because."}}}, True),
        ({"entry": (None, "6" * 128)}, False),
        ({"key": "another suite"}, False),
        ({"worths": {"check-test_pace": 9, "check-test_locks": 25}}, False),
    ],
    ids=["file", "answer", "entry", "suite", "points"],
)
def test_every_input_to_the_score_changes_the_stamp(changed: dict[str, Any], student: bool) -> None:
    from autograder.course.nbgrader.jobs import compute_stamp

    before, after = compute_stamp(**GIVEN), compute_stamp(**GIVEN | changed)
    assert before != after
    assert (before.hand_in != after.hand_in) == student
    assert compute_stamp(**GIVEN | {"worths": dict(reversed(GIVEN["worths"].items()))}) == before


def test_a_stamp_is_read_back_from_the_notebook(tmp_path: Path) -> None:
    import nbformat

    from autograder.course.nbgrader.jobs import Stamp, compute_stamp, read_stamp, write_stamp

    notebook, mark = nbformat.v4.new_notebook(), compute_stamp(**GIVEN)
    notebook.metadata["autograder"] = {"lab": "lock", "stubs": {}}
    nbformat.write(notebook, tmp_path / "earlier.ipynb")
    write_stamp(notebook, mark)
    nbformat.write(notebook, tmp_path / "now.ipynb")
    write_root(tmp_path, {"broken.ipynb": "{"})
    found = [
        read_stamp(tmp_path / f"{name}.ipynb") for name in ("now", "earlier", "broken", "none")
    ]
    assert found == [mark, Stamp(), Stamp(), Stamp()]


def test_cell_points_are_saved(tmp_path: Path) -> None:
    from autograder.course.nbgrader.jobs import read_saved_points, save_points

    store = ResultStore(tmp_path)
    assert read_saved_points(store) is None
    save_points(store, GIVEN["worths"])
    assert read_saved_points(store) == GIVEN["worths"]
