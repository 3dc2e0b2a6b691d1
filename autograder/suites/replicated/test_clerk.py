"""The clerk against fake servers: it finds the leader, and reports only outcomes that it can be sure of."""

from __future__ import annotations

import asyncio
import math
from collections.abc import AsyncIterator, Callable, Sequence
from functools import partial
from random import Random
from typing import Any, NamedTuple

from autograder.checkers import MAYBE
from autograder.cluster.runner.final_checks import spread
from autograder.suites.replicated import requirements as req
from autograder.suites.replicated.explanations import diagnose_clerk
from autograder.suites.replicated.harness.fakes import Attempt, FakeGroup
from autograder.suites.replicated.harness.group import CLERK, FAILOVER_LIMIT, FIRST_LIMIT
from autograder.suites.replicated.harness.symptoms import CLERK_SYMPTOMS
from autograder.suites.replicated.scenarios.contract_walks import (
    EXACT_CLERK,
    SHARED_CLERK,
    VERSIONED_CLERK,
    walk_clerks,
)
from autograder.suites.support.clerks.versioned_clerk import is_harmless_maybe
from autograder.suites.support.explanations.attempts import describe_attempts
from autograder.suites.support.groups.scripted_group import skip_time
from autograder.suites.support.marks import needs_virtual_time
from autograder.suites.support.operations.requests import (
    MISMATCH,
    MISSING,
    OK,
    Outcome,
    Request,
    RequestFailed,
    invoke,
)
from autograder.suites.support.operations.symptoms import Symptom, citing, declare_symptoms
from autograder.suites.support.scenarios.scripts import script
from autograder.suites.support.scenarios.walks import Walk, action, run_walks
from autograder.testkit import (
    Cluster,
    Requirement,
    Session,
    cases,
    enforces,
    hardening,
    points,
    rules,
    verify_at_end,
)

_FAR_LIMIT = 120.0  # seconds for an operation if each message takes half a second
_IN_FLIGHT = 0.01  # seconds after which all requests of a finished operation have arrived
_MAX_OUTAGE = 600  # seconds after which the test stops waiting for a slow clerk's retries
_LONG_SEARCH = 5  # seconds without a leader, in which a clerk tries every server many times
_PAUSE_TIME = 300  # seconds for which a clerk is paused


class _Budget(NamedTuple):
    """The limits on a search for the leader, with times in seconds.

    Attributes:
        search: The time to find the leader if all servers reply.
        failover: The time to find the leader if some servers do not reply.
        recovery: The time to complete an operation after an election.
        outages: The lengths of the periods without a leader.
        rate: The requests per second for one operation.
        rate_requirement: The requirement that a higher rate breaks.
    """

    search: float
    failover: float
    recovery: float
    outages: tuple[float, ...]
    rate: int
    rate_requirement: Requirement


_USABLE = _Budget(FIRST_LIMIT, FAILOVER_LIMIT, FAILOVER_LIMIT, (0.3, 2, 5), 1_000, req.REQUEST_RATE)
_FAST = _Budget(1.0, 3.0, 5.0, (0.3, 2, 20, 60), 100, req.LOW_REQUEST_RATE)  # for hardening


class OperationKind(NamedTuple):
    """A clerk operation to test.

    `args` builds the call from a new key, and `outcome` is its result without faults.
    """

    args: Callable[[str], tuple[Any, ...]]
    outcome: Outcome


_PUT = OperationKind(lambda new: ("put", new, "a", 0), OK)
GET = OperationKind(lambda new: ("get", "x"), ("a", 1))
_STALE_PUT = OperationKind(lambda new: ("put", "x", "a", 0), MISMATCH)
_ABSENT_PUT = OperationKind(lambda new: ("put", new, "a", 1), MISSING)
_KINDS = {
    "a put": _PUT,
    "a get": GET,
    "a put with an old version": _STALE_PUT,
    "a put of an absent key": _ABSENT_PUT,
    "a get of an absent key": OperationKind(lambda new: ("get", new), MISSING),
}
_FAULTS = {f"an attempt {fault.value}": fault for fault in Attempt if fault is not Attempt.SUCCESS}


