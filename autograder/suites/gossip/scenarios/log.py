"""Scripted clients, scenarios and checks shared by the log tests."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from random import Random
from typing import Any

from autograder.checkers import Operation
from autograder.checkers.history import no_answer
from autograder.maelstrom import driver
from autograder.maelstrom.latency import between_servers
from autograder.maelstrom.workload import Client, Request
from autograder.suites.gossip import requirements as req
from autograder.suites.gossip.checks.log_contract import LogContract
from autograder.suites.gossip.checks.log_polls import (
    POLL_LAG,
    POLL_LAG_AFTER_FAULT,
    check_lone_message,
    poll_all,
)
from autograder.suites.gossip.checks.log_replies import check_listings, check_messages
from autograder.suites.gossip.checks.workloads import check_history
from autograder.suites.gossip.harness.calls import attempt, call, last_reply
from autograder.suites.gossip.harness.nodes import drive, set_up
from autograder.suites.gossip.harness.outages import other_servers
from autograder.suites.gossip.harness.restarts import each_crash_point, new_group
from autograder.suites.gossip.scenarios.broadcast_faults import FaultScript
from autograder.testkit import Cluster, Kafka, Load, Member, Message, Run, rules, within
from labs.node import RPCError

_REPLY_TIMEOUT = 5.0  # seconds, without faults
_MIN_SUCCESS_RATE = 0.99  # without faults

# messages for one key, and how many are sent concurrently
_MANY_MESSAGES, _BATCH_SIZE = (500, 50)
RECOVERY_TIME = 5.0  # seconds after a fault until every node must accept messages
_IDENTICAL_ROUNDS = 10
_LONG_LOG = 300  # messages
_FORWARDING_TIME = 0.2  # seconds for which a send may wait in a batch before its owner is killed
_SLOW_LINK_DELAY = 0.02  # seconds


async def run_kafka(
    cluster: Cluster, program: str, load: Load, *plans: FaultScript, keys: int = 8
) -> Run:
    """Run the kafka workload on `keys` keys while executing the fault scripts in `plans` in order."""

    async def run_scripts() -> None:
        await asyncio.sleep(0.3)
        for plan in plans:
            await plan(cluster)

    meanwhile = asyncio.ensure_future(run_scripts())
    run = await drive(cluster, Kafka(keys, rising=True), program, load)
    await meanwhile
    return run


def check_availability(run: Run) -> None:
    """Check that at least 99 of 100 operations succeeded."""
    run.cluster.count_rounds()
    failed = [op for op in run.operations if op.returned is None or op.error is not None]
    if len(failed) > (1 - _MIN_SUCCESS_RATE) * len(run.operations):
        first = failed[0]
        request = f"{first.client}'s {first} (sent at {first.invoked / 1e6:.3f} s)"
        raise req.LOG_AVAILABLE.broken(
            f"{len(failed)} of {len(run.operations)} operations failed without any fault; expected "
            f"at least {_MIN_SUCCESS_RATE:.0%} to succeed. First failure: {first.node} "
            f"{no_answer(first, request)}",
            [first],
            involved=[first.node],
        )


async def check_accepts_sends(run: Run) -> None:
    """Check that every node accepts messages for old and new keys after the last fault."""
    old = sorted({each.args[0] for each in run.operations if each.name == "send"})
    for node in run.nodes:
        for key in [*old[:6], *(f"{node.id}-{number}" for number in range(6))]:
            body = {"type": "send", "key": key, "msg": 0}
            what = f"{node.id} acknowledges a send for the key {key!r} after the last fault"
            try:
                with req.LOG_AVAILABLE.checking(involved=[node.id]):
                    await within(
                        _REPLY_TIMEOUT, run.cluster.call(node, body, 2 * _REPLY_TIMEOUT), what
                    )
            except RPCError as error:
                raise req.LOG_AVAILABLE.broken(
                    f"{node.id} replied to a send for the key {key!r} with error {error.code} ({error}) "
                    "after the last fault; expected send_ok",
                    involved=[node.id],
                ) from None


def check_message_limit(run: Run, most: float) -> None:
    """Check the history and availability, and that servers sent at most `most` messages per request.

    Every poll counts as a request, including those of a client that drains the logs.
    """
    check_history(run)
    check_availability(run)
    requests = sum(count() for count in run.names.asked.values())
    sent = run.net()["servers"]["send-count"] / requests
    if sent > most:
        raise req.CHEAP_LOG.broken(
            f"nodes and services sent each other {sent:.2f} messages per operation; "
            f"expected at most {most:g}"
        )


# --- scripted clients and scenarios ---


class Script:
    """Clients that a test controls directly: one per node, plus a second one at the first node."""

    def __init__(self, run: Run) -> None:
        self.run = run
        self.clients = [driver.new_client(run, number) for number in range(len(run.nodes) + 1)]

    async def attempt(self, client: Client, name: str, *args: Any) -> Operation:
        """Perform an operation that may fail, and return its record in the history."""
        client_id = client.id  # the client is renamed if it gets no reply
        await client.do(self.run.workload, Request(name, args))
        return self.run.cluster.history.last(client_id, name, args)

    async def ask(self, client: Client, name: str, *args: Any) -> Any:
        """Perform an operation that must succeed, and return its result."""
        client_id = client.id
        op = await self.attempt(client, name, *args)
        if op.returned is None or op.error is not None:
            observed = no_answer(op, f"{client_id}'s {op}")
            raise req.LOG_AVAILABLE.broken(
                f"{op.node} {observed}; expected success without a fault", [op], involved=[op.node]
            )
        return op.result

    def any(self) -> Client:
        """Return a random client."""
        return self.run.cluster.random.choice(self.clients)


async def start_script(cluster: Cluster, program: str, nodes: int = 1) -> Script:
    """Start nodes of a program, and return scripted clients for them."""
    return Script(await set_up(cluster, Kafka(rising=True), program, Load(nodes=nodes)))


async def commit_at_random_nodes(script: Script) -> None:
    """Commit offsets of several keys out of order, and list them, through random clients."""
    keys = [f"k{number}" for number in range(1, 7)]
    offsets: dict[str, list[int]] = {key: [] for key in keys}
    for message in range(1, 31):
        key = keys[message % len(keys)]
        offset = await script.ask(script.clients[0], "send", key, message)
        offsets[key].append(offset)
    for step in (0, 3, 1, 4):
        for key in keys:
            await script.ask(script.any(), "commit_offsets", {key: offsets[key][step]})
            await script.ask(script.any(), "list_committed_offsets", (key, "nothing"))
        await _list_at_every_client(script, keys)


async def commit_concurrently(script: Script, times: int = 5) -> None:
    """Have all clients commit offsets of their own keys concurrently, then list all keys."""
    keys = [f"{client.node}-{number}" for number, client in enumerate(script.clients)]
    for message in range(1, times + 1):
        committing = []
        for number, (client, key) in enumerate(zip(script.clients, keys, strict=True)):
            offset = await script.ask(client, "send", key, 1000 * number + message)
            committing.append((client, "commit_offsets", {key: offset}))
        await asyncio.gather(*(script.ask(*each) for each in committing))
        await _list_at_every_client(script, keys)


async def check_long_log(script: Script) -> None:
    """Check that polls return all messages of a log that is too long for one reply."""
    cluster, [node, *_] = script.run.cluster, script.run.nodes
    for message in range(_LONG_LOG):
        await call(cluster, node, {"type": "send", "key": "long", "msg": message})
    await LogContract(cluster, POLL_LAG).verify_at_deadline()


async def check_identical_messages(run: Run) -> None:
    """Check that equal messages, sent concurrently to all nodes and repeatedly, get distinct offsets."""
    body = {"type": "send", "key": "twins", "msg": 7}
    for _ in range(_IDENTICAL_ROUNDS):
        await asyncio.gather(*(attempt(run.cluster, node, body) for node in run.nodes))
    check_messages(run.cluster)


async def check_appended_once(run: Run) -> None:
    """Check that a `send` is appended at most once if a peer is killed before its reply arrives.

    The node that received the `send` may have forwarded it to that peer. All of the peer's messages
    are lost for a while, because the first one may be unrelated, such as a periodic fetch.
    """
    cluster, [first, second] = run.cluster, run.nodes
    for key in ("once", "and once more"):
        # one of them may have to forward it
        for sender, other in ((first, second), (second, first)):
            body = {"type": "send", "key": key, "msg": run.nodes.index(sender)}
            with cluster.network.cut([other.id], [sender.id]):
                sending = asyncio.ensure_future(attempt(cluster, sender, body))
                await asyncio.sleep(_FORWARDING_TIME)
                await cluster.crash(other)
            await cluster.restart(other)
            if not await sending:
                await asyncio.sleep(RECOVERY_TIME)
    await LogContract(cluster, POLL_LAG_AFTER_FAULT).verify_at_deadline(
        "both nodes crash several times, possibly in the middle of a write",
        "each node receives sends, during which the other's replies are lost and it is killed",
    )


async def check_replies_match_log(run: Run) -> None:
    """Check that the log matches the replies of a node that could send but not receive."""
    cluster = run.cluster
    for deaf in run.nodes:
        # so that another node owns some
        keys = [f"{number} deaf {deaf.id}" for number in range(12)]
        with cluster.network.cut(other_servers(cluster, deaf.id), [deaf.id]):
            sends = ({"type": "send", "key": key, "msg": 1} for key in keys)
            await asyncio.gather(*(attempt(cluster, deaf, body) for body in sends))
        await LogContract(cluster, POLL_LAG_AFTER_FAULT).verify_at_deadline(
            f"{deaf.id} receives sends, while all messages from servers to it are lost"
        )


async def check_overtaken_send(run: Run) -> None:
    """Check that a `send` is appended at most once if many others follow it before its retry."""
    cluster, [deaf, other, *_] = run.cluster, run.nodes
    with cluster.network.cut(other_servers(cluster, deaf.id), [deaf.id]):
        sends = []
        for message, node in enumerate([deaf, *[other] * _BATCH_SIZE]):
            body = {"type": "send", "key": "overtaken", "msg": message}
            sends.append(asyncio.ensure_future(attempt(cluster, node, body)))
            await asyncio.sleep(0.01)
    await asyncio.gather(*sends)
    await LogContract(cluster, POLL_LAG_AFTER_FAULT).verify_at_deadline(
        f"{deaf.id} receives a send, while messages from servers to it are briefly lost",
        f"meanwhile, {other.id} receives {_BATCH_SIZE} more sends for that key",
    )


async def check_isolated_commits(run: Run) -> None:
    """Check that an isolated node lists no stale offset and acknowledges no commit that is then lost."""
    cluster, [near, far, *_] = run.cluster, run.nodes

    async def ask(node: Member, type: str, **fields: Any) -> None:
        await attempt(cluster, node, {"type": type, **fields})

    sends = ({"type": "send", "key": key, "msg": 1} for key in ("near", "near", "far"))
    old, new, own = [(await call(cluster, near, body))["offset"] for body in sends]
    await ask(near, "commit_offsets", offsets={"near": old})
    await ask(far, "list_committed_offsets", keys=["near"])
    with cluster.network.partition([far.id], other_servers(cluster, far.id)):
        await ask(near, "commit_offsets", offsets={"near": new})
        await asyncio.gather(
            ask(far, "list_committed_offsets", keys=["near"]),
            ask(far, "commit_offsets", offsets={"far": own}),
        )
    await ask(near, "list_committed_offsets", keys=["far"])
    check_listings(cluster)


async def check_many_messages(run: Run) -> None:
    """Check hundreds of concurrent sends to one key, and that they hide no message of another key."""
    cluster, node = run.cluster, run.nodes[0]

    async def send(key: str, number: int) -> int:
        return await attempt(cluster, node, {"type": "send", "key": key, "msg": number})

    total = await send("seldom", 1)
    for first in range(0, _MANY_MESSAGES, _BATCH_SIZE):
        sending = (send("often", number) for number in range(first, first + _BATCH_SIZE))
        total += sum(await asyncio.gather(*sending))
    total += await send("seldom", 2)
    if total < _MIN_SUCCESS_RATE * _MANY_MESSAGES:
        raise req.LOG_AVAILABLE.broken(
            f"{node.id} acknowledged {total} of {_MANY_MESSAGES + 2} sends without any fault; "
            f"expected at least {_MIN_SUCCESS_RATE:.0%}",
            involved=[node.id],
        )
    await LogContract(cluster, POLL_LAG).verify_at_deadline()


async def check_crash_points(cluster: Cluster, program: str) -> None:
    """Check that acknowledged sends and commits survive a crash at each disk operation."""
    [node] = await new_group(cluster, program, 1)
    await call(cluster, node, {"type": "send", "key": "k", "msg": 1})
    sends = ({"type": "send", "key": "c", "msg": message} for message in range(3))
    _, old, new = [(await call(cluster, node, body))["offset"] for body in sends]
    await call(cluster, node, {"type": "commit_offsets", "offsets": {"c": old}})
    for request in (
        {"type": "send", "key": "k", "msg": 2},
        {"type": "commit_offsets", "offsets": {"c": new}},
    ):
        async for when in each_crash_point(cluster, node, request):
            if (polled := await poll_all(cluster, node, "k")) not in ([1], [1, 2]):
                await asyncio.sleep(POLL_LAG_AFTER_FAULT)  # until then, polls may lag
                polled = await poll_all(cluster, node, "k")
            crash = f"and crashed {when} while it was handling a {request['type']}"
            if polled not in ([1], [1, 2]):
                await check_lone_message(cluster, node)
                raise req.LOG_SURVIVES.broken(
                    f"polls of {node.id} returned {polled}; expected [1] or [1, 2]. In a new group of one "
                    f"node, it had acknowledged message 1, {crash}"
                )
            reply = await call(cluster, node, {"type": "list_committed_offsets", "keys": ["c"]})
            if reply["offsets"].get("c") not in (old, new):
                raise req.LOG_SURVIVES.broken(
                    f"{node.id} listed {reply['offsets']}; expected offset {old} or {new}. In a new "
                    f"group of one node, it had acknowledged the commit of offset {old}, {crash}",
                    rejected=last_reply(cluster, node.id),
                )


async def check_commit_visible(run: Run) -> None:
    """Check that a node lists an offset just committed elsewhere, even if an older list is pending."""
    cluster, [first, second, *_] = run.cluster, run.nodes

    def slow(message: Message, random: Random) -> Sequence[float]:
        far = between_servers(message) and second.id in (message.src, message.dest)
        return (_SLOW_LINK_DELAY,) if far else rules.PASS

    body = {"type": "list_committed_offsets", "keys": ["late"]}
    for number in range(3):
        sending = call(cluster, first, {"type": "send", "key": "late", "msg": number})
        offset = (await sending)["offset"]
        with cluster.network.rule(
            slow, what=f"messages between {second.id} and other servers are delayed"
        ):
            listing = asyncio.create_task(call(cluster, second, body))
            await asyncio.sleep(1.2 * _SLOW_LINK_DELAY)
            await call(cluster, first, {"type": "commit_offsets", "offsets": {"late": offset}})
            await call(cluster, second, body)
            await listing
        check_listings(cluster)


async def _list_at_every_client(script: Script, keys: list[str]) -> None:
    for client in script.clients:
        await script.ask(client, "list_committed_offsets", tuple(keys))


async def check_commit_never_decreases(script: Script) -> None:
    """Check that a lower commit does not replace a higher one after a power loss."""
    cluster, [node, *_] = script.run.cluster, script.run.nodes
    offsets = [
        (await call(cluster, node, {"type": "send", "key": "c", "msg": n}))["offset"]
        for n in range(6)
    ]
    other = (await call(cluster, node, {"type": "send", "key": "d", "msg": 0}))["offset"]
    for committed in ({"c": offsets[4]}, {"c": offsets[1], "d": other}):
        await call(cluster, node, {"type": "commit_offsets", "offsets": committed})
    await cluster.lose_power(node)
    await cluster.restart(node)
    await call(cluster, node, {"type": "list_committed_offsets", "keys": ["c"]})
    check_listings(cluster)
