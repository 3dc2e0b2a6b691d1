"""A node's disk, which holds the only state that survives a crash.

    with self.disk.open("log", "ab") as file:
        file.write(b"entry")
        file.fsync()                        # now the bytes are durable
    self.disk.replace("log.new", "log")     # atomic: a reader sees the old file or the new one
    self.disk.sync()                        # fsync of the directory: now the names are durable too

The docstring of `Disk`, below, lists the guarantees.
"""

from __future__ import annotations

import errno
import functools
import os
import weakref
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from types import TracebackType
from typing import ClassVar, Literal

import msgspec

from labs.node.errors import UsageError

_UNSUPPORTED = errno.ENOTSUP, errno.EOPNOTSUPP, errno.EINVAL, errno.ENOTTY, errno.ENODEV


class DiskOperation(msgspec.Struct, array_like=True, tag=True):
    """A request to a disk."""

    verb: Literal[
        "read", "create", "append", "fsync", "replace", "remove", "names", "sync", "lock", "unlock"
    ]
    name: str = ""
    data: bytes = b""
    target: str = ""


class DiskAnswer(msgspec.Struct, array_like=True):
    """A disk's response to a `DiskOperation`.

    Attributes:
        data: The contents of the file that was read.
        names: The names of all files.
        missing: The file does not exist.
        full: The disk has no space left.
        locked: The file is already locked.
        failed: The disk had an I/O error.
        room: After an append, the number of bytes that are known to be free.
    """

    data: bytes = b""
    names: list[str] = []
    missing: bool = False
    full: bool = False
    locked: bool = False
    failed: bool = False
    room: int = 0


Perform = Callable[[DiskOperation], DiskAnswer]


class Disk:
    """A directory of files that survives a crash of its node. Use it through `Node.disk`.

    There are no subdirectories. You can read a whole file, replace it, or append to it. Like
    operations on a real disk, all methods block, so you don't await them.

    If only the process crashes, every completed write survives. A **power loss** may also undo
    changes that were not synced:

    - Until `DiskFile.fsync`, a file may lose its most recent bytes, and its truncation by mode `"wb"`
      may be undone.
    - Until `Disk.sync`, the most recent creations, renames and removals may be undone.

    Disk failures raise `OSError`. Its `errno` is `ENOSPC` if the disk is full, in which case part of
    the data may have been written, and `EIO` for an I/O error. An invalid file name, such as one with
    a `/`, raises `UsageError`.

    Attributes:
        folder: The path of a real directory, for libraries that manage their own files, such as a
            database. It may not exist yet. A crash leaves it unchanged, and power loss is not
            simulated in it.
    """

    def __init__(self, perform: Perform, folder: str = "") -> None:
        self._perform = perform
        self.folder = folder

    def open(self, name: str, mode: str = "rb") -> DiskFile:
        """Open a file.

        Args:
            name: The file's name.
            mode: `"rb"` to read, `"wb"` to create or truncate the file and write to it, or `"ab"` to
                append. In mode `"ab"`, a missing file is created by the first write.

        Returns:
            The open file, which can be used in a `with` statement.

        Raises:
            FileNotFoundError: If the mode is `"rb"` and the file does not exist.
        """
        check_name(name)
        if mode not in ("rb", "wb", "ab"):
            raise UsageError(f"disk.open({name!r}, {mode!r}): the mode must be 'rb', 'wb' or 'ab'")
        data = self._do(DiskOperation("read", name)).data if mode == "rb" else b""
        if mode == "wb":
            self._do(DiskOperation("create", name))
        return DiskFile(name, mode, data, self._do)

    def replace(self, source: str, target: str) -> None:
        """Atomically rename `source` to `target`, overwriting `target` if it exists.

        Raises:
            FileNotFoundError: If `source` does not exist.
        """
        check_name(source)
        check_name(target)
        self._do(DiskOperation("replace", source, target=target))

    def remove(self, name: str) -> None:
        """Delete a file.

        Raises:
            FileNotFoundError: If the file does not exist.
        """
        check_name(name)
        self._do(DiskOperation("remove", name))

    def names(self) -> list[str]:
        """Return the names of all files, sorted."""
        return self._do(DiskOperation("names")).names

    def exists(self, name: str) -> bool:
        """Return whether a file exists."""
        return name in self.names()

    def sync(self) -> None:
        """Make all creations, renames and removals durable, like an fsync of the directory.

        This does not make the contents of files durable. Use `DiskFile.fsync` for that.
        """
        self._do(DiskOperation("sync"))

    def lock(self, name: str) -> None:
        """Lock a file until `unlock` is called or this process exits. A missing file is created.

        The lock belongs to the file and not to its name, so replacing a locked file leaves an unlocked
        one under that name. On a system without file locks, this method does nothing.

        Raises:
            BlockingIOError: If the file is already locked, by this process or another.
        """
        check_name(name)
        self._do(DiskOperation("lock", name))

    def unlock(self, name: str) -> None:
        """Release the lock on a file. Do nothing if it is not locked."""
        check_name(name)
        self._do(DiskOperation("unlock", name))

    def _do(self, operation: DiskOperation) -> DiskAnswer:
        answer = self._perform(operation)
        if answer.missing:
            raise FileNotFoundError(f"no file {operation.name!r} on this node's disk")
        if answer.full:
            raise OSError(errno.ENOSPC, "this node's disk is full")
        if answer.locked:
            raise BlockingIOError(errno.EWOULDBLOCK, f"{operation.name!r} is already locked")
        if answer.failed:
            raise OSError(errno.EIO, f"this node's disk has failed to {operation.verb}")
        return answer


