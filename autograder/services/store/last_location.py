"""The directory in which each of a user's servers last ran with a relative `--folder`.

Peers refuse an empty server only if they remember it. After a reboot, all servers may start from
another working directory, and only the user's own account can then tell that from a first start.
"""

from __future__ import annotations

import hashlib
import os
import shlex
from pathlib import Path

import msgspec

from autograder.base.atomic_files import replace_file
from autograder.services.store.errors import DirectoryRejected
from autograder.services.store.identity import FILE, Identity


def claim_location(directory: Path, identity: Identity) -> None:
    """Record a server's directory, or raise `DirectoryRejected` if it is new but the last one exists."""
    record, directory = _record_of(identity), directory.absolute()
    try:
        last = Path(os.fsdecode(record.read_bytes())) if record.exists() else directory
        if (last / FILE).exists() and not (directory / FILE).exists():
            raise DirectoryRejected(
                f"{directory} is empty, but {identity.name} has data in {last}.\n"
                f"To use that data, pass --folder {shlex.quote(str(last.parent))}\n"
                f"To start another store, pass --folder {shlex.quote(str(directory.parent))}"
            )
        replace_file(record, os.fsencode(directory), durable=True)
    except OSError as error:
        raise DirectoryRejected(
            f"cannot record the location of a relative --folder in {record.parent}: "
            f"{error.strerror}. Pass an absolute --folder."
        ) from None


def _record_of(identity: Identity) -> Path:
    state = Path(os.environ.get("XDG_STATE_HOME") or os.path.expanduser("~/.local/state"))
    name = hashlib.sha256(msgspec.json.encode(identity, order="sorted")).hexdigest()[:16]
    return state / "distributed-systems-course" / "servers" / name
