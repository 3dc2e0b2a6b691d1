"""The names of error codes, read from the labs' own declarations.

A reply carries only a number, and from 1000 up a number has a meaning only within a lab: 1002 is
`OldRequest` in `exactly_once`, `StorageFailed` in `storage`, and unknown in `kv`. A lab declares an error
once, as a subclass of `RPCError` in a provided file. The grader must not import a lab, so it parses
those files.

Each run has its own `ErrorTable`, with the errors of the labs whose programs it has started. Messages
are built deep inside checkers and suites, so `error_name` reads the table that is in use instead of
taking one as an argument.

A table affects only names and pictures. A checker treats every code from 1000 up as indefinite, as a
node does, because a clerk's operation may have sent other requests before the one that was refused.
"""

from __future__ import annotations

import ast
import functools
from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from pathlib import Path
from typing import TYPE_CHECKING, NamedTuple

from autograder.base.catalog import LABS, SUITES, Lab

if TYPE_CHECKING:
    from labs.node.errors import RPCError

# The codes that checks and fakes use. They are not read from `labs/`, so that an edited or missing file
# cannot change a verdict. `tests/base/test_error_codes.py` compares them with the declarations.
TIMEOUT, ABORTED, KEY_DOES_NOT_EXIST, PRECONDITION_FAILED = 0, 14, 20, 22
DEFINITE = frozenset({1, 10, 11, 12, 14, 20, 21, 22, 30})
"""The errors after which nothing has changed."""
MAYBE = 1001
"""The error code of a put whose retry was rejected, so that an earlier attempt may have been applied."""
OLD_REQUEST, DEPOSED, WRONG_GROUP = 1002, 1004, 1005
STORAGE_FAILED, STORAGE_DAMAGED = 1002, 1003

_OURS = "autograder.", "labs."  # modules that declare no errors of a lab


class DeclaredError(NamedTuple):
    """An error class of a lab. `no_effect` means that the request which got it changed nothing."""

    code: int
    name: str
    no_effect: bool


class ErrorTable:
    """The errors of the node library and of some labs or programs.

    Args:
        *labs: The names of the labs to start with.
    """

    def __init__(self, *labs: str) -> None:
        self._sources: dict[str | Path, None] = dict.fromkeys(labs)  # labs, and files outside them
        self._declared: dict[int, DeclaredError] | None = None  # most runs never need it

    def add_program(self, program: str, root: Path) -> None:
        """Add the errors that a program such as `kv/server.py:KVServer` can raise or receive."""
        if (source := _source_of(program, root)) not in self._sources:
            self._sources[source], self._declared = None, None

    def declared(self, code: int) -> DeclaredError | None:
        """Return a lab's declaration of a code, or None if it is built in or unknown."""
        if self._declared is None:
            seen: set[str | Path] = set()
            errors = [error for each in self._sources for error in _errors_of(each, seen)]
            self._declared = {error.code: error for error in reversed(errors)}
        return None if _built_in(code) else self._declared.get(code)

    def name(self, code: int) -> str:
        """Return the name of an error's class, or "unknown error N"."""
        if built_in := _built_in(code):
            return built_in.__name__
        return error.name if (error := self.declared(code)) else f"unknown error {code}"

    def has_no_effect(self, code: int) -> bool:
        """Return whether an error states that its request changed nothing."""
        if built_in := _built_in(code):
            return built_in.definite
        return (error := self.declared(code)) is not None and error.no_effect

    @contextmanager
    def in_use(self) -> Iterator[None]:
        """Make this the table that `error_name` and `current_table` use during a block."""
        token = _in_use.set(self)
        try:
            yield
        finally:
            _in_use.reset(token)


def _built_in(code: int) -> type[RPCError] | None:
    from labs.node.errors import RPCError  # slow to import, because the library needs asyncio

    return RPCError.by_code.get(code)


_in_use: ContextVar[ErrorTable] = ContextVar("error_table")


