"""Detection of submissions that are Git clones, or directories or files named after a student.

These follow no learning platform's naming scheme; `platform_naming.py` handles those that do.
"""

from __future__ import annotations

import re
from collections import Counter, defaultdict
from collections.abc import Collection, Iterable, Mapping, Sequence
from pathlib import PurePosixPath

from autograder.base.catalog import LABS
from autograder.course.lms.download import Entry
from autograder.course.lms.platform_naming import Submission
from autograder.course.lms.roster import Person
from autograder.course.lms.roster_matching import EQUAL, UNKNOWN, Match, Roster, ask, words_of
from autograder.course.spreadsheets.column_labels import normalize_id
from autograder.course.submission_files.directory import PathParts

CLONES, DIRECTORIES, FILES = "Git clones", "directories", "single files"
_CLONE_PARENT = "-submissions"  # the name suffix of a directory of clones, which may lack `.git`
_WORD = re.compile(r"[^\s,._()\[\]<>@+-]+")
_MAX_WORDS = 40  # the number of words of a path component to search for a login
_LOGIN_WORDS = 8
# with this many names, a login that recurs is treated as part of the assignment's title
_MIN_SIBLINGS = 6
_MIN_DIGITS = 4  # a shorter number inside a name is not read as a student number
_COURSE_WORDS = {
    word
    for lab in LABS.values()
    for name in (lab.name, *(PurePosixPath(file).stem for file in lab.files))
    for word in words_of(name)
} | {"lab", "labs", "py", "ipynb", "zip", "tar", "gz", "tgz", "submission", "solution"}

_Span = tuple[int, int]


def clones(
    entries: Sequence[Entry], repositories: Collection[PathParts], roster: Roster
) -> list[Submission]:
    """Return one submission for each Git repository, with its owner inferred from its name."""

    def is_clone(path: PathParts) -> bool:
        return path in repositories or (len(path) > 1 and path[-2].endswith(_CLONE_PARENT))

    groups = _group(entries, {p for e in entries for p in _parents(e) if is_clone(p)})
    kinds = ("github",) if "github" in roster.kinds else ()
    matches = _Names(roster, kinds).match_all(groups)
    found = []
    for path, members in groups.items():
        unknown = ask(f"{path[-1]} {UNKNOWN}") if roster.people else Match([path[-1]])
        found.append(directory(path, members, path[-1], matches.get(path, unknown)))
    return found


def named_directories(
    entries: Sequence[Entry], roster: Roster, uploads: Sequence[Submission]
) -> list[Submission]:
    """Return one submission for each outermost directory that is named after a student.

    A directory that holds several other students' work is not a submission, whatever its name.
    `uploads` are the submissions that a platform's naming scheme finds in the same entries.
    """
    paths = {path for entry in entries for path in _parents(entry)}
    matches = _Names(roster).match_all(paths)
    inside: dict[PathParts, set[str]] = defaultdict(set)
    senders: dict[PathParts, set[str]] = defaultdict(set)
    agreed: set[PathParts] = set()  # the platform's name is preferred, because it may flag lateness
    for path, match in matches.items():
        for depth in range(1, len(path)):
            inside[path[:depth]].update(match.owners)
    for upload in uploads:
        for path in matches.keys() & {
            upload.location[: n + 1] for n in range(len(upload.location))
        }:
            senders[path].add(upload.sender)
            owners = {key for who in upload.owners for key in roster.match(who).owners}
            inside[path] |= owners
            if owners and owners == {*matches[path].owners}:
                agreed.add(path)
    others = {path: sorted(inside[path] - {*match.owners}) for path, match in matches.items()}
    chosen = {
        path
        for path, match in matches.items()
        if len(others[path]) <= bool(match.owners) and len(senders[path]) < 2 and path not in agreed
    }
    found = []
    for path, members in _group(entries, chosen).items():
        match = matches[path]
        if others[path]:
            candidates = [*match.owners, *others[path]]
            match = Match(question="its paths name two students", candidates=candidates)
        found.append(directory(path, members, "/".join((*path, "")), match))
    return found


def single_files(entries: Sequence[Entry], roster: Roster) -> list[Submission]:
    """Treat each file as a separate submission, with an owner if it is named after a student."""
    stems = {entry: (*entry.parts[:-1], entry.parts[-1].rsplit(".", 1)[0]) for entry in entries}
    named = [stem for stem in stems.values() if not words_of(stem[-1]) <= _COURSE_WORDS]
    matches = _Names(roster).match_all(named)
    return [
        Submission(e.path, e.parts[:-1], FILES, files=[(e.parts, e)], match=matches.get(stem))
        for e, stem in stems.items()
    ]


def directory(
    path: PathParts, entries: Iterable[Entry], place: str, match: Match | None
) -> Submission:
    """Build a submission from the files in the directory `path`. `place` is its name in `whose.csv`."""
    files = [(entry.parts[len(path) :], entry) for entry in entries]
    return Submission(place, path[:-1], "/".join(path), files=files, match=match)


