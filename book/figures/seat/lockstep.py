"""Five Raft servers and two customers on a cluster, advanced one round of messages at a time."""

from __future__ import annotations

import asyncio
import copy
import enum
from collections.abc import Hashable
from pathlib import Path
from typing import Any, NamedTuple

import msgspec

from autograder.cluster import Cluster
from autograder.cluster.trace import Message
from book.figures.group import (
    CUSTOMERS,
    MINORITY,
    NAMES,
    PARTITION,
    SIZE,
    Frame,
    Packet,
    Server,
    reordered,
)
from book.figures.logs import Entry
from book.figures.seat.seller import HEARTBEAT, SEAT

SELLER = f"{Path(__file__).with_name('seller.py')}:Seller"
ROUND = 0.001  # seconds within which a server handles its messages
MAJORITY = SIZE // 2 + 1


class Network(enum.Enum):
    """The stages of the partition. It heals after the leaders have sent one heartbeat into it."""

    WHOLE = enum.auto()
    CUT = enum.auto()
    HEALING = enum.auto()
    HEALED = enum.auto()


class Report(NamedTuple):
    """The result of `Seller.report`."""

    role: str
    term: int
    commit_index: int
    log: tuple[tuple[int, str], ...]
    next_index: dict[str, int]
    match_index: dict[str, int]

    @property
    def is_established(self) -> bool:
        """Whether this is a leader that has committed an entry of its own term."""
        committed = self.log[: self.commit_index]
        return self.role == "leader" and any(term == self.term for term, _ in committed)


class State(NamedTuple):
    """The state of a run. Runs with equal states continue with equal frames."""

    frame: Frame
    faults: tuple[int, ...]  # that the reader may inject
    hidden: Hashable


