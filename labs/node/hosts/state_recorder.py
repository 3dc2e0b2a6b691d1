"""Recording of a node's state after each step, and of the lines of the program that changed it.

A trace function follows the program line by line, and looks for changes after each line that visibly
modifies an object. Any other code may modify one too, for example through an alias of a method, so it
also looks before the line. Those changes get no line.
"""

from __future__ import annotations

import asyncio
import dis
import inspect
import linecache
import os
import sys
from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from types import CodeType, FrameType
from typing import Any, cast

from labs.node.hosts.call_recorder import MAX_SOURCE_CHARS, Call, CallRecorder
from labs.node.hosts.causes import Causes
from labs.node.hosts.control import TASKS, TIMERS, Change, FieldKind, StepState
from labs.node.hosts.error_reports import LIBRARY_DIR, STDLIB_DIR, Roots
from labs.node.hosts.read_values import ValueReader
from labs.node.hosts.state_tree import StateTree
from labs.node.hosts.state_values import CUT, JOURNALS, forget_forms, function_name, real_id
from labs.node.hosts.statements import MUTATORS
from labs.node.hosts.virtual_loop import SECOND, VirtualLoop
from labs.node.hosts.waiting_tasks import suspended_frames

MAX_RAN = 6  # handlers and tasks that are named for one step
MAX_TRACED_LINES = 100  # in one step; later changes are recorded without their line
_DESCRIPTIONS_PER_LINE = 10  # a look that describes this many values counts as one more line
MAX_TRACED_ITEMS = 1_000  # a node with more is looked at only once per step
_MAX_WAITING = 200  # tasks and timers that are looked at
_MAX_TIMES = 5  # due times that are listed for the timers from one line
_STORES = frozenset({"STORE_ATTR", "STORE_SUBSCR", "STORE_SLICE", "DELETE_ATTR", "DELETE_SUBSCR"})
_IN_PLACE = range(13, 26)  # the arguments of BINARY_OP for `+=`, `|=` and so on
_CONSTANTS = ("LOAD_CONST", "LOAD_SMALL_INT")
# The instructions that load a name, with the number of flag bits below its index.
_NAME_SHIFTS = {"LOAD_METHOD": 0, "LOAD_GLOBAL": 1, "LOAD_ATTR": int(sys.version_info >= (3, 12))}
_LIBRARY_TIMERS = {"_expire": "call timeout", "_set_result_unless_cancelled": "sleep"}
_LOOP_STEP = VirtualLoop.step.__code__

Tracer = Callable[[FrameType, str, Any], Any]


