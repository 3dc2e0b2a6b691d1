"""The printable HTML of sheets and answer keys. The pages allow no scripts and no network access."""

from __future__ import annotations

import hashlib
import re
from collections.abc import Iterable, Iterator
from importlib.resources import files

import msgspec

from autograder.base.catalog import Lab
from autograder.base.sanitize import MAX_SENTENCE, escaped, line
from autograder.course.checkoff.sheet import QUESTIONS, Excerpt, Question, Sheet

_CSS = files(__package__).joinpath("pages.css").read_text(encoding="utf-8")
_POLICY = "default-src 'none'; style-src 'unsafe-inline'; base-uri 'none'; form-action 'none'"
_MAX_NAME, _MAX_CODE = 80, 200  # characters
_SPARE = "Ask three questions, and use the spare if one of them turns out to be unclear. "
_ADVICE = "A good answer names the guarantee and gives a sequence of events that breaks it."
_UNCHECKED = " The code that these questions concern was not checked for mistakes."
_CAVEAT = (
    " Each diagram shows one run of the changed program, in a test that the submission passes. A change "
    "often breaks several guarantees, so other answers can be right too."
)


def document(title: str, bodies: Iterable[str]) -> Iterator[str]:
    """Yield the parts of an HTML file that contains some sheets or keys."""
    yield (
        '<!doctype html><html lang="en"><head><meta charset="utf-8">'
        f'<meta http-equiv="Content-Security-Policy" content="{_POLICY}">'
        '<meta name="viewport" content="width=device-width, initial-scale=1">'
        f"<title>{_text(title)}</title><style>{_CSS}</style></head><body>"
    )
    yield from bodies
    yield "</body></html>"


def render_sheet(lab: Lab, student: str, sheet: Sheet) -> str:
    """Render the page that a student sees. It names no topic and no test."""
    sections = (
        f"<section><h2>{_heading(number)}</h2>{_question(question)}</section>"
        for number, question in enumerate(sheet.questions, 1)
    )
    return f"<article>{_header('Check-off', lab, student, sheet)}{''.join(sections)}</article>"


def render_key(lab: Lab, student: str, sheet: Sheet) -> str:
    """Render the answers to a sheet."""
    advice = _SPARE if len(sheet.questions) == QUESTIONS else "This sheet has no spare question. "
    advice += _ADVICE + (_CAVEAT if sheet.generated else "")
    advice += _UNCHECKED if sheet.failed_tests is None else ""
    note = f"<p><b>Question bank used.</b> {_text(sheet.note)}</p>" if sheet.note else ""
    sections = (
        f"<section><h2>{_heading(number)}: {_text(question.topic)}</h2>"
        f"{_warning(sheet, question)}{_answer(lab, question)}</section>"
        for number, question in enumerate(sheet.questions, 1)
    )
    return (
        f"<article>{_header('Answer key', lab, student, sheet)}"
        f'<p class="quiet">{advice}</p>{note}{"".join(sections)}</article>'
    )


def _warning(sheet: Sheet, question: Question) -> str:
    if not (test := (sheet.failed_tests or {}).get(question.topic)):
        return ""
    return (
        f"<aside><b>Warning: the submission fails <code>{_text(test)}</code>,</b> a test "
        "of this topic. The student's code may not do what the question and its answer assume.</aside>"
    )


def _header(kind: str, lab: Lab, student: str, sheet: Sheet) -> str:
    """Render the title, with a code by which to match a printed sheet to its key."""
    code = hashlib.sha256(msgspec.json.encode(sheet.questions)).hexdigest()[:6]
    return (
        f"<header><h1>{kind}: {_text(student, _MAX_NAME)}</h1>"
        f'<span class="quiet">lab {_text(lab.assignment)}, sheet {code}</span></header>'
    )


def _heading(number: int) -> str:
    return "Spare question" if number == QUESTIONS else f"Question {number}"


def _question(question: Question, only_change: bool = False) -> str:
    code = _listing(question.excerpt, only_change) if question.excerpt else ""
    return f"<p>{_prose(question.text)}</p>{code}"


def _listing(excerpt: Excerpt, only_change: bool) -> str:
    rows = []
    for number, *parts in excerpt.lines:
        before, changed, after = (_text(part.expandtabs(4), _MAX_CODE) for part in parts)
        if changed or not only_change:
            marked = f"<mark>{changed}</mark>" if changed else ""
            rows.append(f"<div><span>{number}</span><code>{before}{marked}{after}</code></div>")
    place = f"{_text(excerpt.file, _MAX_NAME)}, in {_text(excerpt.function, _MAX_NAME)}"
    return f"<figure><figcaption>{place}</figcaption>{''.join(rows)}</figure>"


def _answer(lab: Lab, question: Question) -> str:
    evidence = question.evidence
    if evidence is None:
        return f"{_question(question)}<dl><dt>Answer</dt><dd>{_prose(question.answer)}</dd></dl>"
    command = f"pytest labs/{lab.name} -k {evidence.test} --seed {evidence.seed}"
    fields = {
        "Guarantee": _prose(evidence.guarantee),
        "Why it matters": _prose(question.answer),
        "Observed": _text(evidence.observed),
        "To repeat": f"make the change and run <code>{_text(command)}</code>",
    }
    rows = "".join(f"<dt>{name}</dt><dd>{value}</dd>" for name, value in fields.items())
    return f"{_question(question, only_change=True)}<dl>{rows}</dl>{evidence.diagram}"


def _text(text: str, limit: int = MAX_SENTENCE) -> str:
    return escaped(line(text, limit))


def _prose(text: str) -> str:
    """Escape the course's own text, and show the parts in backticks as code."""
    return re.sub(r"`([^`]+)`", r"<code>\1</code>", _text(text))
