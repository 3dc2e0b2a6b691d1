"""Starting a job's workers, and killing or pausing them at exact points of a task."""

from __future__ import annotations

import asyncio
import math
from collections.abc import AsyncIterator, Awaitable, Callable, Collection, Iterator
from contextlib import asynccontextmanager, contextmanager, suppress
from pathlib import Path
from typing import Any

from autograder.base.catalog import SUITES
from autograder.suites.mapreduce import requirements as req
from autograder.suites.mapreduce.harness import call_log
from autograder.suites.mapreduce.harness.call_log import Call
from autograder.suites.mapreduce.harness.faults import AtFileOperation
from autograder.testkit import DIE, GO, Cluster, CrashDecision, Event, First, Member, Requirement

APPS = SUITES / "mapreduce" / "apps"
WORKER = "mapreduce/worker.py:Worker"
TASK_TIMEOUT = 10.0  # seconds (rule 5)
BEFORE_TIMEOUT = TASK_TIMEOUT - 1
LONG_TASK = 8.0  # seconds, which even a coordinator that counts whole seconds allows
HANDOVER = 5.0  # seconds for an idle worker to receive an available task (rule 4)
REASSIGN_LIMIT = TASK_TIMEOUT + HANDOVER  # seconds for a lost task to reach an idle worker promptly
# A coordinator that looks for overdue tasks every ten seconds needs that much longer (rule 5).
TAKEOVER_LIMIT = REASSIGN_LIMIT + TASK_TIMEOUT
GIVE_UP_LIMIT = 60.0  # seconds that a worker may wait for its coordinator (rule 7)
# The keywords of `add_worker` that select one call, and their selectors in `apps/witness.py`.
_NTH_CALLS = {
    "first_map": "map #1",
    "second_map": "map #2",
    "third_map": "map #3",
    "first_reduce": "reduce #1",
}


def make_app(name: str, **settings: Any) -> dict[str, Any]:
    """Return the `app` option for a test application, as in `make_app("pairs.py:Pairs")`."""
    return {"$load": f"{APPS / name}", **settings}


