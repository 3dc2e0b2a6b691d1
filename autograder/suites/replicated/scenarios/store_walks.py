"""The requests and the models with which a `LogWalk` runs on each of the lab's two stores."""

from __future__ import annotations

from random import Random

from autograder.suites.replicated.harness.services import (
    PADDING,
    OnceGroup,
    OnceOperation,
    ServiceGroup,
)
from autograder.suites.replicated.scenarios.log_walk import Args, Effect, Executed, LogWalk
from autograder.suites.support.operations.requests import MISMATCH, MISSING, OK
from autograder.suites.support.scenarios.walks import run_walks
from autograder.suites.support.stores.store_models import TEXTS

_STEPS = 16
_PLAIN_VALUES = "", "a", "c", PADDING
_ODD_VALUES = "", "0", "null", ' "a":b,|\\\n', "\0\u00e4\U0001f511 ", 12 * PADDING
# Pairs of keys that a careless encoding confuses. Each gets the walk's number.
_ODD_KEYS = (
    ("k{}", "K{}"),
    ("k{}", "k{} "),
    ("{}", "0{}"),
    ("_k{}", "_k{}:=,|/\n"),
    ("\u00e9{}", "e\u0301{}"),
    (300 * "k" + "{}a", 300 * "k" + "{}b"),
)


class _StoreWalk(LogWalk):
    """A walk over two keys and a few values, so that equal requests are common.

    With `odd_text`, which is a hardening input, these are unusual strings.
    """

    def __init__(
        self, group: ServiceGroup, number: int, *, odd_text: bool = False, **options: bool
    ) -> None:
        super().__init__(group, **options)
        self._number = number
        self._odd_text = odd_text
        keys = _ODD_KEYS[number % len(_ODD_KEYS)] if odd_text else ("k{}", "m{}")
        self._keys = [key.format(number) for key in keys]
        values = _ODD_VALUES if odd_text else _PLAIN_VALUES
        self._values = ["b", values[number % len(values)]]

    async def start(self, random: Random) -> None:
        self._values.append(random.choice(TEXTS if self._odd_text else _PLAIN_VALUES))

    def _draw_key(self, random: Random) -> str:
        return self._keys[random.random() < 0.3]


class _VersionedWalk(_StoreWalk):
    """A walk of `KVServer`s. Its state lists the successful puts."""

    def draw(self, random: Random) -> Args:
        key = self._draw_key(random)
        if self.sent and random.random() < 0.2:
            return random.choice(self.sent[-3:])
        if random.random() < 0.3:
            return "get", key
        *put, version = self.overwrite(("get", key), random)
        wrong = random.choice((0, max(version - 1, 0), version + 1, version + 1))
        return *put, version if random.random() < 0.7 else wrong

    def overwrite(self, args: Args, random: Random) -> Args:
        version = sum(put[1] == args[1] for put in self.states[-1])
        return "put", args[1], random.choice(self._values), version

    def follow_up(self, args: Args, random: Random) -> Args:
        return random.choice((args, ("get", args[1])))

    def final_requests(self) -> list[Args]:
        return [("get", key) for key in self._keys if any(key == sent[1] for sent in self.sent)]

    def effects(self, executed: Executed, args: Args) -> list[Effect]:
        values = [value for _, key, value, _ in executed if key == args[1]]
        if args[0] == "get":
            return [((values[-1], len(values)) if values else MISSING, executed)]
        if args[3] == len(values):
            return [(OK, (*executed, args))]
        errors = (MISMATCH,) if values else (MISSING, MISMATCH)  # see `Planned.allowed`
        return [(error, executed) for error in errors]


class _OnceWalk(_StoreWalk):
    """A walk of `OnceServer`s, whose clients also resend old requests and abandon unsent ones."""

    def __init__(self, group: ServiceGroup, number: int, **options: bool) -> None:
        super().__init__(group, number, **options)
        self._created: list[OnceOperation] = []

    def _create(self, client: str, gap: int, type: str, key: str, value: str = "") -> OnceOperation:
        last = max((each.number for each in self._created if each.client == client), default=0)
        operation = OnceOperation(client, last + gap, type, key, None if type == "get" else value)
        self._created.append(operation)
        return operation

    def draw(self, random: Random) -> Args:
        if self._created and random.random() < 0.4:
            return random.choice(self._created[-random.choice((1, 3, 100)) :])
        client = random.choice(("ann{}", "ann{}", "ann{}-2", "bob{}")).format(self._number)
        for _ in range(1 + (random.random() < 0.25)):  # the network delays the first of two
            gap = random.choice((1, 1, 1, 1, 1, 2, 9))
            type = random.choice(("append", "append", "put", "get"))
            self._create(client, gap, type, self._draw_key(random), random.choice(self._values))
        return self._created[-1]

    def overwrite(self, args: Args, random: Random) -> Args:
        type, value = random.choice(("put", "put", "append")), random.choice(("", "w", "xyz"))
        return self._create(f"cat{self._number}-{len(self._created)}", 1, type, args[3], value)

    def follow_up(self, args: Args, random: Random) -> Args:
        call = random.choice((args[2:], args[2:], ("get", args[3])))
        return self._create(random.choice((args[0], f"cat{self._number}")), 1, *call)

    def final_requests(self) -> list[Args]:
        """Return every recent write again, after appends that a second execution would disturb."""
        rob = f"rob{self._number}"
        writes = [each for each in self._created if each.type != "get" and each.client != rob][-8:]
        keys = dict.fromkeys(each.key for each in writes)
        appends = [self._create(rob, 1, "append", key, "z") for key in keys]
        return [*appends, *writes, *(self._create(rob, 1, "get", key) for key in keys)]

    def may_skip_log(self, args: Args) -> bool:
        return args in self.sent or _is_old(args, self.sent)

    def is_abandoned(self, args: Args, others: list[Args]) -> bool:
        return _is_old(args, self.sent) or any(other[0] == args[0] for other in others)

    def effects(self, executed: Executed, args: Args) -> list[Effect]:
        operation, values = OnceOperation(*args), [""]  # the key's value after each request
        for _, _, type, key, value in executed:
            is_write = key == operation.key and type != "get"
            values.append(values[-1] * (type == "append") + value if is_write else values[-1])
        ignored: list[Effect] = [(None, executed)] if _is_old(args, self.sent) else []
        if args in executed:
            first = executed.index(args)
            if operation.type == "get":  # it may be executed again
                return [*((value, executed) for value in reversed(values[first:])), *ignored]
            return [(OK if operation.type == "put" else values[first], executed), *ignored]
        # A server need not remember a get, so only a later write keeps a request from executing.
        if _is_old(args, [each for each in executed if each[2] != "get"]):
            return ignored
        return [(OK if operation.type == "put" else values[-1], (*executed, args)), *ignored]


def _is_old(args: Args, others: list[Args]) -> bool:
    return any(client == args[0] and number > args[1] for client, number, *_ in others)


async def walk_servers(group: ServiceGroup, walks: int, **options: bool) -> None:
    """Run random walks on a group that has a leader. `LogWalk` and `_StoreWalk` describe the options."""
    walk = _OnceWalk if isinstance(group, OnceGroup) else _VersionedWalk
    await run_walks(group.cluster, lambda number: walk(group, number, **options), walks, _STEPS)
