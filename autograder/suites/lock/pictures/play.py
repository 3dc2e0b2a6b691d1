"""The game of the `lock` lab."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Iterator

from autograder.base.wording import join_names
from autograder.checkers import MAYBE
from autograder.play import game
from autograder.play.goals import Goal
from autograder.report.viewer.picture import Actor, Button, Chip, Label, Place, Row
from autograder.suites.lock.harness.clients import Client
from autograder.suites.lock.harness.critical_sections import start_resending
from autograder.suites.lock.pictures.observer import Observer, color_of
from autograder.suites.support.pictures.store_traffic import RoundTrip, StoreTraffic, key_table
from autograder.suites.support.stores.fake_store import Put
from autograder.testkit import Message

_NAME = "printer"
_CLIENTS = {"c1": Place(0, 0, "left"), "c2": Place(0, 50, "left"), "c3": Place(0, 100, "left")}
_STORE = Place(100, 50, "right")


class Game(game.Game):
    """Three clients, `c1` to `c3`, that compete for your lock on the tests' own store."""

    MOVES = "acquire", "release", "lose_reply", "crash"
    EXAMPLE = (
        ("acquire", "c1"),
        ("wait", 0.5),
        ("acquire", "c2"),
        ("wait", 1.5),
        ("lose_reply", "c2"),
        ("wait", 0.5),
        ("release", "c1"),
        ("wait", 1.5),
    )
    GOALS = (
        Goal(
            "handover",
            "Hand over",
            "Pass the lock from one client to another.",
            "Select two clients in turn, and press Acquire. Then select the holder, and press Release.",
        ),
        Goal(
            "lost-reply",
            "Lost reply",
            "Lose the reply to a put. How does your lock find out what happened?",
            "While the lock is free, select a client, and press Lose reply and then Acquire.",
        ),
        Goal(
            "dead-holder",
            "Dead holder",
            "Crash the holder, and let another client wait for the lock. How long will it wait?",
        ),
    )
    LEGEND = (
        "Dots are polls. “Lose reply” drops the reply to the client's next put, which raises Maybe."
    )
    HEIGHT = 250

    async def _set_up(self) -> None:
        self._store, self._sections = await start_resending(self.cluster, 3)
        self.addresses = {each.id: each.member.id for each in self._sections.clients}
        clients = {address: id for id, address in self.addresses.items()}
        self._observer = observer = Observer(self._say)
        self._traffic = StoreTraffic(
            self._say, "The store", lambda m: clients.get(m.src), self.in_flight.dropped
        )
        self._traffic.on_reply, self._traffic.on_receipt = observer.on_reply, self._on_receipt
        self.cluster.trace.watchers.append(self._traffic.follow)
        self._running: dict[str, str] = {}  # the method that each busy client is in
        self._holders = observer.holders[_NAME]
        self._last_holder = ""
        self._in_doubt: set[str] = set()  # the clients whose latest reply was Maybe, after a loss
        self._picture: list[Actor | Row] = []
        self._drawn = -1  # the length of the narration at that picture

    async def acquire(self, client: str) -> None:
        """Start an `acquire`, unless the client holds the lock."""
        handle = self._sections.client(client)

        async def call() -> None:
            if self._sections.holder(_NAME) is handle:
                self._say(f"{client} already holds the lock")
                return
            if not self._begin(handle, "acquire"):
                return
            self._note_dead_holder()
            try:
                await self._sections.enter(handle, _NAME)
            finally:  # also if the critical section has refused a second holder
                self._note_holder(handle)
            self._end(client)
            if self._last_holder not in ("", client):
                self._reach("handover")
            self._last_holder = client

        await self._start_call(handle, "acquire", call)

    async def release(self, client: str) -> None:
        """Start a `release`, even if the client does not hold the lock."""
        handle = self._sections.client(client)

        async def call() -> None:
            if not self._begin(handle, "release"):
                return
            await self._sections.release(handle, _NAME)
            self._say(f"{client}'s release returns")
            self._end(client)

        if handle.member.running:
            await self._start_call(handle, "release", call)
        else:
            self._say(f"{client} has crashed, so it cannot call release")

    async def lose_reply(self, client: str) -> None:
        """Lose the reply to a client's next put."""
        address = self._sections.client(client).member.id

        def answers_put(message: Message) -> bool:
            return message.dest == address and isinstance(self._store.requests[-1].request, Put)

        self._lose_next(f"reply to a put of {client}", answers_put)
        self._say(f"The reply to {client}'s next put will be lost")

    async def crash(self, client: str) -> None:
        """Crash a client for good."""
        member = self._sections.client(client).member
        if not member.running:
            self._say(f"{client} has already crashed")
            return
        await self.cluster.crash(member)
        self._running.pop(client, None)
        self._say(f"{client} crashes{' with the lock' if client in self._holders else ''}", "bad")
        if client in self._holders:
            self._note_dead_holder()

    async def _start_call(
        self, client: Client, name: str, call: Callable[[], Awaitable[None]]
    ) -> None:
        if not self._is_idle(client.id):
            self._say(f"{client.id}'s {name} waits for its earlier call")
        await self._call(client.id, call)

    def _begin(self, client: Client, method: str) -> bool:
        """Narrate the start of a call, and return whether the client can make it."""
        if not client.member.running:
            self._say(f"{client.id} has crashed, so it cannot call {method}")
            return False
        is_stray = method == "release" and client.id not in self._holders
        self._say(f"{client.id} calls {method}{' without the lock' if is_stray else ''}")
        self._running[client.id] = method
        self._observer.on_call(client.id, method, _NAME)
        return True

    def _end(self, client: str) -> None:
        self._running.pop(client, None)
        self._traffic.calls.pop(client, None)
        self._settle_doubt(client)

    def _note_holder(self, client: Client) -> None:
        if client.id not in self._running:
            return
        call = self.cluster.history.last(client.id)
        if call.returned is not None and call.error is None:
            self._observer.on_acquired(client.id, _NAME, "the lock")
            del self._running[client.id]

    def _note_dead_holder(self) -> None:
        holder = self._sections.holder(_NAME)
        waiters = sorted(each for each, method in self._running.items() if method == "acquire")
        if holder and not holder.member.running and waiters:
            self._say(f"{join_names(waiters)} must wait, but {holder.id} can never release", "bad")
            self._reach("dead-holder")

    def _settle_doubt(self, client: str) -> None:
        if client in self._in_doubt:
            self._in_doubt.remove(client)
            self._reach("lost-reply")

    def _on_receipt(self, exchange: RoundTrip) -> None:
        client, reply = exchange.client, exchange.reply
        assert reply is not None
        self._observer.on_receipt(exchange)
        if reply.code != MAYBE:
            self._settle_doubt(client)
        elif exchange.call.lost_reply:
            self._in_doubt.add(client)

    def picture(self) -> Iterator[Actor | Row]:
        # Most events are polls, which change nothing. Every change has a sentence.
        if self._drawn != len(self.narration):
            self._drawn = len(self.narration)
            armed = filter(self._will_lose_reply, self._sections.clients)
            chips = [Chip(f"will lose {each.id}'s reply", "open bad") for each in armed]
            store = Actor(self._store.id, "versioned store", _STORE, chips, links=[*_CLIENTS])
            clients = map(self._client, self._sections.clients)
            self._picture = [*clients, store, *key_table("keys", self._observer.keys)]
        return iter(self._picture)

    def _client(self, client: Client) -> Actor:
        is_up, holds = client.member.running, client.id in self._holders
        status, look = "idle", color_of(client.id)
        if not is_up:
            status, look = "dead holder" if holds else "crashed", "down"
        elif holds:
            status, look = "has the lock", f"{look} leader"
        elif method := self._running.get(client.id):
            status = "acquiring…" if method == "acquire" else "releasing…"
        is_ready = is_up and client.id not in self._running
        buttons = (
            Button("Acquire", "acquire", is_ready and not holds),
            Button("Release", "release", is_ready),
            Button("Lose reply", "lose_reply", is_up and not self._will_lose_reply(client)),
            Button("Crash", "crash", is_up),
        )
        place, address = _CLIENTS[client.id], self.addresses[client.id]
        return Actor(client.id, status, place, (), buttons, f"client {look}", address=address)

    def _will_lose_reply(self, client: Client) -> bool:
        return client.member.running and self._will_lose(f"reply to a put of {client.id}")

    def describe(self, message: Message) -> Label | None:
        return self._traffic.label(message)
