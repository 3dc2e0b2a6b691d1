"""Tests that an error for malformed output quotes the line, the expected form and the doc section."""

from __future__ import annotations

import asyncio
import json
import os
import re
from collections.abc import Iterable
from dataclasses import replace
from pathlib import Path
from typing import Any

import msgspec
import pytest
from hypothesis import assume, given, settings
from hypothesis import strategies as st

from autograder.base.verdict import Verdict
from autograder.cluster.errors import NodeFault
from autograder.cluster.hosts.pipes import CHUNK, LineReader
from autograder.cluster.network import decode_wire
from autograder.cluster.protocol_errors import EXCERPT_BYTES, excerpt
from autograder.maelstrom.options import WORKLOADS, Program, RunConfig
from autograder.maelstrom.results import build_results
from autograder.maelstrom.standalone import run_workload
from labs.node.messages import DECODE_ERRORS
from tests.maelstrom.protocol_doc import examples, sections
from tests.maelstrom.scripted_nodes import SHORT, echoed, run_script
from tests.maelstrom.test_protocol import rpcs, section_of

Json = dict[str, Any]
PLACE = re.compile(r'\(docs/protocol\.md, "([^"]+)"\)')
OTHERS = [None, True, "x", -1.5, 1 << 80, [], {}, [[1, "x"]], {"k": None}]  # assorted JSON values
json_values = st.recursive(
    st.none() | st.booleans() | st.integers() | st.text(max_size=9),
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(st.text(max_size=3), inner),
)


def assert_explains(seen: str, line: bytes) -> None:
    """Assert that a failure quotes the line or its body, the expected form and a real section."""
    assert excerpt(line) in seen or excerpt(body_of(line)) in seen
    assert "expected " in seen
    [section] = PLACE.findall(seen)
    assert section in sections()


def body_of(line: bytes) -> bytes:
    """Return the encoded body of a message, or the whole line if it has none."""
    try:
        return compact(json.loads(line)["body"])
    except (ValueError, KeyError, TypeError, RecursionError):
        return line


def compact(message: Json) -> bytes:
    return json.dumps(message, separators=(",", ":"), ensure_ascii=False).encode()


def without(message: Json, path: str) -> Json:
    """Return a copy of a message without the field at `path`."""
    copy = json.loads(json.dumps(message))
    *outer, last = path.split(".")
    del (copy[outer[0]] if outer else copy)[last]
    return copy  # type: ignore[no-any-return]


def replaced(message: Json, path: str, value: object) -> Json:
    """Return a copy of a message with another value at `path`."""
    copy = json.loads(json.dumps(message))
    *outer, last = path.split(".")
    (copy[outer[0]] if outer else copy)[last] = value
    return copy  # type: ignore[no-any-return]


FIELDS = ("src", "dest", "body", "body.type", "body.in_reply_to", "body.echo")


@pytest.mark.parametrize("path", FIELDS)
def test_a_missing_field(path: str) -> None:
    line = b""

    def script(id: str, message: Json) -> Iterable[bytes]:
        nonlocal line
        line = compact(without(echoed(id, message), path))
        return [line]

    outcome = run_script(script)
    assert outcome.verdict is Verdict.FAIL
    assert_explains(outcome.seen, line)


@settings(max_examples=50)
@given(st.sampled_from([path for path in FIELDS if path != "body.echo"]), json_values)
def test_a_field_with_a_wrong_value(path: str, value: object) -> None:
    assume(value not in ("n1", "n2", "test", "c1", "c2", "echo_ok"))
    assume(path != "body.in_reply_to" or type(value) is not int or value < 1)  # else it is late
    line = b""

    def script(id: str, message: Json) -> Iterable[bytes]:
        nonlocal line
        line = compact(replaced(echoed(id, message), path, value))
        return [line]

    outcome = run_script(script)
    assert outcome.verdict is Verdict.FAIL
    assert_explains(outcome.seen, line)


