"""`judge` returns operations with plain Python values, which the book shows."""

from __future__ import annotations

from pathlib import Path

import pytest

from autograder.checkers.histories.judge import judge
from autograder.cli.check_output import verdict_line
from autograder.cli.check_page import draw_history

STORE = b"""\
{:process 0, :type :invoke, :f :read, :value [:x nil], :node "n1"}
{:process 0, :type :ok, :f :read, :value [:x nil]}
{:process 0, :type :invoke, :f :write, :value [:x [1.5 true]]}
{:process 0, :type :ok, :f :write, :value [:x [1.5 true]]}
{:process 1, :type :invoke, :f :read, :value [:x nil]}
{:process 1, :type :ok, :f :read, :value [:x [1.5 true]]}
"""
STALE = STORE.replace(b":read, :value [:x [1.5 true]]", b":read, :value [:x nil]")
WRITE_SKEW = b"""\
{:process 0, :type :invoke, :f :txn, :value [[:r :x nil] [:w :y 1]]}
{:process 0, :type :ok, :f :txn, :value [[:r :x nil] [:w :y 1]]}
{:process 1, :type :invoke, :f :txn, :value [[:r :y nil] [:w :x 1]]}
{:process 1, :type :ok, :f :txn, :value [[:r :y nil] [:w :x 1]]}
"""


@pytest.mark.parametrize(
    ("data", "model", "args"),
    [
        (STALE, "cas-store", ("x", (1.5, True))),
        (WRITE_SKEW, "serializable", (("r", "x", None), ("w", "y", 1))),
    ],
    ids=["store", "transactions"],
)
def test_judged_operations_have_plain_values(data: bytes, model: str, args: object) -> None:
    judged = judge(data, model)
    assert args in [each.args for each in judged.operations]
    assert args in [each.args for each in judged.finding.evidence]
    assert verdict_line(judged).startswith("WRONG")
    assert "<svg" in draw_history(judged, Path("history")).html
