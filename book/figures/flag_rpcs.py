"""The RPCs of trucks that try to enter the lane, with the stored flag after each one."""

import math
from collections.abc import Iterator, Sequence
from itertools import groupby

from autograder.checkers import MAYBE, Operation
from autograder.cluster.trace import Message
from autograder.testing import Verdict
from book.figures.drawing import Tone
from book.figures.exchanges import Exchange, exchanges
from book.figures.page import Figure
from book.figures.rpc_drawing import Arrow, Result, Rpc, Server, draw_rpcs
from book.figures.runs import Run
from book.figures.store_rpcs import message_label
from labs.node import KeyDoesNotExist, PreconditionFailed

ERRORS = {MAYBE: "Maybe", KeyDoesNotExist.code: "no such key", PreconditionFailed.code: "rejected"}


def flag_rpcs(run: Run) -> Figure:
    """Draw one or two calls of `acquire`. Any other run gets its full message diagram."""
    calls = exchanges(run, ("get", "put"), clients=2)
    history = list(run.outcome.history)
    has_error = any(each.reply.body.get("code") not in (None, *ERRORS) for each in calls)
    if not calls or has_error or any(each.name != "acquire" or each.error for each in history):
        return run.figure()
    rows: list[Rpc | Result] = []
    for rpc, repeats in groupby(_rpcs(calls)):
        count = len(list(repeats))
        rows.append(rpc._replace(note=f"{count} times", note_tone="plain") if count > 1 else rpc)
    rows += _results(history)
    names = {client: f"Truck {client}" for client in sorted(row.client for row in rows)}
    return draw_rpcs(rows, names, Server("Store"), run.outcome.verdict is Verdict.PASS)


def _rpcs(calls: Sequence[Exchange]) -> Iterator[Rpc]:
    """Yield each call's row, and highlight the last put. `Maybe` hides an outcome, but versions don't."""
    value, version = "no value", 0
    puts = [each for each in calls if each.request.type == "put"]
    for call in calls:
        outcome = "not applied"
        if call.request.body.get("version") == version:
            value, version, outcome = f'"{call.request.body["value"]}"', version + 1, "applied"
        note = f"{call.client}'s put is\n{outcome}" if call in puts else ""
        tone: Tone = "key" if call in puts[-1:] else "plain"
        request, reply = Arrow(_label(call.request), tone), Arrow(_label(call.reply), tone)
        yield Rpc(call.client, request, reply, f"{value}\nversion {version}", tone, note, tone)


def _results(acquires: Sequence[Operation]) -> Iterator[Result]:
    inside = ""
    for each in sorted(acquires, key=lambda each: each.returned or math.inf):
        if each.returned is None:
            yield Result(each.client, "still waits", "" if inside else "but the lane is empty")
        else:
            yield Result(each.client, "enters the lane", inside and f"but {inside} is in it")
            inside = each.client


def _label(message: Message) -> str:
    return ERRORS[message.body["code"]] if message.type == "error" else message_label(message)
