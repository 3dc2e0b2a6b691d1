"""The commands that clear a held grade, written so that the instructor can paste them."""

from __future__ import annotations

import os
import shlex
from dataclasses import dataclass
from pathlib import Path

from autograder.course.files import portable_path
from autograder.course.grades.arrivals import Arrivals
from autograder.course.grades.ledger import Ledger
from autograder.course.submissions.batches import listed_batches


@dataclass(frozen=True)
class Remedies:
    """The ways to grade an assignment again. `directory` has its verdicts."""

    arrivals: Arrivals
    reported: Ledger
    directory: Path

    def command(self, student: str = "", retry_undecided: bool = False) -> str:
        """Return the command that grades a student's submission, in backquotes."""
        name, results = self.arrivals.lab.assignment, self.arrivals.results
        if self.arrivals.layout:
            return f"`nbgrader autograde {name}{' --force' * retry_undecided}`"
        if found := self.arrivals.located.get(student):
            batch = found.student.folder.parent
        else:
            last = self.reported.batch(student, self.arrivals.course)
            own = [last] if student in self.reported.batches else []
            known = [*own, *listed_batches(results, name), *self.arrivals.batches]
            batch = next(filter(Path.is_dir, known), last)
        words = ["autograder", "grade-class", portable_path(batch, Path()), "--lab", name]
        if results != Path("results"):
            words += ["--results", str(results)]
        if self.reported.settings not in ("", "course.toml"):
            words += ["--course", str(self.arrivals.course / self.reported.settings)]
        return f"`{shlex.join(words + ['--retry-undecided'] * retry_undecided)}`"

    def regrade(self, student: str, retry_undecided: bool = False) -> str:
        """Return the steps that give a student a new verdict."""
        found, command = self.arrivals.located.get(student), self.command(student, retry_undecided)
        if found and self.arrivals.layout and student not in self.arrivals.in_nbgrader:
            target = Path("submitted", student, self.arrivals.lab.assignment)
            return f"Move the files in {found.directory} to nbgrader's {target}, and run {command}"
        if found or os.path.isdir(self.reported.batch(student, self.arrivals.course) / student):
            return f"Run {command}"
        records = self.directory / "students"
        return f"Restore the submission, or delete its files in {records}. Run {command}"