async def _start_clerk(cluster: Cluster, size: int) -> tuple[FakeGroup, Session]:
    """Start a clerk and scripted servers, whose store has "a" at version 1 under "x"."""
    group = FakeGroup(cluster, size)
    declare_symptoms(cluster, CLERK_SYMPTOMS)
    cluster.trace.diagnoses.append(partial(diagnose_clerk, group))
    [clerk] = await cluster.clients(1, CLERK, servers=group.servers)
    await _expect(group, clerk, invoke(clerk, "put", "x", "a", 0), _PUT, FIRST_LIMIT)
    verify_at_end(cluster, partial(_verify, group, clerk))
    return group, clerk


async def _verify(group: FakeGroup, clerk: Session) -> None:
    """Read back old and recent puts that the clerk has reported as successful."""
    group.silent = set()
    puts = (e for e in group.cluster.history if (e.client, e.name) == (clerk.id, "put"))
    for key in spread(put.args[0] for put in puts if put.error is None):
        await _expect(group, clerk, invoke(clerk, "get", key), GET, FAILOVER_LIMIT)


async def begin(group: FakeGroup, clerk: Session, kind: OperationKind) -> Request:
    """Start an operation once the previous one has no request in flight."""
    await asyncio.sleep(_IN_FLIGHT)
    return invoke(clerk, *kind.args(f"k{len(group.attempts)}"))


async def run(group: FakeGroup, clerk: Session, kind: OperationKind, seconds: float) -> None:
    """Run an operation, which must end with `kind.outcome` within `seconds`.

    Use it only where a failed attempt cannot have been executed.
    """
    await _expect(group, clerk, await begin(group, clerk, kind), kind, seconds)


async def _expect(
    group: FakeGroup, clerk: Session, operation: Request, kind: OperationKind, seconds: float
) -> None:
    """Require the leader's result, or a needless `Maybe`, which only `test_what_is_a_maybe` rejects."""
    try:
        await operation.expect(
            kind.outcome, because="that is its result at the leader", within=seconds
        )
    except RequestFailed:
        if not is_harmless_maybe(group.cluster, clerk.last):
            raise


async def _run_in_one_request(group: FakeGroup, clerk: Session, kind: OperationKind) -> None:
    operation, earlier = await begin(group, clerk, kind), len(group.attempts)
    await _expect(group, clerk, operation, kind, FIRST_LIMIT)
    if (sent := len(group.attempts) - earlier) > 1:
        raise operation.failure(
            f"took {sent} requests; expected one, because {group.leader} had replied to the "
            "previous operation and is still the leader\n"
            + describe_attempts(group.cluster, clerk.last),
            req.REMEMBERS_LEADER,
        )


async def _idle_under_each_leader(group: FakeGroup, clerk: Session) -> None:
    """Require that an idle clerk remembers each leader, since a new search may begin at any one."""
    cluster = group.cluster
    leaders = {f"idle for {_PAUSE_TIME} s while {id} leads": id for id in group.servers}
    for leader in cases(cluster, leaders):
        cluster.allow(cluster.now + 2 * _MAX_OUTAGE)
        group.leader, group.silent = leader, set()
        await run(group, clerk, GET, _MAX_OUTAGE)
        await skip_time(cluster, _PAUSE_TIME, clerk.member)
        await _run_in_one_request(group, clerk, GET)


