"""The project's import graph, which tells the book which files a cached result depends on."""

from __future__ import annotations

import ast
import functools
import re
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path

from autograder.base.catalog import LABS, REPOSITORY, diagram_modules

SOLUTION_DIRS = ("labs", "solutions")  # their subdirectories are imported under the labs' names
SOURCE_DIRS = ("autograder", "book", "labs", "solutions", "tests")
# A string that names a module for a dynamic import, such as "package.module:function".
_MODULE_IN_STRING = re.compile(r"""["']((?:autograder|labs)(?:\.\w+)+)(?::\w+)?["']""")
# The modules that import a part of every lab's suite, and the parts that they import.
_FOUND_BY_CONVENTION = {
    "autograder.suites.diagrams": [*diagram_modules().values()],
    "autograder.suites.seeds": [f"autograder.suites.{lab}" for lab in LABS],
}
# The fields of statements that hold other statements.
_STATEMENT_FIELDS = ("body", "orelse", "finalbody", "handlers", "cases")
# Files with other suffixes count as data of the modules in the same directory.
_NON_DATA_SUFFIXES = (".py", ".pyc", ".md", ".ipynb", ".yml")


def project_files(project: Path) -> list[Path]:
    """Return the relative paths of the project's Python files, except sample student code in tests."""
    paths = [
        path.relative_to(project) for top in SOURCE_DIRS for path in project.glob(f"{top}/**/*.py")
    ]
    return sorted(path for path in paths if not _is_test_input(path))


def _is_test_input(path: Path) -> bool:
    """Return whether a file is an attack or part of a test's solution directory."""
    return path.parts[0] == "tests" and ("root" in path.parts or path.parts[1] == "attacks")


def module_name(path: Path) -> str:
    """Return the dotted name under which a file is imported."""
    parts = list(path.with_suffix("").parts)
    if parts[0] in SOLUTION_DIRS and len(parts) > 2 and parts[1] in LABS:
        parts = parts[1:]
    return ".".join(parts[:-1] if parts[-1] == "__init__" else parts)


def imports_of(path: Path, project: Path, modules: set[str]) -> set[str]:
    """Return the modules that a file imports anywhere, except under `if TYPE_CHECKING`."""
    return imported(parsed(project / path), path, modules)


def parsed(file: Path) -> ast.Module:
    """Parse a Python file."""
    return ast.parse(file.read_text(encoding="utf-8"))


def imported(tree: ast.Module, path: Path, modules: set[str]) -> set[str]:
    """Return the modules that a parsed file imports."""
    return {
        name
        for statement in statements(tree)
        if isinstance(statement, ast.Import | ast.ImportFrom)
        for name in targets(statement, path, modules)
    }


def statements(node: ast.AST) -> Iterator[ast.AST]:
    """Yield a tree's statements recursively, skipping the bodies of `if TYPE_CHECKING`."""
    yield node
    skipped = isinstance(node, ast.If) and is_type_checking(node.test)
    for name in _STATEMENT_FIELDS[skipped:]:
        for child in getattr(node, name, ()):
            yield from statements(child)


def is_type_checking(test: ast.expr) -> bool:
    """Return whether a condition is `TYPE_CHECKING`."""
    return ast.unparse(test) in ("TYPE_CHECKING", "typing.TYPE_CHECKING")


def targets(node: ast.Import | ast.ImportFrom, path: Path, modules: set[str]) -> Iterator[str]:
    """Yield the modules that a statement imports: for `from a import b`, a.b if it is one, else a."""
    if isinstance(node, ast.Import):
        yield from (alias.name for alias in node.names)
        return
    package = path.parent.parts[: len(path.parent.parts) - node.level + 1] if node.level else ()
    base = ".".join([*package, *([node.module] if node.module else [])])
    for alias in node.names:
        yield full if (full := f"{base}.{alias.name}") in modules else base


# --- transitive dependencies ----------------------------------------------------------------------


