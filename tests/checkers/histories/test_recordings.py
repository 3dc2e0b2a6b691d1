"""The book's recordings support its claims, and can be repeated if the databases are installed."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest

from autograder.base.verdict import Verdict
from autograder.checkers.histories.judge import judge
from book.recordings import recorded
from book.recordings.__main__ import PROGRAMS, main

HERE = [name for name, program in PROGRAMS.items() if shutil.which(program)]


def test_redis_lost_acknowledged_writes_and_etcd_did_not() -> None:
    redis, killed = recorded("redis")
    assert redis.finding.verdict is Verdict.FAIL
    assert redis.finding.evidence[-1].invoked > killed
    assert recorded("etcd")[0].finding.verdict is Verdict.PASS


@pytest.mark.skipif("etcd" not in HERE, reason="there is no etcd here")
def test_etcd_loses_no_write_in_a_new_recording(tmp_path: Path) -> None:
    main(["etcd"], tmp_path)
    found = judge((tmp_path / "etcd.jsonl").read_bytes(), "cas-store")
    assert found.finding.verdict is Verdict.PASS
    assert len(found.operations) > 50


@pytest.mark.skipif("redis" not in HERE, reason="there is no Redis here")
def test_redis_can_be_recorded_again(tmp_path: Path) -> None:
    main(["redis"], tmp_path)
    found = judge((tmp_path / "redis.jsonl").read_bytes(), "cas-store")
    assert len(found.operations) > 50
    assert found.finding.verdict is not Verdict.UNKNOWN
