"""Step 2: your clerk against scripted servers."""

from __future__ import annotations

import asyncio
from contextlib import nullcontext
from typing import Any

from autograder.base.error_codes import error_name
from autograder.base.wording import short
from autograder.cluster.runner.violation import record_of
from autograder.report.diagram_input import decode_body
from autograder.suites.support.marks import needs_virtual_time
from autograder.suites.support.operations.endpoints import error_body, send_reply
from autograder.suites.twopc import requirements as req
from autograder.suites.twopc.checks.coordinator_monitor import SLACK, Monitor
from autograder.suites.twopc.checks.ledger import COORDINATOR, GROUPS, group_of_key, group_of_server
from autograder.suites.twopc.explanations.exchanges import at_clerk
from autograder.suites.twopc.harness import nodes
from autograder.suites.twopc.harness.nodes import lose, start_clerks
from autograder.testkit import (
    Cluster,
    Event,
    Message,
    Session,
    Violation,
    cases,
    enforces,
    hardening,
    pairwise,
    points,
    rules,
    within,
)
from labs.node import RPCError, TransactionConflict, Unavailable

_RETURN_LIMIT = 10.0  # seconds (rule 9)
_MAX_RATE = 500  # requests per second (rule 9)
_OUTCOMES = {"the transaction commits": True, "the transaction aborts": False}
_REPLICAS = 3


