"""The report that fits one screen of a terminal: the total, one failure, and a line per other problem."""

from __future__ import annotations

import math
from collections.abc import Iterable, Mapping

from autograder.base.sanitize import line
from autograder.base.verdict import TestVerdict
from autograder.cluster.runner.failure_parts import parts_of
from autograder.report.code_text import excerpt_of, fit_excerpt
from autograder.report.failure_text import split_fields, stack_fields, with_extra
from autograder.report.summary import (
    ONLY_STUBS,
    group_failures,
    is_stub,
    list_problems,
    problem_lines,
)
from autograder.report.wrapping import LABEL_WIDTH, format_fields, wrap, wrap_fields

ROWS = 37  # of a screen's 40; the command's last lines and the prompt need the others
_COLUMNS = 100  # by which the rows of a file or a pipe are counted
_CODE_ROWS = 16  # that the code keeps while other fields can be cut
_MIN_CODE_ROWS = 8
_FEWEST_CODE_ROWS = 4  # with fewer, the code is omitted to make room for frames
_FRAME_LIMITS = None, 12, 8, 6, 4  # for each exception, in the order in which they are tried
_MAX_OTHERS, _MAX_ADVICE = 6, 3  # lines
_MIN_LINES = {"faults": 1, "steps": 3, "observed": 2}  # of the fields that may be cut
_BLAME = "handout", "at fault", "test"  # fields
_CUT = "…"
_SLACK = 2  # columns that a cut line leaves free, because some programs count "…" as more than one
_MORE = "Add -v for every test and failure, with the nodes' state."


def shown_failure(tests: list[TestVerdict], first: str = "") -> TestVerdict | None:
    """Return the failure that the report explains. A stub needs no explanation."""
    groups = group_failures(tests, first)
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
    first: str = "",
) -> str:
    """Format a lab's results. Only the student's printed lines, which come first, may exceed `rows`.

    Args:
        lab: The lab's name.
        total: The line with its points.
        tests: Its verdicts.
        advice: Warnings about lines of the student's code.
        width: The terminal's width.
        extra: More fields for the shown failure, such as the link to its page. An empty one is omitted.
        rows: The height to fit.
        closing: The last lines of a report with a failure.
        first: The test to show if it has failed, instead of the clearest failure.
    """
    test, advice = shown_failure(tests, first), [*advice]
    others = problem_lines(lab, tests, skip=test is not None, first=first)
    if test is None:
        total = total.replace(ONLY_STUBS, "")  # the next line names them
        return wrap("\n".join([total, *_first(others, _MAX_OTHERS), *advice_lines(advice)]), width)
    fields = with_extra(split_fields(test, lab)[0], extra)
    remarks = advice_lines(text for text in advice if text not in "".join(fields.values()))
    others = [line(text, min(width, 2 * _COLUMNS) - _SLACK) for text in others]
    head = wrap(f"{total}\n{list_problems(lab, tests, first)[0][0]}", width)

    def tail(limit: int) -> str:
        return wrap("\n".join([*_first(others, limit), *remarks[:limit], closing]), width)

    def room(limit: int) -> int:
        return rows - count_rows(f"{head}\n\n{tail(limit)}", width)

    # On a small screen, the other problems give way before the failure's frames and code do.
    limits = range(_MAX_OTHERS, 1, -1)
    limit = next((each for each in limits if _is_roomy(test, fields, room(each), width)), 1)
    body = _fit_fields(test, fields, room(limit), width)
    return f"{_printed_output(test, advice)}{head}\n{body}\n\n{tail(limit)}"


def _first(problems: list[str], limit: int) -> list[str]:
    if len(problems) <= limit:
        return problems
    return [*problems[: limit - 1], f"({len(problems) - limit + 1} more problems)"]


def _is_roomy(test: TestVerdict, fields: dict[str, str], rows: int, width: int) -> bool:
    """Return whether `rows` hold the shortened fields, with every frame and the least of the code."""
    shortened = _cut_lists(_with_stacks(test, fields, width, None), rows, width)
    return _code_rows(shortened, rows, width) >= min(_height(fields, width, "code"), _MIN_CODE_ROWS)


