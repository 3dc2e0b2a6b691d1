"""The submissions on which an assignment's grades depend, and the times at which they arrived."""

from __future__ import annotations

import dataclasses
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime
from functools import cached_property
from pathlib import Path

from msgspec.structs import replace

from autograder.catalog import Lab
from autograder.course.errors import CourseError
from autograder.course.files import EMPTY_SUBMISSION_HASH
from autograder.course.grades.ledger import Ledger, read_ledger
from autograder.course.grades.nbgrader_scores import VERDICTS
from autograder.course.grades.policy import Policy, load_policy
from autograder.course.settings.course_toml import CourseSettings
from autograder.course.submissions.batches import (
    Located,
    add_batch,
    all_batches,
    batches_of,
    listed_batches,
    locate,
)
from autograder.course.submissions.collection_times import last_collected
from autograder.course.submissions.receipts import (
    Arrival,
    Times,
    UnknownTime,
    read_arrival,
    read_receipt,
    record_entry,
    write_receipt,
)
from autograder.course.submissions.students import Student


@dataclass(frozen=True)
class Arrivals:
    """The submissions of one assignment, and of the earlier assignments that share its grace hours.

    Attributes:
        results: The directory with all assignments' results and import reports.
        batches: Directories of submissions in addition to those that `results` was graded from.
        layout: If nbgrader grades, the function that lists its submissions of an assignment.
    """

    settings: CourseSettings
    lab: Lab
    results: Path
    batches: Sequence[Path] = ()
    layout: Callable[[Lab], dict[str, Located]] | None = None

    @property
    def course(self) -> Path:
        return self.results.parent

    @cached_property
    def policy(self) -> Policy:
        """The rules. A late flag from `import.csv` applies only if the receipt has none."""
        name = self.lab.assignment
        policy = load_policy(self.settings, name, self.results) or Policy(self.settings, name)
        flagged = {
            lab.assignment: {
                each
                for each in policy.flagged.get(lab.assignment, ())
                if not _has_own_flag(located.get(each), lab)
            }
            for lab, located in {self.lab: self.located, **self._earlier}.items()
        }
        return dataclasses.replace(policy, flagged=flagged)

    @cached_property
    def located(self) -> dict[str, Located]:
        """The submission that counts for each student who has one."""
        own_batches = (
            listed_batches(self.results, self.lab.assignment)
            or [*self.batches]
            or [self.course / "submitted"]
        )
        batches = self._batches(self.lab) or own_batches
        found = locate(batches, self.lab, self.settings.zone, own_batches, not self.layout)
        if self.layout:  # loose files that are not this lab's code belong to other assignments
            found = {
                name: each for name, each in found.items() if each.digest != EMPTY_SUBMISSION_HASH
            }
        for name, own in self.in_nbgrader.items():
            other = found.get(name, own)  # nbgrader cannot grade the work in another batch
            is_same = other.directory.samefile(own.directory)
            found[name] = other if is_same else own._replace(rival=other.directory)
        return found

    @cached_property
    def in_nbgrader(self) -> dict[str, Located]:
        """The submissions that nbgrader can see, if it is the tool that grades."""
        return self.layout(self.lab) if self.layout else {}

    @cached_property
    def collected(self) -> datetime:
        """The time of the last import or collection. A missing submission may have arrived since."""
        return last_collected(self._batches(self.lab), self.lab.assignment)

    def times(self, student: str, reported: Ledger) -> Times:
        """Return the times of a student's submissions of this and the earlier assignments."""
        found = self.located.get(student)
        times = {self.lab.assignment: self._arrival(found, self.lab)} if found else {}
        return times | self.earlier_times(student, reported)

    def earlier_times(self, student: str, reported: Ledger) -> Times:
        """Return a student's earlier times. A deleted assignment's time comes from `reported`."""
        times: Times = {}
        for name, arrivals in self._by_assignment.items():
            if arrivals is not None:
                times |= {name: arrivals[student]} if student in arrivals else {}
            elif name in reported.times.get(student, {}):
                times[name] = reported.times[student][name]
            else:
                reason = f"the grace hours used for {name} are unknown"
                remedy = (
                    f"Run `autograder import --lab {name}` on its download, or remove its due date"
                )
                times[name] = UnknownTime(reason, remedy)
        return times

    def to_grade(self, students: Sequence[Student], reported: Ledger) -> Iterator[Student]:
        """Yield a batch's students, each with the directory of the submission that counts.

        An empty directory never replaces the grade from another batch that has since been deleted.
        """
        for student in students:
            found, batch = self.located.get(student.label), reported.batches.get(student.label)
            if found:
                yield (
                    found.student
                    if found.student.name == student.name and not found.rival
                    else student
                )
            elif not batch or (self.course / batch).resolve() == student.folder.parent.resolve():
                yield student

    def add(self, batch: Path) -> None:
        """Record a batch beside the results, and beside the settings for the term's grace hours."""
        add_batch(self.results, self.lab.assignment, batch)
        folder = Path(self.settings.folder)
        if self.settings.grace_hours_per_term and folder.resolve() != self.course.resolve():
            add_batch(folder / "elsewhere", self.lab.assignment, batch)

    def record(self) -> Iterator[str]:
        """Add `submitted_at` and the late flags of old imports to the receipts, and yield failures."""
        for lab, located in {self.lab: self.located, **self._earlier}.items():
            flagged = self.policy.flagged[lab.assignment]
            for name, found in located.items():
                try:
                    receipt = read_receipt(found.directory, lab)
                    if name in flagged:
                        write_receipt(found.directory, lab, replace(receipt, late="import.csv"))
                    entered = self.policy.entered(lab.assignment, name)
                    record_entry(found.directory, lab, entered, others=found.others)
                except (CourseError, OSError) as error:
                    yield f"The receipt of {name} was not updated: {error}."

    def _batches(self, lab: Lab) -> list[Path]:
        """Return the batches, and the rest of the same class if it was graded from elsewhere."""
        own = [*batches_of(self.results, lab.assignment), *self.batches]
        usual = listed_batches(Path(self.settings.folder, self.results.name), lab.assignment)
        known = {batch.resolve() for batch in own}
        others = [batch for batch in usual if batch.resolve() not in known]
        return own + others if others != usual else own  # a common batch shows the same class

    @cached_property
    def _earlier(self) -> dict[Lab, dict[str, Located]]:
        usual = [self.course / "submitted", Path(self.settings.folder, "submitted")]
        nearby, zone = usual + self._batches(self.lab), self.settings.zone
        earlier = {}
        for name in Policy(self.settings, self.lab.assignment).earlier_assignments():
            lab = self.settings.assignment(name)
            flat = listed_batches(self.results, name, exclusive=True)
            earlier[lab] = self.layout(lab) if self.layout else {}
            graded = all_batches([self.course, Path(self.settings.folder)], name)
            earlier[lab] |= locate(nearby + self._batches(lab) + graded, lab, zone, flat)
        return earlier

    @cached_property
    def _by_assignment(self) -> dict[str, dict[str, Arrival] | None]:
        """The times by earlier assignment and student, or None if it has not been collected."""
        times: dict[str, dict[str, Arrival] | None] = {}
        for lab, located in self._earlier.items():
            name = lab.assignment
            ledger = read_ledger(self.results / name) or read_ledger(self.course / VERDICTS / name)
            stored = ledger.times if ledger else {}
            known = {student: own[name] for student, own in stored.items() if name in own}
            known |= {student: self._arrival(found, lab) for student, found in located.items()}
            times[name] = known if known or ledger else None
        return times

    def _arrival(self, found: Located, lab: Lab) -> Arrival:
        if found.rival and lab != self.lab:
            remedy = f"Remove {found.directory} or {found.rival}"
            return UnknownTime(f"there are two submissions of {lab.assignment}", remedy, True)
        entered = self.policy.entered(lab.assignment, found.student.label)
        return read_arrival(found.directory, lab, self.settings.zone, entered, found.others)


def _has_own_flag(found: Located | None, lab: Lab) -> bool:
    try:
        return found is not None and read_receipt(found.directory, lab).late is not None
    except CourseError:  # `read_arrival` reports it
        return False
