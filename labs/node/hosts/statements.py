"""The functions of a source file and their statements, which the trace function's lines belong to."""

from __future__ import annotations

import ast
import functools
import gc
import warnings
from collections.abc import Iterator
from typing import NamedTuple

Definition = ast.FunctionDef | ast.AsyncFunctionDef
_Clause = ast.stmt | ast.ExceptHandler | ast.match_case


# The functions and methods of the standard library that modify a collection.
MUTATORS = frozenset(
    """append appendleft extend extendleft insert remove pop popleft popitem clear sort reverse rotate
    add discard update setdefault subtract difference_update intersection_update
    symmetric_difference_update heappush heappop heappushpop heapreplace heapify insort insort_left
    insort_right shuffle setattr delattr __setattr__ __setitem__ __delitem__""".split()  # noqa: SIM905
)


class Access(NamedTuple):
    """A variable and its attributes, as in `self.log.entries[index]`.

    Attributes:
        root: The variable.
        attributes: The attributes.
        names: The expression without `self`, up to the variable and up to each attribute.
        key: The index or key that follows, if it is such an expression too.
    """

    root: str
    attributes: tuple[str, ...]
    names: tuple[str, ...]
    key: Access | None = None


class Statement(NamedTuple):
    """A simple statement, or the header of a block.

    Attributes:
        kind: Its class in the syntax tree.
        first: Its first line.
        last: Its last line.
        body: The lines of the block.
        variables: The names that it binds or deletes, and those whose collection it modifies.
        reads: The expressions that it reads.
        stores: The attributes that it assigns, or whose collection it modifies.
        is_definition: Whether it is the `def` of the function that is running.
    """

    kind: type
    first: int
    last: int
    body: range
    variables: tuple[str, ...]
    reads: tuple[Access, ...]
    stores: tuple[Access, ...]
    is_definition: bool = False


def parse(source: str | bytes) -> ast.Module:
    """Parse a module, without the warnings that its import reports."""
    is_collecting = gc.isenabled()
    gc.disable()  # in Python 3.11, a finalizer that formats a traceback would break the parser
    try:
        with warnings.catch_warnings(action="ignore"):
            return ast.parse(source)
    finally:
        if is_collecting:
            gc.enable()


@functools.lru_cache(maxsize=16)
def definitions(source: str) -> dict[int, Definition]:
    """Return the functions by `co_firstlineno`, or none if the file is no longer valid."""
    try:
        tree = parse(source)
    except (SyntaxError, ValueError):
        return {}
    functions = (each for each in _clauses(tree) if isinstance(each, Definition))
    return {min([f.lineno, *(each.lineno for each in f.decorator_list)]): f for f in functions}


@functools.lru_cache(maxsize=256)
def statements(function: Definition) -> dict[int, Statement]:
    """Return the statement of each line, including the `def`. The first on a line stands for all."""
    header = _statement(function)._replace(reads=(), is_definition=True)
    found = reversed([header, *map(_statement, _clauses(function))])
    return {number: each for each in found for number in range(each.first, each.last + 1)}


def _clauses(node: ast.AST) -> Iterator[_Clause]:
    for child in ast.iter_child_nodes(node):
        if isinstance(child, _Clause):
            yield child
            yield from _clauses(child)


def _statement(node: _Clause) -> Statement:
    header = [each for each in ast.iter_child_nodes(node) if not isinstance(each, _Clause)]
    parts = [node, *(part for each in header for part in _in_scope(each))]
    first = (node.pattern if isinstance(node, ast.match_case) else node).lineno
    block = getattr(node, "body", None)
    ends = parts[1:] if block or isinstance(node, ast.Match) else parts
    last = max([first, *(getattr(each, "end_lineno", 0) for each in ends)])
    body = range(block[0].lineno, block[-1].end_lineno + 1) if block else range(0)
    written = [each for part in parts if (each := _access(_modified(part)))]
    variables = [
        *filter(None, map(_bound_name, parts)),
        *(e.root for e in written if not e.attributes),
    ]
    stores = tuple(each for each in written if each.attributes)
    reads = dict.fromkeys(each for part in header for each in _reads(part))
    if isinstance(node, ast.AugAssign) and (target := _access(node.target)):
        reads[target] = None
    return Statement(type(node), first, last, body, (*dict.fromkeys(variables),), (*reads,), stores)


def _access(node: ast.AST | None) -> Access | None:
    match node:
        case ast.Name(name):
            return Access(name, (), (name,))
        case ast.Attribute(value, name) if (base := _access(value)) and base.key is None:
            text = f"{base.names[-1]}.{name}".removeprefix("self.")
            return Access(base.root, (*base.attributes, name), (*base.names, text))
        case ast.Subscript(value, key) | ast.Call(ast.Attribute(value, "get"), [key, *_]):
            base, index = _access(value), _access(key)
            return base._replace(key=index) if base and index and base.key is None else None
    return None


def _reads(node: ast.AST) -> Iterator[Access]:
    """Yield the longest such expressions that are read, from left to right."""
    is_read = isinstance(getattr(node, "ctx", ast.Load()), ast.Load)
    if access := _access(node):
        yield from [access] * is_read
        yield from [access.key] if access.key else []
    elif not isinstance(node, ast.Lambda):
        clauses = getattr(node, "generators", ())
        own = {_bound_name(each) for clause in clauses for each in ast.walk(clause.target)}
        inner = (each for child in ast.iter_child_nodes(node) for each in _reads(child))
        yield from (each for each in inner if each.root not in own)


def _modified(node: ast.AST) -> ast.AST | None:
    """Return the attribute that an expression assigns, or the collection that it modifies."""
    match node:
        case ast.Attribute(ctx=ast.Store()):
            return node
        case ast.Subscript(value, ctx=ast.Store() | ast.Del()):
            return value
        case ast.Call(ast.Attribute(value, name)) if name in MUTATORS:
            return value
    return None


def _in_scope(node: ast.AST) -> Iterator[ast.AST]:
    """Walk an expression, except for the parts that bind variables of their own."""
    yield node
    if not isinstance(node, ast.comprehension | ast.Lambda):
        for child in ast.iter_child_nodes(node):
            yield from _in_scope(child)


def _bound_name(node: ast.AST) -> str | None:
    match node:
        case ast.Name(name, ast.Store() | ast.Del()) | ast.arg(name):
            return name
        case ast.MatchAs() | ast.MatchStar():
            return node.name
    return None
