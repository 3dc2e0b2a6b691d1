"""The building blocks of a test, which the suites import from here.

`autograder.testing` adds the suites' harnesses to these names, so it is above the suites, and they
cannot import it. All other tests use `autograder.testing`.
"""

from autograder.base.catalog import GIVEN, LABS, REPOSITORY, Lab, MissingSuite
from autograder.base.failure import Action, Failure, Kind, Rejected, Rule
from autograder.base.verdict import Verdict
from autograder.cluster import rules
from autograder.cluster.cluster import Cluster
from autograder.cluster.crash_points import DIE, GO, CrashDecision, FileAccess, tear
from autograder.cluster.disk import SimulatedDisk
from autograder.cluster.errors import HarnessFault, NodeFault, SessionLost, Unsupported
from autograder.cluster.hosts.base import ExitStatus
from autograder.cluster.member import Member
from autograder.cluster.message_faults import First, is_reply, is_request
from autograder.cluster.network import Hold, InstalledRule, Network
from autograder.cluster.runner.deadlines import within
from autograder.cluster.runner.decorators import (
    enforces,
    fallback,
    hardening,
    optional,
    points,
    points_of,
    with_seed,
)
from autograder.cluster.runner.discovery import suite_of
from autograder.cluster.runner.final_checks import verify_at_end
from autograder.cluster.runner.outcome import Outcome
from autograder.cluster.runner.variants import GAPS, cases, pairwise, variants
from autograder.cluster.runner.violation import Requirement, Violation, assert_linearizable
from autograder.cluster.scripted_peer import ScriptedPeer
from autograder.cluster.sessions import Session
from autograder.cluster.trace import Event, Message, Trace
from autograder.explorer.injector import no_faults
from autograder.explorer.scenario import Scenario, scenario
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
from autograder.testkit.single_run import run_test

__all__ = [
    "DIE",
    "FAULTS",
    "GAPS",
    "GIVEN",
    "GO",
    "LABS",
    "REPOSITORY",
    "Action",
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
    "Rejected",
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
    "hardening",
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
]
