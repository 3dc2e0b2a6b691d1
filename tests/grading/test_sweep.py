"""Seed sweeps: `pytest --seeds N` with more seeds than the default."""

from __future__ import annotations

import os
import pty
import re
import signal
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import replace
from io import FileIO, StringIO
from itertools import permutations
from pathlib import Path
from unittest.mock import MagicMock

import psutil
import pytest
from _pytest._io import TerminalWriter

from autograder.base.catalog import REPOSITORY
from autograder.base.failure import Failure, Kind, Rule
from autograder.base.verdict import Verdict
from autograder.cluster.runner.outcome import Outcome
from autograder.cluster.runner.pool import RunnerPool
from autograder.cluster.runner.runs import seeds_for
from autograder.cluster.runner.settings import Settings
from autograder.grading.sweep.progress import Progress
from autograder.grading.sweep.summary import MAX_GROUPS, SweptTest, summary_lines
from autograder.grading.sweep.tally import Tally
from autograder.testing import Cluster

TESTS = """
import os
import time

from autograder.cluster.errors import NodeFault
from autograder.testing import kv, optional


async def test_rare(cluster):
    print("running", cluster.seed)
    assert cluster.seed % 7 != 1, f"n{cluster.seed % 3} voted twice"
    assert cluster.seed % 7 != 2, "an entry was lost"


async def test_passes(cluster):
    pass


@optional
async def test_unwritten(cluster):
    raise NodeFault("n1", "extra.py:1: NotImplementedError: Extra.run is not implemented")


async def test_hangs(cluster):
    await kv.start(cluster, clerks=1)
    assert cluster.seed != 1, "the first run failed"
    if cluster.seed != 2:
        time.sleep(600)


async def test_stops_in_the_debugger(cluster):
    breakpoint()
"""
# A job that a script starts in the background inherits an ignored SIGINT.
PYTEST = (
    "import signal, sys, pytest; signal.signal(signal.SIGINT, signal.default_int_handler); "
    "sys.exit(pytest.main())"
)
WITHOUT_FORK = (
    "import os; from autograder.cluster.runner import cpu_affinity; "
    f"cpu_affinity.CAN_FORK = False; del os.fork; {PYTEST}"
)
RARE = ("-k", "rare or passes or unwritten", "--seed", "1", "--seeds", "40", "--host", "inline")


def failure(seed: int, seen: str, events: int = 1, infinite_loop: bool = False) -> Outcome:
    return Outcome(seed, Verdict.FAIL, seen, events, 0.0, 0.0, infinite_loop=infinite_loop)


def success(seed: int) -> Outcome:
    return Outcome(seed, Verdict.PASS, "", 1, 0.0, 0.0)


def tally_of(*outcomes: Outcome) -> Tally:
    tally = Tally(len(outcomes))
    for position, outcome in enumerate(outcomes):
        tally.add(position, outcome)
    return tally


def test_x_reports_the_first_failing_seed_in_any_order_of_completion() -> None:
    outcomes = [success(0), failure(1, "one", events=9), failure(2, "two"), success(3)]
    for order in permutations(enumerate(outcomes)):
        tally = Tally(4, max_failures=1)
        for position, outcome in order:
            tally.add(position, outcome)
        assert tally.outcomes() == outcomes[:2]
        assert tally.describe() == "1 of 2 runs failed (stopped by -x; 4 were planned)"


def test_failure_is_kept_while_an_earlier_run_is_unfinished() -> None:
    tally = Tally(4)
    tally.add(2, failure(2, "two"))
    assert [outcome.seed for outcome in tally.failures()] == [2]


def test_a_pipe_gets_the_first_failure_and_ever_fewer_lines(monkeypatch) -> None:
    output, tally, item, clock = StringIO(), Tally(1_000), MagicMock(), MagicMock()
    item.config.get_terminal_writer.return_value = TerminalWriter(output)
    monkeypatch.setattr("autograder.grading.sweep.progress.time", clock)
    clock.monotonic.return_value = 0
    progress = Progress(item, tally)
    for second in range(1, 300):
        clock.monotonic.return_value = second
        tally.add(second - 1, success(second) if second < 10 else failure(second, "lost"))
        progress.update()
    assert re.findall(r"(\d+) of 1,000", output.getvalue()) == ["10", "40", "80", "160"]


