"""The stored configuration and the groups' shards, as the replies report them."""

from __future__ import annotations

from collections.abc import Callable
from string import digits

from autograder.report.diagram_input import decode_body
from autograder.report.viewer.picture import Label, Row
from autograder.suites.shards.harness.configs import KEY, Config
from autograder.suites.shards.pictures import grid
from autograder.suites.shards.pictures.holdings import Holdings, Phase
from autograder.suites.shards.pictures.labels import config_in, group_label, store_label
from autograder.suites.support.pictures.open_requests import OpenRequests, Received
from autograder.testkit import Event, Message

_STEPS = "freeze", "install", "delete"


def group_of(server: str) -> str:
    """Return the group of a server such as `B2`, or "" if the node is in no group."""
    name = server.rstrip(digits)
    return name if name.isupper() else ""


class Observer:
    """A reader of the trace. Pass every event to `follow`, and call `update` before each picture.

    Args:
        say: A function that adds a sentence to the narration.

    Attributes:
        config: The last configuration that the store has confirmed.
        config_row: Its row.
        holdings: The groups' shards.
    """

    def __init__(self, say: Callable[[str], None]) -> None:
        self.config: Config | None = None
        self.config_row = grid.config_row(None)
        self.holdings = Holdings()
        self._say, self._requests = say, OpenRequests()
        self._rows: dict[str, Row] = {}
        self._changed: dict[str, str] = {}  # by group, the server whose reply has changed it
        self._narrated: dict[str, list[Phase]] = {}

    def follow(self, event: Event) -> bool:
        """Note an event, and return whether it is the first reply to a step of a shard's move."""
        if (request := self._requests.follow(event)) is None or (reply := event.message) is None:
            return False
        if group := group_of(reply.src):
            self._narrated.setdefault(group, self._phases(group))
            self._changed[group] = reply.src
            before = [*self.holdings.copies[group]]
            self.holdings.on_reply(group, request, decode_body(reply), event.now)
            return self.holdings.copies[group] != before
        if request.body.get("key") == KEY:
            self._on_store_reply(request, reply)
        return False

    def update(self) -> None:
        """Redraw the groups that have replied, and narrate each one's steps once all have replies."""
        for group, server in sorted(self._changed.items()):
            self._rows.pop(group, None)
            if not any(each.message.type in _STEPS for each in self._requests.at(server)):
                before, self._narrated[group] = self._narrated[group], self._phases(group)
                for sentence in grid.narrate_group(group, before, self._narrated[group]):
                    self._say(sentence)
        self._changed.clear()

    def row_of(self, group: str) -> Row:
        """Return a group's row."""
        if group not in self._rows:
            self._rows[group] = grid.group_row(group, self.holdings.copies[group])
        return self._rows[group]

    def label(self, message: Message) -> Label | None:
        """Return the label of a message."""
        request = self._requests.answered_by(message)
        if group_of(message.src) or group_of(message.dest):
            return group_label(message, request)
        return store_label(message) if (request or decode_body(message)).get("key") == KEY else None

    def _on_store_reply(self, request: Received, reply: Message) -> None:
        carrier = {"put_ok": request.body, "get_ok": decode_body(reply)}.get(reply.type, {})
        if not isinstance(text := carrier.get("value"), str) or not (config := config_in(text)):
            return
        if config != self.config:
            if reply.type == "get_ok" and self.config:
                # The test has rearranged its scripted groups.
                self.holdings, self._rows, self._narrated, self._changed = Holdings(), {}, {}, {}
            self.config, self.config_row = config, grid.config_row(config)
        if reply.type == "put_ok":
            self._say(grid.narrate_config(config))

    def _phases(self, group: str) -> list[Phase]:
        return [copy.phase for copy in self.holdings.copies[group]]
