"""The student's files that a test's nodes have loaded, which decide whether an edit makes its pass old.

They travel in pytest's reports, because they are not part of a verdict.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import cast

import pytest

from autograder.cluster.runner.outcome import Outcome

_PROPERTY = "loaded_files"


def attach_loaded_files(item: pytest.Item, outcomes: Iterable[Outcome]) -> None:
    """Attach the files of a test's runs to its report."""
    files = {file for outcome in outcomes for file in outcome.loaded_files}
    item.user_properties.append((_PROPERTY, sorted(files)))


def loaded_files_of(report: pytest.TestReport) -> list[str]:
    """Return the files in a report, such as "kv/server.py"."""
    return cast(list[str], dict(report.user_properties).get(_PROPERTY, []))
