"""Tests of the kafka workload's requests and its handling of replies."""

from __future__ import annotations

import asyncio
from random import Random
from typing import Any

import pytest

from autograder.cluster.errors import NodeFault
from autograder.maelstrom.workload import Request
from autograder.maelstrom.workloads.kafka import LIST_RPC, POLL_RPC, SEND_RPC, Kafka


class FakeClient:
    """A client that receives the bodies in `answers` as its replies, in order."""

    node = "n1"

    def __init__(self, *answers: dict[str, Any]) -> None:
        self.answers = [*answers]
        self.asked: list[dict[str, Any]] = []
        self.state: dict[str, Any] = {}
        self.replaced = 0

    def replace(self) -> None:
        self.state = {}
        self.replaced += 1

    async def ask(self, rpc: Any, **fields: Any) -> Any:
        self.asked.append(fields)
        return rpc.read(self.node, {"type": f"{rpc.name}_ok", **self.answers.pop(0)})


def perform(client: Any, name: str, *args: Any, workload: Kafka | None = None) -> Any:
    return asyncio.run((workload or Kafka()).perform(client, Request(name, args)))


def test_client_resumes_after_the_committed_offset() -> None:
    client = FakeClient({"offsets": {"1": 7}})
    assert perform(client, "assign", ("1", "2"), workload=Kafka(rising=True)) == {"1": 7}
    assert client.state == {"next": {"1": 8, "2": 0}, "dirty": set()}


@pytest.mark.parametrize(
    ("given", "offset"), [({"1": 7}, 7), ({"1": 0}, 0), ({"1": -1}, 0), ({}, 0)]
)
def test_client_resumes_at_the_committed_offset_unless_rising(
    given: dict[str, int], offset: int
) -> None:
    client = FakeClient({"offsets": given})
    perform(client, "assign", ("1",))
    assert client.state["next"] == {"1": offset}


def test_client_advances_after_a_poll_and_commits() -> None:
    client: Any = FakeClient({"offsets": {}}, {"msgs": {"1": [[3, 9], [5, 8]], "2": []}}, {})
    workload = Kafka()
    perform(client, "assign", ("1", "2"), workload=workload)
    perform(client, "poll", {"1": 0, "2": 0}, workload=workload)
    assert client.state == {"next": {"1": 6, "2": 0}, "dirty": {"1"}}
    perform(client, "commit_offsets", {"1": 5}, workload=workload)
    assert client.state["dirty"] == set()


def test_drain_polls_every_log_to_its_end() -> None:
    client = FakeClient(
        {"msgs": {"1": [[0, 5]], "2": [[4, 6]]}},
        {"msgs": {"1": [[2, 7]]}},
        {"msgs": {"1": []}},
        {"msgs": {}},
    )
    assert perform(client, "drain", ("1", "2", "3")) == {
        "1": [(0, 5), (2, 7)],
        "2": [(4, 6)],
        "3": [],
    }
    assert client.asked == [
        {"offsets": {"1": 0, "2": 0, "3": 0}},
        {"offsets": {"1": 1, "2": 5}},
        {"offsets": {"1": 3}},
        {"offsets": {"1": 3, "2": 5, "3": 0}},
    ]


def test_poll_may_omit_a_key_with_messages() -> None:
    client = FakeClient(
        {"msgs": {"1": [[0, 5]]}},
        {"msgs": {}},
        {"msgs": {"2": [[0, 6]]}},
        {"msgs": {}},
        {"msgs": {}},
    )
    assert perform(client, "drain", ("1", "2")) == {"1": [(0, 5)], "2": [(0, 6)]}
    assert client.asked[-1] == {"offsets": {"1": 1, "2": 1}}


def test_drain_terminates_if_a_node_ignores_offsets() -> None:
    client = FakeClient(*[{"msgs": {"1": [[0, 5]]}}] * 2)
    assert perform(client, "drain", ("1",)) == {"1": [(0, 5), (0, 5)]}


def test_messages_are_unique_and_full_keys_are_replaced() -> None:
    workload, client, random = Kafka(keys=2, messages_per_key=3), FakeClient(), Random(1)
    client.state = {"next": {"1": 0}, "dirty": set()}
    requests = [workload.next(client, random) for _ in range(400)]  # type: ignore[arg-type]
    sent = [each.args for each in requests if each.name == "send"]
    assert [message for _, message in sent] == [*range(1, len(sent) + 1)]
    keys = [key for key, _ in sent]
    assert max(keys.count(key) for key in keys) == 3
    assert {each.name for each in requests} >= {"send", "poll", "assign", "list_committed_offsets"}


def test_replaced_client_starts_with_an_assignment() -> None:
    workload, client, random = Kafka(), FakeClient(), Random(2)
    names = []
    while not client.replaced:
        client.state = {"next": {"1": 0}, "dirty": set()}
        names.append(workload.next(client, random).name)  # type: ignore[arg-type]
    assert names[-1] == "assign"


def test_final_reads_happen_once_per_node() -> None:
    workload, client = Kafka(keys=2), FakeClient()
    names = [each.name for each in workload.last(client)]  # type: ignore[arg-type]
    assert names == ["drain", "list_committed_offsets"]
    assert workload.last(client) == ()  # type: ignore[arg-type]


@pytest.mark.parametrize(
    ("rpc", "body", "why"),
    [
        (SEND_RPC, {}, "reply.offset is missing"),
        (SEND_RPC, {"offset": -1}, "Expected `int` >= 0"),
        (SEND_RPC, {"offset": "1"}, "reply.offset is a str, but must be int"),
        (POLL_RPC, {"msgs": {"1": [[0, 1, 2]]}}, "is a list[int], but must be tuple[int, int]"),
        (POLL_RPC, {"msgs": [[0, 1]]}, "reply.msgs is a list[list[int]], but must be dict["),
        (POLL_RPC, {"msgs": {"1": [[0, "1"]]}}, "reply.msgs['1'][0][1] is a str, but must be int"),
        (LIST_RPC, {"offsets": {"1": None}}, "reply.offsets['1'] is None, but must be int"),
    ],
)
def test_malformed_reply_is_rejected(rpc: Any, body: dict[str, Any], why: str) -> None:
    with pytest.raises(NodeFault) as raised:
        rpc.read("n1", {"type": f"{rpc.name}_ok", **body})
    assert why in str(raised.value)
