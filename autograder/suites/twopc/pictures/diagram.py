"""The two-phase commit lab's addition to message diagrams: votes, decisions and held locks."""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Iterable, Iterator, Sequence
from itertools import dropwhile

from autograder.base.sanitize import line
from autograder.report.diagram_input import Scene
from autograder.report.events.causes import direct_causes
from autograder.report.events.model import MAX_LABEL, DiagramEvent
from autograder.report.events.spans import Span, find_spans
from autograder.report.events.timeline import LaneIndexes, Timeline
from autograder.suites.twopc.checks.ledger import (
    COORDINATOR,
    FOCUS,
    REQUESTS,
    Ledger,
    Sighting,
    Transaction,
    TransactionBody,
    body_of,
    group_of_server,
)
from autograder.testkit import Message

_MAX_OPEN = 16  # rows; one transaction at two groups already takes ten messages
_MAX_FOCUS = 3  # transactions
_MAX_KEYS = 3  # in a label
_ACKNOWLEDGMENTS = "commit_ok", "abort_ok"
_FAULTS = "crash", "start", "leads", "cut"  # names of events
_PROGRAMS = "twopc/participant.py:", "twopc/coordinator.py:"


def twopc_timeline(scene: Scene) -> Timeline | None:
    """Return the timeline of a run, or None unless it has this lab's servers or messages."""
    for event in scene.events:
        if event.program.startswith(_PROGRAMS):
            return TransactionTimeline(scene)
        message = event.message
        if message and message.type in ("transact", "prepare") and body_of(message).client:
            return TransactionTimeline(scene)
    return None


