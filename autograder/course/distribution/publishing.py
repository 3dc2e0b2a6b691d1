"""The check that a directory, which its instructor is about to publish as it is, contains no solution.

The course's code and notebooks must have no work in them, and any other file must be named; see
`added_files.py`. Hidden files, such as the settings for GitHub, are harmless outside the labs.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator
from pathlib import Path

from autograder.base.atomic_files import is_unfinished
from autograder.base.catalog import BUILT_IN, Lab
from autograder.base.shell import display_path
from autograder.course.distribution.added_files import files_in, read_start, unnamed_files
from autograder.course.distribution.manifest import digest
from autograder.course.distribution.update import Action, Update
from autograder.course.errors import CourseError
from autograder.course.lab_files import defines_solution, has_work
from autograder.course.stubs.guidance import with_mode
from autograder.grading.notebook import cells

_TOP = Path()


def require_clean_handout(update: Update) -> None:
    """Raise `CourseError` if a handout would still have work or a spare file after its update."""
    places = {Path("labs", lab.name): lab for lab in BUILT_IN.values()}
    included = [lab for place, lab in places.items() if place / "README.md" in update.contents]
    added = list(_added_files(update))
    found = [path for item in places.items() for path in _private_in_lab(update, added, *item)]
    others = [path for path in added if places.keys().isdisjoint(path.parents)]
    unnamed = _unnamed(update, others, _TOP, "labs")
    found += [
        path
        for path in others
        if (path in unnamed and not path.parts[0].startswith("."))
        or _has_solution(update.directory / path, included)
    ]
    _reject(update, found, "\nIf this is your own copy, which you will not publish, add --mine.")


def require_clean_release(update: Update, lab: Lab) -> None:
    """Raise `CourseError` if a directory with one lab would still have work or a spare file."""
    _reject(update, list(_private_in_lab(update, list(_added_files(update)), _TOP, lab)))


def _reject(update: Update, paths: list[Path], advice: str = "") -> None:
    if paths:
        listed = "".join(f"\n  {path.as_posix()}" for path in sorted(paths))
        raise CourseError(
            f"These files in {display_path(update.directory)} may contain a solution, and students "
            f"would receive them:{listed}\nMove them elsewhere, and run this command again. To keep "
            f"a file that you added for students, name it in the README.md beside it.{advice}"
        )


def _private_in_lab(update: Update, added: list[Path], place: Path, lab: Lab) -> Iterator[Path]:
    """Yield the files in a lab's directory that have work, or that were added and may be a solution."""
    for path in _edited_files(update, place):
        name = f"{lab.name}/{path.relative_to(place).as_posix()}"
        if has_work(lab, name, read_start(update.directory / path)):
            yield path
    added = [path for path in added if path.is_relative_to(place)]
    unnamed = _unnamed(update, added, place, lab.name)
    yield from (p for p in added if p in unnamed or _has_solution(update.directory / p, [lab]))


def _edited_files(update: Update, place: Path) -> list[Path]:
    kept = (change.path for change in update.changes if change.action is Action.KEEP)
    return [path for path in kept if path.is_relative_to(place)]


def _added_files(update: Update) -> Iterator[Path]:
    """Yield the files that are neither the course's, nor an unedited copy of one such as NAME.new."""
    ours = {*update.contents, *(change.path for change in update.changes), update.manifest_file}
    delivered = {each for digests in update.manifest.files.values() for each in digests}
    for path in map(Path, files_in(update.directory)):
        if path not in ours and not is_unfinished(path.name):
            [data] = with_mode({path: read_start(update.directory / path)}, "guided").values()
            if digest(data) not in delivered:
                yield path


def _unnamed(update: Update, added: list[Path], place: Path, name: str) -> set[Path]:
    """Return the added files that the instructor has not named in an edited file under `place`."""
    edited = {path.relative_to(place).as_posix(): path for path in _edited_files(update, place)}
    paths = edited | {path.relative_to(place).as_posix(): path for path in added}
    files = {each: read_start(update.directory / path) for each, path in paths.items()}
    originals = {each: update.contents.get(path, b"") for each, path in edited.items()}
    return {paths[each] for each in unnamed_files(name, files, edited, originals)}


def _has_solution(file: Path, labs: Collection[Lab]) -> bool:
    data = read_start(file)
    try:
        texts = [cell.source for cell in cells.parse(data).cells]
    except cells.InvalidNotebook:
        texts = [data.decode(errors="replace")]
    return any(defines_solution(text, lab) for text in texts for lab in labs)
