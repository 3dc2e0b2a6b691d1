"""The messages with which commands ask a server for its status."""

from __future__ import annotations

from dataclasses import dataclass

from labs.node import Message, Request


@dataclass(frozen=True)
class StatusOk(Message):
    """A server's term, role, log size in bytes, latest disk error, and number of fsyncs.

    `waits_for` names the peers that have yet to reply to a server with an empty directory.
    """

    term: int
    leads: bool
    log_size: int
    disk_error: str = ""
    fsyncs: int = 0
    waits_for: tuple[str, ...] = ()


@dataclass(frozen=True)
class Status(Request[StatusOk]):
    """A request for a server's status."""
