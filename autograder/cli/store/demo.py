"""`autograder store demo`, the terminal interface of the ticket shop demo."""

from __future__ import annotations

import asyncio
import sys
import tempfile
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from itertools import islice
from pathlib import Path

import click
from rich.console import Console, Group
from rich.live import Live
from rich.table import Table

from autograder.base.verdict import Verdict
from autograder.cli.kv.options import load_errors
from autograder.cli.options import Number, Output, option_with_default
from autograder.cli.runtime import RunError, interruptible
from autograder.cli.store.options import group_commit_option, root_option, store_dir
from autograder.services.store.client import find_leader, run_client
from autograder.services.store.demo import (
    GROUP_NAMES,
    NAMES,
    Demo,
    DemoFailed,
    ShardedDemo,
    free_ports,
    running,
)
from autograder.services.store.load import Load, Performance
from autograder.services.store.shards import ShardedSolution
from autograder.services.store.solution import Solution
from autograder.services.store.ticket_shop import SEATS
from labs.node import Node
from labs.node.hosts.standalone_base import explain

_REFRESH_RATE = 4  # per second
_KEY_HELP = "Press k to kill a leader (kill -9), or q to close the shop."
_SHARD_SYMBOL = "\N{BLACK SQUARE} "


@click.command()
@root_option
@option_with_default("--seconds", Number(1, 3_600), 20.0, "How long the shop stays open.")
@option_with_default(
    "--kills", click.IntRange(0, 100), 2, "How many times to kill a leader automatically."
)
@option_with_default(
    "--groups",
    click.IntRange(1, len(GROUP_NAMES)),
    1,
    "Shard the seats across this many groups, which join and leave during the demo.",
)
@click.option(
    "--clients",
    type=click.IntRange(1, 1_000),
    help="Replace the customers with this many clients that never pause, and report throughput "
    "and latency.",
)
@click.option(
    "--history",
    type=Output(),
    help="Write all operations and kills to this file, for `autograder check`.",
)
@group_commit_option
def demo(
    root: Path | None,
    seconds: float,
    kills: int,
    groups: int,
    clients: int | None = None,
    history: Path | None = None,
    group_commit: bool = True,
) -> None:
    """Sell train seats on three servers while killing their leader.

    At the end, a checker verifies that no seat was sold twice and no paid ticket was lost.

    Exit codes: 0 the check passed, 1 it failed or the store crashed or stalled, 2 invalid files.
    """
    root = store_dir(root, groups > 1)
    with load_errors():
        solution = ShardedSolution(root) if groups > 1 else Solution(root)
        solution.server(), solution.raft()
        clerk = solution.clerk()
    with (
        interruptible(),
        tempfile.TemporaryDirectory(prefix="store-") as directory,
        ExitStack() as stack,
    ):
        names = [NAMES]
        if groups > 1:
            names += [(f"{group}1", f"{group}2", f"{group}3") for group in GROUP_NAMES[:groups]]
        ports = iter(free_ports(len(NAMES) * len(names)))
        servers = []
        for number, members in enumerate(names):
            own_ports = [*islice(ports, len(members))]
            group = running(root.absolute(), Path(directory), members, number > 0, own_ports)
            servers.append(stack.enter_context(group))
            servers[-1].group_commit = group_commit
        scenario = (
            ShardedDemo(servers, solution, clients or 0)
            if isinstance(solution, ShardedSolution)
            else Demo(servers, clerk, clients or 0)
        )
        try:
            asyncio.run(_run_with_display(scenario, seconds, kills))
        except ExceptionGroup as errors:
            error = errors.exceptions[0]
            raise RunError(
                str(error) if isinstance(error, DemoFailed) else explain(error)
            ) from None
        finally:
            if history is not None:
                history.write_bytes(b"".join(scenario.shop.history_lines()))
    _report_verdict(scenario)


