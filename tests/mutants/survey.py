"""Prints the diagnosis of each mutant's failures, and the share that names a program.

python -m tests.mutants.survey 'kv/*' 'lock/release_*'
"""

from __future__ import annotations

import tempfile
from collections import Counter, defaultdict
from collections.abc import Iterator
from fnmatch import fnmatch
from pathlib import Path

import click

from autograder.cluster.runner.outcome import Outcome
from autograder.cluster.runner.runs import seeds_for
from autograder.testing import suite_of
from tests.mutants.diagnosis import misdiagnosis
from tests.mutants.mutants import SOLUTIONS, Mutant, all_mutants, apply
from tests.mutants.runner import HybridRunner


@click.command()
@click.argument("patterns", nargs=-1, required=True)
@click.option("--tests", default="", help="A pattern for the tests to run instead of `caught_by`.")
@click.option("--seed", type=int, help="The seed, by default that of the mutant tests.")
def main(patterns: tuple[str, ...], tests: str, seed: int | None) -> None:
    """Survey the mutants whose LAB/NAME matches a pattern."""
    mutants = [m for m in all_mutants() if any(fnmatch(str(m), each) for each in patterns)]
    totals: dict[str, Counter[str]] = defaultdict(Counter)
    for mutant, test, outcome in _runs(mutants, tests, seed):
        message = outcome.seen.partition("\n")[0][:300]
        if (failure := outcome.failure) is None:
            if message or not tests:
                click.echo(f"{mutant} {test}: {outcome.verdict.value} {outcome.seen}")
            continue
        rule, flaw = failure.rule and failure.rule.key, misdiagnosis(mutant, outcome)
        click.echo(
            f"{mutant} {test}: {failure.kind.value}, rule {rule}, {failure.at_fault or 'no node'} "
            f"{list(failure.files)}{flaw and ' WRONG: ' + flaw}\n    {message}"
        )
        totals[mutant.lab].update(
            failures=1,
            name_a_program=int(bool(failure.files)),
            name_a_node=int(bool(failure.at_fault)),
            wrong=int(bool(flaw)),
        )
    for lab, counts in totals.items():
        click.echo(f"{lab}: {dict(counts)}")


def _runs(
    mutants: list[Mutant], tests: str, first: int | None
) -> Iterator[tuple[Mutant, str, Outcome]]:
    with tempfile.TemporaryDirectory() as folder:
        Path(folder).chmod(0o755)
        runner = HybridRunner(Path(folder), None)
        try:
            for mutant in mutants:
                root = apply(mutant, SOLUTIONS, Path(folder, str(mutant)))
                suite = suite_of(mutant.lab, optional=not tests)
                names = (
                    [n for n in suite if fnmatch(n, tests)] if tests else mutant.recipe.caught_by
                )
                for name in names:
                    [seed] = seeds_for(name, first, 1)
                    outcome = runner.run(
                        suite[name], seed, root, inline=not mutant.recipe.processes
                    )
                    if outcome.failure is None and not tests:
                        outcome = runner.run(suite[name], seed, root, inline=False)
                    yield mutant, name, outcome
        finally:
            runner.close()


if __name__ == "__main__":
    main()
