"""Regenerates docs/report.svg, an image of a real report on a mutant.

Run it with `.venv/bin/python -m tests.report_svg`.
"""

from __future__ import annotations

import io
import re
import shutil

from rich.console import Console

from autograder.base.catalog import LABS, REPOSITORY
from autograder.cluster.runner.cpu_affinity import default_jobs
from autograder.grading.grade import GradingRequest, grade
from autograder.report import terminal
from tests.mutants.mutants import HERE, apply, read

MUTANT = "release_of_any_version"
ROOT = REPOSITORY / "submissions" / "one"
PICTURE = REPOSITORY / "docs" / "report.svg"
WEB_FONT = re.compile(r"@font-face \{.*?\}", re.DOTALL)


def main() -> None:
    """Grade the mutant and save the terminal output, omitting the machine-dependent real times."""
    shutil.rmtree(ROOT, ignore_errors=True)
    try:
        apply(read(HERE / "lock" / f"{MUTANT}.toml"), REPOSITORY / "solutions", ROOT)
        result = grade(GradingRequest(ROOT, [LABS["lock"]], jobs=default_jobs()))
    finally:
        shutil.rmtree(ROOT, ignore_errors=True)
    console = Console(record=True, width=100, file=io.StringIO(), color_system="truecolor")
    terminal.show(result, console, real=False)
    svg = console.export_svg(title=f"autograder grade {result.root}", unique_id="report")
    PICTURE.write_text(WEB_FONT.sub("", svg))


if __name__ == "__main__":
    main()
