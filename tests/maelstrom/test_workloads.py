"""Tests of the workloads that the lab does not use (g-set, lin-kv, lock), on correct and buggy nodes."""

from __future__ import annotations

import ast
from collections.abc import Sequence
from pathlib import Path
from random import Random
from types import SimpleNamespace
from typing import Any

import pytest

from autograder.base.catalog import REPOSITORY
from autograder.base.verdict import Verdict
from autograder.checkers import check
from autograder.checkers.history import History
from autograder.checkers.models.cas_store import CasStore
from autograder.cluster import Cluster
from autograder.cluster.rules import PASS
from autograder.cluster.runner.outcome import Outcome
from autograder.cluster.trace import Message
from autograder.maelstrom.driver import drive
from autograder.maelstrom.load_config import Load
from autograder.maelstrom.nemesis import FAULTS, Fault
from autograder.maelstrom.workload import Workload
from autograder.maelstrom.workloads.broadcast import Broadcast
from autograder.maelstrom.workloads.counters import GCounter
from autograder.maelstrom.workloads.g_set import GSet
from autograder.maelstrom.workloads.lin_kv import LinKV
from autograder.maelstrom.workloads.lock import Lock
from autograder.maelstrom.workloads.unique_ids import UniqueIds
from tests.helpers import run_on, write_root

G_SET = """
import asyncio
from dataclasses import dataclass

from labs.node import Message, Node, Request, handler


@dataclass(frozen=True)
class AddOk(Message):
    pass


@dataclass(frozen=True)
class Add(Request[AddOk]):
    element: int


@dataclass(frozen=True)
class ReadOk(Message):
    value: list[int]


@dataclass(frozen=True)
class Read(Request[ReadOk]):
    pass


@dataclass(frozen=True)
class Merge(Message):
    value: list[int]


class GSet(Node):
    def __init__(self, gossips: bool = True) -> None:
        self.elements: set[int] = set()
        self.gossips = gossips

    @handler
    async def add(self, request: Add) -> AddOk:
        self.elements.add(request.element)
        return AddOk()

    @handler
    async def read(self, request: Read) -> ReadOk:
        return ReadOk(sorted(self.elements))

    @handler
    async def merge(self, message: Merge) -> None:
        self.elements |= set(message.value)

    async def main(self) -> None:
        while True:
            await asyncio.sleep(0.2)
            for peer in self.peers if self.gossips else ():
                self.send(peer, Merge(sorted(self.elements)))
"""

LIN_KV = """
from gossip.services import KV, Cas, CasOk, Read, ReadOk, Write, WriteOk
from labs.node import Node, handler


class Proxy(Node):
    def __init__(self, store: str) -> None:
        self.store = KV(self, store, timeout=0.3)

    @handler
    async def read(self, request: Read) -> ReadOk:
        return ReadOk(await self.store.read(request.key))

    @handler
    async def write(self, request: Write) -> WriteOk:
        await self.store.write(request.key, request.value)
        return WriteOk()

    @handler
    async def cas(self, request: Cas) -> CasOk:
        await self.store.cas(request.key, request.from_, request.to)
        return CasOk()
"""

LOCKS = """
import asyncio
from dataclasses import dataclass

from gossip.services import KV
from labs.node import KeyDoesNotExist, Message, Node, PreconditionFailed, Request, handler


@dataclass(frozen=True)
class AcquireOk(Message):
    pass


@dataclass(frozen=True)
class Acquire(Request[AcquireOk]):
    name: str
    owner: str


@dataclass(frozen=True)
class ReleaseOk(Message):
    pass


@dataclass(frozen=True)
class Release(Request[ReleaseOk]):
    name: str
    owner: str


class Locks(Node):
    def __init__(self, store: str = "lin-kv") -> None:
        self.store = KV(self, store, timeout=0.3)

    @handler
    async def acquire(self, request: Acquire) -> AcquireOk:
        await self.store.cas(request.name, "", request.owner, create=True)
        return AcquireOk()

    @handler
    async def release(self, request: Release) -> ReleaseOk:
        await self.store.cas(request.name, request.owner, "")
        return ReleaseOk()


class Impatient(Locks):
    def __init__(self) -> None:
        super().__init__()
        self.turns: dict[str, int] = {}

    @handler
    async def acquire(self, request: Acquire) -> AcquireOk:
        reply = await super().acquire(request)
        turn = self.turns[request.name] = self.turns.get(request.name, 0) + 1
        self.spawn(self.take_back(request, turn))
        return reply

    async def take_back(self, request: Acquire, turn: int) -> None:
        await asyncio.sleep(0.7)
        if turn != self.turns[request.name]:
            return
        try:
            await self.store.cas(request.name, request.owner, "")
        except PreconditionFailed:
            pass  # already released


class Careless(Locks):
    @handler
    async def acquire(self, request: Acquire) -> AcquireOk:
        try:
            if await self.store.read(request.name):
                raise PreconditionFailed("another has it")
        except KeyDoesNotExist:
            pass
        await self.store.write(request.name, request.owner)
        return AcquireOk()


class Forgetful(Node):
    def __init__(self) -> None:
        self.owners: dict[str, str] = {}

    @handler
    async def acquire(self, request: Acquire) -> AcquireOk:
        if self.owners.setdefault(request.name, request.owner) != request.owner:
            raise PreconditionFailed("another has it")
        return AcquireOk()

    @handler
    async def release(self, request: Release) -> ReleaseOk:
        if self.owners.pop(request.name, "") != request.owner:
            raise PreconditionFailed("you do not have it")
        return ReleaseOk()
"""

