"""Numbers, names, times and values as messages and diagrams show them."""

from __future__ import annotations

import reprlib
from collections.abc import Sequence
from typing import Any

from autograder.base.sanitize import line

MAX_VALUE = 24  # characters in a key or value
_MAX_LIST = 44  # characters in a list

_short_repr = reprlib.Repr()
_short_repr.maxstring = _short_repr.maxother = _short_repr.maxlong = 2 * MAX_VALUE


def counted(number: int, thing: str) -> str:
    """Return a number followed by a singular or plural noun: `1 event`, `2,000 events`."""
    return f"{number:,} {thing}{'' if number == 1 else 's'}"


def join_names(names: Sequence[str]) -> str:
    """Join one or more names as in "a, b and c"."""
    *others, last = names or [""]
    return f"{', '.join(others)} and {last}" if others else last


def format_time(micros: float) -> str:
    """Format microseconds as seconds with three to six decimals: `0.020 s`, `0.0125 s`."""
    whole, _, digits = f"{micros / 1e6:.6f}".partition(".")
    return f"{whole}.{digits[:3]}{digits[3:].rstrip('0')} s"


def at(microseconds: int | None) -> str:
    """Format a point in time, such as "at 1.250 s"."""
    return f"at {(microseconds or 0) / 1e6:.3f} s"


def format_duration(micros: float) -> str:
    """Format microseconds in a suitable unit: `275 µs`, `26.5 ms`, `2.1 s`."""
    for unit, size in (("s", 1e6), ("ms", 1e3)):
        if micros >= size:
            return f"{micros / size:.3g} {unit}"
    return f"{micros:.0f} µs"


def format_value(thing: Any) -> str:
    """Format a key or value, truncating a long one. A string is quoted unless it is a single word."""
    if isinstance(thing, str) and thing.isidentifier() and len(thing) <= MAX_VALUE:
        return line(thing, MAX_VALUE)
    if isinstance(thing, str) and thing[:MAX_VALUE].isascii() and thing[:MAX_VALUE].isalnum():
        return line(thing, MAX_VALUE)
    if isinstance(thing, str) and len(thing) > MAX_VALUE:
        return f"{line(safe_repr(thing[: MAX_VALUE - 3], _short_repr)[:-1], MAX_VALUE - 2)}…'"
    return line(safe_repr(thing, _short_repr), _MAX_LIST if isinstance(thing, list) else MAX_VALUE)


def format_call(name: str, *args: Any) -> str:
    """Format an operation as a Python call, with abbreviated arguments."""
    return f"{name}({', '.join(map(short, args))})"


def short(value: Any) -> str:
    """Return `repr(value)`, abbreviated to at most 40 characters."""
    if isinstance(value, str) and len(value) > 1_000:  # padded values often have the same ends
        text = repr(value[:10] + value[-10:])
        return f"{text[:10]}...{text[-6:]} (length {len(value):,})"
    text = repr(value)
    return text if len(text) <= 40 else f"{text[:24]}...{text[-8:]}"


def quote_key(key: Any) -> str:
    """Return `repr(key)`. Readers search for keys, so only a huge one is abbreviated."""
    return short(key) if len(repr(key)) > 1_000 else repr(key)


def safe_repr(value: Any, formatter: reprlib.Repr) -> str:
    """Return a `repr` of bounded length, without raising."""
    try:
        return formatter.repr(value)
    except Exception:  # a broken `__repr__`, or an integer with too many digits to print
        return f"a {type(value).__name__}"
