"""Step 3: each operation is executed exactly once, whichever server receives the retry."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Iterator
from functools import partial
from itertools import count
from pathlib import Path

from autograder.checkers import KeyValue
from autograder.suites.replicated import requirements as req
from autograder.suites.replicated.harness.group import FAILOVER_LIMIT, FIRST_LIMIT, start_core_group
from autograder.suites.replicated.harness.servers import ONCE_SERVER
from autograder.suites.replicated.harness.services import (
    MAX_LOG,
    OnceGroup,
    OnceOperation,
    start_once,
)
from autograder.suites.replicated.harness.symptoms import expect_result, wrong_results_break
from autograder.suites.replicated.scenarios.contract_walks import (
    CANCELED_ONCE_CLERK,
    ONCE_CLERK,
    walk_clerks,
)
from autograder.suites.replicated.scenarios.faults import all_faults
from autograder.suites.replicated.scenarios.store_walks import walk_servers
from autograder.suites.support.groups.group import Group, Workload
from autograder.suites.support.groups.scripted_group import (
    LOG_STATES,
    SNAPSHOT_STATES,
    Transition,
    fail_over,
    install_snapshot,
    pause,
)
from autograder.suites.support.operations.requests import (
    OK,
    Outcome,
    Request,
    RequestFailed,
    describe,
    invoke,
)
from autograder.suites.support.operations.stalls import end_after_stall
from autograder.suites.support.own_layers.repeats import on_own_layers, uses_own_layers
from autograder.suites.support.scenarios.pauses import pause_points
from autograder.suites.support.scenarios.scripts import log_step
from autograder.suites.support.stores.appends import check_appends, unique
from autograder.testkit import (
    Cluster,
    Message,
    Requirement,
    Session,
    assert_linearizable,
    cases,
    enforces,
    hardening,
    points,
)

CLERK = "replicated/once.py:OnceClerk"
_CALLER = f"{Path(__file__).parent / 'apps' / 'callers.py'}:Caller"
_LIMIT_UNDER_FAULTS = 300.0  # seconds for an operation while servers crash and messages are lost
_OTHER_CLIENTS = 1_100  # clients that write between a request and its duplicate
_WRITES = {"an append": "append", "a put": "put"}
_INVARIANTS = "What must always hold"
_IN_ORDER = "that is its result if every earlier request is executed once"
_SAME_REPLY = "that was the reply to the original"


async def _check_duplicates(
    group: OnceGroup,
    states: dict[str, Transition],
    requirement: Requirement = req.SAME_REPLY,
    old_replies: bool = False,
) -> None:
    """Check that duplicate requests change nothing after each transition in `states`, such as a restart.

    A wrong result after the transition breaks `requirement`. No clerk waits for the reply to an older
    request, so that is checked only with `old_replies`.
    """
    for enter in cases(group.cluster, states):
        key = group.new_key()
        script: list[tuple[str, str, str | None, Outcome]] = [
            ("ann", "append", "a", ""),
            ("bob", "put", "x", OK),
            ("bob", "put", "b", OK),
            ("fay", "put", "b", OK),  # it changes nothing, but a later duplicate would
            ("cat", "append", "c", "b"),
            ("cat", "append", "d", "bc"),
            ("dan", "append", "e", "bcd"),
            ("dan", "get", None, "bcde"),
            ("eve", "get", None, "bcde"),
            ("eve", "append", "f", "bcde"),
        ]
        done = {
            group.operation(client, type, key, value): reply
            for client, type, value, reply in script
        }
        for operation, reply in done.items():
            await group.expect(operation, reply, because=_IN_ORDER)
        await enter(group)
        latest = {operation.client: operation for operation in done}
        for operation, reply in done.items():
            allowed = [reply, "bcdef"] if operation.type == "get" else [reply]  # it may run twice
            duplicate = await group.do(*operation)
            if operation is latest[operation.client]:
                with wrong_results_break(requirement):
                    await expect_result(duplicate, *allowed, because=_SAME_REPLY)
            elif old_replies and operation.type != "get":
                last = latest[operation.client]
                because = (
                    f"it was executed before its client's {last.type} with the number {last.number}"
                )
                with req.OLD_WRITE_REPLY.checking():
                    await duplicate.expect_error(reply, because=because)
            if operation.type != "get":
                with wrong_results_break(requirement):
                    await group.expect_value(key, "bcdef", f"{duplicate.name} must change nothing")


async def _write_from_many_clients(group: OnceGroup, number: int = _OTHER_CLIENTS) -> None:
    """Execute one put from each of many new clients."""
    puts = [group.operation(f"guest{n}", "put", "guests", "") for n in range(number)]
    for first in range(0, len(puts), 50):
        await group.finish(*await group.send_together([*puts[first : first + 50]]))


@points(3)
@enforces(1, 5, 10)
@enforces(section=_INVARIANTS)
async def test_next_leader_knows_what_was_answered(cluster: Cluster) -> None:
    """A duplicate is not executed again and gets the original reply, even from a later leader."""
    group = await start_once(cluster)
    later: dict[str, Transition] = {
        "half an hour later": pause,
        f"after {_OTHER_CLIENTS:,} other clients": lambda _: _write_from_many_clients(group),
    }
    await _check_duplicates(group, LOG_STATES | later)


@points(2)
@enforces(6, 10)
@enforces(section=_INVARIANTS)
async def test_snapshot_knows_what_was_answered(cluster: Cluster) -> None:
    """The snapshot includes the deduplication table, however large it is.

    Each write is executed once in any sequence of duplicates, snapshots, restarts and elections.
    """
    group = await start_once(cluster, MAX_LOG)
    await _check_duplicates(group, SNAPSHOT_STATES, req.RESTORES_TABLE)
    await pause(group)  # later snapshots must keep the idle clients, for the final check
    await walk_servers(group, 14)
    for size in cases(cluster, {"the table has 300 more clients": 50}):
        await _write_from_many_clients(group, 300)
        await group.expect(group.operation("late", "put", "large", size * "v"), OK)
        late = group.operation("late", "append", "large", "b")
        await group.expect(late, size * "v", because=_IN_ORDER)
        await install_snapshot(group)
        await group.expect(late, size * "v", because=_SAME_REPLY)
        # The restored reply must not depend on the key's value.
        await group.expect(group.operation("later", "put", "large", "w"), OK)
        await group.expect(late, size * "v", because=_SAME_REPLY)


# Each schedule executes `write` once and then `other`, and returns the attempts that await a reply.
Schedule = Callable[[OnceGroup, OnceOperation, OnceOperation], Awaitable[list[Request]]]


async def _both_in_the_log(
    group: OnceGroup, write: OnceOperation, other: OnceOperation
) -> list[Request]:
    first, between, second = [await group.send(*operation) for operation in (write, other, write)]
    await group.finish(first, between, second)
    return [first, second]


async def _in_one_step(
    group: OnceGroup, write: OnceOperation, other: OnceOperation
) -> list[Request]:
    with group.cluster.network.hold(lambda message: message.src == write.client) as hold:
        attempts = [group.request(group.leader, *write) for _ in range(2)]
        await hold.wait(FAILOVER_LIMIT, "the test sends two requests", number=2)
    hold.release()
    await group.finish(*attempts)
    await group.do(*other)
    return attempts


_SCHEDULES: dict[str, Schedule] = {
    "both attempts wait in the log": _both_in_the_log,
    "both attempts arrive together": _in_one_step,
}


@points(2)
@enforces(10)
@enforces(section=_INVARIANTS)
async def test_duplicates_in_flight(cluster: Cluster) -> None:
    """A write is executed exactly once, even if its retry arrives before the first attempt's outcome.

    In any sequence of duplicates, restarts and elections, the replies follow the order of the log.
    """
    group = await start_once(cluster)
    for schedule in cases(cluster, _SCHEDULES):
        for type in cases(cluster, _WRITES):
            key = group.new_key()
            await group.expect(group.operation("ann", "put", key, "a"), OK)
            write = group.operation("ann", type, key, "b")
            attempts = await schedule(group, write, group.operation("bob", "append", key, "c"))
            reply, value = ("a", "abc") if type == "append" else (OK, "bc")
            for attempt in attempts[:-1]:  # its client waits for the last attempt
                await attempt.expect_error(reply, because="the key held 'a' before it")
            await attempts[-1].expect(reply, because="the key held 'a' before it")
            because = f"the value 'a' was followed by ann's {type} of 'b' and bob's append of 'c'"
            await group.expect_value(key, value, because)
    await _repeat_empty_append(group)
    await _append_equal_values(group)
    for type in _WRITES.values():
        await _retry_lost_entry(group, type)
    await walk_servers(group, 14)


async def _repeat_empty_append(group: OnceGroup) -> None:
    """Require the original reply for an append that did not change its key."""
    key = group.new_key()
    append = group.operation("ann", "append", key, "")
    await group.expect(append, "", because=_IN_ORDER)
    await group.expect(group.operation("bob", "put", key, "a"), OK)
    await group.expect(append, "", because=_SAME_REPLY)


async def _append_equal_values(group: OnceGroup) -> None:
    """Require that a client's next append is executed, although it has the same key and value."""
    key = group.new_key()
    for old in ("", "a"):
        await group.expect(group.operation("ann", "append", key, "a"), old, because=_IN_ORDER)
    await group.expect_value(key, "aa", "ann's two appends of 'a' had different numbers")


