"""Due dates, extensions and late penalties: their syntax in `course.toml`, and their arithmetic.

Hours are elapsed time. Days are calendar days in the course's time zone, so a day's extension ends at
the same local time even if the clocks change in between.
"""

from __future__ import annotations

import math
import re
from collections import Counter
from datetime import UTC, date, datetime, time, timedelta, timezone, tzinfo
from typing import NamedTuple
from zoneinfo import ZoneInfo, ZoneInfoNotFoundError, available_timezones

from autograder.base.project import install_command
from autograder.course.settings.platform_times import moodle_date

HOUR, DAY = timedelta(hours=1), timedelta(days=1)
_YEARS = range(2000, 2200)
_TIME = re.compile(
    r"(\d{4}-\d\d-\d\d)(?:[ T]+(\d\d:\d\d(?::\d\d(?:\.\d+)?)?) *(Z|UTC|[+-]\d\d:?\d\d)?)?", re.ASCII
)
# Canvas omits the current year, and the minutes of a full hour.
_CANVAS_TIME = re.compile(
    r"(?P<day>[a-z., ]*\d\d?(?: [a-z.]{3,})?),? (?:(?P<year>\d{4}),? )?(?:at |by )?"
    r"(?P<hour>\d\d?)(?:(?P<minutes>:\d\d)|(?= ?[ap]m))(?P<half> ?[ap]m)?"
)
_SAME_TERM = 150 * DAY  # the greatest distance from the due date of a time without a year
_AMOUNT = re.compile(r"(\d{1,4}) ?(week|day|hour|minute)s?", re.ASCII)
_DURATION = re.compile(rf"{_AMOUNT.pattern}(?:,? (?:and )?{_AMOUNT.pattern})*", re.ASCII)
_PENALTY = re.compile(r"(\d{1,5}(?:\.\d{1,5})?) *(%|points?)(?: +per +(hour|day))?", re.ASCII)


def parse_zone(name: str) -> tzinfo:
    """Return the time zone with an IANA name, or raise `ValueError`."""
    try:
        if "/" in name or name == "UTC":  # EST, for example, would ignore daylight saving time
            return ZoneInfo(name)
    except (ZoneInfoNotFoundError, ValueError, OSError):
        if not available_timezones():
            raise ValueError(
                f"no time zones were found; run `{install_command('tzdata')}`"
            ) from None
    raise ValueError(f'expected a time zone such as "America/New_York", not {name!r:.60}')


def parse_time(value: object, zone: tzinfo | None, due: datetime | None = None) -> datetime:
    """Convert a TOML date, time or string to a time with a fixed offset. A date means 23:59.

    A string is in ISO 8601, or as Moodle or Canvas displays it. Near `due`, it may omit the year.

    Raises:
        ValueError: If the value is not a time, or does not identify exactly one moment.
    """
    match = _TIME.fullmatch(_iso_text(value, due))
    if match is None or int(match[1][:4]) not in _YEARS:
        raise ValueError(f'expected a time such as "2026-11-09 23:59", not {value!r:.60}')
    day, clock, offset = match[1], match[2] or time(23, 59).isoformat(), match[3] or ""
    moment = datetime.fromisoformat(f"{day} {clock}{offset.replace('UTC', 'Z')}")
    if moment.tzinfo is not None:
        return moment
    if zone is None:
        raise ValueError(
            'the time has no zone. Set timezone at the top of course.toml, such as "America/New_York"'
        )
    return _localize(moment, zone)


def _iso_text(value: object, due: datetime | None) -> str:
    """Rewrite a time that names its month in ISO 8601, and return any other value as text."""
    text = value.isoformat() if isinstance(value, date) else " ".join(str(value).split())
    if not (found := _CANVAS_TIME.fullmatch(text.lower())):
        return text if re.search(r"[-+/]\d", text) else moodle_date(text)
    clock = f"{found['hour']}{found['minutes'] or ':00'}{found['half'] or ''}"
    if found["year"]:
        return moodle_date(f"{found['day']} {found['year']} {clock}")
    if due:
        first, last = due.date() - _SAME_TERM, due.date() + _SAME_TERM
        for year in first.year, last.year:
            iso = moodle_date(f"{found['day']} {year} {clock}")
            if _TIME.fullmatch(iso) and first <= date.fromisoformat(iso[:10]) <= last:
                return iso
    raise ValueError(f'expected a time with its year, such as "2026-11-09 23:59", not {text!r:.60}')


