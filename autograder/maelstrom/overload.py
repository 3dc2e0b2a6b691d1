"""Detection of real-time runs that fell behind their load.

Some guarantees have a deadline, for example that every node has every message after the recovery
time. A missed deadline is evidence against the program only if the messages were processed in time.
A node that never replies, or that has stopped reading, is not a sign of overload: only late
progress is.
"""

from __future__ import annotations

import asyncio
import time
from collections import defaultdict, deque
from collections.abc import Iterator
from statistics import median
from typing import NamedTuple

from autograder.cluster import Cluster
from autograder.cluster.hosts.command import CommandHandle
from autograder.cluster.trace import Message
from autograder.maelstrom.driver import Run
from autograder.maelstrom.latency import is_client
from autograder.maelstrom.load_config import Load

# Times are in seconds.
INTERVAL = 0.05  # between samples
JITTER = 0.02  # a timer may be this late on a healthy machine
LATE = 0.5  # a delay that can change a verdict
SLOW = 0.05  # a median reply time that limits the rate of the clients
LOST_SHARE, BUSY_SHARE = 0.25, 0.8  # of the time, above which the harness is saturated
HOPS = 4  # the network delays that a healthy reply may include
SLOWDOWN = 5  # the ratio to a node's fastest reply that indicates a queue
FEW_OPERATIONS = 10  # too few to measure a rate


class Sample(NamedTuple):
    """One measurement of how busy the harness's event loop is, taken with a short sleep.

    The sleep ended at `end`, `lag` seconds late, and the loop used `cpu` seconds of CPU meanwhile.
    """

    end: float
    lag: float
    cpu: float


class Delay(NamedTuple):
    """The `seconds` that a node took to read its input or to reply, and the time when it did."""

    seconds: float
    end: float
    node: str


class Monitor:
    """A sampler of the harness's event loop and the nodes' input pipes during a run."""

    def __init__(self, cluster: Cluster, load: Load) -> None:
        self._cluster, self._load = cluster, load
        self.samples: list[Sample] = []
        self.late_reads: list[Delay] = []
        self._read: dict[CommandHandle, int] = {}  # bytes at the last sample
        self._unread: dict[CommandHandle, deque[tuple[float, int]]] = defaultdict(deque)

    async def watch(self) -> None:
        """Take samples until canceled."""
        while True:
            began, cpu = self._cluster.now, time.thread_time()
            await asyncio.sleep(INTERVAL)
            now = self._cluster.now
            self.samples.append(Sample(now, now - began - INTERVAL, time.thread_time() - cpu))
            for member in self._cluster.members.values():
                if isinstance(member.handle, CommandHandle):
                    self._sample_input(member.id, member.handle, member.up and not member.paused)

    def _sample_input(self, node: str, handle: CommandHandle, running: bool) -> None:
        """Record a late read if the node has just read input that had waited `LATE` seconds or more."""
        now, marks = self._cluster.now, self._unread[handle]
        if not running:
            marks.clear()
            return
        written, read = handle.input_progress()
        progressed, self._read[handle] = read > self._read.get(handle, 0), read
        if progressed and marks and now - marks[0][0] >= LATE:
            self.late_reads.append(Delay(now - marks[0][0], now, node))
        while marks and marks[0][1] <= read:
            marks.popleft()
        if read < written and not (marks and marks[-1][1] == written):
            marks.append((now, written))

    def symptom(self, run: Run | None, since: float) -> str:
        """Describe the first sign of overload from time `since` on. Returns "" if there is none."""
        return next(self._symptoms(run, since), "")

    def _symptoms(self, run: Run | None, since: float) -> Iterator[str]:
        samples = [sample for sample in self.samples if sample.end >= since]
        span = sum(INTERVAL + sample.lag for sample in samples)
        lags = [sample.lag for sample in samples if sample.lag > JITTER]
        if (
            sum(lags) >= max(LATE, LOST_SHARE * span)
            or max(lags, default=0) >= self._load.timeout / 2
        ):
            yield f"message delivery stalled for {sum(lags):.1f} of {span:.1f} s"
        cpu = sum(sample.cpu for sample in samples)
        if cpu >= max(LATE, BUSY_SHARE * span):
            yield f"relaying messages took {cpu:.1f} s of CPU time in {span:.1f} s"
        if late := max((item for item in self.late_reads if item.end >= since), default=None):
            yield f"messages waited {late.seconds:.1f} s before {late.node} read them"
        if run is not None:
            yield from _slow_replies(run, since)


def shortfall(run: Run) -> str:
    """Describe the achieved operation rate if it is under half of the requested one, or return ""."""
    load = run.load
    wanted = load.rate * load.time_limit
    done = sum(item.invoked < run.quiet for item in run.operations)
    if wanted < FEW_OPERATIONS or done >= wanted / 2:
        return ""
    return f"clients ran {done / load.time_limit:.1f} of the requested {load.rate:g} operations per second"


def _slow_replies(run: Run, since: float) -> Iterator[str]:
    replies, network = _reply_times(run), HOPS * run.load.latency
    for (node, request, _), delays in replies.items():
        last, fastest = delays[-1], min(delays).seconds
        if last.end >= since and last.seconds >= max(LATE + network, SLOWDOWN * fastest):
            yield f"the time that {node} took to answer {request!r:.40} grew to {last.seconds:.1f} s"
    of_clients = [item.seconds for key, delays in replies.items() if key[2] for item in delays]
    if of_clients and median(of_clients) >= SLOW + network and (rate := shortfall(run)):
        yield f"{rate}, and the median reply took {median(of_clients):.2f} s"


def _reply_times(run: Run) -> dict[tuple[str, str, bool], list[Delay]]:
    """Measure the time from delivery to reply, by node, request type and whether a client asked.

    Replies after a timeout count. Requests that overlap a fault do not.
    """
    pending: dict[tuple[str, int | None], tuple[int, Message]] = {}
    replies: dict[tuple[str, str, bool], list[Delay]] = defaultdict(list)
    for event in run.cluster.trace.events:
        if (message := event.message) is None:
            continue
        if message.in_reply_to is None:
            if event.kind == "deliver" and message.msg_id is not None:
                pending[message.src, message.msg_id] = event.now, message
        elif event.kind == "send" and (
            match := pending.pop((message.dest, message.in_reply_to), None)
        ):
            delivered, request = match
            if not any(
                delivered < period.end and period.begin < event.now for period in run.fault_periods
            ):
                delay = Delay((event.now - delivered) / 1e6, event.now / 1e6, request.dest)
                replies[request.dest, request.type, is_client(request.src)].append(delay)
    return replies
