"""Real servers with damaged journals, full disks, wrong arguments and large values."""

from __future__ import annotations

import asyncio
import re
import resource
import shlex
import shutil
import subprocess
import sys
import time
from collections.abc import Awaitable, Callable, Iterator
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any, TypeVar

import pytest

from autograder.base.catalog import REPOSITORY
from autograder.services.store.client import ClientNode, fetch_statuses, find_leader, run_client
from autograder.services.store.demo import LOOPBACK, NAMES, free_ports
from autograder.services.store.identity import format_peers
from autograder.services.store.journal import JOURNAL
from autograder.services.store.status import StatusOk
from labs.node import (
    Aborted,
    MalformedRequest,
    Message,
    Node,
    PreconditionFailed,
    Request,
    RPCError,
)
from tests.services.store.test_commands import LONG, command

pytestmark = pytest.mark.slow
on_linux = pytest.mark.skipif(sys.platform != "linux", reason="needs prlimit and /proc")

SOLUTIONS = REPOSITORY / "solutions"
DESIGNS = REPOSITORY / "tests" / "suites" / "designs"
MIB = 1 << 20
T = TypeVar("T")


@dataclass(frozen=True)
class GetOk(Message):
    value: str
    version: int


@dataclass(frozen=True)
class Get(Request[GetOk]):
    key: str


@dataclass(frozen=True)
class PutOk(Message):
    pass


@dataclass(frozen=True)
class Put(Request[PutOk]):
    key: str
    value: str
    version: int = 0


class Group:
    """Server processes and a minimal client. Logs go to pipes, which a file size limit does not affect."""

    def __init__(self, folder: Path, names: tuple[str, ...] = NAMES) -> None:
        ports = free_ports(len(names))
        self.addresses = {name: (LOOPBACK, port) for name, port in zip(names, ports, strict=True)}
        self.peers = format_peers(self.addresses)
        self.folder = folder
        self.processes: dict[str, subprocess.Popen[str]] = {}

    def arguments(self, name: str, *options: object) -> list[str]:
        where = "--id", name, "--peers", self.peers, "--folder", self.folder
        return ["store", "serve", *map(str, (*where, *options))]

    def launch(self, name: str, *options: object) -> None:
        self.processes[name] = subprocess.Popen(
            [sys.executable, "-m", "autograder", *self.arguments(name, *options)],
            cwd=REPOSITORY, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True,
        )  # fmt: skip

    def start(self, names: tuple[str, ...], *options: object) -> None:
        for name in names:
            self.launch(name, *options)
        self.wait_until(lambda statuses: all(statuses[name] for name in names))

    def kill(self, *names: str) -> str:
        """Kill servers and return their logs."""
        killed = [self.processes.pop(name) for name in names]
        for process in killed:
            process.kill()
        return "".join(process.communicate()[1] for process in killed)

    def limit_files(self, size: int, *names: str) -> None:
        for name in names:
            limits = size, resource.RLIM_INFINITY
            resource.prlimit(self.processes[name].pid, resource.RLIMIT_FSIZE, limits)

    def run(self, work: Callable[[Node], Awaitable[T]]) -> T:
        return asyncio.run(asyncio.wait_for(run_client(self.addresses, work), LONG))

    def wait_until(self, condition: Callable[[Any], T | None]) -> T:
        async def poll(node: Node) -> T:
            while True:
                if found := condition(await fetch_statuses(node, [*self.processes])):
                    return found
                await asyncio.sleep(0.1)

        return self.run(poll)

    async def send(self, node: Node, request: Request[T]) -> T:
        while True:
            for name in self.processes:
                try:
                    return await node.call(name, request, 2.0)
                except (Aborted, MalformedRequest, PreconditionFailed):
                    raise
                except RPCError:
                    await asyncio.sleep(0.02)

    def put(self, entries: dict[str, str]) -> None:
        async def put_all(node: Node) -> None:
            for key, value in entries.items():
                with suppress(PreconditionFailed):  # an earlier attempt was executed
                    await self.send(node, Put(key, value))

        self.run(put_all)

    def get(self, key: str) -> str:
        return self.run(lambda node: self.send(node, Get(key))).value


@pytest.fixture
def group(request: pytest.FixtureRequest, tmp_path: Path) -> Iterator[Group]:
    made = Group(tmp_path / "data", getattr(request, "param", NAMES))
    yield made
    made.kill(*made.processes)


alone = pytest.mark.parametrize("group", [("n1",)], indirect=True, ids=["one server"])


def has_disk_error(status: StatusOk | None) -> bool:
    return bool(status and status.disk_error)


def have_started(statuses: dict[str, StatusOk | None]) -> bool:
    """Return whether all running servers are in the term of a leader."""
    terms = {status and status.term for status in statuses.values()}
    return len(terms) == 1 and find_leader(statuses) is not None


def root_with(design: str, tmp_path: Path) -> Path:
    """Return a solution directory with another Raft, and with a journal that must not be used."""
    root = shutil.copytree(SOLUTIONS, tmp_path / "root")
    if design != "reference":
        shutil.copytree(DESIGNS / design, root, dirs_exist_ok=True)
    (root / "raft" / "journal.py").write_text("raise ImportError('an outdated copy')\n")
    return root


