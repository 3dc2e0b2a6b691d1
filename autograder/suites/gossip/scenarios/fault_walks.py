"""Random walks over a contract's requests and the faults of the handout's general rules."""

from __future__ import annotations

import asyncio
import math
from collections import defaultdict
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from enum import Enum
from random import Random

from autograder.maelstrom.latency import between_servers
from autograder.maelstrom.nemesis import only_between_servers
from autograder.suites.gossip.checks.anomalies import availability
from autograder.suites.gossip.checks.contract import Contract
from autograder.suites.gossip.harness.calls import JsonBody, describe
from autograder.suites.gossip.harness.outages import other_servers
from autograder.suites.support.scenarios.walks import Walk, action
from autograder.testkit import DIE, GO, CrashDecision, FileAccess, Member, Message, rules
from labs.node import CallTimeout, RPCError

REWRITES = "disk.create", "disk.replace", "disk.remove"
_AT_ONCE = 25  # concurrent requests of a burst
_MAX_COPIES = 15  # old messages of each type that arrive again in one step of a walk
_TRANSIT = 0.002  # seconds for a message to arrive


class Held(Enum):
    """The messages between a node and other servers that the network holds back."""

    SENT = "messages from {}"
    RECEIVED = "messages to {}"
    WRITES = "messages from {}, except reads"
    RETRIES = "messages from {} of one type, that of its next message other than a read"
    OUTCOMES = "messages to {}, except read_ok"


