"""The lines of the student's code that a failure report quotes."""

import ast
import asyncio
import functools
import gc

import pytest

from autograder.base.failure import Kind
from autograder.report.code_text import fit_excerpt, format_excerpt
from autograder.report.states.edits import Edits
from autograder.report.states.failed_run import quote_calls, summarize_state
from autograder.testing import Requirement, run_test, suite_of
from labs.node.hosts.statements import definitions
from tests.helpers import write_root
from tests.mutants.mutants import HERE, SOLUTIONS, apply, read
from tests.steps.programs import write_program

WRONG = Requirement(None, Kind.SAFETY, "The balance is right.", "the balance")
SLOW = Requirement(None, Kind.PROGRESS, "The call returns.")
SOURCE = """\
import asyncio; from dataclasses import dataclass
from labs.node import Message, Node

class Account:
    def __init__(self, node=None):
        self.balance = 0

    async def add(self, amount):
        if amount < 0:
            self.balance = amount
        else:
            self.balance += amount

    async def poll(self):
        async with asyncio.timeout(60):
            for _ in range(3):
                await asyncio.sleep(PAUSE)
            await asyncio.Event().wait()

    async def save(self):
        file = self.disk.open("balance", "ab")
        file.write(b"0")
        file.write(b"1")

class Server(Account, Node):
    async def outer(self):
        await self.inner()
        self.balance = 9

    async def inner(self):
        future = asyncio.Future()
        asyncio.get_running_loop().call_later(1, future.set_exception, KeyError())
        try:
            await future
        except KeyError:
            return

    async def wrap(self):
        self.pair = [
            self.balance,
        ]

    async def catch(self):
        try:
            {}["key"]
        except OSError:
            pass
        except KeyError:
            pass

    async def read(self):
        return self.balance

    async def twice(self):
        self.sign(0)
        self.sign(2)

    def sign(self, number):
        if not number:
            return None
        half = number // 2
        return half

    async def later(self):
        self.task = asyncio.create_task(self.add("text"))

    async def annotated(self):
        def __annotate__():
            self.balance = 1
        __annotate__()

    async def batch(self):
        for key in "abc":
            self.store(key)

    def store(self, key):
        self.balance = key

    async def loop(self):
        for n in range(2):
            if not n:
                first = n

    async def nag(self):
        while True:
            await asyncio.sleep(PAUSE)
            self.send("nobody", Nag())

    async def start_ticker(self):
        async def ticker():
            while True:
                await asyncio.sleep(0.01)
        asyncio.get_running_loop().call_soon(self.spawn, ticker())

    async def forgetful(self):
        for key in self.keys():
            self.balance = key
        if self.is_new("a long description that fills the row of values"):
            self.balance = 1

    def keys(self):
        yield from ()

    def is_new(self, text):
        text == ""

    @property
    def limit(self):
        return 7

    async def compare(self):
        balance, limit = 1, 2
        is_more = balance > self.balance and limit < self.limit

    async def hasty(self):
        self.add(5)
        self.balance = 2

    async def open(self):
        self.card = Card("ann")

    async def pay(self):
        self.paid = self.card.owner + self.card.number

    async def load(self):
        data = self.disk.open("balance", "rb").read()
        return data.decode()

    async def relay(self):
        self.outcome = asyncio.Future()
        self.spawn(self.work())
        return await self.outcome

    async def work(self):
        try:
            outcome = self.refuse("text")
        except KeyError as error:
            outcome = repr(error)
        self.outcome.set_result(outcome)

    def refuse(self, key):
        if key:
            raise KeyError(key)

class Card:
    def __init__(self, owner):
        self.owner = owner
        self.number = owner.upper()

@dataclass(frozen=True)
class Nag(Message):
    pass

PAUSE = 0.5
"""


@pytest.fixture(params=["inline", pytest.param("process", marks=pytest.mark.slow)])
def excerpt(request, tmp_path):
    (tmp_path / "app").mkdir()
    (tmp_path / "app/bank.py").write_text(SOURCE)
    return lambda test, edits=None: quote_calls(
        run_test(test, tmp_path, host=request.param, states=True), edits
    )


