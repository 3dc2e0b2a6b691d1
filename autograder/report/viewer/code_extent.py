"""The part of a long run's code and state that a page has room for."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from autograder.cluster.execution import Origin, Visit
from autograder.cluster.states import Field, States, Version
from autograder.report.states.calls import path_to
from autograder.report.states.origins import inputs

_LINKS = 5  # the statements that are at most this many links from an opening come first
_BEFORE = 4  # steps before the first opening, for each one after it


class Extent:
    """The steps around the first opening, and the steps that its values lead to.

    Args:
        states: The run's states.
        openings: The visits at which the search begins.
        size: About how many statements and versions of fields to keep.

    Attributes:
        steps: The indexes of the steps in the page, in order.
        begin: The time from which the page has every change of a field.
        notice: A sentence on what is missing, or "".
    """

    def __init__(self, states: States, openings: Sequence[Visit], size: int) -> None:
        self._states = states
        center = openings[0].step if openings else len(states.steps) - 1
        self._first, self._last = self._window(center, size)
        window = range(self._first, self._last + 1)
        is_whole = len(window) == len(states.steps)
        self._with_code = {*window, *(() if is_whole else self._linked(openings, size // 2))}
        fields = _descendants([*states.owners.values()]) if not is_whole else ()
        earlier = {each.step for field in fields for each in self.versions(field)[:1]}
        self.steps = sorted(self._with_code | earlier)
        self.begin = max(states.steps[self._first].begin, states.recorded_from)
        self.notice = self._describe(center)

    def visits(self, step: int) -> list[Visit]:
        """Return a step's beginning, and its statements if the page has them."""
        return self._states.steps[step].visits[: None if step in self._with_code else 1]

    def versions(self, field: Field) -> list[Version]:
        """Return the version that a field has before the window, and those in it."""
        before = field.version(self._first - 1)
        inside = [each for each in field.versions if self._first <= each.step <= self._last]
        return [before, *inside] if before and before.text is not None else inside

    def _cost(self, index: int) -> int:
        step = self._states.steps[index]
        return len(step.visits) + len(step.changed)

    def _window(self, center: int, room: int) -> tuple[int, int]:
        first, last, count = center, center, len(self._states.steps)
        while room > 0 and (first > 0 or last < count - 1):
            if last < count - 1 and (not first or (last - center) * _BEFORE < center - first):
                last += 1
                room -= self._cost(last)
            else:
                first -= 1
                room -= self._cost(first)
        return first, last

    def _linked(self, openings: Sequence[Visit], room: int) -> set[int]:
        """Return the steps that a few links lead to, nearest first, while there is room."""
        steps, seen, frontier = set[int](), {*openings}, [*openings]
        for _ in range(_LINKS + 1):
            for step in dict.fromkeys(each.step for each in frontier):
                room -= self._cost(step) * (
                    step not in steps and not self._first <= step <= self._last
                )
                if room < 0:
                    return steps
                steps.add(step)
            reached = dict.fromkeys(each for visit in frontier for each in self._origins(visit))
            frontier = [each for each in reached if each not in seen]
            seen.update(frontier)
        return steps

    def _origins(self, visit: Visit) -> Iterator[Visit]:
        if visit.call is None:
            return
        origins: list[Origin] = [visit.call.cause]
        for each in path_to(visit):
            origins += each.waker, each.whole()[0], *(value.origin for value in inputs(each))
        for origin in origins:
            found = (
                self._states.execution.senders.get(origin) if isinstance(origin, int) else origin
            )
            yield from [found] if found else []

    def _describe(self, center: int) -> str:
        steps = self._states.steps
        if len(self._with_code) == len(steps) and all(each.is_traced for each in steps):
            return ""
        first = last = center
        while first > self._first and steps[first - 1].is_traced:
            first -= 1
        while last < self._last and steps[last + 1].is_traced:
            last += 1
        period = f"from {steps[first].begin / 1e6:.3f} s to {steps[last].end / 1e6:.3f} s"
        return f"This run is long, so it is recorded line by line mainly {period}."


def _descendants(fields: Sequence[Field]) -> Iterator[Field]:
    for field in fields:
        yield field
        yield from _descendants([*field.children.values()])
