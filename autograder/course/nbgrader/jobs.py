"""Grading jobs, and the stored state that avoids grading an unchanged submission twice.

A result is stored with the suite's own points, so changing the weights does not rerun any test.
"""

from __future__ import annotations

import hashlib
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime
from functools import cached_property
from pathlib import Path

import msgspec
from nbformat import NotebookNode

from autograder.base.catalog import Lab
from autograder.course.files import read_cached, write_json
from autograder.course.nbgrader.points import cell_points
from autograder.course.nbgrader.staging import answer_ids, read_secret, read_timestamp
from autograder.course.runner.batch import grade_cached
from autograder.course.runner.cached_jobs import hash_inputs
from autograder.course.runner.grade_one import GradingResult, grade_files
from autograder.course.runner.result_store import ResultStore, cache_key
from autograder.course.settings.course_toml import CourseSettings
from autograder.course.settings.grading_config import GradingConfig
from autograder.course.submission_files import Submission
from autograder.course.submissions.students import Student, collect_with_dependencies
from autograder.course.submissions.unreadable import describe_unreadable
from autograder.report.figure_files import drawings_in, prune_figures

RESULTS_DIR = ".verdicts"  # in `autograded/`; hidden, so that nbgrader sees no student in it
_POINTS_FILE = "points.json"  # next to a lab's results
_METADATA_KEY, _STAMP_KEY = "autograder", "graded"  # in a notebook's metadata


class Stamp(msgspec.Struct, frozen=True):
    """Hashes that are stored in a graded notebook to detect whether it must be graded again.

    `hand_in` covers the submission and `terms` the settings. The field names are stored in
    notebooks and must not change.
    """

    hand_in: str = ""
    terms: str = ""


class AutograderMetadata(msgspec.Struct):
    """The autograder's section of a notebook's metadata."""

    graded: Stamp = Stamp()


class Metadata(msgspec.Struct):
    """A notebook's metadata, reduced to the autograder's section."""

    autograder: AutograderMetadata = msgspec.field(default_factory=AutograderMetadata)


class StampedNotebook(msgspec.Struct):
    """A notebook, reduced to the metadata that contains its stamp."""

    metadata: Metadata = msgspec.field(default_factory=Metadata)


def compute_stamp(
    submission: Submission,
    answers: Mapping[str, Mapping[str, str]],
    entry: tuple[datetime | None, str | None],
    key: str,
    worths: Mapping[str, int],
) -> Stamp:
    """Hash a submission and its grading settings, to detect later whether either has changed.

    `entry` is its timestamp and secret from the exchange, `key` is its result's cache key, and
    `worths` has the points of each cell.
    """
    files = {name: hashlib.sha256(text).hexdigest() for name, text in submission.files.items()}
    return Stamp(hash_inputs([files, answers]), hash_inputs([key, entry, worths]))


def read_stamp(notebook: Path) -> Stamp:
    """Return a graded notebook's stamp, or an empty one if it has none, as in earlier versions."""
    stamped = read_cached(notebook, msgspec.json.Decoder(StampedNotebook).decode)
    return stamped.metadata.autograder.graded if stamped else Stamp()


def write_stamp(notebook: NotebookNode, mark: Stamp) -> None:
    """Store a stamp in a notebook's metadata."""
    notebook.metadata.setdefault(_METADATA_KEY, {})[_STAMP_KEY] = msgspec.to_builtins(mark)


def read_saved_points(store: ResultStore) -> Mapping[str, int] | None:
    """Return the points that each cell was worth at the last grading, or None if there was none."""
    return read_cached(store.folder / _POINTS_FILE, msgspec.json.Decoder(dict[str, int]).decode)


def save_points(store: ResultStore, worths: Mapping[str, int]) -> None:
    """Record the cell points that all current scores are based on."""
    write_json(store.folder / _POINTS_FILE, worths)


def grade_or_reuse(
    student: Student,
    submission: Submission,
    lab: Lab,
    config: GradingConfig,
    store: ResultStore,
    force: bool,
) -> tuple[GradingResult, dict[str, str]]:
    """Return a submission's result, and the SVG diagrams of its failures by test name.

    The suite runs only if `force` is set or no result is stored for the same files and settings.
    """

    def run(diagram_dir: Path) -> GradingResult:
        result = grade_files(submission, lab, config, diagram_dir)
        # The class report needs the others.
        prune_figures(diagram_dir, result.grade.labs[0], "*.html")
        return result

    record, _ = grade_cached(student, submission, lab, config, store, run, force=force)
    diagrams = drawings_in(store.pictures(student))
    return record.result, {test: svg for (name, test), svg in diagrams.items() if name == lab.name}


@dataclass(frozen=True)
class GradingContext:
    """The state shared by a lab's submissions. `sources` has the instructor's notebooks by file name."""

    lab: Lab
    sources: Mapping[str, NotebookNode]
    settings: CourseSettings
    config: GradingConfig
    store: ResultStore

    @cached_property
    def points(self) -> Mapping[str, int]:
        """The points of each graded cell, by cell ID."""
        return cell_points(self.lab, self.settings)


@dataclass(frozen=True)
class Job:
    """One submission to grade. `answers` has the text of manually graded cells, by notebook and ID."""

    grading: GradingContext
    student: Student
    submission: Submission
    answers: Mapping[str, Mapping[str, str]]
    stamp: Stamp
    previous_stamp: Stamp
    force: bool  # whether to run the suite even if a result is stored

    @property
    def is_done(self) -> bool:
        """Whether the graded notebook is up to date."""
        return self.stamp == self.previous_stamp

    @property
    def is_same_submission(self) -> bool:
        """Whether the student's work is unchanged, in which case manual grades remain valid."""
        return self.stamp.hand_in == self.previous_stamp.hand_in

    def unreadable_message(self) -> str:
        """Return a message for the instructor if files were submitted but none is usable, or ""."""
        folder, lab = self.student.folder, self.grading.lab
        return (
            describe_unreadable(folder.parent, lab)
            if folder.name == lab.assignment and not self.submission.files
            else ""
        )


def create_job(
    student: str, submitted: Path, graded: Path, grading: GradingContext, force: bool
) -> Job:
    """Collect a submission from the directory `submitted`. `graded` is its output directory."""
    lab, sources = grading.lab, grading.sources
    submission = collect_with_dependencies(submitted, lab)
    answers = {
        name: {
            id: submission.answers[id] for id in answer_ids(source, lab) if id in submission.answers
        }
        for name, source in sources.items()
    }
    entry = read_timestamp(submitted, grading.settings.zone), read_secret(submitted)
    key = cache_key(submission, lab, grading.config)
    own = grading.settings.of(lab.name)
    points = {**grading.points, **own.weights, **dict.fromkeys(own.left_out, 0)}
    stamp = compute_stamp(submission, answers, entry, key, points)
    stamps = {read_stamp(graded / name) for name in sources}
    previous = stamps.pop() if len(stamps) == 1 else Stamp()
    return Job(grading, Student(student, submitted), submission, answers, stamp, previous, force)
