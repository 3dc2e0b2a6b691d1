"""The `autograder update` command, which brings a student's directory up to date."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from pathlib import Path

import click

from autograder.base.atomic_files import replace_file
from autograder.base.catalog import BUILT_IN
from autograder.base.steps import Mode
from autograder.base.version import current_version
from autograder.base.wording import counted
from autograder.cli.handout import NO_APPROACHES, course_option, mode_option, settings_for_students
from autograder.cli.runtime import InputError, RunError
from autograder.course.distribution.publishing import require_clean_handout
from autograder.course.distribution.switch import files_beside, switched
from autograder.course.distribution.update import Action, Change, Update, plan_update
from autograder.course.errors import CourseError
from autograder.course.stubs.guidance import has_approaches

LABELS = {
    Action.ADD: "added",
    Action.REPLACE: "updated",
    Action.REMOVE: "removed",
    Action.KEEP: "kept",
}
_MEANINGS = {
    "guided": "each step shows its approach",
    "design": "each step's approach is its first hint",
}
_LIBRARY_DIRS = ("autograder", "labs/node")  # too many files to list by default


@click.command("update")
@click.argument("folder", type=click.Path(path_type=Path), default=".")
@click.option(
    "--lab",
    "names",
    multiple=True,
    type=click.Choice(sorted(BUILT_IN)),
    help="Add this lab, and no other. Can be repeated.",
)
@click.option(
    "--mine",
    "is_mine",
    is_flag=True,
    help="FOLDER is your own copy, which you will not publish, so it may have or receive solved labs.",
)
@click.option("--dry-run", is_flag=True, help="List the changes without making them.")
@click.option("-v", "--verbose", is_flag=True, help="List library and autograder files one by one.")
@mode_option
@course_option
def update_command(
    folder: Path,
    names: tuple[str, ...],
    dry_run: bool,
    verbose: bool,
    course: Path | None = None,
    mode: Mode | None = None,
    is_mine: bool = False,
) -> None:
    """Refresh your labs from the installed version, and keep your work.

    FOLDER is a directory from `autograder start` or `autograder handout`, by default the current
    directory. Missing labs and files are added, and unedited files are replaced or, if the course no
    longer has them, removed. A file that you edited is never changed: if the course changed it too,
    the new version is saved next to it as NAME.new. A notebook's new version is LAB.new.ipynb, and has
    your code and the cells that you added.

    Students update a handout from their instructor's newer one. An update from a clone or the package
    prepares a handout for publishing: it adds only the labs that `--lab` names, and stops if the handout
    has a solved lab or a spare file.

    `--mode` also moves the approaches in the notebooks that you have worked in, and keeps your work. It
    adds no lab unless `--lab` names one. With `--mode`, FOLDER may be a lab's notebook in any directory,
    which switches only that lab and updates nothing.

    This command downloads nothing, so upgrade the package first, as the directory's README explains.
    """
    requested = [BUILT_IN[name] for name in names] if names or mode else None
    try:
        if mode and folder.suffix == ".ipynb":
            lines = _switch_notebook(folder, mode, dry_run)
        else:
            update = plan_update(folder, requested, settings_for_students(course), mode, is_mine)
            if update.is_published:
                require_clean_handout(update)
            if not dry_run:
                update.apply()
            lines = [*_change_lines(update, verbose), *_summary_lines(update, dry_run, mode)]
    except CourseError as error:
        raise InputError(str(error)) from None
    except OSError as error:
        raise RunError(
            f"The update stopped at {error.filename or folder}: {error.strerror}. Your work is "
            "unchanged. Fix the problem, then run the command again."
        ) from None
    for text in lines:
        click.echo(text)


def _switch_notebook(notebook: Path, mode: Mode, dry_run: bool) -> list[str]:
    if not notebook.is_file():
        raise CourseError(f"{notebook} is not a file.")
    if not has_approaches(notebook.read_bytes()):
        raise CourseError(
            f"{notebook} has no approaches, so it has no modes. It may be an extra lab or an older "
            "version, or your course may leave them out."
        )
    files = switched(files_beside(notebook), mode)
    for path, data in () if dry_run else files.items():
        replace_file(path, data)
    return [*_mode_lines(files, mode, dry_run)]


def _mode_lines(files: Collection[Path], mode: Mode, dry_run: bool) -> Iterator[str]:
    if not files:
        yield f"The mode is {mode}."
    elif dry_run:
        yield f"This would switch {counted(len(files), 'file')} to the mode {mode}."
    else:
        yield f"Switched to the mode {mode}: {_MEANINGS[mode]}. Your work is unchanged."
        yield "If a notebook is open, choose File > Reload Notebook from Disk."


def _change_lines(update: Update, verbose: bool) -> Iterator[str]:
    """Yield a line for each change, grouped by action."""
    for action, label in LABELS.items():
        changes = [change for change in update.changes if change.action is action]
        for directory in () if verbose or action is Action.KEEP else _LIBRARY_DIRS:
            inside = [change for change in changes if change.path.is_relative_to(directory)]
            if len(inside) > 3:
                changes = [change for change in changes if change not in inside]
                yield f"{label:8} {len(inside)} files in {directory}/"
        yield from (f"{label:8} {_describe(change)}" for change in changes)


def _describe(change: Change) -> str:
    name = change.path.as_posix()
    if change.copy and change.carried:
        return f"{name} (edited; continue in {change.copy.name}, the new version with your code)"
    if change.carried:
        return f"{name} (with the code from your notebook)"
    if change.copy:
        return f"{name} (edited; the course's new version is in {change.copy.name})"
    return f"{name} (edited)" if change.action is Action.KEEP else name


def _summary_lines(update: Update, dry_run: bool, mode: Mode | None) -> Iterator[str]:
    written = {c.path.as_posix() for c in update.changes if c.action is not Action.KEEP or c.copy}
    old, new = update.manifest.version, current_version()
    if any(change.carried for change in update.changes):
        yield "Your files' cells and added cells were copied. Other edits are only in the old notebook."
    if update.new_labs:
        yield f"New labs: {', '.join(lab.name for lab in update.new_labs)}."
    if mode or update.switches:
        guidance = update.manifest.guidance
        lines = _mode_lines(update.switches, guidance.mode, dry_run)
        yield from lines if guidance.approaches else [NO_APPROACHES]
    if not update.contents:  # a handout has only switched itself
        return
    if not written:
        yield f"{update.directory} is up to date with the installed version, {new}."
    elif dry_run:
        yield f"This was a dry run for version {new}. Nothing was written."
    else:
        origin = f" from version {old}" if old != new else ""
        yield f"Updated {update.directory}{origin} to {new}."
        if written & {"pyproject.toml", "requirements.txt"}:
            yield "The dependencies may have changed. In that directory, run:"
            yield "  pip install -c requirements.txt -e ."
