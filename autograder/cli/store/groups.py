"""`autograder store join`, `leave` and `groups`, which manage the groups of a sharded store."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from pathlib import Path
from typing import Any, TypeVar

import click

from autograder.base.error_codes import WRONG_GROUP
from autograder.cli.kv.options import load_errors
from autograder.cli.runtime import InputError, RunError
from autograder.cli.store.options import Peers, peers_option, root_option, store_dir
from autograder.services.store.client import fetch_statuses, find_leader, run_client
from autograder.services.store.limits import FULL, with_reserve
from autograder.services.store.quota import UsageOk, fetch_usage
from autograder.services.store.refusals import unless_full
from autograder.services.store.shards import (
    ShardedSolution,
    fetch_config,
    parse_spec,
    server_specs,
)
from labs.node import Node, RPCError
from labs.node.hosts.standalone_base import explain
from labs.node.hosts.tcp import Address

_TIMEOUT = 60.0  # seconds, long enough to move shards
T = TypeVar("T")


@click.command()
@root_option
@peers_option
@click.argument("group")
@click.argument("servers", type=Peers())
def join(
    root: Path | None, peers: dict[str, Address], group: str, servers: dict[str, Address]
) -> None:
    """Add GROUP to a sharded store, and move its share of the shards to it.

    SERVERS lists the group's servers as NAME=HOST:PORT,... They must be running with `--sharded`.
    --peers is the group that stores the configuration.

    Exit codes: 0 the shards have moved, 1 a group is full or did not reply for a minute, 2
    invalid arguments.
    """
    solution = _load_solution(root)
    config = _fetch_config(solution, peers)
    if not group.isidentifier():
        raise InputError(f"{group!r:.40} is not a valid group name; use letters and digits")
    _check_names(peers, config, group, server_specs(servers))
    if config is None or group not in config.groups:
        _call_with_timeout(servers, lambda node: _check_ready(solution, node, group, [*servers]))
    _reconfigure(solution, peers, lambda controller: controller.join(group, server_specs(servers)))


@click.command()
@root_option
@peers_option
@click.argument("group")
def leave(root: Path | None, peers: dict[str, Address], group: str) -> None:
    """Move all shards of GROUP to the other groups, and remove it.

    --peers is the group that stores the configuration.

    Exit codes: 0 the group was removed, 1 a group is full or did not reply for a minute, 2
    invalid arguments.
    """
    solution = _load_solution(root)
    config = _fetch_config(solution, peers)
    if config is not None and {*config.groups} == {group}:
        raise InputError(f"{group} is the last group: its keys would be lost")
    if config is not None and group in config.groups:
        _check_room(config, group)
    _reconfigure(solution, peers, lambda controller: controller.leave(group))


@click.command()
@root_option
@peers_option
def groups(root: Path | None, peers: dict[str, Address]) -> None:
    """Print the groups of a sharded store and their shards.

    --peers is the group that stores the configuration.

    Exit codes: 0 success, 1 no group has joined yet, 2 invalid arguments.
    """
    _print_config(_fetch_config(_load_solution(root), peers))


def _load_solution(root: Path | None) -> ShardedSolution:
    with load_errors():
        return ShardedSolution(store_dir(root, sharded=True))


def _check_names(peers: dict[str, Address], config: Any, group: str, servers: list[str]) -> None:
    """Reject a group that already exists with other servers, and server names that are in use.

    Server names must be unique across groups, because messages are routed by name.
    """
    known = {} if config is None else dict(config.groups)
    if group in known and {*known[group]} != {*servers}:
        raise InputError(
            f"group {group} already exists with other servers: {', '.join(known[group])}"
        )
    others = [spec for name, members in known.items() if name != group for spec in members]
    taken = {*peers, *(spec.partition("=")[0] for spec in others)}
    for name in (spec.partition("=")[0] for spec in servers):
        if name in taken:
            raise InputError(f"the server name {name} is already in use; names must be unique")


def _check_room(config: Any, leaving: str) -> None:
    """Refuse to freeze shards that their new group may refuse. One shard may hold all of the data."""
    usages = {group: _usage_of(servers) for group, servers in config.groups.items()}
    moved = usages.pop(leaving)
    for group, usage in usages.items():
        if moved and usage and usage.size + moved.size > with_reserve(usage.limit):
            raise RunError(
                f"group {group} has {usage.size:,} bytes of data and may have no room for the "
                f"{moved.size:,} bytes of {leaving}. Add a group or shorten values first"
            )


def _usage_of(specs: list[str]) -> UsageOk | None:
    servers = dict(map(parse_spec, specs))

    async def ask(node: Node) -> UsageOk | None:
        leader = find_leader(await fetch_statuses(node, [*servers]))
        return await fetch_usage(node, leader) if leader else None

    return _call_with_timeout(servers, ask)


async def _check_ready(
    solution: ShardedSolution, node: Node, group: str, servers: list[str]
) -> None:
    """Reject a group that cannot accept shards, because the other groups would wait for it."""
    leader = find_leader(await fetch_statuses(node, servers))
    if leader is None:
        raise InputError(f"group {group} has no leader; start its servers first")
    try:
        await node.call(leader, solution.load("shards/messages.py:Get")("any key"))
    except RPCError as error:
        if error.code == WRONG_GROUP:
            return
    raise InputError(f"group {group} is not sharded; start its servers with --sharded")


def _reconfigure(
    solution: ShardedSolution, peers: dict[str, Address], change: Callable[[Any], Awaitable[None]]
) -> None:
    """Run `change` with a shard controller, and print the new configuration."""

    async def run(node: Node) -> None:
        try:
            await unless_full(change(solution.controller(node, [*peers])))
        except RPCError as error:
            if not error.text.startswith(FULL):
                raise
            raise RunError(
                f"{error.text.partition('. ')[0]}. Moving shards stay unavailable until you shorten "
                "values in their new group and repeat this command."
            ) from None

    try:
        _call_with_timeout(peers, run)
    except TimeoutError:
        raise RunError(
            f"shards are still being moved after {_TIMEOUT:g} s, because a group is not replying. "
            "The next `join` or `leave` will resume the move."
        ) from None
    _print_config(_call_with_timeout(peers, lambda node: fetch_config(solution, node, [*peers])))


def _fetch_config(solution: ShardedSolution, peers: dict[str, Address]) -> Any:
    """Return the configuration, or None if no group has joined yet."""
    try:
        return _call_with_timeout(peers, lambda node: fetch_config(solution, node, [*peers]))
    except TimeoutError:
        raise RunError("the group that stores the configuration has no leader") from None


def _call_with_timeout(peers: dict[str, Address], operation: Callable[[Node], Awaitable[T]]) -> T:
    """Run `operation` on a client node and return its result, or raise `TimeoutError`."""

    async def ask(node: Node) -> T:
        return await asyncio.wait_for(operation(node), _TIMEOUT)

    try:
        return asyncio.run(run_client(peers, ask))
    except (TimeoutError, click.ClickException):
        raise
    except Exception as error:
        raise RunError(explain(error)) from None


def _print_config(config: Any) -> None:
    if config is None:
        raise RunError("no group has joined yet; add one with `autograder store join`")
    for group, servers in config.groups.items():
        own = [str(shard) for shard, owner in enumerate(config.owners) if owner == group]
        click.echo(f"{group}  {', '.join(servers)}  shards {', '.join(own) or 'none'}")
    if config.before is not None:
        click.echo("Some shards are still being moved.")
