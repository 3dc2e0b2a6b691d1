"""The table of guarantees and faults, with the tests behind each cell.

Each lab has a module of the same name in this package:

    TITLE = "The lock"                          the heading of the lab's section
    ABOUT = "Most tests use ..."                an optional introduction
    GUARANTEES = {"mutual exclusion": {         a row, with a cell for each of `FAULTS`
        "loss": shown("test_a"),                tests whose traces contain the fault
        "disk": no("all state is in memory"),   why there is no guarantee
        ...

The table claims only guarantees that a test checks, even if a handout requires more.
"""

from __future__ import annotations

import importlib
from collections.abc import Mapping
from types import ModuleType
from typing import NamedTuple

from autograder.base.catalog import LABS
from book.figures.matrix import Cell, Fault, Part, Row, matrix, one_lab
from book.figures.page import Figure

FAULTS = (
    Fault("loss", "loss", "specific or random messages are dropped"),
    Fault("duplication", "duplication", "a message is delivered twice, up to half an hour apart"),
    Fault("delay", "delay, reordering", "messages are delayed and can arrive out of order"),
    Fault("partition", "partition", "links fail temporarily, in one or both directions"),
    Fault("pause", "pause", "a node is paused (SIGSTOP) or slowed down"),
    Fault("client", "client crash", "a client, worker or lock holder is killed (SIGKILL)"),
    Fault("server", "server crash", "a server or a job's coordinator is killed (SIGKILL)"),
    Fault(
        "power",
        "power failure",
        "a node is killed and loses a random part of its unsynced writes",
    ),
    Fault("disk", "disk fault", "a disk is full, fails, has a corrupt file, or is lost"),
    Fault("clock", "clock jump", "a node's wall clock jumps forward or backward"),
)


class Claim(NamedTuple):
    """A claim that one test checks a guarantee under a fault.

    If the fault does not appear in the test's trace, `unseen` explains why.
    """

    lab: str
    guarantee: str
    fault: str
    test: str
    unseen: str = ""


def module_of(lab: str) -> ModuleType:
    """Return the module that lists a lab's guarantees."""
    return importlib.import_module(f"{__name__}.{lab}")


def cells_of(lab: str) -> Mapping[str, Mapping[str, Cell]]:
    """Return a lab's cells, by guarantee and then by fault key."""
    found: Mapping[str, Mapping[str, Cell]] = module_of(lab).GUARANTEES
    return found


def claims() -> list[Claim]:
    """Return every claim in the table."""
    return [
        Claim(lab, guarantee, fault, test, dict(cell.unseen).get(test, ""))
        for lab in LABS
        for guarantee, cells in cells_of(lab).items()
        for fault, cell in cells.items()
        for test in cell.tests
    ]


def part_of(lab: str) -> Part:
    """Build a lab's section of the page."""
    module, cells = module_of(lab), cells_of(lab)
    rows = [Row(lab, n, name, cells[name]) for n, name in enumerate(cells, 1)]
    return Part(lab, module.TITLE, getattr(module, "ABOUT", ""), rows)


def guarantees(lab: str | None = None) -> Figure:
    """Render the overview of all labs or, given `lab`, the details of that lab's cells."""
    if lab is None:
        return matrix([part_of(each) for each in LABS], FAULTS)
    return one_lab(part_of(lab), FAULTS)
