"""The parts of a recording that the stage does not need: the Sequence, the Log and the code."""

from __future__ import annotations

from collections.abc import Sequence

import msgspec

from autograder.base.sanitize import MAX_SENTENCE, line
from autograder.checkers.history import History
from autograder.cluster.trace import Trace
from autograder.cluster.transcript import Transcript
from autograder.report.diagram_input import Scene
from autograder.report.logs.rows import Row, all_rows
from autograder.report.logs.table import LogTable, log_table
from autograder.report.render.diagram_data import Drawing
from autograder.report.viewer.code import Code


class Cursor(msgspec.Struct, frozen=True):
    """A time in microseconds, with the address of a node or "", and the number of a message or -1."""

    time: int
    node: str = ""
    message: int = -1


class Details(msgspec.Struct, tag="details", tag_field="is", kw_only=True):
    """The details of a run. They quote the program, so a shared game has none.

    Attributes:
        drawing: The Sequence.
        legend: The explanation of its shapes, as HTML.
        log: The Log, or None for a game, whose Log lists the recording's flights and prints.
        code: The input of the debugger, or None if the nodes' state was not recorded.
        violation: The event at which the viewer opens, or None if the run has passed.
    """

    drawing: Drawing
    legend: str
    log: LogTable | None = None
    code: Code | None = None
    violation: Cursor | None = None


def violation_of(scene: Scene) -> Cursor | None:
    """Return the event that a check rejected, or else the moment of the mistake, or else the end."""
    failure = scene.failure
    if failure and failure.rejected:
        event = failure.rejected[0]
        message = -1 if event.message is None else event.message
        return Cursor(event.time, line(event.node, MAX_SENTENCE), message)
    return Cursor(scene.moment, line(scene.at_fault, MAX_SENTENCE)) if scene.seen else None


def log_of(scene: Scene, transcripts: Sequence[Transcript], size: int) -> LogTable:
    """Return a scene's log in about `size` characters. Prints come from its own transcript, if any."""
    own = next((each for each in transcripts if each.trace.events is scene.events), None)
    if own is None:
        trace = Trace()
        trace.events, trace.errors = [*scene.events], scene.errors
        own = Transcript(trace, History())
    rows = all_rows(own, scene.states, scene.operations)
    end = rows[-1].now if rows else 0
    verdict = line(f"{scene.verdict.value} {scene.headline}".strip(), MAX_SENTENCE)
    return log_table([*rows, Row(end, "", "verdict", verdict)], scene.moment, size)
