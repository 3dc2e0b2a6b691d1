"""Random walks, in each of which a generated job meets a generated sequence of faults."""

from __future__ import annotations

import asyncio
from random import Random

from autograder.suites.mapreduce.faults import WRITING, AtFileOperation
from autograder.suites.mapreduce.inputs import WORDS
from autograder.suites.mapreduce.job import Job
from autograder.suites.mapreduce.recovery import (
    PER_TASK,
    duplicate,
    join,
    kill,
    old_requests,
    recover,
    shut_down,
    start_job,
)
from autograder.suites.mapreduce.schedule import check_schedule
from autograder.suites.support.walks import Walk, action
from autograder.testing import First, Member, tear

_KEYS = 4
_MAX_WORKERS = 3  # at a time


class _JobWalk(Walk):
    """A job whose workers differ in speed, join at any time and are killed during their tasks."""

    job: Job
    speeds: tuple[float, ...]  # the possible seconds per call
    requires_exits = True

    async def start(self, random: Random) -> None:
        words, n_map = random.sample(WORDS, _KEYS), random.randint(1, 4)
        texts = (" ".join(random.choices(words, k=8)) for _ in range(n_map))
        files = {f"book-{n}.txt": text for n, text in enumerate(texts)}
        self.job = await start_job(self.cluster, files, random.randint(1, 4))
        await self.add_worker(random)

    @action(2, always=True)
    async def add_worker(self, random: Random) -> None:
        """Start a worker, and give it a moment to begin a task."""
        active = self.job.active_workers()
        if self.job.missing() and len(active) < _MAX_WORKERS and self.job.busy_workers() == active:
            per_map, per_key = random.choices(self.speeds, k=2)
            note = f"; its map takes {per_map:g} s, and its reduce {per_key:g} s per key"
            await join(self.job, note, map=per_map, reduce=per_key)
            await asyncio.sleep(0.1)

    @action(3, always=True)
    async def proceed(self, random: Random) -> None:
        """Wait until another call has begun."""
        job, calls = self.job, len(self.job.runs())
        if job.missing() and job.active_workers():
            self.log("the job runs until the next call of map or reduce")
            await job.wait_until(lambda: len(job.runs()) > calls, max(PER_TASK, *self.speeds))
            await asyncio.sleep(random.choice((0.01, 0.01, 2)))

    @action(always=True)
    async def kill_busy_worker(self, random: Random) -> None:
        """Kill a worker during a call. If it was the last one, leave the coordinator alone for a while."""
        if self.job.missing() and (busy := self.job.busy_workers()):
            await self._kill(random.choice(busy), random)

    async def _kill(self, worker: Member, random: Random) -> None:
        await kill(self.job, worker)
        if not self.job.active_workers():
            seconds = random.choice((8, 11, 130))
            self.log(f"no worker runs for {seconds} s")
            await asyncio.sleep(seconds)
            await self.add_worker(random)

    async def verify(self) -> None:
        job = self.job
        work = (len(job.inputs) + _KEYS) * max(self.speeds)  # if one slow worker does everything
        self.log(f"from {self.cluster.now:.1f} s on, the job runs without new faults")
        await recover(job, 60 + work + PER_TASK * (len(job.inputs) + job.n_reduce))
        if self.requires_exits:
            await shut_down(job, busy=work)
        else:
            await job.wait_until(lambda: not self.job.busy_workers(), work)
        await job.close()


class ScheduleWalk(_JobWalk):
    """A walk on a healthy network, in which the timing of every task is checked."""

    speeds = (0.5, 3, 8, 11, 17, 24)

    async def verify(self) -> None:
        await super().verify()
        check_schedule(self.job)


class ShutdownWalk(_JobWalk):
    """A walk with crashes, pauses and network faults, after which every node must exit."""

    speeds = (0.3, 0.3, 1, 3, 12)

    def _choose_worker(self, random: Random) -> Member | None:
        workers = self.job.active_workers()
        return random.choice(workers) if workers and self.job.missing() else None

    @action(0.5)
    async def kill_any_worker(self, random: Random) -> None:
        """Kill a worker, which may be idle or about to report."""
        if worker := self._choose_worker(random):
            await self._kill(worker, random)

    @action(1.5)
    async def pause_or_resume(self, random: Random) -> None:
        """Resume the paused worker, or else pause one."""
        if paused := [w for w in self.job.workers if w.running and w.paused]:
            self.log(f"{paused[0].id} resumes at {self.cluster.now:.1f} s")
            await self.cluster.resume(paused[0])
        elif worker := self._choose_worker(random):
            self.log(f"{worker.id} is paused at {self.cluster.now:.1f} s")
            await self.cluster.pause(worker)
            await asyncio.sleep(0 if self.job.active_workers() else 10)
            await self.add_worker(random)

    @action()
    async def pause_coordinator(self, random: Random) -> None:
        """Pause the coordinator, so that many requests and timeouts reach it at once."""
        if self.job.missing():
            seconds = random.choice((1, 11))
            self.log(f"{self.job.coordinator.id} is paused for {seconds} s")
            async with self.job.stopped(self.job.coordinator):
                await asyncio.sleep(seconds)

    @action()
    async def cut_link(self, random: Random) -> None:
        """Drop the messages to or from one worker for a while."""
        if worker := self._choose_worker(random):
            src, dest = random.sample((worker.id, self.job.coordinator.id), 2)
            seconds = random.choice((2, 13))
            self.log(f"the messages from {src} to {dest} are lost for {seconds} s")
            cut = self.cluster.network.cut([src], [dest])
            asyncio.get_running_loop().call_later(seconds, cut.remove)

    @action()
    async def delay_messages(self, random: Random) -> None:
        """Delay a worker's next messages, so that later ones overtake them."""
        if worker := self._choose_worker(random):
            seconds, src = random.choice((1, 5, 12)), worker.id
            self.log(what := f"the next 2 messages from {src} are {seconds} s late")
            self.cluster.network.rule(First(2, lambda m: m.src == src, (seconds,)), what=what)

    @action(2)
    async def duplicate_old_messages(self, random: Random) -> None:
        """Deliver some of the job's messages again, however old they are."""
        if self.job.missing():
            requests = old_requests(self.job)
            await duplicate(self.job, random.sample(requests, min(4, len(requests))))


class FaultWalk(ShutdownWalk):
    """A walk with every fault that the handout allows, which leaves late exits to other tests."""

    requires_exits = False

    @action()
    async def tear_file(self, random: Random) -> None:
        """Arrange for a worker to be killed in the middle of a write."""
        if worker := self._choose_worker(random):
            nth, size = random.randint(1, 3), random.randint(1, 5)
            self.log(f"{worker.id} will be killed at byte {size} of file {nth}, counting from now")
            self.cluster.on_file(AtFileOperation(worker, WRITING, nth, tear(size)))
