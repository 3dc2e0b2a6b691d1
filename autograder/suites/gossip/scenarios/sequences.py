"""Sequences of a walk's steps that it would rarely draw, or would repair with its next steps.

A sequence yields its steps instead of awaiting them, so that a minimized run can skip any of them.
"""

from __future__ import annotations

from collections.abc import Coroutine, Iterator
from random import Random
from typing import Any

from autograder.suites.gossip.harness.calls import JsonBody
from autograder.suites.gossip.scenarios.fault_walks import REWRITES, CrashWalk, Held, NetworkWalk
from autograder.testkit import Member

Steps = Iterator[Coroutine[Any, Any, object]]
_GIVES_UP_WITHIN = 5.0  # seconds, after which no client waits for a reply
_EVICTS_WITHIN, _COMPACTS_WITHIN = 130, 530  # updates


def diverge(walk: NetworkWalk, random: Random) -> Steps:
    """Update both sides of a partition, and restart nodes just before and after they merge."""
    busy, isolated, *rest = random.sample(walk.nodes, len(walk.nodes))
    yield walk.isolate(isolated)
    for node in [busy] * random.randint(2, 5) + [isolated]:
        yield walk.request(node, walk.contract.update(random))
    yield walk.request(isolated, walk.contract.plain_update(random))
    yield walk.restart(*rest, lose_power=True)
    yield walk.heal(random)
    yield walk.sleep(0.6)
    yield walk.restart(busy, lose_power=True)
    yield walk.request(busy, walk.contract.update(random))


def recover_as_bystander(walk: NetworkWalk, random: Random) -> Steps:
    """Restart an up-to-date node in a long partition, after which no update prompts a repair."""
    writer, bystander = random.sample(walk.nodes, 2)
    yield walk.request(writer, walk.contract.plain_update(random))
    yield walk.sleep(2.5)
    yield walk.isolate(bystander)
    yield walk.restart(bystander, lose_power=True)
    yield walk.request(bystander, walk.contract.query(random))
    yield walk.sleep(12)


def recover_with_updates(walk: NetworkWalk, random: Random) -> Steps:
    """Restart the only node that has some updates twice, because a recovery may rewrite its files."""
    yield walk.isolate(node := walk.pick(random))
    for body in walk.contract.related_updates(random):
        yield walk.request(node, body)
    yield walk.restart(node)
    yield walk.restart(node, lose_power=True)
    yield walk.sleep(random.choice((0.6, 2.5, 6)))


def recover_in_brief_outages(walk: NetworkWalk, random: Random) -> Steps:
    """Begin several incarnations with a similar update, and heal while it may still be pending."""
    node = walk.pick(random)
    for cut in None, *walk.one_way_cuts(node.id):
        if cut:
            yield walk.install(*cut)
        yield walk.restart(node)
        yield walk.request(node, walk.contract.plain_update(random))
        yield walk.heal(random)
        yield walk.sleep(1.2)


def delay_across_restart(walk: NetworkWalk, random: Random) -> Steps:
    """Run the walk's action of this name, without any other fault."""
    yield walk.delay_across_restart(random)


def crash_after_read(walk: CrashWalk, random: Random) -> Steps:
    """Crash a node that may have exposed a pending update, and repeat old messages after its next one.

    The node must not mistake them for acknowledgments of that update.
    """
    node, contract = walk.pick(random), walk.contract
    yield walk.request(node, contract.plain_update(random))
    yield walk.sleep(0.6)
    yield walk.isolate(node)
    pending, following = contract.burst(random, 2)
    yield walk.submit(node, pending)
    yield walk.request(node, contract.read_back(pending))
    yield walk.restart(node, lose_power=True)
    yield walk.request(node, following)
    yield walk.duplicate(random)


def retry_after_outage(walk: NetworkWalk, random: Random) -> Steps:
    """Repeat the updates that an isolated node received, after it has had time to give up."""
    yield walk.isolate(node := walk.pick(random))
    bodies = [walk.contract.update(random) for _ in range(4)]
    for body in bodies:
        yield walk.request(node, body)
    yield walk.sleep(_GIVES_UP_WITHIN)
    yield walk.heal(random)
    yield walk.sleep(0.6)
    for body in reversed(bodies):
        if body["type"] != "broadcast":  # no two carry the same message
            yield walk.request(node, body, " again")


def stall_updates(walk: NetworkWalk, random: Random, held: Held, has_rival: bool) -> Steps:
    """Hold some of a node's messages until it has had time to give up, or to guess an outcome.

    A rival makes equal updates, which resemble the node's own, and more after a lock would expire.
    """
    (node, rival), contract = random.sample(walk.nodes, 2), walk.contract
    for body in contract.related_updates(random):  # so that the node's caches are current
        yield walk.request(node, body)
    yield walk.hold(node, held)
    for body in contract.related_updates(random):
        yield walk.submit(node, body)
        if has_rival:
            yield walk.submit(rival, body)
            yield walk.submit(node, contract.read_back(body))
    yield walk.sleep(_GIVES_UP_WITHIN)
    for body in contract.related_updates(random) if has_rival else ():
        yield walk.submit(rival, body)


def grow(walk: CrashWalk, random: Random, size: int) -> Steps:
    """Exceed the sizes at which programs split batches, evict entries and compact files.

    The state is verified after each phase, because a later update or restart often repairs it.
    """
    order, contract = random.sample(walk.nodes, len(walk.nodes)), walk.contract
    first, last = order[0], order[-1]
    began = len(events := walk.cluster.trace.events)

    async def build_backlog(bodies: list[JsonBody], spare: list[JsonBody]) -> None:
        if not await walk.send_burst(first, bodies):
            await walk.send_burst(last, spare)  # it may own the key

    async def crash_in_compaction(bodies: list[JsonBody], skip: int) -> None:
        with walk.killing(lambda access: access.event in REWRITES, skip) as killed:
            await walk.send_burst(first, bodies)
        await walk.recover(*killed, lose_power=skip % 2 == 0)

    yield walk.isolate(last)
    yield build_backlog(contract.burst(random, size), contract.burst(random, size))
    rewrites_files = any(
        each.kind == "disk" and each.access and each.access.event in REWRITES
        for each in events[began:]
    )
    yield walk.verify()
    if first is not last:
        for node in first, last:
            yield walk.send_burst(node, contract.burst(random, _EVICTS_WITHIN))
        yield walk.duplicate(random, since=0)
        yield walk.verify()
    if rewrites_files:
        for skip in 1, 2, 3, 8:
            yield crash_in_compaction(contract.burst(random, min(size, _COMPACTS_WITHIN)), skip)
        yield walk.verify()
    yield from send_boundary_updates(walk, first)


def send_boundary_updates(walk: CrashWalk, node: Member) -> Steps:
    """Send the contract's rare updates, and verify them before and after a power failure."""
    for body in walk.contract.boundary_updates(node.id):
        yield walk.request(node, body)
    yield walk.verify()
    yield walk.restart(*walk.nodes, lose_power=True)
    yield walk.verify()


def meet_edge_cases(walk: CrashWalk, random: Random) -> Steps:
    """Send unusual keys and values, and then crash a node while it restarts."""
    node = walk.pick(random)
    yield walk.request(node, walk.contract.update(random))
    yield from send_boundary_updates(walk, node)
    yield walk.isolate(node)
    yield walk.request(node, walk.contract.update(random))
    yield walk.interrupt_recovery(node, random)
    yield walk.request(node, walk.contract.update(random))