class DiskFile:
    """An open file, returned by `Disk.open`.

    Writes are not buffered, so the file does not need to be closed. Leaving a `with` block does not
    sync it.

    Attributes:
        name: The file's name.
    """

    def __init__(self, name: str, mode: str, data: bytes, perform: Perform) -> None:
        self.name = name
        self._mode = mode
        self._data = data
        self._perform = perform

    def read(self) -> bytes:
        """Return the whole contents of the file, as they were when it was opened.

        Raises:
            UsageError: If the file is open for writing.
        """
        self._require("rb")
        return self._data

    def write(self, data: bytes) -> int:
        """Append bytes to the file. A power loss may undo the write until you call `fsync`.

        Returns:
            The number of bytes written, which is `len(data)`.

        Raises:
            OSError: If the disk is full or fails.
            UsageError: If the file is open for reading, or `data` is not bytes.
        """
        self._require("wb", "ab")
        if not isinstance(data, bytes | bytearray):
            raise UsageError(
                f"write() takes bytes, not {data!r:.80}. Convert a string with .encode()"
            )
        self._perform(DiskOperation("append", self.name, bytes(data)))
        return len(data)

    def fsync(self) -> None:
        """Make the file's contents durable. A new file's name also needs `Disk.sync`.

        Raises:
            OSError: If the disk fails.
        """
        self._perform(DiskOperation("fsync", self.name))

    def _require(self, *modes: str) -> None:
        if self._mode not in modes:
            raise UsageError(
                f"the file {self.name!r} is open in mode '{self._mode}'. Open it with '{modes[0]}'"
            )

    def __enter__(self) -> DiskFile:
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        tb: TracebackType | None,
    ) -> None:
        """Do nothing, because writes are not buffered."""


def check_name(name: str) -> None:
    """Raise `UsageError` unless `name` is a file name without a directory."""
    if "/" in name or "\0" in name or name in ("", ".", ".."):
        raise UsageError(f"{name!r} is not a valid file name. A disk has no subdirectories")


def flush(descriptor: int) -> None:
    """Make the data written to a file durable.

    On macOS, `os.fsync` leaves the data in the drive's cache, so this uses `F_FULLFSYNC` if the file system
    supports it. An I/O error is raised rather than retried, because a second sync can report success for
    data that the first one lost.
    """
    try:
        import fcntl

        fcntl.fcntl(descriptor, getattr(fcntl, "F_FULLFSYNC"))  # noqa: B009
    except (ImportError, AttributeError):
        os.fsync(descriptor)
    except OSError as error:
        if error.errno not in _UNSUPPORTED:
            raise
        os.fsync(descriptor)