def current_table() -> ErrorTable:
    """Return the table of the run that is being judged or drawn, or else one without any lab."""
    return _in_use.get(None) or ErrorTable()


def error_name(code: int) -> str:
    """Return the name of an error code in the current run, or "unknown error N"."""
    return current_table().name(code)


def _source_of(program: str, root: Path) -> str | Path:
    """Return the name of a program's lab, or else its file. A suite's `apps/` belong to its lab."""
    file = program.rpartition(":")[0]
    top = file.replace("\\", "/").removeprefix(f"{SUITES.as_posix()}/").partition("/")[0]
    return top if top in LABS else root / file


def _errors_of(source: str | Path, seen: set[str | Path]) -> Iterator[DeclaredError]:
    """Yield the errors of a lab or a file, followed by those of the labs and files that it uses."""
    if source in seen:
        return
    seen.add(source)
    lab = LABS.get(source) if isinstance(source, str) else None
    uses: list[str | Path] = [*lab.uses_errors_of] if lab else []
    for file in _provided_files(lab) if lab else [source] if isinstance(source, Path) else []:
        module = _read(file)
        yield from module.errors
        if not lab or lab.directory:  # the catalog does not list their dependencies
            uses += (_imported(name, file) for name in module.imports if not name.startswith(_OURS))
    for other in uses:
        yield from _errors_of(other, seen)


def _provided_files(lab: Lab) -> list[Path]:
    files = sorted(lab.given_dir.glob("[!.]*.py"))
    return [file for file in files if f"{lab.name}/{file.name}" not in lab.files]


def _imported(module: str, importer: Path) -> str | Path:
    """Return the lab of an imported module, or else its file in the importer's solution directory."""
    parts = module.split(".")
    return parts[0] if parts[0] in LABS else importer.parent.parent / f"{'/'.join(parts)}.py"


class _Module(NamedTuple):
    errors: tuple[DeclaredError, ...] = ()
    imports: tuple[str, ...] = ()


def _read(file: Path) -> _Module:
    """Read a file's declarations. A missing or broken file has none, and its node reports why."""
    try:
        return _parse(file.read_bytes()) if file.suffix == ".py" and file.is_file() else _Module()
    except (OSError, SyntaxError, ValueError, RecursionError, MemoryError):
        return _Module()


@functools.lru_cache(maxsize=128)
def _parse(source: bytes) -> _Module:
    body = ast.parse(source).body
    constants, errors, imports = _constants(body, {}), [], []
    for statement in body:
        match statement:
            case ast.ClassDef(name=name, bases=[_, *_]):
                values = _constants(statement.body, constants)
                if isinstance(code := values.get("code"), int):
                    no_effect = values.get("no_effect") or values.get("definite")
                    errors.append(DeclaredError(code, name, bool(no_effect)))
            case ast.ImportFrom(module=str(module)):
                imports.append(module)
            case ast.Import(names=names):
                imports += (each.name for each in names)
    return _Module(tuple(errors), tuple(imports))


def _constants(body: list[ast.stmt], outer: dict[str, object]) -> dict[str, object]:
    """Return the names to which a block assigns a literal, or one of the constants in `outer`."""
    values: dict[str, object] = {}
    for statement in body:
        for target, value in _assignments(statement):
            match target, value:
                case ast.Name(id=name), ast.Constant(value=literal):
                    values[name] = literal
                case ast.Name(id=name), ast.Name(id=other) if other in outer:
                    values[name] = outer[other]
    return values


def _assignments(statement: ast.stmt) -> list[tuple[ast.expr, ast.expr]]:
    match statement:
        case ast.Assign(targets=[ast.Tuple(elts=targets)], value=ast.Tuple(elts=values)):
            return [*zip(targets, values, strict=False)]
        case (
            ast.Assign(targets=[target], value=value)
            | ast.AnnAssign(target=target, value=ast.expr() as value)
        ):
            return [(target, value)]
    return []
