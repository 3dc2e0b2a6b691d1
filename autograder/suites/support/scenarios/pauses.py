"""A sweep that repeats a scenario, and pauses one node at each of its messages in turn.

    for point in pause_points(cluster, limit=8):
        visit = asyncio.create_task(sections.visit(slow, f"lock{point.number}"))
        async with point.paused(slow.member.id, during=visit, within=5):
            ...  # the other nodes finish
        await within(5, visit, "c1 finishes")
        ...  # check the result

The sweep only counts messages, so it fits any protocol that a student designs.
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Iterator
from contextlib import asynccontextmanager
from typing import Any

from autograder.cluster.message_faults import MessagePredicate
from autograder.suites.support.scenarios.scripts import log_step, script
from autograder.testkit import Cluster, Message


class PausePoint:
    """The moment just before a node sends or receives its nth message.

    Attributes:
        number: The message's position, from 1.
        message: The message, or None if the node has not reached it.
    """

    def __init__(self, cluster: Cluster, number: int) -> None:
        self.number = number
        self.message: Message | None = None
        self._cluster = cluster

    @asynccontextmanager
    async def paused(
        self,
        node: str,
        during: asyncio.Future[Any],
        within: float,
        counts: MessagePredicate = lambda message: True,
    ) -> AsyncIterator[None]:
        """Wait until a node reaches this point, and pause it for the duration of a block.

        If the node does not reach the point, the block runs without a pause.

        Args:
            node: The node's ID. `during` may still have to start the node.
            during: The task that the pause should interrupt.
            within: The seconds to wait for the point.
            counts: The predicate that selects the messages to count.
        """
        cluster, seen = self._cluster, 0
        reached: asyncio.Future[Message] = asyncio.get_running_loop().create_future()

        def is_from_point_on(message: Message) -> bool:
            nonlocal seen
            if node not in (message.src, message.dest):
                return False
            seen += counts(message)
            if seen == self.number and not reached.done():
                reached.set_result(message)
            return reached.done()

        # A step cannot be interrupted, so its remaining messages are held instead.
        hold = cluster.network.hold(is_from_point_on)
        await asyncio.wait([reached, during], timeout=within, return_when=asyncio.FIRST_COMPLETED)
        if not reached.done():
            hold.stop()
            if during.done():
                during.result()
            yield
            return
        self.message, began = reached.result(), cluster.now
        verb = "sends" if self.message.src == node else "receives"
        log_step(cluster, f"{node} is paused just before it {verb} {self.message.type}")
        await cluster.pause(cluster.members[node])
        yield
        log_step(cluster, f"{node} resumes after {cluster.now - began:.1f} s")
        hold.stop()
        hold.release()
        await cluster.resume(cluster.members[node])


def pause_points(cluster: Cluster, limit: int) -> Iterator[PausePoint]:
    """Yield up to `limit` points, and stop after the first one that the node does not reach.

    A minimized run may skip any point. Do not leave the loop with `break` or `return`.
    """
    for index in cluster.rounds(limit):
        point = PausePoint(cluster, index + 1)
        with script(cluster):
            yield point
        if point.message is None:
            return
