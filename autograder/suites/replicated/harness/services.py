"""Scripted groups of the lab's two services: the versioned store and the exactly-once store."""

from __future__ import annotations

import asyncio
from abc import abstractmethod
from collections.abc import AsyncIterator, Awaitable, Callable
from functools import partial
from typing import Any, NamedTuple

from autograder.base.wording import format_call
from autograder.cluster.client import Client
from autograder.cluster.runner.final_checks import spread
from autograder.suites.replicated import requirements as req
from autograder.suites.replicated.explanations import diagnose_server
from autograder.suites.replicated.harness.servers import ONCE_SERVER, SERVER, clerk_request
from autograder.suites.replicated.harness.symptoms import SERVER_SYMPTOMS, expect_result
from autograder.suites.support.groups.fake_raft import FAKE_RAFT, Server
from autograder.suites.support.groups.scripted_group import ScriptedGroup, hand_over
from autograder.suites.support.operations.endpoints import attach_client
from autograder.suites.support.operations.requests import (
    DEPOSED,
    MISMATCH,
    MISSING,
    OK,
    REPLY_LIMIT,
    UNAVAILABLE,
    Outcome,
    Request,
    call,
    is_result,
)
from autograder.suites.support.operations.symptoms import Symptom, citing, declare_symptoms
from autograder.suites.support.scenarios.scripts import log_step
from autograder.testkit import Cluster, verify_at_end

MAX_LOG = 1_000  # bytes
RETRY_LIMIT = 5.0  # seconds within which a server must take a snapshot once the disk has space
PADDING = 400 * "p"  # a value that fills the log quickly
# Rule 1 lets a leader give up after 0.1 s, so only a shorter wait must end with a result.
MAX_COMMIT_DELAY = 0.09
GIVE_UP_LIMIT = 10.0  # seconds within which a deposed leader replies to its waiting clients
TIMER_PERIOD = 0.11  # seconds in which a server's usual timers fire
_SNAPSHOT_LIMIT = 2.0  # seconds within which a server shortens a log that is far too long
_HOUR = 3_600.0


