"""The MapReduce coordinator, which the paper calls the master (Dean & Ghemawat 2004, section 3).

It schedules the tasks of one job. It never reads or writes the job's data.
"""

# BEGIN SOLUTION
import asyncio
from collections import OrderedDict
from collections.abc import Iterator
from dataclasses import dataclass
from enum import Enum

# END SOLUTION
from labs.node import Node, handler
from mapreduce.messages import (
    Assignment,
    Exit,
    GetTask,
    MapDone,
    MapTask,
    Noted,
    ReduceDone,
    ReduceTask,
    Wait,
)

TASK_TIMEOUT = 10.0  # seconds until an unfinished task may be reassigned, from step 4 on

# BEGIN SOLUTION: From step 2a on: what must the coordinator remember? See section 3.2.


class _State(Enum):
    """The state of a task (section 3.2)."""

    IDLE = "idle"
    IN_PROGRESS = "in progress"
    COMPLETED = "completed"


@dataclass
class _Task:
    """A task, its current worker, and the time of its latest assignment."""

    assignment: MapTask | ReduceTask
    state: _State = _State.IDLE
    worker: str = ""
    assigned_at: float = 0.0

    def is_assignable(self) -> bool:
        """Return whether the task is idle or its current worker has timed out."""
        if self.state is _State.IN_PROGRESS:
            return _now() >= self.assigned_at + TASK_TIMEOUT
        return self.state is _State.IDLE

    def is_assigned_to(self, worker: str) -> bool:
        """Return whether the task is in progress and `worker` received it last."""
        return self.state is _State.IN_PROGRESS and self.worker == worker

    def assign(self, worker: str) -> MapTask | ReduceTask:
        """Assign the task to `worker` and restart its timeout."""
        self.state, self.worker, self.assigned_at = _State.IN_PROGRESS, worker, _now()
        return self.assignment


class _Phase:
    """The map tasks or the reduce tasks of the job."""

    def __init__(self, tasks: list[_Task]) -> None:
        self.tasks = tasks
        # A plain dict would take longer and longer to find its first entry after many removals.
        self._unfinished = OrderedDict(enumerate(tasks))

    def candidates(self) -> Iterator[_Task]:
        """Yield the tasks in progress, and then the first idle task.

        Tasks start in order, so the remaining ones are idle too. Skipping them makes the cost of a
        request depend on the number of workers, and not on the size of the job.
        """
        for task in self._unfinished.values():
            yield task
            if task.state is _State.IDLE:
                return

    def complete(self, number: int) -> None:
        """Mark a task as completed, unless an earlier report has already done so."""
        task = self.tasks[number]
        if task.state is not _State.COMPLETED:
            task.state = _State.COMPLETED
            del self._unfinished[number]

    def is_over(self) -> bool:
        """Return whether every task has completed."""
        return not self._unfinished


def _now() -> float:
    return asyncio.get_running_loop().time()


# END SOLUTION


class Coordinator(Node):
    """A scheduler that assigns the tasks of one job to workers.

    From step 2b on, no reduce task is assigned until every map task has completed. From step 4 on,
    a task that is unfinished after ten seconds is reassigned.

    Args:
        files: The input files, one per map task.
        n_reduce: The number of reduce tasks, at least 1.
    """

    def __init__(self, files: list[str], n_reduce: int) -> None:
        # BEGIN SOLUTION
        self._maps = _Phase([_Task(MapTask(x, file, n_reduce)) for x, file in enumerate(files)])
        self._reduces = _Phase([_Task(ReduceTask(y, len(files))) for y in range(n_reduce)])
        self._last_seen: dict[str, float] = {}  # for workers that have not been sent Exit
        self._job_is_over = asyncio.Event()
        # END SOLUTION

    async def main(self) -> None:
        """Keep running while the job is unfinished. From step 5 on, return soon after its end."""
        # BEGIN SOLUTION
        await self._job_is_over.wait()
        while self._has_live_workers():  # noqa: ASYNC110 - waits for a timeout, not an event
            await asyncio.sleep(0.1)
        # END SOLUTION

    @handler
    async def get_task(self, request: GetTask) -> Assignment:
        """Reply with a task for the worker or, in later steps, with `Wait` or `Exit`."""
        # BEGIN SOLUTION
        if self._job_is_over.is_set():
            self._last_seen.pop(request.worker, None)
            return Exit()
        self._last_seen[request.worker] = _now()
        task = self._task_for(request.worker)
        return task.assign(request.worker) if task else Wait()
        # END SOLUTION

    @handler
    async def map_done(self, request: MapDone) -> Noted:
        """Handle a worker's report that it has completed a map task."""
        # BEGIN SOLUTION: From step 4 on, a report can arrive after its task was reassigned.
        # A worker reports only after committing its files, and every execution produces the same
        # files, so a late or duplicated report is still true (section 3.3).
        self._record_contact(request.worker)
        self._maps.complete(request.number)
        return Noted()
        # END SOLUTION

    @handler
    async def reduce_done(self, request: ReduceDone) -> Noted:
        """Handle the report of a reduce task. The job is complete when all reduce tasks are."""
        # BEGIN SOLUTION: You need this from step 2b on.
        self._record_contact(request.worker)
        self._reduces.complete(request.number)
        if self._reduces.is_over():
            self._job_is_over.set()
        return Noted()
        # END SOLUTION

    # BEGIN SOLUTION
    def _task_for(self, worker: str) -> _Task | None:
        """Choose a task for `worker`, or return None if all remaining tasks are in progress."""
        phase = self._reduces if self._maps.is_over() else self._maps
        # A worker executes one task at a time. If it already has one, either our reply was lost
        # or this request is a duplicate. A second task would sit unexecuted until it timed out.
        mine = (task for task in phase.candidates() if task.is_assigned_to(worker))
        free = (task for task in phase.candidates() if task.is_assignable())
        return next(mine, None) or next(free, None)

    def _record_contact(self, worker: str) -> None:
        """Record that `worker` is alive, ignoring duplicate reports that arrive after its Exit."""
        if worker in self._last_seen:
            self._last_seen[worker] = _now()

    def _has_live_workers(self) -> bool:
        """Return whether a recently seen worker still needs to be sent Exit.

        A worker that has been silent for `TASK_TIMEOUT` has crashed or is slow. A slow worker
        eventually gives up on its own, as does a worker whose Exit was lost. No protocol can
        guarantee that its last message arrives.
        """
        return any(_now() < seen + TASK_TIMEOUT for seen in self._last_seen.values())

    # END SOLUTION
