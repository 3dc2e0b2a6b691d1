"""The throughput of two tests that run in parallel on separate cores, relative to one test."""

from __future__ import annotations

import subprocess
import sys
import time
from statistics import median

from autograder.base.catalog import REPOSITORY
from tests.bench.harness import Harness, cores, ping_pong
from tests.bench.results import Row, at_least, interleave, ratio


def measure(quick: bool) -> list[Row]:
    """Compare calls per second, timed until the last test ends. Return no rows without two cores."""
    if len(cores()) < 2:
        return []
    rounds, calls = (3, 2_000) if quick else (9, 5_000)
    one, two = (Worker(core, calls) for core in cores()[:2])
    try:
        alone, together, other = interleave(
            rounds,
            lambda: rate(calls, one),
            lambda: rate(calls, one, two),
            lambda: rate(calls, two),
        )
    finally:
        one.close()
        two.close()
    either = [(a + b) / 2 for a, b in zip(alone, other, strict=True)]
    note = f"{median(together):,.0f} calls/s, alone {median(either):,.0f}"
    return [
        Row(
            "throughput, two parallel tests / one",
            ratio(together, either),
            "times",
            at_least(1.8),
            note,
        )
    ]


class Worker:
    """A subprocess that runs a ping-pong test of `calls` calls on request."""

    def __init__(self, core: int, calls: int) -> None:
        self._process = subprocess.Popen(
            [sys.executable, "-m", __spec__.name, str(core), str(calls)],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            cwd=REPOSITORY,
        )
        self.wait()

    def go(self) -> None:
        """Start one run."""
        assert self._process.stdin is not None
        self._process.stdin.write(b"\n")
        self._process.stdin.flush()

    def wait(self) -> None:
        """Wait until the current run ends."""
        assert self._process.stdout is not None
        if not self._process.stdout.readline():
            raise RuntimeError("A benchmark worker exited unexpectedly.")

    def close(self) -> None:
        """Close the process's input and wait for it to exit."""
        self._process.communicate()


def rate(calls: int, *workers: Worker) -> float:
    """Run the workers in parallel and return their combined calls per second."""
    began = time.perf_counter()
    for worker in workers:
        worker.go()
    for worker in workers:
        worker.wait()
    return calls * len(workers) / (time.perf_counter() - began)


def main(core: int, calls: int) -> None:
    """Run the test once per input line, and print a line after the warm-up and after each run."""
    with Harness(core) as harness:
        harness.run(ping_pong(100))
        print(flush=True)
        for _ in sys.stdin:
            harness.run(ping_pong(calls))
            print(flush=True)


if __name__ == "__main__":
    main(int(sys.argv[1]), int(sys.argv[2]))