def adding(*amounts, **facts):
    async def test(cluster):
        node = await cluster.start("app/bank.py:Server")
        for amount in amounts:
            await asyncio.sleep(1)
            await cluster.ask(node, "add", amount)
        raise WRONG.broken("wrong", **facts)

    return test


def calling(*methods, message="wrong"):
    async def test(cluster):
        node = await cluster.start("app/bank.py:Server")
        for method in methods:
            await cluster.ask(node, method)
        raise WRONG.broken(message)

    return test


def marked(code, name):
    """Return the values of each line that ran in a quoted function."""
    function = next(each for each in code if f" ran {name} in " in each.heading)
    return {each.number: each.values for each in function.lines if each.ran}


def test_a_condition_shows_that_its_helper_returned_nothing(excerpt):
    values = [*marked(excerpt(calling("forgetful")), "forgetful").values()]
    assert "false; is_new() = None" in values
    assert not any("keys()" in each for each in values)


def test_a_decision_has_its_inputs_even_if_a_variable_and_a_field_share_a_name(excerpt):
    *_, values = marked(excerpt(calling("compare")), "compare").values()
    assert values == "is_more = True; balance = 1; self.balance = 0; limit = 2; .limit = 7"


def test_a_missing_await_is_the_focus(excerpt):
    first, *_ = excerpt(calling("hasty"))
    assert SOURCE.splitlines()[first.focus - 1].strip() == "self.add(5)"


def test_a_constructor_is_no_writer_of_the_arguments_that_it_stores(excerpt):
    *_, constructor = excerpt(calling("open", "pay"))
    assert min(constructor.lines, key=lambda each: each.rank).values == "number = 'ANN'"
    assert sum(each.rank < 30 for each in constructor.lines) == 1


def test_a_value_from_a_file_has_the_files_last_writer(excerpt):
    assert marked(excerpt(calling("save", "wrap", "load")), "save")


def test_a_result_has_the_exception_that_it_was_made_from(excerpt):
    assert "raise KeyError(key)" in fit_excerpt(excerpt(calling("relay")), 17, 90)


@pytest.mark.parametrize(("earlier", "is_quoted"), [("loop", True), ("wrap", False)])
def test_the_previous_request_is_a_writer_if_it_changed_nothing(excerpt, earlier, is_quoted):
    code = excerpt(calling(earlier, "compare"))
    assert (f" ran {earlier} " in format_excerpt(code)) == is_quoted


def test_a_call_is_quoted_with_its_values_and_the_last_writer_of_its_field(excerpt):
    assert format_excerpt(excerpt(adding(-2, 1))).splitlines()[:10] == [
        "at 2.000 s, n1 ran add in app/bank.py:12 (> marks what ran)",
        ">   8| async def add(self, amount):",
        "       ^- amount = 1",
        ">   9|     if amount < 0:",
        "           ^- false; amount = 1",
        "   10|         self.balance = amount",
        "   11|     else:",
        ">  12|         self.balance += amount",
        "               ^- balance = -1 (was -2)",
        "at 1.000 s, n1 ran add in app/bank.py:10",
    ]


def test_code_and_state_are_those_of_the_violation(excerpt, tmp_path):
    test = adding(5, -2, moment=1_500_000)
    assert marked(excerpt(test), "add")[12] == "balance = 5 (was 0)"
    state = summarize_state(run_test(test, tmp_path, host="inline", states=True))
    assert state.startswith("n1 at the violation:\n  balance = 5\n")


@pytest.mark.parametrize(
    "ending", ["except KeyError:\n        raise", "except OSError:\n        pass"]
)
def test_a_call_ends_with_the_exception_that_it_let_pass(tmp_path, ending):
    helper = f"def find():\n    try:\n        {{}}[1]\n    {ending}\n"
    caller = "try:\n            find()\n        except KeyError:\n            self.balance = 1\n"
    write_root(tmp_path, {"app/bank.py": SOURCE.replace("return self.balance\n", caller) + helper})
    states = run_test(calling("read"), tmp_path, host="inline", states=True).states
    [call] = {e.call for e in states.steps[1].visits if e.call and e.call.function.name == "find"}
    assert (call.is_over, call.visits[-1].result) == (True, "KeyError")


