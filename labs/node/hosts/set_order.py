"""A rewriting of a program's source, after which it iterates over each set in sorted order.

A set's own order follows its members' hashes, and a fixed hash seed does not make those portable: a
browser's Python has another hash function, and a plain object's hash is its address. Replacing `set` with
an ordered class would miss the sets that `keys() - other` and the decoding of a message return. So the
sets stay as they are, and `for peer in peers` becomes `for peer in in_order(peers)`.

A set that only a library's code iterates over, as the encoding of a message does, keeps its own order.
"""

from __future__ import annotations

import ast
import asyncio
import functools
import sys
import warnings
from operator import itemgetter
from types import CodeType
from typing import Any

from labs.node.hosts.statements import parse
from labs.node.hosts.task_order import name_order

# The functions and methods of the standard library whose results show the order of a set.
_ITERATING = frozenset(
    """list tuple iter enumerate zip map filter sorted min max dict fromkeys deque extend extendleft
    join pop Counter nsmallest nlargest chain cycle islice batched pairwise groupby zip_longest
    product combinations permutations""".split()  # noqa: SIM905
)
_DEPTH = 2  # of the attributes by which objects are sorted
_SetIterator = type("set", (map,), {})  # with the name that the error of `a += b` should show


def in_order(value: Any) -> Any:
    """Return a sorted iterator over a set, and any other value as it is."""
    if type(value) not in (set, frozenset):
        return value
    # The set's own iterator raises the usual error if a loop changes the set.
    return _SetIterator(itemgetter(1), zip(value, sorted(value, key=_sort_key), strict=False))


def bind_in_order(function: Any, /, *args: Any, **options: Any) -> Any:
    """Bind the arguments of a call, which the program then makes itself, so that it has no extra frame."""
    if not callable(function):
        return function  # calling it raises the usual error
    name = getattr(function, "__name__", "")
    package = (getattr(function, "__module__", None) or "builtins").partition(".")[0]
    if package in sys.stdlib_module_names:
        if name == "pop" and type(members := getattr(function, "__self__", None)) is set:
            return functools.partial(_pop_first, members) if members else function
        count = {"fromkeys": 1, "min": len(args) == 1, "max": len(args) == 1}.get(name, len(args))
        args = (*map(in_order, args[:count]), *args[count:])
    return functools.partial(function, *args, **options)


def _pop_first(members: set[Any]) -> Any:
    members.remove(first := min(members, key=_sort_key))
    return first


def _sort_key(member: object, depth: int = _DEPTH) -> tuple[Any, ...]:
    """Return a key that can be compared with that of any other member."""
    match member:
        case int() | float():
            return 0, member
        case str():
            return 1, member
        case bytes():
            return 2, member
        case tuple():
            return 3, [_sort_key(each, depth) for each in member]
        case frozenset():
            return 4, sorted(_sort_key(each, depth) for each in member)
        case asyncio.Task():
            return 5, name_order(member)
        case asyncio.Future():  # by the tasks that await it
            callbacks = member._callbacks or ()
            return 6, [name_order(getattr(each, "__self__", None)) for each, _ in callbacks]
    values = _attributes(member) if depth else []
    return 7, type(member).__name__, [_sort_key(each, depth - 1) for each in values]


def _attributes(thing: object) -> list[object]:
    slots = (name for cls in type(thing).__mro__ for name in vars(cls).get("__slots__", ()))
    fields = getattr(thing, "__dict__", {})
    return [*fields.values(), *(getattr(thing, name, None) for name in slots)]


@functools.lru_cache(maxsize=64)
def compile_in_order(source: str | bytes, filename: str) -> CodeType:
    """Compile a valid module, rewritten. Its lines and columns stay the same, and it has no warnings."""
    tree = parse(source)
    for node in [*ast.walk(tree)]:
        _rewrite(node)
    futures = sum(getattr(each, "module", "") == "__future__" for each in tree.body)
    names = [ast.alias(name, f"__{name}__") for name in ("in_order", "bind_in_order")]
    position = futures + (ast.get_docstring(tree) is not None)
    tree.body.insert(position, ast.ImportFrom(__name__, names, 0))
    with warnings.catch_warnings(action="ignore"):
        return compile(ast.fix_missing_locations(tree), filename, "exec", dont_inherit=True)


def _rewrite(node: ast.AST) -> None:
    """Pass each expression over which a node may iterate through `in_order`."""
    match node:
        case ast.For() | ast.comprehension():
            node.iter = _call("in_order", node.iter, [node.iter], [])
        case (
            ast.Starred(ctx=ast.Load())
            | ast.YieldFrom()
            | ast.AugAssign(op=ast.Add())
            | ast.Assign(targets=[ast.Tuple() | ast.List()])
        ):
            node.value = _call("in_order", node.value, [node.value], [])
        case ast.Call(ast.Name(name) | ast.Attribute(attr=name)) if name in _ITERATING:
            if name != "pop" or not node.args:
                node.func = _call("bind_in_order", node, [node.func, *node.args], node.keywords)
                node.args, node.keywords = [], []


def _call(name: str, place: ast.expr, args: list[ast.expr], options: list[ast.keyword]) -> ast.expr:
    return ast.copy_location(ast.Call(ast.Name(f"__{name}__", ast.Load()), args, options), place)
