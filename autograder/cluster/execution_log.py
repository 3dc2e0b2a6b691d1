"""The `ExecutionLog`, which links the statements that the nodes report to each other and to the trace."""

from __future__ import annotations

import functools
import itertools
import os
from collections import deque
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import TypeVar

from autograder.base.catalog import given_file, own_files
from autograder.base.sanitize import line
from autograder.cluster.execution import MAX_TEXT, Call, Function, Origin, Visit
from autograder.cluster.states import States
from autograder.cluster.trace import Event
from labs.node.hosts import control
from labs.node.hosts.call_recorder import MAX_SOURCE_CHARS, MAX_SOURCE_LINES

MAX_VISITS = 500_000  # in one run
_VISIT_BYTES = 400  # a statement with longer values counts as several
MAX_SOURCE_FILES = 50
_MAX_CACHED = 1_000  # functions
T = TypeVar("T")


@dataclass
class _Process:
    """The numbers of one incarnation of a node, and the causes of its output that is not traced yet."""

    origins: dict[int, Origin] = field(default_factory=dict)
    calls: dict[int, Call] = field(default_factory=dict)
    senders: deque[Visit] = field(default_factory=deque)
    tellers: deque[Visit] = field(default_factory=deque)
    waiter: Visit | None = None


class ExecutionLog:
    """The builder of `States.execution` and of each step's visits."""

    def __init__(self, states: States) -> None:
        self._states, self._execution = states, states.execution
        self._event_numbers = itertools.count()
        self._processes: dict[str, _Process] = {}
        self._visits, self._function = 0, functools.lru_cache(_MAX_CACHED)(_function)

    def restart(self, node: str) -> None:
        """Forget the numbers that a node has used."""
        self._processes[node] = _Process()

    def origin(self, node: str, number: int, step: int) -> Visit:
        """Return the statement with a number, or else the beginning of a step."""
        origin = self._processes[node].origins.get(number)
        return origin if isinstance(origin, Visit) else self._states.steps[step].visits[0]

    def add(self, index: int, report: control.Report, state: control.StepState) -> None:
        """Record the statements in a report of a step, before its messages are sent."""
        step = self._states.steps[index]
        process = self._processes[step.node]
        process.origins[state.number] = step.visits[0]
        step.is_traced &= state.is_traced and self._visits < MAX_VISITS
        for number, position in state.inputs[: len(step.received)]:
            if 0 <= position < len(step.received):
                process.origins[number] = step.received[position]
        for source in state.sources:
            self._add_source(source)
        if step.is_traced:
            starts = {each.number: each for each in state.calls}
            self._visits += max(
                len(state.visits), len(control.encode(state.visits)) // _VISIT_BYTES
            )
            for visit in state.visits:
                self._add_visit(process, index, visit, starts.pop(visit.call, None))

        def cause(number: int) -> Visit:
            """Return a statement, unless library code has acted on it in a later step."""
            origin = self.origin(step.node, number, index)
            return origin if origin.call or origin.step == index else step.visits[0]

        process.senders = deque(map(cause, state.senders))
        process.tellers = deque(map(cause, state.tellers))
        process.waiter = cause(state.current)
        for response, number in zip(report.responses, state.responders, strict=False):
            self._execution.responders[response.number] = cause(number)

    def watch(self, event: Event) -> None:
        """Link an event of the trace to the statement that has caused it."""
        index = next(self._event_numbers)
        if (process := self._processes.get(event.node)) is None:
            return
        if event.kind == "send" and event.message and process.senders:
            sender = self._execution.senders[event.message.number] = process.senders.popleft()
            sender.sent = _extended(sender.sent, event.message.number)
        elif event.kind == "told" and process.tellers:
            self._execution.actors[index] = process.tellers.popleft()
        elif event.kind in ("disk", "file") and event.access and process.waiter:
            self._execution.actors[index] = process.waiter
            if event.kind == "disk":
                self._execution.disk_uses.append((event.access, process.waiter))

    def note_input(self, index: int) -> None:
        """Record that a step receives its messages. No statement has handled them yet."""
        step = self._states.steps[index]
        for number in step.received:
            self._execution.receivers.setdefault(number, []).append(step.visits[0])

    def _add_source(self, source: control.SourceFile) -> None:
        files, name = self._execution.files, source.name
        if name in files or len(files) >= MAX_SOURCE_FILES or name != line(name, MAX_TEXT):
            return
        if name in own_files() or not os.path.exists(given_file(name)):
            lines = [line(each, MAX_SOURCE_CHARS) for each in source.lines[:MAX_SOURCE_LINES]]
            files[name] = control.SourceFile(name, lines, source.functions[:MAX_SOURCE_LINES])

    def _add_visit(
        self, process: _Process, index: int, raw: control.Visit, start: control.CallStart | None
    ) -> None:
        origins, step = process.origins, self._states.steps[index]
        if start is not None:
            self._add_call(process, step.node, start)
        call, known = process.calls.get(raw.call), origins.get(raw.number)
        if call is None or not call.function.first <= raw.first <= raw.last <= call.function.last:
            cause = origins.get(raw.call)  # the code is provided, so its caller gets the credit
            origins[raw.number] = cause if isinstance(cause, Visit) else step.visits[0]
        elif isinstance(known, Visit) and known.call is call:  # a file operation has split it
            known.raw = raw
        else:
            visit = origins[raw.number] = Visit(index, len(step.visits), call, raw, origins)
            if call.visits and raw.resumes:
                visit.beginning = call.visits[-1].beginning or call.visits[-1]
            if not call.visits and call.caller:
                call.caller.callees = _extended(call.caller.callees, call)
            self._note_receiver(visit, origins.get(raw.waker) if call.visits else call.cause)
            call.visits.append(visit)
            step.visits.append(visit)

    def _add_call(self, process: _Process, node: str, start: control.CallStart) -> None:
        cause = process.origins[start.number] = process.origins.get(start.cause)
        source = self._execution.files.get(start.file)
        if source and 0 < start.first <= start.last <= len(source.lines):
            function = self._function(start.file, start.name, start.first, start.last)
            call = Call(function, node, start.invocation, cause, start.is_nested)
            process.calls[start.number] = call

    def _note_receiver(self, visit: Visit, cause: Origin) -> None:
        """Note the handler of a message, or the innermost statement that has waited for a reply."""
        if isinstance(cause, int) and (receivers := self._execution.receivers.get(cause)):
            receivers[-1] = visit


def _function(file: str, name: str, first: int, last: int) -> Function:
    return Function(file, line(name, MAX_TEXT), first, last)


def _extended(items: Sequence[T], item: T) -> list[T]:
    extended = items if isinstance(items, list) else []
    extended.append(item)
    return extended
