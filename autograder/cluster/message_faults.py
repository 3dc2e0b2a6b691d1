"""A network rule that drops or delays specific messages, and predicates that select them."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Sequence
from random import Random

from autograder.cluster import rules
from autograder.cluster.trace import Message

MessagePredicate = Callable[[Message], bool]


def is_request(message: Message) -> bool:
    """Return whether a message is a request, that is, not a reply to another message."""
    return message.in_reply_to is None


def is_reply(message: Message) -> bool:
    """Return whether a message is a reply to a request."""
    return message.in_reply_to is not None


_MESSAGE_NOUNS: dict[MessagePredicate, tuple[str, str]] = {
    is_request: ("request", "requests"),
    is_reply: ("reply", "replies"),
}


def describe_losses(number: int, one: str, many: str) -> str:
    """Return a diagram label such as "the next 3 replies are lost", given the singular and plural nouns."""
    return f"the next {one} is lost" if number == 1 else f"the next {number} {many} are lost"


class First:
    """A network rule that drops or delays the first matching messages and lets all others pass.

    Args:
        number: The number of messages to drop or delay.
        fits: The predicate that selects the messages.
        delays: The delay in seconds of each delivered copy. By default there is no copy: the
            message is lost.

    Attributes:
        reached: An event that is set once the rule has matched `number` messages.
        what: The rule's diagram label if it drops `is_request` or `is_reply` messages. Otherwise it
            is "", and the caller passes a label to `network.rule`.
    """

    def __init__(
        self, number: int, fits: MessagePredicate, delays: Sequence[float] = rules.LOST
    ) -> None:
        self.reached = asyncio.Event()
        self._left = number
        self._fits = fits
        self._delays = delays
        has_label = fits in _MESSAGE_NOUNS and delays == rules.LOST
        self.what = describe_losses(number, *_MESSAGE_NOUNS[fits]) if has_label else ""

    def __call__(self, message: Message, random: Random) -> Sequence[float]:
        if not self._left or not self._fits(message):
            return rules.PASS
        self._left -= 1
        if not self._left:
            self.reached.set()
        return self._delays
