"""An excerpt of the student's code for a failure report.

A run stops at its first failure, and code that has worked many times by then is rarely the cause. So the
excerpt has the calls that most recently reached a new line. A slow or stalled run is often explained by
repetition instead, so its excerpt also has the calls whose timers expired most. The excerpt is evidence,
and blames no line.
"""

from __future__ import annotations

import functools
from collections import defaultdict
from collections.abc import Callable, Collection, Iterator, Sequence
from typing import NamedTuple

from autograder.checkers.history import Operation
from autograder.checkers.labels import counted
from autograder.cluster.states import States
from autograder.failure import Failure, Kind
from autograder.report.states.text import describe_change
from autograder.sanitize import line
from labs.node.hosts.control import TASKS, CodePath, SourceLine

MAX_ROWS = 16  # no further call is quoted after this many, for all programs together
MAX_LINES = 12  # the last ones of a call
_MAX_PROGRAMS = 2  # with more suspects, each excerpt would be too short
_MAX_VALUE_CHARS = 110


class _Call(NamedTuple):
    """The lines of one function that a task ran in one step."""

    step: int
    owner: str
    lines: list[SourceLine]


def code_excerpt(
    states: States,
    failure: Failure,
    history: Sequence[Operation],
    is_students: Callable[[str], bool],
) -> str:
    """Quote the student's files on the node at fault, or else in each program that may be at fault.

    Return "" if a traceback explains the failure, or if the code is not recorded.
    """
    programs = [(failure.at_fault,)] if failure.at_fault else failure.suspects
    if failure.kind is Kind.ERROR or not states.has_all_paths or len(programs) > _MAX_PROGRAMS:
        return ""
    end = len(states.steps) if failure.moment is None else states.step_at(failure.moment) + 1
    rows: list[str] = []
    for ids in programs:
        calls = _Calls(states, functools.cache(is_students))
        for index, owner, path in _paths(states, end, history, ids):
            calls.add(index, owner, path)
        rows += calls.quote(failure.kind, MAX_ROWS // len(programs))
    return "\n".join(rows)


def _paths(
    states: States, end: int, history: Sequence[Operation], ids: Collection[str]
) -> Iterator[tuple[int, str, CodePath]]:
    """Yield the paths of some nodes or clients, each with its step and its owner."""
    for index, step in enumerate(states.steps[:end]):
        for path in step.paths:
            number, owner = path.invocation, step.node
            if number is not None and 0 <= number < len(history) and owner not in ids:
                owner = history[number].client
            if owner in ids:
                yield index, owner, path


class _Calls:
    """The calls of one program that are worth quoting."""

    def __init__(self, states: States, is_students: Callable[[str], bool]) -> None:
        self._states, self._is_students = states, is_students
        self._wakeups = {(step.node, step.begin) for step in states.steps}
        self._seen: set[SourceLine] = set()
        self._newest: list[_Call] = []  # the calls that reached a new line, oldest first
        self._delays: dict[tuple[str, SourceLine], list[int]] = defaultdict(list)  # by owner
        self._waits: dict[tuple[str, SourceLine], _Call] = {}  # the last call that set each timer

    def add(self, step: int, owner: str, path: CodePath) -> None:
        calls: dict[tuple[str, str], _Call] = {}
        for each in path.lines:
            if each.text and self._is_students(each.file):
                key = each.file, each.function
                calls.setdefault(key, _Call(step, owner, [])).lines.append(each)
        for call in reversed(calls.values()):  # so that a caller precedes its helpers
            if not self._seen.issuperset(call.lines):
                self._seen.update(call.lines)
                self._newest.append(call)
        for each, start, due in path.timers:
            has_expired = 0 <= start < due and (self._states.steps[step].node, due) in self._wakeups
            if has_expired and (each.file, each.function) in calls:
                self._delays[owner, each].append(due - start)
                self._waits[owner, each] = calls[each.file, each.function]

    def quote(self, kind: Kind, room: int) -> list[str]:
        is_timing = kind in (Kind.COST, Kind.PROGRESS)
        calls = self._newest[::-1]
        if is_timing and self._waits:
            most = max(self._waits, key=lambda timer: len(self._delays[timer]))
            longest = max(self._waits, key=lambda timer: max(self._delays[timer]))
            calls[:0] = [self._waits[each] for each in (most, longest) if self._delays[each][1:]]
        rows: list[str] = []
        shown: set[SourceLine] = set()
        for call in calls:
            if len(rows) < room and not shown.issuperset(call.lines):
                shown.update(call.lines)
                rows += self._rows(call, is_timing)
        return rows

    def _rows(self, call: _Call, is_timing: bool) -> Iterator[str]:
        lines = call.lines[-MAX_LINES:]
        now, first = self._states.steps[call.step].begin / 1e6, lines[0]
        part = "the end of " * (len(lines) < len(call.lines))
        yield f"at {now:.3f} s, {call.owner} ran {part}{first.function} in {first.file}:"
        margin = min(len(each.text) - len(each.text.lstrip()) for each in lines)
        for each in lines:
            yield f"{each.number:>4}| {each.text[margin:]}"
            wait = is_timing and (self._timers(call, each) or self._waiting(call, each))
            if note := wait or self._value(call, each):
                yield f"      -> {note}"

    def _timers(self, call: _Call, source: SourceLine) -> str:
        if not (delays := self._delays.get((call.owner, source))):
            return ""
        bounds = dict.fromkeys(f"{each / 1e6:.4g}" for each in (min(delays), max(delays)))
        return f"its timer of {' to '.join(bounds)} s expired {counted(len(delays), 'time')}"

    def _waiting(self, call: _Call, source: SourceLine) -> str:
        states, place = self._states, f"{source.function}, {source.file}:{source.number}"
        tasks = states.owners[states.steps[call.step].node].children.get(TASKS)
        count = tasks and tasks.children.get(place)
        is_waiting = count and count.text(len(states.steps))
        return "a task was waiting here when the test ended" if is_waiting else ""

    def _value(self, call: _Call, source: SourceLine) -> str:
        for field in self._states.changes(call.step):
            is_cause = field.line(call.step).startswith(f"{source.file}:{source.number} ")
            if is_cause and field.owner == call.owner:
                return line(describe_change(self._states, field, call.step), _MAX_VALUE_CHARS)
        return ""
