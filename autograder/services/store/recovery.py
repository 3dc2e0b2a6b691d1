"""Recovery of a stopped server's data directory from the leader's.

Emptying the directory is unsafe. The server could vote twice in one term, and could help elect a leader
that lacks an entry which was committed with its acknowledgment.

A copy of the leader's files is safe if no other server is in a later term. The leader then has every
committed entry and every entry that the server acknowledged in this term. The copy also holds the
leader's vote for itself, so the server cannot vote again in this term or an earlier one. This holds for
any correct Raft, whatever its files contain.
"""

from __future__ import annotations

import asyncio
import shutil
import tempfile
from collections.abc import Collection, Mapping
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import msgspec

from autograder.services.store.client import fetch_statuses, find_leader
from autograder.services.store.directory import RECOVERING, check_directory
from autograder.services.store.errors import DirectoryDamaged, DirectoryRejected
from autograder.services.store.host import ReplicaHost
from autograder.services.store.identity import Identity, format_peers, read_identity, write_identity
from autograder.services.store.journal import JOURNAL
from autograder.services.store.members import (
    Members,
    after_recovery,
    implied_members,
    read_members,
    write_members,
)
from autograder.services.store.status import StatusOk
from autograder.services.store.watermark import Watermark
from labs.node import Message, Node, NotSupported, Part, Request, RPCError, Unavailable, handler
from labs.node.disk import check_name, sync_path
from labs.node.hosts.tcp import Address

CHUNK = 4 << 20  # bytes in one reply
CHUNK_TIMEOUT = 10.0  # seconds
RETRY = 0.25  # seconds between attempts


class RecoveryFailed(Exception):
    """No safe copy is available."""


class Copy(msgspec.Struct):
    """A consistent copy of the leader's data files, from which another server is rebuilt."""

    source: Identity
    term: int
    files: dict[str, bytes]
    members: Members | None = None  # None from a release without member lists


@dataclass(frozen=True)
class CopyFilesOk(Message):
    """The reply to `CopyFiles`: one chunk of an encoded `Copy` that has `size` bytes in total."""

    chunk: bytes
    size: int


@dataclass(frozen=True)
class CopyFiles(Request[CopyFilesOk]):
    """A request for one chunk of the leader's data files, used to rebuild another server.

    Offset 0 starts a new copy and cancels the previous one.
    """

    client: str
    offset: int


class Donor(Part):
    """The component with which a leader sends its data files to `autograder store recover`."""

    def __init__(self, node: Node, raft: Any, host: ReplicaHost) -> None:
        self._raft = raft
        self._host = host
        self._client, self._copy = "", b""

    @handler
    async def copy_files(self, request: CopyFiles) -> CopyFilesOk:
        """Return the requested chunk of this server's files.

        The files are read in one step of the event loop, so they are consistent.
        """
        if request.offset == 0:
            if not self._raft.leads or self._host.disk_error:
                raise Unavailable(f"{self.node.id} is no longer the leader")
            self._client, self._copy = request.client, msgspec.msgpack.encode(self._read())
        elif request.client != self._client:
            raise Unavailable(f"{self.node.id} has started another copy")
        end = request.offset + CHUNK
        reply = CopyFilesOk(self._copy[request.offset : end], len(self._copy))
        if end >= len(self._copy):
            self._client, self._copy = "", b""
        return reply

    def _read(self) -> Copy:
        directory = self._host.directory
        try:
            check_directory(directory, self._host.identity)
        except DirectoryRejected as error:
            raise Unavailable(f"the directory of {self.node.id} is damaged too: {error}") from None
        paths = [directory / name for name in self.node.disk.names()]
        files = {path.name: path.read_bytes() for path in paths if path.is_file()}
        members = read_members(directory, self._host.identity.peers)
        return Copy(self._host.identity, self._raft.term, files, members)


def safe_source(
    statuses: Mapping[str, StatusOk | None], stopped: Collection[str], group_size: int
) -> tuple[str, int]:
    """Return the leader from which it is safe to copy files, and its term.

    `statuses` has the status of every server except the one that is being recovered.

    Raises:
        RecoveryFailed: A copy of the leader's files is not known to be safe.
    """
    # A server with an empty directory knows no term, and is no candidate.
    replies = {name: status for name, status in statuses.items() if status and not status.waits_for}
    if 2 * len(replies) <= group_size:
        raise RecoveryFailed(
            f"{len(replies)} of the group's {group_size} servers replied, but a majority must be running"
        )
    # A silent server may be a candidate that still counts one of the lost votes.
    if silent := [name for name in statuses if statuses[name] is None and name not in stopped]:
        raise RecoveryFailed(
            f"{silent[0]} did not reply. If you are sure that its process is not running, add "
            f"--stopped {silent[0]}"
        )
    leader, term = find_leader(replies), max(status.term for status in replies.values())
    if leader is None or replies[leader].term < term:
        raise RecoveryFailed(f"the group has no leader in its latest term, {term}")
    return leader, term


async def fetch(
    node: Node, name: str, peers: Mapping[str, Address], stopped: Collection[str], timeout: float
) -> Copy:
    """Download a safe copy for the server `name`, retrying for `timeout` seconds."""
    loop = asyncio.get_running_loop()
    deadline = loop.time() + timeout
    while True:
        try:
            statuses = await fetch_statuses(node, [*peers])
            if statuses.pop(name) is not None:  # the copy would lack its later votes and entries
                raise RecoveryFailed(f"{name} is still running. Stop it, and check --folder")
            return await _download(node, *safe_source(statuses, stopped, len(peers)))
        except NotSupported:
            raise RecoveryFailed("the leader runs an older version: upgrade it first") from None
        except (RecoveryFailed, RPCError) as error:
            if loop.time() >= deadline:
                raise RecoveryFailed(str(error)) from None
        await asyncio.sleep(RETRY)


async def _download(node: Node, leader: str, term: int) -> Copy:
    data, size = bytearray(), 1
    while len(data) < size:
        reply = await node.call(leader, CopyFiles(node.id, len(data)), CHUNK_TIMEOUT)
        data += reply.chunk
        size = reply.size
    copy = msgspec.msgpack.decode(data, type=Copy)
    if copy.term != term:
        raise RecoveryFailed(f"the term changed from {term} to {copy.term}")
    return copy


def install(
    directory: Path, name: str, peers: dict[str, Address], copy: Copy, new_addresses: bool = False
) -> Path | None:
    """Replace the directory's files with a copy. Return the backup of the old files, if any."""
    if copy.source.peers != peers:
        raise DirectoryRejected(
            f"{copy.source.name} belongs to the group {format_peers(copy.source.peers)}, but --peers "
            f"is {format_peers(peers)}. Nothing was changed."
        )
    identity = Identity(name, peers, copy.source.sharded)
    with suppress(DirectoryDamaged):
        if (stored := read_identity(directory)) is not None:
            stored.check(identity, directory, new_addresses)
    for file in copy.files:
        check_name(file)
    old = [path for path in directory.iterdir() if path.name != RECOVERING and path.is_file()]
    backup = Path(tempfile.mkdtemp("", f"{name}.damaged-", directory.parent)) if old else None
    (directory / RECOVERING).touch()
    sync_path(directory)
    for path in old:
        shutil.move(path, str(backup))
    for file, data in copy.files.items():
        (directory / file).write_bytes(data)
        sync_path(directory / file)
    write_identity(directory, identity)
    write_members(directory, after_recovery(copy.members or implied_members(peers), name))
    if JOURNAL in copy.files:
        Watermark(directory).advance()
    (directory / RECOVERING).unlink()
    sync_path(directory)
    return backup
