"""Tests of the check of a value to which clerks have appended."""

from __future__ import annotations

import pytest

from autograder.checkers.history import Operation
from autograder.cluster.runner.violation import Violation
from autograder.suites.support.stores.appends import check_appends, unique


def append(client: str, number: int, old: str | None, key: str = "k") -> Operation:
    """Build an append that returned `old`, or that never returned if `old` is None."""
    return Operation(
        client,
        "append",
        (key, unique(client, number)),
        invoked=number,
        returned=None if old is None else number + 1,
        result=old,
    )


FIRST, OTHER, SECOND = append("c1", 0, ""), append("c2", 0, "c1:0;"), append("c1", 1, "c1:0;c2:0;")
PENDING = append("c3", 0, None)
OTHER_KEY = append("c1", 2, "", key="j")


@pytest.mark.parametrize(
    ("history", "value"),
    [
        ([], ""),
        ([OTHER_KEY], ""),
        ([FIRST, OTHER, SECOND], "c1:0;c2:0;c1:1;"),
        ([FIRST, PENDING, OTHER, SECOND, OTHER_KEY], "c1:0;c2:0;c1:1;"),
        ([FIRST, PENDING, OTHER, SECOND], "c1:0;c2:0;c1:1;c3:0;"),
    ],
)
def test_value_with_each_append_once_in_order_is_accepted(
    history: list[Operation], value: str
) -> None:
    check_appends(history, "k", value)


@pytest.mark.parametrize(
    ("history", "value", "sentence", "evidence"),
    [
        (
            [FIRST, OTHER],
            "c1:0;c2:0;c1:0;",
            "c1's append('k', 'c1:0;') was applied twice: 'c1:0;' appears twice in the value",
            (FIRST,),
        ),
        (
            [FIRST, PENDING],
            "c1:0;c3:0;c3:0;",
            "c3's append('k', 'c3:0;') was applied twice: 'c3:0;' appears twice in the value",
            (PENDING,),
        ),
        (
            [FIRST, OTHER],
            "c1:0;",
            "c2's append('k', 'c2:0;') returned, but its string is missing from the final value",
            (OTHER,),
        ),
        (
            [FIRST, OTHER],
            "",
            "c1's append('k', 'c1:0;') returned, but its string is missing from the final value",
            (FIRST,),
        ),
        (
            [FIRST, append("c1", 1, "")],
            "c1:1;c1:0;",
            "c1's append('k', 'c1:0;') returned ''; expected 'c1:1;', which precedes its string",
            (FIRST,),
        ),
        (
            [append("c1", 0, "c1:1;"), append("c1", 1, "")],
            "c1:1;c1:0;",
            (
                "c1's append('k', 'c1:0;') returned before c1's append('k', 'c1:1;') began, "
                "but its string comes later"
            ),
            (append("c1", 0, "c1:1;"), append("c1", 1, "")),
        ),
        ([FIRST], "c1:0;c9:0;", "the value of 'k' contains 'c9:0;', which no client appended", ()),
        ([FIRST], "c1:0;c1", "the value of 'k' contains 'c1', which no client appended", ()),
        ([FIRST], ";c1:0;", "the value of 'k' contains ';', which no client appended", ()),
        ([OTHER_KEY], "c1:2;", "the value of 'k' contains 'c1:2;', which no client appended", ()),
    ],
)
def test_wrong_value_raises_a_violation_with_evidence(
    history: list[Operation], value: str, sentence: str, evidence: tuple[Operation, ...]
) -> None:
    with pytest.raises(Violation) as raised:
        check_appends(history, "k", value)
    assert str(raised.value).removesuffix(" in the final value") == sentence
    assert raised.value.evidence == evidence
