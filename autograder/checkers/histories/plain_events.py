"""A shortcut through the usual lines of an EDN history, which is ten times as fast as `edn.Reader`.

    {:process 3, :type :invoke, :f :cas, :value [0 2], :time 1200, :index 17}

A line is plain if it has one event, with only Jepsen's own fields and without escapes, maps, sets or tags.
One regular expression cuts many such lines into columns. It only finds where each value ends, and leaves
the value's meaning to the reader, whose results are cached. The reader also gets every other line,
so the shortcut never reports an error.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from functools import lru_cache
from itertools import count, repeat
from typing import Any

from msgspec import UNSET

from autograder.checkers.histories import edn
from autograder.checkers.histories.entries import ParsedEntry, client_name
from autograder.checkers.histories.values import Notation, name_of

_BATCH = 1 << 16  # characters; it bounds the memory of the columns
_WORD = (
    r"[a-z0-9:._/-]{1,99}+(?=[ ,\]}])"  # too short and too simple for a number that is out of range
)
_STRING = r'"[^"\\\n]*+"'
_VALUE = rf"{_WORD}|{_STRING}"
for _ in range(3):  # the levels of a transaction: its steps, one step, and the list that was read
    _VALUE = rf"{_WORD}|{_STRING}|\[(?:[ ,]|{_VALUE})*\]"
_FIELDS = {  # in the order of `ParsedEntry`
    "process": _WORD,
    "type": _WORD,
    "f": _WORD,
    "key": rf"{_WORD}|{_STRING}",
    "value": _VALUE,
    "time": _WORD,
    "index": _WORD,
    "error": _WORD,
}
# No group repeats possessively, because early releases of Python 3.11 mismatch those.
# `(?(n)(?!))` fails at a field that has appeared already.
_FIELD = "|".join(
    f"{name} (?({group})(?!))({value})" for group, (name, value) in enumerate(_FIELDS.items(), 1)
)
# The last group takes the rest of the batch, from the first line that is not plain.
_LINE = rf"\n *+\{{(?::(?:{_FIELD}),? ?)+\}}|((?s:.+))"


def plain_events(reader: edn.Reader) -> list[ParsedEntry]:
    """Read some plain lines, if they follow the line at whose end the reader is."""
    if reader.peek(1) != "\n":
        return []
    batch = reader.peek(_BATCH)
    rows = re.findall(_LINE, batch)
    rest = rows.pop()[-1] if rows[-1][-1] else ""
    if not rows:
        return []
    lines = count(reader.line + 1)
    reader.skip(len(batch) - len(rest))
    process, kind, f, key, value, time, index, error, _ = zip(*rows, strict=True)
    return list(
        map(
            ParsedEntry,
            lines,
            repeat(Notation.EDN),
            map(_process, process),
            map(_name, kind),
            map(_name, f),
            _values(key, UNSET),
            _values(value, UNSET),
            _values(time, None),
            _values(index, None),
            _values(error, None),
        )
    )


def _values(column: Sequence[str], missing: Any) -> Iterable[Any]:
    if all(column):
        return map(edn.first_value, column)
    if any(column):
        return [edn.first_value(text) if text else missing for text in column]
    return repeat(missing)


@lru_cache(maxsize=1_000)
def _process(text: str) -> str | None:
    return client_name(edn.first_value(text), Notation.EDN) if text else None


@lru_cache(maxsize=1_000)
def _name(text: str) -> Any:
    return name_of(edn.first_value(text)) if text else None
