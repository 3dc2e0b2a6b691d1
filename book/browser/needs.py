"""Records each cell's requirements for running in a browser, while the book is built.

This IPython extension observes every top-level statement through audit events. A statement needs a lab file
if it executes the reference solution of that file. It needs a notebook if it starts a process, uses a
socket or imports a module that the browser lacks. A cell also inherits the needs of an earlier cell if it
reads a variable that such a statement changed.
"""

from __future__ import annotations

import ast
import dis
import inspect
import os
import sys
from collections.abc import Iterator
from functools import cache
from pathlib import Path
from types import CodeType, FunctionType
from typing import Any

import msgspec

from autograder.base.catalog import REPOSITORY, own_files

OUTPUT_VARIABLE = "BOOK_CELL_NEEDS"  # environment variable with the path of the file to write
IMPORTABLE_VARIABLE = "BOOK_IMPORTABLE"  # and with that of the list from `pack.write_importable`
NOTEBOOK = "notebook"  # the need of code that cannot run in a browser at all
MUTANT = "mutant"  # the need of code that runs a mutant, for which the reader's solution stands in
REFERENCE = "reference"  # the need of code that depends on internals of the reference solution

_STATEMENT_EVENT = "book.statement"
_NOTEBOOK_EVENTS = {
    "os.fork",
    "os.posix_spawn",
    "os.system",
    "socket.bind",
    "socket.connect",
    "subprocess.Popen",
}
_EVENTS = {_STATEMENT_EVENT, "book.mutant", "book.reference", "exec", *_NOTEBOOK_EVENTS}
_OWN_NAMES = tuple(Path(file).name for file in own_files())
_IPYTHON_NAMES = {"display", "get_ipython"}


class CellNeeds(msgspec.Struct):
    """The conditions for running one cell in a browser."""

    needs: list[str]  # lab files such as "raft/raft.py", `NOTEBOOK`, `MUTANT` and `REFERENCE`
    after: list[int]  # execution counts of the earlier cells that must run in full
    setup: str  # the statements without needs, which run before any later cell


def read_needs(file: Path) -> dict[int, CellNeeds]:
    """Read the records of a chapter by execution count; a chapter without cells has none."""
    if not file.exists():
        return {}
    return msgspec.json.decode(file.read_bytes(), type=dict[int, CellNeeds])


def load_ipython_extension(shell: Any) -> None:
    """Record the cells that `shell` runs from now on."""
    recorder = _Recorder(shell.user_ns, Path(os.environ[OUTPUT_VARIABLE]))
    shell.ast_transformers.append(recorder)
    shell.events.register("post_run_cell", recorder.finish_cell)
    # Python looks up an attribute of the hook for every event, which is slow for a bound method.
    sys.addaudithook(
        lambda event, args: recorder.observe(event, args) if event in _EVENTS else None
    )