class CrashWalk(Walk):
    """Requests and crashes, which is all that can happen to a single node."""

    def __init__(self, contract: Contract, number: int) -> None:
        super().__init__(contract.cluster)
        self.contract = contract
        self.number = number
        self.nodes = [*self.cluster.members.values()]
        self.has_backlog = False
        self._first_event = len(self.cluster.trace.events)
        self._first_step = len(self.cluster.trace.script)

    async def start(self, random: Random) -> None:
        self.contract.begin_scenario(self.number, random)
        self._favorite = random.choice(self.nodes)
        self.cluster.trace.script += self.contract.earlier_steps
        self._verified_steps = len(self.cluster.trace.script)

    async def verify(self) -> None:
        script, replay = self.cluster.trace.script, self.cluster.replay
        if len(script) == self._verified_steps:
            return
        await self.restart(*(node for node in self.nodes if not node.running))
        self.log("the test reads the state of every node")
        await self.contract.end_scenario()
        self._verified_steps = len(script)
        if replay and replay.plan:
            self.contract.earlier_steps = script[self._first_step :]

    def pick(self, random: Random) -> Member:
        """Choose a running node. One is preferred, because most bugs need several events at a node."""
        return random.choice([n for n in (*self.nodes, *[self._favorite] * 2) if n.running])

    async def attempt(self, node: Member, body: JsonBody) -> RPCError | None:
        """Send a request, wait briefly, and return its error. The contract also sees a later reply."""
        try:
            await self.cluster.call(node, body, self.contract.timeout + _TRANSIT)
        except RPCError as error:
            return error
        return None

    async def request(self, node: Member, body: JsonBody, note: str = "") -> None:
        """Send a request, and check that it fails only if the contract allows that."""
        self.log(f"{node.id} receives {describe(body)}{note}")
        self._check_available(node, body, await self.attempt(node, body))

    async def submit(self, node: Member, body: JsonBody) -> None:
        """Send a request, and continue even if it is still pending."""
        self.log(f"{node.id} receives {describe(body)}")
        with suppress(RPCError):
            await self.cluster.call(node, body, 2 * _TRANSIT)

    def _check_available(self, node: Member, body: JsonBody, error: RPCError | None) -> None:
        contract = self.contract
        if error and node.running and not contract.may_fail(body, error):
            is_silent = isinstance(error, CallTimeout)
            observed = f"no result within {contract.timeout:g} s" if is_silent else repr(error)
            raise availability(self.cluster).broken(
                f"{node.id} returned {observed:.100} for {describe(body)}; expected success",
                involved=[node.id],
            )

    async def send_burst(self, node: Member, bodies: list[JsonBody]) -> bool:
        """Send many updates until one is late or rejected, and return whether all succeeded."""
        size, self.has_backlog = len(bodies), True
        self.log(f"{node.id} receives up to {size} requests like {describe(bodies[0])}")
        for first in range(0, size, _AT_ONCE):
            batch = bodies[first : first + _AT_ONCE]
            errors = await asyncio.gather(*(self.attempt(node, body) for body in batch))
            if self.cluster.engine.virtual:  # in real time, a busy machine can delay a burst
                for body, error in zip(batch, errors, strict=True):
                    self._check_available(node, body, error)
            if any(errors):
                return False
        return True

    async def isolate(self, node: Member) -> None:
        """Partition a node from all other nodes and the services, unless it is the only node."""

    async def duplicate(self, random: Random, since: int | None = None) -> None:
        """Deliver old messages between nodes again: this walk's, or those from the event `since` on."""

    async def restart(self, *nodes: Member, lose_power: bool = False) -> None:
        """Restart nodes, whether or not they are running."""
        for node in nodes:
            cause = "loses power and " if lose_power else "is killed and " if node.running else ""
            self.log(f"{node.id} {cause}restarts")
        if lose_power:
            await self.cluster.lose_power(*nodes)
        await self.cluster.restart(*nodes)

    @contextmanager
    def killing(self, fits: Callable[[FileAccess], bool], skip: int) -> Iterator[list[Member]]:
        """Kill a node `skip` disk operations after its first one that fits. Yield a list for that node."""
        killed: list[Member] = []
        seen: list[str] = []
        is_active = True

        def rule(access: FileAccess) -> CrashDecision:
            if is_active and not killed and (access.node in seen if seen else fits(access)):
                seen.append(access.node)
                if len(seen) > skip:
                    killed.append(self.cluster.members[access.node])
                    self.log(f"{access.node} is killed just before {access.description}")
                    return DIE
            return GO

        self.cluster.on_file(rule)
        yield killed
        is_active = False

    @action(6, always=True)
    async def update(self, random: Random) -> None:
        await self.request(self.pick(random), self.contract.update(random))
        await asyncio.sleep(random.choice((0, _TRANSIT, _TRANSIT, 0.15)))

    @action(3)
    async def query(self, random: Random) -> None:
        await self.request(self.pick(random), self.contract.query(random))

    @action(2)
    async def overlap(self, random: Random) -> None:
        if self.contract.allows_overlap:
            kinds = self.contract.update, self.contract.update, self.contract.query
            pairs = [(self.pick(random), kind(random)) for kind in random.choices(kinds, k=3)]
            await asyncio.gather(*(self.request(*pair, ", one of three at once") for pair in pairs))

    @action(0.4)
    async def burst(self, random: Random) -> None:
        node, size = self.pick(random), random.choice((12, 35, 70))
        await self.send_burst(node, self.contract.burst(random, size))

    @action(1)
    async def wait(self, random: Random) -> None:
        # A program may retry each update of a backlog separately, which is slow to simulate.
        await self.sleep(0.6 if self.has_backlog else random.choice((0.6, 1.2, 2.5, 6)))

    async def sleep(self, seconds: float) -> None:
        """Let time pass."""
        self.log(f"{seconds:g} s pass")
        await asyncio.sleep(seconds)

    @action(1)
    async def crash(self, random: Random) -> None:
        await self.restart(node := self.pick(random), lose_power=random.random() < 0.7)
        if random.random() < 0.6:
            await self.request(node, self.contract.update(random))

    @action(1)
    async def crash_in_update(self, random: Random) -> None:
        node, victim = self.pick(random), self.pick(random)
        with self.killing(
            lambda access: access.node == victim.id, random.choice((1, 1, 2, 3))
        ) as killed:
            await self.request(node, self.contract.update(random))
            await asyncio.sleep(_TRANSIT)
        await self.recover(*killed, lose_power=random.random() < 0.6)

    async def recover(self, *killed: Member, lose_power: bool) -> None:
        """Restart nodes that were killed between two disk operations.

        Only an edge case keeps their unsynced data, because a later power failure can still undo it.
        """
        await self.restart(*killed, lose_power=lose_power or not self.contract.has_edge_cases)

    @action(0.2)
    async def crash_in_recovery(self, random: Random) -> None:
        if self.contract.has_edge_cases:
            await self.interrupt_recovery(self.pick(random), random)

    async def interrupt_recovery(self, node: Member, random: Random) -> None:
        """Cut a node's power. If it changes a file as it restarts, crash it at each next operation."""

        def is_change(access: FileAccess) -> bool:
            return access.node == node.id and access.event in (*REWRITES, "disk.append")

        for skip in 1, 2, 3:
            with self.killing(is_change, skip) as killed:
                await self.restart(node, lose_power=True)
            if not killed:
                return
            await self.restart(node, lose_power=skip == 3)
            await self.request(node, self.contract.query(random))