def test_a_damaged_server_refuses_to_start_and_can_be_recovered(
    group: Group, tmp_path: Path
) -> None:
    group.start(NAMES)
    group.wait_until(have_started)
    group.kill("n3")  # so that it lacks the entries
    behind = shutil.copytree(group.folder / "n3", tmp_path / "behind")
    entries = {f"key{n}": f"balance {n}00" for n in range(10)}
    group.put(entries)
    logs = group.kill("n1", "n2")
    assert re.search(r"n[12]: elected leader in term \d", logs)
    assert f"n1: {group.folder / 'n1'} is empty, so this is a new server" in logs
    path = group.folder / "n1" / JOURNAL
    intact = path.read_bytes()
    for damaged in (
        b"",
        intact[: intact.index(b"balance 400")],
        intact.replace(b'"balance 400', b"#balance 400"),
        intact.replace(b"balance 400", b"balance 500"),
    ):
        path.write_bytes(damaged)
        refused = command(*group.arguments("n1"))
        assert (refused.returncode, path.read_bytes()) == (2, damaged)
        assert f"n1 will not start, because {path.parent} is damaged" in refused.stderr
    recover = shlex.split(refused.stderr.splitlines()[-1])[1:]

    group.start(("n3",))  # an emptied n1 and n3 would be a majority without the entries
    failed = command(*recover, "--timeout", 0.1)
    assert (failed.returncode, path.read_bytes()) == (1, damaged)
    assert "a majority must be running" in failed.stderr

    group.start(("n2",))
    done = command(*recover, "--timeout", LONG - 10)
    assert done.returncode == 0, done.stderr
    [backup] = group.folder.glob("n1.damaged-*")
    assert (backup / JOURNAL).read_bytes() == damaged
    group.kill("n2", "n3")
    shutil.rmtree(group.folder / "n3")
    shutil.copytree(behind, group.folder / "n3")  # so that only the recovered copy has the entries
    group.start(("n1", "n3"))
    assert {key: group.get(key) for key in entries} == entries


def test_a_running_server_is_not_recovered_into_another_directory(
    group: Group, tmp_path: Path
) -> None:
    group.start(NAMES)
    where = "--peers", group.peers, "--folder", tmp_path / "other"
    failed = command("store", "recover", "--id", "n1", *where, "--timeout", 2)
    assert (failed.returncode, "n1 is still running" in failed.stderr) == (1, True)
    assert not any((tmp_path / "other" / "n1").iterdir())


def test_a_server_that_has_moved_can_be_recovered(group: Group) -> None:
    group.start(NAMES)
    group.wait_until(have_started)
    group.kill(*NAMES)
    (group.folder / "n1" / JOURNAL).write_bytes(b"#raft-journal 2 damaged")
    moved = Group(group.folder)
    group.addresses, group.peers = moved.addresses, moved.peers
    group.start(("n2", "n3"), "--new-addresses")
    refused = command(*group.arguments("n1", "--new-addresses"))
    done = command(*shlex.split(refused.stderr.splitlines()[-1])[1:], "--timeout", LONG - 10)
    assert done.returncode == 0, done.stderr
    group.start(("n1",))


@alone
def test_a_torn_tail_is_repaired_and_logged(group: Group) -> None:
    group.start(("n1",))
    group.put({"kept": "yes", "torn": "yes"})
    group.kill("n1")
    path = group.folder / "n1" / JOURNAL
    path.write_bytes(path.read_bytes()[:-9])
    group.start(("n1",))
    assert group.get("kept") == "yes"
    log = group.kill("n1")
    assert "discarding an incomplete last record" in log
    assert "9 bytes that had been synced" in log
    with path.open("ab") as file:  # several records, of which only the start reached the disk
        file.write(b'\n#40 0123abcd\n{"after"'.ljust(200, b"\0"))
    group.start(("n1",))
    assert group.get("kept") == "yes"
    assert "zeros at the end of raft.journal" in group.kill("n1")


def test_a_directory_remembers_its_group_and_mode(group: Group) -> None:
    group.start(("n1", "n2"))
    group.put({"seat": "free"})
    group.kill("n1", "n2")
    only_n1 = group.peers.partition(",")[0]
    moved = Group(group.folder)
    for options, message in (
        (("--peers", only_n1), "members cannot change"),
        (("--sharded",), "first started without --sharded"),
        (("--peers", moved.peers), "add --new-addresses"),
    ):
        refused = command(*group.arguments("n1", *options))
        assert (refused.returncode, message in refused.stderr) == (2, True), refused.stderr
    group.addresses, group.peers = moved.addresses, moved.peers
    group.start(("n1", "n2"), "--new-addresses")
    group.kill("n1")
    group.start(("n1",))
    assert group.get("seat") == "free"


