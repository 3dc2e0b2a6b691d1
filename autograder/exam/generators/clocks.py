"""Problems about logical clocks and causal delivery."""

from __future__ import annotations

from itertools import pairwise, zip_longest
from typing import NamedTuple

from autograder.exam.dice import Dice
from autograder.exam.problem import Problem, blocks, grid, lettered, listed, yes_or_no

NODES = "ABC"
Vector = tuple[int, ...]


class Event(NamedTuple):
    """An event such as "B2", its action, its timestamps, and the events that directly precede it."""

    name: str
    action: str
    lamport: int
    vector: Vector
    causes: tuple[Event, ...]


def timestamps(dice: Dice) -> Problem:
    """Ask for the timestamps of two events, and whether one happens before the other."""
    is_ordered = dice.chance()
    while True:
        nodes = _exchange(dice)
        first, second, _ = (dice.pick(events) for events in dice.shuffled(nodes))
        chain = _chain(first, second)
        direct = any(a == first and b == second for a, b in pairwise(chain))
        if 1 < first.lamport < second.lamport - 1 and bool(chain) == is_ordered and not direct:
            break
    a, b = first.name, second.name
    question = _timestamps_question(nodes, a, b)
    if chain:
        reason = (
            f"No component of {a}'s vector exceeds {b}'s. One causal chain is "
            f"{' → '.join(event.name for event in chain)}."
        )
    else:
        reason = "Each vector exceeds the other in some component, so the events are concurrent."
    stamps = ([f"{event.lamport}, {event.vector}" for event in events] for events in nodes)
    answer = blocks(
        lettered(
            f"<b>{a} has {first.lamport} and {first.vector}, and {b} has {second.lamport} and "
            f"{second.vector}.</b> The table has the timestamps of all events.",
            f"{yes_or_no(is_ordered)} The vector timestamps prove it. {reason} The Lamport timestamps "
            f"show only that {b} does not happen before {a}.",
        ),
        grid(
            ["Event", *NODES],
            ([n, *row] for n, row in enumerate(zip_longest(*stamps, fillvalue=""), 1)),
        ),
    )
    key = first.lamport, first.vector, second.lamport, second.vector, is_ordered
    given = {event.name: event.action for events in nodes for event in events}
    return Problem(question, answer, (given, a, b), key)


def _timestamps_question(nodes: list[list[Event]], a: str, b: str) -> str:
    actions = zip_longest(*([event.action for event in events] for events in nodes), fillvalue="")
    return blocks(
        "Each column lists the events of one node in order, so B2 is the second event of node B. "
        "All clocks start at 0. Every send and every receive adds 1 to the node's own counter. A "
        "receive first takes the maximum of the node's clock and the message's timestamp.",
        grid(["Event", *NODES], ([n, *row] for n, row in enumerate(actions, 1))),
        lettered(
            f"Give the Lamport timestamps and the vector timestamps (A, B, C) of {a} and {b}.",
            f"Does {a} happen before {b}? Which of the timestamps prove your answer?",
        ),
    )


def _exchange(dice: Dice) -> list[list[Event]]:
    """Run three nodes until they have sent and received five messages."""
    nodes: list[list[Event]] = [[] for _ in NODES]
    in_flight: list[tuple[int, Event]] = []
    sent = 0
    while sent < 5 or in_flight:
        if in_flight and (sent == 5 or dice.chance()):
            node, send = in_flight.pop(dice.between(0, len(in_flight) - 1))
            _record(nodes[node], node, send.action.replace("send", "receive"), send)
        else:
            node, recipient, _ = dice.shuffled(range(3))
            sent += 1
            in_flight.append((recipient, _record(nodes[node], node, f"send m{sent}")))
    return nodes if all(nodes) else _exchange(dice)


def _record(events: list[Event], node: int, action: str, *send: Event) -> Event:
    causes = (*send, *events[-1:])
    lamport = max((cause.lamport for cause in causes), default=0) + 1
    vector = tuple(max((c.vector[n] for c in causes), default=0) + (n == node) for n in range(3))
    events.append(Event(f"{NODES[node]}{len(events) + 1}", action, lamport, vector, causes))
    return events[-1]


def _chain(first: Event, second: Event) -> list[Event]:
    """Return a causal chain from `first` to `second`, or an empty list."""
    if first.name == second.name:
        return [first]
    chains = (_chain(first, cause) for cause in second.causes)
    return next(([*chain, second] for chain in chains if chain), [])


class Message(NamedTuple):
    """A broadcast, with its sender's position in the vector."""

    name: str
    sender: int
    vector: Vector  # includes the message itself

    @property
    def after(self) -> Vector:
        """The counts that the message carries. As in the chapter, they exclude the message."""
        return tuple(count - (n == self.sender) for n, count in enumerate(self.vector))


def delivery(dice: Dice) -> Problem:
    """Ask when a node delivers each of five broadcasts that arrive out of order."""
    while True:
        arrivals = dice.shuffled(_broadcasts(dice))
        steps = _deliver(arrivals)
        if (
            len({each.sender for each in arrivals}) == 3
            and 2 <= sum(bool(s) for s, _ in steps) <= 4
        ):
            break
    question = blocks(
        "Nodes A, B and C use causal broadcast. A message's vector (A, B, C) counts the messages "
        "from each node that its sender had delivered before sending it. A node delivers its own "
        "messages at once. A fourth node, D, has delivered nothing yet, and receives five messages "
        "in this order:",
        grid(
            ["Message", "Sender", "Vector"], ((m.name, NODES[m.sender], m.after) for m in arrivals)
        ),
        "D delivers each message as early as causal order allows. Which messages does it deliver "
        "after each arrival?",
    )
    rows = (
        (message.name, f"<b>{', '.join(names) or 'nothing'}</b>", clock)
        for message, (names, clock) in zip(arrivals, steps, strict=True)
    )
    held = listed(m.name for m, (names, _) in zip(arrivals, steps, strict=True) if not names)
    answer = blocks(
        "D's own vector counts the messages that it has delivered. It delivers a message when no "
        "component of the message's vector exceeds its own. Until then it holds the message back, "
        f"as it does with {held}. "
        "Concurrent messages that become deliverable together may be delivered in either order.",
        grid(["Arrival", "D delivers", "D's vector afterward"], rows),
    )
    return Problem(question, answer, arrivals, [sorted(names) for names, _ in steps])


def _broadcasts(dice: Dice) -> list[Message]:
    """Send five messages. Before it sends, a node may deliver an earlier one and its causes."""
    clocks: list[Vector] = [(0, 0, 0)] * 3
    messages: list[Message] = []
    for name in dice.shuffled("pqrst"):
        sender = dice.between(0, 2)
        seen = dice.pick(messages).vector if messages and dice.chance(0.8) else clocks[sender]
        clocks[sender] = tuple(max(clocks[sender][n], seen[n]) + (n == sender) for n in range(3))
        messages.append(Message(name, sender, clocks[sender]))
    return messages


def _deliver(arrivals: list[Message]) -> list[tuple[list[str], Vector]]:
    """Return the delivered messages and the receiver's vector after each arrival."""
    clock, steps = [0, 0, 0], []
    held: list[Message] = []
    for arrival in arrivals:
        held.append(arrival)
        delivered = []
        while ready := [m for m in held if all(m.after[n] <= clock[n] for n in range(3))]:
            held.remove(ready[0])
            clock[ready[0].sender] += 1
            delivered.append(ready[0].name)
        steps.append((delivered, tuple(clock)))
    return steps
