"""`autograder store serve`: one server of a replicated store."""

from __future__ import annotations

import asyncio
import logging
import shlex
import signal
import socket
import sys
from collections.abc import Callable, Coroutine, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from functools import partial
from pathlib import Path
from typing import Any

import click

from autograder.cli.kv.options import format_address, load_errors
from autograder.cli.kv.serve import announce, check_writable, is_loopback
from autograder.cli.options import option_with_default
from autograder.cli.runtime import InputError, RunError, input_errors, open_listener, parse_address
from autograder.cli.store.options import (
    check_member,
    folder_option,
    group_commit_option,
    id_option,
    new_addresses_option,
    peers_option,
    root_option,
    store_dir,
)
from autograder.services.store.client import run_client
from autograder.services.store.directory import (
    check_directory,
    discard_zeros,
    journal_errors,
    locked,
)
from autograder.services.store.errors import DirectoryDamaged, DirectoryRejected, WrongDirectory
from autograder.services.store.host import ReplicaHost
from autograder.services.store.identity import Identity, format_peers
from autograder.services.store.journal import use_installed_journal
from autograder.services.store.last_location import claim_location
from autograder.services.store.limits import MAX_DATA
from autograder.services.store.quota import enforce_quota
from autograder.services.store.raft_proxy import Supervisor
from autograder.services.store.replica import exposing_raft, replica_class
from autograder.services.store.shards import PROGRAMS, ShardedSolution
from autograder.services.store.solution import Solution
from labs.node import Node
from labs.node.hosts.standalone_base import explain
from labs.node.hosts.tcp import Address

_KEEP_FILES = (
    "Do not delete or edit the files: a server that forgets its votes and log entries can make the "
    "group lose acknowledged writes."
)


@click.command()
@root_option
@peers_option
@id_option
@folder_option
@option_with_default(
    "--max-log",
    click.IntRange(min=0),
    1_000_000,
    "Take a snapshot when the log has more bytes than this and than the last snapshot; 0 for never.",
)
@click.option(
    "--grpc",
    metavar="HOST:PORT",
    help="Also serve `autograder kv` clients over gRPC at this address.",
)
@click.option(
    "--sharded",
    is_flag=True,
    help="Run as a shard server. The group receives shards through `autograder store join`.",
)
@new_addresses_option
@option_with_default(
    "--max-data",
    click.IntRange(1, MAX_DATA),
    MAX_DATA,
    "Refuse a put that would make the group's snapshot larger than this many bytes.",
)
@group_commit_option
def serve(
    root: Path | None,
    peers: dict[str, Address],
    name: str,
    folder: Path,
    max_log: int,
    grpc: str | None,
    sharded: bool,
    new_addresses: bool = False,
    max_data: int = MAX_DATA,
    group_commit: bool = True,
) -> None:
    """Run one server of a group until Ctrl-C or SIGTERM.

    The data directory remembers --id, --peers and --sharded from the first start. The server refuses to
    start with other values, if its data is damaged, or if a peer knows it with another directory (see
    `recover`). It logs elections, snapshots and errors to standard error.

    Exit codes: 0 stopped by a signal, 1 the server failed, 2 invalid arguments or files.
    """
    _configure_logging()
    check_member(name, peers)
    if sharded and grpc is not None:
        raise InputError("--grpc cannot be used with --sharded, because a group has only some keys")
    identity, directory = Identity(name, peers, sharded), folder / name
    tcp = ReplicaHost(identity, directory.absolute(), group_commit)
    root = store_dir(root, sharded)
    with load_errors():
        use_installed_journal()
        solution = ShardedSolution(root) if sharded else Solution(root)
        server = replica_class(solution.server())
        raft = partial(Supervisor, raft=exposing_raft(solution.raft()), host=tcp)
        enforce_quota(solution.load(PROGRAMS["rsm"]), max_data)
    max_log = min(max_log, MAX_DATA)
    options: dict[str, Any] = {"raft": raft, "max_log": max_log}
    if isinstance(solution, ShardedSolution):
        options = {"log": solution.log(raft, max_log)}
    check_writable(folder)
    advice = _recovery_advice(identity, folder, new_addresses)
    with _directory_errors(directory, advice), lock_directory(folder, name):
        check_directory(directory, identity, new_addresses)
        if not folder.is_absolute():
            claim_location(directory, identity)
        discard_zeros(directory)
        listener = _listen(name, peers[name], grpc)

        async def run_server() -> None:
            with _directory_errors(directory, advice), journal_errors(directory):
                await tcp.run(server, options, listener)

        services: list[Callable[[], Coroutine[Any, Any, None]]] = [run_server]
        if grpc is not None:
            services.append(
                partial(run_client, peers, partial(_open_gateway, solution, [*peers], grpc))
            )
        _run_until_signal(services)
    raise RunError("the server stopped because its main() returned")


