"""Tests of the provided job runner, with real jobs on each of the three hosts."""

from __future__ import annotations

import bz2
import gzip
import lzma
import os
import re
import subprocess
import sys
import threading
import tracemalloc
from collections.abc import Iterator
from functools import partial
from pathlib import Path
from typing import Any

import psutil
import pytest

from autograder.base.catalog import REPOSITORY
from autograder.cli.mapreduce.solution import Solution
from labs.node import Node
from tests.cli.mapreduce.helpers import loaded, make_root, write_inputs

HOSTS = ("inline", "thread", "process")

APPS = '''
import os
import signal
from pathlib import Path

class Count:
    """Counts words."""

    def map(self, filename, contents):
        for word in contents.split():
            yield word, "1"

    def reduce(self, key, values):
        return str(len(values))

class Fails(Count):
    def map(self, filename, contents):
        if filename == "in-3.txt":
            raise ValueError("this input is cursed")
        return super().map(filename, contents)

class Dies(Count):
    """Kills its process in the first `times` calls of `map`."""

    def __init__(self, folder: str, times: str) -> None:
        self.folder, self.times = Path(folder), int(times)

    def map(self, filename, contents):
        for n in range(self.times):
            try:
                (self.folder / f"death-{n}").touch(exist_ok=False)
            except FileExistsError:
                continue
            os.kill(os.getpid(), signal.SIGKILL)
        return super().map(filename, contents)

class Exits(Count):
    def map(self, filename, contents):
        raise SystemExit(3)
'''


@pytest.fixture(scope="module")
def lab(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Solution]:
    with loaded(make_root(tmp_path_factory.mktemp("root"))) as lab:
        yield lab


@pytest.fixture
def apps(tmp_path: Path) -> str:
    file = tmp_path / "apps.py"
    file.write_text(APPS, encoding="utf-8")
    return str(file)


@pytest.mark.parametrize("host", HOSTS)
def test_output_matches_the_sequential_run(
    lab: Solution, tmp_path: Path, apps: str, host: str
) -> None:
    files = write_inputs(tmp_path)
    for app in (lab.make_app("inverted_index", {}), lab.make_app(f"{apps}:Count", {})):
        seen: list[tuple[int, int, str]] = []
        progress = partial(note, seen)
        lab.runner.run(app, files, tmp_path, 3, 2, host, progress)
        assert lab.merged(tmp_path) == lab.sequential(app, files, tmp_path)
        assert seen[0] == (0, 5, "map")
        assert seen[-1] == (3, 3, "reduce")
        assert seen == sorted(seen, key=lambda step: (step[2], step[0]))
        for file in tmp_path.glob("mr-*"):
            file.unlink()


def note(seen: list[tuple[int, int, str]], done: int, total: int, phase: str) -> None:
    seen.append((done, total, phase))


@pytest.mark.parametrize("host", HOSTS)
def test_job_without_inputs_has_empty_outputs(lab: Solution, tmp_path: Path, host: str) -> None:
    lab.runner.run(lab.make_app("word_count", {}), [], tmp_path, 2, 1, host)
    assert [(tmp_path / f"mr-out-{y}").read_bytes() for y in (0, 1)] == [b"", b""]


@pytest.mark.parametrize("host", HOSTS)
def test_exception_in_map_fails_the_job(
    lab: Solution, tmp_path: Path, apps: str, host: str
) -> None:
    app = lab.make_app(f"{apps}:Fails", {})
    with pytest.raises(lab.runner.JobFailed) as caught:
        lab.runner.run(app, write_inputs(tmp_path), tmp_path, 2, 2, host)
    assert "failed: " in str(caught.value)
    assert re.search(r"apps\.py:19.*: ValueError: this input is cursed", str(caught.value))


@pytest.mark.parametrize("host", HOSTS)
def test_exit_in_map_fails_the_job(lab: Solution, tmp_path: Path, apps: str, host: str) -> None:
    app = lab.make_app(f"{apps}:Exits", {})
    with pytest.raises(lab.runner.JobFailed, match="exit code 3"):
        lab.runner.run(app, write_inputs(tmp_path), tmp_path, 2, 2, host)


def test_crashed_worker_is_replaced(lab: Solution, tmp_path: Path, apps: str) -> None:
    files = write_inputs(tmp_path)
    app = lab.make_app(f"{apps}:Dies", {"folder": str(tmp_path), "times": "2"})
    lab.runner.run(app, files, tmp_path, 2, 1, "process")
    assert sorted(path.name for path in tmp_path.glob("death-*")) == ["death-0", "death-1"]
    assert lab.merged(tmp_path) == lab.sequential(app, files, tmp_path)


