"""Scenarios for races between a server's tasks.

An event spawns or wakes a task, and a message arrives a few turns of the event loop later, perhaps
before that task runs. A task that does not check the term again then acts in a term that it has not won.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Mapping
from copy import deepcopy
from functools import partial
from typing import Any, NamedTuple

from autograder.suites.raft import requirements as req
from autograder.suites.raft.harness.fakes import Peer
from autograder.suites.raft.harness.one_server import Harness
from autograder.suites.raft.harness.scripted_peers import ReceivedRequest, agree
from autograder.suites.raft.harness.timing import (
    APPLY_LIMIT,
    ARRIVAL_WINDOW,
    COMMIT_LIMIT,
    MAX_ELECTION_TIMEOUT,
    MAX_HEARTBEAT_GAP,
)
from autograder.suites.raft.harness.wire import (
    AppendEntries,
    Entry,
    InstallSnapshot,
    Reply,
    Request,
    RequestVote,
    accepted,
    agreed,
)
from autograder.suites.raft.scenarios.term_rules import (
    ELECTION_REQUESTS,
    LOG_REQUESTS,
    RequestBuilder,
    become_candidate,
    become_leader,
)
from autograder.testkit import GAPS, cases
from labs.node import RPCError
from labs.node.hosts.control import NO_GAP

Event = Callable[[], Awaitable[Any]]


class Race(NamedTuple):
    """An event, and the request of a later term that follows it.

    Attributes:
        prepare: Brings the server into the state for the event, and returns the event.
        build: Builds n3's request.
        wait: The seconds for which the server is paused before the request, so that a timer is due.
        next_term: Whether the request has the very next term instead of a much later one.
    """

    prepare: Callable[[Harness], Awaitable[Event]]
    build: RequestBuilder
    wait: float = 0.0
    next_term: bool = False


async def _no_event() -> None:
    pass


async def _election_timer(harness: Harness) -> Event:
    await harness.extend()
    return _no_event


async def _heartbeat_timer(harness: Harness) -> Event:
    await become_leader(harness)
    return _no_event


def _reply(harness: Harness, request: ReceivedRequest, reply: Reply) -> Event:
    async def send() -> None:
        harness.reply(request, reply)

    return send


async def _deciding_vote(harness: Harness) -> Event:
    await become_candidate(harness)
    request = harness.requests(RequestVote)[-1]
    return _reply(harness, request, agree(request))


async def _command(harness: Harness) -> Event:
    await become_leader(harness)
    return partial(harness.submit, "lost")


async def _command_for_a_follower_without_snapshot(harness: Harness) -> Event:
    await harness.extend()
    follow = harness.follow(n3=Peer())

    def answer(request: ReceivedRequest) -> Reply | RPCError | None:
        is_lost = request.peer == "n3" and isinstance(request.body, InstallSnapshot)
        return None if is_lost else follow(request)

    await harness.elect(answer)
    await asyncio.sleep(COMMIT_LIMIT)
    harness.stop_following()
    return partial(harness.submit, "lost")


async def _reply_of_a_lagging_follower(harness: Harness, success: bool) -> Event:
    """Hold n3's first acknowledgment if `success` is true, and otherwise its first reply.

    That reply is a rejection, unless the leader begins by sending its whole log. In each case, the
    leader has more to send afterward.
    """
    await harness.extend()
    follow = harness.follow(n3=Peer())
    held: list[Event] = []

    def answer(request: ReceivedRequest) -> Reply | RPCError | None:
        if request.peer != "n3":
            return follow(request)
        reply = harness.followers["n3"].receive(request.body)
        if success and not held and not accepted(reply):
            return reply
        held.append(_reply(harness, request, reply))
        return None

    await harness.elect(answer)
    await harness.until(
        lambda: bool(held),
        APPLY_LIMIT,
        "n1 was elected, but did not repair n3",
        unmet=req.REPAIRS,
        involved=["n3"],
    )
    await harness.submit(harness.command())
    await asyncio.sleep(COMMIT_LIMIT)
    harness.stop_following()
    return held[0]


_HEARTBEAT, _CANDIDATE = ELECTION_REQUESTS["heartbeat"], ELECTION_REQUESTS["RequestVote"]
_ENTRY = LOG_REQUESTS["AppendEntries"]
# A request that is read just before a timer fires is handled between the timer and the timer's tasks.
_TIMER_GAPS = {"both in the same turn of the event loop": NO_GAP, **GAPS}
_LATER = ", and then a later leader's request"

# The races that a server meets in step 1, 2 and 4 of the lab.
ELECTION_RACES = {
    f"the deciding vote{_LATER}": Race(_deciding_vote, _HEARTBEAT),
    f"the heartbeat timer{_LATER}": Race(_heartbeat_timer, _HEARTBEAT, MAX_HEARTBEAT_GAP),
    "the election timer, and then a candidate of a later term": Race(
        _election_timer, _CANDIDATE, MAX_ELECTION_TIMEOUT
    ),
    "the election timer, and then a candidate of the next term": Race(
        _election_timer, _CANDIDATE, MAX_ELECTION_TIMEOUT, next_term=True
    ),
}
LOG_RACES = {
    f"a command{_LATER}": Race(_command, _ENTRY),
    f"a rejection{_LATER}": Race(partial(_reply_of_a_lagging_follower, success=False), _ENTRY),
    f"an acknowledgment{_LATER}": Race(partial(_reply_of_a_lagging_follower, success=True), _ENTRY),
}
SNAPSHOT_RACES = {
    f"a command while n3 needs the snapshot{_LATER}": Race(
        _command_for_a_follower_without_snapshot, _ENTRY
    ),
    f"a rejection that calls for the snapshot{_LATER}": LOG_RACES[f"a rejection{_LATER}"],
}


async def _in_one_step(
    harness: Harness, gap: int, first: Event, last: Event, wait: float = 0.0
) -> Any:
    """Deliver two events in one step, `gap` turns apart, and return the result of the last."""
    async with harness.cluster.one_step(harness.server, gap):
        earlier = asyncio.ensure_future(first())
        await asyncio.sleep(wait + ARRIVAL_WINDOW)
        later = asyncio.ensure_future(last())
        await asyncio.sleep(ARRIVAL_WINDOW)
    return (await asyncio.gather(earlier, later))[-1]


async def later_term_at_any_turn(harness: Harness, races: Mapping[str, Race]) -> None:
    """Check that a server in a group of three never leads a term whose candidate or leader it accepted."""
    for race in cases(harness.cluster, races):
        for gap in cases(harness.cluster, _TIMER_GAPS if race.wait else GAPS):
            await _run(harness, race, gap)
        if harness.log.commands:
            await harness.extend()
            await harness.must_match()


async def _run(harness: Harness, race: Race, gap: int) -> None:
    with harness.relabeled():
        event = await race.prepare(harness)
    term = (await harness.status()).term + 1 if race.next_term else harness.next_term()
    request = race.build(harness.log, term)

    def n2_votes(asked: ReceivedRequest) -> Reply | None:
        votes = isinstance(request, RequestVote) and isinstance(asked.body, RequestVote)
        return agree(asked) if votes and (asked.peer, asked.body.term) == ("n2", term) else None

    harness.responder = n2_votes
    reply = await _in_one_step(harness, gap, event, partial(harness.ask, "n3", request), race.wait)
    await asyncio.sleep(COMMIT_LIMIT)
    if agreed(reply) and await harness.status() == (term, True):
        raise req.LEADS_BY_MAJORITY.broken(
            f"n1 replied {reply} to n3's {type(request).__name__}, and now reports that it is the "
            f"leader of term {term}; expected a follower",
            involved=["n3"],
            details={"led": term},
            rejected=harness.arrival(request),
        )


def _entries_then_snapshot(log: Peer, term: int) -> tuple[Request, Request]:
    entries = tuple(Entry(term, command) for command in "abc")
    first, leader = AppendEntries(term, "n2", *log.last, entries, log.last[0] + 3), deepcopy(log)
    leader.receive(first)
    return first, leader.snapshot("n2", term, (log.last[0] + 5, term))


def _snapshot_then_entry(log: Peer, term: int) -> tuple[Request, Request]:
    first = log.snapshot("n2", term, (log.last[0] + 2, term))
    return first, AppendEntries(term, "n2", *first.last, (Entry(term, "d"),), first.last[0] + 1)


async def snapshot_at_any_turn(harness: Harness) -> None:
    """Check that a task that applies commands or restores a snapshot keeps them in log order."""
    orders = {
        "committed entries, and then a snapshot": _entries_then_snapshot,
        "a snapshot, and then a committed entry": _snapshot_then_entry,
    }
    for build in cases(harness.cluster, orders):
        for gap in cases(harness.cluster, GAPS):
            term = await harness.extend()
            first, last = (partial(harness.ask, "n2", each) for each in build(harness.log, term))
            await _in_one_step(harness, gap, first, last)
            await last()  # the server may have handled the two in the other order
            await harness.extend()
            await harness.must_match()
