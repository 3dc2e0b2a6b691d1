"""The command host, with programs that do not use the node library."""

from __future__ import annotations

import gc
import os
import sys
import time
from contextlib import suppress
from pathlib import Path

import psutil
import pytest

from autograder.base.verdict import Verdict
from autograder.cluster import Cluster
from autograder.cluster.errors import Unsupported
from autograder.cluster.hosts import command
from autograder.cluster.hosts.base import ExitStatus
from autograder.cluster.runner.outcome import Outcome
from autograder.testing import First
from labs.node import CallTimeout
from tests.helpers import run_on, runner, write_root

PLAIN = f"""#!{sys.executable}
import json, os, sys, time
def say(src, dest, **body):
    print(json.dumps({{"src": src, "dest": dest, "body": body}}), flush=True)
me = None
for line in sys.stdin:
    message = json.loads(line)
    src, body = message["src"], message["body"]
    match body["type"]:
        case "init":
            me, others = body["node_id"], body["node_ids"]
            print("I am", me, "of", *others, "in", os.path.basename(os.getcwd()), file=sys.stderr)
            say(me, src, type="init_ok", in_reply_to=body["msg_id"])
        case "echo":
            say(me, src, type="echo_ok", in_reply_to=body["msg_id"], echo=body["echo"])
        case "pass":
            say(me, body["to"], type="echo", msg_id=9, echo=body["echo"])
        case "echo_ok":
            print("echoed", body["echo"], file=sys.stderr, flush=True)
        case "forge":
            say("n2", src, type="echo_ok", in_reply_to=body["msg_id"], echo="forged")
        case "babble":
            print("no message", flush=True)
        case "exit":
            sys.exit(body["code"])
        case "fork":
            if os.fork() == 0:
                time.sleep(600)
            say(me, src, type="forked", in_reply_to=body["msg_id"])
"""
PLAIN_NODE = "plain/node"


@pytest.fixture
def root(tmp_path: Path) -> Path:
    root = write_root(tmp_path, {PLAIN_NODE: PLAIN})
    (root / PLAIN_NODE).chmod(0o755)
    return root


def run(root: Path, test: object) -> Outcome:
    return run_on(root, test, host="command", clock="wall")  # type: ignore[arg-type]


def passes(root: Path, test: object) -> None:
    outcome = run(root, test)
    assert (outcome.seen, outcome.verdict) == ("", Verdict.PASS)


def wait_until_dead(processes: list[psutil.Process]) -> None:
    """Wait until the processes have exited. Zombies count, because another process reaps orphans."""
    deadline = time.monotonic() + 5
    for process in processes:
        with suppress(psutil.NoSuchProcess):  # it can be reaped at any moment
            while process.status() != psutil.STATUS_ZOMBIE:
                assert time.monotonic() < deadline, process


def test_executable_receives_init_and_replies(root: Path) -> None:
    async def body(cluster: Cluster) -> None:
        node = await cluster.start(PLAIN_NODE, peers=("n1", "n2"))
        reply = await cluster.call(node, {"type": "echo", "echo": "a\n☃"})
        assert reply["echo"] == "a\n☃"
        assert node.printed("err") == [f"I am n1 of n1 n2 in {cluster.folder.name}"]

    passes(root, body)


def test_messages_pass_through_the_simulated_network(root: Path) -> None:
    async def body(cluster: Cluster) -> None:
        first = await cluster.start(PLAIN_NODE)
        await cluster.start(f"{sys.executable} {root / PLAIN_NODE}")
        loss = First(1, lambda message: message.src == "n2" and message.dest == "n1")
        cluster.network.rule(loss, what="the first message of n2 to n1 is lost")
        with pytest.raises(CallTimeout):
            await cluster.call(first, {"type": "pass", "to": "n2", "echo": "lost"}, timeout=0.01)
        await loss.reached.wait()
        with pytest.raises(CallTimeout):
            await cluster.call(first, {"type": "pass", "to": "n2", "echo": "kept"}, timeout=0.01)
        await cluster.until(lambda: "echoed kept" in first.printed("err"), 60)
        assert "echoed lost" not in first.printed("err")

    passes(root, body)


@pytest.mark.parametrize(
    ("kind", "sentence"),
    [
        ("forge", "n1: sent a message with the wrong sender 'n2'"),
        ("babble", "n1: sent an invalid message"),
    ],
)
def test_invalid_message_fails_the_run(root: Path, kind: str, sentence: str) -> None:
    async def body(cluster: Cluster) -> None:
        await cluster.start(PLAIN_NODE)
        await cluster.start(PLAIN_NODE)
        await cluster.call("n1", {"type": kind})

    outcome = run(root, body)
    assert outcome.verdict is Verdict.FAIL
    assert sentence in outcome.seen


