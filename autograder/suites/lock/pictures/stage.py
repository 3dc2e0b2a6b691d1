"""The stage of a `lock` test."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from autograder.base.wording import format_value
from autograder.checkers import Operation
from autograder.report.diagram_input import Scene
from autograder.report.viewer.cast import Cast
from autograder.report.viewer.picture import Chip, Row, latest
from autograder.suites.lock.pictures.observer import Observer, color_of
from autograder.suites.support.pictures.store_stage import StoreStage
from autograder.suites.support.pictures.store_traffic import RoundTrip

_SHOWN_LOCKS, _SHOWN_CLIENTS = 2, 4


class Stage(StoreStage):
    """The holders of the locks that were used last, and the keys of the store."""

    legend = "A client holds a lock from the return of its acquire until it calls release."

    def __init__(self, scene: Scene, cast: Cast) -> None:
        super().__init__(scene, cast)
        self._observer = Observer(self.say)
        self.traffic.on_receipt = self._observer.on_receipt
        self._locks: dict[str, Row] = {}  # the latest comes last

    def on_reply(self, exchange: RoundTrip) -> None:
        self._observer.on_reply(exchange)

    def chips_of(self, key: str) -> Sequence[Chip]:
        return self._observer.keys.get(key, ())

    def read_call(self, operation: Operation) -> None:
        if (lock := _lock_of(operation)) is not None:
            self._observer.on_call(operation.client, operation.name, lock)
            self._draw(lock)

    def read_return(self, operation: Operation) -> None:
        super().read_return(operation)
        lock = _lock_of(operation)
        has_result = operation.error is None and operation.result is None
        if lock is not None and operation.name == "acquire" and has_result:
            self._observer.on_acquired(operation.client, lock, format_value(lock))
            self._draw(lock)

    def rows(self) -> Iterable[Row]:
        return [*self._locks.values(), *super().rows()]

    def _draw(self, lock: str) -> None:
        holders = sorted(self._observer.holders[lock])
        chips = [Chip(e, "bad" if len(holders) > 1 else f"{color_of(e)} done") for e in holders]
        chips = latest(chips, _SHOWN_CLIENTS) or [Chip("nobody", "more")]
        self._locks.pop(lock, None)
        self._locks[lock] = Row("holders", format_value(lock), chips)
        if len(self._locks) > _SHOWN_LOCKS:
            del self._locks[next(iter(self._locks))]


def _lock_of(operation: Operation) -> str | None:
    match operation.name, operation.args:
        case "acquire" | "release", [str(lock)]:
            return lock
    return None
