"""Scripted faults for each attempt at a clerk's operation."""

from __future__ import annotations

import asyncio
import enum
from collections.abc import Sequence
from itertools import groupby
from random import Random

from autograder.suites.support.stores.fake_store import FakeStore
from autograder.testkit import Message, rules

_DELAY = 0.008  # seconds; less than the 10 ms for which a clerk must wait for a reply


class Attempt(enum.Enum):
    """What happens to one attempt (the first request or a retry) of a clerk's operation.

    Each value completes the sentence "the attempt ...".
    """

    UNAVAILABLE = "receives Unavailable"
    REQUEST_LOST = "is lost"
    REPLY_LOST = "arrives but loses its reply"
    REPLY_LATE = "receives a reply after 9 ms"
    REPLIED = "receives a reply"


class ScriptedAttempts:
    """A network rule that applies the faults in `script` to a clerk's successive attempts.

    Attempts after the end of the script get a normal reply.

    Attributes:
        so_far: What happened to each attempt that the clerk has made.
        reached: An event that is set when the script's last attempt is sent.
        what: The rule's diagram label.
    """

    def __init__(self, store: FakeStore, script: Sequence[Attempt]) -> None:
        self.so_far: list[Attempt] = []
        self.reached = asyncio.Event()
        runs = [(attempt.value, len([*group])) for attempt, group in groupby(script)]
        steps = (text if count == 1 else f"{text} ({count} times)" for text, count in runs)
        self.what = f"the next attempt {', the one after it '.join(steps)}"
        self._store = store
        self._script = script
        self._reply_delays: dict[tuple[str, int | None], Sequence[float]] = {}
        self._is_put = False

    def __call__(self, message: Message, random: Random) -> Sequence[float]:
        if message.in_reply_to is not None:
            return self._reply_delays.get((message.dest, message.in_reply_to), rules.PASS)
        self._is_put |= message.type == "put"
        if self._is_put and message.type == "get":  # a put may read its key between attempts
            return rules.PASS
        number = len(self.so_far)
        attempt = self._script[number] if number < len(self._script) else Attempt.REPLIED
        self.so_far.append(attempt)
        self._store.busy = int(attempt is Attempt.UNAVAILABLE)
        if attempt is Attempt.REPLY_LOST:
            self._reply_delays[message.src, message.msg_id] = rules.LOST
        elif attempt is Attempt.REPLY_LATE:
            self._reply_delays[message.src, message.msg_id] = (_DELAY,)
        if len(self.so_far) == len(self._script):
            self.reached.set()
        return rules.LOST if attempt is Attempt.REQUEST_LOST else rules.PASS
