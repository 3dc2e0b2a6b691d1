"""`autograder store get`, `put` and `status`, the client commands for a replica group."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from functools import partial
from pathlib import Path
from typing import Any, TypeVar

import click

from autograder.cli.kv.client import UnknownOutcome, clerk_errors, timeout_option, version_option
from autograder.cli.kv.options import format_address, load_errors
from autograder.cli.runtime import InputError, RunError
from autograder.cli.store.options import peers_option, root_option, sharded_option, store_dir
from autograder.services.store.admission import describe_wait
from autograder.services.store.client import fetch_statuses, find_leader, run_client
from autograder.services.store.limits import FULL
from autograder.services.store.quota import fetch_usage
from autograder.services.store.refusals import unless_full
from autograder.services.store.shards import ShardedSolution
from autograder.services.store.solution import Solution
from labs.node import Node
from labs.node.hosts.tcp import Address

T = TypeVar("T")


@click.command()
@root_option
@peers_option
@timeout_option
@sharded_option
@click.argument("key")
def get(
    root: Path | None, peers: dict[str, Address], timeout: float, sharded: bool, key: str
) -> None:
    """Print the value of KEY, and its version on standard error.

    Exit codes: 0 success, 1 the key does not exist, 2 invalid arguments or no reply.
    """
    value, version = _run_operation(
        root, peers, timeout, sharded, InputError, lambda clerk: clerk.get(key)
    )
    click.echo(value)
    click.echo(f"version {version}", err=True)


@click.command()
@root_option
@peers_option
@timeout_option
@sharded_option
@version_option
@click.argument("key")
@click.argument("value")
def put(
    root: Path | None,
    peers: dict[str, Address],
    timeout: float,
    sharded: bool,
    version: int,
    key: str,
    value: str,
) -> None:
    """Set KEY to VALUE if its version matches, and increment the version.

    Exit codes: 0 applied, 1 rejected without any change, 2 invalid arguments, 3 the put may or may
    not have been applied.
    """
    _run_operation(
        root, peers, timeout, sharded, UnknownOutcome, lambda clerk: clerk.put(key, value, version)
    )
    click.echo(f"version {version + 1}", err=True)


@click.command()
@peers_option
def status(peers: dict[str, Address]) -> None:
    """Print each server's role, term, log size and disk errors, and the size of the data.

    Exit codes: 0 the group has a leader, 1 it has none, it is full or disk errors keep it from writing,
    2 invalid arguments.
    """
    statuses = asyncio.run(run_client(peers, lambda node: fetch_statuses(node, [*peers])))
    leader = find_leader(statuses)
    usage = asyncio.run(run_client(peers, partial(fetch_usage, leader=leader))) if leader else None
    for name, reply in statuses.items():
        address = format_address(*peers[name])
        if reply is None:
            click.echo(f"{name}  {address}  no reply")
            continue
        if reply.waits_for:
            click.echo(f"{name}  {address}  {describe_wait(reply.waits_for)}")
            continue
        if reply.disk_error:
            click.echo(
                f"{name}  {address}  cannot write in term {reply.term}, disk error: {reply.disk_error}"
            )
            continue
        role = "leader" if name == leader else "follower"
        data = f", data of {usage.size:,} bytes" if usage and name == leader else ""
        click.echo(
            f"{name}  {address}  {role} in term {reply.term}, log of {reply.log_size:,} bytes{data}"
        )
    if leader is None:
        raise RunError("the group has no leader")
    errors = [status.disk_error for status in statuses.values() if status is not None]
    writable = errors.count("")
    if any(errors) and 2 * writable <= len(peers):
        raise RunError(
            f"only {writable} of {len(peers)} servers can write, which is not a majority"
        )
    if usage and usage.is_full:
        raise RunError(
            f"{FULL}: puts cannot grow its data beyond {usage.limit:,} bytes. "
            "Replace values with shorter ones to make room"
        )


def _run_operation(
    root: Path | None,
    peers: dict[str, Address],
    timeout: float,
    sharded: bool,
    indefinite_error: type[click.ClickException],
    operation: Callable[[Any], Awaitable[T]],
) -> T:
    """Run a clerk operation and return its result. See `clerk_errors` for the failures."""
    with load_errors():
        clerk = (ShardedSolution if sharded else Solution)(store_dir(root, sharded)).clerk()

    async def run(node: Node) -> T:
        try:
            return await asyncio.wait_for(unless_full(operation(clerk(node, [*peers]))), timeout)
        except TimeoutError:
            for name, reply in (await fetch_statuses(node, [*peers])).items():
                if reply is not None and reply.disk_error:
                    click.echo(f"{name} has a disk error: {reply.disk_error}", err=True)
                elif reply is not None and reply.waits_for:
                    click.echo(f"{name} {describe_wait(reply.waits_for)}", err=True)
            raise

    with clerk_errors("the group", timeout, indefinite_error):
        return asyncio.run(run_client(peers, run))
