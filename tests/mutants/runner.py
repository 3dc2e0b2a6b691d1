"""Runs suite tests on solutions and mutants, for the mutant tests and the soak."""

from __future__ import annotations

import gc
import os
import signal
import sys
from collections.abc import Callable, Iterator
from contextlib import suppress
from pathlib import Path
from types import FrameType

from autograder.base.catalog import GIVEN
from autograder.base.verdict import Verdict
from autograder.cluster.errors import Unsupported
from autograder.cluster.network_profile import NetworkProfile
from autograder.cluster.runner.outcome import Outcome
from autograder.cluster.runner.runs import Runner, seeds_for
from autograder.cluster.runner.settings import Settings
from autograder.cluster.runner.variants import Test
from autograder.suites.support.marks import needs_crash_points, needs_processes
from autograder.testing import suite_of
from tests.mutants.diagnosis import misdiagnosis
from tests.mutants.mutants import SOLUTIONS, Mutant

INLINE_TIME_LIMIT = 60.0  # seconds; above the longest finite run, which would otherwise run twice


class _TimeLimitExceeded(KeyboardInterrupt):
    """Interrupts an inline run. It is a `KeyboardInterrupt` because asyncio does not catch those."""


class HybridRunner:
    """Runs tests on processes or, more cheaply, inline. Solutions must be inside `around`."""

    def __init__(self, around: Path, processor: int | None) -> None:
        self._processes, self._inline = (
            Runner(Settings(SOLUTIONS, GIVEN, host, around=around), processor)
            for host in ("process", "inline")
        )

    def run(self, test: Test, seed: int, root: Path, *, inline: bool) -> Outcome:
        """Run a test once. With `inline`, fall back to processes if the inline host cannot decide."""
        if inline and needs_processes.mark not in getattr(test, "pytestmark", ()):
            with suppress(Unsupported):
                outcome = run_with_time_limit(lambda: self._inline.run_once(test, seed, root))
                if outcome is not None:
                    return outcome
        return self._processes.run_once(test, seed, root)

    def survivals(self, mutant: Mutant, root: Path, number: int = 1) -> Iterator[str]:
        """Run each test that must catch a mutant on `number` seeds, and describe each miss."""
        profiles = len(NetworkProfile)
        for name in mutant.recipe.caught_by:
            for seed in seeds_for(name, None, number * profiles)[::profiles]:  # the usual network
                if reason := self.survival(mutant, root, name, seed, inline=True):
                    yield f"{name} with seed {seed} {reason}"

    def survival(self, mutant: Mutant, root: Path, name: str, seed: int, *, inline: bool) -> str:
        """Return how a mutant survived one run of the test `name`, or "" if it was caught.

        A mutant that survives inline is run again on processes, because a few mistakes show only
        there, such as a salted `hash()` or a file outside the sandbox. That is not so for
        MapReduce, whose nodes share files, so the inline host itself must catch its mutants. The hosts
        crash a worker in different ways, so both must catch a mutant in such a test.
        """
        test = suite_of(mutant.lab, optional=True)[name]
        inline = inline and not mutant.recipe.processes
        if inline and mutant.lab == "mapreduce":
            has_crashes = needs_crash_points.mark in getattr(test, "pytestmark", ())
            reason = _survival_reason(mutant, self.run(test, seed, root, inline=True))
            if reason or not has_crashes:
                return reason
        elif inline:
            outcome = self.run(test, seed, root, inline=True)
            if outcome.verdict is Verdict.FAIL:
                return _survival_reason(mutant, outcome)
        return _survival_reason(mutant, self.run(test, seed, root, inline=False))

    def close(self) -> None:
        """Stop the zygotes."""
        self._processes.close()
        self._inline.close()


def run_with_time_limit(run: Callable[[], Outcome]) -> Outcome | None:
    """Return the result of `run`, or None if it was interrupted, even if it caught the interrupt.

    An interrupted run leaves unstarted coroutines and unfinished finalizers behind. Python warns about
    them during garbage collection, so they are collected here with those warnings suppressed.
    """
    interrupted = False

    def interrupt(number: int, frame: FrameType | None) -> None:
        nonlocal interrupted
        interrupted = True
        sys.unraisablehook = lambda _: None
        raise _TimeLimitExceeded

    previous_hook, previous_handler = sys.unraisablehook, signal.signal(signal.SIGALRM, interrupt)
    signal.setitimer(signal.ITIMER_REAL, INLINE_TIME_LIMIT, 1)
    directory = Path.cwd()
    try:
        outcome = run()
    except BaseException:
        if not interrupted:
            raise
    finally:
        signal.setitimer(signal.ITIMER_REAL, 0)
        signal.signal(signal.SIGALRM, previous_handler)
        if interrupted:
            os.chdir(directory)  # the run may not have left its temporary directory
            gc.collect()
        sys.unraisablehook = previous_hook
    return None if interrupted else outcome


def _survival_reason(mutant: Mutant, outcome: Outcome) -> str:
    """Return why a run does not count as catching its mutant, or "" if it does."""
    if outcome.verdict is Verdict.PASS:
        return "passed"
    if outcome.verdict is Verdict.UNKNOWN:
        return f"undecided: {outcome.seen}"
    problem = misdiagnosis(mutant, outcome)
    return problem and f"{problem}: {outcome.seen}"