def test_a_helper_that_changed_nothing_is_not_quoted(excerpt):
    assert "ran sign" not in format_excerpt(excerpt(calling("twice")))


def test_a_function_that_changed_since_the_last_pass_comes_first(excerpt):
    code = excerpt(calling("twice"), Edits("3 passed", {"app/bank.py": [61]}))
    assert "half = number // 2" in fit_excerpt(code, 5, 90)


def test_the_line_that_called_a_setter_is_the_writer(excerpt):
    code = excerpt(calling("batch", "wrap"))
    assert marked(code, "batch")[74] == "balance = 'c' (was 'b')"
    assert "ran store" not in format_excerpt(code)


def test_the_rejected_call_is_quoted_and_not_a_later_one(excerpt):
    async def test(cluster):
        [client] = await cluster.clients(1, "app/bank.py:Account")
        for amount in (1, 2, 3):
            await client.invoke("add", amount)
        raise WRONG.broken("wrong", rejected=cluster.history[1])

    assert marked(excerpt(test), "add")[12] == "balance = 3 (was 1)"


def test_only_the_last_iteration_of_a_loop_is_marked(excerpt):
    assert marked(excerpt(calling("loop")), "loop") == {79: "", 80: "no items", 81: "false; n = 1"}


def test_a_stall_shows_the_waiting_line(excerpt):
    async def test(cluster):
        node = await cluster.start("app/bank.py:Server")
        await asyncio.wait([asyncio.ensure_future(cluster.ask(node, "poll"))], timeout=5)
        raise SLOW.broken("stuck")

    lines = marked(excerpt(test), "poll")
    assert (lines[17], lines[18]) == ("took 0.5 s; PAUSE = 0.5", "waiting here")


def test_a_stall_says_what_kept_repeating(excerpt):
    async def test(cluster):
        node = await cluster.start("app/bank.py:Server")
        await asyncio.wait([asyncio.ensure_future(cluster.ask(node, "nag"))], timeout=10.2)
        raise SLOW.broken("stuck")

    assert "bank.py:87 (line 87 ran 11 times since 5.000 s)" in format_excerpt(excerpt(test))


def test_a_timer_that_only_slept_is_not_quoted(excerpt):
    async def test(cluster):
        node = await cluster.start("app/bank.py:Server")
        await cluster.ask(node, "start_ticker")
        await cluster.ask(node, "add", 1)
        await asyncio.sleep(1)
        raise WRONG.broken("wrong")

    assert [each.heading.split()[-3] for each in excerpt(test)] == ["add"]


def test_a_disk_operation_does_not_split_a_call(excerpt):
    assert [*marked(excerpt(calling("save")), "save")] == [20, 21, 22, 23]


@pytest.mark.parametrize(("at_fault", "shown"), [("c1", "c1"), ("", "c30")])
def test_the_clients_of_one_process_are_told_apart(excerpt, at_fault, shown):
    async def test(cluster):
        clients = await cluster.clients(30, "app/bank.py:Account")
        await clients[0].invoke("add", 1)
        await clients[-1].invoke("add", -1)
        raise WRONG.broken("wrong", at_fault=at_fault)

    assert f" {shown} ran add " in format_excerpt(excerpt(test))


def test_a_caller_continues_after_its_callee_has_caught_an_exception(excerpt):
    lines = marked(excerpt(calling("outer")), "outer")
    assert lines == {26: "", 27: "took 1 s", 28: "balance = 9 (was 0)"}


def test_a_statement_of_several_lines_runs_once(excerpt):
    assert marked(excerpt(calling("wrap")), "wrap") == {38: "", 39: "", 40: "", 41: "pair = [0]"}


def test_a_clause_that_did_not_match_is_shown_unmarked(excerpt):
    code = excerpt(calling("catch", "read"))
    assert marked(code, "catch") == {43: "", 44: "", 45: "raised KeyError", 48: "", 49: ""}
    assert "except OSError" in format_excerpt(code)
    assert "ran read" not in format_excerpt(code)  # the test's probe


