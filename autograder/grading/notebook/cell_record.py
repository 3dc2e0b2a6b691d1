"""The data kept on disk about a file that has a cell: what the cell wrote, and older versions.

The record is in Jupyter's directory for checkpoints, which nbgrader neither releases nor submits. It
never decides a grade, and losing it costs at most one needless conflict.
"""

from __future__ import annotations

import os
from pathlib import Path

import msgspec

from autograder.base.atomic_files import replace_file

BACKUP_SUFFIX = ".backup-"  # and a number, so that no tool takes the backup for a module
THIS_KERNEL = os.urandom(8).hex()
_HISTORY_LENGTH = 30  # versions of each file


class CellRecord(msgspec.Struct):
    """Hashes that relate a file to its cell.

    Attributes:
        written: The text that a cell last wrote, followed by the file after each appending cell.
        declined: The cell's text that the student gave up in a conflict.
        older_notebooks: The saved notebooks at the last write. They hold no newer text until they change.
        earlier: The cell's texts in those notebooks.
        kernel: The kernel of the last write, or "" if the file arrived together with its notebook.
        edited: The latest hidden copy, if it is from an editor and no cell has written since.
    """

    written: list[str] = []
    declined: str = ""
    older_notebooks: list[str] = []
    earlier: list[str] = []
    kernel: str = ""
    edited: str = ""


def read_record(file: Path) -> CellRecord:
    """Return a file's record, which is empty if it is missing or damaged."""
    path = _record_path(file)
    try:
        is_usable = path.is_file() and path.stat().st_size < 1 << 20
        return msgspec.json.decode(path.read_bytes() if is_usable else b"{}", type=CellRecord)
    except (OSError, ValueError, RecursionError, msgspec.MsgspecError):
        return CellRecord()


def write_record(file: Path, record: CellRecord) -> None:
    """Replace a file's record, unless it is unchanged."""
    if record != read_record(file):
        replace_file(_record_path(file), msgspec.json.encode(record))


def back_up(file: Path, data: bytes) -> Path:
    """Save a version of a file next to it, under the next number, and return the backup's path."""
    return _add_backup(file, data, mode_of=file)


def _add_backup(file: Path, data: bytes, mode_of: Path) -> Path:
    backups = _backups(file)
    if backups and (latest := backups[max(backups)]).is_file() and latest.read_bytes() == data:
        return latest
    backup = file.with_name(f"{file.name}{BACKUP_SUFFIX}{max(backups, default=0) + 1}")
    replace_file(backup, data, mode_of)
    return backup


def add_to_history(file: Path) -> None:
    """Keep a hidden copy of a file, in case its notebook is closed without saving."""
    if file.is_file():
        hidden = _record_path(file).with_name(file.name)
        hidden.parent.mkdir(exist_ok=True)
        _add_backup(hidden, file.read_bytes(), mode_of=file)
        for _, oldest in sorted(_backups(hidden).items())[:-_HISTORY_LENGTH]:
            oldest.unlink(missing_ok=True)


def latest_in_history(file: Path) -> bytes:
    """Return the latest hidden copy of a file, or b"" if there is none."""
    copies = _backups(_record_path(file).with_name(file.name))
    return copies[max(copies)].read_bytes() if copies else b""


def _record_path(file: Path) -> Path:
    return file.parent / ".ipynb_checkpoints" / f"{file.name}.cell.json"


def _backups(file: Path) -> dict[int, Path]:
    names = ((path, *path.name.rpartition(BACKUP_SUFFIX)) for path in file.parent.iterdir())
    return {int(end): path for path, name, _, end in names if name == file.name and end.isdecimal()}
