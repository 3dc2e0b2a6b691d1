"""Deciding which student owns each submission, from the roster and the answers in `whose.csv`."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Collection, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import NamedTuple

from autograder.base.catalog import LABS
from autograder.course.lms.directory_submissions import CLONES, FILES
from autograder.course.lms.download import Entry
from autograder.course.lms.merging import contents_digest
from autograder.course.lms.platform_naming import Submission
from autograder.course.lms.report import Report
from autograder.course.lms.roster import folder_name
from autograder.course.lms.roster_matching import EQUAL, UNKNOWN, Match, Roster
from autograder.course.lms.whose_csv import CHANGED, NOBODY, Answers, Question
from autograder.course.spreadsheets.column_labels import normalize_id

_SEPARATOR = re.compile(r"\s*[,;]\s*")  # between the members of a team


@dataclass
class Assignment:
    """The result of deciding which student owns each submission in a download.

    Attributes:
        attempts: Each student's submissions, oldest first, by the name of the student's directory.
        ignored: Submissions that the instructor assigned to no student.
        unconfirmed: Answers that were used although they may be from another lab, by place.
    """

    attempts: dict[str, list[Submission]] = field(default_factory=dict)
    questions: list[Question] = field(default_factory=list)
    ignored: list[Submission] = field(default_factory=list)
    unconfirmed: dict[str, str] = field(default_factory=dict)


class _Claim(NamedTuple):
    key: str
    submission: Submission
    by_name: bool = False
    by_answer: bool = False


class Assigner:
    """A resolver that decides which students own the submissions for one lab.

    It uses the roster and the instructor's answers in `whose.csv`. `into` and `report` hold the
    results of earlier imports.
    """

    def __init__(
        self, roster: Roster, answers: Answers, report: Report, into: Path, lab: str
    ) -> None:
        self._roster = roster
        self._answers = answers
        self._report = report
        self._reported = report.earlier_files()
        self._into = into
        self._lab = lab
        self._result = Assignment()
        self._accounts: set[str] = set()
        self._entries: dict[str, list[Entry]] = defaultdict(list)

    def assign(self, submissions: Sequence[Submission]) -> Assignment:
        """Decide who owns each submission."""
        _remove_group_prefix(submissions, self._roster)
        self._accounts = {submission.account for submission in submissions}
        for submission in submissions:
            self._entries[submission.place] += submission.entries
        claims: dict[str, dict[Submission, _Claim]] = defaultdict(dict)
        for submission in submissions:
            for claim in self._claims(submission):
                claims[normalize_id(folder_name(claim.key))][submission] = claim
        for own in claims.values():
            if accepted := self._settle(list(own.values())):
                self._result.attempts[folder_name(accepted[0].key)] = _as_attempts(accepted)
        return self._result

    def _claims(self, submission: Submission) -> list[_Claim]:
        matches = [submission.match] if submission.match else self._matches(submission)
        claims = [_Claim(key, submission, m.by_name) for m in matches for key in m.owners]
        doubts = [match for match in matches if match.question]
        answer = self._answer(submission, doubts, {claim.key for claim in claims})
        discards_work = answer == NOBODY and claims and not doubts
        if answer and (discards_work or _is_anonymous(submission)):
            self._answers.bind(submission.place, contents_digest(self._entries[submission.place]))
        if old := self._answers.expired(submission.place):
            owners = {claim.key for claim in claims}
            for name in {*self._names(old)} - {NOBODY}:
                owners.update([person.key for person in self._roster.look_up(name)] or [name])
            self._result.unconfirmed.pop(submission.place, None)
            self._ask(submission, f"{CHANGED} {old}", sorted(owners))
            return []
        if not answer:
            hints = self._answers.for_other_labs(submission.place)
            for doubt in doubts:
                self._ask(submission, "; ".join([doubt.question, *hints]), doubt.candidates)
            return claims
        # An answer completes a team that is partly known. Otherwise it replaces the match.
        claims = claims if doubts else []
        if answer != NOBODY:
            claims += [
                _Claim(k, submission, by_answer=True) for k in self._keys(answer, submission)
            ]
        elif not claims:
            self._result.ignored.append(submission)
        return claims

    def _matches(self, submission: Submission) -> list[Match]:
        """Look up each of a submission's submitters in the roster.

        A match by name alone becomes a question for the instructor if an earlier import gave that
        student files from another account, which may belong to someone with the same name.
        """
        matches = []
        for match in map(self._roster.match, submission.owners or [{}]):
            for key in match.owners if match.by_name else ():
                if others := self._report.accounts(folder_name(key)) - self._accounts:
                    why = f"{key} already has files from another account ({min(others)})"
                    match = Match(question=why, candidates=[key])
            matches.append(match)
        return matches

    def _answer(self, submission: Submission, doubts: Sequence[Match], known: set[str]) -> str:
        """Return the owner that the instructor entered in `whose.csv`, or "" if none applies.

        A row that names no lab may be left over from another lab, so it is not always used.
        """
        place = submission.place
        if answer := self._answers.for_this_lab(place):
            return answer
        if not (answer := self._answers.without_lab(place)):
            return ""
        names = self._names(answer)
        if not doubts and known == set(names):
            return ""
        is_namesake = bool(submission.owners) and [d.question for d in doubts] == [EQUAL]
        if submission.moment or (is_namesake and len(names) == 1):
            return answer  # the place identifies a single upload or a single person
        labs = set.intersection(*map(self._labs_from_earlier_release, names))
        if self._lab in labs or self._report.was_asked(submission):
            self._answers.confirm(place)
        elif labs and doubts:
            return ""
        else:
            self._result.unconfirmed[place] = answer
        return answer

    def _labs_from_earlier_release(self, name: str) -> set[str]:
        """Return the labs that an older autograder version may have imported for a student.

        These are the labs for which the student has a directory, except the current lab if its
        `import.csv` lists the student.
        """
        keys = [person.key for person in self._roster.look_up(name)] or [name]
        student = folder_name(keys[0])
        labs = {lab for lab in LABS if (self._into / student / lab).is_dir()}
        return labs - {self._lab} if student in self._reported else labs

    def _names(self, answer: str) -> list[str]:
        """Split an answer in `whose.csv` into students' names. A single name may contain a comma."""
        parts = [name for name in _SEPARATOR.split(answer) if name] or [answer]
        is_list = all(map(self._roster.look_up, parts))
        return [answer] if self._roster.look_up(answer) and not is_list else parts

    def _keys(self, answer: str, submission: Submission) -> list[str]:
        if not self._roster.people:
            return self._names(answer)
        keys = []
        for name in self._names(answer):
            found = sorted(person.key for person in self._roster.look_up(name))
            if len(found) == 1:
                keys += found
            else:
                problem = "fits several students" if found else UNKNOWN
                self._ask(submission, f"the answer {name} {problem}", found)
        return keys

    def _ask(self, submission: Submission, why: str, candidates: Collection[str]) -> None:
        is_bound = _is_anonymous(submission) or self._answers.expired(submission.place)
        digest = contents_digest(self._entries[submission.place]) if is_bound else ""
        self._result.questions.append(Question(submission, why, candidates, digest))

    def _settle(self, claims: list[_Claim]) -> list[_Claim]:
        """Decide which of the submissions that match one student to accept as their attempts.

        They are accepted if their order is known. The rest become questions for the instructor.
        """
        added = [c for c in claims if c.by_answer and c.submission.platform == FILES]
        rivals = [claim for claim in claims if claim not in added]
        accepted = rivals
        if not _is_one_sender(accepted):
            accepted = [claim for claim in rivals if not claim.by_name]
        is_one_sender = _is_one_sender(accepted)
        keys = _order([claim.submission for claim in accepted])
        is_files = all(claim.submission.platform == FILES for claim in accepted)
        if not is_one_sender or (len(set(keys)) < len(keys) and not is_files):
            accepted = []
        for claim in rivals:
            if claim not in accepted:
                other = next(c for c in rivals if c is not claim).submission.place
                why = f"{other} also matches {claim.key}"
                if is_one_sender and not accepted and _is_one_sender(rivals):
                    why += ", and their order is unknown"
                self._ask(claim.submission, why, [claim.key])
        return accepted + added


