"""The RPCs of the programs in `lost_update/`, with the server's state after each one."""

from __future__ import annotations

import json
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Literal

from autograder.checkers import Operation
from autograder.cluster.trace import Message
from autograder.testing import Verdict
from book.figures.drawing import Tone
from book.figures.page import Figure
from book.figures.rpc_drawing import CLIENTS, Arrow, Result, Rpc, Server, draw_rpcs
from book.figures.runs import Run
from book.figures.store_steps import messages
from labs.node import PreconditionFailed

REQUESTS = {"read", "write", "get", "put"}


@dataclass(frozen=True)
class Attempt:
    """A request that the server handled or the network lost, and the server's state afterward."""

    now: int
    operation: Operation
    request: Message
    reply: Message | None
    state: str

    @property
    def applied(self) -> bool:
        """Whether the server stored the request's value."""
        return self.reply is not None and self.reply.type in ("put_ok", "write_ok")

    @property
    def rejected(self) -> bool:
        """Whether the server found a different version."""
        return self.reply is not None and self.reply.body.get("code") == PreconditionFailed.code


def store_rpcs(
    run: Run, names: Sequence[str], highlight: Literal["write", "rejection"] = "write"
) -> Figure:
    """Draw a run's RPCs in the server's order, and highlight the last write or rejection.

    The drawing has room for one key and two clients, whose labels are `names`. A reader may edit the
    scenario, so a run that does not fit, or fails outside a checker, gets its full message diagram.
    """
    attempts = _attempts(run)
    clients = sorted({each.operation.client for each in attempts})
    keys = {(each.request.dest, each.request.body.get("key")) for each in attempts}
    passed = run.outcome.verdict is Verdict.PASS
    checked = passed or bool(run.outcome.evidence)
    if not checked or len(keys) != 1 or len(clients) > len(names[: len(CLIENTS)]):
        return run.figure()
    operations = [each for each in run.outcome.history if each.client in clients]
    puts = [each for each in operations if each.name == "put" and each.returned is not None]
    rows: list[Attempt | Operation] = [*attempts, *puts]
    rows.sort(key=lambda row: row.now if isinstance(row, Attempt) else row.returned or 0)
    deciding = [a for a in attempts if (a.applied if highlight == "write" else a.rejected)][-1:]

    labels = dict(zip(clients, names, strict=False))
    drawn: list[Rpc | Result] = []
    for row in rows:
        if isinstance(row, Attempt):
            rpc = _rpc(run, row, "key" if row in deciding else "plain")
            if overwritten := _overwritten_client(row, attempts):
                rpc = rpc._replace(note=f"overwrites\n{labels[overwritten]}'s update")
            drawn.append(rpc)
        else:
            drawn.append(_result(row, attempts))
    return draw_rpcs(drawn, labels, Server(), passed)


def _attempts(run: Run) -> list[Attempt]:
    """Return the clients' attempts. The state follows from the writes that the server accepted."""
    history = list(run.outcome.history)
    sent = [message for _, message, _ in messages(run, "send") if message.type in REQUESTS]
    requests = {(each.src, each.msg_id): each for each in sent}
    state = "no value\nversion 0" if any("key" in each.body for each in sent) else "count 0"
    attempts = []
    reply: Message | None
    for event in run.outcome.trace.events:
        if (message := event.message) is None:
            continue
        if event.kind == "drop" and message.type in REQUESTS:
            request, reply = message, None
        elif event.kind == "send" and (message.dest, message.in_reply_to) in requests:
            request, reply = requests[message.dest, message.in_reply_to], message
        else:
            continue
        if message.type == "put_ok":
            state = f"{json.dumps(request.body['value'])}\nversion {request.body['version'] + 1}"
        elif message.type == "write_ok":
            state = f"count {request.body['number']}"
        if request.operation is not None:
            attempts.append(Attempt(event.now, history[request.operation], request, reply, state))
    return attempts


def message_label(message: Message) -> str:
    """Format a message as the chapter writes it, but without the key."""
    body, name = message.body, message.type.title().replace("_", "")
    fields = [json.dumps(body[field]) for field in ("number", "value", "version") if field in body]
    return f"{name}({', '.join(fields)})" if fields else name


def _rpc(run: Run, attempt: Attempt, tone: Tone) -> Rpc:
    client = attempt.operation.client
    request = _arrow(run, attempt.request, message_label(attempt.request), tone)
    if attempt.reply is None:
        return Rpc(client, request, None, attempt.state, "quiet")
    label = "rejected" if attempt.rejected else message_label(attempt.reply)
    rpc = Rpc(client, request, _arrow(run, attempt.reply, label, tone), attempt.state, tone)
    if tone == "key" and attempt.rejected:
        note = f"the version is\nnot {attempt.request.body['version']}"
        return rpc._replace(note=note, note_tone=tone)
    return rpc


def _result(put: Operation, attempts: list[Attempt]) -> Result:
    """Return the outcome that a clerk reports, with a remark if the server did the opposite."""
    applied = any(each.applied for each in attempts if each.operation == put)
    outcome = {None: "success", PreconditionFailed.code: "failure"}.get(put.error, "an error")
    wrong = outcome == ("failure" if applied else "success")
    truth = "but it was applied" if applied else "but it was never applied"
    return Result(put.client, f"reports {outcome}", truth if wrong else "")


def _arrow(run: Run, message: Message, label: str, tone: Tone) -> Arrow:
    if any(each == message for _, each, _ in messages(run, "drop")):
        return Arrow(label, "wrong", is_lost=True)
    if _is_late(run, message):
        return Arrow(f"{label.partition('(')[0]}, too late", "quiet")
    return Arrow(label, tone)


def _is_late(run: Run, message: Message) -> bool:
    """Return whether this is a reply, but not the first to arrive for its request."""
    call = message.dest, message.in_reply_to
    replies = [each for _, each, _ in messages(run) if (each.dest, each.in_reply_to) == call]
    return message.in_reply_to is not None and replies[:1] != [message]


def _overwritten_client(attempt: Attempt, attempts: list[Attempt]) -> str | None:
    """Return the client that wrote between this operation's read and its write, if any."""
    own = [n for n, each in enumerate(attempts) if each.operation == attempt.operation]
    if attempt.applied and attempt.request.type == "write":
        for each in attempts[own[0] : attempts.index(attempt)]:
            if each.applied and each.operation.client != attempt.operation.client:
                return each.operation.client
    return None
