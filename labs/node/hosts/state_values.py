"""Short descriptions of a program's values, made without running any of the program's code.

`repr`, `getattr`, `isinstance`, `len` and `==` can all call a method that the program defines, and that
method could change the run. This module uses only the methods and descriptors of built-in types.
"""

from __future__ import annotations

import asyncio
import dataclasses
import enum
import re
import sys
from collections import deque
from collections.abc import Callable, Iterator, Mapping
from itertools import islice
from pathlib import PosixPath, WindowsPath
from random import Random
from types import (
    FunctionType,
    GetSetDescriptorType,
    MemberDescriptorType,
    MethodType,
    NoneType,
    SimpleNamespace,
)
from typing import Any, NamedTuple

from labs.node.disk import Disk
from labs.node.node import Node
from labs.node.rpc import Wiring

WIDTH = 160  # characters in a description, apart from its notices
MAX_ITEMS = 100  # of a collection; the last ones are kept
CUT = "…"
MISSING = object()
real_id = id  # the inline host replaces `id` with a function that has an effect
_BRIEF_WIDTH = 130
_MIN_WIDTH = 8  # characters; an item is not described in fewer
_LAST = slice(-MAX_ITEMS, None)
_MAX_NESTING = 6
_MAX_INT_BITS = 400
_name_of, _bases_of, _members_of = (
    vars(type)[name].__get__ for name in ("__name__", "__mro__", "__dict__")
)
_OPTIONS: Any = vars(dataclasses)["_DataclassParams"]
_PRINTABLE = {"builtins.range", "uuid.UUID", "decimal.Decimal", "fractions.Fraction"}
_SUITE_APP = re.compile(r"[/\\]suites[/\\]\w+[/\\]apps[/\\]\w+\.py$")

# Provided modules whose only state is a copy of what the disk shows.
JOURNALS = ("raft.journal", "gossip.journal")

Known = Mapping[int, str]  # by object ID, the text for an object that must not be described again


class Shape(enum.Enum):
    """The way in which the instances of a class are described."""

    SCALAR = enum.auto()
    SEQUENCE = enum.auto()
    MAPPING = enum.auto()
    SET = enum.auto()
    OBJECT = enum.auto()  # has attributes
    OPAQUE = enum.auto()  # belongs to a library, such as a lock
    HIDDEN = enum.auto()  # the node, its equipment, and a class that sets `_is_test_equipment`


# Looking an enum member up in its class is slow.
SCALAR, OBJECT, OPAQUE, HIDDEN = Shape.SCALAR, Shape.OBJECT, Shape.OPAQUE, Shape.HIDDEN


class Form(NamedTuple):
    """The facts about a class that describing its instances needs.

    Attributes:
        cls: The class, which keeps its ID from being reused.
        name: Its name.
        shape: How its instances are described.
        base: The built-in type whose methods read an instance.
        read_dict: A function that returns an instance's `__dict__`, if it has one.
        slots: The functions that read its other attributes, by name.
        is_record: Whether it is a dataclass, a struct or a named tuple.
        is_frozen: Whether its instances cannot be modified, and have no finalizer.
        is_wrapper: Whether it is a suite's application or fake, which may hold the program's objects.
    """

    cls: type
    name: str
    shape: Shape
    base: Any
    read_dict: Callable[[Any], dict[Any, Any]] | None
    slots: dict[str, Callable[[Any], Any]]
    is_record: bool
    is_frozen: bool
    is_wrapper: bool


_SHAPES = {  # the first base class that matches decides
    **dict.fromkeys((enum.Enum, NoneType, bool, int, float, str, bytes), Shape.SCALAR),
    **dict.fromkeys((list, tuple, deque), Shape.SEQUENCE),
    dict: Shape.MAPPING,
    **dict.fromkeys((set, frozenset), Shape.SET),
    **dict.fromkeys((Node, Wiring, Disk, Random, asyncio.AbstractEventLoop), Shape.HIDDEN),
    SimpleNamespace: Shape.OBJECT,
    **dict.fromkeys(
        (bytearray, asyncio.Task, asyncio.Future, asyncio.TimerHandle, asyncio.Event, asyncio.Lock,
         asyncio.Queue, BaseException, type, FunctionType, MethodType),
        Shape.OPAQUE,
    ),
}  # fmt: skip
_forms: dict[object, Form] = {}


def form_of(value: object) -> Form:
    """Return the form of a value's class."""
    cls = type(value)
    key = cls if type(cls) is type else real_id(cls)  # a metaclass can define `__hash__`
    return _forms.get(key) or _forms.setdefault(key, _make_form(cls))


def forget_forms() -> None:
    """Release the classes that were seen, since a process may load a program many times."""
    _forms.clear()


