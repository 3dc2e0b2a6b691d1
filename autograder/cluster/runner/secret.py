"""The course secret, from which the seeds of graded runs are derived.

The secret is in an environment variable of the grader, or in a file that a variable names. Nodes
can read neither. Without a secret everyone gets the same seeds, which is fine for practice but not
for grading.
"""

from __future__ import annotations

import hashlib
import hmac
import os
import secrets
from collections.abc import Mapping
from pathlib import Path

from autograder.base.text_files import NotText, decode_text
from labs.node.disk import flush

VARIABLE, FILE_VARIABLE = "AUTOGRADER_SECRET", "AUTOGRADER_SECRET_FILE"
PUBLIC = "course"  # the stand-in when there is no secret
NO_SECRET = "public"  # the fingerprint of `PUBLIC`
BYTE_ORDER_MARK = "\ufeff"
BITS = 256  # the size of a generated secret
FINGERPRINT_DIGITS = 12


def course_secret(environment: Mapping[str, str] = os.environ) -> str:
    """Return the configured secret, or `PUBLIC` if there is none.

    Raises:
        OSError: If the secret's file cannot be read.
        ValueError: If the file is empty or is not text.
    """
    if named := environment.get(FILE_VARIABLE):
        secret = read_secret(Path(named))
        if not secret:
            raise ValueError(
                f"{FILE_VARIABLE}: {named} is empty: write the course's secret into it"
            )
        return secret
    return environment.get(VARIABLE) or PUBLIC


def secret_of_lab(secret: str, lab: str) -> str:
    """Return the secret from which one lab's seeds derive.

    Labs have tests of the same name, so one lab's feedback would otherwise reveal another's seeds.
    """
    return secret if secret == PUBLIC else f"{secret}/{lab}"


def read_secret(file: Path) -> str:
    """Return a secret file's text without surrounding whitespace, or raise `ValueError` if binary.

    In a UTF-8 file, a byte order mark counts as part of the secret. Stripping it would change the
    seeds of courses that are under way.
    """
    try:
        return file.read_text(encoding="utf-8").strip()
    except UnicodeDecodeError:
        pass
    try:
        return decode_text(file.read_bytes()).strip()
    except NotText as error:
        raise ValueError(f"{file}: {error}") from None


def fingerprint(secret: str) -> str:
    """Return a hash that identifies a secret without revealing it, or `NO_SECRET` for `PUBLIC`."""
    if secret == PUBLIC:
        return NO_SECRET
    mac = hmac.new(secret.encode(), b"fingerprint of the course's secret", hashlib.sha256)
    return mac.hexdigest()[:FINGERPRINT_DIGITS]


def new_secret(file: Path) -> str:
    """Write a random secret to a new file that only its owner can read, and return its fingerprint.

    Raises:
        FileExistsError: If the file exists, because overwriting a secret would lose its seeds.
    """
    secret = secrets.token_hex(BITS // 8)
    descriptor = os.open(file, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600)
    try:
        with open(descriptor, "w", encoding="utf-8") as opened:
            opened.write(f"{secret}\n")
            opened.flush()
            flush(opened.fileno())
    except BaseException:
        file.unlink()  # an empty file would keep the next attempt from creating the secret
        raise
    return fingerprint(secret)
