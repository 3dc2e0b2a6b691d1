"""Listing of the files in a platform's download, which is a zip archive or a directory."""

from __future__ import annotations

import os
import re
import stat
import zipfile
from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field
from functools import partial
from io import BytesIO
from pathlib import Path
from typing import IO

from autograder.course.submission_files.archives import (
    ZIP_ERRORS,
    split_member_path,
    zip_entry_name,
)
from autograder.course.submission_files.directory import SKIPPED_DIRECTORIES, PathParts
from autograder.grading.file_names import is_archive, is_notebook, is_python

MAX_FILES = 200_000
MAX_DEPTH = 32  # directories
_SYSTEM_FILES = {"thumbs.db", "desktop.ini"}
_HIDDEN = "hidden or system file"
_REPORT = re.compile(r"student-[A-Za-z]*_\d+_(?:\d+|assignsubmission_file)_[\w-]+-report\.html")
_LINK = "links are not followed"
_TOO_DEEP = f"more than {MAX_DEPTH} directories deep"


class DownloadError(Exception):
    """A download cannot be read. The message is meant for the user."""


@dataclass(frozen=True, eq=False)
class Entry:
    """A file in a download, or a directory that is skipped as a whole.

    Attributes:
        parts: The path's components. For a directory, the last one is an empty string.
        skipped: The reason why it cannot be imported, or an empty string.
        packed: The time in a zip's entry, from the year to the second.
    """

    parts: PathParts
    size: int = 0
    open: Callable[[], IO[bytes]] = BytesIO
    skipped: str = ""
    packed: tuple[int, int, int, int, int, int] | None = None

    @property
    def path(self) -> str:
        """The path within the download."""
        return "/".join(self.parts)

    @property
    def is_gradable(self) -> bool:
        """Whether the file's name indicates a format from which the autograder reads code."""
        name = self.parts[-1][-100:]
        return is_python(name) or is_notebook(name) or is_archive(name)

    @property
    def is_feedback(self) -> bool:
        """Whether the file is named like a report that `autograder feedback` has packed."""
        return bool(_REPORT.fullmatch(self.parts[-1]))

    @property
    def is_clutter(self) -> bool:
        """Whether this is a hidden or tool-generated entry, which is skipped without a warning."""
        return self.skipped == _HIDDEN


@dataclass
class Download:
    """A zip archive or a directory that was passed to `autograder import`."""

    source: Path
    is_zip: bool
    entries: list[Entry] = field(default_factory=list)

    @property
    def is_feedback(self) -> bool:
        """Whether it has only reports, and is therefore no evidence about submissions."""
        return {each.is_feedback for each in self.entries if not each.is_clutter} == {True}

    @property
    def clones(self) -> set[PathParts]:
        """The directories that are Git repositories."""
        return {e.parts[: e.parts.index(".git")] for e in self.entries if ".git" in e.parts}


@contextmanager
def opened(sources: Sequence[Path], own: Collection[Path] = ()) -> Iterator[list[Download]]:
    """Open the zip archives and directories in `sources`, and yield a `Download` for each.

    `own` are the command's other inputs and outputs, which a source directory may contain.
    """
    with ExitStack() as stack:
        downloads, total = [], 0
        for source in sources:
            download = Download(source, not source.is_dir())
            for entry in _in_zip(source, stack) if download.is_zip else in_directory(source, own):
                download.entries.append(entry)
                total += 1
                if total > MAX_FILES:
                    raise DownloadError(f"{source} has more than the limit of {MAX_FILES:,} files.")
            downloads.append(download)
        yield downloads


def in_directory(top: Path, own: Collection[Path] = ()) -> Iterator[Entry]:
    """Yield the files below a directory, without following links."""
    top = top.resolve()
    excluded = {path.resolve() for path in own}
    waiting: list[PathParts] = [()]
    while waiting:
        parts = waiting.pop()
        path = top.joinpath(*parts)
        if parts and path in excluded:
            continue
        try:
            status = path.lstat()
            is_directory = stat.S_ISDIR(status.st_mode)
            if reason := _reason_to_skip(parts, status.st_mode):
                yield Entry((*parts, "") if is_directory else parts, skipped=reason)
            elif is_directory:
                waiting += [(*parts, name) for name in sorted(os.listdir(path), reverse=True)]
            else:
                yield Entry(parts, status.st_size, partial(_open_file, path))
        except OSError as error:
            yield Entry(parts or (".",), skipped=f"cannot be read: {error.strerror}")


def _open_file(path: Path) -> IO[bytes]:
    return path.open("rb")


def _reason_to_skip(parts: PathParts, mode: int) -> str:
    if parts and _is_hidden(parts[-1]):
        return _HIDDEN
    if len(parts) > MAX_DEPTH:
        return _TOO_DEEP
    if stat.S_ISLNK(mode):
        return _LINK
    return "" if stat.S_ISREG(mode) or stat.S_ISDIR(mode) else "not a regular file"


def _in_zip(file: Path, stack: ExitStack) -> Iterator[Entry]:
    try:
        archive = stack.enter_context(zipfile.ZipFile(file))
    except PermissionError as error:
        raise DownloadError(f"{file} cannot be read: {error.strerror}.") from None
    except ZIP_ERRORS:
        raise DownloadError(
            f"{file} is not a readable zip: download it again, or pass the unpacked directory."
        ) from None
    skipped: set[PathParts] = set()
    for info in archive.infolist():
        name = zip_entry_name(info)
        if name.endswith(("/", "\\")):
            continue
        parts = split_member_path(name)
        hidden = next((n for n, part in enumerate(parts[:MAX_DEPTH]) if _is_hidden(part)), None)
        if not parts:
            yield Entry((name,), skipped="its path leads outside the download")
        elif hidden is not None:
            top = parts if hidden + 1 == len(parts) else (*parts[: hidden + 1], "")
            if top not in skipped:
                skipped.add(top)
                yield Entry(top, skipped=_HIDDEN)
        elif len(parts) > MAX_DEPTH:
            yield Entry(parts, skipped=_TOO_DEEP)
        elif stat.S_ISLNK(info.external_attr >> 16):
            yield Entry(parts, skipped=_LINK)
        else:
            yield Entry(parts, info.file_size, partial(archive.open, info), packed=info.date_time)


def _is_hidden(name: str) -> bool:
    # In Moodle, a student with a single name often has "." as the first name.
    if "_assignsubmission_" in name and not name.startswith("._"):
        return False
    return name.startswith(".") or name in SKIPPED_DIRECTORIES or name.lower() in _SYSTEM_FILES
