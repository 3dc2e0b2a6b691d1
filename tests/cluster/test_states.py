"""Recording of the nodes' state: its contents, and that it never changes or trusts a run."""

import asyncio
import sys
import textwrap

import pytest

from autograder.cluster import state_log
from autograder.cluster.member import Member, Program
from autograder.cluster.runner.recording import DIFFERS
from autograder.cluster.state_log import StateLog
from autograder.report.states import text
from autograder.suites.mapreduce.harness.workers import make_app
from autograder.testing import DIE, Verdict, run_test, variants
from labs.node.hosts.control import Change, Report, StepState

HOSTS = pytest.mark.parametrize("host", ["process", "inline"])
HEADER = """\
import asyncio, collections, dataclasses, enum, os, time, typing, weakref
from labs.node import Node, Part
"""
BANK = """
class Ledger(Part):
    def __init__(self, node):
        self.entries = []

    def add(self, amount):
        self.entries.append(amount)  # the change

class Server(Node):
    def __init__(self):
        self.ledger, self.balance = Ledger(self), 0

    async def main(self):
        asyncio.get_running_loop().call_later(5, self.audit)
        await asyncio.sleep(60)  # the wait

    def audit(self):
        self.audited = True

    async def deposit(self, amount):
        self.ledger.add(amount)
        with self.disk.open("ledger", "ab") as file:
            file.write(b"%d\\n" % amount)
        await asyncio.sleep(0.1)  # the pause
        self.balance += amount

class Client:
    def __init__(self, node):
        self.calls = 0

    async def go(self):
        self.calls += 1
"""


@pytest.fixture
def record(tmp_path):
    def run(source, test, host="inline"):
        (tmp_path / "app").mkdir(exist_ok=True)
        (tmp_path / "app/node.py").write_text(HEADER + textwrap.dedent(source))
        return run_test(test, tmp_path, host=host, states=True)

    return run


def line_of(marker):
    lines = (HEADER + BANK).splitlines()
    return f"app/node.py:{next(n for n, line in enumerate(lines, 1) if marker in line)}"


def fields(states, owner="n1", step=None):
    step = len(states.steps) - 1 if step is None else step
    return {field.path: field.text(step) for field in states.owners[owner].values(step)}


async def deposit(cluster):
    server = await cluster.start("app/node.py:Server")
    await cluster.ask(server, "deposit", 7)
    return server


async def poke(cluster):
    await cluster.ask(await cluster.start("app/node.py:Server"), "poke")


@HOSTS
def test_a_step_has_its_code_its_changes_and_their_lines(record, host):
    states = record(BANK, deposit, host).states
    assert fields(states, step=0) == {"ledger.entries": "[]", "balance": "0"}
    assert list(text.describe_step(states, 1))[1:] == [
        f"  ran deposit, {line_of('def deposit')}",
        "  ledger.entries[0] = 7",
        f"    by {line_of('the change')}  self.entries.append(amount)  # the change",
    ]
    assert list(text.describe_step(states, 2))[1:3] == [
        f"  ran deposit, {line_of('the pause')}",
        "  balance = 7 (was 0)",
    ]
    assert sys.gettrace() is None


@HOSTS
def test_timers_tasks_and_files_are_recorded(record, host):
    states = record(BANK, deposit, host).states
    shown = "\n".join(text.describe_owner(states, "n1", 2, in_full=True))
    assert f"audit, set at {line_of('call_later')}: 5.000000 s" in shown
    assert f"main, {line_of('the wait')}: 1 waiting" in shown
    assert shown.endswith("ledger: 2 bytes, 2 not synced\n      7")


@HOSTS
def test_a_node_that_blocks_shows_no_timer_or_wait_that_has_ended(record, host):
    source = """
    class Server(Node):
        async def poke(self):
            self.spawn(self.work())

        async def work(self):
            await asyncio.wait_for(asyncio.sleep(0.1), 5)
            time.sleep(10)
    """

    async def poke_and_wait(cluster):
        await poke(cluster)
        await asyncio.sleep(1)

    states = record(source, poke_and_wait, host).states
    shown = "\n".join(text.describe_owner(states, "n1", len(states.steps) - 1, in_full=True))
    assert ("timeout" in shown, "work" in shown) == (False, False), shown