def test_infinite_loop_stops_the_test() -> None:
    tally = tally_of(failure(0, "n1 is stuck", infinite_loop=True), success(1))
    assert tally.describe().startswith("1 of 1 run failed (stopped because a node exceeded")


def test_failures_are_grouped_without_names_and_numbers() -> None:
    tally = tally_of(
        failure(0, "n1: raft.py:10: KeyError: 3"),
        failure(1, "c1's put of 'x' was lost\nevidence"),
        failure(2, "[after a restart] c22's put of 'y' was lost\nother evidence"),
        failure(3, "n2: raft.py:99: KeyError: 3"),
        failure(4, "n3: raft.py:10: KeyError: 75"),
    )
    assert [[run.seed for run in group] for group in tally.groups()] == [[0, 4], [1, 2], [3]]


def test_failures_are_grouped_by_rule_with_safety_first() -> None:
    slow = Failure(Kind.PROGRESS, Rule("kv", "Retries", 3))
    wrong = Failure(Kind.SAFETY, Rule("kv", "Versions", 1))
    runs = enumerate([("late", slow), ("lost", slow), ("lost", wrong)])
    tally = tally_of(*(replace(failure(n, seen), failure=record) for n, (seen, record) in runs))
    assert [[run.seed for run in group] for group in tally.groups()] == [[2], [0, 1]]
    assert "broke rule 1 (Versions)" in [*summary_lines([SweptTest("test_x", tally, str)], 3)][1]


def test_summary_is_sanitized_and_bounded() -> None:
    tally = tally_of(*(failure(n, f"\x1b[2J{'a' * n}" + "b" * 9000) for n in range(30)))
    lines = list(summary_lines([SweptTest("test_x", tally, "--seed {}".format)], 90))
    assert len(lines) == 1 + 2 * MAX_GROUPS + 2
    assert all(len(line) < 300 and "\x1b" not in line for line in lines)
    assert lines[-2].startswith("  10 runs   failed in other ways")
    assert lines[-1].endswith("get fewer than 90 runs.")


def test_pool_replaces_a_worker_that_dies(tmp_path: Path) -> None:
    async def test(cluster: Cluster) -> None:
        if cluster.seed == 1:
            os._exit(3)

    pool = RunnerPool(Settings(tmp_path, tmp_path, "inline"), cores=1)
    try:
        outcomes = [run.outcome for run in pool.run(test, [0, 1, 2]) if run is not None]
    finally:
        pool.close()
    assert [run.verdict for run in outcomes] == [Verdict.PASS, Verdict.UNKNOWN, Verdict.PASS]
    assert outcomes[1].seen.endswith("exited with code 3")


@contextmanager
def started(
    directory: Path,
    *arguments: str,
    script: str = PYTEST,
    stdout: int = subprocess.PIPE,
) -> Iterator[subprocess.Popen[str]]:
    """Start pytest on `TESTS` in its own process group, as a shell does."""
    (directory / "test_hunt.py").write_text(TESTS)
    (directory / "tmp").mkdir(exist_ok=True)
    environment = {k: v for k, v in os.environ.items() if not k.startswith("PYTEST")}
    environment |= {"TERM": "xterm", "TMPDIR": str(directory / "tmp"), "COLUMNS": "100"}
    command = [sys.executable, "-c", script, "--disable-plugin-autoload", "-p", "autograder.plugin"]
    command += ["test_hunt.py", f"--root={REPOSITORY / 'solutions'}", "--color=no", *arguments]
    with subprocess.Popen(
        command, cwd=directory, env=environment, text=True, start_new_session=True,
        stdin=subprocess.PIPE, stdout=stdout, stderr=subprocess.STDOUT,
    ) as process:  # fmt: skip
        try:
            yield process
        finally:
            process.kill()


