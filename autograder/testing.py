"""The public interface for writing tests of the labs.

A test is a coroutine function that takes a `Cluster`, and `run_test` runs it on a solution directory.
Each lab's test harness is a namespace that is loaded on first use:

    from autograder.testing import Cluster, raft, run_test

    async def test_failover(cluster: Cluster) -> None:
        group = await raft.start(cluster, 3)
        await cluster.crash(await group.leader())
        await group.agree()

    print(run_test(test_failover, "labs").verdict)

The book's page "Testing API" is the reference. The modules that these names come from are internal.
"""

from __future__ import annotations

import importlib
from pathlib import Path
from types import ModuleType
from typing import TYPE_CHECKING

from autograder.catalog import GIVEN, LABS, REPOSITORY, SUITES, Lab, MissingSuite
from autograder.cluster import rules
from autograder.cluster.cluster import Cluster
from autograder.cluster.crash_points import DIE, GO, CrashDecision, FileAccess, tear
from autograder.cluster.disk import SimulatedDisk
from autograder.cluster.errors import HarnessFault, NodeFault, SessionLost, Unsupported
from autograder.cluster.hosts.base import ExitStatus
from autograder.cluster.member import Member
from autograder.cluster.message_faults import First, is_reply, is_request
from autograder.cluster.network import Hold, InstalledRule, Network
from autograder.cluster.runner.cpu_affinity import CAN_FORK
from autograder.cluster.runner.deadlines import within
from autograder.cluster.runner.decorators import (
    enforces,
    fallback,
    optional,
    points,
    points_of,
    with_seed,
)
from autograder.cluster.runner.discovery import suite_of
from autograder.cluster.runner.final_checks import verify_at_end
from autograder.cluster.runner.recording import with_states
from autograder.cluster.runner.runs import CLOCKS, Outcome, Runner, Settings, Test
from autograder.cluster.runner.variants import GAPS, cases, pairwise, variants
from autograder.cluster.runner.violation import Requirement, Violation, assert_linearizable
from autograder.cluster.scripted_peer import ScriptedPeer
from autograder.cluster.sessions import Session
from autograder.cluster.trace import Event, Message, Trace
from autograder.explorer.injector import no_faults
from autograder.explorer.scenario import Scenario, scenario
from autograder.failure import Failure, Kind, Rule
from autograder.maelstrom.driver import Run, drive
from autograder.maelstrom.load_config import Load
from autograder.maelstrom.nemesis import FAULTS
from autograder.maelstrom.services import Services
from autograder.maelstrom.workloads.broadcast import Broadcast
from autograder.maelstrom.workloads.counters import GCounter, PNCounter
from autograder.maelstrom.workloads.echo import Echo
from autograder.maelstrom.workloads.kafka import Kafka
from autograder.maelstrom.workloads.txn_list_append import TxnListAppend
from autograder.maelstrom.workloads.txn_rw_register import TxnRwRegister
from autograder.maelstrom.workloads.unique_ids import UniqueIds
from autograder.verdict import Verdict

# The harnesses are not listed, so that `import *` works in a handout that lacks some suites.
__all__ = [
    "DIE",
    "FAULTS",
    "GAPS",
    "GIVEN",
    "GO",
    "LABS",
    "REPOSITORY",
    "Broadcast",
    "Cluster",
    "CrashDecision",
    "Echo",
    "Event",
    "ExitStatus",
    "Failure",
    "FileAccess",
    "First",
    "GCounter",
    "HarnessFault",
    "Hold",
    "InstalledRule",
    "Kafka",
    "Kind",
    "Lab",
    "Load",
    "Member",
    "Message",
    "MissingSuite",
    "Network",
    "NodeFault",
    "Outcome",
    "PNCounter",
    "Requirement",
    "Rule",
    "Run",
    "Scenario",
    "ScriptedPeer",
    "Services",
    "Session",
    "SessionLost",
    "SimulatedDisk",
    "Trace",
    "TxnListAppend",
    "TxnRwRegister",
    "UniqueIds",
    "Unsupported",
    "Verdict",
    "Violation",
    "assert_linearizable",
    "cases",
    "drive",
    "enforces",
    "fallback",
    "is_reply",
    "is_request",
    "no_faults",
    "optional",
    "pairwise",
    "points",
    "points_of",
    "rules",
    "run_test",
    "scenario",
    "suite_of",
    "tear",
    "variants",
    "verify_at_end",
    "with_seed",
    "within",
]  # fmt: skip


def run_test(
    test: Test, root: str | Path, *, seed: int = 1, host: str = "process", states: bool = False
) -> Outcome:
    """Run a test with one seed and return its outcome. A failing test does not raise an exception.

    Args:
        test: A coroutine function that takes a `Cluster`.
        root: The solution directory, such as `labs`. Programs such as `"kv/server.py:KVServer"`
            are relative to it.
        seed: The seed of all random choices. In virtual time, the same seed repeats the same run.
        host: How nodes run, as with `pytest --host`. `"process"` gives each node its own process,
            as grading does. `"inline"` runs the nodes in this process without a sandbox, and is
            always used where there is no `fork`, as in a browser. `"thread"` and `"command"` run
            in real time.
        states: Whether to run the test a second time, and record the nodes' fields in `Outcome.states`.

    Raises:
        NotADirectoryError: If `root` is not a directory.
        ValueError: If there is no such host.
    """
    if not Path(root).is_dir():
        raise NotADirectoryError(f"the solution directory {root} is not a directory")
    if host not in CLOCKS:
        raise ValueError(f"unknown host {host!r}; expected one of {', '.join(CLOCKS)}")
    host = host if CAN_FORK else "inline"
    runner = Runner(Settings(Path(root).resolve(), GIVEN, host, CLOCKS[host][0]))
    try:
        outcome = runner.run_once(test, seed)
        return with_states(runner, test, outcome) if states else outcome
    finally:
        runner.close()


def _load_harness(name: str) -> ModuleType:
    """Import a lab's harness. It is a file of the lab's suite, so it is handed out only with it."""
    if name in LABS and (SUITES / name / "public.py").exists():
        return importlib.import_module(f"autograder.suites.{name}.public")
    if name in LABS and not LABS[name].has_suite:
        raise MissingSuite(
            f"{__name__}.{name} is not available, because the tests of lab {name} "
            f"were not handed out in {REPOSITORY}."
        )
    raise AttributeError(f"module {__name__!r} has no attribute {name!r}", name=name)


if TYPE_CHECKING:
    # These lines only give editors the harnesses' types; `_load_harness` needs no list.
    # `distribution/suite_files.py` would follow a `from` import, and put every suite in every handout.
    import autograder.suites.exactly_once.public
    import autograder.suites.kv.public
    import autograder.suites.lease.public
    import autograder.suites.lock.public
    import autograder.suites.mapreduce.public
    import autograder.suites.raft.public
    import autograder.suites.replicated.public
    import autograder.suites.shards.public
    import autograder.suites.storage.public
    import autograder.suites.twopc.public

    exactly_once = autograder.suites.exactly_once.public
    kv = autograder.suites.kv.public
    lease = autograder.suites.lease.public
    lock = autograder.suites.lock.public
    mapreduce = autograder.suites.mapreduce.public
    raft = autograder.suites.raft.public
    replicated = autograder.suites.replicated.public
    shards = autograder.suites.shards.public
    storage = autograder.suites.storage.public
    twopc = autograder.suites.twopc.public
else:
    __getattr__ = _load_harness
