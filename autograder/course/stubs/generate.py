"""Generation of the files in `labs/` from `solutions/` and `book/`, and a check that they are current."""

from __future__ import annotations

import itertools
import json
import re
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from importlib.util import find_spec
from pathlib import Path

from autograder.base.atomic_files import replace_file
from autograder.base.catalog import BUILT_IN, Lab
from autograder.base.project import install_command
from autograder.course.lab_files import (
    SAVED_WORK_DIR,
    files_from_solution,
    has_work,
)
from autograder.course.stubs.guidance import read_edition
from autograder.course.stubs.markers import MarkerError, StubsError
from autograder.course.stubs.source import stub_source
from autograder.grading.fingerprints import FINGERPRINTS_FILE, add_fingerprints, fingerprint

_DESIGN_NOTES = "DESIGN.md"  # the book includes it
_REPLACED_DIR = Path("_build", "replaced")  # beside labs/
_ROW_WITHOUT_POINTS = re.compile(r"^(\| `(test_\w+)\.py`: .* \|) \|$", re.MULTILINE)


@dataclass(frozen=True)
class Change:
    """A file in `labs/` whose contents (`found`) differ from the generated ones (`derived`).

    None means that the file does not exist.

    Attributes:
        has_work: Whether the file is edited code, or a notebook that was used.
        copy: The place where `build` saved that work.
    """

    path: Path
    found: bytes | None = field(repr=False)
    derived: bytes | None = field(repr=False)
    has_work: bool = False
    copy: Path | None = None

    def __str__(self) -> str:
        if self.found is None:
            return f"{self.path} is missing."
        if self.derived is None:
            return f"{self.path} is stale: it is no longer part of its lab."
        return f"{self.path} differs from the generated version."

    @property
    def done(self) -> str:
        """The message to print after `apply`."""
        saved = f" Your version is now {self.copy}." if self.copy else ""
        return f"{self.path} was {'removed' if self.derived is None else 'written'}.{saved}"

    def apply(self) -> None:
        if self.derived is None:
            self.path.unlink()
        else:
            replace_file(self.path, self.derived)


def build(solutions: Path, labs: Path) -> list[Change]:
    """Regenerate the files that the catalog declares in `labs` from `solutions`, and return the changes.

    A lab with a chapter in `book/`, next to `solutions`, also gets a notebook, hints and steps. The new
    fingerprints are added to `labs/fingerprints.json`. A file that somebody added is left alone, and a
    file with work is first copied to `saved-work/`, next to `labs`.

    Raises:
        StubsError: If a source is invalid. Nothing has been changed in that case.
    """
    changes = _save_old_versions(_changes(solutions, labs), labs)
    for change in changes:
        change.apply()
    return changes


def check(solutions: Path, labs: Path, notebooks: bool = True) -> list[str]:
    """Return a message for each change that `build` would make.

    Without `notebooks`, the notebooks, hints and steps are not checked.

    Raises:
        StubsError: If a source is invalid.
    """
    return list(map(str, _changes(solutions, labs, notebooks)))


def generated_files(solutions: Path, labs: Path, notebooks: bool = True) -> dict[Path, bytes]:
    """Return the contents that `build` gives the labs' files, by path. Raises `StubsError`."""
    names = (name for lab in _labs(solutions) for name in files_from_solution(lab))
    files = {labs / n: _stub(solutions / n) for n in names if (solutions / n).is_file()}
    return files | (_notebooks(solutions.parent / "book", labs, files) if notebooks else {})


def undeclared_files(solutions: Path) -> list[Path]:
    """Return the files in the subdirectories of `solutions` that `build` leaves out."""
    declared = {solutions / name for lab in BUILT_IN.values() for name in files_from_solution(lab)}
    return sorted(
        path
        for path in solutions.glob("*/**/*")
        if path.is_file()
        and path not in declared
        and path.name != _DESIGN_NOTES
        and not any(
            part.startswith((".", "__pycache__")) for part in path.relative_to(solutions).parts
        )
    )


def missing_for_notebooks(book: Path) -> str:
    """Return a message if generating the notebooks from `book` needs another package, or else ""."""
    if not book.is_dir() or find_spec("yaml"):
        return ""
    return f"Comparing the notebooks with the book needs PyYAML: {install_command('pyyaml')}"


