"""The addition of labs to an existing nbgrader course, which never overwrites an instructor's edits."""

from __future__ import annotations

import ast
import codecs
import json
import os
import shutil
import sys
from collections.abc import Iterator, Sequence
from contextlib import chdir, contextmanager, suppress
from pathlib import Path

from jupyter_core.paths import jupyter_config_path
from nbgrader.coursedir import CourseDirectory
from traitlets.config import Config
from traitlets.config.loader import JSONFileConfigLoader, PyFileConfigLoader

from autograder.base.atomic_files import replace_file
from autograder.base.catalog import Lab
from autograder.base.own_labs import ADDED_DIR, read_lab
from autograder.course.authoring.targets import Target
from autograder.course.distribution.update import Action, Change, Update, plan_lab_update
from autograder.course.errors import CourseError
from autograder.course.nbgrader import guard
from autograder.course.nbgrader.assignments import course_settings, is_graded, is_lab, lab_notebooks
from autograder.course.nbgrader.paths import step_directory
from autograder.course.settings.course_toml import CourseSettings

_BLOCK = """\
# This block grades the distributed systems labs in a sandbox, and changes no other assignment.
# `autograder add-lab` wrote it. Keep it at the top.
try:
    from autograder.course.nbgrader.config import enable_labs
except Exception as error:  # nbgrader would log it and continue
    raise SystemExit(f"{__file__} needs the package distributed-systems-course: {error}")
enable_labs()

"""
_CHECK = {"()": f"{guard.__name__}.{guard.check_config_file.__name__}"}
_COMPANION = {"NbGrader": {"logging_config": {"filters": {"check nbgrader_config.py": _CHECK}}}}


class NbgraderTarget(Target):
    """An nbgrader course, in which a lab is an assignment in the source directory."""

    def __init__(self, directory: Path) -> None:
        self._directory, self._course = directory, open_course(directory, check_settings=False)
        super().__init__(Path(self._course.root))

    def settings(self) -> CourseSettings:
        with _inside(self._directory):  # the gradebook's address may be relative
            return course_settings(self._course)

    def place_of(self, name: str) -> Path:
        return step_directory(self._course, "source", ".", name)

    def plan(self, labs: Sequence[Lab]) -> list[Update]:
        for lab in labs:
            if lab.directory and (self.root / ADDED_DIR / lab.name).exists():
                self._require_same_cells(lab)
        return plan_labs(self._course, labs)

    def _require_same_cells(self, lab: Lab) -> None:
        """Raise `CourseError` if an own lab needs other cells, and nbgrader can no longer change them."""
        earlier = read_lab(self.root / ADDED_DIR / lab.name)
        changed = {*lab.files, *lab.modules} ^ {*earlier.files, *earlier.modules}
        with _inside(self._directory):
            if changed and is_graded(self._course, lab.name):
                raise CourseError(
                    f"nbgrader has already graded {lab.name}, so it cannot add or remove the cell for "
                    f"{min(changed)}. Put new tests into an existing file or into hidden/.\nIf those "
                    "grades were only a trial, delete them first: "
                    f"nbgrader db assignment remove {lab.name} --force"
                )

    def enable(self) -> list[Path]:
        return enable_in_config(self._course)

    def next_step(self, name: str) -> str:
        is_generated = step_directory(self._course, "release", ".", name).exists()
        return f"nbgrader generate_assignment {name}{' --force' * is_generated}"


def open_course(directory: Path, check_settings: bool = True) -> CourseDirectory:
    """Load the configuration that nbgrader uses in a directory.

    Raises:
        CourseError: If there is no course, or its configuration cannot be loaded.
        SettingsError: If its course.toml is checked and invalid.
    """
    config = Config()
    with _inside(directory):
        for place in [*reversed(jupyter_config_path()), os.getcwd()]:
            config.merge(_load_config(Path(place)))
        root = Path(CourseDirectory(config=config).root)
        config.merge(_load_config(root))
        course = CourseDirectory(config=config, root=str(root))
        if check_settings:
            course_settings(course)
    if not ((root / guard.CONFIG_FILE).is_file() or (root / course.source_directory).is_dir()):
        raise CourseError(
            f"{root} is not an nbgrader course, because it has neither {guard.CONFIG_FILE} nor "
            f"{course.source_directory}/. Run this command in your course's directory, or create a "
            "course with `nbgrader quickstart NAME`."
        )
    return course


