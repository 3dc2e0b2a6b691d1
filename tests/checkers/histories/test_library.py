"""Programs that use the history library as release dedae34 offered it."""

from __future__ import annotations

import pytest

from autograder.base.verdict import Verdict
from autograder.checkers import check
from autograder.checkers.histories.entries import BadHistory, Entry, read_entries
from autograder.checkers.histories.judge import first_wrong, judge, order
from autograder.checkers.histories.models import model_named, tidy
from autograder.checkers.histories.operations import fixed, read_operations
from autograder.checkers.transactions import judge_transactions
from autograder.cli.check_output import diagram_page, lines_of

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


def test_entries_have_every_field_as_plain_values() -> None:
    where, said = read_entries(STORE)[0]
    assert where == "line 1"
    assert said == {"process": 0, "type": "invoke", "f": "read", "value": ("x", None), "node": "n1"}


def test_a_file_is_read_into_operations_and_checked() -> None:
    model = model_named("cas-store")
    told = read_operations(read_entries(STORE), model.operations, model.keyed)
    assert [each.where for each in told] == ["line 1", "line 3", "line 5"]
    right = [tidy(each.operation, "cas-store") for each in told]
    assert check(right, model).verdict is Verdict.PASS
    assert order(right, model, 1_000) == right
    told = read_operations(read_entries(STALE), model.operations, model.keyed)
    wrong = [tidy(each.operation, "cas-store") for each in told]
    assert first_wrong(wrong, model, 1_000) == wrong[2]


def test_a_program_builds_its_own_entries() -> None:
    said = {"client": "a", "name": "read", "args": [], "invoked": 1, "returned": 3, "result": [7]}
    model = model_named("set", fixed([7]))
    ((operation, where),) = read_operations([Entry("row 9", said)], model.operations, False, "ms")
    assert (where, operation.returned) == ("row 9", 2_000)
    assert check([tidy(operation, "set")], model).verdict is Verdict.PASS
    with pytest.raises(BadHistory, match="row 9"):
        read_operations([Entry("row 9", {**said, "returned": 0})], model.operations, False)


def test_transactions_are_read_into_operations_and_checked() -> None:
    told = read_operations(read_entries(WRITE_SKEW), {"txn": 0}, False)
    finding, _ = judge_transactions([each.operation for each in told], "serializable", False)
    assert finding.verdict is Verdict.FAIL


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
    assert any(line.startswith("WRONG") for line in lines_of(judged))
    assert "<svg" in diagram_page(judged, "title")
