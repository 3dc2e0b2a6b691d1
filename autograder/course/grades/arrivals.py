"""The submissions on which an assignment's grades depend, and the times at which they arrived."""

from __future__ import annotations

import dataclasses
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from os.path import lexists
from pathlib import Path

from msgspec.structs import replace

from autograder.base.catalog import Lab
from autograder.course.errors import CourseError
from autograder.course.files import EMPTY_SUBMISSION_HASH, portable_path
from autograder.course.grades.doubts import Doubts
from autograder.course.grades.evidence import Evidence
from autograder.course.grades.last_seen import Seen, read_last_seen, write_last_seen
from autograder.course.grades.ledger import Ledger
from autograder.course.grades.misplaced_work import lost_batch
from autograder.course.grades.policy import Policy, collect_again, load_policy
from autograder.course.grades.time_bounds import arrival, platform_deadlines
from autograder.course.settings.course_toml import CourseSettings
from autograder.course.settings.deadlines import HOUR, format_time, hours_late
from autograder.course.submissions.batches import (
    Located,
    add_batch,
    all_batches,
    batches_of,
    listed_batches,
    locate,
)
from autograder.course.submissions.findings import DISTANT_PAST, NEVER
from autograder.course.submissions.receipts import (
    Times,
    UnknownTime,
    read_receipt,
    record_entry,
    write_receipt,
)
from autograder.course.submissions.status import Status
from autograder.course.submissions.students import Student