@settings(max_examples=50)
@given(
    st.binary(max_size=60)
    | st.text(max_size=60).map(str.encode)
    | json_values.map(msgspec.json.encode)
)
def test_a_line_that_is_not_a_message(line: bytes) -> None:
    assume(b"\n" not in line and not is_message(line))
    outcome = run_script(lambda id, message: [line])
    assert outcome.verdict is Verdict.FAIL
    assert "sent an invalid message" in outcome.seen
    assert_explains(outcome.seen, line)


def is_message(line: bytes) -> bool:
    try:
        decode_wire(line)
    except DECODE_ERRORS:
        return False
    return True


@pytest.mark.parametrize(
    "line",
    [
        b'{"src":"n1","dest":"c1","body":{"type":"echo_ok","in_reply_to":1,"echo":"\xff"}}',
        b'{"src":"n1","dest":"c1","body":{"type":"echo_ok","in_reply_to":1,"echo":nan}}',
        b'{"src":"n1","dest":"c1","body":{"type":"echo_ok","in_reply_to":1,"echo":' + b"[" * 9_999,
        b'{"src":"n1","dest":"c1","body":{"type":"echo_ok","in_reply_to":1}} and more',
        b"\xef\xbb\xbf{}",
        b"x" * 100_000,
        b"",
    ],
)  # fmt: skip
def test_a_line_that_is_nearly_a_message(line: bytes) -> None:
    outcome = run_script(lambda id, message: [line])
    assert outcome.verdict is Verdict.FAIL
    assert_explains(outcome.seen, line)
    assert len(outcome.seen) < 5 * EXCERPT_BYTES


@pytest.mark.slow
@settings(max_examples=50)
@given(st.dictionaries(st.text(max_size=5), json_values, max_size=3), st.booleans(), st.randoms())
def test_valid_reply_may_use_any_json_formatting(more: Json, spaced: bool, random: Any) -> None:
    """Field order, extra fields, spaces, escapes and duplicate replies are all allowed."""

    def script(id: str, message: Json) -> Iterable[bytes]:
        correct = echoed(id, message)
        correct["body"] = shuffled({**more, **correct["body"]}, random)
        text = json.dumps(
            shuffled(correct, random), indent=None, separators=(", " if spaced else ",", ":")
        )
        return [text.encode()] * random.randint(1, 2)

    assume(not {"msg_id"} & more.keys())
    outcome = run_script(script)
    assert (outcome.seen, outcome.verdict) == ("", Verdict.PASS)


def shuffled(body: Json, random: Any) -> Json:
    items = list(body.items())
    random.shuffle(items)
    return dict(items)


def test_late_reply_is_allowed() -> None:
    held: list[bytes] = []

    def script(id: str, message: Json) -> Iterable[bytes]:
        held.append(compact(echoed(id, message)))
        return [line for line in [held.pop(0)] if len(held) > 1 and f'"{id}"'.encode() in line]

    assert run_script(script).verdict is Verdict.PASS


def test_another_node_may_reply() -> None:
    def script(id: str, message: Json) -> Iterable[bytes]:
        body = message["body"]
        if body["type"] == "pass":
            yield compact(echoed(id, body["asked"]))
        else:
            other = {"n1": "n2", "n2": "n1"}[id]
            yield compact({"src": id, "dest": other, "body": {"type": "pass", "asked": message}})

    assert run_script(script).verdict is Verdict.PASS


def test_a_forged_message_is_never_delivered() -> None:
    received = []

    def script(id: str, message: Json) -> Iterable[bytes]:
        received.append((id, message["src"]))
        yield compact({"src": "n2", "dest": "n1", "body": {"type": "hello"}})

    outcome = run_script(script)
    assert "sent a message with the wrong sender 'n2'" in outcome.seen or "n2 " in outcome.seen
    assert all(src.startswith("c") for id, src in received if id == "n1")


# --- replies of every workload --------------------------------------------------------------------


