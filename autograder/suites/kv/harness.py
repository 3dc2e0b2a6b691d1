"""The test harness of the `kv` lab, which starts a server and clerks and checks each operation."""

from __future__ import annotations

import asyncio
import enum
from itertools import pairwise
from pathlib import Path
from typing import Any, NamedTuple

from autograder.checkers import MAYBE, VersionedStore
from autograder.checkers.history import short
from autograder.suites.kv.fakes import FakeClerk
from autograder.suites.lock.fake_store import FakeStore, peak_per_second
from autograder.testing import Cluster, Member, Session, Violation, assert_linearizable
from labs.node import CallTimeout, KeyDoesNotExist, PreconditionFailed, RPCError

MAX_RETRY_INTERVAL = 5.0  # seconds between two attempts
OPERATION_TIMEOUT = 10 * MAX_RETRY_INTERVAL  # seconds; a test may change `Clerk.timeout`
RECOVERY_LIMIT = (
    MAX_RETRY_INTERVAL + 1.0
)  # seconds for an operation to finish after the network heals
OUTAGE = 20.0  # seconds for which the server is unreachable
MAX_REQUEST_RATE = 50  # requests per second for one pending operation
MAX_PROCESS_RATE = 400  # requests per second from a process while one operation stays pending
SERVER = "kv/server.py:KVServer"
CLERK = "kv/clerk.py:Clerk"
CALLER = f"{Path(__file__).parent / 'apps' / 'callers.py'}:Caller"


class Result(enum.Enum):
    """The outcome of a put. Each value completes the sentence "the put ..."."""

    APPLIED = "returned normally"
    MISSING = "raised KeyDoesNotExist"
    REJECTED = "raised PreconditionFailed"
    MAYBE = "raised Maybe"


EXPECTED = {
    Result.APPLIED: "success",
    Result.MISSING: "KeyDoesNotExist",
    Result.REJECTED: "PreconditionFailed",
    Result.MAYBE: "Maybe",
}
GET_RAISES = {KeyDoesNotExist.code: Result.MISSING}
PUT_RAISES = {**GET_RAISES, PreconditionFailed.code: Result.REJECTED, MAYBE: Result.MAYBE}


class Entry(NamedTuple):
    """The result of a get: the key's `value` and `version`."""

    value: str
    version: int


