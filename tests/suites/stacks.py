"""Mixed stacks: one correct solution of each layer, from Raft up to `shards` or `twopc`.

A stack's name lists its layers, as in `raft_pipelined+replicated+shards_in_phases`. A lab's own name
stands for its reference solution, and the other names are in `designs/` or `SLOWEST`.
"""

from __future__ import annotations

import shutil
from itertools import product
from pathlib import Path

from autograder.catalog import LABS
from autograder.cluster.runner.decorators import original_name
from autograder.testing import suite_of
from tests.mutants.mutants import SOLUTIONS, Edit
from tests.suites.alternatives import DESIGNS

STACKED_LABS = "replicated", "shards", "twopc"
# Solutions that are as slow as their handouts allow, as a solution and its edits. This Raft waits up
# to 2.95 s for a leader and 27 ms before it sends a command. This Rsm takes 0.9 s to turn a client away.
SLOWEST = {
    "raft_slowest": (
        "raft_in_batches",
        [
            Edit("raft/raft.py", "COLLECT = 0.015", "COLLECT = 0.027"),
            Edit(
                "raft/raft.py",
                "uniform(*TIMEOUT)",
                "uniform(*((2.3, 2.95) if self.votes is None else (0.4, 1.0)))",
            ),
            Edit(
                "raft/raft.py",
                "        self.votes = {self.node.id}\n",
                "        self.votes = {self.node.id}\n        self.snooze()\n",
            ),
        ],
    ),
    "replicated_slowest": (
        "replicated",
        [
            Edit("replicated/rsm.py", "_POLL_INTERVAL = 0.1 ", "_POLL_INTERVAL = 0.9 "),
            Edit(
                "replicated/rsm.py",
                "        if place is None:\n",
                "        if place is None:\n            await asyncio.sleep(0.9)\n",
            ),
        ],
    ),
}


def solutions_of(lab: str) -> list[str]:
    """Return the names of a lab's correct solutions, with the slowest last."""
    designs = sorted(path.name for path in DESIGNS.glob(f"{lab}_*"))
    designs = [name for name in designs if name != f"{lab}_near_limits"]  # `SLOWEST` has that role
    return [lab, *designs, *(name for name in SLOWEST if name.startswith(f"{lab}_"))]


def layers_of(lab: str) -> list[list[str]]:
    """Return the solutions of each layer of a lab's stack, from the bottom up."""
    return [solutions_of(each) for each in dict.fromkeys(("raft", "replicated", lab))]


def stacks_of(lab: str) -> list[str]:
    """Return every combination of correct layers for a lab."""
    return ["+".join(layers) for layers in product(*layers_of(lab))]


def stack_tests(lab: str) -> list[str]:
    """Return the names of a lab's optional tests that run on the student's own layers."""
    return [name for name in suite_of(lab, optional=True) if original_name(name) != name]


def build(stack: str, root: Path) -> Path:
    """Write a stack to a new solution directory."""
    for name in stack.split("+"):
        source, edits = SLOWEST.get(name, (name, []))
        lab = source.partition("_")[0]
        shutil.copytree((SOLUTIONS if source in LABS else DESIGNS / source) / lab, root / lab)
        for edit in edits:
            text = (root / edit.file).read_text(encoding="utf-8")
            assert text.count(edit.old) == 1, f"{name} does not apply: {edit.old!r}"
            (root / edit.file).write_text(text.replace(edit.old, edit.new), encoding="utf-8")
    return root