@pytest.mark.parametrize("workload", WORKLOADS)
def test_reply_is_accepted_or_rejected_with_an_explanation(workload: str) -> None:
    """Omit each field of each reply, and replace it with values of every type."""
    rejected = 0
    known = {f"{rpc.name}_ok": rpc for rpc in rpcs(workload)}
    for example in examples(section_of(workload)):
        rpc, correct = known.get(example.body["type"]), example.body
        if rpc is None:
            continue
        fields = correct.keys() - {"in_reply_to"}
        wrong = [without(correct, field) for field in fields]
        wrong += [replaced(correct, field, value) for field in fields for value in OTHERS]
        for body in wrong:
            try:
                rpc.read("n1", body)
            except NodeFault as fault:
                rejected += 1
                assert_explains(str(fault), compact(body))
    assert rejected > 5


# --- pipes ----------------------------------------------------------------------------------------


def read(pieces: list[bytes], limit: int) -> tuple[list[bytes], str | None, int]:
    """Feed chunks to a `LineReader`, and return its lines, its error and its peak buffer size."""
    inside, outside = os.pipe()
    received: list[bytes] = []
    ended: list[str | None] = []
    loop = asyncio.new_event_loop()
    most = 0
    with os.fdopen(inside, "rb") as pipe:
        reader = LineReader(loop, pipe, limit, received.append, ended.append)
        for piece in [*pieces, b""]:
            if piece and not ended:
                os.write(outside, piece)
            elif not piece:
                os.close(outside)
            loop.call_soon(loop.stop)
            loop.run_forever()
            most = max(most, len(reader.partial_line()))
        while not ended:
            loop.call_soon(loop.stop)
            loop.run_forever()
        reader.close()
    loop.close()
    return received, ended[0], most


@settings(max_examples=50)
@given(st.lists(st.binary(min_size=1, max_size=40), max_size=20))
def test_lines_are_reassembled_from_any_chunks(pieces: list[bytes]) -> None:
    received, problem, _ = read(pieces, 10_000)
    whole = b"".join(pieces).split(b"\n")
    assert problem is None
    assert received == (whole if whole[-1] else whole[:-1])


def test_unterminated_line_uses_bounded_memory() -> None:
    received, problem, most = read([b"x" * CHUNK] * 4, CHUNK)
    assert received == []
    assert problem is not None
    assert f"a line of over {CHUNK} bytes" in problem
    assert "docs/protocol.md" in problem
    assert most <= 2 * CHUNK


# --- programs -------------------------------------------------------------------------------------

ANSWER = r"""printf '{"src":"n1","dest":"c0","body":{"type":"init_ok","in_reply_to":1}}\n'"""


@pytest.mark.parametrize(
    ("script", "expected", "section"),
    [
        ("echo starting; cat", "answered init with starting", "init"),
        ("exit 3", "exited before it answered init with init_ok (exit code 3)", "init"),
        ("kill -9 $$", "exited before it answered init with init_ok (killed by SIGKILL)", "init"),
        (f"{ANSWER}; echo debug; cat", "n1: sent an invalid message", "messages"),
        (f"{ANSWER}; printf '{{}}'; exit", "n1: sent an invalid message", "messages"),
        (f"{ANSWER}; echo oh no >&2; exit 7", "exited unexpectedly with code 7\noh no", ""),
        (f"{ANSWER}; kill -9 $$", "n1: its process was killed by SIGKILL", ""),
        (
            f"{ANSWER}; head -c 1073741824 /dev/zero; cat",
            "n1: wrote a line of over 100663296 bytes, which begins with \\x00",
            "messages",
        ),
    ],
)
def test_program_that_violates_the_protocol_is_invalid(
    script: str, expected: str, section: str, tmp_path: Path
) -> None:
    program = tmp_path / "program"
    program.write_text(f"#!/bin/sh\nread line\n{script}\n", encoding="utf-8")
    program.chmod(0o755)
    load = replace(SHORT, nodes=1, time_limit=5.0)
    order = RunConfig("echo", Program(str(program)), load, (), 1)
    result = build_results(run_workload(order))
    assert result["valid"] is False
    assert expected in result["sentence"]
    assert not section or PLACE.findall(result["sentence"]) == [section]