def short_failure(
    test: TestVerdict, width: int = _COLUMNS, extra: Mapping[str, str] | None = None
) -> str:
    """Format one failure for a screen, and leave a few rows for its headings."""
    fields = with_extra(split_fields(test)[0], extra)
    return _printed_output(test, []) + _fit_fields(test, fields, ROWS - 4, width)


def unblamed_failure(
    test: TestVerdict, width: int, rows: int, extra: Mapping[str, str] | None
) -> str:
    """Format a failure that missing code may explain, without the rule and the node at fault."""
    fields = with_extra(split_fields(test)[0], {**(extra or {}), **dict.fromkeys(_BLAME, "")})
    return _fit_fields(test, fields, rows, width)


def advice_lines(advice: Iterable[str]) -> list[str]:
    """Return the first few distinct pieces of advice, with their label."""
    return [f"Advice: {text}" for text in dict.fromkeys(advice)][:_MAX_ADVICE]


def _printed_output(test: TestVerdict, advice: list[str]) -> str:
    """Return the nodes' last lines, without the warnings that the report has elsewhere, or ""."""
    heading, *output = parts_of(test.evidence, test.failure).output.splitlines() or [""]
    known = [*advice]
    if failure := test.failure:
        known += [failure.warning, *(task.raised.text for task in failure.failed_tasks[:1])]
    known = [text[:_COLUMNS] for text in known if text]
    lines = [each for each in output if not any(text in each for text in known)]
    heading = f"In {line(test.name, _COLUMNS)}, {heading}"
    return "\n".join([heading, *lines, "\n"]) if any(lines) else ""


def _fit_fields(test: TestVerdict, fields: dict[str, str], rows: int, width: int) -> str:
    return wrap_fields(format_fields(*cut_fields(test, fields, rows, width).items()), width)


def cut_fields(test: TestVerdict, fields: dict[str, str], rows: int, width: int) -> dict[str, str]:
    """Shorten a failure's fields to about `rows` rows.

    Long lists and the code are visibly cut. If the failure has frames, they come before the code,
    and the middle of a deep stack is omitted only if nothing else helps.
    """
    cuts = [_cut_lists(_with_stacks(test, fields, width, n), rows, width) for n in _FRAME_LIMITS]
    cut = next((each for each in cuts if _code_rows(each, rows, width) >= 0), cuts[-1])
    if "code" in cut:
        room, has_frames = _code_rows(cut, rows, width), "traceback" in cut or "task" in cut
        room = room if has_frames else max(room, min(_MIN_CODE_ROWS, rows // 3), _FEWEST_CODE_ROWS)
        cut["code"] = fit_excerpt(
            excerpt_of(test), room * (room >= _FEWEST_CODE_ROWS), _text_width(width)
        )
    return {label: text for label, text in cut.items() if text}


def _with_stacks(
    test: TestVerdict, fields: dict[str, str], width: int, frames: int | None
) -> dict[str, str]:
    stacks = stack_fields(test.failure, _text_width(width), frames)
    return {label: stacks.get(label, text) for label, text in fields.items()}


def _cut_lists(fields: dict[str, str], rows: int, width: int) -> dict[str, str]:
    fields, wanted = dict(fields), min(_height(fields, width, "code"), _CODE_ROWS)
    for label, least in _MIN_LINES.items():
        lines = fields.get(label, "").split("\n")
        while len(lines) > least and _code_rows(fields, rows, width) < wanted:
            if label == "observed":  # it begins with the failure, whereas the lists end there
                lines = lines[:-1]
                fields[label] = "\n".join(lines) + f" {_CUT}"
            else:
                lines = lines[1:]
                fields[label] = f"{_CUT} " + "\n".join(lines)
    return fields


def _text_width(width: int) -> int:
    return min(width, _COLUMNS) - LABEL_WIDTH - _SLACK


def _code_rows(fields: dict[str, str], rows: int, width: int) -> int:
    return rows - _height(fields, width, *(label for label in fields if label != "code"))


def _height(fields: dict[str, str], width: int, *labels: str) -> int:
    text = format_fields(*((label, fields.get(label)) for label in labels))
    return count_rows(wrap_fields(text, min(width, _COLUMNS)), width)


def count_rows(text: str, width: int) -> int:
    """Return the rows that text takes on a terminal, which breaks long lines itself."""
    return sum(math.ceil(len(each) / min(width, _COLUMNS)) or 1 for each in text.splitlines())
