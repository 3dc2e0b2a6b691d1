"""Scenarios in which a server must keep its vote, however it leaves its role within a term (§5.2).

In the paper, only a candidate does that: it wins, or hears from the winner. Other designs add more
ways, such as a leader that steps down without a majority, or a pre-vote phase. The checks cannot see
a role, and do not know when it will change. So they create each situation in which a design may
change it, and then watch the vote until the term ends.
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator, Mapping
from contextlib import asynccontextmanager, contextmanager, suppress
from functools import partial
from typing import NamedTuple

from autograder.suites.raft import requirements as req
from autograder.suites.raft.harness import wire
from autograder.suites.raft.harness.fakes import Peer
from autograder.suites.raft.harness.one_server import Harness, start
from autograder.suites.raft.harness.scripted_peers import ReceivedRequest, Responder, refuse
from autograder.suites.raft.harness.timing import (
    ARRIVAL_WINDOW,
    HEARTBEAT_INTERVAL,
    LONG_OUTAGE,
    MAX_ELECTION_TIMEOUT,
    REACTION_TIME,
    REPLY_LIMIT,
)
from autograder.suites.raft.harness.wire import AppendEntries, Reply, RequestVote
from autograder.suites.raft.scenarios.starting_states import Scenario
from autograder.suites.raft.scenarios.term_rules import (
    ELECTION_REQUESTS,
    LOG_REQUESTS,
    SNAPSHOT_REQUESTS,
    RequestBuilder,
    Requests,
    become_candidate,
    become_leader,
)
from autograder.suites.raft.scenarios.vote_rules import must_grant
from autograder.testkit import Cluster, Event, Message, cases
from labs.node import RPCError, Unavailable

# A leader that counts its replies at each election timeout needs two of them to miss a majority.
_NOTICE_LIMIT = 2 * MAX_ELECTION_TIMEOUT + REPLY_LIMIT
_RIVAL = "n5"  # it is never the leader, for which a server may record a vote


class Role(NamedTuple):
    """A role in which the server has voted. `become` returns the term of that vote."""

    become: Callable[[Harness], Awaitable[int]]
    vote: str


class Situation(NamedTuple):
    """A role, an event in the same term, and the number of seconds for which the vote is watched."""

    role: Role
    event: Callable[[Harness, int], Awaitable[None]]
    seconds: float = _NOTICE_LIMIT


Situations = Mapping[str, Situation]


# ---- the checks ----------------------------------------------------------------------------------


async def keeps_vote(harness: Harness, situations: Situations) -> None:
    """Check that a rival gets no vote at any time in each situation. The group must have 5 servers."""
    for situation in cases(harness.cluster, situations):
        async with _enter(harness, situation) as (term, written):
            began = harness.cluster.now
            while (waited := harness.cluster.now - began) <= situation.seconds:
                event = f"n1 {situation.role.vote} in term {term}"
                event += f", and rejected {_RIVAL} for {waited:.2f} s" if waited else ""
                if (await harness.must_keep_vote(_RIVAL, term, event)).term > term:
                    break
                written.clear()
                await _wait_for(written, HEARTBEAT_INTERVAL)  # a write may be a change of the vote


async def keeps_saved_vote(harness: Harness, situation: Situation) -> None:
    """Check that the vote survives a power loss just after the server's first write in a situation.

    No rival asks before that, because a server may save its vote again with each reply.
    """
    async with _enter(harness, situation) as (term, written):
        await _wait_for(written, min(situation.seconds, _NOTICE_LIMIT))
        if (written.is_set() or not situation.seconds) and (await harness.status()).term == term:
            events = reversed(harness.cluster.trace.events)
            last_write = next((each.now for each in events if each.kind == "disk"), None)
            await harness.restart()
            event = f"n1 {situation.role.vote} in term {term}, and lost power later in that term"
            await harness.must_keep_vote(
                _RIVAL, term, event, req.ONE_VOTE_DESPITE_FAULTS, moment=last_write
            )


def with_power_loss(situations: Situations) -> dict[str, Scenario]:
    """Return a scenario of `keeps_saved_vote` for each situation.

    Each needs a new server, because a leader may lose entries that it has not committed.
    """

    async def scenario(situation: Situation, cluster: Cluster) -> None:
        harness = await start(cluster, 5)
        with harness.relabeled():
            await harness.extend("a", "b", commit=2)
        await keeps_saved_vote(harness, situation)

    return {label: partial(scenario, situation) for label, situation in situations.items()}


@asynccontextmanager
async def _enter(
    harness: Harness, situation: Situation
) -> AsyncIterator[tuple[int, asyncio.Event]]:
    """Create a situation. Yield its term, and an event that each later disk operation sets.

    The peers do not answer a design's own requests during the block, so a pre-vote phase lasts.
    """
    with harness.relabeled():
        term = await situation.role.become(harness)
    with harness.cluster.network.hold(_is_own_request) as hold, _disk_use(harness) as written:
        await situation.event(harness, term)
        yield term, written
    hold.release()
    await asyncio.sleep(REACTION_TIME)


def _is_own_request(message: Message) -> bool:
    return message.src == "n1" and message.in_reply_to is None and wire.read(message) is None


@contextmanager
def _disk_use(harness: Harness) -> Iterator[asyncio.Event]:
    used = asyncio.Event()

    def watch(event: Event) -> None:
        if event.kind == "disk":
            used.set()

    harness.cluster.trace.watchers.append(watch)
    try:
        yield used
    finally:
        harness.cluster.trace.watchers.remove(watch)


async def _wait_for(written: asyncio.Event, seconds: float) -> None:
    """Wait until a write has finished, or for at most `seconds`."""
    with suppress(TimeoutError):
        async with asyncio.timeout(seconds):
            await written.wait()
    await asyncio.sleep(ARRIVAL_WINDOW)


# ---- roles ---------------------------------------------------------------------------------------


async def _vote_for(peer: str, harness: Harness) -> int:
    await harness.extend()
    return await must_grant(harness, peer, await harness.last_entry())


async def _lead_followers_that_reject(harness: Harness) -> int:
    """Elect the server. Its followers have empty logs, and only their rejections arrive."""

    def answer(request: ReceivedRequest) -> None:
        if isinstance(request.body, AppendEntries) and request.body.prev_log_index:
            harness.reply_slowly(request, Peer().receive(request.body))

    await harness.extend()
    return await harness.elect(answer)


_VOTER = Role(partial(_vote_for, "n3"), "voted for n3")
_LOSERS_VOTER = Role(partial(_vote_for, "n2"), "voted for n2")
_CANDIDATE = Role(become_candidate, "voted for itself as a candidate")
_LEADER = Role(become_leader, "voted for itself and became the leader")
_REJECTED_LEADER = _LEADER._replace(become=_lead_followers_that_reject)


# ---- events --------------------------------------------------------------------------------------


async def _nothing(harness: Harness, term: int) -> None:
    """Leave the peers as they are, which is silent unless the role has set their replies."""


async def _receive(build: RequestBuilder, harness: Harness, term: int) -> None:
    await harness.ask("n3", build(harness.log, term))


async def _later_candidate(harness: Harness, term: int) -> None:
    """Send a candidate of a later term, which a server that knows a leader may disregard (§6)."""
    await harness.vote("n4", harness.next_term(), harness.log.last)


async def _heartbeat_and_later_candidate(harness: Harness, term: int) -> None:
    await _receive(ELECTION_REQUESTS["heartbeat"], harness, term)
    await _later_candidate(harness, term)


async def _answer(responder: Responder, harness: Harness, term: int) -> None:
    """Make the peers reply with `responder`, also to a candidate's requests that have arrived."""
    harness.responder = responder
    for request in harness.requests(RequestVote):
        if request.body.term == term:
            harness.respond(request)


