"""Single transactions and scenarios shared by the transaction tests."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from itertools import combinations
from typing import Any

from autograder.base.wording import at
from autograder.checkers import Operation, judge_transactions
from autograder.checkers.history import no_answer
from autograder.suites.gossip import requirements as req
from autograder.suites.gossip.checks.anomalies import availability, requirement_for
from autograder.suites.gossip.checks.transaction_contract import UncommittedContract
from autograder.suites.gossip.explanations import describe_spread
from autograder.suites.gossip.harness.calls import call, last_reply
from autograder.suites.gossip.harness.nodes import start_pair
from autograder.suites.gossip.harness.observations import crashes
from autograder.suites.gossip.harness.outages import long_outage
from autograder.suites.gossip.harness.restarts import each_crash_point, new_group
from autograder.testkit import FAULTS, Cluster, Member, Requirement, Run, Verdict
from labs.node import CallTimeout
from labs.node.errors import RPCError

PARTITION, KILL, LOSS, DUPLICATION = (
    FAULTS[name] for name in ("partition", "kill", "loss", "duplicate")
)
MicroOp = Sequence[Any]
_PARTITION_TIME = 30.0  # seconds
_RETRY_TIME = 1.0  # seconds within which most programs resend a write
_BACKLOG = 300  # transactions that a node executes during the partition
_REWRITTEN_KEYS, _EXPOSED_KEY = (10**6 + 1, 10**6 + 2), 10**6 + 3  # unused by the workload


def client_of(node: str) -> str:
    """Return the name under which the history records a node's client."""
    return f"c{node.removeprefix('n')}"


async def overwrite(cluster: Cluster, node: str, keys: Sequence[int]) -> None:
    """Write unique values to all of `keys` in one transaction, in random order."""
    before = sum(len(each.args) for each in cluster.history)
    order = cluster.random.sample(keys, len(keys))
    await run_txn(cluster, node, *(["w", key, before + n + 1] for n, key in enumerate(order)))


async def check_convergence(
    cluster: Cluster, model: str, nodes: Sequence[str], keys: Sequence[int]
) -> None:
    """Wait ten seconds, then check that all nodes agree and that the history satisfies `model`."""
    await asyncio.sleep(10)
    quiet = cluster.engine.now
    for node in nodes:
        for key in keys:
            await run_txn(cluster, node, ["r", key, None])
    finding, _ = judge_transactions(cluster.history, model, appends=False, quiet=quiet)
    if finding.verdict is Verdict.FAIL:
        raise requirement_for(cluster, finding.anomaly).broken(
            finding.sentence, finding.evidence, finding.cycle, involved=nodes
        )


async def run_txn(cluster: Cluster, node: str, *micros: MicroOp) -> list[list[Any]]:
    """Execute and record a transaction, and return the operations in its reply.

    Each node has one client, so calls for the same node must not overlap.
    """
    history = cluster.history
    number = history.begin(client_of(node), "txn", micros, cluster.engine.now, node)
    try:
        reply = await call(cluster, node, {"type": "txn", "txn": micros})
    except RPCError as error:
        history.end(number, cluster.engine.now, error=error.code)
        raise
    results: list[list[Any]] = reply["txn"]
    history.end(number, cluster.engine.now, results)
    if len(results) != len(micros):
        raise req.SAME_OPERATIONS.broken(
            f"{node} replied {results} to {list(micros)}; expected the same {len(micros)} operations",
            involved=[node],
            rejected=cluster.history[number],
        )
    return results


async def wait_for_value(
    cluster: Cluster, node: str, key: int, value: Any, refused: Any = None
) -> None:
    """Wait until a node reads `value`. Fail if it reads `refused`, the value of a rejected write."""
    seen = None
    for _ in range(100):
        [[_, _, seen]] = await run_txn(cluster, node, ["r", key, None])
        if seen == value:
            return
        if seen is not None and seen == refused:
            last = cluster.history.last(client_of(node))
            raise req.NEVER_COMMITS.broken(
                f"{node} read {seen} under key {key}; expected {value}, "
                f"because the write of {seen} was rejected",
                [last],
                involved=[node],
            )
        await asyncio.sleep(0.1)
    last = cluster.history.last(client_of(node))
    sentence = f"{node} still read {seen} under key {key} after 10 s; expected {value}"
    write = next((op for op in cluster.history if ["w", key, value] in map(list, op.args)), None)
    if write is None:
        requirement = req.REPLICATED if len(cluster.members) > 1 else req.VALID_COMMITS
    else:
        sentence += f", which {write.node} wrote {at(write.returned)}"
        sentence += describe_spread(cluster, value, write.invoked)
        requirement = await _diagnose_missing(cluster, write, key, value)
    requirement = _diagnose_read(cluster, key, seen) or requirement
    raise requirement.broken(sentence, filter(None, [write, last]), involved=[node])


