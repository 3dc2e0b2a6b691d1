"""Tests of the services' guarantees, their permitted anomalies and their handling of bad requests."""

from __future__ import annotations

import asyncio
from collections.abc import Iterable, Sequence
from contextlib import suppress
from functools import cache
from pathlib import Path
from random import Random
from typing import Any, NamedTuple

import pytest
from msgspec import Raw
from msgspec.structs import replace

from autograder.base.catalog import REPOSITORY
from autograder.base.verdict import Verdict
from autograder.checkers import CasRegister, Operation, check
from autograder.cluster import Cluster, rules
from autograder.cluster.client import Client
from autograder.cluster.runner.variants import Test
from autograder.maelstrom import services as module
from autograder.maelstrom.services import Services, require_value
from autograder.maelstrom.stores import (
    WINDOW,
    LastWriteWins,
    Linearizable,
    Sequential,
    Store,
    Update,
)
from labs.node.errors import (
    CallTimeout,
    KeyDoesNotExist,
    MalformedRequest,
    NotSupported,
    PreconditionFailed,
    RPCError,
    Unavailable,
)
from tests.helpers import run_on, write_root

SOLUTIONS = REPOSITORY / "solutions"
STORES = ("lin-kv", "seq-kv", "lww-kv")


def passes(test: Test, seed: int = 1, root: Path = SOLUTIONS) -> None:
    """Run a cluster test and assert that it passes."""
    outcome = run_on(root, test, seed, host="inline")
    assert outcome.verdict is Verdict.PASS, outcome.seen


def new_client(cluster: Cluster, name: str = "n1") -> Client:
    """Attach a client that calls services under a node's name."""
    client = Client(cluster, name)
    cluster.attach(name, client.receive)
    return client


async def ask(client: Client, service: str, kind: str, **fields: Any) -> dict[str, Any]:
    """Call a service. A trailing underscore in a field name is dropped."""
    names = {name.rstrip("_"): value for name, value in fields.items()}
    return await client.call(service, {"type": kind, **names}, 1.0)


# ---- operations ----


@pytest.mark.parametrize("store", STORES)
def test_operations(store: str) -> None:
    """A client can write, read and compare-and-set a value, and the replies have no extra fields."""

    async def test(cluster: Cluster) -> None:
        Services(cluster)
        one = new_client(cluster)
        with pytest.raises(KeyDoesNotExist):
            await ask(one, store, "read", key="x")
        with pytest.raises(KeyDoesNotExist):
            await ask(one, store, "cas", key="x", from_=1, to=2)
        cas = {"key": "x", "from_": 1, "to": 2, "create_if_not_exists": True}
        if store == "lww-kv":  # as under Maelstrom
            with pytest.raises(KeyDoesNotExist):
                await ask(one, store, "cas", **cas)
            reply = await ask(one, store, "write", key="x", value=2)
            assert reply == {"type": "write_ok", "in_reply_to": 4}
        else:
            reply = await ask(one, store, "cas", **cas)
            assert reply == {"type": "cas_ok", "in_reply_to": 3}
        await asyncio.sleep(5)
        assert await ask(one, store, "read", key="x") == {
            "type": "read_ok",
            "in_reply_to": reply["in_reply_to"] + 1,
            "value": 2,
        }
        with pytest.raises(PreconditionFailed, match="expected 1, but the value is 2"):
            await ask(one, store, "cas", key="x", from_=1, to=3)
        assert (await ask(one, store, "write", key="x", value=[5]))["type"] == "write_ok"
        await asyncio.sleep(5)
        assert (await ask(one, store, "cas", key="x", from_=[5], to=None))["type"] == "cas_ok"
        await asyncio.sleep(5)
        assert (await ask(one, store, "read", key="x"))["value"] is None

    passes(test)


def test_equality_is_json_equality() -> None:
    """Integers, floats, booleans and strings differ, but the order of an object's fields is ignored."""

    async def test(cluster: Cluster) -> None:
        Services(cluster)
        one = new_client(cluster)
        for n, value in enumerate((1, 1.0, True, "1", [1], {"b": 1, "a": 2})):
            await ask(one, "lin-kv", "write", key=value, value=n)
        for n, key in enumerate((1, 1.0, True, "1", [1], {"a": 2, "b": 1})):
            assert (await ask(one, "lin-kv", "read", key=key))["value"] == n
        await ask(one, "lin-kv", "write", key="x", value=1)
        for other in (1.0, True, "1", [1]):
            with pytest.raises(PreconditionFailed):
                await ask(one, "lin-kv", "cas", key="x", from_=other, to=2)

    passes(test)


