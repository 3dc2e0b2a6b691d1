"""Signals that kill or stop a node, its zygote or the grader."""

from __future__ import annotations

import errno
import os
import signal
import subprocess
import sys
from contextlib import closing
from pathlib import Path
from typing import Any

import psutil
import pytest

from autograder.base.catalog import GIVEN
from autograder.base.verdict import Verdict
from autograder.cluster import Cluster
from autograder.cluster.hosts import watchdog
from autograder.cluster.hosts.forked import ForkedProcess
from autograder.cluster.hosts.zygote import Zygote
from autograder.cluster.member import Member
from autograder.cluster.runner.machine_trouble import ATTEMPTS
from autograder.cluster.runner.runs import Runner
from autograder.cluster.runner.settings import Settings
from autograder.cluster.sandbox import levels
from labs.node.hosts import confinement, limits, zygote
from tests.cluster.hosts.machine_trouble.scenario import (
    SERVER,
    Act,
    Scenario,
    assert_failed,
    assert_undecided,
    failing_with,
    pid_of,
)
from tests.helpers import runner, write_root

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="needs Linux")

SIGNALS = [signal.SIGKILL, signal.SIGTERM, signal.SIGHUP, signal.SIGINT, signal.SIGSTOP]


def send(number: int, to_zygote: bool = False) -> Act:
    def act(cluster: Cluster, node: Member) -> None:
        process = psutil.Process(pid_of(node))
        os.kill(process.ppid() if to_zygote else process.pid, number)
        while number == signal.SIGKILL and is_alive(process):
            os.sched_yield()

    return act


def is_alive(process: psutil.Process) -> bool:
    try:
        return bool(process.status() != psutil.STATUS_ZOMBIE)
    except psutil.NoSuchProcess:
        return False


@pytest.mark.parametrize("number", SIGNALS, ids=lambda number: number.name)
def test_run_is_repeated_after_a_signal_from_outside(sandboxed: Runner, number: int) -> None:
    if number == signal.SIGHUP and signal.getsignal(number) is signal.SIG_IGN:
        pytest.skip("under nohup, nodes ignore SIGHUP too")
    test = Scenario(send(number))
    outcome = sandboxed.run_once(test, 1)
    assert (outcome.verdict, test.attempts) == (Verdict.PASS, 2), outcome.seen
    assert outcome.digest == sandboxed.run_once(Scenario(), 1).digest


def test_repeated_run_still_fails_a_wrong_program(sandboxed: Runner) -> None:
    assert_failed(sandboxed.run_once(Scenario(send(signal.SIGKILL), "1 / 0"), 1), "ZeroDivision")


def test_test_is_undecided_if_its_node_is_killed_every_time(sandboxed: Runner) -> None:
    test = Scenario(send(signal.SIGKILL), times=99)
    [outcome] = sandboxed.run(test, [1, 2, 3])
    assert_undecided(outcome, "n1 got SIGKILL from outside")
    assert test.attempts == ATTEMPTS


@pytest.mark.parametrize("number", SIGNALS, ids=lambda number: number.name)
@pytest.mark.parametrize("call", ["signal.raise_signal(N)", "c.kill(c.getpid(), N)"])
def test_node_that_signals_itself_gets_no_second_run(
    sandboxed: Runner, call: str, number: int
) -> None:
    test = Scenario(code=f"c = ctypes.CDLL(None); N = {number:d}; {call}")
    assert_failed(sandboxed.run_once(test, 1), "which it sent to itself")
    assert test.attempts == 1


def test_node_can_still_handle_its_other_signals(sandboxed: Runner) -> None:
    others = signal.valid_signals() - confinement.OUTSIDE_SIGNALS - {signal.SIGXFSZ}
    code = f"for n in {[*map(int, others)]}: signal.signal(n, lambda *_: 0); signal.raise_signal(n)"
    assert sandboxed.run_once(Scenario(code=code), 1).seen == ""


def test_node_that_closes_its_channel_was_not_killed_from_outside(sandboxed: Runner) -> None:
    test = Scenario(code="self._wiring.host.channel.socket.close()\nwhile True: pass")
    assert_failed(sandboxed.run_once(test, 1), "n1: its process")
    assert test.attempts == 1


