"""Configuration of nbgrader for this course, including patches where it has no setting."""

from __future__ import annotations

import os
import sys
import warnings
from datetime import datetime
from pathlib import Path

from nbgrader.apps import api, autogradeapp, generateassignmentapp, generatefeedbackapp
from nbgrader.apps.api import NbGraderAPI
from sqlalchemy.exc import SAWarning
from traitlets.config import Config

from autograder.catalog import LABS
from autograder.course.nbgrader.autograde import SuiteAutograde
from autograder.course.nbgrader.generate_assignment import HandOut
from autograder.course.nbgrader.generate_feedback import GiveBack
from autograder.course.nbgrader.paths import step_directory
from autograder.course.nbgrader.points import load_course_settings
from autograder.course.nbgrader.staging import read_timestamp
from autograder.course.submissions.timestamps import timestamp_text

_PACKAGE = "autograder.course.nbgrader"
_NBGRADER = "nbgrader.preprocessors"
ASSIGNMENT_PREPROCESSORS = [
    f"{_NBGRADER}.IncludeHeaderFooter",
    f"{_NBGRADER}.InstantiateTests",
    f"{_PACKAGE}.preprocessors.WeighCells",
    f"{_NBGRADER}.LockCells",
    f"{_PACKAGE}.preprocessors.ClearOwnSolutions",
    f"{_NBGRADER}.ClearOutput",
    f"{_NBGRADER}.CheckCellMetadata",
    f"{_NBGRADER}.ComputeChecksums",
    f"{_NBGRADER}.SaveCells",  # saves the hidden tests too, for graders
    f"{_NBGRADER}.ClearHiddenTests",
    f"{_NBGRADER}.ClearMarkScheme",
    f"{_NBGRADER}.ComputeChecksums",
    f"{_NBGRADER}.CheckCellMetadata",
]
_AUTOGRADE_PREPROCESSORS = [  # nbgrader's defaults, with `RunSuite` instead of `Execute`
    f"{_PACKAGE}.preprocessors.RunSuite",
    f"{_NBGRADER}.IgnorePattern",
    f"{_NBGRADER}.LimitOutput",
    f"{_PACKAGE}.preprocessors.SaveManualGrades",
    f"{_NBGRADER}.SaveAutoGrades",
    f"{_PACKAGE}.preprocessors.FlagUndecided",
    f"{_NBGRADER}.AssignLatePenalties",
    f"{_PACKAGE}.preprocessors.RestoreManualGrades",
    f"{_NBGRADER}.CheckCellMetadata",
]
_FEEDBACK_PREPROCESSORS = [
    f"{_PACKAGE}.generate_feedback.HideTests",
    f"{_PACKAGE}.generate_feedback.HideMarkScheme",
    f"{_PACKAGE}.policy.ExplainGrade",
    f"{_NBGRADER}.GetGrades",
    f"{_PACKAGE}.generate_feedback.NameStudent",
    "nbconvert.preprocessors.CSSHTMLHeaderPreprocessor",
]
_original_get_source_assignments = NbGraderAPI.get_source_assignments


def configure(config: Config, folder: Path) -> None:
    """Configure nbgrader for the course in `folder`."""
    install()
    _add_alembic_to_path()
    warnings.filterwarnings("ignore", "Object of type", SAWarning)  # from nbgrader's gradebook
    config.CourseDirectory.root = str(folder)
    config.CourseDirectory.course_id = "distributed-systems"
    config.CourseDirectory.source_directory = "labs"
    config.ExchangeFactory.collect = f"{_PACKAGE}.collect.Collect"
    config.ExchangeFactory.release_assignment = f"{_PACKAGE}.exchange.ReleaseAssignment"
    config.ExchangeFactory.release_feedback = f"{_PACKAGE}.exchange.ReleaseFeedback"
    config.GenerateAssignment.preprocessors = ASSIGNMENT_PREPROCESSORS
    config.Autograde.autograde_preprocessors = _AUTOGRADE_PREPROCESSORS
    config.ExportApp.plugin_class = f"{_PACKAGE}.policy.ExportWithPolicy"
    config.GenerateFeedback.preprocessors = _FEEDBACK_PREPROCESSORS
    config.Autograde.exclude_overwriting = {
        lab.name: [file.partition("/")[2] for file in lab.files] for lab in LABS.values()
    }


def _add_alembic_to_path() -> None:
    """Add Python's directory to `PATH`, so that nbgrader finds `alembic` to create its gradebook.

    This is needed when the virtual environment has not been activated.
    """
    bin_dir, path = str(Path(sys.executable).parent), os.environ.get("PATH", os.defpath)
    if bin_dir not in path.split(os.pathsep):
        os.environ["PATH"] = os.pathsep.join([bin_dir, path])


def _get_source_assignments(self: NbGraderAPI) -> set[str]:
    """List the milestones and the source directories with a notebook, which excludes `labs/node`."""
    return set(load_course_settings(Path(self.coursedir.root)).policies()).difference(LABS) | {
        name
        for name in _original_get_source_assignments(self)
        if any(step_directory(self.coursedir, "source", ".", name).glob("*.ipynb"))
    }


def _get_submitted_timestamp(
    self: NbGraderAPI, assignment_id: str, student_id: str
) -> datetime | None:
    """Return the submission time, or None instead of failing on an invalid timestamp file."""
    submitted = step_directory(self.coursedir, "submitted", student_id, assignment_id)
    if (timestamp_text(submitted) or "UTC").endswith("UTC"):  # the usual case needs no settings
        return read_timestamp(submitted)
    return read_timestamp(submitted, load_course_settings(Path(self.coursedir.root)).zone)


def install() -> None:
    """Patch nbgrader's commands and formgrader in this process to use this package's converters.

    nbgrader has no settings for replacing them.
    """
    autogradeapp.Autograde = api.Autograde = SuiteAutograde
    generateassignmentapp.GenerateAssignment = api.GenerateAssignment = HandOut
    generatefeedbackapp.GenerateFeedback = api.GenerateFeedback = GiveBack
    NbGraderAPI.get_source_assignments = _get_source_assignments
    NbGraderAPI.get_submitted_timestamp = _get_submitted_timestamp
