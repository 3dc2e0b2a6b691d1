"""The benchmark command: `python -m tests.bench [NAME]... [--quick]`.

Most results are ratios of measurements that alternate within one run, so that other load on the
machine affects both sides. The exit code is 1 only if a benchmark fails to run, not if it misses
its target.
"""

from __future__ import annotations

import sys
import traceback
from collections.abc import Callable

import click
from rich.console import Console

from tests.bench import (
    broadcast,
    browser,
    browser_start,
    checkers,
    classes,
    costs,
    crowd,
    failure_pages,
    grading,
    grading_memory,
    growth,
    kv,
    memory,
    messages,
    next_step,
    play,
    porcupine,
    raft,
    sandbox,
    shards,
    side_by_side,
    starts,
    states,
    steps,
    store,
    transactions,
    word_count,
    wrong_input,
)
from tests.bench.results import Row, build_table

BENCHMARKS: dict[str, Callable[[bool], list[Row]]] = {
    "steps": steps.measure,
    "side-by-side": side_by_side.measure,
    "starts": starts.measure,
    "sandbox": sandbox.measure,
    "memory": memory.measure,
    "messages": messages.measure,
    "crowd": crowd.measure,
    "grading": grading.measure,
    "grading-memory": grading_memory.measure,
    "wrong-input": wrong_input.measure,
    "next": next_step.measure,
    "failure-pages": failure_pages.measure,
    "raft": raft.measure,
    "play": play.measure,
    "states": states.measure,
    "checkers": checkers.measure,
    "porcupine": porcupine.measure,
    "transactions": transactions.measure,
    "classes": classes.measure,
    "costs": costs.measure,
    "broadcast": broadcast.measure,
    "browser": browser.measure,
    "browser-play": browser.measure_play,
    "browser-start": browser_start.measure,
    "kv": kv.measure,
    "store": store.measure,
    "shards": shards.measure,
    "word-count": word_count.measure,
    "set-memory": growth.measure_set_memory,
    "many-files": growth.measure_many_files,
    "similarity": growth.measure_similarity,
}


@click.command()
@click.argument("names", nargs=-1, type=click.Choice(list(BENCHMARKS)), metavar="[NAME]...")
@click.option("--quick", is_flag=True, help="Use fewer rounds and less input (less precise).")
def main(names: tuple[str, ...], quick: bool) -> None:
    """Run the named benchmarks, or all of them, and print each result next to its target."""
    console = Console()
    rows: list[Row] = []
    failed = False
    for name in names or BENCHMARKS:
        with console.status(f"measuring {name}"):
            try:
                rows += BENCHMARKS[name](quick)
            except Exception:
                failed = True
                console.print(
                    f"The {name} benchmark failed:\n{traceback.format_exc()}", markup=False
                )
    console.print(build_table(rows))
    sys.exit(failed)


if __name__ == "__main__":
    main()