class ServiceGroup(ScriptedGroup):
    """A group of `n1`, `n2` and `n3` whose servers decide by `max_log` when to take snapshots.

    Attributes:
        exact_errors: Whether the hardening clauses "Two errors" and "Prompt errors" apply.
        tight_log: Whether the hardening clause "Log size" applies.
        padding: The value that `pad` writes.
    """

    exact_errors = False
    tight_log = False

    def __init__(self, cluster: Cluster, program: str, max_log: int, size: int = 3) -> None:
        names = tuple(f"n{n + 1}" for n in range(size))
        super().__init__(cluster, program, names, raft=FAKE_RAFT, max_log=max_log)
        declare_symptoms(cluster, SERVER_SYMPTOMS)
        cluster.trace.diagnoses.append(partial(diagnose_server, cluster))
        self.max_log, self.size = max_log, size
        self.padding = PADDING

    async def elect(
        self, server: Server, *, no_op: bool = True, announce: bool = True, skip: bool = True
    ) -> None:
        """Elect a server, and give its timers the time to notice the new term."""
        await self.elect_at_once(server, no_op=no_op, announce=announce, skip=skip)
        self.cluster.allow(self.cluster.now + _HOUR)  # each election may cost a server's time limit
        await asyncio.sleep(TIMER_PERIOD)

    async def elect_at_once(self, server: Server, **options: bool) -> None:
        """Elect a server without letting any time pass. The options are those of `elect`."""
        await super().elect(server, **options)

    # ---- outcomes --------------------------------------------------------------------------------

    def excuses(self, since: float) -> tuple[Outcome, ...]:
        """Return the errors with which the leader may give up on a request that arrived at this time."""
        if self.cluster.now - since <= MAX_COMMIT_DELAY:
            return ()
        return (DEPOSED,) if self.exact_errors else (DEPOSED, UNAVAILABLE)

    async def expect(self, args: tuple[Any, ...], *allowed: Outcome, because: str = "") -> Request:
        """Execute a request, which must end with one of the allowed outcomes."""
        is_rejected = {*allowed} <= {MISSING, MISMATCH}
        unanswered = Symptom.NO_REPLY, Symptom.UNDOCUMENTED_ERROR
        with citing(dict.fromkeys(unanswered, req.PASSES_REJECTION) if is_rejected else {}):
            request = await self.do(*args)
            await expect_result(request, *allowed, because=because)
        return request

    async def expect_refusal(self, request: Request, because: str) -> None:
        """Require the error of a server that was not the leader when the request arrived."""
        with citing({Symptom.NO_REPLY: req.FOLLOWER_REPLIES}):
            await request.expect_error(because=because)
        if self.exact_errors:
            with req.FOLLOWER_ERROR.checking():
                await request.expect(UNAVAILABLE, because=because)

    async def expect_end(self, request: Request) -> None:
        """Require a reply from a server that has lost its leadership."""
        requirement = req.DEPOSED_PROMPTLY if self.exact_errors else req.DEPOSED_REPLIES
        limit = REPLY_LIMIT if self.exact_errors else GIVE_UP_LIMIT
        with requirement.checking():
            await request.end(limit, "a reply, because that server has lost its leadership")

    async def expect_deposed(
        self, request: Request, *others: Outcome, because: str, may_commit: bool = False
    ) -> None:
        """Require an error, or one of the `others`, from a server that has lost its leadership.

        With `exact_errors`, the error for a write that `may_commit` must leave the outcome open.
        """
        await self.expect_end(request)
        must_doubt = may_commit and self.exact_errors
        with citing({Symptom.UNDOCUMENTED_ERROR: req.DEPOSED_IS_UNSURE} if must_doubt else {}):
            await request.expect_error(*others, because=because, definite=not must_doubt)

    # ---- requests and snapshots ------------------------------------------------------------------

    def describe(self, args: tuple[Any, ...]) -> str:
        """Format a request that is about to be sent."""
        return format_call(*args)

    async def send_together(self, requests: list[tuple[Any, ...]]) -> list[Request]:
        """Send requests that reach the leader in one step, in any order."""
        async with self.cluster.one_step(self.leader.member):
            sent = [self.request(self.leader, *args) for args in requests]
            await asyncio.sleep(0.01)
        return sent

    async def each_leader(self) -> AsyncIterator[None]:
        """Yield under the leader, and again under a successor if another server is running."""
        yield
        if self.servers[1:]:
            await hand_over(self)
            log_step(self.cluster, f"{self.leader.id} catches up and is elected")
            yield

    @abstractmethod
    async def pad(self) -> None:
        """Fill the log with one large put that no check depends on, to bring on a snapshot."""

    async def read(self, key: str) -> None:
        """Execute a get whose result no check depends on."""
        await self.do("get", key)

    async def take_snapshot(self) -> None:
        """Execute large puts until the leader has taken a snapshot."""
        await self.catch_up(self.leader)
        with self.cluster.trace.relabeled():  # the labels may presume the snapshot
            await self.until_snapshot(self.last, self.pad)

    async def until_snapshot(self, last: int, fill: Callable[[], Awaitable[None]]) -> None:
        """Call `fill` until the leader has a snapshot beyond the index `last`."""
        for _ in range(50):
            if self.leader.saved.last > last:
                return
            await fill()
            await self.await_timed_snapshot()
            await self.check_log_size(self.leader)
        raise (req.SHORT_LOG if self.last > last else req.LEADER_SERVES).broken(
            f"{self.leader.id} submitted {self.last - last} entries for 50 large requests and took no "
            f"snapshot; expected one whenever the log exceeds max_log = {self.max_log}",
            at_fault=self.leader.id,
            files=req.SERVER_FILES,
        )

    async def await_timed_snapshot(self) -> None:
        """Give a leader whose log exceeds `max_log` the time to take a snapshot from a timer."""
        await self._wait(lambda: sum(self._entry_sizes(self.leader)) <= self.max_log, TIMER_PERIOD)

    async def check_log_size(self, server: Server) -> None:
        """Require that a server's log does not keep growing, or with `tight_log`, is never long."""
        factor = 2 if self.tight_log else 4
        limit = factor * self.max_log
        if not self.tight_log:
            await self._wait(lambda: self._log_size(server) <= limit, _SNAPSHOT_LIMIT)
        if self._log_size(server) <= limit:
            return
        sizes, first = self._entry_sizes(server), server.saved.last
        start = f"its snapshot at index {first}" if first else "the start of its log"
        waited = "" if self.tight_log else f", and has had {_SNAPSHOT_LIMIT:g} s for a snapshot"
        calls = ", ".join(str(each.last) for each in server.snapshots[-3:])
        raise (req.TIGHT_LOG if self.tight_log else req.SHORT_LOG).broken(
            f"{server.id} has applied {len(sizes)} entries, {sum(sizes):,} bytes in total, since "
            f"{start}{waited}; expected at most {limit:,} bytes, {factor} times max_log\n"
            f"It is {'the leader' if server is self.leader else 'a follower'}, is at index "
            f"{server.applied}, and "
            f"{f'last called `compact` with {calls}' if calls else 'has taken no snapshot'}.",
            at_fault=server.id,
            files=["replicated/rsm.py"],
        )

    def _entry_sizes(self, server: Server) -> list[int]:
        first, last = server.saved.last, server.applied or 0
        return [entry.size for entry in self.log if first < entry.index <= last]

    def _log_size(self, server: Server) -> int:
        """Return the bytes of a server's applied entries, without one that alone exceeds `max_log`."""
        sizes = self._entry_sizes(server)
        return sum(sizes) - max((size for size in sizes if size > self.max_log), default=0)


