"""The cost of grading each reference solution, optionally next to the commit in `$BASELINE`."""

from __future__ import annotations

import re
import shutil
from collections.abc import Iterator
from pathlib import Path

from autograder.base.catalog import LABS
from tests.bench import counts
from tests.bench.baseline import BASELINE, projects_to_measure
from tests.bench.commands import Cost, run_module
from tests.bench.harness import cores
from tests.bench.results import Row, at_most

TARGET = 1.0  # of the baseline's CPU time, for all of the baseline's labs together
TARGET_SECONDS = 10  # real time to grade a lab, unless its suite sets `GRADING_SECONDS`
_TOTALS = re.compile(r"(\d+) starts +(\d+) steps +in total")


def measure(quick: bool) -> list[Row]:
    """Grade every lab with each version in turn; with `quick`, only one small lab."""
    labs = ["lease"] if quick else list(LABS)
    with projects_to_measure() as projects:
        if BASELINE:
            shutil.copy(counts.__file__, projects[-1] / "tests/bench")
        for project in projects:  # so that no measurement pays for compiling the grader
            run_module("compileall", "-q", "autograder", "labs/node", project=project)
            run_module("pytest", "--collect-only", "-q", "solutions", project=project)
        costs = {
            lab: [_grade(each, lab) for each in projects if (each / "solutions" / lab).is_dir()]
            for lab in labs
        }
    processors = f"{len(cores()) or 'all'} cores"
    rows = [
        Row(f"grading {lab}, real time", now.real, "s", at_most(_target(lab)), processors)
        for lab, (now, *_) in costs.items()
    ]
    rows += [row for lab in costs for row in _count_rows(lab, costs[lab])]
    seconds = {lab: [cost.cpu for cost in lab_costs] for lab, lab_costs in costs.items()}
    compared = [each for each in seconds.values() if len(each) == len(projects)]  # no newer lab
    seconds["in total"] = [sum(column) for column in zip(*compared, strict=True)]
    total, *earlier = seconds["in total"]
    for lab, (now, *then) in seconds.items():
        note = f"{BASELINE}: {then[0]:.1f} s; ratio {now / then[0]:.2f}" if then else ""
        rows.append(Row(f"grading {lab}, CPU", now, "s", note=note))
    if not earlier:
        return rows
    target = None if quick else at_most(TARGET)
    return [*rows, Row(f"grading CPU against {BASELINE}", total / earlier[0], "times", target)]


def _target(lab: str) -> int:
    return getattr(LABS[lab].package, "GRADING_SECONDS", TARGET_SECONDS)


def _grade(project: Path, lab: str) -> Cost:
    command = ["autograder", "grade", "solutions", "--lab", lab]
    return run_module(*command, project=project, plugin=counts.__name__)


def _count_rows(lab: str, costs: list[Cost]) -> Iterator[Row]:
    totals = [_TOTALS.findall(cost.output)[-1] for cost in costs]
    for name, now, *then in zip(("starts", "steps"), *totals, strict=True):
        note = f"{BASELINE}: {int(then[0]):,}; ratio {int(now) / int(then[0]):.2f}" if then else ""
        yield Row(f"grading {lab}, node {name}", int(now), "", note=note)
