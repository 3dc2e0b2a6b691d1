"""The state of each transaction in a run, as its messages reveal it."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import NamedTuple

import msgspec

from autograder.base.wording import short
from autograder.testkit import Event, Message
from labs.node.messages import DECODE_ERRORS

_UNSENT = "a new transaction"  # the name of a transaction that the test has yet to send
COORDINATOR = "TC"
GROUPS = "ABZ"
FOCUS = "transactions"  # a key of `Failure.details`
DECISIONS = "commit", "abort"
REQUESTS = "transact", "prepare", *DECISIONS


class TransactionBody(msgspec.Struct):
    """The fields of all messages in `twopc/messages.py` that the monitors read."""

    client: str = ""
    number: int = 0
    checks: dict[str, int] = {}
    writes: dict[str, str] = {}
    yes: bool = False
    committed: bool = False
    key: str = ""


class _Envelope(msgspec.Struct):
    body: TransactionBody


_decode = msgspec.json.Decoder(_Envelope).decode


def body_of(message: Message) -> TransactionBody:
    """Return a message's fields. A malformed message has only the defaults."""
    try:
        return _decode(message.line).body
    except DECODE_ERRORS:
        return TransactionBody()


def group_of_server(server: str) -> str:
    """Return the group of a server: "A" for "A1", and "TC" for "TC2"."""
    return server.rstrip("0123456789")


def group_of_key(key: str) -> str:
    """Return the group that stores a key, like `Config.group_of` in `twopc/config.py`."""
    return max((name for name in GROUPS if name <= key.upper()), default=GROUPS[0])


def list_keys(keys: Iterable[str]) -> str:
    """Format keys for a message: `'alice' and 'bob'`."""
    return " and ".join(map(short, keys)) or "no keys"


def list_accesses(transaction: Transaction | TransactionBody, group: str = "") -> str:
    """Describe the keys of one group or of all: `reads version 2 of 'alice', and writes 'bob'`."""

    def is_listed(key: str) -> bool:
        return group in ("", group_of_key(key))

    checks = [f"version {n} of {short(k)}" for k, n in transaction.checks.items() if is_listed(k)]
    writes = [*filter(is_listed, transaction.writes)]
    if not checks:
        return f"writes {list_keys(writes)}"
    if not writes:
        return f"only reads {' and '.join(checks)}"
    return f"reads {' and '.join(checks)}, and writes {list_keys(writes)}"


@dataclass(eq=False)
class Transaction:
    """A transaction, and the progress of its two phases.

    Attributes:
        name: Its name in failure messages and diagrams, such as "T7", once it has been sent.
        asked: The time in microseconds of the first `Prepare` to each group.
        votes: The first vote that each group has sent.
        yes_received: The groups whose yes vote has reached a server of the coordinator.
        refused_at: The time in microseconds at which a no vote last reached such a server.
        last_sent: The time in microseconds of the latest `Commit` or `Abort` to each group.
        informed: The groups that a `Commit` or `Abort` has reached.
        acknowledged: The groups whose acknowledgment has reached a server of the coordinator.
        is_interrupted: Whether the coordinator has lost its leader since the `Transact`. The monitor
            sets it.
    """

    name: str
    client: str
    number: int
    checks: dict[str, int]
    writes: dict[str, str]
    asked: dict[str, int] = field(default_factory=dict)
    votes: dict[str, bool] = field(default_factory=dict)
    yes_received: set[str] = field(default_factory=set)
    refused_at: int | None = None
    last_sent: dict[str, int] = field(default_factory=dict)
    informed: set[str] = field(default_factory=set)
    acknowledged: set[str] = field(default_factory=set)
    is_interrupted: bool = False

    def __str__(self) -> str:
        return self.name

    @property
    def keys(self) -> list[str]:
        """The keys that it reads or writes."""
        return [*{**self.checks, **self.writes}]

    @property
    def groups(self) -> list[str]:
        """The groups that store its keys."""
        return sorted({*map(group_of_key, self.keys)})

    @property
    def waiting(self) -> list[str]:
        """The groups that may hold its locks and have acknowledged no decision."""
        unacknowledged = (group for group in self.asked if group not in self.acknowledged)
        return [group for group in unacknowledged if self.votes.get(group, True)]


