"""The pytest plugin that writes a failure's page: where an option asks for it, or else in a cache.

A page contains the student's source, so it is cached beside that source only in the user's own labs.
If pytest is run on another directory, such as a submission, the page goes to pytest's cache. Grading
names no directory as the user's own and has no such cache, so it leaves no page.
"""

from __future__ import annotations

import os
from collections.abc import Callable
from pathlib import Path
from typing import cast

import pytest

from autograder.base.catalog import LABS
from autograder.base.sanitize import MAX_SENTENCE, line
from autograder.base.verdict import TestVerdict
from autograder.cluster.runner.outcome import Outcome
from autograder.cluster.runner.secret import PUBLIC
from autograder.grading.course_points import is_working_in
from autograder.grading.instructor_tests import lab_name
from autograder.grading.options import lab_options
from autograder.grading.progress.changes import Edit
from autograder.grading.progress.checklist import checklist_of
from autograder.grading.progress.memory import CACHE_DIR, Memory
from autograder.grading.progress.page_cache import MAX_PAGES, PageCache
from autograder.grading.progress.stages import is_load_error
from autograder.grading.sources import read_program
from autograder.grading.suite_session import suite_session
from autograder.report.states.edits import Edits
from autograder.report.summary import is_stub

PICTURES_HELP = "save the debugger's page of every failure in DIR"
_PYTEST_CACHE = "failures"


class FailurePages:
    """A pytest plugin that writes pages. A page that fails never changes a test's report otherwise.

    Attributes:
        edit_before: The function that finds the edit since the last pass, given a lab and a failure.
        limits_figures: Whether even a figure with recorded code must be small, because it is stored.
    """

    NAME = "autograder-pages"

    def __init__(self, config: pytest.Config) -> None:
        self._config, self._option = config, lab_options(config)
        self._cached = 0
        self.edit_before: Callable[[str, TestVerdict], Edit | None] = self._remembered_edit
        self.limits_figures = True

    @property
    def is_own(self) -> bool:
        """Whether the tests run on the user's own labs."""
        return self._own_root() is not None

    def edits(self, item: pytest.Item, verdict: TestVerdict, outcome: Outcome) -> Edits | None:
        """Return the lines that changed since the last pass, if the run has recorded code to mark."""
        has_code = verdict.failure and _has_code(outcome)
        edit = self.edit_before(lab_name(item.path), verdict) if has_code else None
        return edit.marks() if edit else None

    def write(
        self,
        item: pytest.Item,
        verdict: TestVerdict,
        outcome: Outcome,
        edits: Edits | None,
        is_shown: bool,
    ) -> str:
        """Write a failure's files, and return the link to its page, the reason why it has none, or ""."""
        figures, pictures, lab = self._option.figures, self._option.pictures, lab_name(item.path)
        is_requested = figures is not None or pictures is not None
        if not outcome.trace.events or not (is_requested or (is_shown and _needs_page(verdict))):
            return ""
        try:
            if not is_requested:
                return self._write_to_cache(lab, verdict, outcome, edits)
            from autograder.report.diagram_files import save_figure, save_page  # slow to import

            if figures is not None:
                is_whole = not self.limits_figures and _has_code(outcome)
                save_figure(Path(figures), lab, verdict, outcome, edits, is_whole)
            if pictures is not None:
                return save_page(Path(pictures), lab, verdict, outcome, edits).resolve().as_uri()
        except OSError as error:
            return line(f"not written: {error}", MAX_SENTENCE)
        except Exception as error:  # it must not hide the test's failure
            return line(f"not drawn, because of an internal error: {error!r}", MAX_SENTENCE)
        return ""

    def _write_to_cache(
        self, lab: str, verdict: TestVerdict, outcome: Outcome, edits: Edits | None
    ) -> str:
        # More pages would evict the first ones, whose links are in the same report.
        if self._cached == MAX_PAGES or (directory := self._cache_directory(lab)) is None:
            return ""
        from autograder.report.diagram_files import failure_page  # slow to import

        self._cached += 1
        cache = PageCache(directory, read_program(suite_session(self._config).root, [lab]))
        return cache.store(verdict, failure_page(lab, verdict, outcome, edits)).as_uri()

    def _cache_directory(self, lab: str) -> Path | None:
        if root := self._own_root():
            return (root / lab if (root / lab).is_dir() else root) / CACHE_DIR
        cache: pytest.Cache | None = getattr(self._config, "cache", None)  # its plugin may be off
        is_inside = self._config.rootpath.is_relative_to(suite_session(self._config).root)
        return None if cache is None or is_inside else cache.mkdir(_PYTEST_CACHE)

    def _own_root(self) -> Path | None:
        if (named := self._option.own_root) is not None:
            return Path(os.path.abspath(named)) if named else None
        session = suite_session(self._config)
        is_near = is_working_in(session.root) or session.root.parent == Path.cwd()
        return session.root if is_near and session.secret == PUBLIC else None

    def _remembered_edit(self, lab: str, verdict: TestVerdict) -> Edit | None:
        if (root := self._own_root()) is None or lab not in LABS or not LABS[lab].has_suite:
            return None
        files = suite_session(self._config).root
        return Memory(checklist_of(LABS[lab]), root, files).edit_before(verdict)


def failure_pages(config: pytest.Config) -> FailurePages:
    """Return the `FailurePages` of a pytest run."""
    return cast(FailurePages, config.pluginmanager.get_plugin(FailurePages.NAME))


def _has_code(outcome: Outcome) -> bool:
    return bool(outcome.states and outcome.states.steps)


def _needs_page(test: TestVerdict) -> bool:
    """Return whether a failure has a run to examine. A hidden test has no command, and gets no page."""
    return bool(test.failure and test.command) and not (is_stub(test) or is_load_error(test))
