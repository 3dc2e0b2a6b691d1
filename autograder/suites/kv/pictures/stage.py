"""The stage of a `kv` test."""

from __future__ import annotations

from collections.abc import Sequence

from autograder.report.diagram_input import Scene
from autograder.report.viewer.cast import Cast
from autograder.report.viewer.picture import Chip
from autograder.suites.kv.pictures.observer import Observer
from autograder.suites.support.pictures.store_stage import StoreStage
from autograder.suites.support.pictures.store_traffic import RoundTrip


class Stage(StoreStage):
    """The keys of the student's server or of a scripted one."""

    legend = "Keys, as the store's last replies report them. ?: no get has confirmed it."

    def __init__(self, scene: Scene, cast: Cast) -> None:
        super().__init__(scene, cast)
        self._observer = Observer()

    def on_reply(self, exchange: RoundTrip) -> None:
        self._observer.on_reply(exchange)

    def chips_of(self, key: str) -> Sequence[Chip]:
        return self._observer.chips_of(key)
