"""Selection of the version of each file to grade, with warnings that explain the choice."""

from __future__ import annotations

from collections.abc import Collection, Container, Iterator, Mapping
from dataclasses import dataclass, field
from pathlib import Path

from autograder.base.catalog import LABS, Lab
from autograder.course.submission_files.candidates import (
    Candidate,
    Candidates,
    best_candidate,
    explain_choice,
    is_edited,
)
from autograder.course.submission_files.contents import Contents
from autograder.course.submission_files.directory import (
    PathParts,
    format_path,
    format_paths,
)
from autograder.course.submission_files.notebooks import (
    rank_notebooks,
    read_notebooks,
    read_scripts,
)
from autograder.course.submission_files.python_files import (
    find_added_files,
    find_by_definition,
    find_imported_files,
    find_named_files,
)
from autograder.course.submission_files.unused_files import describe_unused, without_course_files
from autograder.grading.file_names import (
    is_archive,
    is_notebook,
    is_python,
    lab_named,
    match_name,
)
from autograder.grading.notebook.versions import same_text
from autograder.grading.source_text import handout_text, main_definition

MAX_WARNINGS = 40
_MAX_EXPLAINED_FILES = 3
# Files that nbgrader and operating systems add.
_SYSTEM_FILES = frozenset({"timestamp.txt", "submission_secret.txt", "thumbs.db", "desktop.ini"})


@dataclass(frozen=True)
class Submission:
    """The files that a student submitted for a lab.

    Attributes:
        files: Normalized contents by name, such as `kv/server.py`. These are the lab's files,
            helper modules next to them, and other labs' files that were in directories named after
            those labs. A missing lab file is replaced by its stub, so that the rest can be graded.
            If all of the lab's files are missing, this is empty. So it is if they are all stubs and
            another file is unreadable, because that file may have the student's work.
        warnings: Messages for the student about anything unusual and how it was handled.
        folder: The lab's directory. `write` creates it even without files, so that each test
            reports the missing file instead of a missing directory.
        answers: The text of the notebook cells that an instructor added for nbgrader, by ID.
        missing: The lab's files that were replaced by their stubs.
        unreadable: The unreadable files that may have the code for a lab file that is still a stub.
    """

    files: dict[str, bytes]
    warnings: list[str]
    folder: str = field(default="", compare=False)
    answers: dict[str, str] = field(default_factory=dict, compare=False)
    missing: tuple[str, ...] = field(default=(), compare=False)
    unreadable: tuple[str, ...] = field(default=(), compare=False)


def collect(folder: Path, lab: Lab, excluded: Collection[str] = ()) -> Submission:
    """Collect a student's files for a lab from a directory. A malformed submission never raises.

    Top-level directories in `excluded` are not searched.
    """
    expected = [file.split("/")[1] for file in lab.files]
    contents = Contents(folder, [*expected, f"{lab.name}.ipynb", "labs", *LABS], excluded)
    candidates = _find_candidates(contents, lab)
    warnings: list[str] = []  # most important first
    sources: dict[str, Candidate] = {}
    for file in dict.fromkeys([*lab.files, *candidates.files, *candidates.cells]):
        chosen, messages = _choose(candidates, file)
        warnings += messages if file.startswith(f"{lab.name}/") else []
        if chosen is not None:
            sources[file] = chosen
    files = {file: chosen.text for file, chosen in sources.items()}
    has_files = any(file in files for file in lab.files)
    warnings += describe_unused(contents, lab, candidates, sources) if has_files else ()
    warnings += [*_describe_origin(candidates, lab), *contents.warnings, *candidates.warnings]
    stubs = [file for file in lab.files if not is_edited(sources.get(file), handout_text(file))]
    unread = [*candidates.unreadable, *contents.unreadable] if stubs else []
    unreadable = without_course_files(unread, contents, lab)
    if has_files and unreadable and len(stubs) == len(lab.files):
        warnings.insert(0, _explain_stubs(unreadable))
        complete = {}
    else:
        complete = _fill_in_stubs(dict(files), contents, lab, warnings)
    missing = tuple(file for file in complete if file not in files)
    names = tuple(map(format_path, unreadable))
    return Submission(
        complete, _limit_warnings(warnings), lab.name, candidates.answers, missing, names
    )


def _find_candidates(contents: Contents, lab: Lab) -> Candidates:
    """Find all candidates for the lab's files, for helper modules, and for other labs' files."""
    candidates, notebooks = Candidates(), rank_notebooks(contents.files, lab)
    read_notebooks(contents, lab, notebooks, candidates)
    read_scripts(contents, lab, candidates)
    find_named_files(contents, lab, candidates)
    find_by_definition(contents, lab, candidates)
    find_added_files(contents, lab, notebooks, candidates)
    find_imported_files(contents, lab, candidates)
    return candidates


def write(submission: Submission, root: Path) -> None:
    """Write the files under the directory `root`. Raise `ValueError` if it is not empty."""
    if any(root.iterdir()):
        raise ValueError(f"{root} is not empty")
    (root / submission.folder).mkdir(exist_ok=True)
    for file, text in submission.files.items():
        path = root / file
        path.parent.mkdir(exist_ok=True)
        path.write_bytes(text)


