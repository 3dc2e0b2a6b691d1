"""The source of an own lab: creation from the example, and the checks of its name and files."""

from __future__ import annotations

import keyword
import os
import re
import sys
from collections.abc import Iterator
from importlib.machinery import PathFinder
from pathlib import Path
from typing import NamedTuple

from autograder.base.catalog import BUILT_IN, LabError
from autograder.base.own_labs import HIDDEN_DIR, LAB_FILE
from autograder.base.text_files import NotText, decode_text
from autograder.course.distribution.added_files import unnamed_files
from autograder.course.distribution.new_directory import is_unused, write_new_directory
from autograder.course.files import make_private
from autograder.course.stubs import stub_source
from autograder.grading.handout_rules import HINTS_FILE

HANDOUT = "README.md"
_EXAMPLE = Path(__file__).with_name("example") / "election"
_NAME = re.compile(r"[a-z][a-z0-9_]{0,39}")
_RESERVED = {"autograder", "labs", "node", "solutions", "support", "tests", HIDDEN_DIR}
_ALWAYS_USED = re.compile(rf"{HANDOUT}|{HINTS_FILE}|requirements\.py|test_\w*\.py|{HIDDEN_DIR}/.*")
_PICTURES = (".gif", ".jpeg", ".jpg", ".png", ".svg")
_PRIVATE_REGION = re.compile(r"BEGIN (SOLUTION|HIDDEN TESTS)")


class Source(NamedTuple):
    """A source's files by relative path: as written, with stubs for solutions, and the unused ones."""

    written: dict[str, bytes]
    stubbed: dict[str, bytes]
    unused: list[str]

    def advice_on_unused(self) -> str:
        """Return a line to append to an error that an unused Python file may have caused, or ""."""
        names = ", ".join(name for name in self.unused if name.endswith(".py"))
        advice = f"\nNot used: {names}. If students need such a file, name it in {HANDOUT}."
        return advice if names else ""


def create_source(directory: Path) -> list[Path]:
    """Write the example under the directory's name, and return its files. Raises `LabError`."""
    check_name(name := Path(os.path.abspath(directory)).name)
    files = {
        Path(file): re.sub(rb'\belection(?=[./]\w|["`])', name.encode(), data)
        for file, data in read_source(_EXAMPLE).written.items()
    }
    if not is_unused(directory, files):
        raise LabError(f"{directory} is not empty. Choose another name.")
    write_new_directory(directory, files)
    make_private(directory / HIDDEN_DIR)
    return [directory / file for file in files]


def check_name(name: str) -> None:
    """Raise `LabError` unless a lab can have this name, which is also that of its Python package."""
    if not _NAME.fullmatch(name) or keyword.iskeyword(name):
        raise LabError(
            f"{name!r} cannot be a lab's name, because Python imports it. Use up to 40 lowercase "
            "letters, digits and underscores, starting with a letter, as in leader_election."
        )
    if name in BUILT_IN:
        raise LabError(f"The name {name} is taken by a built-in lab. Choose another.")
    installed = PathFinder.find_spec(
        name, [each for each in sys.path if each.endswith("-packages")]
    )
    if installed or name in _RESERVED or name in sys.stdlib_module_names:
        raise LabError(f"The name {name} is reserved, or taken by a Python module. Choose another.")


def read_source(directory: Path) -> Source:
    """Read a source and cut out its solution. Raise `LabError` or `StubsError` if it is invalid.

    A Python file or picture is used only if the handout, the hints or the tests name it, directly or
    through another file. Any other may be a spare solution.
    """
    if (directory / LAB_FILE).exists():
        raise LabError(f"{directory} is a generated copy. Name the directory with your solution.")
    if not (directory / HANDOUT).is_file():
        raise LabError(
            f"{directory / HANDOUT} is missing. A lab needs it as the students' handout."
        )
    source = Source({}, {}, [])
    for path in _files(directory):
        name = path.relative_to(directory).as_posix()
        is_code = path.suffix == ".py" and path.parent in (directory, directory / HIDDEN_DIR)
        if name in (HANDOUT, HINTS_FILE) or (is_code and path.stem != "__init__"):
            text = _read_text(path)
            source.written[name], source.stubbed[name] = text.encode(), _stub(text, path).encode()
        elif path.parent == directory and path.suffix.lower() in _PICTURES:
            source.written[name] = source.stubbed[name] = path.read_bytes()
        elif path.match("test_*.py"):
            raise LabError(f"{path} would never run. Move it to {directory} or its {HIDDEN_DIR}/.")
        else:
            source.unused.append(name)
    roots = [name for name in source.stubbed if _ALWAYS_USED.fullmatch(name)]
    for name in unnamed_files(Path(os.path.abspath(directory)).name, source.stubbed, roots):
        del source.written[name], source.stubbed[name]
        source.unused.append(name)
    return source


def _files(directory: Path) -> Iterator[Path]:
    """Yield the files in a directory and its direct subdirectories, except dotfiles and bytecode."""
    paths = [*sorted(directory.glob("[!.]*")), *sorted(directory.glob("[!._]*/[!.]*"))]
    return (path for path in paths if not path.is_dir())


def _read_text(path: Path) -> str:
    if path.name == "conftest.py":
        raise LabError(f"{path} has no effect on grading. Import its helpers from another file.")
    if path.suffix == ".py" and not _NAME.fullmatch(path.stem.lstrip("_")):
        raise LabError(f"Rename {path}: use up to 40 lowercase letters, digits and underscores.")
    if path.match("test_*hidden*.py") and path.parent.name != HIDDEN_DIR:
        raise LabError(f"Students would receive {path}. Move it into {HIDDEN_DIR}/, or rename it.")
    try:
        return decode_text(path.read_bytes())
    except NotText as error:
        raise LabError(f"{path}: {error}.") from None


def _stub(text: str, path: Path) -> str:
    """Return a file's text for students. nbgrader's users may expect its markers to work anywhere."""
    if path.parent.name == HIDDEN_DIR:
        return text
    if path.suffix == ".py" and not path.match("test_*.py"):
        text = stub_source(text, str(path))
    if marker := _PRIVATE_REGION.search(text):
        raise LabError(
            f"Students would see the text after {marker[0]} in {path}. Keep solutions in the files "
            f"that students write, and hidden tests in {HIDDEN_DIR}/."
        )
    return text
