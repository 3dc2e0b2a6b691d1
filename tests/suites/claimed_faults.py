"""A comparison of a suite test's trace with the faults that the book's guarantee table claims for it."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Sequence

from autograder.cluster.trace import Event
from book.figures.guarantees import Claim, claims

CLAIMS = tuple(claims())
MAX_NORMAL_DELAY = 1_000  # microseconds that a message can take without an injected delay
SERVERS = ("n", "c", "A", "B", "TC")  # name prefixes of servers and coordinators
CLIENTS = ("p", "w", "m")  # name prefixes of clients, workers and shard controllers


def has(kind: str, *starts: str) -> Callable[[Sequence[Event]], bool]:
    """Return a predicate for an event of this kind at a node with one of the name prefixes."""
    return lambda events: any(e.kind == kind and e.node.startswith(starts or ("",)) for e in events)


def lost(events: Sequence[Event]) -> bool:
    return any(event.kind == "drop" and event.detail == "lost" for event in events)


def duplicated(events: Sequence[Event]) -> bool:
    arrived = Counter(e.message.number for e in events if e.kind == "deliver" and e.message)
    return any(number > 1 for number in arrived.values())


def late(events: Sequence[Event]) -> bool:
    sent = {e.message.number: e.now for e in events if e.kind == "send" and e.message}
    arrived = [(e.message.number, e.now) for e in events if e.kind == "deliver" and e.message]
    return any(now - sent.get(number, now) > MAX_NORMAL_DELAY for number, now in arrived)


def partitioned(events: Sequence[Event]) -> bool:
    """Return whether a partition was installed and a message was lost."""
    return has("cut")(events) and lost(events)


def slow(events: Sequence[Event]) -> bool:
    return has("pause")(events) or has("slow")(events)


def never(events: Sequence[Event]) -> bool:
    """Substitute for the faults that traces do not record."""
    return False


OCCURRED: dict[str, Callable[[Sequence[Event]], bool]] = {
    "loss": lost,
    "duplication": duplicated,
    "delay": late,
    "partition": partitioned,
    "pause": slow,
    "client": has("crash", *CLIENTS),
    "server": has("crash", *SERVERS),
    "power": never,
    "disk": never,
    "clock": has("jump"),
}


def false_claims(lab: str, test: str, events: Sequence[Event]) -> list[Claim]:
    """Return the claims whose fault is not in the trace, or is there although it is marked `unseen`."""
    own = (claim for claim in CLAIMS if (claim.lab, claim.test) == (lab, test))
    return [claim for claim in own if OCCURRED[claim.fault](events) is bool(claim.unseen)]
