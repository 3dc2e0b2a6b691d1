"""A shard controller may crash at any moment, and another one completes its reconfiguration."""

from __future__ import annotations

import asyncio

from autograder.suites.shards.harness.deployment import Deployment, deploy
from autograder.suites.shards.test_moves import join_initial_groups
from autograder.suites.support.own_layers.repeats import on_own_layers
from autograder.testkit import Cluster, Event, Member, SessionLost, enforces, points

# seconds for clients to write to the moved shards before the next controller starts
_WRITE_TIME = 0.3
# approximate number of messages in a reconfiguration; each is tried as a crash point
_MESSAGES = 16


def _crash_at_message(cluster: Cluster, controller: Member, number: int) -> None:
    """Crash a controller as it sends its `number`th message from now, counting from 1."""
    remaining = number

    def on_event(event: Event) -> None:
        nonlocal remaining
        if event.kind == "send" and event.node == controller.id:
            remaining -= 1
            if remaining == 0:
                cluster.terminate(controller, "crash", f"as it sent its message {number}")

    cluster.trace.watchers.append(on_event)


async def _change_and_crash(deployment: Deployment, name: str, group: str, number: int) -> None:
    """Have a new controller run the operation `name`, and crash it as it sends its `number`th message.

    If it sends fewer messages, it crashes after it has finished.
    """
    controller = await deployment.start_controller()
    _crash_at_message(deployment.cluster, controller, number)
    try:
        await deployment.change(controller, name, group)
    except SessionLost:
        return
    await deployment.cluster.crash(controller)


@points(6)
@enforces(8)
@enforces(section="What must always hold")
async def test_movers_die(cluster: Cluster) -> None:
    """If two controllers in a row crash, at any message, a third completes the reconfiguration."""
    deployment = await deploy(cluster)
    await join_initial_groups(deployment, "AB")
    workload, last = await deployment.start_workload(), await deployment.start_controller()

    async def crash_two_controllers() -> None:
        for n in cluster.rounds(_MESSAGES):
            name = "leave" if deployment.has_group("C") else "join"
            with workload.fault():
                await _change_and_crash(deployment, name, "C", n + 1)
                await _change_and_crash(
                    deployment, name, "C", cluster.random.randrange(1, _MESSAGES)
                )
                await asyncio.sleep(_WRITE_TIME)
                await deployment.change(last, "finish")
                await deployment.change(last, name, "C")
                deployment.config_store.check_groups("ABC" if name == "join" else "AB")

    await workload.run_during(crash_two_controllers())


test_movers_die_on_own_layers = on_own_layers(test_movers_die)
