"""A reader who follows a page of the instructors' guide literally, and checks what the page shows.

It acts on three kinds of block, in the page's order:

- A `code-block` whose caption is a file's name is saved as that file.
- In a `console` block, each line that starts with `$` is run, and the lines below it are its output.
- A `csv-table` whose title is a file's name shows the columns of that file that its header names.

On a page with tabs, it skips the blocks in all tabs but its own.
`make snapshots` writes the actual outputs and tables into the page.
"""

from __future__ import annotations

import csv
import difflib
import fcntl
import io
import re
import shlex
import subprocess
from dataclasses import dataclass, field
from pathlib import Path

import pytest

from autograder.base.catalog import REPOSITORY
from autograder.cluster.sandbox import SANDBOX_LEVELS
from autograder.report.summary import confinement
from tests.course.classes import PRELOAD, environment
from tests.course.fork_server import run_python

Result = subprocess.CompletedProcess[str]

BLOCK = re.compile(r"^```([^\n]*)\n((?::[^\n]*\n)+\n)?(.*?)^```$", re.MULTILINE | re.DOTALL)
TAB = re.compile(r"^:::\{tab-item\} ([^\n]*)\n.*?^:::$", re.MULTILINE | re.DOTALL)
PRELOADS = {"autograder": PRELOAD, "nbgrader": "tests.course.preload_nbgrader"}
SECRET = "0123456789abcdef" * 4  # replaces each new secret, so that the seeds are always the same
# The guide omits the lines that only show progress.
PROGRESS = re.compile(
    r"^(\S+: (already )?graded|\d+ of \d+ done|.*\] \d+ of \d+ graded)\n", re.MULTILINE
)


def follow(page: str, directory: Path, config: pytest.Config, tab: str = "") -> list[Result]:
    """Follow a page in a directory, and return the result of each command, whose text is in `args`.

    `tab` is the title of the tab to select in each set of tabs.
    """
    file, reader = REPOSITORY / "book" / f"{page}.md", _Reader(directory)
    shown = file.read_text(encoding="utf-8")
    assert tab in (TAB.findall(shown) or [""]), f"{file.name} has no tab {tab!r}"
    blocks = [reader.follow_block(each) for each in _visible_blocks(shown, tab)]
    if config.option.update_snapshots:
        _update(file, tab, blocks)
    elif (actual := _with_blocks(shown, tab, blocks)) != shown:
        diff = "\n".join(difflib.unified_diff(shown.splitlines(), actual.splitlines(), lineterm=""))
        pytest.fail(f"{file.name} is out of date; `make snapshots` updates it.\n{diff}")
    return reader.results


def _visible_blocks(text: str, tab: str) -> list[re.Match[str]]:
    hidden = [range(*each.span()) for each in TAB.finditer(text) if each[1] != tab]
    return [each for each in BLOCK.finditer(text) if all(each.start() not in e for e in hidden)]


def _with_blocks(text: str, tab: str, blocks: list[str]) -> str:
    """Return a page with new texts for the blocks that are visible with a tab."""
    for old, new in reversed(list(zip(_visible_blocks(text, tab), blocks, strict=True))):
        text = text[: old.start()] + new + text[old.end() :]
    return text


def _update(file: Path, tab: str, blocks: list[str]) -> None:
    """Write the blocks into the page's latest text, which the test of another tab may have changed."""
    with file.open("r+", encoding="utf-8") as page:
        fcntl.flock(page, fcntl.LOCK_EX)
        text = _with_blocks(page.read(), tab, blocks)
        page.seek(0)
        page.write(text)
        page.truncate()


@dataclass
class _Reader:
    directory: Path
    results: list[Result] = field(default_factory=list)

    def follow_block(self, block: re.Match[str]) -> str:
        """Act on a block, and return the text that it should have."""
        kind, options, body = block.groups("")
        if caption := re.search(r"^:caption: (\S+)$", options, re.MULTILINE):
            (self.directory / caption[1]).write_text(body, encoding="utf-8")
        elif kind == "console" and body.startswith("$ "):
            commands = re.findall(r"^\$ (.*)", body, re.MULTILINE)
            body = "".join(f"$ {command}\n{self._output_of(command)}" for command in commands)
        elif kind.startswith("{csv-table} "):
            body = _columns(self.directory / kind.split()[1], next(csv.reader(body.splitlines())))
        return f"```{kind}\n{options}{body}```"

    def _output_of(self, command: str) -> str:
        result = _run(command, self.directory)
        assert "Traceback" not in result.stdout, result.stdout
        self.results.append(Result(command, result.returncode, result.stdout, ""))
        output = PROGRESS.sub("", result.stdout).replace(f"{self.directory}/", "")
        output = re.sub(r"\d+ files for", "… files for", output)  # any new module would change it
        for level in SANDBOX_LEVELS:  # it depends on the machine
            output = output.replace(confinement(level), confinement("namespaces"))
        return "".join(f"{line.rstrip()}\n" for line in output.splitlines())


def _run(command: str, directory: Path) -> Result:
    words, env = (
        shlex.split(command),
        environment(COLUMNS="80", AUTOGRADER_SECRET="", FIXED_SECRET=SECRET),
    )
    if preload := PRELOADS.get(words[0]):
        return run_python(preload, ["-m", *words], directory, env, merge_output=True)
    return subprocess.run(
        ["bash", "-c", command],
        cwd=directory, env=env, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=True,
    )  # fmt: skip


def _columns(file: Path, header: list[str]) -> str:
    with file.open(encoding="utf-8-sig", newline="") as table:
        rows = [[row[name].strip() for name in header] for row in csv.DictReader(table)]
    text = io.StringIO()
    csv.writer(text, lineterminator="\n").writerows([header, *rows])
    return text.getvalue()
