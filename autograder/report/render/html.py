"""A diagram as HTML: the failure message, the static SVG, the legend and the data for `figure.js`."""

from __future__ import annotations

import base64
import hashlib
import re
from importlib.resources import files

from autograder.base.failure import Failure
from autograder.base.sanitize import (
    MAX_EVIDENCE,
    MAX_SENTENCE,
    attributes,
    block,
    escaped,
    line,
    script_json,
)
from autograder.base.verdict import Verdict
from autograder.cluster.runner.failure_parts import parts_of
from autograder.report.diagram_input import Scene, cause_fields
from autograder.report.events.spans import Span
from autograder.report.events.state_table import Cell
from autograder.report.render.cycle import cycle_figure
from autograder.report.render.diagram_data import Drawing, Row
from autograder.report.render.layout import Item, Layout
from autograder.report.render.svg import render_cell, render_shape, render_span, render_svg
from autograder.report.viewer import scripts

_SHEETS = (files("autograder.report.render").joinpath(name) for name in ("page.css", "cycle.css"))
CSS = scripts.DIAGRAM_STYLE + "".join(sheet.read_text("utf-8") for sheet in _SHEETS)
JS = scripts.classic_script(scripts.FOLDER / "sequence" / "figure.js")
ASSETS = f"<style>{CSS}</style><script>{JS}</script>"
_COLOR_PAIR = re.compile(r"(--[\w-]+): light-dark\((#\w+), #\w+\)")
_CODE = re.compile(r"`([^`\n]+)`")


def standalone_css() -> str:
    """Return the SVG's CSS with each color variable replaced by its value in the light theme.

    This is for printing, and for viewers that do not support CSS variables.
    """
    colors = dict(_COLOR_PAIR.findall(CSS))
    rules = [rule for rule in CSS.splitlines() if rule.startswith(".run-svg")]
    return re.sub(r"var\((--[\w-]+)\)", lambda match: colors[match[1]], "".join(rules))


def content_security_policy(script: str) -> str:
    """Return a `<meta>` policy that allows only our script and forbids network access."""
    digest = base64.b64encode(hashlib.sha256(script.encode()).digest()).decode()
    rules = f"default-src 'none'; style-src 'unsafe-inline'; script-src 'sha256-{digest}'"
    rules += "; base-uri 'none'; form-action 'none'"  # `default-src` does not cover these
    return f'<meta http-equiv="Content-Security-Policy" content="{rules}">'


def document(title: str, inside: str, style: str = "", script: str = JS) -> str:
    """Wrap HTML in a self-contained page with the shared styles, an additional `style` and a script."""
    policy = content_security_policy(script)
    return (
        f'<!doctype html><html lang="en"><head><meta charset="utf-8">{policy}'
        '<meta name="viewport" content="width=device-width, initial-scale=1">'
        f"<title>{escaped(line(title, 120))}</title><style>{CSS}{style}</style></head>"
        f'<body class="run-page"><main class="run-main">{inside}</main>'
        f"<script>{script}</script></body></html>"
    )


def render_prose(text: str) -> str:
    """Escape a text, and render its parts between backticks as code."""
    return _CODE.sub(r"<code>\1</code>", escaped(text))


def render_failure(
    promise: str,
    seen: str,
    command: str,
    minimized: str = "",
    rule: str = "",
    state: str = "",
    failure: Failure | None = None,
) -> str:
    """Render the fields of a failure, omitting empty ones. `TestVerdict` describes the arguments."""
    first, _, rest = block(seen, MAX_EVIDENCE).partition("\n")
    opened = " open" if parts_of(seen, failure).tasks else ""  # the tasks often show the cause
    more = f"<details{opened}><summary>full message</summary><pre>{escaped(rest)}</pre></details>"
    parts = [
        ("expected", render_prose(block(promise, MAX_SENTENCE)), ""),
        ("observed", escaped(first) + (more if rest.strip() else ""), "reason"),
        *((term, escaped(text), "") for term, text in cause_fields(failure).items()),
        ("handout", render_prose(line(rule, MAX_SENTENCE)), ""),
        ("state", state and f"<pre>{escaped(block(state, MAX_EVIDENCE))}</pre>", ""),
        ("repeat", f"<code>{escaped(line(command, MAX_SENTENCE))}</code>" if command else "", ""),
        ("minimized", escaped(line(minimized, MAX_SENTENCE)), ""),
    ]
    rows = (
        f"<dt>{term}</dt><dd{attributes(class_=look) if look else ''}>{value}</dd>"
        for term, value, look in parts
        if value
    )
    return f'<dl class="run-finding">{"".join(rows)}</dl>'