@dataclass(frozen=True)
class Arrivals:
    """The submissions of an assignment, and of the earlier assignments that share its grace hours.

    Attributes:
        results: The directory with all assignments' results and import reports.
        batches: Directories of submissions in addition to the batches recorded for `results`.
        layout: If nbgrader grades, the function that lists its submissions of an assignment.
        statuses: The students' statuses in the gradebook that is being filled in.
    """

    settings: CourseSettings
    lab: Lab
    results: Path
    batches: Sequence[Path] = ()
    layout: Callable[[Lab], dict[str, Located]] | None = None
    statuses: Mapping[str, Status] = field(default_factory=dict)

    @property
    def course(self) -> Path:
        return self.results.parent

    @cached_property
    def policy(self) -> Policy:
        """The rules. A late flag from `import.csv` applies only if the receipt has none."""
        name = self.lab.assignment
        policy = load_policy(self.settings, name, self.results) or Policy(self.settings, name)
        flagged = {
            name: {s for s in policy.flagged.get(name, ()) if each.receipt(s).late is None}
            for name, each in self._all.items()
        }
        return dataclasses.replace(
            policy,
            flagged=flagged,
            platform_deadlines={name: platform_deadlines(each) for name, each in self._all.items()},
            enrolled=self.evidence.enrolled.keys(),
        )

    @cached_property
    def located(self) -> dict[str, Located]:
        """The submission that counts for each student."""
        batches = self._batches(self.lab) or [self.course / "submitted"]
        own_batches = (
            listed_batches(self.results, self.lab.assignment)
            or [*self.batches]
            or [self.course / "submitted"]
        )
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
        """The submissions in nbgrader's directories, or none if `grade-class` grades."""
        return self.layout(self.lab) if self.layout else {}

    @cached_property
    def evidence(self) -> Evidence:
        batches = self._batches(self.lab) or [self.course / "submitted"]
        batches += {each.student.folder.parent for each in self.in_nbgrader.values()}
        seen = read_last_seen(self.results, self.lab.assignment)
        return Evidence(self.settings, self.lab, batches, self.located, seen, self.statuses)

    @cached_property
    def doubts(self) -> Doubts:
        return Doubts(self.evidence, self.course)

    def times(self, student: str, reported: Ledger) -> Times:
        """Return the times of a student's submissions of this and the earlier assignments."""
        times = self.earlier_times(student, reported)
        if student in self.located:
            return {self.lab.assignment: arrival(self.evidence, student)} | times
        return times

    def earlier_times(self, student: str, reported: Ledger) -> Times:
        """Return a student's times for earlier assignments. Old releases kept them in `reported`."""
        times: Times = {}
        for doubts in self._earlier:
            evidence, name = doubts.evidence, doubts.evidence.lab.assignment
            is_collected = evidence.located or evidence.last_seen is not None
            if not is_collected and name in reported.times.get(student, {}):
                times[name] = reported.times[student][name]
            elif remedy := self._grace_remedy(doubts, student):
                times[name] = UnknownTime(
                    f"the grace hours used for {name} are unknown", remedy, bool(is_collected)
                )
            elif student in evidence.located:
                times[name] = arrival(evidence, student)
            elif seen := evidence.seen(student):
                times[name] = seen.time
        return times

    def _grace_remedy(self, doubts: Doubts, student: str) -> str:
        """Return the instructor's step if an earlier assignment's submission is in doubt, or ""."""
        evidence, name = doubts.evidence, doubts.evidence.lab.assignment
        found, rules = evidence.located.get(student), evidence.rules
        is_absent = not (found or evidence.seen(student))
        if not evidence.located and evidence.last_seen is None:
            return f"Run `autograder import --lab {name}` on its download, or remove its due date"
        if found and found.rival:
            return f"Remove {found.directory} or {found.rival}"
        if holds := doubts.holds(student, is_absent):
            return f"In {name}, {holds[0].reason}. {holds[0].remedy}"
        if is_absent and rules.due:
            end = Policy(self.settings, name).on_time_until(student)
            end += self.settings.grace_hours_per_term * HOUR
            known = evidence.known_until(student)
            if known > DISTANT_PAST and not hours_late(known, end):
                when = format_time(end, self.settings.zone)
                return f"The grace hours could last until {when}. {collect_again(name)}"
        return ""

    def to_grade(
        self, students: Sequence[Student], reported: Ledger | None = None
    ) -> Iterator[Student]:
        """Yield a batch's students, each with the directory of the submission that counts.

        Students on an imported roster belong to the class even without a directory. An empty
        directory never replaces the grade from another batch that has since been deleted.
        """
        batch = self.batches[0] if self.batches else self.course / "submitted"
        names = self.evidence.enrolled.keys() - self.located - {each.label for each in students}
        absent = [Student(name, batch / name) for name in names if not lexists(batch / name)]
        for student in sorted([*students, *absent]):
            found, seen = self.located.get(student.label), self.evidence.seen(student.label)
            verdict = self.results / self.lab.assignment / "students" / f"{student.file_name}.json"
            if found:
                yield (
                    found.student
                    if found.student.name == student.name and not found.rival
                    else student
                )
            elif not (seen and verdict.exists()) or self._is_removed(student.label, seen):
                yield student

    def add(self, batch: Path) -> None:
        """Record a batch beside the results, and beside the settings for the term's grace hours."""
        add_batch(self.results, self.lab.assignment, batch)
        folder = Path(self.settings.folder)
        if self.settings.grace_hours_per_term and folder.resolve() != self.course.resolve():
            add_batch(folder / "elsewhere", self.lab.assignment, batch)

    def record(self) -> Iterator[str]:
        """Store each submission's time, digest and doubts. Yield a message for each failed write."""
        yield from self.update_receipts()
        try:
            for doubts in self.doubts, *(each for each in self._earlier if each.evidence.located):
                write_last_seen(self.results, doubts.evidence.lab.assignment, self._seen(doubts))
        except OSError as error:
            yield f"The submissions' times were not recorded beside {self.results}: {error}."

    def update_receipts(self) -> Iterator[str]:
        """Add `submitted_at` and the late flags of old imports to the receipts, and yield failures."""
        for assignment, evidence in self._all.items():
            lab, flagged = evidence.lab, self.policy.flagged[assignment]
            for name, found in evidence.located.items():
                try:
                    receipt = read_receipt(found.directory, lab)
                    if name in flagged:
                        write_receipt(found.directory, lab, replace(receipt, late="import.csv"))
                    entered = self.policy.entered(lab.assignment, name)
                    record_entry(found.directory, lab, entered, others=found.others)
                except (CourseError, OSError) as error:
                    yield f"The receipt of {name} was not updated: {error}."

    def _batches(self, lab: Lab) -> list[Path]:
        """Return a lab's batches, including the same class's batches listed beside the settings."""
        own = [*batches_of(self.results, lab.assignment), *self.batches]
        usual = listed_batches(Path(self.settings.folder, self.results.name), lab.assignment)
        known = {batch.resolve() for batch in own}
        others = [batch for batch in usual if batch.resolve() not in known]
        return own + others if others != usual else own  # a common batch shows the same class

    @cached_property
    def _earlier(self) -> list[Doubts]:
        usual = [self.course / "submitted", Path(self.settings.folder, "submitted")]
        nearby, zone = usual + self._batches(self.lab), self.settings.zone
        earlier = []
        for name in Policy(self.settings, self.lab.assignment).earlier_assignments():
            lab = self.settings.assignment(name)
            flat = listed_batches(self.results, name, exclusive=True)
            graded = all_batches([self.course, Path(self.settings.folder)], name)
            batches = nearby + self._batches(lab) + graded
            located = (self.layout(lab) if self.layout else {}) | locate(batches, lab, zone, flat)
            seen = read_last_seen(self.results, name)
            earlier.append(
                Doubts(Evidence(self.settings, lab, batches, located, seen), self.course)
            )
        return earlier

    @property
    def _all(self) -> dict[str, Evidence]:
        return {d.evidence.lab.assignment: d.evidence for d in (self.doubts, *self._earlier)}

    def _seen(self, doubts: Doubts) -> dict[str, Seen]:
        """Return a record of each current or archived submission of an assignment."""
        evidence = doubts.evidence
        seen = {
            name: each
            for name, each in (evidence.last_seen or {}).items()
            if doubts is not self.doubts or not self._is_removed(name, each)
        }
        for name, found in evidence.located.items():
            batch = portable_path(found.student.folder.parent, self.course)
            holds, copied = doubts.of(name), evidence.copied.get(name, NEVER)
            if not any(each in holds for each in lost_batch(evidence, found, self.course)):
                time, files = arrival(evidence, name), evidence.digest(name)
                seen[name] = Seen(batch, time, holds, files, copied.earliest, copied.latest)
        return seen

    def _is_removed(self, student: str, seen: Seen) -> bool:
        """Return whether a missing submission was deleted or reassigned, rather than archived."""
        batch = (self.course / seen.batch).resolve()
        is_emptied = batch in map(Path.resolve, self.batches) and (batch / student).is_dir()
        return is_emptied or bool(self.evidence.withdrawal(student))
