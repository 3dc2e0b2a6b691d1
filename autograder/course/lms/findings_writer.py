"""Recording of an import's findings in the batch's import log, from which grading reads them.

A student has three kinds of finding:

- The roster's row shows that the student is in the class, and may have the platform's status.
- A `Sighting` names the downloads that had the student's code. Their times bound an undated upload.
- A `Doubt` describes work that could not be imported, and holds the grade.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterator, Sequence
from contextlib import suppress
from datetime import datetime
from itertools import islice
from pathlib import Path

from msgspec.structs import replace

from autograder.base.catalog import Lab
from autograder.base.sanitize import MAX_SENTENCE, line
from autograder.course.lms.download import Download, DownloadError, Entry, opened
from autograder.course.lms.download_times import DownloadTimes
from autograder.course.lms.git_clones import last_commit_date
from autograder.course.lms.merging import may_be_code
from autograder.course.lms.ownership import Assignment
from autograder.course.lms.platform_naming import Submission
from autograder.course.lms.report import Level, Outcome
from autograder.course.lms.roster import Person, folder_name
from autograder.course.lms.roster_matching import Roster
from autograder.course.lms.statuses import status_of
from autograder.course.spreadsheets.cells import escape_cell
from autograder.course.submissions.collection_times import last_collected, modified_at
from autograder.course.submissions.findings import Doubt, Sighting, is_older
from autograder.course.submissions.import_log import Unowned, read_log, write_log
from autograder.course.submissions.receipts import Receipt, unchanged, work_digest
from autograder.grading.file_names import is_archive

IMPORT_AGAIN = "Import a new, complete download"
_MAX_PATH = 160  # characters
_MAX_DOUBTS = 20  # for one student; import.csv lists every file


class FindingsWriter:
    """An update of a batch's import log. Between `begin` and `finish`, the grades are held."""

    def __init__(
        self, into: Path, lab: Lab, downloads: Sequence[Download], assignment: Assignment
    ) -> None:
        self._into, self._lab, self._assignment = into, lab, assignment
        self._log = read_log(into, lab)
        self.times = DownloadTimes(downloads, self._log.downloads, into)
        self._downloaded_at = max(each.latest for each in self.times.whole)
        self._changing = set(assignment.attempts)
        self._had_files = {each for each in self._changing if self._directory(each).is_dir()}
        self._old_doubts = {each: self._log.of(each).doubts for each in sorted(self._changing)}
        sightings = filter(None, (self._log.of(each).sighting for each in self._had_files))
        self._previous_download = max((each.last.latest for each in sightings), default=None)

    def begin(self, withdrawn: Collection[str]) -> None:
        """Record the students whose directories are about to change."""
        self._changing.update(withdrawn)
        self._log.unfinished = sorted(self._changing.union(self._log.unfinished))
        write_log(self._into, self._lab, self._log)

    def finish(self) -> None:
        """Store the findings."""
        self._log.unfinished = sorted({*self._log.unfinished} - self._changing)
        if not is_older(self._downloaded_at, self._log.refused):
            self._log.refused = None
        write_log(self._into, self._lab, self._log)

    def notes(self) -> Iterator[str]:
        """Yield a message for each stored doubt that this import has cleared."""
        for student, old in self._old_doubts.items():
            remaining = {each.reason for each in self._log.of(student).doubts}
            for reason in (each.reason for each in old if each.reason not in remaining):
                yield f"{student}: this import clears an earlier hold ({reason})."

    def withdraw(self, student: str, message: str) -> None:
        """Forget the files that a student had received by mistake."""
        self._log.update(student, sighting=None, doubts=[], withdrawn=line(message, MAX_SENTENCE))

    def add_roster(
        self, people: Sequence[Person], submissions: Sequence[Submission], file: Path | None
    ) -> None:
        """Record the class and its statuses. Without a roster, the class is unchanged."""
        taken = max(self.times.of(each).earliest for each in submissions)
        by_name = {folder_name(person.key): person for person in people}
        for student in by_name or [name for name, old in self._log.students.items() if old.listed]:
            self._log.update(student, listed=max(taken, self._log.of(student).listed or taken))
        exported = min(self._downloaded_at, modified_at([file])) if file else self._downloaded_at
        for student, person in by_name.items():
            self._log.update(student, section=person.section)
            old = self._log.of(student)
            status = status_of(person, has_files=self._directory(student).is_dir())
            is_current = (status.text or status.modified) and not is_older(exported, old.status_at)
            if is_current or status.adds_to(old.status):
                self._log.update(student, status=status, status_at=exported)

    def add_files(self, student: str, outcomes: Sequence[Outcome], lost: Doubt | None) -> None:
        """Record the problems with a student's files. `lost` describes code that they replaced."""
        time = self.times.of(self._assignment.attempts[student][-1]).latest
        self._clear_doubts(student, outcomes, time)
        for doubt in filter(None, [*islice(self._doubts(student, outcomes), _MAX_DOUBTS), lost]):
            self._add(student, replace(doubt, since=time))

    def add_sighting(self, student: str, receipt: Receipt) -> None:
        """Record that this download had the code that is now in a student's directory."""
        old, new = self._log.of(student).sighting, self._sighting(student, receipt)
        is_same_upload = old and (old.files, old.upload) == (new.files, new.upload)
        if old and student in self._had_files:
            self._check_order(student, old, new)
            last = new.last.newer(old.last)
            new = replace(old, last=last) if is_same_upload else replace(new, first=last, last=last)
        elif old and is_same_upload:  # the instructor removed the directory to start over
            new = replace(new, lacked_at=old.lacked_at)
        self._log.update(student, sighting=new)

    def add_empty(self, submissions: Sequence[Submission], roster: Roster) -> None:
        """Record the submissions that the platform lists, but whose files the download lacks."""
        for each in submissions:
            reason = f"{each.platform} lists {short_path(each.place)}, but its files are missing"
            keys = (key for who in each.owners for key in roster.match(who).owners)
            for student in map(folder_name, keys):
                if each.doubts or student not in self._assignment.attempts:
                    self._add(student, Doubt(reason, IMPORT_AGAIN, since=self._downloaded_at))

    def add_questions(self, paths: Collection[str]) -> None:
        """Record the files whose owner is unknown. `paths` includes those of earlier imports."""
        unowned = {path: self._log.unowned.get(path, Unowned()) for path in paths}
        for question in self._assignment.questions:
            candidates = Unowned(sorted(map(folder_name, question.candidates)))
            unowned |= {escape_cell(each.path): candidates for each in question.submission.entries}
        for path, old in self._log.unowned.items():
            is_superseded = self._previous_download and not is_older(self._downloaded_at, old.since)
            if old.problem and not is_superseded:
                unowned[path] = old
        self._log.unowned = unowned

    def add_skipped(self, outcomes: Sequence[Outcome]) -> None:
        """Record each unreadable entry, such as a link, for the owners of its directory if any."""
        time, owners = self._downloaded_at, defaultdict(set)
        for each in outcomes:
            if each.student and each.submission:
                owners[each.entry.parts[: len(each.submission.location) + 1]].add(each.student)
        for each in outcomes:
            if each.student or each.level < Level.CHECK:
                continue
            parents = (each.entry.parts[:depth] for depth in range(1, len(each.entry.parts)))
            if directory := next((path for path in parents if path in owners), None):
                for student in owners[directory]:
                    if len(self._log.of(student).doubts) < _MAX_DOUBTS:
                        self._add(student, replace(self._doubt(student, each), since=time))
            else:
                self._log.unowned[short_path(each.entry.path)] = Unowned([], each.reason, time)

    def _doubts(self, student: str, outcomes: Sequence[Outcome]) -> Iterator[Doubt]:
        for attempt in self._assignment.attempts[student]:
            yield from (Doubt(line(each, MAX_SENTENCE), IMPORT_AGAIN) for each in attempt.doubts)
            if attempt.place in self._assignment.unconfirmed:
                reason = "the answer that assigns these files may be from another lab"
                yield Doubt(reason, "Enter its lab in whose.csv, and import again")
        if problems := [each for each in outcomes if each.level >= Level.CHECK]:
            yield from (self._doubt(student, each) for each in problems)
        elif not self._directory(student).is_dir():  # every file was left out
            yield self._doubt(student, outcomes[0])

    def _doubt(self, student: str, outcome: Outcome) -> Doubt:
        reason = f"{short_path(outcome.entry.path)} was {outcome.result}: {outcome.reason}"
        directory = f"{self._into.name}/{student}/{self._lab.assignment}"
        repair = (
            f"If it should count, put its code into {directory}, and enter its time as submitted_at"
        )
        remedy = IMPORT_AGAIN if outcome.level is Level.DAMAGED else repair
        return Doubt(line(reason, MAX_SENTENCE), remedy, entry=_identity(outcome.entry))

    def _clear_doubts(self, student: str, outcomes: Sequence[Outcome], time: datetime) -> None:
        """Remove the doubts that a download settles, with the same file or with newer code."""
        entries = {_identity(each.entry) for each in outcomes}
        has_code = any(may_be_code(each.entry) for each in outcomes)
        kept = []
        for doubt in self._log.of(student).doubts:
            if doubt.entry in entries:
                continue
            if is_older(time, doubt.since) and not doubt.is_lasting:
                kept.append(replace(doubt, files=self._digest(student)))
            elif not has_code or (doubt.is_lasting and student in self._had_files):
                kept.append(doubt)
        self._log.update(student, doubts=kept)

    def _add(self, student: str, doubt: Doubt) -> None:
        others = [each for each in self._log.of(student).doubts if each.reason != doubt.reason]
        self._log.update(student, doubts=[*others, replace(doubt, files=self._digest(student))])

    def _sighting(self, student: str, receipt: Receipt) -> Sighting:
        """Describe this download as the first one with a student's code."""
        attempt, same = self._assignment.attempts[student][-1], unchanged(receipt.versions)
        time = self.times.of(attempt)
        return Sighting(
            attempt.platform,
            files=same[0].files if same else self._digest(student),
            first=time,
            last=time,
            upload=same[0].upload if same else 0,
            lacked_at=self._lacked_at(student, is_resubmission=same != receipt.versions),
            status_at=self._log.of(student).status_at,
            committed=last_commit_date(attempt.clone, self._lab.name) if attempt.clone else None,
        )

    def _lacked_at(self, student: str, is_resubmission: bool) -> datetime | None:
        """Return the time of the last download that did not have a student's new code yet."""
        *earlier, _ = self._assignment.attempts[student]
        if is_resubmission and earlier:  # both versions are in this import
            return self.times.of(earlier[-1]).latest
        if old := self._log.of(student).sighting:
            return old.last.latest
        if is_resubmission:  # nbgrader or an earlier release collected the old code
            return last_collected([self._into], self._lab.assignment)
        was_absent = student not in self._had_files and not self._log.unowned
        previous = self._previous_download
        return previous if was_absent and is_older(previous, self._downloaded_at) else None

    def _check_order(self, student: str, old: Sighting, new: Sighting) -> None:
        attempt = self._assignment.attempts[student][-1]
        is_undated = not (attempt.moment or attempt.upload)
        if is_undated and old.files != new.files and is_older(new.last.latest, old.last.earliest):
            reason = "an older download has replaced the code from a newer one"
            self._add(student, Doubt(reason, "Import the newer one again", since=old.last.earliest))

    def _digest(self, student: str) -> str:
        return work_digest(self._directory(student), self._lab)

    def _directory(self, student: str) -> Path:
        return self._into / student / self._lab.assignment


def record_refusal(downloads: Sequence[Path], into: Path, lab: Lab) -> None:
    """Record that an import has failed, if its downloads may have had newer work."""
    with suppress(DownloadError), opened(downloads) as listed:
        if all(each.is_feedback for each in listed):
            return
    log = read_log(into, lab)
    time = modified_at(each for each in downloads if each.is_dir() or is_archive(each.name))
    if log.downloads and all(each.saved.latest < time for each in log.downloads.values()):
        log.refused = time
        write_log(into, lab, log)


def _identity(entry: Entry) -> str:
    return f"{short_path(entry.path)} {entry.size}"


def short_path(path: str) -> str:
    """Return a path as one printable line, without its middle if it is long."""
    short = path if len(path) <= _MAX_PATH else f"{path[: _MAX_PATH - 30]}…{path[-29:]}"
    return line(short, MAX_SENTENCE)
