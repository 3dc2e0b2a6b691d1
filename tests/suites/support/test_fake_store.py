"""Tests of the fake store and the fenced resource that the `lock` and `lease` suites use."""

from __future__ import annotations

from collections.abc import Callable, Coroutine, Mapping
from pathlib import Path
from typing import Any

import pytest

from autograder.base.verdict import Verdict
from autograder.cluster import Cluster
from autograder.suites.lease.harness.resource import Resource
from autograder.suites.support.stores.fake_store import (
    FakeStore,
    ReplyMode,
    always_maybe,
    unreliable,
)
from labs.node import KeyDoesNotExist, MalformedRequest, PreconditionFailed, RPCError
from tests.helpers import run_on

MAYBE = 1001


def get(key: str) -> dict[str, Any]:
    return {"type": "get", "key": key}


def put(key: str, value: str, version: int) -> dict[str, Any]:
    return {"type": "put", "key": key, "value": value, "version": version}


def use(token: int, name: str = "a") -> dict[str, Any]:
    return {"type": "use", "name": name, "token": token}


async def error_of(cluster: Cluster, dest: str, body: Mapping[str, Any]) -> int | None:
    """Return the error code with which a request fails, or None if it succeeds."""
    try:
        await cluster.call(dest, dict(body), timeout=60.0)
    except RPCError as error:
        return error.code
    return None


@pytest.fixture
def check(tmp_path: Path) -> Callable[[Callable[[Cluster], Coroutine[Any, Any, None]]], None]:
    """A function that runs a coroutine on a cluster without nodes and asserts that it passes."""

    def run(test: Callable[[Cluster], Coroutine[Any, Any, None]]) -> None:
        outcome = run_on(tmp_path, test, host="inline")
        assert outcome.verdict is Verdict.PASS, outcome.seen

    return run


Check = Callable[[Callable[[Cluster], Coroutine[Any, Any, None]]], None]


def test_default_policy_behaves_like_a_versioned_store(check: Check) -> None:
    async def test(cluster: Cluster) -> None:
        store = FakeStore(cluster).id
        assert await error_of(cluster, store, get("x")) == KeyDoesNotExist.code
        assert await error_of(cluster, store, put("x", "a", 1)) == KeyDoesNotExist.code
        assert await error_of(cluster, store, put("x", "a", 0)) is None
        assert await error_of(cluster, store, put("x", "b", 0)) == PreconditionFailed.code
        assert await error_of(cluster, store, put("x", "b", 1)) is None
        entry = await cluster.call(store, get("x"))
        assert (entry["value"], entry["version"]) == ("b", 2)

    check(test)


def test_maybe_is_reported_only_where_a_clerk_could_raise_it(check: Check) -> None:
    async def test(cluster: Cluster) -> None:
        store = FakeStore(cluster, always_maybe).id
        assert await error_of(cluster, store, get("x")) == KeyDoesNotExist.code
        assert await error_of(cluster, store, put("x", "a", 3)) == KeyDoesNotExist.code
        assert await error_of(cluster, store, put("x", "a", 0)) == MAYBE
        assert await error_of(cluster, store, put("x", "b", 0)) == MAYBE
        entry = await cluster.call(store, get("x"))
        assert (entry["value"], entry["version"]) == ("a", 1)

    check(test)


def test_requests_are_recorded(check: Check) -> None:
    async def test(cluster: Cluster) -> None:
        store = FakeStore(cluster)
        for body in (put("x", "a", 0), put("x", "b", 0), get("x")):
            await error_of(cluster, store.id, body)
        assert [request.applied for request in store.requests] == [True, False, False]
        assert [request.allows_maybe for request in store.requests] == [True, True, False]
        assert {request.client for request in store.requests} == {"test"}

    check(test)


def test_put_is_applied_before_its_delayed_reply(check: Check) -> None:
    async def test(cluster: Cluster) -> None:
        store = FakeStore(cluster, lambda request: ReplyMode(late=3.0))
        with pytest.raises(RPCError):
            await cluster.call(store.id, put("x", "a", 0), timeout=1.0)
        began = cluster.now
        entry = await cluster.call(store.id, get("x"))
        assert entry["version"] == 1
        assert 3.0 <= cluster.now - began < 3.1

    check(test)


def test_unreliable_policy_reports_some_puts_as_maybe(check: Check) -> None:
    async def test(cluster: Cluster) -> None:
        store = FakeStore(cluster, unreliable(cluster.random)).id
        errors = [await error_of(cluster, store, put("x", "a", n)) for n in range(60)]
        assert set(errors) == {None, MAYBE}
        assert 5 < errors.count(MAYBE) < 40

    check(test)


@pytest.mark.parametrize(
    "body",
    [
        {"type": "get"},
        {"type": "put", "key": "x"},
        {"type": "put", "key": "x", "value": 1, "version": 0},
        {"type": "drop", "key": "x"},
    ],
)
def test_store_rejects_malformed_requests(body: dict[str, Any], check: Check) -> None:
    async def test(cluster: Cluster) -> None:
        store = FakeStore(cluster, always_maybe)
        assert await error_of(cluster, store.id, body) == MalformedRequest.code
        assert store.requests == []

    check(test)


def test_resource_rejects_tokens_below_the_highest(check: Check) -> None:
    async def test(cluster: Cluster) -> None:
        resource = Resource(cluster).id
        errors = [await error_of(cluster, resource, use(token)) for token in (3, 3, 7, 5, 7, 8)]
        assert errors == [None, None, None, PreconditionFailed.code, None, None]
        assert await error_of(cluster, resource, use(1, "b")) is None

    check(test)


def test_resource_rejects_malformed_requests(check: Check) -> None:
    async def test(cluster: Cluster) -> None:
        resource = Resource(cluster).id
        for body in ({"type": "use", "name": "a"}, {**use(1), "token": "1"}, {"type": "lose"}):
            assert await error_of(cluster, resource, body) == MalformedRequest.code

    check(test)
