"""The plain text of a failure report, and the wrapping of reports to the terminal's width.

A report is a list of labeled fields. It is built without wrapping, because the process that runs a
test may have no terminal, and is wrapped by the process that prints it.
"""

from __future__ import annotations

import re
import shutil
import sys
import textwrap
from pathlib import Path

from autograder.cluster.runner.excerpt import OUTPUT_HEADING
from autograder.cluster.runner.task_report import FAILED_HEADING, without_tasks
from autograder.report.diagram_input import cause_fields
from autograder.sanitize import MAX_EVIDENCE, MAX_SENTENCE, block, line
from autograder.verdict import TestVerdict

LABEL_WIDTH = 10  # the column at which a field's text starts
_COPIED_FIELDS = ("repeat", "replay", "diagram", "log")  # commands and paths
_STATE_HINT = "To see every node at every step, add --pictures DIR to the repeat command."
_OBSERVED_ROWS, _OBSERVED_WIDTH = 10, 64  # the room for "observed" on a screen of 80 by 40
_MIN_TEXT_WIDTH = 20  # however narrow the terminal or deep the indentation
_CARETS = re.compile(r" *[~^]+$")  # a traceback's marks below a line of code
_UNBREAKABLE = re.compile(
    r'`[^`]+`|File "[^"]+", line \d+|\d \([A-Z]'
)  # the last is a rule's number
_GLUE = "\0"  # replaces the spaces at which a line must not break


def format_failure(verdict: TestVerdict, picture: Path | None) -> str:
    """Format a failure: the expected and observed behavior, and how to repeat the run."""
    return format_fields(*failure_fields(verdict, bool(picture)).items(), ("diagram", picture))


def failure_fields(verdict: TestVerdict, has_diagram: bool = False) -> dict[str, str]:
    """Return the sanitized fields of a failure by label, with the essential ones first."""
    observed, details = split_evidence(block(verdict.evidence, MAX_EVIDENCE))
    context = "" if verdict.expected == verdict.promise else f": {verdict.promise}"
    fields = {
        "expected": line(verdict.expected, MAX_SENTENCE),
        "observed": observed,
        **cause_fields(verdict.failure),
        "handout": line(verdict.citation, MAX_SENTENCE),
        "test": line(verdict.name + context, MAX_SENTENCE),
        "details": details,
        "state": state_with_hint(verdict.state, "" if has_diagram else verdict.command),
        "repeat": line(verdict.command, MAX_EVIDENCE),
        "minimized": line(verdict.smaller, MAX_SENTENCE),
    }
    if not verdict.command:  # the test is hidden, and its faults would reveal its script
        fields["faults"] = fields["warning"] = ""
    return {label: text for label, text in fields.items() if text}


def essential_fields(verdict: TestVerdict) -> dict[str, str]:
    """Return the fields for a summary, in a report that has the whole failure elsewhere."""
    fields = failure_fields(verdict)
    return dict(list(fields.items())[: list(fields).index("test") + 1])


def split_evidence(evidence: str) -> tuple[str, str]:
    """Split a failure message into a start that fits a report's first screen, and the details.

    The start also quotes a background task's first exception, which is often the cause.
    """
    start = without_tasks(evidence).partition(f"\n{OUTPUT_HEADING}")[0]
    if _rows(start) > _OBSERVED_ROWS:
        start = start.partition("\nTraceback ")[0]
    start = "\n".join(start.split("\n")[:_OBSERVED_ROWS])
    while _rows(start) > _OBSERVED_ROWS and "\n" in start:
        start = start.rpartition("\n")[0]
    shown = block(start, _OBSERVED_ROWS * (_OBSERVED_WIDTH + 1))
    details = evidence.removeprefix(shown).lstrip("\n")  # a line that was cut appears again in full
    messages = evidence.partition(f"\n{OUTPUT_HEADING}")[0]
    if exception := messages.partition(f"\n{FAILED_HEADING}\n")[2].partition("\n")[0]:
        shown += f"\nA background task failed on {exception.strip()}"
    return shown, details


def _rows(text: str) -> int:
    return sum(len(each) // _OBSERVED_WIDTH + 1 for each in text.split("\n"))


def state_with_hint(state: str, command: str) -> str:
    """Return a verdict's `state`, followed by the way to see more if there is a repeat command."""
    text = block(state, MAX_EVIDENCE)
    return f"{text}\n{_STATE_HINT}" if text and command else text


def format_fields(*fields: tuple[str, str | Path | None]) -> str:
    """Put each text, which may have several lines, to the right of its label. Omit empty fields."""
    return "\n".join(
        f"{label:<{LABEL_WIDTH}}" + str(text).replace("\n", "\n" + " " * LABEL_WIDTH)
        for label, text in fields
        if text
    )


def terminal_width(default: int = sys.maxsize) -> int:
    """Return `$COLUMNS` or the terminal's width.

    In a file or a pipe, lines are unlimited by default, so that a search finds any phrase.
    """
    return shutil.get_terminal_size((default, 0)).columns


def wrap_fields(report: str, width: int | None = None, *, strict: bool = False) -> str:
    """Wrap each field of `format_fields` as `wrap` does, except for commands and paths."""
    fields = []
    for field in re.split(r"\n(?=\S)", report):
        label = field[:LABEL_WIDTH]
        text = field[LABEL_WIDTH:].replace("\n" + " " * LABEL_WIDTH, "\n")
        is_copied = label.rstrip() in _COPIED_FIELDS
        fields.append(field if is_copied else wrap(text, width, label=label, strict=strict))
    return "\n".join(fields)


def wrap(text: str, width: int | None = None, *, label: str = "", strict: bool = False) -> str:
    """Break long lines between words. The rest of an indented line is indented a little further.

    Args:
        text: One or more lines.
        width: The maximum length of a line, by default `terminal_width()`.
        label: The start of the first line. All other lines are indented by its length.
        strict: Whether to break even long words, paths, code in backticks and code above carets.
    """
    room = (width or terminal_width()) - len(label)
    lines, wrapped = text.split("\n"), []
    for row, following in zip(lines, [*lines[1:], ""], strict=True):
        is_marked = not strict and (_CARETS.match(row) or _CARETS.match(following))
        wrapped += [row] if is_marked or len(row) <= room else _break_line(row, room, strict)
    return label + f"\n{' ' * len(label)}".join(wrapped)


def _break_line(line: str, width: int, strict: bool) -> list[str]:
    depth = len(line) - len(line.lstrip(" "))
    indent = " " * (depth + 2 if depth else 0)
    if not strict:
        line = _UNBREAKABLE.sub(lambda match: match[0].replace(" ", _GLUE), line)
    parts = textwrap.wrap(
        line.lstrip(" "),
        max(width, len(indent) + _MIN_TEXT_WIDTH),
        initial_indent=" " * depth,
        subsequent_indent=indent,
        break_long_words=strict,
        break_on_hyphens=False,
    )
    return [part.replace(_GLUE, " ") for part in parts] or [""]
