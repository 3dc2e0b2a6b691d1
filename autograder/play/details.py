"""The details of a game: its Sequence, and the fields and code of the nodes that the player looks at."""

from __future__ import annotations

from autograder.cluster.runner.outcome import Outcome
from autograder.cluster.state_log import StateLog
from autograder.cluster.trace import Event
from autograder.report.diagram_input import Scene
from autograder.report.events.lanes import readable_names
from autograder.report.events.model import DiagramEvent
from autograder.report.render.diagram_data import build_drawing
from autograder.report.render.html import render_legend
from autograder.report.viewer.code import code_of
from autograder.report.viewer.details import Details, violation_of
from autograder.report.viewer.recording import Recording

ALL = "*"
_FOLDED_KINDS = ("ask", "disk", "file")  # a game polls its nodes in order to draw them


def state_log_for(subject: str) -> StateLog | None:
    """Return the log for the code of `ALL` nodes, for the fields of one, or for "" none."""
    if subject == ALL:
        return StateLog()
    return StateLog(traced=(), only=subject) if subject else None


def details_of(recording: Recording, outcome: Outcome, log: StateLog | None) -> Details:
    """Return the details of a replay. The Sequence shows every message that is not routine."""
    scene = Scene(
        title=recording.title, seen=outcome.seen, verdict=outcome.verdict, failure=outcome.failure,
        events=outcome.trace.events, operations=[*outcome.history], evidence=outcome.evidence,
        names=readable_names(outcome.trace.names), errors=outcome.trace.errors,
        states=log.states if log else None,
    )  # fmt: skip
    routine = {flight.message for flight in recording.flights if flight.is_routine}

    def is_folded(event: DiagramEvent) -> bool:
        kind = event.source.kind if isinstance(event.source, Event) else ""
        return event.message in routine or kind in _FOLDED_KINDS

    drawing = build_drawing(scene, is_folded=is_folded)
    return Details(
        drawing=drawing,
        legend=render_legend(drawing),
        code=code_of(scene),
        violation=violation_of(scene),
    )
