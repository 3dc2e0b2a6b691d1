"""`autograder kv serve`, which serves a solution's key/value store over gRPC."""

from __future__ import annotations

import asyncio
import ipaddress
import logging
import signal
import socket
import sys
import tempfile
from collections.abc import Callable
from functools import partial
from pathlib import Path

import click

from autograder.cli.kv.options import (
    DEFAULT_ADDRESS,
    format_address,
    load_errors,
    root_option,
    server_files,
)
from autograder.cli.options import FOLDER, Number, option_with_default, solution_dir
from autograder.cli.runtime import InputError, RunError, input_errors, open_listener, parse_address
from autograder.services.kv.directory import claim_directory
from autograder.services.kv.loss import RandomLoss
from autograder.services.kv.server import IsolatedHost, Server
from autograder.services.kv.solution import Solution
from labs.node import RPCError
from labs.node.disk import make_directory
from labs.node.hosts.standalone_base import explain


@click.command()
@root_option
@click.option(
    "--storage",
    metavar="memory|file|lmdb|FILE.py:Class",
    help="The storage backend. Default: file with --folder. Otherwise none; kv/server.py keeps the "
    "entries in memory. The file backend rewrites all entries at every put, so use lmdb for more than "
    "about a thousand.",
)
@click.option("--folder", type=FOLDER, help="The directory in which to store the entries.")
@click.option(
    "--listen",
    default=DEFAULT_ADDRESS,
    show_default=True,
    metavar="HOST:PORT",
    help="The address to listen on. Port 0 picks a free port.",
)
@click.option(
    "--loss",
    type=Number(0, 100),
    default=0.0,
    help="The percentage of requests and replies to drop.",
)
@option_with_default("--seed", int, 1, "The random seed for --loss.")
@click.option("--until-stdin-ends", is_flag=True, help="Also stop when standard input is closed.")
def serve(
    root: Path | None,
    storage: str | None,
    folder: Path | None,
    listen: str,
    loss: float,
    seed: int,
    until_stdin_ends: bool,
) -> None:
    """Run a key/value server until Ctrl-C or SIGTERM.

    Exit codes: 0 stopped by a signal, 1 the server failed, 2 invalid arguments or files.
    """
    logging.basicConfig(format="%(message)s", level=logging.WARNING)
    if folder is not None and storage == "memory":
        raise InputError("--storage memory stores nothing in --folder; remove one of the two")
    if folder is not None:
        storage = storage or "file"
    with load_errors():
        solution = Solution(solution_dir(root, server_files(storage)))
        store = solution.store(storage)
    if folder is not None and storage is not None:
        check_writable(folder)
        with load_errors(), input_errors(writing=folder):
            claim_directory(folder, storage)
    elif store.blocks:
        raise InputError(f"--storage {storage} needs a directory for its files; pass --folder")
    host, port = parse_address(listen)
    open_listener(listen).close()  # gives a clearer error than gRPC does
    node_host = IsolatedHost("server", folder.absolute() if folder else Path("disks"))
    loss_policy = RandomLoss(loss, f"{seed} server") if loss else None
    make_server = partial(Server, store, solution.methods, node_host, loss_policy)
    asyncio.run(_serve_until_signal(make_server, host, port, until_stdin_ends))


async def _serve_until_signal(
    make_server: Callable[[], Server], host: str, port: int, until_stdin_ends: bool
) -> None:
    server, loop = make_server(), asyncio.get_running_loop()
    task = loop.create_task(server.run(format_address(host, port), partial(announce, host)))

    def stop() -> None:
        if not task.cancelling():  # a second signal would interrupt the graceful shutdown
            task.cancel()

    for number in (signal.SIGINT, signal.SIGTERM):
        loop.add_signal_handler(number, stop)
    try:
        if until_stdin_ends:
            loop.add_reader(sys.stdin.fileno(), stop)
        await task
    except asyncio.CancelledError:
        click.echo("stopped", err=True)
    except Exception as error:
        raise _exit_error(error, server.port is not None) from None
    else:
        raise RunError("the server stopped because its main() returned")


def _exit_error(error: Exception, has_listened: bool) -> click.ClickException:
    """Return the command error for a server that failed or could not start."""
    if has_listened:
        return RunError(explain(error))
    if isinstance(error, RPCError):
        return InputError(f"the storage backend cannot use its directory: {error}")
    return InputError(f"the server cannot start: {explain(error)}")


def announce(host: str, port: int) -> None:
    """Print the server's address, with a warning if other machines can reach it."""
    click.echo(f"the server listens on {format_address(host, port)}")
    if not is_loopback(host):
        click.echo(
            "There is no authentication: anyone who can reach this port can read and write all data.",
            err=True,
        )


def is_loopback(host: str) -> bool:
    """Return whether a host name resolves only to loopback addresses."""
    addresses = socket.getaddrinfo(host, None, type=socket.SOCK_STREAM)
    return all(ipaddress.ip_address(address[4][0]).is_loopback for address in addresses)


def check_writable(folder: Path) -> None:
    """Create a directory if necessary, and raise `InputError` unless it is writable."""
    try:
        make_directory(folder)
        with tempfile.TemporaryFile(dir=folder):
            pass
    except OSError as error:
        raise InputError(f"cannot write in {folder}: {error.strerror}") from None
