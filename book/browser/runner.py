"""The functions that `worker.js` calls in the browser's Python.

Each reports to the page through `send(kind, text)`.
"""

from __future__ import annotations

import ast
import io
import os
import shutil
import sys
import traceback
from collections.abc import Callable, Mapping
from contextlib import redirect_stderr, redirect_stdout
from importlib.machinery import PathFinder
from pathlib import Path
from types import CodeType
from typing import Any

import msgspec

from autograder.cluster.hosts.inline import InlineHost
from autograder.cluster.hosts.loop_guard import LoopGuard
from book.browser import testing
from book.browser.testing import Send

COURSE = Path(__file__).resolve().parents[2]
# Chapters load solutions from this directory. In the browser it holds only the reader's files.
SOLUTIONS = COURSE / "solutions"
OUTPUT_LIMIT = 100_000  # characters of one cell's printed output

_loop_guard = LoopGuard(SOLUTIONS)
_namespace: dict[str, Any] = {"__name__": "__main__"}  # shared by the cells of the page


class _LazyPackages:
    """An import hook that downloads a package when it is first imported."""

    def __init__(self, packages: set[str], fetch: Callable[[str], None]) -> None:
        self._packages = packages
        self._fetch = fetch

    def find_spec(self, name: str, path: Any = None, target: Any = None) -> Any:
        if name not in self._packages:
            return None
        self._packages.remove(name)
        self._fetch(name)
        return PathFinder.find_spec(name, path, target)


def initialize(lazy_packages: set[str], fetch: Callable[[str], None]) -> None:
    """Install the import hook and the loop guard.

    `fetch` must unpack a package into a directory on `sys.path`.
    """
    sys.meta_path.insert(0, _LazyPackages(lazy_packages, fetch))
    _loop_guard.install()
    InlineHost.loop_guard = _loop_guard


def run_tests(request: str, files: Mapping[str, str], send: Send) -> None:
    """Run tests on the reader's files. `request` is a `testing.Request` as JSON."""
    _write_solutions(files)
    testing.run_tests(request, files, SOLUTIONS, send)


def run_exploration(
    lab: str, name: str, faults: int, seconds: float, files: Mapping[str, str], send: Send
) -> None:
    """Explore a lab's scenario on the reader's files. Send "progress", "html" and maybe "diagram"."""
    from autograder.explorer import loading, session

    _write_solutions(files)
    command = session.shell_command(f"labs --lab {lab} --scenario {name}")
    result = session.run_search(
        loading.lab_scenarios(lab)[name], SOLUTIONS, faults, seconds, True, command,
        lambda text: send("progress", text),
    )  # fmt: skip
    send("html", result.html())
    if diagram := result.diagram(words=False):
        send("diagram", diagram)


def run_game(request: str, files: Mapping[str, str], send: Send) -> bool | None:
    """Send the "answer" to a `replay.Question` as JSON. Return None if the game has stopped."""
    from autograder.play.replay import Question, answer
    from autograder.report.viewer.recording import Recording

    _write_solutions(files)
    testing.forbid_debugger()
    result = answer(msgspec.json.decode(request, type=Question), SOLUTIONS)
    send("answer", msgspec.json.encode(result).decode())
    return None if isinstance(result, Recording) and result.stop else True


def check_syntax(lab: str, files: Mapping[str, str], send: Send) -> bool:
    """Send as an "answer" whether all files of a lab parse, in JSON."""
    sources = (text for name, text in files.items() if name.startswith(f"{lab}/"))
    send("answer", "true" if all(map(_parses, sources)) else "false")
    return True


def _parses(source: str) -> bool:
    try:
        ast.parse(source)
    except (SyntaxError, ValueError):
        return False
    return True


def run_cell(source: str, files: Mapping[str, str], send: Send) -> bool:
    """Run a cell and send the output that a notebook would show. Return whether it succeeded."""
    _write_solutions(files)
    _loop_guard.reset()  # a cell can call the reader's functions outside any node
    os.chdir(COURSE / "book")
    printed = _LimitedOutput()
    value, error = None, ""
    with redirect_stdout(printed), redirect_stderr(printed):
        try:
            statements, expression = _compile_cell(source)
            exec(statements, _namespace)
            value = None if expression is None else eval(expression, _namespace)
        except BaseException as exception:
            error = _format_traceback(exception)
    if _loop_guard.message:
        error = f"{_loop_guard.message}\n{_loop_guard.traceback}".rstrip()
    send("text", str(printed))
    if error:
        send("error", error)
    elif html := getattr(value, "_repr_html_", None):
        send("html", html())
    elif value is not None:
        send("text", repr(value))
    return not error


def _write_solutions(files: Mapping[str, str]) -> None:
    shutil.rmtree(SOLUTIONS, ignore_errors=True)
    for name, text in files.items():
        (SOLUTIONS / name).parent.mkdir(parents=True, exist_ok=True)
        (SOLUTIONS / name).write_text(text, encoding="utf-8")


class _LimitedOutput(io.StringIO):
    """A stream that keeps the first `OUTPUT_LIMIT` characters and counts the rest."""

    def __init__(self) -> None:
        super().__init__()
        self._omitted = 0

    def write(self, text: str) -> int:
        room = max(0, OUTPUT_LIMIT - self.tell())
        super().write(text[:room])
        self._omitted += len(text[room:])
        return len(text)

    def __str__(self) -> str:
        text = self.getvalue()
        if self._omitted:
            text += f"\n… {self._omitted:,} more characters are not shown."
        return text


def _compile_cell(source: str) -> tuple[CodeType, CodeType | None]:
    """Compile a cell's statements and, separately, its final expression if it has one."""
    tree = ast.parse(source)
    last = tree.body[-1] if tree.body else None
    # As in a notebook, a semicolon at the end suppresses the value.
    if not isinstance(last, ast.Expr) or source.rstrip().endswith(";"):
        return compile(tree, "cell", "exec"), None
    del tree.body[-1]
    return compile(tree, "cell", "exec"), compile(ast.Expression(last.value), "cell", "eval")


def _format_traceback(error: BaseException) -> str:
    """Format an exception without the frames of this module."""
    trace = error.__traceback__
    while trace is not None and trace.tb_frame.f_code.co_filename == __file__:
        trace = trace.tb_next
    return "".join(traceback.format_exception(type(error), error, trace)).rstrip()
