"""A human-readable storage backend: one JSON file, which every put replaces atomically."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping
from typing import Any

from labs.node import Disk, KeyDoesNotExist, Unavailable
from storage.storage import Entry, StorageDamaged, StorageFailed, require_version

FILE = "store.json"
# BEGIN SOLUTION: the names of your other files
# Design: a put writes the whole store to a temporary file, syncs it, renames it over `FILE`, and
# syncs the directory. The rename is atomic, so a crash leaves the old store or the new one. The
# first sync makes the data durable before `FILE` refers to it; the second makes the rename durable.

_NEW = "store.json.new"
_LOCK = "store.lock"
# END SOLUTION


class FileStorage:
    """A `Storage` that keeps its entries in `store.json`, a JSON object with one member per key.

        "key": {
          "value": "the value",
          "version": 1
        }

    The file is UTF-8. It must contain the complete store at every moment, but need not exist
    before the first put. You may choose which other files to use.
    """

    def __init__(self, disk: Disk) -> None:
        """Load the stored entries.

        Raises:
            StorageDamaged: The file is corrupted. The message names the file and describes the
                problem.
        """
        # BEGIN SOLUTION
        self._disk = disk
        self._entries: dict[str, Entry] = {}
        self._failure: str | None = None  # the error message, once a put's outcome is unknown
        self._lock()
        try:
            # The last process may have been killed between the rename and the directory sync.
            # Sync now, so that a power failure cannot undo an entry that a client has read.
            disk.sync()
            self._discard_new()
            self._entries = self._read()
        except BaseException:
            disk.unlock(_LOCK)
            raise
        # END SOLUTION

    def get(self, key: str) -> Entry:
        """See `Storage`."""
        # BEGIN SOLUTION
        self._require_working()
        if key not in self._entries:
            raise KeyDoesNotExist(f"key {key!r:.80} does not exist")
        return self._entries[key]
        # END SOLUTION

    def put(self, key: str, value: str, version: int) -> None:
        """See `Storage`."""
        # BEGIN SOLUTION: What must hold if the power fails halfway through?
        self._require_working()
        require_version(self._entries.get(key), key, version)
        entries = {**self._entries, key: Entry(value, version + 1)}
        self._write_new(_encode(entries))
        self._replace()
        self._entries = entries
        # END SOLUTION

    def items(self, prefix: str = "") -> Iterator[tuple[str, Entry]]:
        """See `Storage`."""
        # BEGIN SOLUTION
        self._require_working()
        found = [item for item in self._entries.items() if item[0].startswith(prefix)]
        return iter(sorted(found))
        # END SOLUTION

    def close(self) -> None:
        """See `Storage`."""
        # BEGIN SOLUTION
        self._disk.unlock(_LOCK)
        # END SOLUTION

    # BEGIN SOLUTION: your own methods
    def _lock(self) -> None:
        try:
            self._disk.lock(_LOCK)
        except BlockingIOError:
            raise Unavailable(f"another process is using {FILE}") from None

    def _read(self) -> dict[str, Entry]:
        if not self._disk.exists(FILE):
            return {}
        data = self._disk.open(FILE).read()
        return _decode(data)

    def _write_new(self, data: bytes) -> None:
        """Write and sync the temporary file. A failure here leaves the store unchanged."""
        try:
            with self._disk.open(_NEW, "wb") as file:
                file.write(data)
                file.fsync()
        except OSError as error:
            self._discard_new()
            raise Unavailable(f"nothing was stored: {error}") from None

    def _replace(self) -> None:
        """Rename the temporary file over the store. After a failure, either version may remain."""
        try:
            self._disk.replace(_NEW, FILE)
            self._disk.sync()
        except OSError as error:
            self._failure = f"{FILE} may or may not contain the last put: restart ({error})"
            raise StorageFailed(self._failure) from None

    def _discard_new(self) -> None:
        """Free the temporary file's space. Errors are harmless: the next put truncates it."""
        try:
            self._disk.remove(_NEW)
        except OSError:
            pass

    def _require_working(self) -> None:
        """Reject all calls after a failure, because memory and disk may differ until a restart."""
        if self._failure:
            raise Unavailable(self._failure)

    # END SOLUTION


# BEGIN SOLUTION: functions that encode and decode the entries
def _encode(entries: Mapping[str, Entry]) -> bytes:
    plain = {key: entry._asdict() for key, entry in entries.items()}
    text = json.dumps(plain, indent=2, ensure_ascii=False, sort_keys=True)
    return text.encode() + b"\n"


def _decode(data: bytes) -> dict[str, Entry]:
    try:
        found = json.loads(data.decode(), object_pairs_hook=_reject_duplicates)
    except (ValueError, RecursionError) as error:
        raise StorageDamaged(f"{FILE} is not valid JSON: {error}") from None
    if not isinstance(found, dict):
        raise StorageDamaged(f"{FILE} does not contain a JSON object")
    return {key: _entry(key, value) for key, value in found.items()}


def _reject_duplicates(pairs: list[tuple[str, Any]]) -> dict[str, Any]:
    """Build a JSON object, raising `StorageDamaged` if a key appears twice."""
    found: dict[str, Any] = {}
    for key, value in pairs:
        if key in found:
            raise StorageDamaged(f"{FILE} has the key {key!r:.80} twice")
        found[key] = value
    return found


def _entry(key: str, found: Any) -> Entry:
    match found:
        case {"value": str(value), "version": int(version), **others} if not others:
            # The first put writes version 1. JSON's `true` gets here because a bool is an int.
            if version > 0 and not isinstance(version, bool):
                return Entry(value, version)
    raise StorageDamaged(f"{FILE} has an invalid entry for the key {key!r:.80}")


# END SOLUTION