class KVGroup(ServiceGroup):
    """A scripted group of `KVServer`s, whose requests are given as in `("put", key, value, version)`.

    Attributes:
        reads_back: Whether the final check sends gets. The first test must pass before they are written.
    """

    reads_back = True

    def __init__(self, cluster: Cluster, max_log: int = 0, size: int = 3) -> None:
        super().__init__(cluster, SERVER, max_log, size)
        self._clients = self._paddings = 0
        verify_at_end(cluster, self._verify)

    async def _verify(self) -> None:
        """Read old and recent keys on each server, including those of puts that got Unavailable."""
        if not self.reads_back:
            return
        puts = [each for each in self.cluster.history if each.name == "put"]
        refused = spread(put.args[0] for put in puts if put.error == UNAVAILABLE)
        await asyncio.sleep(2 * REPLY_LIMIT * bool(refused))
        because = "the earlier replies for that key allow nothing else"
        async for _ in self.each_leader():
            for key in dict.fromkeys(refused + spread(put.args[0] for put in puts)):
                await self.expect(("get", key), *self._possible_reads(key), because=because)

    def _possible_reads(self, key: str) -> list[Outcome]:
        """Return a key's state at its last result, and after each put with an unknown outcome."""
        known: Outcome = MISSING
        unknown: list[Outcome] = []
        final = (MISSING, MISMATCH, UNAVAILABLE) if self.exact_errors else (MISSING, MISMATCH)
        for each in (each for each in self.cluster.history if each.args[0] == key):
            if each.returned is not None and each.error is None:
                known = tuple(each.result or (each.args[1], each.args[2] + 1))
            elif each.name == "get":
                known = MISSING if each.error == MISSING else known
            elif each.error not in final:
                unknown.append((each.args[1], each.args[2] + 1))
        return [*dict.fromkeys((known, *unknown))]

    def request(self, server: Server, *args: Any) -> Request:
        """Send a request from a new client, and record it in the history."""
        self._clients += 1
        return clerk_request(self.cluster, f"c{self._clients}", server, *args, timeout=_HOUR)

    async def pad(self) -> None:
        """Fill the log with one large put of the key "padding"."""
        because = f"the key has version {self._paddings}"
        await self.expect(("put", "padding", self.padding, self._paddings), OK, because=because)
        self._paddings += 1


