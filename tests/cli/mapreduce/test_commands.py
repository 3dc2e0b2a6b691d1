"""Tests of the `autograder mapreduce` commands."""

from __future__ import annotations

import os
import re
import signal
import socket
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path

import psutil
import pytest
from click.testing import CliRunner, Result

from autograder.base.catalog import REPOSITORY
from autograder.cli.mapreduce.commands import mapreduce
from autograder.cli.mapreduce.stress import HOSTS
from labs.node.hosts import load
from tests.cli.mapreduce.helpers import make_root, write_inputs
from tests.helpers import write_root

COMMAND = [sys.executable, "-m", "autograder", "mapreduce"]
ROOT = "--root", str(REPOSITORY / "solutions")
DEADLINE = 20  # seconds to wait for a process


@pytest.fixture(autouse=True)
def modules() -> Iterator[None]:
    """Unload the lab modules, so that each command loads its own solution."""
    outer = load.unload_lab_modules()
    yield
    load.restore_lab_modules(outer)


def call(verb: str, *arguments: str | Path) -> Result:
    return CliRunner().invoke(mapreduce, [verb, *ROOT, *map(str, arguments)])


def start(verb: str, *arguments: str | Path) -> subprocess.Popen[str]:
    return subprocess.Popen(
        [*COMMAND, verb, *ROOT, *map(str, arguments)],
        env={**os.environ, "PYTHONPATH": str(REPOSITORY)},
        stderr=subprocess.PIPE,
        stdout=subprocess.PIPE,
        text=True,
    )


@pytest.fixture
def inputs(tmp_path: Path) -> list[Path]:
    return [tmp_path / "in" / name for name in write_inputs(tmp_path / "in")]


def merged(folder: Path) -> list[str]:
    """Return the sorted lines of all output files."""
    return sorted(
        line
        for path in folder.glob("mr-out-*")
        for line in path.read_text(encoding="utf-8").splitlines()
    )


@pytest.mark.parametrize("host", HOSTS)
def test_output_matches_the_sequential_run(tmp_path: Path, inputs: list[Path], host: str) -> None:
    options = ["--host", host, "--workers", "3", "--reduces", "4", "--app", "inverted_index"]
    result = call("run", *options, "--out", tmp_path / "out", *inputs)
    assert (result.exit_code, result.output.splitlines()) == (
        0,
        [match(r".*/mr-out-\*: 4 files in .*")],
    )
    assert (
        call("sequential", "--app", "inverted_index", "--out", tmp_path / "s", *inputs).exit_code
        == 0
    )
    assert merged(tmp_path / "out") == merged(tmp_path / "s")
    assert len(list((tmp_path / "out").glob("mr-out-*"))) == 4
    assert [path.name for path in (tmp_path / "s").iterdir()] == ["mr-out-0"]


class match(str):  # noqa: N801 - used like a function
    """A string that equals every string matching its pattern."""

    __hash__ = str.__hash__

    def __eq__(self, other: object) -> bool:
        return isinstance(other, str) and re.fullmatch(self, other) is not None


