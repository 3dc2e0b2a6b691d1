"""The interactive form of `check`: the results, a row of controls, and one selected test in full."""

from __future__ import annotations

import secrets
import threading
from typing import Any

from msgspec.structs import replace

from autograder.base.sanitize import escaped
from autograder.base.verdict import TestVerdict
from autograder.grading.notebook import kernel
from autograder.grading.notebook.check_run import CheckRun
from autograder.grading.notebook.display import CellScreen, ResultsTable
from autograder.grading.notebook.events import Checks
from autograder.report.summary import is_stub, list_problems

_MORE_SEEDS = 9  # three for each network profile
# A reloaded page reconnects its widgets, but no longer updates other outputs. This notice is visible
# only if the output with the class MARK has not arrived.
_RELOADED = """<style>.jp-OutputArea:not(:has(.MARK)) .no-MARK { display: inline !important }</style>
<strong class="no-MARK" style="display: none">These results are from before this page was
reloaded. Run the cell again.</strong>"""


class Panel(CellScreen):
    """A screen with controls, which keep working after the cell has finished."""

    def __init__(self, run: CheckRun) -> None:
        super().__init__(run.table)
        widgets = kernel.widgets()
        self._run, self._request = run, run.request
        self._failed = run.request  # the request that repeats the latest failures
        self._progress = widgets.IntProgress(layout={"width": "8em"})
        self._status, self._reloaded = widgets.HTML(), widgets.HTML(layout={"margin": "0"})
        self._tests = widgets.Dropdown(description="Show", style={"description_width": "initial"})
        self._tests.observe(self._show_selected, "value")
        self._rerun = kernel.button("Rerun failed tests", self._rerun_failed)
        self._more = kernel.button("Try more seeds", self._try_more_seeds)
        self._stop = kernel.button("Stop", self._stop_run)
        self._set_running(True)
        _show(self._stop, False)  # while the cell runs, the kernel's own stop button does that
        controls = [self._rerun, self._more, self._tests, self._progress, self._stop, self._status]
        row = widgets.HBox(controls, layout={"flex_flow": "row wrap", "grid_gap": "0 0.5em"})
        self._controls = widgets.VBox([row, self._reloaded])
        kernel.display_controls(self._controls)
        self._details: Any = None  # the handle of the selected test's output

    def update(self, board: ResultsTable, verdict: TestVerdict | None = None) -> None:
        super().update(board, verdict)
        self._progress.max, self._progress.value = len(board.tests) or 1, len(board.verdicts)

    def finish(self) -> None:
        """Show the first failure of the run that has ended, and enable the controls."""
        table = self._run.table
        failed = [test.name for test in table.failed if test.is_attempted]
        is_first = self._run.request is self._request
        # Only a finished rerun clears a failure, because a pass on other seeds may be luck.
        is_rerun = self._run.request is self._failed
        if is_first or (table.state == "done" if is_rerun else failed):
            skipped = [n for n in table.tests if table.state == "done" and n not in table.verdicts]
            self._failed = replace(self._run.request, part="", tests=(*failed, *skipped))
        labels = {
            test.name: heading.partition(":")[0]
            for heading, group in list_problems(table.lab, table.explained)
            for test in group
            if not is_stub(test)
        }
        names = dict.fromkeys([*labels, *table.outputs])
        options = [(f"{labels.get(name, 'Output')}: {name}", name) for name in names]
        prompt = [("the printed output of…", "")] if names and not labels else []
        self._tests.options = prompt + options
        self._tests.index = 0 if options else None
        self._show_selected()
        self._set_running(False)
        # If nothing is written yet, there is nothing to rerun.
        _show(self._controls, not (is_first and failed and not labels))

    def _set_running(self, is_running: bool) -> None:
        self._rerun.disabled = is_running or not self._failed.tests
        _show(self._tests, not is_running and bool(self._tests.options))
        _show(self._progress, is_running)
        _show(self._stop, is_running)
        self._more.disabled = is_running

    def _show_selected(self, _change: object = None) -> None:
        """Display the selected test."""
        run, name = self._run, self._tests.value
        html = text = ""
        if name in run.table.verdicts:
            html, text = run.details(name)._repr_html_(), repr(run.details(name))
        mark, self._reloaded.value = f"shown-{secrets.token_hex(4)}", ""
        data = {"text/html": f'<div class="{mark}">{html}</div>', "text/plain": text}
        if self._details is None:  # a console would ignore an update
            self._details = kernel.display(data, raw=True, display_id=True)
        else:
            self._details.update(data, raw=True)
        self._reloaded.value = _RELOADED.replace("MARK", mark)

    def _rerun_failed(self) -> None:
        self._start(self._failed, "Only the failed tests, same seeds")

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
        self._set_running(True)
        self._status.value = f"{title}: running"
        self.update(self._run.table)
        self._show_selected()  # which clears the earlier failure
        threading.Thread(target=self._execute, args=[title], daemon=True).start()

    def _execute(self, title: str) -> None:
        try:
            self._run.execute(self)
            text = f"{title}: {self._run.table.state}"
        except Exception as error:  # a thread has no cell that could show it
            text = f"The tests could not run: {error}"
        self._status.value = f'<span role="status">{escaped(text)}</span>'
        self.finish()


def _show(widget: Any, is_shown: bool) -> None:
    widget.layout.display = None if is_shown else "none"
