"""The shard controller against fake groups, which check each of its steps."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from string import ascii_uppercase
from typing import Any

from msgspec.structs import replace

from autograder.checkers import MAYBE, Operation
from autograder.cluster.runner.judgment import failure_message
from autograder.cluster.runner.violation import record_of
from autograder.suites.shards import requirements as req
from autograder.suites.shards.config_history import name_with_config
from autograder.suites.shards.configs import SHARDS, Config, fewest_moves
from autograder.suites.shards.fakes import ConfigStore
from autograder.suites.shards.move_checking_groups import MoveCheckingGroups
from autograder.suites.support.attempts import describe_attempts
from autograder.suites.support.endpoints import error_body, send_reply
from autograder.suites.support.fake_store import (
    HandledRequest,
    Policy,
    Put,
    ReplyMode,
    decode_request,
    no_faults,
    unreliable,
)
from autograder.suites.support.requests import OK, Request, RequestFailed
from autograder.suites.support.scripted_group import skip_time
from autograder.testing import (
    Cluster,
    Event,
    Member,
    Message,
    Violation,
    cases,
    enforces,
    pairwise,
    points,
    variants,
)
from labs.node.messages import DECODE_ERRORS, decode_envelope

_ADMINISTRATOR = f"{Path(__file__).parent / 'apps' / 'users.py'}:Administrator"
CHANGE_LIMIT = 5.0  # seconds for a reconfiguration if all groups reply
_MANY_GROUPS = ascii_uppercase[: SHARDS + 1]  # one more group than there are shards
_LONG_OUTAGE = 45.0  # seconds for which a group is down
_PAUSE_TIME = 600  # further seconds, which pass while the controller is paused
_SHORT_OUTAGE = 12.5  # seconds for which a group is down at one step; enough for a dozen timeouts
_RECOVERY_OUTAGE = 2.5  # the same while a controller completes another's reconfiguration
_MAX_RATE = 100  # limit on the requests per second while a group is down
_MOVE = "How a shard moves"


class ControllerHarness:
    """The configuration store, fake groups without shards, and the student's controllers."""

    def __init__(self, cluster: Cluster, names: str = "ABCD") -> None:
        self.cluster = cluster
        self.config_store = ConfigStore(cluster)
        self.groups = MoveCheckingGroups(cluster, self.config_store, names)
        self._calls: dict[Request, Operation] = {}
        cluster.trace.diagnoses += [self._diagnose, self._add_requests]

    def _diagnose(self, error: Exception) -> Violation | None:
        if not isinstance(error, RequestFailed):
            return None
        call = self._calls[error.request]
        if error.outcome is None and self.config_store.is_contended and self.groups.silent:
            requirement = req.LATE_RETURNS
        elif call.name == "finish":
            requirement = req.FINISHES
        else:
            requirement = req.AWAITS_SHARDS if error.outcome == OK else req.RETURNS
        return requirement.broken(str(error), at_fault=call.node, files=req.CONTROLLER_FILES)

    def _add_requests(self, error: Exception) -> Violation | None:
        """List the requests of the controller at fault, or else of the one that was active last."""
        record = record_of(error)
        if record is None or record.rule == req.BALANCE or record.moment is not None:
            return None
        calls = {call.node: call for call in self._calls.values()}
        active = (
            event.node for event in reversed(self.cluster.trace.events) if event.node in calls
        )
        if (call := calls.get(record.at_fault or next(active, ""))) is None:
            return None
        requests = describe_attempts(self.cluster, call, name_with_config)
        record = replace(record, files=record.files or req.CONTROLLER_FILES)
        return Violation(f"{failure_message(error)}\n{requests}").with_record(record)

    async def start_controller(self, joined: str = "") -> Member:
        """Start a controller on a new node, and have it add the groups in `joined`."""
        name = f"m{len(self.cluster.members) + 1}"
        controller = await self.cluster.start(
            _ADMINISTRATOR, name, store=self.config_store.store.id
        )
        for group in joined:
            await self.change(controller, "join", group)
        return controller

    def begin(self, mover: Member, name: str, group: str = "", servers_of: str = "") -> Request:
        """Have a controller start a `join`, a `leave` or a `finish`."""
        args: list[Any] = [] if name == "finish" else [group]
        call = Operation(mover.id, name, tuple(args), self.cluster.engine.now, node=mover.id)
        if name == "join":
            args.append(self.groups.servers[servers_of or group])
        request = Request(f"{mover.id}'s {call}", self.cluster.ask(mover, name, *args, type=None))
        self._calls[request] = call
        return request

    async def change(self, mover: Member, name: str, group: str = "") -> None:
        """Have a controller run a `join`, a `leave` or a `finish`, which must return in time."""
        await self.begin(mover, name, group).expect(OK, within=CHANGE_LIMIT)

    def check(self, groups: str, before: Config | None = None) -> Config:
        """Require a complete configuration of exactly these groups, and return it.

        Every shard must be at the group that the configuration names.

        Args:
            groups: The names of the groups, one letter each.
            before: The previous configuration, if exactly one change has been made since.
        """
        current, members = self.config_store.check_groups(groups), self.groups.members(groups)
        req.MAKES_CHANGE.check(
            current.groups == members,
            f"the configuration has the servers {current.groups}; expected {members}",
        )
        for shard, (stored, serving) in enumerate(
            zip(current.owners, self.groups.owners(), strict=False)
        ):
            where = f"group {serving}" if serving else "no group"
            req.AWAITS_SHARDS.check(
                stored == serving,
                f"{where} serves shard {shard} after the controller returned; expected group "
                f"{stored}, as in the configuration",
                details={"shard": shard},
            )
        req.BALANCED.check(
            sum(map(current.owners.count, groups)) == SHARDS,
            f"the shards have the owners {current.owners}; expected {SHARDS} from the groups {groups}",
        )
        if before is not None:
            req.STORES_CONFIG.check(
                current.number > before.number,
                f"the new configuration has the number {current.number}; "
                f"expected more than {before.number}",
            )
        leftover = self.groups.leftover()
        req.DELETES.check(
            not leftover,
            f"{leftover} after the controller returned; expected it to send Delete first",
        )
        return current


