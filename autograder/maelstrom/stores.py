"""The stores behind the services: linearizable, sequentially consistent and last-write-wins.

Keys and values are canonical JSON (`services.canonical_json`), so any JSON value can be a key, and
`1`, `1.0` and `true` differ. Every operation is an `Update`: a function from a key's value (None if
it is missing) to its new value. The stores differ in which state they apply an update to.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable
from itertools import permutations
from random import Random
from typing import NamedTuple, Protocol

WINDOW = 32  # the number of recent states that a sequential store keeps
# Thresholds for a random number. Below OLDEST, a client sees the oldest state allowed, and from
# NEWEST on the newest. In between, it sees a random one.
OLDEST, NEWEST = 1 / 2, 3 / 4
REPLICAS = 3
_MAX_SKEW = 2.0  # seconds by which a replica's clock can be wrong
_SYNC_INTERVAL = 1.0  # seconds after which a replica merges the state of all others

Value = bytes | None
# An update may raise an `RPCError`, in which case nothing changes.
Update = Callable[[Value], Value]


class Store(Protocol):
    """A key/value store with some consistency model."""

    def run(self, client: str, key: bytes, act: Update, now: float) -> Value:
        """Apply the update `act` for `client` at `now` seconds, and return the resulting value."""


class Linearizable:
    """A single state, to which updates apply in order of arrival (Herlihy and Wing 1990)."""

    def __init__(self) -> None:
        self._values: dict[bytes, bytes] = {}

    def run(self, client: str, key: bytes, act: Update, now: float) -> Value:
        """See `Store`."""
        result = act(self._values.get(key))
        if result is not None:
            self._values[key] = result
        return result


class Version(NamedTuple):
    """One past or current value of a key, and the number of the store's state that introduced it."""

    state: int
    value: bytes


class Sequential:
    """A sequentially consistent store (Lamport 1979): clients may lag, but see the same order.

    The store keeps the last 32 states. An update first runs on a random state between the last one
    that its client saw and the newest. If it changes nothing there, that is its result; otherwise it
    runs on the newest state. So a write of an unchanged value can also be served from an old state. A
    client never sees an older state than before.

    Attributes:
        stale_requests: The number of upcoming requests that get the oldest state that is allowed.
    """

    def __init__(self, random: Random) -> None:
        self.stale_requests = 0
        self._random = random
        self._newest = 0
        self._last: dict[str, int] = {}  # the state that each client saw last
        self._versions: dict[bytes, deque[Version]] = {}  # per key, oldest first

    def run(self, client: str, key: bytes, act: Update, now: float) -> Value:
        """See `Store`."""
        state = self._draw(max(self._last.get(client, 0), self._newest - WINDOW + 1))
        current, rejection = self._at(key, state), None
        try:
            result = act(current)
        except Exception as error:
            result, rejection = current, error
        if result != current:
            return self._change(client, key, act)
        self._last[client] = state
        if rejection is not None:
            raise rejection
        return result

    def _change(self, client: str, key: bytes, act: Update) -> Value:
        """Apply an update to the newest state."""
        self._last[client] = self._newest
        current = self._at(key, self._newest)
        result = act(current)
        if result is not None and result != current:
            self._newest += 1
            self._last[client] = self._newest
            self._add(key, Version(self._newest, result))
        return result

    def _draw(self, oldest: int) -> int:
        """Choose a state from `oldest` to the newest, favoring `oldest` to provoke stale reads."""
        roll, any_state = self._random.random(), self._random.randint(oldest, self._newest)
        if self.stale_requests:
            self.stale_requests -= 1
            return oldest
        return oldest if roll < OLDEST else any_state if roll < NEWEST else self._newest

    def _at(self, key: bytes, state: int) -> Value:
        """Return the value of a key in one of the retained states."""
        versions = self._versions.get(key, ())
        return next((v.value for v in reversed(versions) if v.state <= state), None)

    def _add(self, key: bytes, version: Version) -> None:
        """Add a version, and discard those that no retained state contains."""
        versions = self._versions.setdefault(key, deque())
        versions.append(version)
        while len(versions) > 1 and versions[1].state <= self._newest - WINDOW + 1:
            versions.popleft()


class Stamped(NamedTuple):
    """A value with its replica's timestamp. The greatest tuple wins."""

    time: float
    replica: int
    value: bytes


class LastWriteWins:
    """Three replicas whose clocks are each wrong by up to two seconds.

    An update runs on a random replica, and its result is stamped with that replica's clock. If the
    replica has a value with a later stamp, the write is acknowledged but immediately lost. Before an
    update, a replica merges the state of all others if its last full merge was at least a second ago,
    and otherwise possibly the state of one.
    """

    def __init__(self, random: Random) -> None:
        self._random = random
        self._values: list[dict[bytes, Stamped]] = [{} for _ in range(REPLICAS)]
        self._skews = [random.uniform(-_MAX_SKEW, _MAX_SKEW) for _ in range(REPLICAS)]
        self._merged_at = [0.0] * REPLICAS
        # For a source and a target replica, the keys that have changed since their last merge.
        self._changed = {pair: set[bytes]() for pair in permutations(range(REPLICAS), 2)}

    def run(self, client: str, key: bytes, act: Update, now: float) -> Value:
        """See `Store`."""
        replica = self._random.randrange(REPLICAS)
        self._merge(replica, now)
        values = self._values[replica]
        current = values[key].value if key in values else None
        result = act(current)
        if result is not None and result != current:
            self._keep_latest(replica, key, Stamped(now + self._skews[replica], replica, result))
        return result

    def _merge(self, replica: int, now: float) -> None:
        """Merge the state of all other replicas if that is due, and otherwise of at most one."""
        others = [number for number in range(REPLICAS) if number != replica]
        if now - self._merged_at[replica] < _SYNC_INTERVAL:
            others = others[: self._random.randrange(REPLICAS - 1)]
        else:
            self._merged_at[replica] = now
        for other in others:
            for key in self._changed[other, replica]:
                self._keep_latest(replica, key, self._values[other][key])
            self._changed[other, replica].clear()

    def _keep_latest(self, replica: int, key: bytes, stamped: Stamped) -> None:
        values = self._values[replica]
        if key not in values or values[key] < stamped:
            values[key] = stamped
            for (source, _), keys in self._changed.items():
                if source == replica:
                    keys.add(key)