def test_sigkill_at_the_cpu_limit_is_the_programs_own(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(limits, "CPU", 0)
    with subprocess.Popen(["sleep", "60"]) as process:
        os.kill(process.pid, signal.SIGKILL)
        assert zygote.examine(process.pid) == signal.SIGXCPU


def test_node_that_is_killed_before_its_memory_is_measured(sandboxed: Runner) -> None:
    sizes: list[int] = []

    async def test(cluster: Cluster) -> None:
        node = await cluster.start("node_lab/server.py:Server")
        sizes.append(0)
        if len(sizes) == 1:
            send(signal.SIGKILL)(cluster, node)
        sizes[-1] = cluster.memory(node)

    assert sandboxed.run_once(test, 1).seen == ""
    assert sizes[-1] > 0


@pytest.mark.parametrize("number", [signal.SIGKILL, signal.SIGSTOP], ids=lambda n: n.name)
def test_zygote_is_replaced_after_a_signal(sandboxed: Runner, number: int) -> None:
    assert sandboxed.run_once(Scenario(send(number, to_zygote=True)), 1).seen == ""


@pytest.mark.parametrize("number", [signal.SIGKILL, signal.SIGSTOP], ids=lambda n: n.name)
@pytest.mark.parametrize("victim", ["the compiler", "n1"])
@pytest.mark.parametrize("moment", ["fork", "import"])
def test_process_that_is_signaled_as_it_starts(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, moment: str, victim: str, number: int
) -> None:
    pids: dict[str, int] = {}
    hit: list[str] = []
    fork = ForkedProcess.__init__

    def strike(name: str) -> None:
        if name == victim and not hit:
            hit.append(name)
            slow.write_text("")
            os.kill(pids[name], number)

    def fork_and_note(self: ForkedProcess, parent: Zygote, cpu: int, name: str, *rest: Any) -> None:
        slow.write_text("" if hit or name != victim else "while True: pass")
        fork(self, parent, cpu, name, *rest)
        pids[name] = self.pid
        if moment == "fork":
            strike(name)

    class Striking(watchdog.Watchdog):
        def problem(self) -> str | None:
            for name, pid in pids.items():
                if pid == self._process.pid and self._cpu() > 0.1:  # it is in `slow`
                    strike(name)
            return super().problem()

    slow = tmp_path / "node_lab" / "slow.py"
    write_root(tmp_path, {"node_lab/server.py": f"import node_lab.slow\n{SERVER}"})
    monkeypatch.setattr(ForkedProcess, "__init__", fork_and_note)
    monkeypatch.setattr("autograder.cluster.hosts.process.Watchdog", Striking)
    monkeypatch.setattr(watchdog, "IDLE_LIMIT", 0.2)
    with runner(tmp_path) as active:
        assert active.run_once(Scenario(), 1).seen == ""
    assert hit


def test_killed_probe_does_not_weaken_the_sandbox() -> None:
    code = (
        "import os; from labs.node.hosts import confinement as c\n"
        "c.prepare = lambda wanted: wanted.files and os.kill(os.getpid(), 9)\n"
        "print(c.choose([c.Confinement(files='uid'), c.Confinement()]))"
    )
    done = subprocess.run([sys.executable, "-c", code], capture_output=True, cwd=GIVEN.parent)
    assert (done.returncode, done.stdout, done.stderr) == (1, b"", b"")


def test_full_disk_does_not_weaken_the_sandbox(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(levels, "compile_filter", failing_with(errno.ENOSPC))
    with pytest.raises(OSError, match="No space left"):
        levels.seccomp_filters.__wrapped__()


def test_without_a_sandbox_a_signal_that_recurs_is_the_programs_own(root: Path) -> None:
    with closing(Runner(Settings(root, GIVEN, sandbox_levels=("none",)))) as active:
        assert active.run_once(Scenario(send(signal.SIGKILL)), 1).seen == ""
        outcome = active.run_once(Scenario(code="signal.raise_signal(9)"), 1)
        assert_failed(outcome, "killed by SIGKILL")


def test_signal_in_real_time(root: Path) -> None:
    with runner(root, clock="wall") as active:
        assert active.run_once(Scenario(send(signal.SIGKILL)), 1).seen == ""


def test_time_that_the_grader_was_suspended_is_not_idle(monkeypatch: pytest.MonkeyPatch) -> None:
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as process:
        while psutil.Process(process.pid).status() != psutil.STATUS_SLEEPING:
            os.sched_yield()
        times = iter([0.0, 60.0, 60.6, 61.2])
        monkeypatch.setattr(watchdog, "time", type("", (), {"monotonic": lambda: next(times)}))
        watch = watchdog.Watchdog(process.pid)
        assert [bool(watch.problem()) for _ in range(3)] == [False, False, True]
