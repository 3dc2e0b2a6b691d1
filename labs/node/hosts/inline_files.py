"""Python's file functions for an inline node, which turn each use of the shared directory into a request.

The node holds no real descriptor and changes no real file. Its host executes each request at the proper
virtual time, or never if the node is killed first. The functions raise the same audit events as
Python's own, so `determinism` finds the same crash points as in a process.
"""

from __future__ import annotations

import errno
import io
import os
import stat
import sys
import zlib
from itertools import count
from typing import Any, NamedTuple, NoReturn, Protocol

from labs.node.hosts.determinism import Listing

DIRECTORY = -1  # the answer to a request for the size of a directory
FIRST_DESCRIPTOR = 1 << 30  # above every real one
# A process sees real file times, which are decades ahead of its virtual clock, so no file looks old.
_FILE_TIME = 1_800_000_000
_DELETE_ON_CLOSE = getattr(os, "O_TEMPORARY", 0)  # Windows only
_MODE_FLAGS = {
    "r": 0,
    "w": os.O_CREAT | os.O_TRUNC,
    "x": os.O_CREAT | os.O_EXCL,
    "a": os.O_CREAT | os.O_APPEND,
}


class Failure(NamedTuple):
    """The answer to a request that fails."""

    errno: int


class FileHost(Protocol):
    """The receiver of a node's requests."""

    def request(self, verb: str, *args: Any) -> Any:
        """Return the result of an operation on the shared directory, or a `Failure`."""

    def audit(self, event: str, *args: Any) -> None:
        """Raise the audit event that precedes an operation."""


def fail(code: int, name: Any = None, target: Any = None) -> NoReturn:
    """Raise the `OSError` for an error number."""
    name, target = (os.fspath(n) if isinstance(n, os.PathLike) else n for n in (name, target))
    raise OSError(code, os.strerror(code), name, None, target)


class _Description:
    """An open file description, which `os.dup` shares between descriptors."""

    def __init__(self, number: int, path: str, flags: int) -> None:
        self.number, self.path, self.flags = number, path, flags
        self.offset = 0


