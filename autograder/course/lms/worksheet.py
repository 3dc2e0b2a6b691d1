"""The submission times in Moodle's grading worksheet, which are in the zone of a user's profile."""
# ruff: noqa: RUF001  (Cyrillic letters are intended)

from __future__ import annotations

import re
from collections.abc import Sequence
from datetime import datetime, timedelta

from autograder.course.lms.moodle_status import parse_status
from autograder.course.settings.deadlines import HOUR

_MINUTE = timedelta(minutes=1)
_TOLERANCE = 10 * _MINUTE  # less than any shift between two time zones
_MAX_SHIFT = 26 * HOUR  # between two time zones
_LABEL = re.compile(
    r"(?:last modified|zuletzt geändert|dernière modif|[úu]ltima (?:modif|atual)|darrera modif|"
    r"laatst gewijzigd|последнее изменение|(?:最[后後]|上次)修改|最終更新|최종|마지막).*[(（]"
    r"(?:submiss|abgabe|travail|remise|entrega|env[ií]o|tramesa|consegna|inzending|ответ|"
    r"学生|學生|作[业業]|提[交出]|제출)",
    re.IGNORECASE,
)


def time_column(header: Sequence[str]) -> int | None:
    """Return the index of the column `Last modified (submission)`."""
    return next((n for n, label in enumerate(header) if _LABEL.match(label)), None)


def is_zone_shift(difference: timedelta) -> bool:
    """Return whether the clocks of two zones can differ by this much."""
    return abs(difference) <= _MAX_SHIFT and not difference % (15 * _MINUTE)


def contradicts(late: str, moment: datetime, deadline: datetime) -> bool:
    """Return whether a status such as `2 hours late`, or "", suggests that a time is in another zone.

    A difference that no zone explains only means that Moodle has another deadline.
    """
    delay = moment - deadline
    if not late:
        return _MINUTE <= delay <= _MAX_SHIFT
    error = timedelta()
    if stated := parse_status(late).delay:
        least, most = (timedelta(seconds=seconds) for seconds in stated)
        error = max(least - delay, delay - most)
    return delay <= -_MINUTE or _TOLERANCE < error <= _MAX_SHIFT
