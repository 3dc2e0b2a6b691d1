"""The frames of an exception, the failed tasks and a missed heartbeat in a failure's report."""

import asyncio
import gc
from textwrap import dedent, indent

import msgspec
import pytest

from autograder.base.failure import Failure, Frame, Kind
from autograder.base.verdict import Assignment, Function, TestVerdict
from autograder.cluster.runner.tracebacks import sanitized_chain
from autograder.grading.notebook.display import ResultsTable
from autograder.report.code_text import format_excerpt
from autograder.report.failure_text import failure_fields, format_failure
from autograder.report.page import render_details
from autograder.report.short_report import short_report
from autograder.report.states.failed_run import quote_calls
from autograder.report.summary import problem_lines
from autograder.testing import Requirement, run_test, suite_of
from labs.node.hosts import control
from tests.helpers import write_root
from tests.mutants.mutants import HERE, SOLUTIONS, apply, read

STALLED = Requirement(None, Kind.PROGRESS, "Something happens.")
SOURCE = """\
import asyncio
import json

from kv.messages import Get
from labs.node import Node, Unavailable

class Server(Node):
    def __init__(self):
        self.entries, self.shards, self.leader = [7], {{"0": 0, "1": {{}}}}, None

    def entry(self, index):
        return self.entries[index - 1]

    def save(self):
        raise Unavailable("the disk is full")

    def bystander(self):
        self.count = 1

    async def ask(self):
        await self.call("nobody", Get("x"), timeout=0.1)

    async def main(self):
{body}
        await super().main()
"""
TICKER = """
    async def ticker():
        while True:
            await asyncio.sleep(0.5)
            self.save()
    self.spawn(ticker())
"""
on_both_hosts = pytest.mark.parametrize(
    "host", ["inline", pytest.param("process", marks=pytest.mark.slow)]
)


async def stalls(cluster):
    await cluster.start("app/node.py:Server")
    await asyncio.sleep(1)
    raise STALLED.broken("nothing happened")


def verdict_of(outcome):
    """Return the verdict of a run as it is after it has been stored."""
    excerpt = quote_calls(outcome)
    verdict = TestVerdict(
        "test_a", 0, 1, outcome.verdict, "A promise.", outcome.seen, 1, "pytest", 0, 0,
        failure=outcome.failure, code=format_excerpt(excerpt), excerpt=excerpt,
    )  # fmt: skip
    return msgspec.json.decode(msgspec.json.encode(verdict), type=TestVerdict)


@pytest.fixture
def failed(tmp_path):
    def run(body, host="inline", states=False):
        source = SOURCE.format(body=indent(dedent(body).strip(), " " * 8))
        root = write_root(tmp_path, {"app/node.py": source})
        return verdict_of(run_test(stalls, root, host=host, states=states))

    yield run
    gc.collect(1)  # so that a failed task is not logged in a later test


def rows(verdict, label="traceback"):
    return failure_fields(verdict)[label].split("\n")


def screen(verdict, height=37, others=0):
    problems = [
        msgspec.structs.replace(verdict, failure=Failure(Kind.ERROR, exception=f"E{n}"), events=9)
        for n in range(others)
    ]
    return short_report("kv", "kv: 0 points", [verdict, *problems], [], 100, rows=height)


def quoted(verdict):
    return [each.heading.split()[-3] for each in verdict.excerpt]


RESTORE = """
def restore(text):
    self.shards = json.loads(text)
restore('{"1": 0}')
await asyncio.sleep(0.5)
"""


@on_both_hosts
def test_an_exception_names_the_line_that_assigned_its_field(failed, host):
    verdict = failed(RESTORE + "self.shards[1]", host, states=True)
    assert quoted(verdict) == ["main", "restore"]
    assert "self.shards = json.loads(text)  <- shards = {'1': 0}" in screen(verdict)


def test_the_assignment_in_an_older_verdict_is_shown(failed):
    assignment = Assignment("self.shards", 0, Frame("a.py", 25, "restore", "self.shards = {}"))
    excerpt = (Function("a.py", "", (), assignment=assignment),)
    verdict = msgspec.structs.replace(failed("self.shards[1]"), excerpt=excerpt)
    assert rows(verdict, "assigned") == [
        "self.shards was last assigned at 0.000 s in restore, a.py:25: self.shards = {}"
    ]


