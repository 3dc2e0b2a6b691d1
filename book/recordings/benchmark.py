"""Records the measurements of the chapter "Run it for real": `python -m book.recordings.benchmark`.

The record has one JSON line for the machine, one for a sharded demo whose leaders are killed, and
one for each measurement of the course's store or of etcd. It needs Linux and `etcd` on the path.
All servers listen only on the loopback interface and exit with the command.
"""

from __future__ import annotations

import asyncio
import json
import os
import platform
import re
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from collections import Counter
from functools import partial
from itertools import pairwise, product
from pathlib import Path
from random import Random
from typing import NamedTuple

import click
import psutil

from autograder.base.catalog import REPOSITORY
from autograder.base.verdict import Verdict
from autograder.cli.options import FOLDER, Output
from autograder.cli.runtime import RunError, interruptible
from autograder.services.kv.stress.result import Latency
from autograder.services.store.client import run_client
from autograder.services.store.load import Performance
from book.recordings import BENCHMARK
from book.recordings.etcd import STARTUP_TIMEOUT
from book.recordings.groups import RunningGroup, course_store, etcd_store, network
from book.recordings.results import Results, Row
from labs.node import Node

DOCS = BENCHMARK.with_name("README.md")
TABLE = re.compile(r"(?<=<!-- benchmark -->\n).*?(?=<!-- end -->)", re.DOTALL)
DEMO = "store demo --groups 2 --clients 16 --seconds 30 --kills 4 --history history.jsonl"
CHECK = "check --model versioned-store history.jsonl"
BUCKET = 0.1  # seconds over which the demo's operations are counted
ROUNDS, SECONDS, WARM_UP = 3, 1.0, 0.5  # the last two are the lengths of runs, in seconds
ATTEMPTS = 3
_SUMMARY = (
    "{setting:8}{store:7}{clients:3} clients: {throughput:6,.0f} operations per second, "
    "median {median_ms:.1f} ms"
)


class Setting(NamedTuple):
    """Where the servers keep their data, the one-way delay between them, and the client counts."""

    directory: Path
    delay: float
    clients: tuple[int, ...]


SETTINGS = {
    "disk": Setting(Path(tempfile.gettempdir()), 0, (1, 4, 16, 64)),
    "memory": Setting(Path("/dev/shm"), 0, (1, 64)),
    "distant": Setting(Path(tempfile.gettempdir()), 0.02, (1, 16)),
}


@click.command()
@click.option("--root", type=FOLDER, default=REPOSITORY / "solutions", help="The store to measure.")
@click.option(
    "--output",
    type=Output(),
    default=BENCHMARK,
    help="Default: the book's record, which also updates the table in book/recordings/README.md.",
)
def main(root: Path, output: Path) -> None:
    """Measure a solution's store and etcd, which takes about two minutes."""
    if shutil.which("etcd") is None or not SETTINGS["memory"].directory.is_dir():
        raise RunError("this needs Linux, and etcd on the path (Debian's package etcd-server)")
    root = root.absolute()
    with interruptible():
        rows = [describe_machine(root), record_demo(root)]
        try:
            for name in SETTINGS:
                rows += asyncio.run(run_client({}, partial(compare, root, name)))
        except OSError as error:
            raise RunError(str(error) or "a store stopped replying") from None
    output.write_text("".join(f"{json.dumps(row)}\n" for row in rows), encoding="utf-8")
    table = Results(output).markdown()
    if output == BENCHMARK:
        docs = TABLE.sub(lambda _: table, DOCS.read_text(encoding="utf-8"))
        DOCS.write_text(docs, encoding="utf-8")
    click.echo(f"\n{table}\nWrote {output}.")


def describe_machine(root: Path) -> Row:
    """Return the command, the versions and the hardware."""
    directory = SETTINGS["disk"].directory.resolve()
    mounts = [
        each
        for each in psutil.disk_partitions(all=True)
        if directory.is_relative_to(each.mountpoint)
    ]
    model = re.search(r"model name\s*: (.*)", Path("/proc/cpuinfo").read_text(encoding="utf-8"))
    versions = subprocess.check_output(["etcd", "--version"], text=True)
    return {
        "kind": "machine",
        "command": "python -m book.recordings.benchmark",
        "root": root.name,
        "date": time.strftime("%Y-%m-%d", time.gmtime()),
        "processor": model[1] if model else platform.machine(),
        "cores": len(os.sched_getaffinity(0)),
        "load_average": round(os.getloadavg()[0], 2),
        "system": f"{platform.system()} {platform.release().partition('-')[0]}",
        "file_system": max(mounts, key=lambda each: len(each.mountpoint)).fstype,
        "fsync_ms": round(_time_fsync(directory), 3),
        "python": platform.python_version(),
        "etcd": versions.split()[2],
        "rounds": ROUNDS,
        "seconds": SECONDS,
    }


def _time_fsync(directory: Path) -> float:
    """Return the median milliseconds that it takes to append 100 bytes to a file and sync it."""
    durations = []
    with tempfile.TemporaryFile(buffering=0, dir=directory) as file:
        for _ in range(200):
            began = time.perf_counter()
            file.write(bytes(100))
            os.fsync(file.fileno())
            durations.append(time.perf_counter() - began)
    return 1e3 * statistics.median(durations)


