"""The operations that inline nodes request on the shared directory, and a forecast of their results.

No real file stays open between two operations. A node can therefore rename or remove a file that it or
another node has open, even on Windows, and a killed node leaves nothing to flush.
"""

from __future__ import annotations

import errno
import os
import shutil
import stat
from abc import ABC, abstractmethod
from contextlib import AbstractContextManager, nullcontext, suppress
from copy import copy
from io import BytesIO
from pathlib import Path
from typing import Any, BinaryIO

from autograder.cluster.hosts.machine import is_shortage
from labs.node.hosts.inline_files import DIRECTORY, Failure, fail

_UNNAMED = getattr(os, "O_TMPFILE", 0)  # Linux only
_HAS_HARD_LINKS = hasattr(os, "link")  # a browser has none

OpenFiles = dict[int, str | BytesIO]  # the path of each file, or its contents if it has no path


class _Operations(ABC):
    """The part of one node's operations that is the same for the directory and its forecast."""

    def __init__(self, files: OpenFiles) -> None:
        self.files = files

    def answer(self, verb: str, args: tuple[Any, ...]) -> Any:
        """Call the method named `verb`, and return its result or a `Failure`."""
        try:
            return getattr(self, verb)(*args)
        except OSError as error:
            return self._failure(error)

    def _failure(self, error: OSError) -> Failure:
        return Failure(error.errno or errno.EIO)

    @abstractmethod
    def _create(self, path: str) -> None:
        """Create an empty file."""

    @abstractmethod
    def _contents(self, number: int) -> AbstractContextManager[BinaryIO]:
        """Give access to an open file."""

    def size(self, path: str) -> int:
        status = os.stat(path)
        return DIRECTORY if stat.S_ISDIR(status.st_mode) else status.st_size

    def _find(self, path: str) -> int | None:
        try:
            return self.size(path)
        except FileNotFoundError:
            return None

    def names(self, path: str) -> list[tuple[str, bool]]:
        """Return a directory's names in order, each with whether it is a directory itself."""
        with os.scandir(path) as entries:
            return sorted((entry.name, entry.is_dir()) for entry in entries)

    def open(self, number: int, path: str, flags: int) -> None:
        size = self._find(path) if flags & os.O_CREAT else self.size(path)
        if _UNNAMED and flags & _UNNAMED == _UNNAMED:
            self.files[number] = BytesIO()
            return
        if size is None:
            self._create(path)
        elif flags & os.O_CREAT and flags & os.O_EXCL:
            fail(errno.EEXIST)
        elif size == DIRECTORY and flags & (os.O_WRONLY | os.O_RDWR):
            fail(errno.EISDIR)
        self.files[number] = path
        if size and flags & os.O_TRUNC:
            self.truncate(number, 0)

    def close(self, number: int) -> None:
        self.files.pop(number, None)

    def _file(self, number: int) -> str | BytesIO:
        return self.files.get(number) or fail(errno.EBADF)

    def open_size(self, number: int) -> int:
        file = self._file(number)
        return self.size(file) if isinstance(file, str) else file.seek(0, os.SEEK_END)

    def read(self, number: int, length: int, offset: int) -> bytes:
        with self._contents(number) as file:
            file.seek(offset)
            return file.read(length)

    def write(self, number: int, data: bytes, offset: int) -> None:
        with self._contents(number) as file:
            file.seek(offset)
            file.write(data)

    def truncate(self, number: int, size: int) -> None:
        with self._contents(number) as file:
            file.write(bytes(max(0, size - file.seek(0, os.SEEK_END))))
            file.truncate(size)


class TornWrite(Exception):
    """A write has crossed `SharedDirectory.size_limit`, which kills the node."""


