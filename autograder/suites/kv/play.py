"""The game of the `kv` lab."""

from __future__ import annotations

from collections.abc import Iterator

from autograder.checkers import MAYBE
from autograder.checkers.labels import format_value
from autograder.play.picture import Button, Chip, Row, color, latest
from autograder.suites.kv.harness import start
from autograder.suites.support.requests import MISMATCH
from autograder.suites.support.store_game import StoreGame
from autograder.suites.support.wire import Wire


class Game(StoreGame):
    """Your server, and two of your clerks, `c1` and `c2`."""

    MOVES = "get", "put", "lose_request", "lose_reply"
    EXAMPLE = ("lose_reply", "c1"), ("put", "c1", "x", "a"), ("wait", 1)
    LEGEND = "The version “auto” is the last one that the client has read or written."

    async def _set_up(self) -> None:
        self._store = await start(self.cluster, 2)
        self._add_clerks(self._store.clerks)

    async def lose_request(self, client: str) -> None:
        """Lose the next request that a client sends."""
        address = self._clerks[client].address
        self._lose_next(f"request from {client}", lambda message: message.src == address)

    async def lose_reply(self, client: str) -> None:
        """Lose the next reply that is sent to a client."""
        address = self._clerks[client].address
        self._lose_next(f"reply to {client}", lambda message: message.dest == address)

    def _check(self) -> None:
        self._store.check()
        self._store.audit_clerks()

    def rows(self) -> Iterator[Row]:
        server = self._store.server.id
        entries: dict[str, Chip] = {}
        for call, reply in Wire(self.cluster, server).replies:
            if reply.type in ("put_ok", "get_ok"):
                known = reply if reply.type == "get_ok" else call.body
                version = known.version + (reply.type == "put_ok")
                text = f"{format_value(call.body.key)} = {format_value(known.value)}"
                entries[call.body.key] = Chip(f"{text}, version {version}", color(version))
        status = "server, according to its replies" if entries else "server, with no keys yet"
        yield self._lossy_client("c1")
        yield Row(server, status, latest([*entries.values()], 6))
        yield self._lossy_client("c2")

    def _lossy_client(self, client: str) -> Row:
        losses = {"request": f"request from {client}", "reply": f"reply to {client}"}
        armed = [kind for kind, name in losses.items() if self._will_lose(name)]
        buttons = (Button(f"Lose next {k}", f"lose_{k}", k not in armed) for k in losses)
        row = self._client_row(client, *buttons)
        return row._replace(
            chips=[*row.chips, *(Chip(f"will lose a {k}", "open bad") for k in armed)]
        )

    def goals(self) -> dict[str, bool]:
        has_read = any(each.client == "c2" and each.result for each in self.cluster.history)
        return {
            "put a value, and get it from c2.": has_read,
            "let both clients put the same version, so that one loses.": self._has_raised(MISMATCH),
            "make a put end in Maybe. Was it applied?": self._has_raised(MAYBE),
        }
