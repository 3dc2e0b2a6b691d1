"""The values that a statement reads, and their origins, found without running any of the program."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from types import FrameType
from typing import Any

from labs.node.hosts.control import Value
from labs.node.hosts.state_tree import StateTree, TreeField
from labs.node.hosts.state_values import (
    HIDDEN,
    MISSING,
    OBJECT,
    OPAQUE,
    SCALAR,
    attribute,
    brief,
    encodable,
    form_of,
    real_id,
)
from labs.node.hosts.statements import Access

MAX_DESCRIBED = 500  # collections and objects in one report; later ones are only named


class ValueReader:
    """The reader of one node's variables and fields.

    Attributes:
        tree: The node's fields.
        is_watched: Whether the tree is updated after each statement that changes it.
    """

    def __init__(self, tree: StateTree) -> None:
        self.tree, self.is_watched, self._budget = tree, False, MAX_DESCRIBED

    def renew_budget(self) -> None:
        """Allow `MAX_DESCRIBED` further descriptions."""
        self._budget = MAX_DESCRIBED

    def read(
        self, reads: Sequence[Access], frame: FrameType, bound: Mapping[str, int], call: int
    ) -> list[Value]:
        """Describe what a statement is about to read.

        Args:
            reads: Its expressions.
            frame: Its frame.
            bound: The origins of the variables that the call has bound.
            call: The origin of the other variables, which belong to an enclosing function.
        """
        scope, found = frame.f_locals, {}
        for access in reads:
            if access.root in scope:
                value = self._follow(access, scope, bound.get(access.root, call))
            else:
                value = self._follow(access, frame.f_globals, 0)
            if value is not None:
                if access.root == "self" and any(each.root == value.name for each in reads):
                    value.name = f"self.{value.name}"  # as in `term > self.term`
                found[value.name] = value
        return [*found.values()]

    def describe_variables(self, names: Sequence[str], scope: Mapping[str, Any]) -> list[Value]:
        """Describe the variables that a statement has bound."""
        known = (name for name in names if name not in ("self", "_") and name in scope)
        return [Value(name, text) for name in known if (text := self._describe(scope[name]))]

    def note_stores(
        self, stores: Sequence[Access], scope: Mapping[str, Any], visit: int
    ) -> list[Value]:
        """Note a statement's writes if the tree does not watch them, as in a constructor.

        Returns:
            The attributes' new values.
        """
        values = []
        for access in stores:
            owner = scope.get(access.root, MISSING)
            for name in access.attributes[:-1]:
                owner = attribute(owner, name)
            name, is_watched = access.attributes[-1], self.is_watched and self.tree.field_of(owner)
            if not is_watched and (value := attribute(owner, name)) is not MISSING:
                self.tree.writers[real_id(owner), name] = visit
                values += [Value(name, text)] if (text := self._describe(value)) else []
        return values

    def _follow(self, access: Access, scope: Mapping[str, Any], origin: int) -> Value | None:
        """Follow an expression's stored attributes, up to any method or property."""
        if (value := scope.get(access.root, MISSING)) is MISSING:
            return None
        if not access.attributes and form_of(value).shape is SCALAR:  # the most common case
            return Value(access.root, encodable(brief(value)), origin)
        tree, depth = self.tree, 0
        field = tree.field_of(value)
        if field is not None and not field.is_part:
            origin = max(origin, field.origin)
        for name in access.attributes:
            if (inner := attribute(value, name)) is MISSING:
                break
            field = (tree.field_of(value) if depth else None) or field
            field = field.children.get(name) if field else None
            origin = tree.writers.get((real_id(value), name)) or (field.origin if field else origin)
            value, depth = inner, depth + 1
        name, form = access.names[depth], form_of(value)
        if form.shape is SCALAR:
            return Value(name, encodable(brief(value)), origin)
        if form.shape is HIDDEN or (form.shape is OBJECT and not form.is_record):
            return None
        if form.shape is OPAQUE:  # its state before `event.set()` would read as the result
            return Value(name, "", origin) if origin and not callable(value) else None
        if field is None or not depth or not self.is_watched:
            return Value(name, self._describe(value), origin)
        return self._item(access, name, field, scope) or Value(
            name, encodable(field.text or ""), origin
        )

    def _item(
        self, access: Access, name: str, field: TreeField, scope: Mapping[str, Any]
    ) -> Value | None:
        """Return the item of a collection that an expression such as `self.table[key]` selects."""
        if (key := access.key) is None:
            return None
        value = scope.get(key.root, MISSING)
        for part in key.attributes:
            value = attribute(value, part)
        if form_of(value).shape is not SCALAR:
            return None
        index = f"[{brief(value)}]"
        if (item := field.children.get(index)) is None:
            return None
        return Value(encodable(name + index), encodable(item.text or ""), item.origin)

    def _describe(self, value: object) -> str:
        if form_of(value).shape is not SCALAR:
            self._budget -= 1
            if self._budget < 0:
                return ""
        return encodable(brief(value))
