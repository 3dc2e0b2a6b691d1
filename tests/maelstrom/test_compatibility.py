"""`autograder gossip test` is as permissive as Maelstrom, and does not blame a program for overload."""

from __future__ import annotations

import json
import os
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner

from autograder.__main__ import autograder
from autograder.base.catalog import REPOSITORY
from autograder.checkers.histories import edn
from autograder.cli import gossip_test
from autograder.cluster.hosts import command
from autograder.cluster.hosts.message_ids import MessageIdMapper
from autograder.maelstrom import standalone, validation
from autograder.maelstrom.load_config import Load
from autograder.maelstrom.workloads.echo import Echo

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("temporary_store")]

# A node template. A test's code is appended to the loop and runs for every message, after
# `init` is handled.
NODE = """\
import json, sys, time
state, seen = {}, []
def send(dest, body, src=None):
    print(json.dumps({"src": src or me, "dest": dest, "body": body}), flush=True)
def reply(**fields):
    send(src, {"type": f"{kind}_ok", "in_reply_to": body["msg_id"], **fields})
for line in sys.stdin:
    message = json.loads(line)
    src, me, body = message["src"], message["dest"], message["body"]
    kind = body.get("type") if isinstance(body, dict) else None
    if kind == "init":
        peers = [each for each in body["node_ids"] if each != me]
        for peer in peers:
            send(peer, {"msg_id": "before init_ok"})
    if kind in ("init", "topology"):
        reply()
"""
ECHO = '\nif kind == "echo": reply(echo=body["echo"])'
# Broadcast that is correct if FORWARD sends the message, however long WAIT takes.
BROADCAST = """
if kind == "broadcast":
    seen.append(body["message"])
    for peer in peers: FORWARD
    reply()
if kind == "gossip":
    WAIT
    state[body["message"]] = state.get(body["message"], 0) + 1
    if state[body["message"]] == body["copies"]: seen.append(body["message"])
if kind == "read": reply(messages=seen)
"""


def broadcast(copies: int, wait: float = 0.0) -> str:
    gossip = f'{{"type": "gossip", "message": body["message"], "copies": {copies}}}'
    forward = f"[send(peer, {gossip}) for _ in range({copies})]"
    return BROADCAST.replace("FORWARD", forward).replace("WAIT", f"time.sleep({wait})")


def words_for(tmp_path: Path, code: str, options: str) -> list[str]:
    program = tmp_path / "node.py"
    program.write_text(NODE + "".join(f"    {each}\n" for each in code.splitlines()), "utf-8")
    usual = f"--node-count 2 --rate 20 --time-limit 0.6 --seed 1 --json {tmp_path}/result.json"
    return [
        "gossip",
        "test",
        "--bin",
        sys.executable,
        *f"{usual} {options}".split(),
        "--",
        str(program),
    ]


def run(tmp_path: Path, code: str, options: str) -> dict[str, Any]:
    done = CliRunner().invoke(autograder, words_for(tmp_path, code, options))
    result: dict[str, Any] = json.loads((tmp_path / "result.json").read_bytes())
    assert done.exit_code == {True: 0, False: 1, "unknown": 2}[result["valid"]], done.output
    return result


def test_servers_may_send_each_other_any_body(tmp_path: Path) -> None:
    code = """if kind == "echo":
    for odd in ({"type": 7}, {"msg_id": 1.5}, {"in_reply_to": "a"}, {"msg_id": [1]}, [1], "a", 3, None):
        send(peers[0], odd)"""
    result = run(tmp_path, code + ECHO, "-w echo")
    assert (result["valid"], result["net"]["servers"]["recv-count"] > 8) == (True, True)


def test_every_delivery_has_its_own_envelope_id(tmp_path: Path) -> None:
    """The IDs of messages from clients, peers and services serve as the workload's unique IDs."""
    code = """keys = [key for key, _ in json.loads(line, object_pairs_hook=list)]
assert keys == ["id", "src", "dest", "body"]
assert type(message["id"]) is int
if kind == "generate":
    body = {"type": "relay", "client": src, "number": body["msg_id"]}
    print(json.dumps(message | {"src": me, "dest": peers[0], "body": body, "hops": 1}), flush=True)
if kind == "relay":
    send("lin-tso", {"type": "ts", "msg_id": 1})
    send(body["client"], {"type": "generate_ok", "in_reply_to": body["number"], "id": message["id"]})"""
    result = run(tmp_path, code, "-w unique-ids --availability total")
    assert (result["valid"], result["net"]["servers"]["recv-count"] > 4) == (True, True)


