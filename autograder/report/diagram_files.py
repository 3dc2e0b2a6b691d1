"""A run's outcome in the viewer: as a page of its own, or as a figure for a report."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

import msgspec

from autograder.base.verdict import TestVerdict
from autograder.cluster.runner.outcome import Outcome
from autograder.report.diagram import Diagram, Scene, draw
from autograder.report.events.lanes import readable_names
from autograder.report.figure_files import save_file
from autograder.report.page import render_details, with_details
from autograder.report.render.diagram_data import MAX_EMBEDDED_EVENTS
from autograder.report.states.edits import Edits
from autograder.report.viewer.pages import drawing_in, run_figure, run_page


def outcome_scene(title: str, command: str, outcome: Outcome) -> Scene:
    """Return the `Scene` of a run that has no verdict of its own. `command` repeats it."""
    failure = outcome.failure
    return Scene(
        title=title,
        promise=failure.expected if failure else "",
        seen=outcome.seen,
        command=command,
        rule=failure.rule.cite(failure.clause) if failure and failure.rule else "",
        failure=failure,
        verdict=outcome.verdict,
        events=outcome.trace.events,
        operations=list(outcome.history),
        evidence=outcome.evidence,
        cycle=outcome.cycle,
        names=readable_names(outcome.trace.names),
        states=outcome.states,
        errors=outcome.trace.errors,
    )


def failure_scene(verdict: TestVerdict, outcome: Outcome) -> Scene:
    """Combine a test's verdict and its failing run into a `Scene`."""
    return replace(
        outcome_scene(verdict.name, verdict.command, outcome),
        promise=verdict.expected,
        seen=verdict.evidence,
        minimized=verdict.smaller,
        rule=verdict.citation,
        verdict=verdict.verdict,
    )


def outcome_page(lab: str, title: str, command: str, outcome: Outcome) -> str:
    """Return a run in the viewer, as a complete page."""
    return run_page(lab, outcome_scene(title, command, outcome), transcripts=outcome.transcripts)


def failure_page(
    lab: str, verdict: TestVerdict, outcome: Outcome, edits: Edits | None = None
) -> str:
    """Return a test's failure in the viewer, as a complete page."""
    scene, finding = failure_scene(verdict, outcome), render_details(_stateless(verdict, outcome))
    return run_page(lab, scene, transcripts=outcome.transcripts, finding=finding, edits=edits)


def save_page(
    folder: Path, lab: str, verdict: TestVerdict, outcome: Outcome, edits: Edits | None = None
) -> Path:
    """Save a `failure_page` and return its path."""
    return save_file(folder, lab, verdict.name, failure_page(lab, verdict, outcome, edits))


def save_figure(
    folder: Path,
    lab: str,
    verdict: TestVerdict,
    outcome: Outcome,
    edits: Edits | None = None,
    is_whole: bool = False,
) -> None:
    """Save a failure as an HTML fragment and as an SVG, for a report. See `run_figure` for `is_whole`.

    A hidden test, which has no command, gets only its message diagram. The viewer's log and values
    would reveal more of its script, and a program could print whatever it receives.
    """
    scene, described = failure_scene(verdict, outcome), _stateless(verdict, outcome)
    if verdict.command:
        figure = run_figure(
            lab,
            scene,
            transcripts=outcome.transcripts,
            finding=render_details(described),
            edits=edits,
            is_whole=is_whole,
        )
    else:
        diagram = draw(replace(scene, states=None), MAX_EMBEDDED_EVENTS)
        figure = with_details(diagram.figure(), described)
    save_file(folder, lab, verdict.name, figure)
    if drawing := drawing_in(figure):  # which is faster than building it again
        save_file(folder, lab, verdict.name, Diagram(scene, drawing).svg(words=False), "svg")


def _stateless(verdict: TestVerdict, outcome: Outcome) -> TestVerdict:
    """Return a verdict without the summary of the nodes' state, but with the reason why there is none."""
    notice = outcome.states.notice if outcome.states and not outcome.states.steps else ""
    return msgspec.structs.replace(verdict, state=notice)
