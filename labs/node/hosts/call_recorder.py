"""The statements that a node runs, in order, with the values that each one reads and writes.

Every run of a statement, every input and every step has a number. A value carries the number of its
origin, so the cluster can link the statements without understanding Python.
"""

from __future__ import annotations

import ast
import dis
import inspect
import linecache
from collections import deque
from collections.abc import Iterable
from types import CodeType, FrameType
from typing import Any

from msgspec.structs import replace

from labs.node.hosts.causes import Causes
from labs.node.hosts.control import CallStart, Ending, SourceFile, StepState, Value, Visit
from labs.node.hosts.error_reports import Roots
from labs.node.hosts.read_values import ValueReader
from labs.node.hosts.sessions import current_invocation
from labs.node.hosts.state_values import brief, encodable, form_of, real_id
from labs.node.hosts.statements import Definition, Statement, definitions, statements

MAX_VISITS = 5_000  # in one report; the earliest are dropped
MAX_SOURCE_LINES = 5_000  # of one file
MAX_SOURCE_CHARS = 200  # of one line
MAX_VALUES = 12  # that one statement reads, and that it writes
_LOOPS, _WITHS = (ast.For, ast.AsyncFor), (ast.With, ast.AsyncWith)
_CONDITIONS, _CLAUSES = (ast.If, ast.While), (ast.ExceptHandler, ast.match_case)
_AWAIT_ENDS = StopIteration, StopAsyncIteration
_SUSPENDING = {dis.opmap["YIELD_VALUE"], dis.opmap["RESUME"]}
_RETURNING = {code for name, code in dis.opmap.items() if name.startswith("RETURN")}


class CallRecorder:
    """The statements that a node has run since its last report.

    Attributes:
        stack: The calls that are running, outermost first.
        stretch: A number that grows after each step that is not traced.
    """

    def __init__(self, roots: Roots, causes: Causes, reader: ValueReader) -> None:
        self.causes, self.reader, self._roots = causes, reader, roots
        self.pending: deque[tuple[Call, Visit]] = deque(maxlen=MAX_VISITS)
        self.stack: list[Call] = []
        self.stretch = 0
        self._files: set[str] = set()
        self._sources: list[SourceFile] = []  # not reported yet
        # By the ID of the code, which the state recorder keeps alive.
        self._functions: dict[int, tuple[str, Definition] | None] = {}

    def begin(self, frame: FrameType, code: CodeType) -> Call | None:
        """Return the record for a new call, or None if the code is not that of a `def`."""
        if real_id(code) not in self._functions:
            self._functions[real_id(code)] = self._read(code)
        function = self._functions[real_id(code)]
        return Call(self, *function, frame.f_lineno) if function else None

    def add_changes(self, changes: Iterable[Value]) -> None:
        """Note the fields that the current statement has changed."""
        if self.stack:
            self.stack[-1].visit.changed += changes

    def fill(self, state: StepState) -> None:
        """Move the new statements to a report. One that is still running is reported again later."""
        for call, visit in self.pending:
            if call.start is not None:
                state.calls.append(call.start)
                call.start = None
            state.visits.append(visit)
        state.sources, self._sources = self._sources, []
        self.pending.clear()
        self.reader.renew_budget()
        for call in self.stack:
            call.visit = replace(call.visit, changed=[*call.visit.changed])
            self.pending.append((call, call.visit))

    def _read(self, code: CodeType) -> tuple[str, Definition] | None:
        if not code.co_flags & inspect.CO_NEWLOCALS:  # a module or a class
            return None
        lines = linecache.getlines(code.co_filename)
        functions = definitions("".join(lines))
        node = functions.get(code.co_firstlineno)
        if node is None or node.name != code.co_name:
            return None
        file = encodable(self._roots.shorten(code.co_filename))
        if file not in self._files:
            self._files.add(file)
            texts = (each.expandtabs(4).rstrip() for each in lines[:MAX_SOURCE_LINES])
            cut = [each[: MAX_SOURCE_CHARS + 1] for each in texts]  # the cluster marks the cut
            spans = [(each.lineno, each.end_lineno or 0) for each in functions.values()]
            self._sources.append(SourceFile(file, cut, spans))
        return file, node


