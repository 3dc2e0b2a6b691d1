"""A failure's record has the kind, the rule and the program that its check can know, and no more."""

import asyncio
import re

import pytest

from autograder.cluster.runner import runs
from autograder.cluster.runner.outcome import shortest_failure
from autograder.cluster.runner.violation import explained
from autograder.suites.support.operations.symptoms import OperationFailed, Symptom, declare_symptoms
from autograder.testing import First, Kind, Requirement, Rule, Verdict, cases, is_request, within
from tests.helpers import run_on, runner, write_root

RULE = Rule("kv", "Retries", 3)
SAFE = Requirement(RULE, Kind.SAFETY, "Reads are fresh.", "fresh reads")
LIVE = Requirement(RULE, Kind.PROGRESS, "Reads return.")
SERVER, CLERK, LOCK = "kv/server.py:Program", "kv/clerk.py:Program", "lock/lock.py:Program"
PROGRAM = """
import asyncio, dataclasses, time
from labs.node import Message, Node, Request, handler

@dataclasses.dataclass(frozen=True)
class Done(Message):
    pass

@dataclasses.dataclass(frozen=True)
class Work(Request[Done]):
    code: str

class Program(Node):
    @handler
    async def work(self, request: Work) -> Done:
        future = asyncio.Future()
        exec(request.code)
        await future

    async def request(self, code):
        self.spawn(self.call(self.id, Work(code)))

    async def run(self, code):
        exec(code)

    async def block(self):
        time.sleep(1)

    async def run_in_background(self, code):
        self.task = asyncio.create_task(self.run(code))
"""


@pytest.fixture(params=["inline", "process"])
def failure_of(request, tmp_path):
    """A function that starts programs as n1, n2 and so on, and returns the record of a test."""
    root = write_root(tmp_path, {each.partition(":")[0]: PROGRAM for each in (SERVER, CLERK, LOCK)})

    def run(body, *programs):
        async def test(cluster):
            await body(cluster, *[await cluster.start(program) for program in programs])

        outcome = run_on(root, test, host=request.param)
        assert outcome.verdict is Verdict.FAIL, outcome.seen
        return outcome.failure

    return run


def raising(error):
    async def test(cluster, *nodes):
        raise error

    return test


def test_a_plain_assert_blames_nobody(failure_of):
    failure = failure_of(raising(AssertionError("n1 is wrong")), SERVER)
    assert (failure.kind, failure.at_fault, failure.files) == (Kind.UNCLASSIFIED, "", ())


@pytest.mark.parametrize(
    ("programs", "facts", "blamed"),
    [
        ((SERVER,), {}, ("n1", ("kv/server.py",))),
        ((SERVER, SERVER), {}, ("", ("kv/server.py",))),
        ((SERVER, CLERK), {"involved": ["n1"]}, ("", ())),
        ((SERVER, CLERK), {"at_fault": "n2"}, ("n2", ("kv/clerk.py",))),
        ((SERVER, CLERK), {"files": ["kv/clerk.py"]}, ("n2", ("kv/clerk.py",))),
        ((SERVER, CLERK), {"at_fault": "a fake"}, ("", ())),
    ],
)
def test_the_program_at_fault(failure_of, programs, facts, blamed):
    failure = failure_of(raising(SAFE.broken("n1 is mentioned first", **facts)), *programs)
    assert (failure.at_fault, failure.files) == blamed
    assert (failure.rule, failure.expected) == (RULE, "Reads are fresh.")


def test_a_program_includes_the_files_that_it_imports_later(failure_of):
    async def test(cluster, node):
        await cluster.ask(node, "run", "import kv.clerk")
        raise SAFE.broken("wrong")

    assert failure_of(test, LOCK).files == ("lock/lock.py", "kv/clerk.py")


@pytest.mark.parametrize(
    ("code", "others", "exception", "at_fault"),
    [
        ("{}[1]", [], "KeyError", "n1"),
        ("{}[1]", [CLERK], "KeyError", ""),
        ("misspelled", [CLERK], "NameError", "n1"),
    ],
)
def test_an_exception_may_be_another_programs_fault(failure_of, code, others, exception, at_fault):
    failure = failure_of(lambda cluster, node, *_: cluster.ask(node, "run", code), SERVER, *others)
    assert (failure.kind, failure.exception, failure.at_fault) == (Kind.ERROR, exception, at_fault)
    assert failure.involved == ("n1",)


def test_a_stub_is_never_unsafe(failure_of):
    async def test(cluster, node):
        stub = "raise NotImplementedError('Program.run is not implemented')"
        await cluster.ask(node, "run_in_background", stub)
        await asyncio.sleep(1)
        raise SAFE.broken("wrong")

    failure = failure_of(test, SERVER)
    assert (failure.kind, failure.stub, failure.rule) == (Kind.ERROR, "Program.run", None)


def test_a_timeout_is_never_unsafe(failure_of):
    async def nested(cluster):
        with LIVE.checking(), SAFE.checking():
            await within(1, asyncio.sleep(2), "a reply")

    async def mislabeled(cluster):
        try:
            await asyncio.wait_for(asyncio.sleep(2), 1)
        except TimeoutError:
            raise SAFE.broken("no reply") from None

    assert failure_of(nested).expected == LIVE.expected
    assert failure_of(mislabeled).kind is Kind.PROGRESS


