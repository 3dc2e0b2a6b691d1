"""Selection of the files in `autograder/suites/` that students of some labs get.

The fakes in a suite substitute for other labs, so they resemble parts of solutions. Students get the
suites of their own labs, plus only those files of `support` and of other suites that these need.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Sequence
from pathlib import Path

from autograder.base.catalog import LABS, REPOSITORY, Lab, diagram_modules

_SUITES = Path("autograder", "suites")
_IMPORT = re.compile(r"from autograder\.suites\.([\w.]+) import (\([^)]*\)|.*)")
_APP = re.compile(r"\b(\w++/apps/\w+\.py)")  # a program of any suite, named by its path
_FILE_NAME = re.compile(r"\b\w++\.py")  # may be a program of the suite that names it


def without_other_suites(files: Sequence[Path], labs: Collection[Lab]) -> list[Path]:
    """Return `files` without those of `support` and other labs' suites that no remaining file needs."""
    others = {*LABS, "support"} - {lab.name for lab in labs}
    left_out = {path for path in files if _suite_of(path) in others}
    waiting = [path for path in files if path not in left_out and path.suffix == ".py"]
    while waiting:
        needed = left_out.intersection(_needs(waiting.pop()))
        left_out -= needed
        waiting += needed
    return [path for path in files if path not in left_out]


def _suite_of(path: Path) -> str | None:
    """Return the name of the suite's directory that contains a file, if any does."""
    return path.parts[2] if path.is_relative_to(_SUITES) and len(path.parts) > 3 else None


def _needs(path: Path) -> Iterator[Path]:
    """Yield the files of suites that a Python file may import or start. Not all of them exist."""
    text = (REPOSITORY / path).read_text(encoding="utf-8")
    for module, names in _IMPORT.findall(text):
        place = _SUITES.joinpath(*module.split("."))
        yield from (place.with_suffix(".py"), place / "__init__.py")
        yield from (place / f"{name}.py" for name in re.findall(r"\w+", names))
    yield from (_SUITES / app for app in (_APP.findall(text) if "/apps/" in text else ()))
    if path == _SUITES / "diagrams.py":
        for module in diagram_modules().values():
            yield Path(*module.split(".")).with_suffix(".py")
    if suite := _suite_of(path):
        yield from (package / "__init__.py" for package in path.parents)
        yield from (_SUITES / suite / "apps" / name for name in _FILE_NAME.findall(text))
