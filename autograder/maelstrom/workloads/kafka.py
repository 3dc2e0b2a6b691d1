"""The kafka workload: an append-only log for each key, with committed consumer offsets."""

from __future__ import annotations

import math
from collections.abc import Sequence
from random import Random
from typing import Annotated, Any

from msgspec import Meta

from autograder.checkers.finding import Judgement
from autograder.checkers.history import History
from autograder.checkers.kafka_log import judge_offsets
from autograder.maelstrom.rpc import EmptyReply, Reply, Rpc
from autograder.maelstrom.workload import Client, Request, Workload

Offset = Annotated[int, Meta(ge=0)]

REASSIGN = 1 / 64  # probability per operation that a client is assigned other keys
CRASH = 1 / 512  # probability per operation that a client is replaced by a new one
SEND, POLL, COMMIT = 0.5, 0.35, 0.12  # the remaining operations list committed offsets


class SendOk(Reply, frozen=True):
    """The offset assigned to a message."""

    offset: Offset


class PollOk(Reply, frozen=True):
    """Pairs of offset and message, by key."""

    msgs: dict[str, list[tuple[Offset, int]]]


class ListOk(Reply, frozen=True):
    """Committed offsets, by key."""

    offsets: dict[str, Annotated[int, Meta(ge=-1)]]


SEND_RPC = Rpc("send", SendOk, '{"type": "send_ok", "in_reply_to": 1, "offset": 17}', "kafka")
POLL_RPC = Rpc(
    "poll",
    PollOk,
    '{"type": "poll_ok", "in_reply_to": 2, "msgs": {"k1": [[17, 9], [18, 4]]}}',
    "kafka",
)
COMMIT_RPC = Rpc(
    "commit_offsets", EmptyReply, '{"type": "commit_offsets_ok", "in_reply_to": 3}', "kafka"
)
LIST_RPC = Rpc(
    "list_committed_offsets",
    ListOk,
    '{"type": "list_committed_offsets_ok", "in_reply_to": 4, "offsets": {"k1": 17}}',
    "kafka",
)


class Kafka(Workload):
    """A `Workload` that sends the integers from 1, and replaces each key that is full with a new one.

    A client polls its assigned keys from its current offsets. After an assignment it resumes from the
    committed offsets: after the committed message if `rising` is set (commits never decrease), and
    otherwise at that message, as in Maelstrom, because 0 may then mean that nothing was committed.

    A client's state has two entries: `next`, the offset to poll from for each assigned key, and
    `dirty`, the keys that it has polled beyond its last commit.
    """

    name = "kafka"
    reads = frozenset({"poll", "drain", "assign", "list_committed_offsets"})

    def __init__(self, keys: int = 8, messages_per_key: int = 256, rising: bool = False) -> None:
        self._rising = rising
        self._keys = [str(number) for number in range(1, keys + 1)]  # active keys
        self._all = [*self._keys]
        self._most = messages_per_key
        self._sent = 0
        self._taken: dict[str, int] = {}
        self._asked_last: set[str] = set()

    def next(self, client: Client, random: Random) -> Request:
        if random.random() < CRASH:
            client.replace()
        if "next" not in client.state or random.random() < REASSIGN:
            return self._assign(random)
        kind = random.random()
        if kind < SEND:
            return self._send(random)
        if kind < SEND + POLL:
            return Request("poll", (dict(client.state["next"]),))
        if kind < SEND + POLL + COMMIT and client.state["dirty"]:
            return Request(
                "commit_offsets",
                ({key: client.state["next"][key] - 1 for key in sorted(client.state["dirty"])},),
            )
        return Request("list_committed_offsets", (tuple(client.state["next"]),))

    def _assign(self, random: Random) -> Request:
        """Generate an `assign`, which gives a client random current or recent keys to poll."""
        recent = self._all[-2 * len(self._keys) :]
        return Request(
            "assign", (tuple(random.sample(recent, random.randint(1, len(self._keys)))),)
        )

    def _send(self, random: Random) -> Request:
        """Generate a send to a random active key, replacing the key first if it is full."""
        index = random.randrange(len(self._keys))
        key = self._keys[index]
        if self._taken.setdefault(key, 0) == self._most:
            key = self._keys[index] = str(len(self._all) + 1)
            self._all.append(key)
            self._taken[key] = 0
        self._taken[key] += 1
        self._sent += 1
        return Request("send", (key, self._sent))

    def last(self, client: Client) -> Sequence[Request]:
        if client.node in self._asked_last:
            return ()
        self._asked_last.add(client.node)
        keys = tuple(self._all)
        return Request("drain", (keys,)), Request("list_committed_offsets", (keys,))

    async def perform(self, client: Client, request: Request) -> Any:
        match request.name:
            case "send":
                key, message = request.args
                return (await client.ask(SEND_RPC, key=key, msg=message)).offset
            case "poll":
                return await self._poll(client, request.args[0])
            case "drain":
                return await drain(client, request.args[0], self._sent or math.inf)
            case "commit_offsets":
                await client.ask(COMMIT_RPC, offsets=request.args[0])
                client.state.setdefault("dirty", set()).difference_update(request.args[0])
                return None
            case _:
                offsets = (await client.ask(LIST_RPC, keys=list(request.args[0]))).offsets
                if request.name == "assign":
                    client.state["next"] = {
                        key: max(0, offsets.get(key, -1) + self._rising) for key in request.args[0]
                    }
                    client.state["dirty"] = set()
                return offsets

    async def _poll(
        self, client: Client, offsets: dict[str, int]
    ) -> dict[str, list[tuple[int, int]]]:
        """Poll, and advance the client's offsets past the returned messages."""
        messages = (await client.ask(POLL_RPC, offsets=offsets)).msgs
        positions = client.state.setdefault("next", {})
        dirty = client.state.setdefault("dirty", set())
        for key, entries in messages.items():
            if entries and key in offsets:
                positions[key] = entries[-1][0] + 1
                dirty.add(key)
        return messages

    def judge(self, history: History, quiet: int) -> Judgement:
        return judge_offsets(history, quiet, self._rising, eventual=not self._rising)


async def drain(
    client: Client, keys: Sequence[str], sent: float = math.inf
) -> dict[str, list[tuple[int, int]]]:
    """Poll from offset 0 until a poll of all keys makes no progress.

    A single poll may omit keys that have messages. Polling also ends when a key has more messages
    than were `sent`, because a node could invent them forever.
    """
    polled: dict[str, list[tuple[int, int]]] = {key: [] for key in keys}
    positions = dict.fromkeys(keys, 0)
    requested = positions
    while requested and all(len(entries) <= sent for entries in polled.values()):
        messages = (await client.ask(POLL_RPC, offsets=requested)).msgs
        advanced = {}
        for key, entries in messages.items():
            polled.setdefault(key, []).extend(entries)
            if entries and key in requested and entries[-1][0] >= requested[key]:
                advanced[key] = entries[-1][0] + 1
        positions = positions | advanced
        requested = advanced or (positions if len(requested) < len(positions) else {})
    return polled
