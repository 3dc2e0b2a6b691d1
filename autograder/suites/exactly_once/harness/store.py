"""The test harness of the `exactly_once` lab, which starts a server and clerks and injects faults."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Collection, Coroutine, Iterable
from contextlib import asynccontextmanager
from typing import Any

from autograder.base.catalog import SUITES
from autograder.base.wording import short
from autograder.checkers import KeyValue, Operation
from autograder.cluster.message_faults import describe_losses
from autograder.suites.exactly_once import requirements as req
from autograder.suites.exactly_once.checks.request_ids import numbering_mistakes
from autograder.suites.exactly_once.explanations.causes import find_cause
from autograder.suites.exactly_once.harness.fakes import (
    OPERATION_TIMEOUT,
    FakeServer,
    NumberingClerk,
)
from autograder.suites.support.clerks.handle import ClerkHandle
from autograder.suites.support.clerks.livelock import LivelockMonitor
from autograder.suites.support.explanations.causes import explain_failures
from autograder.suites.support.operations.pending import operation_name
from autograder.suites.support.operations.requests import OLD_REQUEST
from autograder.suites.support.operations.symptoms import OperationFailed, Symptom, declare_symptoms
from autograder.suites.support.operations.wire import Wire
from autograder.suites.support.stores.appends import check_appends, unique
from autograder.testkit import (
    Cluster,
    First,
    InstalledRule,
    Member,
    assert_linearizable,
    rules,
    verify_at_end,
    within,
)
from labs.node import RPCError

SERVER = "exactly_once/server.py:Server"
CLERK = "exactly_once/clerk.py:Clerk"
CALLER = f"{SUITES}/exactly_once/apps/callers.py:Caller"
TIDY = f"{SUITES}/exactly_once/apps/servers.py:Tidy"
BATCH_TIMEOUT = 10.0  # seconds for all operations of `Store.at_once`, on a reliable network
DELIVERY_TIME = 0.002  # seconds until all messages in flight have arrived
_FEW = 8  # clerks and keys that the final check covers; a test with more has checks of its own
_SETTLING_TIME = 5.0  # seconds until delayed duplicates have arrived
# Every operation of this store succeeds, so each result that a test does not expect is false.
_WRONG_RESULTS = (
    *(Symptom.WRONG_VALUE, Symptom.WRONG_OLD_VALUE),
    *(Symptom.APPLIED_TWICE, Symptom.LOST_APPEND, Symptom.REORDERED),
)
_SYMPTOMS = {
    Symptom.OVERDUE: req.RETRY_INTERVAL,
    Symptom.NO_REPLY: req.SERVER_REPLIES,
    Symptom.GAVE_UP: req.KEEPS_RETRYING,
    Symptom.UNDOCUMENTED_ERROR: req.NO_ERROR,
    **dict.fromkeys(_WRONG_RESULTS, req.LINEARIZABLE),
}
# For a test with one clerk and no faults, in which no request can be taken for a duplicate.
WRONG_VALUES = dict.fromkeys(_WRONG_RESULTS, req.RIGHT_VALUE)


class Clerk(ClerkHandle):
    """A handle for one clerk: either the student's, in a client process, or a fake.

    Each operation must return within `seconds` and must not raise an error.
    """

    async def get(self, key: str, seconds: float = OPERATION_TIMEOUT) -> str:
        """Return the value of a key."""
        value: str = await self._run(seconds, str, "get", key)
        return value

    async def put(self, key: str, value: str, seconds: float = OPERATION_TIMEOUT) -> None:
        """Set the value of a key."""
        await self._run(seconds, None, "put", key, value)

    async def append(self, key: str, value: str, seconds: float = OPERATION_TIMEOUT) -> str:
        """Append to the value of a key, and return the old value."""
        old: str = await self._run(seconds, str, "append", key, value)
        return old

    async def must_get(self, key: str, value: str, seconds: float = OPERATION_TIMEOUT) -> None:
        """Run a get, which must return `value`."""
        actual = await self.get(key, seconds)
        if actual != value:
            raise self._failure(
                Symptom.WRONG_VALUE,
                f"returned {short(actual)}; expected {short(value)}",
                "get",
                key,
            )

    async def must_append(
        self, key: str, value: str, old: str, seconds: float = OPERATION_TIMEOUT
    ) -> None:
        """Run an append, which must return `old`."""
        actual = await self.append(key, value, seconds)
        if actual != old:
            problem = f"returned {short(actual)}; expected the old value {short(old)}"
            raise self._failure(Symptom.WRONG_OLD_VALUE, problem, "append", key, value)

    async def _run(
        self, seconds: float, type: Any, name: str, *args: Any, raises: Collection[int] = ()
    ) -> Any:
        try:
            return await super()._run(seconds, type, name, *args, raises=raises)
        except OperationFailed as failed:
            if failed.evidence[0].error == OLD_REQUEST:
                failed.with_record(req.NEW_OPERATION.record({}))
            raise


class Store:
    """The system under test: a server and its clerks, with fault injection and checks.

    Attributes:
        clerks: One `Clerk` for each client.
    """

    def __init__(self, cluster: Cluster, server: Member | FakeServer, clerks: list[Clerk]) -> None:
        self.cluster = cluster
        self.endpoint = server  # the student's server or a fake
        self.clerks = clerks
        self._unrecorded: set[str] = set()  # keys with writes that the history lacks
        declare_symptoms(cluster, _SYMPTOMS)
        explain_failures(cluster, server.id, find_cause)
        fake = isinstance(clerks[0].session, NumberingClerk)
        members = () if fake else (clerk.member for clerk in clerks)
        self.processes = {member.id: member for member in members}.values()

    @property
    def server(self) -> Member:
        """The student's server."""
        assert isinstance(self.endpoint, Member), "a fake server has no process"
        return self.endpoint

    # ---- network faults --------------------------------------------------------------------------

    def duplicate_requests(self, seconds: float) -> InstalledRule:
        """Deliver every request twice, the second time `seconds` later."""
        return self.cluster.network.rule(
            lambda message, random: (
                (0.0, seconds) if message.dest == self.endpoint.id else rules.PASS
            ),
            what=f"every request is duplicated {seconds:g} s later",
        )

    def lose_requests(self, number: int) -> InstalledRule:
        """Drop the next `number` requests."""
        rule = First(number, lambda message: message.dest == self.endpoint.id)
        return self.cluster.network.rule(rule, what=describe_losses(number, "request", "requests"))

    def lose_replies(self, number: int) -> InstalledRule:
        """Drop the next `number` replies."""
        rule = First(number, lambda message: message.src == self.endpoint.id)
        return self.cluster.network.rule(rule, what=describe_losses(number, "reply", "replies"))

    def cut_replies(self, *clerks: Clerk) -> InstalledRule:
        """Drop all replies to these clerks, while their requests still arrive."""
        return self.cluster.network.cut({self.endpoint.id}, {clerk.member.id for clerk in clerks})

    def cut_requests(self, *clerks: Clerk) -> InstalledRule:
        """Drop all requests from these clerks."""
        return self.cluster.network.cut({clerk.member.id for clerk in clerks}, {self.endpoint.id})

    # ---- pauses and requests ---------------------------------------------------------------------

    @asynccontextmanager
    async def paused(self, *members: Member) -> AsyncIterator[None]:
        """Pause nodes during the block. Their incoming messages are queued."""
        for member in members:
            await self.cluster.pause(member)
        try:
            yield
        finally:
            for member in members:
                await self.cluster.resume(member)

    async def at_once(self, operations: Iterable[Coroutine[Any, Any, Any]]) -> None:
        """Run operations so that their requests arrive together, and so do their replies."""
        async with self.paused(self.server):
            pending = asyncio.gather(*operations)
            await asyncio.sleep(DELIVERY_TIME)
        async with self.paused(*self.processes):
            await asyncio.sleep(DELIVERY_TIME)
        await within(BATCH_TIMEOUT, pending, "a batch of concurrent operations returns")

    async def append_concurrently(self, rounds: int, key: str = "", reads: bool = False) -> None:
        """Let each clerk append unique strings to `key`, or else to a key of its own."""

        async def work(clerk: Clerk) -> None:
            for n in self.cluster.rounds(rounds):
                await clerk.append(key or clerk.id, unique(clerk.id, n))
                if reads:
                    await clerk.get(key or clerk.id)

        await run_concurrently(self.clerks, work)

    async def send_append(self, client: str, number: int, key: str, value: str) -> str | None:
        """Send one append request, and return the old value, or None after an error or a timeout."""
        return await self.send(client, number, "append", key, value)

    async def send(
        self, client: str, number: int, type: str, key: str, value: str = ""
    ) -> str | None:
        """Send one request, and return the old value if it is an append that succeeds."""
        body = {"type": type, "key": key, "client": client, "number": number}
        if type != "get":
            body["value"] = value
        self._unrecorded.add(key)
        try:
            old: str | None = (await self.cluster.call(self.server, body)).get("old")
        except RPCError:
            return None
        return old

    async def must_repeat(self, client: str, number: int, key: str, value: str, old: str) -> None:
        """Send a duplicate of a client's last append, which must return `old` again."""
        again = await self.send_append(client, number, key, value)
        outcome = "failed or had no reply" if again is None else f"returned {short(again)}"
        requirement = req.ANSWERS_DUPLICATE if again is None else req.SAME_RESULT
        requirement.check(
            again == old, f"a duplicate of a clerk's last append {outcome}; expected {old!r} again"
        )

    async def wait_for_value(self, reader: Clerk, key: str, value: str) -> None:
        """Poll a key until `reader` reads `value`, for at most 10 s."""
        actual = await reader.get(key)
        for _ in range(100):
            if actual == value:
                return
            await asyncio.sleep(0.1)
            actual = await reader.get(key)
        await self.check()  # the value may be false, and not only late
        raise req.TAKES_EFFECT.broken(
            f"{operation_name(reader.id, 'get', key)} still returned {short(actual)} after 10 s; "
            f"expected {short(value)}"
        )

    # ---- invariants ------------------------------------------------------------------------------

    async def check(self, *appended: str) -> None:
        """Check that the history is linearizable, and check the final values of the keys in `appended`.

        The only operations on those keys must have been gets and appends of unique strings.
        """
        for key in appended:
            check_appends(self.cluster.history, key, await self.clerks[-1].get(key))
        with req.LINEARIZABLE.checking():
            assert_linearizable(self.cluster.history, KeyValue)

    async def audit_clerks(self, with_gets: bool = False) -> None:
        """Check the history, and then the request IDs, which can be wrong without any effect on it."""
        await self.check()
        for mistake in numbering_mistakes(Wire(self.cluster, self.endpoint.id), with_gets):
            raise mistake.without_harm().violation()

    async def verify(self) -> None:
        """Read the keys that were written last, and check all operations of this store's clerks."""
        await asyncio.sleep(_SETTLING_TIME if self.cluster.engine.virtual else 0)
        writes = [each for each in self._operations() if each.name != "get"]
        for key in [*dict.fromkeys(each.args[0] for each in reversed(writes))][:_FEW]:
            value = await self.clerks[-1].get(key)
            own = [each for each in writes if each.args[0] == key]
            if all(each.name == "append" and each.args[1].endswith(";") for each in own):
                check_appends(own, key, value)
        with req.LINEARIZABLE.checking():
            assert_linearizable(self._operations(), KeyValue)

    def _operations(self) -> list[Operation]:
        clerks = {clerk.id for clerk in self.clerks}
        own = [each for each in self.cluster.history if each.client in clerks and each.args]
        return [each for each in own if each.args[0] not in self._unrecorded]


