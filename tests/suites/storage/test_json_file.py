"""Tests that only missing data, and never a file's layout, counts as a safety failure."""

from __future__ import annotations

import pytest

from autograder.cluster.runner.violation import record_of
from autograder.suites.storage.checks.json_file import check_complete
from autograder.suites.storage.harness.interface import Entry
from autograder.testing import Kind, Violation

STATES = [{"k": Entry("v", 1)}]


def test_any_layout_is_complete() -> None:
    check_complete(b'{"k":{"version":1,"value":"\\u0076"}}', STATES)


@pytest.mark.parametrize(
    ("content", "kind"),
    [
        (b"", Kind.SAFETY),
        (b"{}", Kind.SAFETY),
        (b'{"k": {"val', Kind.SAFETY),
        (b'{"k": ["v", 1]}', Kind.DEVIATION),
        (b"k=v,1", Kind.DEVIATION),
    ],
)
def test_kind_of_a_wrong_file(content: bytes, kind: Kind) -> None:
    with pytest.raises(Violation) as raised:
        check_complete(content, STATES)
    failure = record_of(raised.value)
    assert failure is not None
    assert failure.kind is kind
