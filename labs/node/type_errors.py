"""Descriptions of type errors in Python's terms, such as `tuple[str, int]`, instead of JSON's."""

from __future__ import annotations

import dataclasses
import keyword
import types
import typing
from collections.abc import Iterable, Iterator
from itertools import islice
from typing import Any, NamedTuple

import msgspec

_MAX_DEPTH = 3  # levels of nested collections in the name of a type
_MAX_ITEMS = 20  # items that are inspected in each collection
_MAX_TUPLE = 6  # a longer tuple is named like `tuple[int, ...]`
_SCALARS = {str: "str", int: "int", bool: "bool", float: "float", type(None): "None"}
_UNIONS = (typing.Union, types.UnionType)
_MISSING = object()
_ERRORS = (TypeError, ValueError, OverflowError)


def type_of(value: Any, depth: int = _MAX_DEPTH) -> str:
    """Return the annotation that describes a value, without calling any of the value's methods."""
    cls = type(value)
    if cls in _SCALARS:
        return _SCALARS[cls]
    if depth and issubclass(cls, tuple) and hasattr(cls, "_fields"):
        items = (type_of(item, depth - 1) for item in tuple.__iter__(value))
        return _named_tuple(cls, items)
    if not depth or cls not in (tuple, list, set, frozenset, dict) or not value:
        return cls.__name__
    if cls is dict:
        return f"dict[{_union_of(value, depth)}, {_union_of(value.values(), depth)}]"
    if cls is tuple and len(value) <= _MAX_TUPLE:
        return f"tuple[{', '.join([type_of(item, depth - 1) for item in value])}]"
    return f"{cls.__name__}[{_union_of(value, depth)}{', ...' if cls is tuple else ''}]"


def _union_of(items: Iterable[object], depth: int) -> str:
    return " | ".join(sorted({type_of(item, depth - 1) for item in islice(items, _MAX_ITEMS)}))


def _named_tuple(cls: Any, names: Iterable[str]) -> str:
    fields = (f"{field}: {name}" for field, name in zip(cls._fields, names, strict=False))
    return f"{cls.__name__}({', '.join(fields)})"


def format_annotation(annotation: Any) -> str:
    """Format an annotation as a program would write it, without module names."""
    origin, args = typing.get_origin(annotation), typing.get_args(annotation)
    if annotation is None or annotation is type(None):
        return "None"
    if annotation is ...:
        return "..."
    if origin is typing.Annotated:
        return format_annotation(args[0])
    if origin in _UNIONS:
        return " | ".join(map(format_annotation, args))
    if origin is not None and args:
        return f"{format_annotation(origin)}[{', '.join(map(format_annotation, args))}]"
    if isinstance(annotation, type) and hasattr(annotation, "_fields"):
        return _named_tuple(annotation, map(format_annotation, _hints(annotation).values()))
    name = getattr(annotation, "__name__", None) or getattr(annotation, "_name", None)
    return str(name or repr(annotation))


def with_article(name: str) -> str:
    """Put "a" or "an" before the name of a type, unless it is `None`."""
    return name if name == "None" else f"{'an' if name[:1] in 'aeiouAEIO' else 'a'} {name}"


def explain(value: object, annotation: Any, name: str, error: Exception) -> str:
    """Describe the innermost part of a value that does not match its annotation.

    Args:
        value: The program's value, or decoded JSON.
        annotation: The type that the value must have.
        name: The expression for the value, such as `Put` in "Put.value is an int, but must be str".
        error: The error from msgspec, which is quoted if the problem is not a wrong type.
    """
    try:
        return _explain(_Part(name, value, annotation)) or str(error)
    except (RecursionError, NameError, TypeError):  # a cyclic value, or an invalid annotation
        return str(error)


def explain_json(data: bytes | msgspec.Raw, annotation: Any, name: str, error: Exception) -> str:
    """Like `explain`, but for a value that is still encoded."""
    try:
        return explain(msgspec.json.decode(data), annotation, name, error)
    except (ValueError, RecursionError):
        return str(error)


class _Part(NamedTuple):
    """A value or one of its fields or items, with the expression that selects it."""

    name: str
    value: Any
    annotation: Any


def _explain(part: _Part) -> str | None:
    name, value, annotation = part
    if value is _MISSING:
        return f"{name} is missing"
    parts = _parts_of(part)
    if parts is not None:
        wrong = next((each for each in parts if not _matches(each)), None)
        return wrong and _explain(wrong)
    actual, expected = type_of(value), format_annotation(annotation)
    if actual in expected.split(" | ") or (annotation is Any and type(value) in _SCALARS):
        return None  # the type is right, but the value is not
    if annotation is Any:
        return f"{name} is {with_article(actual)}, which JSON cannot represent"
    return f"{name} is {with_article(actual)}, but must be {expected}"


def _matches(part: _Part) -> bool:
    try:
        msgspec.json.decode(msgspec.json.encode(part.value), type=part.annotation)
    except _ERRORS:
        return False
    return True


def _parts_of(part: _Part) -> Iterable[_Part] | None:
    """Return the fields or items of a value, or None if it is not the right kind of container."""
    name, value, annotation = part
    origin, args = typing.get_origin(annotation) or annotation, typing.get_args(annotation)
    if origin in _UNIONS:
        options = (_parts_of(_Part(name, value, each)) for each in args)
        return next((parts for parts in options if parts is not None), None)
    if annotation is Any and dataclasses.is_dataclass(type(value)):
        return (each._replace(annotation=Any) for each in _fields(name, value, type(value)))
    is_record = dataclasses.is_dataclass(origin) or hasattr(origin, "__struct_fields__")
    if is_record and isinstance(value, (origin, dict)):
        return _fields(name, value, origin)
    if isinstance(value, dict) and origin in (dict, Any):
        keys, values = args or (Any, Any)
        return _entries(name, value, keys, values)
    if isinstance(value, list | tuple) and origin in (list, tuple, set, frozenset, Any):
        if origin is not tuple or not args or args[-1] is ...:
            args = (args[0] if args else Any,) * len(value)
        if len(args) == len(value):
            return (_Part(f"{name}[{n}]", item, args[n]) for n, item in enumerate(value))
    return None


def _entries(name: str, value: dict[Any, Any], keys: Any, values: Any) -> Iterator[_Part]:
    for key, item in value.items():
        if not _matches(_Part(name, {key: None}, types.GenericAlias(dict, (keys, None)))):
            yield _Part(f"a key of {name}", key, str if keys is Any else keys)
        yield _Part(f"{name}[{key!r:.40}]", item, values)


def _fields(name: str, value: Any, cls: Any) -> Iterator[_Part]:
    """Yield the fields of a dataclass or struct, from an instance or from decoded JSON."""
    hints = _hints(cls)
    for field in msgspec.inspect.type_info(cls).fields:  # type: ignore[attr-defined]
        bare = field.name.removesuffix("_")
        key = bare if keyword.iskeyword(bare) else field.encode_name
        is_json = isinstance(value, dict)
        item = value.get(key, _MISSING) if is_json else getattr(value, field.name, _MISSING)
        if item is not _MISSING or field.required:
            yield _Part(f"{name}.{field.name}", item, hints[field.name])


def _hints(cls: type) -> dict[str, Any]:
    return typing.get_type_hints(cls, include_extras=True)
