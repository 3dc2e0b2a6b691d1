"""The contract of a store's server: a walk of raw requests, whose replies must agree with a model.

A lab subclasses `ServerWalk` with `send`, and may add actions such as a restart. A wrong reply raises
`RequestFailed`, for whose symptom the lab declares a requirement.
"""

from __future__ import annotations

import asyncio
from abc import abstractmethod
from collections import Counter
from collections.abc import Sequence
from itertools import permutations
from random import Random
from typing import ClassVar, NamedTuple

from autograder.base.wording import format_call
from autograder.suites.support.operations.requests import (
    MISMATCH,
    MISSING,
    Outcome,
    Request,
    RequestFailed,
    describe,
)
from autograder.suites.support.scenarios.walks import Walk, action
from autograder.suites.support.stores.store_models import (
    Command,
    StoreModel,
    VersionedModel,
    draw_keys,
    draw_values,
)
from autograder.testkit import Cluster


class Sent(NamedTuple):
    """A request, with its client and that client's sequence number, which restarts in each walk."""

    client: str
    number: int
    command: Command

    def __str__(self) -> str:
        return f"{self.client} sends {format_call(*self.command)}"


class ServerWalk(Walk):
    """Requests of four clients for two keys.

    Attributes:
        store: The class of the model.
        deduplicates: Whether a copy of a write must not be executed again.
        exact_errors: Whether to tell `KeyDoesNotExist` from `PreconditionFailed` for a put.
        unusual_inputs: Whether to send odd text and negative versions, as a hardening test does.
        reply_limit: The seconds within which the server must reply.
        outcomes: The first outcome of each request so far.
    """

    store: ClassVar[type[StoreModel]] = VersionedModel
    deduplicates = False
    exact_errors = False
    unusual_inputs = False
    reply_limit = 10.0
    idle_times: Sequence[float] = 0.2, 2, 15, 100  # seconds
    repeats: Sequence[int] = 1, 1, 4  # equal requests in a row, whose reply a server might cache
    clients: Sequence[str] = "c1", "c2", "c3", "c4"

    def __init__(self, cluster: Cluster, number: int) -> None:
        super().__init__(cluster)
        self.number = number
        self.model = self.store(unusual_inputs=self.unusual_inputs)
        self.outcomes: dict[Sent, Outcome] = {}
        self._numbers = Counter[str]()

    @abstractmethod
    async def send(self, sent: Sent) -> Request:
        """Start a request, and do whatever the server needs in order to reply to it."""

    async def send_together(self, batch: list[Sent], random: Random) -> list[Request]:
        """Start requests of different clients, which the server may execute in any order."""
        return [await self.send(sent) for sent in batch]

    async def pass_time(self, seconds: float) -> None:
        """Let time pass. Override this to pause servers that have periodic timers."""
        await asyncio.sleep(seconds)

    async def start(self, random: Random) -> None:
        self.keys = draw_keys(random, self.number, self.unusual_inputs)
        self.values = draw_values(random, self.unusual_inputs)

    @action(3, always=True)
    async def request(self, random: Random) -> None:
        """Send any request."""
        await self.run(self.draw(random, random.choice(self.clients)))

    @action(2)
    async def write(self, random: Random) -> None:
        """Send a write that must succeed."""
        command = self.model.write(random, random.choice(self.keys), random.choice(self.values))
        await self.run(self.new(random.choice(self.clients), command))

    @action(2)
    async def read(self, random: Random) -> None:
        """Send a get."""
        await self.run(self.new(random.choice(self.clients), ("get", random.choice(self.keys))))

    @action()
    async def imitate(self, random: Random) -> None:
        """Send a new request with the arguments of a recent one."""
        if recent := [*self.outcomes][-3:]:
            await self.run(self.new(random.choice(self.clients), random.choice(recent).command))

    @action(0.7)
    async def repeat_after_write(self, random: Random) -> None:
        """Send equal requests before and after a write that changes their outcome."""
        key, (client, writer) = random.choice(self.keys), random.sample(self.clients, 2)
        command = self.model.draw_early(random, key, random.choice(self.values))
        for _ in range(random.choice(self.repeats)):
            await self.run(self.new(client, command))
        await self.run(self.new(writer, self.model.write(random, key, random.choice(self.values))))
        await self.run(self.new(client, command))

    @action(2)
    async def resend(self, random: Random) -> None:
        """Send an earlier write again, as a retry or a delayed attempt."""
        if not (writes := [sent for sent in self.outcomes if sent.command[0] != "get"]):
            return
        sent = random.choice(writes[-random.choice((1, 3, len(writes))) :])
        if not self.deduplicates:
            await self.run(sent)
            return
        self.log(f"{sent} again, with the same number {sent.number}")
        request, is_latest = await self.send(sent), sent.number == self._numbers[sent.client]
        if is_latest or isinstance(await request.outcome(self.reply_limit), str):
            await self._expect(request, sent, self.outcomes[sent], "that was its first reply")

    @action()
    async def race(self, random: Random) -> None:
        """Send concurrent requests for one key, and then read it."""
        key, clients = random.choice(self.keys), random.sample(self.clients, random.randint(2, 4))
        batch = [self.draw(random, client, key) for client in clients]
        self.log(f"at the same time, {', '.join(map(str, batch))}")
        for sent, request in zip(batch, await self.send_together(batch, random), strict=True):
            self.outcomes[sent] = await request.outcome(self.reply_limit)
        self.log(str(get := self.new(clients[0], ("get", key))))
        request = await self.send(get)
        self.outcomes[get] = seen = await request.outcome(self.reply_limit)
        model = self.model
        for order in permutations(batch):
            model = self.store(self.model.contents, self.unusual_inputs)
            if all(
                self.outcomes[sent] in self._allowed(sent, model.execute(sent.command))
                for sent in (*order, get)
            ):
                self.model = model
                return
        replies = ", ".join(f"{describe(self.outcomes[sent])} for {sent.client}" for sent in batch)
        predicate = (
            f"ended with {describe(seen)}, after concurrent requests had ended with {replies}; "
            "expected the outcomes of executing them one at a time, in any order"
        )
        raise RequestFailed(request, predicate, seen, (model.outcome(get.command),))

    @action(0.5)
    async def idle(self, random: Random) -> None:
        """Send nothing for a while."""
        seconds = random.choice(self.idle_times)
        self.log(f"{seconds:g} s pass")
        await self.pass_time(seconds)

    async def verify(self) -> None:
        for key in dict.fromkeys(self.keys):
            await self.run(self.new(self.clients[0], ("get", key)))

    def new(self, client: str, command: Command) -> Sent:
        """Return a client's next request."""
        self._numbers[client] += 1
        return Sent(client, self._numbers[client], command)

    def draw(self, random: Random, client: str, key: str | None = None) -> Sent:
        """Return a random next request of a client."""
        key = random.choice(self.keys) if key is None else key
        return self.new(client, self.model.draw(random, key, random.choice(self.values)))

    async def run(self, sent: Sent) -> None:
        """Send a request, which the server must execute as the model does."""
        self.log(str(sent))
        self.outcomes[sent] = self.model.execute(sent.command)
        await self._expect(await self.send(sent), sent, self.outcomes[sent])

    async def _expect(self, request: Request, sent: Sent, right: Outcome, why: str = "") -> None:
        if await request.outcome(self.reply_limit) not in self._allowed(sent, right):
            await request.expect(right, because=why)

    def _allowed(self, sent: Sent, right: Outcome) -> tuple[Outcome, ...]:
        is_rejection = sent.command[0] == "put" and right in (MISSING, MISMATCH)
        return (MISSING, MISMATCH) if is_rejection and not self.exact_errors else (right,)
