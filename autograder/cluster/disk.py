"""A node's simulated disk, which survives crashes and loses unsynced data in a power failure."""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Collection, Mapping
from functools import cache
from random import Random
from typing import NamedTuple

from labs.node.disk import DiskAnswer, DiskOperation
from labs.node.hosts.control import UNPREDICTABLE

CAPACITY = 1 << 28  # bytes


class SimulatedDisk:
    """An in-memory directory that tracks which data is durable. It is a node's `Member.disk`.

    A crash loses nothing that was written. After a power failure, each file contains its synced
    data and a random prefix of the rest, or, if it was truncated since its last sync, possibly its
    previous contents. Of the directory changes (creations, renames and removals) since the last
    directory sync, a random prefix survives. The model follows Pillai et al., "All File Systems Are
    Not Created Equal", OSDI 2014, section 2.

    The disk performs all operations of a node's step as the step begins, and undoes those that a crash
    prevents. Copies and reads omit the operations whose time has not come. A change to the attributes
    below, however, may take effect only with the node's next step.

    Attributes:
        capacity: The size limit in bytes. Lower it to simulate a full disk.
        failing: The operations, such as `"fsync"`, that fail with an I/O error.
        before: A function to call with each operation before it is performed, or None.
    """

    def __init__(self) -> None:
        self.capacity = CAPACITY
        self.failing: Collection[str] = ()
        self.before: Callable[[DiskOperation], object] | None = None
        self._files: dict[str, File] = {}
        self._durable: dict[str, File] = {}
        self._pending: list[Change] = []  # directory changes since the last sync
        self._locked: set[File] = set()
        self._version = 0
        self._ahead: deque[Checkpoint] = deque()  # one before each unconfirmed operation
        self._shows_ahead = False  # whether copies and reads include those operations

    def perform(self, operation: DiskOperation) -> DiskAnswer:
        """Perform one operation; see `labs.node.disk`."""
        if self.before is not None:
            self.before(operation)
        if operation.verb not in ("read", "names"):
            self._changed_by_test()
        elif self._ahead and operation.verb not in self.failing:
            return self.copy().perform(operation)
        return self._perform(operation)

    def perform_ahead(self, operation: DiskOperation) -> DiskAnswer:
        """Perform a node's operation before its time. `roll_back` undoes it until `confirm`."""
        if self.before is not None:
            self._shows_ahead = True  # the function sees the disk as this operation finds it
            try:
                self.before(operation)
            finally:
                self._shows_ahead = False
        name, target, files = operation.name, operation.target, self._files
        file = files.get(name)
        entries = {name: file, target: files.get(target)}
        state = (
            None if file is None else (file, file.data, len(file.data), file.synced, file.before)
        )
        pending, durable = self._pending, {}
        if operation.verb == "sync":
            names = (name for change in pending for name in (change.old, change.new))
            durable = {name: self._durable.get(name) for name in names}
        self._ahead.append(Checkpoint(entries, state, durable, pending, len(pending)))
        return self._perform(operation)

    def confirm(self, unconfirmed: int) -> None:
        """Make the operations from `perform_ahead` final, except for the latest `unconfirmed`."""
        while len(self._ahead) > unconfirmed:
            self._ahead.popleft()

    def roll_back(self) -> None:
        """Undo the unconfirmed operations, because the node has crashed before their time."""
        while self._ahead:
            self._pending = self._ahead.pop().undo(self._files, self._durable, lambda file: file)

    @property
    def version(self) -> int:
        """The disk's `Resume.disk_version`."""
        is_healthy = self.capacity == CAPACITY and not self.failing and self.before is None
        return self._version if is_healthy else UNPREDICTABLE

    def _changed_by_test(self) -> None:
        """Note a change that the node cannot predict, and behind which nothing can be undone."""
        self._version += 1
        self._ahead.clear()

    def _perform(self, operation: DiskOperation) -> DiskAnswer:
        if operation.verb in self.failing:
            return DiskAnswer(failed=True)
        match operation.verb:
            case "names":
                return DiskAnswer(names=sorted(self._files))
            case "sync":
                self._sync()
            case "create":
                self._file(operation.name).empty()
            case "append":
                return self._append(operation)
            case "lock":
                return self._lock(operation)
            case _:
                return self._use(operation)
        return DiskAnswer()

    def _use(self, operation: DiskOperation) -> DiskAnswer:
        """Perform an operation on an existing file, or report that the file is missing."""
        file = self._files.get(operation.name)
        if file is None:
            return DiskAnswer(missing=operation.verb != "unlock")
        match operation.verb:
            case "read":
                return DiskAnswer(bytes(file.data))
            case "fsync":
                file.sync()
            case "replace":
                self._change(Change(file, operation.name, operation.target))
            case "remove":
                self._change(Change(file, operation.name, ""))
            case "unlock":
                self._locked.discard(file)
        return DiskAnswer()

    @property
    def size(self) -> int:
        """The total size of all files, in bytes."""
        return sum(len(file.data) for file in self._files.values())

    def files(self) -> Mapping[str, File]:
        """Return the files by name, for reading only, without the operations whose time has not come."""
        return self.copy()._files if self._ahead else self._files

    def free_locks(self) -> None:
        """Release all file locks, because the process that held them has ended."""
        self._locked.clear()

    def lose_power(self, random: Random) -> None:
        """Discard a random part of the data that is not durable."""
        for change in self._pending[: random.randint(0, len(self._pending))]:
            change.apply(self._durable)
        for name in sorted(self._durable):
            self._durable[name].tear(random)
        self._files = dict(self._durable)
        self._pending = []
        self.free_locks()
        self._changed_by_test()

    def copy(self) -> SimulatedDisk:
        """Return an independent disk with the same synced and unsynced data, and no locks."""
        other = SimulatedDisk()
        other.become(self)
        return other

    def become(self, other: SimulatedDisk) -> None:
        """Replace this disk's contents with a copy of the current contents of `other`."""
        copy = cache(File.copy)  # a file that is listed in several places stays one file
        files, durable, pending = dict(other._files), dict(other._durable), other._pending
        for checkpoint in () if other._shows_ahead else reversed(other._ahead):
            pending = checkpoint.undo(files, durable, copy)
        self._files = {name: copy(file) for name, file in files.items()}
        self._durable = {name: copy(file) for name, file in durable.items()}
        self._pending = [Change(copy(file), old, new) for file, old, new in pending]
        self.free_locks()
        self._changed_by_test()

    def _file(self, name: str) -> File:
        """Return the named file, creating it if necessary."""
        if name not in self._files:
            self._change(Change(File(), "", name))
        return self._files[name]

    def _append(self, operation: DiskOperation) -> DiskAnswer:
        """Append as many bytes as fit, as a real disk does."""
        room = max(0, self.capacity - self.size)
        self._file(operation.name).data += operation.data[:room]
        left = room - len(operation.data)
        return DiskAnswer(full=left < 0, room=max(0, left))

    def _lock(self, operation: DiskOperation) -> DiskAnswer:
        file = self._file(operation.name)
        if file in self._locked:
            return DiskAnswer(locked=True)
        self._locked.add(file)
        return DiskAnswer()

    def _change(self, change: Change) -> None:
        change.apply(self._files)
        self._pending.append(change)

    def _sync(self) -> None:
        for change in self._pending:
            change.apply(self._durable)
        self._pending = []


