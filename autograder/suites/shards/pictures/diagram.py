"""The shards lab's addition to message diagrams: which group owned the shard in a failure, and when."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterator, Sequence

from autograder.checkers.labels import key_of
from autograder.report.diagram_input import Scene
from autograder.report.events.folding import select_events
from autograder.report.events.model import DiagramEvent
from autograder.report.events.spans import Span, find_spans
from autograder.report.events.timeline import LaneIndexes, Timeline
from autograder.suites.shards.harness.configs import KEY, shard_of
from autograder.suites.shards.pictures.observer import Observer

_CLIENT_REQUESTS = "get", "put"
# a group's replies on gaining and losing a shard
_INSTALLED, _FROZEN = ("install_ok", "freeze_ok")
_CONTROLLER_REQUESTS = "freeze", "install", "delete"
_OWNERSHIP_LABELS = {_INSTALLED: "now owns {}", _FROZEN: "no longer owns {}"}


def has_shard_moves(scene: Scene) -> bool:
    """Return whether any group acknowledged the installation of a shard."""
    return any(
        event.message is not None and event.message.type == _INSTALLED for event in scene.events
    )


def shards_timeline(scene: Scene) -> Timeline | None:
    """Return the timeline of a run, or None if no shard moved."""
    return ShardsTimeline(scene) if has_shard_moves(scene) else None


class ShardsTimeline(Timeline):
    """The timeline of a run in which shards move between groups."""

    def __init__(self, scene: Scene) -> None:
        super().__init__(scene)
        self.shard = self._shard()
        self._steps = [*self._first_replies()]
        for number in self._steps:
            event = self.events[number]
            event.text = (
                f"{event.name}: {_OWNERSHIP_LABELS[event.name].format(self.shard)} (inferred)"
            )

    def _first_replies(self) -> Iterator[int]:
        """Yield the event indexes of the freeze and install replies at which this shard changed hands."""
        observer = Observer(say=lambda _: None)
        effective = {
            e.message.number for e in self.scene.events if observer.follow(e) and e.message
        }
        for number, event in enumerate(self.events):
            is_handover = event.name in _OWNERSHIP_LABELS and event.key == self.shard
            if is_handover and event.message in effective:
                effective.remove(event.message)  # the network may deliver it twice
                yield number

    def _shard(self) -> str:
        """Return the shard that the failure concerns, or else that of the last key requested, or ""."""
        if (failure := self.scene.failure) and "shard" in failure.details:
            return f"shard {failure.details['shard']}"
        requested = [
            event.key
            for event in self.events
            if event.name in _CLIENT_REQUESTS and event.key not in ("", KEY)
        ]
        keys = [key_of(operation) for operation in self.scene.evidence] + requested[-1:]
        return f"shard {shard_of(keys[0])}" if keys else ""

    def select(self) -> list[int]:
        """Select events as usual, but prefer the shard's last move and the last request to move it."""
        evidence = [n for n, event in enumerate(self.events) if event.has("evidence")]
        end = evidence[-1] if evidence else len(self.events)
        moves = [n for n in self._steps if n < end][-2:]
        requests = [
            n
            for n, event in enumerate(self.events[:end])
            if event.name in _CONTROLLER_REQUESTS and event.key == self.shard
        ]
        delayed = [] if evidence else requests[-1:]
        return select_events(self.scene, self.events, [*moves, *delayed])

    def spans(self, told: Sequence[DiagramEvent], lanes: LaneIndexes) -> Iterator[Span]:
        """Yield the generic bars, and one for each owner of the shard from its install to its freeze."""
        yield from find_spans(told, lanes)
        times, since = [event.at for event in told], dict[str, int]()
        steps = {id(self.events[number]) for number in self._steps}
        for event in told:
            if id(event) not in steps or event.sent is None:
                continue
            row = min(bisect_left(times, event.sent), len(told) - 1)
            if event.name == _FROZEN:  # the group's leader may have changed
                yield from (
                    self._ownership_span(server, first, row, lanes)
                    for server, first in since.items()
                )
                since.clear()
            elif event.src in lanes:
                since.setdefault(event.src, row)
        for server, row in since.items():
            yield self._ownership_span(server, row, -1, lanes)

    def _ownership_span(self, server: str, first: int, last: int, lanes: LaneIndexes) -> Span:
        title = f"the group of {server} owns {self.shard} (inferred from its replies)"
        return Span(lanes[server], first, last, "holds", title, "inferred")
