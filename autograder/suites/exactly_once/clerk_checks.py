"""The contract of the student's clerk, and checks of the requests that it sends."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Mapping
from random import Random

from autograder.checkers import Operation
from autograder.checkers.history import format_call, short
from autograder.suites.exactly_once import requirements as req
from autograder.suites.support.clerk_contract import Breach, ClerkContract
from autograder.suites.support.clerk_walk import (
    CANCELABLE,
    LOST_REPLY,
    LOST_REQUEST,
    ClerkWalk,
    ExtremeWalk,
    run_clerk_walks,
)
from autograder.suites.support.store_models import AppendModel
from autograder.suites.support.walks import action
from autograder.suites.support.wire import Body, Call, Wire, is_pending
from autograder.testing import Cluster, Requirement

CLERK = "exactly_once/clerk.py:Clerk"
_SERVER = "server"
_CROWD = 140  # clerks in one process
_REQUIREMENTS = {
    Breach.OVERDUE: req.RETRY_INTERVAL,
    Breach.GAVE_UP: req.KEEPS_RETRYING,
    Breach.WRONG_ERROR: req.NO_ERROR,
    Breach.MAYBE_DESPITE_ID: req.NO_ERROR,
    Breach.WRONG_READ: req.LINEARIZABLE,
    Breach.WRONG_OUTCOME: req.REPORTS_REPLY,
    Breach.CHANGED_REQUEST: req.SAME_STRINGS,
    Breach.REUSED_ID: req.NEW_REQUEST_ID,
    Breach.OTHER_REQUEST: req.SAME_REQUEST,
    Breach.CHANGED_ID: req.SAME_REQUEST,
}


class _RepeatingWalk(ClerkWalk):
    @action(2)
    async def cancel_and_repeat(self, random: Random) -> None:
        """Cancel an operation, and call it again with the same arguments."""
        if self.contract.cancels:
            await self.cancel(random)
            await self.store.finish(self.begin(self._commands[-1]))

    @action(1.5)
    async def read_after_change(self, random: Random) -> None:
        """Use a key, let another client write it, and read it during an outage."""
        command = self._draw(random)
        await self.store.finish(self.begin(command))
        self._write(random, command[1], "new")
        fates = [random.choice((LOST_REQUEST, LOST_REPLY))] * random.choice((0, 6, 12))
        await self.store.finish(self.begin(("get", command[1]), fates))


async def walk_clerks(
    cluster: Cluster,
    walks: int,
    also: Mapping[Breach, Requirement] | None = None,
    cancels: bool = False,
    extreme: bool = False,
) -> None:
    """Start clerks and run walks on them, unless time is real. `also` adds harmless breaches."""
    if cluster.engine.virtual:
        requirements = {**_REQUIREMENTS, **(also or {})}
        contract = ClerkContract(
            requirements, AppendModel, deduplicates=True, refusal=None, cancels=cancels
        )
        walk, number = (ExtremeWalk, _CROWD) if extreme else (_RepeatingWalk, 3)
        clerks = await cluster.clients(number, CANCELABLE, 1, clerk=CLERK, server=_SERVER)
        await run_clerk_walks(cluster, contract, clerks, [_SERVER], walks, walk=walk)


def check_one_id_per_write(cluster: Cluster) -> None:
    """Check that no write, not even a canceled one, has been sent again with another request ID."""
    operations, requests = defaultdict(list), defaultdict(set)
    for operation in cluster.history:
        operations[operation.name.removesuffix("_in_vain"), *operation.args].append(operation)
    for call in Wire(cluster, _SERVER).calls:
        command = call.body.type, call.body.key, call.body.value
        requests[command].add(call.body)
        if 0 < len(equal := operations[command]) < len(requests[command]):
            numbers = sorted(body.number for body in requests[command])
            sentence = (
                f"{format_call(*command)} was sent with {len(numbers)} request IDs, whose numbers "
                f"were {numbers}; expected at most {len(equal)}, one for each such call"
            )
            raise req.SAME_REQUEST.broken(sentence, equal, at_fault=call.sender, moment=call.sent)


def check_numbers(cluster: Cluster) -> None:
    """Check that each clerk has kept its client ID and increased its sequence number.

    Gets in a row may share a number, and a clerk may change its ID after a cancellation.
    """
    latest: dict[str, tuple[Operation, Body]] = {}
    canceled = [o for o in cluster.history if o.error is not None or o.name == "append_in_vain"]
    for operation, call in _first_requests(cluster):
        clerk, new = operation.client, call.body
        earlier, old = latest.get(clerk, (operation, new))
        latest[clerk] = operation, new
        may_change = any(o.client == clerk and o.invoked < operation.invoked for o in canceled)
        if new.client != old.client and not may_change:
            broken = req.KEEPS_ID
            first, second = f"the client ID {short(old.client)}", short(new.client)
        elif new.client == old.client and new.number <= old.number and earlier is not operation:
            if new.type == old.type == "get" and new.number == old.number:
                continue
            broken = req.NUMBERS_GETS if "get" in (old.type, new.type) else req.NEW_NUMBER
            first, second = f"number {old.number}", f"number {new.number}"
        else:
            continue
        expected = "the same ID" if broken is req.KEEPS_ID else "a higher number"
        sentence = (
            f"{clerk} sent {earlier} with {first}, and then {operation} with {second}; "
            f"expected {expected}"
        )
        raise broken.broken(sentence, [earlier, operation], at_fault=clerk, moment=call.sent)


def _first_requests(cluster: Cluster) -> Iterator[tuple[Operation, Call]]:
    """Yield the first request of each operation, unless its task has also sent those of others."""
    sent: dict[int, list[Call]] = defaultdict(list)
    for call in Wire(cluster, _SERVER).calls:
        sent[id(call.operation)].append(call)
    for operation in cluster.history:
        if operation.error is not None:  # perhaps canceled while it finished an earlier, equal call
            continue
        calls = sent[id(operation)]
        if len({call.body for call in calls}) == 1 and is_pending(operation, calls[0].sent):
            body = calls[0].body
            if (body.type, body.key, body.value) == (operation.name, *operation.args, "")[:3]:
                yield operation, calls[0]
