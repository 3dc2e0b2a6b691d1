"""A cash register (a till) replicated on three servers, and a customer who retries every request."""

import json
from dataclasses import dataclass
from typing import Any

from labs.node import CallTimeout, Message, Node, Request, RPCError, handler
from raft.machine import Place
from replicated.rsm import Rsm


@dataclass(frozen=True)
class Paid(Message):
    """The number of payments that the register has recorded for this customer."""

    times: int


@dataclass(frozen=True)
class Pay(Request[Paid]):
    """A request to record a payment. A retry has the same `number` as the original."""

    customer: str
    number: int = 0


@dataclass(frozen=True)
class Count(Request[Paid]):
    """A request for the number of a customer's payments."""

    customer: str


class Till:
    """A cash register: a state machine that records payments."""

    def __init__(self) -> None:
        self.payments: list[str] = []

    def do(self, command: str) -> int:
        verb, customer = command.split()
        if verb == "pay":
            self.payments.append(customer)
        return self.payments.count(customer)

    def snapshot(self) -> str:
        return "\n".join(self.payments)

    def restore(self, snapshot: str) -> None:
        self.payments = snapshot.splitlines()


class DedupTill(Till):
    """A till whose state includes each customer's last request number."""

    def __init__(self) -> None:
        super().__init__()
        self.last: dict[str, int] = {}

    def do(self, command: str) -> int:
        verb, customer, *number = command.split()
        if verb == "pay" and int(number[0]) > self.last.get(customer, 0):
            self.last[customer] = int(number[0])
            self.payments.append(customer)
        return self.payments.count(customer)

    def snapshot(self) -> str:
        return json.dumps([self.payments, self.last])

    def restore(self, snapshot: str) -> None:
        self.payments, self.last = json.loads(snapshot)


class RecordingRsm(Rsm):
    """An `Rsm` that records the index and term of each committed payment, for a figure."""

    payment_entries: tuple[tuple[int, int], ...] = ()

    def apply(self, place: Place, command: Any) -> None:
        if "pay " in str(command):
            self.payment_entries += ((place.index, place.term),)
        super().apply(place, command)


class Office(Node):
    """One server of the replica group."""

    machine = Till

    def __init__(self, raft: Any) -> None:
        self.till = self.machine()
        self.rsm = RecordingRsm(self, self.till, raft)

    async def state(self) -> dict[str, Any]:
        """Return this replica's state, for a figure."""
        return {**vars(self.till), "entries": self.rsm.payment_entries}

    @handler
    async def pay(self, request: Pay) -> Paid:
        return Paid(await self.rsm.submit(f"pay {request.customer}"))

    @handler
    async def count(self, request: Count) -> Paid:
        return Paid(await self.rsm.submit(f"count {request.customer}"))


class DedupOffice(Office):
    """A server that puts each payment's request number in the log."""

    machine = DedupTill

    @handler
    async def pay(self, request: Pay) -> Paid:
        return Paid(await self.rsm.submit(f"pay {request.customer} {request.number}"))


class Customer:
    """A client that tries each server in turn until one replies."""

    def __init__(self, node: Node, offices: list[str]) -> None:
        self.node = node
        self.offices = offices
        self.number = 0

    async def pay(self) -> int:
        self.number += 1
        return await self.ask(Pay(self.node.id, self.number))

    async def count(self) -> int:
        return await self.ask(Count(self.node.id))

    async def ask(self, request: Request[Paid]) -> int:
        while True:
            for office in self.offices:
                try:
                    return (await self.node.call(office, request, 0.2)).times
                except (CallTimeout, RPCError):
                    continue
