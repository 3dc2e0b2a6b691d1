"""The `autograder gossip test` command, which runs a Maelstrom workload against a node program."""

from __future__ import annotations

import os
import secrets
import shlex
import signal
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import click
from click.core import ParameterSource
from rich.console import Console

from autograder.base.text_files import NotText, decode_text
from autograder.checkers.transactions.levels import LEVELS
from autograder.cli import exits
from autograder.cli.gossip_files import as_json, draw_failure, output_directory, write_files
from autograder.cli.gossip_output import headline, print_result
from autograder.cli.options import Folder, Number, Output, option_with_default
from autograder.cli.runtime import InputError
from autograder.cluster import Cluster
from autograder.cluster.errors import HarnessFault, Unsupported
from autograder.maelstrom import options
from autograder.maelstrom.latency import DISTRIBUTIONS
from autograder.maelstrom.load_config import Load
from autograder.maelstrom.nemesis import FAULTS, describe_fault
from autograder.maelstrom.options import BadOption, RunConfig
from autograder.maelstrom.results import build_results, exit_code
from autograder.maelstrom.standalone import run_workload
from autograder.maelstrom.topology import TOPOLOGIES

_RECOVERY_TIME = 10.0  # seconds
_MAX_TIME_LIMIT = 86_400.0  # seconds
_NODES = "n1,n2,n3,n4,n5"


_FAULTS_HELP = "\b\nFaults for --nemesis:\n" + "\n".join(
    f"  {name:26}{describe_fault(name)}" for name in sorted(FAULTS)
)


@click.command("test", epilog=_FAULTS_HELP)
@click.option(
    "-w",
    "--workload",
    type=click.Choice(sorted(options.WORKLOADS)),
    default="lin-kv",
    show_default=True,
    help="The workload to run.",
)
@click.option(
    "--bin", "program", required=True, metavar="PROGRAM", help="An executable, or FILE.py:Class."
)
@click.argument("arguments", nargs=-1, type=click.UNPROCESSED)
@click.option(
    "--node-count",
    type=click.IntRange(1, options.MAX_NODES),
    help="Number of nodes, named n0, n1, ... Overrides any node names.",
)
@click.option("--nodes", default=_NODES, show_default=True, help="Comma-separated node names.")
@click.option("--node", multiple=True, help="A node name. May be repeated.")
@click.option(
    "--nodes-file",
    type=click.Path(path_type=Path, exists=True, dir_okay=False),
    help="A file with one node name per line.",
)
@click.option("--no-ssh", is_flag=True, hidden=True)
@click.option("--leave-db-running", is_flag=True, hidden=True)
@click.option(
    "--concurrency",
    default="1n",
    show_default=True,
    help="Number of clients. 4n means four per node.",
)
@option_with_default("--rate", Number(0), 5.0, "Operations per second.")
@option_with_default(
    "--time-limit",
    Number(0, _MAX_TIME_LIMIT, min_open=True),
    60.0,
    "Duration of the load, in seconds.",
)
@option_with_default(
    "--latency", Number(0, 60_000), 0.0, "Mean latency of messages between nodes, in milliseconds."
)
@option_with_default(
    "--latency-dist",
    click.Choice(sorted(DISTRIBUTIONS)),
    "constant",
    "Distribution of the latency.",
)
@click.option(
    "--nemesis", metavar="FAULT,..",
    help="Comma-separated faults to inject, from the list below.",
)  # fmt: skip
@option_with_default(
    "--nemesis-interval",
    Number(0, _MAX_TIME_LIMIT, min_open=True),
    10.0,
    "Mean duration of a fault, and of the gap between faults, in seconds.",
)
@option_with_default(
    "--topology",
    click.Choice(sorted(TOPOLOGIES)),
    "grid",
    "Neighbors that the broadcast workload suggests.",
)
@click.option(
    "--availability", metavar="total|FRACTION", help="Fraction of operations that must succeed."
)
@click.option(
    "--consistency-models", metavar="MODEL,..",
    help=f"Models that transactions must satisfy: {', '.join(LEVELS)}. The default is the last.",
)  # fmt: skip
@click.option("--key-count", type=click.IntRange(1), help="Number of keys in use at a time.")
@click.option(
    "--max-txn-length", type=click.IntRange(1), help="Maximum operations per transaction."
)
@click.option(
    "--max-writes-per-key", type=click.IntRange(1), help="Writes before a key is replaced."
)
@click.option("--log-stderr", is_flag=True, help="Print what nodes write to standard error.")
@click.option("--log-net-send", is_flag=True, help="Print messages as they are sent.")
@click.option("--log-net-recv", is_flag=True, help="Print messages as they arrive.")
@option_with_default(
    "--test-count",
    click.IntRange(1, 10_000),
    1,
    "Number of runs. Stops at the first that is not valid.",
)
@click.option("--recovery-time", type=Number(0, 3_600), help="Recovery time before the "
              "final reads, in seconds, if the workload has any.  [default: 10]")  # fmt: skip
