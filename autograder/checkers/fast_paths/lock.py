"""The fast path for locks: the intervals from acquire to release must not overlap."""

from __future__ import annotations

from collections.abc import Iterable
from itertools import chain

from msgspec import Struct, field

from autograder.checkers.calls import is_open
from autograder.checkers.conflict import Conflict, DoesNotApply, require_initial_state
from autograder.checkers.fast_paths.zones import Zone, are_unorderable, find_unorderable
from autograder.checkers.model import State
from autograder.checkers.timeline import FOREVER, Subhistory


class _Hold(Struct):
    """The interval in which a client holds the lock. Without a release, it never ends.

    Several releases may have an unknown outcome, and any one of them can end the interval.
    """

    acquire: int
    releases: list[int] = field(default_factory=list)
    released: bool = False

    def zone(self, last: list[int], kept: set[int]) -> Zone[_Hold] | None:
        """Return the time span (`Zone`) of this hold, judging only by the operations in `kept`.

        Return None if they constrain nothing.
        """
        end, begin = FOREVER, -1
        if self.acquire in kept:
            end, begin = last[self.acquire], self.acquire
            begin = begin if self.releases else FOREVER
        if kept.issuperset(self.releases):
            begin = max(begin, min(self.releases, default=-1))
            if self.released:
                end = min(end, last[self.releases[0]])
        return None if begin < 0 else Zone(end, begin, self)


def decide(part: Subhistory, initial: State) -> Conflict | None:
    """Return the first conflict, or None if the subhistory is linearizable.

    Raises:
        DoesNotApply: If a client has an operation with an unknown outcome and also has a later
            successful operation, an unknown operation of the other kind, or a conflict with itself.
    """
    require_initial_state(initial, None)
    tenures: dict[str, list[_Hold]] = {}
    unknown: dict[str, str] = {}  # by client, the name of its operation with an unknown outcome
    conflicts: dict[str, Conflict] = {}  # each client's first conflict with itself
    operations, last, _ = part.timeline
    for i in part.fixed:
        operation = operations[i]
        client, name = operation.client, operation.name
        own = tenures.setdefault(client, [])
        if is_open(operation):
            if unknown.setdefault(client, name) != name:
                raise DoesNotApply
            if name == "release" and own and not own[-1].released:
                own[-1].releases.append(i)
        elif operation.error is None:
            if client in unknown:
                raise DoesNotApply
            if client not in conflicts and (conflict := _record_success(i, name, own)):
                conflicts[client] = conflict
    if any(client in unknown for client in conflicts):
        raise DoesNotApply
    first = next(iter(conflicts.values()), None)
    return first or _find_overlap(chain.from_iterable(tenures.values()), last)


def _record_success(i: int, name: str, own: list[_Hold]) -> Conflict | None:
    """Record a successful acquire or release, or return a conflict if the client cannot perform it."""
    held = bool(own) and not own[-1].released
    if name == "acquire":
        if held:
            return Conflict([own[-1].acquire, i])
        own.append(_Hold(i))
    elif held:
        own[-1].releases.append(i)
        own[-1].released = True
    else:
        return Conflict([*(own[-1].releases if own else []), i])
    return None


def _find_overlap(tenures: Iterable[_Hold], last: list[int]) -> Conflict | None:
    """Report two clients that held the lock at the same time."""
    zones = []
    for tenure in tenures:
        zone = tenure.zone(last, {tenure.acquire, *tenure.releases})
        assert zone is not None
        zones.append(zone)
    pair = find_unorderable(zones)
    if pair is None:
        return None
    one, other = (zone.payload for zone in pair)

    def holds(kept: list[int]) -> bool:
        a, b = one.zone(last, set(kept)), other.zone(last, set(kept))
        return a is not None and b is not None and are_unorderable(a, b)

    return Conflict(sorted({one.acquire, *one.releases, other.acquire, *other.releases}), holds)