def test_settings_reach_the_app(tmp_path: Path, inputs: list[Path]) -> None:
    options = ["--app", "word_search", "--set", "word=whale", "--host", "inline", "--reduces", "1"]
    assert call("run", *options, "--out", tmp_path / "in", *inputs).exit_code == 0
    assert merged(tmp_path / "in")[0] == "in-0.txt:1\tthe whale the Ωmega"


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (["--app", "nope", "IN"], "there is no app 'nope'"),
        (["--app", "nope.py", "IN"], "there is no file nope.py"),
        (["--app", "BROKEN", "IN"], "broken.py cannot be loaded: .*broken.py:1: SyntaxError"),
        (["--app", "word_search", "IN"], "needs the setting 'word'"),
        (["--app", "word_search", "--set", "wrod=x", "IN"], "no setting 'wrod'"),
        (["--app", "word_search", "--set", "word", "IN"], "expected NAME=VALUE"),
        (["--app", "word_count"], "Missing argument 'FILES...'"),
        (["--app", "word_count", "nothing.txt"], "cannot read .*nothing.txt"),
        (["--app", "word_count", "FOLDER"], "cannot read .*in: not a readable file"),
        (["--app", "word_count", "--host", "cloud", "IN"], "'cloud' is not one of"),
        (["--app", "word_count", "--workers", "0", "IN"], "0 is not in the range"),
        (["--app", "word_count", "--reduces", "0", "IN"], "0 is not in the range"),
        (["--app", "word_count", "--root", "FOLDER", "IN"], "has no mapreduce/ subdirectory"),
        (["--app", "word_count", "--out", "FULL", "IN"], "contains mr-0-0 from another job"),
        (["--app", "word_count", "--out", "FILE", "IN"], "is a file"),
    ],
)
def test_invalid_arguments_are_rejected(
    tmp_path: Path, inputs: list[Path], arguments: list[str], message: str
) -> None:
    (tmp_path / "full").mkdir()
    (tmp_path / "full" / "mr-0-0").touch()
    (tmp_path / "broken.py").write_text("class\n", encoding="utf-8")
    names = {
        "IN": inputs[0],
        "FOLDER": tmp_path / "in",
        "FULL": tmp_path / "full",
        "FILE": tmp_path / "broken.py",
        "BROKEN": tmp_path / "broken.py",
    }
    given = [str(names.get(argument, argument)) for argument in arguments]
    result = call("run", "--out", str(tmp_path / "out"), *given)
    assert result.exit_code == 2
    assert re.search(message, result.output), result.output
    assert isinstance(result.exception, SystemExit)
    assert not (tmp_path / "out").exists()


@pytest.mark.parametrize(
    "command",
    [
        ["run", "--app", "word_count", "--out"],
        ["sequential", "--app", "word_count", "--out"],
        ["coordinator", "--listen", "no port", "--folder"],
    ],
)
def test_input_that_is_not_utf_8_is_rejected(tmp_path: Path, command: list[str]) -> None:
    (tmp_path / "names.txt").write_bytes("Müller".encode("latin-1"))
    result = call(command[0], *command[1:], tmp_path / "out", tmp_path / "names.txt")
    assert result.exit_code == 2
    assert "names.txt is not UTF-8 text: it has the invalid byte 0xFC at offset 1" in result.output
    assert not (tmp_path / "out").exists()


@pytest.mark.parametrize("command", [["run", "--host", "inline"], ["sequential"]])
def test_a_byte_order_mark_is_not_text(tmp_path: Path, command: list[str]) -> None:
    (tmp_path / "book").write_text("the whale\n", encoding="utf-8-sig")
    app = "--app", "word_search", "--set", "word=whale"
    assert call(command[0], *command[1:], *app, "--out", tmp_path, tmp_path / "book").exit_code == 0
    assert merged(tmp_path) == ["book:1\tthe whale"]


def test_an_outdated_copy_of_the_runner_is_not_used(tmp_path: Path, inputs: list[Path]) -> None:
    root = make_root(tmp_path / "root")
    (root / "mapreduce" / "runner.py").write_text("raise ImportError('an outdated copy')\n")
    result = call("run", "--root", root, "--app", "word_count", "--out", tmp_path / "o", *inputs)
    assert result.exit_code == 0, result.output


@pytest.mark.parametrize("place", ["here", "here:", ":x", "h:99999", "nowhere.invalid:1"])
@pytest.mark.usefixtures("no_dns")
def test_invalid_listen_address_is_rejected(tmp_path: Path, inputs: list[Path], place: str) -> None:
    result = call("coordinator", "--listen", place, "--folder", tmp_path / "out", *inputs)
    assert result.exit_code == 2
    assert re.search("is not a valid HOST:PORT|cannot listen on", result.output)


def test_port_in_use_is_rejected(tmp_path: Path, inputs: list[Path]) -> None:
    with socket.create_server(("127.0.0.1", 0)) as taken:
        place = f"127.0.0.1:{taken.getsockname()[1]}"
        result = call("coordinator", "--listen", place, "--folder", tmp_path / "out", *inputs)
    assert result.exit_code == 2
    assert f"cannot listen on {place}" in result.output


