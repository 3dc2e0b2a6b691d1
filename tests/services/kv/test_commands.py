"""Tests of `autograder kv serve`, `get` and `put`."""

from __future__ import annotations

import itertools
import re
import signal
import socket
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import grpc
import pytest
from click.testing import CliRunner, Result

from autograder.base.catalog import REPOSITORY
from autograder.cli.kv import kv
from autograder.services.kv.loss import RandomLoss
from labs.node.hosts import load
from tests.helpers import write_root
from tests.services.kv.services import DEADLINE, LONG_TIMEOUT, SOLUTIONS, make_root, served, started


@pytest.fixture(autouse=True)
def modules() -> Iterator[None]:
    """Unload the lab modules, so that each command loads its own solution."""
    outer = load.unload_lab_modules()
    yield
    load.restore_lab_modules(outer)


def call(verb: str, *arguments: str | Path) -> Result:
    return CliRunner().invoke(kv, [verb, "--root", str(SOLUTIONS), *map(str, arguments)])


@pytest.fixture
def clerk(tmp_path: Path) -> list[str | Path]:
    """Return options for a clerk whose timeout is so long that a busy machine causes no retries."""
    return ["--timeout", "60", "--root", make_root(tmp_path / "patient", LONG_TIMEOUT)]


@pytest.fixture
def nowhere() -> str:
    """Return a local address on which nothing listens."""
    with socket.create_server(("127.0.0.1", 0)) as free:
        return f"127.0.0.1:{free.getsockname()[1]}"


@pytest.mark.parametrize("storage", [None, "memory", "file", "lmdb", "FILE"])
def test_get_returns_the_value_of_an_earlier_put(
    tmp_path: Path, clerk: list[str | Path], storage: str | None
) -> None:
    backend = f"{REPOSITORY}/solutions/storage/file.py:FileStorage"
    options: list[str | Path] = []
    if storage is not None:
        options += ["--storage", backend if storage == "FILE" else storage]
    if storage not in (None, "memory"):
        options += ["--folder", tmp_path / "new" / "folder"]
    with served(*options) as (_, address):
        at = ["--server", address, *clerk]
        result = call("put", "k", "水 and more", "--version", "0", *at)
        assert (result.exit_code, result.stdout, result.stderr) == (0, "", "version 1\n")
        result = call("get", "k", *at)
        assert (result.exit_code, result.stdout, result.stderr) == (
            0,
            "水 and more\n",
            "version 1\n",
        )

        result = call("get", "nothing", *at)
        assert (result.exit_code, result.output) == (1, "Error: key 'nothing' does not exist\n")
        result = call("put", "nothing", "v", "--version", "3", *at)
        assert result.exit_code == 1
        assert result.output.startswith("Error: key 'nothing' does not exist")
        result = call("put", "k", "v", "--version", "0", *at)
        assert result.exit_code == 1
        assert result.output.startswith("Error: 'k' has version 1")
        assert call("get", "k", *at).stdout == "水 and more\n"


@pytest.mark.parametrize("storage", [[], ["--storage", "lmdb"]])
def test_entries_in_a_folder_survive_sigkill(
    tmp_path: Path, clerk: list[str | Path], storage: list[str]
) -> None:
    options: list[str | Path] = [*storage, "--folder", tmp_path / "data"]
    with served(*options) as (server, address):
        assert call("put", "k", "v", "--version", "0", "--server", address, *clerk).exit_code == 0
        server.send_signal(signal.SIGKILL)
        server.wait(DEADLINE)
    other = call(
        "serve", "--storage", "file" if storage else "lmdb", "--listen", "none", *options[-2:]
    )
    assert (other.exit_code, "holds the data of --storage" in other.output) == (2, True)
    with served(*options) as (_, address):
        assert call("get", "k", "--server", address, *clerk).stdout == "v\n"


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
@pytest.mark.parametrize("options", [[], ["--storage", "file"], ["--loss", "100"]])
def test_signal_stops_the_server_cleanly(
    tmp_path: Path, number: signal.Signals, options: list[str]
) -> None:
    """With `--loss 100`, the server also has calls that it will never answer."""
    folder = ["--folder", str(tmp_path)] if "--storage" in options else []
    with served(*folder, *options) as (server, address):
        if "--loss" in options:
            result = call("get", "k", "--server", address, "--timeout", "0.5")
            assert result.exit_code == 2
        server.send_signal(number)
        assert server.wait(DEADLINE) == 0
        assert server.communicate() == ("", "stopped\n")


