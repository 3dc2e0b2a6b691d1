"""The soak reports failures in a form that can be replayed, and past failures stay fixed."""

from __future__ import annotations

import subprocess
import sys
from collections.abc import Iterator
from contextlib import closing

import psutil
import pytest

from autograder.base.catalog import REPOSITORY
from tests.soak.trials import (
    BURNER,
    INLINE,
    REGRESSIONS,
    Trial,
    TrialRunner,
    all_trials,
    parse_regression,
    soak,
)

pytestmark = pytest.mark.slow

EXIT_TIMEOUT = 60.0  # seconds, enough on a busy machine
LINES = [line for line in REGRESSIONS.read_text("utf-8").splitlines() if line[:1] not in ("", "#")]


@pytest.fixture(scope="module")
def runner(tmp_path_factory: pytest.TempPathFactory) -> Iterator[TrialRunner]:
    with closing(TrialRunner(tmp_path_factory.mktemp("soak"))) as made:
        yield made


@pytest.mark.parametrize(
    "line", [pytest.param(line, marks=pytest.mark.lab(line.split()[1])) for line in LINES]
)
def test_a_past_failure_stays_fixed(runner: TrialRunner, line: str) -> None:
    assert runner.run(*parse_regression(line)) == ""


def test_a_failure_is_printed_as_a_line_that_replays_it(
    runner: TrialRunner, capsys: pytest.CaptureFixture[str]
) -> None:
    incomplete = Trial("design/elections_alone", "raft", "test_figure_8", INLINE)
    seeds = set()
    for _ in range(2):
        assert soak([incomplete], 0, None) == [(incomplete, True)]
        line, reason, *_ = capsys.readouterr().out.splitlines()
        trial, seed = parse_regression(line.removeprefix("FAILED "))
        assert runner.run(trial, seed).startswith(reason.strip())
        seeds.add(seed)
    assert len(seeds) == 2


def test_every_kind_of_trial_runs(runner: TrialRunner) -> None:
    kinds = {
        (trial.program.partition("/")[0], trial.host): trial
        for trial in reversed(all_trials(["lock", "-"]))
    }
    assert len(kinds) == 6
    assert [runner.run(trial, 0) for trial in kinds.values()] == [""] * 6


def test_the_command_counts_its_runs() -> None:
    command = [sys.executable, "-m", "tests.soak", "--minutes", "0", "-k", "solutions lock"]
    done = subprocess.run(command, cwd=REPOSITORY, capture_output=True, text=True)
    assert (done.returncode, done.stdout.splitlines()[-1]) == (0, "0 of 2 runs failed.")


def test_a_burner_exits_with_its_parent() -> None:
    command = f"[sys.executable, '-c', {BURNER!r}, str(os.getpid())]"
    program = f"import os, subprocess, sys; print(subprocess.Popen({command}).pid)"
    parent = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True)
    number = int(parent.stdout)
    if psutil.pid_exists(number):
        psutil.Process(number).wait(EXIT_TIMEOUT)
    assert not psutil.pid_exists(number)
