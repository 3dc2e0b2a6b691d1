"""The part that the stages of the tests with one versioned store share: its traffic and its keys."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Iterable, Sequence
from itertools import islice

from autograder.base.wording import format_value
from autograder.checkers import Operation
from autograder.report.diagram_input import Scene
from autograder.report.viewer import stage
from autograder.report.viewer.cast import Cast
from autograder.report.viewer.picture import Chip, Label, Row
from autograder.suites.support.pictures.store_traffic import RoundTrip, StoreTraffic
from autograder.testkit import Event, Message

_SHOWN_KEYS = 3


class StoreStage(stage.Stage, ABC):
    """A stage whose table has the keys that the failure concerns, and then those that were used last."""

    def __init__(self, scene: Scene, cast: Cast) -> None:
        super().__init__(scene, cast)
        self.traffic = StoreTraffic(self.say, "The store", self._client_of)
        self.traffic.on_reply = self._note_reply
        keys = (each.args[0] for each in scene.evidence if each.args)
        self._named = [*dict.fromkeys(e for e in (*scene.subjects, *keys) if isinstance(e, str))]
        self._used: dict[str, None] = {}  # the latest comes last
        self._rows: list[Row] | None = []  # None if they are outdated

    @abstractmethod
    def on_reply(self, exchange: RoundTrip) -> None:
        """Pass a reply that is not routine to the lab's observer."""

    @abstractmethod
    def chips_of(self, key: str) -> Sequence[Chip]:
        """Return the known state of a key."""

    def read(self, event: Event) -> None:
        self.traffic.follow(event)

    def read_return(self, operation: Operation) -> None:
        self.traffic.calls.pop(operation.client, None)

    def rows(self) -> Iterable[Row]:
        if self._rows is None:
            named = [key for key in self._named[:_SHOWN_KEYS] if key in self._used]
            keys = [*dict.fromkeys([*named, *islice(reversed(self._used), _SHOWN_KEYS)])]
            self._rows = [
                Row("keys", format_value(key), self.chips_of(key) or [Chip("no value", "more")])
                for key in sorted(keys[:_SHOWN_KEYS])
            ]
        return self._rows

    def describe(self, message: Message) -> Label | None:
        return self.traffic.label(message)

    def _client_of(self, request: Message) -> str | None:
        """Return a request's client if it is known, or else its process."""
        operations, index = self.scene.operations, request.operation
        named = operations[index] if index is not None and 0 <= index < len(operations) else None
        if named and named.node == request.src:
            return named.client
        return self.cast.name_of(request.src)

    def _note_reply(self, exchange: RoundTrip) -> None:
        self.on_reply(exchange)
        self._used.pop(exchange.request.key, None)
        self._used[exchange.request.key] = self._rows = None