def _parents(entry: Entry) -> list[PathParts]:
    return [entry.parts[:depth] for depth in range(1, len(entry.parts))]


def _group(entries: Sequence[Entry], paths: Collection[PathParts]) -> dict[PathParts, list[Entry]]:
    """Group entries by the outermost of these directories that contains them."""
    groups = defaultdict(list)
    for entry in entries:
        if top := next((path for path in _parents(entry) if path in paths), None):
            groups[top].append(entry)
    return groups


class _Names:
    """A matcher that finds the student in a name such as `alee`, `lab2-alee` or `Lee, Anna (alee)`."""

    def __init__(self, roster: Roster, kinds: Sequence[str] = ()) -> None:
        self._roster = roster
        self._kinds = kinds

    def match_all(self, paths: Iterable[PathParts]) -> dict[PathParts, Match]:
        """Find the student in the last component of each path, omitting paths that mention none."""
        siblings: dict[PathParts, dict[str, dict[_Span, set[Person]]]] = defaultdict(dict)
        found = {}
        for path in paths if self._roster.people else ():
            if spans := self._logins_in(path[-1]):
                siblings[path[:-1]][path[-1]] = spans
            if match := self._match_whole(path[-1]):
                found[path] = match
        for parent, names in siblings.items():
            counts = Counter(word for name in names for word in words_of(name))
            shared = {word for word, count in counts.items() if count > max(1, len(names) / 2)}
            if len(names) < _MIN_SIBLINGS:  # `alee-bkim` and `alee-cy` may be two teams with alee
                shared = {word for word in shared if not self._with_login(word)}
            for name, spans in names.items():
                found.setdefault((*parent, name), _match_part(name, spans, shared | _COURSE_WORDS))
        return found

    def _with_login(self, text: str) -> set[Person]:
        if self._kinds:
            return self._roster.with_id(text, *self._kinds)
        return self._roster.with_login(text)

    def _match_whole(self, name: str) -> Match | None:
        by_login, by_name = self._with_login(name), self._roster.named(name)
        if len(people := by_login or by_name) > 1:
            return ask("the name fits several students" if by_login else EQUAL, people)
        return Match([person.key for person in people], by_name=not by_login) if people else None

    def _logins_in(self, name: str) -> dict[_Span, set[Person]]:
        """Find the students' logins in a file or directory name, except those inside a longer login."""
        words = list(_WORD.finditer(name))[:_MAX_WORDS]
        spans = {}
        for n, first in enumerate(words):
            for last in words[n : n + _LOGIN_WORDS]:
                text = name[first.start() : last.end()]
                is_noise = normalize_id(text) in _COURSE_WORDS or (
                    text.isdecimal() and len(text) < _MIN_DIGITS
                )
                if not is_noise and (people := self._with_login(text)):
                    spans[first.start(), last.end()] = people
        return {
            (start, end): people
            for (start, end), people in spans.items()
            if not any(a <= start and end <= b and b - a > end - start for a, b in spans)
        }


def _match_part(name: str, spans: Mapping[_Span, set[Person]], template: set[str]) -> Match:
    """Decide who owns a file or directory whose name contains a login, such as `lab2-alee`.

    `spans` locates the logins. `template` has the words that describe the assignment.
    """
    everyone = {person for people in spans.values() for person in people}
    plausible = {
        person
        for span, people in spans.items()
        for person in people
        if _is_plausible(name, span, person, template)
    }
    if len(plausible) == 1:
        return Match([plausible.pop().key])
    if len(everyone) > 1:
        return ask("the name fits several students", everyone)
    return ask("only part of the name is a login", everyone)


def _is_plausible(name: str, span: _Span, person: Person, template: set[str]) -> bool:
    """Return whether the rest of a name supports reading `span` as this student's login.

    For example, `lab2-b-kim` probably does not belong to `kim`, nor `Li_Ming_mli` to Na Li's `li`.
    """
    before, after = name[: span[0]], name[span[1] :]
    if after.startswith("@") or before.endswith("@"):  # part of another email address
        return "email" not in person.ids and not before.endswith(("@", ".", "-"))
    if before.endswith("(") and after.startswith(")"):
        return True
    own = words_of(" ".join([person.name, *person.ids.values()]))
    words = [normalize_id(word) for word in _WORD.findall(before)]
    title = max((n + 1 for n, word in enumerate(words) if word in template), default=0)
    rest = words_of(" ".join([*words[title:], after])) - template - own
    unexplained = {word for word in rest if not re.search(r"\d", word)}
    joined = re.findall(r"([^\W_]+)[.-]\Z", before) + re.findall(r"\A[.-]([^\W_]+)", after)
    if words_of(" ".join(joined)) & unexplained:
        return False
    return not unexplained or words_of(person.name) <= words_of(name)