ODD = """
from dataclasses import dataclass
from typing import Any

from labs.node import Message, Node, Request, handler


@dataclass(frozen=True)
class ReadOk(Message):
    value: Any


@dataclass(frozen=True)
class Read(Request[ReadOk]):
    key: Any = None


@dataclass(frozen=True)
class GenerateOk(Message):
    pass


@dataclass(frozen=True)
class Generate(Request[GenerateOk]):
    pass


class Odd(Node):
    def __init__(self, value: Any) -> None:
        self.value = value

    @handler
    async def read(self, request: Read) -> ReadOk:
        return ReadOk(self.value)

    @handler
    async def generate(self, request: Generate) -> GenerateOk:
        return GenerateOk()
"""

LOAD = Load(
    nodes=3, concurrency=9, rate=60, time_limit=5, latency=0.02, interval=0.5, timeout=1.0, calm=2.0
)


@pytest.fixture
def root(tmp_path: Path) -> Path:
    """A solution directory with correct and buggy nodes."""
    names = {"g_set": G_SET, "lin": LIN_KV, "locks": LOCKS, "odd": ODD}
    return write_root(tmp_path, {f"gossip/{name}.py": text for name, text in names.items()})


def outcome(
    root: Path,
    workload: type[Workload],
    program: str,
    faults: Sequence[Fault] = (),
    seed: int = 1,
    **options: Any,
) -> Outcome:
    """Run a workload and check its history."""

    async def test(cluster: Cluster) -> None:
        run = await drive(cluster, workload(), program, LOAD, faults, **options)
        run.check()

    return run_on(root, test, seed, host="inline")


@pytest.mark.parametrize(("late", "verdict"), [(3, Verdict.PASS), (11, Verdict.FAIL)])
def test_topology_has_a_longer_timeout(late: float, verdict: Verdict) -> None:
    """The timeout exceeds that of later requests, because the program may still be starting."""

    def slow(message: Message, random: Random) -> Sequence[float]:
        return (late,) if message.type == "topology" else PASS

    async def test(cluster: Cluster) -> None:
        with cluster.network.rule(slow):
            run = await drive(cluster, Broadcast(), "gossip/broadcast.py:BroadcastNode", LOAD)
        run.check()

    result = run_on(REPOSITORY / "solutions", test, host="inline")
    assert result.verdict is verdict, result.seen
    assert verdict is Verdict.PASS or "did not answer 'topology'" in result.seen


def test_g_set(root: Path) -> None:
    """Elements reach all nodes, and without gossip the missing element is reported."""
    faults = [FAULTS["partition"], FAULTS["loss"], FAULTS["duplicate"]]
    correct = outcome(root, GSet, "gossip/g_set.py:GSet", faults)
    assert correct.verdict is Verdict.PASS, correct.seen
    wrong = outcome(root, GSet, "gossip/g_set.py:GSet", gossips=False)
    assert wrong.verdict is Verdict.FAIL
    assert "is missing element" in wrong.seen


@pytest.mark.parametrize("seed", [1, 2, 3])
def test_lin_kv(root: Path, seed: int) -> None:
    """A proxy for lin-kv is linearizable under all faults, and a proxy for seq-kv is not."""
    faults = [FAULTS[name] for name in ("services", "kill", "pause", "loss", "duplicate", "slow")]
    correct = outcome(root, LinKV, "gossip/lin.py:Proxy", faults, seed, store="lin-kv")
    assert correct.verdict is Verdict.PASS, correct.seen
    wrong = outcome(root, LinKV, "gossip/lin.py:Proxy", (), seed, store="seq-kv")
    assert wrong.verdict is Verdict.FAIL
    assert "on key" in wrong.seen
    assert wrong.evidence


def test_every_run_of_lin_kv_writes_early() -> None:
    for seed in range(200):
        workload, random, client = LinKV(), Random(seed), SimpleNamespace(state={})
        assert "write" in [workload.next(client, random).name for _ in range(4)]


