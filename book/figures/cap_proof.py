"""One run of the CAP theorem's proof: what happens on each side of a partition."""

from __future__ import annotations

from book.figures.drawing import Canvas
from book.figures.page import Figure
from book.figures.runs import Run
from book.figures.store_steps import messages

LEFT, MIDDLE, RIGHT = 62, 165, 268


def two_sides(run: Run) -> Figure:
    """Draw a run of `stale_reads/replica.py` with the nodes east and west, as of its last read."""
    history = list(run.must_pass().outcome.history)
    written = [each.args[0] for each in history if each.name == "write"]
    read = [each for each in history if each.name == "read"][-1]
    received, lost = (
        ", ".join(
            str(body["price"]) for _, each, body in messages(run, kind) if each.type == "copy"
        )
        for kind in ("deliver", "drop")
    )
    correct = read.result == written[-1]
    writes = f"writes {', then '.join(map(str, written))}"
    result = f"reads {read.result}: {'correct' if correct else 'stale'}"
    canvas = Canvas(165)
    canvas.label((MIDDLE, 9), "partition", "quiet")
    canvas.line((MIDDLE, 20), (MIDDLE, 163), "quiet")
    canvas.box((LEFT, 42), (120, 42), f"employee\n{writes}")
    canvas.arrow((LEFT, 65), (LEFT, 104))
    canvas.box((LEFT, 130), (96, 48), f"East\nprice: {written[-1]}")
    canvas.box((RIGHT, 130), (120, 48), f"West\nreceived: {received}", "key")
    canvas.arrow((RIGHT, 104), (RIGHT, 65))
    canvas.box((RIGHT, 42), (120, 42), f"customer\n{result}", "plain" if correct else "wrong")
    if lost:
        canvas.arrow((LEFT + 50, 136), (MIDDLE, 136), "wrong")
        canvas.label((LEFT + 75, 120), f"{lost} lost", "wrong")
    return canvas.figure(f"The employee {writes}. West receives {received}. The customer {result}.")
