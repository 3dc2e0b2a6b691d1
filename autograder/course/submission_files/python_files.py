"""Search for a lab's files among a submission's Python files.

Files are recognized by name or, failing that, by the class or function that they define. Helper
modules that the student added are collected too.
"""

from __future__ import annotations

import re
from collections.abc import Sequence

from autograder.base.catalog import LABS, Lab, given_file, own_files
from autograder.course.submission_files.candidates import (
    Candidate,
    Candidates,
    Rank,
    best_candidate,
    is_edited,
    is_usual_path,
    rank_path,
)
from autograder.course.submission_files.contents import Contents
from autograder.course.submission_files.directory import (
    PathParts,
    ReadError,
    format_path,
)
from autograder.grading.file_names import (
    Affixes,
    is_python,
    lab_named,
    match_name,
    original_name,
)
from autograder.grading.fingerprints import is_handout_version
from autograder.grading.notebook.cells import PYTHON_FILE
from autograder.grading.source_text import (
    defined_names,
    handout_text,
    main_definition,
    normalize,
)
from autograder.grading.validation import SIZE_LIMIT

_MAX_CANDIDATES = 8  # for one file
_IMPORT = re.compile(
    r"(?:(?:^|[;:])[ \t]{0,80}(?:from|import)\b|\b(?:import_module|__import__)(?=\())"
    r"(?:\([^)]{0,1000}\)|\\\n|[^\n#(]){1,200}",
    re.MULTILINE,
)
_MAX_ADDED_FILES = 30
_MAX_GUESSES = 20  # unrecognized files that are searched for a definition


def find_named_files(folder: Contents, lab: Lab, found: Candidates) -> None:
    """Add to `found` the submitted files that have the name of a lab file.

    This lab's files may be anywhere, and other labs' files must be in those labs' directories.
    """
    python = [path for path in folder.files if is_python(path[-1])]
    names = {lab.name, *(lab_named(path[-2]) for path in python if len(path) > 1)}
    for other in LABS.values():
        for file in other.files if other.name in names else ():
            ranks = _ranked_paths(python, file, anywhere=other.name == lab.name)
            for rank in ranks[:_MAX_CANDIDATES]:
                _read_file(folder, rank, file, found)


def _outside_clones(files: Sequence[PathParts], lab: str) -> list[PathParts]:
    """Drop the files in a clone of the course, except `labs/<lab>/`. A clone may contain solutions."""
    own = {path for path in files if path[-3:-1] == ("labs", lab)}
    roots = {path[:-3] for path in own}
    return [
        path
        for path in files
        if path in own or not any(path[:depth] in roots for depth in range(len(path) - 1))
    ]


def _ranked_paths(python: Sequence[PathParts], file: str, anywhere: bool) -> list[Rank]:
    """Return the paths that may be a lab file, best first.

    Paths in `labs/<lab>/` come first, then paths in any `<lab>/`. With `anywhere`, paths in
    directories that are not named after a lab follow.
    """
    lab, base = file.split("/")
    stem = base.removesuffix(".py")
    named = [path for path in python if stem in path[-1].lower() and match_name(path[-1], base)]
    ranks: list[Rank] = []
    for path in _outside_clones(named, lab):
        directory_lab = lab_named(path[-2]) if len(path) > 1 else None
        if directory_lab == lab or (directory_lab is None and anywhere):
            place = 2 if directory_lab is None else int(path[-3:-2] != ("labs",))
            ranks.append(rank_path(path, base, match_name(path[-1], base) or Affixes(), place))
    return sorted(ranks)


def _read_file(contents: Contents, rank: Rank, file: str, candidates: Candidates) -> None:
    """Add the file at `rank.path` as a candidate for `file`, or warn if it is unreadable."""
    path = rank.path
    if path in candidates.scripts:
        return
    try:
        data = contents.read(path, SIZE_LIMIT)
    except ReadError as problem:
        candidates.warnings.append(f"{format_path(path)} {problem}, so it was not used.")
        candidates.unreadable += [path] * (file in own_files())
        return
    text, notes = normalize(data)
    lab, base = file.split("/")
    if file in own_files() and not is_usual_path(path, lab, base):
        notes = (*notes, f"was found as {format_path(path)}")
    candidates.files.setdefault(file, []).append(Candidate(text, rank, notes))


def find_added_files(
    folder: Contents, lab: Lab, notebooks: Sequence[PathParts], found: Candidates
) -> None:
    """Add the student's helper modules, which the lab's files may import.

    Look in the directories where the lab's files were found, or else in that of the first notebook.
    """
    chosen = {
        file: item
        for file in lab.files
        if (item := best_candidate(found.files, file, handout_text(file)))
    }
    first = [found.files[file][0] for file in chosen]  # these may be stubs
    owners = {item.rank.path[:-1]: item.rank.owner for item in [*first, *chosen.values()]}
    owners = owners or {path[:-1]: "" for path in notebooks[:1]}
    used = {item.rank.path for item in chosen.values()}
    siblings = [path for path in folder.files if path[:-1] in owners and path not in used]
    named = [
        (original_name(path[-1], owners[path[:-1]]), path)
        for path in siblings
        if is_python(path[-1])
    ]
    named.sort(key=lambda item: item[0] != item[1][-1])  # files that were not renamed come first
    for name, path in named:
        _read_added_file(folder, lab, path, name, found)