def test_lost_reply_makes_put_exit_with_unknown_outcome() -> None:
    """With this seed, the server drops the first reply, and nothing in the second attempt."""
    with served("--loss", "50", "--seed", seed_that_loses(False, True, False, False)) as (_, at):
        result = call("put", "k", "v", "--version", "0", "--server", at)
        assert result.exit_code == 3
        assert re.match(
            "Error: the put may or may not have been applied: .*Read the key", result.output
        )


def seed_that_loses(*drops: bool) -> str:
    """Return a seed with which the server drops exactly the marked ones of its first messages."""
    for seed in itertools.count():
        policy = RandomLoss(50, f"{seed} server")
        if all(policy.loses() is drop for drop in drops):
            return str(seed)
    raise AssertionError


def test_timeout_exit_codes_differ_for_put_and_get() -> None:
    with served("--loss", "100") as (_, address):
        at = ["--server", address, "--timeout", "0.5"]
        result = call("put", "k", "v", "--version", "0", *at)
        assert result.exit_code == 3
        assert f"may not have been applied: {address} did not reply within 0.5" in result.output
        result = call("get", "k", *at)
        assert result.exit_code == 2
        assert f"{address} did not reply within 0.5 s" in result.output


def test_commands_ignore_http_proxies(clerk: list[str | Path], deaf_proxy: None) -> None:
    with served() as (_, address):
        at = ["--server", address, *clerk]
        assert call("put", "k", "v", "--version", "0", *at).exit_code == 0
        assert call("get", "k", *at).stdout == "v\n"


def test_other_grpc_service_is_reported() -> None:
    with ThreadPoolExecutor() as threads:
        server = grpc.server(threads)
        place = f"127.0.0.1:{server.add_insecure_port('127.0.0.1:0')}"
        server.start()
        try:
            for question in (["get", "k"], ["put", "k", "v", "--version", "0"]):
                result = call(*question, "--server", place)
                assert result.exit_code == 2
                assert f"the server at {place} is not a key/value store" in result.output
        finally:
            server.stop(None).wait()


def test_unreachable_server_is_reported(nowhere: str) -> None:
    for question in (["get", "k"], ["put", "k", "v", "--version", "0"]):
        result = call(*question, "--server", nowhere)
        assert result.exit_code == 2
        assert f"cannot connect to {nowhere}" in result.output


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (["get", "k", "--server", "here"], "'here' is not a valid HOST:PORT"),
        (["get", "k", "--server", "h:99999"], "is not a valid HOST:PORT"),
        (["get", "k", "--server", "h:" + "9" * 5_000], "is not a valid HOST:PORT"),
        (["get", "k", "--server", "h" * 64 + ":1"], "is not a valid HOST:PORT"),
        (["get", "k", "--root", "EMPTY"], "has no kv/ subdirectory"),
        (
            ["get", "k", "--root", "BROKEN"],
            "cannot load the store in .*clerk.py: there is no Clerk .* Clrek",
        ),
        (["get", "k", "--timeout", "0"], "not in the range"),
        (["get", "k", "--timeout", "inf"], "not in the range"),
        (["get", "k", "--timeout", "nan"], "nan is not a number"),
        (["get"], "Missing argument 'KEY'"),
        (["put", "k", "v"], "Missing option '--version'"),
        (["put", "k", "v", "--version", "-1"], "not in the range"),
        (["serve", "--storage", "cloud"], "unknown storage backend 'cloud'"),
        (["serve", "--storage", "file"], "--storage file needs a directory .* pass --folder"),
        (
            ["serve", "--storage", "memory", "--folder", "EMPTY"],
            "memory stores nothing in --folder",
        ),
        (["serve", "--storage", "no.py:X", "--folder", "EMPTY"], "the file no.py does not exist"),
        (["serve", "--storage", "PLAIN:Plain", "--folder", "EMPTY"], "is not a storage backend"),
        (["serve", "--storage", "PLAIN:plain", "--folder", "EMPTY"], "is not a class"),
        (["serve", "--folder", "PLAIN"], "is a file"),
        (["serve", "--folder", "PLAIN/below"], "cannot write in .*plain.py/below"),
        (["serve", "--listen", "here"], "'here' is not a valid HOST:PORT"),
        (["serve", "--listen", "a..b:1"], "'a..b:1' is not a valid HOST:PORT"),
        (["serve", "--listen", "TAKEN"], "cannot listen on 127.0.0.1:.* in use"),
        (["serve", "--listen", "nowhere.invalid:1"], "cannot listen on nowhere.invalid:1"),
        (["serve", "--loss", "101"], "not in the range"),
        (["serve", "--loss", "nan"], "nan is not a number"),
        (["serve", "--root", "EMPTY"], "has no kv/ subdirectory"),
    ],
)
@pytest.mark.usefixtures("no_dns")
def test_invalid_arguments_are_rejected(tmp_path: Path, arguments: list[str], message: str) -> None:
    (tmp_path / "empty").mkdir()
    write_root(
        tmp_path,
        {"plain.py": "class Plain: pass\nplain = 7\n", "broken/kv/clerk.py": "class Clrek: pass"},
    )
    with socket.create_server(("127.0.0.1", 0)) as taken:
        names = {
            "EMPTY": str(tmp_path / "empty"),
            "BROKEN": str(tmp_path / "broken"),
            "PLAIN": str(tmp_path / "plain.py"),
            "TAKEN": f"127.0.0.1:{taken.getsockname()[1]}",
        }
        words = [re.sub("[A-Z]{5,}", lambda name: names[name[0]], word) for word in arguments]
        # Override the default address, in case a command gets past its checks.
        option = "--listen" if words[0] == "serve" else "--server"
        result = call(words[0], option, names["TAKEN"], *words[1:])
    assert result.exit_code == 2
    assert isinstance(result.exception, SystemExit)
    assert re.search(message, result.output), result.output


