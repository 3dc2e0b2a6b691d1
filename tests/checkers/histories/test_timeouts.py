"""Logs with repeated values and many timeouts are cheap to decide and to explain."""

from __future__ import annotations

import dataclasses

import pytest

from autograder.base.verdict import Verdict
from autograder.checkers import CasRegister, check
from autograder.checkers.histories.judge import decide, judge
from autograder.checkers.search import Search
from tests.checkers.etcd_logs import etcd_log, register_log

LOGS = [etcd_log(seed).encode() for seed in range(40)]


def test_a_verdict_takes_few_states() -> None:
    findings = [decide(log, "cas-register").finding for log in LOGS]
    assert {finding.verdict for finding in findings} == {Verdict.PASS, Verdict.FAIL}
    assert max(finding.states for finding in findings) < 1_000


@pytest.mark.slow
def test_a_violation_gets_a_minimal_counterexample_with_little_effort() -> None:
    for log in LOGS:
        judged = judge(log, "cas-register", effort=200_000)
        if judged.finding.verdict is Verdict.FAIL:
            assert (judged.finding.fewest, judged.first) == (True, None)
            assert check(judged.evidence, CasRegister).verdict is Verdict.FAIL


@pytest.mark.slow
def test_verdicts_are_those_of_the_plain_search(monkeypatch: pytest.MonkeyPatch) -> None:
    results = [decide(log, "cas-register") for log in LOGS[:20]]
    monkeypatch.setattr(Search, "_is_dominated", lambda *_: False)
    plain = dataclasses.replace(CasRegister, leads=None, noticed=None)
    for judged in results:
        assert check(judged.operations, plain, effort=0).verdict is judged.finding.verdict


@pytest.mark.parametrize("value", ["nil", "77"])
def test_an_impossible_read_after_many_timeouts_needs_no_search(value: str) -> None:
    assert decide(register_log(400, 3).encode(), "cas-register").finding.verdict is Verdict.PASS
    judged = judge(register_log(400, 3, value).encode(), "cas-register", budget=1)
    assert (judged.finding.verdict, judged.finding.fewest) == (Verdict.FAIL, True)
    assert [each.name for each in judged.evidence][-1:] == ["read"]
    assert len(judged.evidence) == (2 if value == "nil" else 1)


def test_a_stuck_search_finds_a_violation_that_is_not_a_read() -> None:
    log = register_log(400, 3) + "999\t:invoke\t:cas\t[77 1]\n999\t:ok\t:cas\t[77 1]\n"
    judged = judge(log.encode(), "cas-register", budget=20_000)
    assert [(each.name, each.args) for each in judged.evidence] == [("cas", (77, 1))]


def test_a_write_that_timed_out_cannot_be_read_again_after_other_writes() -> None:
    early = "998\t:invoke\t:write\t9\n999\t:invoke\t:read\tnil\n999\t:ok\t:read\t9\n"
    judged = judge((early + register_log(400, 4, "9")).encode(), "cas-register", budget=30_000)
    assert judged.finding.verdict is Verdict.FAIL
    assert [each.result for each in judged.evidence].count(9) == 2


def test_a_stuck_search_finds_an_impossible_read_without_the_models_hints() -> None:
    operations = decide(register_log(400, 3, "77").encode(), "cas-register").operations
    plain = dataclasses.replace(CasRegister, leads=None, noticed=None, decide=None)
    assert [each.result for each in check(operations, plain, budget=100_000).evidence] == [77]
