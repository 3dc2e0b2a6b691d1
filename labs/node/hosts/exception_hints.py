"""The facts that explain an exception, such as a dictionary's keys or a similarly spelled name.

Like `state_values`, this module runs none of the program's code. It therefore reads variables, stored
attributes and the items of built-in collections, and knows nothing about a property or a call.
"""

from __future__ import annotations

import ast
import difflib
import sys
from collections.abc import Iterable, Iterator
from contextlib import suppress
from itertools import islice
from types import FrameType, ModuleType
from typing import Any

from labs.node.errors import UsageError
from labs.node.hosts.state_values import SCALAR, Shape, attributes, describe, form_of, member_names

_MAX_KEYS = 5
_MAX_OPERANDS = 4
_MAX_SEARCHED = 10_000  # keys
_KEY_WIDTH, _VALUE_WIDTH = 24, 60  # characters
_SIMILARITY = 0.7  # see `difflib.get_close_matches`
_PLAIN_KEYS = (int, str, bool, type(None))


class _UnknownValue(Exception):
    """An expression cannot be evaluated without running the program's code."""


def hint_for(problem: BaseException, frame: FrameType, source: str, is_direct: bool) -> str:
    """Return a sentence or two about an exception, or "".

    Args:
        problem: The exception.
        frame: The innermost frame in the program.
        source: The expression in that frame that raised it.
        is_direct: Whether the expression itself raised it, and not a library that it called.
    """
    if isinstance(problem, UsageError):  # its message has the remedy
        return ""
    if is_direct and (suggestion := _suggestion(problem, frame)):
        return suggestion
    if (node := _parse(source)) is None or isinstance(node, ast.Raise):
        return ""
    if isinstance(problem, ImportError) and isinstance(node, ast.ImportFrom):
        names = _names_of(sys.modules.get(node.module or ""))
        return next((_closest(e.name, names) for e in node.names if e.name not in names), "")
    with suppress(_UnknownValue):
        if is_direct and isinstance(problem, KeyError):
            return _describe_keys(_collection(node), frame, problem.args)
        if is_direct and isinstance(problem, IndexError):
            return _describe_length(node, frame)
    values = dict(islice(_operands(node, frame), _MAX_OPERANDS))
    return f"Here {', '.join(f'{name} = {text}' for name, text in values.items())}." * bool(values)


def _parse(source: str) -> ast.AST | None:
    for text in (f"({source})", source):  # only an expression may be in parentheses
        with suppress(SyntaxError, IndexError):
            statement = ast.parse(text).body[0]
            return statement.value if isinstance(statement, ast.Expr) else statement
    return None


def _suggestion(problem: BaseException, frame: FrameType) -> str:
    """Suggest a name, as Python does. Its `traceback` module does so only from Python 3.12."""
    name = problem.name if isinstance(problem, AttributeError | NameError) else None
    if type(name) is not str:
        return ""
    if isinstance(problem, AttributeError):
        return _closest(name, _names_of(problem.obj))
    if "self" in frame.f_locals and name in _names_of(frame.f_locals["self"]):
        return f"Did you mean self.{name}?"
    if name in sys.stdlib_module_names:
        return f"Did you forget to import {name}?"
    return _closest(name, [*frame.f_locals, *frame.f_globals, *frame.f_builtins])


def _names_of(value: Any) -> list[str]:
    if type(value) is ModuleType:
        return [*vars(value)]
    return [*attributes(value, form_of(value)), *member_names(value)]


def _closest(name: str, names: Iterable[object]) -> str:
    others = {each for each in names if type(each) is str and not each.startswith("__")} - {name}
    matches = difflib.get_close_matches(name, sorted(others), 1, _SIMILARITY)
    return f"Did you mean {matches[0]}?" if matches else ""


def _collection(node: ast.AST) -> ast.expr:
    """Return the `items` of `items[key]` or `items.pop(key)`."""
    match node:
        case ast.Subscript(value=items) | ast.Call(func=ast.Attribute(value=items)):
            return items
    raise _UnknownValue


