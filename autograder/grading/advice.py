"""Advice on lines of the student's code, such as a `time.sleep`, which is shown even on a pass.

It travels in pytest's reports, because it is not part of a verdict.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import cast

import pytest

from autograder.cluster.runner.outcome import Outcome

_PROPERTY = "advice"


def attach_advice(item: pytest.Item, outcomes: Iterable[Outcome]) -> None:
    """Attach the advice from a test's runs to its report."""
    if advice := dict.fromkeys(text for outcome in outcomes for text in outcome.advice):
        item.user_properties.append((_PROPERTY, [*advice]))


def advice_of(report: pytest.TestReport) -> list[str]:
    """Return the sanitized advice in a report. Each text begins with `file:line: `."""
    return cast(list[str], dict(report.user_properties).get(_PROPERTY, []))