class Lockstep:
    """A run in which the network holds every message until the next `step`."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self.order = list(NAMES)  # the servers by place
        self._reports: dict[str, Report] = {}  # of the running servers
        self._network = Network.WHOLE
        self._customers = dict.fromkeys(CUSTOMERS, "")
        self._asked_term = 0  # of the last leader that Bob asked
        self._committed: set[tuple[int, str]] = set()  # the sales that any server has committed
        self._requests = dict.fromkeys(CUSTOMERS, 0)  # the ID of each customer's latest request

    async def start(self, raft: str) -> None:
        """Elect n1, sell another seat so that the logs are not empty, and send Ann's request."""
        cluster = self._cluster
        for id in NAMES:
            await cluster.start(SELLER, id, NAMES, raft={"$class": raft})
        await cluster.ask(cluster.members["n1"], "start_election")
        await asyncio.sleep(5 * ROUND)
        await cluster.ask(cluster.members["n1"], "submit", "11C Zoe")
        await self._settle(*NAMES)
        for customer in CUSTOMERS:
            cluster.attach(customer, self._receive_ticket)
        self._hold = cluster.network.hold(lambda message: True)
        self._buy("Ann", "n1")

    # ---- faults ----------------------------------------------------------------------------------

    def _faults(self) -> list[int]:
        """Return the faults that the reader may inject now.

        A run has up to three crashes, or a partition and one crash. Either is enough to leave no
        majority, and each further fault would multiply the number of runs.
        """
        running = [place for place, id in enumerate(self.order) if id in self._reports]
        crashes = SIZE - len(running)
        if self._network is not Network.WHOLE:
            return [] if crashes else running
        if crashes < 2:
            return [*running, PARTITION]
        return running if len(running) >= MAJORITY else []

    async def inject(self, fault: int) -> None:
        """Crash a server or partition the network, while the current messages are in flight."""
        if fault != PARTITION:
            await self._cluster.crash(self._cluster.members[self.order[fault]])
        self._note_fault(fault)

    def state_after(self, fault: int) -> State:
        """Return the state that `inject` would produce. No server notices a fault before the next step."""
        other = copy.copy(self)
        other._note_fault(fault)
        return other.state()

    def _note_fault(self, fault: int) -> None:
        if fault == PARTITION:
            self._network = Network.CUT
        else:
            self._reports = {id: r for id, r in self._reports.items() if id != self.order[fault]}
            self.order = reordered(self.order, {*NAMES} - self._reports.keys())

    # ---- steps -----------------------------------------------------------------------------------

    async def step(self) -> str:
        """Deliver the messages in flight. If none follow, start the next event and return its name."""
        arriving = [each for each in self._in_flight() if self._can_reach(each.src, each.dest)]
        if arriving:
            self._hold.release(*arriving)
        self._hold.messages.clear()
        await self._settle(*dict.fromkeys(message.dest for message in arriving))
        return "" if self._in_flight() else await self._start_next_event()

    async def _start_next_event(self) -> str:
        if candidate := self._candidate():
            await self._cluster.ask(self._cluster.members[candidate], "start_election")
            await self._settle(candidate)
            return "election"
        leaders = [(each.term, id) for id, each in self._reports.items() if each.is_established]
        term, leader = max(leaders, default=(0, ""))
        if term > self._asked_term and self._customers["Bob"] != "granted":
            self._asked_term = term
            self._buy("Bob", leader)
            return "request"
        event = "idle"
        if self._network is Network.CUT:
            event, self._network = "heartbeat", Network.HEALING
        elif self._network is Network.HEALING:
            event, self._network = "heal", Network.HEALED
        await asyncio.sleep(HEARTBEAT)
        return event

    def _candidate(self) -> str | None:
        """Choose the server whose election timer expires, if there is one.

        A majority without a leader elects its most up-to-date server. Without any majority, one
        election shows that none can succeed; real timers would repeat it forever.
        """
        running = [id for id in self.order if id in self._reports]
        side = max(([b for b in running if self._can_reach(a, b)] for a in running), key=len)
        roles = {self._reports[id].role for id in side}
        if "leader" in roles or ("candidate" in roles and len(side) < MAJORITY):
            return None
        return max(side, key=lambda id: (self._reports[id].log[-1][0], len(self._reports[id].log)))

    def _buy(self, customer: str, server: str) -> None:
        self._requests[customer] += 1
        body = {"type": "buy", "msg_id": self._requests[customer], "customer": customer}
        line = msgspec.json.encode({"src": customer, "dest": server, "body": body})
        self._cluster.network.send(self._cluster.engine.now, customer, msgspec.Raw(line))
        self._customers[customer] = "waiting"

    def _receive_ticket(self, message: Message) -> None:
        self._customers[message.dest] = self._packet(message).kind
        assert [*self._customers.values()].count("granted") < 2, f"seat {SEAT} is sold twice"

    async def _settle(self, *ids: str) -> None:
        """Let these nodes handle their input, and read the new state of the servers among them."""
        await asyncio.sleep(ROUND)
        for id in ids:
            if id in NAMES:
                report = await self._cluster.ask(self._cluster.members[id], "report", type=Report)
                self._reports[id] = report
                self._committed.update(
                    each for each in report.log[: report.commit_index] if each[1]
                )
        assert len(self._owners()) < 2, f"two sales of seat {SEAT} are committed"

    def _owners(self) -> list[str]:
        return [buyer for _, sale in self._committed if (buyer := _buyer(sale))]

    @property
    def _is_cut(self) -> bool:
        return self._network in (Network.CUT, Network.HEALING)

    def _can_reach(self, src: str, dest: str) -> bool:
        """Return whether a link works. Customers can reach both sides of the partition."""
        if not self._is_cut or src in CUSTOMERS or dest in CUSTOMERS:
            return True
        return (src in NAMES[:MINORITY]) == (dest in NAMES[:MINORITY])

    def _in_flight(self) -> list[Message]:
        """Return the held messages to running servers, and the replies that a customer waits for."""
        return [
            message
            for message in self._hold.messages
            if message.dest in self._reports
            or (message.dest, message.in_reply_to) in self._requests.items()
        ]

    # ---- observation -----------------------------------------------------------------------------

    def state(self) -> State:
        """Return the current state."""
        return State(self._frame(), tuple(self._faults()), self._hidden_state())

    def _frame(self) -> Frame:
        return Frame(
            tuple(self._server(id) if id in self._reports else None for id in self.order),
            tuple(sorted(map(self._packet, self._in_flight()))),
            tuple(self._customers.values()),
            "".join(self._owners()),
            self._is_cut,
        )

    def _hidden_state(self) -> Hashable:
        running = [id for id in self.order if id in self._reports]
        reports = [self._reports[id] for id in running]
        progress = tuple(
            (
                tuple(each.next_index.get(id) for id in running),
                each.commit_index < len(each.log) and tuple(sorted(each.match_index.values())),
            )
            for each in reports
            if each.role == "leader"
        )
        has_asked = all(each.term <= self._asked_term for each in reports if each.role == "leader")
        commits = frozenset(_body(message).get("leader_commit") for message in self._in_flight())
        logs = tuple((each.log, each.commit_index) for each in reports)
        return self._network, has_asked, progress, commits, logs

    def _server(self, id: str) -> Server:
        report = self._reports[id]
        log = tuple(Entry(*each, each in self._committed) for each in report.log if each[1])
        return Server(report.role, report.term, log)

    def _packet(self, message: Message) -> Packet:
        places = [*self.order, *CUSTOMERS]
        src, dest = places.index(message.src), places.index(message.dest)
        body = _body(message)
        if "entries" in body:
            buyers = "".join(_buyer(entry["command"] or "") for entry in body["entries"])
            return Packet(src, dest, "append", buyers)
        for field, kinds in (
            ("granted", ("refused", "granted")),
            ("vote_granted", ("reject", "vote")),
            ("success", ("reject", "ack")),
        ):
            if field in body:
                return Packet(src, dest, kinds[body[field]])
        return Packet(src, dest, message.type)


def _body(message: Message) -> Any:
    return msgspec.json.decode(message.line)["body"]


def _buyer(sale: str) -> str:
    """Return the customer of a sale of the seat, or "" for any other command."""
    seat, _, customer = sale.partition(" ")
    return customer if seat == SEAT else ""
