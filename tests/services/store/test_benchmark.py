"""The benchmark behind "Run it for real": its record, and its clients for both stores."""

from __future__ import annotations

import asyncio
import shutil
from functools import partial
from pathlib import Path

import pytest

from autograder.base.catalog import REPOSITORY
from autograder.services.store.client import run_client
from book.recordings import benchmark
from book.recordings.etcd_clerk import decode, encode
from book.recordings.groups import course_store, network
from book.recordings.results import Results, Row
from labs.node import Node

SOLUTIONS = REPOSITORY / "solutions"


def test_docs_and_chapter_agree_with_the_record() -> None:
    results = Results()
    docs = benchmark.DOCS.read_text(encoding="utf-8")
    assert benchmark.TABLE.findall(docs) == [results.markdown()]
    chapter = (REPOSITORY / "book/real_store.md").read_text(encoding="utf-8")
    commands = chapter.replace(" \\\n  ", " ").replace(" --root labs", "")
    assert results.machine["root"] == "solutions"
    assert results.demo["commands"] == [benchmark.DEMO, benchmark.CHECK]
    assert all(f"autograder {command}\n" in commands for command in results.demo["commands"])


def test_protocol_buffers_encoding() -> None:
    fields: dict[int, int | bytes] = {1: 150, 2: b"testing"}
    assert encode(fields) == b"\x08\x96\x01\x12\x07testing"
    for message in fields, {4: 0, 20: bytes(300), 3: 2**63}:
        assert decode(encode(message)) == message


def test_course_store_is_measured_through_the_relay(tmp_path: Path) -> None:
    async def measure(node: Node) -> Row:
        with network(0.001) as route:
            async with course_store(node, SOLUTIONS, tmp_path, route) as store:
                return await benchmark.measure(node, store, 2, 0.2)

    row = asyncio.run(run_client({}, measure))
    assert row["leader_fsyncs"] >= row["operations"] > 0
    assert row["follower_fsyncs"] > 0


@pytest.mark.skipif(shutil.which("etcd") is None, reason="there is no etcd here")
def test_both_stores_can_be_measured_again(monkeypatch: pytest.MonkeyPatch) -> None:
    """`compare` also checks etcd's history, which tests its clerk."""
    for name, value in {"ROUNDS": 1, "SECONDS": 0.1, "WARM_UP": 0.5}.items():
        monkeypatch.setattr(benchmark, name, value)
    rows = asyncio.run(run_client({}, partial(benchmark.compare, SOLUTIONS, "distant")))
    assert [row["store"] for row in rows] == ["course", "etcd"] * 2
    assert all(row["leader_fsyncs"] > 0 for row in rows)
