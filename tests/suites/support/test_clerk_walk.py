"""The script and the trace of a failed clerk walk show what happened, and nothing after it."""

import pytest

from autograder.suites.replicated.scenarios.contract_walks import EXACT_CLERK
from autograder.suites.support.clerks.walk import (
    LOST_REPLY,
    LOST_REQUEST,
    ClerkWalk,
    run_clerk_walks,
)
from tests.helpers import run_on
from tests.mutants.mutants import HERE, SOLUTIONS, apply, read


class TwoLosses(ClerkWalk):
    async def start(self, random):
        await super().start(random)
        await self.store.finish(self.begin(("put", "x", "a", 0), [LOST_REQUEST, LOST_REPLY]))


@pytest.fixture(scope="module")
def outcome(tmp_path_factory):
    async def scenario(cluster):
        clerks = await cluster.clients(1, "kv/clerk.py:Clerk", server="store")
        await run_clerk_walks(cluster, EXACT_CLERK, clerks, ["store"], 1, walk=TwoLosses)

    mutant = read(HERE / "kv" / "retry_without_maybe.toml")
    root = apply(mutant, SOLUTIONS, tmp_path_factory.mktemp("walk") / "root")
    return run_on(root, scenario, host="inline")


def test_the_script_ends_with_the_failed_call(outcome):
    step = "c1 calls put('x', 'a', 0), with a lost request, then a lost reply"
    assert outcome.failure.script == (step,)


def test_lost_messages_are_dropped(outcome):
    def types(kind):
        return [event.message.type for event in outcome.trace.events if event.kind == kind]

    assert types("drop") == ["put", "put_ok"]
    assert types("deliver") == ["put", "put", "error"]
