"""The magics that save a cell as a file. A cell never overwrites work that no cell wrote.

`%%labfile` is ours, so a cell that runs before the extension is loaded fails instead of writing.
Released notebooks use IPython's `%%writefile`, which follows the same rule once the extension is loaded.
"""

from __future__ import annotations

import ast
import enum
import functools
import os
import traceback
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Any

from autograder.grading.notebook.cell_record import (
    THIS_KERNEL,
    add_to_history,
    back_up,
    latest_in_history,
    read_record,
    write_record,
)
from autograder.grading.notebook.conflict import Conflict, FileConflict, save_cell
from autograder.grading.notebook.file_sync import (
    SavedNotebook,
    find_lab,
    read_text,
    saved_notebooks,
)
from autograder.grading.notebook.kernel import NoTraceback, current_shell, is_validating
from autograder.grading.notebook.lab_directory import lab_directory
from autograder.grading.notebook.magics import MAGIC, split_header
from autograder.grading.notebook.versions import origin_comment, origin_of, same_text, version_of

_conflicts: dict[Path, Conflict] = {}  # the latest of each file, for `%keep`


class CannotSave(NoTraceback, Exception):
    """A magic's arguments are invalid, or its file cannot be written."""


class WriteAction(enum.Enum):
    """The effect of running a file's cell."""

    WRITE = enum.auto()
    KEEP_FILE = enum.auto()  # the cell is the stub, and the student works in an editor
    CONFLICT = enum.auto()
    LOAD_FILE = enum.auto()  # into the cell, which has no work of its own


def choose_action(
    path: Path, file: str, text: str, saved: SavedNotebook, origin: str = ""
) -> WriteAction:
    """Decide what happens when a cell with `text` is run for the lab file `file` at `path`.

    `origin` is the version of the file that was loaded into this cell, if any.
    """
    on_disk = path.read_text("utf-8-sig", "replace") if path.exists() else ""
    if not saved.is_work(file, on_disk) or same_text(on_disk, text):
        return WriteAction.WRITE
    record, old, new = read_record(path), version_of(on_disk), version_of(text)
    is_loaded, has_work = old == origin, saved.is_work(file, text)
    if new == record.declined and not is_loaded:
        return WriteAction.LOAD_FILE
    if is_loaded or record.written[-1:] == [old]:
        return WriteAction.WRITE if has_work or new in record.written else WriteAction.CONFLICT
    if new == origin:
        return WriteAction.LOAD_FILE
    return WriteAction.CONFLICT if has_work else WriteAction.KEEP_FILE


def labfile(line: str, cell: str) -> None:
    """Save the cell as the named file, unless that would overwrite edits made in an editor."""
    header, _ = split_header(f"{MAGIC} {line}")
    if header is None or not header.name:
        raise CannotSave(f"name the file, as in `{MAGIC} server.py`.")
    if is_validating():  # `check` reads the saved cell if it counts
        return
    path = _absolute(header.name)
    if earlier := _conflicts.pop(path, None):
        earlier.withdraw()
    try:
        if header.append:
            _append(path, cell)
        else:
            _run_cell(path, header.name, cell, origin_of(line))
    except OSError as error:
        raise CannotSave(f"{header.name}: {error.strerror}.") from None


def _run_cell(path: Path, name: str, text: str, origin: str) -> None:
    lab = find_lab(path.parent)
    notebooks = saved_notebooks(path.parent, lab) if lab else []
    file = f"{lab.name if lab else ''}/{path.name}"
    _adopt(path, file, notebooks)
    saved = next((each for each in notebooks if file in each.stubs), SavedNotebook({}, {}))
    match choose_action(path, file, text, saved, origin):
        case WriteAction.WRITE:
            note = ""
            if saved.is_work(file, read_text(path)) and _may_be_older(path, text):
                note = f" Its previous version is in {back_up(path, path.read_bytes()).name}."
            save_cell(path, text)
            print(f"Saved {name}.{note}{_describe_syntax_error(name, text)}")
        case WriteAction.LOAD_FILE:
            on_disk = path.read_text("utf-8-sig", "replace")
            source = f"{MAGIC} {name}  {origin_comment(on_disk)}\n{on_disk.rstrip()}"
            current_shell().set_next_input(source, replace=True)
            print(f"Loaded {name} into this cell.")
        case WriteAction.CONFLICT:
            _conflicts[path] = Conflict(path, name, text)
            _conflicts[path].show()
            raise FileConflict(
                f"{name} was not overwritten.\nTo choose without buttons, run "
                f"`%keep file {name}` or `%keep cell {name}` in a new cell."
            )


