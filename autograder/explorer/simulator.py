"""The `Simulator`, which runs a scenario under one schedule at a time."""

from __future__ import annotations

import gc
import io
import os
import shutil
import sys
import tempfile
import traceback
from collections.abc import Callable, Container, Iterator
from contextlib import ExitStack, redirect_stderr, redirect_stdout
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from types import FrameType

from autograder.base.attached_debugger import is_debugger_attached
from autograder.base.catalog import GIVEN, own_files
from autograder.base.verdict import Verdict
from autograder.cluster.cluster import Cluster
from autograder.cluster.engine import VirtualEngine
from autograder.cluster.runner.ending import INTERNAL_ERROR, Ending, judge
from autograder.cluster.runner.outcome import Outcome
from autograder.cluster.runner.recording import DIFFERS, without_hooks
from autograder.cluster.runner.settings import TIME_LIMIT
from autograder.cluster.state_log import StateLog
from autograder.cluster.states import States
from autograder.cluster.transcript import Transcript
from autograder.explorer.host import ReusableHost
from autograder.explorer.injector import LOWEST, ChoicePoint, Chooser, Injector
from autograder.explorer.scenario import Scenario
from autograder.explorer.schedule import AFTER, DELAY, DROP, Fault, Schedule
from autograder.explorer.stuck import Stuck, interrupting_stuck_steps, postponing_ctrl_c

SEED = 1  # of every run of the exhaustive search
EVENT_LIMIT = 100_000

_RUNS_PER_FULL_COLLECTION = 200
_AUTOGRADER = Path(__file__).parents[1]


@dataclass(frozen=True)
class Execution:
    """One run of a scenario.

    Attributes:
        schedule: The faults that happened. A requested fault is missing if its moment never came.
        points: The choice points, in order of time.
        outcome: The verdict, the failure message, the seed, the trace and the history.
        clients: The ID of the client in each process that has only one, such as `{"p1": "c1"}`.
    """

    schedule: Schedule
    points: list[ChoicePoint]
    outcome: Outcome
    clients: dict[str, str]

    @property
    def passed(self) -> bool:
        """Whether the scenario's checks passed."""
        return self.outcome.verdict is Verdict.PASS

    def next_faults(self) -> list[Fault]:
        """Return the options after the last fault. Adding them one by one reaches each schedule once."""
        options: list[Fault] = []
        for point in self.points:
            if point.taken:
                options = point.options[point.options.index(point.taken[-1]) + 1 :]
            else:
                options += point.options
        return options


