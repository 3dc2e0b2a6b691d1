'''Half-written programs: each lab's stubs after every step, with and without a usual mistake.

The file `tests/steps/LAB/STEP.toml` holds the code that a student writes by following one step, and
the mistakes that the step's text or hints warn of. The programs and labels are model-written.

    edits = [["text that occurs exactly once in the lab's files", "its replacement"]]

    [code]
    "LAB/server.py" = """
    class Server:
        def put(self, request): ...
    """

    [mistakes.NAME]
    title = "The mistake, in one sentence."
    caught_by = "test_in_the_check_of_this_step"
    breaks = ["3"]
    edits = [["old", "new"]]

The program of a step is the stubs plus the changes of all steps up to it, in the order of their names.
`code` is merged into a file: a function or method replaces the one of the same name, an import goes
to the top, and anything else is added. `edits` apply after that. A mistake changes its step's program
in the same two ways, and its `breaks`, `safe`, `crashes` and `processes` are those of a mutant (see
`tests/mutants/mutants.py`).

To inspect a program or run other tests on it, write it to a directory:

    python -m tests.steps.programs raft 3A.4 DIRECTORY [MISTAKE]
    pytest DIRECTORY/raft
'''

from __future__ import annotations

import ast
import functools
import re
import sys
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path

import msgspec

from autograder.base.catalog import GIVEN, LABS
from autograder.cluster.runner.outcome import Outcome
from autograder.cluster.runner.runs import seeds_for
from autograder.testing import Verdict, suite_of
from tests.helpers import write_root
from tests.mutants.diagnosis import misdiagnosis
from tests.mutants.mutants import Edit, Mutant, Recipe
from tests.mutants.runner import HybridRunner

HERE = Path(__file__).parent
Files = Mapping[str, str]  # texts by their paths in a solution directory
_Definition = ast.FunctionDef | ast.AsyncFunctionDef | ast.ClassDef
# The edits that take the program of step 1 back to its first stage.
FIRST_STAGES = {
    "kv": [("raise PreconditionFailed(request.key)", "pass")],
    "lock": [
        ("await asyncio.sleep(POLL)\n                continue", "pass"),
        ("except PreconditionFailed:", "except KeyDoesNotExist:"),
    ],
}


class ProgramError(Exception):
    """A step or a mistake does not exist, or cannot be applied."""