def _may_be_older(path: Path, text: str) -> bool:
    """Return whether a cell may predate its file, as after `git pull` or closing without saving."""
    record, on_disk = read_record(path), version_of(read_text(path) or "")
    if record.kernel == THIS_KERNEL or record.written[-1:] != [on_disk]:
        return False
    is_unknown = not record.kernel or not record.earlier
    return on_disk != version_of(text) and (is_unknown or version_of(text) in record.earlier)


def _describe_syntax_error(name: str, text: str) -> str:
    try:
        ast.parse(text if name.endswith(".py") else "", name)
    except (SyntaxError, ValueError) as error:
        return f" It cannot run yet:\n{''.join(traceback.format_exception_only(error)).rstrip()}"
    return ""


def _append(path: Path, text: str) -> None:
    record, before = read_record(path), version_of(read_text(path) or "")
    if path.exists() and record.written[-1:] != [before]:
        raise CannotSave(f"no cell wrote the current {path.name}, so nothing was appended to it.")
    with path.open("a", encoding="utf-8") as file:
        file.write(text)
    record.written.append(version_of(read_text(path) or ""))
    write_record(path, record)
    print(f"Appended to {path.name}.")


def _adopt(path: Path, file: str, notebooks: list[SavedNotebook]) -> None:
    """Record a file that equals a saved cell as that cell's, as after an upgrade or a `git clone`."""
    on_disk, record = read_text(path) or "", read_record(path)
    is_saved = any(same_text(on_disk, each.edited_cells().get(file)) for each in notebooks)
    if is_saved and record.written[-1:] != [version_of(on_disk)]:
        record.written, record.kernel = [version_of(on_disk)], ""
        write_record(path, record)


def take_stock(folder: Path) -> None:
    """Record a lab's files now, because `%%writefile` is unprotected at the start of a later kernel."""
    lab = find_lab(folder)
    notebooks = saved_notebooks(folder, lab) if lab and not is_validating() else []
    for file, saved in {file: each for each in notebooks for file in each.texts}.items():
        path = folder / Path(file).name
        with suppress(OSError):  # checks also run in a read-only directory
            _recover_overwritten(path, file, notebooks)
            if saved.is_work(file, on_disk := read_text(path) or ""):
                _adopt(path, file, notebooks)
                add_to_history(path)
                record, version = read_record(path), version_of(on_disk)
                record.edited = "" if record.written[-1:] == [version] else version
                write_record(path, record)


def _recover_overwritten(path: Path, file: str, notebooks: list[SavedNotebook]) -> None:
    """Make the hidden copy of an editor's work visible if IPython's `%%writefile` replaced it."""
    on_disk, record = read_text(path) or "", read_record(path)
    sources = (each.sources[file] for each in notebooks if file in each.sources)
    released = (
        text
        for each in sources
        if each.magic == "%%writefile"
        for text in (each.parts[0], each.text)
    )
    has_changed = record.edited not in ("", version_of(on_disk))
    if has_changed and any(same_text(on_disk, text) for text in released):
        if data := latest_in_history(path):
            print(
                f"{path.name} now has its cell's text.\n"
                "A %%writefile cell overwrites its file if it runs before the setup cell.\n"
                f"Your last known version is in {back_up(path, data).name}."
            )
        record.edited = ""
        write_record(path, record)


def keep(line: str) -> None:
    """Resolve a conflict with `%keep file NAME` or `%keep cell NAME`, and back up the other version."""
    version, _, name = line.strip().partition(" ")
    if version not in ("file", "cell") or not name:
        raise CannotSave("expected `%keep file NAME` or `%keep cell NAME`.")
    conflict = _conflicts.get(_absolute(name.strip()))
    print(conflict.resolve(version) if conflict else f"No conflict is shown for {name}.")


def _absolute(name: str) -> Path:
    return Path(os.path.abspath(lab_directory() / os.path.expanduser(name)))


def install_magics(shell: Any) -> None:
    """Add `%%labfile` and `%keep` to IPython, and apply the rule to `%%writefile`."""
    shell.register_magic_function(labfile, "cell", "labfile")
    shell.register_magic_function(keep, "line", "keep")
    install_writefile(shell)


def install_writefile(shell: Any) -> None:
    """Make `%%writefile` act as `%%labfile` on Python files, unless that was already done."""
    original = shell.find_cell_magic("writefile")
    if original is not None and getattr(original, "func", None) is not _writefile:
        magic = functools.partial(_writefile, original=original)
        magic.__doc__ = original.__doc__
        shell.register_magic_function(magic, "cell", "writefile")


def _writefile(line: str, cell: str, original: Callable[[str, str], None]) -> None:
    header, _ = split_header(f"{MAGIC} {line}")
    name = header.name if header else ""
    if name.lower().endswith(".py"):
        labfile(line, cell)
    elif not (is_validating() and _absolute(name).is_file()):
        original(line, cell)