def _localize(local: datetime, zone: tzinfo) -> datetime:
    first, second = (local.replace(tzinfo=zone, fold=fold) for fold in (0, 1))
    if first.utcoffset() != second.utcoffset():
        raise ValueError(
            f"the clocks in {zone} skip or repeat {local:%Y-%m-%d %H:%M}. Write a time with its "
            f'offset, such as "{first.isoformat(" ", "minutes")}"'
        )
    return first.astimezone(timezone(first.utcoffset() or timedelta()))


def parse_extension(value: object, due: datetime, zone: tzinfo | None) -> datetime:
    """Return the deadline for an extension, which is a time or a duration. Raises `ValueError`."""
    if amounts := parse_duration(str(value)):
        if days := 7 * amounts["week"] + amounts["day"]:
            zone = zone or due.tzinfo or UTC
            due = _localize(_wall_clock(due, zone) + days * DAY, zone)
        return due + timedelta(hours=amounts["hour"], minutes=amounts["minute"])
    # A spreadsheet stores 48:00 as a duration, or as a date near its epoch.
    if re.match(r"(?:1899|190\d)-|(?:\d+ days?, )?\d+:\d\d:\d\d\Z", str(value)):
        raise ValueError(
            'the cell looks like hours and minutes. Write a duration such as "48 hours"'
        )
    if not _TIME.fullmatch(_iso_text(value, due)):
        raise ValueError(
            f'expected "2 days", "36 hours" or a time such as "2026-11-09 23:59", not {value!r:.60}'
        )
    extended = parse_time(value, zone, due)
    if extended < due:
        raise ValueError(f"{format_time(extended, zone)} is before the due date")
    return extended


def parse_duration(text: str) -> Counter[str] | None:
    """Return the amounts by unit in a text such as "1 week 2 days", if no unit is repeated."""
    text = " ".join(text.lower().split())
    parts = _AMOUNT.findall(text)
    amounts = Counter({unit: int(number) for number, unit in parts})
    return amounts if _DURATION.fullmatch(text) and len(amounts) == len(parts) else None


def _wall_clock(moment: datetime, zone: tzinfo | None) -> datetime:
    return moment.astimezone(zone).replace(tzinfo=None)


def format_time(moment: datetime, zone: tzinfo | None) -> str:
    """Format a time in the course's zone, or else in its own."""
    return f"{moment.astimezone(zone or moment.tzinfo):%Y-%m-%d %H:%M %Z}"


def hours_late(submitted: datetime, deadline: datetime) -> int:
    """Return the number of started hours after a deadline. The deadline's own minute is on time."""
    return max(0, math.ceil((_to_minute(submitted) - deadline) / HOUR))


def days_late(submitted: datetime, deadline: datetime, zone: tzinfo | None) -> int:
    """Return the number of started calendar days after a deadline."""
    if not hours_late(submitted, deadline):
        return 0
    zone = zone or deadline.tzinfo
    delay = _wall_clock(_to_minute(submitted), zone) - _wall_clock(deadline, zone)
    return max(1, math.ceil(delay / DAY))


def _to_minute(moment: datetime) -> datetime:
    return moment.replace(second=0, microsecond=0).astimezone(UTC)


class Penalty(NamedTuple):
    """A late penalty. `period` is "hour" or "day", or "" if the penalty applies only once."""

    amount: float
    is_percent: bool
    period: str

    def deduction(self, earned: float, periods: int) -> float:
        """Return the points to deduct, which are never more than those earned."""
        each = earned * self.amount / 100 if self.is_percent else self.amount
        return min(earned, each * periods)


def parse_penalty(text: str) -> Penalty:
    """Parse a penalty such as "10% per day", or raise `ValueError`."""
    match = _PENALTY.fullmatch(text.strip().lower())
    if match is None or (match[2] == "%" and float(match[1]) > 100):
        raise ValueError(
            f'expected a penalty such as "10% per day", "2 points per hour" or "50%", not {text!r:.60}'
        )
    return Penalty(float(match[1]), match[2] == "%", match[3] or "")
