"""Limits on the data that a run's nodes send to the grader and store in their shared directory."""

from __future__ import annotations

import glob
import os
import tempfile
from collections.abc import Iterable, Iterator
from contextlib import suppress
from itertools import chain

from autograder.cluster.errors import NodeFault
from autograder.cluster.hosts.machine import TEMPORARY, is_shortage
from labs.node.hosts import control
from labs.node.hosts.control import Report
from labs.node.messages import DECODE_ERRORS

MAX_REPORT_BYTES = 1 << 29  # for all nodes together
MAX_STORED_BYTES = 1 << 30
MAX_FILES = 20_000
SCAN_INTERVAL = 500  # the maximum number of checks between two scans of the directory
_MIN_ROOM, _MAX_ROOM = 1 << 20, 1 << 26  # bytes; see `DirectoryQuota.shortage`
_MIN_INODES = 16


class RunQuota:
    """The limits on how much all nodes of a run may send, print and store.

    Every report from a node passes through `decode`, which enforces them.
    """

    def __init__(self) -> None:
        self._left = MAX_REPORT_BYTES
        self._quota: DirectoryQuota | None = None

    def watch(self, folder: str) -> None:
        """Start enforcing the storage limits on a directory."""
        self._quota = self._quota or DirectoryQuota(folder)

    def add_process(self, pid: int) -> None:
        """Also count the files that a node keeps open in the directory after removing their names."""
        if self._quota is not None:
            self._quota.pids.append(pid)

    def decode(self, node: str, frame: bytes) -> Report:
        """Decode a report, or raise `NodeFault` if it is invalid or a limit is exceeded."""
        self._left -= len(frame)
        if self._left < 0:
            raise NodeFault(
                node, f"the nodes have sent and printed over {MAX_REPORT_BYTES >> 20} MiB in total"
            )
        if self._quota is not None:
            self.check_storage(node)
        try:
            return control.decode_report(frame)
        except DECODE_ERRORS as error:
            raise NodeFault(node, f"broke the control protocol: {error}") from None

    def check_storage(self, node: str) -> None:
        """Raise `NodeFault` for `node`, the last one to run, if a storage limit is exceeded."""
        if self._quota is not None and self._quota.is_exceeded():
            raise NodeFault(
                node,
                f"the shared directory holds over {MAX_STORED_BYTES >> 20} MiB, "
                f"or over {MAX_FILES:,} files",
            )

    def shortage(self) -> str:
        """See `DirectoryQuota.shortage`."""
        return "" if self._quota is None else self._quota.shortage()

    def risk(self) -> str:
        """See `DirectoryQuota.risk`."""
        return "" if self._quota is None else self._quota.risk()


class DirectoryQuota:
    """A storage limit that is cheap to check, because it scans only when free space has dropped.

    It also scans periodically, since other programs may free space while the directory grows.

    A node reports before it removes or replaces a file. So the checks also see a full disk, even if the
    program catches the error and cleans up.
    """

    def __init__(self, folder: str) -> None:
        self._folder = folder
        self.pids: list[int] = []
        self._fewest_bytes, self._fewest_inodes = MAX_STORED_BYTES, MAX_FILES  # available so far
        self._was_read_only = self._was_exceeded = False
        self._blocks, self._inodes = self._free()
        self._checks = 0

    def is_exceeded(self) -> bool:
        """Return whether the directory is over a limit."""
        self._checks += 1
        blocks, inodes = self._free()
        is_fuller = (
            self._blocks - blocks >= MAX_STORED_BYTES // 2
            or self._inodes - inodes >= MAX_FILES // 2
        )
        if not is_fuller and self._checks % SCAN_INTERVAL:
            return False
        self._blocks, self._inodes = blocks, inodes  # another program may have used the space
        return self._size() is None

    def _size(self) -> int | None:
        """Return the bytes that the directory uses, or None if it is over a limit."""
        size = 0
        sizes = chain(disk_usage(self._folder), _unnamed_usage(self._folder, self.pids))
        for number, entry_size in enumerate(sizes, start=1):
            size += entry_size
            if size > MAX_STORED_BYTES or number > MAX_FILES:
                self._was_exceeded = True
                return None
        return size

    def _free(self) -> tuple[int, int]:
        """Return the file system's free bytes and inodes."""
        stats = os.statvfs(self._folder)
        if stats.f_blocks:  # a file system without a limit reports 0
            self._fewest_bytes = min(self._fewest_bytes, stats.f_bavail * stats.f_frsize)
        if stats.f_files:
            self._fewest_inodes = min(self._fewest_inodes, stats.f_favail)
        self._was_read_only |= bool(stats.f_flag & os.ST_RDONLY)
        return stats.f_bfree * stats.f_frsize, stats.f_ffree

    def shortage(self) -> str:
        """Describe how the file system has failed a directory that kept within its limits, or return "".

        The file system must always have had room for as much again as the directory holds, because the
        checks miss a file that a node creates and closes without giving it a name. It must also accept
        that much now, since its statistics show neither a user's quota nor a broken disk.
        """
        if self._was_exceeded or (size := self._size()) is None:
            return ""
        room = min(max(size, _MIN_ROOM), _MAX_ROOM)
        if self._was_read_only:
            return f"{TEMPORARY} was read-only"
        if self._fewest_bytes < room:
            return f"{TEMPORARY} ran out of space"
        if self._fewest_inodes < _MIN_INODES:
            return f"{TEMPORARY} ran out of inodes"
        return write_problem(os.path.dirname(self._folder), room)

    def risk(self) -> str:
        """Describe a file system that others could have filled between two checks, or return ""."""
        if self._was_exceeded:
            return ""
        if self._fewest_bytes < MAX_STORED_BYTES:
            return f"{TEMPORARY} had only {self._fewest_bytes >> 20} MiB of free space"
        if self._fewest_inodes < MAX_FILES:
            return f"{TEMPORARY} had only {self._fewest_inodes:,} free inodes"
        return ""


def write_problem(folder: str, size: int = _MIN_ROOM) -> str:
    """Describe why a file of `size` bytes cannot be written in a temporary directory, or return ""."""
    try:
        with tempfile.TemporaryFile(dir=folder) as file:
            file.write(bytes(size))
    except OSError as error:
        return f'writing to {TEMPORARY} failed with "{error.strerror}"'
    return ""


def _unnamed_usage(folder: str, pids: Iterable[int]) -> Iterable[int]:
    """Return the bytes used by each removed file in a tree that a process keeps open (Linux only)."""
    sizes = {}
    for pid in pids:
        for link in glob.glob(f"/proc/{pid}/fd/*"):
            with suppress(OSError):  # closed during the scan
                status = os.stat(link)
                if not status.st_nlink and os.readlink(link).startswith(os.path.join(folder, "")):
                    sizes[status.st_ino] = status.st_blocks * 512
    return sizes.values()


def disk_usage(folder: str) -> Iterator[int]:
    """Yield the bytes used by each entry in a tree. An unreadable entry counts as over the limit."""
    unvisited = [folder]
    while unvisited:
        try:
            with os.scandir(unvisited.pop()) as entries:
                for entry in entries:
                    yield entry.stat(follow_symlinks=False).st_blocks * 512
                    if entry.is_dir(follow_symlinks=False):
                        unvisited.append(entry.path)
        except FileNotFoundError:  # removed during the scan
            continue
        except OSError as error:
            if is_shortage(error):
                raise
            yield MAX_STORED_BYTES + 1
