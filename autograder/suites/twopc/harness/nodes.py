"""Starting the student's servers and clerks, and the faults that several test modules inject."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from typing import Any, TypeVar

import msgspec

from autograder.base.catalog import SUITES
from autograder.base.wording import short
from autograder.suites.support.groups.fake_log import ASK, FAKE_LOG, PATIENT_ASK
from autograder.suites.support.groups.fake_raft import Server, start_server
from autograder.suites.support.operations.requests import DEPOSED
from autograder.suites.support.own_layers.own_group import OWN_LOG, OwnGroup, start_own_group
from autograder.suites.twopc import requirements as req
from autograder.suites.twopc.checks.ledger import COORDINATOR, GROUPS, group_of_server
from autograder.suites.twopc.harness.group import SteeredGroup
from autograder.testkit import Cluster, InstalledRule, Member, Session, rules
from labs.node import CallTimeout, Unavailable

_CLIENT = f"{SUITES}/twopc/apps/users.py:Client"
_PARTICIPANT, _COORDINATOR = "twopc/participant.py:Participant", "twopc/coordinator.py:Coordinator"
_MESSAGE_NAMES = {
    "prepare_ok": "vote",
    "commit_ok": "acknowledgment",
    "abort_ok": "acknowledgment",
    "transact_ok": "outcome",
    "get_ok": "reply to a Get",
}
INVARIANTS = "What must always hold"  # a section of the handout
NOT_LEADER = Unavailable.code, CallTimeout.code, DEPOSED  # `Ask` then tries another server
# A coordinator may abort any undecided transaction, as a periodic recovery does. So a transaction without
# conflicts or faults has several attempts to commit, with a pause in seconds between them.
COMMIT_ATTEMPTS, RETRY_PAUSE = 4, 0.037
HOUR = 3_700.0  # seconds; a little more, so that it outlasts a timeout of one hour

ValueT = TypeVar("ValueT")


def server_names(group: str, number: int) -> list[str]:
    """Return the names of a group's servers: `A1`, `A2` and so on."""
    return [f"{group}{n + 1}" for n in range(number)]


def config(coordinators: int = 1, replicas: int = 1) -> dict[str, Any]:
    """Return the option from which a node creates its `Config`, given the sizes of the groups."""
    return {
        "$load": "twopc/config.py:Config",
        "coordinator": server_names(COORDINATOR, coordinators),
        "groups": {group: server_names(group, replicas) for group in GROUPS},
    }


async def _start_servers(
    cluster: Cluster, program: str, group: str, number: int, **options: Any
) -> Sequence[Server]:
    # There are at least three peers, because the fake log of a lone server commits without the test.
    peers = tuple(server_names(group, max(number, 3)))
    starting = (start_server(cluster, program, id, peers, **options) for id in peers[:number])
    return await asyncio.gather(*starting)


async def start_participant(cluster: Cluster, group: str = "A", number: int = 1) -> SteeredGroup:
    """Start a participant group of `number` servers on the fake log."""
    servers = await _start_servers(cluster, _PARTICIPANT, group, number, log=FAKE_LOG)
    return SteeredGroup(cluster, servers)


async def start_coordinator_servers(
    cluster: Cluster, number: int, replicas: int = 1, log: Mapping[str, str] = FAKE_LOG
) -> Sequence[Server]:
    """Start `number` servers of the coordinator, for participant groups of `replicas` servers."""
    options = {"log": log, "ask": ASK, "config": config(number, replicas)}
    return await _start_servers(cluster, _COORDINATOR, COORDINATOR, number, **options)


async def start_own(cluster: Cluster, group: str, coordinators: int, replicas: int) -> OwnGroup:
    """Start the coordinator or a participant group on the student's own `Rsm` and Raft."""
    if group != COORDINATOR:
        return await start_own_group(
            cluster, _PARTICIPANT, server_names(group, replicas), log=OWN_LOG
        )
    options = {"log": OWN_LOG, "ask": PATIENT_ASK, "config": config(coordinators, replicas)}
    return await start_own_group(
        cluster, _COORDINATOR, server_names(group, coordinators), **options
    )


async def start_clerks(
    cluster: Cluster,
    number: int,
    coordinators: int = 1,
    replicas: int = 1,
    is_patient: bool = False,
) -> list[Session]:
    """Start `number` of the student's clerks in up to two processes. A real log needs patient ones."""
    options: dict[str, Any] = {"ask": PATIENT_ASK} if is_patient else {}
    return await cluster.clients(number, _CLIENT, config=config(coordinators, replicas), **options)


def field_of(reply: Mapping[str, Any], name: str, type: type[ValueT]) -> ValueT:
    """Return a field of a reply, or fail the test if it is missing or has another type."""
    try:
        return msgspec.convert(reply.get(name), type)
    except msgspec.ValidationError:
        raise req.WELL_FORMED.broken(
            f"a server replied with {short(reply)}; expected a reply with the field `{name}`, as in "
            "messages.py"
        ) from None


def lose(cluster: Cluster, group: str, *types: str) -> InstalledRule:
    """Drop the messages of these types that a group sends or receives."""
    names = dict.fromkeys(_MESSAGE_NAMES.get(type, type.title()) for type in types)
    direction = "from" if types[0].endswith("_ok") else "to"
    return cluster.network.rule(
        lambda message, random: (
            rules.LOST
            if message.type in types and group in map(group_of_server, (message.src, message.dest))
            else rules.PASS
        ),
        what=f"every {' and '.join(names)} {direction} {group} is lost",
    )


@contextmanager
def in_time(cluster: Cluster, reply: str) -> Iterator[None]:
    """Require that a lone request gets its reply within 0.1 s. Real time is too inexact for that."""
    begin = cluster.now
    yield
    seconds = cluster.now - begin
    limit = 0.1 + 0.02  # with time for the network and the log
    assert seconds < limit or not cluster.engine.virtual, (
        f"{reply} came after {seconds:.2f} s; expected it within 0.1 s"
    )


async def wait_an_hour(cluster: Cluster, member: Member, steps: int = 10) -> None:
    """Let an hour pass, in which a node is so slow that it takes only about `steps` steps.

    A node that retries makes one attempt in about two steps. This outlasts limits on both time and
    attempts, at a fraction of the cost of a full-speed run. In real time, it returns at once.
    """
    if cluster.engine.virtual:
        delay = 2 * HOUR / steps
        cluster.allow(cluster.now + 3 * HOUR)
        cluster.slow(member, delay)
        await asyncio.sleep(HOUR)
        cluster.slow(member, 0)
        await asyncio.sleep(delay)  # the last delayed step


async def keeps_sending(
    cluster: Cluster, last_sent: Callable[[], float], seconds: float, limit: float
) -> bool:
    """Wait for `seconds`, but return False as soon as a sender has been silent for `limit` seconds.

    An outage can end just after any attempt, so a longer silence would miss a deadline of `limit`.
    """
    begin = cluster.now
    while (now := cluster.now) < begin + seconds:
        silence = now - max(last_sent(), begin)
        if silence > limit:
            return False
        await asyncio.sleep(min(limit - silence, begin + seconds - now) + 0.001)
    return True