def _diagnose_read(cluster: Cluster, key: int, seen: Any) -> Requirement | None:
    """Return the broken requirement if a wrong read shows a write of a rejected transaction."""
    values = seen if isinstance(seen, list) else [seen]
    rejected = (micro for op in cluster.history if op.error for micro in op.args)
    is_shown = any(
        verb != "r" and each == key and value in values for verb, each, value in rejected
    )
    return req.NEVER_COMMITS if is_shown else None


async def _diagnose_missing(
    cluster: Cluster, write: Operation, key: int, value: Any
) -> Requirement:
    """Return the requirement that a missing write breaks. It is lost only if its own node lacks it."""
    [[_, _, seen]] = await run_txn(cluster, write.node, ["r", key, None])
    if seen == value:
        return req.REPLICATED
    if crashes(cluster, write.invoked, write.node):
        return req.TRANSACTION_SURVIVES
    return req.WRITTEN_VALUES if seen is None else requirement_for(cluster, "G0")


async def check_durable_replication(cluster: Cluster, program: str) -> None:
    """Check that acknowledged writes reach the peer despite power losses, and can be overwritten."""
    nodes = await start_pair(cluster, program)
    async with long_outage(cluster, nodes[0], _PARTITION_TIME):
        for key in range(_BACKLOG):
            await call(cluster, "n1", {"type": "txn", "txn": [["w", 100 + key, key]]})
        for value in range(11, 16):
            await run_txn(cluster, "n1", ["w", 1, value], ["w", 2, 10 * value])
        await cluster.lose_power(nodes[0])
        await cluster.restart(nodes[0])
    await wait_for_value(cluster, "n2", 1, 15)
    await wait_for_value(cluster, "n2", 101, 1)
    await asyncio.sleep(5)  # let n2 acknowledge the updates to n1
    await cluster.lose_power(nodes[1])
    await cluster.restart(nodes[1])
    await wait_for_value(cluster, "n2", 1, 15)
    await wait_for_value(cluster, "n2", 2, 150)
    for node, value in (("n1", 16), ("n2", 17)):
        await run_txn(cluster, node, ["r", 1, None], ["w", 1, value])
        for reader in ("n1", "n2"):
            await wait_for_value(cluster, reader, 1, value)


async def check_same_value_writes(cluster: Cluster) -> None:
    """Check that one of two concurrent transactions wins both keys that they write.

    Each transaction sets one of the keys to the value that it already has.
    """
    first, second = _REWRITTEN_KEYS
    await run_txn(cluster, "n1", ["w", first, 1], ["w", second, 1])
    await wait_for_value(cluster, "n2", second, 1)
    with cluster.network.partition({"n1"}, {"n2"}):
        await run_txn(cluster, "n1", ["w", first, 1], ["w", second, 2])
        await run_txn(cluster, "n2", ["w", first, 3], ["w", second, 1])
    await asyncio.sleep(10)
    for node in ("n1", "n2"):
        reads = await run_txn(cluster, node, ["r", first, None], ["r", second, None])
        values = [value for _, _, value in reads]
        if values not in ([1, 2], [3, 1]):
            raise requirement_for(cluster, "G0").broken(
                f"{node} read {values} from two keys ten seconds after a partition; expected [1, 2] or "
                "[3, 1]. Both keys were 1, then n1 wrote [1, 2] and n2 wrote [3, 1] during the partition",
                [cluster.history.last(client_of(node))],
                involved=[node],
            )


async def check_tied_writes(cluster: Cluster, program: str) -> None:
    """Check that three nodes agree on simultaneous writes, in whichever order they receive them.

    All nodes have the same history, so their logical clocks are equal too.
    """
    names = [node.id for node in await new_group(cluster, program, 3)]
    links = [*combinations(names, 2)]
    for key, order in enumerate((links, links[::-1])):
        cuts = [cluster.network.partition([one], [other]) for one, other in order]
        writes = (run_txn(cluster, name, ["w", key, n]) for n, name in enumerate(names, 1))
        await asyncio.gather(*writes)
        for cut in cuts:
            cut.remove()
            await asyncio.sleep(_RETRY_TIME)
    await UncommittedContract(cluster, patience=10).verify_at_deadline(
        "in a new group, n1, n2 and n3 are isolated, and write 1, 2 and 3 under one key at once",
        "their links heal one after another",
    )