def _make_form(cls: type) -> Form:
    bases, name = _bases_of(cls), str.__str__(_name_of(cls))
    members = {key: each for base in reversed(bases) for key, each in _members_of(base).items()}
    module = members.get("__module__", "builtins")
    module = module if type(module) is str else ""
    base = next((known for known in _SHAPES if any(known is each for each in bases)), None)
    is_record = "__dataclass_fields__" in members or "__struct_fields__" in members
    is_library = module.partition(".")[0] in sys.stdlib_module_names or module in JOURNALS
    shape = (
        _SHAPES[base] if base else Shape.OPAQUE if is_library and not is_record else Shape.OBJECT
    )
    if "_is_test_equipment" in members:
        shape = Shape.HIDDEN
    if f"{module}.{name}" in _PRINTABLE:
        base = cls
    readers = (_members_of(each).get("__dict__") for each in bases)
    read_dict = next((each.__get__ for each in readers if _is_native(each)), None)
    slots: dict[str, Callable[[Any], Any]] = {
        key: each.__get__
        for key, each in members.items()
        if type(each) is MemberDescriptorType and not key.startswith("__")
    }
    if base is tuple and type(fields := members.get("_fields")) is tuple:
        shape, slots = Shape.OBJECT, {key: _tuple_reader(n) for n, key in enumerate(fields)}
    is_record = is_record or base is tuple
    options: Any = members.get("__dataclass_params__")
    is_frozen = base in (tuple, frozenset) or (type(options) is _OPTIONS and options.frozen is True)
    is_frozen = is_frozen and "__del__" not in members
    init = members.get("__init__")
    is_wrapper = type(init) is FunctionType and bool(_SUITE_APP.search(init.__code__.co_filename))
    return Form(cls, name, shape, base, read_dict, slots, is_record, is_frozen, is_wrapper)


def _is_native(descriptor: object) -> bool:
    return type(descriptor) is GetSetDescriptorType or type(descriptor) is MemberDescriptorType


def _tuple_reader(index: int) -> Callable[[Any], Any]:
    return lambda value: tuple.__getitem__(value, index)


def attributes(value: object, form: Form) -> dict[str, Any]:
    """Return the attributes that an object stores. Properties are not included."""
    found = {}
    for name, read in form.slots.items():
        try:
            found[name] = read(value)
        except AttributeError:  # the slot is not set
            continue
    if form.read_dict is not None:
        stored = dict.items(form.read_dict(value))
        found.update({name: each for name, each in stored if type(name) is str})
    return found


def attribute(value: object, name: str) -> Any:
    """Return one of the `attributes` of an object, or `MISSING`."""
    form = form_of(value)
    if name in form.slots:
        try:
            return form.slots[name](value)
        except AttributeError:
            return MISSING
    if form.read_dict is None or form.shape is OPAQUE:
        return MISSING
    return dict.get(form.read_dict(value), name, MISSING)


def member_names(value: object) -> list[str]:
    """Return the names that an object's classes define, or that a class itself does."""
    cls = value if form_of(value).base is type else type(value)
    return [name for base in _bases_of(cls) for name in _members_of(base)]


def last_items(value: Any, form: Form) -> tuple[int, list[Any], list[Any]]:
    """Return a collection's size, and the keys (of a mapping) and values of its last `MAX_ITEMS`."""
    base = form.base
    size = base.__len__(value)
    if base is list or base is tuple:
        return size, [], list(base.__getitem__(value, _LAST))
    if base is dict:
        return size, _last(dict.keys(value), size), _last(dict.values(value), size)
    if base is deque:
        return size, [], list(islice(deque.__reversed__(value), MAX_ITEMS))[::-1]
    return size, [], list(islice(base.__iter__(value), MAX_ITEMS))


def _last(view: Any, size: int) -> list[Any]:
    return list(view) if size <= MAX_ITEMS else list(islice(reversed(view), MAX_ITEMS))[::-1]


def is_constant(value: object, depth: int = 3) -> bool:
    """Return whether a value is a scalar, or a small frozen object that holds only constants."""
    form = form_of(value)
    if not (form.is_frozen and depth):
        return form.shape is SCALAR
    if form.shape is Shape.OBJECT:
        items = list(attributes(value, form).values())
    else:
        items = last_items(value, form)[2]
    return len(items) < MAX_ITEMS and all(is_constant(each, depth - 1) for each in items)


