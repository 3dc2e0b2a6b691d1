"""A course's settings, and the distinction between its labs and its own assignments (homework)."""

from __future__ import annotations

import os
from collections.abc import Sequence
from functools import partial
from pathlib import Path
from typing import Any

from nbgrader.api import Gradebook
from nbgrader.coursedir import CourseDirectory
from nbgrader.plugins import LateSubmissionPlugin
from nbgrader.preprocessors import AssignLatePenalties
from sqlalchemy import make_url, text
from traitlets import Bool, List
from traitlets.config import Configurable

from autograder.base.catalog import assignment_named
from autograder.course.errors import CourseError
from autograder.course.nbgrader.guard import refusal
from autograder.course.nbgrader.paths import step_directory
from autograder.course.settings.course_toml import (
    CourseSettings,
    SettingsError,
    read_settings,
    reject_misnamed_settings,
)
from autograder.course.settings.nbgrader_dates import Query, query_file
from autograder.course.settings.suites import register_added_labs
from autograder.grading.notebook import cells

CHECK_PREFIX = cells.check_id("test_")


class Labs(Configurable):
    """The section `c.Labs` of nbgrader's configuration."""

    use_nbgrader_late_policy = Bool(
        True, help="Apply nbgrader's penalty_method or late plugin to the labs too."
    ).tag(config=True)
    require_unconfined = Bool(
        False, help="Grade other assignments only if course.toml sets unconfined = true."
    ).tag(config=True)


class _Penalties(AssignLatePenalties):  # type: ignore[misc]  # nbgrader has no types
    display_data_priority: Any = List().tag(config=True)  # or `generate_feedback` logs a warning


def load_course_settings(folder: Path, query: Query | None = None) -> CourseSettings:
    """Read course.toml in the course directory. Raise `SettingsError` if it is invalid.

    Do not cache the result, because a formgrader process can run for weeks.
    """
    file = folder / "course.toml"
    if not os.path.lexists(file):
        reject_misnamed_settings(folder)
        register_added_labs(folder)
        return CourseSettings(folder=str(folder))
    return read_settings(file, query)


def course_settings(course: CourseDirectory) -> CourseSettings:
    """Read a course's settings, with the due dates that were entered in its gradebook."""
    return load_course_settings(Path(course.root), partial(_query, course))


def settings_problem(course: CourseDirectory) -> str:
    """Return the message with which invalid settings stop nbgrader, or "" if they are valid."""
    try:
        course_settings(course)
    except (CourseError, SettingsError) as error:
        return refusal(error)
    return ""


def is_graded(course: CourseDirectory, name: str) -> bool:
    """Return whether the gradebook has a submission of an assignment."""
    graded = (
        "SELECT name FROM assignment WHERE id IN (SELECT assignment_id FROM submitted_assignment)"
    )
    return any(row[0] == name for row in _query(course, graded))


def _query(course: CourseDirectory, statement: str) -> Sequence[Any]:
    url = make_url(course.db_url)
    if url.get_backend_name() == "sqlite":  # `Gradebook` would create a missing file
        return query_file(Path(url.database or ""), statement)
    with Gradebook(course.db_url, course.course_id) as gradebook:
        return list(gradebook.db.execute(text(statement)))


def source_notebooks(course: CourseDirectory, name: str) -> list[Path]:
    """Return the notebooks in an assignment's source directory."""
    return sorted(step_directory(course, "source", ".", name).glob("*.ipynb"))


def is_lab(course: CourseDirectory, name: str) -> bool:
    """Return whether an assignment is a lab or a milestone.

    A course may have its own assignment named `mapreduce`. In doubt it is the lab, so no kernel runs.
    """
    register_added_labs(Path(course.root))  # a formgrader may be older than the lab
    if assignment_named(name) is None:
        return False
    notebooks = source_notebooks(course, name)
    return not notebooks or any(check_cells(path) != [] for path in notebooks)


def check_cells(path: Path) -> list[str] | None:
    """Return the IDs of a notebook's cells that a suite grades, or None if it is unreadable."""
    try:
        notebook = cells.parse(path.read_bytes())
    except (OSError, cells.InvalidNotebook):
        return None
    return [cell.id for cell in notebook.cells if cell.id.startswith(CHECK_PREFIX)]


def lab_notebooks(course: CourseDirectory, name: str) -> list[Path]:
    """Return those of an assignment's source notebooks that a suite grades."""
    return list(filter(check_cells, source_notebooks(course, name)))


def own_late_plugin(parent: Configurable) -> Any:
    """Return the plugin with which nbgrader assigns the labs' late penalties, or None if it does not."""
    if not Labs(parent=parent).use_nbgrader_late_policy:
        return None
    plugin = _Penalties(parent=parent).plugin_class(parent=parent)
    is_off = type(plugin) is LateSubmissionPlugin and plugin.penalty_method == "none"
    return None if is_off else plugin


def has_own_late_policy(parent: Configurable) -> bool:
    """Return whether nbgrader is configured to assign the labs' late penalties itself."""
    return own_late_plugin(parent) is not None


def require_one_policy(parent: Configurable, settings: CourseSettings, name: str) -> None:
    """Raise `CourseError` if course.toml and nbgrader would both write an assignment's penalty."""
    rules = settings.policies().get(name)
    if rules and rules.depends_on_student and has_own_late_policy(parent):
        raise CourseError(
            f"course.toml has a deadline, late penalty, check-off or adjustment for {name}, and "
            "nbgrader has a late penalty of its own. Only one can apply. To use course.toml for the "
            "labs and nbgrader's penalty for other assignments, add "
            "`c.Labs.use_nbgrader_late_policy = False` to nbgrader_config.py."
        )
