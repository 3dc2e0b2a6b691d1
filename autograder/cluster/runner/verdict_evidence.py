"""The reader of a verdict's `evidence`, for failures that have no record of their parts."""

from __future__ import annotations

import re

from autograder.base.failure import Parts
from autograder.base.sanitize import MAX_EVIDENCE, MAX_SENTENCE, block, line
from autograder.cluster.runner.excerpt import OUTPUT_HEADING
from autograder.cluster.runner.task_report import FAILED_HEADING, WAITING_HEADING

# The first exception of a chain has no heading if none of its frames is in the program.
_TRACEBACK = re.compile(r"\n(?=Traceback |.*\n\n(?:The|During handling of the) above exception)")
_PLACE = re.compile(r"[\w/]{1,80}\.py:\d+")
_TASKS = re.compile(f"\n(?={FAILED_HEADING}|{WAITING_HEADING})")
_OUTPUT = re.compile(f"\n(?={OUTPUT_HEADING})")


def parse_parts(text: str) -> Parts:
    """Split a failure's text into its sanitized parts."""
    text, output = _split(_OUTPUT, block(text, MAX_EVIDENCE))
    text, tasks = _split(_TASKS, text)
    return Parts(*_split(_TRACEBACK, text), tasks, output)


def parse_stub_place(text: str) -> str:
    """Return the first location in a failure's text, or "" if there is none."""
    return match[0] if (match := _PLACE.search(line(text, MAX_SENTENCE))) else ""


def first_task_line(parts: Parts) -> str:
    """Return the line on the first failed task in a verdict that is older than `failed_tasks`, or ""."""
    heading, _, rest = parts.tasks.partition("\n")
    return rest.partition("\n")[0].strip() if heading == FAILED_HEADING else ""


def _split(separator: re.Pattern[str], text: str) -> tuple[str, str]:
    start, *rest = separator.split(text, maxsplit=1)
    return start, "".join(rest)