@pytest.mark.slow_variations
@pytest.mark.parametrize("seed", [1, 2, 3])
def test_lock(root: Path, seed: int) -> None:
    """Locks on lin-kv are mutually exclusive under all faults, and the buggy ones are caught."""
    faults = [FAULTS[name] for name in ("services", "kill", "pause", "loss", "duplicate", "slow")]
    correct = outcome(root, Lock, "gossip/locks.py:Locks", faults, seed)
    assert correct.verdict is Verdict.PASS, correct.seen
    wrong = outcome(root, Lock, "gossip/locks.py:Careless", (), seed)
    assert wrong.verdict is Verdict.FAIL
    assert "at the same time" in wrong.seen or "rejected a release" in wrong.seen
    apart = outcome(root, Lock, "gossip/locks.py:Forgetful", (), seed)
    assert "at the same time" in apart.seen
    lent = outcome(root, Lock, "gossip/locks.py:Impatient", (), seed)
    assert "at the same time" in lent.seen  # the first holder has crashed


def test_rejected_release_fails(root: Path) -> None:
    """A node that forgets a lock in a crash rejects its holder's release."""
    seen = [
        outcome(root, Lock, "gossip/locks.py:Forgetful", [FAULTS["kill"]], seed).verdict
        for seed in range(3)
    ]
    assert set(seen) == {Verdict.FAIL}
    workload, history = Lock(), History()
    for name, at, error in (("acquire", 0, None), ("release", 20, 22)):
        number = history.begin("c1", name, ("lock 0",), at, "n1")
        history.end(number, at + 10, error=error)
    finding = workload.judge(history, 0).finding
    assert finding.verdict is Verdict.FAIL
    assert "n1 rejected a release with error 22" in finding.sentence
    assert len(finding.evidence) == 2


@pytest.mark.parametrize(
    ("workload", "value", "complaint"),
    [
        (GCounter, "3", "reply.value is a str, but must be int"),
        (GCounter, None, "reply.value is None, but must be int"),
        (GSet, 3, "reply.value is an int, but must be list[int]"),
        (GSet, [1, "2"], "reply.value[1] is a str, but must be int"),
        (LinKV, "3", "reply.value is a str, but must be int | None"),
        (UniqueIds, 0, "reply.id is missing"),
    ],
)
def test_malformed_replies(
    root: Path, workload: type[Workload], value: object, complaint: str
) -> None:
    """A malformed reply fails the node, and the message shows the expected form."""
    result = outcome(root, workload, "gossip/odd.py:Odd", value=value)
    assert result.verdict is Verdict.FAIL
    assert complaint in result.seen
    assert "expected a reply like" in result.seen


# ---- the model of many registers -----------------------------------------------------------------


def lin(text: str) -> Verdict:
    """Check lines of the form `client name args result begin end`. The result `E20` is an error."""
    history = History()
    for line in text.strip().splitlines():
        client, name, args, result, begin, end = line.split()
        number = history.begin(client, name, ast.literal_eval(args), int(begin), "n1")
        if result != "?":
            error = int(result[1:]) if result.startswith("E") else None
            value = None if error else ast.literal_eval(result)
            history.end(number, int(end), value, error)
    return check(history, CasStore).verdict


@pytest.mark.parametrize(
    ("right", "text"),
    [
        (True, "c1 write (1,3) None 0 10\nc2 read (1,) 3 20 30\nc2 read (2,) E20 40 50"),
        (False, "c1 write (1,3) None 0 10\nc2 read (1,) E20 20 30"),
        (True, "c1 write (1,3) None 0 25\nc2 read (1,) E20 20 30"),
        (False, "c1 write (1,3) None 0 10\nc2 read (2,) 3 20 30"),
        (True, "c1 cas (1,3,4) E20 0 10\nc2 cas (1,3,4) E20 20 30"),
        (False, "c1 write (1,3) None 0 10\nc1 cas (1,3,4) E22 20 30"),
        (True, "c1 write (1,3) None 0 10\nc1 cas (1,2,4) E22 20 30"),
        (False, "c1 write (1,3) None 0 10\nc1 cas (1,3,4) E20 20 30"),
        (True, "c1 write (1,3) None 0 10\nc1 cas (1,3,4) None 20 30\nc2 read (1,) 4 40 50"),
        (True, "c1 write (1,3) ? 0 0\nc2 read (1,) E20 40 50\nc2 read (1,) 3 60 70"),
        (False, "c1 write (1,3) ? 0 0\nc2 read (1,) 3 40 50\nc2 read (1,) E20 60 70"),
    ],
)
def test_cas_store_model(right: bool, text: str) -> None:
    """Error 20 is checked like any other result, and keys are independent."""
    assert lin(text) is (Verdict.PASS if right else Verdict.FAIL)
