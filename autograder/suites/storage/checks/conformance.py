"""Conformance checks that every storage backend of the key/value server must pass.

A check is a coroutine function that takes a `Store` with an empty disk, and raises `AssertionError`
if it observes a violation. Its docstring is the guarantee that users see. The suite runs the
backend inside a node (`harness/in_node.py`), and `autograder kv conformance FILE.py:Class` runs it on
a real directory (`harness/in_process.py`).
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Coroutine, Mapping, Sequence
from dataclasses import replace
from random import Random
from typing import Any

from autograder.base.error_codes import STORAGE_DAMAGED, ErrorTable
from autograder.suites.storage import requirements as req
from autograder.suites.storage.harness.interface import Entry, Store
from autograder.testkit import Kind, Requirement
from labs.node import KeyDoesNotExist, PreconditionFailed, RPCError, Unavailable

_ERRORS = ErrorTable("storage")  # the checks also run outside a cluster
MIB = 1 << 20
MANY_KEYS = 200
TEXTS = (
    *("", " ", "a", "a b", "a/b", "..", "\n", "\r\n", "\t", '"', "'", "\\", "\\n", "\0", "a\0b"),
    *("{}", "null", "__proto__", "value", "%", "*", "_", "\x7f", "\x85", "\u2028", "\ufeff", "ä"),
    *("<version>", "{value}", "%(key)s", "$value"),
    *("a\u0308", "ß", "ﬀ", "日本語", "\uffff", "\U0001f984", "x" * 500, "x" * 600, "ü" * 300),
)


Check = Callable[[Store], Coroutine[Any, Any, None]]


# ---- checks --------------------------------------------------------------------------------------


async def puts_and_gets(store: Store) -> None:
    """A put with version 0 creates a key, and each put with the stored version increments it by one."""
    await store.open()
    for version, value in enumerate(("first", "second", "", "second")):
        await put(store, "k", value, version)
        await expect(store, "k", value, version + 1)
    await put(store, "another", "one", 0)
    await expect(store, "another", "one", 1)
    await expect(store, "k", "second", 4)


async def wrong_versions(store: Store) -> None:
    """A put with the wrong version is rejected, and a missing key raises `KeyDoesNotExist`."""
    await store.open()
    await put(store, "k", "one", 0)
    await put(store, "k", "two", 1)
    for version in (0, 1, 3, 1000):
        await expect_error(
            store.put("k", "wrong", version), PreconditionFailed, f"put('k') with version {version}"
        )
        await expect(store, "k", "two", 2)
    for version in (1, 2):
        operation = store.put("none", "x", version)
        await expect_error(operation, KeyDoesNotExist, f"put('none') with version {version}")
    await expect_error(store.get("none"), KeyDoesNotExist, "get('none')")
    await expect_items(store, {"k": Entry("two", 2)})


async def any_text(store: Store) -> None:
    """Any string, including the empty one, can be a key or a value, and no two keys are confused."""
    await store.open()
    expected = {key: Entry(value, 1) for key, value in zip(TEXTS, reversed(TEXTS), strict=True)}
    for key, entry in expected.items():
        await put(store, key, entry.value, 0)
    for key, entry in expected.items():
        await expect(store, key, *entry)
    await expect_items(store, expected)


async def order_of_items(store: Store) -> None:
    """`items` returns the entries in key order, by Unicode code point."""
    await store.open()
    keys = ["b", "", "a", "B", "aa", "a\0", "ä", "z", "\uffff", "\U00010000", "10", "9", "a" * 600]
    for key in keys:
        await put(store, key, key.upper(), 0)
    await expect_items(store, {key: Entry(key.upper(), 1) for key in keys})
    await put(store, "a", "changed", 1)
    actual = [key for key, _ in await store.items()]
    if actual != sorted(keys):
        raise req.KEY_ORDER.broken(
            f"after a second put of 'a', items() returned the keys {actual!r:.300}; expected key order"
        )


async def items_by_prefix(store: Store) -> None:
    """`items` returns exactly the entries whose keys start with the prefix."""
    long = "x" * 510
    keys = ["a", "a.b", "a*b", "a_b", "aab", "ab", "A", "b", "", long, long + "y", long + "yz"]
    keys += ["a\U0001f600", "b\U0010ffffz"]  # beyond the likely upper bounds of a range scan
    prefixes = "", "a", "a.", "a_", "a*", "ab", "b", "c", long, long + "y", long + "z", "\0"
    await listing_of(store, keys, prefixes)


async def listing_of(store: Store, keys: Sequence[str], prefixes: Sequence[str]) -> None:
    """Put the keys, and check the result of `items` for each prefix."""
    await store.open()
    for key in keys:
        await put(store, key, "v", 0)
    for prefix in prefixes:
        actual = await store.items(prefix)
        expected = [(key, Entry("v", 1)) for key in sorted(keys) if key.startswith(prefix)]
        returned = dict(actual)
        for key, _ in expected:
            if key not in returned:
                raise req.LISTING.broken(
                    f"items({quote(prefix)}) lacks the key {quote(key)}; "
                    "expected every key with that prefix"
                )
        if actual != expected:
            requirement = req.KEY_ORDER if sorted(actual) == expected else req.LISTING
            raise requirement.broken(
                f"items({quote(prefix)}) returned {quote(actual)}; expected {quote(expected)}"
            )


async def large_values(store: Store) -> None:
    """A value can be 1 MiB long and can contain any characters."""
    await store.open()
    for n, piece in enumerate(("x", '"\\', "\0", "ü", "\U0001f984")):
        value = piece * (MIB // len(piece.encode()))
        await put(store, f"k{n}", value, 0)
        await expect(store, f"k{n}", value, 1)
    await put(store, "k0", "", 1)
    await expect(store, "k0", "", 2)


async def long_keys(store: Store) -> None:
    """A key can have thousands of characters, and keys that differ only at the end are distinct."""
    await store.open()
    keys = [start + "x" * 3000 + end for start in "ab" for end in ("", "y", "z", "yz", "ü")]
    for key in keys:
        await put(store, key, key[-2:], 0)
    await expect_items(store, {key: Entry(key[-2:], 1) for key in keys})


async def many_keys(store: Store) -> None:
    """The storage can hold hundreds of keys, and still has them after it is reopened."""
    await store.open()
    expected = {f"key {n * 7919 % MANY_KEYS}": Entry(f"value {n}", 1) for n in range(MANY_KEYS)}
    for key, entry in expected.items():
        await put(store, key, entry.value, 0)
    await expect_items(store, expected)
    await reopen(store)
    await expect_items(store, expected, req.REOPENED)


async def reopening(store: Store) -> None:
    """All entries keep their values and versions when the storage is closed and reopened."""
    await reopening_with(store, {"": "", "ü\n": "\0"})


async def reopening_with(store: Store, others: Mapping[str, str]) -> None:
    """Run `reopening` with these keys and values next to the key "k"."""
    await store.open()
    expected = {"k": Entry("two", 2)} | {key: Entry(value, 1) for key, value in others.items()}
    await put(store, "k", "one", 0)
    for key, entry in expected.items():
        await put(store, key, *entry._replace(version=entry.version - 1))
    await reopen(store)
    await expect_items(store, expected, req.REOPENED)
    await expect_error(store.put("k", "wrong", 1), PreconditionFailed, "put('k') with version 1")
    await put(store, "k", "three", 2)
    await reopen(store)
    await expect_items(store, {**expected, "k": Entry("three", 3)}, req.REOPENED)
    await put(store, "k", "three", 3)  # the same value still gets a new version
    await reopen(store)
    await expect(store, "k", "three", 4, req.REOPENED)


async def random_operations(store: Store) -> None:
    """The storage has the correct entries after every step of a random sequence of puts and reopenings."""
    await store.open()
    random, expected = Random(1), dict[str, Entry]()
    for n in range(100):
        key, version = random.choice("abcdef"), random.choice((0, 0, 1, 2, 3))
        stored = expected[key].version if key in expected else 0
        if version == stored or random.random() < 0.5:
            await put(store, key, f"{n}", stored)
            expected[key] = Entry(f"{n}", stored + 1)
        else:
            error = PreconditionFailed if key in expected else KeyDoesNotExist
            await expect_error(
                store.put(key, "wrong", version), error, f"put({key!r}) with version {version}"
            )
        if reopened := random.random() < 0.1:
            await reopen(store)
        await expect_items(store, expected, req.REOPENED if reopened else req.STORED_ENTRIES)


async def exclusive_access(store: Store) -> None:
    """While one storage object uses a disk, creating another on that disk raises `Unavailable`."""
    await store.open()
    await put(store, "k", "one", 0)
    await expect_error(
        store.open(), Unavailable, "opening a second storage on a disk that is in use", req.ONE_USER
    )
    await put(store, "k", "two", 1)
    await expect_error(
        store.open(), Unavailable, "opening a second storage on that disk after a put", req.ONE_USER
    )
    await expect(store, "k", "two", 2)
    await reopen(store)
    await expect(store, "k", "two", 2, req.REOPENED)
    await expect_error(
        store.open(),
        Unavailable,
        "opening a second storage on that disk after the first was closed and reopened",
        req.ONE_USER,
    )


SEMANTICS: tuple[Check, ...] = (
    *(puts_and_gets, wrong_versions, any_text, order_of_items, items_by_prefix),
    *(large_values, long_keys),
)
DURABLE: tuple[Check, ...] = (many_keys, reopening, random_operations, exclusive_access)
CHECKS = SEMANTICS + DURABLE


# ---- helpers -------------------------------------------------------------------------------------


async def reopen(store: Store) -> None:
    """Close the storage and open it again."""
    await store.close()
    await must_open(store, "after it was closed")


async def must_open(store: Store, when: str) -> None:
    """Open the storage, which must succeed. `when` starts the failure message."""
    error = await error_of(store.open())
    if error is not None:
        raise unexpected(error, "open").broken(
            f"{when}, opening the storage {describe_outcome(error)}; expected success"
        )


async def put(store: Store, key: str, value: str, version: int) -> None:
    """Run a put, which must succeed."""
    error = await error_of(store.put(key, value, version))
    if error is not None:
        raise unexpected(error, "put").broken(
            f"put({quote(key)}) with version {version} {describe_outcome(error)}; expected success"
        )


async def expect(
    store: Store, key: str, value: str, version: int, requirement: Requirement = req.STORED_ENTRIES
) -> None:
    """Check that `get` returns this value and version."""
    expected = f"{quote(value)} with version {version}"
    try:
        actual = await store.get(key)
    except KeyDoesNotExist:
        raise requirement.broken(
            f"get({quote(key)}) raised KeyDoesNotExist; expected {expected}"
        ) from None
    observed = f"get({quote(key)}) returned {quote(actual.value)} with version {actual.version}"
    if actual != (value, version):
        raise requirement.broken(f"{observed}; expected {expected}")


async def expect_items(
    store: Store,
    wanted: dict[str, Entry],
    requirement: Requirement = req.STORED_ENTRIES,
    context: str = "",
) -> None:
    """Check that `items` returns exactly these entries, in key order. `context` begins the message."""
    actual = await store.items()
    if difference := describe_difference(dict(actual), wanted):
        if requirement is req.REOPENED:
            context = "in a newly opened storage, "
        if has_inflated_version(dict(actual), wanted):
            requirement = req.STORED_ENTRIES
        raise requirement.broken(f"{context}items() {difference}")
    keys = [key for key, _ in actual]
    if keys != sorted(wanted):
        raise req.KEY_ORDER.broken(f"items() returned the keys {quote(keys)}; expected key order")


def has_inflated_version(actual: Mapping[str, Entry], expected: Mapping[str, Entry]) -> bool:
    """Return whether a correct value has too high a version, which no loss of data explains."""
    pairs = ((actual[key], expected[key]) for key in actual.keys() & expected.keys())
    return any(has.value == wanted.value and has.version > wanted.version for has, wanted in pairs)


def describe_difference(actual: Mapping[str, object], expected: Mapping[str, object]) -> str:
    """Describe the first key that differs, as a phrase such as "lacks the key 'a'", or return ""."""
    for key in sorted(actual.keys() | expected.keys()):
        if key not in actual:
            return f"lacks the key {quote(key)}"
        if key not in expected:
            return f"has the key {quote(key)}, which was never stored"
        if actual[key] != expected[key]:
            return f"has {quote(actual[key])} for the key {quote(key)}; expected {quote(expected[key])}"
    return ""


async def expect_error(
    operation: Awaitable[Any],
    error: type[RPCError],
    what: str,
    requirement: Requirement = req.VERSION_CHECK,
) -> None:
    """Check that an operation raises `error`. `what` describes the operation."""
    actual = await error_of(operation)
    if actual is None or actual.code != error.code:
        if actual and requirement is req.FULL_DISK and unexpected(actual, "put") is req.VALID_CALL:
            requirement = req.VALID_CALL
        elif actual is not None:  # the wrong exception loses no data
            requirement = replace(requirement, kind=Kind.ERROR, guarantee="")
        raise requirement.broken(f"{what} {describe_outcome(actual)}; expected {error.__name__}")


def unexpected(error: RPCError, method: str) -> Requirement:
    """Return the requirement that a method of `Store` or `CrashStore` broke by raising an error."""
    if error.code == STORAGE_DAMAGED:
        return req.CRASH_SAFE if method == "recover" else req.VALID_FILE
    if error.code in (KeyDoesNotExist.code, PreconditionFailed.code):
        return req.STORED_ENTRIES if method == "get" else req.VALID_CALL
    is_locked = method in ("open", "recover") and error.code == Unavailable.code
    return req.RELEASED if is_locked or method == "close" else req.ERROR_TYPE


async def error_of(operation: Awaitable[Any]) -> RPCError | None:
    """Return the `RPCError` that an operation raises, or None if it succeeds."""
    try:
        await operation
    except RPCError as error:
        return error
    return None


def describe_outcome(error: RPCError | None) -> str:
    """Describe a result of `error_of` as "succeeded" or "raised ..."."""
    if error is None:
        return "succeeded"
    return f"raised {_ERRORS.name(error.code)} ({error})"


def quote(value: object) -> str:
    """Return the `repr` of a value, with the middle omitted if it is long."""
    text = repr(value)
    return text if len(text) <= 100 else f"{text[:60]}...{text[-20:]} ({len(text)} characters)"


def guarantee_of(check: Callable[..., Any]) -> str:
    """Return a check's guarantee, which is its docstring on one line."""
    return " ".join((check.__doc__ or "").split())
