"""The tree of a node's fields, which finds the fields that have changed since it last looked.

The tree holds no reference to a mutable object, so it does not keep any alive. It recognizes an
unchanged collection of constants by their identity, and any other by its *stamp*, a serialization that
`marshal` computes in C.
"""

from __future__ import annotations

import asyncio
import marshal
from collections.abc import Mapping
from itertools import islice
from operator import is_
from typing import Any

from labs.node.hosts.control import Change, FieldKind, Value
from labs.node.hosts.state_values import (
    CUT,
    HIDDEN,
    MAX_ITEMS,
    OBJECT,
    OPAQUE,
    SCALAR,
    Form,
    Shape,
    attributes,
    describe,
    encodable,
    form_of,
    is_constant,
    last_items,
    real_id,
)

MAX_FIELDS = 3_000  # in one node's tree; further values get a description but no children
MAX_DEPTH = 8
_MAX_STAMP = 1 << 16  # bytes; a larger value is compared item by item, which is bounded
_KEY_WIDTH = 60  # characters
_MAX_WRAPPED = 10  # objects in one of a wrapper's dictionaries
_GIVEN = ("id", "peers")  # the library sets these on every node
_ROUTINE = (asyncio.TimerHandle, asyncio.Task, asyncio.Event)  # they change in almost every step
_NOTHING = object()

Path = tuple[str, ...]


class TreeField:
    """A field as it was last seen."""

    def __init__(self, path: Path, label: str = "") -> None:
        self.path = path
        self.label = label  # the path from the innermost part, such as `tasks[0].state`
        self.text: str | None = None
        self.constant: object = _NOTHING
        self.origin = 0  # the number of the statement or step that last changed it
        self.identity = 0  # the ID of its value, if that is an object with attributes
        self.is_part = not label
        self.cls: type | None = None
        self.is_routine = False  # whether it is a timer, a task or a library's object
        self.size = 0
        self.items: list[Any] | None = None  # the keys and values, if all are constants
        self.stamp: bytes | None = None
        self.children: dict[str, TreeField] = {}