def _changes(solutions: Path, labs: Path, notebooks: bool = True) -> list[Change]:
    """Return the changes, with the fingerprints first so that an interruption leaves no stub unknown."""
    derived = generated_files(solutions, labs, notebooks)
    table = labs / FINGERPRINTS_FILE
    derived = {table: _updated_fingerprints(table, derived), **dict(sorted(derived.items()))}
    known: dict[str, list[str]] = json.loads(derived[table])
    directories = tuple(f"{lab.name}/" for lab in _labs(solutions))
    former = [labs / n for n in known if n.startswith(directories) and labs / n not in derived]
    changes = []
    for file in (*derived, *former):
        found = file.read_bytes() if file.is_file() else None
        if found != derived.get(file):
            is_work = found is not None and _is_work(file.relative_to(labs), found, known)
            changes.append(Change(file, found, derived.get(file), is_work))
    return [change for change in changes if change.derived is not None or not change.has_work]


def _is_work(path: Path, data: bytes, known: Mapping[str, list[str]]) -> bool:
    name, lab = path.as_posix(), BUILT_IN.get(path.parts[0])
    if path.suffix == ".py":  # `labs` need not be the running course's, so use its own fingerprints
        return fingerprint(data.decode(errors="replace")) not in known[name]
    return lab is not None and has_work(lab, name, data)


def _save_old_versions(changes: list[Change], labs: Path) -> list[Change]:
    """Copy the files that may have been edited, and return the changes with the places of the work.

    Prose has no fingerprints, so an edited handout looks like one from an older source. It is copied
    too, but without a message, which an author would get after every edit of that source.
    """
    project = labs.absolute().parent
    saved, replaced = (_next_directory(project / name) for name in (SAVED_WORK_DIR, _REPLACED_DIR))
    result = []
    for change in changes:
        path = change.path.relative_to(labs)
        copy = (saved if change.has_work else replaced) / path
        if change.found is not None and (change.has_work or path.suffix in (".md", ".ipynb")):
            replace_file(copy, change.found, mode_of=change.path)
        result.append(replace(change, copy=copy) if change.has_work else change)
    return result


def _next_directory(parent: Path) -> Path:
    return next(path for n in itertools.count(1) if not (path := parent / str(n)).exists())


def _updated_fingerprints(table: Path, derived: Mapping[Path, bytes]) -> bytes:
    texts = {
        file.relative_to(table.parent).as_posix(): content.decode()
        for file, content in derived.items()
        if file.suffix == ".py"
    }
    try:
        return add_fingerprints(table.read_bytes() if table.is_file() else b"{}", texts)
    except ValueError as error:
        raise StubsError(f"{table} is not valid JSON: {error}.") from None


def _notebooks(book: Path, labs: Path, derived: Mapping[Path, bytes]) -> dict[Path, bytes]:
    """Build the notebooks, hints and steps of the labs that have a chapter in `book`."""
    if not book.is_dir():
        return {}
    if message := missing_for_notebooks(book):
        raise StubsError(message)
    from autograder.course.stubs.notebook import build_notebooks  # slow to import

    stubs = {file.relative_to(labs).as_posix(): content for file, content in derived.items()}
    files = {labs / name: content for name, content in build_notebooks(book, stubs).items()}
    return read_edition(book.parent).apply(files)


def _stub(file: Path) -> bytes:
    content = file.read_bytes()
    try:
        if file.name == "README.md":
            return _fill_in_points(content.decode(), file.parent.name).encode()
        return (
            stub_source(content.decode(), str(file)).encode() if file.suffix == ".py" else content
        )
    except UnicodeDecodeError:
        raise MarkerError(str(file), 1, "this file is not UTF-8.") from None


def _labs(solutions: Path) -> list[Lab]:
    """Return the labs that have a directory. If none has, the path is wrong, so raise `StubsError`."""
    labs = [lab for lab in BUILT_IN.values() if (solutions / lab.name).is_dir()]
    if not labs:
        raise StubsError(f"{solutions} contains no labs.")
    return labs


def _fill_in_points(text: str, lab: str) -> str:
    """Fill in the empty points column of each row in a handout's table of test modules."""
    if lab not in BUILT_IN or not _ROW_WITHOUT_POINTS.search(text):
        return text
    from autograder.grading.tests import tests_of  # slow to import

    def filled(row: re.Match[str]) -> str:
        points = sum(test.points for test in tests_of(BUILT_IN[lab], row[2]))
        return f"{row[1]} {points} |"

    return _ROW_WITHOUT_POINTS.sub(filled, text)
