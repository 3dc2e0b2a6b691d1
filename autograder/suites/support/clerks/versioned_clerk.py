"""The handle for a clerk of a versioned store, as in the labs `kv`, `replicated` and `shards`."""

from __future__ import annotations

import enum
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any, NamedTuple

from autograder.base.wording import short
from autograder.checkers import MAYBE, Operation
from autograder.suites.support.clerks.fake_clerk import FakeClerk
from autograder.suites.support.clerks.handle import ClerkHandle
from autograder.suites.support.operations.pending import PendingOperation, operation_name, overdue
from autograder.suites.support.operations.symptoms import OperationFailed, Symptom
from autograder.testkit import Cluster, Session, Violation
from labs.node import KeyDoesNotExist, PreconditionFailed, RPCError

MAX_RETRY_INTERVAL = 5.0  # seconds between two attempts
OPERATION_TIMEOUT = 10 * MAX_RETRY_INTERVAL  # seconds; a test may change `Clerk.timeout`
MAX_REQUEST_RATE = 50  # requests per second for one pending operation
MAX_PROCESS_RATE = 400  # requests per second from a process while one operation stays pending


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


class Clerk(ClerkHandle):
    """A handle for one clerk: either the student's, in a client process, or a fake.

    With `tolerates_maybe`, `must_put` also accepts any `Maybe` that `is_harmless_maybe`.
    """

    def __init__(
        self, cluster: Cluster, session: Session | FakeClerk, tolerates_maybe: bool = False
    ) -> None:
        super().__init__(cluster, session)
        self.tolerates_maybe = tolerates_maybe
        self.address = session.member.id  # the sender of its messages
        self.timeout = OPERATION_TIMEOUT
        self.max_rate = MAX_REQUEST_RATE  # which scales the limit for its process
        self.check_invariants: Callable[[], None] = lambda: None  # see `_checked`
        self.checks_every_operation = True  # and not only one that surprises the test

    async def get(self, key: str) -> Entry | None:
        """Return the key's entry, or None if the clerk raises `KeyDoesNotExist`."""
        try:
            entry = await self._run(self.timeout, tuple[str, int], "get", key, raises=GET_RAISES)
        except KeyDoesNotExist:
            return None
        return Entry(*entry)

    async def put(self, key: str, value: str, version: int) -> Result:
        """Run a put and return its outcome."""
        try:
            await self._run(self.timeout, None, "put", key, value, version, raises=PUT_RAISES)
        except RPCError as error:
            return PUT_RAISES[error.code]
        return Result.APPLIED

    async def outcome_of(self, name: str, *args: Any) -> Any:
        """Run an operation, and return its result or the `RPCError` that it raises."""
        try:
            return await self._invoke(self.timeout, Any, name, *args)
        except RPCError as error:
            return error

    async def _invoke(self, seconds: float, type: Any, name: str, *args: Any) -> Any:
        """Run an operation, and check its process's request rate every second meanwhile."""
        call = self.session.invoke(name, *args, type=type)
        subject = operation_name(self.id, name, *args)
        operation = PendingOperation(subject, call, lambda: [self.session.last])
        end = self._cluster.now + seconds
        while self._cluster.now < end:
            if await operation.ends_within(1.0):
                return operation.task.result()
            sent = self._sent(within=1.0)
            if sent > MAX_PROCESS_RATE * self.max_rate / MAX_REQUEST_RATE:
                raise operation.failure(
                    f"has not returned, and its process sent {sent} requests in one second; "
                    f"expected at most {self.max_rate} for each operation",
                    Symptom.TOO_MANY_REQUESTS,
                )
        raise self._failure(Symptom.OVERDUE, overdue(seconds), name, *args)

    def violation(self, sentence: str) -> Violation:
        """Return a `Violation` for the clerk's last operation, with the clerk's ID before `sentence`."""
        return Violation(f"{self.id}: {sentence}", [self.session.last])

    def _sent(self, within: float) -> int:
        """Count the messages that this clerk's process has sent in the last `within` seconds."""
        number, since = 0, (self._cluster.now - within) * 1e6
        for event in reversed(self._cluster.trace.events):
            if event.now < since:
                break
            number += event.kind == "send" and event.node == self.address
        return number

    @contextmanager
    def _checked(self) -> Iterator[None]:
        """Check the lab's invariants after an operation. They outrank the test's own expectation."""
        try:
            yield
        except OperationFailed:
            self.check_invariants()
            raise
        if self.checks_every_operation:
            self.check_invariants()

    async def must_put(self, key: str, value: str, version: int, *allowed: Result) -> Result:
        """Run a put, whose outcome must be one of `allowed` (by default, `Result.APPLIED`)."""
        allowed = allowed or (Result.APPLIED,)
        with self._checked():
            result = await self.put(key, value, version)
            if result not in allowed:
                self._reject_put(result, allowed, key, value, version)
        return result

    def _reject_put(self, result: Result, allowed: tuple[Result, ...], *args: str | int) -> None:
        """Raise the failure for an unexpected outcome, unless it is a `Maybe` to tolerate."""
        put = self._cluster.history.last(self.id, "put", args)
        if self.tolerates_maybe and is_harmless_maybe(self._cluster, put):
            return
        expected = " or ".join(EXPECTED[item] for item in dict.fromkeys(allowed))
        problem = f"{result.value}; expected {expected}"
        raise self._failure(_put_symptom(result, allowed), problem, "put", *args)

    async def must_get(self, key: str, value: str, version: int) -> None:
        """Run a get, which must return this value and version."""
        with self._checked():
            entry = await self.get(key)
            if entry != (value, version):
                observed = f"returned {format_entry(entry)}" if entry else "raised KeyDoesNotExist"
                problem = f"{observed}; expected {format_entry(Entry(value, version))}"
                raise self._failure(Symptom.WRONG_VALUE, problem, "get", key)

    async def must_miss(self, key: str) -> None:
        """Run a get, which must raise `KeyDoesNotExist`."""
        with self._checked():
            if entry := await self.get(key):
                problem = f"returned {format_entry(entry)}; expected KeyDoesNotExist"
                raise self._failure(Symptom.WRONG_VALUE, problem, "get", key)


