"""The base class of the labs' games, with the moves that concern time and single messages."""

from __future__ import annotations

import asyncio
from abc import ABC, abstractmethod
from collections import Counter, defaultdict
from collections.abc import Awaitable, Callable, Coroutine, Iterator
from contextlib import suppress
from typing import Any, ClassVar, Self

from autograder.base.sanitize import line
from autograder.cluster.cluster import Cluster
from autograder.cluster.errors import SessionLost
from autograder.cluster.message_faults import First
from autograder.cluster.trace import Event, Message
from autograder.play.goals import Goal
from autograder.play.in_flight import InFlight
from autograder.report.viewer.picture import Actor, Label, Row
from autograder.report.viewer.recording import Choice, Line, Move, Option, Pace

TIME_MOVES = "wait", "next_message"
LATENCY = 0.005  # seconds; long enough to make a move while a message is in flight
_REACTION = 0.001  # seconds for a node to handle a move or a message
_LONGEST_SILENCE = 1.0  # seconds
_MAX_SENTENCE = 200  # characters


class Game(ABC):
    """A running system, with a method for each move. The lab's safety checks run throughout.

    A move starts a call, but does not wait for its result. It is valid in every state, because the
    same moves may run on different code. For example, a call on a crashed node does nothing.

    Attributes:
        cluster: The cluster.
        options: The value of each of the lab's options.
        addresses: The address in messages of each actor that has another name on the stage.
        in_flight: The messages that are on their way.
        narration: The changes so far, in words.
        reached: The time at which each goal was reached, by its ID.
    """

    MOVES: ClassVar[tuple[str, ...]]  # besides those of this class
    OPTIONS: ClassVar[tuple[Option, ...]] = ()
    GOALS: ClassVar[tuple[Goal, ...]]
    EXAMPLE: ClassVar[
        tuple[Move, ...]
    ]  # the moves of the recording that a reader without code sees
    LEGEND: ClassVar[str]
    PACE: ClassVar[Pace] = Pace(idle=1.0)
    HEIGHT: ClassVar[int] = 250  # of the stage, in pixels

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.options = {option.name: option.choices[0][0] for option in self.OPTIONS}
        self.addresses: dict[str, str] = {}
        self.in_flight = InFlight(cluster)
        self.narration: list[Line] = []
        self.reached: dict[str, int] = {}
        self._last_drops = Line(0, "", ""), 0  # their sentence and their number
        self._arrived = asyncio.Event()
        self._turns: dict[str, asyncio.Lock] = defaultdict(asyncio.Lock)
        self._calls = Counter[str]()
        self._losses: dict[str, First] = {}
        self._tasks: list[asyncio.Task[None]] = []
        cluster.network.latency = LATENCY
        cluster.is_portable = True
        cluster.trace.watchers.append(self._note_arrival)

    @classmethod
    async def start(cls, cluster: Cluster, **options: Choice) -> Self:
        """Start the lab's nodes, on a network where each message takes about 5 ms.

        Raises:
            TypeError: If the lab's game does not have one of the options.
        """
        game = cls(cluster)
        if unknown := options.keys() - game.options.keys():
            raise TypeError(f"this game has no option {min(unknown)!r}")
        game.options |= options
        await game._set_up()
        await game._react()
        return game

    async def wait(self, seconds: float) -> None:
        """Let time pass."""
        await asyncio.sleep(seconds)

    async def next_message(self) -> None:
        """Wait until a message arrives or is lost, but for at most a second."""
        self._arrived.clear()
        with suppress(TimeoutError):
            async with asyncio.timeout(_LONGEST_SILENCE):
                await self._arrived.wait()
        await self._react()

    async def drop_message(self, src: str, dest: str, type: str, skip: int = 0) -> None:
        """Lose the oldest message of a type that is on its way between two nodes, after `skip` others."""
        if message := self._find(src, dest, type, skip):
            self.in_flight.drop(message)
            self._narrate_drop(message)

    async def hold_message(self, src: str, dest: str, type: str, skip: int = 0) -> None:
        """Stop such a message until it is released."""
        message = self._find(src, dest, type, skip)
        if message and not self.in_flight.is_held(message):
            self.in_flight.hold(message)
            self._say(f"{self._name_of(message)} is held")

    async def release_message(self, src: str, dest: str, type: str, skip: int = 0) -> None:
        """Let such a message travel on, if it is held."""
        message = self._find(src, dest, type, skip)
        if message and self.in_flight.is_held(message):
            self.in_flight.release(message)
            self._say(f"{self._name_of(message)} is released")

    def goals(self) -> dict[str, bool]:
        """Return the things to try, and whether the player has achieved each one."""
        self.update()
        return {goal.text: goal.id in self.reached for goal in self.GOALS}

    @abstractmethod
    async def _set_up(self) -> None:
        """Start the nodes."""

    @abstractmethod
    def picture(self) -> Iterator[Actor | Row]:
        """Yield the picture of the current state. This runs after most events, so it must be quick."""

    def update(self) -> None:
        """Narrate changes and note goals before a picture. Saved tests skip this, so it checks nothing."""
        return

    def describe(self, message: Message) -> Label | None:
        """Return the lab's label for a message, or None for the generic one. This runs after the game."""
        return None

    def _say(self, text: str, look: str = "") -> None:
        """Add a sentence, without a final period, to the narration. It must not quote the program."""
        self.narration.append(Line(self.cluster.engine.now, line(text, _MAX_SENTENCE), look))

    def _reach(self, id: str) -> None:
        if id not in self.reached:
            self.reached[id] = self.cluster.engine.now
            [goal] = (each for each in self.GOALS if each.id == id)
            self._say(f"Goal reached: {goal.title}", "goal")

    def _narrate_drop(self, message: Message) -> None:
        """Narrate a drop. Several at one moment share a sentence, or they would crowd out the others."""
        sentence, number = self._last_drops
        if sentence.time == self.cluster.engine.now and self.narration[-1:] == [sentence]:
            self.narration.pop()
            self._say(f"{number + 1} messages are dropped", "bad")
        else:
            number = 0
            self._say(f"{self._name_of(message)} is dropped", "bad")
        self._last_drops = self.narration[-1], number + 1

    def _find(self, src: str, dest: str, type: str, skip: int) -> Message | None:
        """Find a move's message. Its ends may be names on the stage or addresses."""
        src, dest = (self.addresses.get(each, each) for each in (src, dest))
        return self.in_flight.find(src, dest, type, skip)

    def _name_of(self, message: Message) -> str:
        names = {address: name for name, address in self.addresses.items()}
        src, dest = (names.get(each, each) for each in (message.src, message.dest))
        return f"The {'message' if message.in_reply_to is None else 'reply'} from {src} to {dest}"

    def _note_arrival(self, event: Event) -> None:
        if event.kind in ("deliver", "drop"):
            self._arrived.set()

    async def _react(self) -> None:
        await asyncio.sleep(_REACTION)

    def _spawn(self, work: Coroutine[Any, Any, None]) -> None:
        """Run a task in the background. Its exception ends the game."""

        def finish(task: asyncio.Task[None]) -> None:
            if not task.cancelled() and isinstance(error := task.exception(), Exception):
                self.cluster.engine.fail(error)

        self._tasks.append(asyncio.create_task(work))
        self._tasks[-1].add_done_callback(finish)

    async def _call(self, client: str, call: Callable[[], Awaitable[object]]) -> None:
        """Start a call in the background, as soon as the client's earlier calls have ended."""

        async def run() -> None:
            async with self._turns[client]:
                with suppress(SessionLost):
                    await call()
            self._calls[client] -= 1

        self._calls[client] += 1
        self._spawn(run())
        await self._react()

    def _is_idle(self, client: str) -> bool:
        return not self._calls[client]

    def _lose_next(self, name: str, fits: Callable[[Message], bool]) -> None:
        """Drop the next matching message. `name` describes it, as in "reply to c1"."""

        async def end_fault() -> None:
            await rule.reached.wait()
            installed.remove()

        if not self._will_lose(name):
            rule = self._losses[name] = First(1, fits)
            installed = self.cluster.network.rule(rule, what=f"the next {name} is lost")
            self._spawn(end_fault())

    def _will_lose(self, name: str) -> bool:
        return name in self._losses and not self._losses[name].reached.is_set()
