"""The moves, the narration and the picture of the `mapreduce` game."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator

from autograder.base.sanitize import line
from autograder.base.wording import join_names
from autograder.play import game
from autograder.play.goals import Goal
from autograder.report.viewer.picture import Actor, Button, Chip, Label, Place, Row, color, latest
from autograder.report.viewer.recording import Pace
from autograder.suites.mapreduce.checks.output import read_output
from autograder.suites.mapreduce.harness.job import Job
from autograder.suites.mapreduce.harness.protocol import ASSIGNMENTS, Task
from autograder.suites.mapreduce.harness.workers import REASSIGN_LIMIT, TASK_TIMEOUT
from autograder.suites.mapreduce.pictures.labels import Shape, labels_of, name_of, task_in
from autograder.suites.mapreduce.pictures.observer import COLORS, Attempt, Observer
from autograder.suites.mapreduce.pictures.play.calls import Calls
from autograder.suites.mapreduce.pictures.play.files import Files
from autograder.testkit import Event, Member, Message

_FILES = {"a.txt": "red fox red hen", "b.txt": "old fox old owl", "c.txt": "red owl big fox"}
_REDUCES = 2
_TASKS = [
    *(Task("map", number) for number in range(len(_FILES))),
    *(Task("reduce", number) for number in range(_REDUCES)),
]
_TASK_FILES = {name for task in _TASKS for name in task.files(_REDUCES)}
_SHAPE = Shape([*_FILES], _REDUCES)
_MAP_TIME, _REDUCE_TIME = 2.0, 0.5  # seconds for an input, and for a key
_CHECK_INTERVAL = 0.25  # seconds
_COORDINATOR = Place(0, 50, "left")
_WORKERS = [Place(100, y, "right") for y in (0, 50, 100)]  # as many as may run at the same time
_TABLE = "task"
_SHOWN_ATTEMPTS, _SHOWN_LEFTOVERS = 3, 3
_LONGEST_NAME = 16  # characters of a key, or of a file that belongs to no task


class Game(game.Game):
    """Your coordinator and your workers `w1` and `w2`, which count the words of three files."""

    MOVES = "add_worker", "pause", "resume", "kill"
    EXAMPLE = ("wait", 1), ("kill", "w1"), ("wait", 1), ("add_worker",), ("wait", 13)
    GOALS = (
        Goal("word-counts", "Word counts", "Run the job until the word counts appear."),
        Goal(
            "killed-worker",
            "Killed worker",
            "Kill a worker that has a task. When does another worker take the task over?",
        ),
        Goal(
            "slow-worker",
            "Slow worker",
            "Pause a busy worker until another one takes over its task. "
            "Then resume it, so that the task ends twice.",
        ),
    )
    LEGEND = f"A task's row shows its workers, and then its files. Each map takes {_MAP_TIME:g} s."
    PACE = Pace(idle=1.25)
    HEIGHT = 206

    async def _set_up(self) -> None:
        self._job = job = Job(self.cluster, _FILES, _REDUCES, lenient=True)
        job.may_stall = True
        self._shown: list[Member] = []
        self._counts: list[Chip] = []
        self._files = Files(job)
        self._observer = Observer(self._on_attempt, sees_calls=True)
        self._reader = Calls(job, self._files, self._observer)
        self._killed = self._observer.killed
        self._done: set[Task] = set()
        self._overtaken: dict[Attempt, Attempt] = {}  # the successor of each paused attempt
        self._late: set[Attempt] = set()  # those whose end after a pause has been narrated
        self._awaited: set[Attempt] = set()  # those for which the whole job has been waiting
        self._overdue: set[Attempt] = set()
        self._labels: dict[int, Label] = {}
        self._labeled = 0  # the number of events that `_labels` covers
        self._picture: list[Actor | Row] = []
        self._drawn: object = None  # the value of `_version` at that picture
        self._stalled: list[Attempt] = []
        await job.start(0)
        self.addresses["coord"] = job.coordinator.id
        self.cluster.trace.watchers.append(self._on_event)
        await self._start_worker()
        await self._start_worker()
        self._spawn(self._keep_checking())

    # ---- moves -----------------------------------------------------------------------------------

    async def add_worker(self) -> None:
        """Start another worker, unless three are running."""
        if self._has_room():
            self._say(f"{self._job.next_worker_id()} joins the job")
            await self._start_worker()
        else:
            self._say("Three workers are already running")

    async def pause(self, worker: str) -> None:
        """Pause a worker."""
        if member := self._running(worker):
            self._say(f"{worker} is paused{self._during(worker)}", "bad")
            await self.cluster.pause(member)

    async def resume(self, worker: str) -> None:
        """Resume a paused worker."""
        if member := self._running(worker):
            self._say(f"{worker} resumes" if member.paused else f"{worker} is not paused")
            await self.cluster.resume(member)
        await self._react()

    async def kill(self, worker: str) -> None:
        """Kill a worker."""
        if member := self._running(worker):
            self._say(f"{worker} is killed{self._during(worker)}", "bad")
            self._killed.add(worker)
            await self.cluster.crash(member)
            if not self._counts and self._job.coordinator.running:
                is_last = not any(each.running for each in self._shown)
                self._say("No worker is left" if is_last else "Nobody tells the coordinator", "bad")

    async def _start_worker(self) -> None:
        worker = await self._job.add_worker(map=_MAP_TIME, reduce=_REDUCE_TIME)
        if len(self._shown) < len(_WORKERS):
            self._shown.append(worker)
        else:
            self._shown[[each.running for each in self._shown].index(False)] = worker
        await self._react()

    def _has_room(self) -> bool:
        return sum(each.running for each in self._shown) < len(_WORKERS)

    def _running(self, worker: str) -> Member | None:
        """Return the subject of a move, or narrate that the move has none."""
        member = self.cluster.members.get(worker)
        if member and member.running:
            return member
        self._say(f"{worker} is not running")
        return None

    def _during(self, worker: str) -> str:
        self._reader.refresh()
        attempt = self._observer.current(worker)
        return f" in the middle of {self._name(attempt)}" if attempt else ""

    async def _keep_checking(self) -> None:
        """Check the output whenever no worker is still writing it."""
        job, was_quiet = self._job, False
        while True:
            await asyncio.sleep(_CHECK_INTERVAL)
            is_quiet = not (job.missing() or job.busy_workers())
            if (was_quiet and is_quiet) or not job.coordinator.running:
                # As in the suite, files need to be atomic only once there are faults.
                if self.cluster.trace.count("crash") or self.cluster.trace.count("pause"):
                    job.invariants.check_files()
                job.check()
                if not self._counts:
                    self._show_counts()
            was_quiet = is_quiet

    def _show_counts(self) -> None:
        lines = (each for path in self._job.folder.glob("mr-out-?") for each in read_output(path))
        self._counts = [Chip(text, "good") for text in sorted(f"{e.key} {e.value}" for e in lines)]
        despite = (
            f", despite the loss of {join_names(sorted(self._killed))}" if self._killed else ""
        )
        self._say(f"The word counts are correct{despite}", "good")
        self._reach("word-counts")

    # ---- narration -------------------------------------------------------------------------------

    def _on_event(self, event: Event) -> None:
        self._files.follow(event)
        if event.kind == "exit" and event.reason is None:
            is_coordinator = event.node == self._job.coordinator.id
            self._say(f"{'The coordinator' if is_coordinator else event.node} exits")
        elif event.kind == "send" and (message := event.message):
            if message.src in self._files.writers.values():
                self._reader.refresh()
                if not self._observer.current(message.src):
                    self._files.close(message.src)
            if task := task_in(message, _SHAPE):
                self._reader.refresh()
                if message.type not in ASSIGNMENTS:
                    self._observer.report(message.src, task)
                elif worker := self.cluster.members.get(message.dest):
                    self._observer.assign(worker, task, self.cluster.now)

    def _on_attempt(self, attempt: Attempt) -> None:
        worker, name = attempt.worker, self._name(attempt)
        earlier = [each for each in self._observer.all[:-1] if attempt.repeats(each)]
        start = f"{worker.id} {'starts' if attempt.calls else 'is assigned'} {name}"
        if not worker.running:
            self._say(f"The coordinator assigns {name} to {worker.id}, which is gone", "bad")
        elif not earlier:
            self._say(start)
        elif (last := earlier[-1]).worker is worker or last.has_ended:
            self._say(
                f"{start} again"
                if last.worker is worker
                else f"{start}, which {last.worker.id} has run"
            )
        else:
            after = f"{attempt.since - last.since:.1f} s"
            self._say(f"After {after}, {worker.id} takes over {name} from {last.worker.id}", "good")
            if last.worker.id in self._killed and last is self._observer.latest[last.worker.id]:
                self._reach("killed-worker")
        if worker.running:
            unfinished = (each for each in earlier if each.worker.paused and not each.has_ended)
            self._overtaken |= {each: attempt for each in unfinished if each.worker is not worker}

    def update(self) -> None:
        self._reader.refresh()
        self._files.refresh()
        if self._version() == self._drawn:
            return
        self._narrate_files()
        self._narrate_late_ends()
        self._stalled = [*self._find_stalled()]
        self._narrate_stalls()
        self._drawn, self._picture = self._version(), [*self._draw()]

    def _version(self) -> object:
        """Return a value that changes whenever the picture does. Most events are polls, which keep it."""
        files, now = self._files, self.cluster.now
        clocks = [int(now - each.since) for each in self._stalled]
        known = len(self.narration), len(self._job.workers), self._observer.changes
        return known, files.names, len(files.writers), clocks

    def _narrate_files(self) -> None:
        before, self._done = self._done, {*filter(self._files.prove, _TASKS)}
        for task in sorted(self._done - before):
            self._say(f"{name_of(task, _SHAPE).capitalize()} is done", "good")

    def _narrate_late_ends(self) -> None:
        for slow, successor in self._overtaken.items():
            if slow.has_ended and successor.has_ended and slow not in self._late:
                self._late.add(slow)
                both = join_names(sorted([slow.worker.id, successor.worker.id]))
                self._say(f"Both {both} have now run {self._name(slow)}")
                self._reach("slow-worker")

    def _find_stalled(self) -> Iterator[Attempt]:
        """Yield the last attempt at each task that is not done, and on which nobody is working."""
        for task in _TASKS:
            attempts = self._attempts_at(task)
            unfinished = [each for each in attempts if not each.has_ended]
            if task not in self._done and unfinished and all(map(self._observer.fate, unfinished)):
                yield max(attempts, key=lambda each: each.since)

    def _narrate_stalls(self) -> None:
        left = [task for task in _TASKS if task not in self._done]
        phase = {task for task in left if task.kind == left[0].kind}
        if not any(each.running and not each.paused for each in self._shown):
            return
        if phase == {e.task for e in self._stalled} and not self._awaited.issuperset(self._stalled):
            self._awaited.update(self._stalled)
            self._say(
                f"The whole job now waits for {join_names([*map(self._name, self._stalled)])}"
            )
        for each in self._stalled:
            if self.cluster.now - each.since >= REASSIGN_LIMIT + 1 and each not in self._overdue:
                self._overdue.add(each)
                self._say(f"No worker has taken over {self._name(each)} yet", "bad")

    def _name(self, attempt: Attempt) -> str:
        return name_of(attempt.task, _SHAPE) if attempt.task else f"a {attempt.kind} task"

    def _attempts_at(self, task: Task) -> list[Attempt]:
        return self._observer.by_task.get(task, [])

    # ---- picture ---------------------------------------------------------------------------------

    def picture(self) -> Iterator[Actor | Row]:
        return iter(self._picture)

    def _draw(self) -> Iterator[Actor | Row]:
        coordinator = self._job.coordinator
        add = Button(
            "Add worker", "add_worker", coordinator.running and self._has_room(), takes_id=False
        )
        status, links = (
            "coordinator" if coordinator.running else "exited",
            [e.id for e in self._shown],
        )
        yield Actor("coord", status, _COORDINATOR, (), [add], address=coordinator.id, links=links)
        yield from map(self._worker, self._shown, _WORKERS)
        yield from map(self._task_row, _TASKS)
        others = (name for name in self._files.names if name not in _TASK_FILES)
        leftovers = [Chip(line(name, _LONGEST_NAME), "open") for name in others]
        yield Row(_TABLE, "other files", latest(leftovers, _SHOWN_LEFTOVERS))
        yield Row(_TABLE, "word counts", self._counts)

    def _worker(self, worker: Member, place: Place) -> Actor:
        status, look, note = "idle", "", ""
        pause = Button("Pause", "pause", worker.running)
        if attempt := self._observer.current(worker.id):
            verb = "mapping" if attempt.kind == "map" else "reducing"
            status = f"{verb} {line(attempt.calls[-1], _LONGEST_NAME)}"
            look, note = COLORS[attempt.kind], attempt.kind
        if not worker.running:
            status, look = ("killed", "down") if worker.id in self._killed else ("exited", "")
            note = ""
        elif worker.paused:
            status, look, pause = "paused", f"{look} paused", Button("Resume", "resume")
        buttons = Button("Kill", "kill", worker.running), pause
        return Actor(worker.id, status, place, (), buttons, look, note)

    def _task_row(self, task: Task) -> Row:
        look = COLORS[task.kind]
        chips = latest([*map(self._observer.chip_of, self._attempts_at(task))], _SHOWN_ATTEMPTS)
        chips += [
            _timeout_chip(self.cluster.now - e.since) for e in self._stalled if e.task == task
        ]
        for name in task.files(_REDUCES):
            if name in self._files.writers and name in self._files.names:
                chips.append(Chip(name, "unconfirmed", title=f"{name} may be incomplete"))
            elif name in self._files.names:
                chips.append(Chip(name, f"{look} done"))
        if task in self._done:
            chips.append(Chip("✓", "more good", title="done"))
        return Row(_TABLE, name_of(task, _SHAPE), chips)

    def describe(self, message: Message) -> Label | None:
        if self._labeled != len(self.cluster.trace.events):
            self._labeled = len(self.cluster.trace.events)
            events, coordinators = self.cluster.trace.events, {self._job.coordinator.id}
            lines = self._observer.lines
            self._labels = dict(labels_of(events, coordinators, _SHAPE, lines))
        return self._labels.get(message.number)


def _timeout_chip(seconds: float) -> Chip:
    """Return a bar that fills up during the ten seconds after a task's assignment."""
    whole, limit = int(seconds), int(TASK_TIMEOUT)
    bar = "■" * min(whole, limit) + "□" * (limit - whole)
    title = f"{whole} s since the assignment; the timeout is {limit} s"
    text = f"{whole} s of {limit}" if whole < limit else f"{whole} s, overdue"
    return Chip(f"{bar} {text}", f"{color(2)} open", title=title)