def test_a_service_echoes_any_msg_id(tmp_path: Path) -> None:
    code = """if kind == "generate":
    send("lin-kv", {"type": "cas", "key": 1, "create_if_not_exists": None, "msg_id": "x"})
    send("lin-tso", {"type": "ts", "msg_id": [src, body["msg_id"]], "in_reply_to": 0})
if kind == "error": assert (body["code"], body["in_reply_to"]) == (20, "x")
if kind == "ts_ok":
    client, number = body["in_reply_to"]
    send(client, {"type": "generate_ok", "in_reply_to": number, "id": body["ts"]})"""
    assert run(tmp_path, code, "-w unique-ids --availability total")["valid"] is True


def test_a_request_may_be_forwarded_to_a_service(tmp_path: Path) -> None:
    code = 'if kind in ("read", "write", "cas"): send("lin-kv", body, src)'
    assert run(tmp_path, code, "-w lin-kv --rate 50")["valid"] is True


def test_a_forwarded_request_keeps_its_msg_id_after_a_restart() -> None:
    line = b'{"src":"c1","dest":"n2","body":{"type":"read","msg_id":7}}'
    assert bytes(MessageIdMapper(2, "n1").outgoing(line)) == line


def test_lin_kv_may_answer_a_missing_key_with_null_or_error_22(tmp_path: Path) -> None:
    code = """if kind == "read": reply(value=state.get(body["key"]))
if kind == "cas" and state.get(body["key"]) != body["from"]: reply(type="error", code=22, text=None)
elif kind in ("write", "cas"):
    state[body["key"]] = body.get("value", body.get("to"))
    reply()"""
    options = "-w lin-kv --node-count 1 --rate 300"
    assert run(tmp_path, code, options)["valid"] is True
    assert (
        run(tmp_path, code.replace('state.get(body["key"]))', "None)"), options)["valid"] is False
    )


def test_stray_messages_and_unused_options_are_warnings(tmp_path: Path) -> None:
    code = 'if kind == "echo": send(src, {"type": "hello"}); send("c0", {"type": "hello"})'
    options = "-w echo --node-count 1 --nemesis partition --key-count 3 --no-ssh"
    result = run(tmp_path, code + ECHO, options)
    assert result["valid"] is True
    for expected in ("--key-count", "--no-ssh", "--nemesis partition", "n0 sent a client"):
        assert any(each.startswith(expected) for each in result["warnings"])


KAFKA = """if kind == "send": send("n0", {**body, "type": "append"}, src)
if kind == "poll": send("n0", {**body, "type": "fetch"}, src)
if kind == "append":
    seen.append((body["key"], body["msg"]))
    reply(type="send_ok", offset=len(seen))
if kind == "fetch":
    log = lambda key, at: [[i, m] for i, (k, m) in enumerate(seen, 1) if k == key and i >= at]
    reply(type="poll_ok", msgs={key: log(key, at) for key, at in body["offsets"].items()})
if kind == "commit_offsets": COMMIT; reply()
if kind == "list_committed_offsets": reply(offsets={k: state[k] for k in body["keys"] if k in state})"""


@pytest.mark.parametrize(
    ("commit", "valid"),
    [
        ('state.update(body["offsets"])', True),
        ("pass", False),
        ('state.update({key: 10**6 for key in body["offsets"]})', False),
    ],
    ids=["local", "forgotten", "invented"],
)
def test_kafka_commits_need_not_reach_other_nodes(tmp_path: Path, commit: str, valid: bool) -> None:
    options = "-w kafka --rate 200 --time-limit 1 --recovery-time 0.2"
    result = run(tmp_path, KAFKA.replace("COMMIT", commit), options)
    assert result["valid"] is valid, result["sentence"]
    assert ("stale-commit" in result["workload"]) is valid


def test_scripts_find_maelstroms_files(tmp_path: Path, temporary_store: Path) -> None:
    (tmp_path / "nodes").write_text("a\r\nb\r\n", "utf-8")
    words = words_for(
        tmp_path, broadcast(1), f"-w broadcast --recovery-time 0.5 --nodes-file {tmp_path}/nodes"
    )
    words.remove("--node-count")
    words.remove("2")
    assert CliRunner().invoke(autograder, words).exit_code == 0
    for link in ("current", "latest", "broadcast/latest"):
        text = (temporary_store / link / "results.edn").read_text("utf-8")
        (result,) = edn.read(text)
        latencies = result["workload"]["stable-latencies"]
        assert list(map(repr, latencies)) == ["0", "0.5", "0.95", "0.99", "1"]
        assert type(latencies[1]) is int
    assert sorted(os.listdir(temporary_store / "current/node-logs")) == ["a.log", "b.log"]
    events = list(edn.read((temporary_store / "current/history.edn").read_text("utf-8")))
    assert [event["index"] for event in events] == list(range(2 * result["stats"]["count"]))


