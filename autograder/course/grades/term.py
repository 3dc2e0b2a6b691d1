"""The derivation of grades from the term's recorded facts: submissions, verdicts and settings.

Every command that reports a grade gets it from `Term.grade`, which passes the current facts
to `Policy.apply`. Points that were reported earlier are never an input, so they cannot become stale.
"""

from __future__ import annotations

import os
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from functools import cached_property
from pathlib import Path

from autograder.base.catalog import RENAMED_TESTS, Lab
from autograder.base.wording import counted
from autograder.course.files import EMPTY_SUBMISSION_HASH, hash_files, portable_path
from autograder.course.grades.arrivals import Arrivals
from autograder.course.grades.ledger import Ledger, last_reported
from autograder.course.grades.nbgrader_scores import Score, Scores
from autograder.course.grades.penalty_source import PenaltySource, read_penalty_source
from autograder.course.grades.policy import Hold, Statement, collect_again
from autograder.course.grades.remedies import Remedies
from autograder.course.grades.safety_cap import SAFE, Safety
from autograder.course.grades.verdicts import Origin, Points, read_points
from autograder.course.lms import report
from autograder.course.lms.gradebook import FinalGrade, held_back
from autograder.course.runner.result_store import RunSettings, run_settings
from autograder.course.settings.deadlines import format_time, hours_late
from autograder.course.submission_files.selection import collect
from autograder.course.submissions import collection_times
from autograder.course.submissions.batches import Located
from autograder.course.submissions.findings import DISTANT_PAST
from autograder.course.submissions.receipts import Times, UnknownTime
from autograder.course.submissions.students import collect_with_dependencies, other_uploads
from autograder.course.submissions.unreadable import UNREADABLE_PREFIX, describe_unreadable
from autograder.grading.provenance import suite_version
from autograder.grading.tests import all_tests

_SUBMITTED = "submitted"


