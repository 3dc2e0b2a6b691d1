"""A test's run as HTML: the failure in two lines, the static SVG, and the recording that replaces it.

A page with figures from `run_figure` needs `ASSETS` once, at its end. If `render.html.document` builds
the page, pass it `STYLE` and `SCRIPT` instead. A figure that is alone in such a page fills the window.
"""

from __future__ import annotations

import base64
import gzip
import re
import zlib
from collections.abc import Sequence

import msgspec

from autograder.base.sanitize import MAX_EVIDENCE, MAX_SENTENCE, attributes, line
from autograder.cluster.transcript import Transcript
from autograder.report.diagram_input import Scene
from autograder.report.render.cycle import cycle_figure
from autograder.report.render.diagram_data import (
    MAX_EMBEDDED_EVENTS,
    MAX_EVENTS,
    Drawing,
    build_drawing,
)
from autograder.report.render.html import (
    CSS,
    JS,
    document,
    render_badge,
    render_finding,
    render_heading,
    render_legend,
    render_prose,
)
from autograder.report.render.svg import render_svg
from autograder.report.states.edits import Edits
from autograder.report.viewer import scripts
from autograder.report.viewer.code import code_of
from autograder.report.viewer.details import Details, log_of, violation_of
from autograder.report.viewer.observing import observe

STYLE = scripts.VIEWER_STYLE
SCRIPT = scripts.classic_script(scripts.FOLDER / "page.js")
ASSETS = f"<style>{CSS}{STYLE}</style><script>{SCRIPT}</script>"

PAGE_LOG, FIGURE_LOG = 6_000_000, 600_000  # characters of the Log, before compression
_MAX_JSON = 1 << 27  # bytes that are read from a stored figure
_HANDOUT = re.compile(r" in \S+\.md$")  # the end of a citation, for which the header has no room
_RECORDING = re.compile(r'<script type="application/gzip" class="run-recording">([^<]*)</script>')
_DRAWING = re.compile(r'<script type="application/json" class="run-data">([^<]*)</script>')


def run_page(
    lab: str,
    scene: Scene,
    *,
    transcripts: Sequence[Transcript] = (),
    finding: str = "",
    edits: Edits | None = None,
) -> str:
    """Return the viewer of a run as one file that works offline.

    Args:
        lab: The lab's name, which chooses the stage's picture. Any other name gives nodes and messages.
        scene: The run.
        transcripts: The outcome's transcripts. Without them, the Log has no prints.
        finding: The HTML of the failure's fields, which More unfolds. By default, the scene's.
        edits: The lines that have changed since the test last passed.
    """
    figure = _figure(lab, scene, transcripts, finding, edits, is_embedded=False)
    return document(scene.title, figure, STYLE, SCRIPT)


def run_figure(
    lab: str,
    scene: Scene,
    *,
    transcripts: Sequence[Transcript] = (),
    finding: str = "",
    edits: Edits | None = None,
    is_whole: bool = False,
) -> str:
    """Return the viewer as a fragment, for a report. Unless `is_whole`, it keeps less of a long run."""
    return _figure(lab, scene, transcripts, finding, edits, is_embedded=not is_whole)


def _figure(
    lab: str,
    scene: Scene,
    transcripts: Sequence[Transcript],
    finding: str,
    edits: Edits | None,
    is_embedded: bool,
) -> str:
    drawing = build_drawing(scene, MAX_EMBEDDED_EVENTS if is_embedded else MAX_EVENTS)
    recording = observe(lab, scene)
    log = log_of(scene, transcripts, FIGURE_LOG if is_embedded else PAGE_LOG)
    recording.end = max(recording.end, sum(log.delay))  # a print can follow the last event
    recording.details = Details(
        drawing=drawing,
        legend=render_legend(drawing),
        log=log,
        code=code_of(scene, edits, is_embedded),
        violation=violation_of(scene),
    )
    if scene.states and not scene.states.steps and scene.states.notice:
        reason = line(scene.states.notice, MAX_SENTENCE)
        recording.notice = f"{recording.notice} This page has no code. {reason}".lstrip()
    label = f"The run of {drawing.title}"
    return (
        f"<figure{attributes(class_='run-picture run-viewer', aria_label=label)}>"
        f"{_header(scene, finding, is_embedded)}"
        f'<div class="run-panes"></div><div class="run-static">{render_svg(drawing)}</div>'
        f"{_pack(msgspec.json.encode(recording))}</figure>"
    )


def _pack(recording: bytes) -> str:
    data = base64.b64encode(gzip.compress(recording, 6, mtime=0)).decode()
    return f'<script type="application/gzip" class="run-recording">{data}</script>'


def _unpack(found: re.Match[str]) -> bytes:
    return zlib.decompressobj(zlib.MAX_WBITS | 16).decompress(base64.b64decode(found[1]), _MAX_JSON)


def has_viewer(html: str) -> bool:
    """Return whether HTML has a figure from `run_figure`."""
    return _RECORDING.search(html) is not None


def figures_page(title: str, inside: str, style: str = "") -> str:
    """Wrap HTML in a page with only the scripts that its figures need, each once.

    The figure of a hidden test or of an earlier release is a message diagram without the viewer.
    """
    script = SCRIPT * has_viewer(inside) + JS * bool(_DRAWING.search(inside))
    return document(title, inside, STYLE * has_viewer(inside) + style, script)


def replace_text(figure: str, old: str, new: str) -> str:
    """Replace a text in a figure, and also in its compressed recording."""

    def repack(found: re.Match[str]) -> str:
        quoted = (msgspec.json.encode(text)[1:-1] for text in (old, new))
        return _pack(_unpack(found).replace(next(quoted), next(quoted)))

    return _RECORDING.sub(repack, figure).replace(old, new)


def _header(scene: Scene, finding: str, is_embedded: bool) -> str:
    """Render the failure in two lines. `page.js` adds the buttons, and folds the rest."""
    title, tag = line(scene.title, 120), "p" if is_embedded else "h1"
    observed = render_prose(line(scene.headline, MAX_SENTENCE) or title)
    expected = render_prose(line(" ".join(scene.promise.split()), MAX_SENTENCE))
    rule = render_prose(line(_HANDOUT.sub("", scene.rule), MAX_SENTENCE))
    return (
        f"<div{attributes(class_='run-header', data_command=line(scene.command, MAX_EVIDENCE))}>"
        f'<{tag} class="run-observed">{render_badge(scene.verdict)} <b>{observed}</b></{tag}>'
        f'<p class="run-expected"><span>{expected}</span> <cite>{rule}</cite></p>'
        f'<div class="run-rest">{render_heading(scene.verdict, title)}{finding or render_finding(scene)}'
        f"{cycle_figure(scene.cycle, 'dependency cycle')}</div></div>"
    )


class _StoredDetails(msgspec.Struct):
    drawing: Drawing


class _StoredRecording(msgspec.Struct):
    details: _StoredDetails


def drawing_in(figure: str) -> Drawing | None:
    """Return the Sequence of a stored figure, also of an earlier release, or None if it is unreadable."""
    try:
        if found := _RECORDING.search(figure):
            return msgspec.json.decode(_unpack(found), type=_StoredRecording).details.drawing
        found = _DRAWING.search(figure)
        return msgspec.json.decode(found[1], type=Drawing) if found else None
    except (ValueError, msgspec.MsgspecError, zlib.error):
        return None
