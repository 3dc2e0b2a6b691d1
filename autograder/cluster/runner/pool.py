"""The `RunnerPool`, which runs one test with many seeds on several cores.

A test is a closure that cannot be sent to another process, so the workers are forked anew for each
test. That takes milliseconds, whereas starting zygotes takes much longer. The pool therefore keeps a
`Runner` for each core, and lends it to that core's current worker.
"""

from __future__ import annotations

import io
import os
import signal
import sys
from collections.abc import Callable, Generator, Sequence
from contextlib import redirect_stdout, suppress
from multiprocessing.connection import Connection, Pipe, wait
from typing import NamedTuple, NoReturn

from autograder.base.verdict import Verdict
from autograder.cluster.hosts.machine import describe_signal
from autograder.cluster.runner.interrupts import interrupts_deferred
from autograder.cluster.runner.outcome import Outcome, disturbed
from autograder.cluster.runner.runs import Runner
from autograder.cluster.runner.settings import Settings
from autograder.cluster.runner.variants import Test
from labs.node.hosts.confinement import OUTSIDE_SIGNALS
from labs.node.hosts.zygote import die_with_parent

_POLL_INTERVAL = 0.25  # seconds
_NEEDS_PARENT = 75  # a worker's exit code if its run raised an exception or reached `breakpoint()`

Observer = Callable[[Outcome], None] | None


class Finished(NamedTuple):
    """A finished run: the position of its seed, its outcome and the text that it printed."""

    position: int
    outcome: Outcome
    output: str = ""


class RunnerPool:
    """A runner for each of at most `cores` cores (all, if None). It must be closed."""

    def __init__(self, settings: Settings, cores: int | None = None) -> None:
        self._runners = [Runner(settings, cpu) for cpu in _cpus(cores)]

    def run(
        self, test: Test, seeds: Sequence[int], observer: Observer = None
    ) -> Generator[Finished | None, None, None]:
        """Yield the runs as they finish, without their traces, and None at intervals in between.

        Closing the generator kills the runs in progress. It ends early if a run raises an exception or
        reaches `breakpoint()`; the caller must then execute the missing runs in its own process.
        """
        runners = self._runners[: len(seeds)]
        waiting = enumerate(seeds)
        workers: list[_Worker] = []
        try:
            for runner in runners:
                runner.observer = observer
                runner.start()  # all zygotes load in parallel
            for runner in runners:
                _add_worker(workers, runner, test).assign(next(waiting))
            while busy := {worker.link: worker for worker in workers if worker.job}:
                ready = wait(list(busy), _POLL_INTERVAL)
                if not ready:
                    yield None
                for worker in (worker for link, worker in busy.items() if link in ready):
                    if (finished := worker.receive()) is None:
                        return
                    if worker.exit_code is None:
                        worker.assign(next(waiting, None))
                    else:
                        workers.remove(worker)
                        _add_worker(workers, worker.runner, test).assign(next(waiting, None))
                    yield finished
        finally:
            with interrupts_deferred():
                for worker in workers:
                    worker.stop()

    def close(self) -> None:
        """Close the runners."""
        with interrupts_deferred():
            for runner in self._runners:
                runner.close()


class _Worker:
    """A forked process that runs a test with each seed that it receives."""

    def __init__(self, runner: Runner, test: Test, others: Sequence[_Worker]) -> None:
        self.runner = runner
        self.job: tuple[int, int] | None = None  # the position and seed of the run in progress
        self.exit_code: int | None = None
        self.link, theirs = Pipe()
        self._pid = os.fork()
        if self._pid == 0:
            _serve(theirs, runner, test, [worker.link for worker in (self, *others)])
        theirs.close()

    def assign(self, job: tuple[int, int] | None) -> None:
        self.job = job
        if job is not None:
            with suppress(ConnectionError):  # `receive` reports a dead worker
                self.link.send(job)

    def receive(self) -> Finished | None:
        """Return the result of the current run, or None if the parent process must execute it."""
        assert self.job is not None
        with suppress(EOFError, OSError):
            finished: Finished = self.link.recv()
            return finished
        position, seed = self.job
        if (code := self.stop()) == _NEEDS_PARENT:
            return None
        if -code in OUTSIDE_SIGNALS:
            cause = f"the process that ran this seed got {describe_signal(-code)}"
            return Finished(position, disturbed(seed, cause))
        cause = f"was killed by signal {-code}" if code < 0 else f"exited with code {code}"
        seen = f"internal error: the process that ran this seed {cause}"
        return Finished(position, Outcome(seed, Verdict.UNKNOWN, seen, 0, 0.0, 0.0))

    def stop(self) -> int:
        """Kill and reap the process unless that is already done, and return its exit code."""
        with interrupts_deferred():
            if self.exit_code is None:
                os.kill(self._pid, signal.SIGKILL)
                self.exit_code = os.waitstatus_to_exitcode(os.waitpid(self._pid, 0)[1])
                self.link.close()
                if self.job is not None:
                    self.runner.close()  # kills the nodes of the unfinished run
            return self.exit_code


def _add_worker(workers: list[_Worker], runner: Runner, test: Test) -> _Worker:
    """Fork a worker that borrows the runner, and append it to `workers`."""
    runner.start()
    runner.sandbox()  # reads the zygotes' first answer, which they send only once
    with interrupts_deferred():
        workers.append(_Worker(runner, test, workers))
    return workers[-1]


def _serve(link: Connection, runner: Runner, test: Test, unused: list[Connection]) -> NoReturn:
    """Run a worker until it is killed or its parent exits. SIGINT stays blocked."""
    try:
        die_with_parent()
        for connection in unused:
            connection.close()
        sys.breakpointhook = lambda *args, **kwargs: os._exit(_NEEDS_PARENT)
        while True:
            position, seed = link.recv()
            with redirect_stdout(io.StringIO()) as output:
                outcome = runner.run_once(test, seed)
            link.send(Finished(position, outcome.without_trace(), output.getvalue()))
    finally:
        os._exit(_NEEDS_PARENT)


def _cpus(cores: int | None) -> Sequence[int | None]:
    """Return the CPU to which each worker is pinned, or None for each if they are not pinned."""
    if not hasattr(os, "sched_getaffinity"):
        available = os.cpu_count() or 1
        return [None] * min(cores or available, available)
    cpus = sorted(os.sched_getaffinity(0))
    first = os.getpid() % len(cpus)  # so that two commands with `--cores` rarely share their cores
    return (cpus[first:] + cpus[:first])[:cores]
