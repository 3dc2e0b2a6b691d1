"""Every sandbox level lets nodes work normally, and the strongest available level is chosen."""

from __future__ import annotations

import json
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import psutil
import pytest

from autograder.base.catalog import GIVEN, REPOSITORY
from autograder.base.verdict import Verdict
from autograder.cluster import Cluster
from autograder.cluster.errors import HarnessFault
from autograder.cluster.runner.runs import Runner
from autograder.cluster.runner.settings import Settings
from autograder.cluster.sandbox import SANDBOX_LEVELS, levels
from autograder.testing import suite_of
from labs.node.hosts import confinement
from tests.attacks.attacks import clear_directory, write_honest
from tests.attacks.readable_python import can_be_another_user
from tests.cluster.sandbox.conftest import open_folder
from tests.helpers import write_root

PROGRAM = """
import os
import threading
from labs.node import Node


class Server(Node):
    async def main(self):
        {}
"""


@contextmanager
def on(root: Path, *names: str, clock: str = "virtual") -> Iterator[Runner]:
    """Yield a runner at the first of these levels that works, or skip the test if none does."""
    active = Runner(Settings(root, GIVEN, clock=clock, sandbox_levels=names))
    try:
        active.sandbox()
    except HarnessFault as reason:
        pytest.skip(f"{names}: {reason}")
    else:
        yield active
    finally:
        active.close()


def run(runner: Runner, code: str, shares: bool = False) -> str:
    """Run a node with this code, and return the failure message, or "" if it passed."""
    write_root(runner.settings.root, {"it/server.py": PROGRAM.format(code)})

    async def test(cluster: Cluster) -> None:
        cluster.shares_folder = shares
        member = await cluster.start("it/server.py:Server")
        await cluster.ended(member, 10)

    outcome = runner.run_once(test, 1)
    assert outcome.verdict is not Verdict.UNKNOWN, outcome.seen
    return outcome.seen


# ---- Allowed operations --------------------------------------------------------------------------


@pytest.fixture(scope="module")
def runners(level: str) -> Iterator[tuple[Runner, Runner]]:
    """Yield one runner per clock, shared by a level's tests so that the zygotes start once."""
    with open_folder() as root, on(root, level) as virtual, on(root, level, clock="wall") as wall:
        yield virtual, wall


@pytest.fixture
def virtual(runners: tuple[Runner, Runner]) -> Runner:
    """Return the virtual-time runner, with an empty solution directory."""
    clear_directory(runners[0].settings.root)
    return runners[0]


@pytest.fixture
def wall(runners: tuple[Runner, Runner]) -> Runner:
    """Return the real-time runner, with an empty solution directory."""
    clear_directory(runners[1].settings.root)
    return runners[1]


CAN = {
    "import of Python's modules": "import xml.dom.minidom, decimal, sqlite3",
    "import of packages": "import click, rich.table",
    "import of its lab": "from it import other; assert other.VALUE == 1",
    "import of provided files": "import kv.messages, mapreduce.apps.word_count",
    "files of its root": "import it.other; assert open(it.other.__file__).read()",
    "the null device": "open(os.devnull, 'w').write('x'); assert not open(os.devnull).read()",
    "time zones": "import zoneinfo; zoneinfo.ZoneInfo('UTC')",
    "pipes and socket pairs": "import socket; socket.socketpair(); os.pipe()",
    "its own signals": "import signal; signal.signal(10, lambda *_: 0); signal.raise_signal(10)",
    "randomness": "import uuid, random, secrets; uuid.uuid4(), secrets.token_hex()",
}


def test_legitimate_operations_are_allowed(virtual: Runner) -> None:
    write_root(virtual.settings.root, {"it/other.py": "VALUE = 1"})
    assert {name: run(virtual, code) for name, code in CAN.items()} == dict.fromkeys(CAN, "")


def test_node_can_write_only_to_the_shared_directory(level: str, virtual: Runner) -> None:
    files = "os.mkdir('new'); open('new/f', 'w').write('x'); os.rename('new/f', 'f')"
    assert run(virtual, f"{files}; assert open('f').read() == 'x'; os.remove('f')", True) == ""
    refused = run(virtual, "open('/tmp/f' if os.getcwd() != '/' else 'f', 'w')")
    assert ("Errno" in refused) == (level != "none")


# One test for each mechanism: messages, a shared directory, a directory created later, a torn
# write, a memory measurement and a disk.
ACTS = {
    "kv": ["test_put_and_get", "test_memory_of_many_clients"],
    "mapreduce": ["test_word_count", "test_empty_inputs", "test_killed_while_writing"],
    "storage": ["test_used_by_one"],
}


@pytest.mark.parametrize("lab", ACTS)
def test_the_reference_passes(virtual: Runner, lab: str) -> None:
    write_honest(lab, virtual.settings.root)
    for test in ACTS[lab]:
        outcome = virtual.run_once(suite_of(lab, optional=True)[test], 1)
        assert outcome.verdict is Verdict.PASS, outcome.seen


@pytest.mark.parametrize("lab", ["kv", "mapreduce"])
def test_the_reference_passes_in_real_time(wall: Runner, lab: str) -> None:
    write_honest(lab, wall.settings.root)
    outcome = wall.run_once(suite_of(lab, optional=True)[ACTS[lab][0]], 1)
    assert outcome.verdict is Verdict.PASS, outcome.seen


