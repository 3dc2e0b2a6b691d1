"""Division of a download into submissions. Every entry ends up in exactly one submission or is skipped."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Callable, Iterator, Sequence
from itertools import takewhile

from autograder.course.lms import directory_submissions
from autograder.course.lms.directory_submissions import CLONES, DIRECTORIES, FILES
from autograder.course.lms.download import Download, Entry
from autograder.course.lms.platform_naming import PLATFORMS, Submission
from autograder.course.lms.roster_matching import Roster
from autograder.course.submission_files.directory import PathParts

Skipped = list[tuple[Entry, str]]  # each with the reason
FEEDBACK = "a report from `autograder feedback`, not a submission"


def group(
    downloads: Sequence[Download], roster: Roster, has_answer: Callable[[str], bool]
) -> tuple[list[Submission], Skipped]:
    """Return the submissions in the downloads, and the entries that belong to none.

    `has_answer` returns whether the instructor has named the owner of a single file. A submission
    has no files if only the platform's metadata mentions it.
    """
    submissions: list[Submission] = []
    skipped: Skipped = []
    for number, download in enumerate(downloads):
        for submission in _group_one(download, roster, has_answer, skipped):
            submission.download = number
            if submission.platform == CLONES and not download.is_zip:
                submission.clone = download.source.joinpath(*submission.location, submission.place)
            skipped += submission.extras
            submissions.append(submission)
    _make_places_unique(submissions, downloads)
    return submissions, skipped


def _group_one(
    download: Download, roster: Roster, has_answer: Callable[[str], bool], skipped: Skipped
) -> Iterator[Submission]:
    skipped += [(entry, entry.skipped) for entry in download.entries if entry.skipped]
    usable = [entry for entry in download.entries if not entry.skipped]
    skipped += [(entry, FEEDBACK) for entry in usable if entry.is_feedback]
    usable = [entry for entry in usable if not entry.is_feedback]
    answered = {entry for entry in usable if has_answer(entry.path)}
    left = [entry for entry in usable if entry not in answered]
    levels = zip(*(entry.parts[:-1] for entry in usable), strict=False)
    root = tuple(names[0] for names in takewhile(lambda names: len(set(names)) == 1, levels))
    containers = {root[:depth] for depth in range(len(root) + 1)}
    recognized = False
    while found := _outermost_layout(left, download, roster):
        recognized = True
        taken = {e for each in found for e in (*each.entries, *(e for e, _ in each.extras))}
        left = [entry for entry in left if entry not in taken]
        containers |= {s.location[:n] for s in found for n in range(len(s.location) + 1)}
        yield from found
    skipped += [(e, "the platform's index page") for e in left if _is_index(e, containers)]
    left = [entry for entry in left if not _is_index(entry, containers)]
    for submission in _group_rest(left, containers, roster):
        # An instructor's directory may contain unrelated files as well as submissions.
        has_code = any(entry.is_gradable for entry in submission.entries)
        if download.is_zip or not recognized or has_code or submission.match:
            yield submission
        else:
            skipped += [(e, "not code, and not part of a submission") for e in submission.entries]
    single = [entry for entry in usable if entry in answered]
    yield from _of_platform(FILES, directory_submissions.single_files(single, roster))


def _is_index(entry: Entry, containers: set[PathParts]) -> bool:
    return entry.parts[-1].lower() == "index.html" and entry.parts[:-1] in containers


def _outermost_layout(
    entries: Sequence[Entry], download: Download, roster: Roster
) -> list[Submission]:
    """Split files into submissions with the naming scheme that matches nearest to the top level.

    Deeper matches are ignored, because students choose the names inside their submissions.
    """
    layouts = {name: parse(entries) for name, parse in PLATFORMS.items()}
    uploads = [submission for found in layouts.values() for submission in found]
    layouts[CLONES] = directory_submissions.clones(entries, download.clones, roster)
    layouts[DIRECTORIES] = directory_submissions.named_directories(entries, roster, uploads)
    depths = {name: min(len(s.location) for s in found) for name, found in layouts.items() if found}
    if not depths:
        return []

    def rank(name: str) -> tuple[int, bool, int]:
        return depths[name], name == DIRECTORIES, -len(layouts[name])

    best = min(depths, key=rank)
    return _of_platform(best, [s for s in layouts[best] if len(s.location) == depths[best]])


def _of_platform(platform: str, submissions: list[Submission]) -> list[Submission]:
    for submission in submissions:
        submission.platform = platform
    return submissions


def _group_rest(
    entries: Sequence[Entry], containers: set[PathParts], roster: Roster
) -> list[Submission]:
    """Group unrecognized files by directory, so that the instructor gets one question for each."""
    groups: dict[PathParts, list[Entry]] = defaultdict(list)
    for entry in entries:
        parents = (entry.parts[:depth] for depth in range(1, len(entry.parts)))
        groups[next((path for path in parents if path not in containers), ())].append(entry)
    files = directory_submissions.single_files(groups.pop((), []), roster)
    unknown = [
        directory_submissions.directory(path, members, "/".join((*path, "")), None)
        for path, members in groups.items()
    ]
    return [*_of_platform(DIRECTORIES, unknown), *_of_platform(FILES, files)]


def _make_places_unique(submissions: Sequence[Submission], downloads: Sequence[Download]) -> None:
    """Give each submission its own name (`place`) in `whose.csv`, by prefixing duplicates with a path."""
    counts = Counter((s.download, s.place) for s in submissions if not s.upload)
    for submission in submissions:
        if counts[submission.download, submission.place] > 1:
            submission.place = "/".join((*submission.location, submission.place))
    first: dict[str, int] = {}
    for submission in submissions:
        is_anonymous = not submission.owners and not (submission.match and submission.match.owners)
        if (
            is_anonymous
            and first.setdefault(submission.place, submission.download) != submission.download
        ):
            submission.place = f"{downloads[submission.download].source}/{submission.place}"