class File:
    """A file's contents and the length of their durable prefix."""

    def __init__(self) -> None:
        self.data = bytearray()
        self.synced = 0
        self.before = b""  # the durable contents before a truncation, until the next sync

    def copy(self) -> File:
        """Return an independent file in the same state."""
        other = File()
        other.data, other.synced, other.before = self.data.copy(), self.synced, self.before
        return other

    def empty(self) -> None:
        """Truncate the file. Until the next sync, a power failure may undo the truncation."""
        if self.synced:
            self.before = bytes(self.data[: self.synced])
        self.data, self.synced = bytearray(), 0

    def sync(self) -> None:
        """Make all bytes durable."""
        self.synced, self.before = len(self.data), b""

    def tear(self, random: Random) -> None:
        """Simulate a power failure: keep the durable data and a random prefix of the rest."""
        if self.before and random.random() < 0.5:
            self.data = bytearray(self.before)
        else:
            del self.data[random.randint(self.synced, len(self.data)) :]
        self.sync()


class Checkpoint(NamedTuple):
    """The part of a disk's state that one operation can change.

    Attributes:
        entries: The operation's name and target, each with the file that it referred to.
        state: The named file, its buffer, the buffer's length, `synced` and `before`.
        durable: The entries of the durable directory listing that a sync changes.
        pending: The list of directory changes.
        changes: The length of that list.
    """

    entries: dict[str, File | None]
    state: tuple[File, bytearray, int, int, bytes] | None
    durable: dict[str, File | None]
    pending: list[Change]
    changes: int

    def undo(
        self, files: dict[str, File], durable: dict[str, File], copy_of: Callable[[File], File]
    ) -> list[Change]:
        """Restore two listings and `copy_of` the named file, and return the earlier directory changes."""
        for folder, entries in ((files, self.entries), (durable, self.durable)):
            for name, entry in entries.items():
                folder.pop(name, None) if entry is None else folder.update({name: entry})
        if self.state:
            original, data, size, synced, before = self.state
            file = copy_of(original)
            if file.data is not data or len(data) != size:
                file.data = data[:size]
            file.synced, file.before = synced, before
        return self.pending[: self.changes]


class Change(NamedTuple):
    """A directory change that renames `file` from `old` to `new`.

    `old` is empty for a creation, and `new` is empty for a removal.
    """

    file: File
    old: str
    new: str

    def apply(self, folder: dict[str, File]) -> None:
        """Apply the change to a directory listing."""
        folder.pop(self.old, None)
        if self.new:
            folder[self.new] = self.file
