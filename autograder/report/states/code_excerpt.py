"""An excerpt of the student's code for a failure report.

It begins with the step of the mistake, or the last step if the check does not know that moment. Code that
has worked many times is rarely the cause, so it continues with the calls that most recently reached a new
line. A slow run is explained by repetition instead, so there the calls that waited most come second. The
excerpt is evidence, and blames no line.
"""

from __future__ import annotations

import functools
import re
from collections import defaultdict
from collections.abc import Callable, Collection, Iterator, Sequence
from itertools import pairwise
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
_MAX_LAST_CALLS = 2
_MAX_VALUE_CHARS = 110
_COMMENT = re.compile(r"""  # [^"']*$""")  # with a quote, it could be part of a string
_CLAUSE = re.compile(r" *(except|case) .*:(  # .*)?")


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
    has_traceback = failure.kind is Kind.ERROR and failure.exception
    if has_traceback or not states.has_all_paths or len(programs) > _MAX_PROGRAMS:
        return ""
    end = len(states.steps) if failure.moment is None else states.step_at(failure.moment) + 1
    rows: list[str] = []
    for ids in programs:
        calls = _Calls(states, functools.cache(is_students))
        for index, owner, path in _paths(states, end, history, ids):
            calls.add(index, owner, path)
        rows += calls.quote(failure, MAX_ROWS // len(programs))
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
            if owner in ids and not _is_probe(path):
                yield index, owner, path


def _is_probe(path: CodePath) -> bool:
    """Return whether a test merely read some properties through `Cluster.ask`."""
    is_asked = path.invocation is not None and path.invocation < 0
    return is_asked and all(each.text.lstrip().startswith("return ") for each in path.lines)


def _in_reading_order(lines: list[SourceLine]) -> list[SourceLine]:
    """Move the first line of a long statement before its other lines, which Python may run first."""
    ordered: list[SourceLine] = []
    for each in lines:
        position = len(ordered)
        while position and each.text.endswith(("(", "[", "{")):
            previous = ordered[position - 1]
            if previous.number < each.number or _indent(previous) <= _indent(each):
                break
            position -= 1
        ordered.insert(position, each)
    return ordered


def _without_noise(lines: list[SourceLine]) -> list[SourceLine]:
    """Omit `try`, and each `except` or `case` that was passed over for the next one."""

    def is_noise(each: SourceLine, following: SourceLine) -> bool:
        are_clauses = all(_CLAUSE.fullmatch(e.text) for e in (each, following))
        return each.text.strip() == "try:" or (are_clauses and _indent(each) == _indent(following))

    kept = [each for each, following in pairwise(lines) if not is_noise(each, following)]
    return kept + lines[-1:]


def _indent(source: SourceLine) -> int:
    return len(source.text) - len(source.text.lstrip())


class _Calls:
    """The calls of one program that are worth quoting."""

    def __init__(self, states: States, is_students: Callable[[str], bool]) -> None:
        self._states, self._is_students = states, is_students
        self._wakeups = {(step.node, step.begin) for step in states.steps}
        self._seen: set[SourceLine] = set()
        self._newest: list[_Call] = []  # the calls that reached a new line, oldest first
        self._latest: dict[tuple[str, str], _Call] = {}  # in the last step, by function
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
        if calls:
            self._latest = {key: e for key, e in self._latest.items() if e.step == step} | calls
        for each, start, due in path.timers:
            has_expired = 0 <= start < due and (self._states.steps[step].node, due) in self._wakeups
            if has_expired and (each.file, each.function) in calls:
                self._delays[owner, each].append(due - start)
                self._waits[owner, each] = calls[each.file, each.function]

    def quote(self, failure: Failure, room: int) -> list[str]:
        is_timing = failure.kind in (Kind.COST, Kind.PROGRESS)
        is_slow = failure.kind is Kind.COST or (is_timing and failure.moment is None)
        calls = [*self._last_step(), *self._slowest() * is_slow, *reversed(self._newest)]
        rows: list[str] = []
        shown: set[SourceLine] = set()
        for call in calls:
            if len(rows) < room and not shown.issuperset(call.lines):
                shown.update(call.lines)
                rows += self._rows(call, is_timing)
        return rows

    def _last_step(self) -> list[_Call]:
        """Return a few calls of the last step, preferably new ones, and no getters."""
        calls = [call for call in self._latest.values() if call.lines[1:] or call in self._newest]
        return sorted(calls, key=lambda call: call not in self._newest)[:_MAX_LAST_CALLS]

    def _slowest(self) -> list[_Call]:
        """Return the calls with the most frequent and the longest of the timers that kept expiring."""
        delays = {timer: each for timer, each in self._delays.items() if each[1:]}
        most = sorted(delays, key=lambda timer: len(delays[timer]))[-1:]
        longest = sorted(delays, key=lambda timer: max(delays[timer]))[-1:]
        return [self._waits[timer] for timer in (*most, *longest)]

    def _rows(self, call: _Call, is_timing: bool) -> Iterator[str]:
        whole = _without_noise(_in_reading_order(call.lines))
        lines = whole[-MAX_LINES:]
        now, first = self._states.steps[call.step].begin / 1e6, lines[0]
        part = "the end of " * (len(lines) < len(whole))
        yield f"at {now:.3f} s, {call.owner} ran {part}{first.function} in {first.file}:"
        margin = min(map(_indent, lines))
        for each in lines:
            yield f"{each.number:>4}| {_COMMENT.sub('', each.text[margin:])}"
            wait = is_timing and (self._timers(call, each) or self._waiting(call, each))
            if note := wait or self._value(call, each):
                yield f"      -> {note}"

    def _timers(self, call: _Call, source: SourceLine) -> str:
        if not (delays := self._delays.get((call.owner, source))):
            return ""
        bounds = dict.fromkeys(f"{each / 1e6:.4g}" for each in (min(delays), max(delays)))
        times = counted(len(delays), "time")
        return f"its timer of {' to '.join(bounds)} s expired {times} before the failure"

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
