"""A scripted coordinator, which tests one of the student's participant groups alone."""

from __future__ import annotations

import asyncio
import itertools
from collections.abc import Awaitable, Callable
from contextlib import suppress
from typing import Any, NamedTuple

from autograder.base.error_codes import error_name
from autograder.base.wording import short
from autograder.cluster.runner.rejected import last_response
from autograder.cluster.runner.violation import add_rejected
from autograder.suites.support.operations.endpoints import attach_client
from autograder.suites.twopc import requirements as req
from autograder.suites.twopc.checks.coordinator_monitor import SLACK
from autograder.suites.twopc.checks.ledger import (
    Ledger,
    Transaction,
    TransactionBody,
    list_accesses,
)
from autograder.suites.twopc.checks.participant_monitor import ParticipantMonitor
from autograder.suites.twopc.harness import nodes
from autograder.suites.twopc.harness.group import SteeredGroup
from autograder.testkit import Cluster, Event, Requirement, Violation
from labs.node import CallTimeout, RPCError, TransactionConflict

_REPLY_LIMIT = 0.1  # seconds (rule 1); well within the time that `Ask` waits for a reply
_ANSWERS = {"get": req.READABLE, "commit": req.ACKNOWLEDGES, "abort": req.ACKNOWLEDGES}
NEVER_WRITTEN = "", 0


class Fault(NamedTuple):
    """An event that interrupts a script, the servers that it needs, and whether one of them lags."""

    strike: Callable[[SteeredGroup], Awaitable[None]] | None = None
    servers: int = 1
    has_absent_server: bool = False


async def _wait(group: SteeredGroup) -> None:
    await nodes.wait_an_hour(group.cluster, group.servers[0].member)


async def _change_leaders(group: SteeredGroup) -> None:
    """Pass the state to the follower through the log, and on to the absent server in a snapshot.

    The old leader is cut off next, so it leads again after the next call, without a restart.
    """
    old = await group.wait_for_leader()
    behind = group.absent or old
    await group.elect(group.follower)
    await group.install_snapshot()
    await group.elect(behind)
    group.cut_off(old)


FAULTS = {
    "without crashes": Fault(_wait),
    "across a restart": Fault(SteeredGroup.restart_all),
    "across a snapshot and a restart": Fault(SteeredGroup.restart_from_snapshot),
    "across changes of leader, one to a server that catches up from a snapshot": Fault(
        _change_leaders, 3, has_absent_server=True
    ),
}