def test_a_long_line_of_a_file_is_marked_as_cut(record):
    source = """
    class Server(Node):
        async def poke(self):
            self.disk.open("file", "wb").write(b"x" * 999)
    """
    *_, shown = text.describe_owner(record(source, poke).states, "n1", 1, in_full=True)
    assert shown.strip() == "x" * 299 + "…"


def test_a_line_is_not_blamed_for_changes_by_the_tests_code(record, tmp_path_factory):
    source = """
    def hook(node):
        node.own = hasattr(node, "between")
    """
    helper = tmp_path_factory.mktemp("apps") / "helper.py"
    helper.write_text("""
from labs.node import Node
from labs.node.hosts.load import load

class Server(Node):
    async def poke(self):
        hook = load("app/node.py:hook")
        self.before = 1
        hook(self)
        self.between = 1
        hook(self)
""")

    async def test(cluster):
        await cluster.ask(await cluster.start(f"{helper}:Server"), "poke")

    states = record(source, test, "inline").states
    has_line = {field.name: bool(field.line(1)) for field in states.owners["n1"].values(1)}
    assert has_line == {"before": False, "between": False, "own": True}


@pytest.mark.parametrize(
    ("change", "has_line"),
    [
        ("items += [2]", True),
        ("seen |= {2}", True),
        ("seen -= {1}", True),
        ("items *= 2", False),
        ("push(2)", False),
        ("counts['new']", False),
        ("self.count(items.pop())", False),
        ("asyncio.get_running_loop().call_soon(push, 2)", False),
    ],
)
def test_a_change_through_an_alias_has_its_own_line_or_none(record, change, has_line):
    source = f"""
    class Server(Node):
        def __init__(self):
            self.data = [1], {{1}}, collections.defaultdict(int)

        def count(self, value):
            self.last = value

        async def poke(self):
            items, seen, counts = self.data
            push = items.append
            {change}
            self.first = 1
            self.second = await asyncio.sleep(0)
    """
    found = record(source, poke).states.owners["n1"].children
    assert found["data"].text(0) != found["data"].text(1)
    assert found["data"].line(1).partition("  ")[2] == (change if has_line else "")
    assert found["first"].line(1).endswith("self.first = 1")


@HOSTS
def test_an_exited_node_shows_its_last_values_until_it_restarts(record, host):
    source = """
    class Server(Node):
        def __init__(self):
            self.done, self.same = 0, 0

        async def main(self):
            asyncio.get_running_loop().call_later(5, print)
            await asyncio.sleep(1)
            self.done = self.extra = 1
    """

    async def test(cluster):
        cluster.must_stay_up = False
        server = await cluster.start("app/node.py:Server")
        await asyncio.sleep(2)
        await cluster.restart(server)
        await asyncio.sleep(2)

    states = record(source, test, host).states
    heading, *values = text.summary(states, []).splitlines()
    assert heading.startswith("n1 exited at 3.0")
    assert values == ["  done = 1", "  same = 0", "  extra = 1"]
    heading, *values = text.describe_owner(states, "n1", 2, in_full=False)
    assert heading.startswith("n1 (exited at 1.0")
    assert len(values) == 3
    assert fields(states, step=3) == {"done": "0", "same": "0"}
    assert "  done = 0 (was 1 before the exit)" in text.describe_step(states, 3)


def test_the_suites_application_is_not_part_of_a_workers_state(record):
    source = """
    class Server(Node):
        def __init__(self, app):
            self.app, self.own = app, 1
    """

    async def test(cluster):
        app = make_app("witness.py:Witness", nonce="1", naps={})
        await cluster.start("app/node.py:Server", app=app)

    assert fields(record(source, test).states) == {"own": "1"}


def test_the_event_loop_is_not_part_of_a_nodes_state(record):
    source = """
    class Server(Node):
        async def poke(self):
            self.loop, self.own = asyncio.get_running_loop(), 1
    """
    assert fields(record(source, poke).states) == {"own": "1"}


def test_a_summary_shows_a_hidden_change_and_omits_unmodified_objects(record):
    source = """
    class Settings:
        def __init__(self):
            self.limit = 3

    class Server(Node):
        def __init__(self):
            self.settings, self.slots = Settings(), ["x" * 50] * 9

        async def poke(self):
            self.slots[2] = "new"
    """
    states = record(source, poke).states
    assert states.owners["n1"].children["slots"].line(1).endswith('self.slots[2] = "new"')
    header, slots, item, _ = text.summary(states, []).splitlines()
    assert header == "n1 at the end (1 of 2 fields):"
    assert slots.startswith("  slots = [… 6 more")
    assert item == "    changed last: [2] = 'new'"