@on_both_hosts
def test_an_exception_shows_its_callers_and_their_code_first(failed, host):
    verdict = failed("self.bystander()\nindex = 2\nself.entry(index)", host, states=True)
    assert rows(verdict) == [
        "app/node.py:26 in main: self.entry(index)",
        "app/node.py:12 in entry: return self.entries[index - 1]",
        "self.entries has 1 item, and the index is 1.",
    ]
    assert quoted(verdict)[:2] == ["entry", "main"]
    table = ResultsTable("kv", [], {"test_a": 1}, {"test_a": verdict})
    notebook = table.details("test_a", {"test_a": "failed"}, {}).html
    for report in screen(verdict), format_failure(verdict, None), render_details(verdict), notebook:
        assert all(row in report for row in rows(verdict))


@pytest.mark.parametrize(
    ("body", "hint"),
    [
        ("self.shards[1]", "self.shards has 2 keys: '1', '0'."),
        ("self.shards['1']['x'] += 1", "self.shards['1'] is empty."),
        ("d = dict.fromkeys(range(9)); d.pop('7')", "d has 9 keys: 7, 0, 1, 2, 3, …."),
        ("votes = {'n2', 'n1'}; votes.remove('n3')", "votes has 2 items: 'n1', 'n2'."),
        ("self.entries.clear(); self.entries.pop()", "self.entries is empty."),
        ("self.entires", "Did you mean entries?"),
        ("asyncio.slep(1)", "Did you mean sleep?"),
        ("index = 1; indx", "Did you mean index?"),
        ("shards", "Did you mean self.shards?"),
        ("time.time()", "Did you forget to import time?"),
        ("from labs.node import Unavailible", "Did you mean Unavailable?"),
        ("term = 3; self.leader < term", "Here self.leader = None, term = 3."),
        ("text = '{'; json.loads(text)", "Here text = '{'."),
        ("if True pass", "The error is at column 17."),
    ],
)
def test_a_hint_follows_the_frames(failed, body, hint):
    frame, last = rows(failed(body))
    assert frame.startswith("app/node.py:24 in ")
    assert (frame.partition(": ")[2], last) == (body, hint)


def test_a_hint_runs_none_of_the_programs_code(failed):
    verdict = failed("""
        class Key:
            __repr__ = __str__ = lambda self: print("observed") or ""
        class Table(dict):
            __len__ = __iter__ = keys = lambda self: print("observed")
        table = Table({Key(): 1})
        table[2]
    """)
    assert rows(verdict)[-1] == "table has 1 key: Key()."
    assert not verdict.failure.parts.output


def test_a_chain_is_shown_in_pythons_order(failed):
    assert rows(failed("try: self.save()\nexcept Unavailable: 1 / 0")) == [
        "app/node.py:24 in main: try: self.save()",
        'app/node.py:15 in save: raise Unavailable("the disk is full")',
        "Unavailable: the disk is full, and while handling that:",
        "app/node.py:25 in main: except Unavailable: 1 / 0",
    ]


def test_a_task_group_continues_into_its_task(failed):
    body = """
        async def read(): self.entry(5)
        async with asyncio.TaskGroup() as group:
            group.create_task(read())
    """
    frames = failed(body).failure.traceback.raised.frames
    assert [each.function for each in frames] == ["main", "read", "entry"]


def test_a_recursion_is_folded(failed):
    verdict = failed("def a(n): return b(n - 1) if n else 1 / 0\ndef b(n): return a(n)\na(50)")
    frames = verdict.failure.traceback.raised.frames
    assert [each.function for each in frames] == ["main", "a", "b", "a"]
    assert rows(verdict)[3] == "(98 more calls)"


@pytest.mark.parametrize("depth", [1, 9, 40])
def test_frames_survive_on_a_small_screen(failed, depth):
    calls = [f"def f{n}(): f{n + 1}()" for n in range(depth)]
    verdict = failed("\n".join([*calls, f"def f{depth}(): self.entry(9)", "f0()"]), states=True)
    report = screen(verdict, 22, others=7)
    assert len(report.splitlines()) <= 22
    wanted = rows(verdict) if depth < 10 else [*rows(verdict)[:3], *rows(verdict)[-3:]]
    assert all(row in report for row in wanted)


