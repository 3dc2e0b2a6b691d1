"""A shortcut through the usual lines of an EDN history, which is several times as fast as `edn.Reader`.

    {:process 3, :type :invoke, :f :cas, :value [0 2], :time 1200, :index 17}

A line is plain if it has one event, without escapes, maps, sets or tags in its values.
One regular expression cuts many such lines into columns. It only finds where each value ends, and leaves
the value's meaning to the reader, which sees a repeated value once. The reader also gets every other line,
and reports every error.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Sequence
from itertools import repeat
from typing import Any

from msgspec import UNSET

from autograder.checkers.histories import edn
from autograder.checkers.histories.entries import FIELDS, OTHER_FIELDS, ParsedEntry, client_name
from autograder.checkers.histories.values import Notation, name_of

_BATCH = 1 << 16  # characters; it bounds the memory of the columns
_WORD = r"[A-Za-z0-9:._/-]++"
_STRING = r'"[^"\\\n]*+"'
_VALUE = _SCALAR = rf"{_STRING}|{_WORD}"
for _ in range(3):  # the levels of a transaction: its steps, one step, and the list that was read
    _VALUE = rf"{_SCALAR}|\[(?:(?:{_VALUE})[ ,]*+)*\]"
_COLUMNS = {  # in the order of `ParsedEntry`
    "process": _WORD,
    "type": _WORD,
    "f": _WORD,
    "key": _SCALAR,
    "value": _VALUE,
    "time": _WORD,
    "index": _WORD,
    "error": _WORD,
}
# No group repeats possessively, because early releases of Python 3.11 mismatch those.
# `(?(n)(?!))` fails at a field that has appeared already.
_FIELD = "|".join(
    f"{name} (?({group})(?!))({value})" for group, (name, value) in enumerate(_COLUMNS.items(), 1)
)
_UNUSED = (
    rf"(?!(?:{'|'.join(sorted(FIELDS | OTHER_FIELDS))}) )[a-z?-]++ (?:{_STRING}|(?![-0-9]){_WORD})"
)
# The last group takes the rest of the batch, from the first line that is not plain.
_LINE = rf"\n *+(?:#jepsen\.history\.Op ?)?\{{(?::(?:{_FIELD}|{_UNUSED})[ ,]*+)+\}}|((?s:.+))"


def plain_events(reader: edn.Reader) -> list[ParsedEntry]:
    """Read some plain lines, if they follow the line at whose end the reader is."""
    if reader.peek(1) != "\n":
        return []
    batch = reader.peek(_BATCH)
    rows = re.findall(_LINE, batch)
    rest = rows.pop()[-1] if rows[-1][-1] else ""
    if not rows:
        return []
    try:
        columns = _columns(rows)
    except edn.BadEdn:  # a number is out of range; the reader will find it again, and name its line
        while token := reader.next():
            reader.value(*token)
        raise
    lines = range(reader.line + 1, reader.line + 1 + len(rows))
    reader.skip(len(batch) - len(rest))
    return list(map(ParsedEntry, lines, repeat(Notation.EDN), *columns))


def _columns(rows: list[tuple[str, ...]]) -> list[Iterable[Any]]:
    process, kind, f, key, value, time, index, error, _ = zip(*rows, strict=True)
    return [
        _converted(process, lambda text: client_name(edn.first_value(text), Notation.EDN), None),
        *(
            _converted(each, lambda text: name_of(edn.first_value(text)), None)
            for each in (kind, f)
        ),
        *(_converted(each, edn.first_value, UNSET) for each in (key, value)),
        *(_converted(each, edn.first_value, None) for each in (time, index, error)),
    ]


def _converted(column: Sequence[str], convert: Callable[[str], Any], missing: Any) -> Iterable[Any]:
    """Convert each distinct text of a column once. An empty text means that the field is missing."""
    if not any(column):
        return repeat(missing)
    texts = set(column) - {""}
    values = dict(zip(texts, map(convert, texts), strict=True))
    return map(values.get, column, repeat(missing))
