"""Updating of a student's or an instructor's labs to the running version, without overwriting edits."""

from __future__ import annotations

import enum
import glob
import itertools
import os
import shutil
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, field
from pathlib import Path

from autograder.base.atomic_files import is_unfinished, replace_file
from autograder.base.catalog import BUILT_IN, LABS, REPOSITORY, Lab, own_files
from autograder.base.own_labs import released_files
from autograder.base.steps import Mode
from autograder.course.distribution.carry_over import carry_over
from autograder.course.distribution.export import (
    handout_contents,
    require_unsolved,
    with_course_points,
    workspace_contents,
)
from autograder.course.distribution.manifest import (
    MANIFEST_FILE,
    Manifest,
    digest,
    read_manifest,
    released_manifest,
)
from autograder.course.distribution.ruff_settings import RUFF_FILE
from autograder.course.distribution.student_points import is_student_file, student_files
from autograder.course.distribution.switch import files_of_labs, switched
from autograder.course.errors import CourseError
from autograder.course.settings.course_toml import CourseSettings
from autograder.course.stubs.guidance import with_mode
from autograder.grading.fingerprints import is_handout_version

LAB_MANIFEST = Path(".manifest.json")  # in a lab's directory in an nbgrader course
_ONE_NOTEBOOK = (
    " To change the mode here, name a lab's notebook instead. Or create a directory with "
    "`autograder start my-labs --mode MODE`."
)


class Action(enum.Enum):
    """The effect of an update on one file."""

    ADD = enum.auto()
    REPLACE = enum.auto()
    REMOVE = enum.auto()  # unedited, and no longer part of the course
    KEEP = enum.auto()  # edited by the student


@dataclass(frozen=True)
class Change:
    """The planned update of one file. Paths are relative to the student's directory.

    Attributes:
        copy: For a kept file that the course has changed too, the path of the course's new version.
        carried: For a notebook, the course's new version with the student's code in it.
    """

    path: Path
    action: Action
    copy: Path | None = None
    carried: bytes | None = None


@dataclass(frozen=True)
class Update:
    """A planned update. Nothing is written before `apply` is called.

    Attributes:
        switches: The files to rewrite in the manifest's mode, by absolute path, with their new contents.
        is_published: Whether this is an instructor's update of a handout, which students receive next.
    """

    directory: Path
    manifest: Manifest
    contents: Mapping[Path, bytes]
    new_labs: list[Lab]
    changes: list[Change]
    manifest_file: Path = MANIFEST_FILE
    switches: Mapping[Path, bytes] = field(default_factory=dict)
    is_published: bool = False

    def apply(self) -> None:
        """Write the changes. If this is interrupted, a new update completes the work."""
        manifest = self.manifest.after_delivery(self.contents)
        for path, data in self.switches.items():
            _write(path, data)
        if written := [c.path for c in self.changes if c.action in (Action.ADD, Action.REPLACE)]:
            # Otherwise, a later version would take the files of an interrupted update for edits.
            begun = self.manifest.before_delivery({path: self.contents[path] for path in written})
            _write(self.directory / self.manifest_file, begun.encode())
        for change in self.changes:
            if change.action is Action.REMOVE:
                _remove(self.directory, change.path)
            elif change.action is not Action.KEEP or change.copy:
                data = change.carried or self.contents[change.path]
                _write(self.directory / (change.copy or change.path), data)
        _write(self.directory / self.manifest_file, manifest.encode())


