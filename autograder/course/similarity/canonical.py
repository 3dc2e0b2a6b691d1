"""A digest of Python code that ignores comments, docstrings, formatting and the author's names.

Each name that the code defines is replaced by the order of its first appearance. Names that it
only uses, such as `len` or `asyncio.sleep`, are kept. Equal digests therefore mean equal syntax
trees after renaming. This is not a measure of similarity: one changed constant changes the digest.

A file is digested both alone and with its author's other files, which define more names. Traversing
a tree is the expensive part, so `parse` does it once, and `digest` only resolves the distinct names.
"""

from __future__ import annotations

import ast
import functools
import hashlib
import marshal
import warnings
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Any

_FUNCTIONS = (ast.FunctionDef, ast.AsyncFunctionDef, ast.Lambda)
_COMPREHENSIONS = (ast.ListComp, ast.SetComp, ast.DictComp, ast.GeneratorExp)
_BLOCKS = frozenset({*_FUNCTIONS, *_COMPREHENSIONS, ast.ClassDef})  # they bind their own names
_STATEMENTS = frozenset(kind.__name__ for kind in ast.stmt.__subclasses__())
_NAME_FIELDS = ("id", "name", "arg", "asname", "rest", "attr")
# The kinds of nodes that have names, and the fields that hold them.
_NAMED: dict[type[ast.AST], list[str]] = {ast.Global: ["names"], ast.Nonlocal: ["names"]} | {
    kind: names
    for kind in vars(ast).values()
    if (names := [name for name in _NAME_FIELDS if name in getattr(kind, "_fields", ())])
}

# All modules share these scopes. Attributes and keyword arguments have one each, because the types
# of their objects are unknown. A function's or comprehension's scope is a unique object.
_SHARED_SCOPES = _GLOBALS, _MEMBERS, _KEYWORDS = "globals", "members", "keywords"
_Scope = object
_Scopes = tuple[_Scope, ...]  # the scopes in which to look for a name, from the innermost
_Reference = tuple[str, _Scopes]
_FIXED_SCOPES: dict[type, _Scopes] = {ast.Attribute: (_MEMBERS,), ast.keyword: (_KEYWORDS,)}


@dataclass(frozen=True)
class Module:
    """A syntax tree, separated into its shape and its names.

    Attributes:
        shape: The hash of the tree in which each name is replaced by its index in `references`.
        references: The distinct pairs of a name and the scopes that may define it.
        defined: The names that each scope binds, except by import.
        statements: The number of statements of each kind.
    """

    shape: bytes
    references: list[_Reference]
    defined: dict[_Scope, set[str]]
    statements: Counter[object]


def parse(source: bytes) -> Module | None:
    """Return a file's module, or None if it is not valid Python."""
    try:
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")  # such as invalid escape sequences
            tree = ast.parse(source)
    except (SyntaxError, ValueError, RecursionError, MemoryError):
        return None
    return _Traversal().run(tree)


def digest(modules: Sequence[Module]) -> bytes:
    """Return the digest of modules that may use each other's names."""
    shared: dict[_Scope, set[str]] = {
        scope: {name for module in modules for name in module.defined[scope]}
        for scope in _SHARED_SCOPES
    }
    numbers: dict[tuple[_Scope, str], int] = {}
    tokens: list[object] = []
    for module in modules:
        defined = module.defined | shared
        tokens.append(module.shape)
        for name, scopes in module.references:
            for scope in scopes:
                if name in defined[scope]:
                    tokens.append(numbers.setdefault((scope, name), len(numbers)))
                    break
            else:
                tokens.append(name)
    return _hash(tokens)


def _hash(tokens: list[object]) -> bytes:
    # `repr` rejects huge integers. From version 3 on, `marshal` depends on the identity of objects.
    return hashlib.sha256(marshal.dumps(tokens, 2)).digest()


@dataclass
class _Block:
    """The code of a module, class, function or comprehension, without the blocks inside it."""

    items: list[Any]  # nodes, lists of nodes and plain values
    scopes: _Scopes
    bound: set[str] = field(default_factory=set)
    declared: set[str] = field(default_factory=set)  # as global or nonlocal


