"""The protection of a course's confidential directories on a machine that has other accounts.

Each command creates its own output as private. Earlier releases did not, so the commands of the weekly
routine also close the existing directories. Only the topmost directory changes, which hides everything
below it. Nodes never read these directories: a sandbox gets a copy of the files that it needs.
"""

from __future__ import annotations

import os
import stat
from pathlib import Path

from autograder.base.catalog import Lab, assignment_named
from autograder.base.own_labs import ADDED_DIR
from autograder.course.files import make_private, private_directory
from autograder.course.lms.report import FILE_NAME
from autograder.course.submissions.batches import batches_of
from autograder.course.submissions.import_log import log_directory


def protect_course(results: Path, assignment: str) -> None:
    """Make every lab's results private, and the directories with an assignment's submissions."""
    for directory in results.glob("*"):
        if directory.name == assignment or assignment_named(directory.name):
            make_private(directory)
    for batch in batches_of(results, assignment):
        make_private(log_directory(batch))
        if (results / assignment / FILE_NAME).exists():
            make_private(batch)
        elif batch.is_dir():
            _protect_unimported(batch)
    make_private(results.parent / ADDED_DIR)


def _protect_unimported(batch: Path) -> None:
    """Close a directory of submissions to the accounts that cannot hand in work there."""
    statuses = [each.stat() for each in (batch, *filter(os.path.isdir, batch.glob("*")))]
    if not any(each.st_mode & stat.S_IWOTH or each.st_uid != os.geteuid() for each in statuses):
        make_private(batch, has_group=any(each.st_mode & stat.S_IWGRP for each in statuses))


def prepare_results(results: Path, lab: Lab) -> Path:
    """Protect a course and a lab's hidden tests, and return the lab's private results directory."""
    private_directory(results / lab.assignment)
    protect_course(results, lab.assignment)
    protect_hidden_tests(lab)
    return results / lab.assignment


def protect_hidden_tests(lab: Lab) -> None:
    """Make a lab's hidden tests private. At the sandbox level `uid`, nodes can read public files."""
    if lab.hidden_tests:
        make_private(Path(lab.hidden_tests))
    if lab.directory and (parent := Path(lab.directory).parent).name == ADDED_DIR:
        make_private(parent)
