"""The versions of each lab file that a submission contains, and their order of preference."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from typing import NamedTuple

from autograder.course.submission_files.directory import PathParts, format_path
from autograder.grading.file_names import Affixes, is_archive
from autograder.grading.fingerprints import is_handout_version


class Rank(NamedTuple):
    """The sort key that decides which submitted version of a file is graded. The lowest wins."""

    is_packed: bool  # inside an archive
    is_renamed: bool
    place: int  # 0: in `labs/<lab>/`; 1: in `<lab>/`; 2: elsewhere
    is_respelt: bool  # differs in case, such as Lock.py
    upload: int  # negated, so that the latest sorts first
    copy: int  # also negated
    depth: int
    path: PathParts
    owner: str = ""  # see `Affixes`


_RANK_REASONS = (  # one for each field of `Rank`, up to `path`
    "it is not in an archive",
    "it has the right name",
    "it is in the lab's directory",
    "it has the right name",
    "it was uploaded last",
    "it has the highest number",
    "it is the least deeply nested",
    "its name sorts first",
)


def rank_path(path: PathParts, name: str, marks: Affixes, place: int = 2) -> Rank:
    """Return the sort key that ranks `path` among the submitted versions of the lab file `name`."""
    is_packed = any(map(is_archive, path[:-1]))
    is_renamed, is_respelt = path[-1].lower() != name.lower(), path[-1] != name
    numbers = -marks.upload, -marks.copy
    return Rank(is_packed, is_renamed, place, is_respelt, *numbers, len(path), path, marks.owner)


def is_usual_path(path: PathParts, lab: str, name: str) -> bool:
    """Return whether a lab's file is at the top, or in the handout's layout, which may be zipped."""
    unpacked = path[1:] if is_archive(path[0]) else path
    return path == (name,) or unpacked in ((lab, name), ("labs", lab, name))


@dataclass(frozen=True)
class Candidate:
    """One version of a lab file that was found in a submission, and may be the one to grade.

    Each of `notes` is a warning that continues a sentence that starts with the file's name.
    """

    text: bytes
    rank: Rank
    notes: tuple[str, ...] = ()
    is_loaded: bool = False  # a cell that only shows an earlier version of its file

    @property
    def place(self) -> str:
        """The candidate's path, formatted for a warning."""
        return format_path(self.rank.path)


@dataclass
class Candidates:
    """All candidates in a submission. Each dict maps a lab file to its candidates, best first.

    Attributes:
        files: The candidates from Python files.
        cells: The candidates from notebook cells.
        unlabeled: The cells that define a file's main class or function, but do not name that file.
        scripts: The Python files that are exported notebooks.
        warnings: Messages for the student.
        answers: The written answers in the notebooks, by cell ID.
        unreadable: The notebooks and lab files that could not be read.
    """

    files: dict[str, list[Candidate]] = field(default_factory=dict)
    cells: dict[str, list[Candidate]] = field(default_factory=dict)
    unlabeled: dict[str, list[Candidate]] = field(default_factory=dict)
    scripts: set[PathParts] = field(default_factory=set)
    warnings: list[str] = field(default_factory=list)
    answers: dict[str, str] = field(default_factory=dict)
    unreadable: list[PathParts] = field(default_factory=list)


def is_edited(source: Candidate | None, stub: bytes) -> bool:
    """Return whether a submitted version of a file contains the student's own work.

    It does not if it is empty, equals `stub`, or is an unedited file from any version of the handout.
    """
    if source is None or source.text.rstrip() in (b"", stub.rstrip()):
        return False
    return not is_handout_version(source.text.decode("utf-8", "replace"))


def best_candidate(
    sources: Mapping[str, list[Candidate]], file: str, stub: bytes
) -> Candidate | None:
    """Return the first version of a file that the student edited, or else the first one, or None."""
    ranked = sources.get(file, [])
    return next(
        (source for source in ranked if is_edited(source, stub)), ranked[0] if ranked else None
    )


def explain_choice(taken: Candidate, others: Iterable[Candidate], stub: bytes) -> str:
    """Explain to the student why the version `taken` was graded instead of the `others`."""
    rival = next((other for other in others if is_edited(other, stub)), None)
    if rival is None:
        return "only this one was edited"
    differ = [one != other for one, other in zip(taken.rank, rival.rank, strict=True)]
    return _RANK_REASONS[differ.index(True)] if any(differ) else "it is the last edited cell"
