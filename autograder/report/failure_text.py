"""The labeled fields of a failure report, as plain text."""

from __future__ import annotations

from collections.abc import Mapping

from autograder.base.failure import Failure, Kind, Parts
from autograder.base.sanitize import MAX_EVIDENCE, MAX_SENTENCE, block, line
from autograder.base.verdict import TestVerdict
from autograder.cluster.runner.discovery import locate_test
from autograder.cluster.runner.failure_parts import parts_of
from autograder.cluster.runner.verdict_evidence import first_task_line
from autograder.report.diagram_input import cause_fields
from autograder.report.traceback_text import format_tasks, format_traceback
from autograder.report.wrapping import format_fields

LINK = "debugger"  # the label of the field with the link to a failure's page
_STATE_HINT = "The repeat command prints a link to every step of this run, in the debugger."
_OBSERVED_ROWS, _OBSERVED_WIDTH = 10, 64  # the room for "observed" on a screen of 80 by 40
_MAX_ASSIGNMENT = 160  # characters
_EVENTS = "task", "observed", "traceback", "assigned", "warning", "faults", "steps"
_SHOWN = (
    "edit",
    *_EVENTS,
    "expected",
    "handout",
    "at fault",
    "changed",
    "code",
    "no code",
    "test",
    "repeat",
)


def format_failure(
    verdict: TestVerdict, link: str | None, extra: Mapping[str, str] | None = None
) -> str:
    """Format a failure: the expected and observed behavior, how to repeat the run, and its page."""
    fields = {**failure_fields(verdict, bool(link)), **(extra or {}), LINK: link}
    return format_fields(*fields.items())


def failure_fields(verdict: TestVerdict, has_page: bool = False) -> dict[str, str]:
    """Return the sanitized fields of a failure by label, with the essential ones first."""
    observed, details = _split_text(verdict.evidence, verdict.failure)
    context = "" if verdict.expected == verdict.promise else f": {verdict.promise}"
    stacks = stack_fields(verdict.failure)
    fields = {
        "task": stacks["task"],
        "expected": line(verdict.expected, MAX_SENTENCE),
        "observed": observed,
        "traceback": stacks["traceback"],
        "assigned": _describe_assignment(verdict),
        **cause_fields(verdict.failure),
        "handout": line(verdict.citation, MAX_SENTENCE),
        "test": line(verdict.name + context, MAX_SENTENCE),
        "code": block(verdict.code, MAX_EVIDENCE),
        "details": details,
        "state": _state_with_hint(verdict.state, "" if has_page else verdict.command),
        "repeat": line(verdict.command, MAX_EVIDENCE),
        "minimized": line(verdict.smaller, MAX_SENTENCE),
    }
    if not verdict.command:  # the test is hidden, and its faults would reveal its script
        fields["faults"] = fields["steps"] = fields["warning"] = ""
    return {label: text for label, text in fields.items() if text}


def _describe_assignment(verdict: TestVerdict) -> str:
    if not verdict.excerpt or not (last := verdict.excerpt[0].assignment):
        return ""
    place = f"in {last.frame.function}, {last.frame.place}"
    text = f"{last.field} was last assigned at {last.time / 1e6:.3f} s {place}: {last.frame.source}"
    return line(text, _MAX_ASSIGNMENT)


def split_fields(verdict: TestVerdict, lab: str = "") -> tuple[dict[str, str], dict[str, str]]:
    """Return the fields that a report shows by default, and those that it folds.

    If the test is in the suite of `lab`, the shown fields have its file and line on this machine.
    """
    folded = failure_fields(verdict, has_page=True)
    shown = {label: folded.pop(label) for label in _SHOWN if label in folded}
    if verdict.has_diverged:
        shown["no code"] = line(verdict.state, MAX_SENTENCE)
        folded.pop("state", None)
    if verdict.expected != verdict.promise:
        folded = {"purpose": line(verdict.promise, MAX_SENTENCE)} | folded
    shown["test"] = locate_test(lab, verdict.name) or line(verdict.name, MAX_SENTENCE)
    if verdict.failure and verdict.failure.kind is Kind.ERROR and not verdict.failure.rule:
        shown.pop("expected", None)  # only that there is no error
    if shown.get("warning", "") in shown.get("observed", ""):
        shown.pop("warning", None)
    return shown, folded


def with_extra(shown: Mapping[str, str], extra: Mapping[str, str] | None) -> dict[str, str]:
    """Add fields that a verdict lacks to the shown ones, each in its place. An empty text removes one."""
    fields = {**dict.fromkeys(_SHOWN, ""), **shown, **(extra or {})}
    return {label: text for label, text in fields.items() if text}


def stack_fields(
    failure: Failure | None, width: int = MAX_SENTENCE, frames: int | None = None
) -> dict[str, str]:
    """Return the fields "task" and "traceback", which may be empty. See `format_traceback`."""
    fields = {"task": "", "traceback": ""}
    if failure and not failure.stub:
        fields["task"] = format_tasks(failure.failed_tasks, width, frames)
        if failure.traceback:
            known = failure.parts.message if failure.parts else ""
            fields["traceback"] = format_traceback(failure.traceback, known, width, frames)
    return fields


def observed_text(text: str, failure: Failure | None) -> str:
    """Return the start of a failure's message, which fits a report's first screen."""
    return _split_text(text, failure)[0]


def _split_text(text: str, failure: Failure | None) -> tuple[str, str]:
    """Split a failure's text into the field "observed" and the details."""
    parts = parts_of(text, failure)
    start = parts.message
    if not (failure and failure.traceback):  # an older verdict, or a node's last output
        longer = Parts(start, parts.traceback).text
        start = longer if _rows(longer) <= _OBSERVED_ROWS else start
    start = "\n".join(start.split("\n")[:_OBSERVED_ROWS])
    while _rows(start) > _OBSERVED_ROWS and "\n" in start:
        start = start.rpartition("\n")[0]
    shown = block(start, _OBSERVED_ROWS * (_OBSERVED_WIDTH + 1))
    details = parts.text.removeprefix(shown).lstrip("\n")  # a line that was cut appears in full
    if not (failure and failure.parts) and (task := first_task_line(parts)):
        first, *rest = shown.split("\n")  # a short report may keep only two lines
        shown = "\n".join([first, f"A background task failed on {task}", *rest])
    return shown, details


def _rows(text: str) -> int:
    return sum(len(each) // _OBSERVED_WIDTH + 1 for each in text.split("\n"))


def _state_with_hint(state: str, command: str) -> str:
    """Return a verdict's `state`, followed by the way to see more if there is a repeat command."""
    text = block(state, MAX_EVIDENCE)
    return f"{text}\n{_STATE_HINT}" if text and command else text
