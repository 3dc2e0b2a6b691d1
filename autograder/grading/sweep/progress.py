"""The progress of a sweep: a line that is redrawn on a terminal, and appended to a pipe or file."""

from __future__ import annotations

import os
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager, nullcontext

import pytest

from autograder.base import sanitize
from autograder.cluster.runner.interrupts import interrupts_deferred
from autograder.grading.sweep.tally import Tally

_REDRAW_INTERVAL = 0.2  # seconds, on a terminal
_FIRST_LINE_DELAY = 2.0  # seconds, in a pipe; pytest's own output is enough for faster tests
_MIN_LINE_INTERVAL = 30.0  # seconds, in a pipe; the intervals double
_ERASE_LINE = "\x1b[K"


def _can_move_cursor() -> bool:
    if os.name == "nt":  # the classic console prints escape sequences as text
        return "WT_SESSION" in os.environ
    return os.environ.get("TERM") != "dumb"


class Progress:
    """The progress display for one test. It must be closed."""

    def __init__(self, item: pytest.Item, tally: Tally) -> None:
        self._name = item.name
        self._tally = tally
        self._writer = item.config.get_terminal_writer()
        self._capture = item.config.pluginmanager.get_plugin("capturemanager")
        with self._uncaptured():
            is_terminal = sys.stdout.isatty() and _can_move_cursor()
        # With -s, the nodes' output would overwrite a redrawn line.
        self._redraws = is_terminal and item.config.getoption("capture", "no") in ("fd", "sys")
        self._is_drawn = self._has_shown_failure = False
        self._started = time.monotonic()
        self._due = self._started + (_REDRAW_INTERVAL if self._redraws else _MIN_LINE_INTERVAL)

    def update(self) -> None:
        """Show the current counts, if they are due or include the first failure."""
        now = time.monotonic()
        elapsed = now - self._started
        is_news = self._tally.failed and not self._has_shown_failure and elapsed > _FIRST_LINE_DELAY
        if self._tally.is_done or not (is_news or now >= self._due):
            return
        self._has_shown_failure = bool(self._tally.failed)
        self._due = now + (_REDRAW_INTERVAL if self._redraws else max(elapsed, _MIN_LINE_INTERVAL))
        status = self._status(elapsed)
        if self._redraws:
            self._is_drawn = True
            self._draw(sanitize.line(status, self._writer.fullwidth - 1))
            return
        with self._uncaptured():
            if self._writer.width_of_current_line:
                self._writer.line()
            self._writer.line(f"{self._name}: {status}")
            self._writer.flush()

    def close(self) -> None:
        """Erase the line from a terminal."""
        if self._is_drawn:
            self._is_drawn = False
            self._draw("")

    def _status(self, elapsed: float) -> str:
        done, failures = len(self._tally.outcomes()), self._tally.failures()
        text = f"{done:,} of {self._tally.planned:,} runs done, {len(failures):,} failed"
        if failures:
            text += f" (--seed {failures[0].seed})"
        if done and elapsed >= _FIRST_LINE_DELAY:
            left = elapsed / done * (self._tally.planned - done)
            text += f", {left:.0f} s left" if left < 120 else f", {left / 60:.0f} min left"
        return f"{text}: {self._name}" if self._redraws else text

    def _draw(self, text: str) -> None:
        """Replace the line below pytest's unfinished line, and move the cursor back."""
        column = self._writer.width_of_current_line % self._writer.fullwidth
        back = "\x1b[A\r" + (f"\x1b[{column}C" if column else "")
        with self._uncaptured():  # bypasses the writer, which would count these characters
            sys.stdout.write(f"\n{text}{_ERASE_LINE}{back}")
            sys.stdout.flush()

    @contextmanager
    def _uncaptured(self) -> Iterator[None]:
        """Suspend pytest's capturing, which a Ctrl-C in between would leave half restored."""
        capture = self._capture
        with (
            interrupts_deferred(),
            capture.global_and_fixture_disabled() if capture else nullcontext(),
        ):
            yield
