"""The kernel's side of `explore`: it finds the scenario and the files, and displays progress."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

from autograder.base.catalog import LABS
from autograder.explorer import loading, session
from autograder.explorer.loading import CannotExplore
from autograder.explorer.report import OWN_CODE, Exploration
from autograder.explorer.scenario import Scenario
from autograder.explorer.schedule import Schedule
from autograder.explorer.simulator import SEED
from autograder.grading.locations import nearest_solution_dir
from autograder.grading.notebook import kernel
from autograder.grading.notebook.file_sync import sync_warnings
from autograder.grading.notebook.lab_directory import lab_directory


def show_exploration(
    target: str | Scenario,
    name: str,
    root: str | Path | None,
    faults: int | None,
    seconds: float,
    random: bool,
    replay: str | None,
    seed: int,
) -> Exploration:
    """Explore a lab or a scenario. See `autograder.notebook.explore`."""
    if isinstance(target, Scenario):
        scenario, call, lab = target, target.name, ""
    elif isinstance(target, str):
        scenario = loading.select(loading.lab_scenarios(target), name, f"lab {target}")
        call, lab = f'"{target}"' + (f', "{name}"' if name else ""), target
    else:
        raise CannotExplore('expected the name of a lab, or a function with @scenario("drop").')
    directory = _solution_directory(root, lab)
    if replay is not None:
        result = session.run_replay(scenario, directory, replay, seed)
        print(result.log())
        return result
    call += "" if root is None else f", root={str(root)!r}"

    def command(schedule: Schedule, seed: int) -> str:
        seed_argument = "" if seed == SEED else f", seed={seed}"
        return f'explore({call}, replay="{schedule}"{seed_argument})'

    notes = [*(sync_warnings(directory / lab, LABS[lab]) if lab else ()), OWN_CODE]
    with _progress() as progress:
        return session.run_search(
            scenario, directory, faults, seconds, random, command, progress, notes
        )


def _solution_directory(root: str | Path | None, lab: str) -> Path:
    here = lab_directory()
    if root is not None:
        directory = Path(root)
    elif lab and here.name == lab:
        directory = here.parent
    elif lab and (here / lab).is_dir():
        directory = here
    else:
        directory = nearest_solution_dir(here) or here
    if not (directory / lab).is_dir():
        raise CannotExplore(
            f"there is no directory {directory / lab}. Pass the one that contains your labs as root."
        )
    return directory


@contextmanager
def _progress() -> Iterator[Callable[[str], None]]:
    """Yield a function that shows a line in a notebook's cell until the block ends."""
    if not kernel.in_notebook():
        yield lambda text: None
        return
    handle = kernel.display({"text/plain": "starting"}, raw=True, display_id=True)
    try:
        yield lambda text: handle.update({"text/plain": text}, raw=True)
    finally:
        handle.update({"text/plain": ""}, raw=True)