def read_until(terminal: FileIO, expected: bytes) -> bytes:
    output = b""
    with suppress(OSError):  # Linux raises EIO at the end of a terminal's output
        while expected not in output and (more := terminal.read(4096)):
            output += more
    assert expected in output, output.decode()
    return output


def results(output: str) -> str:
    return output.partition(" results of --seeds ")[2].partition("\n=")[0]


@pytest.mark.slow
def test_results_are_the_same_on_all_cores_on_one_and_without_fork(tmp_path: Path) -> None:
    with started(tmp_path, *RARE, "-s") as process:
        output = process.communicate(timeout=120)[0]
    seeds = seeds_for("test_rare", 1, 40)
    votes, losses = ([seed for seed in seeds if seed % 7 == rest] for rest in (1, 2))
    assert process.returncode == 1
    assert f"runs      {len(votes + losses)} of 40 runs failed" in output
    assert f"total for 2 tests: {len(votes + losses)} of 80 runs failed" in output
    for group, message in ((votes, "voted twice"), (losses, "an entry was lost")):
        assert re.search(rf"{len(group)} runs .*{message}\n +pytest .* --seed {group[0]} ", output)
    assert list(map(int, re.findall(r"running (\d+)", output)))[:40] == seeds
    with started(tmp_path, *RARE, "--cores", "1") as process:
        assert results(process.communicate(timeout=120)[0]) == results(output)
    with started(tmp_path, *RARE, script=WITHOUT_FORK) as process:
        assert results(process.communicate(timeout=120)[0]) == results(output)


@pytest.mark.slow
def test_x_kills_the_runs_in_progress(tmp_path: Path) -> None:
    with started(tmp_path, "-k", "hangs", "--seed", "1", "--seeds", "500", "-x") as process:
        output = process.communicate(timeout=120)[0]
    assert "test_hangs: 1 of 1 run failed (stopped by -x; 500 were planned)" in output


@pytest.mark.slow
def test_ctrl_c_keeps_the_failure_and_leaves_nothing_behind(tmp_path: Path) -> None:
    with started(tmp_path, "-k", "hangs", "--seed", "1", "--seeds", "500") as process:
        assert process.stdout is not None
        progress = "test_hangs: 1 of 500 runs done, 1 failed (--seed 1)"
        assert any(line.startswith(progress) for line in process.stdout)
        children = psutil.Process(process.pid).children(recursive=True)
        os.killpg(process.pid, signal.SIGINT)
        output = process.communicate(timeout=120)[0]
    assert process.returncode == pytest.ExitCode.INTERRUPTED
    assert re.search("observed .*the first run failed", output)
    assert "test_hangs: 1 of 1 run failed (interrupted; 500 were planned)" in output
    assert "Traceback" not in output
    assert children
    _, alive = psutil.wait_procs(children, timeout=1)
    assert [child for child in alive if child.status() != psutil.STATUS_ZOMBIE] == []
    assert list((tmp_path / "tmp").iterdir()) == []


@pytest.mark.slow
def test_terminal_redraws_one_line_and_an_interrupted_test_does_not_pass(tmp_path: Path) -> None:
    ours, theirs = pty.openpty()
    arguments = ("-k", "hangs", "--seed", "2", "--seeds", "500", "--host", "inline")
    with started(tmp_path, *arguments, stdout=theirs) as process, open(ours, "rb", 0) as terminal:
        os.close(theirs)
        output = read_until(terminal, b"1 of 500 runs done, 0 failed")
        os.killpg(process.pid, signal.SIGINT)
        output += read_until(terminal, b"1 skipped")
    assert b"\x1b[K\x1b[A" in output
    assert b"0 of 1 run failed (interrupted; 500 were planned)" in output


@pytest.mark.slow
def test_breakpoint_moves_the_runs_to_the_terminal(tmp_path: Path) -> None:
    with started(tmp_path, "-k", "debugger", "--seeds", "4", "--host", "inline") as process:
        output = process.communicate("continue\n" * 4, timeout=120)[0]
    assert output.count("(Pdb)") == 4
    assert "0 of 4 runs failed" in output
