"""Concurrent puts share an fsync, and no message leaves a server before the writes that precede it."""

from __future__ import annotations

import asyncio
import errno
import os
from collections.abc import Awaitable, Callable
from pathlib import Path
from typing import Any

import pytest

from autograder.services.store.directory import check_directory
from autograder.services.store.host import DiskFailed, ReplicaHost
from autograder.services.store.identity import Identity
from autograder.services.store.journal import JOURNAL
from labs.node import Node, Unavailable, handler, messages
from labs.node.disk import DiskAnswer, DiskOperation, FolderDisk
from labs.node.hosts.tcp import TcpHost, listen
from labs.node.node import create
from tests.services.store.test_faults import Get, GetOk, Put, PutOk
from tests.services.store.test_journal import journal

ALONE = Identity("n1", {"n1": ("127.0.0.1", 1)}, sharded=False)
APPEND, FSYNC = f"append {JOURNAL}", f"fsync {JOURNAL}"


class Server(Node):
    """A server that writes each put to a journal before it replies, as Raft does."""

    def __init__(self) -> None:
        self.journal = journal.Journal(self.disk)
        self.journal.append({"key": "first"})
        self.journal.append({"key": "second"})

    @handler
    async def put(self, request: Put) -> PutOk:
        self.journal.append({"key": request.key})
        return PutOk()

    @handler
    async def get(self, request: Get) -> GetOk:
        return GetOk(self.journal.records[-1]["key"], 1)


class Rig:
    """A `Server` on a `ReplicaHost`, with a record of what reaches the disk and the network.

    Attributes:
        events: The disk operations, and the types of the messages that were sent.
        failing: The verbs that fail. A failed fsync loses the unsynced data, as it may on Linux.
    """

    def __init__(self, directory: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        self.events: list[str] = []
        self.failing: set[str] = set()
        self._path, self._synced = directory / JOURNAL, 0
        self._real_perform = FolderDisk(directory).perform
        monkeypatch.setattr("labs.node.disk.flush", lambda descriptor: None)
        monkeypatch.setattr(FolderDisk, "perform", self._perform)
        monkeypatch.setattr(TcpHost, "transmit", self._transmit)
        self.host = ReplicaHost(ALONE, directory)
        self.server = create(Server, self.host, {})

    def _perform(self, operation: DiskOperation) -> DiskAnswer:
        if operation.verb in self.failing:
            if operation.verb == "fsync":
                size = self._path.stat().st_size
                os.truncate(self._path, self._synced)
                os.truncate(self._path, size)
            raise OSError(errno.EIO, "Input/output error")
        self.events.append(f"{operation.verb} {operation.name}".strip())
        if self.events[-1] == FSYNC:
            self._synced = self._path.stat().st_size
        return self._real_perform(operation)

    def _transmit(self, line: bytes) -> None:
        self.events.append(messages.decode_header(messages.decode_envelope(line).body).type)

    def run(self, action: Callable[[], Awaitable[None]]) -> list[str]:
        """Run `action` and everything that it schedules, and return the events."""

        async def run() -> None:
            await action()
            for _ in range(3):
                await asyncio.sleep(0)

        self.events = []
        asyncio.run(run())
        return self.events

    def receive(self, *requests: Any) -> list[str]:
        """Deliver the requests at once, and return the events."""

        async def deliver() -> None:
            for number, request in enumerate(requests):
                self.server._wiring.receive(messages.encode("c1", "n1", request, msg_id=number))

        return self.run(deliver)

    def stored_keys(self) -> list[str]:
        """Return the keys that a restarted server would find."""
        check_directory(self._path.parent, ALONE)
        return [record["key"] for record in journal.parse(self._path.read_bytes()).records]


@pytest.fixture
def rig(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Rig:
    return Rig(tmp_path, monkeypatch)


@pytest.mark.parametrize("puts", [1, 16])
def test_concurrent_puts_share_an_fsync_that_precedes_their_replies(rig: Rig, puts: int) -> None:
    for _ in range(2):
        events = rig.receive(*(Put(f"key {n}", "") for n in range(puts)))
        assert events == [APPEND] * puts + [FSYNC] + ["put_ok"] * puts


def test_a_reply_waits_only_for_earlier_writes(rig: Rig) -> None:
    events = rig.receive(Get("a"), Put("a", ""), Get("a"))
    assert events == ["get_ok", APPEND, FSYNC, "put_ok", "get_ok"]


def test_a_request_waits_too_and_messages_keep_their_order(rig: Rig) -> None:
    async def act() -> None:
        rig.server.journal.append({"key": "a"})
        rig.server.send("c1", Put("a", ""))
        rig.server.disk.sync()
        rig.server.send("c1", Get("a"))

    assert rig.run(act) == [APPEND, FSYNC, "sync", "put", "get"]


def test_no_other_change_overtakes_a_postponed_fsync(rig: Rig) -> None:
    async def act() -> None:
        rig.server.journal.append({"key": "a"})
        rig.server.disk.open("other", "ab").write(b"depends on a")
        rig.server.journal.append({"key": "b"})
        rig.server.journal.append({"key": "c"})
        rig.server.journal.replace([{"key": "snapshot"}])

    new = [f"{verb} {journal.NEW}" for verb in ("create", "append", "fsync", "replace")]
    assert rig.run(act) == [APPEND, FSYNC, "append other", *[APPEND, FSYNC] * 2, *new, "sync"]


def test_after_a_failed_fsync_the_server_is_silent_until_it_has_written_again(rig: Rig) -> None:
    async def report() -> None:
        rig.server.send("c1", DiskFailed("n1", rig.host.disk_error))

    rig.receive(Put("a", ""))
    rig.failing = {"fsync"}
    assert rig.receive(Put("b", ""), Put("c", "")) == [APPEND, APPEND]
    assert rig.host.disk_error.startswith("Input/output error")
    assert set(rig.receive(Get("c"), Put("refused", ""))) == {APPEND}
    assert rig.run(report)[-1] == "disk_failed"
    assert rig.stored_keys() == ["first", "second", "a"]

    rig.failing = set()
    assert rig.receive(Get("c")) == [APPEND, APPEND, FSYNC, "get_ok"]
    assert (rig.stored_keys()[2:], rig.host.disk_error) == (["a", "b", "c"], "")


def test_a_failed_append_is_refused_and_the_earlier_ones_are_synced(rig: Rig) -> None:
    async def act() -> None:
        rig.server.journal.append({"key": "a"})
        rig.failing = {"append"}
        with pytest.raises(Unavailable):
            rig.server.journal.append({"key": "b"})

    assert rig.run(act) == [APPEND, FSYNC]
    assert rig.receive(Get("a")) == ["get_ok"]
    assert rig.host.disk_error.startswith("Input/output error")


def test_a_server_syncs_the_files_that_a_killed_process_left(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    synced: list[int] = []
    monkeypatch.setattr("labs.node.disk.flush", lambda each: synced.append(os.fstat(each).st_ino))
    (tmp_path / "log").write_bytes(b"only in the cache")

    class Reader(Node):
        def __init__(self) -> None:
            assert (tmp_path / "log").stat().st_ino in synced

        async def main(self) -> None:
            pass

    asyncio.run(ReplicaHost(ALONE, tmp_path).run(Reader, {}, listen(("127.0.0.1", 0))))
