"""The layout of a game's screen, as a tree that a notebook and a web page can both display."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Literal

import msgspec

from autograder.cluster.runner.runs import Outcome
from autograder.play.game import Move
from autograder.play.picture import Chip, Row
from autograder.play.traffic import Line
from autograder.report.code_text import format_excerpt
from autograder.report.failure_text import split_fields
from autograder.report.page import render_fields
from autograder.report.states.failed_run import quote_calls, summarize_state
from autograder.sanitize import attributes, escaped, line
from autograder.verdict import TestVerdict

STYLE = Path(__file__).with_name("play.css")
_MAX_LINE = 200  # characters
_PICTURE_ROWS = 10  # of text, which a failure report leaves free for the picture
_STANDS_STILL = "Time is paused: press Run, Next message or +1 s."


class Element(msgspec.Struct, omit_defaults=True):
    """A part of a screen.

    Attributes:
        kind: The kind of element.
        key: A name that is unique on the screen. A front end reuses the element of the same key, so
            that the focus and typed text survive a move.
        look: The CSS classes.
        text: The HTML, the label of a button, or the value of a field while it is empty.
        title: The accessible name of a button or field.
        children: The contents of a box.
        move: The move of a button, to which the front end appends the values of `fields`. The front
            end itself handles the buttons without one: `run`, `undo`, `reset` and `save`.
        fields: The keys of those fields.
        disabled: Whether a button does nothing.
    """

    kind: Literal["box", "html", "button", "field"]
    key: str
    look: str = ""
    text: str = ""
    title: str = ""
    children: Sequence[Element] = ()
    move: Move = ()
    fields: Sequence[str] = ()
    disabled: bool = False


@dataclass
class Frame:
    """A game's state at one moment. `title` names the last move, and `failure` is HTML.

    `earlier` has the last lines of previous frames, which pass too quickly to be read.
    """

    now: float = 0.0
    rows: Sequence[Row] = ()
    lines: Sequence[Line] = ()
    goals: dict[str, bool] = field(default_factory=dict)
    legend: str = ""
    title: str = ""
    failure: str = ""
    is_over: bool = False
    earlier: Sequence[Line] = ()


def lay_out(frame: Frame, notice: str = "", is_running: bool = False) -> Element:
    """Return the whole screen. `lay_out(Frame())` has only the toolbar."""
    nodes = [row for row in frame.rows if row.id]
    rows = [_row(row, frame.is_over) for row in nodes]
    parts = [
        _toolbar(frame, is_running),
        _box("nodes", [_html("wires", "".join(_wires(nodes, frame.lines))), *rows]),
        *(_row(row, frame.is_over) for row in frame.rows if not row.id),
        _html("notice", notice and _tag("div", notice, role="alert")),
        _html("failure", frame.failure),
        _html("legend", "" if frame.failure else escaped(frame.legend)),
        _html("goals", "" if frame.failure else _goals(frame.goals)),
        _html("log", _log(frame, is_running) if frame.rows else ""),
    ]
    return Element("box", "play", "play tex2jax_ignore mathjax_ignore", children=parts)


def static_html(element: Element) -> str:
    """Return a screen as a picture, whose controls only look like controls."""
    inner = element.text if element.kind == "html" else escaped(element.text)
    inner += "".join(map(static_html, element.children))
    return f"<div{attributes(class_=element.look)}>{inner}</div>"


def render_failure(outcome: Outcome, move: int, moves: int) -> str:
    """Return the report of a run that failed during a move, or for `move` 0 as it started."""
    if outcome.failure and outcome.failure.stub:
        way_out = "Write it, or press Undo." if move else "Write it, and then play."
        return _tag("b", f"Not written yet: {outcome.failure.stub}. {way_out}", role="alert")
    excerpt = quote_calls(outcome)
    verdict = TestVerdict(
        name="", points=0, max_points=0, verdict=outcome.verdict, promise="", evidence=outcome.seen,
        seed=outcome.seed, command="play", virtual_seconds=0, real_seconds=0, failure=outcome.failure,
        code=format_excerpt(excerpt), excerpt=excerpt,
    )  # fmt: skip
    shown, folded = split_fields(verdict)
    del shown["test"], shown["repeat"]
    folded = {"details": folded.get("details", ""), "state": summarize_state(outcome)}
    when = f"at move {move} of {moves}" if move else "before the first move"
    heading = f"Stopped {when}. After you edit your code, the same moves run again."
    fields = render_fields(
        verdict, shown, {k: text for k, text in folded.items() if text}, "", _PICTURE_ROWS
    )
    return _tag("b", heading, role="alert") + fields


def _toolbar(frame: Frame, is_running: bool) -> Element:
    def button(key: str, label: str, *move: object, disabled: bool = False) -> Element:
        return Element(
            "button", key, f"play-button play-{key}", label, move=move, disabled=disabled
        )

    controls = [
        button("run", "Pause" if is_running else "Run", disabled=frame.is_over),
        button("next", "Next message", "next_message", disabled=frame.is_over),
        button("second", "+1 s", "wait", 1, disabled=frame.is_over),
        _html("clock", f"{frame.now:.3f} s"),
        button("undo", "Undo"),
        button("reset", "Reset"),
        button("save", "Save as a test"),
    ]
    return _box("toolbar", controls)


def _row(row: Row, is_over: bool) -> Element:
    name, controls = row.id or row.status, dict[str, Element]()
    for position, button in enumerate(row.buttons):
        fields = {f"{name} {each.name}": each for each in button.fields}
        for key, each in fields.items():
            box = Element("field", key, "play-field", each.default, key)
            controls[key] = _box("labeled", [_html("label", escaped(each.name), key), box], key)
        key = f"{name} {position}"
        controls[key] = Element(
            "button", key, "play-button", button.label, f"{button.label} {row.id}",
            move=(button.move, row.id) if button.takes_id else (button.move,), fields=[*fields],
            disabled=is_over or not button.enabled,
        )  # fmt: skip
    state = _tag("div", row.status, class_="play-status")
    state += f'<div class="play-chips">{"".join(map(_chip, row.chips))}</div>'
    badge = [_html("badge", escaped(row.id), name)] if row.id else []
    parts = [*badge, _html("state", state, name), _box("controls", [*controls.values()], name)]
    return Element("box", f"{name} row", f"play-row {_classes(row.look)}", children=parts)


def _chip(chip: Chip) -> str:
    note = _tag("small", chip.note) if chip.note else ""
    look = attributes(class_=f"play-chip {_classes(chip.look)}", title=line(chip.text, _MAX_LINE))
    return f"<span{look}>{note}{_tag('span', chip.text)}</span>"


def _wires(rows: Sequence[Row], lines: Sequence[Line]) -> Iterator[str]:
    """Yield an arc for the last message in each direction between two rows, which are equally tall."""
    position = {row.id: n for n, row in enumerate(rows)}
    last = {(each.src, each.dest, each.fate == "lost"): each for each in lines}
    for each in last.values():
        if each.src != each.dest and each.src in position and each.dest in position:
            src, dest = position[each.src], position[each.dest]
            look = f"{each.fate.replace(' ', '-')} {'upward' if dest < src else 'downward'}"
            look += " reply" if each.is_reply else ""
            style = f"--first: {min(src, dest)}; --span: {abs(dest - src)}; --rows: {len(rows)}"
            arc = attributes(class_=f"play-wire {_classes(look)}", style=style, data_sent=each.now)
            yield f"<div{arc}><i></i></div>"


def _goals(goals: dict[str, bool]) -> str:
    return "".join(
        _tag("div", f"✓ Done: {text}", class_="is-good") if is_done else _tag("div", f"Try: {text}")
        for text, is_done in goals.items()
    )


def _log(frame: Frame, is_running: bool) -> str:
    rows = []
    for each in (*frame.earlier, *frame.lines):
        route = f"{each.src} → {each.dest}" if each.dest else each.src and f"{each.src} prints"
        notes = [each.fate] if each.fate in ("lost", "in flight") else []
        notes += [f"{each.times} times"] if each.times > 1 else []
        cells = f"{each.now / 1e6:.3f}", route, each.text, ", ".join(notes)
        look = attributes(class_=_classes(each.fate.replace(" ", "-")))
        rows.append(f"<div{look}>{''.join(_tag('span', cell) for cell in cells)}</div>")
    hint = "" if is_running or frame.is_over else _STANDS_STILL
    title = _tag("b", frame.title) + _tag("span", hint)
    look = "play-lines is-running" if is_running else "play-lines"
    region = attributes(class_=look, role="group", aria_label="Messages", tabindex=0)
    return f"{title}<div{region}>{''.join(rows) or '<div>No messages.</div>'}</div>"


def _classes(look: str) -> str:
    return " ".join(f"is-{word}" for word in look.split())


def _tag(name: str, text: str, **values: str) -> str:
    return f"<{name}{attributes(**values)}>{escaped(line(text, _MAX_LINE))}</{name}>"


def _html(name: str, html: str, row: str = "") -> Element:
    return Element("html", f"{row} {name}".strip(), f"play-{name}", html)


def _box(name: str, children: Sequence[Element], row: str = "") -> Element:
    return Element("box", f"{row} {name}".strip(), f"play-{name}", children=children)
