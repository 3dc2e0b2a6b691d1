"""One exploration from start to end, shared by the command, the notebooks and the book's pages."""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from pathlib import Path

from autograder.base.shell import quote
from autograder.explorer.loading import CannotExplore
from autograder.explorer.report import (
    Exploration,
    ReplayCommand,
    progress_line,
    summarize,
    summarize_replay,
)
from autograder.explorer.scenario import Scenario
from autograder.explorer.schedule import Schedule
from autograder.explorer.search import Search, search
from autograder.explorer.simulator import SEED, Simulator

MAX_FAULTS = 20  # far beyond what any search can finish
_PROGRESS_INTERVAL = 0.25  # real seconds


def run_search(
    scenario: Scenario,
    root: Path,
    faults: int | None,
    seconds: float,
    random: bool,
    command: ReplayCommand,
    progress: Callable[[str], None],
    notes: Sequence[str] = (),
) -> Exploration:
    """Search for a counterexample. `progress` receives a line of text a few times per second."""
    faults = scenario.faults if faults is None else faults
    _check_limits(faults, seconds)
    due = _PROGRESS_INTERVAL

    def report(state: Search) -> None:
        nonlocal due
        if state.seconds >= due:
            due = state.seconds + _PROGRESS_INTERVAL
            progress(progress_line(state))

    with Simulator(scenario, root) as simulator:
        result = search(simulator, faults, seconds, math.inf if random else 0, report)
        if result.failure is not None and not result.interrupted:
            result.failure = simulator.with_states(result.failure)
    return summarize(result, command, notes)


def run_replay(scenario: Scenario, root: Path, text: str, seed: int) -> Exploration:
    """Run one schedule."""
    try:
        schedule = Schedule.parse(text)
    except ValueError as error:
        raise CannotExplore(f"{error}. Copy the whole replay command.") from None
    with Simulator(scenario, root) as simulator:
        execution = simulator.with_states(simulator.run(schedule, seed, fresh=True))
    return summarize_replay(scenario, schedule, execution)


def shell_command(arguments: str) -> ReplayCommand:
    """Return a builder of replay commands. `arguments` select the program and the scenario."""

    def command(schedule: Schedule, seed: int) -> str:
        seed_option = "" if seed == SEED else f" --seed {seed}"
        return f"autograder explore {arguments}{seed_option} --replay {quote(str(schedule))}"

    return command


def _check_limits(faults: object, seconds: object) -> None:
    """Reject invalid arguments, which a notebook's user may pass with any type."""
    if not isinstance(faults, int) or not 0 <= faults <= MAX_FAULTS:
        raise CannotExplore(
            f"faults must be a whole number from 0 to {MAX_FAULTS}, not {faults!r}."
        )
    if not isinstance(seconds, int | float) or not seconds > 0:
        raise CannotExplore(f"seconds must be a positive number, not {seconds!r}.")
