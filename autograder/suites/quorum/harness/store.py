"""The test harness of the `quorum` lab, which starts replicas and clerks and checks their operations."""

from __future__ import annotations

import asyncio
from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from functools import partial
from random import Random
from typing import Any, NamedTuple

from autograder.base.catalog import SUITES
from autograder.base.error_codes import error_name
from autograder.base.wording import short
from autograder.checkers import KeyValue
from autograder.cluster.runner.violation import mistake_then_symptom, record_of
from autograder.suites.quorum import requirements as req
from autograder.suites.quorum.checks.monitor import QUORUMS, TIMESTAMPS, WRITE_BACK, Monitor
from autograder.suites.quorum.checks.timestamps import check_timestamps
from autograder.suites.quorum.explanations import find_cause, with_mistake
from autograder.suites.quorum.harness.fakes import EMPTY, Entry, FakeReplica
from autograder.suites.support.operations.pending import PendingOperation, overdue
from autograder.testkit import (
    Cluster,
    Failure,
    InstalledRule,
    Kind,
    Member,
    Message,
    Requirement,
    Session,
    Violation,
    assert_linearizable,
    rules,
)
from labs.node import CallTimeout, RPCError

REPLICA = "quorum/replica.py:Replica"
CLERK = "quorum/clerk.py:Clerk"
CALLER = f"{SUITES}/quorum/apps/callers.py:Caller"

# The limits of the handout's rules 6 and 7.
FAST = 0.2  # seconds for an operation while a quorum replies normally
RECOVERY_LIMIT = 30.0  # seconds for an operation to return once a quorum replies normally

# The limits of its hardening section.
MAX_RETRY_INTERVAL = 2.0  # seconds
MAX_REQUEST_RATE = 50  # requests per second from one operation to one replica
STOP_LIMIT = 5.0  # seconds for which a finished operation may keep sending

STALL = (
    2 * MAX_RETRY_INTERVAL + 0.5
)  # seconds without a quorum: enough for two retries of most clerks
CANCEL_AFTER = 0.5  # seconds after which an impatient client cancels an operation

UNUSUAL_STRINGS = (
    "", " ", "x", "X", "x ", "a/b", "..", "a\nb", "a\x00b", 'a"\\', "é", "e\u0301", "\u2028",
    "🔑", "null", "k" * 1_000, "k" * 999 + "l",
)  # fmt: skip
LONG_VALUE = 100_000 * "v"


class Sizes(NamedTuple):
    """The number of replicas, and the sizes of a read quorum and a write quorum."""

    n: int
    r: int
    w: int


def sizes(*choices: tuple[int, int, int]) -> dict[str, Sizes]:
    """Label choices of N, R and W for `@variants`."""
    return {f"N={n}, R={r}, W={w}": Sizes(n, r, w) for n, r, w in choices}


THREE = Sizes(3, 2, 2)


def _unsafe_record(violation: Violation) -> Failure | None:
    record = record_of(violation)
    return record if record and record.kind is Kind.SAFETY else None


class Clerk:
    """A handle for a client of the student's clerk. Each operation must return within `timeout`."""

    def __init__(self, store: Store, session: Session) -> None:
        self.id = session.id
        self.member = session.member
        self.timeout = RECOVERY_LIMIT
        self._store, self._session = store, session

    def begin(self, name: str, *args: str) -> Pending:
        """Start a get or a put without waiting for it."""
        return Pending(self._store, self._session, name, args)

    async def get(self, key: str) -> str:
        """Run a get and return its result."""
        return str(await self.begin("get", key).result(self.timeout))

    async def put(self, key: str, value: str) -> None:
        """Run a put."""
        await self.begin("put", key, value).result(self.timeout)

    async def must_get(self, key: str, value: str, because: str = "") -> None:
        """Run a get, which must return `value`."""
        get = self.begin("get", key)
        if (found := await get.result(self.timeout)) != value:
            reason = f", because {because}" if because else ""
            raise get.wrong_result(f"returned {short(found)}; expected {short(value)}{reason}")


