"""Starting a test's nodes, so that the run ends by verifying their contract."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from typing import ParamSpec

from autograder.maelstrom import driver
from autograder.maelstrom.latency import is_client
from autograder.maelstrom.validation import MessageValidator
from autograder.maelstrom.workload import ClientNames
from autograder.suites.gossip.checks.broadcast_contract import BroadcastContract
from autograder.suites.gossip.checks.contract import Contract
from autograder.suites.gossip.checks.counter_contract import (
    CounterContract,
    PNCounterContract,
    StoredCounterContract,
)
from autograder.suites.gossip.checks.id_contract import IdContract
from autograder.suites.gossip.checks.log_contract import LogContract
from autograder.suites.gossip.checks.transaction_contract import (
    CommittedContract,
    SerialContract,
    UncommittedContract,
)
from autograder.suites.gossip.harness.observations import program_of
from autograder.testkit import Cluster, Event, Member, Run, verify_at_end

_P = ParamSpec("_P")
_SPARE_OPERATIONS = 300  # so that a script allows as much periodic gossip as a workload does
_CONTRACTS: dict[str, type[Contract]] = {
    "unique_ids": IdContract,
    **dict.fromkeys(("broadcast", "broadcast_fast", "broadcast_few"), BroadcastContract),
    "counter": StoredCounterContract,
    "counter_crdt": CounterContract,
    "pn_counter": PNCounterContract,
    **dict.fromkeys(("log", "log_on_lin_kv", "log_efficient"), LogContract),
    "transactions": SerialContract,
    "read_uncommitted": UncommittedContract,
    "read_committed": CommittedContract,
}


def contract_of(cluster: Cluster) -> Contract:
    """Create the contract of the program that the nodes run."""
    return _CONTRACTS[program_of(cluster)](cluster)


def _add_final_check(cluster: Cluster) -> None:
    if program_of(cluster) in _CONTRACTS:  # a chapter may run a program of its own
        verify_at_end(cluster, contract_of(cluster).verify, is_audit=False)


def allow_scripted_messages(cluster: Cluster, validator: MessageValidator, nodes: int) -> None:
    """Raise the message limit with each request. Lost messages are free, because nodes must retry them."""
    for second in range(1, 11):  # gradually, so that a storm reaches the limit early
        asyncio.get_running_loop().call_later(
            second, validator.allow, _SPARE_OPERATIONS / 10, nodes
        )

    def raise_limit(event: Event) -> None:
        if event.kind == "drop":
            validator.limit += 1
        elif event.kind == "send" and is_client(event.node):
            validator.allow(1, nodes)

    cluster.trace.watchers.append(raise_limit)


async def start_pair(cluster: Cluster, program: str) -> list[Member]:
    """Start n1 and n2, without services."""
    validator = MessageValidator(cluster, ClientNames())
    cluster.network.validate = validator.count
    allow_scripted_messages(cluster, validator, nodes=2)
    nodes = [await cluster.start(program, name, ("n1", "n2")) for name in ("n1", "n2")]
    _add_final_check(cluster)
    return nodes


def _with_final_check(start: Callable[_P, Awaitable[Run]]) -> Callable[_P, Awaitable[Run]]:
    async def start_and_verify(*args: _P.args, **options: _P.kwargs) -> Run:
        run = await start(*args, **options)
        _add_final_check(run.cluster)
        return run

    return start_and_verify


set_up, drive = _with_final_check(driver.set_up), _with_final_check(driver.drive)
