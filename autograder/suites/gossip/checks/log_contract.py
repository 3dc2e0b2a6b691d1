"""The contract of the three logs."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator, Sequence
from random import Random
from typing import Any

from autograder.maelstrom.workloads.kafka import SEND_RPC
from autograder.suites.gossip import requirements as req
from autograder.suites.gossip.checks.contract import Contract
from autograder.suites.gossip.checks.log_polls import POLL_LAG, diagnose_missing
from autograder.suites.gossip.checks.log_replies import (
    POLL,
    check_listings,
    check_messages,
    stored_sends,
)
from autograder.suites.gossip.harness.calls import JsonBody, call, calls_of
from autograder.suites.support.scenarios.scripts import log_step

_KEYS = "k{}", "k{}0", "k{}1", "k{}2"
_MESSAGES = 0, 1, 7, 42
# Keys that collide if a program joins them with a number, splits them or normalizes them.
_UNUSUAL_KEYS = (
    "k{}",
    "k{}0",
    "k{}1",
    "K{}",
    "k{}-0",
    "k{}_0",
    "k{}:0",
    "k{} é",
    "{}",
    "0{}",
    "committed",
)
_UNUSUAL_MESSAGES: Any = 0, 7, False, -1, None, "", [], [0, 1], {"k": 1}, "a\nb\u2028", "x" * 5000
_SPREAD_KEYS = "k1", "k2", "k4"


class LogContract(Contract):
    """Every node returns each acknowledged message at its offset, and lists the greatest commits."""

    def begin_scenario(self, number: int, random: Random) -> None:
        (first, *rest), messages = self._keys_and_messages()
        others = random.sample(rest, random.choice((0, 1, 2, 2)))
        self._keys = tuple(key.format(1 + number % 2) for key in (first, *others))
        self._repeated = random.choice(messages)

    def _keys_and_messages(self) -> tuple[Sequence[str], Sequence[Any]]:
        return (_UNUSUAL_KEYS, _UNUSUAL_MESSAGES) if self.has_edge_cases else (_KEYS, _MESSAGES)

    def update(self, random: Random) -> JsonBody:
        if random.random() < 0.4 and (offsets := self._some_offsets(random)):
            return {"type": "commit_offsets", "offsets": offsets}
        message = random.choice((self._repeated, random.randrange(100, 1000)))
        return {"type": "send", "key": random.choice(self._keys), "msg": message}

    def query(self, random: Random) -> JsonBody:
        keys = random.sample([*self._keys, "unused"], random.randint(1, len(self._keys) + 1))
        if random.random() < 0.5:
            return {"type": "list_committed_offsets", "keys": keys}
        known = self._some_offsets(random)
        offsets = {key: known.get(key, 0) + random.choice((0, 0, 1, 50)) for key in keys}
        return {"type": "poll", "offsets": offsets}

    def _some_offsets(self, random: Random) -> dict[str, int]:
        """Choose an acknowledged offset, most often the latest, for most keys that have one."""
        stored = stored_sends(self.cluster)
        return {
            key: random.choice(stored[key][-random.choice((1, 1, 3, len(stored[key]))) :])[0]
            for key in random.sample(self._keys, len(self._keys))
            if key in stored and random.random() < 0.8
        }

    def burst(self, random: Random, size: int) -> list[JsonBody]:
        return [{"type": "send", "key": self._keys[0], "msg": 1000 + n} for n in range(size)]

    def boundary_updates(self, node: str) -> Iterator[JsonBody]:
        for key, message in zip(*self._keys_and_messages(), strict=True):
            yield {"type": "send", "key": key.format(1), "msg": message}
        yield self._commit_latest()

    def related_updates(self, random: Random) -> list[JsonBody]:
        """Send to keys that different nodes may own, and commit the latest offsets of all keys."""
        message = random.randrange(10_000, 100_000)
        sends: list[JsonBody] = [
            {"type": "send", "key": key, "msg": message} for key in _SPREAD_KEYS
        ]
        commit = self._commit_latest()
        return [*sends, commit] if commit["offsets"] else sends

    def _commit_latest(self) -> JsonBody:
        latest = {key: sends[-1][0] for key, sends in stored_sends(self.cluster).items()}
        return {"type": "commit_offsets", "offsets": latest}

    def read_back(self, update: JsonBody) -> JsonBody:
        if update["type"] == "commit_offsets":
            return {"type": "list_committed_offsets", "keys": [*update["offsets"]]}
        sends = stored_sends(self.cluster).get(update["key"])
        return {"type": "poll", "offsets": {update["key"]: sends[-1][0] if sends else 0}}

    def check_replies(self) -> None:
        check_messages(self.cluster)
        check_listings(self.cluster)

    async def end_scenario(self) -> None:
        await self.verify()
        log_step(self.cluster, f"every node receives a send and a commit for {self._keys[0]!r}")
        await self.eventually(self._check_accepts)  # last, because a send could repair a stale copy

    async def _check_accepts(self, overdue: bool) -> None:
        key = self._keys[0]
        for number, node in enumerate(self.cluster.members):
            reply = await call(self.cluster, node, {"type": "send", "key": key, "msg": number})
            offsets = {key: SEND_RPC.read(node, reply).offset}
            await call(self.cluster, node, {"type": "commit_offsets", "offsets": offsets})

    async def check_state(self, overdue: bool) -> None:
        for node in self.cluster.members:
            await self._check_node(node, overdue)

    async def _check_node(self, node: str, overdue: bool) -> None:
        cluster, stored = self.cluster, stored_sends(self.cluster)
        keys = sorted({send.body["key"] for send in calls_of(cluster, "send")})
        if not keys:
            return
        if overdue and stored:  # a node may have completed a send long after the client's timeout
            latest = max(send.replied for sends in stored.values() for _, send in sends)
            await asyncio.sleep(max(0, latest / 1e6 + POLL_LAG - cluster.now))
        polled = await self._drain(node, keys)
        await call(cluster, node, {"type": "list_committed_offsets", "keys": keys})
        for key, sends in stored.items():
            for offset, send in sends:
                if (key, offset) not in polled:
                    requirement = req.COMPLETE_POLLS
                    if overdue:
                        member = cluster.members[node]
                        requirement = await diagnose_missing(cluster, member, key, send.body["msg"])
                    raise requirement.broken(
                        f"polls of {node} lacked offset {offset} of the key {key!r} after "
                        f"{self.patience:g} s without a fault; expected the acknowledged {send}",
                        involved=[node, send.node],
                    )

    async def _drain(self, node: str, keys: list[str]) -> set[tuple[str, int]]:
        """Poll until there is nothing new, or more than was sent. Return the keys and offsets."""
        positions, polled = dict.fromkeys(keys, 0), set[tuple[str, int]]()
        asked, sent = keys, len(calls_of(self.cluster, "send"))
        while asked and len(polled) <= sent:
            offsets = {key: positions[key] for key in asked}
            reply = await call(self.cluster, node, {"type": "poll", "offsets": offsets})
            for key, entries in POLL.read(node, reply).msgs.items():
                if entries and key in positions:
                    polled.update((key, offset) for offset, _ in entries)
                    positions[key] = max(positions[key], entries[-1][0] + 1)
            advanced = [key for key in asked if positions[key] > offsets[key]]
            asked = advanced or (keys if asked != keys else [])
        return polled
