"""The statements that each call of a function runs and their effects, as the trace function sees them."""

from __future__ import annotations

import ast
import dis
import inspect
import itertools
import linecache
from collections import Counter
from types import CodeType, FrameType
from typing import Any

from msgspec.structs import replace

from labs.node.hosts.control import CodePath, FunctionSource, Visit
from labs.node.hosts.error_reports import Roots
from labs.node.hosts.sessions import current_invocation
from labs.node.hosts.state_values import brief, encodable, form_of, real_id
from labs.node.hosts.statements import Statement, definitions, statements
from labs.node.hosts.virtual_loop import SECOND, VirtualLoop

MAX_PATHS = 300  # in one report
MAX_FUNCTION_LINES = 400
MAX_SOURCE_CHARS = 200
_MAX_DESCRIBED = 20  # runs of a statement in one report; later ones get no variables
_MAX_EFFECTS = 6  # of one statement
_MIN_WAIT = SECOND // 100  # a shorter one is the network's or the disk's usual delay
_LOOPS, _WITHS = (ast.For, ast.AsyncFor), (ast.With, ast.AsyncWith)


class CodePaths:
    """The calls of a node that have made progress since its last report."""

    def __init__(self, loop: VirtualLoop, roots: Roots) -> None:
        self.loop, self._roots = loop, roots
        self.pending: dict[object, Call] = {}
        self.described: Counter[int] = Counter()  # by the ID of the statement
        self.running: dict[int, int] = {}  # the numbers of the calls on the stack, by frame ID
        self._numbers = itertools.count(1)
        self._sources: list[FunctionSource] = []  # not reported yet
        # By the ID of the code, which the recorder keeps alive.
        self._functions: dict[int, tuple[FunctionSource, dict[int, Statement]] | None] = {}

    def begin(self, code: CodeType, caller: FrameType | None) -> Call | None:
        """Return the record for a new call, or None if the code is not that of a `def`."""
        if real_id(code) not in self._functions:
            self._functions[real_id(code)] = self._read(code)
        function = self._functions[real_id(code)]
        return Call(self, next(self._numbers), *function, self._site(caller)) if function else None

    def _site(self, frame: FrameType | None) -> tuple[int, int] | None:
        """Return the number of a frame's call and its current line."""
        if frame is None or real_id(frame) not in self.running:
            return None
        return self.running[real_id(frame)], frame.f_lineno

    def take(self) -> tuple[list[CodePath], list[FunctionSource]]:
        """Return the paths that have grown since the last call, and the source of new functions."""
        paths = [call.path() for call in [*self.pending.values()][-MAX_PATHS:]]
        sources, self._sources, self.pending = self._sources, [], {}
        self.described.clear()
        self.running.clear()
        return paths, sources

    def _read(self, code: CodeType) -> tuple[FunctionSource, dict[int, Statement]] | None:
        if not code.co_flags & inspect.CO_NEWLOCALS:  # a module or a class
            return None
        lines = linecache.getlines(code.co_filename)
        node = definitions("".join(lines)).get(code.co_firstlineno)
        if node is None or node.name != code.co_name:
            return None
        lines = lines[node.lineno - 1 : node.end_lineno][:MAX_FUNCTION_LINES]
        margin = lines[0][: node.col_offset]
        texts = [each.removeprefix(margin).expandtabs(4).rstrip() for each in lines]
        texts = [each[: MAX_SOURCE_CHARS + 1] for each in texts]  # the cluster marks the cut
        file = encodable(self._roots.shorten(code.co_filename))
        self._sources.append(FunctionSource(file, node.lineno, node.name, texts))
        return self._sources[-1], statements(node)