def sync_path(path: Path) -> None:
    """Make a file's contents or a directory's entries durable."""
    windows = os.name == "nt"  # it can't sync a directory, or a file that is open only for reading
    if windows and path.is_dir():
        return
    descriptor = os.open(path, os.O_RDWR if windows else os.O_RDONLY)
    try:
        flush(descriptor)
    finally:
        os.close(descriptor)


def make_directory(path: Path) -> None:
    """Create a directory and its missing parents, so that they survive a power loss."""
    if path.is_dir():
        return
    created = [directory for directory in (path, *path.parents) if not directory.exists()]
    path.mkdir(parents=True, exist_ok=True)
    for directory in created:
        with suppress(PermissionError):  # a parent may be writable but not readable
            sync_path(directory.parent)


def _close_all(descriptors: dict[str, int]) -> None:
    """Close the lock descriptors of a disk that has been garbage collected."""
    while descriptors:
        os.close(descriptors.popitem()[1])


class FolderDisk:
    """A disk backed by a real directory, for nodes that run outside the simulated cluster."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder
        self._path = functools.lru_cache(folder.joinpath)  # joining is slow next to a small write
        self._locks: dict[str, int] = {}  # descriptors of locked files, by name
        weakref.finalize(self, _close_all, self._locks)

    def perform(self, operation: DiskOperation) -> DiskAnswer:
        """Execute a disk operation."""
        make_directory(self._folder)
        try:
            return self._verbs[operation.verb](self, operation)
        except FileNotFoundError:
            return DiskAnswer(missing=True)

    def _read(self, operation: DiskOperation) -> DiskAnswer:
        return DiskAnswer((self._folder / operation.name).read_bytes())

    def _write(self, operation: DiskOperation) -> DiskAnswer:
        mode = "wb" if operation.verb == "create" else "ab"
        with self._path(operation.name).open(mode, buffering=0) as file:
            rest = memoryview(operation.data)
            while rest:  # a nearly full disk takes only a part, and then raises an error
                rest = rest[file.write(rest) :]
        return DiskAnswer()

    def _sync(self, operation: DiskOperation) -> DiskAnswer:
        sync_path(self._path(operation.name))
        return DiskAnswer()

    def _replace(self, operation: DiskOperation) -> DiskAnswer:
        (self._folder / operation.name).replace(self._folder / operation.target)
        return DiskAnswer()

    def _remove(self, operation: DiskOperation) -> DiskAnswer:
        (self._folder / operation.name).unlink()
        return DiskAnswer()

    def _names(self, operation: DiskOperation) -> DiskAnswer:
        return DiskAnswer(names=sorted(path.name for path in self._folder.iterdir()))

    def _lock(self, operation: DiskOperation) -> DiskAnswer:
        try:
            import fcntl
        except ImportError:  # only POSIX has it
            return DiskAnswer()
        descriptor = os.open(self._folder / operation.name, os.O_RDWR | os.O_CREAT, 0o666)
        try:
            fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            os.close(descriptor)
            return DiskAnswer(locked=True)
        self._unlock(operation)  # release the lock on an earlier file with this name
        self._locks[operation.name] = descriptor
        return DiskAnswer()

    def _unlock(self, operation: DiskOperation) -> DiskAnswer:
        descriptor = self._locks.pop(operation.name, None)
        if descriptor is not None:
            os.close(descriptor)
        return DiskAnswer()

    _verbs: ClassVar = {
        "read": _read,
        "create": _write,
        "append": _write,
        "fsync": _sync,
        "sync": _sync,
        "replace": _replace,
        "remove": _remove,
        "names": _names,
        "lock": _lock,
        "unlock": _unlock,
    }
