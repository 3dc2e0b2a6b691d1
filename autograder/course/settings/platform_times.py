"""Parsing of the times that learning platforms write, most of which have no zone.

Each `*_date` function converts a platform's text to ISO 8601, and returns other text unchanged.
"""

from __future__ import annotations

import functools
import re
import unicodedata
from contextlib import suppress
from datetime import datetime
from typing import Any, cast

# Brightspace writes times in the instructor's locale, and usually omits the colon. Programs that
# unpack a download may replace a colon with another character.
BRIGHTSPACE_TIME = (
    r"(?P<day>(?:\d{4}-\d\d-\d\d|[^-]*\d{4}),?\s(?:[^\W\d]+\s){0,2})"
    r"(?P<hour>\d\d?)(?P<colon>[^\d\s]?|\sh\s)(?P<minute>\d\d)(?:(?P=colon)(?P<second>\d\d))??"
    r"(?P<suffix>[^-\s\d]*(?:\s[^-\s]+){0,2})"
)
# dateparser would invent a missing time of day and guess the order in 03/04/2026. It therefore gets
# only a text with a clock time, whose month is either named or follows the year.
_COMPLETE_TIME = re.compile(
    r"\D*(?:\d{4}[-/年년] ?\d\d?[-/月월] ?(?P<last>\d\d?)|(?P<first>\d\d?)(?: \d\d?[月월])?\D+\d{4})"
    r"\D+(?P<hour>\d\d?)[:.h](?P<minute>[0-5]\d)(?::(?P<second>[0-5]\d))?"
    r"(?P<suffix> ?(?:[ap]m\.?|uhr|uur|h\w*|[上下]午|午[前後]|오[전후])?)",
    re.IGNORECASE,
)
_UNKNOWN_TO_DATEPARSER = re.compile(
    r"\A\D+(?=\d{4}|\d\d?\.? (?:de )?[^\W\d]{3})"  # words before the date, as in `Prazo até 9 nov.`
    r"| d[eo]\b"  # Galician
    r"|(?<=[apAP])\. ?(?=[mM]\b)"  # Spanish `p. m.`
    r"|(?<=juil)l\b"  # Canadian French
)
# Languages that agree on every month's name. `listopada` is November in Polish, but October in Croatian.
_LANGUAGES = (
    "en de fr es ca gl pt it nl ru zh ja ko "
    "af bg bs da el et eu fi fil hu id is lv mk ms nb nn ro sk sl sq sr sv sw tr uk"
)


def gradescope_date(text: str) -> str:
    """Convert a time such as `2026-11-09 14:00:00.000000000 Z`."""
    found = re.fullmatch(r"(\S+ \d\d:\d\d:\d\d)(?:\.\d+)? ?(Z|UTC|[-+]\d\d:?\d\d|)", text)
    return found[1] + found[2].replace("UTC", "Z") if found else text


def brightspace_date(text: str) -> str:
    """Convert a time such as `Nov 9, 2026 430 PM`, `9 novembre 2026 16:30` or `2026-11-09 1630`."""
    if not (found := re.fullmatch(BRIGHTSPACE_TIME, text)):
        return text
    clock = f"{found['hour']}:{found['minute']}:{found['second'] or '00'}"
    suffix = re.sub(r" \(?\d+\)?\Z", "", found["suffix"])  # the number of a folder's copy
    return _to_iso(found["day"] + clock + suffix) or text


def moodle_date(text: str) -> str:
    """Convert a time such as `Monday, 9 November 2026, 4:30 PM` or `2026年11月9日 星期一 16:30`."""
    return _to_iso(text) or text


def _to_iso(text: str) -> str | None:
    text = _UNKNOWN_TO_DATEPARSER.sub("", unicodedata.normalize("NFKC", text))
    if not (found := _COMPLETE_TIME.fullmatch(text)):
        return None
    with suppress(ValueError):
        return str(datetime.fromisoformat(text))
    hour = f"{text[: found.end('hour')]}:00{found['suffix']}"
    moment = _parse_hour(hour, "DMY" if found["first"] else "YMD")
    written = int(found["first"] or found["last"]), int(found["hour"]) % 12
    if moment is None or moment.tzinfo or (moment.day, moment.hour % 12) != written:
        return None
    return str(moment.replace(minute=int(found["minute"]), second=int(found["second"] or 0)))


@functools.cache  # a call takes milliseconds, and a class's submissions share few hours
def _parse_hour(text: str, order: str) -> datetime | None:
    return cast("datetime | None", _parser(order).get_date_data(text).date_obj)


@functools.cache
def _parser(order: str) -> Any:
    from dateparser.date import DateDataParser  # slow to import

    settings = {
        "DATE_ORDER": order,
        "PARSERS": ["absolute-time"],
        "STRICT_PARSING": True,
        "TIMEZONE": "UTC",  # so that the computer's zone plays no part
    }
    return DateDataParser(languages=_LANGUAGES.split(), use_given_order=True, settings=settings)