class Pending(PendingOperation):
    """A get or a put whose failures list the replies that it has received."""

    def __init__(self, store: Store, session: Session, name: str, args: tuple[str, ...]) -> None:
        self._store, self._session = store, session
        self._progress = store.monitor.begin(session, *args)
        self._first_event = len(store.cluster.trace.events)
        super().__init__(str(self._progress), self._run(name, args), lambda: [session.last])

    async def _run(self, name: str, args: tuple[str, ...]) -> Any:
        result = await self._session.invoke(name, *args, type=str if name == "get" else None)
        self._store.monitor.end(self._progress, result)
        return result

    def _broke(self, requirement: Requirement, predicate: str) -> Violation:
        # The student's replicas can stall a correct clerk, or make it raise an exception.
        at_fault = "" if self._store.replicas else self._session.id
        predicate += self._store.monitor.describe(self._progress)
        return self.failure(predicate, requirement, at_fault=at_fault)

    def wrong_result(self, predicate: str) -> Violation:
        """Return the failure of a get that returned a wrong value, perhaps due to an earlier put."""
        own = self._progress.violation
        if own and (record := _unsafe_record(own)) and record.rule == req.QUORUMS:
            return own
        return self._store.with_cause(self.failure(predicate, req.LINEARIZABLE))

    def _returned_early(self, predicate: str) -> Violation:
        """Cite the monitor's finding, or else the phase that the operation must have cut short."""
        phase = req.WRITES_BACK if self._progress.value is None else req.HIGHER_TIMESTAMP
        if self._progress.lacks_write_quorum:
            phase = req.FULL_WRITE_BACK
        return self._progress.violation or self._broke(phase, predicate)

    async def result(self, seconds: float = RECOVERY_LIMIT, when: str = "") -> Any:
        """Wait for the operation to return. `when` describes the circumstances for a failure."""
        if not await self.ends_within(seconds):
            faults, (_, r, w) = "; ".join(self._store.faults()), self._store.size
            state = f" ({faults})" if faults else ""
            when = when or f"with any R = {r} and W = {w} replicas"
            events = self._store.cluster.trace.events[self._first_event :]
            needs_retry = self._store.replicas or any(event.kind == "heal" for event in events)
            broken = req.RESENDS if needs_retry else req.AVAILABLE
            raise self._broke(broken, overdue(seconds, f"it to return {when}", state))
        try:
            return self.task.result()
        except RPCError as error:
            raise self._broke(
                req.NEVER_RAISES,
                f"raised {error_name(error.code)} ({error}); expected it to retry until it has a quorum",
            ) from None

    async def must_wait(self, although: str, expected: str, seconds: float = STALL) -> None:
        """Check that the operation does not finish within `seconds`.

        `although` describes the test's faults. It must be true whatever the clerk has sent.
        """
        if await self.ends_within(seconds):
            await self.result()
            raise self._returned_early(
                f"returned although {although}; expected it to wait for {expected}"
            )

    async def canceled(self) -> None:
        """Wait until an impatient client has canceled the operation, which has no quorum."""
        await self.ends_within(CANCEL_AFTER + RECOVERY_LIMIT)
        error = self.task.exception() if self.task.done() else None
        if not isinstance(error, CallTimeout):
            if not await self.ends_within(FAST):
                raise self._broke(
                    req.CANCELABLE, "was canceled but kept running; expected it to end"
                )
            await self.result()
            raise self._returned_early("returned without a quorum; expected it to wait")

    async def cancel(self) -> None:
        """Cancel the operation, unless it returns first. Its client must be the first of `add_tasks`."""
        await asyncio.sleep(0)  # the operation is invoked first
        self._store.cluster.injected(f"{self.name} is canceled")
        await self._store.cluster.ask(self._session.member, "cancel")
        if not await self.ends_within(RECOVERY_LIMIT):
            raise self._broke(
                req.CANCELABLE,
                f"was still running {RECOVERY_LIMIT:g} s after it was canceled; expected it to end",
            )
        if not isinstance(self.task.exception(), CallTimeout):
            await self.result()

    async def lost(self) -> None:
        """Wait for the operation to end with its client's crash."""
        await asyncio.gather(self.task, return_exceptions=True)