def _check_balance(config: Config, before: Config | None) -> None:
    counts = {group: config.owners.count(group) for group in config.groups}
    req.BALANCED.check(
        max(counts.values()) - min(counts.values()) <= 1,
        f"the groups have {counts} shards; expected {SHARDS} in all, differing by at most one",
    )
    if before is not None:
        moved = sum(a != b for a, b in zip(before.owners, config.owners, strict=True))
        least = fewest_moves(before.owners, [*config.groups])
        req.FEW_MOVES.check(
            moved <= least, f"{moved} shards moved; expected {least}, the fewest possible"
        )


def groups_after(groups: str, name: str, group: str) -> str:
    """Return the names of the groups after a `join` or a `leave`."""
    return groups.replace(group, "") + (group if name == "join" else "")


@points(4)
@enforces(1, 7)
@enforces(section=_MOVE)
async def test_groups_join_and_leave(cluster: Cluster) -> None:
    """The controller stores the new configuration, and then freezes, installs and deletes each shard."""
    harness = ControllerHarness(cluster, _MANY_GROUPS)
    controller, groups = await harness.start_controller(), ""

    async def change(name: str, group: str) -> Config:
        nonlocal groups
        earlier, before, groups = (
            {*groups},
            harness.config_store.config,
            groups_after(groups, name, group),
        )
        if group not in earlier:  # a group that returns may have other servers
            harness.groups.replace_server(group)
        await harness.change(controller, name, group)
        before = before if earlier != {*groups} else None
        config = harness.check(groups, before)
        _check_balance(config, before)
        return config

    for step in ("+A", "+B", "+C", "+C", "-A", "+D", "+A", "-B", "-B"):
        await change("join" if step[0] == "+" else "leave", step[1])
    for group in _MANY_GROUPS:
        config = await change("join", group)
    [idle] = {*_MANY_GROUPS} - {*config.owners}  # type: ignore[possibly-undefined]
    for name, group in (("leave", idle), ("join", idle), ("leave", config.owners[0])):
        await change(name, group)


