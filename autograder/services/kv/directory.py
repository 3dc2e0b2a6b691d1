"""The check that a directory does not hold another storage's data, which would look like an empty store."""

from __future__ import annotations

from pathlib import Path, PurePath

from autograder.base.atomic_files import replace_file
from autograder.services.kv.solution import BACKENDS, LoadError, find_backend
from autograder.services.store.identity import FILE as IDENTITY
from autograder.services.store.journal import JOURNAL

RECORD = "kv.storage"  # names the backend that first used the directory
_DATA_FILES = {"file": "store.json", "lmdb": "store.mdb"}


def claim_directory(folder: Path, storage: str) -> None:
    """Reserve a directory for a value of `--storage`, or raise `LoadError` if another one uses it."""
    backend, record = _name_of(storage), folder / RECORD
    found = [name for name, file in _DATA_FILES.items() if (folder / file).exists()]
    recorded = record.read_text("utf-8", errors="replace").strip() if record.exists() else ""
    if recorded in found or (recorded and recorded not in _DATA_FILES):  # it may have stored data
        if recorded != backend:
            remedy = f"If {backend} reads the same files, delete {record}."
            raise LoadError(f"{_holds(folder, recorded)} {remedy}")
        return
    if found:
        # Earlier releases wrote no record, and a user's own backend may have written these files.
        if backend in _DATA_FILES and backend not in found:
            raise LoadError(_holds(folder, found[0]))
        return
    if any(any(folder.glob(f"{up}{file}")) for up in ("", "*/") for file in (IDENTITY, JOURNAL)):
        raise LoadError(
            f"{folder} holds the data of `autograder store serve`. Use another --folder."
        )
    replace_file(record, f"{backend}\n".encode(), durable=True)


def _holds(folder: Path, backend: str) -> str:
    return f"{folder} holds the data of --storage {backend}. Use that backend, or another --folder."


def _name_of(storage: str) -> str:
    """Return a backend's short name, or else `FILE.py:Class` without the directory, which may move."""
    names = {PurePath(program).name: name for name, program in BACKENDS.items()}
    program = PurePath(find_backend(storage)).name
    return names.get(program, program)
