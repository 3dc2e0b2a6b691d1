"""Tests of the transaction workloads' generator and checker."""

from __future__ import annotations

from collections import Counter
from random import Random
from typing import Any, cast

import pytest

from autograder.base.verdict import Verdict
from autograder.checkers.history import History
from autograder.cluster.errors import NodeFault
from autograder.maelstrom.workload import Client
from autograder.maelstrom.workloads.transactions import Transactions
from autograder.maelstrom.workloads.txn_list_append import TxnListAppend
from autograder.maelstrom.workloads.txn_rw_register import TxnRwRegister
from tests.checkers.transactions.histories import execute

NOBODY = cast(Client, None)
KINDS = pytest.mark.parametrize("kind", [TxnListAppend, TxnRwRegister])


def generate(workload: Transactions, number: int = 2_000) -> list[tuple[Any, ...]]:
    random = Random(1)
    return [workload.next(NOBODY, random).args for _ in range(number)]


@KINDS
def test_generated_transactions(kind: type[Transactions]) -> None:
    workload = kind(converging=True)
    transactions = generate(workload)
    assert {len(each) for each in transactions} == {1, 2, 3, 4}
    micros = [micro for each in transactions for micro in each]
    assert {micro[0] for micro in micros} == {"r", workload.verb}
    writes = [micro for micro in micros if micro[0] != "r"]
    assert len({value for _, _, value in writes}) == len(writes)
    assert max(Counter(key for _, key, _ in writes).values()) == 16
    last = [micro for request in workload.last(NOBODY) for micro in request.args]
    assert {key for _, key, _ in micros} <= {key for _, key, _ in last}


def test_each_key_is_twice_as_likely_as_the_previous_one() -> None:
    workload = TxnRwRegister(keys=4, writes=1_000_000)
    counts = Counter(key for each in generate(workload, 8_000) for _, key, _ in each)
    assert sorted(counts) == [0, 1, 2, 3]
    for key in (1, 2, 3):
        assert counts[key] / counts[key - 1] == pytest.approx(2, rel=0.15)


def test_no_final_reads_without_converging() -> None:
    assert TxnRwRegister().last(NOBODY) == ()


def test_unknown_model_is_rejected() -> None:
    with pytest.raises(ValueError, match="Choose from read-uncommitted, read-committed"):
        TxnRwRegister("linearizable")


def test_every_listed_model_is_checked() -> None:
    history = History()
    for now, (seen, new) in enumerate([(None, 1), (None, 2)]):  # a lost update
        micros = (("r", 0, None), ("w", 0, new))
        number = history.begin(f"c{now}", "txn", micros, now)
        history.end(number, 5 + now, [["r", 0, seen], ["w", 0, new]])
    sentences = {
        models: TxnRwRegister(models).judge(history, 9).finding.sentence
        for models in ("read-committed", "serializable", "serializable,read-committed")
    }
    assert not sentences["read-committed"]
    assert sentences["serializable"].startswith("not serializable: lost-update")
    assert sentences["serializable,read-committed"] == sentences["serializable"]
    with pytest.raises(ValueError, match="'' is not a consistency model"):
        TxnRwRegister("serializable,")


@KINDS
def test_correct_store_passes(kind: type[Transactions]) -> None:
    assert judged(kind(), keep=1.0).verdict is Verdict.PASS


@KINDS
def test_store_that_loses_writes_fails(kind: type[Transactions]) -> None:
    finding = judged(kind(), keep=0.9)
    assert finding.verdict is Verdict.FAIL
    assert finding.sentence.startswith("not strict-serializable: ")


def judged(workload: Transactions, keep: float) -> Any:
    """Check the history of a store that keeps only the fraction `keep` of its transactions."""
    history, random, state = History(), Random(1), dict[Any, Any]()
    for now, micros in enumerate(generate(workload, 300)):
        reply = execute(state if random.random() < keep else dict(state), micros)
        history.end(history.begin("c1", "txn", micros, 10 * now), 10 * now + 5, reply)
    return workload.judge(history, 10_000).finding


@pytest.mark.parametrize(
    ("kind", "reply"),
    [
        (TxnRwRegister, [["r", 1, [1]]]),
        (TxnRwRegister, [["append", 1, 1]]),
        (TxnRwRegister, [["r", 1]]),
        (TxnRwRegister, [["r", "1", 1]]),
        (TxnRwRegister, None),
        (TxnListAppend, [["w", 1, 1]]),
        (TxnListAppend, [["r", 1, ["1"]]]),
    ],
)
def test_malformed_reply_is_a_node_fault(kind: type[Transactions], reply: Any) -> None:
    with pytest.raises(NodeFault, match=r"expected a reply like .*txn_ok.*docs/protocol.md"):
        kind.rpc.read("n1", {"type": "txn_ok", "txn": reply})
