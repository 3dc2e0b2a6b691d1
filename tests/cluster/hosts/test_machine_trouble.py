"""The machine's trouble never fails a run, and a program's own trouble always does.

Each test causes the trouble from inside a run, at a fixed point of it, and only in its own processes.
"""

from __future__ import annotations

import errno
import gc
import os
import resource
import shutil
import signal
import subprocess
import sys
import threading
from collections.abc import Callable, Iterator
from contextlib import closing
from pathlib import Path
from typing import Any, NoReturn

import psutil
import pytest

from autograder.base.catalog import GIVEN
from autograder.base.verdict import Verdict
from autograder.cluster import Cluster
from autograder.cluster.errors import MachineFault
from autograder.cluster.hosts import machine, quotas, shared_directory, watchdog
from autograder.cluster.hosts.forked import ForkedProcess
from autograder.cluster.hosts.zygote import Zygote
from autograder.cluster.member import Member
from autograder.cluster.runner.machine_trouble import ATTEMPTS
from autograder.cluster.runner.outcome import Outcome
from autograder.cluster.runner.runs import Runner
from autograder.cluster.runner.settings import Settings
from autograder.cluster.sandbox import levels
from labs.node.hosts import confinement, limits, zygote
from tests.helpers import runner, write_root

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="needs Linux")

SERVER = """
import ctypes, os, signal
from labs.node import Node

class Server(Node):
    async def run(self, code):
        exec(code)

    async def save(self):
        "Hide any error, and clean up after it."
        try:
            with open("out.tmp", "wb") as file:
                file.write(bytes(1 << 16))
            os.replace("out.tmp", "out")
        except OSError:
            if os.path.exists("out.tmp"):
                os.remove("out.tmp")
"""
Act = Callable[[Cluster, Member], object]


class Scenario:
    """A test that starts a node, calls `act` in its first `times` attempts, and has it run `code`."""

    def __init__(self, act: Act = lambda *_: None, code: str = "pass", times: int = 1) -> None:
        self._act, self._code, self._times = act, code, times
        self.attempts = 0

    async def __call__(self, cluster: Cluster) -> None:
        self.attempts += 1
        cluster.shares_folder = True
        node = await cluster.start("node_lab/server.py:Server")
        if self.attempts <= self._times:
            self._act(cluster, node)
        await cluster.ask(node, "run", self._code)


def pid_of(node: Member) -> int:
    assert node.handle is not None
    assert node.handle.pid is not None
    return node.handle.pid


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


def failing_with(number: int) -> Callable[..., NoReturn]:
    def fail(*args: object, **options: object) -> NoReturn:
        raise OSError(number, os.strerror(number))

    return fail


def assert_undecided(outcome: Outcome, cause: str) -> None:
    assert (outcome.verdict, outcome.is_disturbed) == (Verdict.UNKNOWN, True), outcome.seen
    assert cause in outcome.seen
    assert "server.py" not in outcome.seen
    assert outcome.failure is None


def assert_failed(outcome: Outcome, message: str) -> None:
    assert outcome.verdict is Verdict.FAIL, outcome.seen
    assert message in outcome.seen


