"""Sequential models of the stores, and the operations and strings that walks draw for them.

The inputs are plain by default. A hardening test sets `unusual_inputs` in its `ServerWalk` or its
`ClerkContract`, which adds odd and long text, similar keys, and negative and huge versions.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from random import Random
from typing import Any, ClassVar

from autograder.suites.support.operations.requests import MISMATCH, MISSING, OK, Outcome

Command = tuple[Any, ...]  # an operation's name, its key and its other arguments

TEXTS = (
    *("", " ", "\n", "\r\n", "\t", "\0", "\x1b", "\x7f", "\u2028", "\ufeff"),
    *("\\", "\\n", "\\u0000"),
    *("|", "a|b", "a,b", "a b", "a:1", "a=1;", "1", "007", "1.0", "1e3", "true"),
    *('"', "'", '{"type": "get"}', "[]", "null", "0", "None", "%s", "{}", "../x", "a/b", "a\0b"),
    *("id", "call", "__class__", "__dict__"),  # names of attributes that a server object may have
    *("\xe9", "e\u0301", "\xdf", "\u05d0", "\u4e2d", "\U0001f600", "\U0010ffff", "\ud7ff"),
)
_LONG = "-" * 2_500
# A walk draws from one small pool, so that equal and nearly equal values meet.
_PLAIN_VALUES = ("a", "b", "c"), ("a", "b", "c", "d", "e", "f"), ("", "a", "b")
_UNUSUAL_VALUES = (
    ("a", "A", "a ", "ab", "ba"),
    ("1", "01", "1.0", "0"),
    ("a", f"{_LONG}a{_LONG}", f"{_LONG}b{_LONG}"),
)


def draw_values(random: Random, unusual_inputs: bool = False) -> tuple[str, ...]:
    """Return the values for one walk."""
    if not unusual_inputs:
        return random.choice(_PLAIN_VALUES)
    return random.choice((*_PLAIN_VALUES, *_UNUSUAL_VALUES, tuple(random.sample(TEXTS, 4))))


def draw_keys(random: Random, number: int, unusual_inputs: bool = False) -> list[str]:
    """Return the keys for the walk with this number. The first one is listed twice, to favor it."""
    key, other = f"x{number}", f"y{number}"
    if unusual_inputs:
        other = random.choice((other, other, key.upper(), f"{key}/a"))
    return [key, key, other]


class StoreModel(ABC):
    """The contents of a store, as the result of a get of each key that has been written."""

    fields: ClassVar[tuple[str, ...]]  # of a write request, in the order of a `Command`

    def __init__(
        self, contents: dict[str, Any] | None = None, unusual_inputs: bool = False
    ) -> None:
        self.contents = dict(contents or {})
        self.unusual_inputs = unusual_inputs

    @abstractmethod
    def outcome(self, command: Command) -> Outcome:
        """Return the outcome that a command would have now."""

    @abstractmethod
    def execute(self, command: Command) -> Outcome:
        """Execute a command, and return its outcome."""

    @abstractmethod
    def write(self, random: Random, key: str, value: str) -> Command:
        """Return a write that would succeed now."""

    def draw(self, random: Random, key: str, value: str) -> Command:
        """Return any operation on a key."""
        return ("get", key) if random.random() < 0.3 else self.write(random, key, value)

    def draw_early(self, random: Random, key: str, value: str) -> Command:
        """Return a get, or a write that would succeed after one other write of the key."""
        later = type(self)(self.contents)
        later.execute(later.write(random, key, value))
        return ("get", key) if random.random() < 0.5 else later.write(random, key, value)

    def body(self, command: Command) -> dict[str, Any]:
        """Return a command's request, without a client name or a sequence number."""
        return dict(zip(self.fields, command, strict=False))


class VersionedModel(StoreModel):
    """The store of the labs `kv`, `replicated` and `shards`."""

    fields = "type", "key", "value", "version"

    def outcome(self, command: Command) -> Outcome:
        name, key, *_ = command
        entry: Outcome = self.contents.get(key, MISSING)
        if name == "get":
            return entry
        return OK if command[3] == self._version(key) else MISSING if entry == MISSING else MISMATCH

    def execute(self, command: Command) -> Outcome:
        if (outcome := self.outcome(command)) == OK:
            _, key, value, version = command
            self.contents[key] = value, version + 1
        return outcome

    def write(self, random: Random, key: str, value: str) -> Command:
        return "put", key, value, self._version(key)

    def draw(self, random: Random, key: str, value: str) -> Command:
        if random.random() < 0.7:
            return super().draw(random, key, value)
        now = self._version(key)
        unusual = (-1, -now, now + 2**32) if self.unusual_inputs else ()
        far = random.choice((now + 2, 10 * now, now + 256, *unusual))
        return "put", key, value, random.choice((0, max(0, now - 1), now + 1, now + 1, far))

    def _version(self, key: str) -> int:
        return int(self.contents.get(key, ("", 0))[1])


class AppendModel(StoreModel):
    """The store of the lab `exactly_once`."""

    fields = "type", "key", "value"

    def outcome(self, command: Command) -> Outcome:
        return OK if command[0] == "put" else str(self.contents.get(command[1], ""))

    def execute(self, command: Command) -> Outcome:
        outcome = self.outcome(command)
        match command:
            case "put", key, value:
                self.contents[key] = value
            case "append", key, value:
                self.contents[key] = f"{outcome}{value}"
        return outcome

    def write(self, random: Random, key: str, value: str) -> Command:
        return random.choice(("put", "append", "append")), key, value
