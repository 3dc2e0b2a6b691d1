"""The quorum lab's addition to message diagrams: timestamps, and the replies that formed each quorum."""

from __future__ import annotations

import re

import msgspec

from autograder.base.sanitize import line
from autograder.base.wording import format_value
from autograder.report.diagram_input import Scene, decode_body
from autograder.report.events.folding import MAX_OPEN
from autograder.report.events.model import DiagramEvent
from autograder.report.events.timeline import Timeline

_TAG_LENGTH = 4  # characters at the end of a tag that a label shows
_MAX_SHOWN = MAX_OPEN + 4  # a quorum takes several rows
_ENTRY_TYPES = "store", "query_ok"
_QUOTED_MESSAGE = re.compile(r'"(?:store|query) .*"')  # in the row of a call or a return


class _Entry(msgspec.Struct, frozen=True, order=True):
    """The timestamp and value in a `Store` or a `QueryOk`."""

    timestamp: tuple[int, str]
    value: str

    def __str__(self) -> str:
        counter, tag = self.timestamp
        suffix = f".{line(tag[-_TAG_LENGTH:], _TAG_LENGTH)}" if tag else ""
        return f"{format_value(self.value)} @{format_value(counter)}{suffix}"


def quorum_timeline(scene: Scene) -> Timeline | None:
    """Return the timeline of a run, or None if its messages are not those of a quorum store."""
    messages = (event.message for event in scene.events if event.message)
    first = next((message for message in messages if message.type in _ENTRY_TYPES), None)
    return QuorumTimeline(scene) if first and "timestamp" in decode_body(first) else None


def _entry_in(event: DiagramEvent) -> _Entry | None:
    """Return the entry in an event's message, unless the message has none or was too long to keep."""
    try:
        return msgspec.json.decode(event.detail, type=_Entry) if event.has("message") else None
    except (msgspec.DecodeError, RecursionError):
        return None


def _arrived(event: DiagramEvent, kind: str, verb: str) -> bool:
    """Return whether an event is the arrival of a `kind` ("request" or "reply") of the RPC `verb`."""
    return event.has(kind) and event.verb == verb and not {"lost", "pending"} & {*event.look}


class QuorumTimeline(Timeline):
    """The timeline of a run in which clerks query replicas and store entries."""

    def __init__(self, scene: Scene) -> None:
        super().__init__(scene)
        self._entries = {n: entry for n, e in enumerate(self.events) if (entry := _entry_in(e))}
        for number, entry in self._entries.items():
            event = self.events[number]
            verb = f"store {event.key}=" if event.has("request") else f"query {event.key} → "
            if not event.has("operation"):
                event.text = f"{verb}{entry}"
            elif quoted := _QUOTED_MESSAGE.search(event.text):
                event.text = event.text.replace(quoted[0], f'"{verb}{entry}"')

    def select(self) -> list[int]:
        """Show the replies that the operations in the evidence received, and the stores behind them."""
        selected, events = super().select(), self.events
        evidence = sorted(self.scene.evidence, key=lambda operation: operation.invoked)
        gets = [operation for operation in evidence if operation.name == "get"][-2:]
        verb, operations = ("query", gets) if gets else ("store", evidence[-2:])
        replies = [
            n
            for n, e in enumerate(events)
            if e.operation in operations and _arrived(e, "reply", verb)
        ]
        if not replies:
            return selected
        newest = max((self._entries[n] for n in replies if n in self._entries), default=None)
        stores = {  # the first arrival at each replica
            events[n].dest: n
            for n, entry in reversed(self._entries.items())
            if _arrived(events[n], "request", "store")
            and (entry == newest if gets else events[n].operation in operations)
        }
        ends = [n for n, e in enumerate(events) if e.has("evidence", "end") or e.has("found")]
        crashes = [n for n in selected if events[n].has("crash")]
        wanted = dict.fromkeys([*ends[::-1], *replies, *stores.values(), *crashes])
        return sorted([*wanted][:_MAX_SHOWN])