def test_timestamps_grow() -> None:
    """Each timestamp is greater than all those returned before it was requested."""

    async def test(cluster: Cluster) -> None:
        Services(cluster)
        clients = [new_client(cluster, name) for name in ("n1", "n2", "n3")]
        given: list[int] = []
        for _ in range(20):
            many = await asyncio.gather(*(ask(client, "lin-tso", "ts") for client in clients))
            new = [reply["ts"] for reply in many]
            assert len({*given, *new}) == len(given) + 3
            assert min(new) > max(given, default=-1)
            given += new

    passes(test)


# ---- invalid requests ----

INVALID_REQUESTS: tuple[tuple[str, dict[str, Any], type[RPCError]], ...] = (
    ("lin-kv", {"type": "read"}, MalformedRequest),
    ("lin-kv", {"type": "write", "key": "x"}, MalformedRequest),
    ("seq-kv", {"type": "cas", "key": "x", "from": 1}, MalformedRequest),
    (
        "lww-kv",
        {"type": "cas", "key": 1, "from": 1, "to": 2, "create_if_not_exists": 3},
        MalformedRequest,
    ),
    ("lin-kv", {"type": "write", "key": "x", "value": Raw(b"1e999999")}, MalformedRequest),
    ("seq-kv", {"type": "write", "key": "x", "value": "y" * (1 << 20)}, MalformedRequest),
    ("seq-kv", {"type": "write", "key": "y" * (1 << 20), "value": 1}, MalformedRequest),
    ("lin-kv", {"type": "ts"}, NotSupported),
    ("lin-tso", {"type": "read", "key": "x"}, NotSupported),
    ("lin-kv", {"type": "delete", "key": "x"}, NotSupported),
)


def test_invalid_requests() -> None:
    """An invalid request gets a definite error and has no effect, and the service keeps working."""

    async def test(cluster: Cluster) -> None:
        Services(cluster)
        one = new_client(cluster)
        for service, body, error in INVALID_REQUESTS:
            with pytest.raises(error):
                await one.call(service, body, 1.0)
        for store in STORES:
            with pytest.raises(KeyDoesNotExist):
                await ask(one, store, "read", key="x")

    passes(test)


def test_no_reply_without_a_request() -> None:
    """A service replies neither to a reply nor to a message without a `msg_id`."""

    async def test(cluster: Cluster) -> None:
        Services(cluster)
        for body in (b'{"type":"read_ok","msg_id":1,"in_reply_to":7}', b'{"type":"read","key":1}'):
            line = b'{"src":"n1","dest":"lin-kv","body":' + body + b"}"
            cluster.network.send(cluster.engine.now, "n1", Raw(line))
        await asyncio.sleep(1)
        assert not [e for e in cluster.trace.events if e.kind == "send" and e.node == "lin-kv"]

    passes(test)


def test_full_store(monkeypatch: pytest.MonkeyPatch) -> None:
    """A full store rejects the writes that do not fit, and accepts the others."""
    monkeypatch.setattr(module, "MAX_STORE_BYTES", 1000)

    async def test(cluster: Cluster) -> None:
        Services(cluster)
        one = new_client(cluster)
        await ask(one, "lin-kv", "write", key="x", value="y" * 600)
        for _ in range(3):
            with pytest.raises(Unavailable):
                await ask(one, "lin-kv", "write", key="z", value="y" * 600)
            await ask(one, "lin-kv", "write", key="x", value="z" * 600)
        await ask(one, "lin-kv", "write", key="z", value="y" * 100)

    passes(test)


# ---- partitions and duplicates ----


def test_duplicate_request_is_executed_once() -> None:
    async def test(cluster: Cluster) -> None:
        Services(cluster)
        one = new_client(cluster)
        cluster.network.rule(lambda message, random: (random.random(), random.random()))
        await ask(one, "lin-kv", "write", key="x", value=0)
        for n in range(20):
            await one.call("lin-kv", {"type": "cas", "key": "x", "from": n, "to": n + 1}, 5.0)

    passes(test)


