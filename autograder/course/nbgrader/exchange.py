"""Replacements for nbgrader's `release_assignment` and `release_feedback` steps.

They never release a solution, and they tolerate submissions that did not arrive through the
exchange, which is nbgrader's shared directory for handing out and collecting work.
"""

from __future__ import annotations

import shutil
from glob import escape, glob
from pathlib import Path

from nbgrader.exchange.default import ExchangeReleaseAssignment, ExchangeReleaseFeedback
from nbgrader.utils import notebook_hash

from autograder.base.catalog import assignment_named
from autograder.course.nbgrader.assignments import (
    course_settings,
)
from autograder.course.nbgrader.paths import step_directory, student_of
from autograder.course.nbgrader.sharing import take_ownership
from autograder.course.nbgrader.staging import SECRET, TIMESTAMP, read_secret, read_timestamp

_INSTRUCTOR_MARKERS = ("BEGIN SOLUTION", "BEGIN HIDDEN TESTS", "BEGIN MARK SCHEME")


class ReleaseAssignment(ExchangeReleaseAssignment):  # type: ignore[misc]  # nbgrader has no types
    """A release step that fails if a notebook still contains an instructor-only region."""

    src_path: str

    def copy_files(self) -> None:
        for notebook in sorted(Path(self.src_path).rglob("*.ipynb")):
            text = notebook.read_text(encoding="utf-8", errors="replace")
            if marker := next(filter(text.__contains__, _INSTRUCTOR_MARKERS), None):
                self.fail(
                    f"{notebook} contains `{marker}`, which students must not see. Regenerate it: "
                    f"nbgrader generate_assignment {self.coursedir.assignment_id} --force"
                )
        super().copy_files()


class ReleaseFeedback(ExchangeReleaseFeedback):  # type: ignore[misc]
    """A `release_feedback` step that skips submissions that did not arrive through the exchange.

    It logs a warning for each, because the instructor must return that feedback by hand.
    """

    src_path: str  # a glob pattern for the feedback directories

    def copy_files(self) -> None:
        for folder in map(Path, sorted(glob(self.src_path))):
            if self.has_entry(folder):
                self.src_path = escape(str(folder))
                self._take_over_pages(folder)
                super().copy_files()
                self._copy_for_cover_notebook(folder)
            else:
                self.log.warning(
                    "%s was not submitted through the exchange, so you must return this feedback "
                    "yourself",
                    folder,
                )

    def _released_page(self, feedback: Path, notebook: str) -> Path:
        secret = (feedback / SECRET).read_text(encoding="ascii")
        return Path(self.dest_path, f"{notebook_hash(secret=secret, notebook_id=notebook)}.html")

    def _take_over_pages(self, feedback: Path) -> None:
        """Prepare to replace the pages that another grader has released."""
        for name in self.coursedir.assignment_id, *(page.stem for page in feedback.glob("*.html")):
            take_ownership(self._released_page(feedback, name))

    def _copy_for_cover_notebook(self, feedback: Path) -> None:
        """Release a milestone's page also under the name of its top-level notebook."""
        lab = assignment_named(self.coursedir.assignment_id)
        if lab and lab.milestone and (page := self._released_page(feedback, lab.name)).exists():
            shutil.copy(page, self._released_page(feedback, lab.assignment))

    def has_entry(self, feedback: Path) -> bool:
        """Return whether the exchange can deliver this feedback.

        Feedback from earlier versions lacks the submission secret. It is copied from the
        submission, unless a newer submission has replaced that one.
        """
        if (feedback / SECRET).exists():
            if not (feedback / TIMESTAMP).exists():  # the time was unreadable
                (feedback / TIMESTAMP).touch()  # nbgrader needs the file, but only logs its text
            return True
        assignment = self.coursedir.assignment_id
        student = student_of(self.coursedir, "feedback", feedback, assignment)
        submitted = step_directory(self.coursedir, "submitted", student or "", assignment)
        zone = course_settings(self.coursedir).zone
        secret, timestamp = read_secret(submitted), read_timestamp(feedback)
        if secret is None or timestamp is None or timestamp != read_timestamp(submitted, zone):
            return False
        (feedback / SECRET).write_text(secret, encoding="ascii")
        return True