class _SearchWalk(Walk):
    """Elections, silent servers and idle times, none of which may slow down a later search.

    With `counts_requests`, it also checks that the clerk remembers each leader.
    """

    def __init__(
        self, group: FakeGroup, clerk: Session, budget: _Budget, counts_requests: bool = False
    ) -> None:
        super().__init__(group.cluster)
        self._group, self._clerk = group, clerk
        self._budget, self._counts_requests = budget, counts_requests

    @action(3, always=True)
    async def elect(self, random: Random) -> None:
        group = self._group
        silent = sorted(group.silent)
        group.leader = random.choice(random.choice((group.servers, silent or group.servers)))
        group.silent = set()
        self.log(f"{group.leader} is the leader, and all servers reply")
        await self._call(random, self._budget.search)

    @action(3)
    async def silence(self, random: Random) -> None:
        group = self._group
        group.silent = {group.leader or "", random.choice(group.servers)}
        group.leader = random.choice([id for id in group.servers if id not in group.silent])
        self.log(f"{group.leader} is the leader, with {' and '.join(sorted(group.silent))} silent")
        await self._call(random, self._budget.failover)

    @action(1.5)
    async def lose_leader(self, random: Random) -> None:
        seconds = random.choice(self._budget.outages) * random.uniform(0.5, 1)
        silent = random.sample(self._group.servers, random.choice((1, 5)))
        await self.outage(random, seconds, silent)
        await random.choice((self.elect, self.silence, self.silence))(random)

    async def outage(self, random: Random, seconds: float, silent: Sequence[str]) -> None:
        """Run a get while no server leads for some time, and then elect one."""
        group = self._group
        group.leader, group.silent = None, {*silent}
        self.log(
            f"a get finds no leader for {seconds:.1f} s, with {', '.join(sorted(silent))} silent"
        )
        operation = await begin(group, self._clerk, GET)
        await operation.ends_within(seconds)
        await operation.expect_pending("there is no leader")
        group.leader, group.silent = random.choice(group.servers), set()
        self.log(f"{group.leader} is elected, and all servers reply")
        await self._finish(operation, GET, self._budget.recovery)

    @action(2, always=True)
    async def idle(self, random: Random) -> None:
        self.log(f"{(seconds := random.choice((6, _PAUSE_TIME, _PAUSE_TIME)))} s pass")
        await skip_time(self.cluster, seconds, self._clerk.member)
        await self.verify()

    async def verify(self) -> None:
        self.cluster.allow(self.cluster.now + 2 * _MAX_OUTAGE)  # for the next step
        if self._counts_requests:
            await _run_in_one_request(self._group, self._clerk, GET)

    async def _call(self, random: Random, seconds: float) -> None:
        name, kind = random.choice([*_KINDS.items()][:2])
        self.log(f"{self._clerk.id} calls {name}")
        await self._finish(await begin(self._group, self._clerk, kind), kind, seconds)

    async def _finish(self, operation: Request, kind: OperationKind, seconds: float) -> None:
        await _expect(self._group, self._clerk, operation, kind, seconds)
        await self.verify()


async def _run_searches(walk: _SearchWalk, walks: int) -> None:
    if walk.cluster.engine.virtual:
        await run_walks(walk.cluster, lambda _: walk, walks, steps=8)


async def _each_new_leader(
    group: FakeGroup, clerk: Session, budget: _Budget
) -> AsyncIterator[None]:
    """Begin with each kind of operation under each leader, and yield when that operation has ended."""
    cluster = group.cluster
    for kind in cases(cluster, {f"starting with {label}": kind for label, kind in _KINDS.items()}):
        for leader in cluster.random.sample(group.servers, 5):
            group.leader = leader
            await run(group, clerk, kind, budget.search)
            yield


@points(4)
@enforces(7, 8)
async def test_whoever_leads_is_found(cluster: Cluster) -> None:
    """A clerk finds the leader among five servers, and returns its result or raises its rejection."""
    group, clerk = await _start_clerk(cluster, 5)
    async for _ in _each_new_leader(group, clerk, _USABLE):
        await run(group, clerk, GET, _USABLE.search)
    for fault in cases(cluster, _FAULTS):
        group.outcomes = [fault]
        await run(group, clerk, GET, _USABLE.failover)


@hardening(1)
@enforces(7)
async def test_leader_is_remembered(cluster: Cluster) -> None:
    """Once a clerk has found the leader, each operation takes a single request."""
    group, clerk = await _start_clerk(cluster, 5)
    async for _ in _each_new_leader(group, clerk, _USABLE):
        for following in (GET, _STALE_PUT):
            await _run_in_one_request(group, clerk, following)
    for fault in cases(cluster, _FAULTS):
        group.outcomes = [fault]
        await run(group, clerk, GET, _USABLE.failover)
        for kind in 5 * [*_KINDS.values()]:
            await _run_in_one_request(group, clerk, kind)
    await _run_searches(_SearchWalk(group, clerk, _USABLE, counts_requests=True), 6)
    if cluster.engine.virtual:
        await _idle_under_each_leader(group, clerk)


