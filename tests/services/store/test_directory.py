"""The checks of a data directory before a server starts, and the conditions for a safe recovery."""

from __future__ import annotations

import errno
import shutil
from contextlib import suppress
from itertools import product
from pathlib import Path
from unittest.mock import Mock

import pytest
from msgspec.structs import replace

from autograder.cli.runtime import InputError
from autograder.cli.store.serve import lock_directory
from autograder.services.store import identity, watermark
from autograder.services.store.directory import RECOVERING, check_directory, discard_zeros, locked
from autograder.services.store.errors import DirectoryDamaged, DirectoryRejected
from autograder.services.store.host import ReplicaHost
from autograder.services.store.identity import Identity, write_identity
from autograder.services.store.journal import JOURNAL
from autograder.services.store.recovery import Copy, RecoveryFailed, install, safe_source
from autograder.services.store.status import StatusOk
from labs.node import Unavailable, messages
from labs.node.disk import DiskAnswer, DiskOperation
from tests.services.store.test_faults import MIB, Get, Put, PutOk
from tests.services.store.test_journal import (
    APPENDED,
    SNAPSHOT,
    changed_bytes,
    format_1,
    journal,
    written,
)
from tests.upgrades.archives import extract

PEERS = {f"n{n}": ("127.0.0.1", n) for n in (1, 2, 3)}
N1 = Identity("n1", PEERS, sharded=False)


@pytest.fixture
def directory(tmp_path: Path) -> Path:
    """The directory of n1, with a snapshot and appended records."""
    path = tmp_path / "n1"
    host = ReplicaHost(N1, path)
    opened = journal.Journal(host.disk)
    opened.append({"term": 1, "vote": "n2"})
    opened.replace(SNAPSHOT)
    for record in APPENDED:
        opened.append(record)
    host.commit()
    write_identity(path, N1)
    check_directory(path, N1)
    return path


def files(directory: Path) -> dict[str, bytes]:
    return {path.name: path.read_bytes() for path in directory.iterdir()}


def test_every_cut_is_rejected_or_logged(directory: Path, caplog: pytest.LogCaptureFixture) -> None:
    caplog.set_level("INFO")
    before, last = files(directory), len(written(SNAPSHOT, APPENDED[:-1]))
    for length in range(len(before[JOURNAL])):
        (directory / watermark.FILE).write_bytes(before[watermark.FILE])
        (directory / JOURNAL).write_bytes(before[JOURNAL][:length])
        if length <= last:
            with pytest.raises(DirectoryDamaged):
                check_directory(directory, N1)
            continue
        caplog.clear()
        check_directory(directory, N1)
        assert journal.Journal(ReplicaHost(N1, directory).disk).records == SNAPSHOT + APPENDED[:-1]
        assert "discarding an incomplete last record" in caplog.text


def test_zeros_in_a_synced_record_are_not_a_torn_tail(directory: Path) -> None:
    data = (directory / JOURNAL).read_bytes()
    for length in range(len(data)):
        (directory / JOURNAL).write_bytes(data[:length].ljust(len(data), b"\0"))
        with pytest.raises(DirectoryDamaged):
            check_directory(directory, N1)


