"""The messages between a run's clients and its one store: their labels, narration and fate.

An exchange is a *poll* if the same call has already had the same reply to the same request. That also
covers a lock that polls with several requests in turn. A lost message or a new `Maybe` starts the count
again, so that the requests with which a client recovers are always shown.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace

from autograder.base.wording import counted, format_value
from autograder.checkers import MAYBE
from autograder.report.viewer.picture import Chip, Label, Row
from autograder.suites.support.operations.wire import StoreBody, decode_body
from autograder.suites.support.pictures.store_labels import label_of
from autograder.testkit import Event, Message

_SHOWN_ATTEMPTS = 10  # later ones are routine, as with a timeout that is shorter than a round trip
_SHOWN_KEYS = 3


@dataclass
class CallTraffic:
    """The fate of one call's messages so far.

    Attributes:
        lost_request: Whether one of its puts was lost on the way to the store.
        lost_reply: Whether the reply to one of its puts was lost.
        is_applied: Whether the store has acknowledged one of its puts.
        replies: The replies that it has received to each request.
        unanswered: Its latest exchange, until a reply arrives.
    """

    lost_request: bool = False
    lost_reply: bool = False
    is_applied: bool = False
    replies: dict[StoreBody, set[StoreBody]] = field(default_factory=dict)
    unanswered: RoundTrip | None = None


@dataclass
class RoundTrip:
    """A request, and its reply once the store has sent one. A retry's `attempt` is above 1."""

    client: str
    call: CallTraffic
    request: StoreBody
    attempt: int
    is_routine: bool
    reply: StoreBody | None = None


class StoreTraffic:
    """A narrator of lost messages, retries and the outcomes of puts. Pass every event to `follow`.

    Args:
        say: A function that adds a sentence and its look to the narration.
        store: The store's name at the start of a sentence.
        client_of: A function that returns the client that has sent a request, or None to ignore it.
        dropped: The numbers of the messages that a player has dropped, which have their own sentences.

    Attributes:
        calls: The traffic of each client's current call. Its owner removes it when the call ends.
        on_reply: A function to call when the store sends a reply that is not routine.
        on_receipt: A function to call when the client receives such a reply.
    """

    def __init__(
        self,
        say: Callable[[str, str], None],
        store: str,
        client_of: Callable[[Message], str | None],
        dropped: Collection[int] = (),
    ) -> None:
        self.calls: dict[str, CallTraffic] = defaultdict(CallTraffic)
        self.on_reply: Callable[[RoundTrip], None] = lambda _: None
        self.on_receipt: Callable[[RoundTrip], None] = lambda _: None
        self._say, self._store, self._client_of, self._dropped = say, store, client_of, dropped
        self._down: set[str] = set()
        self._by_id: dict[tuple[str, int | None], RoundTrip] = {}
        self._by_number: dict[int, RoundTrip] = {}

    def label(self, message: Message) -> Label | None:
        """Return the label of a get, a put or a reply to one."""
        if (exchange := self._by_number.get(message.number)) is None:
            return None
        body = exchange.request if message.in_reply_to is None else exchange.reply or StoreBody()
        return label_of(body, exchange.attempt, exchange.is_routine)

    def follow(self, event: Event) -> None:
        """Note an event."""
        if event.kind in ("crash", "exit", "start"):
            (self._down.discard if event.kind == "start" else self._down.add)(event.node)
        if (message := event.message) is None:
            return
        is_request = message.in_reply_to is None
        if event.kind == "send":
            self._send_request(message) if is_request else self._send_reply(message)
        elif exchange := self._by_number.get(message.number):
            if event.kind == "drop":
                self._lose(message, exchange)
            elif exchange.reply and not is_request:
                self._receive(exchange, exchange.reply)

    def _send_request(self, message: Message) -> None:
        client, request = self._client_of(message), decode_body(message)
        if client is None or request.type not in ("get", "put"):
            return
        call = self.calls[client]
        last = call.unanswered
        attempt = last.attempt + 1 if last and last.request == request else 1
        is_routine = request in call.replies if attempt == 1 else attempt > _SHOWN_ATTEMPTS
        exchange = call.unanswered = RoundTrip(client, call, request, attempt, is_routine)
        self._by_id[message.src, message.msg_id] = self._by_number[message.number] = exchange
        if attempt > 1 and not is_routine:
            self._say(f"{client} has no reply, so it sends the {request.type} again", "")

    def _send_reply(self, message: Message) -> None:
        if (exchange := self._by_id.get((message.dest, message.in_reply_to))) is None:
            return
        if exchange.reply is not None:  # the network has duplicated the request
            exchange = replace(exchange)
        self._by_number[message.number] = exchange
        reply = exchange.reply = decode_body(message)
        is_new = exchange.attempt == 1 and reply not in exchange.call.replies.get(
            exchange.request, ()
        )
        if is_new or reply.type == "put_ok":
            exchange.is_routine = False
        if exchange.is_routine:
            return
        if exchange.request.type == "put":
            exchange.call.is_applied |= reply.type == "put_ok"
            self._narrate_put(exchange, reply)
        self.on_reply(exchange)

    def _narrate_put(self, exchange: RoundTrip, reply: StoreBody) -> None:
        put = f"{exchange.client}'s {'put' if exchange.attempt == 1 else 'retry'}"
        if reply.type == "put_ok":
            self._say(f"{self._store} applies {put}", "good")
        elif reply.code == MAYBE:
            self._say(f"{self._store} rejects {put}, so the put raises Maybe", "bad")
        elif reply.code is not None:
            self._say(f"{self._store} rejects {put} with {reply.name}", "bad")

    def _receive(self, exchange: RoundTrip, reply: StoreBody) -> None:
        call = exchange.call
        if call.unanswered and call.unanswered.request == exchange.request:
            call.unanswered = None
        if not exchange.is_routine:
            if reply.code == MAYBE:
                call.replies = {
                    e: replies for e, replies in call.replies.items() if e.type == "put"
                }
            self.on_receipt(exchange)
        call.replies.setdefault(exchange.request, set()).add(reply)

    def _lose(self, message: Message, exchange: RoundTrip) -> None:
        if message.dest in self._down:
            return
        call, is_request = exchange.call, message.in_reply_to is None
        call.replies.clear()
        exchange.is_routine = False
        if exchange.request.type == "put":
            call.lost_request |= is_request
            call.lost_reply |= not is_request
        if message.number not in self._dropped:
            request = f"{exchange.client}'s {exchange.request.type}"
            self._say(
                f"{request} is lost" if is_request else f"The reply to {request} is lost", "bad"
            )


def key_table(title: str, keys: Mapping[str, Sequence[Chip]]) -> Iterator[Row]:
    """Yield a row for each of the newest keys, and one that counts the others."""
    if hidden := len([*keys][:-_SHOWN_KEYS]):
        yield Row(title, "…", [Chip(counted(hidden, "older key"), "more")])
    for key in [*keys][-_SHOWN_KEYS:]:
        yield Row(title, format_value(key), keys[key])
    if not keys:
        yield Row(title, "", [Chip("none", "more")])
