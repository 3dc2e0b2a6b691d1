"""A monitor that checks each operation against the messages that its client had received.

A history shows a broken rule only if a later get happens to ask the wrong replicas. The messages show
it at once. The monitor does not know which task sent a request, so it credits an operation with every
request for its key that its process sent while it ran.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Collection, Mapping
from dataclasses import dataclass, field
from typing import NamedTuple

from autograder.base.wording import short
from autograder.suites.quorum import requirements as req
from autograder.suites.quorum.harness.fakes import (
    ZERO,
    Entry,
    StoreRequest,
    Timestamp,
    reply_in,
    request_in,
)
from autograder.suites.support.operations.pending import operation_name
from autograder.testkit import Cluster, Message, Requirement, Session, Violation, rules

QUORUMS, WRITE_BACK, TIMESTAMPS = 3, 4, 5  # the handout's rules
_NOTABLE_DELAY = 0.02  # seconds


def only(replicas: Collection[str]) -> str:
    """Name the replicas that are too few for a quorum."""
    return f"only {rules.names(replicas)}" if replicas else "no replica"


@dataclass(eq=False)
class Progress:
    """A get or a put, and the replies that have reached its process since it began.

    Attributes:
        value: The value of a put, or None for a get.
        floor: The highest timestamp of the operations that had returned when it began.
        began: The time of its call in microseconds.
        replies: The lowest entry that each replica has reported.
        acknowledged: For each entry, the number of acknowledgments from each replica.
        violation: The failure for the rule that it broke by returning, if any.
        lacks_write_quorum: Whether a get returned a value that it knew on fewer than W replicas.
    """

    session: Session
    key: str
    value: str | None
    floor: Timestamp
    replies: dict[str, Entry] = field(default_factory=dict)
    acknowledged: dict[Entry, Counter[str]] = field(default_factory=dict)
    violation: Violation | None = None
    began: int = 0
    lacks_write_quorum: bool = False

    def __str__(self) -> str:
        call = ("get", self.key) if self.value is None else ("put", self.key, self.value)
        return operation_name(self.session.id, *call)


class _Call(NamedTuple):
    """A request, with its replica's promise and its process's operations when it was sent."""

    key: str
    stored: Entry | None  # None for a Query
    promised: Timestamp
    operations: tuple[Progress, ...]
    replica: str
    sent: int  # microseconds
    message: Message


def _describe(request: str, calls: list[_Call], began: int, replies: str) -> str:
    if not calls:
        return f"\nIt sent no {request}."
    replicas, delay = {call.replica for call in calls}, (calls[-1].sent - began) / 1e6
    is_resent = len(calls) > len(replicas)
    how = f" ({len(calls)} requests)" if is_resent else " once"
    when = f", {'last ' * is_resent}{delay:.2f} s after it began" * (delay >= _NOTABLE_DELAY)
    return f"\nIt sent {request} to {rules.names(replicas)}{how}{when}; {replies or 'no reply arrived'}."


class Monitor:
    """A record of the first violation of each rule, which it finds by reading the trace."""

    def __init__(self, cluster: Cluster, replicas: Collection[str], r: int, w: int) -> None:
        self._events, self._engine = cluster.trace.events, cluster.engine
        self._position = 0
        self._replicas, self._r, self._w = replicas, r, w
        self._violations: dict[int, Violation] = {}  # by rule, in the order of their discovery
        self._calls: dict[tuple[str, int | None], _Call] = {}  # by process and message ID
        self._replies: dict[int, tuple[_Call, Entry]] = {}  # by message number
        # By process and key: the running operations, and each replica's highest known timestamp.
        self._running: defaultdict[tuple[str, str], list[Progress]] = defaultdict(list)
        self._known: defaultdict[tuple[str, str], dict[str, Timestamp]] = defaultdict(dict)
        self._promised: dict[tuple[str, str], Timestamp] = {}  # by replica and key
        # By key: the entries that exist, and the highest timestamp of an operation that has returned.
        self._entries: defaultdict[str, dict[Entry, None]] = defaultdict(dict)
        self._finished: dict[str, Timestamp] = {}
        self._crashed: set[tuple[str, str]] = set()  # promises whose replica has crashed since

    def entries(self, key: str) -> list[Entry]:
        """Return the entries of a key that have been seeded or sent in a `Store`, oldest first."""
        self._read_trace()
        return [*self._entries[key]]

    def origin(self, key: str, entry: Entry) -> tuple[Progress | None, Message | None]:
        """Return the operation that first sent an entry and its `Store`, as far as they are known."""
        for call in self._calls.values():
            if (call.key, call.stored) == (key, entry):
                puts = [each for each in call.operations if each.value == entry.value]
                gets = [each for each in call.operations if each.value is None]
                return next(reversed(puts or gets or call.operations), None), call.message
        return None, None

    def first_violation(self, numbers: Collection[int]) -> Violation | None:
        """Return the earliest violation of these rules or of a replica's promise."""
        self._read_trace()
        return next((found for n, found in self._violations.items() if n in (1, *numbers)), None)

    def seed(self, key: str, entries: Mapping[str, Entry]) -> None:
        """Record that other writers have left these entries on these replicas."""
        self._entries[key] |= dict.fromkeys(entries.values())
        newest_first = sorted(entries.values(), reverse=True)
        if len(newest_first) >= self._w:
            self._record_finished(key, newest_first[self._w - 1].timestamp)

    def begin(self, session: Session, key: str, value: str | None = None) -> Progress:
        """Start to follow a get, or a put of `value`."""
        self._read_trace()
        operation = Progress(
            session, key, value, self._finished.get(key, ZERO), began=self._engine.now
        )
        self._running[session.member.id, key].append(operation)
        return operation

    def end(self, operation: Progress, result: str | None) -> None:
        """Check an operation that has just returned. `result` is None for a put."""
        self._read_trace()
        self._running[operation.session.member.id, operation.key].remove(operation)
        if result is None:
            self._check_put(operation)
        else:
            self._check_get(operation, result)

    def describe(self, operation: Progress) -> str:
        """Return a line for each type of request, with its recipients and their replies."""
        self._read_trace()
        calls = [call for call in self._calls.values() if operation in call.operations]
        reports = defaultdict[Entry, list[str]](list)
        for id, entry in operation.replies.items():
            reports[entry].append(id)
        replies = ", then ".join(f"{rules.names(ids)} reported {e}" for e, ids in reports.items())
        stores = [call for call in calls if call.stored]
        own = [call for call in stores if call.stored and call.stored.value == operation.value]
        queries = [call for call in calls if not call.stored]
        lines = _describe("Query", queries, operation.began, replies)
        if not stores or (stored := (own or stores)[-1].stored) is None:
            return f"{lines}\nIt sent no Store."
        counts = sorted(operation.acknowledged.get(stored, Counter()).items())
        ids = ", ".join(id + f" ({n} times)" * (n > 1) for id, n in counts)
        stores = [call for call in stores if call.stored == stored]
        return lines + _describe(
            f"a Store of {stored}", stores, operation.began, ids and f"{ids} replied"
        )

    # ---- messages --------------------------------------------------------------------------------

    def _read_trace(self) -> None:
        events, self._position = self._events[self._position :], len(self._events)
        for event in events:
            if (message := event.message) is None:
                if event.kind == "crash":
                    self._crashed |= {place for place in self._promised if place[0] == event.node}
                continue
            if event.kind == "send" and message.dest in self._replicas:
                self._on_request(message, event.now)
            elif event.kind == "send":
                self._on_reply(message, event.now)
            elif event.kind == "deliver" and message.number in self._replies:
                self._on_arrival(message, *self._replies[message.number])

    def _on_request(self, message: Message, now: int) -> None:
        request = request_in(message)
        key = request.key
        stored = (
            Entry(request.timestamp, request.value) if isinstance(request, StoreRequest) else None
        )
        running = tuple(self._running[message.src, key])
        if stored and stored.timestamp != ZERO:
            self._entries[key][stored] = None
        promised = self._promised.get((message.dest, key), ZERO)
        self._calls[message.src, message.msg_id] = _Call(
            key, stored, promised, running, message.dest, now, message
        )

    def _on_reply(self, message: Message, now: int) -> None:
        call = self._calls.get((message.dest, message.in_reply_to))
        entry = call and (call.stored if message.type == "store_ok" else reply_in(message))
        if call is None or entry is None:
            return
        self._replies[message.number] = call, entry
        place = message.src, call.key
        self._promised[place] = max(entry.timestamp, self._promised.get(place, ZERO))
        if call.stored is None and entry.timestamp < call.promised:
            problem = (
                f"{message.src} reported {entry} for key {short(call.key)} after it had acknowledged "
                f"or reported timestamp {short(call.promised)}; expected that timestamp or a higher "
                "one"
            )
            broken = req.DURABLE if place in self._crashed else req.KEEPS_HIGHEST
            self._violations.setdefault(
                1, broken.broken(problem, at_fault=message.src, rejected=message)
            )
        elif call.stored is None:
            self._crashed.discard(place)

    def _on_arrival(self, message: Message, call: _Call, entry: Entry) -> None:
        replica, known = message.src, self._known[message.dest, call.key]
        known[replica] = max(entry.timestamp, known.get(replica, ZERO))
        for operation in call.operations:
            if call.stored is None:
                operation.replies[replica] = min(entry, operation.replies.get(replica, entry))
            else:
                operation.acknowledged.setdefault(entry, Counter())[replica] += 1

    # ---- operations ------------------------------------------------------------------------------

    def _check_put(self, put: Progress) -> None:
        own = {e.timestamp: ids for e, ids in put.acknowledged.items() if e.value == put.value}
        stored = [timestamp for timestamp, ids in own.items() if len(ids) >= self._w]
        sent = (call.stored for call in self._calls.values() if put in call.operations)
        if not own and not any(entry and entry.value == put.value for entry in sent):
            self._fail(
                req.WRITE_QUORUM, put, "returned", "it to send a Store of that key and value"
            )
        elif not stored:
            most = max(own.values(), key=len, default=Counter[str]())
            observed = f"returned when {only(most)} had acknowledged its Store"
            overlaps = len(most) + self._r > len(self._replicas)
            broken = req.FULL_QUORUM if overlaps else req.WRITE_QUORUM
            self._fail(broken, put, observed, f"it to wait for W = {self._w} replicas")
        elif max(stored) <= put.floor:
            observed = f"used timestamp {short(max(stored))}"
            expected = f"a higher one than {short(put.floor)}, whose operation had already returned"
            self._fail(req.HIGHER_TIMESTAMP, put, observed, expected)
        else:
            self._record_finished(put.key, min(each for each in stored if each > put.floor))

    def _check_get(self, get: Progress, result: str) -> None:
        returned = f"returned {short(result)}"
        if len(get.replies) < self._r:
            observed = (
                f"{returned} when {only(get.replies)} had answered a Query sent after it began"
            )
            overlaps = len(get.replies) + self._w > len(self._replicas)
            broken = req.FULL_QUORUM if overlaps else req.READ_QUORUM
            self._fail(broken, get, observed, f"it to wait for R = {self._r} replicas")
            return
        # The clerk may have collected any R of the replies, so assume the lowest.
        newest = sorted(get.replies.values())[self._r - 1]
        entries = (newest, *self._entries[get.key])
        fitting = [e.timestamp for e in entries if e.value == result and e[0] >= newest.timestamp]
        if not fitting:
            self._fail(req.NEWEST_REPLY, get, returned, "the value with the highest timestamp")
            return
        timestamp, known = min(fitting), self._known[get.session.member.id, get.key]
        holders = [id for id in self._replicas if known.get(id, ZERO) >= timestamp]
        get.lacks_write_quorum = len(holders) < self._w
        # Every read quorum includes one of N - R + 1 replicas, so that many are safe even if W is more.
        if len(holders) <= len(self._replicas) - self._r:
            observed = f"{returned} when {only(holders)} had reported or acknowledged its timestamp"
            self._fail(
                req.WRITES_BACK, get, observed, f"it to wait until W = {self._w} replicas have it"
            )
        self._record_finished(get.key, timestamp)

    def _record_finished(self, key: str, timestamp: Timestamp) -> None:
        self._finished[key] = max(timestamp, self._finished.get(key, ZERO))

    def _fail(self, broken: Requirement, operation: Progress, observed: str, expected: str) -> None:
        assert broken.rule is not None
        session = operation.session
        operation.violation = broken.broken(
            f"{operation} {observed}; expected {expected}{self.describe(operation)}",
            [session.last],
            at_fault=session.id,
            moment=self._engine.now,
        )
        self._violations.setdefault(broken.rule.number, operation.violation)
