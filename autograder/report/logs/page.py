"""A run's log as a self-contained page, which `log.js` draws, searches and filters."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from importlib.resources import files

from autograder.base.sanitize import escaped, script_json
from autograder.report.logs.rows import MAX_DETAIL, OUTPUT_KINDS, Row
from autograder.report.logs.text import Log
from autograder.report.render.html import STATES_JS, document, render_failure
from autograder.report.states.page_data import page_data

MAX_ROWS = 300_000
MAX_CHARACTERS = 1 << 26
MAX_COLUMNS = 30  # further nodes share one more column
_FILES = files("autograder.report.logs")
_GROUPS = {  # the page's filters and the kinds of row that each one shows
    "output": OUTPUT_KINDS,
    "messages": ("send", "recv", "drop"),
    "state": ("state",),
    "operations": ("call", "return"),
    "faults": ("start", "exit", "crash", "pause", "resume", "slow", "clock", "fault"),
    "disk": ("disk", "file"),
}
_ALWAYS_SHOWN = ("variant", "verdict", "omitted")
_CONTROLS = """
<div class="log-controls" role="search">
<input type="search" id="log-search" aria-label="Search the log" placeholder="Search (press /)">
<button type="button" id="log-previous">Previous</button><button type="button" id="log-next">Next</button>
<label><input type="checkbox" id="log-only"> only matches</label>
<label><input type="checkbox" id="log-regex"> regular expression</label>
<label><input type="checkbox" id="log-split" checked> a column per node</label>
</div>
<div class="log-controls">
<fieldset id="log-groups"><legend>Show</legend></fieldset>
<fieldset id="log-nodes"><legend>Nodes</legend></fieldset>
</div>
<div id="log-body"><div id="log-window" role="listbox" aria-label="Log lines" tabindex="0">
<div id="log-head" aria-hidden="true"></div><div id="log-rows" role="presentation"></div></div>
<div id="log-state" class="run-state"></div></div>
<pre id="log-detail" role="region" aria-label="Selected line" tabindex="0">Select a line to read all
of it. Keys: arrows, Page Up, Page Down, Home and End move; n and N go to the next and previous
match.</pre>
<p id="log-status" role="status"></p>
"""


def log_page(log: Log, text_file: str) -> str:
    """Render a log. `text_file` is the name of its plain-text version, which omits no row."""
    rows, notice = _fit(log.rows, text_file)
    content = _page_data(rows)
    if log.states and log.states.steps:
        content["states"] = page_data(log.states, [row.position for row in rows], log.involved)
    elif log.states:
        notice = f"{notice} {log.states.notice}".strip()
    data, verdict = script_json(content), log.verdict.value
    inside = (
        f'<header tabindex="0"><h1 class="run-title"><span class="run-verdict {verdict.lower()}">'
        f"{verdict}</span> {escaped(log.title)}</h1>"
        f"{render_failure('', log.failure, log.command)}"
        + (f'<p class="run-problem">{escaped(notice)}</p>' if notice else "")
        + f"<noscript>This page needs JavaScript. {escaped(text_file)} has the same log.</noscript>"
        + f"</header>{_CONTROLS.replace(chr(10), ' ')}"
        + f'<script type="application/json" id="log-data">{data}</script>'
    )
    style, script = (_FILES.joinpath(name).read_text("utf-8") for name in ("log.css", "log.js"))
    return document(log.title, inside, style, STATES_JS + script)


def _fit(rows: Sequence[Row], text_file: str) -> tuple[Sequence[Row], str]:
    """Return the first and last rows that fit on a page, and a notice if any are omitted."""
    first, last = _count_fitting(rows), _count_fitting(reversed(rows))
    omitted = len(rows) - first - last
    if omitted <= 0:
        return rows, ""
    notice = f"{omitted:,} lines in the middle of the run are omitted. {text_file} has all of them."
    return [*rows[:first], Row(rows[first].now, "", "omitted", notice), *rows[-last:]], notice


def _count_fitting(rows: Iterable[Row]) -> int:
    """Count the leading rows that fill at most half of a page."""
    count, room = 0, MAX_CHARACTERS // 2
    for row in rows:
        room -= min(len(row.text), MAX_DETAIL)
        if room < 0 or count == MAX_ROWS // 2:
            break
        count += 1
    return count


def _page_data(rows: Sequence[Row]) -> dict[str, object]:
    """Return the rows as parallel arrays. A row in column -1 spans all columns."""
    names = sorted({row.column or row.node for row in rows} - {""}, key=_column_order)
    column = {name: min(index, MAX_COLUMNS) for index, name in enumerate(names)}
    kinds = {kind: index for index, kind in enumerate(dict.fromkeys(row.kind for row in rows))}
    group = {kind: name for name, members in _GROUPS.items() for kind in members}
    return {
        "columns": names[:MAX_COLUMNS] + ["others"] * (len(names) > MAX_COLUMNS),
        "kinds": list(kinds),
        "groups": ["" if kind in _ALWAYS_SHOWN else group.get(kind, "test") for kind in kinds],
        "filters": [*_GROUPS, "test"],
        "now": [row.now for row in rows],
        "node": [row.node for row in rows],
        "column": [column.get(row.column or row.node, -1) for row in rows],
        "kind": [kinds[row.kind] for row in rows],
        "text": [_shorten(row.text) for row in rows],
    }


def _column_order(name: str) -> tuple[bool, str]:
    """Sort clients after servers, and `n2` before `n10`."""
    is_client = re.fullmatch(r"[cp]\d+|test", name) is not None
    return is_client, re.sub(r"\d+", lambda digits: digits[0].zfill(9), name)


def _shorten(text: str) -> str:
    return text if len(text) <= MAX_DETAIL else f"{text[:MAX_DETAIL]}… (cut; see the text log)"
