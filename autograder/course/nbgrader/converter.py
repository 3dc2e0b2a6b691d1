"""The base class of our converters, which passes all assignments but the labs to nbgrader's own."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from fnmatch import fnmatchcase
from glob import glob, has_magic
from logging import DEBUG, LogRecord
from pathlib import Path
from typing import Any, ClassVar

from nbgrader.converters import BaseConverter, NbGraderException
from traitlets.utils.importstring import import_item

from autograder.base.catalog import REPOSITORY, Lab, assignment_named
from autograder.base.own_labs import ADDED_DIR, LAB_FILE
from autograder.course.errors import CourseError
from autograder.course.nbgrader.assignments import (
    Labs,
    check_cells,
    course_settings,
    is_lab,
    lab_notebooks,
    source_notebooks,
)
from autograder.course.nbgrader.paths import step_directory
from autograder.course.nbgrader.sharing import group_access, take_ownership
from autograder.course.privacy import protect_hidden_tests
from autograder.course.settings.course_toml import CourseSettings, SettingsError
from autograder.course.stubs import StubsError
from autograder.course.stubs.guidance import Guidance, installed_guidance, read_edition, rewrite_in
from autograder.grading.locations import is_clone

# nbgrader logs these for every student or file, which would bury the warnings.
_ROUTINE_MESSAGES = (
    "Autograding %s",
    "Converting notebook",
    "Copying %s",
    "Creating/updating student",
    "Overwriting files with master",
    "Removing existing assignment",
    "Sanitizing %s",
    "Setting destination file permissions",
    "Skipping existing assignment",
    "%s submitted at",
    "Updating/creating assignment",
    "Using late submission penalty method",
    "Writing %i bytes",
)


class LabConverter(BaseConverter):  # type: ignore[misc]  # nbgrader has no types
    """A converter that calls `start_lab` or `start_homework` for each selected assignment."""

    standard: ClassVar[type[BaseConverter]]  # the class that this one replaces
    input_step: ClassVar[str]
    settings = CourseSettings()
    lab: Lab
    _guidance = Guidance()

    def start(self) -> None:
        """Convert the assignments, and then raise `NbGraderException` if any of them failed."""
        pattern, failures = self.coursedir.assignment_id, []
        options = self.trait_values(config=True)
        for name in self._selected_assignments():
            self.coursedir.assignment_id = name
            try:
                self._start_assignment(name)
            except (CourseError, SettingsError, StubsError) as error:
                failures.append(self.failure(str(error)))
            except NbGraderException as error:
                failures.append(error)
            finally:
                self.coursedir.assignment_id = pattern
                for key, value in options.items():  # a lab's preprocessors are only for that lab
                    if getattr(self, key) is not value:
                        setattr(self, key, value)
        if failures:
            raise failures[0]

    def start_lab(self) -> None:
        """Run nbgrader's loop over `lab`."""
        super().start()

    def start_homework(self) -> None:
        """Run nbgrader's own converter, with the options that this one has received."""
        converter = self.standard(coursedir=self.coursedir, parent=self.parent, config=self.config)
        for key in converter.trait_names(config=True):
            if (value := getattr(self, key)) is not None:
                setattr(converter, key, value)
        converter.start()

    def set_permissions(self, assignment_id: str, student_id: str) -> None:
        """Give a finished directory the course's mode, outlines and approaches."""
        directory = Path(self._format_dest(assignment_id, student_id))
        for path in list(directory.rglob("*")) if self.coursedir.groupshared else ():
            take_ownership(path)
        if guidance := self.course_guidance():
            rewrite_in(directory, guidance.apply)
        super().set_permissions(assignment_id, student_id)

    def course_guidance(self) -> Guidance | None:
        """Return the help that this step's output should have, or None to keep that of its input."""
        return self._guidance if self.settings.mode or self._guidance != Guidance() else None

    def find_lab(self) -> Lab:
        """Return the lab or milestone with the assignment's name."""
        return self.settings.assignment(self.coursedir.assignment_id)

    def require_source(self) -> None:
        """Raise `CourseError` unless the lab's source has its notebook once, and nothing private."""
        name = self.lab.name
        source = step_directory(self.coursedir, "source", ".", name)
        notebooks = lab_notebooks(self.coursedir, name)
        if not notebooks:
            raise CourseError(
                f"{source} has no readable notebook of the lab. Restore it, or run "
                f"`autograder add-lab {name}`."
            )
        checks = [id for path in notebooks for id in check_cells(path) or ()]
        if len(set(checks)) < len(checks):
            listed = " and ".join(map(str, notebooks))
            raise CourseError(f"A check in {listed} would count twice. Remove the copy.")
        secret = self.settings.grading_config(self.lab).secret_path()
        for setting, path in (("hidden_tests", self.lab.hidden_tests), ("secret_file", secret)):
            if path and Path(path).resolve().is_relative_to(source.resolve()):
                raise CourseError(
                    f"{setting}: students would receive {path} with the lab or its feedback. Use a "
                    "place outside the source directory."
                )

    def failure(self, sentence: str) -> NbGraderException:
        """Log an error and return the exception that ends the command."""
        self.log.error(sentence)
        return NbGraderException(sentence)

    @contextmanager
    def hiding_messages(self, *phrases: str) -> Iterator[None]:
        """Drop the log messages that contain one of the phrases, except with `--debug`."""
        is_debugging = getattr(self.parent, "log_level", None) in (DEBUG, "DEBUG")

        def is_shown(record: LogRecord) -> bool:
            return is_debugging or not any(phrase in str(record.msg) for phrase in phrases)

        self.log.addFilter(is_shown)
        try:
            yield
        finally:
            self.log.removeFilter(is_shown)

    def _start_assignment(self, name: str) -> None:
        if is_lab(self.coursedir, name):
            self.settings = course_settings(self.coursedir)
            self.lab = self.find_lab()
            protect_hidden_tests(self.lab)
            self._guidance = _guidance_for(self.settings)
            with group_access(self.coursedir), self.hiding_messages(*_ROUTINE_MESSAGES):
                self.start_lab()
            return
        source = step_directory(self.coursedir, "source", ".", name)
        if (source / LAB_FILE).is_file() and lab_notebooks(self.coursedir, name):
            raise CourseError(f"{ADDED_DIR}/{name} is missing. Restore it, or add the lab again.")
        # A clone's homework may be based on a lab's notebook, but `./lock` is the lab itself.
        if not Labs(parent=self).require_unconfined or assignment_named(Path(name).name.lower()):
            for path in lab_notebooks(self.coursedir, name):
                raise CourseError(
                    f"{path} is a lab's notebook, which works only in an assignment with the lab's "
                    f"name, not in {name!r}."
                )
        self.start_homework()

    def _selected_assignments(self) -> list[str]:
        """Expand the assignment's ID, which nbgrader reads as a glob pattern."""
        course, pattern = self.coursedir, self.coursedir.assignment_id
        if not has_magic(pattern):
            return [pattern]
        step = getattr(course, f"{self.input_step}_directory")
        student = "." if self.input_step == "source" else course.student_id
        layout = re.compile(
            course.format_path(re.escape(step), ".*", "(?P<name>[^/]*)", True) + "/"
        )
        matches = map(layout.fullmatch, glob(course.format_path(step, student, "*") + "/"))
        names = {match["name"] for match in matches if match}
        return sorted(
            name
            for name in names
            if fnmatchcase(name, pattern)
            and (is_lab(course, name) or source_notebooks(course, name))
        ) or [pattern]


def _guidance_for(settings: CourseSettings) -> Guidance:
    """Return the course's guidance. A clone's `_config.yml` applies even before `autograder stubs`."""
    edition = read_edition(REPOSITORY) if is_clone(REPOSITORY) else installed_guidance()
    return edition.for_course(settings.outlines, settings.approaches, settings.mode)


def is_kind(preprocessor: Any, kinds: type | tuple[type, ...]) -> bool:
    """Return whether a configured preprocessor, given by name, class or instance, is of some class."""
    found = import_item(preprocessor) if isinstance(preprocessor, str) else preprocessor
    return issubclass(found if isinstance(found, type) else type(found), kinds)


def without(preprocessors: Iterable[Any], *kinds: type) -> list[Any]:
    """Return the preprocessors that are not of these classes."""
    return [each for each in preprocessors if not is_kind(each, kinds)]
