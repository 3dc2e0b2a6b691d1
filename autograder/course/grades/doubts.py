"""The doubts about whether a student's directory has the work that the student submitted.

They come only from the files and findings on disk. `import` prints them and grading holds on them, so
no problem can be printed and then forgotten.

`confirm-time` stores a digest of each reason that it dismisses, so rewording a reason revives the doubt.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, replace
from datetime import datetime
from functools import cached_property
from pathlib import Path

from autograder.course.errors import CourseError
from autograder.course.grades.evidence import Evidence
from autograder.course.grades.misplaced_work import (
    empty_uploads,
    lost_batch,
    misdirected_uploads,
    shared_uploads,
    unreadable_work,
)
from autograder.course.grades.policy import Hold
from autograder.course.lms.download import Entry
from autograder.course.lms.download_times import is_after
from autograder.course.lms.findings_writer import IMPORT_AGAIN, short_path
from autograder.course.lms.merging import lacking, solved_files
from autograder.course.lms.platform_naming import PLATFORMS
from autograder.course.runner.cached_jobs import hash_inputs
from autograder.course.settings.deadlines import format_time
from autograder.course.submissions.batches import Located
from autograder.course.submissions.findings import Doubt, Findings
from autograder.course.submissions.receipts import read_receipt, work_digest
from autograder.course.submissions.status import Status
from autograder.course.submissions.timestamps import parse_date

UNASSIGNED = "unassigned"  # the name of a `Hold.fact`
_DISMISSAL = "accept the files and time as they are"


@dataclass(frozen=True)
class Doubts:
    """The checks of one assignment's findings against its submissions."""

    evidence: Evidence
    course: Path

    def of(self, student: str, loses_points: bool = False) -> list[Hold]:
        """Return a student's open doubts. Some matter only if missing or failing code `loses_points`."""
        evidence = self.evidence
        found, seen = evidence.located.get(student), evidence.seen(student)
        holds = [*self._stored(student)]
        if found:
            holds += self._about_files(student, found)
            holds += shared_uploads(evidence, found)
            holds += lost_batch(evidence, found, self.course)
            if loses_points:
                holds += [*empty_uploads(evidence, found), *unreadable_work(evidence, found)]
        elif seen and not loses_points:
            is_archived = not (self.course / seen.batch / student).is_dir()
            remedy = (
                f"Restore {seen.batch}/{student}, or use confirm-time if you removed it on purpose"
            )
            holds += [each._replace(remedy=remedy) for each in seen.doubts if is_archived]
        else:
            holds += self._about_absence(student, loses_points)
        if loses_points:
            holds += misdirected_uploads(evidence, student)
            if not found or evidence.main_platform:
                holds += self._loose_files
        confirmed = {key for each in self.evidence.findings(student) for key in each.confirmed}
        holds = list(dict.fromkeys(holds))
        return [
            each
            for each in holds
            if not confirmed or confirmed.isdisjoint(self.keys(student, each))
        ]

    def keys(self, student: str, hold: Hold) -> list[str]:
        """Return the digests under which a dismissed doubt is stored. Other code revives the doubt.

        Earlier releases stored only the digest of the reason.
        """
        code = self.evidence.digest(student)
        return [hash_inputs([*each, code]) for each in ([hold.reason], hold.fact) if each]

    def holds(self, student: str, loses_points: bool = False) -> list[Hold]:
        """Return the open doubts, with the command that dismisses those that it can see."""
        command = f"`autograder confirm-time --lab {self.evidence.lab.assignment} STUDENT`"
        holds = self.of(student, loses_points)
        stored = self._without_gradebook.of(student, loses_points) if holds else []
        last = [each for each in holds if each in stored][-1:]  # one command dismisses them all
        return [
            each._replace(remedy=f"{each.remedy}. To {_DISMISSAL}, run {command}", kind="doubt")
            if [each] == last
            else each
            for each in holds
        ]

    def _stored(self, student: str) -> Iterator[Hold]:
        for batch, log in self.evidence.logs.items():
            if student in log.unfinished:
                yield Hold("the last import was interrupted", "Run it again", ("interrupted",))
            if log.refused:
                when = format_time(log.refused, self.evidence.settings.zone)
                fact = "refused", log.refused.isoformat()
                yield Hold(f"the import of the download from {when} failed", IMPORT_AGAIN, fact)
            for doubt in log.of(student).doubts:
                if self._is_open(doubt, student, batch):
                    yield Hold(doubt.reason, doubt.remedy)
        imported = {each.status.participant for each in self.evidence.findings(student)} - {""}
        given = self.evidence.statuses.get(student, Status()).participant
        if imported and given and given not in imported:
            reason = "the worksheet is for another assignment than the imported one"
            yield Hold(reason, "Use this assignment's worksheet", ("other_worksheet",))
        if student in self._candidates:
            yield from self._unassigned

    def _is_open(self, doubt: Doubt, student: str, batch: Path) -> bool:
        lab, found = self.evidence.lab, self.evidence.located.get(student)
        directory = batch / student / lab.assignment
        if found and found.student.folder.parent.resolve() == batch.resolve():
            directory = found.directory
        elif found:
            other = self.evidence.sighting(student)
            if other and doubt.since and other.last.latest >= doubt.since:
                return False  # a newer download went into another batch
        if doubt.skipped and self.evidence.is_late(student, doubt.skipped):
            return False
        if doubt.missing:
            return bool(found and lacking(doubt.missing, solved_files(found.directory, lab), lab))
        return doubt.files == work_digest(directory, lab)

    def _about_files(self, student: str, found: Located) -> Iterator[Hold]:
        evidence, status = self.evidence, self.evidence.status(student)
        try:
            versions = read_receipt(found.directory, evidence.lab).versions
        except CourseError as error:
            yield Hold(
                "the submission's receipt is unreadable", str(error), ("unreadable_receipt",)
            )
            return
        seen, due = evidence.sighting(student), evidence.rules.due
        if seen and due and seen.last.latest < due < self._newest.get(seen.platform, due):
            remedy = f"{IMPORT_AGAIN}, or remove {found.directory}"
            reason = "only a download from before the due date had this submission"
            yield Hold(reason, remedy, ("early_download",))
        if status.doubt:
            yield Hold(status.doubt, "Check the submission on the platform, and import again")
        if not (versions and versions[-1].source in ("Moodle", "Gradescope")):
            return
        zone, download = evidence.settings.zone, evidence.last_download(student)
        modified = parse_date(status.modified, zone)
        known = max(filter(None, (parse_date(each.date, zone) for each in versions)), default=None)
        is_newer = modified and known and modified > known and not found.others
        is_removed = status.has_work is False and versions[-1].source == "Moodle"
        if modified and (is_newer or (download and is_after(modified, download))):
            when = format_time(modified, zone)
            reason = f"the platform has an upload of {when} that was not imported"
            yield Hold(reason, IMPORT_AGAIN, ("newer_upload", modified.isoformat()))
        elif is_removed and student not in evidence.rules.submitted_at:
            reason = f"there are files, but the platform's status is {status.text!r}"
            remedy = f"Import a new worksheet, or remove {found.directory}"
            yield Hold(reason, remedy, ("removed_upload", repr(status.text)))

    def _about_absence(self, student: str, loses_points: bool) -> Iterator[Hold]:
        """Yield everything that contradicts the conclusion that a student submitted nothing."""
        evidence, status = self.evidence, self.evidence.status(student)
        has_unusable_files = any(
            e.sighting and not e.sighting.files for e in evidence.findings(student)
        )
        if (status.has_work and not has_unusable_files) or (status.doubt and loses_points):
            reason = f"no files were imported, but the platform's status is {status.text!r}"
            yield Hold(reason, IMPORT_AGAIN, ("missing_upload", repr(status.text)))
        if not loses_points:
            return
        if status.is_unknown and not status.doubt:
            reason = "no files were imported, and the platform's status is in an unknown language"
            remedy = "If it means that work was submitted, import a new download"
            yield Hold(reason, remedy, ("unknown_status",))
        if seen := evidence.seen(student):
            reason = f"the submission in {seen.batch} is gone"
            yield Hold(reason, "Restore it, and grade it", ("lost_submission", seen.batch))
        had_code = any(e.sighting and e.sighting.files for e in evidence.findings(student))
        if had_code and status.has_work is not False:
            remedy = "Unless you removed them on purpose, import again"
            yield Hold("the imported files are gone", remedy, ("lost_files",))
        yield from self._unassigned
        is_unlisted = (
            evidence.enrolled and evidence.main_platform and student not in evidence.enrolled
        )
        if is_unlisted and student in evidence.statuses:
            remedy = "Import with the whole class's roster"
            yield Hold("no imported roster lists the student", remedy, ("unlisted",))
        section = evidence.enrolled.get(student, Findings()).section
        if status.has_work is None and section in self._empty_sections:
            reason = f"no download had anyone from the section {section}"
            yield Hold(reason, IMPORT_AGAIN, ("empty_section", section))

    @cached_property
    def _without_gradebook(self) -> Doubts:
        if not self.evidence.statuses:
            return self
        return replace(self, evidence=replace(self.evidence, statuses={}))

    @cached_property
    def _unassigned(self) -> list[Hold]:
        if not (unowned := self.evidence.unowned):
            return []
        first, *others = sorted(unowned)
        files = short_path(first) + (f" and {len(others)} more" if others else "")
        remedy = IMPORT_AGAIN if unowned[first].problem else "Answer in whose.csv, and import again"
        reason = f"the student may own a file that import has not assigned: {files}"
        return [Hold(reason, remedy, (UNASSIGNED, short_path(first), str(len(others))))]

    @cached_property
    def _loose_files(self) -> list[Hold]:
        files = (path for batch in self.evidence.logs for path in sorted(batch.glob("[!.]*")))
        return [
            Hold(
                f"{short_path(file.name)} is in no student's directory",
                f"Move it out of {file.parent}, and import it",
                ("loose_file", short_path(file.name)),
            )
            for file in files
            if Entry((file.name,)).is_gradable and not file.is_dir()
        ][:1]

    @cached_property
    def _newest(self) -> dict[str, datetime]:
        """The time of each learning platform's newest download."""
        seen = filter(None, map(self.evidence.sighting, self.evidence.located))
        return dict(sorted((e.platform, e.last.earliest) for e in seen if e.platform in PLATFORMS))

    @cached_property
    def _candidates(self) -> set[str]:
        return {name for each in self.evidence.unowned.values() for name in each.candidates}

    @cached_property
    def _empty_sections(self) -> set[str]:
        enrolled, located = self.evidence.enrolled, self.evidence.located
        sizes = Counter(each.section for each in enrolled.values() if each.section)
        present = {e.section for name, e in enrolled.items() if e.sighting or name in located}
        return {section for section, size in sizes.items() if size > 1} - present
