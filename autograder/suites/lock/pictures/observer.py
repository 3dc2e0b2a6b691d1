"""The holders of the locks, from the clients' calls, and the store's keys, from its replies."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable
from string import ascii_letters

from autograder.base.wording import format_value
from autograder.report.viewer.picture import Chip, color
from autograder.suites.support.pictures.store_traffic import RoundTrip


def color_of(client: str) -> str:
    """Return the look of a client such as `c2`, and of the values that it has put."""
    number = client.lstrip(ascii_letters)
    return color(int(number)) if number.isdecimal() else ""


class Observer:
    """The known holders and keys.

    Args:
        say: A function that adds a sentence and its look to the narration.

    Attributes:
        holders: The holders of each lock. A wrong lock can have several.
        keys: The value, version and writer of each key.
    """

    def __init__(self, say: Callable[[str, str], None]) -> None:
        self.holders: dict[str, set[str]] = defaultdict(set)
        self.keys: dict[str, list[Chip]] = {}
        self._say = say
        self._writers: dict[tuple[str, int], str] = {}  # by key and version

    def on_call(self, client: str, method: str, lock: str) -> None:
        """Note the start of a call. A holder gives up its lock as soon as it calls `release`."""
        if method == "release":
            self.holders[lock].discard(client)

    def on_acquired(self, client: str, lock: str, name: str) -> None:
        """Note that an `acquire` has returned. `name` is the lock's name in a sentence."""
        others = sorted(self.holders[lock] - {client})
        also = f", although {others[0]} holds it" if others else ""
        self._say(f"{client} acquires {name}{also}", "bad" if others else "good")
        self.holders[lock].add(client)

    def on_reply(self, exchange: RoundTrip) -> None:
        """Note that the store has sent a reply."""
        request, reply = exchange.request, exchange.reply
        if reply and reply.type == "put_ok":
            self._writers[request.key, request.version + 1] = exchange.client
            self._note_value(request.key, request.value, request.version + 1)
        elif reply and reply.type == "get_ok":  # a test may have changed the key itself
            self._note_value(request.key, reply.value, reply.version)

    def on_receipt(self, exchange: RoundTrip) -> None:
        """Note that a client has received a reply."""
        client, reply = exchange.client, exchange.reply
        if reply and (writer := self._writers.get((exchange.request.key, reply.version))):
            source = "its own put" if writer == client else f"{writer}'s put"
            self._say(f"{client} reads version {reply.version}, from {source}", "")

    def _note_value(self, key: str, value: str, version: int) -> None:
        writer = self._writers.get((key, version), "")
        look = color_of(writer)
        self.keys[key] = [
            Chip(format_value(value), f"{look} done"),
            Chip(f"version {version}", look),
            *([Chip(f"put by {writer}", "more")] if writer else []),
        ]
