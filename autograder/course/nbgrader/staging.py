"""The staging directory, a safe copy of each submission that nbgrader reads instead of the original.

nbgrader copies everything in a submission, following links, into `autograded/` and then into the
feedback. So it only gets a directory that the autograder wrote. The notebook in it is the
instructor's, with the student's text inserted. No cell, metadata or output of the student's
notebook is copied.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from copy import deepcopy
from datetime import UTC, datetime, tzinfo
from pathlib import Path, PurePosixPath

import nbformat
from nbformat import NotebookNode
from nbgrader.utils import parse_utc

from autograder.base.catalog import Lab
from autograder.course.nbgrader.feedback_html import clean_text, preformatted
from autograder.course.submission_files.directory import Directory, ReadError
from autograder.course.submissions.timestamps import TIMESTAMP as TIMESTAMP
from autograder.course.submissions.timestamps import parse_timestamp, timestamp_text
from autograder.grading.notebook.cells import resolve_file, split_header

SECRET = "submission_secret.txt"  # added by the exchange
_MAX_EXCHANGE_FILE_BYTES = 200
# Nbgrader derives the feedback's file name from it.
_VALID_SECRET = re.compile(r"[A-Za-z0-9_-]{16,}")
_ISO_TIME = re.compile(r"\d{4}-\d\d-\d\d[ T]\d\d:\d\d")
_MISSING_FILE_COMMENT = "# This file was not submitted."


def create_staging_directory(
    submitted: Path, staged: Path, sources: Mapping[str, NotebookNode], zone: tzinfo | None = None
) -> None:
    """Create a submission's directory with the instructor's notebooks, the timestamp and the secret."""
    staged.mkdir(parents=True)
    for name, source in sources.items():
        nbformat.write(source, staged / name)
    if (timestamp := read_timestamp(submitted, zone)) is not None:
        (staged / TIMESTAMP).write_text(f"{timestamp.isoformat(' ')} UTC", encoding="utf-8")
    if (secret := read_secret(submitted)) is not None:
        (staged / SECRET).write_text(secret, encoding="ascii")


def read_timestamp(submitted: Path, zone: tzinfo | None = None) -> datetime | None:
    """Return the submission time that `nbgrader collect` recorded, or None if missing or invalid."""
    return gradebook_time(timestamp_text(submitted) or "", zone)


def gradebook_time(text: str, zone: tzinfo | None) -> datetime | None:
    """Convert a timestamp to UTC without a zone, as nbgrader stores it, or to None if it is invalid.

    nbgrader's own rules apply to a course without a zone, and to a custom `timestamp_format`.
    """
    try:
        if _ISO_TIME.match(text):
            return parse_timestamp(text, zone or UTC).astimezone(UTC).replace(tzinfo=None)
        timestamp: datetime | None = parse_utc(text)
        return timestamp
    except (ValueError, OverflowError, TypeError):
        return None


def read_secret(submitted: Path) -> str | None:
    """Return the secret by which the exchange delivers feedback, or None if missing or invalid."""
    text = _read_exchange_file(submitted, SECRET)
    return text if _VALID_SECRET.fullmatch(text) else None


def _read_exchange_file(submitted: Path, name: str) -> str:
    """Return the text of a small, untrusted file in a submission, or "" if it is unreadable."""
    try:
        return Directory(submitted, [name]).read((name,), _MAX_EXCHANGE_FILE_BYTES).decode()
    except (ReadError, UnicodeDecodeError):
        return ""


def stage_student_work(
    staged: Path,
    sources: Mapping[str, NotebookNode],
    answers: Mapping[str, Mapping[str, str]],
    lab: Lab,
    files: Mapping[str, bytes],
) -> None:
    """Write the student's files into the staging directory, and their work into the notebooks' cells."""
    for name, source in sources.items():
        notebook = deepcopy(source)
        _fill_notebook(notebook, lab, files, answers[name])
        nbformat.write(notebook, staged / name)
    for file, text in files.items():
        path = staged / _staged_path(file, lab)
        path.parent.mkdir(exist_ok=True)
        path.write_bytes(text)


def _staged_path(file: str, lab: Lab) -> PurePosixPath:
    """Return a file's path relative to the notebook. Other labs' files keep their directories."""
    path = PurePosixPath(file)
    return path.relative_to(lab.name) if path.parts[0] == lab.name else path


def _fill_notebook(
    notebook: NotebookNode, lab: Lab, files: Mapping[str, bytes], answers: Mapping[str, str]
) -> None:
    """Insert a student's files into the cells that write them, and the answers by cell ID."""
    seen: set[str] = set()
    for cell in notebook.cells:
        if (file := file_written_by(cell, lab)) is not None:
            _fill_file(cell, None if file in seen else files.get(file, b""))
            seen.add(file)
        elif is_answer(cell):
            _fill_answer(cell, answers.get(cell.metadata.nbgrader.grade_id))


def file_written_by(cell: NotebookNode, lab: Lab) -> str | None:
    """Return the lab file that a cell of the instructor's notebook writes, or None."""
    header = split_header(cell.source)[0] if cell.cell_type == "code" else None
    file = resolve_file(header.name, lab) if header else None
    return file if file in lab.files else None


def _fill_file(cell: NotebookNode, text: bytes | None) -> None:
    """Put a student's file into its `%%labfile` cell.

    `text` is None if an earlier cell already shows the file.
    """
    header, _, stub = cell.source.partition("\n")
    if text is None:
        cell.source = f"{header}\n# The complete file is shown above."
        return
    cleaned = clean_text(text.decode("utf-8", "replace")).strip("\n")
    if cleaned != stub.strip("\n"):  # keep an unedited cell identical, so that nbgrader notices
        cell.source = f"{header}\n{cleaned or _MISSING_FILE_COMMENT}"


def is_answer(cell: NotebookNode) -> bool:
    """Return whether a cell is an nbgrader solution cell, which students fill in."""
    return bool(cell.metadata.get("nbgrader", {}).get("solution"))


def _fill_answer(cell: NotebookNode, text: str | None) -> None:
    """Insert an answer into its cell. If `text` is None, keep the instructor's text."""
    if text is None or text.strip() == cell.source.strip():
        return
    cell.source = clean_text(text) if cell.cell_type == "code" else preformatted(text)


def answer_ids(notebook: NotebookNode, lab: Lab) -> list[str]:
    """Return the IDs of the solution cells that do not write a lab file."""
    return [
        cell.metadata.nbgrader.grade_id
        for cell in notebook.cells
        if is_answer(cell) and file_written_by(cell, lab) is None
    ]