class Change(msgspec.Struct, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """Code to merge into a program's files, and then replacements of their text."""

    code: dict[str, str] = {}
    edits: list[tuple[str, str]] = []


class Mistake(Change, frozen=True, kw_only=True):
    """A wrong way to do a step."""

    title: str
    caught_by: str
    breaks: list[str] = []
    safe: bool = False
    crashes: list[str] = []
    processes: bool = False


class StepFile(Change, frozen=True, kw_only=True):
    """The contents of a step's TOML file."""

    mistakes: dict[str, Mistake] = {}


@functools.cache
def step_files(lab: str) -> dict[str, StepFile]:
    """Return the file of each of a lab's steps by the step's name, in order."""
    paths = sorted((HERE / lab).glob("*.toml"), key=lambda path: _natural_order(path.stem))
    return {path.stem: _read(path) for path in paths}


def mistakes_of(lab: str) -> list[str]:
    """Return a lab's mistakes as `STEP/NAME`."""
    return [f"{step}/{name}" for step, file in step_files(lab).items() for name in file.mistakes]


@functools.cache
def program(lab: str, step: str, mistake: str = "") -> Files:
    """Return the student's files after all steps up to `step`, or raise `ProgramError`."""
    steps = step_files(lab)
    if step not in steps:
        raise ProgramError(f"{lab} has no step {step}")
    if mistake:
        if mistake not in steps[step].mistakes:
            raise ProgramError(f"step {step} of {lab} has no mistake {mistake}")
        return _apply(steps[step].mistakes[mistake], program(lab, step), f"{step}/{mistake}")
    if earlier := list(steps)[: list(steps).index(step)]:
        return _apply(steps[step], program(lab, earlier[-1]), step)
    stubs = {file: (GIVEN / file).read_text(encoding="utf-8") for file in LABS[lab].files}
    return _apply(steps[step], stubs, step)


def write_program(lab: str, step: str, root: Path, mistake: str = "") -> Path:
    """Write `program` into a solution directory, which may exist already, and return the directory."""
    return write_root(root, program(lab, step, mistake))


def first_stage(lab: str) -> Files:
    """Return the program with which the approach of a lab's first step begins."""
    return _apply(Change(edits=FIRST_STAGES[lab]), program(lab, "1"), lab)


def failures(runner: HybridRunner, lab: str, tests: Iterable[str], root: Path) -> Iterator[str]:
    """Run tests on a correct program, and describe each one that does not pass."""
    for test in tests:
        outcome = run_test(runner, lab, test, root)
        if outcome.verdict is not Verdict.PASS:
            yield f"{test} with seed {outcome.seed}: {outcome.seen}"


def survival(runner: HybridRunner, lab: str, step: str, name: str, root: Path) -> str:
    """Write a mistake into `root`, and return how it escaped its test, or "" if it was caught."""
    mistake = step_files(lab)[step].mistakes[name]
    write_program(lab, step, root, name)
    outcome = run_test(runner, lab, mistake.caught_by, root, inline=not mistake.processes)
    if outcome.verdict is not Verdict.FAIL:
        return f"{mistake.caught_by} is {outcome.verdict.name} {outcome.seen}".strip()
    flaw = misdiagnosis(_as_mutant(lab, step, name), outcome)
    return flaw and f"{mistake.caught_by} {flaw}: {outcome.seen}"


def run_test(runner: HybridRunner, lab: str, test: str, root: Path, inline: bool = True) -> Outcome:
    """Run a test with the first of the seeds that a student gets by default."""
    [seed] = seeds_for(test, None, 1)
    return runner.run(suite_of(lab, optional=True)[test], seed, root, inline=inline)


def _as_mutant(lab: str, step: str, name: str) -> Mutant:
    mistake = step_files(lab)[step].mistakes[name]
    right, wrong = program(lab, step), program(lab, step, name)
    edits = [Edit(file, right[file], wrong[file]) for file in right if right[file] != wrong[file]]
    labels = {field: getattr(mistake, field) for field in ("breaks", "safe", "crashes")}
    return Mutant(lab, name, Recipe(mistake.title, [mistake.caught_by], edits, **labels))


def _natural_order(name: str) -> list[str | int]:
    return [int(part) if part.isdigit() else part for part in re.split(r"(\d+)", name)]


def _read(path: Path) -> StepFile:
    try:
        return msgspec.toml.decode(path.read_bytes(), type=StepFile)
    except msgspec.DecodeError as error:
        raise ProgramError(f"{path}: {error}") from None


def _apply(change: Change, before: Files, name: str) -> Files:
    files = dict(before)
    for file, code in change.code.items():
        files[file] = _merge(files[file], code)
    for old, new in change.edits:
        if (count := sum(text.count(old) for text in files.values())) != 1:
            raise ProgramError(f"{name}: the text to replace occurs {count} times: {old!r}")
        files = {file: text.replace(old, new) for file, text in files.items()}
    for file, text in files.items():
        compile(text, f"{file} in {name}", "exec", dont_inherit=True)
    return files


def _merge(text: str, code: str) -> str:
    """Merge each statement of `code` into a module's text, and a known class member by member."""
    for statement in ast.parse(code).body:
        if isinstance(statement, ast.ClassDef) and _namesake(ast.parse(text).body, statement):
            for member in statement.body:
                owner = _namesake(ast.parse(text).body, statement)
                assert owner is not None
                text = _insert(text, owner.body, member, code)
        else:
            text = _insert(text, ast.parse(text).body, statement, code)
    return text


def _insert(text: str, body: list[ast.stmt], statement: ast.stmt, code: str) -> str:
    """Copy a statement of `code` into `body`, which is a module or a class in `text`."""
    lines, new = text.splitlines(keepends=True), f"{code}\n".splitlines(True)[_lines_of(statement)]
    if old := _namesake(body, statement):
        lines[_lines_of(old)] = new
    elif isinstance(statement, ast.Import | ast.ImportFrom):
        imports = [each for each in body if isinstance(each, ast.Import | ast.ImportFrom)]
        lines.insert(_lines_of((imports or body[:1])[-1]).stop, "".join(new))
    else:
        lines.insert(_lines_of(body[-1]).stop, "".join(["\n", *new]))
    return "".join(lines)


def _namesake(body: list[ast.stmt], statement: ast.stmt) -> _Definition | None:
    name = statement.name if isinstance(statement, _Definition) else None
    return next((old for old in body if isinstance(old, _Definition) and old.name == name), None)


def _lines_of(statement: ast.stmt) -> slice:
    first = min(node.lineno for node in [statement, *getattr(statement, "decorator_list", ())])
    return slice(first - 1, statement.end_lineno)


def main(arguments: list[str]) -> None:
    """Write the program of a step, or one of its mistakes, to a directory."""
    if len(arguments) not in (3, 4):
        raise SystemExit("usage: python -m tests.steps.programs LAB STEP DIRECTORY [MISTAKE]")
    lab, step, directory, *mistake = arguments
    try:
        write_program(lab, step, Path(directory), *mistake)
    except ProgramError as error:
        raise SystemExit(str(error)) from None


if __name__ == "__main__":
    main(sys.argv[1:])