class Clerk:
    """A handle for one clerk: either the student's, in a client process, or a fake."""

    def __init__(self, cluster: Cluster, session: Session | FakeClerk) -> None:
        self.id = session.id
        self.address = session.member.id  # the sender of its messages
        self.timeout = OPERATION_TIMEOUT
        self.max_rate = MAX_REQUEST_RATE  # which scales the limit for its process
        self._cluster = cluster
        self._session = session

    @property
    def member(self) -> Member:
        """The process of the student's clerk."""
        member = self._session.member
        assert isinstance(member, Member), "a fake clerk has no process"
        return member

    async def get(self, key: str) -> Entry | None:
        """Return the key's entry, or None if the clerk raises `KeyDoesNotExist`."""
        try:
            return Entry(*await self._run("get", key, type=tuple[str, int], raises=GET_RAISES))
        except KeyDoesNotExist:
            return None

    async def put(self, key: str, value: str, version: int) -> Result:
        """Run a put and return its outcome."""
        try:
            await self._run("put", key, value, version, type=None, raises=PUT_RAISES)
        except RPCError as error:
            return PUT_RAISES[error.code]
        return Result.APPLIED

    async def outcome_of(self, name: str, *args: Any) -> Any:
        """Run an operation, and return its result or the `RPCError` that it raises."""
        task = asyncio.create_task(self._session.invoke(name, *args))
        await self._wait(task, name, args)
        try:
            return await task
        except RPCError as error:
            return error

    async def _run(self, name: str, *args: Any, type: Any, raises: dict[int, Result]) -> Any:
        """Run an operation, which must finish in time and may raise only the errors in `raises`."""
        operation = self._session.invoke(name, *args, type=type)
        try:
            if isinstance(self._session, FakeClerk):  # it sends one request, which has a timeout
                return await operation
            task = asyncio.create_task(operation)
            await self._wait(task, name, args)
            return await task
        except RPCError as error:
            if error.code in raises:
                raise
            kind = "Maybe" if error.code == MAYBE else error.__class__.__name__
            timed_out = error.code == CallTimeout.code
            expected = (
                "the clerk to retry until it receives a reply"
                if timed_out
                else f"a result or one of the documented errors of {name}"
            )
            raise self._violation(
                f"{self._describe(name, args)} raised {kind} ({error}); expected {expected}"
            ) from None

    def _describe(self, name: str, args: tuple[Any, ...]) -> str:
        return f"{name}({', '.join(map(short, args))}) by {self.id}"

    async def _wait(self, task: asyncio.Task[Any], name: str, args: tuple[Any, ...]) -> None:
        """Wait for an operation to finish, and check its process's request rate every second."""
        end = self._cluster.now + self.timeout
        while self._cluster.now < end:
            await asyncio.wait([task], timeout=1.0)
            if task.done():
                return
            if (
                sent := self._sent(within=1.0)
            ) > MAX_PROCESS_RATE * self.max_rate / MAX_REQUEST_RATE:
                raise self._violation(
                    f"{self._describe(name, args)} has not returned, and its process sent {sent} "
                    f"requests in one second; expected at most {self.max_rate} for each operation"
                )
        operation = self._describe(name, args)
        raise self._violation(f"timed out after {self.timeout:g} s; expected: {operation} returns")

    def violation(self, sentence: str) -> Violation:
        """Return a `Violation` for the clerk's last operation, with the clerk's ID before `sentence`."""
        return self._violation(f"{self.id}: {sentence}")

    def _violation(self, sentence: str) -> Violation:
        return Violation(sentence, [self._session.last])

    def _sent(self, within: float) -> int:
        """Count the messages that this clerk's process has sent in the last `within` seconds."""
        number, since = 0, (self._cluster.now - within) * 1e6
        for event in reversed(self._cluster.trace.events):
            if event.now < since:
                break
            number += event.kind == "send" and event.node == self.address
        return number

    async def must_put(self, key: str, value: str, version: int, *allowed: Result) -> Result:
        """Run a put, whose outcome must be one of `allowed` (by default, `Result.APPLIED`)."""
        result = await self.put(key, value, version)
        if result not in (allowed or (Result.APPLIED,)):
            expected = " or ".join(EXPECTED[item] for item in allowed or (Result.APPLIED,))
            raise self._violation(
                f"{self.id}: put({short(key)}, {short(value)}, {version}) {result.value}; "
                f"expected {expected}"
            )
        return result

    async def must_get(self, key: str, value: str, version: int) -> None:
        """Run a get, which must return this value and version."""
        entry = await self.get(key)
        if entry != (value, version):
            observed = (
                "raised KeyDoesNotExist" if entry is None else f"returned {format_entry(entry)}"
            )
            expected = format_entry(Entry(value, version))
            raise self._violation(f"{self.id}: get({short(key)}) {observed}; expected {expected}")

    async def must_miss(self, key: str) -> None:
        """Run a get, which must raise `KeyDoesNotExist`."""
        if entry := await self.get(key):
            raise self._violation(
                f"{self.id}: get({short(key)}) returned {format_entry(entry)}; expected KeyDoesNotExist"
            )


def format_entry(entry: Entry) -> str:
    """Format an entry for a failure message."""
    return f"{short(entry.value)} with version {entry.version}"