async def _leave_silent_servers(group: FakeGroup, clerk: Session, budget: _Budget) -> None:
    for silent, kind in cases(group.cluster, {"a put": (1, _PUT), "a get": (2, GET)}):
        at = group.servers.index(group.leader or "")
        rotated = group.servers[at:] + group.servers[:at]
        group.silent, group.leader = {*rotated[:silent]}, rotated[2]
        await run(group, clerk, kind, budget.failover)


@points(3)
@enforces(7)
async def test_silent_servers_are_left(cluster: Cluster) -> None:
    """When the leader stops replying and another server is elected, a clerk finds the new leader.

    This holds in any sequence of elections, outages and idle periods.
    """
    group, clerk = await _start_clerk(cluster, 5)
    await _leave_silent_servers(group, clerk, _USABLE)
    await _run_searches(_SearchWalk(group, clerk, _USABLE), 6)


@hardening(2)
@enforces(7)
async def test_search_is_fast(cluster: Cluster) -> None:
    """A clerk finds a new leader within a few seconds, with at most 100 requests per second.

    Earlier elections, outages and idle periods do not slow down the search for any later leader.
    """
    group, clerk = await _start_clerk(cluster, 5)
    with citing({Symptom.OVERDUE: req.SEARCHES_QUICKLY}):
        for kind in cases(cluster, {"a put": _PUT, "a get": GET}):
            await _run_during_outage(group, clerk, kind, _FAST, requests=300)
        await _leave_silent_servers(group, clerk, _FAST)
        await _run_searches(walk := _SearchWalk(group, clerk, _FAST), 16)
        if cluster.engine.virtual:
            with script(cluster):
                await walk.outage(cluster.random, 60, group.servers)
                await walk.silence(cluster.random)


@points(7)
@enforces(7, 8)
async def test_what_is_a_maybe(cluster: Cluster) -> None:
    """A rejected put raises Maybe if an earlier attempt may have been executed, and never without a retry.

    Under any sequence of faults, the clerk keeps trying, and otherwise returns the leader's reply.
    """
    group, clerk = await _start_clerk(cluster, 3)
    for fault in cases(cluster, _FAULTS):
        for kind in cases(cluster, _KINDS):
            await asyncio.sleep(_IN_FLIGHT)
            group.outcomes = [fault]
            operation = await begin(group, clerk, kind)
            await operation.expect(*_outcomes(kind, fault), within=FAILOVER_LIMIT)
    await _lose_reply_before_outage(group, clerk)
    await walk_clerks(cluster, CLERK, VERSIONED_CLERK, walks=24)


async def _lose_reply_before_outage(group: FakeGroup, clerk: Session) -> None:
    """Require that a clerk's doubt about a put outlasts a long search for the leader."""
    await asyncio.sleep(_IN_FLIGHT)
    leader, group.leader, group.outcomes = group.leader, None, [Attempt.REPLY_LOST]
    put = await begin(group, clerk, _PUT)
    group.cluster.injected(f"the group has no leader for {_LONG_SEARCH} s")
    await put.ends_within(_LONG_SEARCH)
    group.leader = leader
    await put.expect(*_outcomes(_PUT, Attempt.REPLY_LOST), within=FAILOVER_LIMIT)


@hardening(1)
@enforces(8)
async def test_refusal_is_no_doubt(cluster: Cluster) -> None:
    """A put whose earlier attempts all got Unavailable raises the leader's rejection, and not Maybe."""
    group, clerk = await _start_clerk(cluster, 3)
    for kind in (_STALE_PUT, _ABSENT_PUT):
        await asyncio.sleep(_IN_FLIGHT)
        group.outcomes = [Attempt.NOT_LEADER]
        operation = await begin(group, clerk, kind)
        with citing({Symptom.NEEDLESS_MAYBE: req.REFUSAL_IS_NO_DOUBT}):
            await operation.expect(kind.outcome, within=FAILOVER_LIMIT)
    await walk_clerks(cluster, CLERK, EXACT_CLERK, walks=8)