class NetworkWalk(CrashWalk):
    """A walk on several nodes, which adds the faults of the network."""

    def __init__(self, contract: Contract, number: int) -> None:
        super().__init__(contract, number)
        self._hold = self.cluster.network.hold(between_servers, 0)
        self._has_faults = False

    async def verify(self) -> None:
        await self.heal(Random(0))
        await self.release(Random(0))
        await super().verify()

    async def install(self, rule: rules.Rule, what: str) -> None:
        """Begin a fault of the network."""
        self.log(what)
        self._has_faults = True
        self.cluster.network.rule(rule, what=what)

    async def isolate(self, node: Member) -> None:
        rest = other_servers(self.cluster, node.id)
        await self.install(rules.partition([node.id], rest), f"{node.id} is isolated")

    @action(1.5)
    async def partition(self, random: Random) -> None:
        await self.isolate(self.pick(random))

    @action(1.5)
    async def cut(self, random: Random) -> None:
        node = self.pick(random).id
        peer = random.choice([name for name in self.cluster.members if name != node])
        link = rules.partition([node], [peer]), f"messages between {node} and {peer} are lost"
        await self.install(*random.choice((*self.one_way_cuts(node), link)))

    def one_way_cuts(self, node: str) -> list[tuple[rules.Rule, str]]:
        """Return the rules that drop a node's outgoing and its incoming messages, with their labels."""
        rest = other_servers(self.cluster, node)
        return [
            (rules.cut([node], rest), f"messages from {node} to servers are lost"),
            (rules.cut(rest, [node]), f"messages from servers to {node} are lost"),
        ]

    @action(0.7)
    async def reorder(self, random: Random) -> None:
        if not self._has_faults:
            what = "messages between servers take up to 700 ms"
            await self.install(only_between_servers(rules.delay(0, 0.7)), what)

    @action(1.5, always=True)
    async def heal(self, random: Random) -> None:
        if self._has_faults:
            self.log("the network heals")
            self._has_faults = False
            self.cluster.network.heal()

    @action(1.5)
    async def delay_update(self, random: Random) -> None:
        await self.release(random)
        node, limit = self.pick(random), random.choice((1, 2, 4, 12))
        await self.hold(node, random.choice([*Held]), limit)
        await self.request(node, self.contract.update(random))

    async def hold(self, node: Member, held: Held, limit: float = math.inf) -> None:
        """Hold back up to `limit` messages of a node until the next `release`."""
        first_type = ""

        def fits(message: Message) -> bool:
            nonlocal first_type
            end = message.dest if held in (Held.RECEIVED, Held.OUTCOMES) else message.src
            if end != node.id or not between_servers(message):
                return False
            if message.type in ("read", "read_ok"):
                return held in (Held.SENT, Held.RECEIVED)
            first_type = first_type or message.type
            return held is not Held.RETRIES or message.type == first_type

        number = f"the next {limit} of the" if limit < math.inf else "all"
        self.log(f"the network holds back {number} {held.value.format(node.id)}")
        self._hold = self.cluster.network.hold(fits, limit)

    @action(1)
    async def release(self, random: Random) -> None:
        self._hold.stop()
        if held := self._hold.messages:
            self.log("the held messages arrive, in random order")
            self._hold.release(*random.sample(held, len(held)))
            await asyncio.sleep(_TRANSIT)

    @action(1.5)
    async def duplicate(self, random: Random, since: int | None = None) -> None:
        cluster, old = self.cluster, defaultdict(list)  # by type, or periodic ones would dominate
        for event in cluster.trace.events[self._first_event if since is None else since :]:
            # Services and callers would ignore their duplicates, so they get none.
            sent = event.message if event.kind == "send" and event.node in cluster.members else None
            if sent and sent.in_reply_to is None and sent.dest in cluster.members:
                old[sent.type].append(sent)
        if old:
            self.log("late duplicates of earlier messages between nodes arrive")
            for messages in old.values():
                for message in random.sample(messages, min(len(messages), _MAX_COPIES)):
                    cluster.deliver_at(cluster.engine.now, message)
            await asyncio.sleep(_TRANSIT)

    @action(0.5)
    async def stop_or_start(self, random: Random) -> None:
        if down := [node for node in self.nodes if not node.running]:
            await self.restart(*down)
        else:
            node = self.pick(random)
            self.log(f"{node.id} loses power and stays down")
            await self.cluster.lose_power(node)

    @action(0.5)
    async def crash_sending(self, random: Random) -> None:
        node, victim = self.pick(random), self.pick(random)
        crashed = self.cluster.crash_sending(victim, between_servers)
        await self.request(node, self.contract.update(random))
        if not crashed.cancel():
            self.log(f"{victim.id} is killed right after it sends {crashed.result().type}")
            await self.restart(victim, lose_power=True)

    @action(0.5)
    async def delay_across_restart(self, random: Random) -> None:
        """Deliver a message of a node's previous incarnation just ahead of one of the new incarnation."""
        node, network = self.pick(random), self.cluster.network

        def may_write(message: Message) -> bool:
            return message.src == node.id and between_servers(message) and message.type != "read"

        self.log(f"the network holds back the next message from {node.id}, other than a read")
        with network.hold(may_write, 1) as old:
            await self.request(node, self.contract.update(random))
        await self.restart(node)
        with network.hold(may_write, 1) as new:
            request = asyncio.ensure_future(self.request(node, self.contract.update(random)))
            await asyncio.sleep(10 * _TRANSIT)
        self.log(f"the held message arrives, ahead of the next one from {node.id}")
        old.release()
        new.release()
        await request
