"""Captions for the steps of `Lockstep`, derived from the frames before and after each step."""

from __future__ import annotations

from collections.abc import Iterator

from book.figures.group import CUSTOMERS, SIZE, Caption, Frame, Server
from book.figures.seat.lockstep import MAJORITY
from book.figures.seat.seller import SEAT

QUESTION = f"Can you make Raft sell seat {SEAT} twice?"
OPENING = (
    f"Five servers keep copies of one log of sales. Ann asks their leader, {{0}}, for seat {SEAT}."
)


def caption(before: Frame, event: str, after: Frame) -> Caption:
    """Describe a step. `event` is the result of `Lockstep.step`."""
    changes = [*_changes(before, after)]
    if event == "idle" and not changes:
        return Caption(_answer(after), is_answer=True)
    return Caption(
        " ".join([*changes, *(_event(event, before, after) if event else _messages(before, after))])
    )


def _answer(frame: Frame) -> str:
    running = SIZE - frame.servers.count(None)
    if running < MAJORITY:
        outcome = f"the seat stays {frame.owner}'s" if frame.owner else "no sale is confirmed"
        return f"No. Only {running} of {SIZE} servers are left, so Raft can commit nothing, and {outcome}."
    return (
        f"No. The seat is {frame.owner}'s alone. Every sale and every election needs "
        f"{MAJORITY} of {SIZE} servers, and any two majorities overlap."
    )


def _sale(server: Server) -> str:
    """Return the customer who has the seat in a server's log, or ""."""
    return "".join(each.said.split()[1] for each in server.log if each.said.startswith(SEAT))


def _changes(before: Frame, after: Frame) -> Iterator[str]:
    """Describe the effects of the messages that arrived."""
    overwritten = ""
    for place, (old, new) in enumerate(zip(before.servers, after.servers, strict=True)):
        if old is None or new is None:
            continue
        if new.role == "leader" != old.role:
            yield f"{{{place}}} wins a majority and leads term {new.term}."
        elif old.role == "leader" != new.role:
            yield f"{{{place}}} sees a later term and steps down."
        if _sale(old) not in ("", _sale(new)):
            overwritten = _sale(old)
    if overwritten:
        yield f"{overwritten}'s unconfirmed sale is overwritten."
    if after.owner != before.owner:
        yield f"{after.owner}'s sale is in a majority of the logs, so it is committed."


def _event(event: str, before: Frame, after: Frame) -> Iterator[str]:
    """Describe the event that a step has started."""
    leaders = [f"{{{n}}}" for n, each in enumerate(after.servers) if each and each.role == "leader"]
    if event == "election":
        for place, server in enumerate(after.servers):
            if server and server.role == "candidate" and server != before.servers[place]:
                yield f"{{{place}}} gets no heartbeat, so it asks for votes in term {server.term}."
    elif event == "request":
        [request] = after.packets
        again = "tries again. He asks" if before.customers[1] else "asks"
        yield f"Bob {again} {{{request.dest}}} for seat {SEAT}."
    elif event == "heal":
        yield "The partition heals."
    elif event == "heartbeat" and len(leaders) > 1:
        yield f"Both {' and '.join(leaders)} act as the leader, but in different terms."
    elif event == "heartbeat":
        yield "No message crosses the partition."


def _messages(before: Frame, after: Frame) -> Iterator[str]:
    """Describe the most important of the messages that a step has caused."""
    packets = {packet.kind: packet for packet in after.packets}
    if packet := packets.get("granted"):
        yield f"{CUSTOMERS[packet.dest - SIZE]} gets the ticket."
    elif packet := packets.get("refused"):
        customer = CUSTOMERS[packet.dest - SIZE]
        yield f"The seat is {after.owner}'s, so {{{packet.src}}} refuses {customer}."
    elif packet := packets.get("vote"):
        votes = 1 + sum(each.kind == "vote" for each in after.packets)
        yield f"With its own vote, {{{packet.dest}}} gets {votes} of {SIZE}. It needs {MAJORITY}."
    elif (packet := packets.get("append")) and packet.label not in ("", after.owner):
        yield f"{{{packet.src}}} sends {packet.label}'s sale to the others. It is not committed yet."
    elif not after.owner and (buyer := _replicated(before, after)):
        copies = sum(_sale(each) == buyer for each in after.servers if each)
        have = "server has" if copies == 1 else "servers have"
        yield f"{copies} running {have} {buyer}'s sale. To commit it, a leader must count {MAJORITY}."


def _replicated(before: Frame, after: Frame) -> str:
    """Return the customer whose sale has just reached a follower that had none, or ""."""
    pairs = zip(before.servers, after.servers, strict=True)
    sales = (
        _sale(new)
        for old, new in pairs
        if old and new and new.role == "follower" and not _sale(old)
    )
    return max(sales, default="")
