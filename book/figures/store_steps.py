"""The states of the example stores, step by step, reconstructed from the messages of a run."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping
from typing import Any

from autograder.cluster.trace import Message
from book.figures.drawing import Tone
from book.figures.page import Figure
from book.figures.runs import Run
from book.figures.steps import Step, steps


def messages(run: Run, kind: str = "deliver") -> Iterator[tuple[float, Message, dict[str, Any]]]:
    """Yield the time in seconds, the message and its body for each event of one kind."""
    for event in run.outcome.trace.events:
        if event.kind == kind and event.message:
            yield event.now / 1e6, event.message, json.loads(bytes(event.message.line))["body"]


def on_call(run: Run, doctors: Mapping[str, str]) -> Figure:
    """Draw who is on call in `isolation/ward.py`, given the doctors' names by client ID."""
    remaining = list(doctors.values())
    state = {f"{name}'s snapshot": "" for name in remaining} | {"database": ", ".join(remaining)}
    rows = []
    history = list(run.outcome.history)
    callers: dict[tuple[str, int | None], str] = {}
    for _, message, _ in messages(run, "send"):
        if message.operation is not None:
            callers[message.src, message.msg_id] = doctors[history[message.operation].client]
        name = callers.get((message.dest, message.in_reply_to), "")
        if message.type == "begun":
            state[f"{name}'s snapshot"] = state["database"]
            rows.append(Step(f"{name} begins", dict(state)))
        elif message.type == "committed":
            remaining.remove(name)
            state["database"] = ", ".join(remaining) or "nobody"
            tones: dict[str, Tone] = {f"{name}'s snapshot": "key"}
            tones["database"] = "plain" if remaining else "wrong"
            rows.append(Step(f"{name} signs off and commits", dict(state), tones))
    return steps(rows)


def log_slots(run: Run) -> Figure:
    """Draw the slots of the log in `gossip_bugs/orders.py`, and the position of its consumer."""
    slots = ["free" for _, message, _ in messages(run) if message.type == "send"]
    rows, seen, position = [], set[int](), 0
    for _, message, body in messages(run):
        desk = f"Desk {message.src.removeprefix('n')}"
        if message.type == "cas" and slots[body["from"]] == "free":
            slots[body["from"]] = "reserved"
            event = f"{desk} reserves offset {body['from']}"
        elif message.type == "write":
            slots[int(body["key"].split()[-1])] = body["value"]
            event = f"{desk}'s write arrives"
        elif message.type == "poll_ok":
            orders = dict(body["orders"])
            seen.update(orders)
            position = max(seen, default=-1) + 1
            event = f"The kitchen polls and receives {', '.join(orders.values()) or 'nothing'}"
        else:
            continue
        state = {f"offset {offset}": order for offset, order in enumerate(slots)}
        tones: dict[str, Tone] = {f"offset {n}": "wrong" for n in range(position) if n not in seen}
        rows.append(Step(event, {**state, "next poll": f"from {position}"}, tones))
    return steps(rows)


def door_views(run: Run) -> Figure:
    """Draw the latest total in `gossip_bugs/visitors.py`, and the total that each door last saw."""
    state: dict[str, object] = {"door 1 sees": "", "latest total": 0, "door 2 sees": ""}
    rows = []
    for _, message, body in messages(run):
        door = (message.dest if message.src == "seq-kv" else message.src).removeprefix("n")
        view = f"door {door} sees"
        if message.type in ("read_ok", "error"):
            state[view] = body.get("value", 0)
            stale = state[view] != state["latest total"]
            event = f"Door {door} reads{' an old state' * stale}"
            rows.append(Step(event, dict(state), {view: "wrong" if stale else "plain"}))
        elif message.type == "write":
            state[view] = state["latest total"] = body["value"]
            rows.append(Step(f"Door {door} adds 1 and writes", dict(state)))
    return steps(rows)


def branch_prices(run: Run) -> Figure:
    """Draw the prices that each branch of `gossip_bugs/prices.py` has received last."""
    state = {"branch 1": "", "branch 2": ""}
    tones: dict[str, Tone] = {}
    rows = []
    for _, message, body in messages(run):
        if message.type in ("set", "replicate"):
            branch = f"branch {message.dest.removeprefix('n')}"
            local = message.type == "set"
            state[branch] = ", ".join(f"{item} {price}" for item, price in body["prices"].items())
            tones[branch] = (
                "first" if (message.dest if local else message.src) == "n1" else "second"
            )
            event = f"A manager commits at {branch}" if local else f"A copy reaches {branch}"
            rows.append(Step(event, dict(state), dict(tones)))
    return steps(rows)
