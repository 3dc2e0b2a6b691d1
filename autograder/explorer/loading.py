"""Loading of scenarios: a lab's, from `autograder/suites/LAB/explore.py`, or a user's own file."""

from __future__ import annotations

import importlib
import sys
import traceback
from collections.abc import Mapping
from pathlib import Path
from types import ModuleType

from autograder.base.catalog import LABS, SUITES
from autograder.base.text_files import NotText, declares_encoding, decode_text
from autograder.explorer.scenario import Scenario
from labs.node.hosts.load import compile_source

_USER_MODULE = "user_scenarios"


class CannotExplore(Exception):
    """The scenario or the options are invalid. The message explains why."""

    def _render_traceback_(self) -> list[str]:
        """Make IPython show only the message."""
        return [f"{type(self).__name__}: {self}"]


def explorable_labs() -> list[str]:
    """Return the labs that have a scenario in this copy of the course."""
    return [
        n
        for n, lab in LABS.items()
        if lab.has_suite and (SUITES / n / "scenarios/explore.py").is_file()
    ]


def lab_scenarios(lab: str) -> dict[str, Scenario]:
    """Return a lab's scenarios by name. The first is the default."""
    if lab not in (labs := explorable_labs()):
        raise CannotExplore(
            f"there is no scenario for {lab!r} in this copy of the course. "
            f"The labs that have one are: {', '.join(labs) or 'none'}."
        )
    return _scenarios_in(
        vars(importlib.import_module(f"autograder.suites.{lab}.scenarios.explore"))
    )


def lab_of(scenario: Scenario) -> str:
    """Return the lab that a scenario belongs to, or "" for a user's own."""
    file = Path(scenario.test.__code__.co_filename)
    return file.relative_to(SUITES).parts[0] if file.is_relative_to(SUITES) else ""


def file_scenarios(path: Path) -> dict[str, Scenario]:
    """Execute a Python file and return its scenarios by name. The first is the default."""
    filename = str(path.absolute())
    module = sys.modules[_USER_MODULE] = ModuleType(_USER_MODULE)
    module.__file__ = filename
    del module.__spec__  # on Python 3.15, tracebacks warn about a spec that is None
    try:
        source = path.read_bytes()
    except OSError as error:
        raise CannotExplore(f"cannot read {path}: {error.strerror}.") from None
    try:
        text = source if declares_encoding(source) else decode_text(source)
        exec(compile_source(text, filename), vars(module))
    except NotText as error:
        raise CannotExplore(f"{path}: {error}.") from None
    except (Exception, SystemExit) as error:
        frames = traceback.extract_tb(error.__traceback__)
        lines = [f":{frame.lineno}" for frame in frames if frame.filename == filename]
        place = f"{path}{lines[-1] if lines else ''}"
        raise CannotExplore(f"{place}: {type(error).__name__}: {error}") from None
    if scenarios := _scenarios_in(vars(module)):
        return scenarios
    raise CannotExplore(
        f'{path} has no scenario. Write @scenario("drop") above an async def that takes a cluster.'
    )


def select(scenarios: Mapping[str, Scenario], name: str, where: str) -> Scenario:
    """Return the named scenario, or the first one if `name` is empty."""
    if name and name not in scenarios:
        raise CannotExplore(f"{where} has no scenario {name!r}. It has: {', '.join(scenarios)}.")
    return scenarios[name or next(iter(scenarios))]


def _scenarios_in(namespace: Mapping[str, object]) -> dict[str, Scenario]:
    return {value.name: value for value in namespace.values() if isinstance(value, Scenario)}