class SharedDirectory(_Operations):
    """One node's access to the real directory.

    Args:
        all_files: The open files of every node of the run, to which this node's are added.
    """

    def __init__(self, all_files: list[OpenFiles]) -> None:
        super().__init__({})
        self.size_limit: int | None = None
        self._all_files = all_files
        all_files.append(self.files)

    def _failure(self, error: OSError) -> Failure:
        if is_shortage(error):  # it ends the run, so that the node is not blamed
            raise error
        return super()._failure(error)

    def _create(self, path: str) -> None:
        open(path, "xb").close()

    def _contents(self, number: int) -> AbstractContextManager[BinaryIO]:
        file = self._file(number)
        return open(file, "r+b") if isinstance(file, str) else nullcontext(file)

    def write(self, number: int, data: bytes, offset: int) -> None:
        fits = data if self.size_limit is None else data[: max(0, self.size_limit - offset)]
        super().write(number, fits, offset)
        if len(fits) < len(data):
            raise TornWrite

    def truncate(self, number: int, size: int) -> None:
        if self.size_limit is not None and size > max(self.size_limit, self.open_size(number)):
            raise TornWrite
        super().truncate(number, size)

    def mkdir(self, path: str) -> None:
        os.mkdir(path)

    def rmdir(self, path: str) -> None:
        os.rmdir(path)

    def link(self, source: str, target: str) -> None:
        if self._find(target) is not None:
            fail(errno.EEXIST)
        os.link(source, target) if _HAS_HARD_LINKS else shutil.copyfile(source, target)

    def remove(self, path: str) -> None:
        contents = self._contents_if_open(path)
        os.remove(path)
        _relocate(self._all_files, path, contents)

    def rename(self, source: str, target: str) -> None:
        contents = self._contents_if_open(target)
        os.replace(source, target)
        if source != target:
            _relocate(self._all_files, target, contents)
            _relocate(self._all_files, source, target)

    def _contents_if_open(self, path: str) -> BytesIO:
        is_open = any(path in files.values() for files in self._all_files)
        return BytesIO(Path(path).read_bytes() if is_open and os.path.isfile(path) else b"")


def _relocate(all_files: list[OpenFiles], old: str, new: str | BytesIO) -> None:
    """Update the open files at or below the path `old`."""
    for files in all_files:
        for number, file in files.items():
            if isinstance(file, str) and (file + os.sep).startswith(old + os.sep):
                files[number] = new + file[len(old) :] if isinstance(new, str) else new


class DirectoryForecast(_Operations):
    """The directory as one node will see it if no other node changes it. Changes stay in memory.

    Every answer is checked later, so a wrong one costs only time.
    """

    def __init__(self, files: OpenFiles) -> None:
        super().__init__({number: copy(file) for number, file in files.items()})
        self._changed: dict[str, BytesIO | int | None] = {}  # contents, DIRECTORY, or removed

    def _load(self, path: str) -> BytesIO:
        if path not in self._changed:
            self._changed[path] = BytesIO(Path(path).read_bytes())
        file = self._changed[path]
        return file if isinstance(file, BytesIO) else fail(errno.EISDIR if file else errno.ENOENT)

    def _add(self, path: str, file: BytesIO | int) -> None:
        if self._find(path) is not None:
            fail(errno.EEXIST)
        self.size(os.path.dirname(path))  # fails if it is missing
        self._changed[path] = file

    def _create(self, path: str) -> None:
        self._add(path, BytesIO())

    def _contents(self, number: int) -> AbstractContextManager[BinaryIO]:
        file = self._file(number)
        return nullcontext(self._load(file) if isinstance(file, str) else file)

    def size(self, path: str) -> int:
        if path not in self._changed:
            return super().size(path)
        file = self._changed[path] or fail(errno.ENOENT)
        return file if isinstance(file, int) else file.seek(0, os.SEEK_END)

    def names(self, path: str) -> list[tuple[str, bool]]:
        if self.size(path) != DIRECTORY:
            fail(errno.ENOTDIR)
        names = {} if path in self._changed else dict(super().names(path))
        for changed, file in self._changed.items():
            parent, name = os.path.split(changed)
            if parent == path:
                names[name] = file == DIRECTORY
                if file is None:
                    del names[name]
        return sorted(names.items())

    def mkdir(self, path: str) -> None:
        self._add(path, DIRECTORY)

    def rmdir(self, path: str) -> None:
        if self.names(path):
            fail(errno.ENOTEMPTY)
        self._changed[path] = None

    def link(self, source: str, target: str) -> None:
        self._add(target, self._load(source))

    def remove(self, path: str) -> None:
        _relocate([self.files], path, self._load(path))
        self._changed[path] = None

    def rename(self, source: str, target: str) -> None:
        file = DIRECTORY if self.size(source) == DIRECTORY else self._load(source)
        if source != target:
            with suppress(FileNotFoundError):
                self.remove(target)
            self._add(target, file)
            self._changed[source] = None
            _relocate([self.files], source, target)