class OnceOperation(NamedTuple):
    """A request of the exactly-once store. Sending it again makes a duplicate."""

    client: str
    number: int
    type: str
    key: str
    value: str | None = None


class OnceGroup(ServiceGroup):
    """A scripted group of exactly-once servers, whose requests are given as a `OnceOperation`'s fields."""

    def __init__(self, cluster: Cluster, max_log: int = 0) -> None:
        super().__init__(cluster, ONCE_SERVER, max_log)
        declare_symptoms(cluster, {Symptom.WRONG_VALUE: req.EXECUTED_ONCE})
        self._clients: dict[str, Client] = {}
        self._numbers: dict[str, int] = {}
        self._sent: dict[OnceOperation, Request] = {}  # the last attempt at each
        verify_at_end(cluster, self._verify)

    async def _verify(self) -> None:
        """Repeat the last writes of old and recent clients, which each server must still recognize."""
        latest = {each.client: each for each in sorted(self._sent, key=lambda each: each.number)}
        writes = spread(e for e in self._sent if e == latest[e.client] and e.type != "get")
        async for _ in self.each_leader():
            for write in writes:
                attempt = self._sent[write]  # a walk cancels it if its server crashes
                if not attempt.task.cancelled() and is_result(reply := await attempt.outcome()):
                    await self.expect(self.operation("zoe", "put", write.key, "last"), OK)
                    await self.expect(write, reply, because="that was the reply to the original")
                    await self.expect_value(write.key, "last", "a duplicate must change nothing")

    def operation(
        self, client: str, type: str, key: str, value: str | None = None
    ) -> OnceOperation:
        """Return a client's next operation. Its sequence numbers have gaps: 1, 2, 3, 5, 7, 10, 14..."""
        last = self._numbers.get(client, 0)
        self._numbers[client] = last + 1 + min(last // 3, 5)
        return OnceOperation(client, self._numbers[client], type, key, value)

    def describe(self, args: tuple[Any, ...]) -> str:
        """Format an operation that is about to be sent, with its client and its number."""
        text = format_call(*(arg for arg in args[2:] if arg is not None))
        return f"{'the duplicate of ' * (args in self._sent)}{args[0]}'s request {args[1]}, {text}"

    def request(self, server: Server, *args: Any) -> Request:
        """Send an operation from its client."""
        operation = OnceOperation(*args)
        id = operation.client
        if id not in self._clients:
            self._clients[id] = attach_client(self.cluster, id, "client")
        body = {field: value for field, value in operation._asdict().items() if value is not None}
        name = f"{self.describe(args)}, at {server.id}"
        request = self._sent[operation] = Request(name, call(self._clients[id], server.id, body))
        return request.between(self.cluster, id, server.id)

    async def pad(self) -> None:
        """Fill the log with one large put of the key "padding"."""
        await self.expect(self.operation("pat", "put", "padding", self.padding), OK)

    async def read(self, key: str) -> None:
        """Execute a get of a client that never writes."""
        await self.do(*self.operation("reader", "get", key))

    async def expect_value(self, key: str, value: str, because: str) -> None:
        """Read a key, which must have this value."""
        await self.expect(self.operation("reader", "get", key), value, because=because)


async def start_kv(cluster: Cluster, max_log: int = 0, size: int = 3) -> KVGroup:
    """Start a group of `KVServer`s with `n1` as the leader."""
    group = KVGroup(cluster, max_log, size)
    await group.elect(await group.add_server())
    return group


async def start_once(cluster: Cluster, max_log: int = 0) -> OnceGroup:
    """Start a group of `OnceServer`s with `n1` as the leader."""
    group = OnceGroup(cluster, max_log)
    await group.elect(await group.add_server())
    return group
