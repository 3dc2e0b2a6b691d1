"""The parts of a failure's text, including the only reader of text that was stored without them."""

from __future__ import annotations

import re

from autograder.base.failure import Failure, Parts
from autograder.base.sanitize import MAX_EVIDENCE, MAX_SENTENCE, block, line
from autograder.cluster.runner.excerpt import OUTPUT_HEADING
from autograder.cluster.runner.task_report import FAILED_HEADING, WAITING_HEADING

# The first exception of a chain has no heading if none of its frames is in the program.
_TRACEBACK = re.compile(r"\n(?=Traceback |.*\n\n(?:The|During handling of the) above exception)")
_PLACE = re.compile(r"[\w/]{1,80}\.py:\d+")
_TASKS = re.compile(f"\n(?={FAILED_HEADING}|{WAITING_HEADING})")
_OUTPUT = re.compile(f"\n(?={OUTPUT_HEADING})")


def parts_of(text: str, failure: Failure | None) -> Parts:
    """Return the sanitized parts of a verdict's `evidence` or a run's `seen`, given its record."""
    if failure and failure.parts:
        return sanitized(failure.parts)
    text, output = _split(_OUTPUT, block(text, MAX_EVIDENCE))
    text, tasks = _split(_TASKS, text)
    return Parts(*_split(_TRACEBACK, text), tasks, output)


def sanitized(parts: Parts) -> Parts:
    """Sanitize the parts, and cut them to `MAX_EVIDENCE` characters in total."""
    texts, room = [], MAX_EVIDENCE
    for text in (parts.message, parts.traceback, parts.tasks, parts.output):
        texts.append(block(text, room) if room > 0 else "")
        room -= len(texts[-1]) + bool(text)
    return Parts(*texts)


def stub_place(text: str, failure: Failure) -> str:
    """Return the location of the stub that a run has reached, or "" if it is unknown."""
    if failure.parts:
        return line(failure.stub_place, MAX_SENTENCE)
    return match[0] if (match := _PLACE.search(line(text, MAX_SENTENCE))) else ""


def first_task_line(parts: Parts) -> str:
    """Return the line on the first failed task in a verdict that is older than `failed_tasks`, or ""."""
    heading, _, rest = parts.tasks.partition("\n")
    return rest.partition("\n")[0].strip() if heading == FAILED_HEADING else ""


def _split(separator: re.Pattern[str], text: str) -> tuple[str, str]:
    start, *rest = separator.split(text, maxsplit=1)
    return start, "".join(rest)