def _describe_keys(node: ast.expr, frame: FrameType, missing: tuple[object, ...]) -> str:
    items = _evaluate(node, frame)
    form = form_of(items)
    if form.shape not in (Shape.MAPPING, Shape.SET):
        raise _UnknownValue
    size, noun = form.base.__len__(items), "key" if form.shape is Shape.MAPPING else "item"
    texts = [_text(each, _KEY_WIDTH) for each in islice(form.base.__iter__(items), _MAX_SEARCHED)]
    wanted = _text(missing[0], _KEY_WIDTH) if missing else ""
    if missing and _is_plain(missing[0]) and wanted in texts:  # another task has added it since
        return ""
    if form.shape is Shape.SET:
        texts.sort()
    texts.sort(key=lambda text: text.strip("'") != wanted.strip("'"))  # '1' first, if 1 is missing
    shown = ", ".join(texts[:_MAX_KEYS] + ["…"] * (size > _MAX_KEYS))
    return f"{ast.unparse(node)} {_has(size, noun)}{f': {shown}' * bool(size)}."


def _describe_length(node: ast.AST, frame: FrameType) -> str:
    collection = _collection(node)
    items = _evaluate(collection, frame)
    form = form_of(items)
    if form.shape is not Shape.SEQUENCE and form.base not in (str, bytes):
        raise _UnknownValue
    size = form.base.__len__(items)
    text = f"{ast.unparse(collection)} {_has(size, 'item')}"
    with suppress(_UnknownValue):
        if isinstance(node, ast.Subscript) and type(index := _evaluate(node.slice, frame)) is int:
            # If the index is valid now, another task has changed the list since.
            return "" if -size <= index < size else f"{text}, and the index is {_text(index)}."
    return f"{text}."


def _has(size: int, noun: str) -> str:
    return f"has {size:,} {noun}{'s' * (size > 1)}" if size else "is empty"


def _operands(
    node: ast.AST, frame: FrameType, is_nested: bool = False
) -> Iterator[tuple[str, str]]:
    """Yield the source and the value of the variables, fields and items inside an expression."""
    for child in ast.iter_child_nodes(node):
        if isinstance(child, ast.Lambda | ast.GeneratorExp | ast.ListComp | ast.stmt):
            continue  # its names may differ from the frame's
        try:
            value = _evaluate(child, frame)
        except _UnknownValue:
            yield from _operands(child, frame, is_nested=True)
            continue
        if is_nested and isinstance(node, ast.Attribute) and form_of(value).shape is Shape.OBJECT:
            continue  # only the owner of a method or a property
        source, text = ast.unparse(child), _text(value)
        is_data = not text.startswith("<") or text == "<coroutine>"
        if is_data and source != "self" and not isinstance(child, ast.Constant) and source != text:
            yield source, text


def _evaluate(node: ast.AST, frame: FrameType) -> Any:
    match node:
        case ast.Constant(value=value):
            return value
        case ast.Name(id=name):
            return _item(frame.f_locals if name in frame.f_locals else frame.f_globals, name)
        case ast.Attribute(value=owner, attr=name):
            value = _evaluate(owner, frame)
            return _item(attributes(value, form_of(value)), name)
        case ast.Subscript(value=items, slice=key):
            return _subscript(_evaluate(items, frame), _evaluate(key, frame))
        case ast.UnaryOp(op=ast.USub(), operand=operand):
            return -_integer(operand, frame)
        case ast.BinOp(left=left, op=ast.Add() | ast.Sub() as op, right=right):
            sign = 1 if isinstance(op, ast.Add) else -1
            return _integer(left, frame) + sign * _integer(right, frame)
    raise _UnknownValue


def _integer(node: ast.AST, frame: FrameType) -> int:
    if type(value := _evaluate(node, frame)) is not int:
        raise _UnknownValue
    return value


def _item(scope: Any, name: str) -> Any:
    if name not in scope:
        raise _UnknownValue
    return scope[name]


def _subscript(items: Any, key: Any) -> Any:
    form = form_of(items)
    if form.base is dict and _is_plain(key):  # a lookup could call another key's `__eq__`
        for each, value in islice(dict.items(items), _MAX_SEARCHED):
            if type(each) is type(key) and each == key:
                return value
    elif (type(items) is list or type(items) is tuple) and type(key) is int:
        with suppress(IndexError):
            return items[key]
    raise _UnknownValue


def _is_plain(value: object) -> bool:
    form = form_of(value)
    return form.shape is SCALAR and any(form.cls is each for each in _PLAIN_KEYS)


def _text(value: object, width: int = _VALUE_WIDTH) -> str:
    return describe(value, {}, width, 2)
