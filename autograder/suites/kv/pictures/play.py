"""The game of the `kv` lab."""

from __future__ import annotations

from collections.abc import Iterator

from autograder.checkers import MAYBE, Operation
from autograder.play.goals import Goal
from autograder.report.viewer.picture import Actor, Button, Label, Place, Row
from autograder.suites.kv.harness.store import start
from autograder.suites.kv.pictures.observer import Observer
from autograder.suites.support.operations.requests import MISMATCH
from autograder.suites.support.pictures.store_game import StoreGame
from autograder.suites.support.pictures.store_traffic import StoreTraffic, key_table
from autograder.testkit import Message

_CLIENTS = {"c1": Place(0, 10, "left"), "c2": Place(0, 90, "left")}
_SERVER = Place(100, 50, "right")
_LOSSES = {"request": "request from", "reply": "reply to"}


class Game(StoreGame):
    """Your server, and two of your clerks, `c1` and `c2`."""

    MOVES = "get", "put", "lose_request", "lose_reply"
    EXAMPLE = (
        ("put", "c1", "x", "a"),
        ("wait", 1),
        ("put", "c2", "x", "b"),
        ("wait", 1),
        ("lose_reply", "c1"),
        ("wait", 0.5),
        ("put", "c1", "x", "c"),
        ("wait", 1.5),
        ("get", "c1", "x"),
        ("wait", 1),
    )
    GOALS = (
        Goal(
            "shared-value",
            "Shared value",
            "Put a value from one client, and get it from the other.",
        ),
        Goal(
            "same-version",
            "Same version",
            "Let both clients put the same version of a key, so that one put is rejected.",
            "Select each client in turn, and press Put. Both start at version 0.",
        ),
        Goal(
            "maybe-applied",
            "Maybe, applied",
            "Lose the reply to a put, so that it raises Maybe although it was applied.",
            "Lose c1's reply, and then let c1 put at the key's current version.",
        ),
        Goal(
            "maybe-not-applied",
            "Maybe, not applied",
            "Lose a put's request, so that it raises Maybe although it was not applied.",
            "Lose c1's request, and let c1 put. Let c2 put at the current version before c1 retries.",
        ),
    )
    LEGEND = (
        "The keys come from the server's replies, so each has a “?” until a get confirms it. "
        "A put's “auto” version is the last one that its client has seen."
    )
    HEIGHT = 220

    async def _set_up(self) -> None:
        self._store = await start(self.cluster, 2)
        self._add_clerks(self._store.clerks)
        self._observer = Observer()
        clients = {clerk.address: clerk.id for clerk in self._store.clerks}
        self._traffic = StoreTraffic(
            self._say, self._store.server.id, lambda m: clients.get(m.src), self.in_flight.dropped
        )
        self._traffic.on_reply = self._observer.on_reply
        self.cluster.trace.watchers.append(self._traffic.follow)

    async def lose_request(self, client: str) -> None:
        """Lose the next request that a client sends."""
        address = self._clerks[client].address
        self._lose_next(f"request from {client}", lambda message: message.src == address)
        self._say(f"The next request from {client} will be lost")

    async def lose_reply(self, client: str) -> None:
        """Lose the next reply that is sent to a client."""
        address = self._clerks[client].address
        self._lose_next(f"reply to {client}", lambda message: message.dest == address)
        self._say(f"The next reply to {client} will be lost")

    def _check(self) -> None:
        self._store.check()
        self._store.audit_clerks()

    def _after_call(self, call: Operation) -> None:
        client, key = call.client, call.args[0]
        traffic = self._traffic.calls.pop(client, None)
        if call.name == "get":
            if (
                call.result
                and self._observer.writers.get((key, call.result[1] - 1), client) != client
            ):
                self._reach("shared-value")
        elif call.error == MISMATCH:
            if self._observer.writers.get((key, call.args[2]), client) != client:
                self._reach("same-version")
        elif call.error == MAYBE and traffic:
            self._say(
                f"It has {'' if traffic.is_applied else 'not '}been applied, but {client} cannot know",
                "bad",
            )
            if traffic.is_applied and traffic.lost_reply:
                self._reach("maybe-applied")
            elif not traffic.is_applied and traffic.lost_request:
                self._reach("maybe-not-applied")

    def picture(self) -> Iterator[Actor | Row]:
        for client, place in _CLIENTS.items():
            yield self._client(client, place, *self._loss_buttons(client))
        yield self._server()
        yield from key_table(
            "keys", {key: self._observer.chips_of(key) for key in self._observer.entries}
        )

    def _is_armed(self, client: str, kind: str) -> bool:
        return self._will_lose(f"{_LOSSES[kind]} {client}")

    def _loss_buttons(self, client: str) -> Iterator[Button]:
        for kind in _LOSSES:
            yield Button(f"Lose {kind}", f"lose_{kind}", not self._is_armed(client, kind))

    def _server(self) -> Actor:
        armed = [f"{e}'s {kind}" for e in _CLIENTS for kind in _LOSSES if self._is_armed(e, kind)]
        status = "server"
        if armed:
            status = f"will lose {armed[0] if len(armed) == 1 else f'{len(armed)} messages'}"
        return Actor(self._store.server.id, status, _SERVER, links=[*_CLIENTS])

    def describe(self, message: Message) -> Label | None:
        return self._traffic.label(message)
