"""Saving and loading the diagrams of failed tests, as files named `<lab>.<test>.html` or `.svg`."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path

from msgspec.structs import replace

from autograder.base.verdict import LabVerdict, TestVerdict
from autograder.cluster.runner.outcome import Outcome
from autograder.report.diagram import Scene, draw
from autograder.report.events.lanes import readable_names
from autograder.report.page import tests_to_illustrate, with_details
from autograder.report.render.diagram_data import MAX_EMBEDDED_EVENTS
from autograder.report.states.edits import Edits


def failure_scene(verdict: TestVerdict, outcome: Outcome) -> Scene:
    """Combine a test's verdict and its failing run into a `Scene`, the input for a diagram."""
    return Scene(
        title=verdict.name,
        promise=verdict.expected,
        seen=verdict.evidence,
        command=verdict.command,
        minimized=verdict.smaller,
        rule=verdict.citation,
        failure=outcome.failure,
        verdict=verdict.verdict,
        events=outcome.trace.events,
        operations=list(outcome.history),
        evidence=outcome.evidence,
        cycle=outcome.cycle,
        names=readable_names(outcome.trace.names),
        states=outcome.states,
        errors=outcome.trace.errors,
    )


def failure_page(
    lab: str, verdict: TestVerdict, outcome: Outcome, edits: Edits | None = None
) -> str:
    """Return a failure in the viewer, as a complete page."""
    return _described(draw(failure_scene(verdict, outcome)).page(), verdict, outcome)


def save_page(
    folder: Path, lab: str, verdict: TestVerdict, outcome: Outcome, edits: Edits | None = None
) -> Path:
    """Save a `failure_page` and return its path."""
    return save_file(folder, lab, verdict.name, failure_page(lab, verdict, outcome, edits))


def save_figure(
    folder: Path, lab: str, verdict: TestVerdict, outcome: Outcome, edits: Edits | None = None
) -> None:
    """Save a failure as an HTML fragment and as an SVG, for inclusion in a report."""
    diagram = draw(failure_scene(verdict, outcome), MAX_EMBEDDED_EVENTS)
    save_file(folder, lab, verdict.name, _described(diagram.figure(), verdict, outcome))
    save_file(folder, lab, verdict.name, diagram.svg(words=False), "svg")


def _described(diagram: str, verdict: TestVerdict, outcome: Outcome) -> str:
    """Add a failure's fields to its diagram, which shows the nodes' state itself if it has any."""
    notice = outcome.states.notice if outcome.states and not outcome.states.steps else ""
    return with_details(diagram, replace(verdict, state=notice))


def save_file(folder: Path, lab: str, test: str, text: str, suffix: str = "html") -> Path:
    """Write one diagram file, creating the directory if needed, and return its path."""
    folder.mkdir(parents=True, exist_ok=True)
    path = folder / f"{lab}.{test}.{suffix}"
    path.write_text(text, encoding="utf-8")
    return path


def figures_in(folder: Path) -> Mapping[tuple[str, str], str]:
    """Return the HTML fragments that `save_figure` wrote, by lab and test."""
    return _read_files(folder, "html")


def drawings_in(folder: Path) -> Mapping[tuple[str, str], str]:
    """Return the self-contained SVGs that `save_figure` wrote, by lab and test."""
    return _read_files(folder, "svg")


def prune_figures(folder: Path, lab: LabVerdict, pattern: str = "*") -> None:
    """Delete the matching diagram files, except the HTML fragments that `tests_to_illustrate` selects."""
    drawn = {path.stem.partition(".")[2] for path in folder.glob("*.html")}
    needed = {f"{lab.lab}.{test.name}.html" for test in tests_to_illustrate(lab.reported, drawn)}
    for path in list(folder.glob(pattern)):
        if path.name not in needed:
            path.unlink()


def _read_files(directory: Path, suffix: str) -> Mapping[tuple[str, str], str]:
    contents = {}
    for path in directory.glob(f"*.{suffix}"):
        lab, _, test = path.stem.partition(".")
        contents[lab, test] = path.read_text(encoding="utf-8")
    return contents
