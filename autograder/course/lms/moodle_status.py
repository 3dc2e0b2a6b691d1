"""Parsing of the Status cell in Moodle's worksheet: a state, and remarks that each follow ` - `.

Translations vary between versions and sites. A state counts only if its words are known. A remark is
recognized by its form: only an extension has a date, and an upload's only other number is its delay.
"""
# ruff: noqa: RUF001  (Cyrillic letters are intended)

from __future__ import annotations

import re

from autograder.course.settings.platform_times import moodle_date
from autograder.course.spreadsheets.column_labels import LATE
from autograder.course.submissions.status import Status

_STATES = {
    "draft": "(?:draft|entwurf|brouillon|borrador|esborrany|zirriborroa|versión preliminar|rascunho|"
    "trabalho em curso|bozza|concept|черновик|草稿|下書き|초안).*",
    "reopened": "reopened|erneut geöffnet|rouvert|re-?abi?ert[ao]|reoberta|berrirekita|riaperto|"
    "heropend|возобновлено|разрешен повторный ответ|.*重新[开開].|已开启重交|再オープン|다시 오픈됨",
    "none": "no submission|keine abgabe|pas de travail remis|s[ei]n en(?:trega|vío)|no s'ha tram[èé]s|"
    "ez dago bidalketarik|não submetido|nenhum envio|nessuna consegna|geen ingestuurde opdracht|"
    "non remis|ответ не представлен|沒有繳交的作業|"
    "nova entrega|нет ответа.*|没有作业|未提交|尚?未繳交|提出なし|제출이 없습니다.",
    "submitted": "submitted(?: for grading)?|zur bewertung abgegeben|remis pour évaluation|"
    "(?:enviado|entregado|submetido) para .*|s'ha tram[èé]s.*|kalifikat.* bidali.*|consegnato per .*|"
    "opdracht ingestuurd.*|отправлено для .*|ответы для оценки|已经?提交.*|已經?繳交.*|"
    "評定のため.*|채점을 위해.*",
}
_DOUBTS = {
    "draft": "Moodle has a draft that was not submitted",
    "reopened": "the attempt was reopened on Moodle",
}
_IRRELEVANT = re.compile(
    "submission changes not allowed|graded|resubmitted|follow.up submission received|"
    "assignment is overdue by.*|not (?:marked|graded)|in (?:marking|grading|review)|"
    "(?:marking|grading) completed|ready for release|released",
    re.IGNORECASE,
)
_EXTENSION = re.compile(r"\d{4}|\d:\d\d|\AExtension granted")
_AROUND_DATE = re.compile(r"\A[^\d:：]*[:：] ?| 까지.*")
_UNITS = {  # in seconds, longest first
    365 * 86400: "year|jahr|a[nñ]|urte|jaar|jaren|г|年|년",
    86400: "day|tag|jour|d[ií][ae]|egun|giorn|dag|д|天|日|일",
    3600: "h|stunde|or[ade]|uur|uren|ч|小[时時]|時間|시",
    60: "min|мин|分|분",
    1: r"se[cgk]|s\b|сек|秒|초",
}


def parse_status(text: str, time: str = "", is_english: bool = False) -> Status:
    """Return the facts in a Status cell, and in the row's cell `Last modified (submission)`.

    Every English value is known, so any other text in an English worksheet is a doubt.
    """
    state, remarks = _split(text)
    modified, late = moodle_date(time.strip("'-")), late_remark(text)
    has_work = (bool(modified) or state != "none") if state or modified else None
    extension = next(filter(_EXTENSION.search, remarks), "")
    delay = _duration(late)
    understood = extension, late if LATE.search(late) else ""
    doubt = _DOUBTS.get(state, "")
    if is_english and any(remark not in understood for remark in remarks):
        doubt = doubt or f"Moodle's status {text!r} is unknown"
        delay = delay if late in understood else None
    if has_work is False:
        delay = None  # the number is the time since the deadline
    elif state == "submitted" and not (late or doubt):
        delay = 0, 0
    until = moodle_date(_AROUND_DATE.sub("", extension) or extension)
    return Status(text, has_work, doubt, modified, until, delay)


def late_remark(text: str) -> str:
    """Return the part of a status that calls an upload late, such as `2 hours late`, or ""."""
    state, remarks = _split(text)
    others = (remark for remark in remarks if state != "none" and not _EXTENSION.search(remark))
    return next(
        (remark for remark in others if re.search(r"\d", remark) or LATE.search(remark)), ""
    )


def unknown_state(text: str) -> str:
    """Return the first part of a status if its words are unknown, or else ""."""
    state, parts = _split(text)
    return "" if state or not parts else parts[0]


def _split(text: str) -> tuple[str, list[str]]:
    """Return the state, or "" if it is unknown, and the other parts that could affect a grade."""
    parts = [part.strip() for part in re.split(r"(?<!\S)'?-(?!\S)", text)]
    state = next((key for key, words in _STATES.items() if re.fullmatch(words, parts[0], re.I)), "")
    return state, [
        part for part in parts[bool(state) :] if part and not _IRRELEVANT.fullmatch(part)
    ]


def _duration(text: str) -> tuple[int, int] | None:
    """Return the range of seconds that a text such as `2 days 3 hours` covers.

    Moodle rounds down to the unit below the largest one, and omits that unit if its number is 0.
    """
    stated = {
        unit: int(found[1]) * unit
        for unit, words in _UNITS.items()
        if (found := re.search(rf"(\d{{1,3}}) ?(?:{words})", text.lower()))
    }
    if not stated or len(stated) != len(re.findall(r"\d+", text)):
        return None
    precision = next((unit for unit in _UNITS if unit < max(stated)), 1)
    return sum(stated.values()), sum(stated.values()) + precision - 1
