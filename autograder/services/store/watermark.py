"""A record of how much of the journal is durable, kept in a file next to it.

A journal that was cut short, emptied or replaced by an older copy is valid by itself, so only a second file
can reveal the loss. The watermark is written after the journal has been synced, and is not synced itself:
after a power loss it may be too low, but it is never too high.

One loss is tolerated with a warning: a cut inside the last appended record counts as a torn tail, which
the journal discards.
"""

from __future__ import annotations

import logging
import os
import re
from binascii import crc32
from contextlib import suppress
from pathlib import Path

from autograder.services.store.errors import DirectoryDamaged
from autograder.services.store.journal import JOURNAL
from labs.node.disk import DiskOperation, sync_path

FILE = "store.watermark"
# The format, the journal's length, the length of its last append, its CRC, and the CRC of this line.
_LINE = re.compile(rb"(1 (\d{16}) (\d{16}) ([0-9a-f]{8})) ([0-9a-f]{8})\n")

log = logging.getLogger("autograder.store")


def check_watermark(directory: Path, journal: bytes) -> None:
    """Raise `DirectoryDamaged` unless the journal begins with the bytes that were synced."""
    try:
        match = _LINE.fullmatch((directory / FILE).read_bytes())
    except FileNotFoundError:
        return
    if not match or crc32(match[1]) != int(match[5], 16):  # a crash or a full disk can cause this
        log.warning("%s is unreadable, so the journal's length was not checked", FILE)
        return
    length, last_append = int(match[2]), int(match[3])
    missing = length - len(journal)
    if 0 < missing < last_append:
        log.warning(
            "the last record of %s has lost %d bytes that had been synced. Check the disk, and see "
            "`autograder store recover --help`",
            JOURNAL,
            missing,
        )
    elif missing > 0:
        found = f"has {len(journal):,} bytes" if (directory / JOURNAL).exists() else "is missing"
        raise DirectoryDamaged(f"{JOURNAL} {found}, but at least {length:,} bytes had been synced")
    elif crc32(journal[:length]) != int(match[4], 16):
        raise DirectoryDamaged(f"{JOURNAL} differs from the data that had been synced")


def clear_watermark(directory: Path) -> None:
    """Remove the watermark durably. This must precede any change to the journal but an append."""
    (directory / FILE).unlink(missing_ok=True)
    sync_path(directory)


class Watermark:
    """An observer of a server's disk operations that records how much of the journal is durable."""

    def __init__(self, directory: Path) -> None:
        self._directory = directory
        self._journal, self._file = directory / JOURNAL, directory / FILE
        self._length = self._checksum = 0
        self._pending: int | None = None  # length of the last append, until it is covered
        self._data_synced = self._name_synced = False

    def before(self, operation: DiskOperation) -> None:
        """Handle an upcoming disk operation: clear the watermark if it will rewrite the journal."""
        rewrites = operation.verb in ("create", "replace", "remove")
        if rewrites and JOURNAL in (operation.name, operation.target):
            clear_watermark(self._directory)
            self._length = self._checksum = 0
            self._pending, self._name_synced = None, False
        elif operation.verb == "append" and operation.name == JOURNAL:
            self._pending, self._data_synced = None, False

    def after(self, operation: DiskOperation) -> None:
        """Handle a completed disk operation: advance the watermark once the journal is fully synced."""
        if operation.verb == "append" and operation.name == JOURNAL:
            self._pending = len(operation.data)
        elif operation.verb == "replace" and operation.target == JOURNAL:
            self._pending, self._data_synced = 0, True
        elif operation.verb == "fsync" and operation.name == JOURNAL:
            self._data_synced = True
        elif operation.verb == "sync":
            self._name_synced = True
        if self._pending is not None and self._data_synced and self._name_synced:
            with suppress(OSError):  # a watermark that is too low is safe
                self.advance(self._pending)
            self._pending = None

    def advance(self, last_append: int = 0) -> None:
        """Record the whole current journal as durable. It must already have been synced."""
        with self._journal.open("rb", buffering=0) as journal:
            journal.seek(self._length)
            data = journal.read()
        self._length, self._checksum = self._length + len(data), crc32(data, self._checksum)
        text = b"1 %016d %016d %08x" % (self._length, last_append, self._checksum)
        with open(os.open(self._file, os.O_WRONLY | os.O_CREAT, 0o666), "wb", buffering=0) as file:
            file.write(b"%s %08x\n" % (text, crc32(text)))
