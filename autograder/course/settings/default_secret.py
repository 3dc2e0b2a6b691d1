"""The secret of a course that names none, so that no class is graded on the public seeds."""

from __future__ import annotations

import os
from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from autograder.base.shell import display_path
from autograder.cluster.runner.secret import VARIABLE, new_secret
from autograder.course.errors import CourseError
from autograder.course.files import is_shared, share
from autograder.course.settings.grading_config import GradingConfig

DEFAULT_SECRET = "secret-of-course"


def with_secret(config: GradingConfig, course: Path, log: Callable[[str], None]) -> GradingConfig:
    """Return options that have a secret. Unless one is named, it is in the directory `course`.

    That file is created on first use, which is reported to `log`.

    Raises:
        CourseError: If the file cannot be created.
    """
    if config.secret_path() or os.environ.get(VARIABLE):
        return config
    file = course / DEFAULT_SECRET
    try:
        course.mkdir(parents=True, exist_ok=True)
        with suppress(FileExistsError):
            new_secret(file)
            if is_shared(course):
                share(file)
            log(f"Created the course's secret in {display_path(file)}. Keep it from students.")
    except OSError as error:
        raise CourseError(
            f"The course's secret cannot be created in {display_path(file)}: {error.strerror}. "
            "Create one elsewhere with `autograder secret new FILE`, and name it as secret_file "
            "in course.toml."
        ) from None
    return replace(config, secret_file=file)