@pytest.mark.parametrize(("storage", "file"), [("file", "store.json"), ("lmdb", "store.mdb")])
def test_damaged_file_is_reported_and_left_unchanged(
    tmp_path: Path, storage: str, file: str
) -> None:
    (tmp_path / file).write_bytes(b"no store at all")
    with started(
        "serve", "--listen", "127.0.0.1:0", "--storage", storage, "--folder", tmp_path
    ) as server:
        out, err = server.communicate(timeout=DEADLINE)
    assert (server.returncode, out) == (2, "")
    assert re.fullmatch(
        rf"Error: the storage backend cannot use its directory: .*{file}.*\n", err
    ), err
    assert (tmp_path / file).read_bytes() == b"no store at all"


def test_directory_in_use_is_rejected(tmp_path: Path) -> None:
    options: list[str | Path] = ["--storage", "file", "--folder", tmp_path]
    with served(*options), started("serve", "--listen", "127.0.0.1:0", *options) as second:
        _, err = second.communicate(timeout=DEADLINE)
    assert second.returncode == 2
    assert re.fullmatch(
        "Error: the storage backend cannot use its directory: another process .*\n", err
    ), err


@pytest.mark.parametrize(
    ("listen", "warned"), [("127.0.0.1:0", False), ("localhost:0", False), ("0.0.0.0:0", True)]
)
def test_non_loopback_address_prints_a_warning(listen: str, warned: bool) -> None:
    with started("serve", "--listen", listen) as server:
        assert server.stdout is not None
        host = listen.partition(":")[0]
        assert server.stdout.readline().startswith(f"the server listens on {host}:")
        server.send_signal(signal.SIGTERM)
        _, err = server.communicate(timeout=DEADLINE)
    assert ("There is no authentication" in err) is warned


def test_stub_reports_the_unimplemented_method() -> None:
    stub: list[str | Path] = ["--root", REPOSITORY / "labs"]
    result = call("serve", "--listen", "127.0.0.1:0", *stub)
    assert result.exit_code == 2
    assert re.search("the server cannot start: .*server.py:.*NotImplementedError", result.output)
    with served() as (_, address):
        for question in (["get", "k"], ["put", "k", "v", "--version", "0"]):
            result = call(*question, "--server", address, *stub)
            assert result.exit_code in (2, 3)
            assert re.search("Error: .*clerk.py:.*NotImplementedError", result.output)


def test_exception_in_main_stops_the_server(tmp_path: Path) -> None:
    root = write_root(
        tmp_path,
        {
            "kv/messages.py": (REPOSITORY / "solutions/kv/messages.py").read_text(encoding="utf-8"),
            "kv/server.py": "from labs.node import Node\n"
            "class KVServer(Node):\n"
            "    async def main(self):\n"
            "        1 / 0\n",
        },
    )
    with started("serve", "--listen", "127.0.0.1:0", "--root", root) as server:
        _, err = server.communicate(timeout=DEADLINE)
    assert server.returncode == 1
    assert re.fullmatch(r"Error: .*kv/server\.py:4: ZeroDivisionError: .*\n", err), err