@HOSTS
def test_a_crash_leaves_only_the_disk(record, host):
    async def test(cluster):
        await cluster.restart(await deposit(cluster))

    states = record(BANK, test, host).states
    assert list(text.describe_owner(states, "n1", 3, in_full=False)) == [
        "n1 (not running):",
        "  disk:",
        "    ledger: 2 bytes, 2 not synced",
    ]
    assert fields(states) == {"ledger.entries": "[]", "balance": "0"}


@HOSTS
def test_a_restart_names_its_functions_and_is_compared_with_the_state_before_the_crash(
    record, host
):
    source = """
    class Server(Node):
        def __init__(self):
            self.same = 1
            self.load()

        def load(self):
            self.slots = ["x" * 50] * 9

        async def poke(self):
            self.slots[2] = "new"
    """

    async def test(cluster):
        await poke(cluster)
        await cluster.restart(cluster.members["n1"])

    assert list(text.describe_step(record(source, test, host).states, 3))[1:] == [
        "  ran __init__, app/node.py:5",
        "  ran load, app/node.py:9",
        f"  slots[2] = '{'x' * 50}' (was 'new' before the crash)",
    ]


@HOSTS
def test_a_crash_inside_a_step_omits_the_rest_of_the_step(record, host):
    source = """
    class Server(Node):
        async def poke(self):
            self.before = 1
            self.disk.open("file", "wb").write(b"x")
            self.after = 1
    """

    async def test(cluster):
        server = await cluster.start("app/node.py:Server")
        cluster.on_file(lambda access: DIE)
        asking = asyncio.ensure_future(cluster.ask(server, "poke"))
        await asyncio.wait([asking])

    outcome = record(source, test, host)
    assert (outcome.seen, list(outcome.states.owners["n1"].children)) == ("", ["before"])


def test_each_client_has_its_own_fields(record):
    async def test(cluster):
        clients = await cluster.clients(3, "app/node.py:Client")
        await clients[2].invoke("go")

    states = record(BANK, test).states
    assert [fields(states, id)["calls"] for id in ("c1", "c2", "c3")] == ["0", "0", "1"]


@HOSTS
def test_no_code_of_the_program_is_called(record, host):
    source = """
    calls, hooks = [], {}
    for name in "repr str eq len iter bool getattr index reversed contains format".split():
        hooks[f"__{name}__"] = lambda *args, name=name: calls.append(name)
    hooks["__hash__"] = lambda self: calls.append("hash") or 1
    hooks["__getattribute__"] = lambda self, name: calls.append(name)
    hooks["__class__"] = hooks["__dict__"] = hooks["size"] = property(lambda _: calls.append("property"))
    for name in "items values keys copy".split():
        hooks[name] = lambda *args, name=name: calls.append(name)

    class Meta(type):
        def __getattribute__(cls, name):
            calls.append(name)
            return type.__getattribute__(cls, name)

        def __hash__(cls):
            calls.append("class hash")
            return 1

    BASES = object, dict, list, tuple, set, frozenset, str, int, float, bytes, bytearray
    BASES += collections.deque, collections.OrderedDict, Exception, asyncio.Event, asyncio.Queue

    class Server(Node):
        async def poke(self):
            self.things = [base.__new__(Meta("Spy", (base,), dict(hooks))) for base in BASES]
            self.part, self.keys = self.things[0], {self.things[0]: 1}
            self.members, self.cls = {self.things[0]}, type(self.part)
            calls.clear()
            self.more = self.things[:]
            await asyncio.sleep(1)
            self.calls = calls[:]
    """
    outcome = record(source, poke, host)
    assert (outcome.seen, outcome.states.notice) == ("", "")
    assert fields(outcome.states)["calls"] == "[]"


@HOSTS
def test_recording_keeps_no_object_alive(record, host):
    source = """
    class Thing:
        pass

    class Server(Node):
        async def poke(self):
            self.things = [(Thing(), 1)]
            alive = weakref.ref(self.things[0][0])
            await asyncio.sleep(1)
            self.is_freed = self.things.clear() or alive() is None
    """
    assert fields(record(source, poke, host).states)["is_freed"] == "True"


