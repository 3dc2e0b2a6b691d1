"""The pytest plugin that prints warnings about the solution directory after the test results."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from autograder.base.catalog import LABS
from autograder.base.sanitize import MAX_SENTENCE, line
from autograder.grading.locations import is_own
from autograder.grading.notebook.file_sync import sync_warnings
from autograder.grading.own_tests import find_test_files
from autograder.grading.selection import is_course_file
from autograder.grading.source_warnings import OUTDATED, find_notices, is_outdated
from autograder.report.wrapping import wrap


class Notices:
    """A pytest plugin that prints `find_notices`, and reports unrun test files and outdated labs."""

    def __init__(self, root: Path) -> None:
        self._root = root

    @pytest.hookimpl(trylast=True)
    def pytest_terminal_summary(
        self, terminalreporter: pytest.TerminalReporter, config: pytest.Config
    ) -> None:
        """Print the warnings for the labs whose tests were selected."""
        paths = [Path(os.path.abspath(argument.partition("::")[0])) for argument in config.args]
        own = [path for path in paths if not is_course_file(path)]
        labs = [name for name in LABS if any(path.parent.name == name for path in paths)]
        notices = find_notices(self._root, labs or (LABS if own else ()), own)
        for lab in labs:
            notices += [
                line(each, MAX_SENTENCE) for each in sync_warnings(self._root / lab, LABS[lab])
            ]
        if not own and not is_own(self._root):
            notices += [
                line(
                    f"{file.parent.name}/{file.name} was not run, because it is outside your labs/ and "
                    "would have no sandbox. If you wrote it, pass its path to pytest.",
                    MAX_SENTENCE,
                )
                for file in find_test_files(self._root / lab for lab in labs)[:1]
            ]
        if notices:
            terminalreporter.section("warnings about your files", yellow=True)
        for notice in notices:
            terminalreporter.line(wrap(notice), yellow=True)
        if is_own(self._root) and is_outdated(self._root):
            terminalreporter.line(wrap(OUTDATED), yellow=True)
