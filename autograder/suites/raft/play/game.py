"""The game of the `raft` lab."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from contextlib import AbstractContextManager, suppress

from autograder.play.goals import Goal
from autograder.play.picture import Actor, Button, Chip, Field, Label, Row, color, ring
from autograder.play.recording import Option, Pace
from autograder.sanitize import line
from autograder.suites.raft.diagram.history import GroupHistory, LogEntry
from autograder.suites.raft.diagram.inference import TraceReader
from autograder.suites.raft.group import ServerStatus, start
from autograder.suites.raft.play.labels import label_of
from autograder.suites.raft.wire import Appended, AppendEntries, Entry, RequestVote
from autograder.suites.support.games import GroupGame, letter
from autograder.testing import Event, Member, Message, SessionLost

_LEADER_POLL = 0.2  # seconds; a leader may step down without sending a message


class Game(GroupGame):
    """Three servers, `n1` to `n3`, that run your Raft."""

    MOVES = "submit", "crash", "restart", "isolate", "heal"
    EXAMPLE = ("wait", 1), ("submit", "n3", "a"), ("wait", 1), ("crash", "n3"), ("wait", 1)
    OPTIONS = (Option("servers", ((3, "3 servers"), (5, "5 servers"))),)
    GOALS = (
        Goal(
            "failover",
            "Failover",
            "Crash or isolate the leader, and watch another server take over.",
        ),
        Goal(
            "commit",
            "Commit",
            "Submit a command, and follow it until it is applied.",
            "Only the leader accepts one.",
        ),
    )
    LEGEND = "An entry shows its term and command (∅: none). It is dashed until it is applied."
    PACE = Pace(idle=0.25, routine=0.3)

    async def _set_up(self) -> None:
        self._group = await start(self.cluster, self.options["servers"], lenient=True)
        self._reader = TraceReader()
        self._history: GroupHistory = self._reader.group
        self._status = {server.id: ServerStatus(0, False) for server in self._group.servers}
        self._may_have_changed = {server: asyncio.Event() for server in self._status}
        self._candidacy: dict[str, int] = {}  # the term in which a server is asking for votes
        self._applied: dict[str, int] = {}  # each server's last index, even if the checks reject it
        self._commands = 0
        self._led: set[int] = set()  # the terms that have had a leader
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
                self._say(f"{server} refuses the command: submit returned None")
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

    def update(self) -> None:
        for server, (term, leads) in self._status.items():
            if leads and term not in self._led:
                self._led.add(term)
                self._say(f"{server} wins term {term}", "good")
        if self._group.invariants.applied:
            self._reach("commit")

    def picture(self) -> Iterator[Actor | Row]:
        command = Field("command", letter(self._commands))
        entries = sorted((e for e in self._history.entries if e.end is None), key=lambda e: e.index)
        ids = [*self._status]
        for server, place in zip(self._group.servers, ring(len(ids)), strict=True):
            term, leads = self._status[server.id]
            role = "candidate" if self._candidacy.get(server.id) == term else "follower"
            role = "leader" if leads else role
            submit = Button("Submit", "submit", server.running, [command])
            links = ids[: ids.index(server.id)]
            actor = Actor(server.id, role, place, (), [submit], role, f"term {term}", links=links)
            yield self._with_faults(actor)
            log = [self._chip(each) for each in entries if each.server == server.id]
            yield Row("log", server.id, log, "" if server.running else "down")

    def _chip(self, copy: LogEntry) -> Chip:
        term, command = copy.entry.term, copy.entry.command
        is_applied = copy.index <= self._applied.get(copy.server, 0)
        look = "" if command is None else "done" if is_applied else "open"
        text = "?" if copy.doubtful else "∅" if command is None else line(str(command), 8)
        return Chip(text, f"{color(term)} {look}", f"t{term}", copy.index)

    def describe(self, message: Message) -> Label | None:
        bodies = self._history.bodies
        if (body := bodies.get(message.number)) is None:
            return None
        return label_of(
            body, bodies.get(self._history.request_of.get(message.number, 0)), message.dest
        )
