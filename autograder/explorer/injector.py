"""The fault injector: a scheduler that asks, at each message's arrival, which faults happen.

It removes all other randomness from the network. A message that is sent in one millisecond arrives in
the next, in the order of the senders' IDs, so a schedule and a seed determine the whole run.
"""

from __future__ import annotations

import math
import re
from collections import Counter, defaultdict
from collections.abc import Callable, Container, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from functools import lru_cache, partial
from random import Random
from typing import Any

from autograder.cluster.cluster import Cluster
from autograder.cluster.member import Member, State
from autograder.cluster.network import InstalledRule
from autograder.cluster.scheduler import Scheduler
from autograder.cluster.trace import Message
from autograder.explorer.host import ReusableHandle
from autograder.explorer.scenario import Scenario
from autograder.explorer.schedule import (
    AFTER,
    BEFORE,
    CRASH,
    DELAY,
    DROP,
    DUPLICATE,
    PARTITION,
    TIMEOUT,
    Fault,
    to_word,
)
from labs.node.disk import Perform
from labs.node.hosts.control import Report, Resume, Sleep

Chooser = Callable[[Fault], bool]
MAX_POINTS = 500  # choice points in a run; later messages arrive normally
_TICK, _GAP = 1_000, 25  # microseconds between two batches of arrivals, and within a batch
_LATENCY = 500  # the most microseconds that `Network` adds on a healthy link
_PARTITION_TIME = 1_000_000  # microseconds
_MAX_TIMERS = 100  # that one early timeout fires
_MESSAGE_ID = re.compile(rb'"msg_id":\d+')


@dataclass
class ChoicePoint:
    """The arrival of a message, at which faults can happen.

    Attributes:
        name: The message's name in schedules.
        message: The message.
        now: The time in microseconds.
        options: The faults that were possible here, in the order in which they were considered.
        taken: The options that happened. A delayed message counts as dropped at its own choice
            point, and its delay is an option of the later points.
    """

    name: str
    message: Message
    now: int
    options: list[Fault] = field(default_factory=list)
    taken: list[Fault] = field(default_factory=list)


class Lowest(Random):
    """A generator that always draws the lowest value: no jitter, and no unsynced data survives."""

    def random(self) -> float:
        return 0.0

    def randint(self, a: int, b: int) -> int:
        return a


LOWEST = Lowest()


