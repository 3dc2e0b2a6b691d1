"""The wait for `autograder next` after an edit, next to the failure's `repeat` command and to pytest."""

from __future__ import annotations

import re
import shlex
import shutil
import tempfile
import time
from pathlib import Path

from autograder.base.catalog import LABS, REPOSITORY
from autograder.base.project import ENTRY_MODULE
from tests.bench.commands import Cost, run_module
from tests.bench.results import Row, at_most, ratio
from tests.helpers import write_root
from tests.steps.programs import write_program
from tests.terminal import IDLE, Terminal

STEPS = (  # a small and a large step of each lab, with a usual mistake
    ("kv", "1", "await_before_the_write"),
    ("kv", "2", "retry_with_a_newer_version"),
    ("raft", "3A.2", "decides_before_the_term"),
    ("raft", "3B.9", "goes_back_one_entry"),
    ("shards", "3", "handler_installs"),
    ("shards", "12", "clerk_gives_up"),
)
# The development tools have pytest plugins, which a student lacks and which would flatter the ratios.
STUDENTS_PYTEST = (
    "pytest",
    "-p",
    "no:cacheprovider",
    "--disable-plugin-autoload",
    "-p",
    Path(ENTRY_MODULE).stem,
)
_THINKING = 3.0  # seconds between a result and the next save


def measure(quick: bool) -> list[Row]:
    """Measure each step and a finished Raft; with `quick`, one step in one round."""
    steps, rounds = (STEPS[:1], 1) if quick else (STEPS, 5)
    rows = [row for each in steps for row in _failing_step(*each, rounds)]
    return rows if quick else rows + _finished_raft(3)


def _edit(directory: Path) -> None:
    with (directory.parent / LABS[directory.name].files[0]).open("a") as file:
        file.write("# an edit\n")


def _failing_step(lab: str, step: str, mistake: str, rounds: int) -> list[Row]:
    with tempfile.TemporaryDirectory(prefix="next-") as name:
        directory = write_program(lab, step, Path(name, "labs"), mistake) / lab
        screen = run_module("autograder", "next", directory, code=1).output
        if f"step {step} " not in screen or not (
            found := re.search(r"repeat +pytest (.*)", screen)
        ):
            raise RuntimeError(f"{lab} with {mistake} does not fail at step {step}:\n{screen}")
        plain, repeats, saves = [], [], []
        for _ in range(rounds):
            _edit(directory)
            plain.append(run_module("autograder", "next", directory, code=1).real)
            repeat = run_module(*STUDENTS_PYTEST, *shlex.split(found[1]), code=1)
            repeats.append(repeat.real)
            saves.append(_save_to_result(directory))
    note = f"repeat: {sorted(repeats)[rounds // 2]:.2f} s"
    return [
        Row(f"next / repeat, {lab} {step}", ratio(plain, repeats), "times", at_most(1.2), note),
        Row(f"save / repeat, {lab} {step}", ratio(saves, repeats), "times", at_most(0.5)),
    ]


def _save_to_result(directory: Path) -> float:
    """Return the real time from a save, which may interrupt a recheck, until the new verdict is drawn."""
    with Terminal(directory) as terminal:
        settled = f"{IDLE}|Rechecking|Checking the rest"
        terminal.wait_for(settled)
        end = time.perf_counter() + _THINKING
        while time.perf_counter() < end:
            terminal.read(0.1)
        started = time.perf_counter()
        _edit(directory)
        terminal.wait_for("Running")
        terminal.wait_for(f"{settled}|Replaying the failure")
        seconds = time.perf_counter() - started
        terminal.press("q")
        terminal.wait_for_exit()
    return seconds


def _finished_raft(rounds: int) -> list[Row]:
    with tempfile.TemporaryDirectory(prefix="next-") as name:
        files = {file: (REPOSITORY / "solutions" / file).read_text() for file in LABS["raft"].files}
        directory = write_root(Path(name, "labs"), files) / "raft"
        runs: dict[str, list[Cost]] = {"first": [], "edited": [], "unchanged": [], "pytest": []}
        for _ in range(rounds):
            shutil.rmtree(directory / "__pycache__", ignore_errors=True)
            for kind in ("first", "edited", "unchanged"):
                if kind == "edited":
                    _edit(directory)
                runs[kind].append(run_module("autograder", "next", directory))
            runs["pytest"].append(run_module(*STUDENTS_PYTEST, directory))
    theirs, rows = runs.pop("pytest"), []
    for kind, ours in runs.items():
        real = ratio([cost.real for cost in ours], [cost.real for cost in theirs])
        cpu = ratio([cost.cpu for cost in ours], [cost.cpu for cost in theirs])
        label = f"next / pytest, finished raft, {kind}"
        rows.append(Row(label, real, "times", at_most(1.0), f"CPU: {cpu:.2f} times"))
    return rows
