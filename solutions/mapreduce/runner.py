"""A runner for real jobs, with the nodes as asyncio tasks, threads or processes.

    run(WordCount(), ["a.txt", "b.txt"], "out", n_reduce=4, workers=2, host="process")

All three hosts run the same node classes as the tests.
"""

import math
import os
import time
from collections.abc import Callable, Sequence
from pathlib import Path

from labs.node import Node
from labs.node.hosts.launchers import Launcher, Outcome, Tasks, Threads
from mapreduce.app import App
from mapreduce.coordinator import Coordinator
from mapreduce.runner_checks import Unusable, WithoutBom, claim
from mapreduce.worker import Worker

HOSTS = ("inline", "thread", "process")
COORDINATOR = "coordinator"  # the coordinator's node ID
LOOK = 0.1  # seconds between progress checks
FILES_PER_LOOK = 5_000  # files that a progress check lists, on average
PARTING = 3.0  # seconds that workers have to exit after the coordinator exits
EARLY = 10.0  # seconds that the coordinator has to exit after the last worker exits

Progress = Callable[[int, int, str], None]  # (completed tasks, total tasks, "map" or "reduce")


class JobFailed(Exception):
    """The job started but cannot finish. The message is suitable for showing to the user."""


def run(
    app: App,
    files: Sequence[str],
    folder: str | Path,
    n_reduce: int = 10,
    workers: int = 2,
    host: str | Launcher = "process",
    progress: Progress | None = None,
    *,
    coordinator: type[Node] = Coordinator,
    worker: type[Node] = Worker,
    replacements: int | None = None,
) -> None:
    """Run a job that writes `mr-out-0`, `mr-out-1`, ... to `folder`.

    `files` are UTF-8 text files, as absolute paths or paths relative to `folder`. Killed workers are
    replaced, up to `replacements` times in total. A worker that fails with an error fails the job. No
    node is left running, however the job ends.

    Raises:
        Unusable: The job cannot start.
        JobFailed: The job started but cannot finish.
    """
    directory = Path(folder).absolute()
    with claim(files, directory, n_reduce, workers):
        crew = make_crew(host) if isinstance(host, str) else host
        try:
            options = {"files": list(files), "n_reduce": n_reduce}
            crew.start(coordinator, COORDINATOR, options, listens=True)
            shared = {"coordinator": COORDINATOR, "app": WithoutBom(app), "folder": str(directory)}
            job = Job(crew, lambda id: crew.start(worker, id, shared))
            job.replacements = 2 * workers + 3 if replacements is None else replacements
            job.supervise(workers, Outputs(directory, len(files), n_reduce, progress))
        finally:
            crew.close()


def make_crew(host: str) -> Launcher:
    """Return the launcher for the named host."""
    if host == "inline":
        return Tasks()
    if host == "thread":
        return Threads()
    if host == "process":
        from labs.node.hosts.standalone_processes import Processes

        return Processes()
    raise Unusable(f"there is no host {host!r}: choose one of {', '.join(HOSTS)}")


class Outputs:
    """A job's progress, inferred from the files in its directory."""

    def __init__(self, folder: Path, n_map: int, n_reduce: int, progress: Progress | None) -> None:
        self._folder = folder
        self._n_map = n_map
        self._n_reduce = n_reduce
        self._progress = progress
        self._listed = 0  # the number of files in the last listing
        self._looks = 0  # the number of calls of `look` since then

    def missing(self) -> list[str]:
        """Return the names of the output files that do not exist yet."""
        names = (f"mr-out-{y}" for y in range(self._n_reduce))
        return [name for name in names if not (self._folder / name).exists()]

    def look(self) -> None:
        """Call `show`, but less often as the directory grows, so that listing it stays cheap."""
        self._looks += 1
        if self._looks * FILES_PER_LOOK >= self._listed:
            self.show()

    def show(self) -> None:
        """Report the current phase and its completed tasks to the `progress` callback."""
        if self._progress is None:
            return
        parts = [name.split("-") for name in os.listdir(self._folder) if name.startswith("mr-")]
        self._listed, self._looks = len(parts), 0
        reduces = sum(part[1] == "out" for part in parts)
        maps = len({part[1] for part in parts}) - bool(reduces)
        if reduces or maps == self._n_map:
            self._progress(reduces, self._n_reduce, "reduce")
        else:
            self._progress(maps, self._n_map, "map")


class Job:
    """A supervisor that tracks a job's running nodes and detects when the job cannot finish."""

    def __init__(self, crew: Launcher, start_worker: Callable[[str], None]) -> None:
        self.replacements = 0  # how many more killed workers may be replaced
        self._crew = crew
        self._start_worker = start_worker
        self._started = 0
        self._workers: set[str] = set()  # IDs of the running workers
        self._coordinator_runs = True
        self._deadline = math.inf  # when to stop waiting for the remaining nodes

    def supervise(self, workers: int, outputs: Outputs) -> None:
        """Start the workers and wait for the job to finish, or raise `JobFailed` if it cannot."""
        outputs.show()
        for _ in range(workers):
            self._add_worker()
        while not self._is_over(outputs):
            outputs.look()
            if outcome := self._crew.wait(LOOK):
                self._handle_exit(outcome)
        outputs.show()
        if missing := outputs.missing():
            who = "all workers" if self._coordinator_runs else "the coordinator"
            raise JobFailed(f"{who} exited before {missing[0]} was written")

    def _is_over(self, outputs: Outputs) -> bool:
        """Return whether all nodes have exited or there is no reason to wait for the rest."""
        if time.monotonic() > self._deadline or not (self._workers or self._coordinator_runs):
            return True
        # The coordinator may still be waiting for lost workers, but we know that none are left.
        return not self._workers and not outputs.missing()

    def _add_worker(self) -> None:
        self._started += 1
        name = f"worker-{self._started}"
        self._start_worker(name)
        self._workers.add(name)

    def _handle_exit(self, outcome: Outcome) -> None:
        if outcome.id == COORDINATOR:
            if outcome.problem or outcome.killed:
                raise JobFailed(f"the coordinator failed: {outcome.problem or 'it was killed'}")
            self._coordinator_runs = False
            self._deadline = time.monotonic() + PARTING
        else:
            self._workers.discard(outcome.id)
            if self._coordinator_runs:
                self._handle_worker_exit(outcome)

    def _handle_worker_exit(self, outcome: Outcome) -> None:
        if outcome.problem is not None:
            raise JobFailed(f"{outcome.id} failed: {outcome.problem}")
        if outcome.killed:
            if self.replacements == 0:
                raise JobFailed(f"{outcome.id} was killed, and no replacements are left")
            self.replacements -= 1
            self._add_worker()
        if not self._workers:
            self._deadline = time.monotonic() + EARLY
