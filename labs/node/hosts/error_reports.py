"""Formatting of a program's exceptions as a one-line summary with a location, and a short traceback."""

from __future__ import annotations

import ast
import asyncio
import errno
import inspect
import linecache
import os
import re
import sys
import traceback
from types import FrameType
from typing import Any

from labs.node.errors import UsageError
from labs.node.hosts.load import is_lab_package

LIBRARY_DIR = os.path.dirname(os.path.dirname(os.path.abspath(__file__))) + os.sep
STDLIB_DIR = os.path.dirname(os.__file__) + os.sep
_MAX_SUMMARY_CHARS, _MAX_TRACEBACK_CHARS = 1_000, 20_000
_AWAIT = "Put await before the call"
_SPAWN = "Pass the call to the node's spawn(), or await it in an async def"
_PLAIN_CALLBACK = "Its caller expects a plain def, which may call the node's spawn()"


class Roots:
    """The directories that contain the program's files. Reports show paths relative to them."""

    def __init__(self, *folders: str) -> None:
        self._folders = [os.path.realpath(folder) + os.sep for folder in folders]

    def own(self, filename: str) -> bool:
        """Return whether a file belongs to the program, and not to the node library or Python."""
        return filename.startswith(tuple(self._folders)) and not filename.startswith(LIBRARY_DIR)

    def shorten(self, text: str) -> str:
        """Remove the directories' paths from `text`."""
        for folder in self._folders:
            text = text.replace(folder, "")
        return text

    def place(self, filename: str, line: int | None) -> str:
        """Format a location as `file:line` with a relative path."""
        return f"{self.shorten(filename)}:{line}"

    def caller(self) -> str | None:
        """Return the location in the program that called the library."""
        return self.line_in(sys._getframe(1))

    def line_of(self, frame: FrameType) -> str | None:
        """Return a frame's location, or None if it is not in the program."""
        file = frame.f_code.co_filename
        return self.place(file, frame.f_lineno) if self.own(file) else None

    def line_in(self, frame: FrameType | None, stop_at_library: bool = False) -> str | None:
        """Return the innermost location in a stack that is in the program, or None.

        With `stop_at_library`, also return None if that code is in a call to the node library.
        """
        while frame is not None:
            if line := self.line_of(frame):
                return line
            if stop_at_library and frame.f_code.co_filename.startswith(LIBRARY_DIR):
                return None
            frame = frame.f_back
        return None


def summarize(problem: BaseException, roots: Roots) -> str:
    """Return an exception's location and description in one line."""
    while isinstance(problem, BaseExceptionGroup):
        problem = problem.exceptions[0]
    text = describe_exception(problem, roots)
    place = (
        None
        if isinstance(problem, UsageError) and problem.place
        else error_location(problem, roots)
    )
    return (f"{place}: {text}" if place else text)[:_MAX_SUMMARY_CHARS]


def describe_exception(problem: BaseException, roots: Roots) -> str:
    """Return an exception's type and message in one line, with advice on a common mistake."""
    return roots.shorten(_describe(problem, roots)) + _labs_import_hint(problem)


def _describe(problem: BaseException, roots: Roots) -> str:
    name, text = type(problem).__name__, _text_of(problem)
    if isinstance(problem, UsageError):
        return text
    if isinstance(problem, SyntaxError):
        return f"{name}: {problem.msg}"
    if isinstance(problem, SystemExit):
        return f"sys.exit({problem.code!r}) ended this node"
    if isinstance(problem, ModuleNotFoundError) and problem.name:
        return f"{text}. {_import_hint(problem, roots)}"
    if _is_denied_log_file(problem):
        return f"{name}: {text}. To save a log, print or log to stderr and run pytest --logs DIR"
    if coroutine := _misused_coroutine(problem):
        return f"{name}: {text}. {describe_unawaited(coroutine, roots)}"
    return f"{name}: {text}" if text else name


def _misused_coroutine(problem: BaseException) -> object:
    """Return the coroutine that the program used in place of its result, if that is unambiguous."""
    if isinstance(problem, AttributeError):
        values = [problem.obj]
    elif isinstance(problem, TypeError) and "coroutine" in _text_of(problem):
        frames = [frame for frame, _ in traceback.walk_tb(problem.__traceback__)]
        values = [value for frame in frames[-1:] for value in frame.f_locals.values()]
    else:
        return None
    coroutines = filter(inspect.iscoroutine, values)
    unstarted = {c for c in coroutines if inspect.getcoroutinestate(c) == inspect.CORO_CREATED}
    return unstarted.pop() if len(unstarted) == 1 else None


def _is_denied_log_file(problem: BaseException) -> bool:
    """Return whether the sandbox denied access to a file that is named like a log."""
    if not isinstance(problem, OSError) or problem.errno not in (errno.EROFS, errno.EACCES):
        return False
    name = os.path.basename(str(problem.filename)).lower()
    return "log" in name or "debug" in name


def _text_of(problem: BaseException) -> str:
    """Return an exception's message as a single line."""
    try:
        return " ".join(str(problem).split())
    except Exception:
        return "(its __str__ method failed)"


def _labs_import_hint(problem: BaseException) -> str:
    """Return a sentence to append if the exception arose in a module such as `labs.raft.log`."""
    for frame, _ in traceback.walk_tb(problem.__traceback__):
        name = str(frame.f_globals.get("__name__"))
        if re.fullmatch(r"labs\.(?!node\.)\w+\.\w+", name):
            return (
                f". This file was imported as {name}, so it may be the course's copy. "
                f"Import {name.removeprefix('labs.')} instead"
            )
    return ""


