"""A single view of a submission's files, including those inside archives."""

from __future__ import annotations

from collections.abc import Collection, Iterable
from functools import partial
from pathlib import Path

from autograder.course.submission_files.archives import (
    Member,
    gunzip,
    list_members,
    split_member_path,
)
from autograder.course.submission_files.directory import (
    MAX_DEPTH,
    Directory,
    PathParts,
    ReadError,
    format_path,
    format_paths,
    is_skipped,
)
from autograder.grading.file_names import is_archive

_MAX_ARCHIVES = 8  # at each level of nesting
MAX_ARCHIVE_BYTES = 64 << 20  # for all archives together


class Contents:
    """The files of a submission. A file inside `work.zip` has a path such as `work.zip/lock.py`.

    Archives are opened to a depth of two: an archive inside an archive is the last level.
    """

    def __init__(
        self, path: Path, expected: Collection[str], excluded: Collection[str] = ()
    ) -> None:
        self._directory = Directory(path, expected, excluded)
        self.files = [path for path in self._directory.files if "\\" not in path[-1]]
        self.warnings = self._directory.warnings
        self.unreadable: list[PathParts] = []  # archives
        self._members: dict[PathParts, Member] = {}
        self._add(
            (),
            [self._from_windows_path(path) for path in self._directory.files if "\\" in path[-1]],
        )
        self._bytes_left = MAX_ARCHIVE_BYTES
        outer = [path for path in self.files if is_archive(path[-1])]
        inner = [path for path in self._open(outer) if is_archive(path[-1])]
        deep = [path for path in self._open(inner) if is_archive(path[-1])]
        if unopened := [*outer[_MAX_ARCHIVES:], *inner[_MAX_ARCHIVES:], *deep]:
            self.warnings.append(
                f"Too many or too deeply nested archives. These were not opened: {format_paths(unopened)}."
            )

    def read(self, parts: PathParts, limit: int) -> bytes:
        """Return a file's contents. Raise `ReadError` if it is unreadable or exceeds `limit` bytes."""
        member = self._members.get(parts)
        return member.read(limit) if member else self._directory.read(parts, limit)

    def _from_windows_path(self, path: PathParts) -> Member:
        """Treat backslashes in a file name as separators. Some unzip tools create such names."""
        parts = split_member_path(path[-1])
        inside = (*path[:-1], *parts) if parts else ()
        return Member(inside, "/".join(path), False, partial(self._directory.read, path))

    def _open(self, archives: list[PathParts]) -> list[PathParts]:
        """Add the files in these archives, and return their paths."""
        before = len(self.files)
        for path in archives[:_MAX_ARCHIVES]:
            try:
                data = gunzip(self.read(path, self._bytes_left), self._bytes_left)
                self._bytes_left -= len(data)
                self._add(path, list(list_members(data)))
            except ReadError as problem:
                self.warnings.append(f"{format_path(path)} {problem}, so it was not opened.")
                self.unreadable.append(path)
        return self.files[before:]

    def _add(self, archive: PathParts, members: Iterable[Member]) -> None:
        """Add an archive's members, except links and paths that point outside it."""
        rejected = []
        for member in members:
            path = (*archive, *member.path)
            if member.is_link or not member.path:
                rejected.append((*archive, member.name))
            elif not any(map(is_skipped, member.path)) and len(member.path) <= MAX_DEPTH + 1:
                self._members[path] = member
                self.files.append(path)
        if rejected:
            self.warnings.append(
                f"Links and paths outside the archive are not followed: {format_paths(rejected)}."
            )