def lock_directory(folder: Path, name: str) -> ExitStack:
    """Lock a server's data directory, and return an `ExitStack` that unlocks it when closed."""
    held = ExitStack()
    with input_errors(DirectoryRejected):
        held.enter_context(locked(folder / name))
    return held


def _listen(name: str, address: Address, grpc: str | None) -> socket.socket:
    host, port = address
    listener = open_listener(format_address(host, port))
    if grpc is not None:
        open_listener(grpc).close()  # gives a clearer error than gRPC does
    click.echo(f"{name} listens on {format_address(host, port)}")
    if not is_loopback(host):
        warning = "There is no authentication: anyone who can reach this port has full access."
        click.echo(warning, err=True)
    return listener


def _configure_logging() -> None:
    logging.basicConfig(format="%(asctime)s %(message)s", datefmt="%Y-%m-%d %H:%M:%S")
    logging.raiseExceptions = False  # the log may be on a full disk
    for logger in ("autograder.store", "raft.journal"):
        logging.getLogger(logger).setLevel(logging.INFO)


@contextmanager
def _directory_errors(directory: Path, advice: str) -> Iterator[None]:
    try:
        yield
    except DirectoryDamaged as error:
        problem = f"{directory.name} will not start, because {directory} is damaged: {error}."
        raise InputError(f"{problem}\n{_KEEP_FILES}\n{advice}") from None
    except WrongDirectory as error:
        raise InputError(
            f"{directory.name} cannot take part in its group: {directory.absolute()} {error}.\n"
            "Start it with the --folder and in the working directory that it last used. "
            f"If that data is lost, this server must be recovered.\n{advice}"
        ) from None
    except DirectoryRejected as error:
        raise InputError(str(error)) from None
    except OSError as error:
        raise InputError(f"cannot use {error.filename or directory}: {error.strerror}") from None


def _recovery_advice(identity: Identity, folder: Path, new_addresses: bool) -> str:
    if len(identity.peers) < 3:
        return (
            "A group of fewer than three servers cannot recover safely. You can "
            "restore all servers from backups taken together, but later writes will be lost."
        )
    options = ["--id", identity.name, "--peers", format_peers(identity.peers), "--folder", folder]
    if new_addresses:
        options.append("--new-addresses")
    return (
        "While the other servers are running, recover it with:\n"
        f"    autograder store recover {shlex.join(map(str, options))}"
    )


def _run_until_signal(services: Sequence[Callable[[], Coroutine[Any, Any, None]]]) -> None:
    """Run the services concurrently, and exit cleanly on SIGINT or SIGTERM."""

    async def run() -> None:
        loop, task = asyncio.get_running_loop(), asyncio.current_task()
        assert task is not None
        for number in (signal.SIGINT, signal.SIGTERM):
            loop.add_signal_handler(number, task.cancel)
        await asyncio.gather(*(service() for service in services))

    try:
        asyncio.run(run())
    except asyncio.CancelledError:
        click.echo("stopped", err=True)
        sys.exit()
    except click.ClickException:
        raise
    except Exception as error:
        raise RunError(explain(error)) from None


async def _open_gateway(solution: Solution, servers: list[str], address: str, node: Node) -> None:
    from autograder.services.store import gateway  # importing gRPC takes about a second

    host, port = parse_address(address)
    await gateway.serve(
        solution.clerk()(node, servers), format_address(host, port), partial(announce, host)
    )
