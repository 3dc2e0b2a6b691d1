"""The functions that a course's `nbgrader_config.py` calls.

They import the rest of the package only after `protect`, so that a failed import stops the command.
"""

from __future__ import annotations

import re
from importlib.util import find_spec
from pathlib import Path
from typing import TYPE_CHECKING

from autograder.course.errors import CourseError
from autograder.course.nbgrader.guard import protect

if TYPE_CHECKING:
    from traitlets.config import Config

_OLDEST, _TOO_NEW = (0, 9, 5), (0, 10)  # as in pyproject.toml


def enable_labs() -> None:
    """Make nbgrader grade the labs with their suites. No setting or other assignment is affected."""
    protect()
    install()


def configure(config: Config, folder: Path) -> None:
    """Enable the labs, and give the settings that `config` lacks the values for a clone in `folder`.

    Raises:
        SettingsError: If course.toml is invalid. In a configuration file, the command stops instead.
    """
    is_protected = protect()
    install()
    from autograder.course.nbgrader.assignments import load_course_settings

    if not is_protected:
        load_course_settings(folder)
    course = config.CourseDirectory
    course.setdefault("root", str(folder))
    course.setdefault("course_id", "distributed-systems")
    if (folder / "labs" / "node").is_dir() or not (folder / "source").is_dir():
        course.setdefault("source_directory", "labs")
    if course.get("source_directory") == "labs":
        config.Labs.setdefault("require_unconfined", True)
    _state_defaults(config)


def install() -> None:
    """Patch nbgrader in this process, or raise `CourseError` if the patches do not fit it."""
    require_supported_version()
    from autograder.course.nbgrader.patches import apply_patches

    apply_patches()


def require_supported_version() -> None:
    """Raise `CourseError` unless the patches were written for the installed version of nbgrader."""
    from autograder.base.project import install_command

    oldest, too_new = (".".join(map(str, each)) for each in (_OLDEST, _TOO_NEW))
    remedy = f"Run `{install_command(f'nbgrader>={oldest},<{too_new}')}`"
    if find_spec("nbgrader") is None:
        raise CourseError(f"nbgrader is missing. {remedy}, or install the labs where nbgrader is.")
    from nbgrader import __version__

    if not _OLDEST <= tuple(map(int, re.findall(r"\d+", __version__)[:3])) < _TOO_NEW:
        raise CourseError(f"The labs do not work with nbgrader {__version__}. {remedy}.")


def _state_defaults(config: Config) -> None:
    """Copy some of nbgrader's defaults into `config`, because released files may edit them in place."""
    from nbgrader.converters import Autograde, GenerateAssignment, GenerateFeedback

    config.Autograde.setdefault("exclude_overwriting", {})
    for converter, name in (
        (GenerateAssignment, "preprocessors"),
        (Autograde, "autograde_preprocessors"),
        (GenerateFeedback, "preprocessors"),
    ):
        kinds = converter.class_traits()[name].default()
        names = [f"{kind.__module__.rpartition('.')[0]}.{kind.__name__}" for kind in kinds]
        config[converter.__name__].setdefault(name, names)