def _is_anonymous(submission: Submission) -> bool:
    """Return whether a path identifies no account, so that anyone's work may have it next time."""
    is_named = submission.match and submission.match.owners
    return not (submission.owners or is_named or submission.platform == CLONES)


def _is_one_sender(claims: Sequence[_Claim]) -> bool:
    """Return whether the submissions can be treated as attempts by the same student or team.

    They can if one account sent them all, or if all are dated and the instructor assigned them.
    """
    senders = {(claim.submission.platform, claim.submission.sender) for claim in claims}
    return len(senders) < 2 or all(c.by_answer and c.submission.moment for c in claims)


def _order(submissions: Sequence[Submission]) -> list[tuple[float, int]]:
    """Return a key for each submission that sorts it chronologically.

    The key is the time if all submissions have one, or else the file ID if all have one. The
    download's position on the command line breaks ties.
    """
    times = [s.moment.timestamp() for s in submissions if s.moment]
    if len(times) < len(submissions):
        numbered = all(s.upload for s in submissions)
        times = [s.upload if numbered else 0 for s in submissions]
    return [(time, s.download) for time, s in zip(times, submissions, strict=True)]


def _as_attempts(claims: Sequence[_Claim]) -> list[Submission]:
    """Return a student's submissions as attempts, oldest first.

    The loose files of one download are combined into one attempt, which comes after the others.
    """
    uploads = [c.submission for c in claims if c.submission.platform != FILES]
    ordered = sorted(zip(_order(uploads), uploads, strict=True), key=lambda pair: pair[0])
    files: dict[int, Submission] = {}
    for claim in claims:
        if (single := claim.submission).platform == FILES:
            files.setdefault(single.download, replace(single, files=[])).files += single.files
    return [*(submission for _, submission in ordered), *(files[n] for n in sorted(files))]


def _remove_group_prefix(submissions: Sequence[Submission], roster: Roster) -> None:
    """Remove the group that Moodle puts before every name if one was selected: `Lab A-Ann Lee`."""
    moodle = [submission for submission in submissions if submission.platform == "Moodle"]
    names = {who["name"] for submission in moodle for who in submission.owners} - {""}
    if not roster.people or len(names) < 2 or any(roster.named(n) or roster.team(n) for n in names):
        return
    prefixes = ({name[: dash.end()] for dash in re.finditer("-", name)} for name in names)
    prefix = max(set.intersection(*prefixes), key=len, default="")
    for submission in moodle:
        submission.owners = [
            {**who, "name": who["name"].removeprefix(prefix)} for who in submission.owners
        ]