class ScriptedCoordinator:
    """The test in the role of the coordinator and the clerks. `why` arguments complete a failure."""

    def __init__(self, cluster: Cluster, group: SteeredGroup, fault: Fault | None) -> None:
        self.group = group
        self.client = attach_client(cluster, "TC", "scripted coordinator")
        self._fault = fault
        self._replier = ""  # the server that answered the latest call
        self._probe: Transaction | None = None  # the latest one of `must_hold_no_locks`
        self._ledger = Ledger(cluster.trace.glossary)
        self._keys, self._clients = itertools.count(1), itertools.count(1)
        cluster.trace.watchers.append(self._observe)
        self._blame = ParticipantMonitor(cluster, self._ledger, group).blame

    def _observe(self, event: Event) -> None:
        self._ledger.observe(event)

    def key(self) -> str:
        """Return a key that has not been used."""
        return f"a{next(self._keys)}"

    def new(
        self,
        checks: dict[str, int] | None = None,
        writes: dict[str, str] | None = None,
        after: Transaction | None = None,
    ) -> Transaction:
        """Return an unsent transaction of a new client, or the one that follows `after`."""
        # Numbers need not be consecutive, and 9 precedes 12 only if they are compared as numbers.
        id = (after.client, after.number + 3) if after else (f"c{next(self._clients)}", 9)
        return self.with_id(*id, checks or {}, writes or {})

    def with_id(
        self, client: str, number: int, checks: dict[str, int], writes: dict[str, str]
    ) -> Transaction:
        """Return an unsent transaction with this ID."""
        return self._ledger.find(TransactionBody(client, number, checks, writes))

    def name(self, transaction: Transaction) -> str:
        """Return the name that a transaction has in diagrams, once it has been sent."""
        return self._ledger.find(TransactionBody(transaction.client, transaction.number)).name

    async def interrupt(self, *, is_random: bool = False) -> None:
        """Inject this variant's fault. `is_random` means that each variant sends different requests."""
        if self._fault and self._fault.strike:
            self._blame.passed_without_faults = not is_random and self._fault.strike is not _wait
            await self._fault.strike(self.group)

    # ---- requests --------------------------------------------------------------------------------

    async def prepare(self, transaction: Transaction) -> bool:
        """Send `Prepare`, and return the vote."""
        reply = await self._ask("prepare", transaction)
        return nodes.field_of(reply, "yes", bool)

    async def commit(self, transaction: Transaction) -> None:
        """Send `Commit`, which must be acknowledged."""
        await self._ask("commit", transaction)

    async def abort(self, transaction: Transaction) -> None:
        """Send `Abort`, which must be acknowledged."""
        await self._ask("abort", transaction)

    async def decide(self, transaction: Transaction, commit: bool) -> None:
        """Send `Commit` or `Abort`."""
        await (self.commit if commit else self.abort)(transaction)

    async def get(self, key: str) -> tuple[str, int] | None:
        """Return a key's value and version, or None if it is write-locked."""
        try:
            reply = await self._call({"type": "get", "key": key}, short(key))
        except TransactionConflict:
            return None
        return nodes.field_of(reply, "value", str), nodes.field_of(reply, "version", int)

    async def _ask(self, type: str, transaction: Transaction) -> dict[str, Any]:
        return await self._call(request(type, transaction), transaction)

    async def _call(self, body: dict[str, Any], subject: Transaction | str) -> dict[str, Any]:
        leader, name = await self.group.wait_for_leader(), body["type"].title()
        if absent := self.group.absent:  # `Ask` may try it first, and the monitor checks its reply
            asyncio.ensure_future(self._try(absent.id, body))  # noqa: RUF006
        try:
            return await self.client.call(leader.id, body, _REPLY_LIMIT + SLACK)
        except CallTimeout:
            broken = req.REPLIES
            problem = (
                f"did not reply to {name} for {subject}; expected a reply within {_REPLY_LIMIT:g} s"
            )
        except RPCError as error:
            if body["type"] == "get" and isinstance(error, TransactionConflict):
                raise
            broken = _ANSWERS.get(body["type"], req.REPLIES)
            problem = (
                f"replied to {name} for {subject} with {error_name(error.code)} "
                f"({error.text:.200}); expected {name}Ok"
                + ", or TransactionConflict for a write-locked key"
                * (name == "Get")
            )
        finally:
            self._replier = leader.id
        raise self._wrong_reply(broken, body.get("key", subject), f"{leader.id} {problem}")

    def _wrong_reply(
        self, broken: Requirement, subject: Transaction | str, sentence: str
    ) -> Violation:
        """Return the failure for the leader's response to the last request."""
        failure = self._blame.violation(broken, self._replier, subject, sentence)
        return add_rejected(
            failure, last_response(self.group.cluster, self._replier, self.client.id)
        )

    async def _try(self, server: str, body: dict[str, Any]) -> None:
        with suppress(RPCError):
            await self.client.call(server, body, _REPLY_LIMIT)

    # ---- expectations ----------------------------------------------------------------------------

    async def must_vote(self, transaction: Transaction, yes: bool, why: str) -> None:
        """Send `Prepare`, and require this vote."""
        vote = await self.prepare(transaction)
        if vote != yes:
            raise self._wrong_reply(
                req.VOTES_YES if yes else req.VOTES_NO,
                transaction,
                f"{self._replier} voted {'yes' if vote else 'no'} on {transaction}, which "
                f"{list_accesses(transaction)}; expected {'yes' if yes else 'no'}, because {why}",
            )

    async def prepared(
        self,
        checks: dict[str, int] | None = None,
        writes: dict[str, str] | None = None,
        after: Transaction | None = None,
    ) -> Transaction:
        """Prepare a new transaction, which must get a yes vote, and return it."""
        transaction = self.new(checks, writes, after)
        await self.must_vote(transaction, True, "it has no stale version and no conflicting lock")
        return transaction

    async def write(self, key: str, value: str) -> None:
        """Prepare and commit a transaction that writes one key."""
        await self.commit(await self.prepared(writes={key: value}))

    async def must_get(self, key: str, expected: tuple[str, int] | None, why: str) -> None:
        """Require that a `Get` returns this value and version, or fails if `expected` is None."""
        found = await self.get(key)
        if found != expected:
            wrong = req.COMMITTED_VALUE if expected else req.HIDES_LOCKED_KEY
            raise self._wrong_reply(
                req.READABLE if found is None else wrong,
                key,
                f"{self._replier} replied to Get for {short(key)} with {_describe_entry(found)}; "
                f"expected {_describe_entry(expected)}, because {why}",
            )

    async def must_hold_locks(self, transaction: Transaction) -> None:
        """Require that a transaction's keys cannot be written, nor read if it writes them."""
        why = f"{transaction} is prepared and has had no decision"
        for key in transaction.writes:
            await self.must_get(key, None, why)
        for key in transaction.keys:
            await self.must_vote(self.new(writes={key: "probe"}), False, why)

    async def must_hold_no_locks(self, transaction: Transaction, why: str) -> None:
        """Require that another transaction can lock all of this one's keys."""
        probe = self.new(writes=dict.fromkeys(transaction.keys, "probe"))
        why = f"{transaction} {why}"
        if self._probe and self._probe.writes.keys() & transaction.keys:
            why = f"{self._probe}, an earlier writer, was aborted, and {why}"
        await self.must_vote(probe, True, f"it is new and its keys are free: {why}")
        self._probe = probe
        await self.abort(probe)


def request(type: str, transaction: Transaction) -> dict[str, Any]:
    """Return the body of a `Transact`, `Prepare`, `Commit` or `Abort`."""
    body = {"type": type, "client": transaction.client, "number": transaction.number}
    if type in ("transact", "prepare"):
        body |= {"checks": transaction.checks, "writes": transaction.writes}
    return body


def _describe_entry(entry: tuple[str, int] | None) -> str:
    return "TransactionConflict" if entry is None else f"{short(entry[0])}, version {entry[1]}"


async def start(
    cluster: Cluster, fault: Fault | None = None, servers: int = 1
) -> ScriptedCoordinator:
    """Start the student's group A, and return its scripted coordinator."""
    fault = fault or Fault()
    group = await nodes.start_participant(cluster, "A", max(fault.servers, servers))
    tc = ScriptedCoordinator(cluster, group, fault)
    await group.wait_until_led()
    if fault.has_absent_server:
        group.cut_off(group.follower)
    return tc
