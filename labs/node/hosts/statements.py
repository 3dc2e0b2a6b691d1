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


class Statement(NamedTuple):
    """A simple statement, or the header of a block.

    Attributes:
        kind: Its class in the syntax tree.
        first: Its first line.
        last: Its last line.
        body: The lines of the block.
        variables: The names that it binds or deletes.
        constants: The names in capitals that it reads.
    """

    kind: type
    first: int
    last: int
    body: range
    variables: tuple[str, ...]
    constants: tuple[str, ...]


@functools.lru_cache(maxsize=16)
def definitions(source: str) -> dict[int, Definition]:
    """Return the functions by `co_firstlineno`, or none if the file is no longer valid."""
    is_collecting = gc.isenabled()
    gc.disable()  # in Python 3.11, a finalizer that formats a traceback would break the parser
    try:
        with warnings.catch_warnings(action="ignore"):  # the import has reported them
            tree = ast.parse(source)
    except (SyntaxError, ValueError):
        return {}
    finally:
        if is_collecting:
            gc.enable()
    functions = (each for each in _clauses(tree) if isinstance(each, Definition))
    return {min([f.lineno, *(each.lineno for each in f.decorator_list)]): f for f in functions}


@functools.lru_cache(maxsize=256)
def statements(function: Definition) -> dict[int, Statement]:
    """Return the statement of each line, including the `def`. The first on a line stands for all."""
    found = map(_statement, reversed([function, *_clauses(function)]))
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
    variables = dict.fromkeys(filter(None, map(_bound_name, parts)))
    constants = dict.fromkeys(e.id for e in parts if isinstance(e, ast.Name) and e.id.isupper())
    return Statement(type(node), first, last, body, (*variables,), (*constants,))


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