def plan_update(
    start: Path,
    wanted: Collection[Lab] | None,
    settings: CourseSettings | None = None,
    mode: Mode | None = None,
    is_mine: bool = False,
) -> Update:
    """Plan the update of the student's directory that contains `start`.

    The update covers the labs that the directory already has, and adds those in `wanted`. The course's
    points and visible tests come from `settings` or from the running handout, and otherwise stay.
    `mode` is the student's new choice. A handout's own autograder can change only that.

    An instructor's handout looks like a student's copy of it. But students update theirs from a newer
    handout, whose labs the instructor has chosen, and instructors from a clone or package, which has all
    labs. So only in that last case does a `wanted` of None add no labs instead of the missing ones.
    With `is_mine`, the user has stated that the directory will not be published.

    Raises:
        CourseError: If there is no such directory, or the running version cannot update it.
    """
    directory = _find_directory(start, _ONE_NOTEBOOK if mode else "")
    before = read_manifest(directory) or released_manifest()
    if directory == REPOSITORY:
        return _plan_switch(directory, before, mode)
    manifest = before.for_course(settings, mode)
    is_handout = (directory / "autograder" / "__init__.py").is_file()
    is_instructors = is_handout and read_manifest(REPOSITORY) is None
    is_published = is_instructors and not is_mine
    present = [lab for lab in BUILT_IN.values() if _has_lab(directory, lab, is_published)]
    if wanted is None:
        wanted = [lab for lab in BUILT_IN.values() if lab.has_suite and not is_instructors]
    labs = [lab for lab in BUILT_IN.values() if lab in present or lab in wanted]
    if missing := [lab.name for lab in labs if not lab.has_suite]:
        raise CourseError(
            f"This copy of the course ({REPOSITORY}) does not include {', '.join(missing)}. "
            "Run the update from a copy that does."
        )
    if not is_mine:
        require_unsolved(advice=" To update your own directory with those edits, add --mine.")
    contents = handout_contents(labs) if is_handout else workspace_contents(labs)
    guidance = manifest.guidance
    contents = guidance.apply(with_course_points(contents, labs, settings))
    if _would_hide_ruff_settings(directory, manifest):
        contents[Path(f"{RUFF_FILE}.new")] = contents.pop(RUFF_FILE)
    knows_points = settings is not None or any(map(is_student_file, contents))
    # The manifest of the releases also lists a handout's files, which `start` never wrote.
    tops = {path.parts[0] for path in contents}
    removals = (c for c in _removals(directory, manifest, contents) if c.path.parts[0] in tops)
    changes = [
        *(each for each in removals if knows_points or not is_student_file(each.path)),
        *filter(None, (_change(directory, manifest, *item) for item in contents.items())),
    ]
    is_switch = mode is not None or guidance.mode != before.guidance.mode
    replaced = {directory / each.path for each in changes if each.action is not Action.KEEP}
    files = (file for file in files_of_labs(directory / "labs") if file not in replaced)
    switches = switched(files, guidance.mode) if is_switch else {}
    new_labs = [lab for lab in labs if lab not in present]
    return Update(
        directory,
        manifest,
        contents,
        new_labs,
        changes,
        switches=switches,
        is_published=is_published,
    )


def _plan_switch(handout: Path, manifest: Manifest, mode: Mode | None) -> Update:
    """Plan the only update that a handout can apply to itself, which is a change of mode."""
    if mode is None:
        raise CourseError(
            f"This autograder runs from {handout}, so it has no newer files. Get the new "
            "handout, and run `python -m autograder update` inside it, followed by this path."
        )
    switches = switched(files_of_labs(handout / "labs"), mode)
    return Update(handout, manifest.for_course(None, mode), {}, [], [], switches=switches)


def plan_lab_update(directory: Path, lab: Lab, settings: CourseSettings | None = None) -> Update:
    """Plan the creation or update of a directory that holds only one lab's own files.

    With `settings`, it also gets the course's points and visible tests.
    """
    if not lab.has_suite:
        raise CourseError(f"This copy of the course ({REPOSITORY}) does not include {lab.name}.")
    if not lab.directory:
        require_unsolved()
    prefix, manifest = Path("labs", lab.name), read_manifest(directory, LAB_MANIFEST) or Manifest()
    contents = {Path(name): data for name, data in released_files(lab).items()} or {
        path.relative_to(prefix): data
        for path, data in workspace_contents([lab]).items()
        if path.is_relative_to(prefix)
    }
    contents |= student_files(settings, lab) if settings else {}
    changes = [
        *_removals(directory, manifest, contents),
        *filter(None, (_change(directory, manifest, *item) for item in contents.items())),
    ]
    return Update(directory, manifest, contents, [], changes, LAB_MANIFEST)


def _find_directory(start: Path, advice: str = "") -> Path:
    """Return the closest directory, from `start` upward, that `start` or `handout` created.

    `advice` ends the error's message if there is none.
    """
    if not start.is_dir():
        raise CourseError(f"{start} is not a directory.")
    for directory in (start.resolve(), *start.resolve().parents):
        if not (directory / MANIFEST_FILE).is_file() and not (directory / "labs/node").is_dir():
            continue
        if (directory / "solutions").is_dir() and (directory / "autograder").is_dir():
            raise CourseError(
                f"{directory} is a clone of the course. Update it with `git pull`.{advice}"
            )
        return directory
    raise CourseError(
        f"{start.resolve()} was not created by `autograder start` or `autograder handout`. "
        f"Name the directory that contains your labs/.{advice}"
    )