@on_linux
@pytest.mark.parametrize("design", ["reference", "raft_with_pre_votes", "raft_in_one_file"])
@pytest.mark.nightly
def test_a_leader_with_a_full_disk_gives_way(group: Group, design: str, tmp_path: Path) -> None:
    group.start(NAMES, "--root", root_with(design, tmp_path))
    group.put({"before": "1"})
    full = group.wait_until(find_leader)
    group.limit_files(10, full)
    group.put({"during": "2"})
    assert group.get("during") == "2"
    group.wait_until(lambda statuses: has_disk_error(statuses[full]))
    status = command("store", "status", "--peers", group.peers).stdout
    assert re.search(rf"^{full} .* cannot write .* disk error: File too large", status, re.M)

    group.limit_files(resource.RLIM_INFINITY, full)
    group.wait_until(lambda statuses: statuses[full] and not statuses[full].disk_error)
    other = next(name for name in NAMES if name != full)
    assert f"{full} reports a disk error" in group.kill(other)
    group.put({"after": "3"})  # needs the server whose disk was full
    log = group.kill(full)
    assert f"{full}: disk error: File too large" in log
    assert f"{full}: the disk is writable again" in log
    assert "Traceback" not in log


@on_linux
def test_status_fails_if_a_majority_cannot_write(group: Group) -> None:
    group.start(NAMES)
    group.put({"before": "1"})
    followers = {*NAMES} - {group.wait_until(find_leader)}
    group.limit_files(10, *followers)
    assert command("store", "get", "before", "--peers", group.peers, "--timeout", 0.5).returncode
    group.wait_until(lambda statuses: all(has_disk_error(statuses[name]) for name in followers))
    assert command("store", "status", "--peers", group.peers).returncode == 1
    group.limit_files(resource.RLIM_INFINITY, *followers)
    assert group.get("before") == "1"


@on_linux
@pytest.mark.parametrize("design", ["reference", "raft_with_pre_votes"])
@pytest.mark.nightly
def test_a_group_resumes_after_all_disks_were_full(
    group: Group, design: str, tmp_path: Path
) -> None:
    group.start(NAMES, "--root", root_with(design, tmp_path))
    group.put({"before": "1"})
    group.limit_files(10, *NAMES)
    assert command("store", "get", "before", "--peers", group.peers, "--timeout", 0.5).returncode
    group.wait_until(lambda statuses: all(map(has_disk_error, statuses.values())))
    time.sleep(1)  # for the messages in flight, each of which could cause a write
    group.limit_files(resource.RLIM_INFINITY, *NAMES)
    assert group.get("before") == "1"


@on_linux
@alone
def test_a_single_server_reports_a_full_disk_and_resumes(group: Group) -> None:
    group.start(("n1",))
    group.put({"before": "1"})
    group.limit_files(10, "n1")
    failed = command("store", "get", "before", "--peers", group.peers, "--timeout", 1)
    assert "n1 has a disk error: File too large" in failed.stderr
    assert command("store", "status", "--peers", group.peers).returncode == 1
    group.limit_files(resource.RLIM_INFINITY, "n1")
    assert group.get("before") == "1"


@alone
def test_a_request_above_the_limit_never_reaches_the_log(
    group: Group, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.delattr(ClientNode, "call")  # the server must not rely on the client's check
    group.start(("n1",))
    group.put({"small": "1"})
    path = group.folder / "n1" / JOURNAL
    before = path.read_bytes()
    for key, value in (("k", "x" * (MIB + 1)), ("k", "é" * (MIB // 2 + 1)), ("k" * 10 * MIB, "")):
        with pytest.raises(MalformedRequest, match="the limit is 1 MiB"):
            group.put({key: value})
    with pytest.raises(MalformedRequest, match="the limit is 1 MiB"):
        group.get("k" * (MIB + 1))
    assert path.read_bytes() == before
    group.put({"largest": "\n" * MIB})
    assert group.get("largest") == "\n" * MIB


def test_a_follower_catches_up_on_a_large_snapshot(group: Group) -> None:
    group.start(("n1", "n2"))
    group.put({f"key{n}": "x" * (MIB // 2) for n in range(5)})
    time.sleep(0.3)  # the leader's attempts to reach n3 fail meanwhile
    group.start(("n3",))
    group.wait_until(have_started)
    group.kill("n1")
    group.put({"after": "1"})  # needs n3
    assert "n3: restored a snapshot" in group.kill("n3")


@on_linux
@alone
@pytest.mark.parametrize("design", ["reference", "replicated_with_retries"])
@pytest.mark.nightly
def test_bytes_written_grow_linearly(group: Group, design: str, tmp_path: Path) -> None:
    group.start(("n1",), "--max-log", 2_000, "--root", root_with(design, tmp_path))

    def bytes_written() -> int:
        counters = Path(f"/proc/{group.processes['n1'].pid}/io").read_text()
        return int(re.findall(r"wchar: (\d+)", counters)[0])

    totals = [bytes_written()]
    for keys in (range(100), range(100, 1_000)):
        group.put({f"key{n}": "x" * 100 for n in keys})
        totals.append(bytes_written())
    assert totals[2] - totals[0] < 15 * (totals[1] - totals[0])
    assert "n1: took a snapshot" in group.kill("n1")
    group.start(("n1",))
    assert group.get("key0") == group.get("key999") == "x" * 100
