"""Labs' diagrams are available wherever a run is drawn, without an explicit import."""

from __future__ import annotations

import subprocess
import sys

import pytest

from autograder.base.catalog import LABS, REPOSITORY
from autograder.course.distribution.suite_files import without_other_suites
from book.tooling.import_graph import project_files, reached_from

DRAW_A_VOTE = """
from autograder.report.diagram import draw
from tests.report.scenes import started
run = started("n1", "n2")
run.sends(1, "n1", "n2", {"type": "request_vote", "msg_id": 1, "term": 1, "candidate_id": "n1"}, 2)
print(draw(run.scene("test")).drawing.rows[0].text)
"""


def lab_diagram_files() -> set[str]:
    """Return the files in `suites` on which the diagrams depend."""
    paths = (path.relative_to(REPOSITORY) for path in reached_from(["autograder.report.diagram"]))
    return {path.as_posix() for path in paths if "suites" in path.parts and path.suffix == ".py"}


def test_raft_labels_need_no_import_of_the_suite() -> None:
    command = [sys.executable, "-c", DRAW_A_VOTE]
    result = subprocess.run(command, cwd=REPOSITORY, text=True, capture_output=True, check=True)
    assert result.stdout.startswith("RequestVote")


def test_dependency_tracking_finds_the_lab_diagrams() -> None:
    expected = {
        "autograder/suites/raft/pictures/diagram/labels.py",
        "autograder/suites/shards/pictures/diagram.py",
    }
    assert expected <= lab_diagram_files()


@pytest.mark.parametrize("lab", ["kv", "replicated"])
def test_handout_of_one_lab_includes_the_lab_diagrams(lab: str) -> None:
    files = [path for path in project_files(REPOSITORY) if path.parts[0] == "autograder"]
    included = {path.as_posix() for path in without_other_suites(files, [LABS[lab]])}
    assert lab_diagram_files() <= included
