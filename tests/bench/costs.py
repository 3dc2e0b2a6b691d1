"""The CPU time to grade a class of 300 in each lab, extrapolated from two submissions per lab."""

from __future__ import annotations

import subprocess
import sys
import tempfile
from pathlib import Path

from autograder.base.catalog import LABS, REPOSITORY, Lab
from tests.bench.harness import children_cpu_seconds
from tests.bench.results import Row
from tests.mutants.mutants import SOLUTIONS, apply, mutants_of

CLASS_SIZE = 300
HOUR = 3_600


def measure(quick: bool) -> list[Row]:
    """Estimate CPU hours, which other load on the machine barely affects."""
    labs = [LABS["lock"]] if quick else LABS.values()
    return [
        Row(
            f"{CLASS_SIZE} submissions of {lab.title}",
            CLASS_SIZE / 2 * grade(lab) / HOUR,
            "CPU hours",
        )
        for lab in labs
    ]


def grade(lab: Lab) -> float:
    """Return the CPU time to grade two submissions: the reference solution and one mutant."""
    with tempfile.TemporaryDirectory(prefix="class-") as folder:
        mutants = mutants_of(lab.name)
        wrong = apply(mutants[len(mutants) // 2], SOLUTIONS, Path(folder, "wrong"))
        for student, root in {"right": SOLUTIONS, "wrong": wrong}.items():
            for file in lab.files:
                target = Path(folder, "submitted", student, file)
                target.parent.mkdir(parents=True, exist_ok=True)
                target.write_bytes((root / file).read_bytes())
        before = children_cpu_seconds()
        result = subprocess.run(
            [sys.executable, "-m", "autograder", "grade-class", "submitted", "--lab", lab.name],
            cwd=folder, env={"PYTHONPATH": str(REPOSITORY), "PATH": "/usr/bin:/bin"},
            capture_output=True, text=True, check=False,
        )  # fmt: skip
        if result.returncode not in (0, 1):
            raise RuntimeError(
                f"grade-class exited with code {result.returncode}:\n{result.stdout}{result.stderr}"
            )
        return children_cpu_seconds() - before
