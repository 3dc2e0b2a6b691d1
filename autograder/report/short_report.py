"""The report that fits one screen of a terminal: the total, one failure, and a line per other problem."""

from __future__ import annotations

import math
from collections.abc import Iterable, Mapping

from autograder.cluster.runner.excerpt import OUTPUT_HEADING
from autograder.report.code_text import fit_excerpt
from autograder.report.failure_text import split_fields
from autograder.report.summary import (
    ONLY_STUBS,
    group_failures,
    is_stub,
    list_problems,
    problem_lines,
)
from autograder.report.wrapping import LABEL_WIDTH, format_fields, wrap, wrap_fields
from autograder.sanitize import MAX_EVIDENCE, block, line
from autograder.verdict import TestVerdict

ROWS = 37  # of a screen's 40; the command's last lines and the prompt need the others
_COLUMNS = 100  # by which the rows of a file or a pipe are counted
_CODE_ROWS = 16  # that the code keeps while other fields can be cut
_MIN_CODE_ROWS = 8
_MAX_OTHERS, _MAX_ADVICE = 6, 3  # lines
_MIN_LINES = {"faults": 1, "steps": 3, "observed": 2}  # of the fields that may be cut
_CUT = "…"
_SLACK = 2  # columns that a cut line leaves free, because some programs count "…" as more than one
_MORE = "Add -v for every test and failure, with the nodes' state."


def shown_failure(tests: list[TestVerdict]) -> TestVerdict | None:
    """Return the failure that the report explains. A stub needs no explanation."""
    groups = group_failures(tests)
    return groups[0][0] if groups and not is_stub(groups[0][0]) else None


def short_report(
    lab: str,
    total: str,
    tests: list[TestVerdict],
    advice: Iterable[str],
    width: int,
    extra: Mapping[str, str] | None = None,
    rows: int = ROWS,
    closing: str = _MORE,
) -> str:
    """Format a lab's results. Only the student's printed lines, which come first, may exceed `rows`.

    Args:
        lab: The lab's name.
        total: The line with its points.
        tests: Its verdicts.
        advice: Warnings about lines of the student's code.
        width: The terminal's width.
        extra: More fields for the shown failure, such as the path of its diagram.
        rows: The height to fit.
        closing: The last lines of a report with a failure.
    """
    test, advice = shown_failure(tests), [*advice]
    others = problem_lines(lab, tests, skip=test is not None)
    if len(others) > _MAX_OTHERS:
        others[_MAX_OTHERS - 1 :] = [f"({len(others) - _MAX_OTHERS + 1} more problems)"]
    if test is None:
        total = total.replace(ONLY_STUBS, "")  # the next line names them
        return wrap("\n".join([total, *others, *advice_lines(advice)]), width)
    fields = split_fields(test, lab)[0] | dict(extra or {})
    unmentioned = (text for text in advice if text not in "".join(fields.values()))
    others = [line(text, min(width, 2 * _COLUMNS) - _SLACK) for text in others]
    head = wrap(f"{total}\n{list_problems(lab, tests)[0][0]}", width)
    tail = wrap("\n".join([*others, *advice_lines(unmentioned), closing]), width)
    body = _fit_fields(fields, rows - count_rows(f"{head}\n\n{tail}", width), width)
    return f"{_printed_output(test, advice)}{head}\n{body}\n\n{tail}"


def short_failure(
    test: TestVerdict, width: int = _COLUMNS, extra: Mapping[str, str] | None = None
) -> str:
    """Format one failure for a screen, and leave a few rows for its headings."""
    fields = split_fields(test)[0] | dict(extra or {})
    return _printed_output(test, []) + _fit_fields(fields, ROWS - 4, width)


def advice_lines(advice: Iterable[str]) -> list[str]:
    """Return the first few distinct pieces of advice, with their label."""
    return [f"Advice: {text}" for text in dict.fromkeys(advice)][:_MAX_ADVICE]


def _printed_output(test: TestVerdict, advice: list[str]) -> str:
    """Return the nodes' last lines, without the warnings that the report has elsewhere, or ""."""
    output = block(test.evidence, MAX_EVIDENCE).partition(f"\n{OUTPUT_HEADING}\n")[2]
    known = [text[:_COLUMNS] for text in (*advice, test.failure and test.failure.warning) if text]
    lines = [each for each in output.splitlines() if not any(text in each for text in known)]
    heading = f"In {line(test.name, _COLUMNS)}, {OUTPUT_HEADING}"
    return "\n".join([heading, *lines, "\n"]) if any(lines) else ""


def _fit_fields(fields: dict[str, str], rows: int, width: int) -> str:
    return wrap_fields(format_fields(*cut_fields(fields, rows, width).items()), width)


def cut_fields(fields: dict[str, str], rows: int, width: int) -> dict[str, str]:
    """Shorten a failure's fields to about `rows` rows, by visibly cutting long lists and the code."""
    fields, columns = dict(fields), min(width, _COLUMNS)

    def height(*labels: str) -> int:
        text = format_fields(*((label, fields.get(label)) for label in labels))
        return count_rows(wrap_fields(text, columns), columns)

    def code_rows() -> int:
        return rows - height(*(label for label in fields if label != "code"))

    for label, least in _MIN_LINES.items():
        lines = fields.get(label, "").split("\n")
        while len(lines) > least and code_rows() < min(height("code"), _CODE_ROWS):
            if label == "observed":  # it begins with the failure, whereas the lists end there
                lines = lines[:-1]
                fields[label] = "\n".join(lines) + f" {_CUT}"
            else:
                lines = lines[1:]
                fields[label] = f"{_CUT} " + "\n".join(lines)
    if "code" in fields:
        room = max(code_rows(), _MIN_CODE_ROWS)
        fields["code"] = fit_excerpt(fields["code"], room, columns - LABEL_WIDTH - _SLACK)
    return fields


def count_rows(text: str, width: int) -> int:
    """Return the rows that text takes on a terminal, which breaks long lines itself."""
    return sum(math.ceil(len(each) / min(width, _COLUMNS)) or 1 for each in text.splitlines())
