"""Starting a test's nodes, so that the run ends by verifying their contract."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from autograder.maelstrom import driver
from autograder.maelstrom.latency import is_client
from autograder.maelstrom.nemesis import Fault
from autograder.maelstrom.validation import MessageValidator
from autograder.maelstrom.workload import ClientNames, Workload
from autograder.suites.gossip.availability import program_of
from autograder.suites.gossip.broadcast_contract import BroadcastContract
from autograder.suites.gossip.contract import Contract
from autograder.suites.gossip.counter_contract import (
    CounterContract,
    PNCounterContract,
    StoredCounterContract,
)
from autograder.suites.gossip.id_contract import IdContract
from autograder.suites.gossip.log_contract import LogContract
from autograder.suites.gossip.transaction_contract import (
    CommittedContract,
    SerialContract,
    UncommittedContract,
)
from autograder.suites.support.final_checks import verify_at_end
from autograder.testing import Cluster, Event, Load, Member, Run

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
        verify_at_end(cluster, contract_of(cluster).verify)


def _limit_messages(cluster: Cluster) -> None:
    """Apply the lab's message limit to a script. Lost messages are free, because nodes must retry them."""
    validator = MessageValidator(cluster, ClientNames())
    validator.allow(_SPARE_OPERATIONS, nodes=2)

    def raise_limit(event: Event) -> None:
        if event.kind == "drop":
            validator.limit += 1
        elif event.kind == "send" and is_client(event.node):
            validator.allow(1, nodes=2)

    cluster.network.validate = validator.count
    cluster.trace.watchers.append(raise_limit)


async def start_pair(cluster: Cluster, program: str) -> list[Member]:
    """Start n1 and n2, without services."""
    _limit_messages(cluster)
    nodes = [await cluster.start(program, name, ("n1", "n2")) for name in ("n1", "n2")]
    _add_final_check(cluster)
    return nodes


async def set_up(cluster: Cluster, workload: Workload, program: str, load: Load) -> Run:
    """Start the services and the nodes of a workload."""
    run = await driver.set_up(cluster, workload, program, load)
    _add_final_check(cluster)
    return run


async def drive(
    cluster: Cluster,
    workload: Workload,
    program: str,
    load: Load,
    faults: Sequence[Fault] = (),
    **options: Any,
) -> Run:
    """Run a workload like `autograder.testing.drive`."""
    run = await driver.drive(cluster, workload, program, load, faults, **options)
    _add_final_check(cluster)
    return run