def describe(value: Any, known: Known, width: int = WIDTH, depth: int = _MAX_NESTING) -> str:
    """Describe a value in about `width` characters. A description that omits anything contains `CUT`."""
    form = form_of(value)
    if form.shape is SCALAR:
        return _describe_scalar(value, form, width)
    if form.base is asyncio.Queue and depth:
        items = attributes(value, form).get("_queue")
        return f"<{form.name} {describe(items, known, width - 16, depth - 1)}>"
    if form.shape is OPAQUE or form.shape is HIDDEN or (form.is_wrapper and form.shape is OBJECT):
        return _describe_opaque(value, form, width)
    if real_id(value) in known:
        return known[real_id(value)]
    if not depth:
        return CUT
    known = {**known, real_id(value): f"<cycle to {form.name}>"}
    if form.shape is OBJECT:
        fields = attributes(value, form)
        pairs = ((f"{name}=", each) for name, each in fields.items())
        texts = _fitting(pairs, known, width - len(form.name) - 2, depth - 1)
        return f"{form.name}({', '.join(texts + [CUT] * (len(texts) < len(fields)))})"
    size, keys, values = last_items(value, form)
    if form.shape is Shape.SET:
        values.sort(key=_set_order)
    labels = (f"{describe(key, known, width // 2, depth - 1)}: " for key in reversed(keys))
    pairs = ((next(labels, ""), each) for each in reversed(values))
    texts = _fitting(pairs, known, width - 2, depth - 1)[::-1]
    if len(texts) < size:
        texts.insert(0, f"{CUT} {size - len(texts):,} {'more' if texts else 'items'}")
    if form.shape is Shape.SET and not size:
        return "set()"
    opening, closing = (
        "()" if form.base is tuple else "[]" if form.shape is Shape.SEQUENCE else "{}"
    )
    comma = "," if form.base is tuple and size == 1 else ""
    return f"{opening}{', '.join(texts)}{comma}{closing}"


def brief(value: Any) -> str:
    """Describe a variable's value for a line of code, or return "" if only its class is known."""
    if value is None or type(value) is bool or (type(value) is int and -(2**63) < value < 2**63):
        return repr(value)  # most values, so this saves time
    if type(value) is PosixPath or type(value) is WindowsPath:
        return f"{CUT}/{value.name}"  # the directory differs in every run
    text = describe(value, {}, _BRIEF_WIDTH, 3)
    return "" if text == f"<{form_of(value).name}>" and text != "<coroutine>" else text


def _set_order(value: object) -> tuple[int, str]:
    """Return a key that orders a set's scalars in the same way in every process."""
    return (value, "") if type(value) is int else (0, describe(value, {}, 40, 1))


def _fitting(pairs: Iterator[tuple[str, Any]], known: Known, width: int, depth: int) -> list[str]:
    """Describe labeled values until the width is used up. An item may be cut only if it is alone."""
    texts: list[str] = []
    while width >= _MIN_WIDTH and (pair := next(pairs, None)):
        text = pair[0] + describe(pair[1], known, width - len(pair[0]), depth)
        if CUT in text and not pair[0].endswith("="):
            return texts or [text]
        texts.append(text)
        width -= len(text) + 2
    return texts


def _describe_scalar(value: Any, form: Form, width: int) -> str:
    base = form.base
    if base is enum.Enum:
        name = attributes(value, form).get("_name_")
        return name if type(name) is str else f"<{form.name}>"
    if base is int and int.bit_length(value) > _MAX_INT_BITS:
        return f"{CUT} (an integer of {int.bit_length(value):,} bits)"
    if base in (str, bytes) and (size := base.__len__(value)) > max(width, _MIN_WIDTH):
        start = base.__getitem__(value, slice(max(width - 24, _MIN_WIDTH)))
        return f"{start!r}{CUT} ({size:,} {'characters' if base is str else 'bytes'})"
    return str(base.__repr__(value))


def _describe_opaque(value: Any, form: Form, width: int) -> str:
    base = form.base
    if base is asyncio.Task or base is asyncio.Future:
        failed = vars(asyncio.Future)["_exception"].__get__(value) is not None
        state = vars(asyncio.Future)["_state"].__get__(value).lower()
        return f"<{base.__name__}, {'failed' if failed else state}>"
    if form.cls is asyncio.TimerHandle:
        due = value._when - value._loop.origin / 1e6
        return "<timer, canceled>" if value._cancelled else f"<timer for {due:.6f} s>"
    if base is asyncio.Event or base is asyncio.Lock:
        name, words = ("_value", "set") if base is asyncio.Event else ("_locked", "locked")
        return (
            f"<{form.name}, {'' if attributes(value, form).get(name) is True else 'not '}{words}>"
        )
    if base is bytearray:
        return _describe_scalar(bytes(bytearray.copy(value)), form_of(b""), width)
    if base is FunctionType or base is MethodType:
        return f"<function {function_name(value)}>"
    if base is type:
        return f"<class {str.__str__(_name_of(value))}>"
    return repr(value)[:width] if base is form.cls and base not in _SHAPES else f"<{form.name}>"


def encodable(text: str) -> str:
    """Replace lone surrogates, which a report cannot contain."""
    return text if text.isascii() else text.encode(errors="replace").decode()


def function_name(function: Any) -> str:
    """Return the name of a function or method, or "" for any other callable."""
    function = function.__func__ if type(function) is MethodType else function
    return function.__code__.co_name if type(function) is FunctionType else ""
