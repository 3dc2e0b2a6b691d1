"""The interactive form of `check`: the results, a row of controls, and one selected test in full."""

from __future__ import annotations

import secrets
import threading
from typing import Any

from msgspec.structs import replace

from autograder.grading.notebook import kernel
from autograder.grading.notebook.check_run import CannotCheck, CheckRun
from autograder.grading.notebook.display import CellScreen, ResultsTable, folded
from autograder.grading.notebook.events import Checks
from autograder.report.summary import group_failures
from autograder.sanitize import escaped
from autograder.verdict import TestVerdict

_MORE_SEEDS = 9  # three for each network profile
_NOTHING = {"text/plain": ""}


class Panel(CellScreen):
    """A screen with controls, which keep working after the cell has finished."""

    def __init__(self, run: CheckRun) -> None:
        super().__init__(run.table)
        widgets = kernel.widgets()
        self._run, self._request = run, run.request
        self._failed = run.request  # the request that repeats the latest failures
        self._progress = widgets.IntProgress(layout={"width": "8em"})
        self._status = widgets.HTML()
        self._tests = widgets.Dropdown(description="Show", style={"description_width": "initial"})
        self._tests.observe(self._show_selected, "value")
        self._rerun = kernel.button("Rerun failed tests", self._rerun_failed)
        self._more = kernel.button("Try more seeds", self._try_more_seeds)
        self._stop = kernel.button("Stop", self._stop_run)
        self._controls = [self._rerun, self._more, self._stop, self._tests]
        self._enable()
        row = widgets.HBox([*self._controls, self._progress], layout={"flex_flow": "row wrap"})
        kernel.display_controls(widgets.VBox([row, self._status]))
        self._details = kernel.display(_NOTHING, raw=True, display_id=True)

    def update(self, board: ResultsTable, verdict: TestVerdict | None = None) -> None:
        super().update(board, verdict)
        self._progress.max, self._progress.value = len(board.tests) or 1, len(board.verdicts)

    def finish(self) -> None:
        """Show the first failure of the run that has ended, and enable the controls."""
        table = self._run.table
        failed = [test.name for test in table.failed if test.is_attempted]
        if table.state == "done" or not self._failed.tests:
            self._failed = replace(self._run.request, part="", tests=tuple(failed))
        printed = [name for name in table.outputs if name not in failed]
        self._tests.options = [
            (f"{table.verdicts[name].status} {name}", name) for name in (*failed, *printed)
        ]
        self._tests.index = 0 if failed else None
        self._show_selected()
        self._enable(self._more)
        self._rerun.disabled = not self._failed.tests
        self._tests.disabled = not self._tests.options

    def _enable(self, *enabled: Any) -> None:
        for control in self._controls:
            control.disabled = control not in enabled

    def _show_selected(self, _change: object = None) -> None:
        """Display the selected test, and the text of other failures for a notebook that is reopened."""
        run, name = self._run, self._tests.value
        if name not in run.table.verdicts:
            self._details.update(_NOTHING, raw=True)
            return
        selected, firsts = (
            run.details(name),
            [group[0] for group in group_failures(run.table.failed)],
        )
        others = "\n\n".join(repr(run.details(each.name)) for each in firsts if each.name != name)
        html = selected._repr_html_() + folded("Other failures", others)
        self._details.update({"text/html": html, "text/plain": repr(selected)}, raw=True)

    def _rerun_failed(self) -> None:
        self._start(self._failed, "Failed tests, on the same seeds")

    def _try_more_seeds(self) -> None:
        seed, seeds = secrets.randbelow(10**6), max(_MORE_SEEDS, self._request.seeds or 0)
        self._start(replace(self._request, seed=seed, seeds=seeds), f"With {seed=}, {seeds=}")

    def _stop_run(self) -> None:
        self._run.stop()

    def _start(self, request: Checks, title: str) -> None:
        """Run tests in a thread, because the kernel must stay free to receive a click on Stop."""
        if self._more.disabled:  # a second click arrived before the button was disabled
            return
        earlier, self._run = self._run.table, CheckRun(request)
        self._run.table.continue_from(earlier)
        self._enable(self._stop)
        self._status.value = f"{title}: running"
        self.update(self._run.table)
        threading.Thread(target=self._execute, args=[title], daemon=True).start()

    def _execute(self, title: str) -> None:
        table = self._run.table
        try:
            self._run.execute(self)
            text = f"{title}: {table.summary().partition(': ')[2]}."
            if table.state == "done" and not table.failed and self._run.request is self._failed:
                text += " Run the cell again to check all of its tests."
        except (CannotCheck, OSError) as error:
            text = f"The tests could not run: {error}"
        self.finish()
        self._status.value = f'<strong role="status">{escaped(text)}</strong>'