class Call:
    """One call of a function, across all of its awaits. It refers to none of the program's objects.

    Attributes:
        start: Its description, until that has been reported.
        visit: Its current or last statement.
    """

    visit: Visit
    _previous: Visit

    def __init__(self, recorder: CallRecorder, file: str, node: Definition, line: int) -> None:
        self._recorder, self._causes, self._lines = recorder, recorder.causes, statements(node)
        self._statement = self._lines.get(line) or self._lines[node.lineno]
        is_whole = self._statement.first == node.lineno  # or it began in a step that was not traced
        self._number = next(self._causes.numbers)
        cause = self._causes.current if recorder.stack else self._causes.waker
        self.start: CallStart | None = CallStart(
            self._number, file, node.name, node.lineno, node.end_lineno or node.lineno,
            cause * is_whole, bool(recorder.stack), current_invocation.get(),
        )  # fmt: skip
        self._bound: dict[str, int] = {}  # the statement that last bound or modified each variable
        self._is_new, self._is_running, self._is_unwinding = is_whole, False, False
        self._raised = ""  # the class of the latest exception
        self._returning: Visit | None = None  # the latest `return`, which a `finally` may follow

    def trace(self, frame: FrameType, event: str, arg: Any) -> None:
        """Record an event of `sys.settrace`."""
        # Python 3.11 has no `call` event if a callee catches an exception from its `await` and returns.
        if not self._is_running:
            self._recorder.stack.append(self)
            self._begin_visit(self._causes.waker * (not self._is_new))
            self.visit.resumes, self._is_new, self._is_running = not self._is_new, False, True
        if event == "line":
            self._is_unwinding = False
            following = self._lines.get(frame.f_lineno, self._statement)
            is_exit = following.kind in _WITHS and self._statement.first in following.body
            if following is not self._statement and not is_exit:
                self._leave(frame, following.first)
                self._statement = following
                self._enter(frame)
        elif event == "return":
            self._return(frame, arg)
        elif event == "exception" and not any(arg[0] is each for each in _AWAIT_ENDS):
            self._raised, self._is_unwinding = form_of(arg[1]).name, True
            self.visit.ending, self.visit.result = Ending.RAISED, self._raised

    def _begin_visit(self, waker: int = 0) -> None:
        number = self._causes.current = next(self._causes.numbers)
        statement = self._statement
        self.visit = Visit(number, self._number, statement.first, statement.last, waker)
        self._recorder.pending.append((self, self.visit))

    def _enter(self, frame: FrameType) -> None:
        self._previous = self.visit
        self._begin_visit()
        if reads := self._statement.reads[:MAX_VALUES]:
            self.visit.read = self._recorder.reader.read(reads, frame, self._bound, self._number)

    def _leave(self, frame: FrameType, following: int) -> None:
        statement, visit, pending = self._statement, self.visit, self._recorder.pending
        kind = statement.kind
        is_skipped = following not in statement.body and statement.last not in statement.body
        # Before Python 3.13 this is a copy, which keeps the old values alive until it is read again.
        scope = frame.f_locals if statement.variables or statement.stores else {}
        if visit.ending is Ending.RAISED:
            self._returning = None
        elif is_skipped and kind in _CLAUSES:
            if pending and pending[-1][1] is visit:
                pending.pop()
                self.visit = self._previous
        elif is_skipped and (kind in _LOOPS or kind in _CONDITIONS):
            visit.ending = Ending.FALSE if kind in _CONDITIONS else Ending.EXHAUSTED
        else:
            if kind in _CONDITIONS and following in statement.body:
                visit.ending = Ending.TRUE
            elif kind is ast.Return:
                self._returning = visit
            self._bind(statement, scope)

    def _bind(self, statement: Statement, scope: dict[str, Any]) -> None:
        visit, reader = self.visit, self._recorder.reader
        if statement.variables:
            names = statement.variables[:MAX_VALUES]
            visit.bound = reader.describe_variables(names, scope)
            # An argument's origin is the cause of the call.
            origin = self._number if statement.is_definition else visit.number
            self._bound.update(dict.fromkeys(statement.variables, origin))
        if statement.stores:
            visit.stores = True
            visit.changed += reader.note_stores(statement.stores, scope, visit.number)

    def _return(self, frame: FrameType, value: object) -> None:
        stack, instruction = self._recorder.stack, frame.f_code.co_code[frame.f_lasti]
        self._is_running = False
        while stack and stack.pop() is not self:
            pass
        if self._is_unwinding or instruction not in _SUSPENDING:
            self._leave(frame, 0)
            self.visit.is_last = True
            if instruction not in _RETURNING:  # a bare `raise` has no event of its own
                self.visit.ending, self.visit.result = Ending.RAISED, self._raised
            elif self._returning is not None:
                self._returning.ending = Ending.RETURNED
                self._returning.result = encodable(brief(value))
                self._causes.current = self._returning.number
        elif self.visit.ending is not Ending.RAISED:
            self.visit.ending = Ending.WAITS
        if stack:
            self._causes.current = stack[-1].visit.number