class Call:
    """One call of a function, across all of its awaits. It refers to none of the program's objects.

    Attributes:
        effects: The descriptions of what the current statement has done so far.
        has_changed: Whether one of them is a new value of an existing field.
    """

    def __init__(
        self,
        paths: CodePaths,
        number: int,
        source: FunctionSource,
        lines: dict[int, Statement],
        caller: tuple[int, int] | None,
    ) -> None:
        self._paths, self._number, self._source, self._lines = paths, number, source, lines
        self._invocation, self._caller = current_invocation.get(), caller
        self._visits: dict[int, Visit] = {}  # by first line, with the latest last
        self._statement, self._since = lines[source.first], paths.loop.now
        self._returning = 0  # the line of the latest `return`, which a `finally` may follow
        self._raised, self._is_unwinding, self._is_over = "", False, False
        self.effects: list[str] = []
        self.has_changed = False

    def trace(self, frame: FrameType, event: str, arg: Any) -> None:
        """Record an event of `sys.settrace`."""
        self._paths.pending[self._number] = self
        self._paths.running[real_id(frame)] = self._number
        if event == "line":
            self._is_unwinding = False
            self._reach(frame, self._lines.get(frame.f_lineno, self._statement))
        elif event == "exception":
            if arg[0] is not StopIteration and arg[0] is not StopAsyncIteration:  # an await's end
                self._raised, self._is_unwinding = form_of(arg[1]).name, True
        elif event == "return":
            self._paths.running.pop(real_id(frame), None)
            instruction = dis.opname[frame.f_code.co_code[frame.f_lasti]]
            if self._is_unwinding or instruction not in ("YIELD_VALUE", "RESUME"):
                self._end(frame, instruction.startswith("RETURN"), arg)

    def path(self) -> CodePath:
        """Return the whole call so far."""
        visits = dict(self._visits)
        if not self._is_over:
            self._add_visit(visits)
        function = self._source.file, self._source.first
        return CodePath(
            self._number,
            self._invocation,
            function,
            [*visits.values()],
            self._is_over,
            self._caller,
        )

    def _reach(self, frame: FrameType, following: Statement) -> None:
        is_exit = following.kind in _WITHS and self._statement.first in following.body
        if following is self._statement or is_exit:
            return
        self._leave(frame, following.first)
        self._statement, self._since, self._raised = following, self._paths.loop.now, ""
        names, self.has_changed = frame.f_globals, False
        self.effects = _values(following.constants, names) if following.constants else []

    def _leave(self, frame: FrameType, following: int) -> None:
        statement, paths = self._statement, self._paths
        is_skipped = following not in statement.body and statement.last not in statement.body
        # Before Python 3.13 this is a copy, which keeps the old values alive until it is read again.
        variables = frame.f_locals if statement.variables else {}
        if is_skipped and statement.kind in (ast.ExceptHandler, ast.match_case):
            return
        if self._raised:
            self.effects.insert(0, f"raised {self._raised}")
        elif is_skipped and statement.kind in _LOOPS:
            if statement.first in self._visits:  # the end of a loop is not another iteration
                return
        elif variables and paths.described[real_id(statement)] < _MAX_DESCRIBED:
            paths.described[real_id(statement)] += 1
            self.effects[:0] = _values(statement.variables, variables)
        if (wait := paths.loop.now - self._since) >= _MIN_WAIT:
            self.effects.append(f"took {round(wait / SECOND, 2):g} s")
        if statement.kind is ast.Return:
            self._returning = 0 if self._raised else statement.first
        self._add_visit(self._visits, bool(self._raised), has_waited=wait >= _MIN_WAIT)

    def _add_visit(
        self, visits: dict[int, Visit], has_raised: bool = False, has_waited: bool = False
    ) -> None:
        first, last = self._statement.first, self._statement.last
        times = visits.pop(first).times if first in visits else 0
        effects = encodable("; ".join(self.effects[:_MAX_EFFECTS]))
        visits[first] = Visit(
            first, last, times + 1, effects, has_raised, False, self.has_changed, has_waited
        )

    def _end(self, frame: FrameType, has_returned: bool, value: object) -> None:
        self._leave(frame, 0)
        self._is_over = True
        visit = self._visits.get(self._returning)
        if visit and has_returned and value is not None and (text := brief(value)):
            effects = encodable(f"returned {text}; {visit.effects}".removesuffix("; "))
            self._visits[visit.first] = replace(visit, effects=effects, has_returned=True)
        # Of a loop's many calls that look the same, only the last is reported.
        pending, arguments = self._paths.pending, self._visits.get(self._source.first)
        key = self._source.file, self._invocation, arguments, has_returned, *self._visits
        pending.pop(self._number, None)
        pending.pop(key, None)
        pending[key] = self


def _values(names: tuple[str, ...], scope: dict[str, Any]) -> list[str]:
    known = (name for name in names if name not in ("self", "_") and name in scope)
    return [f"{name} = {text}" for name in known if (text := brief(scope[name]))]
