"""Summaries of the messages that led to a failure. They state the events and infer no cause."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable, Iterator
from itertools import groupby

from autograder.base.error_codes import error_name
from autograder.base.wording import counted
from autograder.report.diagram_input import decode_body
from autograder.suites.twopc.checks.ledger import (
    COORDINATOR,
    Ledger,
    Transaction,
    body_of,
    group_of_server,
    list_keys,
)
from autograder.testkit import Event, Message

_MAX_REQUESTS, _MAX_STEPS = 7, 11  # to fit on a report's first screen
_REPORTS = {"installed": "restored a snapshot", "leading": "became leader"}


def _content(message: Message) -> str:
    match message.type:
        case "prepare_ok":
            return "yes" if body_of(message).yes else "no"
        case "transact_ok":
            return '"committed"' if body_of(message).committed else '"aborted"'
        case "error" if isinstance(code := decode_body(message).get("code"), int):
            return error_name(code)
    return message.type[:40].title().replace("_", "")


def _change(event: Event) -> str:
    """Describe a server's crash, election or restore. Return "" for any other event."""
    if event.kind == "crash":
        return "crashed"
    return next((text for name, text in _REPORTS.items() if event.notifies(name)), "")


def at_participant(
    events: Iterable[Event],
    ledger: Ledger,
    server: str,
    related: Collection[Transaction],
    keys: Collection[str],
) -> str:
    """Return a line with the requests of these transactions that a server's group has answered."""
    steps: list[str] = []
    for event in (e for e in events if group_of_server(e.node) == group_of_server(server)):
        if (reply := event.message) is None:
            if steps and event.node == server and (change := _change(event)):
                steps.append(f"{server} {change}")
        elif event.kind == "send" and reply.type != "error":
            about = ledger.about(reply)
            if about and about.transaction in related:
                written = [key for key in keys if key in about.transaction.writes][:1]
                access = f"writes {list_keys(written)}; " * (bool(written) and not steps)
                vote = f" ({access}voted {_content(reply)})" * (reply.type == "prepare_ok")
                steps.append(
                    f"{reply.type[:40].removesuffix('_ok').title()} {about.transaction}{vote}"
                )
    shown = "..., " * (len(steps) > _MAX_REQUESTS) + ", ".join(steps[-_MAX_REQUESTS:])
    return f"\nRelated events, in order: {shown}." if steps else ""


def at_coordinator(events: Iterable[Event], ledger: Ledger, transaction: Transaction) -> str:
    """Return a line with the coordinator's steps for a transaction, without most repetitions."""
    steps = dict.fromkeys(_steps(events, ledger, transaction))
    runs = [(key, sorted(step[3] for step in run)) for key, run in groupby(steps, lambda s: s[:3])]
    phrases, subject = ["..."] * (len(runs) > _MAX_STEPS), ""
    for (_, server, action), peers in runs[-_MAX_STEPS:]:
        phrases.append(f"{server * (server != subject)} {action} {' and '.join(peers)}".strip())
        subject = server
    return f"\nFor {transaction}: {', '.join(phrases)}." if steps else ""


def _steps(
    events: Iterable[Event], ledger: Ledger, transaction: Transaction
) -> Iterator[tuple[int, str, str, str]]:
    """Yield the period, server, action and peer of each step. A decision or a fault ends a period."""
    period, is_decided, is_awaited = 0, False, True
    for event in (e for e in events if group_of_server(e.node) == COORDINATOR):
        if period and (change := _change(event)):
            period += 1
            yield period, event.node, change, ""
        message, is_sent = event.message, event.kind == "send"
        about = ledger.about(message) if message and (is_sent or event.kind == "deliver") else None
        if not (message and about and about.transaction.client == transaction.client):
            continue
        if about.transaction.number > transaction.number and is_awaited:
            is_awaited = False  # rule 7 now allows any reply, so the replies would mislead
            yield period, event.node, "got the client's next Transact", ""
        if about.transaction is not transaction or (content := _content(message)) == "Unavailable":
            continue
        if not is_decided and message.type in ("commit", "abort", "transact_ok"):
            period, is_decided = period + 1, True
        if about.group:
            action = f"sent {content} to" if is_sent else f"got {content} from"
            yield period, event.node, action, message.dest if is_sent else message.src
        elif not is_sent:
            yield period, event.node, "got a duplicate Transact" if period else "got Transact", ""
            period = period or 1
        elif is_awaited:
            yield period, event.node, f"replied {content}", ""


def at_clerk(events: Iterable[Event]) -> str:
    """Return a line with the requests in the events of one call, and the last reply."""
    requests, reply = Counter[str](), "got no reply"
    for event in events:
        if (message := event.message) and message.in_reply_to is None and event.kind == "send":
            requests[message.dest] += 1
        elif message and message.in_reply_to is not None and event.kind == "deliver":
            reply = f"the last reply was {_content(message)} from {message.src}"
    sent = " and ".join(f"{counted(n, 'request')} to {server}" for server, n in requests.items())
    return f"\nIn this call, the clerk sent {sent or 'no request'}, and {reply}."
