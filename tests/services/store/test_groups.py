"""End-to-end tests of `autograder store` with several groups, between which keys move."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from contextlib import ExitStack
from functools import partial
from pathlib import Path

import pytest

from autograder.base.catalog import REPOSITORY
from autograder.services.store.client import fetch_statuses, find_leader, run_client
from autograder.services.store.demo import LOOPBACK, Servers, free_ports, running
from labs.node import Node
from tests.services.store.test_commands import LONG, ROOT, Group, command

KEYS = [f"key {n}" for n in range(8)]


async def wait_for_leader(group: Group, node: Node) -> None:
    async with asyncio.timeout(LONG):
        while not find_leader(await fetch_statuses(node, [*group.servers.addresses])):  # noqa: ASYNC110
            await asyncio.sleep(0.1)


@pytest.fixture(scope="module")
def groups(tmp_path_factory: pytest.TempPathFactory) -> Iterator[dict[str, Group]]:
    """Start a configuration store and two shard groups, each with one server."""
    folder = tmp_path_factory.mktemp("groups")
    with ExitStack() as stack:

        def start(name: str, sharded: bool) -> Servers:
            servers = running(REPOSITORY / "solutions", folder, [name], sharded)
            started = stack.enter_context(servers)
            started.start(name)
            return started

        groups = {name: Group(start(name, sharded=name != "n1")) for name in ("n1", "A1", "B1")}
        for group in groups.values():  # `join` rejects a group that has no leader yet
            asyncio.run(run_client(group.servers.addresses, partial(wait_for_leader, group)))
        yield groups


def test_unusable_group_cannot_join(groups: dict[str, Group]) -> None:
    """Shards would never arrive at such a group, which would block all later changes."""
    store, group, other = groups.values()
    rejected = {
        ("A", group.peers.replace("A1", "n1")): "the server name n1 is already in use",
        (
            "A",
            f"C1={LOOPBACK}:{free_ports(1)[0]}",
        ): "group A has no leader; start its servers first",
        # A server replies only to messages addressed to its own name.
        ("A", store.peers.replace("n1", "m1")): "group A has no leader",
        ("two words", other.peers): "'two words' is not a valid group name",
    }
    for words, message in rejected.items():
        result = command("store", "join", "--peers", store.peers, *words)
        assert (result.returncode, message in result.stderr) == (2, True), result.stderr
    assert command("store", "groups", "--peers", store.peers).returncode == 1


def test_keys_move_between_groups(groups: dict[str, Group]) -> None:
    store, first, second = groups.values()

    def ask(verb: str, *words: object) -> str:
        result = store.ask(verb, *words)
        assert result.returncode == 0, result.stderr
        return result.stdout

    def move(verb: str, *words: object) -> str:
        result = command("store", verb, "--peers", store.peers, *words)
        assert result.returncode == 0, result.stderr
        return result.stdout

    assert ask("put", "tea", "alone", "--version", 0) == ""  # the configuration store works too
    assert move("join", "A", first.peers).count("\n") == 1
    for key in KEYS:
        ask("put", key, "old", "--version", 0, "--sharded")
    both = move("join", "B", second.peers)
    assert move("groups") == both
    for key in KEYS:
        assert ask("get", key, "--sharded") == "old\n"
        ask("put", key, "new", "--version", 1, "--sharded")
    assert move("leave", "A").startswith("B  B1=")
    first.servers.kill("A1")
    assert [ask("get", key, "--sharded") for key in KEYS] == ["new\n"] * len(KEYS)
    rejected = command("store", "leave", "B", "--peers", store.peers, *ROOT)
    assert (rejected.returncode, rejected.stderr) == (
        2,
        "Error: B is the last group: its keys would be lost\n",
    )


def test_directory_in_use_is_rejected(tmp_path: Path) -> None:
    with running(REPOSITORY / "solutions", tmp_path, ["n1"]) as servers:
        servers.start("n1")
        group = Group(servers)
        assert group.ask("get", "nothing").returncode == 1  # waits until the server runs
        second = "store", "serve", "--id", "n1", "--peers", "n1=127.0.0.1:0", "--folder", tmp_path
        result = command(*second, *ROOT)
    assert (result.returncode, result.stderr) == (
        2,
        f"Error: another server is using {tmp_path / 'n1'}; choose a different --folder\n",
    )


def test_sharded_server_rejects_grpc() -> None:
    result = command(
        "store",
        "serve",
        "--id",
        "n1",
        "--peers",
        "n1=127.0.0.1:0",
        "--sharded",
        "--grpc",
        "127.0.0.1:0",
    )
    assert result.returncode == 2
    assert "--grpc cannot be used with --sharded" in result.stderr


@pytest.mark.nightly
def test_sharded_demo_sells_no_seat_twice() -> None:
    result = command("store", "demo", "--groups", 2, "--seconds", 8, "--kills", 1)
    assert result.returncode == 0, result.stdout + result.stderr
    assert "shards moved: " in result.stdout
    assert "No seat was sold twice, and no paid ticket was lost." in result.stdout