def test_a_long_line_keeps_the_expression_that_failed(failed):
    report = screen(failed(f"print({'1, ' * 40}self.entry(9), {'2, ' * 40})"))
    [row] = (each for each in report.splitlines() if " in main: " in each)
    assert "self.entry(9)" in row


@on_both_hosts
def test_a_task_that_an_rpc_error_has_ended_comes_first(failed, host):
    verdict = failed(f"{TICKER}    self.spawn(self.ask())", host, states=True)
    assert screen(verdict, 22).partition("kv: 0 points")[2].splitlines()[2:7] == [
        "task      ticker() ended on n1 at 0.500 s: Unavailable: the disk is full",
        "          app/node.py:27 in ticker: self.save()",
        '          app/node.py:15 in save: raise Unavailable("the disk is full")',
        "          (1 other exception also ended a task)",
        "observed  nothing happened",
    ]
    assert quoted(verdict) == ["ticker", "save"]
    assert (verdict.failure.kind, verdict.failure.exception) == (Kind.PROGRESS, "")


@pytest.mark.parametrize(
    ("body", "function"),
    [
        ("asyncio.get_running_loop().call_later(0.1, self.save)", "save"),
        ("async def beat():\n  while True:\n    await self.ask()\nself.spawn(beat())", "beat"),
        ("async def read(): self.entry(5)\nself.task = asyncio.create_task(read())", "read"),
    ],
    ids=["timer", "call in a loop", "stored task"],
)
def test_a_failed_task_has_its_frames(failed, body, function):
    first, frame, *_ = rows(failed(body), "task")
    assert first.startswith(f"{function}() ended on n1")
    assert f" in {function}: " in frame


def test_abandoned_calls_take_one_line(failed):
    verdict = failed(
        "for _ in range(20): self.spawn(self.ask())\nawait asyncio.sleep(0.5)\nself.bystander()",
        states=True,
    )
    [row] = rows(verdict, "task")
    assert row.startswith("ask() ended on n1 at 0.100 s: app/node.py:21: CallTimeout")
    assert "bystander" in quoted(verdict)


def test_a_task_that_reaches_a_stub_is_only_a_stub(failed):
    verdict = failed("""
        async def tick(): raise NotImplementedError("Server.tick is not implemented")
        self.task = asyncio.create_task(tick())
    """)
    assert problem_lines("kv", [verdict]) == ["Not written yet: Server.tick (app/node.py:24)"]
    assert "task" not in failure_fields(verdict)


def test_a_clerk_that_lets_an_error_escape_has_its_frames(tmp_path):
    clerk = """\
from kv.messages import Get

class Clerk:
    def __init__(self, node, server):
        self.node, self.server = node, server
    async def get(self, key):
        return await self.send(Get(key))
    async def send(self, request):
        return await self.node.call(self.server, request, 0.1)
"""

    async def test(cluster):
        [client] = await cluster.clients(1, "app/clerk.py:Clerk", server="nobody")
        await client.invoke("get", "x")

    root = write_root(tmp_path, {"app/clerk.py": clerk})
    verdict = verdict_of(run_test(test, root, host="inline", states=True))
    assert [each.partition(": ")[0] for each in rows(verdict)] == [
        "app/clerk.py:7 in get",
        "app/clerk.py:9 in send",
    ]
    assert quoted(verdict) == ["get", "send"]


def test_a_nodes_frames_are_bounded_and_sanitized():
    text = "\x1b[2J\n\u202e" + "x" * 9999
    frames = [control.Frame(text, 10**30, text, text, text, -1)] * 999
    stored = msgspec.json.encode(sanitized_chain([control.Raised(text, frames, text)] * 99))
    assert len(stored) < 40_000
    assert not any(each in stored.decode() for each in ("\\u001b", "\\n", "\u202e"))


def test_a_heartbeat_that_restarts_no_timer_is_quoted_with_the_timer(tmp_path):
    root = apply(read(HERE / "raft/heartbeats_do_not_count.toml"), SOLUTIONS, tmp_path / "root")
    test = suite_of("raft")["test_heartbeats_keep_followers_quiet"]
    verdict = verdict_of(run_test(test, root, host="inline", states=True))
    assert {"append_entries", "_start_election"} <= {*quoted(verdict)}
