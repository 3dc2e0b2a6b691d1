"""`autograder store demo` under load: its history, its measurements and its error messages."""

from __future__ import annotations

import asyncio
import json
import re
import shutil
from pathlib import Path

import pytest

from autograder.base.catalog import GIVEN, REPOSITORY
from autograder.checkers import Operation
from autograder.services.store.client import run_client
from autograder.services.store.demo import Demo, DemoFailed, Servers
from autograder.services.store.load import Performance
from autograder.services.store.status import StatusOk
from labs.node import Node
from tests.services.store.test_commands import command

SHORT = "--clients", 4, "--seconds", 1, "--kills", 0


def solution(directory: Path, file: str, old: str = "", new: str = "") -> Path:
    """Copy the reference solution, and edit one file or else replace it with its stub."""
    root = shutil.copytree(REPOSITORY / "solutions", directory / "root")
    text = ((root if old else GIVEN) / file).read_text(encoding="utf-8")
    assert not old or text.count(old) == 1
    (root / file).write_text(text.replace(old, new) if old else text, encoding="utf-8")
    return root


def test_performance_spans_the_first_invocation_and_the_last_response() -> None:
    times = (1_000_000, 1_500_000), (1_100_000, 1_101_000), (1_200_000, 1_202_000)
    throughput, latency = Performance.of([Operation("c", "get", ("x",), *pair) for pair in times])
    assert (throughput, latency.p50, latency.max) == (6, 2, 500)
    assert Performance.of([]).throughput == 0


def test_load_reports_its_speed_and_the_fsyncs_of_each_server() -> None:
    result = command("store", "demo", *SHORT, "--no-group-commit")
    assert result.returncode == 0, result.stdout + result.stderr
    assert re.search(r"Throughput: [1-9].* per second\nLatency: median .* ms\n", result.stdout)
    line = re.search(r"fsync for (\d+) operations: (.*)", result.stdout.replace(",", ""))
    assert line
    fsyncs = [int(count) for count in line[2].split()[1::2]]
    assert len(fsyncs) == 3
    assert sum(fsyncs) >= int(line[1]) > 0  # the reference's leader syncs every operation


@pytest.mark.nightly
def test_history_has_the_faults_and_passes_check(tmp_path: Path) -> None:
    file = tmp_path / "history.jsonl"
    options = "--groups", 2, "--clients", 4, "--seconds", 3, "--kills", 1, "--history", file
    result = command("store", "demo", *options)
    assert result.returncode == 0, result.stdout + result.stderr
    assert result.stdout.endswith("The history is linearizable.\n")
    assert "fsync" not in result.stdout
    entries = [json.loads(line) for line in file.read_text(encoding="utf-8").splitlines()]
    faults = {(each["f"], each["value"][0]) for each in entries if "process" in each}
    assert faults >= {("join", "A"), ("join", "B"), ("kill", "A")}
    operations = [each for each in entries if "client" in each]
    audited = {each["args"][0] for each in operations if each["client"] == "the auditor"}
    assert audited == {each["args"][0] for each in operations}
    checked = command("check", "--model", "versioned-store", file)
    assert checked.stdout.startswith(f"RIGHT: {len(operations):,} operations"), checked.stdout


def test_lost_puts_fail_the_demo_and_check(tmp_path: Path) -> None:
    root = solution(tmp_path, "replicated/server.py", "self._entries[key] = value, version + 1", "")
    file = tmp_path / "history.jsonl"
    result = command("store", "demo", "--root", root, *SHORT, "--history", file)
    assert result.returncode == 1
    assert "version 0" in result.stderr
    assert "is linearizable" not in result.stdout
    assert command("check", "--model", "versioned-store", file).stdout.startswith("WRONG")


@pytest.mark.parametrize(
    ("file", "groups", "message"),
    [
        (
            "raft/raft.py",
            1,
            r"server n\d exited with code 1:\n.*\n.*\n.*Raft.__init__ is not implemented",
        ),
        ("replicated/clerk.py", 1, r"replicated/clerk.py:\d+: .*Clerk.__init__ is not implemented"),
        (
            "shards/server.py",
            2,
            r"server [AB]\d exited .*\n.*\n.*\n.*shards/server.py:\d+: NotImplemented",
        ),
    ],
    ids=["raft", "clerk", "shard server"],
)
@pytest.mark.nightly
def test_stub_is_named(tmp_path: Path, file: str, groups: int, message: str) -> None:
    root = solution(tmp_path, file)
    result = command("store", "demo", "--root", root, "--groups", groups, "--seconds", 3_600)
    assert result.returncode == 1
    assert re.search(message, result.stderr), result.stderr
    assert "Traceback" not in result.stderr


def test_clerk_that_gives_up_is_not_a_pass(tmp_path: Path) -> None:
    """Operations that all fail would make a linearizable history."""
    old, new = (
        "entry = await self._group.ask(Get(key), doubts=[])",
        'raise Unavailable("no leader")',
    )
    result = command(
        "store", "demo", "--root", solution(tmp_path, "replicated/clerk.py", old, new), *SHORT
    )
    assert result.returncode == 1
    assert re.search(r"replicated/clerk.py:\d+: Unavailable: no leader", result.stderr)


class StalledServers(Servers):
    """A group without processes, whose statuses the test supplies."""

    def start(self, name: str) -> None:
        pass

    def logs(self, *names: str) -> str:
        return "  the log"


class SilentClerk:
    """A clerk whose get never returns. It makes the last reply seem long ago."""

    def __init__(self, demo: Demo) -> None:
        self._demo = demo

    async def get(self, key: str) -> None:
        self._demo.shop.last_reply -= 3_600
        await asyncio.Event().wait()


@pytest.mark.parametrize(
    ("has_leader", "problem"),
    [
        (False, "no leader was elected among n1, n2, n3"),
        (True, r"c1's get\('key \d+'\) did not return"),
    ],
)
def test_stalled_store_ends_the_demo(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, has_leader: bool, problem: str
) -> None:
    async def statuses(node: Node, names: list[str]) -> dict[str, StatusOk]:
        demo.shop.last_reply -= 0 if has_leader else 3_600
        return dict.fromkeys(names, StatusOk(1, has_leader, 0))

    monkeypatch.setattr("autograder.services.store.demo.fetch_statuses", statuses)
    demo: Demo = Demo([StalledServers(tmp_path, tmp_path)], lambda *_: SilentClerk(demo), 1)
    with pytest.RaisesGroup(
        pytest.RaisesExc(DemoFailed, match=f"^{problem} within .*\n  the log$")
    ):
        asyncio.run(run_client({}, lambda node: demo.run(node, 3_600, 0)))
