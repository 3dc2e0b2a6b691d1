"""`proxy`, through which a demo's clients behave like the student's own classes."""

from __future__ import annotations

import subprocess
import sys
import textwrap

import pytest

from autograder.base.catalog import REPOSITORY
from autograder.cluster.runner.cpu_affinity import CAN_FORK
from autograder.grading.notebook import demos

CELL = """\
from autograder.notebook import demo, proxy
from autograder.testing import First, is_reply, kv, lock, replicated, shards
from labs.kv.messages import Maybe
from labs.node import KeyDoesNotExist, PreconditionFailed
from labs.shards.messages import WrongGroup
async def scenario(cluster):
{}
demo(scenario)
"""
KV = "store = await kv.start(cluster)\nclerk = proxy(store.clerks[0])\n"
CLERKS = {
    "kv": KV,
    "session": KV + "clerk = proxy(store.clerks[0].session)\n",
    "shards": (
        "store = await shards.deploy(cluster, 'A')\n"
        "await store.change(await store.start_controller(), 'join', 'A')\n"
        "clerk = proxy((await store.clients(1))[0])\n"
    ),
    "caller": (
        "clerk = proxy(shards.Caller(cluster, await shards.start_group(cluster)))\n"
        "await clerk.install(shards.shard_of('x'), 1)\n"
    ),
}
USE = """\
try: await clerk.get('x')
except KeyDoesNotExist: print('> missing')
print('>', await clerk.put('x', 'a', 0), await clerk.get('x'))
try: await clerk.put('x', 'b', 0)
except PreconditionFailed: print('> rejected')
"""
LOST_REPLY = KV + "cluster.network.rule(First(1, is_reply))\n"
CATCH_MAYBE = LOST_REPLY + "try: await clerk.put('x', 'a', 0)\nexcept Maybe: print('> maybe')"


@pytest.fixture
def run(monkeypatch, capsys, tmp_path):
    """A function that runs a scenario's body on the reference, and returns its lines of output."""

    def run_body(body, in_processes=False):
        monkeypatch.setattr(demos, "lab_directory", lambda: REPOSITORY / "solutions" / "kv")
        monkeypatch.setattr(demos, "CAN_FORK", in_processes)
        cell = tmp_path / "cell.py"
        cell.write_text(CELL.format(textwrap.indent(body, "    ")))
        exec(compile(cell.read_text(), str(cell), "exec"), {})
        return capsys.readouterr().out.splitlines()

    return run_body


def printed(lines: list[str]) -> list[str]:
    assert all(line[6:10] == " s  " for line in lines), lines
    return [line[12:] for line in lines if line[10] == ">"]


@pytest.mark.parametrize("kind", CLERKS)
def test_results_and_exceptions_are_the_clerks_own(run, kind):
    assert printed(run(CLERKS[kind] + USE)) == ["missing", "None ('a', 1)", "rejected"]


@pytest.mark.parametrize("in_processes", {False, CAN_FORK})
def test_maybe_is_caught_on_each_host(run, in_processes):
    assert printed(run(CATCH_MAYBE, in_processes)) == ["maybe"]


def test_wrong_group_is_caught(run):
    body = """\
clerk = proxy(shards.Caller(cluster, await shards.start_group(cluster)))
try: await clerk.get('x')
except WrongGroup: print('> wrong group')"""
    assert printed(run(body)) == ["wrong group"]


def test_list_stays_a_list(run):
    body = """\
[caller] = await cluster.clients(1, shards.SPREADER)
print('>', await proxy(caller).spread(['A'], ['A']))"""
    assert printed(run(body)) == ["['A']"]


def test_bound_name_gives_a_lock(run):
    body = """\
locks = await lock.start(cluster, lock.FakeStore(cluster))
lane = proxy(locks.clients[0], 'lane')
print('>', lane.id, await lane.acquire(), await lane.release())
await cluster.crash(lane.member)"""
    lines = run(body)
    assert printed(lines) == ["c1 None None"]
    assert lines[0].endswith("c1: acquire('lane') returned")


def test_uncaught_exception_stops_the_demo_at_its_line(run):
    lines = run(LOST_REPLY + "await clerk.put('x', 'a', 0)\nprint('> not reached')")
    assert "not reached" not in "".join(lines)
    assert lines[1].startswith("The demo stopped: c1: Clerk.put raised Maybe")
    assert lines[-2:] == [
        "The cell does not catch Maybe. It was raised at line 10 of the cell:",
        "    await clerk.put('x', 'a', 0)",
    ]


@pytest.mark.parametrize(
    ("misuse", "message"),
    [("proxy(store.clerks)", "takes one client"), ("await clerk.get(key='x')", "by position: key")],
)
def test_misuse_is_explained_at_its_line(run, misuse, message):
    lines = run(KV + misuse)
    assert lines[1:3] == ["At line 9 of the cell:", f"    {misuse}"]
    assert message in lines[3]


def test_harness_still_returns_a_result_for_maybe(run):
    body = LOST_REPLY + "print('>', (await store.clerks[0].put('x', 'a', 0)).name)"
    assert printed(run(body)) == ["MAYBE"]


@pytest.mark.slow
def test_maybe_is_caught_in_a_notebook_without_the_labs_directories(tmp_path):
    setup = """\
import shutil
from autograder.base.catalog import REPOSITORY
from autograder.notebook import open_lab
open_lab("kv")
for name in ("clerk.py", "server.py"): shutil.copy(REPOSITORY / "solutions/kv" / name, name)
from kv.messages import Maybe as OwnMaybe
"""
    own = "\ntry: await clerk.put('x', 'b', 1)\nexcept OwnMaybe: print('> own')"
    body = f"{CATCH_MAYBE}\ncluster.network.rule(First(1, is_reply)){own}"
    (tmp_path / "cell.ipy").write_text(setup + CELL.format(textwrap.indent(body, "    ")))
    command = [sys.executable, "-m", "IPython", "--HistoryManager.enabled=False", "cell.ipy"]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=True)
    assert printed(done.stdout.splitlines()[2:]) == ["maybe", "own"]
