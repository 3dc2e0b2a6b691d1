"""Released functions that the package no longer calls. `autograder/_compat.py` has their old paths."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable
from pathlib import Path

from autograder.catalog import Lab
from autograder.course.grades.final_grades import current_grades, open_term
from autograder.course.grades.nbgrader_scores import DATABASE, VERDICTS
from autograder.course.runner.grade_one import GradingResult
from autograder.course.runner.result_store import Record, ResultStore
from autograder.course.settings.course_toml import CourseSettings, find_settings
from autograder.course.settings.grading_config import GradingConfig
from autograder.course.stubs.excerpts import split_rule
from autograder.course.stubs.guidance import read_edition, rewrite_in, without_outlines
from autograder.course.submission_files import collect
from autograder.course.submission_files.contents import Contents
from autograder.course.submission_files.directory import PathParts, ReadError
from autograder.course.submissions.receipts import Times
from autograder.course.submissions.students import Student, is_real_directory
from autograder.course.submissions.timestamps import read_time
from autograder.grading.handout_rules import HINTS_FILE, Rule
from autograder.grading.notebook import cells


def require_current(settings: CourseSettings, directory: Path, results: Path) -> None:
    """Raise `CourseError` if a grade in an assignment's `directory` is out of date."""
    database = results.parent / DATABASE if directory.parent.name == VERDICTS.name else None
    current_grades(open_term(settings, directory.name, results, database))


def keep(
    student: Student,
    grade: Callable[[Path], GradingResult],
    key: str,
    terms: GradingConfig,
    store: ResultStore,
) -> None:
    """Store the diagrams and the record that `grade` produces."""
    with store.replacing_diagrams(student) as diagram_dir:
        result = grade(diagram_dir)
    store.write(student, Record(student.shown, key, terms.sandbox, result))


def read_times(student: Path, assignments: Iterable[str]) -> Times:
    """Return the times of the submissions in a student's directory."""
    directories = (student / name for name in assignments)
    return {path.name: read_time(path) for path in directories if is_real_directory(path)}


def read_answers(folder: Path, lab: Lab, ids: Collection[str]) -> dict[str, str]:
    """Return the text of a submission's cells with these IDs."""
    return {id: text for id, text in collect(folder, lab).answers.items() if id in ids}


def read_cells(folder: Contents, path: PathParts) -> Collection[cells.Cell]:
    """Return a notebook's cells, or an empty list if it cannot be parsed."""
    try:
        return cells.parse(folder.read(path, cells.MAX_NOTEBOOK_BYTES)).cells
    except (ReadError, cells.InvalidNotebook):
        return []


def settings_near(results: Path, course: Path | None) -> CourseSettings:
    """Read the file `course`, or else the `course.toml` beside `results` or in this directory."""
    return find_settings(course, [results.absolute().parent, Path()]).settings


def rule_body(rule: Rule) -> str:
    """Return a rule's text, without the bold title if its label repeats it."""
    return split_rule(rule, rule.clauses)[0]


def edition_has_outlines(project: Path) -> bool:
    """Return a clone's setting `book_outlines`, or raise `StubsError` if it is invalid."""
    return read_edition(project).outlines


def strip_outlines(markdown: str) -> str:
    """Return the text of a cell or of a hints file without its outlines."""
    [stripped] = without_outlines({Path(HINTS_FILE): markdown.encode()}).values()
    return stripped.decode()


def remove_outlines_in(directory: Path) -> None:
    """Rewrite the notebooks and hints files under a directory without their outlines."""
    rewrite_in(directory, without_outlines)
