"""A server's data directory: locking it, and checking it before the server starts."""

from __future__ import annotations

import logging
import os
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

from autograder.services.store import journal_format_1
from autograder.services.store.errors import DirectoryDamaged, DirectoryRejected
from autograder.services.store.identity import FILE as IDENTITY
from autograder.services.store.identity import Identity, read_identity
from autograder.services.store.journal import JOURNAL, journal_module
from autograder.services.store.members import FILE as MEMBERS
from autograder.services.store.members import read_members
from autograder.services.store.watermark import FILE as WATERMARK
from autograder.services.store.watermark import check_watermark
from labs.node.disk import make_directory

RECOVERING = "store.recovering"  # exists while `store recover` replaces the files
# These are hidden from the solution. An earlier release may have left an unfinished `NAME.new`.
STORE_FILES = IDENTITY, f"{IDENTITY}.new", MEMBERS, f"{MEMBERS}.new", WATERMARK, RECOVERING

log = logging.getLogger("autograder.store")


@contextmanager
def locked(directory: Path) -> Iterator[None]:
    """Create the directory if necessary, and keep other processes from using it."""
    try:
        import fcntl
    except ImportError:
        raise DirectoryRejected("a server needs Linux or macOS; on Windows, use WSL2") from None
    make_directory(directory)
    # The lock on the directory holds under any path. Older versions only know the lock file.
    lock_file = directory.with_name(f"{directory.name}.lock")
    with ExitStack() as stack:
        for path, flags in ((directory, os.O_RDONLY), (lock_file, os.O_WRONLY | os.O_CREAT)):
            descriptor = os.open(path, flags, 0o666)
            stack.callback(os.close, descriptor)
            try:
                fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
            except BlockingIOError:
                raise DirectoryRejected(
                    f"another server is using {directory}; choose a different --folder"
                ) from None
            except OSError:  # NFS locks only files that are open for writing
                if path == lock_file:
                    raise
        yield


@contextmanager
def journal_errors(directory: Path) -> Iterator[None]:
    """Translate the journal's exceptions into the store's."""
    journal = journal_module()
    try:
        yield
    except journal.JournalDamaged as error:
        raise DirectoryDamaged(str(error)) from None
    except journal.JournalTooNew as error:
        raise DirectoryRejected(
            f"in {directory}, {error}. Upgrade the autograder. If no later version has used the "
            "directory, the header is damaged: see `autograder store recover --help`. Nothing was changed."
        ) from None


def check_directory(directory: Path, requested: Identity, new_addresses: bool = False) -> None:
    """Raise `DirectoryRejected` unless the requested server can start from the directory."""
    if (directory / RECOVERING).exists():
        raise DirectoryDamaged("a recovery was interrupted")
    stored = read_identity(directory)
    if stored is not None:
        stored.check(requested, directory, new_addresses)
    read_members(directory, requested.peers)
    path = directory / JOURNAL
    data = path.read_bytes() if path.exists() else b""
    is_format_1 = data.startswith(b"\n{")
    records = []
    if is_format_1 or data.startswith(b"#raft-journal"):  # a solution may have a format of its own
        with journal_errors(directory):
            records = journal_module().parse(_without_zeros(data)).records
    if stored is None:
        journal_format_1.check_adoption(records, requested, directory)
    if is_format_1:  # its writers did not maintain the watermark
        journal_format_1.check_records(records)
        log.info(
            "%s has no checksums yet, so earlier changes to values cannot be detected", JOURNAL
        )
    else:
        check_watermark(directory, data)


def discard_zeros(directory: Path) -> None:
    """Remove the zeros that a power loss left at the end of the journal of a checked directory.

    The journal expects them only in its last record, but group commit leaves several records unsynced.
    `check_directory` has found that the zeros are beyond the watermark.
    """
    path = directory / JOURNAL
    data = path.read_bytes() if path.exists() else b""
    if zeros := len(data) - len(written := _without_zeros(data)):
        log.info("discarding %d zeros at the end of %s", zeros, JOURNAL)
        os.truncate(path, len(written))


def _without_zeros(data: bytes) -> bytes:
    has_header = data.startswith(b"#raft-journal") and b"\n" in data
    return data.rstrip(b"\0") if has_header and data.endswith(b"\0\0") else data
