"""The labeled fields of a failure report, as plain text."""

from __future__ import annotations

import re
from pathlib import Path

from autograder.cluster.runner.discovery import locate_test
from autograder.cluster.runner.excerpt import OUTPUT_HEADING
from autograder.cluster.runner.task_report import FAILED_HEADING, without_tasks
from autograder.failure import Kind
from autograder.report.diagram_input import cause_fields
from autograder.report.wrapping import format_fields
from autograder.sanitize import MAX_EVIDENCE, MAX_SENTENCE, block, line
from autograder.verdict import TestVerdict

_STATE_HINT = "To see every node at every step, add --pictures DIR to the repeat command."
# The first exception of a chain has no heading if none of its frames is in the program.
_TRACEBACK = re.compile(r"\nTraceback |\n.*\n\n(?:The|During handling of the) above exception")
_OBSERVED_ROWS, _OBSERVED_WIDTH = 10, 64  # the room for "observed" on a screen of 80 by 40
_EVENTS = "observed", "warning", "faults", "steps"
_SHOWN = *_EVENTS, "expected", "handout", "at fault", "code", "test", "repeat"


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
        "code": block(verdict.code, MAX_EVIDENCE),
        "details": details,
        "state": state_with_hint(verdict.state, "" if has_diagram else verdict.command),
        "repeat": line(verdict.command, MAX_EVIDENCE),
        "minimized": line(verdict.smaller, MAX_SENTENCE),
    }
    if not verdict.command:  # the test is hidden, and its faults would reveal its script
        fields["faults"] = fields["steps"] = fields["warning"] = ""
    return {label: text for label, text in fields.items() if text}


def split_fields(verdict: TestVerdict, lab: str = "") -> tuple[dict[str, str], dict[str, str]]:
    """Return the fields that a report shows by default, and those that it folds.

    If the test is in the suite of `lab`, the shown fields have its file and line on this machine.
    """
    folded = failure_fields(verdict)
    shown = {label: folded.pop(label) for label in _SHOWN if label in folded}
    if verdict.expected != verdict.promise:
        folded = {"purpose": line(verdict.promise, MAX_SENTENCE)} | folded
    shown["test"] = locate_test(lab, verdict.name) or line(verdict.name, MAX_SENTENCE)
    if verdict.failure and verdict.failure.kind is Kind.ERROR and not verdict.failure.rule:
        shown.pop("expected", None)  # only that there is no error
    observed = shown.get("observed", "")
    if shown.get("warning", "") in observed:
        shown.pop("warning", None)
    if verdict.code and (traceback := _TRACEBACK.search(observed)):
        shown["observed"], rest = observed[: traceback.start()], observed[traceback.start() :]
        folded["details"] = f"{rest}\n{folded.get('details', '')}".strip("\n")
    return shown, folded


def split_evidence(evidence: str) -> tuple[str, str]:
    """Split a failure message into a start that fits a report's first screen, and the details.

    The start also quotes a background task's first exception, which is often the cause.
    """
    start = without_tasks(evidence).partition(f"\n{OUTPUT_HEADING}")[0]
    if _rows(start) > _OBSERVED_ROWS:
        start = _TRACEBACK.split(start, maxsplit=1)[0]
    start = "\n".join(start.split("\n")[:_OBSERVED_ROWS])
    while _rows(start) > _OBSERVED_ROWS and "\n" in start:
        start = start.rpartition("\n")[0]
    shown = block(start, _OBSERVED_ROWS * (_OBSERVED_WIDTH + 1))
    details = evidence.removeprefix(shown).lstrip("\n")  # a line that was cut appears again in full
    messages = evidence.partition(f"\n{OUTPUT_HEADING}")[0]
    if exception := messages.partition(f"\n{FAILED_HEADING}\n")[2].partition("\n")[0]:
        first, *rest = shown.split("\n")  # a short report may keep only two lines
        shown = "\n".join([first, f"A background task failed on {exception.strip()}", *rest])
    return shown, details


def _rows(text: str) -> int:
    return sum(len(each) // _OBSERVED_WIDTH + 1 for each in text.split("\n"))


def state_with_hint(state: str, command: str) -> str:
    """Return a verdict's `state`, followed by the way to see more if there is a repeat command."""
    text = block(state, MAX_EVIDENCE)
    return f"{text}\n{_STATE_HINT}" if text and command else text
