"""The patches to nbgrader's commands and formgrader, which have no setting for a single assignment.

Each patch calls nbgrader's own code unless the assignment is a lab.
"""

from __future__ import annotations

import functools
import os
import sys
import warnings
from collections.abc import Callable
from copy import copy
from datetime import datetime
from pathlib import Path
from typing import Any

from nbgrader import apps
from nbgrader.apps import api, autogradeapp, generateassignmentapp, generatefeedbackapp
from nbgrader.apps.api import NbGraderAPI
from nbgrader.apps.baseapp import NbGrader
from nbgrader.apps.dbapp import DbAssignmentAddApp, DbUpgradeApp
from nbgrader.exchange import ExchangeFactory
from sqlalchemy.exc import SAWarning

from autograder.base.catalog import assignment_named
from autograder.course.errors import CourseError
from autograder.course.nbgrader.assignments import (
    Labs,
    course_settings,
    is_lab,
    lab_notebooks,
    settings_problem,
    source_notebooks,
)
from autograder.course.nbgrader.autograde import SuiteAutograde
from autograder.course.nbgrader.collect import Collect
from autograder.course.nbgrader.exchange import ReleaseAssignment, ReleaseFeedback
from autograder.course.nbgrader.export import with_current_grades
from autograder.course.nbgrader.generate_assignment import HandOut
from autograder.course.nbgrader.generate_feedback import GiveBack
from autograder.course.nbgrader.guard import course_checks
from autograder.course.nbgrader.paths import step_directory
from autograder.course.nbgrader.staging import read_timestamp
from autograder.course.nbgrader.validation import allow_slow_checks
from autograder.course.submissions.timestamps import timestamp_text

_original_start = NbGrader.start
_original_init_plugin = apps.ExportApp.init_plugin
_original_get_assignment = NbGraderAPI.get_assignment
_original_get_source_assignments = NbGraderAPI.get_source_assignments
_original_get_submitted_timestamp = NbGraderAPI.get_submitted_timestamp


@functools.cache
def apply_patches() -> None:
    """Patch nbgrader, or raise `CourseError` if it lacks a name that a patch replaces."""
    patches: list[tuple[Any, str, object]] = [
        (autogradeapp, "Autograde", SuiteAutograde),
        (generateassignmentapp, "GenerateAssignment", HandOut),
        (generatefeedbackapp, "GenerateFeedback", GiveBack),
        *((api, each.standard.__name__, each) for each in (SuiteAutograde, HandOut, GiveBack)),
        (ExchangeFactory, "Collect", _exchange_step("collect", Collect)),
        (
            ExchangeFactory,
            "ReleaseAssignment",
            _exchange_step("release_assignment", ReleaseAssignment),
        ),
        (ExchangeFactory, "ReleaseFeedback", _exchange_step("release_feedback", ReleaseFeedback)),
        (NbGrader, "start", _start),
        (apps.ExportApp, "init_plugin", _init_plugin),
        (NbGraderAPI, "get_assignment", _get_assignment),
        (NbGraderAPI, "get_source_assignments", _get_source_assignments),
        (NbGraderAPI, "get_submitted_timestamp", _get_submitted_timestamp),
    ]
    for owner, name, replacement in patches:
        if not hasattr(owner, name):
            raise CourseError(f"The labs need {owner.__name__}.{name}, which this nbgrader lacks.")
        setattr(owner, name, replacement)
    course_checks.append(settings_problem)
    allow_slow_checks()
    _add_alembic_to_path()
    warnings.filterwarnings("ignore", "Object of type", SAWarning)  # from nbgrader's gradebook


def _add_alembic_to_path() -> None:
    """Add Python's directory to `PATH`, so that nbgrader finds `alembic` to create its gradebook.

    This is needed when the virtual environment has not been activated.
    """
    bin_dir, path = str(Path(sys.executable).parent), os.environ.get("PATH", os.defpath)
    if bin_dir not in path.split(os.pathsep):
        os.environ["PATH"] = os.pathsep.join([bin_dir, path])


def _start(self: NbGrader) -> None:
    """Stop a command if the settings are invalid, unless it may supply a due date that they need."""
    is_exempt = self.subapp or isinstance(self, DbAssignmentAddApp | DbUpgradeApp)
    if not is_exempt and (problem := settings_problem(self.coursedir)):
        raise SystemExit(problem)
    _original_start(self)


def _exchange_step(setting: str, ours: type) -> Callable[..., Any]:
    """Return a factory's method that uses our step for a lab, unless the course has its own plugin."""

    def create(self: ExchangeFactory, *args: Any, **options: Any) -> Any:
        step, course = getattr(self, setting), options.get("coursedir")
        if step is ours.__base__ and course and is_lab(course, course.assignment_id):
            step = ours
        return step(*args, **{"parent": self, **options})

    return create


def _init_plugin(self: apps.ExportApp) -> None:
    _original_init_plugin(self)
    self.plugin_inst = with_current_grades(self.plugin_inst)


def _get_source_assignments(self: NbGraderAPI) -> set[str]:
    """Add the labs' milestones. In a clone, omit directories without a notebook, such as `labs/node`."""
    course, names = self.coursedir, set(_original_get_source_assignments(self))
    if Labs(parent=self).require_unconfined:
        names = {name for name in names if source_notebooks(course, name)}
    labs = [name for name in filter(assignment_named, names) if lab_notebooks(course, name)]
    if labs:
        settings = course_settings(course)
        names.update(f"{lab}-{name}" for lab in labs for name in settings.of(lab).milestones)
    return names


def _get_assignment(self: NbGraderAPI, assignment_id: str, released: Any = None) -> Any:
    """Describe an assignment. nbgrader requires a source directory, so a milestone shows its lab's."""
    course, lab = self.coursedir, assignment_named(assignment_id)
    if (
        lab
        and lab.milestone
        and is_lab(course, assignment_id)
        and source_notebooks(course, lab.name)
    ):

        def format_path(
            step: str, student_id: str, assignment_id: str, escape: bool = False
        ) -> Any:
            name = lab.name if step == course.source_directory else assignment_id
            return course.format_path(step, student_id, name, escape)

        self.coursedir = copy(course)
        self.coursedir.format_path = format_path
    try:
        return _original_get_assignment(self, assignment_id, released)
    finally:
        self.coursedir = course


def _get_submitted_timestamp(
    self: NbGraderAPI, assignment_id: str, student_id: str
) -> datetime | None:
    """Return the submission time. For a lab, return None instead of failing on an invalid file."""
    if not is_lab(self.coursedir, assignment_id):
        time: datetime | None = _original_get_submitted_timestamp(self, assignment_id, student_id)
        return time
    submitted = step_directory(self.coursedir, "submitted", student_id, assignment_id)
    if (timestamp_text(submitted) or "UTC").endswith("UTC"):  # the usual case needs no settings
        return read_timestamp(submitted)
    return read_timestamp(submitted, course_settings(self.coursedir).zone)
