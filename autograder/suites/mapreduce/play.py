"""The game of the `mapreduce` lab."""

from __future__ import annotations

import asyncio
import math
from collections import Counter
from collections.abc import Iterator

from autograder.play import game
from autograder.play.picture import Button, Chip, Row, color, latest
from autograder.suites.mapreduce.call_log import Call
from autograder.suites.mapreduce.job import Job
from autograder.suites.mapreduce.output import read_output
from autograder.testing import Member

_FILES = {"a.txt": "red fox red hen", "b.txt": "old fox old owl", "c.txt": "red owl big fox"}
_REDUCES = 2
_MAX_WORKERS = 3  # that run at the same time
_MAP_TIME, _REDUCE_TIME = 2.0, 0.5  # seconds for an input, and for a key
_CHECK_INTERVAL = 0.25  # seconds


class Game(game.Game):
    """Your coordinator and your workers `w1` and `w2`, which count the words of three files."""

    MOVES = "add_worker", "pause", "resume", "kill"
    EXAMPLE = ("wait", 1), ("kill", "w1"), ("wait", 2)
    LEGEND = f"A task gets ✓ once its files exist. Each map takes {_MAP_TIME:g} s."
    FRAME = 0.25, 0.25

    async def _set_up(self) -> None:
        self._job = Job(self.cluster, _FILES, _REDUCES, lenient=True)
        self._job.may_stall = True
        self._shown: list[Member] = []
        self._counts: list[Chip] = []
        await self._job.start(0)
        await self.add_worker()
        await self.add_worker()
        self._spawn(self._keep_checking())

    async def add_worker(self) -> None:
        """Start another worker, unless three are running."""
        if not self._has_room():
            return
        worker = await self._job.add_worker(map=_MAP_TIME, reduce=_REDUCE_TIME)
        if len(self._shown) < _MAX_WORKERS:
            self._shown.append(worker)
        else:
            self._shown[[each.running for each in self._shown].index(False)] = worker
        await self._react()

    async def pause(self, worker: str) -> None:
        """Pause a worker."""
        if member := self.cluster.members.get(worker):
            await self.cluster.pause(member)

    async def resume(self, worker: str) -> None:
        """Resume a paused worker."""
        if member := self.cluster.members.get(worker):
            await self.cluster.resume(member)
        await self._react()

    async def kill(self, worker: str) -> None:
        """Kill a worker."""
        await self.cluster.crash(self.cluster.members.get(worker))

    def _has_room(self) -> bool:
        return sum(each.running for each in self._shown) < _MAX_WORKERS

    async def _keep_checking(self) -> None:
        """Check the output whenever no worker is still writing it."""
        job, was_quiet = self._job, False
        while True:
            await asyncio.sleep(_CHECK_INTERVAL)
            is_quiet = not (job.missing() or job.busy_workers())
            if (was_quiet and is_quiet) or not job.coordinator.running:
                # As in the suite, files need to be atomic only once there are faults.
                if self.cluster.trace.count("crash") or self.cluster.trace.count("pause"):
                    job.invariants.check_files()
                job.check()
                lines = (line for path in job.folder.glob("mr-out-?") for line in read_output(path))
                self._counts = sorted(Chip(f"{each.key} {each.value}", "good") for each in lines)
            was_quiet = is_quiet

    def _files(self) -> list[str]:
        return sorted(path.name for path in self._job.folder.iterdir() if path.name not in _FILES)

    def _current_call(self, worker: Member) -> Call | None:
        return next((each for each in self._job.calls_on(worker) if each.end == math.inf), None)

    def rows(self) -> Iterator[Row]:
        job, files = self._job, self._files()
        tasks = {f"map {name}": (f"mr-{n}-", 1) for n, name in enumerate(_FILES)}
        tasks |= {f"reduce {n}": (f"mr-out-{n}", 2) for n in range(_REDUCES)}
        chips = [
            Chip(
                task,
                f"{color(phase)} {'done' if any(f.startswith(start) for f in files) else 'open'}",
            )
            for task, (start, phase) in tasks.items()
        ]
        is_up = job.coordinator.running
        add = Button("Add worker", "add_worker", is_up and self._has_room(), takes_id=False)
        status = "coordinator" if is_up else "coordinator, exited"
        yield Row("coord", status, chips, [add], address=job.coordinator.id)
        yield from map(self._worker_row, self._shown)
        looks = [
            color(1 + name.startswith("mr-out-")) if name.startswith("mr-") else "open"
            for name in files
        ]
        yield Row("", "files", latest([*map(Chip, files, looks)], 12))
        if self._counts:
            yield Row("", "word counts", self._counts)

    def _worker_row(self, worker: Member) -> Row:
        call = self._current_call(worker)
        phase = color(1 if call.kind == "map" else 2) if call else ""
        status, look, pause = (
            "working" if call else "idle",
            phase,
            Button("Pause", "pause", worker.running),
        )
        if not worker.running:
            status, look = ("killed", "down") if worker.id in self._killed() else ("exited", "")
        elif worker.paused:
            status, look, pause = "paused", "isolated", Button("Resume", "resume")
        chips = [Chip(f"{call.kind} {call.name}", f"{phase} open")] if call else []
        return Row(worker.id, status, chips, [pause, Button("Kill", "kill", worker.running)], look)

    def _killed(self) -> set[str]:
        return {event.node for event in self.cluster.trace.events if event.kind == "crash"}

    def goals(self) -> dict[str, bool]:
        calls, killed = self._job.runs(), self._killed()
        ended = Counter(each.task for each in calls if each.end < math.inf)
        is_redone = any(c.node in killed and c.end == math.inf and ended[c.task] for c in calls)
        return {
            "run the job until the word counts appear.": bool(self._counts),
            "kill a busy worker. When does another one repeat its task?": is_redone,
            "pause a busy worker for 15 s and resume it, so that a task ends twice.": len(ended)
            < ended.total(),
        }
