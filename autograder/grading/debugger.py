"""The `--break-at` option, which replays a run on the inline host and opens pdb in one step."""

from __future__ import annotations

import inspect
import pdb  # noqa: T100
import sys
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path
from types import FrameType, TracebackType
from typing import Any

import pytest

from autograder.cluster.replay_plan import Plan
from autograder.cluster.runner.outcome import Outcome
from autograder.cluster.runner.recording import with_states
from autograder.cluster.runner.runs import Runner
from autograder.cluster.runner.variants import Test
from autograder.cluster.states import States
from autograder.report.states.moments import NoSuchMoment
from autograder.report.states.text import describe_step
from labs.node.hosts.error_reports import Roots

_HINT = (
    "pdb stops before the step's first line. n: next line, p self.x: print, c: continue, q: quit"
)
_DIFFERS = (
    "pdb needs the inline host, on which this run differs. Add --host inline to see the times and "
    "message numbers of that run, or iterate over sets in sorted order."
)


def debug(
    config: pytest.Config,
    runner: Runner,
    test: Test,
    outcome: Outcome,
    plan: Plan | None,
    step: int,
    owner: str | None,
) -> None:
    """Replay a recorded run, and stop in the step `step`, or in the last step of `owner` until then.

    Raises:
        NoSuchMoment: If none of the program's code runs in that step, or the inline run differs.
    """
    states = outcome.states or States()
    index = step if owner is None else states.last_step(owner, step)
    if index is None or not (states.steps[index].ran or states.steps[index].is_start):
        raise NoSuchMoment(
            "None of your code runs in that step. A late reply, for example, is ignored."
        )
    inline = Runner(replace(runner.settings, host="inline", transcripts=False))
    capture: Any = config.pluginmanager.get_plugin("capturemanager")

    def before_step(number: int) -> None:
        if number == index:
            print("", *describe_step(states, index), _HINT, sep="\n")
            _stop_at_next_line([runner.settings.root, runner.settings.given])

    try:
        if runner.settings.host != "inline":
            _require_same_run(inline, test, outcome, plan)
        if capture is not None:
            capture.suspend_global_capture(in_=True)
        with_states(inline, test, outcome, plan, before_step, around=None)
    finally:
        sys.settrace(None)
        inline.close()


def _require_same_run(inline: Runner, test: Test, outcome: Outcome, plan: Plan | None) -> None:
    states = with_states(inline, test, outcome, plan, around=None).states
    if states is None or not states.steps:
        raise NoSuchMoment(_DIFFERS)


class _Debugger(pdb.Pdb):
    """A pdb that accepts the paths in reports, and whose stack and steps stay inside the program."""

    def __init__(self, folders: Sequence[Path], roots: Roots) -> None:
        super().__init__()
        self._folders, self._roots = folders, roots

    def lookupmodule(self, filename: str) -> str | None:
        paths = (base / filename for base in (*self._folders, self._folders[0].parent))
        found = next((path for path in paths if path.is_file()), None)
        return str(found.resolve()) if found else super().lookupmodule(filename)

    def stop_here(self, frame: FrameType) -> bool:
        return self._roots.own(frame.f_code.co_filename) and super().stop_here(frame)

    def get_stack(
        self, f: FrameType | None, t: TracebackType | None
    ) -> tuple[list[tuple[FrameType, int]], int]:
        stack, index = super().get_stack(f, t)
        own = (n for n, (frame, _) in enumerate(stack) if self._roots.own(frame.f_code.co_filename))
        first = min(index, next(own, index))
        return stack[first:], index - first


def _stop_at_next_line(folders: Sequence[Path]) -> None:
    """Open pdb at the next line of a function of the program."""
    roots = Roots(*map(str, folders))

    def on_call(frame: FrameType, event: str, arg: object) -> Any:
        is_function = frame.f_code.co_flags & inspect.CO_NEWLOCALS  # not a module or a class body
        return on_line if is_function and roots.own(frame.f_code.co_filename) else None

    def on_line(frame: FrameType, event: str, arg: object) -> Any:
        if event != "line" or sys.gettrace() is not on_call:
            return on_line
        debugger = _Debugger(folders, roots)
        debugger.set_trace(frame)
        return debugger.trace_dispatch(frame, event, arg)

    sys.settrace(on_call)
