"""Moments in a run, as a student names them on the command line: `1.6869`, `#36`, `end` or `n1@end`."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import NamedTuple

from autograder.cluster.states import States
from autograder.cluster.trace import Event

_MOMENT = re.compile(
    r"(?:(?P<owner>[^@]+)@)?"
    r"(?:(?P<seconds>\d{1,9}(?:\.\d{0,9})?|\.\d{1,9}) ?s?|#(?P<message>\d{1,12})|end)",
    re.ASCII,
)


class NoSuchMoment(Exception):
    """A moment does not occur in a run. The message explains why."""


class Moment(NamedTuple):
    """A time in microseconds, a message's number, or with neither, the end of the run."""

    text: str
    owner: str | None
    now: int | None
    message: int | None

    def find(self, states: States, events: Sequence[Event]) -> int:
        """Return the step for this moment, or raise `NoSuchMoment`.

        That is the step that received the message, or else the one that sent it. For a time, it is the
        last step that had begun.
        """
        if not states.steps:
            raise NoSuchMoment(states.notice or "No node ran.")
        if self.owner is not None and self.owner not in states.owners:
            known = ", ".join(states.owners)
            raise NoSuchMoment(f"{self.owner} did not run your code. These did: {known}.")
        if self.message is not None:
            return self._step_of_message(states, events)
        if self.now is None:
            return len(states.steps) - 1
        if self.now > (end := max(event.now for event in events)):
            raise NoSuchMoment(f"The run ended at {end / 1e6:.6f} s.")
        if (step := states.step_at(self.now)) < 0:
            raise NoSuchMoment(f"The first node started at {states.steps[0].begin / 1e6:.6f} s.")
        return step

    def _step_of_message(self, states: States, events: Sequence[Event]) -> int:
        for index, step in enumerate(states.steps):
            if self.message in step.received:
                return index
        sent = [event for event in events if event.message and event.message.number == self.message]
        if not sent:
            raise NoSuchMoment(
                f"The run has no message #{self.message}. If the test has several variants, "
                "only the last one in the log is recorded."
            )
        if (sender := states.step_for_output(sent[0].node, sent[0].now)) is None:
            raise NoSuchMoment(f"None of your nodes sent or received message #{self.message}.")
        return sender


def parse_moment(text: str) -> Moment:
    """Parse a moment, or raise `ValueError`."""
    match = _MOMENT.fullmatch(text.strip())
    if match is None:
        raise ValueError(
            f"{text!r} is not a moment. Write a time (1.6869), a message number ('#36') or end, "
            "optionally after a node (n1@1.6869)"
        )
    now = None if match["seconds"] is None else round(float(match["seconds"]) * 1e6)
    message = None if match["message"] is None else int(match["message"])
    return Moment(match[0], match["owner"], now, message)
