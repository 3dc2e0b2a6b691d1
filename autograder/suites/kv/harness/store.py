"""The test harness of the `kv` lab, which starts a server and clerks and checks each operation."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Iterable, Iterator, Sequence
from contextlib import contextmanager
from functools import partial
from typing import Any

from msgspec.structs import replace

from autograder.checkers import Operation, VersionedStore
from autograder.cluster.runner.final_checks import heal
from autograder.suites.kv import requirements as req
from autograder.suites.kv.checks.calls import (
    CORE_LIMITS,
    RetryLimits,
    clerk_mistakes,
    timing_mistakes,
)
from autograder.suites.kv.checks.invariants import Invariants
from autograder.suites.kv.explanations import explain_result_type, find_cause
from autograder.suites.kv.harness.attempts import Attempt, ScriptedAttempts
from autograder.suites.support.clerks.fake_clerk import FakeClerk
from autograder.suites.support.clerks.livelock import LivelockMonitor
from autograder.suites.support.clerks.versioned_clerk import Clerk, Result
from autograder.suites.support.explanations.causes import explain_failures
from autograder.suites.support.operations.rates import (
    first_gap,
    peak_per_second,
    send_times,
)
from autograder.suites.support.operations.symptoms import Symptom, declare_symptoms
from autograder.suites.support.operations.wire import Wire, most_serious
from autograder.suites.support.stores.fake_store import FakeStore
from autograder.testkit import (
    Cluster,
    Kind,
    Member,
    Requirement,
    Violation,
    assert_linearizable,
    verify_at_end,
    within,
)

RECOVERY_LIMIT = CORE_LIMITS.interval + 1.0  # seconds for an operation after the network heals
OUTAGE = 30.0  # seconds for which the server is unreachable
# The outcomes of a retried put that receives PutOk. Only `test_lost_request` rejects a needless Maybe.
RETRIED = Result.APPLIED, Result.MAYBE
# The outcomes of a put that is sent once with a wrong version. Only the tests of `Maybe` reject a
# clerk that always raises Maybe for it.
STALE = Result.REJECTED, Result.MAYBE
# Many tests enforce the rules of these slips, so each slip fails only the tests that name it.
_SLIPS = {
    req.NO_MAYBE_AFTER_SUCCESS,
    req.NO_MAYBE_WITHOUT_RETRY,
    req.RIGHT_REJECTION,
    req.ONLY_PUT,
}
# `Invariants` has already checked the messages of an operation whose outcome surprises a test. So
# no reply and no outcome was false, and no symptom is unsafe.
_SYMPTOMS = {
    Symptom.OVERDUE: req.FINISHES,
    Symptom.NO_REPLY: req.SERVER_REPLIES,
    Symptom.GAVE_UP: req.KEEPS_RETRYING,
    Symptom.TOO_MANY_REQUESTS: req.REQUEST_RATE,
    Symptom.NEEDLESS_MAYBE: req.NO_NEEDLESS_MAYBE,
    Symptom.MISSING_MAYBE: req.NO_GUESS,
    Symptom.WRONG_OUTCOME: req.NO_GUESS,
    Symptom.WRONG_REJECTION: req.RIGHT_REJECTION,
    Symptom.WRONG_VALUE: req.DOCUMENTED_OUTCOME,
    Symptom.UNDOCUMENTED_ERROR: req.DOCUMENTED_OUTCOME,
}
_SETTLING_TIME = 5.0  # seconds until delayed requests have arrived
_FINAL_READS = 10  # keys
SERVER = "kv/server.py:KVServer"
CLERK = "kv/clerk.py:Clerk"


class Store:
    """The system under test: a server and its clerks, with checks of their history and request rates.

    Attributes:
        clerks: One `Clerk` for each client.
    """

    def __init__(
        self,
        cluster: Cluster,
        server: Member | FakeStore,
        clerks: list[Clerk],
        checks_messages: bool = True,
    ) -> None:
        self.cluster = cluster
        self.endpoint = server  # the student's server or a fake
        self.clerks = clerks
        self._verified = 0  # operations
        # Otherwise the messages are checked only to find the rule of a test that fails anyway.
        self._checks_messages = checks_messages
        self.invariants = Invariants(cluster, server.id)
        for clerk in clerks:
            clerk.check_invariants = self.invariants.check
            clerk.checks_every_operation = checks_messages
        declare_symptoms(cluster, _SYMPTOMS)
        explain_failures(cluster, server.id, find_cause)
        cluster.trace.diagnoses.append(partial(explain_result_type, cluster, server.id))
        cluster.trace.watchers.append(LivelockMonitor(cluster, req.ENDS_AT_REPLY))
        verify_at_end(cluster, self.verify)

    @property
    def server(self) -> Member:
        """The student's server."""
        assert isinstance(self.endpoint, Member), "a fake store has no process"
        return self.endpoint

    def check(self) -> None:
        """Check that the history is linearizable."""
        if self._checks_messages:
            self._check_messages()
        try:
            with req.LINEARIZABLE.checking():
                assert_linearizable(_by_task(self.cluster.history), VersionedStore)
        except Violation:
            self._check_messages()
            raise

    def _check_messages(self) -> None:
        self.invariants.check()
        self.invariants.check_rejections()  # harmless, but such a history is not linearizable
        self._check_late_puts()

    def _check_late_puts(self) -> None:
        """Judge the rejected puts again, because an attempt may have been applied after the call."""
        history, members = self.cluster.history, self.cluster.members
        puts = (each for each in history if each.name == "put" and each.node in members)
        for mistake in clerk_mistakes(self.invariants.wire, (put for put in puts if put.error)):
            if mistake.requirement.kind is Kind.SAFETY:
                raise mistake.violation()

    def audit_clerks(self, *slips: Requirement) -> None:
        """Check that each call's outcome follows from its replies, and that none has these slips."""
        mistakes = clerk_mistakes(Wire(self.cluster, self.endpoint.id), self.cluster.history)
        tolerated = _SLIPS - {*slips}
        if mistake := most_serious(each for each in mistakes if each.requirement not in tolerated):
            raise mistake.violation()

    def audit_retries(self, limits: RetryLimits) -> None:
        """Check that no call has retried too late or too often."""
        wire = Wire(self.cluster, self.endpoint.id)
        for mistake in timing_mistakes(wire, self.cluster.history, limits):
            raise mistake.violation()

    async def check_plain_rejection(self, clerk: Clerk, key: str) -> Result:
        """Check that a put of an existing key with version 0 raises no `Maybe` if it is sent once.

        Otherwise the test's other results would prove nothing, since every rejection may be a `Maybe`.
        """
        result = await clerk.must_put(key, "refused", 0, *STALE)
        self.audit_clerks(req.NO_MAYBE_WITHOUT_RETRY)
        return result

    async def verify(self) -> None:
        """End the faults, read the last keys from the student's server, and check the history."""
        if self._verified == len(self.cluster.history):
            return
        if isinstance(self.endpoint, Member):
            await heal(self.cluster)
            await asyncio.sleep(_SETTLING_TIME if self.cluster.engine.virtual else 0)
            reader = Clerk(self.cluster, FakeClerk(self.cluster, "reader", self.endpoint))
            keys = dict.fromkeys(each.args[0] for each in self.cluster.history)
            for key in [*keys][-_FINAL_READS:]:
                await reader.get(key)
        self._verified = len(self.cluster.history)
        self.check()

    @contextmanager
    def scripted(self, script: Sequence[Attempt]) -> Iterator[ScriptedAttempts]:
        """Apply the faults in `script` to the next attempts during the block."""
        assert isinstance(self.endpoint, FakeStore), "only a fake store follows a script"
        rule = ScriptedAttempts(self.endpoint, script)
        with self.cluster.network.rule(rule, what=rule.what):
            yield rule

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
                req.REQUEST_RATE.check(
                    sent <= CORE_LIMITS.rate,
                    f"a clerk without a reply sent {sent} {type} requests in one second; "
                    f"the limit is {CORE_LIMITS.rate}",
                )

    def check_retry_interval(self, type: str, seconds: float) -> None:
        """Check that requests of this type were retried often enough in the last `seconds`."""
        now = self.cluster.now
        attempts = (time for time in send_times(self.cluster, type) if time > now - seconds)
        pause, end = first_gap([now - seconds, *attempts, now], CORE_LIMITS.interval + 0.5)
        req.RETRY_INTERVAL.check(
            not pause,
            f"a clerk without a reply sent no {type} request for {pause:.1f} s; "
            f"expected a retry at least every {CORE_LIMITS.interval:g} s",
            moment=end,
        )

    def _peak_rate(self, type: str, since: float) -> int:
        """Return the most requests of a type that were sent in any one second after the time `since`."""
        return peak_per_second([time for time in send_times(self.cluster, type) if time >= since])

    def lost(self, *types: str) -> int:
        """Count the messages of these types that have been lost."""
        return self._count("drop", types)

    def _count(self, kind: str, types: tuple[str, ...]) -> int:
        messages = (e.message for e in self.cluster.trace.events if e.kind == kind)
        return sum(message is not None and message.type in types for message in messages)


async def finish(work: Awaitable[Any], what: str, seconds: float = RECOVERY_LIMIT) -> None:
    """Wait for operations that no fault hinders any more, or for an event that they must cause."""
    task = asyncio.ensure_future(work)
    with req.FINISHES.checking():
        await within(seconds, asyncio.wait([task]), what)
    await task


def _by_task(history: Iterable[Operation]) -> Iterator[Operation]:
    """Yield the operations, with a new client name for each that overlaps another of its clerk.

    A clerk may run several operations at once, but a client of the checker may not.
    """
    busy_until: dict[str, int | None] = {}
    for index, operation in enumerate(history):
        end = busy_until.get(operation.client, 0)
        if end is None or operation.invoked < end:
            yield replace(operation, client=f"{operation.client} (call {index + 1})")
        else:
            busy_until[operation.client] = operation.returned
            yield operation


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
) -> Store:
    """Start the student's clerks in `processes` processes, with a `FakeStore` unless `server` is given."""
    endpoint = server or FakeStore(cluster)
    sessions = await cluster.clients(clerks, CLERK, processes, server=endpoint.id)
    return Store(cluster, endpoint, [Clerk(cluster, session) for session in sessions])
