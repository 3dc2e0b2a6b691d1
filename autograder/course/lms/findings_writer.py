"""Recording of everything that an import has found, about students with and without files."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import suppress
from datetime import datetime
from itertools import islice
from pathlib import Path

from msgspec.structs import replace

from autograder.catalog import Lab
from autograder.course.files import portable_path
from autograder.course.lms.directory_submissions import DIRECTORIES, FILES
from autograder.course.lms.download import Download, DownloadError, Entry, opened
from autograder.course.lms.download_times import DownloadTimes
from autograder.course.lms.git_clones import last_commit_date
from autograder.course.lms.merging import contents_digest, may_be_code
from autograder.course.lms.ownership import Assignment
from autograder.course.lms.platform_naming import Submission
from autograder.course.lms.report import Level, Outcome
from autograder.course.lms.roster import Person, folder_name
from autograder.course.lms.roster_matching import Roster, words_of
from autograder.course.lms.statuses import status_of
from autograder.course.lms.whose_csv import Answers
from autograder.course.spreadsheets.cells import escape_cell
from autograder.course.submission_files import collect
from autograder.course.submission_files.backups import find_backups, unwritten_files
from autograder.course.submission_files.directory import MAX_DIRECTORY_ENTRIES, PathParts
from autograder.course.submissions.collection_times import last_collected, modified_at
from autograder.course.submissions.findings import Doubt, Sighting, is_older
from autograder.course.submissions.import_log import Unowned, read_log, write_log
from autograder.course.submissions.receipts import Receipt, unchanged, work_digest
from autograder.grading.file_names import is_archive
from autograder.sanitize import MAX_SENTENCE, line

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
        self._time = max(each.latest for each in self.times.whole)
        self._digests: dict[str, str] = {}
        self._changing = {*assignment.attempts}
        self._existing = {each for each in self._changing if self._directory(each).is_dir()}
        seen = filter(None, (self._log.of(each).sighting for each in self._existing))
        # The time of the last download with some of these students.
        self._previous = max((each.last.latest for each in seen), default=None)

    def begin(self, withdrawn: Collection[str]) -> None:
        """Record the students whose directories are about to change."""
        self._changing.update(withdrawn)
        self._log.unfinished = sorted(self._changing.union(self._log.unfinished))
        write_log(self._into, self._lab, self._log)

    def finish(self) -> None:
        """Store the findings."""
        self._log.unfinished = sorted({*self._log.unfinished} - self._changing)
        if not is_older(self._time, self._log.refused):
            self._log.refused = None
        write_log(self._into, self._lab, self._log)

    def withdraw(self, student: str, message: str) -> None:
        """Forget the files that a student had received by mistake."""
        self._log.update(student, sighting=None, doubts=[], withdrawn=line(message, MAX_SENTENCE))

    def add_answers(self, answers: Answers) -> None:
        """Record the answers that this import has read, so that later edits can be recognized."""
        self._log.answers = answers.entered()
        self._log.answers_file = portable_path(answers.file, self._into.parent)

    def add_roster(
        self, people: Sequence[Person], submissions: Sequence[Submission], file: Path | None
    ) -> None:
        """Record who is enrolled, and each status unless it comes from an outdated worksheet."""
        taken = max(self.times.of(each).earliest for each in submissions)
        time = min(self._time, modified_at([file])) if file else self._time
        by_name = {folder_name(person.key): person for person in people}
        for student in by_name or [name for name, old in self._log.students.items() if old.listed]:
            self._log.update(student, listed=max(taken, self._log.of(student).listed or taken))
        for student, person in by_name.items():
            old, status = self._log.of(student), status_of(person)
            self._log.update(student, section=person.section)
            is_current = (status.text or status.modified) and not is_older(time, old.status_at)
            if is_current or status.adds_to(old.status):
                self._log.update(student, status=status, status_at=time)

    def add_files(
        self,
        outcomes: Sequence[Outcome],
        receipts: Mapping[str, Receipt],
        lost: Mapping[str, Doubt],
    ) -> None:
        """Record the download's students, with a doubt for every outcome that needs a check."""
        by_student, before = defaultdict(list), self._code()
        for each in outcomes:
            by_student[each.student].append(each)
        teams = defaultdict(set)
        for student, attempts in self._assignment.attempts.items():
            teams[attempts[-1].place].add(student)
        for student, attempts in self._assignment.attempts.items():
            own, old = by_student[student], self._log.of(student).sighting
            doubts = [*self._doubts(student, own), *([lost[student]] if student in lost else [])]
            self._replace_doubts(student, doubts, own)
            if student in receipts:
                new = self._sighting(student, attempts, receipts[student])
                new = replace(new, was_late=new.was_late or bool(receipts[student].late))
                new = replace(new, teammates=sorted(teams[attempts[-1].place] - {student}))
                self._log.update(student, sighting=new)
                if old and student in self._existing and old.files != new.files:
                    self._check_order(student, attempts[-1], old)
        after = self._code()
        given_up = {code: name for name, code in before.items() if code and after[name] != code}
        for student, code in before.items():
            attempts = self._assignment.attempts[student]
            if after[student] != code and after[student] in given_up and not attempts[-1].owners:
                reason = f"the new code was {given_up[after[student]]}'s in an earlier download"
                self._add(
                    student, Doubt(reason, "Check its owner, and import again", is_lasting=True)
                )

    def add_empty(self, submissions: Sequence[Submission], roster: Roster) -> None:
        """Record the submissions that the platform lists, but whose files the download lacks."""
        for each in submissions:
            reason = f"{each.platform} lists {short_path(each.place)}, but its files are missing"
            for key in (key for who in each.owners for key in roster.match(who).owners):
                if each.doubts or folder_name(key) not in self._assignment.attempts:
                    self._add(folder_name(key), Doubt(reason, IMPORT_AGAIN, since=self._time))

    def add_mentions(self, roster: Roster) -> None:
        """Record the uploads whose file names have the login of a student who uploaded nothing."""
        attempts = self._assignment.attempts
        for student, (*_, last) in attempts.items():
            names = " ".join(parts[-1] for parts, entry in last.files if entry.is_gradable)
            own = " ".join(
                [*self._lab.files, *(who.get("name", "") for who in last.owners)]
            ).lower()
            words = [word for word in sorted(words_of(names)) if word not in own and last.owners]
            for person in (
                each for word in words for each in roster.with_id(word, "login", "user")
            ):
                if (other := folder_name(person.key)) not in attempts:
                    reason = f"{student} uploaded a file that is named after {other}"
                    for each in student, other:
                        self._add(each, Doubt(reason, "Assign it in whose.csv, and import again"))

    def add_unowned(self, outcomes: Sequence[Outcome], questions: Collection[str]) -> None:
        """Record the files that were given to nobody. `questions` includes those of earlier imports."""
        old, owners = self._log.unowned, defaultdict(set)
        asked = {path: old.get(path, Unowned()) for path in questions}
        for question in self._assignment.questions:
            digest = question.digest or contents_digest(question.submission.entries)
            candidates = Unowned(sorted(map(folder_name, question.candidates)), digest=digest)
            asked |= {escape_cell(each.path): candidates for each in question.submission.entries}
        self._expire_dismissals(asked)
        self._log.unowned = asked | {
            path: each
            for path, each in old.items()
            if each.problem and (not self._previous or is_older(self._time, each.since))
        }
        for each in outcomes:
            if each.student and each.submission:
                owners[each.entry.parts[: len(each.submission.location) + 1]].add(each.student)
        hidden: dict[str, list[tuple[int, Entry]]] = defaultdict(list)
        for each in (each for each in outcomes if not each.student):
            parents = (each.entry.parts[:depth] for depth in range(1, len(each.entry.parts)))
            top = next((path for path in parents if path in owners), ())
            students = owners.get(top, set())
            for student in students:
                hidden[student].append((len(top), each.entry))
            if each.level >= Level.CHECK:
                for student in students:
                    self._add(student, replace(self._doubt(student, each), since=self._time))
                if not students:
                    unowned = Unowned([], each.reason, self._time)
                    self._log.unowned[short_path(each.entry.path)] = unowned
        for student, entries in hidden.items():
            self._check_backups(student, entries)

    def _expire_dismissals(self, asked: Mapping[str, Unowned]) -> None:
        """Reopen the dismissed doubts of students who may own a new or changed file."""
        old = self._log.unowned
        new = [
            e for at, e in asked.items() if at not in old or old[at].digest not in ("", e.digest)
        ]
        for student, found in self._log.students.items():
            if found.confirmed and any(not found.sighting or student in e.candidates for e in new):
                self._log.update(student, confirmed=[])

    def _check_backups(self, student: str, skipped: list[tuple[int, Entry]]) -> None:
        """Record work that is only in hidden files. Each entry comes with its submission's depth."""
        listed = ((e.parts[depth:], e) for depth, top in skipped for e in top.hidden_files())
        if not (entries := dict(islice(listed, MAX_DIRECTORY_ENTRIES))):
            return

        def read(path: PathParts, limit: int) -> bytes:
            with entries[path].open() as file:
                return file.read(limit)

        lab, directory = self._lab, self._directory(student)
        files = unwritten_files(collect(directory, lab).files, lab)
        for file, reason in find_backups(entries, read, files, lab).items():
            target = directory / Path(file).name
            remedy = f"If that code should count, save it from the download as {target}"
            self._add(student, Doubt(reason, remedy, missing=[file], since=self._time))

    def _code(self) -> dict[str, str]:
        """Return the digest of the code that was last imported for each of the download's students."""
        seen = ((name, self._log.of(name).sighting) for name in self._assignment.attempts)
        return {name: each.files for name, each in seen if each}

    def _doubts(self, student: str, outcomes: Sequence[Outcome]) -> Iterator[Doubt]:
        yield from (self._doubt(student, each) for each in outcomes if each.level >= Level.CHECK)
        attempts = self._assignment.attempts[student]
        if (
            len({each.assignment for each in attempts}) > 1
            and len({each.download for each in attempts}) > 1
        ):
            remedy = "Remove the student's directory, and import only this assignment's download"
            yield Doubt("the downloads are for different assignments", remedy, is_lasting=True)
        for attempt in attempts:
            yield from (Doubt(line(each, MAX_SENTENCE), IMPORT_AGAIN) for each in attempt.doubts)
            if attempt.place in self._assignment.unconfirmed:
                reason = "the answer that assigns these files may be from another lab"
                yield Doubt(reason, "Enter its lab in whose.csv, and import again")
        if not self._directory(student).is_dir() and all(e.level < Level.CHECK for e in outcomes):
            yield from (self._doubt(student, each) for each in outcomes[:1])

    def _doubt(self, student: str, outcome: Outcome) -> Doubt:
        reason = f"{short_path(outcome.entry.path)} was {outcome.result}: {outcome.reason}"
        directory = f"{self._into.name}/{student}/{self._lab.assignment}"
        repair = (
            f"If it should count, put its code into {directory}, and enter its time as submitted_at"
        )
        remedy = IMPORT_AGAIN if outcome.level is Level.DAMAGED else repair
        return Doubt(line(reason, MAX_SENTENCE), remedy, entry=_identity(outcome.entry))

    def _replace_doubts(self, student: str, new: list[Doubt], outcomes: Sequence[Outcome]) -> None:
        """Replace a student's doubts, except those about which this download shows nothing."""
        time = self.times.of(self._assignment.attempts[student][-1]).latest
        entries = {_identity(each.entry) for each in outcomes}
        has_code = any(may_be_code(each.entry) for each in outcomes)
        old = [each for each in self._log.of(student).doubts if each.entry not in entries]
        if {each.reason for each in old if each.entry} & {each.reason for each in new}:
            self._log.update(student, confirmed=[])  # another file has the same name and problem
        is_fresh = student not in self._existing
        kept = [each for each in old if (each.is_lasting and not is_fresh) or not has_code]
        self._log.update(student, doubts=kept)
        for each in old:
            if is_older(time, each.since) and not each.is_lasting:
                self._add(student, each)
        for each in new:
            self._add(student, replace(each, since=time))

    def _check_order(self, student: str, attempt: Submission, old: Sighting) -> None:
        time = self.times.of(attempt).latest
        if not (attempt.moment or attempt.upload) and is_older(time, old.last.earliest):
            reason = "an older download has replaced the code from a newer one"
            self._add(student, Doubt(reason, "Import the newer one again", since=old.last.earliest))
        if old.platform in (DIRECTORIES, FILES) and attempt.owners:
            reason = (
                f"an upload to {attempt.platform} has replaced code that arrived by another route"
            )
            self._add(
                student,
                Doubt(reason, "Import the version that counts", since=time, is_lasting=True),
            )

    def _add(self, student: str, doubt: Doubt) -> None:
        if student not in self._digests:
            self._digests[student] = work_digest(self._directory(student), self._lab)
        others = [each for each in self._log.of(student).doubts if each.reason != doubt.reason]
        kept = [each for n, each in enumerate(others) if n < _MAX_DOUBTS or each.is_lasting]
        self._log.update(student, doubts=[*kept, replace(doubt, files=self._digests[student])])

    def _sighting(self, student: str, attempts: Sequence[Submission], receipt: Receipt) -> Sighting:
        old, same = self._log.of(student).sighting, unchanged(receipt.versions)
        files = same[0].files if same else work_digest(self._directory(student), self._lab)
        upload, last = same[0].upload if same else 0, self.times.of(attempts[-1])
        last = last.newer(old.last if old and student in self._existing else None)
        new = Sighting(attempts[-1].platform, files, last, last, upload)
        new = replace(new, status_at=self._log.of(student).status_at)
        is_changed = old and (old.files, old.upload) != (files, upload)
        if old and not is_changed and student in self._existing:
            return replace(old, last=last)
        if clone := attempts[-1].clone:
            new = replace(new, committed=last_commit_date(clone, self._lab.name))
        if not old or is_changed:
            has_changed = same != receipt.versions
            return replace(new, lacked_at=self._lacked_at(student, attempts, has_changed))
        return replace(new, lacked_at=old.lacked_at)

    def _lacked_at(
        self, student: str, attempts: Sequence[Submission], has_changed: bool
    ) -> datetime | None:
        """Return the time of the last download that should have had a student's new code."""
        if has_changed and attempts[1:]:
            return self.times.of(attempts[-2]).latest
        if old := self._log.of(student).sighting:
            return old.last.latest
        if has_changed:
            return last_collected([self._into], self._lab.assignment)
        is_new = student not in self._existing and not self._log.unowned
        return self._previous if is_new and is_older(self._previous, self._time) else None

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
