"""The cost of running `autograder next` again at a failing step, next to pytest on that step alone."""

from __future__ import annotations

import tempfile
from pathlib import Path

from tests.bench.commands import Cost, run_module
from tests.bench.results import Row, at_most, ratio
from tests.steps.programs import step_files, write_program

STEPS = ("raft", "3A.4"), ("raft", "3B.6"), ("kv", "2")


def measure(quick: bool) -> list[Row]:
    """Measure each step with its first usual mistake; with `quick`, one step in one round."""
    steps, rounds = (STEPS[:1], 1) if quick else (STEPS, 3)
    return [row for lab, step in steps for row in _rerun(lab, step, rounds)]


def _rerun(lab: str, step: str, rounds: int) -> list[Row]:
    with tempfile.TemporaryDirectory(prefix="resume-") as name:
        mistake = next(iter(step_files(lab)[step].mistakes))
        directory = write_program(lab, step, Path(name, "labs"), mistake) / lab

        def resume() -> Cost:
            return run_module("autograder", "next", directory, code=1)

        def run_step() -> Cost:
            return run_module("pytest", "-p", "no:cacheprovider", directory, "--step", step, code=1)

        if f"step {step} " not in resume().output:
            raise RuntimeError(f"{lab} with {mistake} does not stop at step {step}")
        ours, theirs = zip(*((resume(), run_step()) for _ in range(rounds)), strict=True)
    cpu = ratio([cost.cpu for cost in ours], [cost.cpu for cost in theirs])
    real = ratio([cost.real for cost in ours], [cost.real for cost in theirs])
    label, note = f"next / pytest, {lab} {step}", f"pytest: {theirs[0].cpu:.1f} CPU s"
    return [
        Row(f"{label}, CPU", cpu, "times", at_most(1.5), note),
        Row(f"{label}, real", real, "times", at_most(1.5)),
    ]
