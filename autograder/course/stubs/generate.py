"""Generation of the files in `labs/` from `solutions/` and `book/`, and a check that they are current."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from importlib.util import find_spec
from pathlib import Path

from autograder.catalog import BUILT_IN
from autograder.course.stubs.guidance import read_edition
from autograder.course.stubs.markers import MarkerError, StubsError
from autograder.course.stubs.source import stub_source
from autograder.grading.fingerprints import FINGERPRINTS_FILE, add_fingerprints
from autograder.grading.handout_rules import HINTS_FILE
from autograder.project import install_command
from autograder.steps import STEPS_FILE

_DESIGN_NOTES = "DESIGN.md"  # explains a solution, so students must not get it
_NOT_GENERATED = frozenset({"node"})  # directories in labs/
_ROW_WITHOUT_POINTS = re.compile(r"^(\| `(test_\w+)\.py`: .* \|) \|$", re.MULTILINE)


@dataclass(frozen=True)
class Change:
    """A file in `labs/` whose contents (`found`) differ from the generated ones (`derived`).

    None means that the file does not exist.
    """

    path: Path
    found: bytes | None = field(repr=False)
    derived: bytes | None = field(repr=False)

    def __str__(self) -> str:
        if self.found is None:
            return f"{self.path} is missing."
        if self.derived is None:
            return f"{self.path} is stale: it has no source in the solutions."
        return f"{self.path} differs from the generated version."

    @property
    def done(self) -> str:
        """The message to print after `apply`."""
        return f"{self.path} was {'removed' if self.derived is None else 'written'}."

    def apply(self) -> None:
        if self.derived is None:
            self.path.unlink()
        else:
            self.path.parent.mkdir(parents=True, exist_ok=True)
            self.path.write_bytes(self.derived)


def build(solutions: Path, labs: Path) -> list[Change]:
    """Regenerate the lab directories in `labs` from `solutions`, and return the changes.

    A lab with a chapter in `book/`, next to `solutions`, also gets a notebook, hints and steps. Other
    files in a lab's directory are removed. If `labs/fingerprints.json` exists, the new fingerprints are
    added to it. The node library, other files directly in `labs`, and directories without a solution
    are left alone.

    Raises:
        StubsError: If a source is invalid. Nothing has been changed in that case.
    """
    changes = _changes(solutions, labs)
    for change in changes:
        change.apply()
    return changes


def check(solutions: Path, labs: Path, notebooks: bool = True) -> list[str]:
    """Return a message for each change that `build` would make and each directory without a solution.

    Without `notebooks`, the notebooks, hints and steps are not checked.

    Raises:
        StubsError: If a source is invalid.
    """
    known = _NOT_GENERATED | {lab.name for lab in _labs(solutions)}
    unknown = [lab for lab in _subdirectories(labs) if lab.name not in known]
    return [
        *map(str, _changes(solutions, labs, notebooks)),
        *(f"{lab} has no counterpart in {solutions}; remove it manually." for lab in unknown),
    ]


def missing_for_notebooks(book: Path) -> str:
    """Return a message if generating the notebooks from `book` needs another package, or else ""."""
    if not book.is_dir() or find_spec("yaml"):
        return ""
    return f"Comparing the notebooks with the book needs PyYAML: {install_command('pyyaml')}"


def _changes(solutions: Path, labs: Path, notebooks: bool = True) -> list[Change]:
    derived: dict[Path, bytes] = {}
    found: dict[Path, bytes] = {}
    for lab in _labs(solutions):
        public = [file for file in _files(lab) if file.name != _DESIGN_NOTES]
        derived |= {labs / file.relative_to(solutions): _stub(file) for file in public}
        found |= {file: file.read_bytes() for file in _files(labs / lab.name)}
    if notebooks:
        derived |= _notebooks(solutions.parent / "book", labs, derived)
    else:
        from_book = (
            f for f in found if f.name in (HINTS_FILE, STEPS_FILE, f"{f.parent.name}.ipynb")
        )
        derived |= {file: found[file] for file in from_book}
    if (table := labs / FINGERPRINTS_FILE).is_file():
        found[table] = table.read_bytes()
        derived[table] = _updated_fingerprints(table, derived)
    return [
        Change(file, found.get(file), derived.get(file))
        for file in sorted(derived.keys() | found.keys())
        if found.get(file) != derived.get(file)
    ]


def _updated_fingerprints(table: Path, derived: Mapping[Path, bytes]) -> bytes:
    texts = {
        file.relative_to(table.parent).as_posix(): content.decode()
        for file, content in derived.items()
        if file.suffix == ".py"
    }
    try:
        return add_fingerprints(table.read_bytes(), texts)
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


def _labs(solutions: Path) -> list[Path]:
    """Return the lab directories. If there are none, the path is wrong, so raise `StubsError`."""
    labs = _subdirectories(solutions)
    if not labs:
        raise StubsError(f"{solutions} contains no labs.")
    for lab in labs:
        if lab.name in _NOT_GENERATED:
            raise StubsError(f"{lab} cannot be a lab: labs/{lab.name} is not generated.")
    return labs


def _subdirectories(root: Path) -> list[Path]:
    """Return the subdirectories that contain files."""
    return sorted(path for path in root.glob("*") if path.is_dir() and any(_files(path)))


def _files(folder: Path) -> list[Path]:
    """Return all files under a directory, except caches and hidden files."""
    return sorted(
        path
        for path in folder.rglob("*")
        if path.is_file() and all(map(_is_kept, [folder.name, *path.relative_to(folder).parts]))
    )


def _is_kept(name: str) -> bool:
    return not name.startswith(".") and name != "__pycache__"


def _fill_in_points(text: str, lab: str) -> str:
    """Fill in the empty points column of each row in a handout's table of test modules."""
    if lab not in BUILT_IN or not _ROW_WITHOUT_POINTS.search(text):
        return text
    from autograder.grading.tests import tests_of  # slow to import

    def filled(row: re.Match[str]) -> str:
        points = sum(test.points for test in tests_of(BUILT_IN[lab], row[2]))
        return f"{row[1]} {points} |"

    return _ROW_WITHOUT_POINTS.sub(filled, text)
