"""The moves and the picture of the Raft game."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from contextlib import AbstractContextManager, suppress

from autograder.base.catalog import SUITES
from autograder.report.viewer.picture import Actor, Button, Field, Label, Row, ring
from autograder.report.viewer.recording import Option, Pace
from autograder.suites.raft.harness.group import RAFT, Group
from autograder.suites.raft.harness.timing import MAX_ELECTION_TIMEOUT, MAX_HEARTBEAT_GAP
from autograder.suites.raft.harness.wire import RequestVote
from autograder.suites.raft.pictures.labels import chips_of, label_of
from autograder.suites.raft.pictures.logs import LogEntry
from autograder.suites.raft.pictures.observer import Observer, Status
from autograder.suites.raft.pictures.play.challenges import GOALS, SNAPSHOT_EVERY
from autograder.suites.raft.pictures.play.narrator import Narrator
from autograder.suites.raft.pictures.play.referee import Referee
from autograder.suites.raft.pictures.play.safety import AppliedCommands
from autograder.suites.support.pictures.games import GroupGame, letter
from autograder.testkit import Member, Message, SessionLost

_SERVER = f"{SUITES}/raft/apps/game_member.py:Server"
_SHORTEST_SKIP = 20_000  # microseconds; a ticker may poll its deadline much more often
_TIME_OUT_GAP = 0.02  # seconds between a server's time-outs, or they would look like a livelock
_STEP = 0.0001  # seconds for a server to handle a timer


class Game(GroupGame):
    """The servers `n1`, `n2` and so on, which run your Raft.

    `start` has two options. `servers` is 3 or 5. With `snapshots=True`, each server's state machine
    takes a snapshot after every third command.
    """

    MOVES = "submit", "crash", "restart", "isolate", "heal", "time_out"
    OPTIONS = (
        Option("servers", ((3, "3 servers"), (5, "5 servers"))),
        Option("snapshots", ((False, "no snapshots"), (True, "snapshots"))),
    )
    GOALS = GOALS
    EXAMPLE = (
        ("wait", 0.5), ("submit", "n3", "a"), ("wait", 0.25), ("crash", "n3"), ("wait", 0.65),
        ("submit", "n1", "b"), ("wait", 0.2), ("restart", "n3"), ("wait", 0.15),
    )  # fmt: skip
    LEGEND = (
        "Entries show term and command. ∅: no-op. Dashed: not applied, or for ∅ not committed. "
        "?: unconfirmed."
    )
    PACE = Pace(idle=0.3, routine=0.22)

    async def _set_up(self) -> None:
        cluster, engine = self.cluster, self.cluster.engine
        ids = tuple(f"n{n + 1}" for n in range(self.options["servers"]))
        self._places = dict(zip(ids, ring(len(ids)), strict=True))
        self._commands = 0
        self._timed_out: dict[str, float] = {}
        self._actors: dict[str, tuple[object, Actor]] = {}  # each with the state that it shows
        self._rows: dict[str, tuple[object, Row]] = {}
        self._group = Group(cluster, ids, lenient=True)
        self.observer = Observer(ids)
        narrator = Narrator(self.observer, self.narration, lambda: engine.now)
        self._referee = Referee(self.observer, self.in_flight, self._reach, narrator.remark)
        self.observer.listeners += [
            narrator.note,
            AppliedCommands(self.observer, cluster.trace.events, engine.fail).note,
            self._referee.note,
        ]
        cluster.trace.watchers.append(self.observer.read)
        every = SNAPSHOT_EVERY if self.options["snapshots"] else 0
        starting = [cluster.start(_SERVER, id, ids, raft=RAFT, every=every) for id in ids]
        self._group.servers += await asyncio.gather(*starting)
        for member in self._group.servers:
            self._spawn(self._track_status(member))

    async def submit(self, server: str, command: str) -> None:
        """Submit a command to a server, whether or not it is the leader."""
        try:
            if place := await self._group.submit(self.cluster.members[server], command):
                self._commands += 1
                self.observer.note_accepted(server, LogEntry(*place, command))
            elif self.observer.servers[server].role == "leader":
                self._say(f"{server} refuses the command, although it is the leader")
            else:
                self._say(f"{server} refuses the command, because it is not the leader")
        except SessionLost:
            self._say(f"{server} is down, so it receives no command")
        await self._react()

    async def time_out(self, server: str) -> None:
        """Advance the clock of a follower or candidate until its election timer fires."""
        member, state = self.cluster.members[server], self.observer.servers[server]
        ready = self._timed_out.get(server, -_TIME_OUT_GAP) + _TIME_OUT_GAP
        await asyncio.sleep(max(0, ready - self.cluster.now))
        if not member.running or state.role == "leader":
            self._say(
                f"{server} is {'the leader' if member.running else 'down'}, so it cannot time out"
            )
            return
        candidacy = state.candidacy
        if not await self._skip_to_election(member):
            self._say(
                f"{server}'s clock skips {MAX_ELECTION_TIMEOUT:g} s, but it starts no election"
            )
        elif state.candidacy is candidacy:  # it asks for pre-votes first
            self._say(f"{server} times out")
        self._timed_out[server] = self.cluster.now

    async def crash(self, server: str) -> None:
        """Crash a server. It keeps only its disk."""
        self._referee.note_crash(server)
        await super().crash(server)

    async def restart(self, server: str) -> None:
        """Restart a server. One that is running crashes first."""
        self._referee.note_crash(server)
        await super().restart(server)

    async def isolate(self, server: str) -> None:
        """Cut a server off from the other servers."""
        self._referee.note_isolation(server)
        await super().isolate(server)
        if any(server in (each.src, each.dest) for each in self.in_flight.messages()):
            self._say("That does not stop the messages that are already on their way")

    async def heal(self, server: str) -> None:
        """Reconnect an isolated server."""
        self._referee.note_healing(server)
        await super().heal(server)

    async def release_message(self, src: str, dest: str, type: str, skip: int = 0) -> None:
        """Let such a message travel on, if it is held. A later isolation does not stop it."""
        said = len(self.narration)
        await super().release_message(src, dest, type, skip)
        if len(self.narration) > said and (cut := sorted({src, dest} & self.isolated)):
            self._say(f"It was sent before {cut[0]} was cut off, so it still gets through")

    def _isolation(self, server: str) -> AbstractContextManager[object]:
        return self.cluster.network.isolate(server)

    async def _skip_to_election(self, member: Member) -> bool:
        """Skip from timer to timer, and return whether the server has sent a new request."""
        cluster, state = self.cluster, self.observer.servers[member.id]
        await cluster.ask(member, "status")  # it returns when the current step has ended
        seen, skipped, old = len(cluster.trace.events), 0, state.candidacy
        while member.timer is not None and skipped < MAX_ELECTION_TIMEOUT * 1e6:
            gap = max(member.timer - cluster.engine.now, _SHORTEST_SKIP)
            skipped += gap
            member.jump += gap  # for a server that reads the wall clock
            await cluster.ask(member, "skip_ahead", gap)
            await cluster.ask(member, "status")
            for event in cluster.trace.events[seen:]:
                sent = event.message if (event.kind, event.node) == ("send", member.id) else None
                if sent and sent.in_reply_to is None:
                    body = self.observer.bodies.get(sent.number)
                    if not (isinstance(body, RequestVote) and body == old):
                        return True
            seen = len(cluster.trace.events)
        return False

    async def _track_status(self, member: Member) -> None:
        """Ask a server for its term and role after anything but routine replication."""
        state = self.observer.servers[member.id]
        while True:
            state.may_have_changed.clear()
            with suppress(SessionLost):
                status, role = await self.cluster.ask(member, "status", type=Status), state.role
                if member.running and not state.may_have_changed.is_set():  # or it may be outdated
                    self.observer.note_status(member.id, status)
                    if state.role != role:
                        continue  # the next call is an event, after which a script sees the role
            with suppress(TimeoutError):
                async with asyncio.timeout(self._next_look(member)):
                    await state.may_have_changed.wait()

    def _next_look(self, member: Member) -> float | None:
        """Return the seconds until a leader may have stepped down without a message, or None.

        Some leaders do that when no majority replies. Such a leader is asked after each of its timers.
        """
        state, now = self.observer.servers[member.id], self.cluster.engine.now
        if state.role != "leader":
            return None
        replies = sum(now - time < MAX_HEARTBEAT_GAP * 1e6 for time in state.heard.values())
        if replies + 1 >= self.observer.majority or member.timer is None:
            return MAX_HEARTBEAT_GAP
        return min(max(member.timer - now, 0) / 1e6 + _STEP, MAX_HEARTBEAT_GAP)

    def picture(self) -> Iterator[Actor | Row]:
        for id, server in self.observer.servers.items():
            is_running = self.cluster.members[id].running
            shown: object = server.term, server.role, is_running, self._commands, self.isolated
            if id not in self._actors or self._actors[id][0] != shown:
                self._actors[id] = shown, self._actor(id)
            shown = server.log.version, is_running
            if id not in self._rows or self._rows[id][0] != shown:
                row = Row("log", id, [*chips_of(server.log)], "" if is_running else "down")
                self._rows[id] = shown, row
            yield from (self._actors[id][1], self._rows[id][1])

    def _actor(self, id: str) -> Actor:
        server, is_running = self.observer.servers[id], self.cluster.members[id].running
        buttons = (
            Button("Submit", "submit", is_running, [Field("command", letter(self._commands))]),
            Button("Time out", "time_out", is_running and server.role != "leader"),
        )
        status, note = server.role, f"term {server.term}"
        links = [each for each in self._places if each < id]
        if server.term is None:
            actor = Actor(id, "starting", self._places[id], (), buttons, links=links)
        else:
            actor = Actor(id, status, self._places[id], (), buttons, status, note, links=links)
        return self._with_faults(actor)

    def describe(self, message: Message) -> Label | None:
        if (body := self.observer.bodies.get(message.number)) is None:
            return None
        return label_of(body, self.observer.requests.get(message.number), message.dest)