class Workers:
    """The workers of one job. Without an `app`, they run a word count that logs every call."""

    def __init__(self, cluster: Cluster, folder: Path, app: dict[str, Any] | None) -> None:
        self.cluster = cluster
        self.folder = folder
        self.app = app
        self.nonce = f"{cluster.random.getrandbits(32):08x}"
        self.is_numbered = False  # whether even the first coordinator's ID has a number
        self.is_mounted = False  # whether new workers see `folder` as a file system of its own
        self.is_unreliable = False  # whether the test keeps workers from reaching the coordinator
        self.has_long_tasks = False  # whether a task times out on every worker
        self.is_audited = False  # whether audits also run while the job does
        self.time_limit = GIVE_UP_LIMIT  # seconds for any wait that has no deadline of its own
        self.workers: list[Member] = []
        self.joined_at: dict[str, float] = {}  # in seconds, by worker ID
        self.coordinator: Member
        self._ids: set[str] = set()  # of the job's nodes, including one that is starting

    def use_logged_app(self, program: str, **settings: Any) -> None:
        """Make new workers run an application whose arguments are logged for diagnoses."""
        self.app = make_app("witness.py:Logged", nonce=self.nonce, program=program, **settings)

    async def add_worker(self, wild: float = 0.0, **naps: float) -> Member:
        """Start one more worker, whose word count sleeps for the seconds in `naps`.

        With `map=1`, every call of `map` takes a second, and with `third_map=1`, only this worker's
        third call does. `first_reduce=1` delays one key, and so the first reduce task that has a key.
        A selector such as "map book-0.txt" or "reduce whale" names one input or key.
        """
        naps = {_NTH_CALLS.get(selector, selector): seconds for selector, seconds in naps.items()}
        # Mounting replaces functions of `os` and `shutil`, which other hosts would not restore.
        can_mount = self.cluster.host.name in ("process", "inline")
        mounted = str(self.folder) if self.is_mounted and can_mount else ""
        app = self.app or make_app(
            "witness.py:Witness", nonce=self.nonce, naps=naps, wild=wild, mounted=mounted
        )
        # As in a real job, the directory is a path that is valid in every process.
        options: dict[str, Any] = {
            "coordinator": self.coordinator.id,
            "app": app,
            "folder": str(self.folder),
        }
        self._ids.add(id := self.next_worker_id())
        worker = await self.cluster.start(WORKER, id, **options)
        self.workers.append(worker)
        self.joined_at[id] = self.cluster.now
        return worker

    def next_worker_id(self) -> str:
        """Return the ID that `add_worker` will use."""
        return self._name("w", 1)

    def active_workers(self) -> list[Member]:
        """Return the workers that are running and not paused."""
        return [worker for worker in self.workers if worker.running and not worker.paused]

    def busy_workers(self) -> list[Member]:
        """Return the active workers that are in a call of `map` or `reduce`."""
        return [
            w for w in self.active_workers() if any(c.end == math.inf for c in self.calls_on(w))
        ]

    async def wait_until(self, condition: Callable[[], bool], within: float) -> bool:
        """Return whether a condition on calls and exits becomes true within the time limit."""
        with suppress(AssertionError):
            await self.cluster.until(condition, within)
        return condition()

    async def add_replacement(self, **naps: float) -> Member:
        """Start a worker in nine seconds, just before a crashed worker's task can be reassigned."""
        await asyncio.sleep(BEFORE_TIMEOUT)
        return await self.add_worker(**naps)

    def _name(self, prefix: str, first: int | None = None) -> str:
        """Return a node name that was never used, so that a replacement is not taken for a restart."""
        taken = self.cluster.members
        if first is None and prefix not in taken:
            return prefix
        n = first if first and prefix not in taken else 2
        while f"{prefix}{n}" in taken:
            n += 1
        return f"{prefix}{n}"

    async def replenish(self, workers: int, wild: float = 0.0) -> None:
        """Start workers until `workers` of them are running."""
        while sum(worker.running for worker in self.workers) < workers:
            await self.add_worker(wild)

    def runs(self, kind: str | None = None) -> list[Call]:
        """Return the `map` and `reduce` calls so far, ordered by start time."""
        matches = call_log.read_calls(self.workers, self.nonce)
        return [run for run in matches if kind in (None, run.kind)]

    def calls_on(self, worker: Member, kind: str | None = None) -> list[Call]:
        """Return one worker's calls so far."""
        return [c for c in call_log.read_calls([worker], self.nonce) if kind in (None, c.kind)]

    def has_faults(self) -> bool:
        """Return whether one of the job's nodes has been killed or paused."""
        events = self.cluster.trace.events
        return any(each.kind in ("crash", "pause") and each.node in self._ids for each in events)

    def progress_requirement(self, usual: Requirement | None = None) -> Requirement:
        """Return the requirement that a stall breaks: `usual`, or the one about the test's faults."""
        if usual:
            return usual
        if self.has_long_tasks:
            return req.FINISHES_LONG_TASKS
        if self.is_unreliable:
            return req.TOLERATES_NETWORK
        return req.RECOVERS if self.has_faults() else req.PROGRESSES

    def worker(self, id: str) -> Member:
        """Return the worker with this name."""
        return self.cluster.members[id]

    def idle(self) -> Member:
        """Return the worker with the fewest calls, which is idle if there are more workers than tasks."""
        return min(self.workers, key=lambda worker: len(self.calls_on(worker)))

    async def begun(self, kind: str, nth: int = 1) -> Call:
        """Wait for the nth call of `map` or `reduce` to begin, and return it."""
        what = f"a worker calls {kind}" if nth == 1 else f"the workers call {kind} {nth} times"
        await self._until(lambda: len(self.runs(kind)) >= nth, what)
        return self.runs(kind)[nth - 1]

    async def begun_on(self, worker: Member, usual: Requirement | None = None) -> Call:
        """Wait for a worker's first call, and return it. `usual` is for `progress_requirement`."""
        what = f"{worker.id} calls map or reduce"
        await self._until(lambda: bool(self.calls_on(worker)), what, worker.id, usual=usual)
        return self.calls_on(worker)[0]

    async def wait_for_call(
        self, worker: Member, kind: str | None, nth: int, within: float
    ) -> bool:
        """Return whether a worker begins its nth call of a kind within the time limit."""
        return await self.wait_until(lambda: len(self.calls_on(worker, kind)) >= nth, within)

    async def begun_again(self, run: Call, within: float) -> Call:
        """Wait until another worker repeats a call, and return the new call."""

        def later() -> list[Call]:
            return [r for r in self.runs(run.kind) if r.task == run.task and r.begin > run.begin]

        with self._expecting(req.REASSIGNS, run.node):
            await self.cluster.until(
                lambda: bool(later()),
                within,
                f"another worker takes over {run.task}, which {run.node} started at {run.begin:.1f} s",
            )
        return later()[0]

    async def kill(
        self, worker: Member, at: Collection[str], nth: int = 1, leave: CrashDecision = DIE
    ) -> None:
        """Kill a worker at its nth file operation from now, and wait until it is gone.

        Only the kinds of operation in `at` count. A worker that never performs one exits with the job.
        """
        self.cluster.on_file(AtFileOperation(worker, at, nth, leave))
        await self._ended(worker)

    async def kill_before_reporting(self, worker: Member, kind: str) -> None:
        """Kill a worker just before it sends its first message after a map or reduce.

        A step cannot be interrupted, so the worker finishes it, and the message is discarded.
        """
        point = First(1, lambda m: m.src == worker.id and self._has_done(worker, kind))
        what = f"{worker.id} is killed before it can send a message after its {kind}"
        with self.cluster.network.rule(point, what=what):
            await self._wait_or_exit(point.reached.wait(), worker)
        await self.cluster.crash(worker)

    async def kill_before_reply(self, worker: Member) -> None:
        """Kill a worker while the next message to it is in flight."""
        await self._wait_or_exit(self.message_to(worker), worker)
        await self.cluster.crash(worker)

    async def message_to(self, worker: Member, nth: int = 1) -> None:
        """Wait until the nth message to a worker from now on is in flight."""
        is_sent, remaining = asyncio.Event(), nth

        def count(event: Event) -> None:
            nonlocal remaining
            if event.kind == "send" and event.message and event.message.dest == worker.id:
                remaining -= 1
                if remaining == 0:
                    is_sent.set()

        self.cluster.trace.watchers.append(count)
        try:
            await is_sent.wait()
        finally:
            self.cluster.trace.watchers.remove(count)

    @asynccontextmanager
    async def cut_off(self, worker: Member) -> AsyncIterator[None]:
        """Isolate a worker inside the context, starting while the next message to it is in flight."""
        point = First(1, lambda message: message.dest == worker.id)
        with self.cluster.network.rule(point, what=f"the next message to {worker.id} is lost"):
            await self._wait_or_exit(point.reached.wait(), worker)
        with self.cluster.network.isolate(worker.id):
            yield

    async def pause_at(self, worker: Member, at: Collection[str]) -> None:
        """Pause a worker just before its next file operation among `at`."""
        point = AtFileOperation(worker, at, leave=GO)
        self.cluster.on_file(point)
        await self._wait_or_exit(point.reached.wait(), worker)
        await self.cluster.pause(worker)

    @asynccontextmanager
    async def stopped(self, worker: Member) -> AsyncIterator[None]:
        """Pause a worker inside the context."""
        await self.cluster.pause(worker)
        yield
        await self.cluster.resume(worker)

    async def _wait_or_exit(self, reached: Awaitable[object], worker: Member) -> None:
        """Wait until `reached` completes or the worker exits, whichever happens first."""
        moment = asyncio.ensure_future(reached)
        end = asyncio.ensure_future(self._ended(worker))
        try:
            await asyncio.wait([moment, end], return_when=asyncio.FIRST_COMPLETED)
            if end.done():
                end.result()
        finally:
            moment.cancel()
            end.cancel()

    async def _ended(self, worker: Member) -> None:
        what = f"{worker.id} reaches the point of a task where the test interrupts it, or exits"
        await self._until(lambda: not worker.running, what, worker.id)

    async def _until(
        self,
        condition: Callable[[], bool],
        what: str,
        *workers: str,
        usual: Requirement | None = None,
    ) -> None:
        with self._expecting(usual, *workers):
            await self.cluster.until(condition, self.time_limit, what)

    @contextmanager
    def _expecting(self, usual: Requirement | None, *workers: str) -> Iterator[None]:
        """Cite the `progress_requirement` at the moment when a wait in the block times out."""
        try:
            yield
        except AssertionError:
            requirement = self.progress_requirement(usual)
            with requirement.checking(involved=(self.coordinator.id, *workers)):
                raise

    def _has_done(self, worker: Member, kind: str) -> bool:
        return any(call.end < math.inf for call in self.calls_on(worker, kind))
