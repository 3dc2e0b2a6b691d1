"""`make quick`: the tests nearest to what has changed, for a minute.

What has changed differs from main, or is not committed yet. Nearest are, in this order: tests that have
changed; whether the suites of labs are whole; these suites, on the solutions; tests that name a changed
file or module; tests in a folder of the same name; mutants of labs.
"""

from __future__ import annotations

import subprocess
import sys
from collections.abc import Iterator, Sequence
from itertools import pairwise
from pathlib import Path

from autograder.catalog import LABS, REPOSITORY
from autograder.sources import name_of
from tests.minutes import UNFINISHED

MUTANTS = "tests/mutants/test_mutants.py"
WHOLE = "tests/suites/test_whole.py"
ABOVE_LABS = ("labs", "solutions", "suites")  # folders that have one for each lab
OPTIONS = (
    "--minutes",
    "1",
    "--maxschedchunk",
    "2",
)  # in small parts, so that the nearest come first


def git(*arguments: str) -> list[str]:
    """The lines that a command of git prints; none if it fails."""
    command = ["git", *arguments]
    done = subprocess.run(command, cwd=REPOSITORY, capture_output=True, text=True)
    return done.stdout.splitlines()


def changed() -> list[Path]:
    """The files that have changed, relative to the project; none that are gone."""
    base = git("merge-base", "HEAD", "main") or ["HEAD"]
    names = git("diff", "--name-only", *base) + git("ls-files", "--others", "--exclude-standard")
    return [Path(name) for name in names if (REPOSITORY / name).exists()]


def nearest(files: Sequence[Path], tests: dict[Path, str]) -> list[str]:
    """What pytest is to run, given the texts of all files of tests."""
    labs = [lab for file in files for lab in labs_of(file)]
    signs = [sign_of(file) for file in files]
    folders = {folder for file in files for folder in folders_of(file)}
    found = [
        *(test for test in tests if test in files),
        *([WHOLE] if labs else []),
        *(f"solutions/{lab}" for lab in labs),
        *(test for test, text in tests.items() if any(sign in text for sign in signs)),
        *(test for test in tests if test.parent.name in folders),
        *([MUTANTS] if labs else []),
    ]
    return list(dict.fromkeys(map(str, found)))


def labs_of(file: Path) -> Iterator[str]:
    """The lab that a file belongs to, if there is one."""
    return (lab for above, lab in pairwise(file.parts) if above in ABOVE_LABS and lab in LABS)


def folders_of(file: Path) -> tuple[str, ...]:
    """The folders below tests/ in which a file is tested, if they are there."""
    return file.parts[1:2] if file.parts[0] == "tests" else file.parts[:-1]


def sign_of(file: Path) -> str:
    """What tests of a file write: the name of a module, or that of another file."""
    return name_of(file) if file.suffix == ".py" else file.name


def main(options: list[str]) -> int:
    """Run them; the exit code of pytest, but that time may end."""
    tests = sorted((REPOSITORY / "tests").rglob("test_*.py"))
    texts = {test.relative_to(REPOSITORY): test.read_text(encoding="utf-8") for test in tests}
    if not (chosen := nearest(changed(), texts)):
        print("Nothing has changed that a test is near to: `make test` runs all.")
        return 0
    code = subprocess.call([sys.executable, "-m", "pytest", *OPTIONS, *options, *chosen])
    left = len(texts.keys() - set(map(Path, chosen)))
    print(f"Left out: {left} files of tests that are not near to a change. `make test` runs all.")
    return 0 if code == UNFINISHED else code


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