def _has_lab(directory: Path, lab: Lab, is_published: bool) -> bool:
    """Return whether a directory has a lab itself, rather than only its provided files.

    An instructor may copy in a solution of a lab that students do not have yet, to try another on it.
    """
    own = () if is_published else lab.files
    names = (*own, f"{lab.name}/README.md", f"{lab.name}/{lab.name}.ipynb")
    return any((directory / "labs" / name).exists() for name in names)


def _would_hide_ruff_settings(directory: Path, manifest: Manifest) -> bool:
    """Return whether a new `ruff.toml` would override the student's settings in `pyproject.toml`."""
    project = directory / "pyproject.toml"
    return (
        not os.path.lexists(directory / RUFF_FILE)
        and project.is_file()
        and b"[tool.ruff" in project.read_bytes()
        and not _is_unedited(project, Path(project.name), manifest)
    )


def _change(directory: Path, manifest: Manifest, path: Path, data: bytes) -> Change | None:
    """Decide how to deliver a file. Return None if the directory already has it."""
    target = directory / path
    # An instructor's paths name no lab. They get no second notebook, which nbgrader would release.
    lab = LABS.get(path.parent.name) if path.suffix == ".ipynb" else None
    carried = carry_over(target.parent, lab, data) if lab else None
    if not os.path.lexists(target):  # the student may have renamed it
        return Change(path, Action.ADD, carried=carried)
    if _contains(target, data):
        return None
    if _is_unedited(target, path, manifest):
        return Change(path, Action.REPLACE, carried=carried)
    if manifest.digests(path)[-1:] == [_digest(path, data)]:  # the course has not changed the file
        return Change(path, Action.KEEP)
    suffixes = itertools.chain([".new"], (f".new{number}" for number in itertools.count(2)))
    names = (f"{path.stem}{end}.ipynb" if lab else path.name + end for end in suffixes)
    copy = next(
        copy
        for copy in map(path.with_name, names)
        if not os.path.lexists(directory / copy)
        or _contains(directory / copy, carried or data)
        or _is_unedited(directory / copy, path, manifest)
    )
    return Change(path, Action.KEEP, copy, carried)


def _contains(file: Path, data: bytes) -> bool:
    return file.is_file() and _digest(file, file.read_bytes()) == _digest(file, data)


def _digest(path: Path, data: bytes) -> str:
    """Return the digest that the manifest records for a file, which is the same in both modes."""
    return digest(with_mode({path: data}, "guided")[path])


def _removals(directory: Path, manifest: Manifest, contents: Collection[Path]) -> Iterator[Change]:
    """Yield a change for each file that was delivered earlier but is no longer part of the course."""
    for path in map(Path, manifest.files):
        target = directory / path
        if path in contents or not target.is_file():
            continue
        if target.resolve().is_relative_to(directory.resolve()):
            yield Change(
                path, Action.REMOVE if _is_unedited(target, path, manifest) else Action.KEEP
            )


def _is_unedited(file: Path, path: Path, manifest: Manifest) -> bool:
    """Return whether `file` is an unedited version of the course's file `path`."""
    if file.is_symlink() or not file.is_file():
        return False
    data, name = file.read_bytes(), path.as_posix().removeprefix("labs/")
    if is_handout_version(data.decode(errors="replace").replace("\r\n", "\n"), name):
        return True
    return name not in own_files() and _digest(path, data) in manifest.digests(path)


def _write(file: Path, data: bytes) -> None:
    """Replace a file atomically, and remove what a killed update or a solution's import left of it."""
    replace_file(file, data)
    unfinished = (path for path in file.parent.iterdir() if is_unfinished(path.name))
    bytecode = file.parent.glob(f"__pycache__/{glob.escape(file.stem)}.*.pyc")
    for leftover in [*unfinished, *bytecode]:
        leftover.unlink(missing_ok=True)


def _remove(directory: Path, path: Path) -> None:
    """Remove a file and the directories that this empties, which Python would import as packages."""
    (directory / path).unlink()
    for parent in (directory / each for each in path.parents[:-1]):
        if parent.is_symlink() or any(entry.name != "__pycache__" for entry in parent.iterdir()):
            break
        shutil.rmtree(parent)
