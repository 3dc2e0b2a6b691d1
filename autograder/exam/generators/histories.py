"""Problems about the histories of a register. The linearizability checker decides the answers."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import permutations
from typing import NamedTuple

from autograder.checkers import Operation, Register, Verdict, check
from autograder.exam.dice import Dice
from autograder.exam.problem import Problem, blocks, bullets, listed, yes_or_no

CLIENTS = "ABC"
SETTING = (
    "Three clients use a register whose initial value is 0. Time runs from left to right, and each "
    "bar extends from an operation's invocation to its response. W(1) writes 1, and R(1) is a read "
    "that returns 1."
)


class Call(NamedTuple):
    """A write ("W") or a read ("R") of `value`, from the time `start` to the time `end`."""

    client: str
    verb: str
    value: int
    start: int
    end: int
    name: str = ""  # how an answer refers to the call

    def __str__(self) -> str:
        return self.name


INITIAL = Call("", "W", 0, -2, -1, "the initial write")


def history(dice: Dice) -> Problem:
    """Ask whether a history is linearizable."""
    is_linearizable = dice.chance()
    while _is_linearizable(calls := _draw(dice)) != is_linearizable:
        pass
    calls = _named(calls)
    task = (
        "Is this history linearizable? If so, give a valid order of the operations. If not, explain "
        "why none exists."
    )
    question = blocks(SETTING, _timeline(calls), task)
    return Problem(
        question, blocks(f"{yes_or_no(is_linearizable)} {_explain(calls)}"), calls, is_linearizable
    )


def read(dice: Dice) -> Problem:
    """Ask which values one read of a history may return."""
    while True:
        calls = _draw(dice)
        hidden = dice.pick([call for call in calls if call.verb == "R"])
        options = [
            [
                call._replace(value=value) if call.start == hidden.start else call
                for call in _named(calls, hidden)
            ]
            for value in range(4)
        ]
        possible = [value for value, option in enumerate(options) if _is_linearizable(option)]
        # The other reads must matter: they rule out a value that the writes alone would allow.
        if 0 < len(possible) < len(_recent_values(hidden, calls)):
            break
    task = (
        f"The register is linearizable. Which of the values 0 to 3 can {hidden.client}'s read R(?) "
        "return? Justify your answer for each value."
    )
    reasons = (
        f"{value} is {'possible' if value in possible else 'impossible'}. {_explain(option)}"
        for value, option in enumerate(options)
    )
    answer = blocks(f"<b>Only {listed(possible)}.</b>", bullets(reasons))
    return Problem(blocks(SETTING, _timeline(calls, hidden), task), answer, options, possible)


def _draw(dice: Dice) -> list[Call]:
    """Draw three writes and four reads, each of which would be correct without the other reads."""
    while True:
        events = dice.shuffled([*CLIENTS * 4, *dice.pick(CLIENTS) * 2])
        verbs, values = dice.shuffled("WWWRRRR"), dice.shuffled([1, 2, 3])
        calls = []
        for client in CLIENTS:
            times = [time for time, owner in enumerate(events) if owner == client]
            for start, end in zip(times[::2], times[1::2], strict=True):
                verb = verbs.pop()
                calls.append(Call(client, verb, values.pop() if verb == "W" else 0, start, end))
        calls = [
            call._replace(value=dice.pick(_recent_values(call, calls)))
            if call.verb == "R"
            else call
            for call in calls
        ]
        overlaps = sum(a.start < b.start < a.end for a in calls for b in calls)
        if overlaps >= 6 and len({call.value for call in calls if call.verb == "R"}) > 1:
            return calls


def _label(call: Call, hidden: Call | None) -> str:
    return f"{call.verb}({'?' if call == hidden else call.value})"


def _named(calls: Sequence[Call], hidden: Call | None = None) -> list[Call]:
    """Name each call by its client and its label, and number the calls that share both."""
    named = []
    for call in calls:
        label = _label(call, hidden)
        alike = [c for c in calls if c.client == call.client and _label(c, hidden) == label]
        if len(alike) > 1:
            label = f"{('first', 'second', 'third')[alike.index(call)]} {label}"
        named.append(call._replace(name=f"{call.client}'s {label}"))
    return named


def _recent_values(reader: Call, calls: Sequence[Call]) -> list[int]:
    """Return the values whose writes neither follow the read nor were overwritten before it."""
    writes = [INITIAL, *(call for call in calls if call.verb == "W")]
    return [
        write.value
        for write in writes
        if write.start < reader.end
        and not any(write.end < other.start and other.end < reader.start for other in writes)
    ]


def _is_linearizable(calls: Sequence[Call]) -> bool:
    operations = [
        Operation(client, "write", (value,), start + 2, end + 2)
        if verb == "W"
        else Operation(client, "read", (), start + 2, end + 2, value)
        for client, verb, value, start, end, _ in (INITIAL, *calls)
    ]
    return check(operations, Register, effort=0).verdict is Verdict.PASS


def _explain(calls: Sequence[Call]) -> str:
    """Give a valid order, or the reason that there is none.

    Each value is written once, so in a valid order its write is directly followed by its reads.
    Only the order of these groups is open.
    """
    ordered = sorted([INITIAL, *calls], key=lambda call: (call.verb == "R", call.start))
    groups = [[call for call in ordered if call.value == value] for value in range(4)]
    for write, *reads in groups:
        if early := _precedence(reads, [write]):
            return f"A read cannot return a value before it is written, but {early}."
    for first, second in permutations(groups, 2):
        if (forward := _precedence(first, second)) and (back := _precedence(second, first)):
            old, new = first[0].value, second[0].value
            reason = f"because {forward}" if old else "because 0 is the initial value"
            return (
                f"The register must hold {old} before {new}, {reason}. It must also hold {old} "
                f"after {new}, because {back}. But nobody writes {old} again."
            )
    order = next(
        order
        for order in permutations(groups[1:])
        if not any(_precedence(order[j], order[i]) for j in range(3) for i in range(j))
    )
    steps = ", ".join(str(call) for group in (groups[0][1:], *order) for call in group)
    return f"This order respects real time, and each read returns the latest write: {steps}."


def _precedence(earlier: Sequence[Call], later: Sequence[Call]) -> str:
    """Name a call in `earlier` that precedes a call in `later`, or return ""."""
    pairs = ((a, b) for a in earlier for b in later if a.end < b.start)
    return next((f"{a} ends before {b} begins" for a, b in pairs), "")


def _timeline(calls: Sequence[Call], hidden: Call | None = None) -> str:
    shapes = [f'<path class="tick" d="M{36 + 30 * time} 4V130"/>' for time in range(14)]
    shapes += [f'<text x="10" y="{34 + 42 * n}">{name}</text>' for n, name in enumerate(CLIENTS)]
    spoken = []
    for call in calls:
        label = _label(call, hidden)
        left, right = 36 + 30 * call.start, 36 + 30 * call.end
        y = 30 + 42 * CLIENTS.index(call.client)
        shapes.append(f'<path d="M{left} {y - 5}v10m0 -5H{right}m0 -5v10"/>')
        shapes.append(f'<text x="{(left + right) // 2}" y="{y - 9}">{label}</text>')
        spoken.append(f"{call.client}: {label} from time {call.start} to {call.end}")
    description = "; ".join(spoken)
    return (
        f'<svg viewBox="0 0 436 134" role="img" aria-label="{description}">{"".join(shapes)}</svg>'
    )
