"""End-to-end tests of `autograder store`, with three local server processes."""

from __future__ import annotations

import signal
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager

import pytest

from autograder.base.catalog import REPOSITORY
from autograder.services.store.demo import LOOPBACK, NAMES, Servers, running
from labs.node.hosts.tcp import listen
from tests.warm import run_module

LONG = 60  # seconds; generous enough for a busy machine
ROOT = "--root", REPOSITORY / "solutions"


def command(*words: object) -> subprocess.CompletedProcess[str]:
    """Run `autograder` with these arguments and wait for it to exit."""
    return run_module("autograder", *words)


class Group:
    """A replica group, and a way to run client commands against it."""

    def __init__(self, servers: Servers) -> None:
        self.servers = servers
        self.peers = ",".join(f"{name}={h}:{p}" for name, (h, p) in servers.addresses.items())

    def ask(self, verb: str, *words: object) -> subprocess.CompletedProcess[str]:
        """Run an `autograder store` subcommand against the group."""
        options = () if verb == "status" else ("--timeout", LONG - 10, *ROOT)
        return command("store", verb, "--peers", self.peers, *options, *words)


@pytest.fixture(scope="module")
def group(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Group]:
    with running(REPOSITORY / "solutions", tmp_path_factory.mktemp("store")) as servers:
        for name in NAMES:
            servers.start(name)
        yield Group(servers)


def test_store_survives_the_crash_of_each_server(group: Group) -> None:
    assert group.ask("put", "x", "v0", "--version", 0).returncode == 0
    for version, name in enumerate(NAMES, 1):
        group.servers.kill(name)
        read = group.ask("get", "x")
        assert (read.stdout, read.stderr) == (f"v{version - 1}\n", f"version {version}\n")
        result = group.ask("put", "x", f"v{version}", "--version", version)
        assert result.returncode in (0, 3), result.stderr  # 3 after a retry
        assert group.ask("get", "x").stdout == f"v{version}\n"
        group.servers.start(name)


def test_rejected_operations_exit_with_1(group: Group) -> None:
    assert group.ask("get", "nothing").returncode == 1
    rejected = group.ask("put", "nothing", "v", "--version", 7)
    assert (rejected.returncode, rejected.stderr) == (1, "Error: key 'nothing' does not exist\n")


def test_status_shows_one_leader(group: Group) -> None:
    assert group.ask("get", "nothing").returncode == 1  # waits for a leader
    status = group.ask("status")
    assert status.returncode == 0, status.stderr
    assert len(status.stdout.splitlines()) == len(NAMES)
    assert status.stdout.count(" leader in term ") == 1


@contextmanager
def killed_at_exit(server: subprocess.Popen[str]) -> Iterator[None]:
    """Kill a server on exit, so that a failing test does not wait for it."""
    try:
        yield
    finally:
        server.kill()


def test_grpc_gateway_serves_kv_clients(group: Group) -> None:
    with listen((LOOPBACK, 0)) as free:
        place = f"{LOOPBACK}:{free.getsockname()[1]}"
    group.servers.kill("n1")
    serve_options = ["--peers", group.peers, "--folder", group.servers._folder, "--grpc", place]
    words = [
        sys.executable,
        "-m",
        "autograder",
        "store",
        "serve",
        "--id",
        "n1",
        *map(str, serve_options),
    ]
    with (
        subprocess.Popen(words, cwd=REPOSITORY, stdout=subprocess.PIPE, text=True) as server,
        killed_at_exit(server),
    ):
        assert server.stdout is not None
        assert server.stdout.readline().startswith("n1 listens on")
        assert server.stdout.readline() == f"the server listens on {place}\n"
        options = ("--server", place, "--timeout", LONG - 10)
        result = command("kv", "put", "tea", "green", "--version", 0, *options)
        assert result.returncode in (0, 3), result.stderr  # 3 after a retry
        assert command("kv", "get", "tea", *options).stdout == "green\n"
        assert group.ask("get", "tea").stdout == "green\n"
        server.send_signal(signal.SIGTERM)
        assert server.wait(LONG) == 0
    group.servers.start("n1")


@pytest.mark.parametrize(
    ("words", "message"),
    [
        (["serve", "--id", "n9"], "'n9' is not in --peers, which lists n1, n2, n3"),
        (["get", "x", "--peers", "n1"], "'n1' is not a valid NAME=HOST:PORT"),
        (["get", "x", "--peers", "n1=OWN,n2=OWN"], "each server once, with a distinct address"),
        (["get", "x", "--root", ".binder"], ".binder has no replicated/ subdirectory"),
    ],
)
def test_invalid_arguments_are_rejected(group: Group, words: list[str], message: str) -> None:
    own = "{}:{}".format(*group.servers.addresses["n1"])
    verb, *arguments = (word.replace("OWN", own) for word in words)
    result = command("store", verb, "--peers", group.peers, *arguments)
    assert result.returncode == 2
    assert message in result.stderr
    assert "Traceback" not in result.stderr


def test_demo_sells_no_seat_twice() -> None:
    result = command("store", "demo", "--seconds", 6, "--kills", 1)
    assert result.returncode == 0, result.stdout + result.stderr
    assert "leaders killed: 1" in result.stdout
    assert "No seat was sold twice, and no paid ticket was lost." in result.stdout