def find_imported_files(folder: Contents, lab: Lab, found: Candidates) -> None:
    """Add the helper modules that the student's files of other labs import, directly or indirectly.

    Tests on the student's own layers run those files, which would fail without them.
    """
    waiting = [file for file in found.files if not file.startswith(f"{lab.name}/")]
    present = set(folder.files)
    for file in waiting:
        if (item := best_candidate(found.files, file, handout_text(file))) is None:
            continue
        for name in imported_names(item.text):
            path, added = (*item.rank.path[:-1], name), f"{file.partition('/')[0]}/{name}"
            is_new = added not in found.files and not given_file(added).is_file()
            if path in present and is_new and len(waiting) < len(own_files()) + _MAX_ADDED_FILES:
                _read_file(folder, rank_path(path, name, Affixes()), added, found)
                waiting += [added] * (added in found.files)


def imported_names(text: bytes) -> list[str]:
    """Return the name of a file for each word in the code's imports. The code need not be valid."""
    imports = " ".join(_IMPORT.findall(text.decode(errors="replace")))
    return list(dict.fromkeys(f"{word}.py" for word in re.findall(r"\w+", imports)))


def _read_added_file(
    contents: Contents, lab: Lab, path: PathParts, name: str, candidates: Candidates
) -> None:
    """Add a Python file next to the lab's files as a helper module, if it is one."""
    file = f"{lab.name}/{name}"
    if file.lower() in lab.files:
        return  # another candidate for one of the lab's files
    if given_file(file).is_file():
        _warn_if_provided_file_edited(contents, path, file, candidates)
        return
    count = sum(
        other.startswith(f"{lab.name}/") and other not in lab.files for other in candidates.files
    )
    if PYTHON_FILE.fullmatch(name) and file not in candidates.files and count < _MAX_ADDED_FILES:
        _read_file(contents, rank_path(path, name, Affixes()), file, candidates)


def _warn_if_provided_file_edited(
    contents: Contents, path: PathParts, file: str, candidates: Candidates
) -> None:
    """Warn that the student's copy of a provided file is ignored, unless it is unedited."""
    try:
        text = normalize(contents.read(path, SIZE_LIMIT))[0]
    except ReadError:
        unedited = False
    else:
        decoded = text.decode("utf-8", "replace")
        unedited = text == handout_text(file) or is_handout_version(decoded, file)
    if not unedited:
        candidates.warnings.append(
            f"{format_path(path)} is a provided file, so your changes to it were ignored."
        )


def find_by_definition(folder: Contents, lab: Lab, found: Candidates) -> None:
    """Find lab files that are missing by name, by searching for their main class or function.

    Matching Python files are added to `found`, or else matching notebook cells.
    """
    missing = {main_definition(file): file for file in lab.files if _is_missing(found, file)}
    for path in _unrecognized_paths(folder, lab)[:_MAX_GUESSES] if missing else []:
        try:
            text, notes = normalize(folder.read(path, SIZE_LIMIT))
        except ReadError:
            continue
        for name in missing.keys() & defined_names(text.decode("utf-8", "replace")):
            note = f"was not found by name, but {format_path(path)} defines {name} and was used"
            ranked = rank_path(path, path[-1], Affixes())
            found.files.setdefault(missing[name], []).append(
                Candidate(text, ranked, (*notes, note))
            )
    for name, file in missing.items():
        if file in found.unlabeled and _is_missing(found, file):
            note = (
                f"has no %%labfile or %%writefile line and no ID, but defines {name} and was used"
            )
            cells = [Candidate(cell.text, cell.rank, (note,)) for cell in found.unlabeled[file]]
            found.cells.setdefault(file, []).extend(cells)


def _is_missing(found: Candidates, file: str) -> bool:
    """Return whether `found` lacks a version of a lab file that differs from the stub."""
    stub = handout_text(file)
    return not any(
        is_edited(best_candidate(candidates, file, stub), stub)
        for candidates in (found.files, found.cells)
    )


def _unrecognized_paths(contents: Contents, lab: Lab) -> list[PathParts]:
    """Return the files that may contain the lab's code but do not have one of its file names."""
    return [
        path
        for path in _outside_clones(contents.files, lab.name)
        if (is_python(path[-1]) or path[-1].lower().endswith(".txt") or "." not in path[-1])
        and (len(path) == 1 or lab_named(path[-2]) in (None, lab.name))
        and not any(match_name(path[-1], file.split("/")[1]) for file in lab.files)
    ]
