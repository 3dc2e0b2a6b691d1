"""Terminal output of stress tests: live progress, the result of a run, and a comparison of backends."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager

from rich import box
from rich.console import Console
from rich.live import Live
from rich.table import Table
from rich.text import Text

from autograder.base.verdict import Verdict
from autograder.services.kv.stress.client import ClientStats, total_stats
from autograder.services.kv.stress.result import Latency, Result
from autograder.services.kv.stress.run import MAX_OPERATIONS, ProgressCallback

MAYBE_EXPLANATION = (
    "After a put at version v raises Maybe, the client reads the key. Its own value at version v + 1 "
    "means that the put was applied (recovered), because every write has a unique value. Another "
    "value at that version means that the put was not applied and never will be (not done). At a "
    "later version, the outcome is unknown (unclear)."
)


def print_lines(console: Console, lines: Iterable[str]) -> None:
    """Print lines verbatim, without markup, highlighting or wrapping."""
    for line in lines:
        console.print(line, markup=False, highlight=False, soft_wrap=True)


# ---- one run -------------------------------------------------------------------------------------


def print_result(console: Console, result: Result) -> None:
    """Print the statistics and the verdict of one run."""
    console.print(_client_table(f"{result.storage}, seed {result.seed}", result.clients))
    print_lines(
        console, [*_statistics_lines(result), *_crash_lines(result), *_verdict_lines(result)]
    )


def _statistics_lines(result: Result) -> Iterator[str]:
    rate = f"{result.throughput:.0f} completed per second"
    yield f"{result.operations} operations in {result.seconds:.1f} s, {rate}"
    if result.operations >= MAX_OPERATIONS:
        yield f"ended early: a run has at most {MAX_OPERATIONS:,} operations"
    yield f"get: {_format_latency(result.get_ms)}"
    yield f"put: {_format_latency(result.put_ms)}"
    for side, lost in (("server", result.lost_by_server), ("clients", result.lost_by_clients)):
        yield f"dropped by the {side}: {lost.requests} requests, {lost.replies} replies"
    yield f"requests retransmitted by clerks: {result.sent_again}"
    total = total_stats(result.clients)
    yield f"puts confirmed after Maybe: {total.recovered} of {total.maybe}"
    if total.failed_gets:
        yield f"failed gets: {total.failed_gets}"


def _format_latency(latency: Latency) -> str:
    return f"p50 {latency.p50:.1f}, p90 {latency.p90:.1f}, p99 {latency.p99:.1f}, max {latency.max:.1f} ms"


def _crash_lines(result: Result) -> Iterator[str]:
    yield f"server killed with SIGKILL; operations in flight: {result.unanswered}"
    yield f"after a restart: {_format_persistence(result)}"


def _format_persistence(result: Result) -> str:
    persistence = result.persistence
    if persistence.problem:
        return persistence.problem
    if persistence.lost == 0:
        return f"all {persistence.acknowledged} acknowledged writes survived"
    lost = f"{persistence.lost} of {persistence.acknowledged} acknowledged writes were lost"
    return lost if persistence.promised else f"{lost}, as expected for in-memory storage"


def _verdict_lines(result: Result) -> Iterator[str]:
    if result.verdict is Verdict.PASS:
        yield "verdict: linearizable"
        return
    label = "not linearizable" if result.verdict is Verdict.FAIL else "undecided"
    yield f"verdict: {label}: {result.sentence}"
    yield from (f"  {operation}" for operation in result.evidence)


# ---- comparison ----------------------------------------------------------------------------------


def print_comparison(console: Console, results: Sequence[Result]) -> None:
    """Print a table that compares the results of several backends."""
    table = Table(box=box.SIMPLE_HEAD, pad_edge=False)
    table.add_column("measured", overflow="fold")
    for result in results:
        table.add_column(Text(result.storage), justify="right", overflow="fold")
    for name, values in zip(
        _COMPARISON_ROWS, zip(*map(_comparison_column, results), strict=True), strict=True
    ):
        table.add_row(name, *values)
    console.print(table)


_COMPARISON_ROWS = (
    "operations per second",
    "get, p50 and p99 in ms",
    "put, p50 and p99 in ms",
    "acknowledged writes kept after SIGKILL",
    "puts per second without loss, one client",
    "puts per second without loss, many clients",
)


def _comparison_column(result: Result) -> tuple[str, ...]:
    """Return one backend's cells, in the order of `_COMPARISON_ROWS`."""
    persistence, concurrency = result.persistence, result.concurrency
    assert concurrency is not None
    speedup = f"{concurrency.together / concurrency.alone:.1f} times " if concurrency.alone else ""
    return (
        f"{result.throughput:.0f}",
        f"{result.get_ms.p50:.1f}, {result.get_ms.p99:.1f}",
        f"{result.put_ms.p50:.1f}, {result.put_ms.p99:.1f}",
        "unreadable"
        if persistence.problem
        else f"{persistence.acknowledged - persistence.lost} of {persistence.acknowledged}",
        f"{concurrency.alone:.0f}",
        f"{concurrency.together:.0f} ({speedup}with {concurrency.clients})",
    )


# ---- progress ------------------------------------------------------------------------------------

_MAX_PROGRESS_LINES = 10
_COLUMNS = {
    "gets": "gets",
    "puts": "puts",
    "conflicts": "conflicts",
    "maybe": "Maybe",
    "recovered": "recovered",
    "not_done": "not done",
    "unclear": "unclear",
    "retries": "retries",
}


@contextmanager
def progress_display(console: Console, storage: str, seconds: float) -> Iterator[ProgressCallback]:
    """Yield a progress callback that updates a live table on a terminal, or else prints lines."""
    if not console.is_terminal:
        yield _ProgressLines(console, storage, seconds).show
        return
    with Live(console=console, transient=True) as live:
        yield lambda now, stats: live.update(
            _client_table(f"{storage}, {now:.1f} of {seconds:g} s", stats)
        )


class _ProgressLines:
    """Progress output for logs and pipes."""

    def __init__(self, console: Console, storage: str, seconds: float) -> None:
        self._console = console
        self._storage = storage
        self._step = max(1.0, seconds / _MAX_PROGRESS_LINES)
        self._next = self._step

    def show(self, now: float, tallies: Mapping[str, ClientStats]) -> None:
        """Print a line if the next one is due."""
        if now < self._next:
            return
        self._next += self._step
        total = total_stats(tallies)
        counts = f"{total.gets} gets, {total.puts} puts, {total.conflicts} conflicts"
        line = f"{self._storage}, {now:.1f} s: {counts}, {total.maybe} Maybe"
        print_lines(self._console, [line])


def _client_table(title: str, stats_by_client: Mapping[str, ClientStats]) -> Table:
    table = Table(
        title=Text(title), title_justify="left", box=box.SIMPLE_HEAD, padding=(0, 0, 0, 1)
    )
    table.add_column("client", overflow="fold", max_width=20)
    for heading in _COLUMNS.values():
        table.add_column(heading, justify="right", overflow="fold")
    for name, stats in [*stats_by_client.items(), ("all", total_stats(stats_by_client))]:
        table.add_row(Text(name), *(str(getattr(stats, field)) for field in _COLUMNS))
    return table
