"""Selection and copying of the files that are distributed to students and to Gradescope.

Solutions, mutants, the project's own tests and its history are never exported, nor is any file of
an unknown type, or a file that somebody added to `labs/` or to a handout.
"""

from __future__ import annotations

import functools
import tomllib
from collections.abc import Iterator, Sequence
from pathlib import Path

from autograder.base.catalog import BUILT_IN, GIVEN, REPOSITORY, Lab
from autograder.base.main_path import WARM_UP_LAB, in_path_order, lab_label
from autograder.base.project import ENTRY_MODULE, METADATA_DIR, METADATA_FILES, metadata_path
from autograder.base.steps import Mode, steps_of
from autograder.base.version import STAMP_FILE, version_stamp
from autograder.course.distribution.address import install_source, public_url, with_address
from autograder.course.distribution.dev_container import CONTAINER_FILE, container_settings
from autograder.course.distribution.manifest import MANIFEST_FILE, Manifest, read_manifest
from autograder.course.distribution.new_directory import is_unused, write_new_directory
from autograder.course.distribution.ruff_settings import RUFF_FILE, ruff_settings
from autograder.course.distribution.student_points import is_student_file, student_files
from autograder.course.distribution.suite_files import without_other_suites
from autograder.course.distribution.type_checkers import TYPE_CHECKER_SETTINGS
from autograder.course.errors import CourseError
from autograder.course.lab_files import SAVED_WORK_DIR, files_with_work, is_public
from autograder.course.settings.course_toml import CourseSettings
from autograder.course.stubs import StubsError, check
from autograder.course.stubs.generate import missing_for_notebooks
from autograder.course.submissions.students import lab_dependencies
from autograder.grading.handout_rules import HINTS_FILE

_EXPORTED_DIRS = ("autograder", "labs")
_BOOK = REPOSITORY / "book"
_LABS_INIT = Path("labs", "__init__.py")
_HANDOUT_README, _START_README = (
    Path(__file__).with_name(f"{name}.md") for name in ("handout", "start")
)
_GITIGNORE = """\
# Records and backups of notebook cells, which would conflict in a merge
.ipynb_checkpoints/
*.backup-*

# Generated files
__pycache__/
*.egg-info/
.venv/
/out/
*.zip
"""
_WARM_UP = "It begins with the warm-up, which takes about half an hour.\n"


def exported_files() -> list[Path]:
    """Return the sorted, project-relative paths of the autograder and the provided files."""
    _check_stubs()
    paths = [path for directory in _EXPORTED_DIRS for path in sources(REPOSITORY / directory)]
    code = [path.relative_to(REPOSITORY) for path in paths if path.parent != METADATA_DIR]
    if manifest := read_manifest(REPOSITORY):  # the running code is a handout
        code = list(filter(manifest.digests, code))
    else:
        code = list(filter(is_public, code))
    return sorted({*code, Path(ENTRY_MODULE), *map(Path, METADATA_FILES)})


def require_unsolved(project: Path = REPOSITORY, advice: str = "") -> None:
    """Raise `CourseError` if somebody has worked in the labs that are about to be copied.

    `advice` ends the message, except in a clone.
    """
    for file in files_with_work(project / "labs"):
        remedy = (
            f"Run `autograder stubs`, which moves your work to {SAVED_WORK_DIR}/."
            if (project / "solutions").is_dir()
            else f"Run this command from an unedited copy of the course or of the handout.{advice}"
        )
        raise CourseError(f"{file} has been edited, so it may contain a solution. {remedy}")


def source_path(path: Path) -> Path:
    """Return the location from which to copy one of `exported_files`."""
    return metadata_path(path.name) if path.name in METADATA_FILES else REPOSITORY / path


def exported_bytes(path: Path) -> bytes:
    """Return the contents to export for one of `exported_files`."""
    return version_stamp() if path == STAMP_FILE else source_path(path).read_bytes()


@functools.cache
def _exported_suffixes() -> frozenset[str]:
    """Return the suffixes of exported files: `.py` and those of the package data."""
    settings = tomllib.loads(metadata_path("pyproject.toml").read_text(encoding="utf-8"))
    listed = settings["tool"]["setuptools"]["package-data"]["*"]
    return frozenset({".py", *(Path(name).suffix for name in listed)})


def sources(folder: Path) -> Iterator[Path]:
    """Yield the exportable files under a directory, skipping hidden files, links and unknown types."""
    for path in sorted(folder.rglob("*")):
        parts = path.relative_to(folder).parts
        hidden = any(part.startswith(".") or part == "__pycache__" for part in parts)
        if (
            path.suffix in _exported_suffixes()
            and not hidden
            and path.is_file()
            and not path.is_symlink()
        ):
            yield path


def _check_stubs() -> None:
    """Raise `CourseError` if a clone's `labs/` differs from the generated stubs."""
    solutions = REPOSITORY / "solutions"
    if not solutions.is_dir():  # this is itself an exported copy
        return
    try:
        differences = check(solutions, GIVEN, notebooks=not missing_for_notebooks(_BOOK))
    except StubsError as error:
        differences = [str(error)]
    if differences:
        raise CourseError(
            f"labs/ differs from the generated stubs: {differences[0]} Run `autograder stubs`."
        )


