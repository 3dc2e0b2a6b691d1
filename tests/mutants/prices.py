"""Regenerates `prices.md`, the scores of common mistakes: `python -m tests.mutants.prices [LAB]...`.

The table's first column selects the mutants, so add a mistake by adding a row with its name.
"""

from __future__ import annotations

import io
import re
import tempfile
from collections.abc import Iterator
from contextlib import closing, redirect_stdout
from pathlib import Path

import click
import msgspec

from autograder.base.catalog import LABS
from autograder.base.verdict import TestVerdict, Verdict
from autograder.cluster.runner.outcome import Outcome
from autograder.cluster.runner.runs import seeds_for
from autograder.grading.tests import ListedTest, Listing, list_tests, undecided
from tests import reference_runs
from tests.mutants.mutants import HERE, SOLUTIONS, Mutant, apply, read
from tests.mutants.runner import HybridRunner

TABLE = HERE / "prices.md"
_ROW = re.compile(r"^\| `(\w+/\w+)` \|.*", re.MULTILINE)


def committed_rows() -> dict[str, str]:
    """Return the table's rows by mutant."""
    return {row[1]: row[0] for row in _ROW.finditer(TABLE.read_text(encoding="utf-8"))}


def measure_row(name: str, scratch: Path) -> str:
    """Run a mutant's whole suite, and return its row."""
    mutant = read(HERE / f"{name}.toml")
    root = apply(mutant, SOLUTIONS, scratch / name)
    return row_of(mutant, [test for test, _ in verdicts(mutant.lab, root)])


def verdicts(lab: str, root: Path) -> Iterator[tuple[TestVerdict, int]]:
    """Yield the verdict and the number of steps of each test with points, on its first public seed.

    Tests run inline if possible, which is cheaper. A test that loads no edited file would repeat
    the reference's run, so it takes that run's result if `make reference` has saved one.
    """
    with closing(HybridRunner(root, None)) as runner:
        for test in list_tests(LABS[lab]):
            [seed] = seeds_for(test.name, None, 1)
            reference = reference_runs.find(lab, test.name, seed)
            if reference and reference.is_same_for(root):
                yield _passed(test), reference.steps
                continue
            with reference_runs.counting_steps() as count:
                outcome = runner.run(test.function, seed, root, inline=True)
            assert outcome.verdict is not Verdict.UNKNOWN, f"{test.name}: {outcome.seen}"
            assert not outcome.is_stuck, f"{test.name}: {outcome.seen}"
            yield _verdict(test, outcome), count.steps


def _passed(test: ListedTest) -> TestVerdict:
    return msgspec.structs.replace(undecided(test, ""), verdict=Verdict.PASS, points=test.points)


def _verdict(test: ListedTest, outcome: Outcome) -> TestVerdict:
    if outcome.verdict is Verdict.PASS or outcome.is_excused:
        return msgspec.structs.replace(_passed(test), findings=outcome.findings)
    blank = msgspec.structs.replace(undecided(test, ""), findings=outcome.findings)
    return msgspec.structs.replace(blank, verdict=Verdict.FAIL, failure=outcome.failure)


def row_of(mutant: Mutant, tests: list[TestVerdict]) -> str:
    """Return the row for a mutant's verdicts."""
    grade = Listing.of(LABS[mutant.lab]).verdict({test.name: test for test in tests}, str)
    guarantees = "; ".join(sorted(grade.broken_guarantees))
    return f"| `{mutant}` | {mutant.recipe.title} | {grade.points:g} | {guarantees} |"


@click.command(help=__doc__)
@click.argument("labs", nargs=-1, type=click.Choice(list(LABS)))
def main(labs: tuple[str, ...]) -> None:
    with tempfile.TemporaryDirectory() as scratch:
        for name, old in committed_rows().items():
            if not labs or name.partition("/")[0] in labs:
                with redirect_stdout(io.StringIO()):  # some suites print statistics
                    new = measure_row(name, Path(scratch))
                click.echo(new)
                TABLE.write_text(TABLE.read_text("utf-8").replace(old, new), "utf-8")


if __name__ == "__main__":
    main()
