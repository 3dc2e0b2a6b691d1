"""Recording and selective replay of a run's random faults, which minimization builds on.

The network uses a `FaultReplay` only while a run is being minimized or a minimized run is being
reproduced. A fault counts as random if its rule used the random generator. Faults that the test
injects deliberately are never changed.
"""

from __future__ import annotations

import hashlib
import re
from collections import Counter
from collections.abc import Collection, Iterable, Sequence
from random import Random
from typing import Protocol

from autograder.cluster import rules, seeds
from autograder.cluster.plan_keys import replay_key
from autograder.cluster.replay_plan import Delays, Plan
from autograder.cluster.trace import Message

_JSON_STRING = re.compile(rb'"[^"\\]*(?:\\.[^"\\]*)*"')
_ON_TIME: Delays = (0,)


class DescribedRule(Protocol):
    """A fault rule and its description, such as a `network.InstalledRule`."""

    rule: rules.Rule
    what: str


class CountingRandom(Random):
    """A generator that produces the same values as `Random` and counts its draws."""

    drawn = 0

    def random(self) -> float:
        """See `Random.random`."""
        self.drawn += 1
        return super().random()

    def getrandbits(self, k: int, /) -> int:
        """See `Random.getrandbits`."""
        self.drawn += 1
        return super().getrandbits(k)


class MessageNamer:
    """A source of names by which a replay recognizes the same message in another run.

    Names come from the content, so they stay the same when other messages are removed. A request is
    named by its sender, destination and JSON strings, ignoring numbers. A reply is named after its
    request.
    """

    def __init__(self) -> None:
        self._requests: dict[tuple[str, int], str] = {}

    def of(self, message: Message) -> str:
        """Return the name of a message. Names are not unique."""
        link = f"{message.src}>{message.dest}"
        if message.in_reply_to is not None:
            request = self._requests.get((message.dest, message.in_reply_to), "")
            return f"{link} {message.type} to {request}"
        text = b"".join(_JSON_STRING.findall(bytes(message.line))).decode(errors="replace")
        if message.msg_id is not None:
            self._requests[message.src, message.msg_id] = text
        return f"{link} {text}"


class Loop:
    """A loop in a test whose rounds a minimized run may skip; see `Cluster.loop`.

    `kept` lists the rounds to run, or is None to run them all.
    """

    def __init__(self, kept: Collection[int] | None) -> None:
        self.done: list[int] = []
        self._kept = None if kept is None else frozenset(kept)
        self._next_round = 0

    @property
    def has_skipped(self) -> bool:
        """Whether any round so far was skipped."""
        return len(self.done) < self._next_round

    def next(self) -> bool:
        """Advance to the next round, and return whether it should run."""
        number, self._next_round = self._next_round, self._next_round + 1
        happens = self._kept is None or number in self._kept
        if happens:
            self.done.append(number)
        return happens


class FaultReplay:
    """A recorder of random faults that can also restrict them to those in a plan.

    Attributes:
        plan: The faults and rounds to keep, or None to keep everything.
        fates: The delays of each message affected so far, by short name, in order.
        loops: The loops that the test has begun.
        counted: Whether the test has called `Cluster.count_rounds`.
    """

    def __init__(self, seed: int, plan: Plan | None = None) -> None:
        self.plan = plan
        self.reset(seed)

    def reset(self, seed: int) -> None:
        """Forget everything but the plan, for a run in a new cluster with this seed."""
        self.random = CountingRandom(seeds.derive(seed, "network"))
        self.fates: dict[str, Delays] = {}
        self.loops: list[Loop] = []
        self.counted = False
        self._names = MessageNamer()
        self._occurrences: Counter[str] = Counter()

    def recorded_plan(self) -> Plan:
        """Return the plan that reproduces the run so far."""
        return Plan(dict(self.fates), {n: tuple(loop.done) for n, loop in enumerate(self.loops)})

    @property
    def fits(self) -> bool:
        """Whether the run so far had every fault and round of the plan, and could skip the others."""
        if self.counted and any(loop.has_skipped for loop in self.loops):
            return False
        return self.plan is None or _contents(self.recorded_plan()) == _contents(self.plan)

    def loop(self) -> Loop:
        """Register and return the test's next loop."""
        kept = None if self.plan is None else self.plan.rounds.get(len(self.loops), ())
        self.loops.append(Loop(kept))
        return self.loops[-1]

    def through(self, installed: Iterable[DescribedRule], message: Message) -> Sequence[float]:
        """Apply the network rules to a message, and return one delay per delivered copy."""
        name = self._names.of(message)
        return rules.through(
            (self._replayed(rule, name) for rule in installed), message, self.random
        )

    def _replayed(self, installed: DescribedRule, name: str) -> rules.Rule:
        """Wrap a rule so that the plan overrides its random decisions."""

        def rule(message: Message, random: Random) -> Sequence[float]:
            before = self.random.drawn
            delays = installed.rule(message, random)
            if self.random.drawn == before:
                return delays
            return self._decide(f"{replay_key(installed.what)}: {name}", delays)

        return rule

    def _decide(self, name: str, drawn: Sequence[float]) -> Sequence[float]:
        """Record and return a message's delays: the plan's if there is a plan, and otherwise `drawn`.

        Messages with the same `name` are told apart by the order in which they occur.
        """
        self._occurrences[name] += 1
        key = _short_name(f"{name} {self._occurrences[name]}")
        delays = tuple(round(seconds * 1e6) for seconds in drawn)
        if self.plan is not None:
            delays = self.plan.fates.get(key, _ON_TIME)
        if delays != _ON_TIME:
            self.fates[key] = delays
        return drawn if self.plan is None else [micros / 1e6 for micros in delays]


def _contents(plan: Plan) -> tuple[set[str], set[tuple[int, int]]]:
    """Return the names of a plan's faulty messages, and its rounds with their loops."""
    rounds = {(loop, number) for loop, kept in plan.rounds.items() for number in kept}
    return {name for name, delays in plan.fates.items() if delays != _ON_TIME}, rounds


def _short_name(name: str) -> str:
    """Return the six-digit hash that identifies a message in a plan."""
    return hashlib.sha256(name.encode()).hexdigest()[:6]
