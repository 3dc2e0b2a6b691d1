"""The individual runs that a soak draws from, and the code that executes one."""

from __future__ import annotations

import io
import itertools
import os
import random
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Collection, Iterator
from contextlib import closing, contextmanager, nullcontext, redirect_stdout
from pathlib import Path
from textwrap import indent
from typing import NamedTuple

from autograder.base.catalog import LABS
from autograder.base.verdict import Verdict
from autograder.cluster.network_profile import NetworkProfile, seed_for_run
from autograder.testing import suite_of
from tests.checkers.agreement import DECIDED, compare
from tests.mutants.mutants import HERE as MUTANTS
from tests.mutants.mutants import SOLUTIONS, all_mutants, apply, read
from tests.mutants.runner import HybridRunner
from tests.suites.alternatives import DESIGNS, TRIALS
from tests.suites.stacks import STACKED_LABS, build, stack_tests, stacks_of

REGRESSIONS = Path(__file__).with_name("regressions.txt")
# A program that keeps a core busy until its parent, whose pid is its argument, exits.
BURNER = "import os, sys\nwhile os.getppid() == int(sys.argv[1]): pass"
INLINE, PROCESS, BUSY = "inline", "process", "busy"  # hosts; BUSY is processes on a loaded core

_REFERENCE_WEIGHT = 4  # inline runs of the reference, for each run of any other trial
_STACKS = 10  # of the hundreds of mixed stacks, drawn anew for each test and soak
_HISTORIES = 2_000  # in one trial of a checker


class Trial(NamedTuple):
    """One test of one program. Its fields and a seed make a line of `regressions.txt`.

    Attributes:
        program: "solutions", "design/NAME", "stack/NAME", "mutant/NAME" or "checkers".
        lab: The lab's name, or "-" for the checkers.
        test: The test's name, or the kind of history for the checkers.
        host: `INLINE`, `PROCESS` or `BUSY`.
    """

    program: str
    lab: str
    test: str
    host: str

    def __str__(self) -> str:
        return " ".join(self)


def all_trials(labs: Collection[str] = ()) -> list[Trial]:
    """Return the trials of some labs, or of all labs and the checkers if none is named."""
    trials = [
        Trial("solutions", lab, test, host)
        for lab in LABS
        for test in suite_of(lab, optional=True)
        for host in (BUSY, *[INLINE] * _REFERENCE_WEIGHT)
    ]
    trials += [
        Trial(f"design/{root.name}", lab.name, test.__name__, INLINE)
        for root, lab, test in TRIALS.values()
    ]
    trials += [
        Trial(f"stack/{stack}", lab, test, INLINE)
        for lab in STACKED_LABS
        for test in stack_tests(lab)
        for stack in random.sample(stacks_of(lab), _STACKS)
    ]
    trials += [
        Trial(f"mutant/{mutant.name}", mutant.lab, test, host)
        for mutant in all_mutants()
        for test in mutant.recipe.caught_by
        for host in (INLINE, PROCESS)
    ]
    trials += [Trial("checkers", "-", kind, INLINE) for kind in DECIDED]
    return [trial for trial in trials if not labs or trial.lab in labs]


def parse_regression(line: str) -> tuple[Trial, int]:
    """Return the trial and the seed in a line of `regressions.txt`."""
    program, lab, test, host, seed = line.split()
    return Trial(program, lab, test, host), int(seed)


class TrialRunner:
    """Runs trials on copies of their programs in `directory`, which the sandbox can read."""

    def __init__(self, directory: Path, core: int | None = None) -> None:
        self._root = directory / "root"
        self._core = core
        self._runner = HybridRunner(directory, core)

    def run(self, trial: Trial, seed: int) -> str:
        """Run a trial and return the reason that it failed, or "" if it passed."""
        kind, _, name = trial.program.partition("/")
        if kind == "checkers":
            return "\n".join(map(str, compare(trial.test, _HISTORIES, seed).disagreements))
        inline = trial.host == INLINE
        shutil.rmtree(self._root, ignore_errors=True)
        if kind == "mutant":
            mutant = read(MUTANTS / trial.lab / f"{name}.toml")
            apply(mutant, SOLUTIONS, self._root)
            return self._runner.survival(mutant, self._root, trial.test, seed, inline=inline)
        if kind == "stack":
            build(name, self._root)
        else:
            shutil.copytree(DESIGNS / name if kind == "design" else SOLUTIONS, self._root)
        with self._busy_core() if trial.host == BUSY else nullcontext():
            test = suite_of(trial.lab, optional=True)[trial.test]
            outcome = self._runner.run(test, seed, self._root, inline=inline)
        return "" if outcome.verdict is Verdict.PASS else f"{outcome.verdict.value}: {outcome.seen}"

    def close(self) -> None:
        """Stop the zygotes."""
        self._runner.close()

    @contextmanager
    def _busy_core(self) -> Iterator[None]:
        with subprocess.Popen([sys.executable, "-S", "-c", BURNER, str(os.getpid())]) as burner:
            try:
                if self._core is not None:
                    os.sched_setaffinity(burner.pid, {self._core})
                yield
            finally:
                burner.kill()


def soak(trials: list[Trial], seconds: float, core: int | None) -> list[tuple[Trial, bool]]:
    """Cycle through the trials on fresh seeds, and return each run with whether it failed."""
    deadline = time.monotonic() + seconds
    results = []
    with (
        tempfile.TemporaryDirectory(prefix="soak-") as directory,
        closing(TrialRunner(Path(directory), core)) as runner,
    ):
        Path(directory).chmod(0o755)  # at one sandbox level, nodes run as another user
        for trial in itertools.cycle(trials):
            seed = random.getrandbits(48)
            if trial.program.startswith("mutant/"):  # it may pass on the other network profiles
                seed = seed_for_run(seed, NetworkProfile.USUAL.value)
            with redirect_stdout(io.StringIO()):  # some suite tests print statistics
                reason = runner.run(trial, seed)
            if reason:
                print(f"FAILED {trial} {seed}\n{indent(reason, '    ')}", flush=True)
            results.append((trial, bool(reason)))
            if time.monotonic() > deadline:
                break
    return results