async def _run_with_display(demo: Demo, seconds: float, kills: int) -> Demo:
    console = Console()

    async def run(node: Node) -> None:
        await demo.run(node, seconds, kills)

    with (
        _keyboard(demo) as can_kill,
        Live(console=console, refresh_per_second=_REFRESH_RATE) as live,
    ):
        task = asyncio.ensure_future(run_client(demo.addresses, run))
        while not task.done():
            live.update(_render(demo, can_kill))
            await asyncio.wait([task], timeout=1 / _REFRESH_RATE)
        await task
    return demo


@contextmanager
def _keyboard(demo: Demo) -> Iterator[bool]:
    """Handle key presses if standard input is a terminal, and yield whether it is."""
    if not sys.stdin.isatty():
        yield False
        return
    import termios
    import tty

    descriptor, loop = sys.stdin.fileno(), asyncio.get_running_loop()
    before = termios.tcgetattr(descriptor)

    def pressed() -> None:
        match sys.stdin.read(1):
            case "k":
                demo.kill_leader()
            case "q":
                demo.stop_requested.set()

    tty.setcbreak(descriptor)
    loop.add_reader(descriptor, pressed)
    try:
        yield True
    finally:
        loop.remove_reader(descriptor)
        termios.tcsetattr(descriptor, termios.TCSADRAIN, before)


def _render(demo: Demo, can_kill: bool) -> Group:
    table = _group_table(demo) if isinstance(demo, ShardedDemo) else _server_table(demo)
    progress = f"{len(demo.shop.tickets)} of {SEATS} seats sold"
    if isinstance(demo.shop, Load):
        progress = f"{len(demo.shop.history):,} operations"
    progress += f"; leaders killed: {demo.killed}"
    if isinstance(demo, ShardedDemo):
        progress += f"; shards moved: {demo.moves}"
    return Group(table, progress, _KEY_HELP if can_kill else "")


def _server_table(demo: Demo) -> Table:
    table = Table("server", "role", "term", "log", "process")
    leader = find_leader(demo.statuses)
    for name, status in demo.statuses.items():
        process = demo.groups[0].processes.get(name)
        pid = str(process.pid) if process else ""
        if status is None:
            table.add_row(name, "[red]down[/]", "", "", pid)
        else:
            role = "[bold]leader[/]" if name == leader else "follower"
            table.add_row(name, role, str(status.term), f"{status.log_size:,} B", pid)
    return table


def _group_table(demo: ShardedDemo) -> Table:
    table = Table("group", "leader", "down")
    table.add_column("shards", overflow="fold")
    rows = {"configuration": (demo.groups[0], "")}
    for name, servers in demo.named.items():
        rows[f"group {name}"] = servers, _SHARD_SYMBOL * demo.shards[name]
    for name, (servers, shards) in rows.items():
        status = demo.statuses_of(servers)
        down = ", ".join(server for server, reply in status.items() if reply is None)
        table.add_row(name, find_leader(status) or "", f"[red]{down}[/]", shards)
    return table


def _report_verdict(demo: Demo) -> None:
    finding, is_load = demo.shop.check_history(), isinstance(demo.shop, Load)
    if is_load:
        _report_performance(demo)
    tickets = "" if is_load else f" and {len(demo.shop.tickets)} tickets"
    click.echo(f"Checked {len(demo.shop.history):,} operations{tickets}.")
    if demo.missing:
        raise RunError(f"paid tickets were lost: {', '.join(demo.missing)}")
    if finding.verdict is not Verdict.PASS:
        raise RunError(finding.sentence)
    sales = "No seat was sold twice, and no paid ticket was lost."
    click.echo("The history is linearizable." if is_load else sales)


def _report_performance(demo: Demo) -> None:
    throughput, latency = Performance.of(demo.measured)
    click.echo(f"Throughput: {throughput:,.0f} operations per second")
    click.echo(
        f"Latency: median {latency.p50:,.1f} ms, 99th percentile {latency.p99:,.1f} ms, "
        f"maximum {latency.max:,.1f} ms"
    )
    if not demo.killed:  # a restarted server counts from zero
        counts = (f"{name} {count:,}" for name, count in demo.fsyncs.items())
        click.echo(f"Calls of fsync for {len(demo.measured):,} operations: {', '.join(counts)}")