def test_failed_job_reports_the_failing_line(tmp_path: Path, inputs: list[Path]) -> None:
    app = tmp_path / "cursed.py"
    app.write_text(
        "class Cursed:\n"
        "    def map(self, filename, contents):\n"
        "        return [(filename, 1 / 0)]\n"
        "    def reduce(self, key, values):\n"
        "        return ''\n",
        encoding="utf-8",
    )
    for how in (["run", "--host", "inline"], ["run", "--host", "process"], ["sequential"]):
        result = call(*how, "--app", app, "--out", tmp_path / "-".join(how), *inputs)
        assert result.exit_code == 1
        assert re.search(r"Error: .*cursed\.py:3.*ZeroDivisionError", result.output), result.output
        assert len(result.output.splitlines()) == 1


def test_stub_reports_the_unimplemented_method(tmp_path: Path, inputs: list[Path]) -> None:
    options: list[str | Path] = [
        "--root",
        REPOSITORY / "labs",
        "--host",
        "inline",
        "--app",
        "word_count",
    ]
    result = call("run", *options, "--out", tmp_path / "out", *inputs)
    assert result.exit_code == 1
    assert "NotImplementedError" in result.output


MEETS = """
import os, time
from pathlib import Path

class Meets:
    def __init__(self, place: str) -> None:
        self.place = Path(place)

    def map(self, filename, contents):
        (self.place / f"worker-{os.getpid()}").touch()
        while len(list(self.place.glob("worker-*"))) < 2:
            time.sleep(0.01)
        yield "inputs", filename

    def reduce(self, key, values):
        return " ".join(values)
"""


def test_coordinator_and_workers_run_separately(tmp_path: Path, inputs: list[Path]) -> None:
    """A worker may start first, and each process may see the shared directory at a different path."""
    folder, other = tmp_path / "in", tmp_path / "mounted"
    other.symlink_to(folder)
    (tmp_path / "meets.py").write_text(MEETS, encoding="utf-8")
    with socket.create_server(("127.0.0.1", 0)) as free:
        place = f"127.0.0.1:{free.getsockname()[1]}"
    app: list[str | Path] = [
        "--app",
        tmp_path / "meets.py",
        "--set",
        f"place={tmp_path}",
        "--coordinator",
        place,
    ]
    with start("worker", *app, "--folder", other) as first:
        assert first.stderr is not None
        assert f"cannot reach {place} yet" in first.stderr.readline()
        options: list[str | Path] = ["--listen", place, "--reduces", "2", "--folder", folder]
        with (
            start("coordinator", *options, *inputs) as coordinator,
            start("worker", *app, "--folder", folder) as second,
        ):
            assert [p.wait(DEADLINE) for p in (coordinator, first, second)] == [0, 0, 0]
            assert coordinator.stderr is not None
            assert coordinator.stderr.read() == f"the coordinator listens on {place}\n"
    assert merged(folder) == ["inputs\tin-0.txt in-1.txt in-2.txt in-3.txt in-4.txt"]


def test_worker_rejects_a_missing_directory(tmp_path: Path) -> None:
    options: list[str | Path] = [
        "--coordinator",
        "127.0.0.1:0",
        "--app",
        "word_count",
        "--folder",
        tmp_path / "no",
    ]
    result = call("worker", *options)
    assert result.exit_code == 2
    assert "is not a directory" in result.output


