"""`autograder kv get` and `put`, which run one operation with a solution's clerk."""

from __future__ import annotations

import asyncio
import socket
from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any, TypeVar

import click

from autograder.base.catalog import GIVEN
from autograder.base.error_codes import MAYBE
from autograder.cli.kv.options import CLERK_FILE, DEFAULT_ADDRESS, format_address, load_errors
from autograder.cli.options import FOLDER, Number, option_with_default, solution_dir
from autograder.cli.runtime import InputError, RunError, parse_address
from autograder.grading.solution_choice import choose_solution_dir
from autograder.services.kv.client import GrpcCaller, open_channel
from autograder.services.kv.server import IsolatedHost
from autograder.services.kv.solution import Clerk, Solution
from labs.node import NotSupported, RPCError, UsageError
from labs.node.hosts.standalone_base import explain
from labs.node.node import create

T = TypeVar("T")
Operation = Callable[[Any], Awaitable[T]]

_MAX_TIMEOUT = 86_400.0  # seconds

_clerk_option = click.option(
    "--root",
    type=FOLDER,
    help="The solution directory whose clerk to run. Default: your labs/ once you have written the "
    "clerk, and until then solutions/ if it exists. Without either, a built-in clerk that never retries.",
)
_server_option = click.option(
    "--server",
    "place",
    default=DEFAULT_ADDRESS,
    show_default=True,
    metavar="HOST:PORT",
    help="The server's address.",
)
version_option = click.option(
    "--version",
    type=click.IntRange(min=0),
    required=True,
    help="The key's current version, or 0 to create the key.",
)
timeout_option = option_with_default(
    "--timeout",
    Number(0, _MAX_TIMEOUT, min_open=True),
    10.0,
    "Seconds to wait for a connection, and then for a reply.",
)


class UnknownOutcome(click.ClickException):
    """A put may or may not have been applied."""

    exit_code = 3

    def __init__(self, why: str) -> None:
        super().__init__(f"the put may or may not have been applied: {why}")


@click.command()
@_clerk_option
@_server_option
@timeout_option
@click.argument("key")
def get(root: Path | None, place: str, timeout: float, key: str) -> None:
    """Print the value of KEY, and its version on standard error.

    Exit codes: 0 success, 1 the key does not exist, 2 invalid arguments or no reply.
    """
    value, version = _run_operation(root, place, timeout, InputError, lambda clerk: clerk.get(key))
    click.echo(value)
    click.echo(f"version {version}", err=True)


@click.command()
@_clerk_option
@_server_option
@timeout_option
@version_option
@click.argument("key")
@click.argument("value")
def put(root: Path | None, place: str, timeout: float, version: int, key: str, value: str) -> None:
    """Set KEY to VALUE if its version matches, and increment the version.

    Exit codes: 0 applied, 1 rejected without any change, 2 invalid arguments or the server is
    unreachable, 3 the put may or may not have been applied.
    """
    _run_operation(
        root, place, timeout, UnknownOutcome, lambda clerk: clerk.put(key, value, version)
    )
    click.echo(f"version {version + 1}", err=True)


def _run_operation(
    root: Path | None,
    address: str,
    timeout: float,
    indefinite_error: type[click.ClickException],
    operation: Operation[T],
) -> T:
    """Run a clerk operation and return its result. See `clerk_errors` for the failures."""
    if root or choose_solution_dir([CLERK_FILE]):
        root = solution_dir(root, [CLERK_FILE])
    with load_errors():
        solution = Solution(root or GIVEN)
        clerk = solution.clerk_class() if root else solution.basic_clerk_class()
    host, port = parse_address(address)
    try:
        socket.create_connection((host, port), timeout).close()
    except OSError as error:
        raise InputError(f"cannot connect to {address}: {error.strerror or error}") from None
    with clerk_errors(address, timeout, indefinite_error):
        return asyncio.run(
            _call_clerk(solution, clerk, format_address(host, port), timeout, operation)
        )


@contextmanager
def clerk_errors(place: str, timeout: float, doubt: type[click.ClickException]) -> Iterator[None]:
    """Convert a clerk's exceptions to one-line command errors.

    The error class `doubt` is used if the operation may have been executed.
    """
    try:
        yield
    except TimeoutError:
        raise doubt(f"{place} did not reply within {timeout:g} s") from None
    except NotSupported:
        raise InputError(f"the server at {place} is not a key/value store") from None
    except UsageError as error:
        raise InputError(str(error)) from None
    except RPCError as error:
        if error.code == MAYBE:
            raise doubt(f"{error}. Read the key to find out") from None
        raise (RunError if error.definite else doubt)(str(error)) from None
    except Exception as problem:
        raise doubt(explain(problem)) from None


async def _call_clerk(
    solution: Solution, clerk: Clerk, address: str, timeout: float, operation: Operation[T]
) -> T:
    """Run the operation over a new channel, or raise `TimeoutError`."""
    async with open_channel(address) as channel:
        options = {"channel": channel, "methods": solution.methods}
        caller = create(GrpcCaller, IsolatedHost("clerk"), options)
        return await asyncio.wait_for(operation(clerk(caller, "server")), timeout)