class Store:
    """The system under test: replicas and clerks, with network faults and checks of the history.

    Attributes:
        ids: The IDs of the replicas.
        fakes: The fake replicas by ID, unless the student's are used.
        replicas: The student's replicas, unless fakes are used.
        clerks: The clerks that have been added.
        monitor: The monitor of the clerks' operations.
    """

    def __init__(self, cluster: Cluster, size: Sizes) -> None:
        self.cluster = cluster
        self.size = size
        self.ids = [f"n{number + 1}" for number in range(size.n)]
        self.fakes: dict[str, FakeReplica] = {}
        self.replicas: list[Member] = []
        self.clerks: list[Clerk] = []
        self.monitor = Monitor(cluster, self.ids, size.r, size.w)
        self._seeded: dict[str, set[Entry]] = {}  # by key

    async def add_clerks(
        self, number: int, processes: int = 2, program: str = CLERK, **options: Any
    ) -> list[Clerk]:
        """Start clerks, spread over new processes."""
        options |= {"replicas": self.ids, "r": self.size.r, "w": self.size.w}
        sessions = await self.cluster.clients(number, program, processes, **options)
        added = [Clerk(self, session) for session in sessions]
        self.clerks = [*self.clerks, *added]
        return added

    async def add_tasks(self, number: int, cancel_after: float | None = None) -> list[Clerk]:
        """Start clients that share one clerk. The first cancels its operations after `cancel_after`."""
        return await self.add_clerks(number, 1, CALLER, cancel_after=cancel_after)

    def only(
        self, reachable: Collection[str], type: str = "", sender: Clerk | None = None
    ) -> InstalledRule:
        """Drop the requests to all other replicas, or only those of one type or from one process."""
        others = {*self.ids} - {*reachable}

        def rule(message: Message, random: Random) -> Sequence[float]:
            matches = type in ("", message.type) and (not sender or message.src == sender.member.id)
            return rules.LOST if matches and message.dest in others else rules.PASS

        requests = f"{type} requests".strip() + (f" from {sender.id}" if sender else "")
        reach = f"only {rules.names(reachable)}" if reachable else "no replica"
        return self.cluster.network.rule(rule, what=f"{requests} reach {reach}")

    def slow(self, replicas: Collection[str]) -> InstalledRule:
        """Make the replies of these replicas arrive last, but within the normal 10 ms."""
        return self.cluster.network.rule(
            lambda message, random: (0.003,) if message.src in replicas else rules.PASS,
            what=f"replies from {rules.names(replicas)} take 3 ms",
        )

    def seed(self, key: str, entries: Mapping[str, Entry]) -> None:
        """Give fake replicas the entries of writers outside the history, which then omits the key."""
        for id, entry in entries.items():
            self.fakes[id].entries[key] = entry
        self._seeded.setdefault(key, set()).update(entries.values())
        self.monitor.seed(key, entries)

    async def stored(self, replicas: Collection[str], key: str, value: str) -> None:
        """Wait until these fake replicas have a value."""

        def has_value(id: str) -> bool:
            entry = self.fakes[id].entries.get(key)
            return entry is not None and entry.value == value

        try:
            with req.RESENDS.checking():
                await self.cluster.until(
                    lambda: all(map(has_value, replicas)),
                    RECOVERY_LIMIT,
                    f"the put of {short(value)} sends {rules.names(replicas)} a Store of that value",
                )
        except AssertionError as timeout:
            *earlier, last = self.monitor.entries(key) or [EMPTY]
            if last.value == value and any(entry.timestamp >= last.timestamp for entry in earlier):
                raise with_mistake(timeout, f"{last} was sent after {max(earlier)}") from None
            raise

    def faults(self) -> list[str]:
        """Describe the network's active faults."""
        active = Counter[str]()
        for event in self.cluster.trace.events:
            active[event.detail] += (event.kind == "cut") - (event.kind == "heal")
        return [*+active]

    def requests(self, first_event: int = 0) -> Iterator[tuple[float, Message]]:
        """Yield each request to a replica from this position in the trace on, with its time."""
        for event in self.cluster.trace.events[first_event:]:
            if event.kind == "send" and event.message and event.message.dest in self.ids:
                yield event.now / 1e6, event.message

    def check(self, *later_rules: int) -> None:
        """Check that the history is linearizable, that timestamps and puts correspond, and rule 3.

        Args:
            later_rules: `WRITE_BACK` or `TIMESTAMPS`, which the lab's earlier steps may break.
        """
        anomaly = self._find_anomaly()
        try:
            self.check_messages(*later_rules)
        except Violation as mistake:
            if anomaly is None:
                raise
            if record := _unsafe_record(mistake):
                sentence = mistake_then_symptom(str(mistake), anomaly)
                raise Violation(sentence, anomaly.evidence).with_record(record) from None
        if anomaly:
            raise self.with_cause(anomaly)

    def _find_anomaly(self) -> Violation | None:
        history = [op for op in self.cluster.history if op.args[0] not in self._seeded]
        try:
            with req.LINEARIZABLE.checking():
                assert_linearizable(history, KeyValue)
        except Violation as anomaly:
            return anomaly
        return None

    def with_cause(self, anomaly: Violation) -> Violation:
        """Describe the first unsafe step in the failure for a wrong result, if the messages show one."""
        try:
            self.check_messages(WRITE_BACK, TIMESTAMPS)
        except Violation as cause:
            if record := _unsafe_record(cause):
                return with_mistake(
                    anomaly,
                    str(cause),
                    at_fault=record.at_fault,
                    files=record.files,
                    moment=record.moment,
                )
        return anomaly

    def check_messages(self, *later_rules: int, key: str | None = None) -> None:
        """Do the checks of `check` that need no history. `key` limits those of the timestamps."""
        if violation := self.monitor.first_violation((QUORUMS, *later_rules)):
            raise violation
        history = self.cluster.history
        for each in dict.fromkeys(op.args[0] for op in history) if key is None else [key]:
            check_timestamps(history, self.monitor, each, self._seeded.get(each, ()))


async def start_clerks(
    cluster: Cluster, size: Sizes = THREE, clerks: int = 1, processes: int = 2
) -> Store:
    """Start the student's clerks with fake replicas."""
    store = Store(cluster, size)
    store.fakes = {id: FakeReplica(cluster, id) for id in store.ids}
    cluster.trace.diagnoses.append(partial(find_cause, cluster, store.ids))
    await store.add_clerks(clerks, processes)
    return store


async def start(cluster: Cluster, size: Sizes = THREE, clerks: int = 1) -> Store:
    """Start the student's replicas and clerks."""
    store = Store(cluster, size)
    store.replicas = [await cluster.start(REPLICA, id) for id in store.ids]
    cluster.trace.diagnoses.append(partial(find_cause, cluster, store.ids))
    await store.add_clerks(clerks)
    return store
