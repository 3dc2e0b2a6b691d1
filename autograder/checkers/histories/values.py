r"""Values that compare by the rules of the file's format instead of Python's.

In Python, `True == 1 == 1.0`. In JSON, `true` is not a number, but `1` and `1.0` are the same number. In
EDN all three differ, and so do `:a`, `"a"`, `a` and `\a`. Sets and maps have no order in either format.
"""

from __future__ import annotations

import enum
import json
import math
from collections.abc import Iterable
from datetime import UTC, datetime
from decimal import Decimal
from typing import Any

from autograder.checkers.histories import edn
from autograder.checkers.histories.edn import Atom

SEQUENCE = (list, tuple)
EXACT = frozenset({type(None), int, str, Atom})  # the types that `exact` leaves unchanged


class Notation(enum.Enum):
    """The format of the values in a history file."""

    JSON = "JSON"
    EDN = "EDN"


class BadValue(ValueError):
    """A value that cannot be compared, for example a map with a duplicate key."""


class Vector(tuple[Any, ...]):
    """A tuple that is printed with square brackets, as in the file."""

    __slots__ = ()

    def __repr__(self) -> str:
        return f"[{', '.join('null' if item is None else repr(item) for item in self)}]"


def exact(value: Any, notation: Notation, depth: int = 0) -> Any:
    """Return a hashable value whose equality is that of `notation`. Raises `BadValue`.

    None, integers, strings and sequences stay transparent, because models look inside them. Every other
    value becomes an `Atom` of its canonical text.
    """
    kind = type(value)
    if kind in EXACT:
        return value
    if isinstance(value, list | tuple):
        _check_depth(depth)
        return Vector(
            [item if type(item) in EXACT else exact(item, notation, depth + 1) for item in value]
        )
    if kind is float and notation is Notation.JSON and value.is_integer():
        return int(Decimal(repr(value)))
    return Atom(render(value, notation, depth), value)


def render(value: Any, notation: Notation, depth: int = 0) -> str:
    """Return the canonical text of a value: equal values have equal text. Raises `BadValue`."""
    _check_depth(depth)
    separator = ", " if notation is Notation.JSON else " "
    if isinstance(value, Atom):
        return value.text
    if isinstance(value, list | tuple):
        return f"[{separator.join([render(item, notation, depth + 1) for item in value])}]"
    if isinstance(value, dict | edn.Map):
        return _render_map(pairs_of(value), notation, depth + 1)
    if isinstance(value, edn.Set):
        members = [render(member, notation, depth + 1) for member in value.members]
        _check_distinct(members, "a set contains")
        return f"#{{{' '.join(sorted(members))}}}"
    if isinstance(value, edn.Tagged):
        return f"{value.tag} {render(_normalize_tagged(value), notation, depth + 1)}"
    if isinstance(value, float) and math.isfinite(value):
        whole = notation is Notation.JSON and value.is_integer()
        return str(exact(value, notation)) if whole else repr(value + 0.0)  # -0.0 becomes 0.0
    return json.dumps(value, ensure_ascii=False) if notation is Notation.JSON else edn.write(value)


def brief(value: Any, notation: Notation, limit: int = 80) -> str:
    """Render a value for a message, in at most `limit` characters."""
    try:
        text = render(value, notation)
    except BadValue:
        return "..."
    return text if len(text) <= limit else f"{text[: limit // 2]}...{text[3 - limit // 2 :]}"


def pairs_of(value: dict[Any, Any] | edn.Map) -> Iterable[tuple[Any, Any]]:
    """Return the keys and values of a JSON object or an EDN map."""
    return value.items() if isinstance(value, dict) else value.pairs


def source_of(value: Any) -> Any:
    """Unwrap an `Atom` that `exact` produced to its ordinary value. Other values are unchanged."""
    return value.source if isinstance(value, Atom) else value


def name_of(value: Any) -> Any:
    """Return the name in `:read`, `":read"` or `"read"`. Other values are returned unchanged."""
    if isinstance(value, Atom):
        return value.source if isinstance(value.source, str) else value
    return value.removeprefix(":") if isinstance(value, str) else value


def plain(value: Any) -> Any:
    """Convert a value from a history file to ordinary Python values, such as `"x"` for `:x`.

    A value that uses a map as the key of a map cannot be converted, and is returned unchanged.
    """
    try:
        return edn.to_python(value)
    except TypeError:
        return value


def fixed(value: Any) -> Any:
    """Convert lists and dicts to tuples, so that a user's model can use the value as its state."""
    if isinstance(value, list | tuple):
        return tuple(map(fixed, value))
    if isinstance(value, dict):
        return tuple((name, fixed(value[name])) for name in sorted(value, key=str))
    return value


def _render_map(pairs: Iterable[tuple[Any, Any]], notation: Notation, depth: int) -> str:
    rendered = sorted(
        [(render(key, notation, depth), render(item, notation, depth)) for key, item in pairs]
    )
    _check_distinct([key for key, _ in rendered], "a map contains the key")
    colon = ": " if notation is Notation.JSON else " "
    return f"{{{', '.join(f'{key}{colon}{item}' for key, item in rendered)}}}"


def _normalize_tagged(tagged: edn.Tagged) -> Any:
    """Pick one spelling for EDN's built-in tags, which have several for the same value."""
    if tagged.tag == "#uuid" and isinstance(tagged.value, str):
        return tagged.value.lower()
    if tagged.tag == "#inst" and isinstance(tagged.value, str):
        try:
            instant = datetime.fromisoformat(tagged.value)
            return instant.replace(tzinfo=instant.tzinfo or UTC).astimezone(UTC).isoformat()
        except (ValueError, OverflowError):
            pass
    return tagged.value


def _check_distinct(texts: list[str], problem: str) -> None:
    seen = set()
    for text in texts:
        if text in seen:
            raise BadValue(f"{problem} {text:.80} twice")
        seen.add(text)


def _check_depth(depth: int) -> None:
    if depth > edn.MAX_DEPTH:
        raise BadValue(f"values are nested more than {edn.MAX_DEPTH} levels deep")