def reached_from(names: Iterable[str], project: Path = REPOSITORY) -> set[Path]:
    """Return the files of the named modules and of everything that they import, even dynamically.

    Data files next to these modules, such as scripts and style sheets, are included.
    """
    files = modules_of(project)
    waiting, seen = [name for name in names if name in files], set[str]()
    while waiting:
        name = waiting.pop()
        if name not in seen:
            seen.add(name)
            waiting += imported_with(name, project)
    return set[Path]().union(*(with_data(name, project) for name in seen))


@functools.cache
def imported_with(name: str, project: Path) -> frozenset[str]:
    """Return a module's direct dependencies in the project, including its package."""
    files = modules_of(project)
    return _referenced_modules(files[name], project) | (files.keys() & {name.rpartition(".")[0]})


@functools.cache
def with_data(name: str, project: Path) -> frozenset[Path]:
    """Return a module's file and the data files in its directory."""
    file = project / modules_of(project)[name]
    return data_in(file.parent) | {file}


@functools.cache
def lab_files(lab: str, project: Path = REPOSITORY) -> frozenset[Path]:
    """Return the files that a lab's tests and game depend on: suite, programs, lab files and runner."""
    suite = f"autograder.suites.{lab}"
    tests = [name for name in modules_of(project) if name.rpartition(".")[0] == suite]
    folders = [
        project / top / name for name in lab_dependencies(lab, project) for top in SOLUTION_DIRS
    ]
    folders.append(project / "autograder" / "suites" / lab)
    files = {path for folder in folders for path in folder.rglob("*.py")}
    files |= {*project.glob(f"autograder/suites/{lab}/pictures/recordings/*.json")}
    reached = reached_from([*tests, "autograder.cluster.runner.runs"], project)
    suites = {each for path in reached for each in path.parents if each.parent.name == "suites"}
    # Suites refer to their programs by path instead of importing them.
    files |= {path for folder in suites for path in folder.glob("apps/*.py")}
    return frozenset(files | reached)


def lab_dependencies(lab: str, project: Path) -> set[str]:
    """Return the lab and every lab that its files or its suite import."""
    own = (f"{lab}.", f"autograder.suites.{lab}.")
    names = [name for name in modules_of(project) if name.startswith(own)]
    places = [path.relative_to(project).parts for path in reached_from(names, project)]
    return {lab} | {place[1] for place in places if place[0] in SOLUTION_DIRS and place[1] in LABS}


@functools.cache
def modules_of(project: Path) -> Mapping[str, Path]:
    """Return the project's modules by name. Lab modules are taken from `labs/`, not `solutions/`."""
    return {
        module_name(path): path for path in project_files(project) if path.parts[0] != "solutions"
    }


@functools.cache
def _referenced_modules(path: Path, project: Path) -> frozenset[str]:
    """Return the project's modules that a file imports or names in a string."""
    source, modules = (project / path).read_text(encoding="utf-8"), modules_of(project).keys()
    named = [*_MODULE_IN_STRING.findall(source), *_FOUND_BY_CONVENTION.get(module_name(path), ())]
    return frozenset({*named, *imported(ast.parse(source), path, set(modules))} & modules)


def string_literals(tree: ast.Module) -> set[str]:
    """Return all string constants in a syntax tree."""
    constants = (node.value for node in ast.walk(tree) if isinstance(node, ast.Constant))
    return {value for value in constants if isinstance(value, str)}


@functools.cache
def data_in(folder: Path) -> frozenset[Path]:
    """Return the data files in a directory, with the scripts and style sheets one level below it."""
    nested = [*folder.glob("*/*.js"), *folder.glob("*/*.css")]
    own = (path for path in nested if not path.with_name("__init__.py").exists())
    return frozenset(filter(is_data, [*folder.iterdir(), *own]))


def is_data(path: Path) -> bool:
    """Return whether a file counts as data of the modules in its directory."""
    return path.is_file() and path.suffix not in _NON_DATA_SUFFIXES
