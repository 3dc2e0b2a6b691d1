"""Scripted participants and clients, which test the student's coordinator alone."""

from __future__ import annotations

import asyncio
import itertools
from collections.abc import Container, Mapping, Sequence
from functools import partial
from random import Random
from typing import Any, NamedTuple

from autograder.base.error_codes import error_name
from autograder.base.wording import short
from autograder.suites.support.operations.endpoints import attach_client, error_body, send_reply
from autograder.suites.twopc import requirements as req
from autograder.suites.twopc.checks.blame import requirement_for_stall
from autograder.suites.twopc.checks.coordinator_monitor import SLACK, Monitor
from autograder.suites.twopc.checks.ledger import (
    DECISIONS,
    GROUPS,
    Transaction,
    TransactionBody,
    focus,
)
from autograder.suites.twopc.explanations.causes import find_exit
from autograder.suites.twopc.harness import nodes
from autograder.suites.twopc.harness.group import SteeredGroup
from autograder.suites.twopc.harness.scripted_coordinator import request
from autograder.testkit import Cluster, Hold, InstalledRule, Message, rules, verify_at_end, within
from labs.node import RPCError, Unavailable

PROMPT = 1.0  # seconds from the last vote to the decision and the reply (rule 8)
REPLY_LIMIT = 10.0  # seconds for a reply if a vote is missing (rule 6)
OUTCOMES = {"every group votes yes": "", "B votes no": "B"}  # values for `ScriptedPeers.new`
_ATTEMPT, _PAUSE = 0.25, 0.02  # seconds, as in `Ask`


class Shape(NamedTuple):
    """The groups at which a transaction reads a key, and those at which it writes one."""

    reads: str
    writes: str


UPDATE = Shape("AB", "AB")
SHAPES = {
    "the transaction updates A and B": UPDATE,
    "the transaction only reads at A": Shape("A", "B"),
    "the transaction writes nothing": Shape("AB", ""),
    "the transaction has only one group": Shape("A", "A"),
    "the transaction writes at three groups": Shape("", "ABZ"),
}