def test_code_that_ran_after_the_contradicting_operations_is_omitted(excerpt):
    async def test(cluster):
        [client] = await cluster.clients(1, "app/bank.py:Account")
        await client.invoke("add", 1)
        await asyncio.sleep(1)
        await client.invoke("add", -1)
        raise WRONG.broken("wrong", [cluster.history[0]])

    assert excerpt(test)[0].heading.startswith("at 0.000 s")


@pytest.mark.slow
def test_an_exception_shows_the_call_that_raised_it(excerpt):
    async def in_background(cluster):
        node = await cluster.start("app/bank.py:Server")
        await cluster.ask(node, "later")
        await cluster.ask(node, "add", 1)
        raise WRONG.broken("wrong")

    for test in (adding(1, "text"), in_background):
        assert marked(excerpt(test), "add") == {
            8: "amount = 'text'",
            9: "raised TypeError; amount = 'text'",
        }
    gc.collect()  # so that the failed task is not logged in a later test


def test_a_finalizer_that_parses_code_does_not_break_the_recorder(request):
    class Cycle:
        def __del__(self):
            ast.parse("x")

    request.addfinalizer(functools.partial(gc.set_threshold, *gc.get_threshold()))
    gc.set_threshold(700)
    gc.collect(0)
    garbage = Cycle()
    garbage.itself = garbage
    del garbage
    assert len(definitions("def f(): pass\n" * 500)) == 500
    gc.collect(1)


def test_the_function_that_python_generates_for_annotations_is_omitted(excerpt):
    assert "ran __annotate__" not in format_excerpt(excerpt(calling("annotated")))


def test_the_state_of_a_client_begins_at_the_students_objects():
    states = run_test(suite_of("lock")["test_nested"], SOLUTIONS, host="inline", states=True).states
    paths = [each.path for each in states.owners["c1"].values(len(states.steps))]
    assert paths
    assert all(path.startswith("Lock('") and path.count(".") == 1 for path in paths), paths


def test_a_node_that_the_failure_does_not_involve_is_not_quoted(excerpt):
    async def test(cluster):
        nodes = [await cluster.start("app/bank.py:Server") for _ in range(3)]
        for node in nodes:
            await cluster.ask(node, "add", 1)
        raise WRONG.broken("wrong", involved=["n1", "n2"])

    code = format_excerpt(excerpt(test))
    assert "n2 ran add" in code
    assert "n3" not in code


@pytest.mark.slow
def test_the_line_that_kept_a_vote_is_quoted_beside_the_refusal(tmp_path):
    root = write_program("raft", "3A.2", tmp_path, "later_term_keeps_the_vote")
    test = suite_of("raft")["test_later_term_frees_the_vote"]
    code = quote_calls(run_test(test, root, host="inline", states=True))
    assert " ran request_vote " in code[0].heading
    assert "self.log.vote(term, self.log.voted_for)" in fit_excerpt(code, 12, 100)


def test_a_plain_function_that_writes_files_is_shown_to_its_end(tmp_path):
    root = apply(read(HERE / "mapreduce/salted_hash.toml"), SOLUTIONS, tmp_path / "root")
    outcome = run_test(suite_of("mapreduce")["test_word_count"], root, host="process", states=True)
    [task] = (each for each in quote_calls(outcome) if " _map " in each.heading)
    assert task.lines[-1].ran
    assert not any(" here" in each.values for each in task.lines)


def test_a_call_that_begins_as_the_failed_one_returns_is_not_quoted(tmp_path):
    root = apply(read(HERE / "storage/renamed_before_written.toml"), SOLUTIONS, tmp_path / "root")
    test = suite_of("storage")["test_killed_at_every_moment"]
    outcome = run_test(test, root, seed=7, host="inline", states=True)
    first, second = [each.args[1] for each in outcome.history if each.name == "put"][:2]
    code = format_excerpt(quote_calls(outcome))
    assert " in put 1," in outcome.seen
    assert first[:10] in code
    assert second[:10] not in code
