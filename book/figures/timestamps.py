"""The logical timestamps that the chat channel and the register put in their messages."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from textwrap import fill

from book.figures.drawing import WIDTH, Canvas, Point, Tone
from book.figures.page import Figure
from book.figures.runs import Run
from book.figures.steps import Step, steps
from book.figures.store_steps import messages

POST, RECEIPT = (104, 54), (104, 24)  # the sizes of the boxes
TOP, ROW = 56, 70


def vectors(run: Run, members: Sequence[str], highlighted: Sequence[str]) -> Figure:
    """Draw the posts of `event_order/by_vector.py`, and the last member's clock as she receives them."""
    reader = members[-1]
    x = {name: WIDTH * (n + 0.5) / len(members) for n, name in enumerate(members)}
    received = [(t, body) for t, m, body in messages(run) if m.type == "note" and m.dest == reader]
    posts = {body["text"]: (t, body) for t, m, body in messages(run, "send") if m.type == "note"}
    events = [(t, False, body) for t, body in received]
    for time, body in posts.values():  # posts without a cause share the first row
        events.append((time if sum(body["vector"].values()) > 1 else 0, True, body))
    rows = sorted({event[:2] for event in events})
    canvas = Canvas(TOP + ROW * len(rows) - 24)
    for name in members:
        canvas.label((x[name], 10), name, bold=True)
        canvas.arrow((x[name], 20), (x[name], canvas.height), "quiet")
    clock = (0,) * len(members)
    origins: dict[str, Point] = {}
    lines = []
    for time, is_post, body in sorted(events, key=lambda event: event[:2]):
        y, words = TOP + ROW * rows.index((time, is_post)), body["text"]
        name = body["author"] if is_post else reader
        vector = tuple(body["vector"].get(member, 0) for member in members)
        if name == reader:
            vector = clock = tuple(map(max, clock, vector))
        if is_post:
            tone: Tone = "key" if words in highlighted else "plain"
            canvas.box((x[name], y), POST, f"{fill(words, 13)}\n{vector}", tone)
            origins[words] = x[name], y + POST[1] / 2
        else:
            canvas.arrow(origins[words], (x[name] - RECEIPT[0] / 2, y))
            canvas.box((x[name], y), RECEIPT, str(vector))
        lines.append(f'{name} {"posts" if is_post else "receives"} "{words}" at {vector}')
    return canvas.figure("\n".join(lines))


def writes(run: Run, names: Mapping[str, str]) -> Figure:
    """Draw the writes to `register/last_write_wins.py` and what reads return, given client names."""
    history = list(run.outcome.history)
    rows: list[Step] = []
    name, latest = "", None
    for _, message, body in messages(run):
        if message.type in ("read", "write") and message.operation is not None:
            name = names[history[message.operation].client]
        if "stamp" not in body:
            continue
        state = {"value": body["value"], "timestamp": f"{body['stamp']:g}"}
        if message.type == "write":
            latest = body["value"]
            rows.append(Step(f"{name} writes", state))
        elif body["value"] == latest:
            rows.append(Step(f"{name} reads", state))
        else:
            rows[-1] = rows[-1]._replace(tones={"timestamp": "key"})
            rows.append(Step(f"{name} reads a stale value", state, {"value": "wrong"}))
    return steps(rows)
