"""The choice of the lab in which `autograder next` looks for the student's place."""

from __future__ import annotations

import os
from dataclasses import replace
from pathlib import Path

from autograder.base.catalog import BUILT_IN, LABS, Lab, assignment_named
from autograder.base.main_path import MAIN_LABS, WARM_UP, WARM_UP_LAB, in_path_order
from autograder.base.own_labs import LAB_FILE, register
from autograder.base.shell import quote_path, relative_path
from autograder.cli.own_labs import is_path
from autograder.cli.runtime import InputError
from autograder.grading.course_points import for_practice
from autograder.grading.instructor_tests import check_imports
from autograder.grading.locations import has_labs, lab_at, labs_in, nearest_solution_dir
from autograder.grading.progress.checklist import Checklist, checklist_of, warm_up_checklist


def choose_assignments(name: str | None) -> tuple[Path, list[str]]:
    """Return the solution directory, and the assignments among which to find an unfinished one."""
    here = Path.cwd()
    if name and (is_path(name) or os.path.isfile(Path(name, LAB_FILE))):
        here, name = _named_directory(name), None
    if os.path.isfile(here / LAB_FILE):
        check_imports(register(here))
    root = nearest_solution_dir(here) or (here if has_labs(here) else None)
    if root is None and (own := next(here.glob(f"*/{LAB_FILE}"), None)):
        path = quote_path(f"./{relative_path(own.parent)}")
        raise InputError(f"An instructor's lab needs its directory: autograder next {path}")
    if root is None:
        raise InputError(
            f"{here} has no labs. Change to the directory with your labs, or create one with "
            "`autograder start my-labs`."
        )
    present = _assignments(root)
    if name:
        lab = LABS[WARM_UP_LAB] if name == WARM_UP else assignment_named(name)
        if lab is None or lab.name not in present:
            raise InputError(f"{name!r} is not one of your labs: {', '.join(present)}.")
        return root, [name]
    if (lab := lab_at(here)) and lab.has_suite:
        return root, [WARM_UP, lab.name] if lab.name == WARM_UP_LAB else [lab.name]
    if not present:
        raise InputError(f"The tests of the labs in {root} were not handed out.")
    return root, _main_path(present) or present


def _named_directory(name: str) -> Path:
    """Return a directory that is a lab or has labs. The labs around any other are not the ones meant."""
    path = Path(os.path.abspath(name))
    if not path.is_dir():
        raise InputError(f"{path} is not a directory.")
    has_own_lab = os.path.isfile(path / LAB_FILE) or any(path.glob(f"*/{LAB_FILE}"))
    if not (lab_at(path) or has_labs(path) or labs_in(path) or has_own_lab):
        raise InputError(
            f"{path} is not a student's lab. For an instructor's own lab, name the copy that "
            "students get, such as release/LAB."
        )
    return path


def _assignments(root: Path) -> list[str]:
    """Return the names of the student's labs in the main path's order, beginning with the warm-up."""
    labs = in_path_order(lab for lab in LABS.values() if lab.has_suite and lab_at(root / lab.name))
    names = [lab.name for lab in labs]
    return [WARM_UP, *names] if WARM_UP_LAB in names else names


def _main_path(names: list[str]) -> list[str]:
    """Return the warm-up and the main labs among these names, or nothing if there is no main lab."""
    has_main_lab = any(name in MAIN_LABS for name in names)
    return [name for name in names if name in (WARM_UP, *MAIN_LABS)] if has_main_lab else []


def checklist_named(name: str, root: Path) -> Checklist:
    """Return the checklist of a valid assignment, with the tests of the student's course."""
    if name == WARM_UP:
        return warm_up_checklist()
    lab: Lab | None = assignment_named(name)
    assert lab is not None
    checklist = checklist_of(for_practice(lab, root).lab)
    if not checklist.steps:
        raise InputError(f"All tests of {checklist.name} are hidden.")
    return checklist


def following_lab(checklist: Checklist, root: Path) -> Lab | None:
    """Return the lab after a finished one, if the student has it. An extra leads only to extras."""
    if checklist.lab.milestone:
        is_default = for_practice(replace(checklist.lab, milestone=""), root).lab.milestone
        return None if is_default else LABS[checklist.lab.name]
    present = _assignments(root)
    path = _main_path(present)
    names = path if checklist.name in path else [name for name in present if name not in path]
    later = names[names.index(checklist.name) + 1 :] if checklist.lab.name in BUILT_IN else []
    return LABS[later[0]] if later else None
