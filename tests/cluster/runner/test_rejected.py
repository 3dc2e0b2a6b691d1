"""A failure's rejected events are actions of the student's nodes, whatever object a check passes."""

from contextlib import suppress

import pytest

from autograder.checkers import Operation
from autograder.cluster.runner.rejected import by_suspicion
from autograder.testing import Action, Kind, Rejected, Requirement, Verdict
from labs.node import KeyDoesNotExist, RPCError, Unavailable
from tests.helpers import run_on, write_root

SAFE = Requirement(None, Kind.SAFETY, "Reads are fresh.", "fresh reads")
LIVE = Requirement(None, Kind.PROGRESS, "Reads return.")
SERVER = """
import asyncio, dataclasses
from labs.node import Message, Node, Request, Unavailable, handler

@dataclasses.dataclass(frozen=True)
class Done(Message):
    pass

@dataclasses.dataclass(frozen=True)
class Work(Request[Done]):
    how: str

class Server(Node):
    @handler
    async def work(self, request: Work) -> Done:
        if request.how == "never":
            await asyncio.Future()
        if request.how == "badly":
            raise Unavailable("no")
        return Done()
"""
CLERK = """
from labs.node import Unavailable

class Clerk:
    def __init__(self, node):
        pass

    async def get(self, fails):
        if fails:
            raise Unavailable("no")
        return 1
"""


@pytest.fixture
def run(tmp_path):
    """A function that runs a failing test with the server n1, and returns its outcome."""
    root = write_root(tmp_path, {"kv/server.py": SERVER, "kv/clerk.py": CLERK})

    def run(body):
        async def test(cluster):
            await cluster.start("kv/server.py:Server")
            await body(cluster)

        outcome = run_on(root, test, host="inline")
        assert outcome.verdict is Verdict.FAIL, outcome.seen
        return outcome

    return run


async def work(cluster, how="well"):
    await cluster.call("n1", {"type": "work", "how": how}, timeout=1)


def at_server(trace, kind):
    return [event for event in trace.events if (event.kind, event.node) == (kind, "n1")]


def sent(event):
    return Rejected(Action.SENT, "n1", event.now, event.message.number)


def received(event):
    return Rejected(Action.RECEIVED, "n1", event.now, event.message.number)


def test_an_earlier_message_supplies_the_moment(run):
    async def test(cluster):
        await work(cluster)
        await work(cluster)
        raise SAFE.broken("wrong", rejected=at_server(cluster.trace, "send")[0].message)

    outcome = run(test)
    first, _ = at_server(outcome.trace, "send")
    assert (outcome.failure.rejected, outcome.failure.moment) == ((sent(first),), first.now)


def test_the_tests_own_message_is_an_input_and_its_own_events_are_left_out(run):
    async def test(cluster):
        await work(cluster)
        sending = next(event for event in cluster.trace.events if event.kind == "send")
        raise LIVE.broken("ignored", rejected=[sending, None, sending.message])

    outcome = run(test)
    [request] = at_server(outcome.trace, "deliver")
    assert (outcome.failure.rejected, outcome.failure.moment) == ((received(request),), None)


def test_missed_reset_names_a_delivery(run):
    async def test(cluster):
        await work(cluster)
        raise LIVE.broken("early", missed_reset=("n1", at_server(cluster.trace, "deliver")[0].now))

    outcome = run(test)
    assert outcome.failure.rejected == (received(*at_server(outcome.trace, "deliver")),)


@pytest.mark.parametrize(
    ("how", "kind", "action"), [("never", "deliver", received), ("badly", "send", sent)]
)
def test_a_failed_request_needs_no_check(run, how, kind, action):
    async def test(cluster):
        await work(cluster)
        await work(cluster, how)

    outcome = run(test)
    assert outcome.failure.rejected == (action(at_server(outcome.trace, kind)[-1]),)


def test_a_failed_request_that_the_test_has_accepted_is_not_rejected(run):
    async def test(cluster):
        with suppress(RPCError):
            await work(cluster, "badly")
        raise LIVE.broken("something else")

    assert run(test).failure.rejected == ()


def test_a_fake_clients_operation_stands_for_the_reply(run):
    async def test(cluster):
        for _ in range(3):
            number = cluster.history.begin("test", "work", (), cluster.engine.now, "n1")
            await work(cluster)
            cluster.history.end(number, cluster.engine.now)
        raise SAFE.broken("wrong", [cluster.history[1]])

    outcome = run(test)
    assert outcome.failure.rejected == (sent(at_server(outcome.trace, "send")[1]),)


def test_an_operation_that_raises_is_rejected(run):
    async def test(cluster):
        [clerk] = await cluster.clients(1, "kv/clerk.py:Clerk")
        await clerk.invoke("get", False)
        await clerk.invoke("get", True)

    outcome = run(test)
    time = outcome.history[1].returned
    assert outcome.failure.rejected == (Rejected(Action.RETURNED, "c1", time, operation=1),)


@pytest.mark.parametrize(("at_fault", "nodes"), [("", ["c1"]), ("c1", ["c1"]), ("n1", [])])
def test_evidence_counts_only_for_a_program_that_may_be_at_fault(run, at_fault, nodes):
    async def test(cluster):
        [clerk] = await cluster.clients(1, "kv/clerk.py:Clerk")
        await clerk.invoke("get", False)
        raise SAFE.broken("wrong", [clerk.last], at_fault=at_fault)

    assert [each.node for each in run(test).failure.rejected] == nodes


def test_the_last_read_is_the_first_suspect():
    fresh = Operation("c1", "get", (), 1, 2, "b")
    missing = Operation("c2", "get", (), 3, 4, error=KeyDoesNotExist.code)
    refused = Operation("c3", "put", (), 0, 5, error=Unavailable.code)
    pending = Operation("c4", "put", (), 0)
    evidence = [pending, refused, fresh, missing]
    assert by_suspicion(evidence, is_stall=False) == [missing, fresh, refused, pending]
    assert by_suspicion(evidence, is_stall=True)[0] is pending