@contextmanager
def _inside(directory: Path) -> Iterator[None]:
    """Work in a directory and import from it, as nbgrader does for a course's own plugins."""
    place = os.path.abspath(directory)
    sys.path.insert(0, place)
    try:
        with chdir(place):
            yield
    finally:
        sys.path.remove(place)


def _load_config(directory: Path) -> Config:
    config = Config()
    for suffix, loader in ((".py", PyFileConfigLoader), (".json", JSONFileConfigLoader)):
        if (file := (directory / guard.CONFIG_FILE).with_suffix(suffix)).is_file():
            try:
                config.merge(loader(str(file)).load_config())
            except (Exception, SystemExit) as error:
                raise CourseError(guard.describe_error(error, file)) from None
    return config


def plan_labs(course: CourseDirectory, labs: Sequence[Lab]) -> list[Update]:
    """Plan the labs' source directories. Raises `CourseError` if the course uses a lab's name."""
    updates = []
    for lab in labs:
        directory = step_directory(course, "source", ".", lab.name)
        if (directory.parent / "node" / "__init__.py").is_file():
            raise CourseError(
                f"{course.root} is a clone of the course, so it already has the labs."
                + " Add your own labs to a course outside it." * bool(lab.directory)
            )
        update = plan_lab_update(directory, lab)
        present = {Path(path.name) for path in directory.glob("[!.]*")}
        is_foreign = present and present.isdisjoint(update.contents) and not update.manifest.files
        if is_foreign or not is_lab(course, lab.name):
            raise CourseError(
                f"{directory} is your own assignment, and the lab needs that name. Nothing was changed."
            )
        if lab_notebooks(course, lab.name):  # so a missing notebook was renamed
            with suppress(ValueError):
                update.changes.remove(Change(Path(f"{lab.name}.ipynb"), Action.ADD))
        updates.append(update)
    return updates


def enable_in_config(course: CourseDirectory) -> list[Path]:
    """Make the course's configuration enable the labs, and return the files that were written."""
    file, written = Path(course.root, guard.CONFIG_FILE), []
    with _inside(file.parent):
        is_enabled = guard.enables_labs(file)
    if not is_enabled:
        file.touch()
        replace_file(file.resolve(), _with_block(file.read_bytes()))
        written.append(file)
    companion = file.with_suffix(".json")
    has_logging = any(
        "logging_config" in course.config[name] for name in ("Application", "NbGrader")
    )
    if not (os.path.lexists(companion) or has_logging):
        replace_file(companion, json.dumps(_COMPANION, indent=2).encode() + b"\n")
        shutil.copymode(file, companion)
        written.append(companion)
    return written


def _with_block(text: bytes) -> bytes:
    """Insert `_BLOCK` after the lines that must stay first: an encoding, a docstring and futures."""
    mark = codecs.BOM_UTF8 if text.startswith(codecs.BOM_UTF8) else b""
    lines = text.removeprefix(mark).splitlines(keepends=True)
    count = 0
    for number, line in enumerate(lines[:2], 1):
        if line.startswith(b"#!") or (line.lstrip().startswith(b"#") and b"coding" in line):
            count = number
    for statement in ast.parse(text).body:
        match statement:
            case ast.ImportFrom(module="__future__") | ast.Expr(ast.Constant()):
                count = statement.end_lineno or count
            case _:
                break
    newline = b"\r\n" if b"\r\n" in text else b"\n"
    block = [newline] * bool(count) + [_BLOCK.encode().replace(b"\n", newline)]
    return b"".join([mark, *lines[:count], *block, *lines[count:]])
