"""The runs of the live terminal: a walk for each version of the code, which cancels the last walk.

A walk waits for its tests, so it runs in a thread. The tests run in a process of their own, which a
newer save kills. Its replacement has started beforehand, because starting takes longer than most tests.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

from autograder.grading.notebook.file_sync import counted_files
from autograder.grading.progress.checklist import Checklist
from autograder.grading.progress.memory import Memory
from autograder.grading.progress.standing import Standing
from autograder.grading.progress.tester_process import TesterProcess
from autograder.grading.progress.walk import Edited, Walk, job_for

_SPARE_DELAY = 0.7  # seconds; an earlier start would slow down the awaited test


class Runs:
    """The walks of one checklist. Only the event loop's thread may use it, and it must be closed.

    It passes each standing of the newest walk to `notify`, and that walk's exception to `fail`.
    """

    def __init__(
        self,
        checklist: Checklist,
        root: Path,
        notify: Callable[[Standing], None],
        fail: Callable[[Exception], None],
    ) -> None:
        self._checklist, self._root, self._notify, self._fail = checklist, root, notify, fail
        self._loop = asyncio.get_running_loop()
        self._walks = ThreadPoolExecutor(1)  # so that each walk reads its predecessor's record
        self._others = ThreadPoolExecutor()
        self._example = job_for(Memory(checklist, root), [checklist.steps[0].tests[:1]])
        self._processes: set[TesterProcess] = set()
        self._active: TesterProcess | None = None
        self._spare: TesterProcess | None = None
        self._timer: asyncio.TimerHandle | None = None

    def restart(self, forgets: bool = False) -> None:
        """Cancel the walk, and begin another. With `forgets`, no result on this code is reused."""
        if self._active:
            self._discard(self._active)
        tester = self._active = self._take()
        self._walks.submit(self._walk, tester, forgets)

    def discard_spare(self) -> None:
        """Drop the process that waits for the next save, because it has loaded an outdated file."""
        if self._spare:
            self._discard(self._spare)
            self._spare = None

    def close(self) -> None:
        """Kill all processes, and wait for the threads."""
        if self._timer:
            self._timer.cancel()
        self._active = None
        for tester in [*self._processes]:
            self._discard(tester)
        self._walks.shutdown()
        self._others.shutdown()

    def _take(self) -> TesterProcess:
        self._start_spare()
        tester, self._spare = self._spare, None
        assert tester is not None
        self._timer = self._loop.call_later(_SPARE_DELAY, self._start_spare)
        return tester

    def _start_spare(self) -> None:
        if self._timer:
            self._timer.cancel()
        if self._spare is None:
            self._spare = TesterProcess(self._example)
            self._processes.add(self._spare)

    def _discard(self, tester: TesterProcess) -> None:
        if tester in self._processes:
            self._processes.remove(tester)
            tester.kill()
            self._others.submit(tester.close)

    def _walk(self, tester: TesterProcess, forgets: bool) -> None:
        def post(function: Callable[[], None]) -> None:
            self._loop.call_soon_threadsafe(lambda: function() if tester is self._active else None)

        def notify(standing: Standing) -> None:
            post(lambda: self._notify(standing))

        try:
            with counted_files(self._root) as files:
                memory = Memory(self._checklist, self._root, files)
                if forgets:
                    memory.distrust_results()
                walk = Walk(memory, tester, notify)
                notify(standing := walk.run())
                for later in walk.look_further(standing):
                    notify(later)
        except Edited:
            post(self.restart)
        except Exception as error:  # after `restart`, the killed process causes one
            post(partial(self._fail, error))
