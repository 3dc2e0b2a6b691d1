"""Computes the key under which a chapter's cell outputs are cached.

The key covers the cells and the files that they depend on: imported modules, and the labs, example
programs, files and commands that they mention. Any word that could be such a mention counts as one,
because a false dependency only costs a rerun, while a missing one would leave a stale figure.
"""

from __future__ import annotations

import ast
import functools
import hashlib
import re
import sys
from collections.abc import Iterator
from pathlib import Path

from IPython.core.inputtransformer2 import TransformerManager

from autograder.base.catalog import LABS
from autograder.base.steps import STEPS_FILE
from book.tooling.import_graph import imported, lab_files, modules_of, reached_from, string_literals

CELL = re.compile(r"^```\{code-cell\}.*?\n(.*?)^```$", re.MULTILINE | re.DOTALL)
OPTION = re.compile(r"^:.*\n+", re.MULTILINE)
SKIPPED = "skip-execution"
IMPORTS = re.compile(r"^\s*(?:from|import) (\w+)", re.MULTILINE)
WORD, PATH = re.compile(r"\w+"), re.compile(r"\w[\w./]*")

PROGRAMS = "book/programs"
HELPERS = ("book", "book.tooling")  # the packages that may have a chapter's helper module
# Directories and suffixes of other files that cells mention: data files and mutants.
FILE_LOCATIONS = (("book", ""), ("tests/mutants", ".toml"))
# These files determine how cells run, and with which libraries.
ALWAYS = (
    "book/tooling/sphinx.py",
    "autograder/base/garbage.py",
    "book/browser/needs.py",
    "pyproject.toml",
    "autograder/_metadata/requirements.txt",
)


@functools.cache
def cache_key(chapter: Path) -> str:
    """Hash the cells of a chapter such as `book/kv.md` together with their dependencies."""
    project, code = chapter.parents[1], code_of(chapter)
    sha = hashlib.sha256(repr((sys.version, code)).encode())
    for file in sorted(dependencies(code, project)):
        sha.update(f"{file.relative_to(project)} {_digest(file)}\n".encode())
    return sha.hexdigest()[:16]


@functools.cache
def _digest(file: Path) -> str:
    return hashlib.sha256(file.read_bytes()).hexdigest()


def code_of(chapter: Path) -> str:
    """Return the code of the chapter's executed cells as plain Python."""
    cells = CELL.findall(chapter.read_text(encoding="utf-8"))
    executed = (OPTION.sub("", cell) for cell in cells if SKIPPED not in cell)
    transformer = TransformerManager()  # type: ignore[no-untyped-call]
    return "\n".join(map(transformer.transform_cell, executed))  # turns `%magic` into a call


def dependencies(code: str, project: Path) -> set[Path]:
    """Return the project's files that can affect the output of `code`."""
    modules = modules_of(project)
    needed = _imports(code, project)
    # A chapter's helper module, such as `book.tooling.service`, mentions labs and programs as a cell does.
    helpers = [modules[name] for name in needed if name.rpartition(".")[0] in HELPERS]
    code = "\n".join([code, *((project / path).read_text(encoding="utf-8") for path in helpers)])
    programs = _program_files({*WORD.findall(code)}, project)
    for program in programs:
        if program.suffix == ".py":
            needed |= _imports(program.read_text(encoding="utf-8"), project)
    labs = (
        _mentioned_labs({*WORD.findall(code)})
        | {name.partition(".")[0] for name in needed} & LABS.keys()
    )
    needed |= _command_modules(code)
    needed |= {name for name in modules if name.startswith("book.") and name.split(".")[-1] in labs}
    # pytest reads a lab's notebook, to warn about cells that were not run, and its list of steps.
    pytest_inputs = (
        project / "labs" / lab / name for lab in labs for name in (f"{lab}.ipynb", STEPS_FILE)
    )
    return {
        *(path for path in pytest_inputs if "autograder.plugin" in needed and path.exists()),
        *(path for name in ALWAYS if (path := project / name).exists()),
        *_figure_assets(project),
        *programs,
        *_mentioned_files(code, project),
        *reached_from(needed, project),
        *(path for lab in labs for path in lab_files(lab, project)),
    }


def _parse(code: str) -> ast.Module:
    """Parse code. Invalid code counts as empty, since its run fails and is not cached."""
    try:
        return ast.parse(code)
    except SyntaxError:
        return ast.Module([], [])


def _imports(code: str, project: Path) -> set[str]:
    return imported(_parse(code), Path("cell.py"), {*modules_of(project)})


def _command_modules(code: str) -> set[str]:
    """Return the entry modules of mentioned commands, such as `python -m autograder` or `pytest`."""
    strings = string_literals(_parse(code))
    return {f"{text}.__main__" for text in strings} | (
        {"autograder.plugin"} if "pytest" in strings else set()
    )


def _mentioned_labs(words: set[str]) -> set[str]:
    """Return the mentioned labs, or all labs if the code could mean any of them."""
    named = words & LABS.keys()
    unknown = "LABS" in words or ("solutions" in words and not named)
    return {*LABS} if unknown else named


def _program_files(words: set[str], project: Path) -> set[Path]:
    """Return the files of the mentioned example programs and of the programs that they import."""
    directories = {path.name: path for path in (project / PROGRAMS).glob("*") if path.is_dir()}
    pending, found = words & directories.keys(), set[Path]()
    while pending:
        files = {path for path in directories.pop(pending.pop()).rglob("*") if _is_source(path)}
        found |= files
        code = [path.read_text(encoding="utf-8") for path in files if path.suffix == ".py"]
        pending = (pending | {*IMPORTS.findall("\n".join(code))}) & directories.keys()
    return found


def _is_source(path: Path) -> bool:
    return path.is_file() and "__pycache__" not in path.parts


def _mentioned_files(code: str, project: Path) -> Iterator[Path]:
    for name in {*PATH.findall(code)}:
        for directory, suffix in FILE_LOCATIONS:
            path = project / directory / f"{name}{suffix}"
            if path.is_file():
                yield path


def _figure_assets(project: Path) -> set[Path]:
    """Return the styles and scripts that figures embed. Those in `_config.yml` belong to the pages."""
    settings = (project / "_config.yml").read_text(encoding="utf-8")
    return {path for path in (project / "book/static").glob("*") if path.name not in settings}