def render_finding(scene: Scene) -> str:
    """Render the fields of a scene's failure."""
    notice = scene.states.notice if scene.states and not scene.states.steps else ""
    finding = (scene.promise, scene.seen, scene.command, scene.minimized, scene.rule, notice)
    return render_failure(*finding, scene.failure)


def render_figure(scene: Scene, drawing: Drawing) -> str:
    """Render a diagram without the viewer's other views, for a page that includes `ASSETS`."""
    data = script_json(drawing)
    name = f"run-{hashlib.sha256(data.encode()).hexdigest()[:12]}"
    label = f"Message diagram of {drawing.title}"
    return (
        f"<figure{attributes(class_='run-picture', id=name, role='group', aria_label=label)}>"
        f"{render_heading(scene.verdict, drawing.title)}"
        f"{render_finding(scene)}"
        f"{cycle_figure(scene.cycle, 'dependency cycle')}"
        f'<div class="run-live"></div><div class="run-static">{render_svg(drawing)}</div>'
        f"{render_legend(drawing)}"
        f'<script type="application/json" class="run-data">{data}</script></figure>'
    )


def render_heading(verdict: Verdict, title: str) -> str:
    """Render a test's verdict and name."""
    return f'<p class="run-title">{render_badge(verdict)} {escaped(title)}</p>'


def render_badge(verdict: Verdict) -> str:
    """Render a verdict."""
    return f'<span class="run-verdict {verdict.value.lower()}">{verdict.value}</span>'


_LEGEND_ROWS = [  # CSS classes, whether the shape is an arrow, and its meaning
    ("message request", True, "a request"),
    ("message reply", True, "a reply"),
    ("message request lost", True, "a lost message"),
    ("message request copy", True, "a duplicated message"),
    ("message request late", True, "a message delayed by more than 0.1 s"),
    ("mark crash", False, "a crash"),
    ("mark disk", False, "a disk operation"),
    ("mark start", False, "a node starts"),
    ("mark other", False, "another event"),
    ("found", False, "the failure"),
]
_LEGEND_SPANS = [
    ("operation ok", "an operation, from its call to its return"),
    ("operation open", "an operation with an unknown outcome: Maybe, or no reply"),
    ("operation error", "an operation that failed and had no effect"),
    ("operation evidence", "operations that contradict each other"),
    ("holds", "a client or participant holds a lock, or a group owns the shard"),
    ("band down", "a node is down"),
    ("band paused", "a node is paused"),
]


def render_legend(drawing: Drawing) -> str:
    """Render the collapsed legend, to which the script adds its controls."""
    span_layout = Layout(
        40, {0: 4, 1: 20}, [], 0, [Item(0, False, [], 3), Item(1, False, [], 17)], 20
    )
    items = []
    for look, is_arrow, meaning in _LEGEND_ROWS:
        row = Row(0, 0, 0 if is_arrow else 1, 1 if is_arrow else -1, look, "", "", "", "", "")
        row_layout = Layout(
            40, {0: 4, 1: 36 if is_arrow else 20}, [], 0, [Item(0, False, [], 10)], 20, 32
        )
        items.append(
            _legend_item(
                f'<g class="row {look}">{"".join(render_shape(row, row_layout.items[0], row_layout))}</g>',
                meaning,
            )
        )
    items += [
        _legend_item(render_span(Span(1, 0, 1, look, meaning), span_layout), meaning)
        for look, meaning in (
            *_LEGEND_SPANS,
            *(drawing.board.legend_spans if drawing.board else ()),
        )
    ]
    if drawing.board:
        items += [_legend_item(render_cell(Cell(0, 0, 0, 0, look, words, words), 20, 10, 39), meaning)
                  for look, words, meaning in drawing.board.legend_cells]  # fmt: skip
    legend = f'<summary>Legend and options</summary><ul class="run-legend">{"".join(items)}</ul>'
    note = (
        f"<p>{drawing.left_out:,} events far from the rows shown here are omitted from this page.</p>"
        if drawing.left_out
        else ""
    )
    inferred = f'<p class="run-inferred">{escaped(drawing.board.note)}</p>' if drawing.board else ""
    return f'{inferred}<details class="run-more">{legend}{note}</details>'


def _legend_item(shape: str, meaning: str) -> str:
    icon = f'<svg class="run-svg" width="40" height="20" aria-hidden="true">{shape}</svg>'
    return f"<li>{icon}{meaning}</li>"
