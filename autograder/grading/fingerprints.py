"""Recognition of unedited stubs and provided files, from this or any earlier version of the labs.

A student may have started from an older handout, so comparing a file with the current stub is not
enough. `autograder stubs` therefore adds the fingerprint of each Python file that it generates to
`labs/fingerprints.json`, and never removes one.
"""

from __future__ import annotations

import functools
import hashlib
import json
from collections.abc import Mapping

from autograder.base.catalog import GIVEN, LABS, own_files

FINGERPRINTS_FILE = "fingerprints.json"  # in labs/


def fingerprint(text: str) -> str:
    """Return the hex SHA-256 hash of a file's text, ignoring whitespace at the end.

    Released notebooks store these values, so the algorithm must not change.
    """
    return hashlib.sha256(f"{text.rstrip()}\n".encode("utf-8", "replace")).hexdigest()


def is_handout_version(text: str, file: str | None = None) -> bool:
    """Return whether `text` is an unedited version of a lab file.

    Args:
        text: The text to look up, with LF line endings.
        file: A name such as "kv/server.py", or None to accept any file of any lab.
    """
    known, digest = _known_fingerprints(), fingerprint(text)
    if file is None:
        return any(digest in versions for versions in known.values())
    return digest in known.get(file, ())


def provided_files() -> list[str]:
    """Return the names of the labs' Python files that students do not write."""
    return sorted(_known_fingerprints().keys() - set(own_files()))


def add_fingerprints(table: bytes, files: Mapping[str, str]) -> bytes:
    """Return the contents of `fingerprints.json` after adding `files`, which maps names to texts.

    Raises:
        ValueError: If `table` is not valid JSON.
    """
    known: dict[str, list[str]] = json.loads(table)
    for file, text in files.items():
        known[file] = list(dict.fromkeys([*known.get(file, []), fingerprint(text)]))
    return f"{json.dumps(known, indent=1, sort_keys=True)}\n".encode()


def _known_fingerprints() -> Mapping[str, list[str]]:
    known = dict(_built_in_fingerprints())
    for lab in (lab for lab in LABS.values() if lab.directory):
        from autograder.base.own_labs import read_record  # needs msgspec, which setup.py lacks

        known |= read_record(lab.given_dir).fingerprints
    return known


@functools.cache
def _built_in_fingerprints() -> Mapping[str, list[str]]:
    path = GIVEN / FINGERPRINTS_FILE
    return json.loads(path.read_bytes()) if path.is_file() else {}