@hardening(1)
@needs_virtual_time
@enforces(7, 8)
async def test_tasks_share_a_clerk(cluster: Cluster) -> None:
    """Each call reports its own outcome, even if calls on one clerk overlap or are canceled."""
    await walk_clerks(cluster, CLERK, SHARED_CLERK, walks=12)


def _outcomes(kind: OperationKind, fault: Attempt) -> list[Outcome]:
    """Return the allowed outcomes of an operation if one of its attempts had this fault."""
    if fault is Attempt.NOT_LEADER:
        return [kind.outcome, MAYBE] if kind in (_STALE_PUT, _ABSENT_PUT) else [kind.outcome]
    if kind is _STALE_PUT or (
        kind is _PUT and fault in (Attempt.REPLY_LOST, Attempt.DEPOSED_APPLIED)
    ):
        return [MAYBE]
    return [MAYBE, MISSING] if kind is _ABSENT_PUT else [kind.outcome]  # as in lab `kv`


@points(2)
@enforces(7)
async def test_nobody_leads_for_long(cluster: Cluster) -> None:
    """While there is no leader, a clerk keeps trying, but pauses between its retries."""
    group, clerk = await _start_clerk(cluster, 5)
    for kind in cases(cluster, {"a put": _PUT, "a get": GET, "an old version": _STALE_PUT}):
        await _run_during_outage(group, clerk, kind, _USABLE, seconds=_LONG_SEARCH)
    for kind in cases(cluster, {"a put after a long wait": _PUT, "a get after a long wait": GET}):
        await asyncio.sleep(_IN_FLIGHT)
        group.leader = None
        operation = await begin(group, clerk, kind)
        await asyncio.sleep(0.5)
        await skip_time(cluster, _PAUSE_TIME, clerk.member)
        await asyncio.sleep(0.5)
        await operation.expect_pending("there is no leader")
        group.elect(group.servers)
        await _expect(group, clerk, operation, kind, FAILOVER_LIMIT)


async def _run_during_outage(
    group: FakeGroup,
    clerk: Session,
    kind: OperationKind,
    budget: _Budget,
    requests: float = math.inf,
    seconds: int = _MAX_OUTAGE,
) -> None:
    """Elect a leader only after an operation has sent `requests` requests, or after `seconds`.

    The election closely follows a request, which is the worst moment for a clerk that backs off.
    """
    await asyncio.sleep(_IN_FLIGHT)
    group.leader = None
    operation, first = await begin(group, clerk, kind), len(group.attempts)
    group.cluster.injected("the group loses its leader")
    began = group.cluster.now
    for second in range(2 * seconds):
        earlier = len(group.attempts)
        await asyncio.sleep(1.0)
        if (sent := len(group.attempts) - earlier) > budget.rate:
            raise operation.failure(
                f"sent {sent} requests in a second; expected at most {budget.rate:,}\n"
                + describe_attempts(group.cluster, clerk.last),
                budget.rate_requirement,
                at_fault=clerk.id,
            )
        await operation.expect_pending("there is no leader")
        if sent and (len(group.attempts) - first >= requests or second >= seconds):
            break
    group.cluster.injected(
        f"a leader is elected after {group.cluster.now - began:.0f} s without one"
    )
    group.elect(group.servers)
    await _expect(group, clerk, operation, kind, budget.recovery)


@hardening(2)
@enforces(7)
async def test_far_servers(cluster: Cluster) -> None:
    """A clerk completes its operations when each message takes half a second."""
    group, clerk = await _start_clerk(cluster, 3)
    delay = rules.delay(0.498, 0.499)  # the link adds its own latency
    with cluster.network.rule(delay), citing({Symptom.OVERDUE: req.WAITS_FOR_SLOW_REPLY}):
        for leader in cluster.random.sample(group.servers, 3):
            group.leader = leader
            await run(group, clerk, GET, _FAR_LIMIT)
            await invoke(clerk, "put", leader, "a", 0).expect(OK, MAYBE, within=_FAR_LIMIT)
            because = "the clerk had put that value, and no message was lost"
            await invoke(clerk, "get", leader).expect(("a", 1), because=because, within=_FAR_LIMIT)
