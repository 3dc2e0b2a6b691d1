"""Mutants: model-written wrong solutions, each a small edit of the reference that tests must catch.

Each mutant is a file `tests/mutants/LAB/NAME.toml`:

    title = "The bug, in one sentence."
    caught_by = ["test_that_must_fail"]
    breaks = ["3", "Log Matching"]

    [[edits]]
    file = "LAB/worker.py"
    old = "text that occurs exactly once in the solution"
    new = "its replacement"

`breaks` lists the rules that the bug breaks, by `Rule.key`, and a failure must cite one of them. At
least one test in `caught_by` must declare one of them with `@enforces`. A rule of a lower lab is
written as "raft: 6". These lists are model-labelled. A mutant with `safe = true` only stalls, wastes
or deviates, so no test of its suite may call it unsafe. If the bug itself causes an error in the program,
`crashes` lists the types of the exceptions, with "other" for an error without one, such as an
infinite loop.

A mutant that only hardening tests catch must pass all tests with points; see `test_core.py`.

With `processes = true`, the mutant never runs on the inline host. With `design = "NAME"`, the edits
apply to the alternative solution `tests/suites/designs/NAME` instead of the reference. A mutant for
tests on the student's own layers may edit a lower lab.

To inspect a mutant or run other tests on it, write it to a directory:

    python -m tests.mutants.mutants mapreduce/no_reassignment DIRECTORY
    pytest DIRECTORY/mapreduce
"""

from __future__ import annotations

import shutil
import sys
from pathlib import Path

import msgspec

from autograder.base.catalog import LABS, REPOSITORY, own_files
from autograder.cluster.runner.decorators import original_name

HERE = Path(__file__).parent
SOLUTIONS = REPOSITORY / "solutions"
DESIGNS = REPOSITORY / "tests" / "suites" / "designs"


class MutantError(Exception):
    """A mutant cannot be read or applied. The message names the mutant and the cause."""


class Edit(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A replacement of `old`, which must occur once, in a file of the solution directory."""

    file: str
    old: str
    new: str


class Recipe(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The contents of a mutant's TOML file."""

    title: str
    caught_by: list[str]
    edits: list[Edit]
    # Set for a mutant that would harm the test's own process, for example by leaking open files.
    processes: bool = False
    design: str = ""
    breaks: list[str] = []
    safe: bool = False
    crashes: list[str] = []


class Mutant(msgspec.Struct, frozen=True):
    """A wrong solution of a lab."""

    lab: str
    name: str
    recipe: Recipe

    def __str__(self) -> str:
        return f"{self.lab}/{self.name}"


def read(path: Path) -> Mutant:
    """Parse a mutant's file, or raise `MutantError`."""
    name = f"{path.parent.name}/{path.stem}"
    try:
        recipe = msgspec.toml.decode(path.read_bytes(), type=Recipe)
    except msgspec.DecodeError as error:
        raise MutantError(f"mutant {name}: {error}") from None
    mutant = Mutant(path.parent.name, path.stem, recipe)
    if not (recipe.title and recipe.caught_by and recipe.edits):
        raise MutantError(f"mutant {name} needs a title, a test in caught_by, and an edit")
    return mutant


def mutants_of(lab: str, folder: Path = HERE) -> list[Mutant]:
    """Return a lab's mutants, sorted by name."""
    return [read(path) for path in sorted((folder / lab).glob("*.toml"))]


def all_mutants() -> list[Mutant]:
    return [mutant for lab in LABS for mutant in mutants_of(lab)]


def apply(mutant: Mutant, solutions: Path, target: Path) -> Path:
    """Copy `solutions` to `target` and apply the mutant there, or raise `MutantError`."""
    edited = edited_files(mutant, solutions)
    ignore = shutil.ignore_patterns("__pycache__", "*.md")
    shutil.copytree(solutions, target, ignore=ignore, copy_function=shutil.copyfile)
    if design := mutant.recipe.design:
        shutil.copytree(DESIGNS / design, target, ignore=ignore, dirs_exist_ok=True)
    for file, text in edited.items():
        _check_syntax(file, text, mutant)
        (target / file).write_text(text, encoding="utf-8")
    return target


def edited_files(mutant: Mutant, solutions: Path) -> dict[str, str]:
    """Return the text of each file that a mutant changes, or raise `MutantError`."""
    design = mutant.recipe.design
    if design and not (DESIGNS / design / mutant.lab).is_dir():
        raise MutantError(f"mutant {mutant} edits {design}, which is no solution of its lab")
    is_on_own_layers = all(original_name(test) != test for test in mutant.recipe.caught_by)
    texts: dict[str, str] = {}
    for edit in mutant.recipe.edits:
        if edit.file not in (own_files() if is_on_own_layers else LABS[mutant.lab].files):
            raise MutantError(f"mutant {mutant} edits {edit.file}, which students do not write")
        root = DESIGNS / design if design and (DESIGNS / design / edit.file).exists() else solutions
        text = texts.get(edit.file) or (root / edit.file).read_text(encoding="utf-8")
        texts[edit.file] = _apply_edit(edit, text, mutant)
    return texts


def _apply_edit(edit: Edit, text: str, mutant: Mutant) -> str:
    if (count := text.count(edit.old)) != 1 or not edit.old:
        first_line = edit.old.strip().partition("\n")[0]
        raise MutantError(
            f"mutant {mutant} does not apply: in {edit.file}, the text to replace must occur once, "
            f"and occurs {count} times: {first_line!r}. Has the solution changed?"
        )
    return text.replace(edit.old, edit.new)


def _check_syntax(file: str, text: str, mutant: Mutant) -> None:
    try:
        compile(text, file, "exec", dont_inherit=True)
    except SyntaxError as error:
        raise MutantError(f"mutant {mutant} causes a syntax error in {file}: {error}") from None


def main(arguments: list[str]) -> None:
    """Write the mutant `LAB/NAME` to a new directory."""
    if len(arguments) != 2:
        raise SystemExit("usage: python -m tests.mutants.mutants LAB/NAME DIRECTORY")
    name, directory = arguments
    try:
        found = next(mutant for mutant in all_mutants() if str(mutant) == name)
        apply(found, SOLUTIONS, Path(directory))
    except StopIteration:
        raise SystemExit(f"there is no mutant {name}") from None
    except (MutantError, FileExistsError) as error:
        raise SystemExit(str(error)) from None


if __name__ == "__main__":
    main(sys.argv[1:])