def focus(*transactions: Transaction) -> dict[str, str]:
    """Return the details of a failure whose diagram should follow these transactions."""
    return {FOCUS: " ".join(each.name for each in transactions)}


class Sighting(NamedTuple):
    """A message about a transaction. `group` is the participant group at either end, or ""."""

    transaction: Transaction
    group: str
    body: TransactionBody


class Ledger:
    """The transactions of a run, by client name and number. Pass every trace event to `observe`.

    Args:
        glossary: The trace's glossary, which gets the client and number behind each name.

    Attributes:
        sent_by_leader: Each transaction and group to which the coordinator's latest leader has sent a
            decision since its election.
    """

    def __init__(self, glossary: dict[str, str] | None = None) -> None:
        self._glossary = {} if glossary is None else glossary
        self.transactions: dict[tuple[str, int], Transaction] = {}
        self.sent_by_leader: set[tuple[Transaction, str]] = set()
        self._leader = ""
        self._names: set[int] = set()
        self._next_name = 1
        self._requests: dict[tuple[str, int | None], Sighting] = {}  # by sender and message ID
        self._sightings: dict[int, Sighting] = {}  # by message number

    def about(self, message: Message) -> Sighting | None:
        """Return the transaction of a message that has been sent, if it has one."""
        return self._sightings.get(message.number)

    def observe(self, event: Event) -> Sighting | None:
        """Record an event, and return its transaction if it has one."""
        if (message := event.message) is None:
            if event.notifies("leading") and group_of_server(event.node) == COORDINATOR:
                self._leader, self.sent_by_leader = event.node, set()
            return None
        if event.kind == "send" and (new := self._identify(message)):
            self._sightings[message.number] = new
        if sighting := self.about(message):
            self._advance(event, message, sighting)
        return sighting

    def _advance(self, event: Event, message: Message, sighting: Sighting) -> None:
        transaction, group, body = sighting
        match event.kind, message.type:
            case "send", "prepare":
                transaction.asked.setdefault(group, event.now)
            case "send", "prepare_ok":
                transaction.votes.setdefault(group, body.yes)
            case "send", "commit" | "abort":
                transaction.last_sent[group] = event.now
                if message.src == self._leader:
                    self.sent_by_leader.add((transaction, group))
            case "deliver", "commit" | "abort":
                transaction.informed.add(group)
            case "deliver", "prepare_ok" if body.yes:
                transaction.yes_received.add(group)
            case "deliver", "prepare_ok":
                transaction.refused_at = event.now
            case "deliver", "commit_ok" | "abort_ok":
                transaction.acknowledged.add(group)

    def _identify(self, message: Message) -> Sighting | None:
        if message.in_reply_to is not None:
            request = self._requests.get((message.dest, message.in_reply_to))
            return request and request._replace(body=body_of(message))
        if message.type not in REQUESTS:
            return None
        body = body_of(message)
        group = "" if message.type == "transact" else group_of_server(message.dest)
        sighting = Sighting(self.find(body, message.operation), group, body)
        self._assign_name(sighting.transaction, None)
        self._requests[message.src, message.msg_id] = sighting
        return sighting

    def _assign_name(self, transaction: Transaction, operation: int | None) -> None:
        """Name a transaction when it is first sent, so that a diagram derives the same name.

        A client's transaction is named after its position in the history where possible, because
        the transaction checker uses that name.
        """
        if transaction.name == _UNSENT:
            while self._next_name in self._names:
                self._next_name += 1
            name = self._next_name if operation is None or operation in self._names else operation
            self._names.add(name)
            transaction.name = f"T{name}"
            self._glossary[transaction.name] = (
                f"transaction {transaction.number} of client {short(transaction.client)}"
            )

    def find(self, body: TransactionBody, operation: int | None = None) -> Transaction:
        """Return the transaction with the ID in `body`, and add it if it is new.

        `operation` is its position in the history, if that is known.
        """
        id = body.client, body.number
        if id not in self.transactions:
            self.transactions[id] = Transaction(_UNSENT, *id, body.checks, body.writes)
        if operation is not None:
            self._assign_name(self.transactions[id], operation)
        transaction = self.transactions[id]
        if not transaction.keys:  # an `Abort` has overtaken the `Prepare`
            transaction.checks, transaction.writes = body.checks, body.writes
        return transaction