@pytest.mark.parametrize(
    ("value", "expected"),
    [
        ("'x' * 10**6", "'" + "x" * 136 + "'… (1,000,000 characters)"),
        ("10**5000", "… (an integer of 16,610 bits)"),
        ("(a := [1], a.append(a))[0]", "[1, <cycle to list>]"),
        ("(1,)", "(1,)"),
        ("{3, 10, 2}", "{2, 3, 10}"),
        ("enum.Enum('Role', 'LEADER').LEADER", "LEADER"),
        ("collections.namedtuple('Pair', 'a b')(1, [2])", "Pair(a=1, b=[2])"),
        ("dataclasses.make_dataclass('Slot', ['a'], slots=True)(1)", "Slot(a=1)"),
        ("collections.defaultdict(list, a=[self])", "{'a': [<Server>]}"),
        ("asyncio.get_running_loop().create_future()", "<Future, pending>"),
        ("'\\x1b[31m\\ud800'", "'\\x1b[31m\\ud800'"),
        ("type('Odd\\n', (), {'__module__': 'os'})()", "<Odd⏎>"),
    ],
)
def test_values_are_described(record, value, expected):
    source = f"class Server(Node):\n    async def poke(self):\n        self.value = {value}\n"
    assert fields(record(source, poke).states)["value"] == expected


@pytest.mark.slow
@HOSTS
def test_huge_and_deep_values_are_cut(record, host):
    source = """
    class Server(Node):
        async def poke(self):
            deep = shared = [self.poke]
            for _ in range(5000):
                deep = [deep]
            for _ in range(60):
                shared = [shared] * 20
            self.long, self.deep, self.shared = list(range(10**6)), deep, shared
            setattr(self, "\\ud800", 1)
    """
    outcome = record(source, poke, host)
    assert outcome.states.notice == ""
    assert fields(outcome.states)["long"].startswith("[… 999,9")
    assert next(iter(outcome.states.owners["n1"].children["long"].children)) == "[999900]"
    assert len(outcome.states.steps[1].changed) < 6_000


@pytest.mark.slow
def test_a_replay_that_differs_gives_a_notice_and_keeps_the_verdict(record):
    source = """
    import sys
    class Server(Node):
        async def poke(self):
            assert sys.gettrace() is None
    """
    outcome = record(source, poke, "process")
    assert (outcome.verdict, outcome.has_diverged) == (Verdict.PASS, True)
    assert (outcome.states.notice, outcome.states.steps) == (DIFFERS, [])


def test_the_replay_keeps_the_printed_lines(record):
    source = """
    class Server(Node):
        async def poke(self):
            print("poked")
    """
    outcome = record(source, poke)
    [transcript] = outcome.transcripts
    assert [entry.note.text for entry in transcript.entries] == ["poked"]
    assert transcript.trace is outcome.trace


def test_the_failing_variant_is_recorded(record):
    @variants(amount={"small": 1, "large": 9, "not reached": 2})
    async def test(cluster, amount):
        await cluster.ask(await cluster.start("app/node.py:Server"), "deposit", amount)
        assert amount < 9, "too much"

    outcome = record(BANK, test)
    assert fields(outcome.states)["balance"] == "9"


def test_a_node_cannot_forge_the_state_of_another_or_flood_the_log(monkeypatch):
    monkeypatch.setattr(state_log, "MAX_VERSIONS", 5)
    log, one, two = StateLog(), Member("n1", Program()), Member("n2", Program())
    log.begin_step(two, 0)
    log.begin_step(one, 0)
    changes = [Change(path, "1") for path in [(), ("n1",), ("n2", "x"), ("n9", "x"), ("n1",) * 99]]
    changes += [Change(("n1", str(n)), "\x1b[2J" + "y" * 999) for n in range(9)]
    log.add(one, Report(0, None, [], [], state=StepState(["z"] * 99, changes)), 0)
    assert fields(log.states, "n2") == {}
    assert fields(log.states) == {str(n): "y" * 299 + "…" for n in range(5)}
    assert "over 5 changes" in log.states.notice


def test_a_summary_shows_the_values_that_a_restart_lost(record):
    async def test(cluster):
        node = await cluster.start("app/node.py:Server")
        await cluster.ask(node, "deposit", 5)
        await cluster.restart(node)

    assert "balance = 0\n    before the restart: 5" in text.summary(record(BANK, test).states, [])