class NodeFiles:
    """A node's descriptors, with a method for each function of `os` that has the same name."""

    def __init__(self, host: FileHost, folder: str, buffer_size: int) -> None:
        self._host = host
        self._inside = folder + os.sep
        self._buffer_size = buffer_size
        self._open: dict[int, _Description] = {}
        self._numbers = count(FIRST_DESCRIPTOR)

    def is_shared(self, file: object) -> bool:
        """Return whether a value is a path or a descriptor in the shared directory."""
        if isinstance(file, int):
            return file >= FIRST_DESCRIPTOR
        is_path = isinstance(file, str | bytes | os.PathLike)
        return is_path and (self._absolute(file) + os.sep).startswith(self._inside)

    def _absolute(self, path: Any, dir_fd: int | None = None) -> str:
        if isinstance(path, int):
            return self._description(path).path
        base = "" if dir_fd is None else self._description(dir_fd).path
        return os.path.abspath(os.path.join(base, os.fsdecode(path)))

    def _resolve(self, path: Any, dir_fd: int | None = None) -> str:
        absolute = self._absolute(path, dir_fd)
        if not (absolute + os.sep).startswith(self._inside):
            fail(errno.EROFS, path)  # as in the sandbox
        return absolute if path else fail(errno.ENOENT, path)

    def _description(self, fd: int) -> _Description:
        return self._open.get(fd) or fail(errno.EBADF)

    def _ask(self, verb: str, *args: Any, names: tuple[Any, ...] = ()) -> Any:
        answer = self._host.request(verb, *args)
        return fail(answer.errno, *names) if isinstance(answer, Failure) else answer

    # ---- Names -----------------------------------------------------------------------------------

    def stat(self, path: Any, *, dir_fd: int | None = None, follow_symlinks: bool = True) -> Any:
        """Return a file's type and size. The other fields are constant, so that they can be predicted."""
        absolute = self._resolve(path, dir_fd)
        if isinstance(path, int):
            size = self._ask("open_size", self._description(path).number)
        else:
            size = self._ask("size", absolute, names=(path,))
        mode = stat.S_IFDIR | 0o755 if size == DIRECTORY else stat.S_IFREG | 0o644
        inode = zlib.crc32(os.fsencode(absolute[len(self._inside) :]))
        extra = {f"st_{kind}time_ns": _FILE_TIME * 10**9 for kind in "amc"}
        extra |= {"st_blksize": self._buffer_size, "st_file_attributes": 0, "st_reparse_tag": 0}
        known = {name: value for name, value in extra.items() if hasattr(os.stat_result, name)}
        return os.stat_result((mode, inode, 0, 1, 0, 0, max(size, 0), *[_FILE_TIME] * 3), known)

    def access(self, path: Any, mode: int, *, dir_fd: int | None = None, **options: bool) -> bool:
        return not isinstance(self._host.request("size", self._absolute(path, dir_fd)), Failure)

    def listdir(self, path: Any = ".") -> list[Any]:
        return [entry.name for entry in self.scandir(path)]

    def scandir(self, path: Any = ".") -> Listing:
        absolute = self._resolve(path)
        shown = "" if isinstance(path, int) else os.fspath(path)
        names = self._ask("names", absolute, names=(path,))
        return Listing(_Entry(self, absolute, shown, *each) for each in names)

    def mkdir(self, path: Any, mode: int = 0o777, *, dir_fd: int | None = None) -> None:
        self._host.audit("os.mkdir", path, mode, dir_fd)
        self._ask("mkdir", self._resolve(path, dir_fd), names=(path,))

    def rmdir(self, path: Any, *, dir_fd: int | None = None) -> None:
        self._host.audit("os.rmdir", path, dir_fd)
        self._ask("rmdir", self._resolve(path, dir_fd), names=(path,))

    def remove(self, path: Any, *, dir_fd: int | None = None) -> None:
        self._host.audit("os.remove", path, dir_fd)
        self._ask("remove", self._resolve(path, dir_fd), names=(path,))

    def rename(self, src: Any, dst: Any, **options: Any) -> None:
        self._add_name("rename", src, dst, options)

    def link(self, src: Any, dst: Any, **options: Any) -> None:
        self._add_name("link", src, dst, options)

    def _add_name(self, verb: str, src: Any, dst: Any, options: dict[str, Any]) -> None:
        bases = options.get("src_dir_fd"), options.get("dst_dir_fd")
        self._host.audit(f"os.{verb}", src, dst, *bases)
        self._ask(verb, *map(self._resolve, (src, dst), bases), names=(src, dst))

    def symlink(self, src: Any, dst: Any, *args: Any, **options: Any) -> None:
        self._host.audit("os.symlink", src, dst, None)
        fail(errno.EPERM, src, dst)  # as in the sandbox

    def chmod(self, path: Any, *args: Any, **options: Any) -> None:
        fail(errno.EPERM, path)  # as in the sandbox

    # ---- Descriptors -----------------------------------------------------------------------------

    def open(self, path: Any, flags: int, mode: int = 0o777, *, dir_fd: int | None = None) -> int:
        self._host.audit("open", path, None, flags)
        opened = _Description(next(self._numbers), self._resolve(path, dir_fd), flags)
        self._ask("open", opened.number, opened.path, flags, names=(path,))
        self._open[opened.number] = opened
        return opened.number

    def dup(self, fd: int) -> int:
        copy = next(self._numbers)
        self._open[copy] = self._description(fd)
        return copy

    def close(self, fd: int) -> None:
        file = self._description(fd)
        del self._open[fd]
        if file not in self._open.values():
            self._ask("close", file.number)
            if file.flags & _DELETE_ON_CLOSE:
                self._host.request("remove", file.path)

    def fsync(self, fd: int) -> None:
        self._description(fd)

    def lseek(self, fd: int, position: int, whence: int) -> int:
        file = self._description(fd)
        position += self.stat(fd).st_size if whence == os.SEEK_END else file.offset * whence
        file.offset = position if position >= 0 else fail(errno.EINVAL)
        return position

    def pread(self, fd: int, length: int, offset: int) -> bytes:
        file = self._description(fd)
        if file.flags & os.O_WRONLY:
            fail(errno.EBADF)
        return bytes(self._ask("read", file.number, length, offset))

    def read(self, fd: int, length: int) -> bytes:
        file = self._description(fd)
        data = self.pread(fd, length, file.offset)
        file.offset += len(data)
        return data

    def _writable(self, fd: int) -> _Description:
        file = self._description(fd)
        return file if file.flags & (os.O_WRONLY | os.O_RDWR) else fail(errno.EBADF)

    def pwrite(self, fd: int, data: Any, offset: int) -> int:
        content = bytes(memoryview(data))
        self._ask("write", self._writable(fd).number, content, offset)
        return len(content)

    def write(self, fd: int, data: Any) -> int:
        file = self._description(fd)
        if file.flags & os.O_APPEND:
            self.lseek(fd, 0, os.SEEK_END)
        written = self.pwrite(fd, data, file.offset)
        file.offset += written
        return written

    def pwritev(self, fd: int, buffers: Any, offset: int, flags: int = 0) -> int:
        return self.pwrite(fd, b"".join(buffers), offset)

    def writev(self, fd: int, buffers: Any) -> int:
        return self.write(fd, b"".join(buffers))

    def truncate(self, path: Any, length: int) -> None:
        self._host.audit("os.truncate", path, length)
        if length < 0:
            fail(errno.EINVAL)
        if isinstance(path, int):
            self._ask("truncate", self._writable(path).number, length)
            return
        number = next(self._numbers)
        self._ask("open", number, self._resolve(path), os.O_WRONLY, names=(path,))
        self._ask("truncate", number, length)
        self._ask("close", number)

    lstat = fstat = stat
    utime = fchmod = chown = mkfifo = chmod
    unlink, replace, fdatasync, ftruncate = remove, rename, fsync, truncate

    # ---- File objects ----------------------------------------------------------------------------

    def open_file(
        self,
        file: Any,
        mode: str = "r",
        buffering: int = -1,
        encoding: str | None = None,
        errors: str | None = None,
        newline: str | None = None,
        closefd: bool = True,
        opener: Any = None,
    ) -> Any:
        """Return a file object, as the built-in `open` does on Linux."""
        _check_open_arguments(mode, buffering, encoding, errors, newline)
        raw = self._open_raw(file, mode, closefd, opener)
        if buffering == 0:
            return raw
        one_way = io.BufferedReader if "r" in mode else io.BufferedWriter
        kind: Any = io.BufferedRandom if "+" in mode else one_way
        buffered = kind(raw, buffering if buffering > 1 else self._buffer_size)
        if "b" in mode:
            return buffered
        if newline is None and raw.writable() and os.linesep != "\n":
            newline = "\n"
        encoding = "utf-8" if encoding in (None, "locale") else encoding
        text: Any = io.TextIOWrapper(buffered, encoding, errors, newline, buffering == 1)
        text.mode = mode
        return text

    def _open_raw(self, file: Any, mode: str, closefd: bool, opener: Any) -> _RawFile:
        [letter] = _MODE_FLAGS.keys() & set(mode)
        access = os.O_RDWR if "+" in mode else os.O_RDONLY if letter == "r" else os.O_WRONLY
        flags = _MODE_FLAGS[letter] | access
        name = file if isinstance(file, int) else os.fspath(file)
        if isinstance(file, int):
            fd = file
        elif opener is None:
            fd = self.open(name, flags)
        else:
            self._host.audit("open", name, mode, flags)
            fd = opener(name, flags)
        if letter == "r" and stat.S_ISDIR(self.stat(fd).st_mode):
            fail(errno.EISDIR, name)
        if letter == "a":
            self.lseek(fd, 0, os.SEEK_END)
        return _RawFile(self, fd, name, f"{letter}b" + "+" * ("+" in mode), closefd)


