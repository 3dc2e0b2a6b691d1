"""Walks that send the student's server new, duplicate and old requests."""

from __future__ import annotations

import asyncio
from random import Random

from autograder.cluster.runner.violation import record_of
from autograder.suites.exactly_once import requirements as req
from autograder.suites.exactly_once.harness.store import DELIVERY_TIME, Store
from autograder.suites.support.operations.endpoints import attach_client
from autograder.suites.support.operations.pending import operation_name
from autograder.suites.support.operations.requests import (
    OK,
    OLD_REQUEST,
    Outcome,
    Request,
    RequestFailed,
    call,
    is_result,
)
from autograder.suites.support.operations.symptoms import Symptom, citing
from autograder.suites.support.scenarios.walks import action, run_walks
from autograder.suites.support.stores.server_walk import Sent, ServerWalk
from autograder.suites.support.stores.store_models import AppendModel
from autograder.testkit import GAPS

# Clerks and formats of client IDs, which a server might confuse if it shortens or joins them.
_CLERKS = ("c1", "c2", "c3", "c4"), ("c1", "c11", "C1", "c1-1")
_IDS = "{walk}-{clerk}", "{walk}:{clerk}", "{clerk}-{walk}", 100 * "_" + "{walk}/{clerk}"
_BOUNDARIES = 10, 100, 2**8, 2**16, 2**31, 2**32, 2**53  # which sequence numbers cross
_LARGE = 70_000 * "\xe9"
_SILENCE = 1.0  # seconds to wait for a reply that the server may omit
_WRONG_DUPLICATE = {
    Symptom.WRONG_VALUE: req.SAME_RESULT,
    Symptom.UNDOCUMENTED_ERROR: req.ANSWERS_DUPLICATE,
}


class DuplicateWalk(ServerWalk):
    """Requests of clerks that share a process, and that retry their operations."""

    store = AppendModel
    deduplicates = True

    def __init__(self, system: Store, number: int) -> None:
        super().__init__(system.cluster, number)
        self.system = system
        self._process = attach_client(self.cluster, f"p{number}", "scripted clerks")
        self._id = _IDS[0]

    async def start(self, random: Random) -> None:
        await super().start(random)
        self.cluster.allow(self.cluster.now + 3_600)

    async def send(self, sent: Sent) -> Request:
        client, server = self._id.format(walk=self.number, clerk=sent.client), self.system.server.id
        body = {**self.model.body(sent.command), "client": client, "number": sent.number}
        name = operation_name(sent.client, *sent.command)
        request = Request(name, call(self._process, server, body))
        return request.between(self.cluster, self._process.id, server)

    async def send_together(self, batch: list[Sent], random: Random) -> list[Request]:
        requests = []
        async with self.cluster.one_step(self.system.server, random.choice([*GAPS.values()])):
            for sent in batch:
                requests.append(await self.send(sent))
                await asyncio.sleep(DELIVERY_TIME)
        return requests

    def draw(self, random: Random, client: str, key: str | None = None) -> Sent:
        """Favor requests that change nothing, for which a server might skip its table."""
        if key is not None or random.random() < 0.65:
            return super().draw(random, client, key)
        key = random.choice((self.keys[0], f"new{self.number}.{len(self.outcomes)}"))
        value = self.model.outcome(("get", key))
        return self.new(
            client, random.choice((("get", key), ("put", key, value), ("append", key, "")))
        )

    @action(3)
    async def retry_after_writes(self, random: Random) -> None:
        """Let others write a key between a request, often a new clerk's first, and its retry."""
        client = random.choice((self.clients[0], f"c{100 + len(self.outcomes)}"))
        await self.run(sent := self.draw(random, client))
        key = sent.command[1]
        for other in self.clients[1 : random.randint(2, 3)]:
            await self.run(
                self.new(other, self.model.write(random, key, random.choice(self.values)))
            )
        await self._deliver(sent)
        await self.run(self.new("c5", ("get", key)))

    @action(2, always=True)
    async def retry_after_old_request(self, random: Random) -> None:
        """Deliver a duplicate of a clerk's previous request between an append and its retry."""
        await self.run(old := self.draw(random, self.clients[0]))
        await self.run(sent := self.new(old.client, ("append", self.keys[0], "a")))
        await self._deliver(old)
        await self._deliver(sent)

    @action(4, always=True)
    async def proceed(self, random: Random) -> None:
        """Send the first clerk's next request, so that one clerk has a long history."""
        await self.run(self.draw(random, self.clients[0]))

    @action(6, always=True)
    async def resend(self, random: Random) -> None:
        """Send duplicates of an earlier request of any type."""
        if earlier := [*self.outcomes]:
            sent = random.choice(earlier[-random.choice((2, 5, len(earlier))) :])
            await self._deliver(sent, random.choices((1, 2, 12), (20, 5, 1))[0])
            if random.random() < 0.5:
                await self.run(self.new("c5", ("get", sent.command[1])))

    @action(2)
    async def duplicate(self, random: Random) -> None:
        """Send a new request together with its duplicates, one of which must get a result."""
        sent, copies = self.draw(random, random.choice(self.clients)), random.randint(2, 3)
        self.log(f"{sent}, and {copies} copies arrive together")
        self.outcomes[sent] = self.model.execute(sent.command)
        requests = await self.send_together([sent] * copies, random)
        answered = [each for each in requests if is_result(await _optional_outcome(each))]
        for request in answered or requests:
            await request.expect(self.outcomes[sent], within=self.reply_limit)

    async def verify(self) -> None:
        latest = {sent.client: sent for sent in self.outcomes}
        for sent in latest.values():
            if sent.command[0] != "get":
                await self._deliver(sent)
        await super().verify()

    async def _deliver(self, sent: Sent, copies: int = 1) -> None:
        """Deliver a duplicate or an old request, which must have no effect."""
        how = "late" if sent not in self.outcomes else "again"
        times = f", {copies} times" if copies > 1 else ""
        name = operation_name(sent.client, *sent.command)
        self.log(f"{name} with number {sent.number} arrives {how}{times}")
        for _ in range(copies):
            request = await self.send(sent)
            if sent.number < self._numbers[sent.client]:
                await _optional_outcome(request)  # no clerk waits for it, so any reply will do
            elif sent.command[0] == "get":
                allowed = dict.fromkeys((self.model.outcome(sent.command), self.outcomes[sent]))
                self.outcomes[sent] = await request.expect(*allowed, within=self.reply_limit)
            else:
                with citing(_WRONG_DUPLICATE):
                    why = "that was its first reply"
                    await self._expect(request, sent, self.outcomes[sent], why)


