"""The goals of the game, and the scripts that show its challenges on any correct Raft.

Only the snapshot's script restarts a server, so the others work before a student saves any state.
"""

from __future__ import annotations

from collections.abc import Callable, Collection
from contextlib import suppress
from typing import Protocol

from autograder.play.goals import CannotShow, Director, Goal
from autograder.play.in_flight import InFlight
from autograder.suites.raft.harness.timing import APPLY_LIMIT, ELECTION_LIMIT, MAX_HEARTBEAT_GAP
from autograder.suites.raft.harness.wire import AppendEntries, Vote
from autograder.suites.raft.pictures.logs import Place
from autograder.suites.raft.pictures.observer import Observer
from autograder.testkit import Cluster, Message

SNAPSHOT_EVERY = 3  # commands
_SETTLING = 0.06  # seconds for a new leader's first exchange
_ELECTION = 0.06  # seconds for an election that succeeds, even with a round of pre-votes
_ATTEMPTS = 10  # at an election; servers with pre-votes refuse while they remember a leader
_ROUND_TRIP = 0.02  # seconds
_BEAT = 0.006  # seconds between two stages, so that the narration shows them one after the other


class _Game(Protocol):
    """The parts of the game that a script reads."""

    cluster: Cluster
    in_flight: InFlight
    observer: Observer
    reached: dict[str, int]

    @property
    def isolated(self) -> frozenset[str]: ...


class _Script:
    """The steps that the scripts share."""

    def __init__(self, game: _Game, director: Director) -> None:
        self.game, self.observer, self.director = game, game.observer, director
        self.move, self.until = director.move, director.until

    async def first_roles(self) -> list[str]:
        """Wait for the first leader, and return it and then its followers."""
        await self.until(lambda: self.observer.leader, ELECTION_LIMIT, "a server wins an election")
        await self.move("wait", _SETTLING)
        if (leader := self.observer.leader) is None:
            raise CannotShow("a leader stays in office")
        return [leader, *(each for each in self.observer.servers if each != leader)]

    def leads(self, server: str) -> bool:
        return self.observer.servers[server].role == "leader"

    def has(self, server: str, place: Place) -> bool:
        return self.observer.servers[server].log.has(place)

    async def submit(self, server: str, command: str) -> Place:
        await self.move("submit", server, command)
        for copy in self.observer.servers[server].log.copies.values():
            if copy.entry.command == command:
                return copy.entry.place
        raise CannotShow(f"the leader {server} accepts the command {command}")

    async def until_applied(self, server: str, place: Place) -> None:
        log = self.observer.servers[server].log
        what = f"the leader {server} applies entry {place[0]}"
        await self.until(lambda: log.applied >= place[0], APPLY_LIMIT, what)

    async def until_reached(self, goal: str, what: str) -> None:
        await self.until(lambda: goal in self.game.reached, ELECTION_LIMIT, what)

    async def depose(self, server: str) -> None:
        """Reconnect a leader whose term is over, and wait until it has learned that."""
        await self.move("heal", server)
        what = f"{server} steps down on seeing a later term"
        await self.until(lambda: not self.leads(server), 3 * MAX_HEARTBEAT_GAP, what)

    async def elect(self, server: str) -> None:
        """Time a server out until it wins."""
        await self.campaign(server, lambda: self.leads(server))

    async def campaign(self, server: str, is_done: Callable[[], bool]) -> None:
        """Time a server out until a condition holds."""
        for _ in range(_ATTEMPTS):
            await self.move("time_out", server)
            with suppress(CannotShow):
                return await self.until(is_done, _ELECTION, "")
            if self.observer.leader not in (None, server, *self.game.isolated):
                break
        raise CannotShow(f"{server} wins the election that it starts")

    def has_votes_on_the_way(self, candidate: str) -> bool:
        messages = [each for each in self.game.in_flight.messages() if each.dest == candidate]
        granted = Vote(self.observer.servers[candidate].term or 0, vote_granted=True)
        votes = sum(self.observer.bodies.get(each.number) == granted for each in messages)
        return votes + 1 >= self.observer.majority

    async def replicate(self, leader: str, place: Place, to: str, but: Collection[str]) -> None:
        """Wait until `to` has an entry. Meanwhile keep the leader's own entries from the servers `but`."""
        term = self.observer.servers[leader].term

        def unwanted() -> Message | None:
            for message in self.game.in_flight.messages():
                body = self.observer.bodies.get(message.number)
                is_entry = isinstance(body, AppendEntries) and body.entries and body.last[1] == term
                if is_entry and message.src == leader and message.dest in but:
                    return message
            return None

        what = f"the leader {leader} copies entry {place[0]} to {to}"
        end = self.game.cluster.now + APPLY_LIMIT
        while True:
            left = end - self.game.cluster.now
            await self.until(lambda: unwanted() or self.has(to, place), left, what)
            if (message := unwanted()) is None:
                return
            await self._drop(message)

    async def _drop(self, message: Message) -> None:
        route = message.src, message.dest, message.type
        same = [m for m in self.game.in_flight.messages() if (m.src, m.dest, m.type) == route]
        await self.move("drop_message", *route, same.index(message))


