"""Run random trials on fresh seeds for a fixed time, and print each failure as it happens."""

from __future__ import annotations

import multiprocessing
import os
import random
import sys
from collections import Counter
from concurrent.futures import ProcessPoolExecutor

import click

from autograder.base.catalog import LABS, REPOSITORY
from tests.soak.trials import REGRESSIONS, all_trials, soak


@click.command(help=__doc__)
@click.option("--minutes", type=click.FloatRange(min=0), default=10, show_default=True)
@click.option("--lab", "labs", multiple=True, type=click.Choice(list(LABS)), help="Only this lab.")
@click.option("-k", "keyword", default="", help="Only trials whose description contains this.")
@click.option("--jobs", type=click.IntRange(min=1), default=2, show_default=True)
def main(minutes: float, labs: tuple[str, ...], keyword: str, jobs: int) -> None:
    trials = [trial for trial in all_trials(labs) if keyword in str(trial)]
    if not trials:
        raise click.UsageError(f"no trial contains {keyword!r}")
    click.echo(f"Soaking for {minutes:g} minutes on fresh seeds.")
    random.shuffle(trials)
    cores = sorted(os.sched_getaffinity(0)) if hasattr(os, "sched_getaffinity") else [None]
    with ProcessPoolExecutor(jobs, multiprocessing.get_context("spawn")) as pool:
        futures = [
            pool.submit(soak, trials[job::jobs], 60 * minutes, cores[job % len(cores)])
            for job in range(jobs)
        ]
        results = [result for future in futures for result in future.result()]
    for lab, runs in sorted(Counter(trial.lab for trial, _ in results).items()):
        click.echo(f"{'checkers' if lab == '-' else lab:<14}{runs:>8,} runs")
    failures = sum(failed for _, failed in results)
    click.echo(f"{failures:,} of {len(results):,} runs failed.")
    if failures:
        click.echo(
            f"Add each FAILED line to {REGRESSIONS.relative_to(REPOSITORY)}, and fix its cause."
        )
    sys.exit(bool(failures))


if __name__ == "__main__":
    main()