class _Traversal:
    """One pass over a syntax tree, which overwrites its names and returns a `Module`."""

    def __init__(self) -> None:
        self._tokens: list[object] = []
        self._references: dict[_Reference, int] = {}
        self._defined: dict[_Scope, set[str]] = {scope: set() for scope in _SHARED_SCOPES}
        self._blocks: list[_Block] = []

    def run(self, tree: ast.Module) -> Module:
        """Traverse the tree block by block, without recursion, since it can be very deep."""
        self._blocks.append(_Block([tree], (_GLOBALS,)))
        for block in self._blocks:  # the list grows meanwhile
            self._add_tokens(block)
            self._defined.setdefault(block.scopes[0], set()).update(block.bound - block.declared)
        members = self._defined[_MEMBERS]
        self._defined[_KEYWORDS] |= members
        self._defined[_MEMBERS] = {name for name in members if not name.startswith("__")}
        statements = Counter(filter(_STATEMENTS.__contains__, self._tokens))
        return Module(_hash(self._tokens), [*self._references], self._defined, statements)

    def _add_tokens(self, block: _Block) -> None:
        """Add a block's tokens in breadth-first order, and queue the blocks inside it."""
        tokens, queue = self._tokens, block.items
        for item in queue:
            kind: Any = type(item)
            if kind is list:
                children = _without_docstrings(item)
                tokens.append(len(children))
                queue += children
            elif isinstance(item, ast.AST):
                tokens.append(kind.__name__)
                if kind in _NAMED:
                    self._record_bindings(item, block)
                    self._replace_names(item, block.scopes)
                target = self._open_block(item, block.scopes) if kind in _BLOCKS else queue
                for name in _fields(kind):
                    target.append(getattr(item, name))
            else:
                tokens.append((item,))  # a tuple differs from a length and from a node's kind

    def _open_block(self, node: ast.AST, outer: _Scopes) -> list[Any]:
        """Queue the block of a class, function or comprehension, and return its list of items."""
        if isinstance(node, ast.ClassDef):
            scopes: _Scopes = (_MEMBERS, *outer)
        else:
            scopes = (object(), *(scope for scope in outer if scope != _MEMBERS))
        self._blocks.append(_Block([], scopes))
        return self._blocks[-1].items

    def _record_bindings(self, node: ast.AST, block: _Block) -> None:
        match node:
            case ast.Name():
                if isinstance(node.ctx, ast.Store):
                    block.bound.add(node.id)
            case ast.Attribute():
                if isinstance(node.ctx, ast.Store):
                    self._defined[_MEMBERS].add(node.attr)
            case ast.arg(name):
                block.bound.add(name)
                self._defined[_KEYWORDS].add(name)
            case (
                ast.FunctionDef(name)
                | ast.AsyncFunctionDef(name)
                | ast.ClassDef(name)
                | ast.alias(asname=str(name))
                | ast.ExceptHandler(name=str(name))
                | ast.MatchAs(name=str(name))
            ):
                block.bound.add(name)
            case ast.Global(names) | ast.Nonlocal(names):
                block.declared.update(names)

    def _replace_names(self, node: ast.AST, scopes: _Scopes) -> None:
        """Replace each of a node's names by the index of its reference."""
        scopes = _FIXED_SCOPES.get(type(node), scopes)
        for name in _NAMED[type(node)]:
            value = getattr(node, name)
            if isinstance(value, str):
                setattr(node, name, self._refer(value, scopes))
            elif isinstance(value, list):
                setattr(node, name, [self._refer(each, scopes) for each in value])

    def _refer(self, name: str, scopes: _Scopes) -> int:
        return self._references.setdefault((name, scopes), len(self._references))


@functools.cache
def _fields(kind: type[ast.AST]) -> list[str]:
    """Return the fields to compare. `kind` is the `u` of a string, and `ctx` follows from the tree."""
    return [name for name in kind._fields if name not in ("kind", "ctx")]


def _without_docstrings(items: list[Any]) -> list[Any]:
    if items and isinstance(items[0], ast.stmt):
        return [item for item in items if not _is_docstring(item)]
    return items


def _is_docstring(node: object) -> bool:
    """Return whether a node is a string that stands alone as a statement."""
    return (
        isinstance(node, ast.Expr)
        and isinstance(node.value, ast.Constant)
        and isinstance(node.value.value, str)
    )
