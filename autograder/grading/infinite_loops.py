"""The pytest plugin that reports an infinite loop after one wait, instead of one wait per test."""

from __future__ import annotations

import signal
import sys
import threading
import traceback
from collections.abc import Generator
from pathlib import Path
from types import FrameType

import pytest

from autograder.base.attached_debugger import is_debugger_attached
from autograder.base.verdict import AFTER_LOOP
from autograder.base.wording import counted
from autograder.cluster.hosts import watchdog
from autograder.cluster.hosts.inline import InlineHost
from autograder.cluster.hosts.loop_guard import LoopGuard
from autograder.grading.cluster_fixture import is_cluster_test
from autograder.grading.options import lab_options
from autograder.grading.tests import skip_reason
from autograder.report.wrapping import wrap

STUCK_PROPERTY = "stuck"  # marks a test whose reported run has `Outcome.is_stuck`
_CATEGORY = "not run"
_TICK = 0.1  # CPU seconds


class InfiniteLoops:
    """A plugin that skips a lab's remaining tests once a node is stuck, unless `--maxfail` is given.

    Each process decides alone, so parallel workers wait once each.
    """

    def __init__(self) -> None:
        self._stuck: set[Path] = set()  # the directories of the tests

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_call(self, item: pytest.Item) -> Generator[None]:
        if not is_cluster_test(item):
            return (yield)
        option = lab_options(item.config)
        if item.path.parent in self._stuck:
            pytest.skip(AFTER_LOOP)
        try:
            if option.host != "inline" or not option.root or not _TimerGuard.is_available():
                return (yield)
            with _TimerGuard(Path(option.root).resolve()):
                return (yield)
        except pytest.fail.Exception:  # an optional test never raises it, and so stops no other
            if option.maxfail is None and STUCK_PROPERTY in dict(item.user_properties):
                self._stuck.add(item.path.parent)
            raise

    @pytest.hookimpl(tryfirst=True)
    def pytest_report_teststatus(self, report: pytest.TestReport) -> tuple[str, str, str] | None:
        return (_CATEGORY, "-", _CATEGORY.upper()) if skip_reason(report) == AFTER_LOOP else None

    def pytest_terminal_summary(self, terminalreporter: pytest.TerminalReporter) -> None:
        if skipped := terminalreporter.stats.get(_CATEGORY):
            text = f"{counted(len(skipped), 'test')} {AFTER_LOOP}, or add --maxfail=0."
            terminalreporter.line(f"\n{wrap(text)}", yellow=True)


class _TimerGuard(LoopGuard):
    """A context manager that gives inline nodes the CPU limit of a step, except under a debugger."""

    @staticmethod
    def is_available() -> bool:
        is_main = threading.current_thread() is threading.main_thread()
        is_needed = InlineHost.loop_guard is None and not is_debugger_attached()
        return is_main and is_needed and hasattr(signal, "setitimer")

    def __enter__(self) -> None:
        InlineHost.loop_guard = self
        self._handler = signal.signal(signal.SIGPROF, self._on_tick)
        self._timer = signal.setitimer(signal.ITIMER_PROF, _TICK, _TICK)

    def __exit__(self, *error: object) -> None:
        signal.setitimer(signal.ITIMER_PROF, *self._timer)
        signal.signal(signal.SIGPROF, self._handler or signal.SIG_DFL)
        InlineHost.loop_guard = None

    def reset(self) -> None:
        super().reset()
        self._seconds = 0.0

    def _on_tick(self, number: int, frame: FrameType | None) -> None:
        callers = (each.f_code for each, _ in traceback.walk_stack(frame))
        if frame is None or sys.gettrace() or InlineHost.run_as.__code__ not in callers:
            return
        self._seconds += _TICK
        if self._seconds > watchdog.CPU_LIMIT / 2 and (stack := self._stack(frame)):
            # The loop is in the innermost call that has not returned since the previous tick.
            lasting = [each for each in stack if each in self._loops]
            self._loops = {each: each.f_lasti for each in reversed(lasting or stack)}
            if self._seconds > watchdog.CPU_LIMIT:
                self._stop(stack)