def is_harmless_maybe(cluster: Cluster, put: Operation) -> bool:
    """Return whether a put raised `Maybe` after a rejection, or after a retry that succeeded.

    Such a `Maybe` may be needless, which should cost points in only one test. A clerk that raises
    `Maybe` without a reply, or after a `PutOk` for its only attempt, is useless in every test.
    """
    if put.name != "put" or put.error != MAYBE:
        return False
    recent = (event for event in cluster.trace.events if event.now >= put.invoked)
    own = [(e.kind, e.message) for e in recent if e.message and e.node == put.node]
    puts = (message for kind, message in own if (kind, message.type) == ("send", "put"))
    attempts = {message.msg_id for message in puts if message.body.get("key") == put.args[0]}
    codes = {
        m.body.get("code") for kind, m in own if kind == "deliver" and m.in_reply_to in attempts
    }
    is_rejected = KeyDoesNotExist.code in codes or PreconditionFailed.code in codes
    return is_rejected or (None in codes and len(attempts) > 1)


def _put_symptom(result: Result, allowed: tuple[Result, ...]) -> Symptom:
    if result is Result.MAYBE:
        return Symptom.NEEDLESS_MAYBE
    if result is Result.APPLIED:
        return Symptom.WRONG_OUTCOME
    if Result.MISSING in allowed or Result.REJECTED in allowed:
        return Symptom.WRONG_REJECTION
    return Symptom.MISSING_MAYBE if Result.MAYBE in allowed else Symptom.WRONG_OUTCOME


def format_entry(entry: Entry) -> str:
    """Format an entry for a failure message."""
    return f"{short(entry.value)} with version {entry.version}"


async def random_updates(cluster: Cluster, clerk: Clerk, times: int, keys: str = "xyz") -> None:
    """Read and update a random key, `times` times. Each put may also be rejected or raise `Maybe`."""
    chosen = cluster.random.choices(keys, k=times)
    for n in cluster.rounds(times):
        key = chosen[n]
        entry = await clerk.get(key)
        version = entry.version if entry else 0
        allowed = Result.APPLIED, Result.REJECTED, Result.MAYBE
        await clerk.must_put(key, f"{clerk.id} {n}", version, *allowed)