async def _retry_lost_entry(group: OnceGroup, type: str) -> None:
    """Require that a write whose entry is lost in an election fails, and that its retry is executed."""
    write = group.operation("ann", type, group.new_key(), "a")
    server, attempt = group.leader, await group.send(*write)
    await fail_over(group)
    await group.expect_deposed(attempt, because="no entry for it was committed")
    await group.elect(server)  # only this server can remember the lost attempt
    await group.expect(write, "" if type == "append" else OK, because=_IN_ORDER)
    await group.expect_value(write.key, "a", f"only the retry of ann's {type} was committed")


@points(2)
@enforces(7, 11)
@enforces(section=_INVARIANTS)
async def test_retry_is_the_same_operation(cluster: Cluster) -> None:
    """A clerk's retry after a timeout, a pause or Deposed is not executed again.

    Under any sequence of faults, the clerk keeps trying, and each new write is a new operation.
    """
    group = await start_core_group(cluster, 3, program=ONCE_SERVER)
    writer, other = await cluster.clients(2, CLERK, processes=1, servers=group.names)
    for type in cases(cluster, _WRITES):
        key = f"x-{type}"
        await _expect(other, ("put", key, "a"), OK)
        with cluster.network.hold(partial(_has_type, f"{type}_ok"), limit=1) as hold:
            write = invoke(writer, type, key, "b")
            with req.COMPLETES.checking():
                await hold.wait(FAILOVER_LIMIT, f"a server replies to {write.name}")
        cluster.injected(f"the reply to {write.name} is lost")
        reply, before = ("a", "ab") if type == "append" else (OK, "b")
        await _expect(other, ("append", key, "c"), before)
        await write.expect(reply, because=_IN_ORDER, within=FAILOVER_LIMIT)
        await _expect(other, ("get", key), f"{before}c")
    await _pause_a_clerk(group, other)
    await group.crash(*group.servers)  # their timers would run through the walks' long waits
    await walk_clerks(cluster, CLERK, ONCE_CLERK, walks=20)


