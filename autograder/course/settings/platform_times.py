"""Parsing of the times that learning platforms write, most of which have no zone.

Each `*_date` function converts a platform's text to ISO 8601, and returns other text unchanged.
"""

from __future__ import annotations

import re
import unicodedata
from datetime import datetime

from autograder.course.spreadsheets.column_labels import unaccented_name

# Brightspace writes times in the instructor's locale, and usually omits the colon. Programs that
# unpack a download may replace a colon with another character.
BRIGHTSPACE_TIME = (
    r"(?:(?P<iso>\d{4}-\d\d-\d\d)|(?P<day>[^-]*)(?P<year>\d{4})),?\s(?:[^\W\d]+\s){0,2}"
    r"(?P<hour>\d\d?)(?P<colon>[^\d\s]?|\sh\s)(?P<minute>\d\d)(?:(?P=colon)(?P<second>\d\d))??"
    r"(?P<suffix>[^-\s\d]*(?:\s[^-\s]+){0,2})"
)
_MOODLE_TIME = re.compile(
    r"(?:\D*(?P<iso>\d{4}[-/年년] ?\d\d?[-/月월] ?\d\d?)|(?P<day>\D*\d\d?\D+)(?P<year>\d{4}))\D+"
    r"(?P<hour>\d\d?)[:.h](?P<minute>\d\d)(?::(?P<second>\d\d))?"
    r" ?(?:[ap]\.? ?m\.?|uhr|uur|h|[上下]午|午[前後]|오[전후])?",
    re.IGNORECASE,
)
_HALF_DAY = re.compile(r"(?<![a-z])(?:a|(p))\.?\s?m\b(?! \d+[. ])|上午|午前|오전|(下午|午後|오후)")
# Month name prefixes in English, German, French, Spanish, Catalan, Galician, Portuguese, Italian, Dutch
# and Russian.
MONTHS = (
    "[jx]an|ene|gen|янв", "feb|fev|фев", "mar(?!r)|mrz|maa|mrt|мар", "apr|avr|abr|апр",
    "may|mai|mag|mei|ма[ия]", "[jx]un|juin|giu|июн", "[jx]ul|juil|lug|июл", "aug|aou|ago|авг",
    "sep|set|сен", "oct|okt|out|ott|окт", "nov|ноя", "de[csz]|dic|дек",
)  # fmt: skip


def gradescope_date(text: str) -> str:
    """Convert a time such as `2026-11-09 14:00:00.000000000 Z`."""
    found = re.fullmatch(r"(\S+ \d\d:\d\d:\d\d)(?:\.\d+)? ?(Z|UTC|[-+]\d\d:?\d\d|)", text)
    return found[1] + found[2].replace("UTC", "Z") if found else text


def brightspace_date(text: str) -> str:
    """Convert a time such as `Nov 9, 2026 430 PM`, `9 novembre 2026 16:30` or `2026-11-09 1630`."""
    return _to_iso(re.fullmatch(BRIGHTSPACE_TIME, text)) or text


def moodle_date(text: str) -> str:
    """Convert a time such as `Monday, 9 November 2026, 4:30 PM` or `2026年11月9日 星期一 16:30`."""
    plain = unicodedata.normalize("NFKC", text)
    plain = re.sub(r"\b(\d\d?) (\d\d?)[月월] (\d{4})", r"\3-\2-\1", plain)
    return _to_iso(_MOODLE_TIME.fullmatch(plain)) or text


def _to_iso(found: re.Match[str] | None) -> str | None:
    if found is None:
        return None
    if found["iso"]:
        year, month, day = map(int, re.findall(r"\d+", found["iso"]))
    else:
        # The month is the last word, because a weekday may precede it.
        word = unaccented_name(["", *re.findall(r"[^\W\d_]{3,}", found["day"])][-1])
        months = [n for n, names in enumerate(MONTHS, 1) if re.match(names, word)]
        days = re.findall(r"\d{1,9}", found["day"])
        if not months or len(days) != 1:
            return None
        year, month, day = int(found["year"]), months[0], int(days[0])
    hour = int(found["hour"])
    if hour <= 12 and (half := _HALF_DAY.search(found[0].lower())):
        hour = hour % 12 + 12 * any(half.groups())
    try:
        return str(
            datetime(year, month, day, hour, int(found["minute"]), int(found["second"] or 0))
        )
    except ValueError:
        return None
