"""The part that the games of the versioned stores share: two clients that get and put."""

from __future__ import annotations

import math
from abc import abstractmethod
from collections import defaultdict
from collections.abc import Awaitable, Callable, Iterable
from typing import ClassVar

from autograder.base.error_codes import error_name
from autograder.base.wording import format_value
from autograder.checkers import MAYBE, Operation
from autograder.play.game import Game
from autograder.report.viewer.picture import Actor, Button, Chip, Field, Place
from autograder.suites.support.clerks.versioned_clerk import Clerk, Result
from autograder.suites.support.pictures.games import letter


class StoreGame(Game):
    """A game in which the clients `c1` and `c2` use a versioned store. It narrates their calls."""

    KEY: ClassVar[str] = "x"  # the default of the key field

    def _add_clerks(self, clerks: Iterable[Clerk]) -> None:
        self._clerks = {clerk.id: clerk for clerk in clerks}
        self.addresses |= {id: clerk.address for id, clerk in self._clerks.items()}
        self._versions: dict[tuple[str, str], int] = defaultdict(int)
        self._latest: dict[str, int] = {}  # by client, the index of its last call in the history
        self._indexed = self._puts = 0
        for clerk in self._clerks.values():
            clerk.timeout = math.inf

    async def get(self, client: str, key: str) -> None:
        """Start a get."""

        async def call() -> None:
            self._say(f"{client} gets {format_value(key)}")
            entry = await self._clerks[client].get(key)
            self._versions[client, key] = entry.version if entry else 0

        await self._start_call(client, "get", call)

    async def put(self, client: str, key: str, value: str, version: int | None = None) -> None:
        """Start a put. The default version is the last one that this client has read or written."""

        async def call() -> None:
            used = self._versions[client, key] if version is None else version
            self._say(f"{client} puts {assignment(key, value)} at version {used}")
            if await self._clerks[client].put(key, value, used) is Result.APPLIED:
                self._versions[client, key] = used + 1

        await self._start_call(client, "put", call)

    @abstractmethod
    def _check(self) -> None:
        """Check the history after a call has ended."""

    def _after_call(self, call: Operation) -> None:
        """Note the goals that a call has reached, once it has ended and passed `_check`."""

    async def _start_call(self, client: str, name: str, run: Callable[[], Awaitable[None]]) -> None:
        async def run_and_check() -> None:
            await run()
            call = self.cluster.history.last(client)
            self._say(_outcome(call), _result(call).look)
            self._check()
            self._after_call(call)

        if not self._is_idle(client):
            self._say(f"{client}'s {name} waits for its earlier call")
        await self._call(client, run_and_check)

    def _last_call(self, client: str) -> Operation | None:
        history = self.cluster.history
        for index in range(self._indexed, len(history)):
            self._latest[history[index].client] = index
            self._puts += history[index].name == "put"
        self._indexed = len(history)
        return history[self._latest[client]] if client in self._latest else None

    def _client(self, client: str, place: Place, *buttons: Button) -> Actor:
        call, is_idle = self._last_call(client), self._is_idle(client)
        fields = (
            Field("key", self.KEY),
            Field("value", letter(self._puts)),
            Field("version", "auto"),
        )
        get, put = Button("Get", "get", is_idle, fields[:1]), Button("Put", "put", is_idle, fields)
        status, chips = (
            (str(call), [_result(call)]) if call else ("client", [Chip("no call yet", "more")])
        )
        address = self.addresses[client]
        return Actor(client, status, place, chips, (get, put, *buttons), "client", address=address)


def assignment(key: object, value: object) -> str:
    """Return a key with its value, as in `x = a`."""
    return f"{format_value(key)} = {format_value(value)}"


def _outcome(call: Operation) -> str:
    subject = f"{call.client}'s {call.name}"
    if call.error is not None:
        return f"{subject} raises {error_name(call.error)}"
    if call.name == "put":
        return f"{subject} succeeds"
    value, version = call.result
    return f"{subject} returns {assignment(call.args[0], value)} at version {version}"


def _result(call: Operation) -> Chip:
    if call.returned is None:
        return Chip("waiting…", "open")
    if call.error is not None:
        name = error_name(call.error)
        note = ", so it may have been applied or not" if call.error == MAYBE else ""
        return Chip(name, "bad", title=f"raised {name}{note}")
    if call.name == "put":
        return Chip("succeeded", "good")
    value, version = call.result
    return Chip(f"got {format_value(value)}, version {version}", "good")