class Simulator:
    """A context manager that runs a scenario on the solution directory `root`, inside this process.

    While it is open, the process has the inline host's working directory and random sources.
    """

    def __init__(self, scenario: Scenario, root: str | Path) -> None:
        self.scenario = scenario
        self.root = Path(root).resolve()
        self._own = own_files()
        self._cluster: Cluster | None = None  # of the run in progress
        self._runs = 0
        self._interrupted = False  # whether a Ctrl-C is waiting for the end of the run

    def __enter__(self) -> Simulator:
        with ExitStack() as stack:
            folder = tempfile.TemporaryDirectory(prefix="autograder-", ignore_cleanup_errors=True)
            self._folder = Path(stack.enter_context(folder)).resolve()
            self._host = ReusableHost(str(self._folder))
            stack.callback(self._host.shut_down)
            # The `finally` blocks of a dead node's tasks run when they are collected. That must
            # not happen during a later run.
            if gc.isenabled():
                gc.disable()
                stack.callback(gc.enable)
            stack.callback(_collect_garbage, 2)
            stack.enter_context(interrupting_stuck_steps(self._current_step))
            stack.enter_context(postponing_ctrl_c(self._postpone_ctrl_c))
            self._cleanup = stack.pop_all()
        return self

    def __exit__(self, *error: object) -> None:
        self._cleanup.close()

    @property
    def stateful_files(self) -> list[str]:
        """The files with module-level state. They make every run slower, but not less exact."""
        return sorted(self._host.stateful)

    def run(
        self, schedule: Schedule | str = "", seed: int = SEED, fresh: bool = False
    ) -> Execution:
        """Run the scenario under a schedule or its text.

        If `fresh` is true, the run reuses no module of an earlier run, and it keeps a transcript.
        """
        schedule = Schedule.parse(schedule) if isinstance(schedule, str) else schedule
        return self._run_schedule(schedule, seed, fresh)

    def with_states(self, execution: Execution) -> Execution:
        """Return a run with the nodes' states from a replay, or with a notice if that differs."""
        outcome = execution.outcome
        if outcome.infinite_loop or is_debugger_attached():
            return execution  # the replay would take seconds, or stop at the breakpoints again
        with without_hooks():
            again = self._run_schedule(execution.schedule, outcome.seed, True, records=True).outcome
        states = again.states if again.digest == outcome.digest else States(notice=DIFFERS)
        return replace(execution, outcome=replace(outcome, states=states))

    def _run_schedule(
        self, schedule: Schedule, seed: int, fresh: bool, records: bool = False
    ) -> Execution:
        faults = schedule.faults
        delayed = {fault.subject for fault in faults if fault.kind == DELAY}
        chosen = {*faults, *(Fault(DROP, name) for name in delayed)}
        if fresh:
            self._host.forget_modules()
        return self._run(
            partial(self._run_once, chosen.__contains__, seed, delayed, fresh, records)
        )

    def run_with(self, choose: Chooser, seed: int = SEED) -> Execution:
        """Run the scenario, and inject each possible fault for which `choose` returns true."""
        return self._run(partial(self._run_once, choose, seed))

    def _run(self, run_once: Callable[[], Execution]) -> Execution:
        """Run and clean up, and repeat the run if a reused module has turned out to hold state."""
        while True:
            execution = run_once()
            self._runs += 1
            _collect_garbage(0 if self._runs % _RUNS_PER_FULL_COLLECTION else 2)
            self._empty_folder()
            if self._interrupted:
                self._interrupted = False
                raise KeyboardInterrupt
            if self._host.end_run() or execution.outcome.infinite_loop:
                return execution

    async def _run_scenario(self, cluster: Cluster) -> None:
        """Run the scenario without its suite's final checks, which would add to the schedules."""
        await self.scenario.test(cluster)

    def _run_once(
        self,
        choose: Chooser,
        seed: int,
        delayed: Container[str] = (),
        transcript: bool = False,
        records: bool = False,
    ) -> Execution:
        self._host.begin_run(seed)
        engine = VirtualEngine(LOWEST, TIME_LIMIT, EVENT_LIMIT)
        cluster = Cluster(self._host, engine, seed, self.root, GIVEN, self._folder, self._own)
        injector = cluster.scheduler = Injector(cluster, self.scenario, choose, delayed)
        if transcript:
            cluster.transcript = Transcript(cluster.trace, cluster.history)
        if log := StateLog() if records else None:
            cluster.states = log
            cluster.trace.watchers.append(log.watch)
        try:
            self._cluster = cluster
            ending = judge(cluster, self._run_scenario)
        except Stuck as stuck:
            ending = Ending(Verdict.FAIL, self._describe(stuck), infinite_loop=True)
        except KeyboardInterrupt:
            raise
        except BaseException:  # `judge` leaves some to pytest, such as a failed `pytest.raises`
            ending = Ending(Verdict.UNKNOWN, INTERNAL_ERROR + traceback.format_exc())
        finally:
            self._cluster = cluster.states = None
            cluster.close()
        outcome = Outcome(
            seed, ending.verdict, ending.seen, engine.events, cluster.now, 0.0, cluster.trace,
            cluster.history, ending.evidence, ending.cycle, ending.place,
            infinite_loop=ending.infinite_loop, warning=ending.warning, failure=ending.failure,
            transcripts=() if cluster.transcript is None else (cluster.transcript,),
            states=log.states if log else None,
        )  # fmt: skip
        schedule = Schedule()
        for point in injector.points:
            for fault in point.taken:
                schedule = schedule.plus(fault)
        _remove_redundant_options(injector.points)
        return Execution(schedule, injector.points, outcome, dict(_sole_clients(cluster)))

    def _current_step(self) -> object:
        """Identify the running step. A node whose output is not captured is in a debugger."""
        node = self._host.running
        if self._cluster is None or (node is not None and sys.stdout is not node.streams[0]):
            return None
        return self._runs, self._cluster.engine.events

    def _postpone_ctrl_c(self, frame: FrameType | None) -> bool:
        """Postpone a first Ctrl-C to the end of the run, unless the program's own code is running.

        Elsewhere, it could interrupt a switch between nodes and leave our output captured.
        """
        files = (Path(each.f_code.co_filename) for each, _ in traceback.walk_stack(frame))
        in_program = self._host.running is not None and any(map(self._is_program, files))
        self._interrupted = not (self._interrupted or self._cluster is None or in_program)
        return self._interrupted

    def _is_program(self, path: Path) -> bool:
        is_ours = path.is_relative_to(GIVEN / "node") or path.is_relative_to(_AUTOGRADER)
        return path.is_relative_to(self.root) and not is_ours

    def _describe(self, stuck: Stuck) -> str:
        """Describe a stuck step, with its innermost line in the program or in the scenario."""
        scenario_file = self.scenario.test.__code__.co_filename
        for frame in reversed(traceback.extract_tb(stuck.__traceback__)):
            path = Path(frame.filename)
            if self._is_program(path):
                return f"{path.relative_to(self.root).as_posix()}:{frame.lineno}: {stuck}"
            if frame.filename == scenario_file:
                return f"{path.name}:{frame.lineno}: {stuck}"
        return f"a step {stuck}"

    def _empty_folder(self) -> None:
        for entry in [*os.scandir(self._folder)]:
            shutil.rmtree(entry) if entry.is_dir(follow_symlinks=False) else os.unlink(entry)


def _remove_redundant_options(points: list[ChoicePoint]) -> None:
    """Remove the options to deliver a message after an arrival, if "before the next one" exists.

    The two give the node its messages in the same order. An immediate duplicate is always kept.
    """
    has_later: set[str] = set()
    for point in reversed(points):
        if point.message.dest in has_later:
            point.options = [
                fault
                for fault in point.options
                if fault.side != AFTER or fault.subject == point.name or fault in point.taken
            ]
        has_later.add(point.message.dest)


def _sole_clients(cluster: Cluster) -> Iterator[tuple[str, str]]:
    for session in cluster.sessions:
        spec = session.member.program.sessions
        if spec is not None and spec.number == 1:
            yield session.member.id, session.id


def _collect_garbage(generation: int) -> None:
    """Collect garbage, and discard the output and errors of the dead nodes' `finally` blocks."""
    hook, sys.unraisablehook = sys.unraisablehook, lambda _: None
    try:
        with redirect_stdout(io.StringIO()), redirect_stderr(io.StringIO()):
            gc.collect(generation)
    finally:
        sys.unraisablehook = hook