class StateRecorder:
    """The recorder of one incarnation of a node, which must exist before the node sets any timer.

    Args:
        id: The node's ID.
        loop: Its event loop.
        roots: The directories of its program.
        traced: The periods in which statements are recorded, besides the node's start.
        begin: The time before which no fields, timers or tasks are recorded.

    Attributes:
        causes: The cause of whatever the node is doing.
        state: The next report's state, to which the host adds the causes of the node's output.
    """

    def __init__(
        self,
        id: str,
        loop: VirtualLoop,
        roots: Roots,
        traced: Sequence[tuple[int, int]],
        begin: int,
    ) -> None:
        self._id, self._loop, self._roots, self._periods = id, loop, roots, traced
        self._begin = begin
        self._unwatched: Mapping[str, object] = {}  # the owners, until that time
        self.causes = loop._ready = Causes()
        self.state = StepState([], [])
        self._tree = StateTree()
        self._reader = ValueReader(self._tree)
        self._calls = CallRecorder(roots, self.causes, self._reader)
        self._step, self._is_traced = 0, True
        self._is_attached = self._is_running = False
        self._lines_left = MAX_TRACED_LINES
        self._entry = 0  # the ID of the frame that `state.ran` names last, while tasks resume
        self._is_own: dict[str, bool | None] = {}  # by file; None for a library
        self._libraries: set[object] = set()  # their files
        self._writes: dict[int, tuple[CodeType, dict[int, str]]] = {}  # by the ID of the code
        self._timer_names: dict[int, str] = {}  # by the ID of the handle
        self._sections: dict[str, dict[str, str]] = {TIMERS: {}, TASKS: {}}
        self._job: Callable[[], None] | None = None
        self._watch_new_timers()

    def attach(self, owners: Mapping[str, object]) -> None:
        """Begin to record the fields of the node, or of the clients in its process."""
        self._unwatched, self._is_attached = owners, True
        self.causes.current = 0  # no statement of the program starts `main`
        self._watch_if_due()
        self._renew_budget()

    def _watch_if_due(self) -> None:
        if self._unwatched and self._loop.now >= self._begin:
            self._tree.attach(self._unwatched)
            self._unwatched = {}
            self._look("")

    def begin_step(self) -> None:
        """Trace the code that runs from now on, unless a debugger or another tool is tracing it."""
        now, current = self._loop.now, sys.gettrace()
        is_free = current is None or isinstance(getattr(current, "__self__", None), StateRecorder)
        is_wanted = not self._is_attached or any(a <= now <= b for a, b in self._periods)
        self._is_running, self._is_traced = True, is_wanted and is_free
        self._step, self.causes.current = next(self.causes.numbers), 0
        self._calls.stretch += not self._is_traced
        if self._unwatched:
            self._tree.writers.clear()  # any earlier step may have overwritten their values
            self._watch_if_due()
        self._renew_budget()
        if is_free and (is_wanted or current is not None):
            sys.settrace(self._on_call if is_wanted else None)

    def take(self, is_idle: bool) -> StepState:
        """Return the changes since the last call, at the end of a step or when it blocks."""
        state, causes = self.state, self.causes
        state.number, state.is_traced, state.current = self._step, self._is_traced, causes.current
        state.inputs, causes.inputs = causes.inputs, []
        if is_idle:
            self._calls.stack.clear()

        def collect() -> None:
            self._job = None
            self._look("", is_final=True)
            state.changes = self._tree.take()
            self._calls.fill(state)
            if not self._unwatched:
                state.changes += self._section(TIMERS, self._timers())
                state.changes += self._section(TASKS, self._tasks())

        self.state, self._entry = StepState([], []), 0
        self._is_running, self._job = not is_idle, collect
        _run_job_untraced()
        if self._job is not None:
            collect()
        return state

    def close(self) -> None:
        """Stop tracing."""
        self._is_running = False
        forget_forms()
        if getattr(sys.gettrace(), "__self__", None) is self:
            sys.settrace(None)

    def _renew_budget(self) -> None:
        self._lines_left = MAX_TRACED_LINES if self._tree.compared <= MAX_TRACED_ITEMS else 0
        self._reader.is_watched = self._is_attached and self._lines_left > 0

    def _look(self, line: str, is_final: bool = False) -> None:
        origin = (line and self.causes.current) or self._step
        with suppress(RecursionError):  # the stack is nearly full; a later look will succeed
            cost = bool(line) + self._tree.update(line, origin, is_final) // _DESCRIPTIONS_PER_LINE
            self._lines_left = max(0, self._lines_left - cost)
            self._reader.is_watched &= self._lines_left > 0

    # ---- Tracing ---------------------------------------------------------------------------------

    def _on_call(self, frame: FrameType, event: str, arg: object) -> Tracer | None:
        if self._job is not None and frame.f_code is _run_job_untraced.__code__:
            self._job()
        # Most calls are a library's. Reading `f_code` is slow, because it runs the audit hooks.
        if frame.f_globals.get("__file__") in self._libraries or not self._is_running:
            return None
        code = frame.f_code
        try:
            is_own = self._is_own[code.co_filename]
        except KeyError:
            is_own = self._classify(code.co_filename)
        if not is_own or code.co_name == "__annotate__":  # which Python 3.14 generates
            return None
        writes = self._writing_lines(code)
        if not self._is_attached:  # no field is known yet, so name each function that may set one
            if writes and code.co_flags & inspect.CO_NEWLOCALS:
                self._note_run(frame)
        elif self._entry or not self._calls.stack:
            self._note_entry(frame)
        if frame.f_trace and getattr(frame.f_trace, "stretch", None) == self._calls.stretch:
            return cast(Tracer, frame.f_trace(frame, event, arg))  # a coroutine resumes
        call = self._calls.begin(frame, code)
        return self._line_tracer(call, writes)(frame, event, arg) if call or writes else None

    def _classify(self, file: str) -> bool | None:
        is_journal = any(file.replace(os.sep, ".").endswith(f".{name}.py") for name in JOURNALS)
        is_own = self._roots.own(file) and not is_journal
        is_library = is_journal or (not is_own and file.startswith((LIBRARY_DIR, STDLIB_DIR, "<")))
        if is_library:
            self._libraries |= {file, f"{file}c"}  # the `__file__` of bytecode in a zip file
        return self._is_own.setdefault(file, None if is_library else is_own)

    def _note_entry(self, frame: FrameType) -> None:
        """Name the program's outermost new call, or the innermost function of a task that resumes."""
        code, caller = frame.f_code, frame.f_back
        if real_id(caller) == self._entry and frame.f_lineno != code.co_firstlineno:
            self.state.ran.pop()
        else:
            self._entry = 0
            while caller is not None and caller.f_code is not _LOOP_STEP:
                if self._is_own.get(caller.f_code.co_filename):
                    return
                caller = caller.f_back
        is_new = self._note_run(frame)
        self._entry = real_id(frame) if is_new and frame.f_lineno != code.co_firstlineno else 0

    def _note_run(self, frame: FrameType) -> bool:
        """Add a function to those that the step ran, and return whether it was added."""
        name = self._place(frame)
        is_new = name not in self.state.ran and len(self.state.ran) < MAX_RAN
        self.state.ran += [name] * is_new
        return is_new

    def _place(self, frame: FrameType) -> str:
        code = frame.f_code
        return f"{code.co_name}, {self._roots.place(code.co_filename, frame.f_lineno)}"

    def _writing_lines(self, code: CodeType) -> dict[int, str]:
        """Return the lines that can modify an object, each with its location and source."""
        if real_id(code) not in self._writes:
            file = code.co_filename
            lines = set(_lines_that_write(code))
            linecache.checkcache(file)  # a notebook's process outlives edits to the file
            described = {line: self._quote(file, line) for line in lines}
            self._writes[real_id(code)] = code, described
        return self._writes[real_id(code)][1]

    def _quote(self, file: str, line: int) -> str:
        source = linecache.getline(file, line).strip()[:MAX_SOURCE_CHARS]
        return f"{self._roots.place(file, line)}  {source}"

    def _line_tracer(self, call: Call | None, writes: dict[int, str]) -> Tracer:
        """Return the trace function for one call."""
        current, reader = 0, self._reader

        def on_line(frame: FrameType, event: str, arg: object) -> Tracer:
            nonlocal current
            if not self._is_running:
                return on_line
            if (
                has_looked := current in writes
                and reader.is_watched
                and event in ("line", "return")
            ):
                self._look(writes[current])
                self._calls.add_changes(self._tree.effects)
            current = frame.f_lineno
            if (
                not has_looked
                and current in writes
                and reader.is_watched
                and event in ("line", "call")
            ):
                self._look("")
            if call:
                try:
                    call.trace(frame, event, arg)
                except RecursionError:  # the program is about to get its own
                    pass
            return on_line

        # After a step that was not traced, a call's record is out of date.
        vars(on_line)["stretch"] = self._calls.stretch
        return on_line

    # ---- Timers and tasks ------------------------------------------------------------------------

    def _watch_new_timers(self) -> None:
        schedule = self._loop._schedule

        def schedule_and_name(when: float, callback: Any, *rest: Any) -> asyncio.TimerHandle:
            handle = schedule(when, callback, *rest)
            self.causes.note_timer(handle)
            frame: FrameType | None = sys._getframe()
            while frame and frame.f_code is not _LOOP_STEP:
                if self._roots.own(file := frame.f_code.co_filename):
                    name = function_name(callback)
                    if name in _LIBRARY_TIMERS or name in ("", "_on_timeout", "_release_waiter"):
                        name = _LIBRARY_TIMERS.get(name, "timeout")
                    place = self._roots.place(file, frame.f_lineno)
                    self._timer_names[real_id(handle)] = f"{name}, set at {place}"
                    return handle
                frame = frame.f_back
            self._timer_names.pop(real_id(handle), None)
            return handle

        cast(Any, self._loop)._schedule = schedule_and_name

    def _timers(self) -> dict[str, str]:
        """Return the due times of the pending timers, by their purpose and the line that set them."""
        pending = [timer for timer in self._loop._timers if not timer[2].cancelled()]
        times: dict[str, list[str]] = {}
        for due, _, handle in sorted(pending)[:_MAX_WAITING]:
            if name := self._timer_names.get(real_id(handle)):
                when = due - self._loop.lateness
                times.setdefault(name, []).append(f"{when / SECOND:.6f}")
        return {
            name: ", ".join(due[:_MAX_TIMES] + [CUT] * (len(due) > _MAX_TIMES)) + " s"
            for name, due in times.items()
        }

    def _tasks(self) -> dict[str, str]:
        """Count the waiting tasks by their innermost line in the program."""
        tasks = asyncio.all_tasks(self._loop)
        if len(tasks) > _MAX_WAITING:
            return {CUT: f"over {_MAX_WAITING} tasks, which are not listed"}
        counts: Counter[str] = Counter()
        for task in tasks - {asyncio.current_task(self._loop)}:  # which blocks the node instead
            for frame in reversed(list(suspended_frames(task.get_coro()))):
                if self._is_own.get(frame.f_code.co_filename):
                    counts[self._place(frame)] += 1
                    break
        return {place: f"{count} waiting" for place, count in sorted(counts.items())}

    def _section(self, section: str, new: dict[str, str]) -> list[Change]:
        old, self._sections[section] = self._sections[section], new
        return [
            Change((self._id, section, name), new.get(name), FieldKind.ROUTINE)
            for name in old | new
            if old.get(name) != new.get(name)
        ]


def _lines_that_write(code: CodeType) -> Iterator[int]:
    """Yield the line of each store, in-place operator and mutator's name. `dis` would be slow."""
    bytecode, argument, previous = code.co_code, 0, ""
    for start, end, line in code.co_lines():
        for offset in range(start, end, 2):
            name, argument = dis.opname[bytecode[offset]], argument | bytecode[offset + 1]
            shift = _NAME_SHIFTS.get(name)
            is_mutator = shift is not None and code.co_names[argument >> shift] in MUTATORS
            # A loop with `count += 1` would use up `MAX_TRACED_LINES`.
            is_update = name == "BINARY_OP" and argument in _IN_PLACE and previous not in _CONSTANTS
            if line and (is_mutator or is_update or name in _STORES):
                yield line
            previous = name
            argument = argument << 8 if name == "EXTENDED_ARG" else 0


def _run_job_untraced() -> None:
    """Do nothing. The trace function sees this call and runs the job, because it is not traced itself.

    Turning tracing off and on instead would make Python 3.12 and later instrument all code again.
    """