async def _only_n2_accepts(harness: Harness, term: int) -> None:
    follow = harness.follow()
    harness.responder = lambda request: (follow if request.peer == "n2" else _fail)(request)


async def _pause(harness: Harness, term: int) -> None:
    await harness.cluster.pause(harness.server)
    await asyncio.sleep(LONG_OUTAGE)
    await harness.cluster.resume(harness.server)


async def _submit(harness: Harness, term: int) -> None:
    await harness.submit(harness.command())


def _reject(request: ReceivedRequest) -> Reply:
    return refuse(request, request.body.term)


def _fail(request: ReceivedRequest) -> RPCError:
    return Unavailable("the disk is full")


def _hearing(requests: Requests) -> dict[str, Situation]:
    """Return the situations in which a voter or a candidate gets one request from its term's leader."""
    roles = {"as a follower": _VOTER, "as a candidate": _CANDIDATE}
    return {
        f"{role_name}; {name} from its term's leader": Situation(role, partial(_receive, build))
        for role_name, role in roles.items()
        for name, build in requests.items()
    }


# The situations in step 1, 2 and 4 of the lab.
ELECTIONS: Situations = {
    "as a follower; no leader appears": Situation(_VOTER, _nothing),
    **_hearing({"a heartbeat": ELECTION_REQUESTS["heartbeat"]}),
    "as a follower; its candidate loses to n3": Situation(
        _LOSERS_VOTER, partial(_receive, ELECTION_REQUESTS["heartbeat"])
    ),
    "as a follower; a heartbeat, and a candidate of a later term": Situation(
        _VOTER, _heartbeat_and_later_candidate
    ),
    "as a candidate; no peer replies": Situation(_CANDIDATE, _nothing),
    "as a candidate; all peers reject it": Situation(_CANDIDATE, partial(_answer, _reject)),
    "as the leader; just after its election": Situation(_LEADER, _nothing, 0),
    "as the leader; no follower replies": Situation(_LEADER, _nothing, LONG_OUTAGE),
    "as the leader; after a long pause": Situation(_LEADER, _pause, REPLY_LIMIT),
    "as the leader; a candidate of a later term": Situation(_LEADER, _later_candidate, 0),
}
LOGS: Situations = {
    **_hearing(
        {name: LOG_REQUESTS[name] for name in ("AppendEntries", "AppendEntries after a gap")}
    ),
    "as the leader; all followers reject its entries": Situation(
        _REJECTED_LEADER, _nothing, REPLY_LIMIT
    ),
    "as the leader; no follower acknowledges a command": Situation(_LEADER, _submit),
}
SNAPSHOTS: Situations = _hearing(SNAPSHOT_REQUESTS)
# The situations of the hardening step.
ERRORS: Situations = {
    "as a candidate; all peers reply with errors": Situation(_CANDIDATE, partial(_answer, _fail)),
    "as the leader; all followers but n2 reply with errors": Situation(_LEADER, _only_n2_accepts),
}