@points(2)
@enforces(7)
async def test_dead_group_is_awaited(cluster: Cluster) -> None:
    """If a shard's old or new group is down, the controller waits, and continues when the group is back."""
    harness = ControllerHarness(cluster)
    controller = await harness.start_controller("AB")
    for name, groups, down in (("join", "ABC", "B"), ("leave", "AB", "A")):
        before, earlier = harness.config_store.config, harness.groups.requests
        harness.groups.silent = {down}
        changing = harness.begin(controller, name, "C")
        await asyncio.sleep(_LONG_OUTAGE)
        await changing.expect_pending(f"group {down} is down")
        if (sent := (harness.groups.requests - earlier) / _LONG_OUTAGE) > _MAX_RATE:
            raise changing.failure(
                f"sent {sent:.0f} requests per second; expected at most {_MAX_RATE}",
                req.CONTROLLER_RATE,
            )
        await skip_time(cluster, _PAUSE_TIME, controller)
        await asyncio.sleep(CHANGE_LIMIT)
        await changing.expect_pending(f"group {down} is down")
        harness.groups.silent = set()
        await changing.expect(OK, within=CHANGE_LIMIT)
        harness.check(groups, before)


@points(1)
@enforces(7)
async def test_no_step_is_left_out(cluster: Cluster) -> None:
    """The controller retries a `Freeze`, `Install` or `Delete` until the group replies."""
    harness = ControllerHarness(cluster)
    controller = await harness.start_controller()

    async def change(step: str, name: str, group: str, groups: str) -> None:
        before = harness.config_store.config
        with _down_at(harness, step, _SHORT_OUTAGE):
            await harness.begin(controller, name, group).expect(
                OK, within=_SHORT_OUTAGE + CHANGE_LIMIT
            )
        harness.check(groups, before)

    await change("install", "join", "A", "A")
    await harness.change(controller, "join", "B")
    for step in cases(cluster, {f"down at {rpc}": rpc for rpc in ("freeze", "install", "delete")}):
        await change(step, "join", "C", "ABC")
        await change(step, "leave", "C", "AB")


@contextmanager
def _down_at(harness: ControllerHarness, step: str, seconds: float) -> Iterator[None]:
    """Cause an outage of the first group that is sent `step`, such as "freeze", in the block."""
    engine, triggered = harness.cluster.engine, False

    def on_event(event: Event) -> None:
        nonlocal triggered
        if not triggered and event.kind == "send" and event.message and event.message.type == step:
            triggered, harness.groups.silent = True, {event.message.dest[0]}
            engine.at(engine.now + int(seconds * 1e6), harness.groups.silent.clear)

    harness.cluster.trace.watchers.append(on_event)
    yield
    harness.cluster.trace.watchers.remove(on_event)


def maybe_at_first() -> Policy:
    """Return a policy that replies Maybe to each put, unless the same client repeats it."""
    seen: set[str] = set()

    def policy(asked: HandledRequest) -> ReplyMode:
        put = f"{asked.client} {asked.request}"
        is_new = put not in seen
        seen.add(put)
        return ReplyMode(maybe=is_new)

    return policy


def _intercept_first_puts(harness: ControllerHarness, *, arrive: bool) -> None:
    """Make the configuration store reply Maybe to the first put of each version without applying it.

    If `arrive` is true, that put reaches the store just before the next put of the same version.
    Otherwise it is lost.
    """
    cluster, id = harness.cluster, harness.config_store.store.id
    store, first = cluster.endpoints[id], dict[int, Message]()

    def receive(message: Message) -> None:
        try:
            request = decode_request(decode_envelope(message.line).body)
        except DECODE_ERRORS:  # the store rejects it
            request = None
        if not isinstance(request, Put):
            store(message)
        elif request.version not in first:
            cluster.injected(
                f"a put of {message.src} raises Maybe, and is {'delayed' if arrive else 'lost'}"
            )
            first[request.version] = message
            send_reply(cluster, message, error_body(MAYBE, "the put may have been done"))
        else:
            if arrive:
                store(first[request.version])
            store(message)

    cluster.attach(id, receive)


_MAYBE_FAULTS: dict[str, Callable[[ControllerHarness], None]] = {
    "each put is executed and raises Maybe": lambda scene: setattr(
        scene.groups, "policy", maybe_at_first()
    ),
    "each first put is lost and raises Maybe": lambda scene: _intercept_first_puts(
        scene, arrive=False
    ),
    "each first put raises Maybe and is executed later": lambda scene: _intercept_first_puts(
        scene, arrive=True
    ),
    "some puts raise Maybe": lambda scene: setattr(
        scene.groups, "policy", unreliable(scene.cluster.random)
    ),
}