@pytest.mark.parametrize(
    ("program", "sentence"),
    [
        ("plain/nothing", "n1: cannot be started"),
        ("cat", "answered init with"),
        ("echo {}", "answered init with"),
        ("sleep 100", "did not answer init within 0.2 s"),
        ("true", "exited before it answered init"),
        ("sh -c 'kill -9 $$'", "exited before it answered init"),
        ("head -c 200 /dev/zero", "wrote a line of over 100 bytes"),
    ],
)
def test_program_that_is_not_a_node_gets_a_clear_error(
    root: Path, program: str, sentence: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(command, "INIT_TIMEOUT", 0.2 if program.startswith("sleep") else 60)
    if program.startswith("head"):
        monkeypatch.setattr(command, "FRAME_LIMIT", 100)

    async def body(cluster: Cluster) -> None:
        await cluster.start(program)
        await cluster.call("n1", {"type": "echo", "echo": 1})

    outcome = run(root, body)
    assert outcome.verdict is Verdict.FAIL
    assert sentence in outcome.seen


def test_exit_code_is_recorded(root: Path) -> None:
    async def body(cluster: Cluster) -> None:
        node = await cluster.start(PLAIN_NODE)
        with pytest.raises(CallTimeout):
            await cluster.call(node, {"type": "exit", "code": 3}, timeout=0.01)
        await cluster.ended(node, 60)
        assert node.exit_status == ExitStatus(3, None)

    passes(root, body)


def test_crash_kills_child_processes(root: Path) -> None:
    async def body(cluster: Cluster) -> None:
        node = await cluster.start(PLAIN_NODE)
        await cluster.call(node, {"type": "fork"})
        parent = psutil.Process(node.handle.pid)
        mine = [parent, *parent.children()]
        assert len(mine) == 2
        await cluster.crash(node)
        assert node.exit_status == ExitStatus(None, 9)
        wait_until_dead(mine)
        await cluster.restart(node)
        assert (await cluster.call(node, {"type": "echo", "echo": 1}))["echo"] == 1

    passes(root, body)


def test_paused_program_replies_after_resuming(root: Path) -> None:
    async def body(cluster: Cluster) -> None:
        node = await cluster.start(PLAIN_NODE)
        assert (await cluster.call(node, {"type": "echo", "echo": 1}))["echo"] == 1
        await cluster.pause(node)
        with pytest.raises(CallTimeout):
            await cluster.call(node, {"type": "echo", "echo": 2}, timeout=0.05)
        await cluster.resume(node)
        assert (await cluster.call(node, {"type": "echo", "echo": 3}))["echo"] == 3

    passes(root, body)


def test_standard_error_is_truncated(root: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("autograder.cluster.simulation.OUTPUT", 1_000)
    loud = PLAIN.replace(
        "me = None", "me = None\nfor n in range(10_000): print(n, file=sys.stderr)"
    )
    (root / PLAIN_NODE).write_text(loud, encoding="utf-8")

    async def body(cluster: Cluster) -> None:
        node = await cluster.start(PLAIN_NODE)
        assert (await cluster.call(node, {"type": "echo", "echo": 1}))["echo"] == 1
        assert 900 < sum(len(text) + 1 for text in node.printed("err")) < 1_100
        assert "the rest is dropped" in node.printed("advice")[0]

    passes(root, body)


def test_an_executable_takes_no_options(root: Path) -> None:
    async def body(cluster: Cluster) -> None:
        await cluster.start(PLAIN_NODE, size=3)

    assert "accepts only arguments" in run(root, body).seen


def test_no_file_descriptor_leaks(root: Path) -> None:
    async def body(cluster: Cluster) -> None:
        node = await cluster.start(PLAIN_NODE)
        await cluster.call(node, {"type": "echo", "echo": 1})

    passes(root, body)
    gc.collect()  # or it might close an earlier test's descriptor between the counts
    before = len(os.listdir("/dev/fd"))
    passes(root, body)
    assert len(os.listdir("/dev/fd")) == before


def test_torn_write_is_unsupported(root: Path) -> None:
    async def body(cluster: Cluster) -> None:
        node = await cluster.start(PLAIN_NODE)
        assert node.handle is not None
        node.handle.limit_file_size(1)

    with runner(root, "command", "wall") as active, pytest.raises(Unsupported):
        active.run_once(body, 1)