def record_demo(root: Path, demo: str = DEMO) -> Row:
    """Run the chapter's two commands, and return their output and a summary of the history."""
    with tempfile.TemporaryDirectory() as directory:
        report = _autograder(directory, *demo.split(), "--root", str(root))
        verdict = _autograder(directory, *CHECK.split())
        lines = Path(directory, "history.jsonl").read_text(encoding="utf-8").splitlines()
    entries = [*map(json.loads, lines)]
    operations = [each for each in entries if re.fullmatch(r"c\d+", each.get("client", ""))]
    start = operations[0]["invoked"]
    replies = sorted(each["returned"] - start for each in operations)
    counts = Counter(int(reply / BUCKET) for reply in replies)
    faults = [each for each in entries if "process" in each and each["invoked"] > start]
    return {
        "kind": "demo",
        "commands": [demo, CHECK],
        "output": [report[report.index("Throughput") :], verdict],
        "bucket": BUCKET,
        "completed": [counts[bucket] for bucket in range(int(replies[-1] / BUCKET))],
        "faults": [_summarize_fault(each, start, replies) for each in faults],
    }


def _summarize_fault(fault: Row, start: float, replies: list[float]) -> Row:
    """Return a fault's time, and the longest pause between replies that began within 2 s."""
    at = fault["invoked"] - start
    gaps = ((end - began, began) for began, end in pairwise(replies) if at < end and began < at + 2)
    pause, began = max(gaps, default=(0, at))
    times = {"at": round(at, 3), "pause_at": round(began, 3), "pause": round(pause, 3)}
    return {"action": fault["f"], "target": fault["value"], **times}


def _autograder(directory: str, *words: str) -> str:
    click.echo(f"autograder {' '.join(words)}")
    result = subprocess.run(
        [sys.executable, "-m", "autograder", *words],
        check=False, cwd=directory, stdin=subprocess.DEVNULL, capture_output=True, text=True,
    )  # fmt: skip
    if result.returncode:
        raise RunError(result.stderr.strip().removeprefix("Error: ") or result.stdout)
    return result.stdout


async def compare(root: Path, setting: str, node: Node) -> list[Row]:
    """Measure both stores in turn, so that other load on the machine affects them alike."""
    directory, delay, client_counts = SETTINGS[setting]
    rows = []
    with network(delay) as route:
        async with (
            etcd_store(directory, route) as etcd,
            course_store(node, root, directory, route) as course,
        ):
            stores = {"course": course, "etcd": etcd}
            for store in stores.values():
                await measure(node, store, max(client_counts), WARM_UP)
            for _, clients, name in product(range(ROUNDS), client_counts, stores):
                row = {"kind": "run", "setting": setting, "delay_ms": 1e3 * delay, "store": name}
                rows.append(row | await measure(node, stores[name], clients, SECONDS))
                click.echo(_SUMMARY.format_map(rows[-1]))
    for name, store in stores.items():
        if (finding := store.load.check_history()).verdict is not Verdict.PASS:
            raise RunError(f"{name}: {finding.sentence}")
    return rows


async def measure(node: Node, store: RunningGroup, clients: int, seconds: float) -> Row:
    """Run the workload of `store demo --clients`, and return its speed and its costs.

    A run is repeated if the leader changed, which happens when a busy machine stalls it.
    """
    for _ in range(ATTEMPTS):
        if row := await _measure_once(node, store, clients, seconds):
            return row
        click.echo("The leader changed, so this run is repeated.")
    raise ConnectionError(f"the leader changed in {ATTEMPTS} runs in a row")


async def _measure_once(
    node: Node, store: RunningGroup, clients: int, seconds: float
) -> Row | None:
    load, first = store.load, len(store.load.history)
    processes = [*map(psutil.Process, store.pids), psutil.Process()]
    first_fsyncs = await store.fsyncs()
    cpu = [sum(process.cpu_times()[:2]) for process in processes]
    load.open = True
    asyncio.get_running_loop().call_later(seconds, setattr, load, "open", False)
    async with asyncio.timeout(seconds + STARTUP_TIMEOUT):
        names = (f"c{number}" for number in range(clients))
        await asyncio.gather(*(load.run_customer(node, name, Random()) for name in names))
    cpu = [sum(each.cpu_times()[:2]) - before for each, before in zip(processes, cpu, strict=True)]
    term, counts = await store.fsyncs()
    if term != first_fsyncs.term:
        return None
    fsyncs = [now - before for now, before in zip(counts, first_fsyncs.counts, strict=True)]
    operations = [*load.history][first:]
    throughput, latency = Performance.of(operations)
    numbers = {
        "clients": clients,
        "operations": len(operations),
        "throughput": throughput,
        "median_ms": latency.p50,
        "p99_ms": latency.p99,
        "put_p90_ms": Latency.of(each for each in operations if each.name == "put").p90,
        "leader_fsyncs": fsyncs[0],
        "follower_fsyncs": statistics.mean(fsyncs[1:]),
        "servers_cpu_ms": 1e3 * sum(cpu[:-1]),
        "clients_cpu_ms": 1e3 * cpu[-1],
    }
    return {name: round(number, 2) for name, number in numbers.items()}


if __name__ == "__main__":
    main()
