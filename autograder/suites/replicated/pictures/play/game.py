"""The moves, the goals and the actors of the `replicated` lab's game."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import AbstractContextManager

from autograder.checkers import Operation, VersionedStore
from autograder.play.goals import Goal
from autograder.report.viewer.picture import Actor, Label, Place, Row
from autograder.report.viewer.recording import Pace
from autograder.suites.replicated import requirements as req
from autograder.suites.replicated.harness.group import CLERK, start_group
from autograder.suites.replicated.pictures.play.replicas import Replicas
from autograder.suites.support.groups.simulated_group import SimulatedGroup
from autograder.suites.support.operations.wire import decode_body
from autograder.suites.support.pictures.games import GroupGame
from autograder.suites.support.pictures.store_game import StoreGame
from autograder.suites.support.pictures.store_labels import label_of
from autograder.testkit import Message, assert_linearizable

_CLIENTS = {"c1": Place(0, 12, "left"), "c2": Place(0, 88, "left")}
_SERVERS = Place(72, 0, "right"), Place(100, 50, "right"), Place(72, 100, "right")
_LONG_WAIT = 1_000_000  # microseconds


class Game(StoreGame, GroupGame):
    """Three of your servers, `n1` to `n3`, on the tests' own Raft, and your clerks `c1` and `c2`."""

    MOVES = "get", "put", "crash", "restart", "isolate", "heal"
    GOALS = (
        Goal(
            "failover",
            "Survive a crash",
            "Put a value, crash the leader, and get the value from the next leader.",
            "Let the put succeed before the crash.",
        ),
        Goal(
            "no-majority",
            "No majority",
            "Crash two servers, let a get wait for a second, and restart one.",
            "One server of three cannot commit an entry, and even a get needs one.",
        ),
    )
    EXAMPLE = (
        ("put", "c1", "x", "a"),
        ("wait", 0.5),
        ("crash", "n3"),
        ("wait", 0.5),
        ("get", "c1", "x"),
        ("wait", 0.8),
    )
    LEGEND = (
        "Dashed: not committed. Filled: applied. ∅: no-op. ?: no reply of that server confirms it."
    )
    PACE = Pace(idle=0.5)
    HEIGHT = 236

    async def _set_up(self) -> None:
        group = await start_group(self.cluster, 3)
        assert isinstance(group, SimulatedGroup)
        self._group = group
        self._replicas = Replicas(group, self._say)
        self.cluster.trace.watchers.append(self._replicas.observer.follow)
        # By key, value and version, the time at which a leader first crashed with them.
        self._at_risk: dict[tuple[str, str, int], int] = {}
        self._majority_lost = 0  # the time of the latest crash that left one server
        self._stalled: set[tuple[str, int]] = set()  # the client and start of gets that had to wait
        await group.wait_for_leader()
        sessions = await self.cluster.clients(2, CLERK, servers=group.names)
        self._add_clerks(map(group.clerk, sessions))
        self.update()
        self.narration.clear()  # the first election precedes the game

    async def crash(self, server: str) -> None:
        """Crash a server. It keeps only its disk."""
        now, leader = self.cluster.engine.now, self._group.leader
        if leader and leader.id == server:
            self.update()
            for key, entry in self._replicas.observer.replicas[server].values.items():
                self._at_risk.setdefault((key, *entry), now)
        if len(running := self._running()) == 2 and server in running:
            self._majority_lost = now
        await super().crash(server)

    async def restart(self, server: str) -> None:
        """Restart a server."""
        now = self.cluster.engine.now
        if len(running := self._running()) == 1 and server not in running:
            for call in filter(None, map(self._last_call, _CLIENTS)):
                waited = now - max(call.invoked, self._majority_lost)
                if call.name == "get" and call.returned is None and waited >= _LONG_WAIT:
                    self._stalled.add((call.client, call.invoked))
        await super().restart(server)

    def _running(self) -> list[str]:
        return [server.id for server in self._group.servers if server.member.running]

    def _isolation(self, server: str) -> AbstractContextManager[object]:
        return self._group.split_off(self._group.servers[self._group.names.index(server)])

    def _check(self) -> None:
        with req.LINEARIZABLE.checking():
            assert_linearizable(self.cluster.history, VersionedStore)

    def _after_call(self, call: Operation) -> None:
        if (call.client, call.invoked) in self._stalled:
            self._reach("no-majority")
        if call.name == "get" and call.error is None:
            crashed = self._at_risk.get((call.args[0], *call.result))
            if crashed is not None and crashed <= call.invoked:
                self._reach("failover")

    def update(self) -> None:
        self._replicas.update()

    def picture(self) -> Iterator[Actor | Row]:
        for client, place in _CLIENTS.items():
            yield self._client(client, place)
        names = self._group.names
        for number, server in enumerate(self._group.servers):
            term = self._group.term_led_by(server)
            role, note = ("leader", f"term {term}") if term else ("follower", "")
            actor = Actor(
                server.id, role, _SERVERS[number], look=role, note=note, links=names[:number]
            )
            yield self._with_faults(actor)
        yield from self._replicas.rows()

    def describe(self, message: Message) -> Label | None:
        return label_of(decode_body(message))
