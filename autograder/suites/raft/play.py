"""The game of the `raft` lab."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from contextlib import AbstractContextManager, suppress

from autograder.play.picture import Button, Chip, Field, Row, color, latest
from autograder.sanitize import line
from autograder.suites.raft.diagram.history import GroupHistory, LogEntry
from autograder.suites.raft.diagram.inference import TraceReader
from autograder.suites.raft.diagram.labels import describe_rpc
from autograder.suites.raft.group import ServerStatus, start
from autograder.suites.raft.wire import Appended, AppendEntries, Entry, RequestVote
from autograder.suites.support.games import GroupGame, letter
from autograder.testing import Event, Member, Message, SessionLost

_LEADER_POLL = 0.2  # seconds; a leader may step down without sending a message
_SHOWN_ENTRIES = 7


class Game(GroupGame):
    """Three servers, `n1` to `n3`, that run your Raft."""

    MOVES = "submit", "crash", "restart", "isolate", "heal"
    EXAMPLE = ("wait", 1), ("submit", "n3", "a"), ("wait", 1), ("crash", "n3"), ("wait", 1)
    LEGEND = (
        "Entries, as inferred from messages, show their term, command (∅: none), and ✓ if applied."
    )

    async def _set_up(self) -> None:
        self._group = await start(self.cluster, 3, lenient=True)
        self._reader = TraceReader()
        self._history: GroupHistory = self._reader.group
        self._status = {server.id: ServerStatus(0, False) for server in self._group.servers}
        self._may_have_changed = {server: asyncio.Event() for server in self._status}
        self._candidacy: dict[str, int] = {}  # the term in which a server is asking for votes
        self._applied: dict[str, int] = {}  # each server's last index, even if the checks reject it
        self._commands = 0
        self._refusal = "", 0.0  # the last server whose `submit` returned None, and when
        for event in self.cluster.trace.events:
            self._reader.read(event)
        self.cluster.trace.watchers.append(self._on_event)
        for server in self._group.servers:
            self._spawn(self._track_status(server))

    async def submit(self, server: str, command: str) -> None:
        """Submit a command to a server, whether or not it is the leader."""
        with suppress(SessionLost):
            if place := await self._group.submit(self.cluster.members[server], command):
                self._commands += 1
                entry = Entry(place[1], command)
                self._reader.logs.on_placed(self.cluster.engine.now, server, place[0], entry)
            else:
                self._refusal = server, self.cluster.now
        await self._react()

    def _isolation(self, server: str) -> AbstractContextManager[object]:
        return self.cluster.network.isolate(server)

    def _on_event(self, event: Event) -> None:
        """Follow the logs, and ask a server for its status after anything but routine replication."""
        self._reader.read(event)
        server, sends = event.node, event.kind == "send"
        if event.kind == "told":
            self._applied[server] = event.notification[1]
        elif event.kind == "crash":
            self._applied[server] = 0
        if server not in self._status or event.kind not in ("start", "send", "deliver"):
            return
        body = self._history.bodies.get(event.message.number) if event.message else None
        if sends and isinstance(body, RequestVote):
            self._candidacy[server] = body.term
        elif event.kind == "start" or (sends and isinstance(body, Appended) and body.success):
            self._candidacy.pop(server, None)
        as_leader = isinstance(body, AppendEntries) == sends
        is_replication = isinstance(body, AppendEntries | Appended)
        if not (body and is_replication and self._status[server] == (body.term, as_leader)):
            self._may_have_changed[server].set()

    async def _track_status(self, server: Member) -> None:
        changed = self._may_have_changed[server.id]
        while True:
            changed.clear()
            with suppress(SessionLost):
                self._status[server.id] = await self._group.look(server)
            if leads := self._status[server.id].leads:
                self._candidacy.pop(server.id, None)
            with suppress(TimeoutError):
                async with asyncio.timeout(_LEADER_POLL if leads else None):
                    await changed.wait()

    def rows(self) -> Iterator[Row]:
        command = Field("command", letter(self._commands))
        entries = sorted((e for e in self._history.entries if e.end is None), key=lambda e: e.index)
        hidden = entries[-1].index - _SHOWN_ENTRIES if entries else 0  # the same in all logs
        for server in self._group.servers:
            term, leads = self._status[server.id]
            role = "candidate" if self._candidacy.get(server.id) == term else "follower"
            status = f"leader of term {term}" if leads else f"{role} in term {term}"
            if self._refusal[0] == server.id and self.cluster.now < self._refusal[1] + 0.5:
                status += ": submit returned None"
            log = [each for each in entries if each.server == server.id]
            shown = sum(each.index > hidden for each in log)
            chips = latest([self._chip(each) for each in log], shown)
            look = f"{color(term) if term else ''} {'leader' if leads else ''}"
            submit = Button("Submit", "submit", server.running, [command])
            yield self._with_faults(Row(server.id, status, chips, [submit], look))

    def _chip(self, copy: LogEntry) -> Chip:
        term, command = copy.entry.term, copy.entry.command
        is_applied = copy.index <= self._applied.get(copy.server, 0)
        look = "" if command is None else "done" if is_applied else "open"
        text = "?" if copy.doubtful else "∅" if command is None else line(str(command), 8)
        return Chip(text, f"{color(term)} {look} entry", f"t{term}")

    def label(self, message: Message) -> str:
        bodies = self._history.bodies
        if (body := bodies.get(message.number)) is None:
            return ""
        request = bodies.get(self._history.request_of.get(message.number, 0))
        return describe_rpc(body, request, message.dest).text

    def goals(self) -> dict[str, bool]:
        leaders = {each.server for each in self._history.periods if each.leads}
        has_applied = bool(self._group.invariants.applied)
        has_lost = any(each.end and each.entry.command for each in self._history.entries)
        return {
            "crash or isolate the leader, and watch another server take over.": len(leaders) > 1,
            "submit a command, and follow it until it is applied.": has_applied,
            "submit to an isolated leader, and get that entry overwritten.": has_lost,
        }