@dataclass(frozen=True)
class Term:
    """The facts of the term on which the grades of one assignment depend.

    Attributes:
        arrivals: The settings, and the submissions of this and the earlier assignments.
        directory: The directory with the assignment's verdicts.
        scores: nbgrader's scores, if it is the tool that graded.
        is_grading: Whether the caller replaces the reported grades with the result.
    """

    arrivals: Arrivals
    directory: Path
    scores: Scores | None = None
    is_grading: bool = False

    @property
    def lab(self) -> Lab:
        return self.arrivals.lab

    @cached_property
    def reported(self) -> Ledger:
        """The grades that the tables and reports showed before this command."""
        return last_reported(self.directory)

    @cached_property
    def _penalty_source(self) -> PenaltySource:
        return read_penalty_source(self.directory)

    @cached_property
    def remedies(self) -> Remedies:
        return Remedies(self.arrivals, self.reported, self.directory)

    @cached_property
    def points(self) -> dict[str, Points | None]:
        """The points of the tests. An upgrade affects them only once the class is graded again."""
        migrate = not self.scores and (self.is_grading or self.reported.suite == suite_version())
        return read_points(self.directory, self.lab, self.arrivals.settings, migrate)

    def grades(self, class_list: Sequence[str] = ()) -> Ledger:
        """Derive each student's grade with its explanation, or the reasons to hold it back.

        `class_list` adds the students whom only nbgrader knows, because they submitted nothing.
        """
        policy, located = self.arrivals.policy, self.arrivals.located
        ledger = Ledger(has_policy=policy.rules.has_policy)
        graded = [*self.scores.students, *policy.enrolled] if self.scores else [*self.points]
        graded += class_list
        known = {*graded, *located}
        doubted = [
            n
            for n in self.arrivals.evidence.students
            if n not in known and self.arrivals.doubts.holds(n)
        ]
        for name in dict.fromkeys([*graded, *located, *doubted]):
            times = ledger.times[name] = self._times(name)
            grade = ledger.statements[name] = self.grade(name)
            if policy.rules.due and not (grade.earned or grade.pending):
                ledger.zeros[name] = self.known_until(name)
            if found := located.get(name):
                ledger.batches[name] = portable_path(
                    found.student.folder.parent, self.arrivals.course
                )
            elif policy.assignment in times:
                ledger.batches[name] = portable_path(self._last_batch(name), self.arrivals.course)
            if points := self.points.get(name):
                ledger.origins[name] = _origin(points, self._score(name), self._default_cap(name))
        ledger.warnings = policy.warnings(ledger.statements)
        return ledger

    def grade(self, name: str) -> Statement:
        """Derive one student's grade. A submission without a verdict has `max_points` of 0."""
        points, score = self.points.get(name), self._score(name)
        if self.scores and (score or name not in self.arrivals.located):
            earned, most = self._earned(name), self.scores.max_points
        elif points and not self.scores:
            earned, most = points.points, points.max_points
        elif name not in self.arrivals.located and (doubts := self.arrivals.doubts.holds(name)):
            return Statement.held_for(doubts)
        else:
            reason = (
                "the verdict is unusable"
                if name in self.points
                else "submitted, but not graded yet"
            )
            return Statement.held_for([Hold(reason, self.remedies.regrade(name))])
        holds = self.outdated(name) or [*self._unfinished(name, score), *self._unknown_safety(name)]
        times, policy = self._times(name), self.arrivals.policy
        is_absent = policy.assignment not in times
        if is_absent or name in self.arrivals.located:
            holds += self.arrivals.doubts.holds(name, loses_points=is_absent or earned < most)
        elif self.arrivals.evidence.seen(name):
            holds += self.arrivals.doubts.holds(name)
        if 0 < earned < most and not holds:
            holds += self._unfinished_work(name, times)
        known_until = None if earned else self.known_until(name)
        safety, penalty = self.safety(name), self.penalty_after_cap(name)
        return policy.apply(name, earned, most, times, holds, known_until, safety, penalty)

    def score(self, name: str) -> Score:
        """Return a student's score in nbgrader, with only nbgrader's own part of the penalty."""
        if (score := self._score(name)) is None:
            return Score()
        is_capped = bool(self.safety(name).deduction)
        own = self._penalty_source.late_penalty(name, score.penalty, is_capped)
        return replace(score, penalty=own)

    def penalty_after_cap(self, name: str) -> float:
        """Return nbgrader's late penalty if the safety cap applies, which must be deducted first."""
        if self.arrivals.policy.rules.depends_on_student or not self.safety(name).deduction:
            return 0
        return self.score(name).penalty

    def safety(self, name: str) -> Safety:
        """Return the inputs of the safety cap. A manual score in a test's cell is subject to it."""
        points, score = self.points.get(name), self._score(name)
        broken = points.broken_guarantees if points else None
        if self.scores and score:
            earned, most, overrides = round(score.tests, 6), self.scores.max_tests, score.overrides
        elif points and not self.scores:
            earned, most, overrides = points.points, points.max_points, 0
        else:
            return SAFE
        cap = self.arrivals.policy.rules.cap(self._default_cap(name))
        return Safety(round(earned + overrides, 6), most, broken if earned < most else (), cap)

    def missing_files(self, name: str) -> Sequence[str]:
        """Return the lab's files that a student did not submit, and that were graded as stubs."""
        found = self.arrivals.located.get(name)
        return collect(found.directory, self.lab).missing if found else ()

    def _default_cap(self, name: str) -> float:
        """Return the default safety cap of the release that graded a student."""
        if (points := self.points.get(name)) and points.default_cap is not None:
            return points.default_cap
        return self.reported.origins.get(name, Origin()).default_cap

    def _unknown_safety(self, name: str) -> Iterator[Hold]:
        """Yield a hold if the grade depends on the kind of a failure that has no record."""
        safety = self.safety(name)
        if safety.broken is None and safety.excess:
            yield Hold(
                "the stored results do not show whether the safety cap applies",
                self.remedies.regrade(name, retry_undecided=not self.points.get(name)),
            )

    def known_until(self, name: str) -> datetime:
        """Return the time up to which a student's uploads are known.

        In a copy of the results alone, the ledger has the only evidence. Earlier releases stored no
        time there, so their final zeros stay unless the student has an extension.
        """
        evidence, old = self.arrivals.evidence, self.reported.statements.get(name)
        known = evidence.known_until(name)
        if known > DISTANT_PAST or evidence.located or not old or old.earned or old.pending:
            return known
        fallback = known if name in evidence.rules.extensions else collection_times.now()
        return self.reported.zeros.get(name, fallback)

    def _unfinished_work(self, name: str, times: Times) -> Iterator[Hold]:
        """Yield a hold if an assignment is due, but a student's code was collected too early.

        An upload after the ordinary due date is taken as the one for which an extension was granted.
        """
        evidence, policy = self.arrivals.evidence, self.arrivals.policy
        due, download = evidence.rules.due, evidence.last_download(name)
        if (
            not (due and (download or name in evidence.rules.extensions))
            or collection_times.now() < due
        ):
            return
        own = evidence.rules.extensions.get(name, due)
        deadline = max(own, policy.platform_deadline(policy.assignment, name))
        time = policy.entered(policy.assignment, name) or times.get(policy.assignment)
        is_late = time.is_late if isinstance(time, UnknownTime) else time and hours_late(time, due)
        collected = max(download.latest if download else DISTANT_PAST, evidence.known_until(name))
        if not is_late and DISTANT_PAST < collected < deadline:
            reason = (
                f"the code was collected before the deadline, {format_time(deadline, policy.zone)}"
            )
            yield Hold(reason, collect_again(policy.assignment))

    def outdated(self, name: str) -> list[Hold]:
        """Return a hold if a student's verdict is not for the current files and settings."""
        found, points = self.arrivals.located.get(name), self.points.get(name)
        command = self.remedies.command(name)
        if found and found.rival:
            remedy = f"Keep only one of {found.directory} and {found.rival}, and run {command}"
            return [Hold("there are two submissions", remedy)]
        if found and not points and self._is_forgotten(found):
            points = self._class_points.get(name)  # `marks` checks that nbgrader agrees with them
            if not points:
                return [Hold("nbgrader's graded files are gone", f"Run {command}")]
        if points is None:
            return []
        if hold := self._changed(found, points) if found else self._missing(name, points):
            return [hold]
        settings = points.settings or self.reported.origins.get(name, Origin()).settings
        if points.has_files and settings and self._has_other_settings(settings):
            return [
                Hold("the seeds or tests have changed since grading", self.remedies.regrade(name))
            ]
        return []

    def _has_other_settings(self, stored: RunSettings) -> bool:
        """Return whether the course has changed the seeds or the tests to run since a verdict.

        An earlier release also recorded the weights of tests that are now hardening or removed.
        """
        if stored == self._run_settings:
            return False
        return stored.without(self._moved_or_removed) != self._run_settings

    def _changed(self, found: Located, points: Points) -> Hold | None:
        """Return a hold if a submission's files are not those of its verdict."""
        # An undecided verdict without files is an error in collecting them, which would recur here.
        is_comparable = points.has_files or (points.hand_in and not points.undecided_points)
        if not is_comparable or points.hand_in == self._digest(found):
            return None
        name = found.student.label
        batch, run = self._last_batch(name), self.remedies.regrade(name)
        if self.arrivals.evidence.seen(name) and not batch.is_dir():
            remedy = f"Restore it, or grade it under its new name. To use {found.directory}: {run}"
            return Hold(f"the graded code was in {batch}, which is gone", remedy)
        return Hold("the submission has changed since it was graded", run)

    def _missing(self, name: str, points: Points) -> Hold | None:
        """Return a hold if the absence of a student's submission puts the verdict in doubt."""
        command = self.remedies.command(name)
        grade = FinalGrade(name, points.points, points.max_points)
        if reason := held_back(grade, self.lab, self.arrivals.results, self._has_questions).pending:
            return Hold(reason, f"Check whose.csv, import again, and run {command}")
        student = self._last_batch(name) / name
        others = (student / each for each in other_uploads(student, self.lab))
        if self._is_uncollected and any(map(os.path.isdir, others)):
            return Hold("nobody has a submission", f"Import the download, and run {command}")
        if points.has_files and self.arrivals.evidence.withdrawal(name):
            return Hold("the graded files belong to another student", self.remedies.regrade(name))
        if points.has_files and self._was_emptied(name):
            return Hold("the graded files are gone", f"Restore them, or run {command}")
        return None

    def _unfinished(self, name: str, score: Score | None) -> Iterator[Hold]:
        """Yield the reasons why a current verdict is not yet a grade."""
        points, run = self.points.get(name), self.remedies.regrade(name)
        is_scored = score and (score.tests or score.graded_cells)
        if not is_scored and (reason := self._unreadable(name)):
            if found := self.arrivals.located.get(name):
                other = "enter points in the formgrader" if score else "remove that directory"
                run = f"Put the code into {found.directory}, or {other}. {run}"
            yield Hold(reason.replace(UNREADABLE_PREFIX, "there is no readable code in "), run)
        elif points and points.undecided_points and (not score or score.open_cells):
            reason = f"{counted(points.undecided_points, 'point')} undecided"
            cause = points.trouble.partition("\n")[0].rstrip(".:")
            yield Hold(
                reason,
                ". ".join(filter(None, [cause, self.remedies.regrade(name, retry_undecided=True)])),
            )
        elif score and score.open_cells:
            reason = f"{counted(score.open_cells, 'cell')} to grade in nbgrader's formgrader"
            yield Hold(reason, "Enter the points there")
        if self.scores and score:
            if score.excess_cells:
                yield Hold(
                    "a manual score exceeds the points that its cell has since the last grading",
                    "Confirm or change it in nbgrader's formgrader",
                )
            if points and not self.scores.matches(score, points.points, points.max_points):
                yield Hold("the tests' points have changed since grading", run)
            has_rules = self.arrivals.policy.rules.depends_on_student
            if has_rules and not self.is_grading and self.score(name).penalty:
                yield Hold("nbgrader and course.toml both have a late policy", run)

    def _times(self, name: str) -> Times:
        """Return a student's times. If the graded files are gone, their recorded time still counts."""
        times, points = self.arrivals.times(name, self.reported), self.points.get(name)
        was_submitted = points.hand_in != EMPTY_SUBMISSION_HASH if points else self._score(name)
        if was_submitted:
            seen = self.arrivals.evidence.seen(name)
            lost = UnknownTime("the submission is gone, and its time was not recorded")
            times.setdefault(self.lab.assignment, seen.time if seen else lost)
        return times

    def _last_batch(self, name: str) -> Path:
        seen = self.arrivals.evidence.seen(name)
        return self.arrivals.course / (seen.batch if seen else _SUBMITTED)

    def _score(self, name: str) -> Score | None:
        return self.scores.students.get(name) if self.scores else None

    def _earned(self, name: str) -> float:
        """Return nbgrader's score, with its own late penalty unless `Policy.apply` deducts one."""
        score = self.score(name)
        if self.arrivals.policy.rules.depends_on_student or self.penalty_after_cap(name):
            return round(score.tests + score.manual + score.extra_credit, 6)
        return round(score.final, 6)

    def _unreadable(self, name: str) -> str:
        found, points = self.arrivals.located.get(name), self.points.get(name)
        if points and points.trouble.startswith(UNREADABLE_PREFIX):
            return points.trouble.partition("\n")[0]
        if found and not (points and (points.points or points.undecided_points)):
            is_empty = self._digest(found) == EMPTY_SUBMISSION_HASH
            return describe_unreadable(found.student.folder, self.lab) if is_empty else ""
        return ""

    def _digest(self, found: Located) -> str:
        return found.digest or hash_files(
            collect_with_dependencies(found.directory, self.lab).files
        )

    def _was_emptied(self, name: str) -> bool:
        """Return whether grading again would find nothing. A deleted batch keeps its grades."""
        student = self._last_batch(name) / name
        directory = student if student.parent.name == _SUBMITTED else student / self.lab.assignment
        return not self.arrivals.layout and os.path.isdir(directory)

    def _is_forgotten(self, found: Located) -> bool:
        """Return whether nbgrader has a score for some code, but no longer its output."""
        output = self.directory.parent.parent / found.student.name / self.lab.assignment
        return (
            bool(self.scores)
            and not output.is_dir()
            and self._digest(found) != EMPTY_SUBMISSION_HASH
        )

    @cached_property
    def _is_uncollected(self) -> bool:
        is_empty = all(
            each and each.hand_in == EMPTY_SUBMISSION_HASH for each in self.points.values()
        )
        return is_empty and len(self.points) > 1 and not self.arrivals.located

    @cached_property
    def _class_points(self) -> dict[str, Points | None]:
        directory = self.arrivals.results / self.lab.assignment
        return read_points(directory, self.lab, self.arrivals.settings, migrate=False)

    @cached_property
    def _run_settings(self) -> RunSettings:
        return run_settings(self.lab, self.arrivals.settings.grading_config(self.lab))

    @cached_property
    def _moved_or_removed(self) -> set[str]:
        hardening = {test.name for test in all_tests(self.lab) if test.is_hardening}
        return {*hardening, *RENAMED_TESTS.get(self.lab.name, {})}

    @cached_property
    def _has_questions(self) -> bool:
        """Whether an import by an earlier release, which kept no log, has left questions open."""
        file = self.arrivals.results / self.lab.assignment / report.FILE_NAME
        has_log = any(log.downloads for log in self.arrivals.evidence.logs.values())
        return not has_log and bool(report.files_without_owner(file))


def _origin(points: Points, score: Score | None, default_cap: float) -> Origin:
    manual = score.manual + score.extra_credit if score else None
    tests = round(score.tests + score.overrides, 6) if score else None
    return Origin(
        points.hand_in,
        points.suite,
        points.secret,
        points.settings,
        points.weights,
        manual,
        tests,
        default_cap,
    )
