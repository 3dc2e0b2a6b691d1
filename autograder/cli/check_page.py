"""The page of `autograder check --html`.

The modules that draw are slow to import and rarely needed, so each function imports its own.
"""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

from autograder.base.error_codes import ErrorTable
from autograder.base.sanitize import MAX_EVIDENCE, escaped, line
from autograder.base.verdict import Verdict
from autograder.checkers.histories.result import Judged
from autograder.cli.check_output import FileWording, explanation, verdict_line


class Figure(NamedTuple):
    """One file's part of the page. An unusable file has only a summary."""

    file: Path
    summary: str
    html: str = ""
    is_wrong: bool = False


def draw_history(judged: Judged, file: Path) -> Figure:
    """Draw a history and its evidence."""
    from autograder.report.diagram import Scene, draw

    finding, operations = judged.finding, judged.operations
    if judged.model is not None:
        operations = list(map(FileWording(judged).display, operations))
    timed = any(record.invoked or record.returned for record in judged.recording.records)
    clock = "times count from the first event" if timed else "times show only the order of events"
    is_wrong = finding.verdict is Verdict.FAIL
    scene = Scene(
        title=file.name,
        seen=f"{explanation(judged) if is_wrong else finding.sentence} ({clock})".strip(),
        verdict=finding.verdict,
        operations=operations,
        evidence=[operations[judged.position(each)] for each in judged.evidence],
        cycle=finding.cycle,
        errors=ErrorTable("kv") if judged.model and judged.model.doubts else ErrorTable(),
    )
    return Figure(file, verdict_line(judged), draw(scene).figure(), is_wrong)


def page(figures: Sequence[Figure]) -> str:
    """Return the page. Of several figures, only the first wrong one is unfolded."""
    from autograder.report.page import fold
    from autograder.report.render.html import document

    if len(figures) == 1:
        return document(figures[0].file.name, figures[0].html)
    shown = next((figure for figure in figures if figure.is_wrong), None)
    title = f"{len(figures)} histories"
    parts = [f"<h1>{title}</h1>"]
    for figure in figures:
        heading = escaped(line(f"{figure.file}: {figure.summary}", MAX_EVIDENCE))
        parts.append(fold(heading, figure.html, figure is shown) or f"<p>{heading}</p>")
    return document(title, f'<div class="run-histories">{"".join(parts)}</div>')