class StateTree:
    """The fields of some objects, and their changes.

    A *part* is an object that is reached through attributes alone and is not a record, such as the
    Raft inside a server. Readers see its fields next to the node's own.

    Attributes:
        compared: The number of items that the latest update looked at.
        effects: The changes that it found.
        writers: The statements of this step that have assigned an attribute unwatched, by the object's
            ID and the attribute's name. They are the origins of those changes.
    """

    def __init__(self) -> None:
        self._owners: list[tuple[TreeField, object]] = []
        self._changes: dict[Path, Change] = {}
        self._known: dict[int, str] = {}  # the parts and enclosing values in the current update
        self._objects: dict[int, TreeField] = {}  # by `identity`
        self._line, self._origin, self._skips_routine = "", 0, False
        self._size = self._described = self.compared = 0
        self.effects: list[Value] = []
        self.writers: dict[tuple[int, str], int] = {}

    def attach(self, owners: Mapping[str, object]) -> None:
        """Begin to follow the node, or the clients in a process, which are given by ID."""
        self._owners = [(TreeField((name,)), owner) for name, owner in owners.items()]
        for root, owner in self._owners:
            root.cls = type(owner)
            self._identify(root, real_id(owner))

    def field_of(self, value: object) -> TreeField | None:
        """Return the field that holds an object with attributes."""
        field = self._objects.get(real_id(value))
        return field if field is not None and field.cls is type(value) else None

    def update(self, line: str, origin: int = 0, is_final: bool = True) -> int:
        """Look for changes, and attribute them to a line of the program, or to none if it is "".

        `origin` is the number of that line's statement, or else of the step. Only a final look
        without a line describes timers and tasks again, because that is slow.

        Returns:
            The number of collections and records that had to be described again.
        """
        self._line, self._described, self.compared, self.effects = line, 0, 0, []
        self._skips_routine, self._origin = bool(line) or not is_final, origin
        for root, owner in self._owners:
            self._known = {real_id(owner): f"<{root.path[0]}>"}
            form = form_of(owner)
            fields = self._fields_of(owner, form)
            for name in _GIVEN if form.shape is HIDDEN else ():
                fields.pop(name, None)
            self._update_children(root, fields, is_part=True)
        if self._owners and is_final and not line:
            self.writers.clear()
        return self._described

    def take(self) -> list[Change]:
        """Return the changes since the last call."""
        changes, self._changes = self._changes, {}
        return list(changes.values())

    def _identify(self, field: TreeField, identity: int) -> None:
        if self._objects.get(field.identity) is field:
            del self._objects[field.identity]
        field.identity = identity
        if identity:
            self._objects[identity] = field

    def _fields_of(self, part: object, form: Form) -> dict[str, Any]:
        """Return a part's attributes, or only the objects inside a suite's wrapper."""
        fields = attributes(part, form)
        if not form.is_wrapper:
            return fields
        inner = {name.lstrip("_"): each for name, each in fields.items()}
        for table in (each for each in fields.values() if type(each) is dict):
            for key, each in islice(reversed(table.items()), _MAX_WRAPPED):
                if self._is_new_part(each):
                    inner[f"{form_of(each).name}({describe(key, {}, _KEY_WIDTH)})"] = each
        return {name: each for name, each in inner.items() if self._is_new_part(each)}

    def _is_empty_wrapper(self, value: object, form: Form) -> bool:
        return form.is_wrapper and not (self._is_new_part(value) and self._fields_of(value, form))

    def _is_new_part(self, value: object) -> bool:
        form = form_of(value)
        return form.shape is OBJECT and not form.is_frozen and real_id(value) not in self._known

    def _update_children(
        self, field: TreeField, values: dict[str, Any], is_part: bool = False, is_cut: bool = False
    ) -> str | None:
        """Update a field's children. Return the line of a change, or None if there was none."""
        children, changed, present = field.children, None, 0
        for name, value in values.items():
            child = children.get(name)
            if child is not None and (
                child.constant is value
                or (type(value) is child.cls and self._is_unchanged(child, value))
            ):
                present += 1
                continue
            form = form_of(value)
            if is_part and (form.shape is HIDDEN or self._is_empty_wrapper(value, form)):
                if child is not None:
                    changed = self._remove(children.pop(name))
                continue
            if child is None:
                prefix = "" if is_part else field.label + "." * (not name.startswith("["))
                child = children[name] = TreeField((*field.path, encodable(name)), prefix + name)
                self._size += 1
            present += 1
            outer = self._origin
            self._origin = self.writers.pop((field.identity, name), outer)
            line = self._update(child, value, form, is_part)
            self._origin = outer
            changed = changed if line is None else changed or line
        if present < len(children):
            for name in [name for name in children if name not in values]:
                changed = self._remove(children.pop(name), is_cut)
        return changed

    def _is_unchanged(self, field: TreeField, value: Any) -> bool:
        """Return True for the most common values that need no update. The class is unchanged."""
        cls, items = field.cls, field.items
        if items is None:
            return field.is_routine and self._skips_routine  # the look after the step updates it
        self.compared += len(field.children)
        if cls is list:
            return len(value) == field.size and all(map(is_, value[-MAX_ITEMS:], items))
        if (cls is dict or cls is set) and len(value) == field.size <= MAX_ITEMS:
            return all(map(is_, (*value, *value.values()) if cls is dict else value, items))
        return False

    def _update(self, field: TreeField, value: object, form: Form, in_part: bool) -> str | None:
        """Update a field. Return the line of a change, or None if there was none."""
        shape, known, key = form.shape, self._known, real_id(value)
        is_fixed = shape is SCALAR or (form.is_frozen and not field.stamp and is_constant(value))
        field.constant = value if is_fixed else _NOTHING
        field.is_routine = shape is OPAQUE and (form.base is None or form.base in _ROUTINE)
        if field.cls is not form.cls:
            field.cls, field.items = form.cls, None
        identity = key if shape is OBJECT and not is_fixed and key not in known else 0
        if identity != field.identity:
            self._identify(field, identity)
        field.is_part = False
        if shape is SCALAR or shape is OPAQUE or shape is HIDDEN or key in known:
            field.stamp = field.items = None
            if field.children:
                self._update_children(field, {})
            text = describe(value, known)
            # The event loop changes the state of a future or a lock between the program's lines.
            is_unattributed = shape is OPAQUE and (field.text or "")[:5] == text[:5]
            kind = FieldKind.ROUTINE if form.base in _ROUTINE else FieldKind.VALUE
            return self._set(field, text, kind, "" if is_unattributed else self._line)
        has_room = len(field.path) < MAX_DEPTH and (self._size < MAX_FIELDS or bool(field.children))
        if in_part and shape is OBJECT and not form.is_record and has_room:
            field.stamp = field.items = None
            field.is_part = True
            known[key] = f"<{form.name}: see {field.path[-1]}>"
            self._update_children(field, self._fields_of(value, form), is_part=True)
            return self._set(field, form.name, FieldKind.PART, self._line)
        return self._update_value(field, value, form, has_room)

    def _update_value(
        self, field: TreeField, value: object, form: Form, has_room: bool
    ) -> str | None:
        """Update a collection or a record, which has both a description and children."""
        if form.shape is OBJECT:
            fields = attributes(value, form)
            size, keys, values = len(fields), list(fields), list(fields.values())
        else:
            size, keys, values = last_items(value, form)
        items = keys + values
        self.compared += len(values)
        if field.items is None:
            stamp = _stamp(form, size, keys, values) if field.constant is _NOTHING else None
            if stamp is not None and stamp == field.stamp:
                return None
            field.stamp = stamp
        elif size == field.size and all(map(is_, items, field.items)):
            return None
        self._described += 1
        text = describe(value, self._known)
        is_small = (form.is_record or form.shape is Shape.SET) and CUT not in text
        children = {} if is_small or not has_room else self._named(form, size, keys, values)
        self._known[real_id(value)] = f"<cycle to {field.path[-1]}>"
        old, previous, start = field.text, field.origin, len(self.effects)
        line = self._update_children(field, children, is_cut=size > MAX_ITEMS)
        del self._known[real_id(value)]
        inner = field.children.values()
        if inner:
            is_flat = len(inner) == len(values) and all(e.constant is not _NOTHING for e in inner)
        else:
            is_flat = all(map(is_constant, values))
        field.items = items if is_flat and all(map(is_constant, keys)) else None
        field.size, field.stamp = size, field.stamp if field.items is None else None
        of_items = self.effects[start:]
        if line is not None:
            field.text = None  # an item has changed, even if the description has no room for it
        line = self._set(field, text, FieldKind.VALUE, self._line if line is None else line)
        if line is not None:
            is_one_item = old and len(of_items) == 1 and form.shape is not Shape.SET
            whole = _effect(field.label, text, previous, old)
            self.effects[start:] = of_items if is_one_item else [whole]
        return line

    def _named(self, form: Form, size: int, keys: list[Any], values: list[Any]) -> dict[str, Any]:
        """Return the children of a collection or record by name: `[3]`, `['n2']` or `term`."""
        if form.shape is OBJECT:
            return dict(zip(keys[:MAX_ITEMS], values, strict=False))
        if form.shape is Shape.SEQUENCE:
            return {f"[{index}]": each for index, each in enumerate(values, size - len(values))}
        children: dict[str, Any] = {}
        for key, each in zip(keys or values, values, strict=True):
            name = f"[{describe(key, self._known, _KEY_WIDTH)}]"
            children[f"{name}#{len(children)}" if name in children else name] = each
        return children

    def _set(self, field: TreeField, text: str, kind: FieldKind, line: str) -> str | None:
        if text == field.text:
            return None
        if kind is FieldKind.VALUE:
            self.effects.append(_effect(field.label, text, field.origin, field.text))
        field.text, field.origin = text, self._origin
        self._changes[field.path] = Change(field.path, encodable(text), kind, line, self._origin)
        return line

    def _remove(self, field: TreeField, is_cut: bool = False) -> str:
        start = len(self.effects)
        for child in field.children.values():
            self._remove(child, is_cut)
        self.effects[start:] = [_effect(field.label, None, field.origin, field.text)] * (not is_cut)
        self._identify(field, 0)
        self._size -= 1
        kind = FieldKind.ROUTINE if is_cut else FieldKind.VALUE
        self._changes[field.path] = Change(field.path, None, kind, self._line, self._origin)
        return self._line


def _effect(label: str, new: str | None, origin: int, old: str | None) -> Value:
    old = None if old == new else old  # a description may have no room for the change
    return Value(encodable(label), new and encodable(new), origin, old and encodable(old))


def _stamp(form: Form, size: int, keys: list[Any], values: list[Any]) -> bytes | None:
    """Serialize built-in values, or objects of one class that hold only those. Otherwise return None."""
    try:
        stamp = marshal.dumps((form.name, size, keys, values))
    except ValueError:
        item = form_of(values[0])
        if item.shape is not OBJECT or len(set(map(real_id, map(type, values)))) > 1:
            return None
        readers = [*item.slots.values(), *filter(None, [item.read_dict])]
        try:
            columns = [list(map(read, values)) for read in readers]
            stamp = marshal.dumps((form.name, size, keys, item.name, columns))
        except (ValueError, AttributeError):
            return None
    return stamp if len(stamp) <= _MAX_STAMP else None
