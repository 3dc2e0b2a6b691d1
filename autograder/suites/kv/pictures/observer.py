"""The keys of the store, as its replies report them."""

from __future__ import annotations

from typing import NamedTuple

from autograder.base.wording import format_value
from autograder.report.viewer.picture import Chip, color
from autograder.suites.support.operations.requests import MISSING
from autograder.suites.support.pictures.store_traffic import RoundTrip


class Entry(NamedTuple):
    """A key's value and version. The reply to a put has no version, so only a get confirms one."""

    value: str
    version: int
    is_confirmed: bool


class Observer:
    """The known keys.

    Attributes:
        entries: The entry of each key.
        writers: The client of each put that has succeeded, by its key and the version that it replaced.
    """

    def __init__(self) -> None:
        self.entries: dict[str, Entry] = {}
        self.writers: dict[tuple[str, int], str] = {}

    def on_reply(self, exchange: RoundTrip) -> None:
        """Note that the store has sent a reply."""
        request, reply = exchange.request, exchange.reply
        assert reply is not None
        if reply.type == "put_ok":
            self.entries[request.key] = Entry(request.value, request.version + 1, False)
            self.writers[request.key, request.version] = exchange.client
        elif reply.type == "get_ok" and (reply.version > 0 or request.key in self.entries):
            # A wrong server may return version 0 for a key that it does not store.
            self.entries[request.key] = Entry(reply.value, reply.version, True)
        elif reply.code == MISSING and request.type == "get":
            self.entries.pop(request.key, None)
        elif request.type == "put" and (entry := self.entries.get(request.key)):
            # A wrong server may count a put that it rejects.
            self.entries[request.key] = entry._replace(is_confirmed=False)

    def chips_of(self, key: str) -> list[Chip]:
        """Return a key's value and version, or nothing if it has none."""
        if (entry := self.entries.get(key)) is None:
            return []
        look = color(entry.version)
        version = Chip(f"version {entry.version}", look if entry.is_confirmed else "unconfirmed")
        return [Chip(format_value(entry.value), f"{look} done"), version]