@pytest.fixture(scope="module")
def root(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return write_root(tmp_path_factory.mktemp("root"), {"node_lab/server.py": SERVER})


@pytest.fixture(scope="module")
def shared(root: Path) -> Iterator[Runner]:
    with runner(root) as active:
        yield active


@pytest.fixture
def sandboxed(shared: Runner, monkeypatch: pytest.MonkeyPatch) -> Iterator[Runner]:
    """A runner with a sandbox. After the test's trouble, it must still work at the same level."""
    if (level := shared.sandbox()) == "none":
        pytest.skip("needs a sandbox")
    monkeypatch.setattr(watchdog, "IDLE_LIMIT", 0.2)
    yield shared
    monkeypatch.undo()
    assert shared.run_once(Scenario(), 1).seen == ""
    assert shared.sandbox() == level


# ---- Signals -------------------------------------------------------------------------------------

SIGNALS = [signal.SIGKILL, signal.SIGTERM, signal.SIGHUP, signal.SIGINT, signal.SIGSTOP]


@pytest.mark.parametrize("number", SIGNALS, ids=lambda number: number.name)
def test_run_is_repeated_after_a_signal_from_outside(sandboxed: Runner, number: int) -> None:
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


# ---- Processes, descriptors and memory -----------------------------------------------------------


def test_run_is_repeated_if_a_node_cannot_be_forked(
    sandboxed: Runner, monkeypatch: pytest.MonkeyPatch
) -> None:
    spawn, refusals = Zygote.spawn, [MachineFault(machine.NO_PROCESSES)]

    def refuse_once(*arguments: Any) -> int:
        if refusals:
            raise refusals.pop()
        return spawn(*arguments)

    monkeypatch.setattr(Zygote, "spawn", refuse_once)
    assert sandboxed.run_once(Scenario(), 1).seen == ""
    assert not refusals


@pytest.mark.parametrize("host", ["process", "command"])
def test_no_process_can_be_started(root: Path, monkeypatch: pytest.MonkeyPatch, host: str) -> None:
    with runner(root, host, "wall") as active:
        monkeypatch.setattr(subprocess, "Popen", failing_with(errno.EAGAIN))
        assert_undecided(active.run_once(Scenario(), 1), "out of processes")


def test_no_thread_can_be_started_in_real_time(root: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def refuse(thread: threading.Thread) -> NoReturn:
        raise RuntimeError("can't start new thread")

    test = Scenario(code="os._exit(3)")
    with runner(root, clock="wall") as active:
        assert_failed(active.run_once(test, 1), "code 3")
        monkeypatch.setattr(threading.Thread, "start", refuse)
        assert_undecided(active.run_once(test, 1), "no thread could be started")


@pytest.mark.parametrize(
    ("kind", "limit", "code", "cause"),
    [
        (resource.RLIMIT_NOFILE, 4, "open('a', 'w'), open('b', 'w')", "4 open files"),
        (resource.RLIMIT_AS, 1 << 28, "bytes(1 << 29)", "268,435,456 bytes of memory"),
        (resource.RLIMIT_DATA, 1 << 28, "bytes(1 << 29)", "268,435,456 bytes of memory"),
        (resource.RLIMIT_FSIZE, 1, "os.write(os.open('a', 65), b'xx')", "1 bytes per file"),
    ],
)
def test_node_with_less_than_its_limit(
    sandboxed: Runner, kind: int, limit: int, code: str, cause: str
) -> None:
    test = Scenario(lambda _, node: resource.prlimit(pid_of(node), kind, (limit, limit)), code)
    assert_undecided(sandboxed.run_once(test, 1), cause)
    assert sandboxed.run_once(test, 1).seen == ""


def test_zygote_with_a_low_limit_is_replaced(sandboxed: Runner) -> None:
    def lower(cluster: Cluster, node: Member) -> None:
        resource.prlimit(psutil.Process(pid_of(node)).ppid(), resource.RLIMIT_NOFILE, (40, 40))

    test = Scenario(lower, "files = [os.open(os.devnull, 0) for _ in range(100)]")
    assert sandboxed.run_once(test, 1).seen == ""  # this node was forked before
    assert_undecided(sandboxed.run_once(test, 1), "40 open files")
    assert sandboxed.run_once(test, 1).seen == ""


@pytest.mark.parametrize("spare", range(8))
def test_grader_without_descriptors(sandboxed: Runner, spare: int) -> None:
    before = resource.getrlimit(resource.RLIMIT_NOFILE)
    held: list[int] = []
    gc.collect()  # garbage could free descriptors during the run

    async def test(cluster: Cluster) -> None:
        await cluster.start("node_lab/server.py:Server")
        if not held:
            highest = max(map(int, os.listdir("/proc/self/fd")))
            resource.setrlimit(resource.RLIMIT_NOFILE, (highest + 10, before[1]))
            with pytest.raises(OSError, match="Too many open files"):  # noqa: PT012
                while True:
                    held.append(os.open(os.devnull, os.O_RDONLY))
            for _ in range(spare):
                os.close(held.pop())
        for _ in range(4):
            await cluster.start("node_lab/server.py:Server")

    try:
        outcome = sandboxed.run_once(test, 1)
    finally:
        resource.setrlimit(resource.RLIMIT_NOFILE, before)
        for descriptor in held:
            os.close(descriptor)
    assert_undecided(outcome, "Too many open files")


def test_check_that_blames_the_program_for_the_graders_error(sandboxed: Runner) -> None:
    async def test(cluster: Cluster) -> None:
        try:
            failing_with(errno.EIO)()
        except OSError:
            raise AssertionError("the output cannot be read") from None

    assert_undecided(sandboxed.run_once(test, 1), "Input/output error")


@pytest.mark.parametrize(
    ("files", "overcommit", "cause"),
    [
        ("9900\t0\t10000", 0, "9,900 open files"),
        ("100\t0\t10000", 2, "only 2 MiB of memory"),
        ("100\t0\t10000", 0, ""),
    ],
)
def test_kernel_without_files_or_memory(
    sandboxed: Runner,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    files: str,
    overcommit: int,
    cause: str,
) -> None:
    contents = {
        "sys/fs/file-nr": f"{files}\n",
        "sys/vm/overcommit_memory": f"{overcommit}\n",
        "meminfo": "CommitLimit:     4096 kB\nCommitted_AS:    2048 kB\nHugePages_Total:       0\n",
    }
    monkeypatch.setattr(machine, "PROC", write_root(tmp_path, contents))
    outcome = sandboxed.run_once(Scenario(code="raise MemoryError"), 1)
    assert_undecided(outcome, cause) if cause else assert_failed(outcome, "MemoryError")


# ---- The temporary directory ---------------------------------------------------------------------


class FileSystem:
    """The statistics that the grader sees: those of a large, empty disk until a test changes them."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch) -> None:
        self.reset()
        monkeypatch.setattr(os, "statvfs", self._statistics)

    def reset(self, bytes: int = 1 << 40, inodes: int = 1 << 20, flags: int = 0) -> None:
        self._values = (*[bytes >> 12] * 2, 1 << 20, inodes, inodes, flags)

    def _statistics(self, path: str) -> os.statvfs_result:
        return os.statvfs_result((4096, 4096, 1 << 30, *self._values, 255))


@pytest.mark.parametrize(
    ("state", "cause"),
    [
        ({"bytes": 0}, "ran out of space"),
        ({"inodes": 0}, "ran out of inodes"),
        ({"flags": os.ST_RDONLY}, "was read-only"),
    ],
)
@pytest.mark.parametrize("fails", [True, False])
def test_disk_that_recovers_before_the_verdict(
    sandboxed: Runner,
    monkeypatch: pytest.MonkeyPatch,
    state: dict[str, int],
    cause: str,
    fails: bool,
) -> None:
    disk = FileSystem(monkeypatch)

    async def test(cluster: Cluster) -> None:
        cluster.shares_folder = True
        node = await cluster.start("node_lab/server.py:Server")
        disk.reset(**state)
        await cluster.ask(node, "save")
        disk.reset()
        assert not fails, "wrong output"

    outcome = sandboxed.run_once(test, 1)
    if fails:
        assert_undecided(outcome, cause)
    else:
        assert outcome.verdict is Verdict.PASS


@pytest.mark.parametrize("number", [errno.EDQUOT, errno.EIO], ids=errno.errorcode.get)
def test_disk_that_refuses_writes_although_it_has_room(
    sandboxed: Runner, monkeypatch: pytest.MonkeyPatch, number: int
) -> None:
    monkeypatch.setattr("tempfile.TemporaryFile", failing_with(number))
    assert_undecided(sandboxed.run_once(Scenario(code="1 / 0"), 1), os.strerror(number))


@pytest.mark.parametrize(
    ("free", "failures", "attempts", "verdict"),
    [
        (1 << 40, 1, 1, Verdict.FAIL),
        (1 << 25, 9, 2, Verdict.FAIL),
        (1 << 25, 1, 2, Verdict.UNKNOWN),
    ],
)
def test_reported_error_is_no_evidence_and_a_failure_never_becomes_a_pass(
    sandboxed: Runner,
    monkeypatch: pytest.MonkeyPatch,
    free: int,
    failures: int,
    attempts: int,
    verdict: Verdict,
) -> None:
    FileSystem(monkeypatch).reset(free)
    runs: list[None] = []

    async def test(cluster: Cluster) -> None:
        runs.append(None)
        code = "raise OSError(28, 'No space left on device')" if len(runs) <= failures else "pass"
        await Scenario(code=code)(cluster)

    assert (sandboxed.run_once(test, 1).verdict, len(runs)) == (verdict, attempts)


def test_program_over_its_quota_fails_even_on_a_full_disk(
    sandboxed: Runner, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(quotas, "MAX_STORED_BYTES", 1 << 20)
    disk = FileSystem(monkeypatch)
    test = Scenario(lambda *_: disk.reset(0), "os.write(os.open('a', 65), b'x' * (1 << 21)); 1 / 0")
    assert_failed(sandboxed.run_once(test, 1), "n1: ")


def test_scan_without_descriptors_is_not_over_the_quota(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(os, "scandir", failing_with(errno.EMFILE))
    with pytest.raises(OSError, match="Too many open files"):
        list(quotas.disk_usage(str(tmp_path)))


@pytest.mark.parametrize("keeps_directories", [False, True])
def test_cleaner_in_the_temporary_directory(sandboxed: Runner, keeps_directories: bool) -> None:
    def clean(cluster: Cluster, node: Member) -> None:
        (cluster.folder / "input").touch()
        for path in [path for path in cluster.folder.parent.rglob("*") if path.is_file()]:
            path.unlink()
        if not keeps_directories:
            shutil.rmtree(cluster.folder.parent)

    assert_undecided(sandboxed.run_once(Scenario(clean, "open('input')"), 1), "removed files")


def test_inline_node_is_not_blamed_for_a_full_disk(
    root: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def test(cluster: Cluster) -> None:
        cluster.shares_folder = True
        await cluster.ask(await cluster.start("node_lab/server.py:Server"), "save")
        assert (cluster.folder / "out").exists(), "wrong output"

    with runner(root, "inline") as active:
        assert active.run_once(test, 1).seen == ""
        assert_failed(active.run_once(Scenario(code="raise OSError(28, 'fake')"), 1), "fake")
        monkeypatch.setattr(shared_directory.SharedDirectory, "write", failing_with(errno.ENOSPC))
        assert_undecided(active.run_once(test, 1), "No space left")
