"""Parsing of submission times, in receipts and in the `timestamp.txt` beside a submission's files."""

from __future__ import annotations

import functools
import os
import re
from collections.abc import Iterable
from datetime import UTC, date, datetime, time, timedelta, timezone, tzinfo
from pathlib import Path
from zoneinfo import ZoneInfo, available_timezones

from autograder.course.settings.deadlines import DAY, HOUR, parse_time, parse_zone
from autograder.course.submission_files.directory import ReadError, read_file

TIMESTAMP = "timestamp.txt"
_MAX_BYTES = 200
_WITH_ZONE = re.compile(r"(.+:\d\d(?:\.\d+)?) *([+-]\d\d|[A-Za-z]{3,5}|[A-Za-z]+/\S+)", re.ASCII)


def timestamp_text(directory: Path) -> str | None:
    """Return the text of a submission's timestamp: None if it is absent, and "" if it is unreadable."""
    if not os.path.lexists(directory / TIMESTAMP):
        return None
    try:
        return read_file(directory, (TIMESTAMP,), _MAX_BYTES).decode("utf-8-sig").strip()
    except (ReadError, ValueError):
        return ""


def parse_timestamp(text: str, zone: tzinfo | None) -> datetime:
    """Return the moment that a timestamp names, or raise `ValueError` with the reason.

    The course's `zone` applies to a time that has none, and decides what its own abbreviations mean.
    """
    match = _WITH_ZONE.fullmatch(text.strip())
    if match is None or match[2] == "UTC":
        return parse_time(text, zone)
    clock, name = match.groups()
    if name[0] in "+-":
        return parse_time(f"{clock}{name}:00", None)
    local = parse_time(f"{clock} UTC", UTC)
    if "/" in name:
        return parse_time(clock, parse_zone(name))
    offsets = _offsets(name, (local.replace(tzinfo=zone, fold=fold) for fold in (0, 1)))
    offsets = offsets or _worldwide_offsets(name, local.date())
    if len(offsets) != 1:
        raise ValueError(
            f"the time zone {name} is {'ambiguous' if offsets else 'unknown on that date'}"
        )
    return local.replace(tzinfo=timezone(min(offsets)))


def _offsets(name: str, moments: Iterable[datetime]) -> set[timedelta]:
    return {each.utcoffset() or timedelta() for each in moments if each.tzname() == name}


@functools.lru_cache
def _worldwide_offsets(name: str, day: date) -> set[timedelta]:
    days = (day - DAY, day + DAY)
    return _offsets(name, (datetime.combine(d, time(12), zone) for zone in _zones() for d in days))


@functools.cache
def _zones() -> list[ZoneInfo]:
    return [ZoneInfo(name) for name in available_timezones()]


def parse_date(date: str, zone: tzinfo | None, fold: int = 0) -> datetime | None:
    """Parse an ISO 8601 time. Without an offset it is in `zone`, or else in the computer's zone."""
    if not re.match(r"[12]\d{3}-\d\d-\d\d[ T]\d\d:\d\d", date):
        return None
    try:
        moment = datetime.fromisoformat(date)
        moment = moment.replace(tzinfo=moment.tzinfo or zone, fold=fold)
        offset = moment.utcoffset()
        return moment.astimezone(None if offset is None else timezone(offset))
    except (ValueError, OverflowError, OSError):
        return None


def exact_time(date: str, zone: tzinfo | None) -> datetime | None:
    """Parse a time as `parse_date` does, but return None if a clock change skips or repeats it."""
    moment = parse_date(date, zone)
    return moment if moment == parse_date(date, zone, fold=1) else None


def in_any_zone(clock: datetime) -> tuple[datetime, datetime]:
    """Return the first and the last moment at which a clock somewhere shows this time."""
    return clock.replace(tzinfo=UTC) - 14 * HOUR, clock.replace(tzinfo=UTC) + 12 * HOUR


def possible_times(text: str, zone: tzinfo | None) -> tuple[datetime | None, datetime | None]:
    """Return the bounds of a time whose zone is unclear, or that a clock change makes ambiguous."""
    match = _WITH_ZONE.fullmatch(text.strip())
    if not lacks_zone(clock := match[1] if match else text):
        return None, None
    if match or not zone:
        return in_any_zone(datetime.fromisoformat(clock))
    readings = [moment for fold in (0, 1) if (moment := parse_date(clock, zone, fold))]
    return min(readings, default=None), max(readings, default=None)


def lacks_zone(date: str) -> bool:
    """Return whether a time is readable, but has no offset."""
    return bool(parse_date(date, None)) and datetime.fromisoformat(date).tzinfo is None


def read_time(directory: Path, zone: tzinfo | None = None) -> datetime | None:
    """Return the time in a submission's timestamp file, or None unless it names exactly one moment."""
    try:
        return parse_timestamp(timestamp_text(directory) or "", zone)
    except ValueError:
        return None
