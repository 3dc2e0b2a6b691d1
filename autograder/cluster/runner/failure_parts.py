"""The parts of a failure's text: its message, traceback, tasks and output."""

from __future__ import annotations

from autograder.base.failure import Failure, Parts
from autograder.base.sanitize import MAX_EVIDENCE, MAX_SENTENCE, block, line
from autograder.cluster.runner.verdict_evidence import parse_parts, parse_stub_place


def parts_of(text: str, failure: Failure | None) -> Parts:
    """Return the sanitized parts of a verdict's `evidence` or a run's `seen`, given its record."""
    return sanitized(failure.parts) if failure and failure.parts else parse_parts(text)


def sanitized(parts: Parts) -> Parts:
    """Sanitize the parts, and cut them to `MAX_EVIDENCE` characters in total."""
    texts, room = [], MAX_EVIDENCE
    for text in (parts.message, parts.traceback, parts.tasks, parts.output):
        texts.append(block(text, room) if room > 0 else "")
        room -= len(texts[-1]) + bool(text)
    return Parts(*texts)


def stub_place(text: str, failure: Failure) -> str:
    """Return the location of the stub that a run has reached, or "" if it is unknown."""
    return line(failure.stub_place, MAX_SENTENCE) if failure.parts else parse_stub_place(text)
