"""The run and the diagram of Figure 8 in the Raft paper."""

from __future__ import annotations

import pytest
from syrupy.assertion import SnapshotAssertion

from autograder.base.verdict import Verdict
from autograder.report.render.diagram_data import Drawing
from book.figures.figure_8 import figure_8, lost_entry
from book.figures.runs import Run, run
from tests.mutants.mutants import SOLUTIONS


@pytest.fixture(scope="module")
def lost() -> Run:
    return lost_entry()


@pytest.mark.slow
def test_an_applied_entry_is_lost(lost: Run, snapshot: SnapshotAssertion) -> None:
    assert lost.outcome.verdict is Verdict.FAIL
    assert lost.outcome.seen == snapshot


def test_the_reference_loses_nothing() -> None:
    run(figure_8, root=SOLUTIONS).must_pass()


def shown(drawing: Drawing) -> list[str]:
    """Return the labels of the rows that are shown first."""
    return [drawing.rows[place].text for place in drawing.open]


def log_of(drawing: Drawing, server: str, row: int) -> list[str]:
    """Return the cells of a server's log at a row."""
    assert drawing.board is not None
    lane = next(n for n, lane in enumerate(drawing.lanes) if server in (lane.id, lane.name))
    cells = [cell for cell in drawing.board.at(row) if cell.lane == lane and cell.text]
    return [cell.text for cell in sorted(cells, key=lambda cell: cell.line)]


def test_diagram_shows_key_events_in_order(lost: Run) -> None:
    texts = shown(lost.picture.drawing)
    story = [
        "leader in term 2", "receives command x", "crashes", "leader in term 3", "receives command y",
        "leader in term 4", "applies x (index 2, term 2): stored on 3 of 5 servers", "leader in term 5",
        "deletes x, which n1 has applied", "applies y", "State Machine Safety",
    ]  # fmt: skip
    places = [next(n for n, text in enumerate(texts) if words in text) for words in story]
    assert places == sorted(places)


def test_its_board_shows_the_entry_overwritten(lost: Run) -> None:
    drawing = lost.picture.drawing
    assert drawing.board is not None
    first, last = drawing.board.rows[0], drawing.board.rows[-1]
    assert log_of(drawing, "n2", first) == ["a t1✓", "x t2"]
    assert log_of(drawing, "n3", first) == ["a t1"]
    assert log_of(drawing, "n2", last) == ["a t1✓", "y t3"]
    assert log_of(drawing, "n1", last) == ["a t1✓", "x t2✓"]
    framed = {(cell.lane, cell.line) for cell in drawing.board.at(last) if cell.look == "broken"}
    assert framed == {(0, 2), (4, 2)}, "entry 2 of n1 and of n5 contradict each other"
