"""Real servers that start on an empty, an outdated or another store's directory."""

from __future__ import annotations

import shlex
import shutil
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from autograder.services.store import members
from autograder.services.store.client import find_leader
from autograder.services.store.demo import NAMES
from labs.node import Node, RPCError
from tests.services.store.test_commands import LONG, command
from tests.services.store.test_faults import Get, Group, group, have_started, root_with

__all__ = ["group"]  # a fixture

pytestmark = pytest.mark.slow


@contextmanager
def elsewhere(group: Group) -> Iterator[Path]:
    """Start servers in another folder, as a relative --folder does in another working directory."""
    folder, group.folder = group.folder, group.folder.with_name("elsewhere")
    yield group.folder
    group.folder = folder


def refusal_of(group: Group, name: str) -> str:
    """Wait for a server to stop by itself, and return its log."""
    assert group.processes[name].wait(LONG) == 2
    log = group.kill(name)
    assert f"{name} cannot take part in its group" in log
    return log


def errors_of(group: Group, *names: str) -> list[str]:
    """Ask servers for the key `seat`, and return the names of their errors."""

    async def ask(node: Node) -> list[str]:
        errors = []
        for name in names:
            with pytest.raises(RPCError) as caught:
                await node.call(name, Get("seat"), 0.5)
            errors.append(caught.typename)
        return errors

    return group.run(ask)


@pytest.mark.parametrize(
    ("design", "has_lists"),
    [
        ("reference", True),
        ("reference", False),
        pytest.param("raft_in_one_file", True, marks=pytest.mark.nightly),
    ],
)
def test_an_empty_server_is_refused_until_it_is_recovered(
    group: Group, tmp_path: Path, design: str, has_lists: bool
) -> None:
    root = "--root", root_with(design, tmp_path)
    group.start(NAMES, *root)
    group.wait_until(have_started)
    group.kill("n3")
    group.put({"seat": "Ann"})
    group.kill("n1", "n2")
    for name in () if has_lists else NAMES:  # the only file that earlier releases did not write
        (group.folder / name / members.FILE).unlink()

    with elsewhere(group) as other:
        group.start(("n2",), *root)  # no peer is running yet
    assert "n1, n3 to confirm" in command("store", "status", "--peers", group.peers).stdout
    group.start(("n3",), *root)
    log = refusal_of(group, "n2")
    assert f"{other / 'n2'} is empty, and n3 knows this server" in log
    assert not any((other / "n2").iterdir())

    group.start(("n1",), *root)
    done = command(*shlex.split(log.splitlines()[-1])[1:], "--timeout", LONG - 10)
    assert done.returncode == 0, done.stderr
    with elsewhere(group):
        group.start(("n2",), *root)
    group.wait_until(have_started)
    group.kill("n1")
    group.put({"after": "1"})  # needs n2 and n3
    assert group.get("seat") == "Ann"

    group.kill("n2")
    group.launch("n2", *root)  # on the directory from before the recovery
    assert "is not its current directory" in refusal_of(group, "n2")


def test_two_empty_servers_do_not_outvote_the_third(group: Group) -> None:
    group.start(NAMES)
    group.wait_until(have_started)
    group.kill("n1", "n2")
    with elsewhere(group) as other:
        group.launch("n1")
        group.launch("n2")
    for name in ("n1", "n2"):
        assert "is empty, and n3 knows" in refusal_of(group, name)
        assert not any((other / name).iterdir())


def test_a_late_server_waits_for_every_peer_that_might_know_it(group: Group) -> None:
    group.start(("n1", "n2"))
    group.put({"seat": "Ann"})
    group.kill("n1")
    group.start(("n3",))  # n2 cannot know whether n1 has met an earlier n3
    group.wait_until(lambda statuses: statuses["n3"] and statuses["n3"].waits_for == ("n1",))
    assert errors_of(group, "n3") == ["CallTimeout"]
    group.start(("n1",))
    group.wait_until(have_started)
    group.kill("n2")
    assert group.get("seat") == "Ann"


@pytest.mark.nightly
def test_two_stores_with_the_same_servers_never_mix(group: Group) -> None:
    group.start(("n1", "n2"))
    group.put({"seat": "Ann"})
    group.kill("n1", "n2")
    with elsewhere(group):
        group.start(("n2", "n3"))  # no running server knows better
    group.put({"seat": "Bob"})
    group.start(("n1",))
    assert "is not its current directory, and n1 knows" in refusal_of(group, "n2")
    group.start(("n2",))
    assert group.wait_until(lambda statuses: find_leader(statuses | {"n3": None}))
    assert "ignoring n1, which belongs to another store" in group.kill("n3")
    assert group.get("seat") == "Ann"


@pytest.mark.nightly
def test_a_stray_server_does_not_stop_a_group(group: Group) -> None:
    with elsewhere(group) as other:
        group.start(NAMES)
        group.put({"seat": "Bob"})
        group.wait_until(have_started)
        group.kill(*NAMES)
    group.start(NAMES)
    group.put({"seat": "Ann"})
    group.wait_until(have_started)
    group.kill("n3")
    shutil.rmtree(group.folder / "n3")
    shutil.move(other / "n3", group.folder)
    group.start(("n3",))
    group.put({"after": "1"})
    assert group.get("seat") == "Ann"
    assert errors_of(group, "n3") == ["Unavailable"]
    assert "which belongs to another store" in group.kill("n3")