def test_the_innermost_requirement_is_cited(failure_of):
    async def test(cluster):
        with LIVE.checking(), SAFE.checking():
            raise AssertionError("stale")

    assert failure_of(test).guarantee == "fresh reads"


@pytest.mark.parametrize(("checked", "cause"), [(LIVE, SAFE), (SAFE, LIVE)])
def test_an_explanation_keeps_the_rule_and_the_kind_of_the_check(failure_of, checked, cause):
    async def test(cluster):
        cluster.trace.diagnoses.append(lambda error: cause.broken("an earlier mistake"))
        raise checked.broken("the symptom")

    failure = failure_of(test)
    assert failure.kind is checked.kind
    assert failure.rule == checked.rule
    assert failure.expected == checked.expected
    assert failure.guarantee == checked.guarantee
    assert failure.parts.message == "an earlier mistake"


def test_a_shared_check_cites_the_requirement_for_its_symptom(failure_of):
    async def test(cluster):
        declare_symptoms(cluster, {Symptom.OVERDUE: LIVE, Symptom.WRONG_VALUE: SAFE})
        raise OperationFailed(Symptom.WRONG_VALUE, "stale")

    assert failure_of(test).guarantee == SAFE.guarantee


def test_a_missed_deadline_is_not_unsafe(failure_of):
    async def test(cluster):
        with LIVE.checking(), SAFE.checking():
            raise OperationFailed(Symptom.OVERDUE, "still waiting")

    assert failure_of(test).kind is Kind.PROGRESS


def test_an_explanation_can_blame_another_node_for_an_exception(failure_of):
    async def test(cluster, server, clerk):
        cluster.trace.diagnoses.append(lambda error: explained(error, "early", at_fault=clerk.id))
        await cluster.ask(server, "run", "{}[1]")

    failure = failure_of(test, SERVER, CLERK)
    assert (failure.kind, failure.at_fault) == (Kind.ERROR, "n2")


def test_a_broken_diagnosis_leaves_the_symptom(failure_of):
    async def test(cluster):
        cluster.trace.diagnoses.append(lambda error: {}[1])
        raise LIVE.broken("no reply")

    assert failure_of(test).expected == LIVE.expected


def test_the_first_warning_is_recorded(failure_of):
    async def test(cluster, node):
        await cluster.ask(node, "block")
        raise LIVE.broken("no reply")

    assert "time.sleep() blocks the whole node" in failure_of(test, SERVER).warning


@pytest.mark.parametrize("canceled", ["future", "asyncio.current_task()"])
def test_a_handler_that_dies_of_a_canceled_future_leaves_a_warning(failure_of, canceled):
    async def test(cluster, node):
        await cluster.ask(node, "request", f"{canceled}.cancel()")
        await asyncio.sleep(0.1)
        raise LIVE.broken("no reply")

    located = re.match(r"\S+\.py:\d+: .* sent no reply", failure_of(test, SERVER).warning)
    assert bool(located) == (canceled == "future")


def test_a_capitalized_id_is_not_taken_for_the_exception(failure_of):
    async def test(cluster):
        await cluster.ask(await cluster.start(SERVER, id="TC1"), "run", "{}[1]")

    assert failure_of(test).exception == "KeyError"


def test_a_crash_ends_a_pause(failure_of):
    async def test(cluster, node):
        await cluster.pause(node)
        await cluster.restart(node)
        await asyncio.sleep(100)
        raise SAFE.broken("wrong")

    assert failure_of(test, SERVER).faults == ()


def test_only_recent_faults_are_listed(failure_of):
    async def test(cluster, node):
        await cluster.restart(node)
        await asyncio.sleep(100 - cluster.now)
        with cluster.network.rule(First(1, is_request)):
            await asyncio.sleep(1)
        cluster.injected("the disk is full")
        raise SAFE.broken("wrong")

    assert failure_of(test, SERVER).faults == (
        "from 100.000 to 101.000 s, the next request is lost",
        "at 101.000 s, the disk is full",
    )


def test_a_stall_lists_old_faults(failure_of):
    async def test(cluster):
        cluster.injected("the disk is full")
        await within(240, asyncio.Event().wait(), "a reply")

    assert failure_of(test).faults == ("at 0.000 s, the disk is full",)


def test_faults_of_earlier_cases_are_omitted(failure_of):
    async def test(cluster):
        for node in cases(cluster, {"first": "n1", "second": "n2"}):
            with cluster.network.isolate(node):
                await asyncio.sleep(1)
                assert node == "n1"

    assert failure_of(test).faults == ("from 1.000 to 2.000 s, n2 is isolated",)


def test_a_slow_machine_does_not_hide_an_unsafe_seed(tmp_path, monkeypatch):
    async def test(cluster):
        LIVE.check(cluster.seed == 2, "slow")
        await asyncio.sleep(1)
        raise SAFE.broken("wrong")

    monkeypatch.setattr(runs, "_SLOW_FAILURE", 0.0)
    with runner(tmp_path, "inline") as active:
        assert shortest_failure(active.run(test, [1, 2, 3])).seed == 2
