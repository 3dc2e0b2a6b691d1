"""How long it takes to grade each lab, and how much longer than before its suite had long runs."""

from __future__ import annotations

import shutil
import subprocess
import sys
import tempfile
import time
from functools import partial
from pathlib import Path
from statistics import median

from autograder.catalog import LABS, REPOSITORY, Lab
from tests.bench.arena import cores
from tests.bench.rows import Row, at_most, interleave, ratio

COMMAND = [sys.executable, "-m", "autograder", "grade", "solutions", "--lab"]
# Seconds; 10 for every other lab.
LIMITS = {"exactly_once": 15, "storage": 15, "gossip": 30, "raft": 60}
EARLIER = "6d9b70b"  # the last commit without long runs
DEARER = 1.2  # times as long as there


def measure(quick: bool) -> list[Row]:
    """Real seconds of the command that a student types, start of Python and all."""
    with tempfile.TemporaryDirectory(prefix="earlier-") as folder:
        earlier = Path(folder)
        if unpack(EARLIER, earlier):
            compile_in(earlier)
        compile_in(REPOSITORY)
        return [row for lab in LABS.values() for row in rows_of(lab, earlier, 1 if quick else 3)]


def rows_of(lab: Lab, earlier: Path, rounds: int) -> list[Row]:
    """The time of a lab; and its ratio to that in the earlier project, if the lab is there."""
    projects = [each for each in (REPOSITORY, earlier) if (each / "solutions" / lab.name).is_dir()]
    now, *before = interleave(rounds, *(partial(grade, each, lab.name) for each in projects))
    what, limit = f"grading of {lab.title}", at_most(LIMITS.get(lab.name, 10))
    return [
        Row(what, median(now), "s", limit, f"{len(cores()) or 'all'} cores"),
        *(
            Row(
                f"against {EARLIER}", ratio(now, then), "times", at_most(DEARER), seconds(now, then)
            )
            for then in before
        ),
    ]


def seconds(now: list[float], then: list[float]) -> str:
    """The pairs of which a ratio is the median."""
    return ", ".join(f"{a:.1f} / {b:.1f} s" for a, b in zip(now, then, strict=True))


def unpack(commit: str, folder: Path) -> bool:
    """Put the project as it was into a folder; False for a copy that has no such history."""
    archive = folder / "project.tar"
    command = ["git", "archive", "--output", str(archive), commit]
    if not shutil.which("git") or subprocess.run(command, cwd=REPOSITORY, check=False).returncode:
        return False
    subprocess.run(["tar", "-xf", archive], cwd=folder, check=True)
    return True


def compile_in(project: Path) -> None:
    """Have Python and pytest compile a project, so that no grading pays for that."""
    for command in ("compileall -q autograder labs", "pytest --collect-only -q solutions"):
        whole = [sys.executable, "-m", *command.split()]
        subprocess.run(whole, cwd=project, capture_output=True, check=True)


def grade(project: Path, lab: str) -> float:
    """Grade once; raises if the grading itself went wrong."""
    began = time.perf_counter()
    done = subprocess.run([*COMMAND, lab], cwd=project, capture_output=True, text=True, check=False)
    if done.returncode not in (0, 1):
        raise RuntimeError(
            f"grading ended with code {done.returncode}:\n{done.stdout}{done.stderr}"
        )
    return time.perf_counter() - began