@pytest.mark.slow
def test_no_power_loss_makes_a_directory_look_damaged(
    directory: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    perform_now, after_loss = ReplicaHost._perform_now, tmp_path / "after"
    after_loss.mkdir()
    synced = (directory / JOURNAL).read_bytes()
    watermarks = {(directory / watermark.FILE).read_bytes()}  # never synced, so any may survive

    def perform(host: ReplicaHost, operation: DiskOperation) -> DiskAnswer:
        nonlocal synced
        answer = perform_now(host, operation)
        now = files(directory)
        if watermark.FILE in now:
            watermarks.add(now[watermark.FILE])
        else:
            watermarks.clear()
        data = now[JOURNAL]
        journals = {synced, data}
        if data.startswith(synced):
            cuts = {data[:length] for length in range(len(synced), len(data) - 1, 7)}
            journals |= cuts | {cut.ljust(len(data), b"\0") for cut in cuts}
        if operation.verb == "sync" or (operation.verb, operation.name) == ("fsync", JOURNAL):
            synced, journals = data, {data}
        for surviving, mark in product(journals, {b"", *watermarks}):
            (after_loss / JOURNAL).write_bytes(surviving)
            (after_loss / watermark.FILE).write_bytes(mark)
            check_directory(after_loss, N1)
            discard_zeros(after_loss)
            journal.parse((after_loss / JOURNAL).read_bytes())
        return answer

    monkeypatch.setattr(ReplicaHost, "_perform_now", perform)
    opened = journal.Journal(ReplicaHost(N1, directory).disk)
    for _ in range(2):
        for record in APPENDED:
            opened.append(record)
        opened.replace(SNAPSHOT)
    assert synced == written(SNAPSHOT, [])


def test_a_missing_or_exchanged_journal_is_rejected(directory: Path) -> None:
    (directory / JOURNAL).write_bytes(written([], APPENDED * 3))
    with pytest.raises(DirectoryDamaged, match="differs from the data that had been synced"):
        check_directory(directory, N1)
    (directory / JOURNAL).unlink()
    with pytest.raises(DirectoryDamaged, match="is missing"):
        check_directory(directory, N1)


@pytest.mark.parametrize("failing", range(12))
def test_a_failed_sync_leaves_a_usable_directory(
    directory: Path, monkeypatch: pytest.MonkeyPatch, failing: int
) -> None:
    calls = iter(range(100))

    def flush(descriptor: int) -> None:
        if next(calls) == failing:
            raise OSError(errno.EIO, "Input/output error")

    monkeypatch.setattr("labs.node.disk.flush", flush)
    host = ReplicaHost(N1, directory)
    with suppress(OSError, Unavailable):
        opened = journal.Journal(host.disk)
        for _ in range(10):
            opened.append(APPENDED[0])
            opened.replace(SNAPSHOT)
    assert host.disk_error.startswith("Input/output error")
    check_directory(directory, N1)


def test_a_torn_watermark_does_not_stop_a_server(directory: Path) -> None:
    data = (directory / watermark.FILE).read_bytes()
    for damaged in (b"", data[:10], data.replace(b"0", b"1", 1)):
        (directory / watermark.FILE).write_bytes(damaged)
        check_directory(directory, N1)


def test_the_solution_does_not_see_the_files_of_the_store(directory: Path) -> None:
    (directory / ".new-0123456789abcdef").touch()  # left by a killed server
    assert ReplicaHost(N1, directory).disk.names() == [JOURNAL]


@pytest.mark.parametrize(
    ("changes", "message"),
    [
        ({"name": "n2"}, "belongs to server n1, but --id is n2"),
        ({"peers": {"n1": PEERS["n1"]}}, "members cannot change"),
        ({"peers": PEERS | {"n4": ("127.0.0.1", 4)}}, "members cannot change"),
        ({"peers": PEERS | {"n3": ("127.0.0.1", 4)}}, "add --new-addresses"),
        ({"sharded": True}, "first started without --sharded"),
    ],
)
def test_another_identity_is_rejected(
    directory: Path, changes: dict[str, object], message: str
) -> None:
    before, requested = files(directory), replace(N1, **changes)
    with pytest.raises(DirectoryRejected, match=message):
        check_directory(directory, requested)
    if "--new-addresses" in message:
        check_directory(directory, requested, new_addresses=True)
    else:
        with pytest.raises(DirectoryRejected, match=message):
            check_directory(directory, requested, new_addresses=True)
    assert files(directory) == before


def test_the_order_of_peers_does_not_matter(directory: Path) -> None:
    check_directory(directory, replace(N1, peers=dict(reversed(PEERS.items()))))


def test_every_flipped_bit_of_the_identity_is_rejected(directory: Path) -> None:
    path = directory / identity.FILE
    for damaged in changed_bytes(path.read_bytes().strip()):
        path.write_bytes(damaged)
        with pytest.raises(DirectoryRejected):
            identity.read_identity(directory)


@pytest.mark.parametrize(
    ("file", "data"), [(JOURNAL, b"#raft-journal 7 x"), (identity.FILE, b'{"format":7}')]
)
def test_a_later_format_is_rejected(directory: Path, file: str, data: bytes) -> None:
    (directory / file).write_bytes(data)
    with pytest.raises(DirectoryRejected, match=r"has format 7, .* Upgrade .* is damaged"):
        check_directory(directory, N1)


def test_a_directory_is_locked_under_every_path(directory: Path, tmp_path: Path) -> None:
    (tmp_path / "link").symlink_to(directory)
    with (
        locked(directory),
        pytest.raises(DirectoryRejected, match="another server is using"),
        locked(tmp_path / "link"),
    ):
        pass


def test_lock_is_held_until_it_is_closed(tmp_path: Path) -> None:
    held = lock_directory(tmp_path, "n1")
    with pytest.raises(InputError, match="another server is using"):
        lock_directory(tmp_path, "n1")
    held.close()
    lock_directory(tmp_path, "n1").close()


@pytest.mark.parametrize("path", ["replicated/n1", "sharded/A1", "sharded/B1", "sharded/n1"])
def test_an_old_directory_is_adopted_only_in_its_own_mode(path: str, tmp_path: Path) -> None:
    old = extract("dedae34.tar.xz", tmp_path) / path
    sharded = old.name != "n1"
    requested = Identity(old.name, PEERS | {old.name: ("127.0.0.1", 9)}, sharded)
    check_directory(old, requested)
    with pytest.raises(DirectoryRejected, match="--sharded"):
        check_directory(old, replace(requested, sharded=not sharded))


def test_an_old_directory_is_checked_for_plausibility(tmp_path: Path) -> None:
    entries = [{"after": n, "entries": [[1, ["get", "k"]]]} for n in range(3)]
    data = format_1([{"term": 1, "vote": "n2"}, *entries])
    for damaged in (data.replace(b'"after":1', b'"after":3'), data.replace(b"vote", b"vode")):
        (tmp_path / JOURNAL).write_bytes(damaged)
        with pytest.raises(DirectoryDamaged, match="record"):
            check_directory(tmp_path, N1)
    (tmp_path / JOURNAL).write_bytes(data)
    check_directory(tmp_path, N1)
    with pytest.raises(DirectoryRejected, match="a vote for n2, which is not in --peers"):
        check_directory(tmp_path, replace(N1, peers={"n1": PEERS["n1"]}))


def test_a_journal_that_the_previous_release_compacted_is_accepted(directory: Path) -> None:
    (directory / JOURNAL).write_bytes(format_1(SNAPSHOT))
    check_directory(directory, N1)


def test_a_large_transfer_is_not_repeated_to_a_silent_peer(tmp_path: Path) -> None:
    host = ReplicaHost(N1, tmp_path)
    put = Put("key", "x" * MIB)
    host.transmit(messages.encode("n1", "n2", put, msg_id=1))
    host.transmit(messages.encode("n1", "n3", Put("key", "small"), msg_id=2))
    requests = [("n2", put), ("n2", Get("key")), ("n3", put)]
    assert [host.should_drop(*each) for each in requests] == [True, False, False]
    assert host._accept(messages.encode("n2", "n1", PutOk(), in_reply_to=1))
    assert not host.should_drop("n2", put)


LEADER, FOLLOWER = StatusOk(5, True, 0), StatusOk(5, False, 0)


@pytest.mark.parametrize(
    ("statuses", "message"),
    [
        ([LEADER, None], "a majority must be running"),
        ([FOLLOWER, FOLLOWER], "no leader"),
        ([LEADER, StatusOk(6, False, 0)], "no leader in its latest term, 6"),
        ([LEADER, FOLLOWER, FOLLOWER, None], "add --stopped n5"),
    ],
)
def test_an_unsafe_copy_is_not_made(statuses: list[StatusOk | None], message: str) -> None:
    named = {f"n{n}": status for n, status in enumerate(statuses, 2)}
    with pytest.raises(RecoveryFailed, match=message):
        safe_source(named, (), len(statuses) + 1)


def test_a_stopped_server_need_not_reply() -> None:
    statuses = {"n2": FOLLOWER, "n3": LEADER, "n4": FOLLOWER, "n5": None}
    assert safe_source(statuses, ["n5"], 5) == ("n3", 5)


def test_a_copy_from_another_group_is_rejected(directory: Path) -> None:
    before, others = files(directory), PEERS | {"n3": ("127.0.0.1", 4)}
    for peers in (PEERS, others):
        with pytest.raises(DirectoryRejected, match="belongs to the group"):
            install(directory, "n1", peers, Copy(Identity("n2", others, False), 5, {}))
    assert files(directory) == before


def test_an_interrupted_recovery_must_be_repeated(
    directory: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    copy = Copy(replace(N1, name="n2"), 5, {JOURNAL: written(SNAPSHOT, [])})
    before = files(directory)
    with monkeypatch.context() as patch:
        patch.setattr(shutil, "move", Mock(side_effect=KeyboardInterrupt))
        with pytest.raises(KeyboardInterrupt):
            install(directory, "n1", PEERS, copy)
    with pytest.raises(DirectoryDamaged, match="recovery was interrupted"):
        check_directory(directory, N1)
    backup = install(directory, "n1", PEERS, copy)
    check_directory(directory, N1)
    assert backup is not None
    assert files(backup) == before
    assert files(directory)[JOURNAL] == copy.files[JOURNAL]
    assert RECOVERING not in files(directory)
