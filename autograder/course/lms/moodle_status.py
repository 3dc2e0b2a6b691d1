"""Parsing of the Status cell in Moodle's worksheet: a state, and remarks that each follow ` - `."""

from __future__ import annotations

import re

from autograder.course.lms.platform_times import moodle_date
from autograder.course.spreadsheets.column_labels import LATE
from autograder.course.submissions.status import Status

_STATES = {
    "draft": "draft|entwurf|brouillon|borrador|kladwerk|草稿|下書き",
    "reopened": "reopened|erneut geöffnet|re-?abierto|heropend",
    "none": "no submission|keine abgabe|pas de travail|sin entrega|geen ingestuurde|提出なし",
    "submitted": "submitted|zur bewertung|remis|enviado|opdracht ingestuurd|評定のため",
}
_DOUBTS = {
    "draft": "Moodle has a draft that was not submitted",
    "reopened": "the attempt was reopened on Moodle",
}
_UNITS = {
    86400: "day|tag|jour|d[ií][ae]|giorn|dag|д|天|日|일",
    3600: "h|stunde|or[ae]|uur|uren|ч|小[时時]|時間|시간",
    60: "min|мин|分|분",
    1: "se[ckg]|сек|秒|초",
}


def parse_status(text: str, modified: str = "") -> Status:
    """Return the facts in a Status cell. `modified` is the row's submission time, if it has one."""
    first, *remarks = text.split(" - ")
    state = next((name for name, words in _STATES.items() if re.match(words, first, re.I)), "")
    has_work = state != "none" if state else bool(modified) or None
    extension, delay = "", (0, 0) if state == "submitted" else None
    for remark in remarks:
        if re.search(r"\d{4}|^Extension", remark):
            extension = moodle_date(remark.partition(": ")[2] or remark)
        elif has_work and LATE.search(remark):
            delay = _duration(remark)
    return Status(text, has_work, _DOUBTS.get(state, ""), modified, extension, delay)


def _duration(text: str) -> tuple[int, int] | None:
    stated = {
        unit: int(found[1]) * unit
        for unit, words in _UNITS.items()
        if (found := re.search(rf"(\d{{1,3}}) ?(?:{words})", text.lower()))
    }
    return (sum(stated.values()), sum(stated.values()) + min(stated) - 1) if stated else None
