"""The observer of a run that has ended.

A game passes the result of each `submit` to its observer, but a trace has only that call. In a finished
run, the entry that the leader later sends or applies shows the result.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence

from autograder.base.wording import short
from autograder.cluster.trace import Answer
from autograder.report.events.lanes import natural_key
from autograder.suites.raft.harness import wire
from autograder.suites.raft.pictures.logs import LogEntry, Place, entries_of
from autograder.suites.raft.pictures.observer import MAX_NUMBER, Observer, Status, decode
from autograder.testkit import Event


class FinishedObserver(Observer):
    """An observer that must read exactly these events. A server that never starts is scripted.

    Attributes:
        talking: The senders and recipients of Raft messages.
        sizes: The size of each real server's group, including silent servers, or 0 if it is unknown.
    """

    def __init__(self, events: Sequence[Event]) -> None:
        messages = (e.message for e in events if e.message and e.message.type in wire.TYPES)
        self.talking = {id for each in messages for id in (each.src, each.dest)}
        self.sizes = {each.node: len(each.peers) for each in events if each.kind == "start"}
        ids = sorted({*self.talking, *self.sizes}, key=natural_key)
        super().__init__(ids, scripted=self.talking - self.sizes.keys())
        self._accepted = dict(_accepted_commands(events)) if self.talking else {}
        self._statuses = _statuses(events)
        self._position = -1

    def read(self, event: Event) -> None:
        """Follow the next event of the trace."""
        self._position += 1
        for id, status in self._statuses.get(self._position, ()):
            if id in self.servers and (self.servers[id].term or 0) <= status.term <= MAX_NUMBER:
                self.note_status(id, status)
        super().read(event)
        if entry := self._accepted.get(self._position):
            server = self.servers[event.node]
            if (server.role, server.term) == ("leader", entry.term):
                self.note_accepted(event.node, entry)


def _statuses(events: Sequence[Event]) -> dict[int, list[tuple[str, Status]]]:
    """Return the servers' answers to the test's `look`, by the position of the event that each precedes.

    A reply in a later term suggests that a leader has stepped down. If it claims to lead at the next look,
    and has done nothing in between, it has not. That status therefore precedes the reply.
    """
    found = defaultdict(list)
    latest: dict[str, tuple[int, Event]] = {}  # by server
    for position, event in enumerate(events):
        match event.answer:
            case Answer((int(term), bool(leads)), returned) if event.calls("look"):
                before, last = latest.get(event.node, (position, event))
                has_replied = last.kind == "send" and last.message and last.message.in_reply_to
                is_earlier = leads and has_replied and returned == position + 1
                found[before if is_earlier else returned].append((event.node, Status(term, leads)))
            case None:
                latest[event.node] = position, event
    return found


def _accepted_commands(events: Sequence[Event]) -> Iterator[tuple[int, LogEntry]]:
    """Yield the position of each call of `submit` whose entry appears later, and that entry."""
    calls: dict[str, dict[str, int]] = defaultdict(dict)  # by server and command, the latest call
    seen: set[Place] = set()
    paused: set[str] = set()  # such a server runs the call only when it resumes
    for position, event in enumerate(events):
        if event.kind == "pause":
            paused.add(event.node)
        elif event.kind in ("resume", "crash"):
            paused.discard(event.node)
            if event.kind == "crash":
                calls.pop(event.node, None)
        elif event.call and event.calls("submit") and event.call.args:
            if event.node not in paused:
                calls[event.node][short(event.call.args[0])] = position
        elif waiting := calls.get(event.node):
            for entry in (each for each in entries_in(event) if each.place not in seen):
                seen.add(entry.place)
                if (call := waiting.pop(short(entry.command), None)) is not None:
                    yield call, entry


def entries_in(event: Event) -> list[LogEntry]:
    """Return the entries that a server sends or applies."""
    if event.kind == "send" and event.message and event.message.type == "append_entries":
        body = decode(event.message)
        return entries_of(body) if isinstance(body, wire.AppendEntries) else []
    match event.notification:
        case ["applied", int(index), int(term), command] if 0 < index <= MAX_NUMBER:
            return [LogEntry(index, term, command)]
    return []