class ScriptedPeers:
    """The student's coordinator, with the test in the role of its clients and of all participants.

    The participants store nothing. After a decision, they give the vote that contradicts it, which
    rule 4 allows.

    Attributes:
        errors: For each group that is changing its leader, its error code for decisions.
        leader: The number of the server that leads each participant group.
    """

    def __init__(
        self, cluster: Cluster, coordinator: SteeredGroup, replicas: int, is_strict: bool
    ) -> None:
        self.cluster = cluster
        self.coordinator = coordinator
        self.monitor = Monitor(cluster, lenient=not is_strict)
        cluster.trace.diagnoses.append(partial(find_exit, cluster))
        self.errors: dict[str, int] = {}
        self.leader = 1
        self._client = attach_client(cluster, "c", "scripted clients")
        self._clients = itertools.count(1)
        self._votes: dict[tuple[Transaction, str], bool] = {}
        self._answered: set[Transaction] = set()
        for group in GROUPS:
            for server in nodes.server_names(group, replicas):
                cluster.attach(server, self._on_request)
                cluster.trace.names[server] = "scripted participant"

    def new(
        self,
        no: str = "",
        checks: Mapping[str, int] | None = None,
        writes: Mapping[str, str] | None = None,
        after: Transaction | None = None,
        shape: Shape = UPDATE,
    ) -> Transaction:
        """Return a transaction, which the caller must send before it waits for a release.

        Args:
            no: The groups that will vote no.
            checks: Its checks.
            writes: Its writes.
            after: The previous transaction of the same client. By default, the client is new.
            shape: The groups at which it uses a new key, if it has neither `checks` nor `writes`.
        """
        id = (after.client, after.number + 3) if after else (f"c{next(self._clients)}", 9)
        if checks is None and writes is None:
            n = len(self.monitor.ledger.transactions) + 1
            checks = {f"{group.lower()}{n}": 0 for group in shape.reads}
            writes = {f"{group.lower()}{n}": "10" for group in shape.writes}
        return self.with_id(*id, {**(checks or {})}, {**(writes or {})}, no)

    def with_id(
        self, client: str, number: int, checks: dict[str, int], writes: dict[str, str], no: str = ""
    ) -> Transaction:
        """Return a transaction with this ID, like `new`."""
        transaction = self.monitor.ledger.find(TransactionBody(client, number, checks, writes))
        self._votes |= {(transaction, group): False for group in no}
        return transaction

    # ---- faults ----------------------------------------------------------------------------------

    def lose(
        self, transactions: Container[Transaction], groups: str, types: Container[str], what: str
    ) -> InstalledRule:
        """Drop these transactions' messages of these types that these groups send or receive."""

        def rule(message: Message, random: Random) -> Sequence[float]:
            sighting = message.type in types and self.monitor.ledger.about(message)
            fits = sighting and sighting.transaction in transactions and sighting.group in groups
            return rules.LOST if fits else rules.PASS

        return self.cluster.network.rule(rule, what=what)

    def hold_votes(self) -> Hold:
        """Hold the votes of B until the test releases them."""
        self.cluster.injected("the votes of B are held back")
        return self.cluster.network.hold(lambda m: (m.type, m.src) == ("prepare_ok", "B1"))

    def delay_votes(self, transactions: Container[Transaction]) -> InstalledRule:
        """Make B's vote on each of these transactions arrive 0.85 s after the first `Prepare`."""

        def rule(message: Message, random: Random) -> Sequence[float]:
            sighting = message.type == "prepare" and self.monitor.ledger.about(message)
            if not sighting or sighting.group != "B" or sighting.transaction not in transactions:
                return rules.PASS
            is_early = self.cluster.now < sighting.transaction.asked["B"] / 1e6 + 0.6
            return rules.LOST if is_early else (0.1,)

        return self.cluster.network.rule(
            rule, what="a new Prepare to B is lost for 0.6 s, then slow"
        )

    # ---- as a client -----------------------------------------------------------------------------

    def send(self, transaction: Transaction) -> asyncio.Task[bool]:
        """Resend `Transact` as a clerk would, in a task that returns whether it has committed."""
        return asyncio.ensure_future(self._transact(transaction))

    async def send_once(self, transaction: Transaction) -> None:
        """Send one `Transact` to the leader, and ignore the reply."""
        leader = await self.coordinator.wait_for_leader()
        asyncio.ensure_future(self._attempt(leader.id, transaction))  # noqa: RUF006
        await asyncio.sleep(0.001)

    async def outcome(
        self, transaction: Transaction, limit: float, sent: asyncio.Task[bool] | None = None
    ) -> bool:
        """Send a transaction unless it was `sent`, and return its outcome, which is due in `limit`."""

        def what() -> str:
            text = f"the client gets the outcome of {transaction} within {limit:g} s"
            if transaction in self.monitor.decisions:
                text += f". Like `Ask`, it ignores any reply that takes over {_ATTEMPT:g} s"
            return text + self.monitor.steps(transaction)

        usual = req.REPLIES_PROMPTLY if limit <= PROMPT else req.DECIDES
        if transaction in self._answered:
            usual = req.REPEATS_OUTCOME
        try:
            committed = await within(limit + SLACK, sent or self.send(transaction), what)
        except AssertionError:  # a transaction has its name only once it has been sent
            with requirement_for_stall(self.cluster, transaction, usual).checking(
                details=focus(transaction)
            ):
                raise
        self._answered.add(transaction)
        return committed

    async def run(self, transaction: Transaction) -> None:
        """Send a transaction that meets no fault, and require that both phases are prompt."""
        committed = await self.outcome(transaction, PROMPT)
        if not committed and all(transaction.votes.values()):
            await self._must_commit_again(transaction)
        await self.monitor.must_release("the last vote", PROMPT)

    async def _must_commit_again(self, aborted: Transaction) -> None:
        """Repeat an aborted transaction with new IDs until it commits."""
        for _ in range(nodes.COMMIT_ATTEMPTS - 1):
            await asyncio.sleep(nodes.RETRY_PAUSE)
            if await self.outcome(self.new(checks=aborted.checks, writes=aborted.writes), PROMPT):
                return
        raise req.ASKS.broken(
            f"{aborted} and the next {nodes.COMMIT_ATTEMPTS - 1} equal transactions were aborted, although "
            f"no group voted no, and the leader of each group (server {self.leader}) votes at once; "
            f"expected a commit{self.monitor.steps(aborted)}",
            details=focus(aborted),
        )

    async def repeat_all(self) -> None:
        """Send a duplicate of each client's latest transaction. The monitor checks the outcomes."""
        latest = {each.client: each for each in self.monitor.ledger.transactions.values()}
        await asyncio.gather(*(self.outcome(each, REPLY_LIMIT) for each in latest.values()))

    def send_to_others(self, transaction: Transaction) -> None:
        """Send one `Transact` to each running server but the leader, as `Ask` may."""
        for server in self.coordinator.servers:
            if server is not self.coordinator.leader and server.member.running:
                asyncio.ensure_future(self._attempt(server.id, transaction))  # noqa: RUF006

    async def _transact(self, transaction: Transaction) -> bool:
        while True:
            leader = await self.coordinator.wait_for_leader()
            if (committed := await self._attempt(leader.id, transaction)) is not None:
                return committed
            await asyncio.sleep(_PAUSE)

    async def _attempt(self, server: str, transaction: Transaction) -> bool | None:
        try:
            reply = await self._client.call(server, request("transact", transaction), _ATTEMPT)
        except RPCError as error:
            is_stale = any(
                other.client == transaction.client and other.number > transaction.number
                for other in self.monitor.ledger.transactions.values()
            )
            if error.code not in nodes.NOT_LEADER and not is_stale:
                raise req.DECIDES.broken(
                    f"{server} replied to the Transact for {transaction} with {error_name(error.code)} "
                    f"({error.text:.200}); expected TransactOk{self.monitor.steps(transaction)}",
                    at_fault=server,
                    details=focus(transaction),
                ) from None
            return None
        return nodes.field_of(reply, "committed", bool)

    # ---- as the participants ---------------------------------------------------------------------

    def _on_request(self, message: Message) -> None:
        sighting = self.monitor.ledger.about(message)
        if sighting is None or message.type not in ("prepare", *DECISIONS):
            problem = (
                f"{message.src} sent {short(message.type)} to {message.dest}; expected only Prepare, "
                "Commit and Abort"
            )
            self.cluster.engine.fail(
                req.ADDRESSES.broken(problem, at_fault=message.src, rejected=message)
            )
            return
        transaction, group, _ = sighting
        reply: dict[str, Any] = {"type": f"{message.type}_ok"}
        if message.dest != f"{group}{self.leader}":
            reply = error_body(Unavailable.code, "it is not the leader")
        elif message.type == "prepare":
            reply["yes"] = self._votes.get((transaction, group), True)
        elif group in self.errors:
            reply = error_body(self.errors[group], "it is not the leader")
        else:
            self._votes[transaction, group] = message.type == "abort"
        send_reply(self.cluster, message, reply)


async def start(
    cluster: Cluster, servers: int = 1, replicas: int = 1, *, is_strict: bool = False
) -> ScriptedPeers:
    """Start the student's coordinator, for groups of `replicas` servers, and wait for its leader.

    With `is_strict`, for hardening, a needless message or abort fails the test.
    """
    started = await nodes.start_coordinator_servers(cluster, servers, replicas)
    peers = ScriptedPeers(cluster, SteeredGroup(cluster, started), replicas, is_strict)
    # Otherwise a coordinator that aborts everything would pass most tests.
    verify_at_end(cluster, lambda: peers.run(peers.new()), is_audit=False)
    await peers.coordinator.wait_until_led()
    return peers
