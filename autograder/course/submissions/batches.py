"""The directories from which a class was graded, such as `submitted/` and a batch of late work."""

from __future__ import annotations

import os
from collections import defaultdict
from collections.abc import Collection, Iterable, Sequence
from datetime import datetime, tzinfo
from pathlib import Path
from typing import NamedTuple

from autograder.base.catalog import Lab
from autograder.course.files import hash_files, portable_path, read_json, write_json
from autograder.course.submissions.receipts import (
    hash_work,
    read_arrival,
    read_receipt,
    since_last_change,
    unchanged,
    work_digest,
)
from autograder.course.submissions.students import Student, find_submission, is_real_directory
from autograder.course.submissions.timestamps import parse_date
from autograder.course.submissions.unreadable import describe_unreadable


class Located(NamedTuple):
    """A student's submission of one assignment.

    Attributes:
        rival: A directory with different code, if the times do not show which is the later one.
        others: The directories of the student's other copies.
        digest: The hash of the files to grade, if they had to be collected to find the directory.
        work: Their `hash_work` in that case, and otherwise None.
    """

    student: Student
    directory: Path
    rival: Path | None = None
    others: tuple[Path, ...] = ()
    digest: str = ""
    work: str | None = None

    def work_digest(self, lab: Lab) -> str:
        """Return the digest of the student's work, and collect the files only if it is unknown."""
        return work_digest(self.directory, lab) if self.work is None else self.work


def _list_file(results: Path) -> Path:
    """Return the path of the list of batches, which is outside `results` so that it outlives them."""
    return results.parent / f".{results.name}.batches.json"


def _read_list(results: Path) -> dict[str, list[str]]:
    return read_json(_list_file(results), dict[str, list[str]], "grade each batch again")


def listed_batches(results: Path, assignment: str, exclusive: bool = False) -> list[Path]:
    """Return an assignment's recorded batches, or only those that no other assignment has."""
    listed = _read_list(results)
    own = listed.pop(assignment, [])
    shared = {name for names in listed.values() for name in names if exclusive}
    return [results.parent / name for name in own if name not in shared]


def batches_of(results: Path, assignment: str) -> list[Path]:
    """Return the directories whose submissions of an assignment belong in `results`."""
    usual = [results.parent / "submitted"] if results.name == "results" else []
    return usual + listed_batches(results, assignment)


def all_batches(directories: Iterable[Path], assignment: str) -> list[Path]:
    """Return an assignment's batches from every list in these directories, whatever their results."""
    files = sorted({file for each in directories for file in each.glob(".*.batches.json")})
    results = [file.with_name(file.name[1:].removesuffix(".batches.json")) for file in files]
    return [batch for each in results for batch in listed_batches(each, assignment)]


def add_batch(results: Path, assignment: str, batch: Path) -> None:
    """Record that an assignment was imported into the directory `batch`, or graded from it."""
    if batch.resolve() not in map(Path.resolve, listed_batches(results, assignment)):
        listed = _read_list(results)
        listed.setdefault(assignment, []).append(portable_path(batch, results.parent))
        write_json(_list_file(results), listed)


def locate(
    batches: Iterable[Path],
    lab: Lab,
    zone: tzinfo | None,
    flat: Collection[Path] = (),
    needs_files: bool = False,
) -> dict[str, Located]:
    """Return the submission that counts for each student who has one, by `Student.label`.

    A submission is a directory `<student>/<lab>/`. In the batches that are also in `flat`, it may be
    `<student>/` itself; in others, such files could belong to any assignment.
    """
    found, flat = defaultdict(list), {batch.resolve() for batch in flat}
    for real, batch in {batch.resolve(): batch for batch in batches if batch.is_dir()}.items():
        for name in sorted(os.listdir(batch)):
            student, own = Student(name, batch / name), batch / name / lab.assignment
            if name.startswith(".") or not is_real_directory(student.folder):
                continue
            if is_real_directory(own) and not needs_files:
                found[student.label].append(Located(student, own))
            elif (real in flat or is_real_directory(own)) and (located := _search(student, lab)):
                found[student.label].append(located)
    return {name: _choose(own, lab, zone) if own[1:] else own[0] for name, own in found.items()}


def _search(student: Student, lab: Lab) -> Located | None:
    try:
        directory, submission = find_submission(student.folder, lab)
    except Exception:  # grading reports our bug, which must not stop the other submissions
        return Located(student, student.folder)
    has_files = submission.files or describe_unreadable(student.folder, lab)
    digest, work = hash_files(submission.files), hash_work(submission, lab)
    located = Located(student, directory, digest=digest, work=work)
    return located if has_files and is_real_directory(directory) else None


def _last_upload(copy: Located, arrived: datetime, lab: Lab, zone: tzinfo | None) -> datetime:
    repeats = unchanged(read_receipt(copy.directory, lab).versions)[1:]
    return (parse_date(repeats[-1].date, zone) if repeats else None) or arrived


def _choose(copies: Sequence[Located], lab: Lab, zone: tzinfo | None) -> Located:
    """Choose the latest code, in the copy since which it has been unchanged."""
    code = {each: each.work_digest(lab) for each in copies}
    arrivals = {each: read_arrival(each.directory, lab, zone, work=code[each]) for each in copies}
    times = {each: time for each, time in arrivals.items() if isinstance(time, datetime)}
    if len(times) < len(copies):
        chosen, *unordered = copies
    else:
        ordered = sorted(times, key=times.__getitem__)
        chosen = since_last_change(ordered, code.get)[0]
        unordered = [
            each
            for each in ordered[: ordered.index(chosen)]
            if _last_upload(each, times[each], lab, zone) >= times[chosen]
        ]
    rival = next((each.directory for each in unordered if code[each] != code[chosen]), None)
    return chosen._replace(rival=rival, others=tuple(c.directory for c in copies if c != chosen))