def test_partitions_reach_services() -> None:
    """A node cannot reach a service in another group, but can reach one that is in no group."""

    async def test(cluster: Cluster) -> None:
        Services(cluster)
        one, two = new_client(cluster, "n1"), new_client(cluster, "n2")
        with cluster.network.partition({"n1", "seq-kv"}, {"n2", "lin-kv"}):
            await ask(one, "seq-kv", "write", key="x", value=1)
            await ask(two, "lin-kv", "write", key="x", value=1)
            await ask(two, "lin-tso", "ts")
            for cut, service in ((one, "lin-kv"), (two, "seq-kv")):
                with pytest.raises(CallTimeout):
                    await ask(cut, service, "write", key="x", value=2)
        assert (await ask(one, "lin-kv", "read", key="x"))["value"] == 1

    passes(test)


# ---- the client library in gossip/services.py ----

TALKER = """
from gossip.services import KV, Tso
from labs.node import Node


class Talker:
    def __init__(self, node: Node, store: str) -> None:
        self.store = KV(node, store, timeout=0.5)
        self.oracle = Tso(node)

    async def read(self, key: str) -> int:
        return await self.store.read(key)

    async def write(self, key: str, value: int) -> None:
        await self.store.write(key, value)

    async def cas(self, key: str, old: int, new: int) -> None:
        await self.store.cas(key, old, new)

    async def ts(self) -> int:
        return await self.oracle.next()
"""


@pytest.fixture
def root(tmp_path: Path) -> Path:
    """A solution directory with a program that uses the services."""
    return write_root(tmp_path, {"gossip/talk.py": TALKER})


async def chat(cluster: Cluster, store: str, times: int) -> None:
    """Have three clients read, write and compare-and-set one key over a lossy network."""
    Services(cluster)
    cluster.network.rule(rules.unreliable())
    sessions = await cluster.clients(3, "gossip/talk.py:Talker", processes=3, store=store)

    async def talk(number: int) -> None:
        random = cluster.random
        for _ in range(times):
            requests = (
                ("read", "x"),
                ("write", "x", random.randrange(5)),
                ("cas", "x", *pair(random)),
            )
            with suppress(RPCError):
                await sessions[number].invoke(*random.choice(requests))

    await asyncio.gather(*map(talk, range(3)))


def pair(random: Random) -> tuple[int, int]:
    return random.randrange(5), random.randrange(5)


def register(history: Iterable[Operation]) -> list[Operation]:
    """Convert operations on one key to register operations. A missing key reads as None."""
    missing = KeyDoesNotExist.code
    return [
        replace(each, args=each.args[1:], error=None)
        if each.name == "read" and each.error == missing
        else replace(each, args=each.args[1:])
        for each in history
    ]


@pytest.mark.parametrize("seed", range(5))
def test_lin_kv_is_linearizable(root: Path, seed: int) -> None:
    async def test(cluster: Cluster) -> None:
        await chat(cluster, "lin-kv", 30)
        assert check(register(cluster.history), CasRegister).verdict is Verdict.PASS

    passes(test, seed, root)


@pytest.mark.parametrize("store", ["seq-kv", "lww-kv"])
@pytest.mark.parametrize("seed", range(5))
def test_other_stores_are_not_linearizable(root: Path, store: str, seed: int) -> None:
    """One client writes, and the others read stale values."""

    async def test(cluster: Cluster) -> None:
        Services(cluster)
        one, *others = await cluster.clients(3, "gossip/talk.py:Talker", processes=3, store=store)
        for n in range(20):
            await one.invoke("write", "x", n)
            for other in others:
                with suppress(KeyDoesNotExist):
                    await other.invoke("read", "x")
        assert check(register(cluster.history), CasRegister).verdict is Verdict.FAIL

    passes(test, seed, root)


def test_timestamps_through_a_node(root: Path) -> None:
    async def test(cluster: Cluster) -> None:
        Services(cluster)
        one, two = await cluster.clients(2, "gossip/talk.py:Talker", store="lin-kv")
        assert [await one.invoke("ts"), await two.invoke("ts"), await one.invoke("ts")] == [0, 1, 2]

    passes(test, root=root)


# ---- the stores without a network ----


class Access(NamedTuple):
    """A read or write of a store, and the resulting value (-1 for a missing key)."""

    key: str
    write: int | None
    result: int


def do(store: Store, client: str, key: str, write: int | None, now: float = 0.0) -> Access:
    """Read a key if `write` is None, and otherwise write it."""
    act: Update = (lambda found: b"%d" % write) if write is not None else require_value
    try:
        return Access(key, write, int(store.run(client, key.encode(), act, now) or b"-1"))
    except KeyDoesNotExist:
        return Access(key, write, -1)