async def start(cluster: Cluster, clerks: int = 1, processes: int = 2) -> Store:
    """Start the student's server, and the student's clerks spread over `processes` processes."""
    return await start_clerks(cluster, clerks, processes, await cluster.start(SERVER))


async def start_server(
    cluster: Cluster, clerks: int = 1, number: int = 0, step: int = 1, program: str = SERVER
) -> Store:
    """Start the student's server with fake clerks. See `NumberingClerk` for `number` and `step`."""
    server = await cluster.start(program)
    fakes = [NumberingClerk(cluster, f"c{n + 1}", server, number, step) for n in range(clerks)]
    store = Store(cluster, server, [Clerk(cluster, fake) for fake in fakes])
    if clerks <= _FEW:
        verify_at_end(cluster, store.verify)
    return store


async def start_clerks(
    cluster: Cluster,
    clerks: int = 1,
    processes: int = 2,
    server: Member | None = None,
    program: str = CLERK,
    **options: str,
) -> Store:
    """Start the student's clerks in `processes` processes, with a `FakeServer` unless `server` is given."""
    endpoint = server or FakeServer(cluster)
    sessions = await cluster.clients(clerks, program, processes, server=endpoint.id, **options)
    store = Store(cluster, endpoint, [Clerk(cluster, session) for session in sessions])
    if clerks <= _FEW:
        verify_at_end(cluster, store.verify)
        monitor = LivelockMonitor(cluster, req.RETRY_INTERVAL, 250)  # there is no rate limit
        cluster.trace.watchers.append(monitor)
    return store


async def run_concurrently(
    clerks: Iterable[Clerk], work: Callable[[Clerk], Awaitable[None]]
) -> None:
    """Run `work` for all clerks concurrently."""
    await asyncio.gather(*map(work, clerks))