class Store:
    """The system under test: a server and its clerks, with checks of their history and request rates.

    Attributes:
        clerks: One `Clerk` for each client.
    """

    def __init__(self, cluster: Cluster, server: Member | FakeStore, clerks: list[Clerk]) -> None:
        self.cluster = cluster
        self.endpoint = server  # the student's server or a fake
        self.clerks = clerks

    @property
    def server(self) -> Member:
        """The student's server."""
        assert isinstance(self.endpoint, Member), "a fake store has no process"
        return self.endpoint

    def check(self) -> None:
        """Check that the history is linearizable."""
        assert_linearizable(self.cluster.history, VersionedStore)

    def requests(self, *types: str) -> int:
        """Count the requests of these types that have been sent."""
        return self._count("send", types)

    async def check_rate_during_outage(self, *types: str) -> None:
        """Wait for `OUTAGE` seconds, and check the rate at which clerks send requests of these types."""
        begin = self.cluster.now
        while self.cluster.now < begin + OUTAGE:
            await asyncio.sleep(1.0)
            for type in types:
                sent = self._peak_rate(type, max(begin, self.cluster.now - 2.0))
                assert sent <= MAX_REQUEST_RATE, (
                    f"a clerk without a reply sent {sent} {type} requests in one second; "
                    f"the limit is {MAX_REQUEST_RATE}"
                )

    def check_retry_interval(self, type: str, seconds: float) -> None:
        """Check that requests of this type were retried often enough in the last `seconds`."""
        now = self.cluster.now
        attempts = [now - seconds, *(t for t in self._times(type) if t > now - seconds), now]
        pause = max(after - before for before, after in pairwise(attempts))
        assert pause <= MAX_RETRY_INTERVAL + 0.5, (
            f"a clerk without a reply sent no {type} request for {pause:.1f} s; "
            f"expected a retry at least every {MAX_RETRY_INTERVAL:g} s"
        )

    def _peak_rate(self, type: str, since: float) -> int:
        """Return the most requests of a type that were sent in any one second after the time `since`."""
        return peak_per_second([time for time in self._times(type) if time >= since])

    def longest_pause(self, type: str) -> float:
        """Return the longest interval between two requests of a type, in seconds."""
        return max((after - before for before, after in pairwise(self._times(type))), default=0.0)

    def _times(self, type: str) -> list[float]:
        """Return the times at which requests of a type were sent, in seconds."""
        sent = (event for event in self.cluster.trace.events if event.kind == "send")
        return [item.now / 1e6 for item in sent if item.message and item.message.type == type]

    def lost(self, *types: str) -> int:
        """Count the messages of these types that have been lost."""
        return self._count("drop", types)

    def _count(self, kind: str, types: tuple[str, ...]) -> int:
        messages = (e.message for e in self.cluster.trace.events if e.kind == kind)
        return sum(message is not None and message.type in types for message in messages)


async def start(cluster: Cluster, clerks: int = 1, processes: int = 2) -> Store:
    """Start the student's server, and the student's clerks spread over `processes` processes."""
    return await start_clerks(cluster, clerks, processes, await cluster.start(SERVER))


async def start_server(cluster: Cluster, clerks: int = 1) -> Store:
    """Start the student's server with fake clerks."""
    server = await cluster.start(SERVER)
    fakes = [FakeClerk(cluster, f"c{n + 1}", server) for n in range(clerks)]
    return Store(cluster, server, [Clerk(cluster, fake) for fake in fakes])


async def start_clerks(
    cluster: Cluster,
    clerks: int = 1,
    processes: int = 2,
    server: Member | FakeStore | None = None,
    program: str = CLERK,
) -> Store:
    """Start the student's clerks in `processes` processes, with a `FakeStore` unless `server` is given."""
    endpoint = server or FakeStore(cluster)
    sessions = await cluster.clients(clerks, program, processes, server=endpoint.id)
    return Store(cluster, endpoint, [Clerk(cluster, session) for session in sessions])


async def random_updates(cluster: Cluster, clerk: Clerk, times: int, keys: str = "xyz") -> None:
    """Read and update a random key, `times` times. Each put may also be rejected or raise `Maybe`."""
    chosen = cluster.random.choices(keys, k=times)
    for n in cluster.rounds(times):
        key = chosen[n]
        entry = await clerk.get(key)
        version = entry.version if entry else 0
        allowed = Result.APPLIED, Result.REJECTED, Result.MAYBE
        await clerk.must_put(key, f"{clerk.id} {n}", version, *allowed)
