"""The stage of a `mapreduce` test. Its table needs the provided assignments and reports."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass
from functools import cached_property

from msgspec.structs import replace

from autograder.cluster.trace import Reason
from autograder.report.diagram_input import Scene
from autograder.report.viewer import stage
from autograder.report.viewer.cast import Cast
from autograder.report.viewer.picture import Actor, Label, Row, latest
from autograder.suites.mapreduce.harness.protocol import ASSIGNMENTS, Task
from autograder.suites.mapreduce.pictures.labels import labels_of, name_of, task_in
from autograder.suites.mapreduce.pictures.observer import COLORS, Attempt, Observer
from autograder.testkit import Event, Message

_SHOWN_TASKS, _SHOWN_ATTEMPTS = 5, 4


@dataclass
class _Worker:
    id: str
    running: bool = True
    paused: bool = False


class Stage(stage.Stage):
    """The workers to which the coordinator has assigned the latest tasks."""

    legend = "The latest tasks and their workers. A worker's name alone means that it has reported."

    def __init__(self, scene: Scene, cast: Cast) -> None:
        super().__init__(scene, cast)
        self._workers: dict[str, _Worker] = {}
        self._coordinators = {id for id in cast.programs if id.startswith("coordinator")}
        self._latest: list[Task]  # the tasks in the table, in the order of their last messages
        self._rows: list[Row] | None  # None if they are outdated
        self._begin_job()

    def read(self, event: Event) -> None:
        if event.kind == "send" and event.message and (task := task_in(event.message, None)):
            self._note_task(event.message, task)
        elif event.kind == "start" and event.node in self._coordinators:
            self._begin_job()
        elif event.kind == "start":
            self._workers[event.node] = _Worker(event.node)
        elif event.message is None and (worker := self._workers.get(event.node)):
            self._note_fault(worker, event)

    def actor(self, plain: Actor) -> Actor:
        attempt = self._observer.latest.get(plain.id)
        if attempt is None or attempt.task is None or attempt.has_ended:
            return plain
        status = f"assigned {name_of(attempt.task, None)}"
        return replace(plain, status=status, look=f"{plain.look} {COLORS[attempt.kind]}")

    def rows(self) -> Iterable[Row]:
        if self._rows is None:
            self._rows = [self._row(task) for task in sorted(self._latest)]
        return self._rows

    def describe(self, message: Message) -> Label | None:
        return self._labels.get(message.number)

    @cached_property
    def _labels(self) -> dict[int, Label]:
        return dict(labels_of(self.scene.events, self._coordinators, None, {}))

    def _begin_job(self) -> None:
        self._observer = Observer(self._narrate, sees_calls=False)
        self._latest, self._rows = [], None

    def _note_task(self, message: Message, task: Task) -> None:
        if message.type not in ASSIGNMENTS:
            self._observer.report(message.src, task)
        elif worker := self._workers.get(message.dest):
            self._observer.assign(worker, task, self.now / 1e6)
        others = [each for each in self._latest if each != task]
        if len(others) == _SHOWN_TASKS:  # an unfinished task stays the longest
            others.remove(next(filter(self._is_reported, others), others[0]))
        self._latest, self._rows = [*others, task], None

    def _note_fault(self, worker: _Worker, event: Event) -> None:
        if event.kind in ("pause", "resume"):
            worker.paused, self._rows = event.kind == "pause", None
        elif event.kind in ("crash", "exit") and event.reason is not Reason.TEST_OVER:
            worker.running, self._rows = False, None
            if event.kind == "crash":
                self._observer.killed.add(worker.id)

    def _narrate(self, attempt: Attempt) -> None:
        assert attempt.task is not None
        text = f"The coordinator assigns {name_of(attempt.task, None)} to {attempt.worker.id}"
        if earlier := self._observer.by_task[attempt.task][-2:-1]:
            seconds = attempt.since - earlier[0].since
            text += f", {seconds:.1f} s after it assigned it to {earlier[0].worker.id}"
        self.say(text)

    def _is_reported(self, task: Task) -> bool:
        return any(each.has_ended for each in self._observer.by_task.get(task, ()))

    def _row(self, task: Task) -> Row:
        chips = [*map(self._observer.chip_of, self._observer.by_task.get(task, ()))]
        return Row("task", name_of(task, None), latest(chips, _SHOWN_ATTEMPTS))
