"""The directory that MOSS, JPlag, Dolos and copydetect read.

::

    base/FILE.py                  the stubs
    submissions/STUDENT/FILE.py   the files that each student edited or added
    base.py, joined/STUDENT.py    the same files concatenated, for tools that take single files
    copies.csv                    the groups of equal submissions
"""

from __future__ import annotations

import os
import shutil
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from autograder.base.catalog import REPOSITORY, Lab
from autograder.course.files import private_directory, writing_csv
from autograder.course.similarity.copies import Copies, CopyFinder
from autograder.course.spreadsheets.cells import escape_cell
from autograder.course.submissions.students import Student, collect_submission, file_name
from autograder.grading.fingerprints import is_handout_version
from autograder.grading.source_text import handout_text

COPIES_FILE = "copies.csv"
SOLUTIONS = REPOSITORY / "solutions"


@dataclass
class Export:
    """The result of an export.

    Attributes:
        reference: The author name of the reference solution, or "" if it is not installed.
        without_code: The students who edited no file, and were therefore not exported.
        teams: The number of groups that were omitted because their members shared one upload.
    """

    reference: str = ""
    without_code: list[str] = field(default_factory=list)
    unparsed: list[str] = field(default_factory=list)
    groups: list[Copies] = field(default_factory=list)
    teams: int = 0


def export(
    students: Sequence[Student], lab: Lab, directory: Path, accounts: Mapping[str, str]
) -> Export:
    """Replace the export in `directory`, and find the copies.

    `accounts` has the platform account that uploaded each student's files, if it is known.
    """
    private_directory(directory)
    for name in ("base", "submissions", "joined"):
        if (directory / name).exists():
            shutil.rmtree(directory / name)
        (directory / name).mkdir()
    _write({f: handout_text(f) for f in lab.files}, directory / "base", directory / "base.py")
    result, finder = Export(), CopyFinder()

    def add(author: str, stem: str, files: Mapping[str, bytes]) -> None:
        _write(files, directory / "submissions" / stem, directory / "joined" / f"{stem}.py")
        finder.add(author, files)

    if all((SOLUTIONS / file).is_file() for file in lab.files):
        result.reference = "_reference"
        while any(student.name.casefold() == result.reference for student in students):
            result.reference += "_"
        solved = {file: (SOLUTIONS / file).read_bytes() for file in lab.files}
        add(result.reference, result.reference, solved)
    for student in students:
        if files := _edited_files(student, lab):
            add(student.shown, student.file_name, files)
        else:
            result.without_code.append(student.shown)
    groups = finder.groups()
    result.groups = [group for group in groups if not _is_team(group, accounts)]
    result.teams, result.unparsed = len(groups) - len(result.groups), finder.unparsed
    _write_copies(result.groups, directory / COPIES_FILE)
    return result


def _edited_files(student: Student, lab: Lab) -> dict[str, bytes]:
    """Return the lab's files and helper modules that would be graded, except untouched stubs."""
    return {
        file: text
        for file, text in collect_submission(student.folder, lab).files.items()
        if file.startswith(f"{lab.name}/")
        and text.strip() not in (b"", handout_text(file).strip())
        and not is_handout_version(text.decode(errors="replace"), file)
    }


def _write(files: Mapping[str, bytes], directory: Path, joined: Path) -> None:
    directory.mkdir(exist_ok=True)
    names = {file: file_name(os.fsencode(file.rpartition("/")[2])) for file in sorted(files)}
    for file, name in names.items():
        (directory / name).write_bytes(files[file])
    joined.write_bytes(b"\n".join(f"# {n}\n".encode() + files[f] for f, n in names.items()))


def _is_team(group: Copies, accounts: Mapping[str, str]) -> bool:
    senders = {accounts.get(author, "") for author in group.authors}
    return len(senders) == 1 and "" not in senders


def _write_copies(groups: Sequence[Copies], file: Path) -> None:
    """Write one row for each author in each group."""
    with writing_csv(file) as sheet:
        sheet.writerow(["group", "student", "files", "statements"])
        for number, group in enumerate(groups, 1):
            files = escape_cell(" ".join(group.files) or "all")
            sheet.writerows(
                [number, escape_cell(author), files, group.statements] for author in group.authors
            )