def test_number_of_replacements_is_limited(lab: Solution, tmp_path: Path, apps: str) -> None:
    app = lab.make_app(f"{apps}:Dies", {"folder": str(tmp_path), "times": "100"})
    with pytest.raises(lab.runner.JobFailed, match="no replacements are left"):
        lab.runner.run(app, write_inputs(tmp_path), tmp_path, 2, 2, "process", replacements=3)
    assert 4 <= len(list(tmp_path.glob("death-*"))) <= 5


@pytest.mark.parametrize("host", HOSTS)
def test_early_coordinator_exit_is_detected(
    lab: Solution, tmp_path: Path, host: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(lab.runner, "PARTING", 0.1)
    app, files = lab.make_app("word_count", {}), write_inputs(tmp_path)
    with pytest.raises(lab.runner.JobFailed, match="the coordinator exited before mr-out"):
        lab.runner.run(app, files, tmp_path, 2, 2, host, coordinator=EndsAtOnce)


@pytest.mark.parametrize("host", HOSTS)
def test_early_worker_exit_is_detected(
    lab: Solution, tmp_path: Path, host: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(lab.runner, "EARLY", 0.1)
    app, files = lab.make_app("word_count", {}), write_inputs(tmp_path)
    with pytest.raises(lab.runner.JobFailed, match="all workers exited before mr-out-0"):
        lab.runner.run(app, files, tmp_path, 2, 2, host, worker=EndsAtOnce)


class EndsAtOnce(Node):
    """A coordinator or worker that exits immediately."""

    def __init__(self, **options: Any) -> None:
        super().__init__()

    async def main(self) -> None:
        return


def test_job_leaves_no_threads_processes_or_temporary_files(lab: Solution, tmp_path: Path) -> None:
    files = write_inputs(tmp_path)
    app = lab.make_app("word_count", {})
    for host in HOSTS:
        before = threading.active_count()
        out = tmp_path / host
        lab.runner.run(app, [str(tmp_path / file) for file in files], out, 2, 2, host)
        assert threading.active_count() == before
        assert not [p for p in psutil.Process().children(recursive=True) if "worker-" in p.name()]
        assert sorted(path.name for path in out.iterdir() if path.name[0] == ".") == []


@pytest.mark.parametrize(
    ("files", "n_reduce", "workers", "host", "message"),
    [
        (["no.txt"], 1, 1, "inline", "cannot read .*no.txt"),
        (["folder"], 1, 1, "inline", "cannot read .*folder"),
        ([], 0, 1, "inline", "at least one reduce task"),
        ([], 1, 0, "inline", "at least one worker"),
        ([], 1, 1, "cloud", "no host 'cloud'"),
    ],
)
def test_invalid_job_is_rejected(
    lab: Solution,
    tmp_path: Path,
    files: list[str],
    n_reduce: int,
    workers: int,
    host: str,
    message: str,
) -> None:
    (tmp_path / "folder").mkdir()
    with pytest.raises(lab.runner.Unusable, match=message):
        lab.runner.run(lab.make_app("word_count", {}), files, tmp_path, n_reduce, workers, host)


def test_output_of_another_job_is_preserved(lab: Solution, tmp_path: Path) -> None:
    (tmp_path / "mr-out-7").write_text("precious\n", encoding="utf-8")
    with pytest.raises(lab.runner.Unusable, match="contains mr-out-7 from another job"):
        lab.runner.run(lab.make_app("word_count", {}), [], tmp_path, 1, 1, "inline")
    assert (tmp_path / "mr-out-7").read_text(encoding="utf-8") == "precious\n"


def test_two_jobs_cannot_share_a_directory(lab: Solution, tmp_path: Path) -> None:
    app = lab.make_app("word_count", {})
    with (
        lab.runner.claim([], tmp_path, 1, 1),
        pytest.raises(lab.runner.Unusable, match="another job is using"),
    ):
        lab.runner.run(app, [], tmp_path, 1, 1, "inline")
    lab.runner.run(app, [], tmp_path, 1, 1, "inline")
    assert os.listdir(tmp_path) == ["mr-out-0"]


MIB = 1 << 20
NOT_TEXT = {
    "Latin-1": ("naïve".encode("latin-1"), "the invalid byte 0xEF at offset 2"),
    "UTF-16": ("\ufeffwhale".encode("utf-16-le"), "the invalid byte 0xFF at offset 0"),
    "UTF-16 LE": ("whale".encode("utf-16-le"), "a null byte at offset 1"),
    "UTF-16 BE": ("whale".encode("utf-16-be"), "a null byte at offset 0"),
    "gzip": (gzip.compress(b"whale"), "the invalid byte 0x8B at offset 1"),
    "bzip2": (bz2.compress(b"whale"), ""),
    "xz": (lzma.compress(b"whale"), "the invalid byte 0xFD at offset 0"),
    "cut off": ("a水".encode()[:-1], "the invalid byte 0xE6 at offset 1"),
    "between chunks": (b"a" * (MIB - 1) + b"\xe6a", f"the invalid byte 0xE6 at offset {MIB - 1}"),
    "late null": (b"a" * (MIB + 5) + b"\0", f"a null byte at offset {MIB + 5}"),
}


@pytest.mark.parametrize("kind", NOT_TEXT)
def test_input_that_is_not_utf_8_is_rejected(lab: Solution, tmp_path: Path, kind: str) -> None:
    data, cause = NOT_TEXT[kind]
    files = write_inputs(tmp_path)
    (tmp_path / files[-1]).write_bytes(data)
    with pytest.raises(lab.runner.Unusable, match=f"{files[-1]} is not UTF-8 text: it has {cause}"):
        lab.runner.run(lab.make_app("word_count", {}), files, tmp_path, 1, 1, "inline")


def test_a_large_input_is_checked_in_bounded_memory(lab: Solution, tmp_path: Path) -> None:
    (tmp_path / "large").write_bytes("水".encode() * (8 * MIB))  # characters span the chunks
    tracemalloc.start()
    try:
        with lab.runner.claim(["large"], tmp_path, 1, 1):
            assert tracemalloc.get_traced_memory()[1] < 8 * MIB
    finally:
        tracemalloc.stop()


def test_words_keep_their_accents_and_vowel_signs(lab: Solution) -> None:
    text = "Mu\u0308ller Müller हिन्दी x1y\nMu ller ह"
    counts = {"Müller": "2", "हिन्दी": "1", "x": "1", "y": "1", "Mu": "1", "ller": "1", "ह": "1"}
    assert dict(lab.make_app("word_count", {}).map("f", text)) == counts
    assert dict(lab.make_app("inverted_index", {}).map("f", text)).keys() == counts.keys()
    for word, line in (("Mu", 2), ("ller", 2), ("ह", 2), ("Mu\u0308ller", 1), ("हिन्दी", 1)):
        found = lab.make_app("word_search", {"word": word}).map("f", text)
        assert list(found) == [(f"f:{line}", text.split("\n")[line - 1])]


NOTEBOOK = """
import asyncio, sys
from dataclasses import dataclass
from pathlib import Path
from labs.node import Message, Node, Request, handler
from labs.node.errors import RPCError
from mapreduce.runner import run

@dataclass(frozen=True)
class Job(Message):
    names: list[str]

@dataclass(frozen=True)
class Get(Request[Job]):
    worker: str

@dataclass(frozen=True)
class Done(Message):
    pair: "Pair"

@dataclass(frozen=True)
class Pair(Message):
    left: str

BANNER = "from a cell"

def banner() -> str:
    return BANNER

class Boss(Node):
    def __init__(self, files: list[str], n_reduce: int) -> None:
        self.files, self.over = files, asyncio.Event()

    async def main(self) -> None:
        await self.over.wait()

    @handler
    async def get(self, request: Get) -> Job:
        return Job(self.files)

    @handler
    async def done(self, request: Done) -> None:
        assert request.pair.left == banner()
        self.over.set()

class Hand(Node):
    def __init__(self, coordinator: str, app: "Shout", folder: str) -> None:
        self.boss, self.app, self.folder = coordinator, app, folder

    async def main(self) -> None:
        job = await self.call(self.boss, Get(self.id), timeout=10)
        text = "".join(value for name in job.names for _, value in self.app.map(name, ""))
        Path(self.folder, "mr-out-0").write_text(text)
        self.send(self.boss, Done(Pair(banner())))

class Shout:
    def __init__(self, mark: str) -> None:
        self.mark = mark

    def map(self, filename: str, contents: str) -> list[tuple[str, str]]:
        return [(filename, filename.upper() + self.mark)]

for host in ("inline", "process", "thread", "process"):
    folder = Path(sys.argv[1]) / host
    folder.mkdir()
    (folder / "x.txt").touch()
    run(Shout("!"), ["x.txt"], folder, 1, 1, host, coordinator=Boss, worker=Hand)
    print((folder / "mr-out-0").read_text())
    (folder / "mr-out-0").unlink()
    (folder / "x.txt").unlink()
    folder.rmdir()
"""


@pytest.mark.parametrize("future", [True, False])
def test_classes_may_come_from_a_notebook(tmp_path: Path, future: bool) -> None:
    """The code has no source file and runs repeatedly, and one message has a forward reference."""
    code = "from __future__ import annotations\n" * future + NOTEBOOK
    path = os.pathsep.join([str(REPOSITORY), str(REPOSITORY / "solutions")])
    done = subprocess.run(
        [sys.executable, "-", str(tmp_path)],
        input=code,
        env={**os.environ, "PYTHONPATH": path},
        capture_output=True,
        text=True,
        timeout=60,
        check=False,
    )
    assert done.stderr == ""
    assert done.stdout.split() == ["X.TXT!"] * 4
