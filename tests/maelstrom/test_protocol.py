"""Tests that the examples in docs/protocol.md match the implementation byte for byte."""

from __future__ import annotations

import asyncio
import importlib
import json
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import IO, Any, cast

import msgspec
import pytest

from autograder.base.catalog import REPOSITORY
from autograder.base.verdict import Verdict
from autograder.cluster import Cluster
from autograder.cluster.hosts.command import encode_init, is_init_ok
from autograder.maelstrom.options import WORKLOADS
from autograder.maelstrom.rpc import Rpc
from autograder.maelstrom.services import SERVICES, Services
from autograder.maelstrom.validation import MessageValidator
from autograder.maelstrom.workload import ClientNames
from labs.node.errors import RPCError
from labs.node.hosts.control import Start
from tests.helpers import run_on
from tests.maelstrom.foreign.programs import PROGRAMS, Foreign
from tests.maelstrom.protocol_doc import (
    Example,
    all_examples,
    error_codes,
    examples,
    sections,
)

COUNTERS = ("g-counter", "pn-counter")
REFERENCES = {  # the section whose requests each reference solution handles
    "gossip/echo.py:EchoNode": "echo",
    "gossip/unique_ids.py:UniqueIds": "unique-ids",
    "gossip/broadcast.py:BroadcastNode": "broadcast",
    "gossip/broadcast_fast.py:FastBroadcast": "broadcast",
    "gossip/broadcast_few.py:FewBroadcast": "broadcast",
    "gossip/counter_crdt.py:GrowOnlyCounter": "counters",
    "gossip/pn_counter.py:PNCounter": "counters",
    "gossip/log.py:LogNode": "kafka",
    "gossip/transactions.py:TransactionStore": "txn-rw-register",
}
INIT, INIT_OK = examples("init")
FREE = {"generate_ok": "id"}  # reply fields whose value is up to the node


def section_of(workload: str) -> str:
    return "counters" if workload in COUNTERS else workload


def rpcs(workload: str) -> list[Rpc[Any]]:
    """Return the request types of a workload."""
    module = importlib.import_module(WORKLOADS[workload].partition(":")[0])
    values = [*vars(module).values()]
    values += [getattr(value, "rpc", None) for value in values if isinstance(value, type)]
    return [value for value in values if isinstance(value, Rpc)]


# --- the page and the schemas ---------------------------------------------------------------------


@pytest.mark.parametrize("example", all_examples(), ids=lambda each: each.body["type"])
def test_examples_are_compact_json(example: Example) -> None:
    assert json.dumps(example.message, separators=(",", ":")).encode() == example.line


@pytest.mark.parametrize("workload", WORKLOADS)
def test_harness_accepts_every_documented_reply(workload: str) -> None:
    known = {f"{rpc.name}_ok": rpc for rpc in rpcs(workload)}
    replies = [each for each in examples(section_of(workload)) if each.is_reply]
    assert {each.body["type"] for each in replies} == known.keys()
    for each in replies:
        known[each.body["type"]].read("n1", each.body)


@pytest.mark.parametrize("workload", WORKLOADS)
def test_example_replies_in_error_messages_are_valid(workload: str) -> None:
    for rpc in rpcs(workload):
        assert rpc.section == section_of(workload)
        rpc.read("n1", json.loads(rpc.example))


def test_sections_cited_by_error_messages_exist() -> None:
    text = (REPOSITORY / "autograder/cluster/protocol_errors.py").read_text(encoding="utf-8")
    for section in ("messages", "init", "errors"):
        assert f'"{section}"' in text
        assert section in sections()


def test_error_table_matches_the_node_library() -> None:
    table = {code: definite for code, (_, definite) in error_codes().items()}
    assert table == {code: cls.definite for code, cls in RPCError.by_code.items()}


def test_documented_error_has_a_known_code() -> None:
    [example] = examples("errors")
    assert RPCError.from_code(example.body["code"], "").code in error_codes()


def test_documented_init_matches_the_harness() -> None:
    start = Start(
        "n1", ("n1", "n2", "n3"), "x", {}, "", "", (), "", False, 1, 1, 1, 0, 0.0, False
    )  # fmt: skip
    assert encode_init(start) == INIT.line
    assert is_init_ok(INIT_OK.line, "n1")


