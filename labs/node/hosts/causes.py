"""The cause of whatever a node is doing: the statement or the input that set it in motion.

For example, a reply arrives, the library completes a future, and two callbacks later a task wakes up.
Each callback inherits the cause of the code that scheduled it, so that task is woken by the reply.
"""

from __future__ import annotations

import asyncio
import itertools
from collections import deque
from collections.abc import Callable
from typing import Any

from labs.node.hosts.state_values import real_id


class Causes(deque[asyncio.Handle]):
    """A replacement for an event loop's queue of ready callbacks, which follows their causes.

    Attributes:
        numbers: The source of the numbers of statements, calls, inputs and steps. 0 means unknown.
        current: The statement that is running or, outside the program, the one that ran last.
        waker: The cause of the callback that is running.
        inputs: The number of each message since the last report, and its position in its step.
    """

    def __init__(self) -> None:
        self.numbers = itertools.count(1)
        self.current = self.waker = 0
        self.inputs: list[tuple[int, int]] = []
        self._of_ready: deque[int] = deque()
        self._of_timers: dict[int, int] = {}  # by the ID of the handle

    def note_timer(self, handle: asyncio.TimerHandle) -> None:
        """Remember the statement that has set a timer."""
        self._of_timers[real_id(handle)] = self.current

    def receiver(self, receive: Callable[[Any], None], position: int) -> Callable[[Any], None]:
        """Return a function that delivers a step's message, and makes it the cause."""

        def receive_as_cause(message: object) -> None:
            self.current = self.waker = next(self.numbers)
            self.inputs.append((self.current, position))
            receive(message)

        return receive_as_cause

    def append(self, handle: asyncio.Handle) -> None:
        is_timer = type(handle) is asyncio.TimerHandle
        self._of_ready.append(self._of_timers.pop(real_id(handle), 0) if is_timer else self.current)
        deque.append(self, handle)

    def popleft(self) -> asyncio.Handle:
        self.current = self.waker = self._of_ready.popleft()
        return deque.popleft(self)
