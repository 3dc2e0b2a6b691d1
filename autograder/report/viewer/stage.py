"""The base class through which a lab adds its own state, labels and sentences to a test's stage."""

from __future__ import annotations

from collections.abc import Iterable

from autograder.base.sanitize import line
from autograder.checkers.history import Operation
from autograder.cluster.trace import Event, Message
from autograder.report.diagram_input import Scene
from autograder.report.viewer.cast import Cast
from autograder.report.viewer.picture import Actor, Label, Row
from autograder.report.viewer.recording import Line

_MAX_SENTENCE = 200  # characters


class Stage:
    """A lab's additions to the generic picture. This class adds nothing, and serves the other labs.

    A lab subclasses it as `Stage` in its suite's `pictures/stage.py`, and feeds the observer that its
    game also uses. The methods receive a finished run in the order of its events.

    Attributes:
        scene: The run.
        cast: The nodes and clients.
        now: The time of the current event.
        narration: The sentences so far.
        legend: An explanation of the lab's part of the picture.
    """

    legend = ""

    def __init__(self, scene: Scene, cast: Cast) -> None:
        self.scene, self.cast = scene, cast
        self.now = 0
        self.narration: list[Line] = []

    def say(self, text: str, look: str = "") -> None:
        """Add a sentence, without a final period, to the narration."""
        self.narration.append(Line(self.now, line(text, _MAX_SENTENCE), look))

    def read(self, event: Event) -> None:
        """Follow the next event of the trace."""

    def read_call(self, operation: Operation) -> None:
        """Follow the start of a client's operation."""

    def read_return(self, operation: Operation) -> None:
        """Follow the end of a client's operation. If this adds a sentence, it replaces the generic one."""

    def narrates(self, event: Event) -> bool:
        """Return whether an event that is not a message needs no generic sentence."""
        return False

    def actor(self, plain: Actor) -> Actor:
        """Add the lab's state to the picture of a node that is running. This must be quick."""
        return plain

    def rows(self) -> Iterable[Row]:
        """Return the current state table. This runs after most events, so it must be quick."""
        return ()

    def describe(self, message: Message) -> Label | None:
        """Return the lab's label for a message, or None for the generic one. This runs at the end."""
        return None