def sequential(clients: Sequence[Sequence[Access]]) -> bool:
    """Return whether some interleaving of the clients' operations explains all results."""

    @cache
    def possible(places: tuple[int, ...], state: frozenset[tuple[str, int]]) -> bool:
        if all(place == len(own) for place, own in zip(places, clients, strict=True)):
            return True
        values = dict(state)
        for number, own in enumerate(clients):
            if places[number] < len(own):
                access = own[places[number]]
                after = {**values} if access.write is None else {**values, access.key: access.write}
                moved = (*places[:number], places[number] + 1, *places[number + 1 :])
                if after.get(access.key, -1) == access.result and possible(
                    moved, frozenset(after.items())
                ):
                    return True
        return False

    return possible((0,) * len(clients), frozenset())


def random_run(store: Store, random: Random, operations: int = 24) -> list[list[Access]]:
    """Run random operations of three clients on two keys."""
    clients: list[list[Access]] = [[], [], []]
    for _ in range(operations):
        number, key = random.randrange(3), random.choice("xy")
        write = random.randrange(3) if random.random() < 0.4 else None
        clients[number].append(do(store, f"n{number}", key, write))
    return clients


def test_sequential_consistency_check() -> None:
    """The check allows stale reads, but not conflicting orders or reads that go backward."""
    write = [Access("x", 1, 1), Access("x", 2, 2)]
    for good in (["-1", "1", "2"], ["1", "1"], ["2"], ["-1"]):
        assert sequential([write, [Access("x", None, int(value)) for value in good]])
    for bad in (["2", "1"], ["1", "-1"], ["3"]):
        assert not sequential([write, [Access("x", None, int(value)) for value in bad]])
    dekker = [[Access(a, 1, 1), Access(b, None, -1)] for a, b in ("xy", "yx")]
    assert not sequential(dekker)


def test_seq_kv_is_sequential() -> None:
    for seed in range(300):
        random = Random(seed)
        assert sequential(random_run(Sequential(random), random)), seed


def test_lww_kv_is_not_sequential() -> None:
    """This also shows that the check can fail."""
    broken = 0
    for seed in range(50):
        random = Random(seed)
        broken += not sequential(random_run(LastWriteWins(random), random))
    assert broken > 25


def test_stale_reads_happen() -> None:
    """Over a third of other clients' reads are stale, and over a quarter see the oldest state."""
    random = Random(1)
    store = Sequential(random)
    old = oldest = 0
    for n in range(2000):
        do(store, "n1", "x", n)
        if n % 20 == 0 and n > WINDOW:
            seen = do(store, f"n{n}", "x", None).result
            old, oldest = old + (seen < n), oldest + (seen == n - WINDOW + 1)
    reads = len([n for n in range(2000) if n % 20 == 0 and n > WINDOW])
    assert old > reads / 3
    assert oldest > reads / 4


def test_window_and_memory() -> None:
    """Only the last 32 states are visible, and only their values are retained."""
    store = Sequential(Random(2))
    for n in range(500):
        do(store, "n1", "x", n)
        assert n - WINDOW < do(store, "n2", "x", None).result <= n
    assert sum(map(len, store._versions.values())) <= WINDOW


def test_client_sees_the_latest_state_after_its_write() -> None:
    store = Sequential(Random(3))
    for n in range(200):
        do(store, "n1", "x", n)
        do(store, "n2", "mine", n)
        assert do(store, "n2", "x", None).result == n


def test_no_op_write_may_use_a_stale_state() -> None:
    """Writing an unchanged value does not advance the client to the latest state."""
    stale = 0
    for seed in range(100):
        store = Sequential(Random(seed))
        do(store, "n2", "mine", 0)
        for n in range(10):
            do(store, "n1", "x", n)
        do(store, "n2", "mine", 0)
        stale += do(store, "n2", "x", None).result < 9
    assert stale > 20


def test_last_write_wins() -> None:
    """Clock skew loses acknowledged writes, but the replicas converge."""
    lost = 0
    for seed in range(100):
        random = Random(seed)
        store = LastWriteWins(random)
        for n in range(10):
            do(store, "n1", "x", n, now=n / 10)
        finals = {do(store, "n1", "x", None, now=10 + n / 10).result for n in range(30)}
        assert len(finals) == 1, seed
        lost += finals != {9}
    assert lost > 20


def test_linearizable_store() -> None:
    store = Linearizable()
    assert [do(store, "n1", "x", None).result, do(store, "n1", "x", 3).result] == [-1, 3]
    assert do(store, "n2", "x", None).result == 3
