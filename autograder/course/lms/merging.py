"""Merging of a student's uploads into one directory, keeping the latest version of each file."""

from __future__ import annotations

import errno
import hashlib
import os
import re
import tempfile
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from autograder.base.catalog import Lab
from autograder.course.lms.directory_submissions import DIRECTORIES
from autograder.course.lms.download import Entry
from autograder.course.lms.platform_naming import Submission
from autograder.course.lms.report import IMPORTED, LEFT_OUT, Level, Outcome
from autograder.course.lms.roster import shortened
from autograder.course.submission_files import collect
from autograder.course.submission_files.archives import ZIP_ERRORS
from autograder.course.submission_files.directory import PathParts, ReadError
from autograder.course.submissions.timestamps import TIMESTAMP
from autograder.grading.file_names import is_python
from autograder.grading.fingerprints import is_handout_version
from autograder.grading.source_text import handout_text, normalize
from autograder.grading.validation import SIZE_LIMIT

MAX_FILE_BYTES = 256 << 20
_MAX_TRIALS = 50  # code files from one student's earlier uploads that are tested for conflicts
_UNREADABLE_CODE = re.compile(
    r"(?i)(\.(rar|7z|pyc|lnk|url|webloc|(py|ipynb)\.(pdf|docx?|rtf))|_link\.html)\Z"
)
_SUPERSEDED = "replaced by a later upload"
# Errors caused by a file's name. Any other error, such as a full disk, stops the import.
_NAME_ERRORS = {errno.ENAMETOOLONG, errno.EINVAL, errno.EILSEQ}
_TAKEN_ERRORS = {errno.EEXIST, errno.ENOTDIR, errno.EISDIR}


def merge(directory: Path, attempts: Sequence[Submission], lab: Lab) -> Iterator[Outcome]:
    """Copy a student's uploads (oldest first) into one directory, and yield each file's outcome."""
    *earlier, latest = attempts
    # If a zip has two entries with the same name, the last one is used.
    newest = [_copy(directory, parts, entry, latest) for parts, entry in reversed(latest.files)]
    if not earlier:
        yield from newest
        return
    has_own_code = bool(solved_files(directory, lab))
    trials = 0
    older: list[tuple[Outcome, PathParts]] = []
    for attempt in reversed(earlier):
        has_newer_code = has_own_code or (
            trials <= _MAX_TRIALS and bool(solved_files(directory, lab))
        )
        for parts, entry in reversed(attempt.files):
            if os.path.lexists(directory.joinpath(*map(shortened, parts))):
                outcome = Outcome(entry, LEFT_OUT, _SUPERSEDED, submission=attempt)
            elif entry.is_gradable and (trials := trials + 1) > _MAX_TRIALS:
                reason = f"earlier uploads have more than {_MAX_TRIALS} other code files"
                outcome = Outcome(entry, LEFT_OUT, reason, Level.CHECK, submission=attempt)
            else:
                outcome = _carry_over(directory, parts, entry, attempt, lab, has_newer_code)
            older.append((outcome, parts))
    merged = solved_files(directory, lab)
    for outcome in newest:
        if merged and not has_own_code and _is_unused_code(directory, outcome, merged):
            reason = "an earlier upload's code is graded instead of it"
            outcome = replace(outcome, reason=reason, level=Level.CHECK)
        yield outcome
    for outcome, parts in older:
        yield _checked(outcome, parts, merged, lab) if outcome.entry.is_gradable else outcome


def _carry_over(
    directory: Path,
    parts: PathParts,
    entry: Entry,
    attempt: Submission,
    lab: Lab,
    has_newer_code: bool,
) -> Outcome:
    """Keep a file from an earlier upload, unless the autograder would prefer it to newer code.

    Names cannot decide this: `lock.py` may have been replaced by `lock (1).py`, a notebook or a zip.
    """
    before = solved_files(directory, lab) if entry.is_gradable and has_newer_code else {}
    outcome = _copy(directory, parts, entry, attempt)
    if outcome.saved_as is None:
        return outcome
    kept = replace(outcome, reason="kept from an earlier upload", level=Level.NOTE)
    if not entry.is_gradable:
        return kept
    after = solved_files(directory, lab)
    if not before or before.items() < after.items():
        return kept
    (directory / outcome.saved_as).unlink()
    return left_out(outcome, _SUPERSEDED, Level.NOTE)


def _is_unused_code(directory: Path, outcome: Outcome, merged: Mapping[str, bytes]) -> bool:
    """Return whether an imported file may hold code, but is not among the files to be graded."""
    if (path := outcome.saved_as) is None:
        return False
    if is_python(path.name) and outcome.entry.size <= SIZE_LIMIT:
        with suppress(ReadError):
            return normalize((directory / path).read_bytes())[0] not in merged.values()
    return may_be_code(outcome.entry)