def _choose(candidates: Candidates, file: str) -> tuple[Candidate | None, list[str]]:
    """Select the candidate to grade for a file, and return it with the warnings about it.

    An edited candidate wins over an unedited one. If both the Python file and the cell were edited
    and they differ, the file wins, provided that it is the one that the student's checks ran.
    """
    stub = handout_text(file)
    on_disk = best_candidate(candidates.files, file, stub)
    cell = best_candidate(candidates.cells, file, stub)
    chosen, warnings = on_disk or cell, []
    if on_disk and cell and not same_text(*(c.text.decode("latin-1") for c in (on_disk, cell))):
        if not is_edited(on_disk, stub):
            chosen = cell
        elif not is_edited(cell, stub):
            chosen = on_disk
        elif not _was_tested_locally(on_disk, candidates.files[file][0], cell):
            chosen = cell
            warnings.append(
                f"{file}: the cell in {cell.place} was used instead of {on_disk.place}, which "
                "differs and may be an older copy."
            )
        elif not cell.is_loaded:
            warnings.append(
                f"{file}: the file {on_disk.place} and the cell in {cell.place} were both edited "
                "and differ. The file was used, because your own checks ran the file."
            )
    if chosen is None:
        return None, warnings
    subject = f"A cell of {file} in {chosen.place}" if chosen is cell else file
    warnings += [f"{subject} {note}." for note in chosen.notes]
    duplicates = [
        *_describe_duplicates(candidates.files, file, on_disk, ""),
        *_describe_duplicates(candidates.cells, file, cell, "a cell of "),
    ]
    return chosen, [*warnings, *duplicates]


def _was_tested_locally(file: Candidate, first: Candidate, cell: Candidate) -> bool:
    """Return whether `file` is the one that the student's notebook tested.

    It is if it was next to the notebook, and is not a copy from elsewhere.
    """
    is_beside = file.rank.place == first.rank.place and file.rank.is_packed <= cell.rank.is_packed
    is_upload = file.rank.owner != "" and file.rank.owner == cell.rank.owner
    return is_beside and (not file.rank.is_renamed or is_upload)


def _describe_duplicates(
    by_file: Mapping[str, list[Candidate]], file: str, chosen: Candidate | None, prefix: str
) -> Iterator[str]:
    """Yield a warning that explains the choice among several files, or among several cells."""
    rivals = [other for other in by_file.get(file, []) if chosen and other.text != chosen.text]
    if chosen is None or not rivals or not is_edited(chosen, handout_text(file)):
        return
    elsewhere = [other for other in rivals if other.rank != chosen.rank]
    places = ", ".join(dict.fromkeys(other.place for other in elsewhere[:5]))
    reason = explain_choice(chosen, elsewhere or rivals, handout_text(file))
    yield (
        f"{file} was found {len(rivals) + 1} times: {prefix}{chosen.place} was used"
        f"{f' instead of {places}' if places else ''}, because {reason}."
    )


def _describe_origin(candidates: Candidates, lab: Lab) -> Iterator[str]:
    """Yield a message if the code came from an exported script."""
    if candidates.scripts:
        yield f"{format_paths(candidates.scripts)} is a notebook saved as a script. Its cells were used."


def _fill_in_stubs(
    files: dict[str, bytes], contents: Contents, lab: Lab, warnings: list[str]
) -> dict[str, bytes]:
    """Add stubs for missing lab files, or return {} if all are missing. Prepend to `warnings`."""
    if not any(file in files for file in lab.files):
        warnings.insert(0, _explain_empty_submission(contents.files, lab, bool(warnings)))
        return {}
    for file in lab.files:
        if file not in files:
            warnings.insert(0, f"{file} was not submitted, so the stub was used instead.")
            files[file] = handout_text(file)
    return files


def _limit_warnings(warnings: list[str]) -> list[str]:
    """Remove duplicate warnings and truncate the list."""
    unique = list(dict.fromkeys(warnings))
    more = len(unique) - MAX_WARNINGS
    return unique if more <= 0 else [*unique[:MAX_WARNINGS], f"Warnings not shown: {more:,}."]


def _explain_empty_submission(files: list[PathParts], lab: Lab, is_refused: bool) -> str:
    """Explain why a submission has no usable file, and what to submit instead.

    `is_refused` means that other warnings already describe files that were rejected.
    """
    names = [file.split("/")[1] for file in lab.files]
    expected = " and ".join(names) if len(names) < 3 else format_paths([(name,) for name in names])
    advice = f"Submit {expected}, or the notebook {lab.name}.ipynb."
    paths = list(_relevant_files(files, lab))
    if not paths:
        return f"Nothing {'could be graded' if is_refused else 'was submitted'}. {advice}"
    reasons = "; ".join(
        f"{format_path(path)} {_explain_unused(path, lab)}" for path in paths[:_MAX_EXPLAINED_FILES]
    )
    more = (
        f"; and {len(paths) - _MAX_EXPLAINED_FILES:,} more" if paths[_MAX_EXPLAINED_FILES:] else ""
    )
    return f"Nothing could be graded: {reasons}{more}. {advice}"


def _explain_stubs(unreadable: list[PathParts]) -> str:
    return (
        f"Nothing could be graded: {format_paths(unreadable)} could not be read, and the other "
        "files have only the stubs. Submit your code again."
    )


def _relevant_files(files: list[PathParts], lab: Lab) -> Iterator[PathParts]:
    """Yield the files that may be meant for this lab. An opened archive is replaced by its files."""
    parents: Container[PathParts] = {
        path[:depth] for path in files for depth in range(1, len(path))
    }
    for path in files:
        is_other_lab = len(path) > 1 and lab_named(path[0]) not in (None, lab.name)
        if path[-1].lower() not in _SYSTEM_FILES and path not in parents and not is_other_lab:
            yield path


def _explain_unused(path: PathParts, lab: Lab) -> str:
    if any(match_name(path[-1], file.split("/")[1]) for file in lab.files):
        return "could not be read"
    if is_python(path[-1]):
        return f"defines no {' and no '.join(dict.fromkeys(map(main_definition, lab.files[:2])))}"
    if is_notebook(path[-1]):
        return "has no readable cell for a file of this lab"
    return "cannot be opened" if is_archive(path[-1]) else "is neither a Python file nor a notebook"