def _import_hint(problem: ModuleNotFoundError, roots: Roots) -> str:
    """Suggest a fix for a failed import."""
    package, _, module = str(problem.name).rpartition(".")
    if package in sys.modules and is_lab_package(sys.modules[package]):
        return f"{package}/{module}.py is missing"
    for frame in _program_frames(problem, roots)[-1:]:
        folder = os.path.dirname(frame.filename)
        if os.path.isfile(os.path.join(folder, f"{problem.name}.py")):
            return f"Write from {os.path.basename(folder)} import {problem.name}"
    return "A node can import only the standard library, labs.node and lab files"


def _program_frames(problem: BaseException, roots: Roots) -> list[traceback.FrameSummary]:
    """Return the frames of a traceback that are in the program."""
    frames = traceback.extract_tb(problem.__traceback__)
    return [frame for frame in frames if roots.own(frame.filename)]


def error_location(problem: BaseException, roots: Roots) -> str | None:
    """Return the innermost location in the program at which `problem` was raised."""
    if isinstance(problem, SyntaxError) and roots.own(problem.filename or ""):
        return roots.place(str(problem.filename), problem.lineno)
    own = _program_frames(problem, roots)
    return roots.place(own[-1].filename, own[-1].lineno) if own else None


def program_traceback(problem: BaseException, roots: Roots) -> str:
    """Format the program's frames of a traceback, or return "" if it has none."""
    try:
        summary = traceback.TracebackException.from_exception(problem)
    except OSError:  # Python 3.15 lists `sys.path` after a failed import, which Landlock forbids
        return ""
    _trim(summary, roots)
    if isinstance(problem, UsageError):  # the summary already has the message
        lines = ["Traceback (most recent call last):\n", *summary.stack.format()]
    else:
        lines = list(summary.format())
    if not summary.stack and not isinstance(problem, SyntaxError | BaseExceptionGroup):
        return ""
    return roots.shorten("".join(lines))[-_MAX_TRACEBACK_CHARS:]


def _trim(summary: traceback.TracebackException, roots: Roots) -> None:
    """Remove the frames of the node library, of Python and of the tests' own programs."""
    kept = [frame for frame in summary.stack if roots.own(frame.filename)]
    summary.stack = traceback.StackSummary.from_list(kept)
    for inner in (summary.__cause__, summary.__context__, *(summary.exceptions or ())):
        if inner is not None:
            _trim(inner, roots)


def stuck_frames(dump: str, roots: Roots) -> list[tuple[str, int, str]]:
    """Return the program's files, lines and functions in a `faulthandler` dump, outermost first."""
    found = re.findall(r'File "([^\0\n]+)", line (\d{1,9}) in (.+)', dump)
    return [(file, int(line), name) for file, line, name in reversed(found) if roots.own(file)]


def describe_stuck(problem: str, dump: str, roots: Roots) -> tuple[str, str]:
    """Return the summary and traceback of a stuck program, given its `faulthandler` dump."""
    if not (frames := stuck_frames(dump, roots)):
        return problem, ""
    lines = [f'  File "{roots.shorten(file)}", line {n}, in {name}' for file, n, name in frames]
    traceback = "\n".join(["Traceback (most recent call last):", *lines])
    return f"{roots.place(*frames[-1][:2])}: {problem}", traceback


def describe_unawaited(coroutine: Any, roots: Roots) -> str:
    """Describe a coroutine that was never awaited, with a remedy that is valid where it was called."""
    name = coroutine.__qualname__.replace("Node.", "self.").rpartition(".<locals>.")[2]
    problem, code = f"{name}() was never awaited, so it never ran", coroutine.cr_code
    for file, line, function in coroutine.cr_origin or ():
        if roots.own(file):
            remedy = _AWAIT if _can_await(file, line, function) else _SPAWN
            return f"{roots.place(file, line)}: {problem}. {remedy}"
    if coroutine.cr_origin and roots.own(code.co_filename):  # a callback, as of `call_later`
        return f"{roots.place(code.co_filename, code.co_firstlineno)}: {problem}. {_PLAIN_CALLBACK}"
    return problem


def _can_await(file: str, line: int, function: str) -> bool:
    """Return whether a line is directly in an `async def`. Its frame may be gone, so read the source."""
    linecache.checkcache(file)  # a notebook's process outlives edits to the file
    try:
        tree = ast.parse("".join(linecache.getlines(file)))
    except SyntaxError:  # edited during the run
        return False
    outermost_first = [
        isinstance(node, ast.AsyncFunctionDef)
        for node in ast.walk(tree)
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef)
        and node.lineno <= line <= (node.end_lineno or line)
    ]
    return function != "<lambda>" and any(outermost_first[-1:])


def describe_dropped_task(coroutine: Any, roots: Roots) -> str:
    """Describe a task that was garbage collected while it was waiting."""
    code = coroutine.cr_code
    place = roots.place(code.co_filename, code.co_firstlineno)
    name = coroutine.__qualname__.rpartition(".")[2]
    return f"{place}: the task {name}() was garbage collected. Start it with the node's spawn()"


def is_cancellation(problem: BaseException) -> bool:
    """Return whether an exception is a task's normal cancellation, which is not reported."""
    return isinstance(problem, asyncio.CancelledError)
