"""Writing of submissions into `INTO/STUDENT/LAB/`, the layout that nbgrader uses."""

from __future__ import annotations

import filecmp
import os
import shutil
import tempfile
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from itertools import count
from pathlib import Path

from autograder.base.catalog import Lab
from autograder.course.lms.download import in_directory
from autograder.course.lms.merging import lacking, left_out, may_be_code, merge, solved_files
from autograder.course.lms.platform_naming import Submission
from autograder.course.lms.receipt_writer import Recorder
from autograder.course.lms.report import Level, Outcome
from autograder.course.submissions.findings import Doubt
from autograder.course.submissions.receipts import receipt_file
from autograder.course.submissions.students import file_name
from autograder.course.submissions.timestamps import TIMESTAMP


@dataclass
class Writer:
    """A writer that copies one lab's imported submissions into the students' directories.

    Attributes:
        results: The lab's results. Its `replaced/` receives files that would otherwise be lost.
        rewritten: The students whose directories were written or moved away.
        outdated: The students who already had a later submission than the download's.
        notes: Messages about directories that already existed.
        doubts: The problems with those directories, by student.
    """

    into: Path
    lab: Lab
    results: Path
    recorder: Recorder
    rewritten: set[str] = field(default_factory=set)
    outdated: set[str] = field(default_factory=set)
    notes: list[str] = field(default_factory=list)
    doubts: dict[str, Doubt] = field(default_factory=dict)

    def write(self, student: str, attempts: Sequence[Submission]) -> list[Outcome]:
        """Write a student's latest attempt, plus the files of earlier attempts that it does not replace."""
        target = self.into / student / self.lab.assignment
        with tempfile.TemporaryDirectory(prefix=".import-", dir=self.into) as scratch:
            new = Path(scratch, self.lab.assignment)
            new.mkdir()
            outcomes = list(merge(new, attempts, self.lab))
            if any(each.level is Level.DAMAGED for each in outcomes):
                reason = "another file of the submission cannot be read"
                outcomes = [left_out(each, reason) if each.saved_as else each for each in outcomes]
            elif any(each.saved_as for each in outcomes):
                outcomes = self._accept(student, attempts, new, outcomes)
        return [
            replace(each, student=student, saved_as=each.saved_as and target / each.saved_as)
            for each in outcomes
        ]

    def withdraw(self, student: str) -> str:
        """Move away the files that an earlier import gave to the wrong student. Return a message."""
        backup, target = self._back_up(student), self.into / student / self.lab.assignment
        if (receipt := receipt_file(target, self.lab)).exists():
            shutil.move(receipt, backup.with_name(backup.name + receipt.name))
        if not any((self.into / student).iterdir()):
            (self.into / student).rmdir()
        self.rewritten.add(student)
        # grade-class keeps every record in its tables, even if the submission is gone.
        stem = file_name(os.fsencode(student))
        for suffix in (".json", ".html"):
            if (record := self.results / "students" / f"{stem}{suffix}").exists():
                record.rename(backup.with_suffix(suffix))
        return (
            "an earlier import assigned files that no longer match this student. They "
            f"were moved to {backup}. Grade again, and remove any grade for them from nbgrader or "
            "your gradebook."
        )

    def _accept(
        self, student: str, attempts: Sequence[Submission], new: Path, outcomes: list[Outcome]
    ) -> list[Outcome]:
        """Record the uploads that were merged into `new`, and install them unless they are outdated."""
        target = self.into / student / self.lab.assignment
        has_code = any(may_be_code(each.entry) for each in outcomes) or solved_files(new, self.lab)
        is_addition = not has_code and target.is_dir() and bool(solved_files(target, self.lab))
        history = self.recorder.history(target)
        if is_addition:
            _copy_missing(target, new)
        uploads = self.recorder.uploads(student, attempts, new, is_addition)
        if self.recorder.has_repair(target, None if is_addition else uploads[-1]):
            if not is_addition:  # a note must not give its time to the repaired code
                history.add(uploads)
                self.recorder.record(target, history)
            reason = f"you have edited this submission; remove {target} to import it again"
            return [left_out(each, reason, Level.NOTE) for each in outcomes]
        at = history.add(uploads)
        if history.is_superseded(at) and self.recorder.is_complete(target):
            is_old = self.recorder.is_old_download(target, attempts[-1])
            # An earlier time in a newer download may only be in another zone.
            if not is_addition and (is_old or not attempts[-1].moment):
                self.recorder.record(target, history)
            self.outdated.add(student)
            reason, level = f"{student} already has a later submission, which is kept", Level.NOTE
            # A student can resubmit an old file, or reactivate an old attempt.
            if not is_old:
                reason, level = f"{reason} unless you remove {target} and import again", Level.CHECK
            return [left_out(each, reason, level) for each in outcomes]
        del history.uploads[at + 1 :]
        self.recorder.record(target, history, new, lambda: self._install(student, new, target))
        if is_addition:
            message = f"{student}: the new upload has no code, so the previous code is kept."
            self.notes.append(message)
        else:
            self.rewritten.add(student)
        return outcomes

    def _install(self, student: str, new: Path, target: Path) -> None:
        if target.exists() and not _is_contained(target, new):
            lost = lacking(solved_files(target, self.lab), solved_files(new, self.lab), self.lab)
            backup = self._back_up(student)
            self.notes.append(f"{student}: the previous files were moved to {backup}.")
            if lost:
                reason = (
                    f"the new submission lacks {', '.join(lost)}, which the previous one had solved"
                )
                self.doubts[student] = Doubt(
                    reason, f"Copy that code from {backup}", missing=lost, is_lasting=True
                )
        elif target.exists():
            os.rename(target, new.with_name(".old"))
        shutil.move(new, target)

    def _back_up(self, student: str) -> Path:
        directory = self.results / "replaced" / student
        directory.mkdir(parents=True, exist_ok=True)
        backup = next(path for n in count(1) if not (path := directory / str(n)).exists())
        shutil.move(self.into / student / self.lab.assignment, backup)
        return backup


def _is_contained(old: Path, new: Path) -> bool:
    """Return whether `new` has an identical copy of every file in `old`."""
    entries = list(in_directory(old))
    same, _, _ = filecmp.cmpfiles(old, new, [e.path for e in entries if not e.skipped], False)
    return len(same) == len(entries)


def _copy_missing(old: Path, new: Path) -> None:
    for entry in in_directory(old):
        copy = new.joinpath(*entry.parts)
        if not (entry.skipped or entry.path == TIMESTAMP or copy.exists()):
            with suppress(FileExistsError, NotADirectoryError):  # `_install` reports lost code
                copy.parent.mkdir(parents=True, exist_ok=True)
                shutil.copy(old.joinpath(*entry.parts), copy)