def write_handout(folder: Path, labs: Sequence[Lab], settings: CourseSettings | None = None) -> int:
    """Write the labs and the autograder into a new or empty directory, and return the file count.

    With `settings`, the labs include the course's points, visible tests and choice of hints.

    Raises:
        CourseError: If the directory is not empty or the stubs in `labs/` were modified.
    """
    require_unsolved()
    return _copy_files(folder, _handout_files(labs), _HANDOUT_README, labs, settings)


def write_workspace(
    folder: Path,
    labs: Sequence[Lab],
    settings: CourseSettings | None = None,
    mode: Mode | None = None,
) -> int:
    """Write the same files as `write_handout` except the autograder, which the student has installed."""
    require_unsolved()
    return _copy_files(folder, _workspace_files(labs), _START_README, labs, settings, mode)


def handout_contents(labs: Sequence[Lab]) -> dict[Path, bytes]:
    """Return the files of a directory from `autograder handout`, by relative path."""
    return _contents(_handout_files(labs), _HANDOUT_README, labs)


def workspace_contents(labs: Sequence[Lab]) -> dict[Path, bytes]:
    """Return the files of a directory from `autograder start`, by relative path."""
    return _contents(_workspace_files(labs), _START_README, labs)


def with_course_points(
    contents: dict[Path, bytes], labs: Sequence[Lab], settings: CourseSettings | None
) -> dict[Path, bytes]:
    """Return a student's files with the points and visible tests of `settings`, if there are any."""
    if settings is None:
        return contents
    return {path: data for path, data in contents.items() if not is_student_file(path)} | {
        Path("labs", lab.name, path): data
        for lab in labs
        for path, data in student_files(settings, lab).items()
    }


def _handout_files(labs: Sequence[Lab]) -> list[Path]:
    if message := missing_for_notebooks(_BOOK):  # a class must not get an unchecked notebook
        raise CourseError(message)
    files = [path for path in exported_files() if _is_for_students(path, labs)]
    return without_other_suites(files, labs)


def _workspace_files(labs: Sequence[Lab]) -> list[Path]:
    files = [path for path in exported_files() if _is_for_students(path, labs)]
    # Omit labs/__init__.py, so that `import labs` always finds the installed package.
    return [path for path in files if path.parts[0] == "labs" and path != _LABS_INIT]


def _contents(files: Sequence[Path], readme: Path, labs: Sequence[Lab]) -> dict[Path, bytes]:
    """Read the files, and add a README and the settings for Git, type checkers, ruff and a container."""
    generated = {"README.md": _render_readme(readme, labs), **TYPE_CHECKER_SETTINGS}
    generated[".gitignore"] = _GITIGNORE
    generated[CONTAINER_FILE] = container_settings(is_handout=readme == _HANDOUT_README)
    return {
        **{Path(name): text.encode() for name, text in generated.items()},
        RUFF_FILE: ruff_settings().encode(),
        **{path: exported_bytes(path) for path in files},
    }


def _copy_files(
    directory: Path,
    files: Sequence[Path],
    readme: Path,
    labs: Sequence[Lab],
    settings: CourseSettings | None = None,
    mode: Mode | None = None,
) -> int:
    """Write files and their manifest into a new or empty directory, and return the file count."""
    contents = with_course_points(_contents(files, readme, labs), labs, settings)
    manifest = Manifest().for_course(settings, mode)
    contents = manifest.guidance.apply(contents)
    contents[MANIFEST_FILE] = manifest.after_delivery(contents).encode()
    if not is_unused(directory, contents):
        can_update = (directory / MANIFEST_FILE).is_file()
        advice = ", or use `autograder update` to refresh the labs in this one" * can_update
        raise CourseError(f"{directory} is not empty. Choose a new directory{advice}.")
    write_new_directory(directory, contents)
    return len(contents)


def _is_for_students(path: Path, labs: Sequence[Lab]) -> bool:
    """Return whether a file belongs in the handout for `labs`.

    Of the labs that they depend on, only the provided files are included.
    """
    top, *rest = path.parts
    if top != "labs" or len(rest) < 2 or rest[0] not in BUILT_IN:
        return True
    lab = BUILT_IN[rest[0]]
    if lab in labs:
        return True
    is_provided = path.suffix == ".py" and "/".join(rest) not in lab.files
    return is_provided and lab.name in {
        name for selected in labs for name in lab_dependencies(selected)
    }


def _render_readme(readme: Path, labs: Sequence[Lab]) -> str:
    labs = in_path_order(labs)
    has_warm_up = any(lab.name == WARM_UP_LAB for lab in labs)
    first = labs[0]
    rows = "\n".join(
        f"| [`{lab.name}`](labs/{lab.name}/README.md) | {lab_label(lab)}: {lab.title} "
        f"| {', '.join(lab.files)} | [hints](labs/{lab.name}/{HINTS_FILE}) |"
        for lab in labs
    )
    text = readme.read_text(encoding="utf-8").replace("@LABS@", rows).replace("@LAB@", first.name)
    text = text.replace("@WARM_UP@", _WARM_UP if has_warm_up else "")
    text = text.replace("@STEP@", steps_of(first)[0].name)
    book = public_url("Documentation")
    text = text.replace("@BOOK@", f"[The course's book]({book})" if book else "The course's book")
    return with_address(text, install_source())
