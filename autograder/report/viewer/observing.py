"""The recording of a test's run, derived from its finished trace and history.

A long run has too many messages for a page. Only a window around its failure gets messages, calls and
the lab's state. The rest of it shows the nodes and their faults.
"""

from __future__ import annotations

import importlib
from bisect import bisect_right
from collections.abc import Iterator, Sequence
from heapq import merge
from statistics import median_low
from typing import NamedTuple

from autograder.base.catalog import BUILT_IN, LABS, SUITES
from autograder.base.sanitize import MAX_SENTENCE, line
from autograder.checkers import labels
from autograder.checkers.history import Operation
from autograder.cluster.network import MAX_DELAY
from autograder.cluster.trace import Event, Reason
from autograder.report.diagram_input import Scene, end_time, find_transmissions
from autograder.report.events.nodes import describe_event
from autograder.report.events.operations import call_label
from autograder.report.viewer.cast import Cast
from autograder.report.viewer.plain_picture import PlainPicture
from autograder.report.viewer.recording import Flight, Line, Pace, Recording
from autograder.report.viewer.stage import Stage
from autograder.report.viewer.tracks import Tracks
from autograder.report.viewer.traffic import flights_of

EVENTS_BEFORE, EVENTS_AFTER = 5_000, 1_000  # the window, from the moment of the failure
_HEIGHT, _HEIGHT_WITH_TABLE = 330, 230  # pixels
_MANY_ACTORS = 16  # they need the full height
_BAD_EVENTS = {"crash", "cut", "pause", "strike"}
_SECONDS_TO_WATCH = 20  # for the whole run, if nothing slows it down


class _Step(NamedTuple):
    """An event, or the call or return of an operation. `rank` orders the steps of one microsecond."""

    time: int
    rank: int
    subject: Event | Operation


_CALL, _EVENT, _RETURN = range(3)


def observe(lab: str, scene: Scene) -> Recording:
    """Return the stage's part of a run's recording. A lab without a picture gets nodes and messages."""
    with scene.errors.in_use():
        return _Observation(lab, scene).recording()


def _stage_of(lab: str) -> type[Stage]:
    if lab not in BUILT_IN or not (SUITES / lab / "pictures" / "stage.py").is_file():
        return Stage
    stage: type[Stage] = importlib.import_module(f"autograder.suites.{lab}.pictures.stage").Stage
    return stage


