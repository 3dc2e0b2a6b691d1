"""Tests that every provided backend passes the conformance checks, and that faulty ones fail them."""

from __future__ import annotations

import asyncio
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from autograder.suites.storage.checks import conformance
from autograder.suites.storage.checks.conformance import CHECKS, SEMANTICS, Check, guarantee_of
from autograder.suites.storage.harness.in_process import OnDirectory
from labs.node import RPCError
from tests.suites.storage.backends import backend

DURABLE = ("file", "lmdb")
CASES = [(name, check) for name in DURABLE for check in CHECKS] + [
    ("memory", check) for check in SEMANTICS
]


def run(check: Check, cls: Any, folder: Path) -> None:
    asyncio.run(check(OnDirectory(cls, folder)))


@pytest.mark.slow_variations
@pytest.mark.parametrize(("name", "check"), CASES, ids=lambda case: getattr(case, "__name__", case))
def test_every_backend_conforms(name: str, check: Check, tmp_path: Path) -> None:
    run(check, backend(name), tmp_path)


def test_every_check_states_its_guarantee() -> None:
    assert all(guarantee_of(check).endswith(".") for check in CHECKS)


# ---- wrong backends ------------------------------------------------------------------------------


def wrong(**methods: Any) -> Any:
    """Return a subclass of the in-memory backend with some methods replaced."""
    memory: Any = backend("memory")
    return type("Wrong", (memory,), methods)


def forget_order(self: Any, prefix: str = "") -> Iterator[Any]:
    return iter([(k, e) for k, e in self._entries.items() if k.startswith(prefix)])


def ignore_prefix(self: Any, prefix: str = "") -> Iterator[Any]:
    return iter(sorted(self._entries.items()))


def put_always(self: Any, key: str, value: str, version: int) -> None:
    memory = backend("memory")
    memory.put(self, key, value, self._entries[key].version if key in self._entries else 0)  # type: ignore[attr-defined]


def cut_value(self: Any, key: str, value: str, version: int) -> None:
    backend("memory").put(self, key, value[:100_000], version)  # type: ignore[attr-defined]


def cut_key(self: Any, key: str, value: str, version: int) -> None:
    backend("memory").put(self, key[:2000], value, version)  # type: ignore[attr-defined]


def strip(self: Any, key: str, value: str, version: int) -> None:
    backend("memory").put(self, key.strip(), value, version)  # type: ignore[attr-defined]


def get_plain(self: Any, key: str) -> str:
    return str(backend("memory").get(self, key).value)  # type: ignore[attr-defined]


WRONG: dict[str, tuple[dict[str, Any], Check, str]] = {
    "no order": ({"items": forget_order}, conformance.order_of_items, "expected key order"),
    "no prefix": ({"items": ignore_prefix}, conformance.items_by_prefix, "items('a') returned"),
    "no version": (
        {"put": put_always},
        conformance.wrong_versions,
        "put('k') with version 0 succeeded; expected PreconditionFailed",
    ),
    "values cut": ({"put": cut_value}, conformance.large_values, "get('k0') returned 'xxx"),
    "keys cut": ({"put": cut_key}, conformance.long_keys, "has version 1, not 0"),
    "keys stripped": ({"put": strip}, conformance.any_text, "put(' ') with version 0 raised P"),
    "no entry": ({"get": get_plain}, conformance.puts_and_gets, "expected a value and a version"),
    "nothing kept": ({}, conformance.reopening, "items() lacks the key ''"),
    "few kept": ({}, conformance.many_keys, "items() lacks the key 'key 0'"),
    "nothing at all": ({}, conformance.random_operations, "items() lacks"),
    "no lock": (
        {},
        conformance.exclusive_access,
        "opening a second storage on a disk that is in use succeeded",
    ),
}


@pytest.mark.parametrize("name", WRONG)
def test_faulty_backend_fails_the_matching_check(name: str, tmp_path: Path) -> None:
    methods, check, sentence = WRONG[name]
    with pytest.raises((AssertionError, RPCError), match=re.escape(sentence)):
        run(check, wrong(**methods), tmp_path)
