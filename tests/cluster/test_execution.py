"""The recorded statements of a run, and the links from their values to their origins."""

import asyncio
import random
from contextlib import closing

import pytest

from autograder.base.catalog import GIVEN
from autograder.base.failure import Failure, Kind
from autograder.cluster import execution_log
from autograder.cluster.member import Member, Program
from autograder.cluster.runner import recording
from autograder.cluster.runner.runs import Runner
from autograder.cluster.runner.settings import Settings
from autograder.cluster.state_log import StateLog
from autograder.report.diagram_input import Scene
from autograder.report.states.code_excerpt import code_excerpt
from autograder.report.states.edits import Edits
from autograder.report.states.origins import inputs, saved_by
from autograder.report.states.rejected_statements import Opening
from autograder.report.viewer.code import code_of
from autograder.testing import run_test, suite_of
from labs.node.hosts import call_recorder
from labs.node.hosts.control import (
    CallStart,
    Change,
    Ending,
    Report,
    SourceFile,
    StepState,
    Value,
    Visit,
)
from tests.helpers import write_root
from tests.mutants.mutants import SOLUTIONS
from tests.report.viewer.relay import line_of, run


@pytest.fixture(scope="module", params=["inline", pytest.param("process", marks=pytest.mark.slow)])
def states(request, tmp_path_factory):
    outcome = run(tmp_path_factory.mktemp("relay"), host=request.param)
    assert outcome.seen == "the total is 7"
    return outcome.states


def runs(states, line):
    return [each for step in states.steps for each in step.visits if each.first == line]


def value(visit, name):
    return next(each for each in inputs(visit) if each.name == name)


def test_every_run_of_a_statement_is_kept_with_its_values(states):
    changes = [each.changed for each in runs(states, line_of("self.total += "))]
    assert [[(e.old, e.text) for e in each] for each in changes] == [[("0", "3")], [("3", "7")], []]
    assert {each.ending for each in runs(states, line_of("amount < 0"))} == {Ending.FALSE}


def test_a_field_links_to_its_last_change_and_an_item_to_its_own(states):
    first, second, _ = runs(states, line_of("self.total += "))
    assert value(second, "total")[1:3] == ("3", first)
    assert value(first, "total").origin.first == line_of("self.requests = 0") - 1
    by_amount = states.owners["n1"].children["by_amount"].children
    assert by_amount["[3]"].versions[0].origin is runs(states, line_of("[request.amount]"))[0]


def test_a_request_links_to_its_sender_and_a_reply_to_its_return(states):
    execution = states.execution
    sending, waking = runs(states, line_of("wait_for"))[:2]
    request = value(runs(states, line_of("amount < 0"))[0], "request.amount").origin
    assert execution.senders[request] is sending
    assert execution.senders[waking.waker] is runs(states, line_of("return Total"))[0]
    assert execution.receivers[waking.waker] == [waking]


def test_a_value_after_a_restart_links_to_the_write_that_saved_it(states):
    [(field, restorer, saver)] = saved_by(states)
    assert (field.name, restorer.first) == ("total", line_of("int(saved)"))
    assert saver.call is runs(states, line_of("file.write"))[1].call


def test_only_the_students_files_are_recorded():
    test = next(iter(suite_of("replicated").values()))
    states = run_test(test, SOLUTIONS, host="inline", states=True).states
    assert states.execution.files
    assert all(
        (SOLUTIONS / name).read_text() != (GIVEN / name).read_text()
        for name in states.execution.files
    )


COUNTER = """\
import asyncio
from labs.node import Node

class Counter(Node):
    async def main(self):
        self.count = 0
        while True:
            await asyncio.sleep(0.1)
            self.count += 1

    async def spin(self):
        for n in range(100):
            self.last = n
"""


def test_a_long_run_has_statements_only_near_its_failure(tmp_path, monkeypatch):
    async def test(cluster):
        node = await cluster.start("app/counter.py:Counter")
        for _ in range(100):
            await asyncio.sleep(0.1)
            await cluster.ask(node, "spin")
        raise AssertionError("wrong")

    monkeypatch.setattr(recording, "MAX_TRACED_EVENTS", 50)
    root = write_root(tmp_path, {"app/counter.py": COUNTER})
    with closing(Runner(Settings(root, GIVEN, "inline"))) as runner:
        states = recording.with_states(runner, test, runner.run_once(test, 1)).states
    first, *later = counted = runs(states, 9)
    assert 2 < len(counted) < 30
    assert int(later[-1].changed[0].text) >= 99
    assert value(first, "count").origin.call is None  # the step is known, but not its line
    assert len(states.owners["n1"].children["count"].versions) >= 100


