"""Listing and reading of an untrusted directory, with size limits and without following links."""

from __future__ import annotations

import errno
import os
import stat
from collections import deque
from collections.abc import Collection, Iterable
from itertools import islice
from pathlib import Path

from autograder.base.sanitize import line
from autograder.cluster.hosts.machine import is_shortage
from autograder.grading.file_names import is_notebook, is_python

MAX_DEPTH = 8  # nested directories
MAX_DIRECTORY_ENTRIES, MAX_ENTRIES = 2_000, 20_000  # entries that are examined
_MAX_LISTED_PATHS = 5  # in one warning
SKIPPED_DIRECTORIES = frozenset({"__pycache__", "__MACOSX", "node_modules"})

PathParts = tuple[str, ...]  # a path relative to the submission


class ReadError(Exception):
    """A file cannot be read. The message continues a sentence that starts with the file's name."""


class Directory:
    """A listing of a submitted directory.

    Files and directories whose names are in `expected` are found even if the entry limits are exceeded.
    Top-level directories in `excluded` are not searched.

    Attributes:
        files: The regular files that are not hidden, in breadth-first order.
        warnings: Messages for the student about entries that were skipped.
    """

    def __init__(
        self, path: Path, expected: Collection[str], excluded: Collection[str] = ()
    ) -> None:
        self.path = path
        self.files: list[PathParts] = []
        self.warnings: list[str] = []
        self._expected = expected
        self._excluded = {(name,) for name in excluded}
        self._links: list[PathParts] = []
        self._special_files: list[PathParts] = []
        self._entries_left = MAX_ENTRIES
        self._truncated = False
        if path.is_symlink():
            self.warnings.append("The submission is a link. Submit the directory itself.")
        else:
            self._scan()
            self._add_warnings()

    def read(self, parts: PathParts, limit: int) -> bytes:
        """Return a file's contents. Raise `ReadError` if it is unreadable or exceeds `limit` bytes."""
        return read_file(self.path, parts, limit)

    def _scan(self) -> None:
        queue: deque[PathParts] = deque([()])
        while queue:
            directory = queue.popleft()
            for name in self._list(directory):
                path = (*directory, name)
                if self._classify(path) and not is_skipped(name) and path not in self._excluded:
                    queue.append(path)

    def _list(self, directory: PathParts) -> Iterable[str]:
        """Return the names in a directory, up to the limits, with the wanted names first."""
        path = self.path.joinpath(*directory)
        expected = [name for name in self._expected if os.path.lexists(f"{path}/{name}")]
        limit = min(MAX_DIRECTORY_ENTRIES, self._entries_left)
        try:
            with os.scandir(path) as entries:
                names = sorted(entry.name for entry in islice(entries, limit + 1))
        except OSError as error:
            _raise_if_shortage(error)
            self.warnings.append(f"{format_path(directory)} {_describe_os_error(error)}.")
            return expected
        self._truncated |= len(names) > limit
        self._entries_left -= min(len(names), limit)
        return dict.fromkeys([*expected, *names[:limit]])

    def _classify(self, path: PathParts) -> bool:
        """Record a path according to its type, and return whether it is a directory to descend into."""
        try:
            mode = os.lstat(os.path.join(self.path, *path)).st_mode
        except OSError as error:
            _raise_if_shortage(error)
            mode = 0
        if stat.S_ISDIR(mode):
            self._truncated |= len(path) > MAX_DEPTH
            return len(path) <= MAX_DEPTH
        if stat.S_ISLNK(mode):
            self._links.append(path)
        elif path[-1].startswith("."):
            return False
        elif stat.S_ISREG(mode):
            self.files.append(path)
        elif is_python(path[-1]) or is_notebook(path[-1]):
            self._special_files.append(path)
        return False

    def _add_warnings(self) -> None:
        if self._links:
            self.warnings.append(f"Links are not followed: {format_paths(self._links)}.")
        if self._special_files:
            self.warnings.append(
                f"Not regular files, so they were not read: {format_paths(self._special_files)}."
            )
        if self._truncated:
            self.warnings.append(
                "The submission is too large to search completely. The limits are "
                f"{MAX_DIRECTORY_ENTRIES:,} entries per directory, {MAX_ENTRIES:,} in total, and "
                f"a depth of {MAX_DEPTH}."
            )


def read_file(top: Path, parts: PathParts, limit: int) -> bytes:
    """Return a file's contents. Raise `ReadError` if it is unreadable or exceeds `limit` bytes."""
    try:
        descriptor = _open(top, parts)
    except OSError as error:
        _raise_if_shortage(error)
        raise ReadError(_describe_os_error(error)) from error
    with os.fdopen(descriptor, "rb") as file:
        status = os.fstat(descriptor)
        if not stat.S_ISREG(status.st_mode):
            raise ReadError("is not a regular file")
        if status.st_size > limit:
            raise ReadError(f"has {status.st_size:,} bytes, more than the limit of {limit:,}")
        try:
            return file.read(status.st_size)
        except OSError as error:
            _raise_if_shortage(error)
            raise ReadError(_describe_os_error(error)) from None


def _open(top: Path, parts: PathParts) -> int:
    """Open a file without following a link in any part of its path or blocking on a pipe."""
    flags = os.O_RDONLY | os.O_CLOEXEC
    current = os.open(top, flags | os.O_DIRECTORY)
    try:
        for name in parts[:-1]:
            parent = current
            current = os.open(name, flags | os.O_DIRECTORY | os.O_NOFOLLOW, dir_fd=parent)
            os.close(parent)
        return os.open(parts[-1], flags | os.O_NOFOLLOW | os.O_NONBLOCK, dir_fd=current)
    finally:
        os.close(current)


def is_skipped(name: str) -> bool:
    """Return whether a name is hidden or belongs to a tool's directory, such as a cache."""
    return name.startswith(".") or name in SKIPPED_DIRECTORIES


def _raise_if_shortage(error: OSError) -> None:
    """Raise an error that is the machine's fault, because grading without the file would cost points."""
    if is_shortage(error):
        raise error


def _describe_os_error(error: OSError) -> str:
    """Describe an error without revealing the path on the grading machine."""
    if error.errno in (errno.ELOOP, errno.EMLINK):
        return "is a link"
    return f"cannot be read ({os.strerror(error.errno or 0)})"


def format_path(parts: PathParts) -> str:
    """Format a path for a warning, sanitized and truncated."""
    return line("/".join(parts) or "The submission", 120)


def format_paths(paths: Collection[PathParts]) -> str:
    """Format the first few paths for a warning, and count the rest."""
    listed = ", ".join(format_path(path) for path in islice(paths, _MAX_LISTED_PATHS))
    more = len(paths) - _MAX_LISTED_PATHS
    return f"{listed} and {more:,} more" if more > 0 else listed
