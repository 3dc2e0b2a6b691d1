"""The progress of a pytest run, which decides the failure that is explained and shown."""

from __future__ import annotations

import os
from collections.abc import Iterable
from dataclasses import replace
from pathlib import Path

import pytest

from autograder.base.catalog import Lab
from autograder.base.verdict import TestVerdict
from autograder.grading.course_points import PointsError, for_practice, is_working_in
from autograder.grading.options import lab_options
from autograder.grading.progress.checklist import checklist_of
from autograder.grading.progress.memory import Memory
from autograder.grading.progress.stages import progress_of_run
from autograder.report.progress import Progress


def progress_of_session(
    config: pytest.Config, lab: Lab, tests: Iterable[TestVerdict]
) -> Progress | None:
    """Return a student's progress, if the run is of their whole lab or part, and is not verbose."""
    option = lab_options(config)
    if not option.by_step or option.keyword or config.getoption("verbose", 0) > 0:
        return None
    root = Path(os.path.abspath(option.root))
    lab = replace(lab, milestone=(option.milestone or "").removeprefix(f"{lab.name}-"))
    try:
        lab = for_practice(lab, root if is_working_in(root) else None).lab
    except PointsError:
        return None
    return progress_of_run(lab, root, tests, part=option.step or "")


def edit_fields(config: pytest.Config, lab: Lab, test: TestVerdict) -> dict[str, str]:
    """Return a failure's fields about the student's last edit, if `autograder next` has recorded a pass."""
    root = Path(os.path.abspath(lab_options(config).root or ""))
    edit = is_working_in(root) and Memory(checklist_of(lab), root).edit_before(test)
    return edit.fields() if edit else {}
