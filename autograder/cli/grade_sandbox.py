"""The sandbox level of `autograder grade`, which students and instructors both run.

A student may practice on a machine without a sandbox. A submission must not run there unasked,
because it could read or change the course's files.
"""

from __future__ import annotations

import os
from pathlib import Path

import click

from autograder.base.catalog import REPOSITORY
from autograder.cli.runtime import InputError, input_errors
from autograder.cluster.runner.cpu_affinity import CAN_FORK
from autograder.cluster.runner.secret import PUBLIC, course_secret
from autograder.cluster.sandbox import BEST, SANDBOX_LEVELS
from autograder.course.errors import CourseError
from autograder.course.settings.default_secret import DEFAULT_SECRET
from autograder.course.settings.grading_config import UNCONFINED, GradingConfig, probe_sandbox
from autograder.grading.locations import is_own

_COURSE_FILES = "course.toml", DEFAULT_SECRET
_NO_SANDBOX = (
    "No sandbox is available on this machine, so the code could read and change the course's files, "
    "including its secret. Grade on another machine, or use --sandbox none if you trust the code."
)


def has_secret() -> bool:
    """Return whether the environment has a course secret, or raise `InputError` if it is unusable."""
    with input_errors(CourseError):
        GradingConfig().check_secret()
    return course_secret() != PUBLIC


def choose_sandbox(
    requested: str, clock: str, root: Path, has_course: bool, unconfined: bool
) -> str:
    """Return the level at which to grade `root`. Only a practice run may fall back to no sandbox.

    `unconfined` is the course's permission to do so too.
    """
    is_practice = not (has_secret() or has_course or _is_submission(root))
    may_fall_back = is_practice or unconfined
    if not CAN_FORK:
        _prepare_windows(requested, clock, may_fall_back)
        return requested
    if may_fall_back and requested in (BEST, UNCONFINED):
        return requested
    confined = (name for name in SANDBOX_LEVELS if name != UNCONFINED)
    level = probe_sandbox(confined) if requested == BEST else requested
    if level is None:
        raise InputError(_NO_SANDBOX)
    with input_errors(CourseError):
        return GradingConfig(sandbox=level, unconfined=level == UNCONFINED).resolved().sandbox


def _is_submission(root: Path) -> bool:
    """Return whether a directory is someone else's work, because a course's files surround it."""
    root = Path(os.path.abspath(root))
    if is_own(root) or root == REPOSITORY / "solutions":
        return False
    places = Path.cwd(), *root.parents
    return any(os.path.exists(place / name) for place in places for name in _COURSE_FILES)


def _prepare_windows(requested: str, clock: str, may_fall_back: bool) -> None:
    """Reject the settings that need processes, and warn that the code will run in this process."""
    needs = {
        "--clock wall": clock == "wall",
        f"--sandbox {requested}": requested not in (BEST, UNCONFINED),
        "grading with a course secret": has_secret(),
    }
    for setting, is_used in needs.items():
        if is_used:
            raise click.UsageError(f"{setting} is not available on Windows; use Linux or WSL2.")
    if not may_fall_back and requested == BEST:
        raise InputError(_NO_SANDBOX)
    click.echo(
        "Practice grade: on Windows, nodes run inside the autograder, without a sandbox or a limit "
        "on CPU time. Grade only your own code here.",
        err=True,
    )
