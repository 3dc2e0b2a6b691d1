"""Composable fault rules for `Network.rule`.

A rule is a function of a `Message` and a random generator. It returns the extra delay, in seconds,
of each copy to deliver: `LOST` (no copies) drops the message, `PASS` leaves it alone, `(0.02,)`
delays it, and `(0.0, 0.1)` duplicates it. Each rule is applied to every copy that earlier rules
produced, and the delays add up. A rule must take all of its randomness from the generator that it
is given.

    with cluster.network.rule(lose(0.1), among={"n1", "n2"}):
        ...
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Sequence
from itertools import permutations, product
from random import Random

from autograder.cluster.trace import ANYONE, Link, Message

__all__ = [  # the public names, available as `autograder.testing.rules`
    "LOST", "PASS", "Rule", "chain", "cut", "delay", "described", "duplicate", "lose", "lose_all",
    "only", "partition", "reorder_replies", "unreliable",
]  # fmt: skip

Rule = Callable[[Message, Random], Sequence[float]]
PASS: Sequence[float] = (0.0,)
LOST: Sequence[float] = ()

UNNAMED = "a rule of the test"  # the default description


# The parameters of labrpc in the MIT 6.5840 labs, in seconds and probabilities.
LOSS = 0.1  # applies to requests and to replies
SHORT_DELAY = 0.026  # the maximum
LONG_REORDERING = 2 / 3  # of replies
LONG_REORDERING_LEAST, LONG_REORDERING_MOST = 0.2, 2.4  # labrpc: below 2.2, mostly short


def described(what: str, rule: Rule) -> Rule:
    """Attach a description to a rule, for diagrams, and return the rule.

    The description of a rule that uses randomness is also hashed into `--plan` arguments, so
    a reworded one needs an entry in `autograder.cluster.plan_keys.RULE_DESCRIPTIONS`.
    """
    setattr(rule, "what", what)  # noqa: B010 - mypy rejects attributes on functions
    return rule


def describe(rule: Rule) -> str:
    """Return a rule's description, or a generic one if it has none."""
    return getattr(rule, "what", "") or UNNAMED


def links_cut_by(rule: Rule) -> tuple[Link, ...]:
    """Return the links on which a rule is known to drop every message, for pictures."""
    return getattr(rule, "links", ())


def _cutting(links: Iterable[Link], rule: Rule) -> Rule:
    setattr(rule, "links", tuple(sorted(links)))  # noqa: B010
    return rule


def lose(probability: float) -> Rule:
    """Return a rule that drops each message with the given probability."""
    return described(
        f"{100 * probability:g} % of messages are lost",
        lambda message, random: LOST if random.random() < probability else PASS,
    )


def quiet(message: Message, random: Random) -> Sequence[float]:
    """Deliver every message unchanged."""
    return PASS


def lose_all(message: Message, random: Random) -> Sequence[float]:
    """Drop every message. Unlike `lose(1)`, this is not random, so a minimized run keeps it."""
    return LOST


def _span(least: float, most: float) -> str:
    return f"{1000 * most:g} ms" if least == most else f"{1000 * least:g} to {1000 * most:g} ms"


def delay(least: float, most: float) -> Rule:
    """Return a rule that delays each message by `least` to `most` seconds, which reorders them."""
    return described(
        f"messages are {_span(least, most)} late",
        lambda message, random: (random.uniform(least, most),),
    )


def duplicate(probability: float, within: float = 0.1) -> Rule:
    """Return a rule that duplicates each message with the given probability.

    The duplicate is delayed by up to `within` seconds.
    """

    def rule(message: Message, random: Random) -> Sequence[float]:
        return (0.0, random.uniform(0, within)) if random.random() < probability else PASS

    return described(f"{100 * probability:g} % of messages arrive twice", rule)


def reorder_replies(
    probability: float = LONG_REORDERING,
    least: float = LONG_REORDERING_LEAST,
    most: float = LONG_REORDERING_MOST,
) -> Rule:
    """Return a rule that delays some replies for so long that later replies overtake them.

    Each reply is delayed with the given probability, by `least` to `most` seconds.
    """

    def rule(message: Message, random: Random) -> Sequence[float]:
        if message.in_reply_to is None or random.random() >= probability:
            return PASS
        return (random.uniform(least, most),)

    return described(
        f"{100 * probability:.0f} % of replies are {_span(least, most)} late",
        rule,
    )


def unreliable(loss: float = LOSS, most: float = SHORT_DELAY) -> Rule:
    """Return a rule that drops messages with probability `loss` and delays the rest.

    The delay is up to `most` seconds. The defaults are those of the MIT labs, which delay only
    requests. This rule also delays replies, because a real network treats both alike.
    """
    return chain(lose(loss), delay(0, most))


def cut(sources: Collection[str], dests: Collection[str]) -> Rule:
    """Return a rule that drops messages from `sources` to `dests`, in that direction only."""
    rule = described(
        f"{names(sources)} cannot reach {names(dests)}",
        lambda message, random: LOST if message.src in sources and message.dest in dests else PASS,
    )
    return _cutting(product(sources, dests), rule)


def partition(*groups: Collection[str]) -> Rule:
    """Return a rule that drops messages between different groups of node IDs.

    A node that is in no group can still reach every node.
    """

    def rule(message: Message, random: Random) -> Sequence[float]:
        sides = [g for g in groups if (message.src in g) != (message.dest in g)]
        return LOST if len(sides) > 1 else PASS

    links = (
        link
        for one, other in permutations(map(set, groups), 2)
        for link in product(one - other, other - one)
    )
    return _cutting(links, described(_describe_partition(groups), rule))


def _describe_partition(groups: Sequence[Collection[str]]) -> str:
    if len(groups) != 2 or not all(groups):
        return f"the nodes are partitioned into {' | '.join(map(names, groups))}"
    smaller, larger = sorted(groups, key=len)
    verb = "is" if len(smaller) == 1 else "are"
    return f"{names(smaller)} {verb} partitioned from {names(larger)}"


def only(rule: Rule, among: Collection[str]) -> Rule:
    """Restrict a rule to messages to or from the nodes in `among`."""

    def limited(message: Message, random: Random) -> Sequence[float]:
        concerned = message.src in among or message.dest in among
        return rule(message, random) if concerned else PASS

    if rule is lose_all:
        links = [*product(among, [ANYONE]), *product([ANYONE], among)]
    else:
        links = [link for link in links_cut_by(rule) if any(node in among for node in link)]
    return _cutting(links, described(f"on the links of {names(among)}: {describe(rule)}", limited))


def chain(*rules: Rule) -> Rule:
    """Combine several rules into one that applies them in order."""
    return described(
        "; ".join(map(describe, rules)), lambda message, random: through(rules, message, random)
    )


def through(rules: Iterable[Rule], message: Message, random: Random) -> Sequence[float]:
    """Apply rules to a message in order, and return the total delay of each surviving copy."""
    delays: Sequence[float] = PASS
    for rule in rules:
        delays = [total + extra for total in delays for extra in rule(message, random)]
    return delays


def names(nodes: Collection[str]) -> str:
    """Format node IDs as a sorted, comma-separated list."""
    return ", ".join(sorted(nodes))


described("the network is quiet", quiet)