BLOCKS = """
import time

class Blocks:
    def __init__(self, fifo: str) -> None:
        self.fifo = fifo

    def map(self, filename, contents):
        with open(self.fifo, "w") as fifo:
            fifo.write("mapping")
        time.sleep(600)

    def reduce(self, key, values):
        return ""
"""


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM, signal.SIGKILL])
@pytest.mark.parametrize("host", HOSTS)
def test_interrupted_job_leaves_no_process_or_lock(
    tmp_path: Path, inputs: list[Path], number: signal.Signals, host: str
) -> None:
    fifo = tmp_path / "fifo"
    os.mkfifo(fifo)
    (tmp_path / "blocks.py").write_text(BLOCKS, encoding="utf-8")
    options: list[str | Path] = [
        "--app",
        tmp_path / "blocks.py",
        "--set",
        f"fifo={fifo}",
        "--host",
        host,
    ]
    other: list[str | Path] = ["--app", "word_count", "--out", tmp_path / "out", inputs[0]]
    with start("run", *options, "--out", tmp_path / "out", inputs[0]) as job:
        with fifo.open(encoding="utf-8") as mapping:
            assert mapping.read() == "mapping"
        refused = call("sequential", *other)
        children = psutil.Process(job.pid).children(recursive=True)
        assert (len(children) >= 3) == (host == "process")
        job.send_signal(number)
        code = job.wait(DEADLINE)
        output = job.stderr.read() if job.stderr else ""
    if number is signal.SIGKILL:
        assert code == -number
    else:
        assert (code, output) == (128 + number, "interrupted\n")
    wait_until_dead(children)
    assert (refused.exit_code, "another job is using" in refused.output) == (2, True)
    assert call("sequential", *other).exit_code == 0  # the lock ended with its job


def test_cpu_bound_worker_can_be_interrupted(tmp_path: Path, inputs: list[Path]) -> None:
    fifo = tmp_path / "fifo"
    os.mkfifo(fifo)
    (tmp_path / "blocks.py").write_text(BLOCKS, encoding="utf-8")
    app: list[str | Path] = [
        "--app",
        tmp_path / "blocks.py",
        "--set",
        f"fifo={fifo}",
        "--folder",
        tmp_path / "in",
    ]
    options: list[str | Path] = ["--listen", "127.0.0.1:0", "--folder", tmp_path / "in"]
    with start("coordinator", *options, inputs[0]) as coordinator:
        assert coordinator.stderr is not None
        place = coordinator.stderr.readline().split()[-1]
        with start("worker", "--coordinator", place, *app) as worker:
            with fifo.open(encoding="utf-8") as mapping:
                assert mapping.read() == "mapping"
            worker.send_signal(signal.SIGINT)
            assert worker.wait(DEADLINE) == 130
        coordinator.send_signal(signal.SIGINT)
        assert coordinator.wait(DEADLINE) == 130


def wait_until_dead(processes: list[psutil.Process]) -> None:
    """Wait until every process has exited. Zombies count, because init may reap them late."""
    deadline = time.monotonic() + DEADLINE
    for process in processes:
        while is_alive(process):
            assert time.monotonic() < deadline, process


def is_alive(process: psutil.Process) -> bool:
    try:
        return process.is_running() and process.status() != psutil.STATUS_ZOMBIE
    except psutil.NoSuchProcess:
        return False


def test_stress_passes_the_reference(tmp_path: Path) -> None:
    result = call("stress", "--runs", "2", "--root", make_root(tmp_path / "root"))
    assert result.exit_code == 0, result.output
    for host in HOSTS:
        assert re.search(rf"{host} +│ +2 │ +\d+ │ +2", result.output), result.output


def test_stress_detects_a_reduce_that_skips_inputs(tmp_path: Path) -> None:
    root = make_root(tmp_path / "root")
    worker = root / "mapreduce" / "worker.py"
    text = worker.read_text(encoding="utf-8")
    right = "for x in range(task.n_map):"
    assert right in text
    worker.write_text(text.replace(right, "for x in range(1):"), encoding="utf-8")
    result = call("stress", "--runs", "1", "--seed", "3", "--root", root)
    assert result.exit_code == 1, result.output
    for host in HOSTS:
        expected = rf"{host}, --seed 3 --runs 1: the output differs from that of the sequential run"
        assert re.search(expected, result.output), result.output


def test_solution_with_an_import_error_is_rejected(tmp_path: Path, inputs: list[Path]) -> None:
    root = write_root(tmp_path / "root", {"mapreduce/worker.py": "import nothing_like_it\n"})
    result = call("run", "--root", root, "--app", "word_count", "--out", tmp_path / "o", *inputs)
    assert result.exit_code == 2
    assert "cannot load the solution" in result.output
    assert "nothing_like_it" in result.output
