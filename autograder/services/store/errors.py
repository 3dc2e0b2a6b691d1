"""The reasons for which a server must not use a data directory."""

from __future__ import annotations


class DirectoryRejected(Exception):
    """The directory is in use, belongs to another server or group, or has a later format."""


class DirectoryDamaged(DirectoryRejected):
    """The directory has lost or changed data, so the server must be recovered from its group."""


class WrongDirectory(DirectoryRejected):
    """A peer knows the server with another directory, whose votes and entries this one lacks."""

    def __init__(self, peer: str, is_empty: bool) -> None:
        found = "is empty" if is_empty else "is not its current directory"
        super().__init__(f"{found}, and {peer} knows this server with other data")