class Injector(Scheduler):
    """A scheduler that offers each possible fault to `choose`, and injects those that it accepts.

    `delayed` names the dropped messages that will arrive later, so the trace must not call them lost.
    """

    _cluster: Cluster

    def __init__(
        self, cluster: Cluster, scenario: Scenario, choose: Chooser, delayed: Container[str] = ()
    ) -> None:
        super().__init__(cluster, LOWEST)
        self.points: list[ChoicePoint] = []
        self.suspended = 0  # the number of open `no_faults` blocks
        self._scenario = scenario
        self._choose = choose
        self._delayed = delayed
        self._batches: dict[int, list[Message]] = {}  # by time of arrival
        self._counts: Counter[str] = Counter()
        # By recipient: the dropped messages by name, and the delivered requests by content.
        self._dropped: defaultdict[str, dict[str, Message]] = defaultdict(dict)
        self._delivered: defaultdict[str, dict[bytes, ChoicePoint]] = defaultdict(dict)
        self._partition: InstalledRule | None = None
        self._ahead: dict[str, int] = {}  # microseconds by which a node's clock was advanced

    def deliver_at(self, when: int, message: Message) -> None:
        """Add a message to the next batch, or to a later one if a rule of the test has delayed it."""
        tick = (max(self._engine.now, when - _LATENCY) // _TICK + 1) * _TICK
        if tick not in self._batches:
            self._batches[tick] = []
            self._engine.at(tick, partial(self._start_batch, tick))
        self._batches[tick].append(message)

    def _start_batch(self, tick: int) -> None:
        batch = sorted(self._batches.pop(tick), key=lambda message: (message.src, message.dest))
        for index, message in enumerate(batch):
            self._engine.at(tick + index * _GAP, partial(self._arrive, message))

    def _arrive(self, message: Message) -> None:
        link = _link_name(message.src, message.dest, message.type)
        self._counts[link] += 1
        member = self._cluster.members.get(message.dest)
        if self.suspended or len(self.points) >= MAX_POINTS or (member and not member.running):
            self._deliver(message)
            return
        point = ChoicePoint(f"{link}.{self._counts[link]}", message, self._engine.now)
        self.points.append(point)
        if member is not None and self._is_server(member.id):
            if self._offer_partition(message):
                self._trace.add(point.now, "drop", message.dest, message, "lost")
                return
            self._offer_server_faults(member)
        if point.taken:  # a moment later, so that diagrams show the events in the right order
            self._engine.at(point.now + _GAP // 2, partial(self._finish_arrival, point, member))
        else:
            self._finish_arrival(point, member)

    def _finish_arrival(self, point: ChoicePoint, member: Member | None) -> None:
        if member is not None and not member.running:
            self._deliver(point.message)  # records that the node is down
            return
        self._offer_message_faults(point)
        if member is not None:
            self.wake(member)

    def _offer(self, kind: str, subject: str, side: str = BEFORE) -> bool:
        """Record an option at the current choice point, and return whether it is taken."""
        if kind not in self._scenario.kinds:
            return False
        point = self.points[-1]
        fault = Fault(kind, subject) if kind == DROP else Fault(kind, subject, side, point.name)
        point.options.append(fault)
        if taken := self._choose(fault):
            point.taken.append(fault)
        return taken

    # ---- Message faults --------------------------------------------------------------------------

    def _offer_message_faults(self, point: ChoicePoint) -> None:
        """Drop a message, or deliver it in one step with any late messages and duplicates."""
        message = point.message
        if self._offer(DROP, point.name):
            self._dropped[message.dest][point.name] = message
            if point.name not in self._delayed:
                self._trace.add(self._engine.now, "drop", message.dest, message, "lost")
            return
        self._offer_extra_deliveries(message.dest, BEFORE)
        self._deliver(message, wake=False)
        # The node library ignores a second reply, so only requests are worth duplicating.
        if message.in_reply_to is None and message.type not in self._scenario.never_duplicate:
            self._delivered[message.dest][_MESSAGE_ID.sub(b"", bytes(message.line))] = point
        self._offer_extra_deliveries(message.dest, AFTER)

    def _offer_extra_deliveries(self, dest: str, side: str) -> None:
        dropped = self._dropped[dest]
        for name, message in [*dropped.items()]:
            if self._has_effect(message) and self._offer(DELAY, name, side):
                self._deliver(dropped.pop(name), wake=False)
        for earlier in self._delivered[dest].values():
            if self._offer(DUPLICATE, earlier.name, side):
                self._deliver(earlier.message, wake=False)

    def _has_effect(self, message: Message) -> bool:
        """Return False for a reply to a call that has ended, because the node would ignore it."""
        member = self._cluster.members.get(message.dest)
        handle = member and member.handle
        if message.in_reply_to is None or not isinstance(handle, ReusableHandle):
            return True
        return handle.awaits_reply(message.in_reply_to)

    # ---- Server faults ---------------------------------------------------------------------------

    def _is_server(self, node: str) -> bool:
        if self._scenario.servers is not None:
            return node in self._scenario.servers
        member = self._cluster.members.get(node)
        return member is not None and member.program.sessions is None

    def _offer_partition(self, message: Message) -> bool:
        """Offer to cut off either end of a message between two servers."""
        if message.src == message.dest or not self._is_server(message.src):
            return False
        for node in (message.dest, message.src):
            if self._offer(PARTITION, to_word(node)):
                self.heal()
                others = [id for id in self._cluster.members if id != node and self._is_server(id)]
                self._partition = self._cluster.network.partition([node], others)
                self._engine.at(self._engine.now + _PARTITION_TIME, self._partition.remove)
                return True
        return False

    def heal(self) -> None:
        """End the injected partition, if there is one."""
        if self._partition is not None:
            self._partition.remove()

    def _offer_server_faults(self, member: Member) -> None:
        if self._offer(CRASH, to_word(member.id)):
            self._crash(member)
        if member.running and member.timer is not None and self._offer(TIMEOUT, to_word(member.id)):
            self._fire_timers(member)

    def _crash(self, member: Member) -> None:
        self._cluster.terminate(member, "crash", "in a power failure")
        member.disk.lose_power(LOWEST)
        self._ahead.pop(member.id, None)
        if (downtime := self._scenario.downtime) == 0:
            self._restart(member)
        elif downtime < math.inf:
            self._engine.at(self._engine.now + int(downtime * 1e6), partial(self._restart, member))

    def _restart(self, member: Member) -> None:
        if not member.running:  # the test may have restarted it
            self._cluster._launch(member)

    def _fire_timers(self, member: Member) -> None:
        """Advance a node's clock from timer to timer until it sends a message."""
        now, events = self._engine.now, self._trace.events
        self._trace.add(now, "timeout", member.id, detail="fires early")
        for _ in range(_MAX_TIMERS):
            if member.state is not State.IDLE or member.paused or member.timer is None:
                return
            self._ahead[member.id] = self._ahead.get(member.id, 0) + max(0, member.timer - now)
            member.timer, seen = now, len(events)
            self.wake(member)
            if any(event.kind == "send" for event in events[seen:]):
                return

    def disk_of(self, member: Member) -> Perform:
        """Return the disk itself, because operations take no time here and are never undone."""
        return member.disk.perform

    def _resume(self, member: Member, resume: Resume) -> None:
        resume.now += self._ahead.get(member.id, 0)
        super()._resume(member, resume)

    def handle_report(self, member: Member, incarnation: int, report: Report) -> None:
        """Convert the times in a report from the node's clock to the cluster's, and apply it."""
        if ahead := self._ahead.get(member.id):
            for each in (*report.earlier, report):
                _move_back(each, ahead)
        super().handle_report(member, incarnation, report)


def _move_back(report: Report, microseconds: int) -> None:
    timed: list[Any] = [report, *report.notes]
    for item in timed:
        item.now -= microseconds
    if isinstance(report.waits, int):
        report.waits -= microseconds
    elif isinstance(report.waits, Sleep):
        report.waits.until -= microseconds


@lru_cache(maxsize=1024)
def _link_name(src: str, dest: str, type: str) -> str:
    return ".".join(map(to_word, (src, dest, type)))


@contextmanager
def no_faults(cluster: Cluster) -> Iterator[None]:
    """Inject no faults into a scenario while the block runs, such as during setup or a final check.

    An injected partition ends when the block starts. Outside `autograder explore`, this does nothing.
    """
    injector = cluster.scheduler
    if not isinstance(injector, Injector):
        yield
        return
    injector.heal()
    injector.suspended += 1
    try:
        yield
    finally:
        injector.suspended -= 1
