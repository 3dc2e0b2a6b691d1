"""The keys of the store, as its replies report them."""

from __future__ import annotations

from typing import NamedTuple

from autograder.base.wording import format_value
from autograder.report.viewer.picture import Chip, color
from autograder.suites.support.operations.requests import MISSING
from autograder.suites.support.pictures.store_traffic import RoundTrip


class Entry(NamedTuple):
    """A key's value and version. The reply to a put has neither, so only a get confirms them."""

    value: str
    version: int
    is_confirmed: bool


class Observer:
    """The known keys.

    Attributes:
        entries: The entry of each key. It is None if all puts of the key have been rejected.
        writers: The client of each put that has succeeded, by its key and the version that it replaced.
    """

    def __init__(self) -> None:
        self.entries: dict[str, Entry | None] = {}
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
            self.entries[request.key] = Entry(reply.value, reply.version, reply.version > 0)
        elif reply.code == MISSING and request.type == "get":
            self.entries.pop(request.key, None)
        elif request.type == "put":
            # A wrong server may store or count a put that it rejects.
            entry = self.entries.get(request.key)
            self.entries[request.key] = entry._replace(is_confirmed=False) if entry else None

    def chips_of(self, key: str) -> list[Chip]:
        """Return a key's value and version, or nothing if it has none."""
        if (entry := self.entries.get(key)) is None:
            return [Chip("no value", "unconfirmed")] if key in self.entries else []
        value, version = format_value(entry.value), f"version {entry.version}"
        if not entry.is_confirmed:
            return [Chip(value, "unconfirmed"), Chip(version, "unconfirmed")]
        return [Chip(value, f"{color(entry.version)} done"), Chip(version, color(entry.version))]