class TransactionTimeline(Timeline):
    """The timeline of a run with two-phase commit. It follows the transactions that a failure names."""

    def __init__(self, scene: Scene) -> None:
        super().__init__(scene)
        self._ledger = Ledger()
        self._sent: dict[Transaction, list[tuple[int, Message]]] = {}
        for item in scene.events:
            sighting = self._ledger.observe(item)
            if sighting and item.message and item.kind == "send":
                self._sent.setdefault(sighting.transaction, []).append((item.now, item.message))
        self._locks = [lock for each in self._sent for lock in self._lock_periods(each)]
        self._focus = self._find_focus()
        self.events = [event for event in self.events if not _is_log_detail(event)]
        for event in self.events:
            if sighting := self._about(event):
                part = event.merged or event
                text = event.text.replace(part.text, _describe(part, sighting), 1)
                event.text = line(text, MAX_LABEL)
            elif event.has("mark") and event.name == "commit":  # of a log entry, not a transaction
                event.name, event.text = "applied", event.text.replace("commits", "applies", 1)

    def _about(self, event: DiagramEvent) -> Sighting | None:
        source = (event.merged or event).source
        return self._ledger.about(source) if isinstance(source, Message) else None

    def _lock_periods(
        self, transaction: Transaction
    ) -> Iterator[tuple[Transaction, str, int, int | None]]:
        """Yield each server that voted yes, with the times of that vote and of its group's release."""
        voters: dict[str, tuple[str, int]] = {}
        released: dict[str, int] = {}
        for now, message in self._sent[transaction]:
            group = group_of_server(message.src)
            if message.type in _ACKNOWLEDGMENTS:
                released.setdefault(group, now)
            elif message.type == "prepare_ok" and group not in released and body_of(message).yes:
                voters.setdefault(group, (message.src, now))
        for group, (server, since) in voters.items():
            yield transaction, server, since, released.get(group)

    def _find_focus(self) -> list[Transaction]:
        """Return the transactions that the failure names, or else the one that held locks longest."""
        failure = self.scene.failure
        names = str(failure.details.get(FOCUS, "")).split() if failure else []
        names += [
            f"T{n}" for n, op in enumerate(self.scene.operations) if op in self.scene.evidence
        ]
        if named := [each for each in self._sent if each.name in names]:
            first = named[0]
            overtaken = [  # earlier transactions of its client that were sent after it
                each
                for each in dropwhile(lambda each: each is not first, self._sent)
                if each.client == first.client and each.number < first.number
            ]
            return [*dict.fromkeys([*overtaken, *named])][-_MAX_FOCUS:]
        if self.scene.seen:
            return [*self._sent][-1:]
        end = self.events[-1].at if self.events else 0
        longest = sorted(self._locks, key=lambda lock: (lock[3] or end) - lock[2])
        return [lock[0] for lock in longest[-1:]]

    def select(self) -> list[int]:
        """Select the messages of the transactions in focus, the faults among them and the outcome."""
        messages = [
            n
            for n, event in enumerate(self.events)
            if (sighting := self._about(event)) and sighting.transaction in self._focus
        ]
        if not messages:
            return super().select()
        failed = self.events[-1].has("found")
        begin, end = messages[0], len(self.events) if failed else messages[-1]
        faults = [n for n in range(begin, end) if self.events[n].name in _FAULTS]
        required = [
            n
            for n, event in enumerate(self.events)
            if event.has("found") or event.has("evidence", "end")
        ][-_MAX_OPEN // 2 :]
        steps = self._without_repeats([*messages, *self._reads(begin, end)])
        minor = [n for n in steps if self.events[n].name in _ACKNOWLEDGMENTS]
        major = [n for n in steps if n not in minor]
        causes = direct_causes(self.scene, self.events)
        ranked = [
            *required,
            *sorted(causes),
            *faults[:3],
            *reversed(major),
            *reversed(minor),
            *faults[3:],
        ]
        return sorted([*dict.fromkeys(ranked)][:_MAX_OPEN])

    def _reads(self, begin: int, end: int) -> Iterator[int]:
        """Yield the replies to gets of the keys in focus, and the end of each operation that waited."""
        keys = {key for each in self._focus for key in each.keys}
        blocked = set[int]()  # the identities of operations
        for n, event in enumerate(self.events[begin:], begin):
            if n < end and event.has("reply") and event.verb == "get" and event.key in keys:
                if event.name == "error":
                    blocked.add(id(event.operation))
                yield n
            elif event.has("end") and id(event.operation) in blocked:
                yield n

    def _without_repeats(self, numbers: Iterable[int]) -> list[int]:
        """Keep only the first event with each route and label, unless the coordinator is scripted."""
        first: dict[tuple[str, str, str, bool], int] = {}
        ordered = sorted(numbers)
        for n in ordered:
            event = self.events[n]
            first.setdefault((event.src, event.dest, event.text, event.has("lost")), n)
        is_scripted = not any(self.events[n].verb == "transact" for n in ordered)
        return ordered if is_scripted else sorted(first.values())

    def spans(self, told: Sequence[DiagramEvent], lanes: LaneIndexes) -> Iterator[Span]:
        """Yield the generic bars, and one from each yes vote in focus to its group's acknowledgment."""
        yield from find_spans(told, lanes)
        times = [event.at for event in told]
        for transaction, server, since, until in self._locks:
            if transaction in self._focus and server in lanes:
                first = max(bisect_right(times, since) - 1, 0)
                last = -1 if until is None else max(bisect_right(times, until) - 1, first)
                title = f"{group_of_server(server)} holds the locks of {transaction} (inferred)"
                yield Span(lanes[server], first, last, "holds", line(title, MAX_LABEL))


def _is_log_detail(event: DiagramEvent) -> bool:
    """Return whether an event is about the fake log, other than a command of the coordinator."""
    at_participant = group_of_server(event.src) != COORDINATOR
    return event.has("mark") and (
        event.name == "entry" or (event.name == "commit" and at_participant)
    )


def _describe(event: DiagramEvent, sighting: Sighting) -> str:
    """Return a label such as `Prepare T1: check alice v0, write alice=5` or `B votes no on T1`."""
    transaction, group, body = sighting
    match event.name:
        case "transact" | "prepare":
            return f"{event.name.title()} {transaction}: {_contents(body)}"
        case "commit" | "abort":
            return f"{event.name.title()} {transaction}"
        case "prepare_ok":
            return f"{group} votes {'yes' if body.yes else 'no'} on {transaction}"
        case "commit_ok" | "abort_ok":
            return f"{group} acknowledges {event.name.removesuffix('_ok').title()} {transaction}"
        case "transact_ok":
            return f"{transaction} {'committed' if body.committed else 'aborted'}"
    if event.name == "error" and event.verb in REQUESTS:
        return f"{event.verb.title()} {transaction} → {event.text.partition('→ ')[2]}"
    return event.text


def _contents(body: TransactionBody) -> str:
    checks = [f"{line(key, 12)} v{version}" for key, version in body.checks.items()]
    writes = [f"{line(key, 12)}={line(value, 12)}" for key, value in body.writes.items()]
    parts = [
        f"{verb} {', '.join(items[:_MAX_KEYS])}{', …' * (len(items) > _MAX_KEYS)}"
        for verb, items in (("check", checks), ("write", writes))
        if items
    ]
    return "; ".join(parts) or "no keys"