@points(3)
@enforces(7, 9)
@variants(doubt=_MAYBE_FAULTS)
async def test_configuration_in_doubt(
    cluster: Cluster, doubt: Callable[[ControllerHarness], None]
) -> None:
    """The controller completes its change even if a put to the configuration store raises Maybe."""
    harness = ControllerHarness(cluster)
    doubt(harness)
    controller, groups = await harness.start_controller("A"), "A"
    harness.check(groups)
    for _ in cluster.rounds(2):
        for name, group in (("join", "B"), ("join", "C"), ("leave", "B"), ("leave", "C")):
            await harness.change(controller, name, group)
            _check_balance(harness.check(groups := groups_after(groups, name, group)), None)


@points(1)
@enforces(7, 8)
async def test_first_move_is_finished(cluster: Cluster) -> None:
    """`finish` completes even the first reconfiguration, and changes nothing if none is in progress."""
    harness = ControllerHarness(cluster)
    controller = await harness.start_controller()
    await harness.change(controller, "finish")
    nothing = Config(0, ("",) * SHARDS, {})
    await harness.config_store.write(
        Config(1, ("A",) * SHARDS, harness.groups.members("A"), nothing)
    )
    harness.groups.do("A", "install", 0, 1)
    for _ in range(2):
        await harness.change(controller, "finish")
        harness.check("A")
    cluster.injected("join('A') is called with other servers, although A is already a member")
    await harness.begin(controller, "join", "A", servers_of="B").expect(OK, within=CHANGE_LIMIT)
    harness.check("A")


@points(3)
@enforces(7, 8)
async def test_work_is_finished(cluster: Cluster) -> None:
    """A controller completes a crashed controller's reconfiguration, from any step, before its own."""
    harness = ControllerHarness(cluster, "ABCDE")
    controller = await harness.start_controller("ABD")
    harness.check("ABD")  # the crashed controller's steps build on this state
    progress: dict[str, Callable[[int], int]] = {
        "no step was done": lambda shard: 0,
        "some steps were done": lambda shard: shard % 4,
        "all but the deletes were done": lambda shard: 2,
        "all steps were done": lambda shard: 3,
    }
    # each method, and its group's position in the order joining, leaving, staying, other
    actions = {
        "finish": ("finish", 0),
        "join of another group": ("join", 3),
        "join of the group that was joining": ("join", 0),
        "leave of the group that was leaving": ("leave", 1),
        "leave of another group": ("leave", 2),
    }
    faults = {
        "": "",
        "puts raise Maybe": "maybe",
        **{f"a group is down at {rpc}": rpc for rpc in ("freeze", "install", "delete")},
    }
    for steps, (name, position), fault in cases(cluster, pairwise(progress, actions, faults)):
        current = harness.config_store.config
        assert current is not None
        joining, leaving = "DC" if "C" in current.groups else "CD"
        groups = f"AB{joining}"
        owners = tuple(groups[shard % 3] for shard in cluster.random.sample(range(SHARDS), SHARDS))
        begun = Config(current.number + 1, owners, harness.groups.members(groups), current)
        cluster.injected(f"a controller crashes after it has stored configuration {begun.number}")
        await harness.config_store.write(begun)
        for shard, (old, new) in enumerate(zip(current.owners, owners, strict=True)):
            if old != new:
                _begin_move(harness.groups, shard, begun.number, old, new, steps(shard))
        if fault == "freeze":  # in the other cases, the controller has seen older configurations
            controller = await harness.start_controller()
        group = f"{joining}{leaving}AE"[position]
        harness.groups.policy = maybe_at_first() if fault == "maybe" else no_faults
        with _down_at(harness, fault, _RECOVERY_OUTAGE):
            await harness.begin(controller, name, group).expect(
                OK, within=_RECOVERY_OUTAGE + 2 * CHANGE_LIMIT
            )
        harness.groups.policy = no_faults
        harness.check(groups if name == "finish" else groups_after(groups, name, group))


def _begin_move(
    groups: MoveCheckingGroups, shard: int, config: int, old: str, new: str, steps: int
) -> None:
    """Perform the first `steps` steps of a move, as if a controller had then crashed."""
    moves = [(old, "freeze"), (new, "install"), (old, "delete")]
    state = ""
    for group, step in moves[:steps]:
        reply = groups.do(group, step, shard, config, state if step == "install" else "")
        state = reply.get("state", state)
