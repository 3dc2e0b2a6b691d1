"""Parsing of a history's timestamps, and their conversion to the checkers' microseconds."""

from __future__ import annotations

import re
from collections.abc import Iterable
from datetime import UTC, datetime, timedelta
from typing import Any

from msgspec import UNSET, Struct

from autograder.checkers.histories import edn
from autograder.checkers.histories.entries import ParsedEntry

UNITS = {"s": 10**9, "ms": 10**6, "us": 10**3, "ns": 1}  # in nanoseconds
MAX_SECONDS = 1e11  # more than any clock shows today
NUMBER = r"-?[0-9]{1,30}(\.[0-9]{1,30})?"
NANOSECONDS = r"[.,][0-9]{6}([0-9]{1,3})"  # the digits that `datetime` drops
EPOCH = datetime(1970, 1, 1, tzinfo=UTC)


class Timestamp(Struct, frozen=True, gc=False):
    """A time from the file. `date` is its original text, if it is not a number."""

    nanoseconds: int
    date: str = ""

    def __str__(self) -> str:
        whole, fraction = divmod(abs(self.nanoseconds), UNITS["s"])
        digits = f"{fraction:09}".rstrip("0").ljust(3, "0")
        return self.date or f"{'-' if self.nanoseconds < 0 else ''}{whole}.{digits} s"


class Clock:
    """A parser for the timestamps of one file, which must all be comparable with each other."""

    def __init__(self, unit: str) -> None:
        self._unit = unit
        self._kinds: dict[str, ParsedEntry] = {}

    def parse(self, entry: ParsedEntry, field: str) -> Timestamp | None:
        """Return the time in a field, or None if the field is missing or null. Raises `BadHistory`."""
        value = getattr(entry, field)
        if value is None or value is UNSET:
            return None
        time = self._number(entry, value) or self._text(entry, value)
        if time is None:
            raise entry.bad(
                f"{field} is {entry.show(value)}, but must be a finite number or an ISO 8601 date"
            )
        return time

    def _text(self, entry: ParsedEntry, value: Any) -> Timestamp | None:
        if isinstance(value, edn.Atom | edn.Tagged):
            value = value.source if isinstance(value, edn.Atom) else value.value
        if isinstance(value, str) and (number := re.fullmatch(NUMBER, value)):
            value = float(value) if number[1] else int(value)
        return self._date(entry, value) if isinstance(value, str) else self._number(entry, value)

    def _number(self, entry: ParsedEntry, value: Any) -> Timestamp | None:
        if type(value) not in (int, float) or not abs(value) < 1e30:
            return None
        if self._unit == "s" and abs(value) > MAX_SECONDS:
            raise entry.bad(f"the time {value} is too large for seconds: pass --unit ms, us or ns")
        self._require("a number", entry)
        if type(value) is int:
            return Timestamp(value * UNITS[self._unit])
        whole = int(value)  # scaled separately, because a float product would lose nanoseconds
        return Timestamp(whole * UNITS[self._unit] + round((value - whole) * UNITS[self._unit]))

    def _date(self, entry: ParsedEntry, text: str) -> Timestamp | None:
        try:
            date = datetime.fromisoformat(text)
        except ValueError:
            return None
        self._require(f"a date {'with' if date.tzinfo else 'without'} a time zone", entry)
        elapsed = date.replace(tzinfo=date.tzinfo or UTC) - EPOCH
        rest = int(digits[1].ljust(3, "0")) if (digits := re.search(NANOSECONDS, text)) else 0
        return Timestamp(elapsed // timedelta(microseconds=1) * 1_000 + rest, text)

    def _require(self, kind: str, entry: ParsedEntry) -> None:
        if kind not in self._kinds:
            for other, first in self._kinds.items():
                raise entry.bad(f"the time is {kind}, but in {first.where} it is {other}")
            self._kinds[kind] = entry


def to_microseconds(times: Iterable[Timestamp | None]) -> dict[int, int]:
    """Map nanoseconds to microseconds since the first time, keeping different times different."""
    ordered = sorted({time.nanoseconds for time in times if time is not None})
    mapping, previous = {}, -1
    for time in ordered:
        previous = mapping[time] = max(previous + 1, (time - ordered[0] + 500) // 1_000)
    return mapping