class _Observation:
    def __init__(self, lab: str, scene: Scene) -> None:
        self._lab, self._scene, self._end = lab, scene, end_time(scene)
        self._cast = Cast(scene)
        self._stage = _stage_of(lab)(scene, self._cast)
        self._picture, self._tracks = PlainPicture(self._cast), Tracks()
        self._first, self._last = _window(scene, self._end)
        self._started: set[str] = set()
        self._arrived: set[int] = set()
        self._last_asked: dict[str, str] = {}
        self._faults: list[Line] = []  # outside the window
        self._is_outdated = True  # whether a picture outside the window has changed

    def recording(self) -> Recording:
        stage, lab = self._stage, self._lab
        for step in _steps(self._scene):
            if step.time > stage.now:
                self._draw()
                stage.now = step.time
            self._read(step)
        self._draw()
        events = [each for each in self._scene.events if self._first <= each.now <= self._last]
        rejected = self._scene.failure.rejected if self._scene.failure else ()
        notable = {each.message for each in rejected if each.message is not None}
        flights, described = flights_of(
            find_transmissions(events), self._scene.operations, stage.describe, notable, {}
        )
        for each in flights:
            names = self._cast.actor_at(each.src), self._cast.actor_at(each.dest), each.type
            each.src, each.dest, each.type = (line(name, MAX_SENTENCE) for name in names)
        rows = self._tracks.rows
        is_low = rows and len(self._cast.members) < _MANY_ACTORS
        return Recording(
            lab=lab, title=LABS[lab].title if lab in LABS else lab, notice=self._notice(),
            legend=stage.legend if rows else "", height=_HEIGHT_WITH_TABLE if is_low else _HEIGHT,
            pace=Pace(idle=max(0.3, self._end / 1e6 / _SECONDS_TO_WATCH)), latency=_latency(flights),
            end=self._end, actors=self._tracks.actors, rows=rows, labels=described, flights=flights,
            narration=self._narration(),
        )  # fmt: skip

    def _is_in_window(self) -> bool:
        return self._first <= self._stage.now <= self._last

    def _read(self, step: _Step) -> None:
        stage, subject = self._stage, step.subject
        if isinstance(subject, Operation):
            self._read_operation(subject, has_returned=step.rank == _RETURN)
            return
        if subject.message is None:
            self._picture.read(subject)
            self._is_outdated = True
            self._narrate(subject)
        elif subject.kind == "deliver" and self._is_in_window():
            if subject.message.number in self._arrived:
                src, dest = map(self._cast.name_of, (subject.message.src, subject.message.dest))
                stage.say(f"A duplicate of {src}'s {subject.message.type} reaches {dest}")
            self._arrived.add(subject.message.number)
        if stage.now <= self._last:
            stage.read(subject)

    def _read_operation(self, operation: Operation, *, has_returned: bool) -> None:
        stage, said = self._stage, len(self._stage.narration)
        self._picture.read_operation(operation, has_returned)
        (stage.read_return if has_returned else stage.read_call)(operation)
        if self._is_in_window() and len(stage.narration) == said:
            stage.say(*_describe_operation(operation, has_returned))

    def _narrate(self, event: Event) -> None:
        is_restart = event.kind == "start" and event.node in self._started
        if event.kind == "start":
            self._started.add(event.node)
        is_disk = event.kind in ("file", "disk")
        is_call = is_disk or event.kind in ("ask", "told")
        if (
            (event.kind == "start" and not is_restart)
            or event.reason is Reason.TEST_OVER
            or (event.kind == "heal" and event.now >= self._end)
            or (is_disk and self._cast.pairs)  # it would crowd out the messages, and the Log has it
            or (is_call and not self._is_in_window())
            or self._stage.narrates(event)
        ):
            return
        if event.kind == "ask":
            if self._last_asked.get(event.node) == event.detail:  # the test polls
                return
            self._last_asked[event.node] = event.detail
        if text := describe_event(event, self._cast.name_of(event.node), is_restart):
            self._stage.say(text, "bad" if event.kind in _BAD_EVENTS else "")
            if not self._is_in_window():
                self._faults.append(self._stage.narration[-1])

    def _draw(self) -> None:
        stage = self._stage
        if self._is_in_window():
            self._tracks.draw([*self._picture.actors(stage), *stage.rows()], stage.now)
            self._is_outdated = True
        elif self._is_outdated:
            self._tracks.draw(self._picture.actors(None), stage.now)
            self._is_outdated = False

    def _narration(self) -> list[Line]:
        inside = [e for e in self._stage.narration if self._first <= e.time <= self._last]
        return sorted([*self._faults, *inside], key=lambda each: each.time)

    def _notice(self) -> str:
        if self._first == 0 and self._last == self._end:
            return ""
        period = f"{self._first / 1e6:.3f} s to {self._last / 1e6:.3f} s"
        return f"This run is long, so the stage shows messages and state only from {period}."


def _window(scene: Scene, end: int) -> tuple[int, int]:
    """Return the first and the last time that are recorded in detail."""
    events = scene.events
    position = bisect_right(events, scene.moment, key=lambda event: event.now)
    last = min(position + EVENTS_AFTER, len(events))
    first = max(last - EVENTS_BEFORE - EVENTS_AFTER, 0)
    last = min(first + EVENTS_BEFORE + EVENTS_AFTER, len(events))
    return events[first].now if first else 0, events[last].now if last < len(events) else end


def _steps(scene: Scene) -> Iterator[_Step]:
    """Merge the trace with the history. Each client's calls and returns alternate."""
    steps = []
    for each in scene.operations:
        steps.append(_Step(each.invoked, _CALL, each))
        if each.returned is not None:
            steps.append(_Step(each.returned, _RETURN, each))
    steps.sort(key=lambda step: step.time)
    events = (_Step(each.now, _EVENT, each) for each in scene.events)
    return merge(steps, events, key=lambda step: step[:2])


def _describe_operation(operation: Operation, has_returned: bool) -> tuple[str, str]:
    if not has_returned:
        return f"{operation.client} calls {call_label(operation)}", ""
    subject = f"{operation.client}'s {labels.operation_name(operation)}"
    if operation.error is not None:
        return f"{subject} raises {labels.describe_error(operation.error)}", "bad"
    return f"{subject} returns {labels.describe_outcome(operation, labels.LONG_VERSION)}", ""


def _latency(flights: Sequence[Flight]) -> int:
    times = [e.ended - e.sent for e in flights if e.ended is not None and not e.is_lost]
    return max(median_low(times), MAX_DELAY) if times else MAX_DELAY