async def check_crash_points(cluster: Cluster, program: str, lag: float = 0.0) -> None:
    """Check that a transaction is atomic across a crash at each of its disk operations.

    For `lag` seconds after a restart, reads may still return null.
    """
    [node] = await new_group(cluster, program, 1)

    async def read() -> list[Any]:
        reads = {"type": "txn", "txn": [["r", 1, None], ["r", 2, None]]}
        return [value for _, _, value in (await call(cluster, node, reads))["txn"]]

    await call(cluster, node, {"type": "txn", "txn": [["w", 1, 5], ["w", 2, 5]]})
    async for when in each_crash_point(
        cluster, node, {"type": "txn", "txn": [["w", 1, 6], ["w", 2, 6]]}
    ):
        values = await read()
        if lag and values == [None, None]:
            await asyncio.sleep(lag)
            values = await read()
        if values not in ([5, 5], [6, 6]):
            raise req.TRANSACTION_SURVIVES.broken(
                f"{node.id} read {values}; expected [5, 5] or [6, 6]. In a new group of one node, it had "
                f"written 5 under two keys, and crashed {when} while it was writing 6 under both",
                rejected=last_reply(cluster, node.id),
            )


async def check_read_value_survives(cluster: Cluster, node: Member) -> None:
    """Check that a value that was read survives a kill, even if its write was not yet acknowledged."""
    body = {"type": "txn", "txn": [["w", _EXPOSED_KEY, 7]]}
    writing = asyncio.ensure_future(cluster.call(node, body))
    await asyncio.sleep(0.002)
    await wait_for_value(cluster, node.id, _EXPOSED_KEY, 7)
    await cluster.crash(node)
    await cluster.restart(node)
    await asyncio.wait([writing])
    await check_read(
        cluster,
        node.id,
        _EXPOSED_KEY,
        7,
        "it read that before it was killed",
        req.TRANSACTION_SURVIVES,
    )


async def check_rejected(cluster: Cluster, node: str, *micros: MicroOp) -> None:
    """Check that a transaction is rejected with a definite error, one that means it had no effect."""
    requirement = req.DEFINITE_ERROR
    try:
        observed = f"replied {await run_txn(cluster, node, *micros)}"
        requirement = req.NEVER_COMMITS
    except CallTimeout:
        observed = "sent a timeout error or no reply"
    except RPCError as error:
        if error.definite:
            return
        observed = f"replied with the indefinite error {error.code}"
    raise requirement.broken(
        f"{node} {observed} to {list(micros)}; expected a definite error",
        [cluster.history.last(client_of(node))],
        involved=[node],
    )


async def check_reads_own_write(cluster: Cluster, node: str, key: int = 10**6) -> None:
    """Check that a read sees its transaction's earlier write, even of the value 0."""
    await run_txn(cluster, node, ["w", key, 5])
    for value in (0, 6):
        [_, [_, _, seen]] = await run_txn(cluster, node, ["w", key, value], ["r", key, None])
        if seen != value:
            raise req.OWN_WRITES.broken(
                f"{node} read {seen} under key {key}; expected {value}, "
                "which the same transaction had just written",
                [cluster.history.last(client_of(node))],
                involved=[node],
            )


async def check_equal_appends(cluster: Cluster, node: str, key: int = 10**6 + 4) -> None:
    """Check that equal appends, in one transaction and in two equal ones, are all applied."""
    for _ in range(2):
        await run_txn(cluster, node, ["append", key, 7], ["append", key, 7])
    await check_read(cluster, node, key, [7] * 4, "two transactions had each appended 7 twice")


async def check_read(
    cluster: Cluster,
    node: str,
    key: int,
    value: Any,
    why: str,
    requirement: Requirement = req.WRITTEN_VALUES,
) -> None:
    """Check that a node reads `value`. The failure message gives `why` as the reason."""
    [[_, _, seen]] = await run_txn(cluster, node, ["r", key, None])
    if (seen or None) != value:
        requirement = _diagnose_read(cluster, key, seen) or requirement
        raise requirement.broken(
            f"{node} read {seen} under key {key}; expected {value}, because {why}",
            [cluster.history.last(client_of(node))],
            involved=[node],
        )


def check_all_committed(run: Run) -> None:
    """Check that every transaction succeeded."""
    failed = next((each for each in run.operations if each.result is None), None)
    if failed is not None:
        request = f"{failed.client}'s {failed} (sent at {failed.invoked / 1e6:.3f} s)"
        raise availability(run.cluster).broken(
            f"{failed.node} {no_answer(failed, request)}; expected every transaction to commit",
            [failed],
            involved=[failed.node],
        )