# --- the page and nodes ---------------------------------------------------------------------------


@contextmanager
def program(words: list[str], folder: Path) -> Iterator[subprocess.Popen[bytes]]:
    """Run a program with pipes for its standard input and output."""
    with subprocess.Popen(
        words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, cwd=folder
    ) as process:
        try:
            yield process
        finally:
            process.kill()


def answer(process: subprocess.Popen[bytes], line: bytes) -> bytes:
    """Send a line and return the next reply to a client, skipping messages to other nodes."""
    assert process.stdin is not None
    assert process.stdout is not None
    process.stdin.write(line + b"\n")
    process.stdin.flush()
    return next(reply for reply in lines_of(process.stdout) if b'"dest":"c' in compact(reply))


def lines_of(pipe: IO[bytes]) -> Iterator[bytes]:
    for line in pipe:
        assert line.endswith(b"\n")
        yield line[:-1]


def compact(line: bytes) -> bytes:
    return json.dumps(json.loads(line), separators=(",", ":"), sort_keys=True).encode()


def dialogue(section: str) -> Iterator[tuple[Example, Example]]:
    """Yield `init` and the requests of a section, each with its reply."""
    lines = [INIT, INIT_OK, *examples(section)]
    yield from zip(lines[::2], lines[1::2], strict=True)


@pytest.mark.slow_variations
@pytest.mark.parametrize("reference", REFERENCES)
def test_reference_replies_match_byte_for_byte(reference: str, tmp_path: Path) -> None:
    root = str(REPOSITORY / "solutions")
    words = [sys.executable, "-m", "labs.node", "--root", root, reference]
    with program(words, tmp_path) as process:
        for request, reply in dialogue(REFERENCES[reference]):
            actual, expected = answer(process, request.line), reply.line
            if free := FREE.get(reply.body["type"]):
                actual, expected = (
                    line.partition(f'"{free}"'.encode())[0] for line in (actual, expected)
                )
            assert actual == expected


@pytest.mark.slow_variations
@pytest.mark.parametrize("foreign", PROGRAMS, ids=lambda each: each.workload)
def test_nodes_in_other_languages_match_the_examples(foreign: Foreign, tmp_path: Path) -> None:
    words = foreign.order(tmp_path).program.name.split()
    with program(words, tmp_path) as process:
        for request, reply in dialogue(section_of(foreign.workload)):
            actual, expected = json.loads(answer(process, request.line)), reply.message
            if free := FREE.get(expected["body"]["type"]):
                assert actual["body"].pop(free) is not None
                del expected["body"][free]
            assert actual == expected


@pytest.mark.parametrize("name", SERVICES)
def test_service_replies_match_byte_for_byte(name: str, tmp_path: Path) -> None:
    section = name if name in sections() and name not in WORKLOADS else "services"

    async def test(cluster: Cluster) -> None:
        Services(cluster)
        replies: asyncio.Queue[bytes] = asyncio.Queue()
        cluster.attach("n1", lambda message: replies.put_nowait(bytes(message.line)))
        lines = [each.line.replace(b'"seq-kv"', f'"{name}"'.encode()) for each in examples(section)]
        for request, reply in zip(lines[::2], lines[1::2], strict=True):
            await asyncio.sleep(1)
            cluster.network.send(cluster.engine.now, "n1", msgspec.Raw(request))
            assert await replies.get() == reply

    outcome = run_on(tmp_path, test, host="inline")
    assert (outcome.seen, outcome.verdict) == ("", Verdict.PASS)


def test_message_limit_allows_flooding_among_many_nodes() -> None:
    """Each of 60 nodes forwards to all others, which reply. Half of 48 operations are broadcasts."""
    few, many = (MessageValidator(cast("Cluster", None), ClientNames()) for _ in range(2))
    few.allow(48, nodes=5)
    many.allow(48, nodes=60)
    assert many.limit > 24 * 2 * 60 * 60 > few.limit
    many.allow(1_000_000, nodes=200)
    assert many.limit < 10_000_000  # each is kept in memory