@click.option("--seed", type=int, help="Seed for all random choices.  [default: random]")
@click.option(
    "--clock",
    type=click.Choice(["virtual", "wall"]),
    help="Run in virtual time or in real time (wall). Virtual time requires --bin FILE.py:Class.  "
    "[default: virtual for a class, wall for an executable]",
)
@click.option("--out", type=Folder(), help="Directory for results.json, results.edn, history.txt, "
              "history.edn, node-logs/, messages.jsonl and a failure's diagram.  [default: a new one "
              "in store/; for a class, only if store/ exists]")  # fmt: skip
@click.option("--json", "json_file", type=Output(), help="Also write the result to this JSON file.")
@click.pass_context
def test_command(context: click.Context, /, **given: Any) -> None:
    """Run a Maelstrom workload against PROGRAM, inject faults, and check the history.

    PROGRAM is either an executable or a node class. An executable must implement the protocol
    (docs/protocol.md) on standard input and output. Put its ARGUMENTS after `--`. Nodes run in their
    own directory. A class, such as gossip/echo.py:EchoNode, runs in the sandbox in virtual time.

    The exit code is 0 for valid, 1 for invalid, and 2 for unknown, invalid arguments or an internal
    error. A missed deadline is unknown if the machine could not keep up with the load.
    """
    if os.name != "posix":
        raise InputError("this command needs POSIX processes. On Windows, use WSL2.")
    exits.exit_with(lambda: _run_all(context, given))


def _run_all(context: click.Context, given: dict[str, Any]) -> int:
    """Run the test as often as requested, and return the exit code of the last run."""
    first = secrets.randbelow(1 << 31) if given["seed"] is None else given["seed"]
    code = 0
    for seed in range(first, first + given["test_count"]):
        try:
            config = _build_config({**given, "seed": seed}, _reproduce_command(context, seed))
        except BadOption as error:
            raise click.UsageError(str(error)) from None
        if code := _run_and_report(config, given):
            break
    return code


def _run_and_report(config: RunConfig, given: dict[str, Any]) -> int:
    """Run one trial, report its results, and return the exit code."""
    try:
        with _interrupt_on_signals():
            trial = run_workload(config, LiveLog(given).look)
    except (HarnessFault, Unsupported) as fault:
        raise InputError(f"internal error: {fault}") from None
    except KeyboardInterrupt:
        raise InputError("interrupted before the run produced any results") from None
    result = build_results(trial)
    exits.emit(headline(result))  # before the files and the diagram, which can be slow or fail
    if given["json_file"] is not None:
        given["json_file"].write_text(as_json(result), encoding="utf-8")
    directory = output_directory(given["out"], config.workload, config.program.foreign)
    if directory is not None:
        write_files(directory, result, trial)
    elif result["valid"] is False:
        directory = Path(tempfile.mkdtemp(prefix="gossip-"))
    diagram = draw_failure(directory, result, trial) if directory is not None else None
    console = Console(highlight=False)
    with console.capture() as captured:  # rich itself exits with 1 when a pipe is closed
        print_result(result, trial, diagram, console)
    exits.emit(captured.get().removesuffix("\n"))
    return exit_code(result)


