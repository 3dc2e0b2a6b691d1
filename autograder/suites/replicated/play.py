"""The game of the `replicated` lab."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import AbstractContextManager

from autograder.checkers import VersionedStore
from autograder.play.picture import Chip, Row, color, latest
from autograder.suites.replicated import requirements as req
from autograder.suites.replicated.group import CLERK, start_group
from autograder.suites.support.fake_raft import Server
from autograder.suites.support.games import GroupGame, StoreGame
from autograder.suites.support.simulated_group import SimulatedGroup
from autograder.testing import assert_linearizable

_SHOWN_ENTRIES = 9


class Game(StoreGame, GroupGame):
    """Three of your servers, `n1` to `n3`, on the tests' own Raft, and your clerks `c1` and `c2`."""

    MOVES = "get", "put", "crash", "restart", "isolate", "heal"
    EXAMPLE = (
        ("isolate", "n1"),
        ("put", "c1", "x", "a"),
        ("wait", 1),
        ("get", "c2", "x"),
        ("wait", 1),
    )
    LEGEND = "Entries show their index, and ✓ once applied. Clients still reach an isolated server."

    async def _set_up(self) -> None:
        group = await start_group(self.cluster, 3)
        assert isinstance(group, SimulatedGroup)
        self._group = group
        await group.wait_for_leader()
        sessions = await self.cluster.clients(2, CLERK, servers=group.names)
        self._add_clerks(map(group.clerk, sessions))

    def _isolation(self, server: str) -> AbstractContextManager[object]:
        return self._group.split_off(self._group.servers[self._group.names.index(server)])

    def _check(self) -> None:
        with req.LINEARIZABLE.checking():
            assert_linearizable(self.cluster.history, VersionedStore)

    def rows(self) -> Iterator[Row]:
        yield self._client_row("c1")
        yield from (self._with_faults(self._server_row(each)) for each in self._group.servers)
        yield self._client_row("c2")

    def _server_row(self, server: Server) -> Row:
        applied, term = server.applied or 0, self._group.term_led_by(server)
        done = [each for each in self._group.committed if each.index <= applied]
        waiting = [each for each in server.appended if each.index > applied and each.term == term]
        chips = [Chip(str(each.index), f"{color(each.term)} done") for each in done]
        chips += [Chip(str(each.index), f"{color(each.term)} open") for each in waiting]
        row = Row(server.id, "follower", latest(chips, _SHOWN_ENTRIES))
        if term is None:
            return row
        return row._replace(status=f"leader of term {term}", look=f"{color(term)} leader")

    def goals(self) -> dict[str, bool]:
        sent = (event.message for event in self.cluster.trace.events if event.kind == "send")
        replies = {(each.type, each.src) for each in sent if each}
        writers = {server for type, server in replies if type == "put_ok"}
        has_survived = any(type == "get_ok" and writers - {server} for type, server in replies)
        is_slow = (
            each.returned and each.returned - each.invoked > 1e6 for each in self.cluster.history
        )
        has_waited = self.cluster.trace.count("crash") > 1 and any(is_slow)
        return {
            "put a value, crash the leader, and get the value from the next one.": has_survived,
            "crash two servers, let a get wait for a second, and restart one.": has_waited,
        }