class _Recorder:
    def __init__(self, namespace: dict[str, Any], output: Path) -> None:
        self._namespace = namespace
        self._output = output
        self._cells: dict[int, CellNeeds] = {}
        self._origins: dict[str, set[int]] = {}  # variable -> cells whose needs its value has
        self._roots = [REPOSITORY / "solutions"]
        # The cell that is running.
        self._pending: list[ast.stmt] = []
        self._cell = CellNeeds([], [], "")
        # The statement that is running.
        self._statement: ast.stmt | None = None
        self._needs: set[str] = set()
        self._inherited: set[int] = set()
        self._before: dict[str, tuple[object, str]] = {}

    def visit(self, cell: ast.Module) -> ast.Module:
        """Insert an audit event before each statement; IPython calls this for every cell."""
        self._pending = list(cell.body)
        [event] = ast.parse(f"__import__('sys').audit({_STATEMENT_EVENT!r})").body
        return ast.Module([node for statement in cell.body for node in (event, statement)], [])

    def observe(self, event: str, args: tuple[Any, ...]) -> None:
        """Handle an audit event."""
        if event == _STATEMENT_EVENT:
            self._finish_statement()
            self._start_statement(self._pending.pop(0))
        elif event == "book.mutant":
            self._roots.append(Path(args[0]).resolve())
            self._needs.add(MUTANT)
        elif event == "book.reference":
            self._needs.add(REFERENCE)
        elif event == "exec" and getattr(args[0], "co_filename", "").endswith(_OWN_NAMES):
            file = Path(args[0].co_filename)
            name = "/".join(file.parts[-2:])
            if name in own_files() and file.parent.parent in self._roots:
                self._needs.add(name)
        elif event in _NOTEBOOK_EVENTS:
            self._needs.add(NOTEBOOK)

    def finish_cell(self, _result: object) -> None:
        """Add the record of the cell that just ran to the output file."""
        self._finish_statement()
        cell, self._cell = self._cell, CellNeeds([], [], "")
        self._cells[self._number] = cell
        self._output.write_bytes(msgspec.json.encode(self._cells))

    @property
    def _number(self) -> int:
        return len(self._cells) + 1

    def _start_statement(self, statement: ast.stmt) -> None:
        flags = ast.PyCF_ALLOW_TOP_LEVEL_AWAIT
        code = compile(ast.Module([statement], []), "cell", "exec", flags, dont_inherit=True)
        names = _globals_read(code, self._namespace)
        awaits = code.co_flags & inspect.CO_COROUTINE
        self._statement = statement
        self._inherited = {cell for name in names for cell in self._origins.get(name, ())}
        self._before = _snapshot(self._namespace)
        self._needs = {NOTEBOOK} if awaits or names & _IPYTHON_NAMES else set()

    def _finish_statement(self) -> None:
        statement, self._statement = self._statement, None
        if statement is None:
            return
        needs, cell = set(self._needs), self._cell
        if not all(map(_is_in_browser, _imports(statement))):
            needs.add(NOTEBOOK)
        has_needs = bool(needs or self._inherited)
        for name, (value, contents) in _snapshot(self._namespace).items():
            if name not in self._before or self._before[name][0] is not value:
                self._origins.pop(name, None)
            elif self._before[name][1] == contents:
                continue
            if has_needs:
                self._origins.setdefault(name, set()).add(self._number)
        if not has_needs:
            cell.setup += ast.unparse(statement) + "\n"
        for number in self._inherited - {self._number}:
            needs.update(self._cells[number].needs)
            cell.after = sorted({*cell.after, *self._cells[number].after, number})
        cell.needs = sorted({*cell.needs, *needs})


def _snapshot(namespace: dict[str, Any]) -> dict[str, tuple[object, str]]:
    """Return each variable's value and, for a container, a string that changes when it is mutated."""
    return {
        name: (value, repr(value) if type(value) in (list, dict, set) else "")
        for name, value in namespace.items()
        if name not in ("In", "Out", "_ih", "_oh")  # IPython's history
    }


def _globals_read(code: CodeType, namespace: dict[str, Any]) -> set[str]:
    """Return the global names that `code` may read, also through functions that cells defined."""
    names: set[str] = set()
    assigned: set[str] = set()  # by `code` itself before it reads them, as in `with ... as root`
    waiting = [code]
    while waiting:
        current = waiting.pop()
        for instruction in dis.get_instructions(current):
            name = instruction.argval
            if isinstance(name, CodeType):
                waiting.append(name)
            elif instruction.opname == "STORE_NAME" and current is code:
                assigned.add(name)
            elif (
                instruction.opname in ("LOAD_NAME", "LOAD_GLOBAL") and name not in names | assigned
            ):
                names.add(name)
                value = namespace.get(name)
                if isinstance(value, FunctionType) and value.__globals__ is namespace:
                    waiting.append(value.__code__)
    return names


def _imports(statement: ast.stmt) -> Iterator[str]:
    """Yield the names that a statement imports and that turned out to be modules."""
    for node in ast.walk(statement):
        if isinstance(node, ast.Import | ast.ImportFrom):
            package = f"{node.module}." if isinstance(node, ast.ImportFrom) else ""
            names = [package.rstrip("."), *(package + alias.name for alias in node.names)]
            yield from (name for name in names if name in sys.modules)


def _is_in_browser(module: str) -> bool:
    file = getattr(sys.modules[module], "__file__", None)
    package = module.partition(".")[0]
    return file is None or package in _importable() or str(Path(file).resolve()) in _importable()


@cache
def _importable() -> set[str]:
    return set(Path(os.environ[IMPORTABLE_VARIABLE]).read_text(encoding="utf-8").splitlines())
