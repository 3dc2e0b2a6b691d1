"""Early detection of jobs that exchange messages without making progress.

A round trip takes under a millisecond, so such a job would run for about 100,000 rounds before its
deadline. The provided messages only raise the suspicion, because students may give them another meaning.
A failure also needs evidence from the files or from the calls of `map` and `reduce`. A job with any
other message, or with an assignment that is not one of its tasks, never fails here.
"""

from __future__ import annotations

import math
from collections import Counter, defaultdict, deque
from collections.abc import Callable
from glob import glob

from autograder.suites.mapreduce import requirements as req
from autograder.suites.mapreduce.harness.faults import RENAMING
from autograder.suites.mapreduce.harness.observations import Observations, file_changes
from autograder.suites.mapreduce.harness.protocol import ASSIGNMENTS, fields_of, read_step
from autograder.suites.mapreduce.harness.workers import REASSIGN_LIMIT, TAKEOVER_LIMIT, Workers
from autograder.testkit import Event, Member, Message, Violation

_REPEATS = 20  # that make a livelock
# Times in seconds.
_BURST_TIME = 0.05  # for that many polls by a worker that does not sleep
_SLOWNESS = 0.1  # per step, for a worker that polls without sleeping
_REACTION = 1.0  # for a coordinator to notice that the job is complete
_RETRY_TIME = 60.0  # for a worker to stop waiting for a lost message
_STALL = REASSIGN_LIMIT + 1  # in which a worker receives only Wait
_OVERDUE = TAKEOVER_LIMIT + 2  # since the latest assignment


class LivelockWatcher:
    """A trace watcher for one job, which fails a run that repeats a task or withholds all tasks."""

    def __init__(
        self,
        job: Workers,
        n_reduce: int,
        is_complete: Callable[[], bool],
        observations: Callable[[], Observations],
    ) -> None:
        self.undismissed: set[str] = set()  # workers that get Wait after the last report
        self._unreported = set(range(n_reduce))
        self._job, self._is_complete, self._observations = job, is_complete, observations
        self._polls: dict[str, deque[float]] = defaultdict(lambda: deque(maxlen=_REPEATS))
        self._runs = Counter[tuple[str, str, int]]()  # by worker, assignment and number of files
        self._lost_at: dict[str, float] = {}  # the latest loss of a message from or to each node
        self._has_worked: set[str] = set()  # since their latest assignment
        self._requests: dict[str, int | None] = {}  # the ID of each worker's open GetTask
        self._slowed: list[Member] = []
        self._waiting_since: dict[str, float] = {}
        self._assigned_at = 0.0

    def __call__(self, event: Event) -> None:
        message = event.message
        is_poll = message is not None and event.kind != "drop" and _is_poll(message)
        if not is_poll:
            self._waiting_since.clear()
        # The slowdown must count toward none of the handout's deadlines.
        while self._slowed and message and not is_poll:
            self._job.cluster.slow(self._slowed.pop(), 0)
        if event.kind == "file":
            [change] = file_changes([event])
            if change.is_final or change.operation in RENAMING:
                self._has_worked.add(event.node)
        elif event.kind == "drop" and message:
            self._lost_at |= dict.fromkeys((message.src, message.dest), event.now / 1e6)
        elif event.kind == "send" and message and message.type == "get_task":
            self._requests[event.node] = message.msg_id
        elif event.kind == "send" and message and message.type in ASSIGNMENTS:
            self._assigned_at = event.now / 1e6
        elif event.kind == "deliver" and message:
            self._on_delivery(event, message)

    def _on_delivery(self, event: Event, message: Message) -> None:
        if message.type == "reduce_done" and (step := read_step(event)):
            self._unreported.discard(step.task.number)
        if (event.node, message.in_reply_to) not in self._requests.items():
            return  # a worker ignores late and duplicated replies
        del self._requests[event.node]
        worker = self._job.worker(event.node)
        if worker is self._job.coordinator:
            return
        if message.type in ASSIGNMENTS:
            self._check_repetition(worker, event)
        elif _is_poll(message) and not worker.paused:
            self._throttle(worker)
            if message.type == "wait":
                self._check_stall(worker)

    def _throttle(self, worker: Member) -> None:
        """Slow down a worker that polls without sleeping, which the handout allows."""
        polls = self._polls[worker.id]
        polls.append(self._job.cluster.now)
        if len(polls) == _REPEATS and polls[-1] - polls[0] < _BURST_TIME and not worker.slowness:
            self._slowed.append(worker)
            self._job.cluster.slow(worker, _SLOWNESS)

    def _check_repetition(self, worker: Member, event: Event) -> None:
        if worker.id not in self._has_worked or (step := read_step(event)) is None:
            return
        self._has_worked.remove(worker.id)
        is_repeat = (worker.id, str(step.fields), 0) in self._runs  # listing the files is slow
        files = len(glob("mr-*", root_dir=self._job.folder)) if is_repeat else 0
        self._runs[run := (worker.id, str(step.fields), files)] += 1
        if self._runs[run] == _REPEATS:
            sentence = f"{worker.id} ran {step.task} {_REPEATS} times, and received it again"
            involved = worker.id, self._job.coordinator.id
            self._fail(req.RUNS_ONCE.broken(sentence, involved=involved, rejected=step.message))

    def _check_stall(self, worker: Member) -> None:
        job, now = self._job, self._job.cluster.now
        since = self._waiting_since.setdefault(worker.id, now)
        if now > since + _REACTION and not self._unreported and self._is_complete():
            self.undismissed.add(worker.id)
            job.cluster.notify()
        retried_at = self._lost_at.get(worker.id, -math.inf) + _RETRY_TIME
        if now < max(since + _STALL, self._assigned_at + _OVERDUE, retried_at):
            return
        self._waiting_since.clear()
        calls = (c for c in job.runs() if c.end < math.inf or job.worker(c.node).running)
        if not self._is_complete() and all(
            c.end < since or job.worker(c.node).paused for c in calls
        ):
            sentence = (
                f"{worker.id} received only Wait from {since:.1f} s to {now:.1f} s, "
                "although the job was incomplete and no task was running"
            )
            self._fail(job.progress_requirement().broken(sentence, involved=(job.coordinator.id,)))

    def _fail(self, violation: Violation) -> None:
        if (run := self._observations()).steps and not run.invalid_assignments():
            self._job.cluster.engine.fail(violation)


def _is_poll(message: Message) -> bool:
    """Return whether a message is a request for a task, or a reply that cannot contain one."""
    is_empty_reply = message.type in ("wait", "exit") and not fields_of(message)
    return is_empty_reply or message.type == "get_task"
