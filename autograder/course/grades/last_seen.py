"""The submissions as grading last saw them, so that archiving or copying a batch changes no grade.

The record is beside the results, as in `.results.arrivals.json`, because it cannot be derived again.
"""

from __future__ import annotations

from pathlib import Path

import msgspec

from autograder.course.files import read_json, write_json
from autograder.course.grades.ledger import read_ledger
from autograder.course.grades.nbgrader_scores import VERDICTS
from autograder.course.grades.policy import Hold
from autograder.course.submissions.findings import DISTANT_PAST, Moment
from autograder.course.submissions.receipts import Arrival


class Seen(msgspec.Struct, frozen=True, omit_defaults=True):
    """One submission.

    Attributes:
        files: The digest of its code.
        copied: If it was copied in by hand, its modification time when it was first graded.
        placed: The time by which that copy was on the disk.
    """

    batch: str
    time: Arrival
    doubts: list[Hold] = []
    files: str = ""
    copied: Moment = DISTANT_PAST
    placed: Moment = DISTANT_PAST


LastSeen = dict[str, Seen]  # by student


def read_last_seen(results: Path, assignment: str) -> LastSeen | None:
    """Return an assignment's record, if any. Earlier releases kept the times only in the ledger."""
    if (seen := _read(results).get(assignment)) is not None:
        return seen
    ledger = read_ledger(results / assignment) or read_ledger(
        results.parent / VERDICTS / assignment
    )
    if ledger is None:
        return None
    times = {name: own[assignment] for name, own in ledger.times.items() if assignment in own}
    return {name: Seen(ledger.batches.get(name, "submitted"), times[name]) for name in times}


def write_last_seen(results: Path, assignment: str, seen: LastSeen) -> None:
    """Store an assignment's record."""
    if (stored := _read(results)).get(assignment) != seen:
        write_json(_file(results), stored | {assignment: seen})


def _file(results: Path) -> Path:
    return results.parent / f".{results.name}.arrivals.json"


def _read(results: Path) -> dict[str, LastSeen]:
    return read_json(_file(results), dict[str, LastSeen], "grade each batch again")