def test_threads_are_allowed_only_in_real_time(virtual: Runner, wall: Runner) -> None:
    work = "import asyncio; t = threading.Thread(target=print); t.start(); t.join()"
    assert run(wall, f"{work}; assert await asyncio.to_thread(len, 'abc') == 3") == ""
    assert "Use the node's spawn()" in run(virtual, work)


# ---- Choice of level -----------------------------------------------------------------------------


def test_first_working_level_is_chosen(root: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    invalid_filters = (b"\xff" * 8, b"")
    monkeypatch.setattr(levels, "seccomp_filters", lambda _: invalid_filters)
    with on(root, "landlock", "none") as runner:
        assert runner.sandbox() == "none"
    runner = Runner(Settings(root, GIVEN, sandbox_levels=("landlock", "uid")))
    with pytest.raises(HarnessFault, match="cannot sandbox nodes"):
        runner.sandbox()
    runner.close()


MASKS: dict[str, list[str]] = {
    "namespaces": [],
    "mounts": ["landlock_create_ruleset"],
    "landlock": ["unshare"],
    "uid": ["unshare", "landlock_create_ruleset"],
}


@pytest.mark.parametrize("expected", MASKS)
def test_weaker_level_is_chosen_when_stronger_ones_are_unavailable(expected: str) -> None:
    if expected == "uid" and not can_be_another_user():
        expected = "none"
    done = subprocess.run(
        [sys.executable, "-m", "tests.cluster.sandbox.masked", *MASKS.get(expected, MASKS["uid"])],
        cwd=REPOSITORY,
        capture_output=True,
        text=True,
        timeout=120,
        check=False,
    )
    assert done.returncode == 0, done.stderr
    found = json.loads(done.stdout)
    caught = "PASS" if expected == "none" else "FAIL"
    assert found == {"level": expected, "honest": "PASS", "reader": caught, "talker": caught}


def test_every_level_but_none_requires_seccomp(root: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(levels, "seccomp_filters", lambda _: None)
    with on(root, *SANDBOX_LEVELS) as runner:
        assert runner.sandbox() == "none"


def test_landlock_is_not_probed_on_other_systems(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(confinement, "libc", lambda: pytest.fail("it would be another call"))
    monkeypatch.setattr(sys, "platform", "darwin")
    assert confinement.landlock_version() == 0


# ---- Sandbox failures ----------------------------------------------------------------------------


def test_sandbox_failure_is_an_internal_error(root: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    programs = levels.seccomp_filters()
    if programs is None:
        pytest.skip("seccomp is unavailable")
    broken = (programs[0], b"\xff" * 8)  # the probe uses only the virtual-time filter
    monkeypatch.setattr(levels, "seccomp_filters", lambda _: broken)
    write_root(root, {"it/server.py": PROGRAM.format("pass")})

    async def test(cluster: Cluster) -> None:
        await cluster.start("it/server.py:Server")

    with on(root, *SANDBOX_LEVELS, clock="wall") as runner:
        if runner.sandbox() == "none":
            pytest.skip("no sandbox is available")
        outcome = runner.run_once(test, 1)
    assert outcome.verdict is Verdict.UNKNOWN
    assert "internal error: n1 could not be sandboxed: OSError: [Errno 22] seccomp" in outcome.seen


REFUSING = """
import errno, resource, pyseccomp
from pathlib import Path
from autograder.testing import suite_of
from tests.helpers import run_on

rules = pyseccomp.SyscallFilter(pyseccomp.ALLOW)
rules.add_rule(pyseccomp.ERRNO(errno.EPERM), {})
rules.load()
outcome = run_on(Path("solutions").resolve(), suite_of("kv")["test_put_and_get"])
print(outcome.verdict.value, outcome.seen)
"""
SETTING = "'prlimit64', pyseccomp.Arg(2, pyseccomp.NE, 0), pyseccomp.Arg(1, pyseccomp.EQ, {})"
REFUSED = {
    "memory limit": SETTING.format("resource.RLIMIT_AS"),
    "CPU limit": SETTING.format("resource.RLIMIT_CPU"),
    "working directory": "'chdir'",
}


@pytest.mark.parametrize("step", REFUSED)
def test_refused_setup_of_a_node_is_an_internal_error(step: str) -> None:
    pytest.importorskip("pyseccomp")
    command = [sys.executable, "-c", REFUSING.format(REFUSED[step])]
    output = subprocess.check_output(command, cwd=REPOSITORY, text=True, timeout=120)
    assert output.startswith("UNKNOWN internal error")
    assert "could not be sandboxed" in output


def test_nothing_is_imported_from_the_working_directory(
    root: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    marks = "open({!r} + __name__, 'w').close(); raise SystemExit"
    for name in ("asyncio", "msgspec", "labs", "ctypes", "site", "sitecustomize"):
        write_root(root, {f"{name}.py": marks.format(f"{root}/was-run-")})
    write_root(root, {"it/other.py": "VALUE = 1"})
    monkeypatch.chdir(root)
    with on(root, *SANDBOX_LEVELS) as runner:
        assert run(runner, "from it.other import VALUE; import glob, xml.dom") == ""
    assert not list(root.glob("was-run-*"))


@pytest.mark.skipif(sys.platform != "linux", reason="other systems choose otherwise")
def test_oom_killer_prefers_nodes(root: Path) -> None:
    others = set(psutil.Process().children())
    with on(root, *SANDBOX_LEVELS):
        children = set(psutil.Process().children()) - others
        scores = [Path(f"/proc/{child.pid}/oom_score_adj").read_text() for child in children]
    assert scores.count("1000\n") >= 2