def _build_config(given: dict[str, Any], command: str) -> RunConfig:
    """Build the configuration from the options. Raises `BadOption` if one is invalid."""
    options.reject_long_dashes(given["arguments"])
    names = options.parse_node_names(given["nodes"], _listed_nodes(given), given["node_count"])
    program = options.find_program(given["program"], given["arguments"], given["clock"])
    latency = given["latency"] / 1000
    load = Load(
        nodes=len(names),
        names=names,
        concurrency=options.parse_concurrency(given["concurrency"], len(names)),
        rate=given["rate"],
        time_limit=given["time_limit"],
        latency=latency,
        latency_dist=given["latency_dist"],
        topology=given["topology"],
        timeout=options.client_timeout(given["workload"], latency),
        calm=_recovery_time(given),
        interval=given["nemesis_interval"],
    )
    requested = options.parse_list(given["nemesis"])
    settings = {name: given[name] for name in options.SETTINGS if given[name] is not None}
    # Maelstrom accepts these options where they have no effect, so its scripts pass them.
    unused = options.unused_settings(given["workload"], settings)
    unused += [name for name in ("no_ssh", "leave_db_running") if given[name]]
    warnings = [f"--{name.replace('_', '-')} has no effect in this test" for name in unused]
    settings = {name: value for name, value in settings.items() if name not in unused}
    if len(names) == 1 and "partition" in requested:
        warnings.append("--nemesis partition has no effect on a single node")
        requested = tuple(name for name in requested if name != "partition")
    faults = options.parse_faults(",".join(requested), len(names))
    return RunConfig(
        given["workload"],
        program,
        load,
        faults,
        given["seed"],
        options.parse_availability(given["availability"]),
        options.parse_settings(given["workload"], settings),
        command,
        tuple(warnings),
    )


def _listed_nodes(given: dict[str, Any]) -> list[str]:
    """Return the names from --node and --nodes-file."""
    file = given["nodes_file"]
    try:
        return [*given["node"], *(decode_text(file.read_bytes()).split() if file else ())]
    except NotText as error:
        raise BadOption(f"--nodes-file {file}: {error}.") from None


def _recovery_time(given: dict[str, Any]) -> float:
    if given["recovery_time"] is not None:
        return float(given["recovery_time"])
    return 0.0 if given["workload"] in options.WITHOUT_FINAL_READS else _RECOVERY_TIME


def _reproduce_command(context: click.Context, seed: int) -> str:
    words = ["autograder", "gossip", "test"]
    for parameter in context.command.params:
        value = context.params[parameter.name or ""]
        typed = context.get_parameter_source(parameter.name or "") is ParameterSource.COMMANDLINE
        if typed and isinstance(parameter, click.Option) and parameter.name not in _UNREPEATED:
            values = value if parameter.multiple else [value]
            spelling = next(each for each in parameter.opts if each.startswith("--"))
            for item in values:
                words += [spelling] if parameter.is_flag else [spelling, str(item)]
    arguments = context.params["arguments"]
    return shlex.join([*words, "--seed", str(seed), *(["--", *arguments] if arguments else [])])


_UNREPEATED = ("seed", "json_file", "out", "test_count")


class LiveLog:
    """A printer of the nodes' output and messages while the run is in progress."""

    def __init__(self, given: dict[str, Any]) -> None:
        self._log_stderr = given["log_stderr"]
        kinds = {"send": given["log_net_send"], "deliver": given["log_net_recv"]}
        self._kinds = {kind for kind, is_logged in kinds.items() if is_logged}
        self._events = 0
        self._notes: dict[str, int] = {}

    def look(self, cluster: Cluster) -> None:
        """Print the output and messages since the last call."""
        if self._log_stderr:
            for member in cluster.members.values():
                for note in member.log[self._notes.get(member.id, 0) :]:
                    exits.emit(f"{note.now / 1e6:10.6f} {member.id}: {note.text}", err=True)
                self._notes[member.id] = len(member.log)
        if self._kinds:
            for event in cluster.trace.events[self._events :]:
                if event.kind in self._kinds and event.message is not None:
                    text = bytes(event.message.line).decode(errors="replace")
                    exits.emit(f"{event.now / 1e6:10.6f} {event.kind} {text}", err=True)
            self._events = len(cluster.trace.events)


@contextmanager
def _interrupt_on_signals() -> Iterator[None]:
    """Turn SIGINT, SIGTERM and SIGHUP into `KeyboardInterrupt`, so that partial results are kept."""
    numbers = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
    old = [signal.signal(number, signal.default_int_handler) for number in numbers]
    try:
        yield
    finally:
        for number, handler in zip(numbers, old, strict=True):
            signal.signal(number, handler)
