"""Mixed stacks: one correct solution of each layer, from Raft up to `shards` or `twopc`.

A stack's name lists its layers, as in `raft_pipelined+replicated+shards_in_phases`. A lab's own name
stands for its reference solution, and the other names are in `designs/`.
"""

from __future__ import annotations

import shutil
from itertools import product
from pathlib import Path

from autograder.base.catalog import LABS
from autograder.cluster.runner.decorators import original_name
from autograder.testing import suite_of
from tests.mutants.mutants import SOLUTIONS
from tests.suites.alternatives import DESIGNS

STACKED_LABS = "replicated", "shards", "twopc"


def solutions_of(lab: str) -> list[str]:
    """Return the names of a lab's correct solutions."""
    return [lab, *sorted(path.name for path in DESIGNS.glob(f"{lab}_*"))]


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
        lab = name.partition("_")[0]
        shutil.copytree((SOLUTIONS if name in LABS else DESIGNS / name) / lab, root / lab)
    return root