def _check_open_arguments(mode: str, buffering: int, *text_options: str | None) -> None:
    if "".join(sorted(mode.replace("+", "", 1), key="bt".find)) not in {
        letter + kind for letter in _MODE_FLAGS for kind in ("", "b", "t")
    }:
        raise ValueError(f"invalid mode: {mode!r}")
    if "b" not in mode and buffering == 0:
        raise ValueError("can't have unbuffered text I/O")
    for name, value in zip(("an encoding", "an errors", "a newline"), text_options, strict=True):
        if "b" in mode and value is not None:
            raise ValueError(f"binary mode doesn't take {name} argument")


def default_buffer_size(folder: str) -> int:
    """Return the size of the buffer that Python gives a file in a directory."""
    block: int = getattr(os.stat(folder), "st_blksize", 4096)
    return max(block, io.DEFAULT_BUFFER_SIZE) if sys.version_info >= (3, 14) else block


class _RawFile(io.RawIOBase):
    """The counterpart of `io.FileIO`."""

    def __init__(self, files: NodeFiles, fd: int, name: Any, mode: str, closefd: bool) -> None:
        self._files, self._fd = files, fd
        self.name, self.mode, self.closefd = name, mode, closefd

    def fileno(self) -> int:
        if self.closed:
            raise ValueError("I/O operation on closed file")
        return self._fd

    def readable(self) -> bool:
        return self.mode == "rb" or "+" in self.mode

    def writable(self) -> bool:
        return self.mode != "rb"

    def seekable(self) -> bool:
        return True

    def readall(self) -> bytes:
        return self._files.read(self.fileno(), -1)

    def readinto(self, buffer: Any) -> int:
        view = memoryview(buffer).cast("B")
        data = self._files.read(self.fileno(), len(view))
        view[: len(data)] = data
        return len(data)

    def write(self, data: Any) -> int:
        return self._files.write(self.fileno(), data)

    def seek(self, offset: int, whence: int = os.SEEK_SET) -> int:
        return self._files.lseek(self.fileno(), offset, whence)

    def truncate(self, size: int | None = None) -> int:
        size = self.tell() if size is None else size
        self._files.truncate(self.fileno(), size)
        return size

    def close(self) -> None:
        if not self.closed:
            super().close()
            if self.closefd:
                self._files.close(self._fd)


class _Entry:
    """The counterpart of `os.DirEntry`."""

    def __init__(self, files: NodeFiles, folder: str, shown: Any, name: str, is_dir: bool) -> None:
        self._files, self._absolute, self._is_dir = files, os.path.join(folder, name), is_dir
        self.name: Any = os.fsencode(name) if isinstance(shown, bytes) else name
        self.path = os.path.join(shown, self.name)

    def __fspath__(self) -> Any:
        return self.path

    def stat(self, *, follow_symlinks: bool = True) -> Any:
        return self._files.stat(self._absolute)

    def inode(self) -> int:
        return int(self.stat().st_ino)

    def is_dir(self, *, follow_symlinks: bool = True) -> bool:
        return self._is_dir

    def is_file(self, *, follow_symlinks: bool = True) -> bool:
        return not self._is_dir

    def is_symlink(self) -> bool:
        return False

    is_junction = is_symlink