async def _show_stale_leader(game: _Game, director: Director) -> None:
    script = _Script(game, director)
    old, *_ = await script.first_roles()
    await script.move("isolate", old)
    await script.submit(old, "a")
    what = "another server replaces the isolated leader"
    await script.until(lambda: game.observer.leader not in (None, old), ELECTION_LIMIT, what)
    new = game.observer.leader or old
    await script.move("wait", _SETTLING)
    await script.until_applied(new, await script.submit(new, "b"))
    await script.move("wait", _BEAT)
    await script.move("heal", old)
    await script.until_reached("stale-leader", f"the new leader overwrites {old}'s entry")


async def _show_split_vote(game: _Game, director: Director) -> None:
    script = _Script(game, director)
    leader, *followers = await script.first_roles()
    await script.move("crash", leader)
    await script.move("wait", _ROUND_TRIP)
    for follower in followers:
        await script.move("time_out", follower)
    await script.until_reached("split-vote", "two candidates tie, and one wins a later term")


async def _show_snapshot(game: _Game, director: Director) -> None:
    script = _Script(game, director)
    leader, follower, _ = await script.first_roles()
    await script.move("crash", follower)
    for command in "abc":
        await script.until_applied(leader, await script.submit(leader, command))
        await script.move("wait", _BEAT)
    await script.move("wait", _SETTLING)
    await script.move("restart", follower)
    await script.until_reached("snapshot", f"{follower} installs the leader's snapshot")


async def _show_figure_8(game: _Game, director: Director) -> None:
    """Follow the paper's stages, with its names S1 to S5. Isolation takes the place of its crashes.

    A leader that begins its term with a no-op sends the old entry together with that no-op. In stage
    (c), only S3 may receive both, or the no-op would commit them. That is why this needs five servers.
    """
    script = _Script(game, director)
    s1, s2, s3, s4, s5 = await script.first_roles()
    # (a) S1 copies a to S2 alone.
    a = await script.submit(s1, "a")
    await script.replicate(s1, a, to=s2, but=(s3, s4, s5))
    await script.move("isolate", s1)
    await script.move("wait", _BEAT)
    # (b) S5 wins with the votes of S3 and S4, and keeps b to itself.
    await script.campaign(s5, lambda: script.has_votes_on_the_way(s5))
    await script.move("isolate", s5)
    await script.until(lambda: script.leads(s5), _ELECTION, f"{s5} wins with a majority of votes")
    await script.move("wait", _BEAT)
    await script.submit(s5, "b")
    # (c) S1 wins again, and copies a to S3. A wrong leader commits a when the replies arrive.
    await script.depose(s1)
    await script.elect(s1)
    await script.replicate(s1, a, to=s3, but=(s2, s4))
    await script.move("isolate", s1)
    await script.move("wait", _ROUND_TRIP)
    # (d) S5 wins again, because its last entry has a later term than a.
    await script.depose(s5)
    await script.elect(s5)
    await script.until_reached("figure-8", f"the leader {s5} overwrites entry {a[0]}")
    await script.move("wait", _ROUND_TRIP)
    await script.move("heal", s1)


GOALS = (
    Goal(
        "failover", "Failover", "Crash or isolate the leader, and watch another server take over."
    ),
    Goal(
        "commit",
        "Commit",
        "Submit a command, and follow it until it is applied.",
        "Only the leader accepts a command.",
    ),
    Goal(
        "stale-leader",
        "Stale leader",
        "Get two leaders at once, and the old one's command overwritten.",
        "Isolate the leader, and submit a command to it. Wait until another server wins, and submit "
        "a command to that one too. Then heal the old leader.",
        _show_stale_leader,
    ),
    Goal(
        "split-vote",
        "Split vote",
        "Make two candidates tie, and watch a later election settle it.",
        "With three servers, pause the game and crash the leader. Select each of the other two "
        "servers, and press Time out, so that both vote for themselves. Then run the game.",
        _show_split_vote,
    ),
    Goal(
        "snapshot",
        "Snapshot",
        "Make a follower catch up from the leader's snapshot.",
        f"With snapshots on, a server takes one after every {SNAPSHOT_EVERY} commands. Crash a "
        "follower, and submit commands until the leader has a snapshot. Then restart the follower.",
        _show_snapshot,
        {"snapshots": True},
    ),
    Goal(
        "figure-8",
        "Figure 8",
        "Get an old term's entry onto a majority, and yet overwritten.",
        "Use five servers, and step with Next event. Call the leader S1, and the others S2 to S5.\n"
        "(a) Submit to S1, drop its messages to all but S2, and isolate S1.\n"
        "(b) Select S5 and press Time out. Isolate S5 while two votes are on their way, and submit to it.\n"
        "(c) Heal S1, and time it out when it has stepped down. Drop its no-ops, if any, to S2 and "
        "S4. Isolate S1 when S3 has the command.\n"
        "(d) Heal S5, and time it out when it has stepped down.",
        _show_figure_8,
        {"servers": 5},
    ),
)
