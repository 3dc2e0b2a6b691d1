"""Searches of the reference lock and lease over the outcomes that the `kv` lab allows a clerk.

The suites of `lock` and `lease` never make the store busy, so they produce only some of these.
"""

import sys
import types
from importlib import import_module
from unittest.mock import patch

import pytest

from autograder.base.catalog import REPOSITORY
from labs.node import KeyDoesNotExist, PreconditionFailed, RPCError, Unavailable
from tests.protocols.detached import resume
from tests.protocols.search import every_run

FAULTS = 2
MAX_REQUESTS = 40
RIVAL = "another client"


@types.coroutine
def sleep(seconds):
    yield


@pytest.fixture(params=["lock", "lease"])
def solution(request):
    """A private copy of the solution's module. Time stands still, and a sleep only suspends."""
    path = [str(REPOSITORY / "solutions"), *sys.path]
    with patch.dict(sys.modules), patch.object(sys, "path", path):
        for name in [*sys.modules]:
            if name.partition(".")[0] in ("kv", request.param):
                del sys.modules[name]
        module = import_module(f"{request.param}.{request.param}")
    vars(module).update(asyncio=types.SimpleNamespace(sleep=sleep), _now=lambda: 0.0)
    return module


def client_of(solution, clerk):
    return solution.Lock(clerk, "a") if hasattr(solution, "Lock") else solution.Lease(clerk, "a", 1)


class BusyStore:
    """A clerk and its store of one key, which a rival may acquire once, before any request."""

    def __init__(self, choose, maybe):
        self.choose, self.maybe, self.faults = choose, maybe, FAULTS
        self.value, self.version = "", 0
        self.in_flight, self.requests, self.rival_waits = [], 0, True

    async def get(self, key):
        if error := self._begin_request(Unavailable, RPCError):
            raise error
        if not self.version:
            raise KeyDoesNotExist
        return self.value, self.version

    async def put(self, key, value, version):
        if error := self._begin_request(self.maybe, RPCError, Unavailable):
            if not error.definite:
                self.in_flight.append((value, version))
            raise error
        if not self._apply(value, version):
            raise PreconditionFailed

    def complete(self, operation):
        """Run the client's operation. The rival releases the lock when the client sleeps."""
        while not resume(operation):
            if self.value == RIVAL:
                self.value, self.version = "", self.version + 1
        assert all(version < self.version for _, version in self.in_flight), "a put is unsettled"

    def _begin_request(self, *errors):
        """Let delayed puts and the rival go first, and return the request's error, if any."""
        self.requests += 1
        assert self.requests < MAX_REQUESTS, "the client makes no progress"
        for value, version in self.in_flight:
            if version == self.version and self.choose([False, True]):
                self._apply(value, version)
        if self.rival_waits and not self.value and self.choose([False, True]):
            self.rival_waits = False
            self._apply(RIVAL, self.version)
        error = self.choose([None, *errors]) if self.faults else None
        self.faults -= error is not None
        return error

    def _apply(self, value, version):
        if version != self.version:
            return False
        assert self.value != RIVAL, "the client overwrote the rival's lock"
        self.value, self.version = value, version + 1
        return True


def test_acquire_and_release_take_effect_on_any_clerk(solution):
    """In two holds, any two requests fail. A failed put arrives at any later moment, or never."""

    def trial(choose):
        store = BusyStore(choose, solution.Maybe)
        client = client_of(solution, store)
        for _ in range(2):
            store.complete(client.acquire())
            assert store.value not in ("", RIVAL), "acquire returned without the lock"
            store.complete(client.release())
            assert store.value in ("", RIVAL), "release returned, but the lock is still held"
        return len(store.in_flight)

    assert max(every_run(trial)) == FAULTS


@pytest.mark.parametrize("method", ["get", "put"])
def test_a_client_sleeps_before_it_retries(solution, method):
    store = BusyStore(lambda options: options[0], solution.Maybe)
    acquiring = client_of(solution, store).acquire()
    with patch.object(store, method, side_effect=[Unavailable]) as request:
        assert not resume(acquiring)
    acquiring.close()
    assert request.call_count == 1