@pytest.fixture
def short_timeout(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Load, "timeout", 1.5)


@pytest.mark.usefixtures("short_timeout")
def test_a_backlog_makes_a_missed_deadline_unknown(tmp_path: Path) -> None:
    code = broadcast(300, wait=0.01)
    result = run(tmp_path, code, "-w broadcast --concurrency 4n --rate 40 --recovery-time 0.5")
    assert (result["valid"], result["workload"]["valid"]) == ("unknown", "unknown")
    assert "overloaded" in result["sentence"]
    assert "--recovery-time" in result["sentence"]


@pytest.mark.usefixtures("short_timeout")
@pytest.mark.parametrize(
    "code",
    [
        broadcast(0),
        broadcast(1).replace('if kind == "read": reply(messages=seen)', ""),
        broadcast(300, wait=60),
    ],
    ids=["never forwards", "never answers", "hangs"],
)
def test_a_program_that_makes_no_progress_is_still_invalid(tmp_path: Path, code: str) -> None:
    result = run(tmp_path, code, "-w broadcast --recovery-time 0.5")
    assert result["valid"] is False, result["sentence"]


@pytest.mark.parametrize(("extra", "valid"), [("", "unknown"), (" + [99]", False)])
def test_a_stalled_harness_excuses_a_final_read_but_no_invented_message(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, extra: str, valid: object
) -> None:
    monkeypatch.setattr(gossip_test.LiveLog, "look", lambda self, cluster: time.sleep(0.3))
    code = broadcast(0).replace("messages=seen", f"messages=seen{extra}")
    assert run(tmp_path, code, "-w broadcast --time-limit 2 --recovery-time 2")["valid"] == valid


def test_the_limits_of_the_harness_are_unknown(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    with monkeypatch.context() as patch:
        patch.setattr(validation, "MAX_MESSAGES", 50)
        assert (
            "limit of 50 messages"
            in (result := run(tmp_path, broadcast(99), "-w broadcast"))["sentence"]
        )
        assert result["valid"] == "unknown"
    monkeypatch.setattr(command, "MAX_REPORT_BYTES", 2_000)
    assert run(tmp_path, broadcast(99), "-w broadcast")["valid"] == "unknown"


def test_a_node_that_got_no_processor_may_start_late(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(command, "INIT_TIMEOUT", 0.001)
    monkeypatch.setattr(command, "_time_without_processor", lambda pid: standalone.STARVED)
    result = run(tmp_path, ECHO, "-w echo")
    assert (result["valid"], "for a processor" in result["sentence"]) == ("unknown", True)


@pytest.mark.parametrize(
    ("owner", "name"),
    [
        (Echo, "prepare"),
        (Echo, "judge"),
        (gossip_test, "print_result"),
        (gossip_test, "write_files"),
    ],
)
def test_an_internal_error_exits_with_2(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, owner: object, name: str
) -> None:
    def fail(*arguments: object) -> None:
        raise AssertionError("planted")

    monkeypatch.setattr(owner, name, fail)
    done = CliRunner().invoke(autograder, words_for(tmp_path, ECHO, "-w echo --time-limit 0.2"))
    assert (done.exit_code, "internal error" in done.output) == (2, True)


def test_a_file_that_cannot_be_run_exits_with_2(tmp_path: Path) -> None:
    (program := tmp_path / "node").write_text("no interpreter line", "utf-8")
    program.chmod(0o755)
    done = CliRunner().invoke(autograder, ["gossip", "test", "--bin", str(program)])
    assert (done.exit_code, "cannot be started" in done.output) == (2, True)


def test_a_closed_pipe_keeps_the_exit_code(tmp_path: Path) -> None:
    reader, writer = os.pipe()
    os.close(reader)
    words = words_for(tmp_path, ECHO, f"-w echo --out {tmp_path}/out")
    done = subprocess.run(
        [sys.executable, "-m", "autograder", *words], stdout=writer, cwd=REPOSITORY
    )
    os.close(writer)
    assert done.returncode == 0