async def _pause_a_clerk(group: Group, other: Session) -> None:
    """Pause an append at each of its messages, while another one completes under a new leader."""
    cluster = group.cluster
    [slow] = await cluster.clients(1, CLERK, servers=group.names)
    for point in pause_points(cluster, limit=6):
        key = f"y{point.number}"
        append = invoke(slow, "append", key, "a")
        log_step(cluster, f"{append.name} begins")
        async with point.paused(slow.member.id, append.task, FAILOVER_LIMIT):
            with group.split_off(await group.wait_for_leader()):
                await asyncio.sleep(2.0)
            second = invoke(other, "append", key, "b")
            log_step(cluster, f"{second.name} runs under a new leader")
            is_second = await second.expect("", "a", within=FAILOVER_LIMIT) == "a"
        await append.expect("" if is_second else "b", because=_IN_ORDER, within=FAILOVER_LIMIT)
        await _expect(other, ("get", key), "ab" if is_second else "ba")


async def _expect(clerk: Session, args: tuple[str, ...], outcome: Outcome) -> None:
    await expect_result(invoke(clerk, *args), outcome, because=_IN_ORDER, within=FAILOVER_LIMIT)


def _has_type(type: str, message: Message) -> bool:
    return message.type == type


@points(2)
@enforces(11)
@enforces(section=_INVARIANTS)
async def test_clerks_of_a_restarted_process(cluster: Cluster) -> None:
    """A restarted client process has new clerks, and no server confuses them with the old ones."""
    group = await start_core_group(cluster, 3, program=ONCE_SERVER)
    [clerk] = await cluster.clients(1, CLERK, servers=group.names)
    for before, value in (("", "a"), ("a", "b"), ("ab", "c")):
        await _expect(clerk, ("append", "k", value), before)
        await cluster.restart(clerk.member)
    await _expect(clerk, ("get", "k"), "abc")


