"""The CPU time of a failing step with its page, and with `BASELINE`, next to that of an earlier commit."""

from __future__ import annotations

import tempfile
from pathlib import Path
from statistics import median

from autograder.report.failure_text import LINK
from tests.bench.baseline import BASELINE, projects_to_measure
from tests.bench.commands import run_module
from tests.bench.next_step import STEPS, STUDENTS_PYTEST
from tests.bench.results import Row, at_most, ratio
from tests.steps.programs import write_program


def measure(quick: bool) -> list[Row]:
    """Measure `pytest --step` on each step; with `quick`, on one step in one round."""
    steps, rounds = (STEPS[:1], 1) if quick else (STEPS, 3)
    with projects_to_measure() as projects:
        return [_failing_step(*each, projects, rounds) for each in steps]


def _failing_step(lab: str, step: str, mistake: str, projects: list[Path], rounds: int) -> Row:
    command = *STUDENTS_PYTEST, f"labs/{lab}", "--step", step
    with tempfile.TemporaryDirectory(prefix="pages-") as name:
        work = write_program(lab, step, Path(name, "labs"), mistake).parent
        runs = [
            [run_module(*command, project=project, cwd=work, code=1) for project in projects]
            for _ in range(rounds + 1)  # the first round compiles the modules
        ][1:]
        if f"\n{LINK}  file:" not in runs[0][0].output:
            raise RuntimeError(f"{lab} {step} has no page:\n{runs[0][0].output}")
        size = max(page.stat().st_size for page in work.rglob("failure-*.html"))
    ours, *others = ([cost.cpu for cost in costs] for costs in zip(*runs, strict=True))
    label, note = f"a failing step, {lab} {step}", f"page: {size / 1e6:.2f} MB"
    if not others:
        return Row(label, median(ours), "CPU s", note=note)
    note += f"; {median(ours):.2f} CPU s, and {median(others[0]):.2f} at {BASELINE}"
    return Row(label, ratio(ours, others[0]), "times", at_most(1.3), note)
