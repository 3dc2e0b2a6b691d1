"""The exception hierarchy matches its documentation and Maelstrom's error codes."""

from __future__ import annotations

import re
from typing import Any

import pytest

from labs.node import errors
from labs.node.errors import CallTimeout, KeyDoesNotExist, NodeError, RPCError, UsageError

# Maelstrom's table (resources/errors.edn): the code, and whether the error is definite.
MAELSTROM = {
    0: False,  # timeout
    1: True,  # node-not-found
    10: True,  # not-supported
    11: True,  # temporarily-unavailable
    12: True,  # malformed-request
    13: False,  # crash
    14: True,  # abort
    20: True,  # key-does-not-exist
    21: True,  # key-already-exists
    22: True,  # precondition-failed
    30: True,  # txn-conflict
}

ENTRY = re.compile(r" +(?P<name>[A-Z]\w+)(?: +(?P<code>\d+))?(?P<text>.*)")


def documented_tree() -> list[tuple[str, int | None, bool | None]]:
    """Parse the module docstring into `(name, code, definite)` tuples."""
    lines = str(errors.__doc__).partition("\n\n")[2].partition("\n\n")[0].splitlines()
    matches = [match for line in lines if (match := ENTRY.match(line))]
    return [
        (m["name"], int(m["code"]), "indefinite" not in m["text"]) if m["code"] else
        (m["name"], None, None)
        for m in matches
    ]  # fmt: skip


def actual_tree(cls: Any = NodeError) -> list[tuple[str, int | None, bool | None]]:
    """List the exception classes as `(name, code, definite)` tuples."""
    plain = cls in (NodeError, RPCError, UsageError)
    entries = [(cls.__name__, None, None) if plain else (cls.__name__, cls.code, cls.definite)]
    for subclass in cls.__subclasses__():
        entries += actual_tree(subclass) if subclass.__module__ == errors.__name__ else []
    return entries


def test_the_documented_hierarchy_matches_the_code() -> None:
    assert documented_tree() == actual_tree()


def test_the_codes_match_maelstrom() -> None:
    assert {code: cls.definite for code, cls in RPCError.by_code.items()} == MAELSTROM


@pytest.mark.parametrize("code", MAELSTROM)
def test_from_code_returns_the_built_in_class(code: int) -> None:
    error = RPCError.from_code(code, "because")
    assert type(error) is RPCError.by_code[code]
    assert (error.code, error.definite, error.text) == (code, MAELSTROM[code], "because")
    assert str(error) == "because"


def test_a_subclass_does_not_take_over_an_inherited_code() -> None:
    class NoSuchUser(KeyDoesNotExist):
        pass

    assert NoSuchUser("x").code == 20
    assert type(RPCError.from_code(20, "x")) is KeyDoesNotExist


def test_timeouts_and_unknown_codes_are_indefinite() -> None:
    assert not CallTimeout().definite
    assert not RPCError("", 999).definite


def test_a_usage_error_starts_with_its_location() -> None:
    assert str(UsageError("write await", "kv/server.py:3")) == "kv/server.py:3: write await"
    assert str(UsageError("write await")) == "write await"


def test_source_location() -> None:
    line = test_source_location.__code__.co_firstlineno
    assert errors.source_location(test_source_location) == f"{__file__}:{line}"
    assert errors.source_location(Bare).startswith(f"{__file__}:")
    assert errors.source_location(int) == errors.source_location(3) == ""


class Bare:
    pass