def test_a_huge_run_has_fields_only_from_shortly_before_its_failure(tmp_path, monkeypatch):
    async def test(cluster):
        node = await cluster.start("app/counter.py:Counter")
        for _ in range(100):
            await asyncio.sleep(0.1)
            await cluster.ask(node, "spin")
        raise AssertionError("wrong")

    monkeypatch.setattr(recording, "MAX_TRACED_EVENTS", 50)
    monkeypatch.setattr(recording, "MAX_RECORDED_EVENTS", 60)
    root = write_root(tmp_path, {"app/counter.py": COUNTER})
    with closing(Runner(Settings(root, GIVEN, "inline"))) as runner:
        states = recording.with_states(runner, test, runner.run_once(test, 1)).states
    counts = [int(each.text) for each in states.owners["n1"].children["count"].versions]
    assert 70 < counts[0] < 99 <= counts[-1]
    assert int(value(runs(states, 9)[0], "count").text) == counts[0]
    assert value(runs(states, 9)[0], "count").origin.call is None, "and not its first assignment"
    assert states.notice.startswith("Fields are recorded only from")


def test_a_long_loop_keeps_its_last_statements(tmp_path, monkeypatch):
    async def test(cluster):
        await cluster.ask(await cluster.start("app/counter.py:Counter"), "spin")

    monkeypatch.setattr(call_recorder, "MAX_VISITS", 20)
    root = write_root(tmp_path, {"app/counter.py": COUNTER})
    visits = runs(run_test(test, root, host="inline", states=True).states, 13)
    assert len(visits) == 10
    assert value(visits[-1], "n").text == "99"


def test_reported_code_is_sanitized_and_bounded(monkeypatch):
    monkeypatch.setattr(execution_log, "MAX_VISITS", 3)
    log, node = StateLog(), Member("n1", Program())
    sources = [SourceFile(file, ["y" * 999]) for file in ("a.py", "\x1b[2J.py")]
    calls = [CallStart(n, each.name, "f\ng", 1, 1) for n, each in enumerate(sources, 1)]
    visits = [
        Visit(3, 1, 1, 1, read=[Value("\x1b[2Jx", "1", 3)]),
        Visit(4, 2, 1, 1),
        Visit(5, 1, 1, 9),
    ]
    for _ in range(2):
        log.begin_step(node, 0)
        state = StepState([], [], sources=sources, calls=calls, visits=visits, inputs=[(1, 7)])
        log.add(node, Report(0, None, [], [], state=state), 0)
    first, second = log.states.steps
    [_, visit] = first.visits
    assert [*log.states.execution.files.values()] == [SourceFile("a.py", ["y" * 199 + "…"])]
    assert (visit.call.function.name, visit.read[0].name) == ("f⏎g", "x")
    assert (second.is_traced, len(second.visits)) == (False, 1)


def forged_state(rng):
    def number():
        return rng.randrange(12)

    def values():
        return [
            Value("x", rng.choice([None, "", "'a long snapshot'"]), number())
            for _ in range(rng.randrange(3))
        ]

    calls = [
        CallStart(
            number(), "a.py", "f", rng.randrange(3), 3, number(), rng.random() < 0.5, number() - 3
        )
        for _ in range(4)
    ]
    visits = [
        Visit(
            *(number(), number(), rng.randrange(4), rng.randrange(4), number(), rng.random() < 0.3),
            *(values(), values(), values()),
            *(rng.choice([*Ending]), rng.choice(["", "1"]), rng.random() < 0.3),
        )
        for _ in range(25)
    ]
    changes = [Change(("n1", "x"), str(number()), origin=number())]
    return StepState(
        [], changes, number(), True, [SourceFile("a.py", ["", "x", " y"])], calls, visits
    )


@pytest.mark.parametrize("seed", range(40))
def test_any_reported_statements_give_an_excerpt_and_a_page(seed):
    rng, log, node = random.Random(seed), StateLog(), Member("n1", Program())
    for now in range(6):
        log.begin_step(node, now)
        node.up = rng.random() < 0.8
        log.add(node, Report(now, None, [], [], state=forged_state(rng)), now)
    scene = Scene("", states=log.states, failure=Failure(rng.choice([*Kind]), moment=9))
    assert code_of(scene).visits
    for visit in (each for step in log.states.steps for each in step.visits):
        excerpt = code_excerpt(log.states, [Opening(visit, "")], [], Edits("", {"a.py": [2]}))
        assert all(each.file == "a.py" for each in excerpt)