class _Servers:
    """A scripted coordinator and participants, whose replies the test sets.

    Attributes:
        entry: The value and version of every key.
        leader: The number of the server that leads each group.
        last_request: The time at which a clerk last sent a request.
    """

    def __init__(self, cluster: Cluster, replicas: int = 1, *, is_strict: bool = False) -> None:
        self.commits = True
        self.is_locked = False
        self.entry = "10", 3
        self.leader = 1
        self.last_request = 0.0
        self.cluster = cluster
        self.monitor = Monitor(cluster, clerks_only=True, lenient=not is_strict)
        self._is_strict = is_strict
        self._ledger = self.monitor.ledger
        self._first_event = 0  # of the current call
        self._result = ""  # of the latest commit
        self._arrivals: list[float] = []
        self._was_stalled = False  # during the current call
        self._owners: dict[str, tuple[Session, int]] = {}  # each name's clerk, and its incarnation
        cluster.trace.watchers.append(self._on_event)
        cluster.trace.diagnoses.append(self._with_requests)
        for group in (COORDINATOR, *GROUPS):
            role = "coordinator" if group == COORDINATOR else "participant"
            for server in nodes.server_names(group, replicas):
                cluster.attach(server, self._on_request)
                cluster.trace.names[server] = f"scripted {role}"

    def _with_requests(self, error: Exception) -> Violation | None:
        if (record := record_of(error)) is None or record.moment is not None:
            return None  # the monitor quotes the wrong request itself
        requests = at_clerk(self.cluster.trace.events[self._first_event :])
        return Violation(f"{error}{requests}").with_record(record)

    def _on_event(self, event: Event) -> None:
        if event.kind == "send" and event.message and event.message.in_reply_to is None:
            self.last_request = event.now / 1e6

    def _on_request(self, message: Message) -> None:
        self._arrivals = [*self._arrivals[-_MAX_RATE:], self.cluster.now]
        key, group = str(decode_body(message).get("key")), group_of_server(message.dest)
        right = group_of_key(key) if message.type == "get" else COORDINATOR
        broken, problem = req.ROUTES, ""
        if message.type not in ("get", "transact") or group != right:
            problem = (
                f"the clerk sent {short(message.type)} to {message.dest}; expected a Get to the "
                "key's group or a Transact to the coordinator"
            )
        elif self._exceeds_rate():
            broken = req.RATE
            problem = (
                f"the clerk sent over {_MAX_RATE} requests in 1 s; expected at most {_MAX_RATE}"
            )
        if problem:
            self.cluster.engine.fail(broken.broken(problem, rejected=message))
        reply: dict[str, Any] = {"type": "get_ok", "value": self.entry[0], "version": self.entry[1]}
        if message.dest != f"{group}{self.leader}":
            reply = error_body(Unavailable.code, "it is not the leader")
        elif message.type == "transact":
            reply = {"type": "transact_ok", "committed": self.commits}
        elif self.is_locked:
            reply = error_body(TransactionConflict.code, "the key is write-locked")
        send_reply(self.cluster, message, reply)

    def _exceeds_rate(self) -> bool:
        if self._was_stalled:  # a clerk that retries on a fixed schedule catches up in a burst
            return False
        return len(self._arrivals) > _MAX_RATE and self.cluster.now - self._arrivals[0] < 0.99

    def _begin_call(self) -> None:
        self._first_event = len(self.cluster.trace.events)
        self._arrivals.clear()
        self._was_stalled = False

    async def get(self, clerk: Session, key: str) -> None:
        """Call `get`, which must return the participant's reply."""
        self._begin_call()
        try:
            entry = await clerk.invoke("get", key, type=tuple[str, int])
        except RPCError as error:
            raise req.RETRIES.broken(
                f"{clerk}'s get raised {error_name(error.code)}; expected it to retry until it has "
                "a value",
                at_fault=clerk.id,
            ) from None
        if entry != self.entry:
            raise req.TRUE_VALUE.broken(
                f"{clerk}'s get of {short(key)} returned {short(entry)}; expected the key's "
                f"current value and version, {self.entry}",
                at_fault=clerk.id,
                rejected=clerk.last,
            )

    async def commit(self, clerk: Session, checks: dict[str, int], writes: dict[str, str]) -> None:
        """Call `commit`, which must send one transaction and report the coordinator's outcome."""
        self._begin_call()
        before, result = len(self._ledger.transactions), "returned"
        began, has_outcome = self.cluster.now, True
        try:
            await clerk.invoke("commit", checks, writes, type=None)
        except RPCError as error:
            result = f"raised {error_name(error.code)}"
            has_outcome = isinstance(error, TransactionConflict)
        previous, self._result = self._result, result
        sent = [*self._ledger.transactions.values()][before:]
        arguments = f"the checks {checks} and the writes {writes}"
        observed = (
            f"reused an ID after a commit that {previous},"
            if self.last_request > began
            else "sent no Transact"
        )
        if not sent:
            unsent = req.SAME_TRANSACT if result == "returned" else req.RETRIES
            broken = req.UNIQUE_ID if self.last_request > began else unsent
            raise broken.broken(
                f"{clerk}'s commit with {arguments} {observed} and {result}; expected a Transact "
                "with a new ID for each call",
                at_fault=clerk.id,
                rejected=clerk.last,
            )
        if len(sent) != 1:
            raise req.SAME_TRANSACT.broken(
                f"{clerk}'s commit sent Transact with {len(sent)} new IDs; expected one ID, which "
                "all of its retries share",
                at_fault=clerk.id,
                rejected=clerk.last,
            )
        if (sent[0].checks, sent[0].writes) != (checks, writes):
            raise req.SAME_TRANSACT.broken(
                f"{clerk} sent {sent[0]} with the checks {short(sent[0].checks)} and the writes "
                f"{short(sent[0].writes)}; expected the arguments of commit, {arguments}",
                at_fault=clerk.id,
                rejected=clerk.last,
            )
        self._check_name(clerk, sent[0].client)
        expected = "returned" if self.commits else f"raised {error_name(TransactionConflict.code)}"
        if result != expected:
            raise (req.TRUE_OUTCOME if has_outcome else req.RETRIES).broken(
                f"{clerk}'s commit {result}; expected it to report the coordinator's outcome",
                at_fault=clerk.id,
                rejected=clerk.last,
            )

    def _check_name(self, clerk: Session, name: str) -> None:
        instance = clerk, clerk.member.starts
        if (owner := self._owners.setdefault(name, instance)) != instance:
            raise req.UNIQUE_ID.broken(
                f"{clerk} used the name {short(name)}, as {owner[0]} did before; expected a unique "
                "name, even among the clerks of one node and after a restart",
                at_fault=clerk.id,
            )
        first = next(each for each, owner in self._owners.items() if owner == instance)
        if self._is_strict and name != first:
            raise req.ONE_NAME.broken(
                f"{clerk} used the name {short(first)} and then {short(name)}; expected one name with "
                "increasing numbers, because the servers keep a record for each name",
                at_fault=clerk.id,
            )

    async def must_retry(self, call: asyncio.Future[None], name: str, seconds: float) -> None:
        """Require that a call that can get no reply stays pending, and that it keeps asking."""
        limit = _RETURN_LIMIT + SLACK
        asks = await nodes.keeps_sending(self.cluster, lambda: self.last_request, seconds, limit)
        if call.done():
            call.result()
            raise (req.TRUE_OUTCOME if name == "commit" else req.TRUE_VALUE).broken(
                f"{name} ended before a reply was available; expected it to retry"
            )
        if not asks:
            raise req.RETRIES.broken(
                f"{name} has sent no request for {self.cluster.now - self.last_request:.1f} s; expected "
                f"it to retry, so that it returns within {_RETURN_LIMIT:g} s whenever a reply is available"
            )

    async def must_retry_for_an_hour(
        self, clerk: Session, call: asyncio.Future[None], name: str, steps: int
    ) -> None:
        """Require retries at first, and still after an hour."""
        await self.must_retry(call, name, 12)
        self._was_stalled = True
        # On a fast network, catching up on an hour of retries could exceed the limit on CPU time.
        with self.cluster.network.rule(rules.delay(0.01, 0.01)):
            await nodes.wait_an_hour(self.cluster, clerk.member, steps)
            await self.must_retry(call, name, 5)


