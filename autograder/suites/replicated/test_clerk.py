"""The clerk against fake servers: it finds the leader, and reports only outcomes that it can be sure of."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from functools import partial
from typing import Any, NamedTuple

from autograder.checkers import MAYBE
from autograder.suites.replicated import requirements as req
from autograder.suites.replicated.diagnosis import diagnose_clerk
from autograder.suites.replicated.fakes import Attempt, FakeGroup
from autograder.suites.support.attempts import describe_attempts
from autograder.suites.support.requests import MISMATCH, MISSING, OK, Outcome, Request, invoke
from autograder.suites.support.scripted_group import skip_time
from autograder.testing import Cluster, Session, cases, enforces, points, rules

CLERK = "replicated/clerk.py:Clerk"
_FIND_LIMIT = 1.0  # seconds to find the leader if all servers reply
FAILOVER_LIMIT = 3.0  # seconds to find the leader if some servers do not reply
_RECOVERY_LIMIT = 5.0  # seconds to complete an operation after an election
_DEFAULT_LIMIT = 30.0  # seconds for an operation where the handout sets no limit
_IN_FLIGHT = 0.01  # seconds after which all requests of a finished operation have arrived
_MAX_RATE = 100  # limit on the requests per second for one operation
_ROUNDS = 1_030  # rounds of retries after which a timeout that doubles each round overflows a float
_MAX_OUTAGE = 600  # seconds after which the test stops waiting for a slow clerk's retries
_PAUSE_TIME = 300  # seconds for which a waiting clerk is paused; a whole run may take one hour


class Kind(NamedTuple):
    """A clerk operation to test.

    `args` builds the call from a new key, and `outcome` is its result without faults.
    """

    args: Callable[[str], tuple[Any, ...]]
    outcome: Outcome


_PUT = Kind(lambda new: ("put", new, "a", 0), OK)
GET = Kind(lambda new: ("get", "x"), ("a", 1))
_STALE_PUT = Kind(lambda new: ("put", "x", "a", 0), MISMATCH)
_ABSENT_PUT = Kind(lambda new: ("put", new, "a", 1), MISSING)
_KINDS = {
    "a put": _PUT,
    "a get": GET,
    "a put with an old version": _STALE_PUT,
    "a put of an absent key": _ABSENT_PUT,
    "a get of an absent key": Kind(lambda new: ("get", new), MISSING),
}


async def _start_clerk(cluster: Cluster, size: int) -> tuple[FakeGroup, Session]:
    """Start a clerk and scripted servers, whose store has "a" at version 1 under "x"."""
    group = FakeGroup(cluster, size)
    cluster.trace.diagnoses.append(partial(diagnose_clerk, group))
    [clerk] = await cluster.clients(1, CLERK, servers=group.servers)
    await invoke(clerk, "put", "x", "a", 0).expect(OK, within=_FIND_LIMIT)
    return group, clerk


async def begin(group: FakeGroup, clerk: Session, kind: Kind) -> Request:
    """Start an operation once the previous one has no request in flight."""
    await asyncio.sleep(_IN_FLIGHT)
    return invoke(clerk, *kind.args(f"k{len(group.attempts)}"))


async def run(group: FakeGroup, clerk: Session, kind: Kind, seconds: float) -> None:
    """Run an operation, which must end with `kind.outcome` within `seconds`.

    Use it only where a failed attempt cannot have been executed, so that `Maybe` is never correct.
    """
    operation = await begin(group, clerk, kind)
    await operation.expect(kind.outcome, because="that is its result at the leader", within=seconds)


@points(4)
@enforces(7, 8)
async def test_whoever_leads_is_found(cluster: Cluster) -> None:
    """A clerk finds the leader among five servers within a second, returns its reply, and remembers it."""
    group, clerk = await _start_clerk(cluster, 5)
    for kind in cases(cluster, {f"starting with {label}": kind for label, kind in _KINDS.items()}):
        for leader in cluster.random.sample(group.servers, 5):
            group.leader = leader
            await run(group, clerk, kind, _FIND_LIMIT)
            for following in (GET, _STALE_PUT):
                operation, earlier = await begin(group, clerk, following), len(group.attempts)
                await operation.expect(
                    following.outcome, because="that is its result at the leader"
                )
                if (sent := len(group.attempts) - earlier) != 1:
                    raise operation.failure(
                        f"took {sent} requests; expected one, because {leader} had replied to the "
                        "previous operation and is still the leader\n"
                        + describe_attempts(cluster, clerk.last),
                        req.REMEMBERS_LEADER,
                    )


@points(3)
@enforces(7)
async def test_silent_servers_are_left(cluster: Cluster) -> None:
    """When the leader stops replying and another server is elected, a clerk finds it within 3 s."""
    group, clerk = await _start_clerk(cluster, 5)
    servers, at = group.servers, 0
    for silent in cases(cluster, {"one server is silent": 1, "two servers are silent": 2}):
        for kind in cases(cluster, {"a put": _PUT, "a get": GET}):
            for distance in (2, 3, 4, 4, 3):  # so that previously silent servers become the leader
                group.silent = {servers[(at + n) % 5] for n in range(silent)}
                at = (at + distance) % 5
                group.leader = servers[at]
                await run(group, clerk, kind, FAILOVER_LIMIT)


@points(5)
@enforces(7, 8)
async def test_what_is_a_maybe(cluster: Cluster) -> None:
    """A rejected put raises Maybe if and only if an earlier attempt may have been executed."""
    group, clerk = await _start_clerk(cluster, 3)
    faults = {
        f"an attempt {fault.value}": fault for fault in Attempt if fault is not Attempt.SUCCESS
    }
    rejections = {
        "no other fault": (0, 0),
        "one Unavailable before it": (1, 0),
        "four Unavailable after it": (0, 4),
    }
    for fault in cases(cluster, faults):
        for before, after in cases(cluster, rejections):
            for kind in cases(cluster, _KINDS):
                await asyncio.sleep(_IN_FLIGHT)
                group.outcomes = [
                    *before * [Attempt.NOT_LEADER],
                    fault,
                    *after * [Attempt.NOT_LEADER],
                ]
                operation = await begin(group, clerk, kind)
                await operation.expect(*_outcomes(kind, fault), within=_DEFAULT_LIMIT)
                operation = await begin(group, clerk, _STALE_PUT)
                because = "the failed attempt belonged to the previous operation"
                await operation.expect(MISMATCH, because=because, within=_DEFAULT_LIMIT)


def _outcomes(kind: Kind, fault: Attempt) -> list[Outcome]:
    """Return the allowed outcomes of an operation if one of its attempts had this fault."""
    if fault is Attempt.NOT_LEADER:
        return [kind.outcome]
    if kind is _STALE_PUT or (
        kind is _PUT and fault in (Attempt.REPLY_LOST, Attempt.DEPOSED_APPLIED)
    ):
        return [MAYBE]
    return [MAYBE, MISSING] if kind is _ABSENT_PUT else [kind.outcome]  # as in lab `kv`


@points(2)
@enforces(7)
async def test_nobody_leads_for_long(cluster: Cluster) -> None:
    """A clerk retries at a limited rate while there is no leader, and recovers quickly afterwards."""
    group, clerk = await _start_clerk(cluster, 5)
    for kind in cases(cluster, {"a put": _PUT, "a get": GET, "an old version": _STALE_PUT}):
        await _run_during_outage(group, clerk, kind, group.servers, 5 * 60)
        old = group.leader or ""
        group.silent, group.leader = {old}, group.servers[group.servers.index(old) - 1]
        await run(group, clerk, GET, FAILOVER_LIMIT)
        group.silent = set()
    for kind in cases(cluster, {"a put after a long wait": _PUT, "a get after a long wait": GET}):
        await asyncio.sleep(_IN_FLIGHT)
        group.leader = None
        operation = await begin(group, clerk, kind)
        await asyncio.sleep(0.5)
        await skip_time(cluster, _PAUSE_TIME, clerk.member)
        await asyncio.sleep(0.5)
        await operation.expect_pending("there is no leader")
        group.elect(group.servers)
        await operation.expect(
            kind.outcome, because="that is its result at the leader", within=_DEFAULT_LIMIT
        )
    [clerk] = await cluster.clients(1, CLERK, servers=group.servers[:3])
    await _run_during_outage(group, clerk, _PUT, group.servers[:3], 3 * _ROUNDS)


async def _run_during_outage(
    group: FakeGroup, clerk: Session, kind: Kind, servers: list[str], requests: int
) -> None:
    """Elect a leader only after an operation has sent `requests` requests, or after ten minutes.

    The election closely follows a request, which is the worst moment for a clerk that backs off.
    """
    await asyncio.sleep(_IN_FLIGHT)
    group.leader = None
    operation, first = await begin(group, clerk, kind), len(group.attempts)
    group.cluster.injected("the group loses its leader")
    began = group.cluster.now
    for second in range(2 * _MAX_OUTAGE):
        earlier = len(group.attempts)
        await asyncio.sleep(1.0)
        if (sent := len(group.attempts) - earlier) > _MAX_RATE:
            raise operation.failure(
                f"sent {sent} requests in a second; expected at most {_MAX_RATE}\n"
                + describe_attempts(group.cluster, clerk.last),
                req.REQUEST_RATE,
                at_fault=clerk.id,
            )
        await operation.expect_pending("there is no leader")
        if sent and (len(group.attempts) - first >= requests or second >= _MAX_OUTAGE):
            break
    group.cluster.injected(
        f"a leader is elected after {group.cluster.now - began:.0f} s without one"
    )
    group.elect(servers)
    await operation.expect(
        kind.outcome, because="that is its result at the leader", within=_RECOVERY_LIMIT
    )


@points(2)
@enforces(7)
async def test_far_servers(cluster: Cluster) -> None:
    """A clerk completes its operations when each message takes half a second."""
    group, clerk = await _start_clerk(cluster, 3)
    group.is_far = True
    with cluster.network.rule(rules.delay(0.4, 0.5)):
        for leader in cluster.random.sample(group.servers, 3):
            group.leader = leader
            await run(group, clerk, GET, _DEFAULT_LIMIT)
            await invoke(clerk, "put", leader, "a", 0).expect(OK, MAYBE, within=_DEFAULT_LIMIT)
            because = "the clerk had put that value, and no message was lost"
            await invoke(clerk, "get", leader).expect(
                ("a", 1), because=because, within=_DEFAULT_LIMIT
            )
