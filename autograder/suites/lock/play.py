"""The game of the `lock` lab."""

from __future__ import annotations

from collections.abc import Iterator

from autograder.checkers.labels import format_value
from autograder.play import game
from autograder.play.picture import Button, Chip, Row, color
from autograder.suites.lock.critical_sections import Client, start_resending
from autograder.suites.support.fake_store import Put
from autograder.testing import Message

_NAME = "printer"


class Game(game.Game):
    """Three clients, `c1` to `c3`, that compete for your lock on the tests' own store."""

    MOVES = "acquire", "release", "lose_reply", "crash"
    EXAMPLE = ("acquire", "c1"), ("acquire", "c2"), ("wait", 1)
    LEGEND = "“Lose reply” drops the reply to the client's next put, so that the put raises Maybe."

    async def _set_up(self) -> None:
        self._store, self._sections = await start_resending(self.cluster, 3)

    async def acquire(self, client: str) -> None:
        """Start an `acquire`, unless the client holds the lock."""
        handle = self._sections.client(client)

        async def call() -> None:
            if self._sections.holder(_NAME) is not handle:
                await self._sections.enter(handle, _NAME)

        await self._call(client, call)

    async def release(self, client: str) -> None:
        """Start a `release`, even if the client does not hold the lock."""
        if (handle := self._sections.client(client)).member.running:
            await self._call(client, lambda: self._sections.release(handle, _NAME))

    async def lose_reply(self, client: str) -> None:
        """Lose the reply to a client's next put."""
        address = self._sections.client(client).member.id

        def answers_put(message: Message) -> bool:
            return message.dest == address and isinstance(self._store.requests[-1].request, Put)

        self._lose_next(f"reply to a put of {client}", answers_put)

    async def crash(self, client: str) -> None:
        """Crash a client for good."""
        await self.cluster.crash(self._sections.client(client).member)

    def rows(self) -> Iterator[Row]:
        clients = self._sections.clients
        writers = {each.member.id: (each.id, color(n)) for n, each in enumerate(clients, 1)}
        chips: dict[str, Chip] = {}
        for each in self._store.requests:
            if each.applied and isinstance(put := each.request, Put):
                writer, look = writers[each.client]
                text = f"{put.key} = {format_value(put.value)}, version {put.version + 1}, put by {writer}"
                chips[put.key] = Chip(text, look)
        yield Row(self._store.id, "stores" if chips else "has no keys yet", [*chips.values()][-3:])
        yield from (self._client_row(each, color(n)) for n, each in enumerate(clients, 1))

    def _client_row(self, client: Client, look: str) -> Row:
        # The history also shows a second holder, whom the critical section has refused.
        calls = [each for each in self.cluster.history if each.client == client.id][-1:]
        holds = any(c.name == "acquire" and c.returned and c.error is None for c in calls)
        is_up = client.member.running
        is_ready = is_up and self._is_idle(client.id)
        status, look = ("holds the lock", f"{look} leader") if holds else ("idle", look)
        if not is_up:
            status, look = "crashed with the lock" if holds else "crashed", "down"
        elif calls and calls[0].returned is None:
            status = f"waiting in {calls[0].name}…"
        will_lose = self._will_lose(f"reply to a put of {client.id}")
        buttons = (
            Button("Acquire", "acquire", is_ready and not holds),
            Button("Release", "release", is_ready),
            Button("Lose reply", "lose_reply", is_up and not will_lose),
            Button("Crash", "crash", is_up),
        )
        chips = [Chip("will lose a reply", "open bad")] if will_lose else []
        return Row(client.id, status, chips, buttons, f"client {look}", client.member.id)

    def goals(self) -> dict[str, bool]:
        holder, holders = self._sections.holder(_NAME), {w.client for w in self._sections.waits}
        has_doubted = self._store.maybes_sent > 0
        is_orphaned = holder is not None and not holder.member.running
        return {
            "pass the lock from one client to another.": len(holders) > 1,
            "lose a put's reply. How does your lock find out what happened?": has_doubted,
            "crash the holder. How long will the others wait?": is_orphaned,
        }