class CancelingWalk(DuplicateWalk):
    """The same for hardening: clerks also cancel calls, and have odd names, numbers and values."""

    unusual_inputs = True

    def __init__(self, system: Store, number: int) -> None:
        super().__init__(system, number)
        self._delayed: list[Sent] = []

    async def start(self, random: Random) -> None:
        await super().start(random)
        self.clients, self._id = random.choice(_CLERKS), random.choice(_IDS)
        if random.random() < 0.25:
            self.values = "", "a", random.choice(("", "b", _LARGE))
        if random.random() < 0.4:
            first = random.choice(_BOUNDARIES) - 2
            self._numbers.update(dict.fromkeys(self.clients, first - 1))
            self.log(f"the sequence numbers start at {first}")

    @action(4, always=True)
    async def cancel(self, random: Random) -> None:
        """Let a clerk's next request overtake that of a canceled write."""
        client = random.choice((self.clients[0], random.choice(self.clients)))
        self._numbers[client] += random.choice((0, 1, 3))  # canceled calls whose requests were lost
        sent = self.new(client, self.model.write(random, self.keys[0], "canceled"))
        self._delayed.append(sent)
        self._numbers[client] += random.choice((0, 0, 0, 8, 254, 2_000))
        self.log(
            f"{sent} with number {sent.number}, which is delayed; it cancels the call, and "
            f"continues with number {self._numbers[client] + 1}"
        )
        await self.run(self.draw(random, client))
        if random.random() < 0.6:
            await self._deliver_delayed()

    async def verify(self) -> None:
        await self._deliver_delayed()
        await super().verify()

    async def _deliver_delayed(self) -> None:
        # The server cannot recognize an old request of a clerk from which it has had only gets.
        writers = {sent.client for sent in self.outcomes if sent.command[0] != "get"}
        for sent in [each for each in self._delayed if each.client in writers]:
            self._delayed.remove(sent)
            await self._deliver(sent)
            with citing({Symptom.WRONG_VALUE: req.IGNORES_OLD}):
                await self.run(self.new("c5", ("get", sent.command[1])))


async def _optional_outcome(request: Request) -> Outcome | None:
    if await request.ends_within(_SILENCE):
        return await request.outcome()
    return None


def _is_error(outcome: Outcome | None) -> bool:
    return isinstance(outcome, int) and outcome != OK


async def walk_server(store: Store, walks: int, walk: type[DuplicateWalk] = DuplicateWalk) -> None:
    """Run walks on the student's server, unless time is real."""
    started: list[DuplicateWalk] = []

    def new_walk(number: int) -> DuplicateWalk:
        started.append(walk(store, number))
        return started[-1]

    try:
        if store.cluster.engine.virtual:
            await run_walks(store.cluster, new_walk, walks, steps=14)
    except RequestFailed as failed:
        # This store rejects nothing, so even `KeyDoesNotExist` is an error and not a false result.
        outcomes = failed.outcome, *started[-1].outcomes.values()
        if failed.symptom is Symptom.WRONG_VALUE and any(map(_is_error, outcomes)):
            failed.with_record(req.NO_ERROR.record({}))
        elif failed.outcome == OLD_REQUEST and record_of(failed) is None:
            failed.with_record(req.ACCEPTS_NEW.record({}))
        raise
