"""`nbgrader validate` shows a complete failure message, although it truncates long lines."""

from __future__ import annotations

import io
import shlex
import textwrap

from autograder.grading.notebook.live_checks import wrap_failure
from autograder.report.failure_text import format_failure
from autograder.verdict import TestVerdict, Verdict

COMMAND = (
    "pytest ../mapreduce::test_values_stand_in_the_order_of_the_inputs --seed 3716651641371665164"
)
PROMISE = (
    "At most one client holds a lock at a time, whatever the network loses, delays or repeats."
)


def test_the_repeat_command_can_be_copied() -> None:
    from nbgrader.validator import Validator

    evidence = f"n1: {'acquired and ' * 20}released\n  lock.py:27"
    found = TestVerdict("test_a", 0, 4, Verdict.FAIL, PROMISE, evidence, 1, COMMAND, 0.0, 0.0)
    validator = Validator()
    validator.stream = io.StringIO()
    validator._print_error("check()", wrap_failure(found, format_failure(found, None)))
    shown = textwrap.dedent(validator.stream.getvalue().partition("The error was:\n\n")[2])
    words = " ".join(shown.split())
    assert "..." not in shown
    assert PROMISE in words
    assert "released lock.py:27" in words
    _, repeat, command = shown.partition("repeat ")
    assert repeat
    assert shlex.split(command.replace("\\\n", "")) == shlex.split(COMMAND)