async def _returns(call: Any, name: str) -> None:
    with req.RETRIES.checking():
        await within(
            _RETURN_LIMIT + SLACK,
            call,
            f"{name} returns within {_RETURN_LIMIT:g} s once it can get a reply",
        )


@points(1)
@enforces(9)
async def test_get_and_commit(cluster: Cluster) -> None:
    """The clerk reads each key from its group, and reports the outcome of each transaction."""
    servers = _Servers(cluster, _REPLICAS)
    [clerk] = await start_clerks(cluster, 1, _REPLICAS, _REPLICAS)
    for servers.entry in ("", 0), ("5", 1), ("10", 2), ("10", 3):
        for key in ("alice", "bob", "zoe"):
            await _returns(servers.get(clerk, key), "get")
        servers.leader = servers.leader % _REPLICAS + 1
    transactions: dict[str, tuple[dict[str, int], dict[str, str]]] = {
        "the transaction reads and writes": ({"alice": 3, "zoe": 0}, {"alice": "1", "bob": "2"}),
        "the transaction writes the value that it has read": ({"alice": 3}, {"alice": "10"}),
        "the transaction reads nothing": ({}, {"bob": "2"}),
        "the transaction writes nothing": ({"alice": 3, "zoe": 2}, {}),
    }
    for checks, writes in cases(cluster, transactions):
        for servers.commits in (True, False, False, True):
            await _returns(servers.get(clerk, "alice"), "get")
            version = servers.entry[1]
            current = {key: version if key == "alice" else n for key, n in checks.items()}
            await _returns(servers.commit(clerk, current, writes), "commit")
            if servers.commits and writes:  # a real group never returns the old version again
                servers.entry = "10", version + 1
        for key in writes:  # another client has overwritten it
            await _returns(servers.get(clerk, key), "get")
        servers.leader = servers.leader % _REPLICAS + 1


@points(1)
@enforces(9)
@needs_virtual_time
async def test_get_is_retried(cluster: Cluster) -> None:
    """A get waits for a locked key or an unreachable group without flooding it, and never gives up."""
    servers, [clerk] = _Servers(cluster), await start_clerks(cluster, 1)
    for is_locked in cases(cluster, {"the key is locked": True, "the group is down": False}):
        await _returns(servers.get(clerk, "bob"), "get")
        servers.is_locked, servers.entry = is_locked, ("20", servers.entry[1] + 1)
        with nullcontext() if is_locked else lose(cluster, "B", "get"):
            call = asyncio.ensure_future(servers.get(clerk, "bob"))
            await servers.must_retry_for_an_hour(clerk, call, "get", 200 if is_locked else 280)
        # The locked key's group now goes down, or the group returns with the key locked.
        servers.is_locked = True
        with lose(cluster, "B", "get") if is_locked else nullcontext():
            await servers.must_retry(call, "get", 3)
        servers.is_locked = False
        await _returns(call, "get")


@points(2)
@enforces(9)
@needs_virtual_time
async def test_commit_is_retried(cluster: Cluster) -> None:
    """After a timeout the outcome is unknown, so the clerk resends the same transaction until it knows."""
    servers, [clerk] = _Servers(cluster), await start_clerks(cluster, 1)
    losses = {"the request is lost": "transact", "the reply is lost": "transact_ok"}
    writes = {"": {"bob": "20"}, "the transaction writes nothing": {}}
    for servers.commits, lost, values in cases(cluster, pairwise(_OUTCOMES, losses, writes)):
        with lose(cluster, COORDINATOR, lost):
            call = asyncio.ensure_future(servers.commit(clerk, {"alice": 3, "zoe": 2}, values))
            await servers.must_retry(call, "commit", 6)
        await _returns(call, "commit")
    for servers.commits in cases(cluster, {"the reply is lost for an hour": True}):
        with lose(cluster, COORDINATOR, "transact_ok"):
            call = asyncio.ensure_future(servers.commit(clerk, {"alice": 3}, {"bob": "20"}))
            await servers.must_retry_for_an_hour(clerk, call, "commit", 450)
        await _returns(call, "commit")


@points(1)
@enforces(9)
async def test_clerk_names_are_unique(cluster: Cluster) -> None:
    """Transactions have different IDs, even if clerks share a node or restart."""
    servers, clerks = _Servers(cluster), await start_clerks(cluster, 4)
    for life in ("before", "after"):
        for clerk in clerks:
            await _returns(servers.commit(clerk, {}, {"alice": f"{clerk} {life}"}), "commit")
        await cluster.restart(clerks[0].member)


@hardening(1)
@enforces(9)
async def test_clerk_keeps_one_name(cluster: Cluster) -> None:
    """A clerk uses one name for all of its transactions, and positive numbers."""
    servers, [clerk] = _Servers(cluster, is_strict=True), await start_clerks(cluster, 1)
    for servers.commits in (True, False, True):
        await _returns(servers.commit(clerk, {}, {"alice": "10"}), "commit")