@hardening(1)
@enforces(11)
@enforces(section=_INVARIANTS)
async def test_given_up(cluster: Cluster) -> None:
    """A canceled write is executed at most once, and the clerk's next write is a new operation."""
    group = await start_core_group(cluster, 3, program=ONCE_SERVER)
    [caller] = await cluster.clients(1, _CALLER, servers=group.names)
    for type in cases(cluster, _WRITES):
        key = f"x-{type}"
        await _expect(caller, ("put", key, "a"), OK)
        with cluster.network.cut({*group.names}, {caller.member.id}):
            await caller.invoke("write_in_vain", type, key, "b")
        written = "ab" if type == "append" else "b"
        because = f"the canceled {type} of 'b' is executed once or not at all"
        append = invoke(caller, "append", key, "c")
        before = await append.expect("a", written, because=because, within=FAILOVER_LIMIT)
        await invoke(caller, "get", key).expect(
            f"{before}c", because=f"{append.name} returned {before!r}", within=FAILOVER_LIMIT
        )
    await group.crash(*group.servers)  # their timers would run through the walks' long waits
    await walk_clerks(cluster, CLERK, CANCELED_ONCE_CLERK, walks=8)


@hardening(1)
@enforces(10)
async def test_old_write_gets_no_other_result(cluster: Cluster) -> None:
    """A duplicate of a client's older write gets an error, or the original result."""
    await _check_duplicates(await start_once(cluster), LOG_STATES, old_replies=True)


@points(3)
@enforces(10, 11)
@enforces(section=_INVARIANTS)
async def test_each_append_is_done_once(cluster: Cluster) -> None:
    """Each append is executed exactly once, despite crashes, partitions and snapshots."""
    group = await start_core_group(cluster, 5, MAX_LOG, ONCE_SERVER)
    clerks = await cluster.clients(5, CLERK, servers=group.names)
    if not uses_own_layers(cluster):  # so that a store that never works fails quickly
        await invoke(clerks[0], "append", "first", "a").outcome(FIRST_LIMIT)
    workload = Workload(group, [partial(_append, clerk, count()) for clerk in clerks])
    end_after_stall(cluster, cluster.network.unreliable().remove, _LIMIT_UNDER_FAULTS)
    with cluster.network.hold(partial(_has_type, "append_ok"), limit=2):  # on any network profile
        await workload.run_during(all_faults(workload))
    value = await _value_of(clerks[0], "get", "x")
    with req.OPERATION_ONCE.checking():
        check_appends(cluster.history, "x", value)
    with req.LINEARIZABLE.checking():
        assert_linearizable(cluster.history, KeyValue)
    workload.must_overlap_faults()


async def _append(clerk: Session, numbers: Iterator[int]) -> None:
    """Append a unique value, and read the key after every third append."""
    number = next(numbers)
    await _value_of(clerk, "append", "x", unique(clerk.id, number))
    if number % 3 == 0:
        await _value_of(clerk, "get", "x")


async def _value_of(clerk: Session, name: str, *args: str) -> str:
    """Return the result of a get or an append, which no fault may turn into an error."""
    operation = invoke(clerk, name, *args, type=str)
    outcome = await operation.outcome(_LIMIT_UNDER_FAULTS)
    if not isinstance(outcome, str):
        raise RequestFailed(operation, f"ended with {describe(outcome)}; expected a value", outcome)
    return outcome


test_clerks_of_a_restarted_process_on_own_layers = on_own_layers(test_clerks_of_a_restarted_process)
test_each_append_is_done_once_on_own_layers = on_own_layers(test_each_append_is_done_once)
