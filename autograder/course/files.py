"""Private files and directories, directory locks, bounded reads and digests."""

from __future__ import annotations

import csv
import hashlib
import io
import os
import shutil
import stat
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any, TextIO, TypeVar

import msgspec

from autograder.base.atomic_files import TEMP_PREFIX, atomic_write
from autograder.course.errors import CourseError

_MAX_FILE_BYTES = 64 << 20  # the size limit for a file written by the grading subprocess
STAMP_START = "<!-- inputs: "  # precedes the digest of a report's inputs
T = TypeVar("T")
_SHARED = stat.S_ISGID | stat.S_IRWXG


def is_shared(directory: Path) -> bool:
    """Return whether a directory has the mode `g+rwxs`, with which a group shares its files."""
    return directory.stat().st_mode & _SHARED == _SHARED


def share(path: Path) -> None:
    """Let the group read and write a file or directory, if it belongs to this account."""
    status = path.lstat()
    if status.st_uid == os.getuid() and not path.is_symlink():
        path.chmod(status.st_mode | (_SHARED if path.is_dir() else stat.S_IRGRP | stat.S_IWGRP))


def make_private(path: Path, has_group: bool = False) -> None:
    """Close a file or directory to other accounts, except to a group that shares it.

    A group shares it if `has_group` is set, or if it is a shared directory or in one.

    A path that is not only the course's stays as it is: another account's, a device, a public
    directory such as `/tmp`, or one that contains the working directory.
    """
    if os.name != "posix" or not (path.is_dir() or path.is_file()):
        return
    real = path.resolve()
    status = real.stat()
    is_general = status.st_mode & stat.S_ISVTX or Path.cwd().is_relative_to(real)
    if is_general or status.st_uid != os.geteuid():
        return
    has_group = has_group or is_shared(real) or is_shared(real.parent)
    if closed := status.st_mode & (stat.S_IRWXO if has_group else stat.S_IRWXO | stat.S_IRWXG):
        real.chmod(status.st_mode & ~closed)


def private_directory(directory: Path) -> None:
    """Create a directory and its missing parents as private ones, or make an existing one private."""
    for path in reversed([directory, *directory.parents]):
        if not path.is_dir():
            path.mkdir(0o700, exist_ok=True)
            if is_shared(path.parent):
                share(path)
    make_private(directory)


@contextmanager
def locked_directory(folder: Path, command: str) -> Iterator[None]:
    """Make a directory private, lock it against other runs, and remove unfinished files from it."""
    import fcntl  # not available on Windows, which cannot grade anyway

    make_private(folder)
    with (folder / ".lock").open("wb") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except OSError:
            raise CourseError(f"Another {command} is running in {folder}.") from None
        for leftover in list(folder.rglob(f"{TEMP_PREFIX}*")):  # left by a killed run
            shutil.rmtree(leftover) if leftover.is_dir() else leftover.unlink()
        yield


@contextmanager
def writing_private(file: Path) -> Iterator[TextIO]:
    """Open a text file that replaces `file` atomically and durably if the block succeeds.

    Grades are confidential, so only the owner can read the file, unless its directory is shared.
    """
    with atomic_write(file, 0o660 if is_shared(file.parent) else 0o600, durable=True) as opened:
        yield (text := io.TextIOWrapper(opened, "utf-8", newline="", write_through=True))
        text.detach()


def write_bytes(file: Path, data: bytes) -> None:
    """Replace a file atomically with these contents."""
    with writing_private(file) as opened:
        opened.buffer.write(data)


def new_backup(file: Path) -> Path:
    """Create an empty file under the first unused backup name."""
    serial = 0
    while True:
        serial += 1
        backup = file.with_name(f"{file.name}.{serial}.bak")
        with suppress(FileExistsError):
            backup.touch(exist_ok=False)
            return backup


def write_json(file: Path, value: object) -> None:
    """Replace a file atomically with the JSON encoding of a value."""
    with writing_private(file) as opened:
        opened.write(msgspec.json.encode(value).decode())


@contextmanager
def reading(file: Path, remedy: str) -> Iterator[None]:
    """Raise `CourseError` if the block cannot read a stored file, or cannot decode it.

    Only the second case is damage, and `remedy` then rebuilds the file.
    """
    try:
        yield
    except OSError as error:
        raise unreadable(file, error) from None
    except (ValueError, IndexError, RecursionError, csv.Error):
        raise CourseError(f"{file} is damaged: delete it, and {remedy}.") from None


def unreadable(file: Path, error: OSError) -> CourseError:
    """Return the error for a file that cannot be read, although it may be intact."""
    advice = " Ask its owner for access." if isinstance(error, PermissionError) else ""
    return CourseError(f"{file} cannot be read: {error.strerror}.{advice}")


def read_optional(file: Path, kind: type[T], remedy: str) -> T | None:
    """Decode a JSON file, or return None if it is absent. See `reading` for the errors."""
    with reading(file, remedy):
        try:
            return msgspec.json.decode(file.read_bytes(), type=kind)
        except (FileNotFoundError, NotADirectoryError):
            return None


def read_json(file: Path, kind: type[T], remedy: str) -> T:
    """Decode a JSON file, which is empty if it is absent."""
    return read_optional(file, kind, remedy) or kind()


def read_cached(file: Path, decode: Callable[[bytes], T]) -> T | None:
    """Decode a file that grading can rebuild, or return None if it is absent or damaged.

    Raises `CourseError` if permission is denied, because the file is then another grader's result.
    """
    try:
        return decode(read_with_size_limit(file))
    except PermissionError as error:
        raise unreadable(file, error) from None
    except (OSError, ValueError):
        return None


@contextmanager
def writing_csv(file: Path) -> Iterator[Any]:
    """Yield a CSV writer that atomically replaces a table that people open in a spreadsheet."""
    with writing_private(file) as opened:
        opened.write("\ufeff")  # without it, Excel misreads accents
        yield csv.writer(opened, quoting=csv.QUOTE_ALL)


def read_with_size_limit(file: Path) -> bytes:
    """Return a file's contents, or raise `ValueError` if it is larger than any valid grade."""
    with file.open("rb") as opened:
        data = opened.read(_MAX_FILE_BYTES + 1)
    if len(data) > _MAX_FILE_BYTES:
        raise ValueError(f"{file.name} is too large")
    return data


def hash_files(files: Mapping[str, bytes]) -> str:
    """Return the SHA-256 hash of the files' names and contents."""
    sha = hashlib.sha256()
    for part in _iter_names_and_contents(files):
        sha.update(len(part).to_bytes(8, "big") + part)
    return sha.hexdigest()


def _iter_names_and_contents(files: Mapping[str, bytes]) -> Iterable[bytes]:
    for name in sorted(files):
        yield name.encode("utf-8", "surrogateescape")
        yield files[name]


EMPTY_SUBMISSION_HASH = hash_files({})


def portable_path(path: Path, course: Path) -> str:
    """Return a path for storage: relative if it is inside `course`, so that the course can move."""
    absolute, top = Path(os.path.abspath(path)), os.path.abspath(course)
    return str(absolute.relative_to(top) if absolute.is_relative_to(top) else absolute)