def may_be_code(entry: Entry) -> bool:
    """Return whether a file may hold or link to code, even in a format that the autograder cannot read."""
    return entry.is_gradable or bool(_UNREADABLE_CODE.search(entry.path))


def contents_digest(entries: Sequence[Entry]) -> str:
    """Return a short digest of the files that may be code, or of all files if there is no code."""
    sha = hashlib.sha256()
    for entry in sorted([*filter(may_be_code, entries)] or entries, key=lambda each: each.parts):
        sha.update(b"%d:" % entry.size)
        with suppress(_DamagedError):
            for chunk in _chunks(entry) if entry.size <= MAX_FILE_BYTES else ():
                sha.update(chunk)
    return sha.hexdigest()[:12]


def _checked(outcome: Outcome, parts: PathParts, merged: Mapping[str, bytes], lab: Lab) -> Outcome:
    """Flag a file from an older upload for review if it was dropped but has code that is still needed."""
    if outcome.reason != _SUPERSEDED or outcome.submission is None:
        return outcome
    own: list[str] = []
    name = f"{lab.name}/{parts[-1]}"
    if not is_python(name) or not merged.keys() >= set(lab.files):
        with tempfile.TemporaryDirectory() as scratch:
            _copy(Path(scratch), parts, outcome.entry, outcome.submission)
            own += solved_files(Path(scratch), lab)
    if name not in lab.files and parts[-2:-1] in ((), (lab.name,)):
        own.append(name)  # a helper module alone is not a submission, so it is recognized by name
    if own and (missing := ", ".join(lacking(own, merged, lab))):
        reason = f"conflicts with a later upload, which lacks {missing}; merge them by hand"
        return left_out(outcome, reason, Level.CHECK)
    return outcome


def lacking(old: Iterable[str], new: Mapping[str, bytes], lab: Lab) -> list[str]:
    """Return the names in `old` that are missing from `new` but still needed.

    A file is needed if the lab requires it or a file in `new` imports it.
    """
    lines = re.findall(rb"(?m)^[ \t]*(?:from|import) .*", b"\n".join(new.values()))
    words = set(re.findall(r"\w+", b" ".join(lines).decode(errors="replace")))
    needed = {*lab.files, *(f"{lab.name}/{word}.py" for word in words)}
    return sorted(needed.intersection(old) - new.keys())


def solved_files(directory: Path, lab: Lab) -> dict[str, bytes]:
    """Return the files that the autograder would take from a directory, except unchanged stubs."""
    files = collect(directory, lab).files
    return {
        name: text
        for name, text in files.items()
        if text.rstrip() != handout_text(name).rstrip()
        and not is_handout_version(text.decode("utf-8", "replace"), name)
    }


def left_out(outcome: Outcome, reason: str, level: Level = Level.ROUTINE) -> Outcome:
    """Return a copy of the outcome that marks the file as not imported."""
    return replace(outcome, result=LEFT_OUT, reason=reason, level=level, saved_as=None)


def _copy(directory: Path, parts: PathParts, entry: Entry, submission: Submission) -> Outcome:
    """Copy one file. The outcome's `saved_as` is relative to the directory."""
    path = Path(*map(shortened, parts))
    outcome = Outcome(entry, IMPORTED, saved_as=path, submission=submission)
    level = Level.CHECK if entry.is_gradable else Level.NOTE
    if entry.size > MAX_FILE_BYTES:
        return left_out(outcome, f"larger than {MAX_FILE_BYTES >> 20} MiB", level)
    if parts[0] in (".", ".."):
        return left_out(outcome, "not a valid file name", level)
    if parts[0].lower() == TIMESTAMP and submission.platform != DIRECTORIES:
        return left_out(outcome, "nbgrader would read it as the time of submission", Level.NOTE)
    try:
        (directory / path).parent.mkdir(parents=True, exist_ok=True)
        with (directory / path).open("xb") as target:
            for chunk in _chunks(entry):
                target.write(chunk)
    except _DamagedError as error:
        return left_out(outcome, str(error), Level.DAMAGED)
    except OSError as error:
        if error.errno not in _NAME_ERRORS | _TAKEN_ERRORS:
            raise
        is_taken = error.errno in _TAKEN_ERRORS
        reason = "another file has the same name" if is_taken else os.strerror(error.errno or 0)
        return left_out(outcome, reason, level)
    if path.parts != parts:
        return replace(outcome, reason="its name was too long, and was shortened", level=Level.NOTE)
    return outcome


class _DamagedError(Exception):
    """A file of the download cannot be read."""


def _chunks(entry: Entry) -> Iterator[bytes]:
    try:
        with entry.open() as source:
            while chunk := source.read(1 << 16):
                yield chunk
    except PermissionError as error:
        raise _DamagedError(f"it cannot be read: {error.strerror}") from None
    except ZIP_ERRORS:
        raise _DamagedError("it cannot be unpacked; download it again") from None
