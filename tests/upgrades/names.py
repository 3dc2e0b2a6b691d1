"""The public interface of a release: commands, options, imports, signatures, lab files and tests.

At a release, `python -m tests.upgrades.names` adds this checkout's interface to `released.json`.

The interface is a tree whose leaves are lists of parameters. An optional parameter ends in `=`, and
one that can be passed by position starts with that position, as in `1:dest`.
"""

from __future__ import annotations

import importlib
import inspect
import json
import re
from collections.abc import Iterator
from importlib.util import find_spec
from pathlib import Path
from typing import Any

import click
import msgspec
import pytest

from autograder import plugin
from autograder.__main__ import autograder
from autograder.catalog import LABS, REPOSITORY
from autograder.grading.tests import list_tests

RELEASED = Path(__file__).with_name("released.json")
Tree = dict[str, Any]

_PAGES = ("README.md", "docs/*.md", "book/*.md", "labs/*/README.md")
_IMPORT = re.compile(
    r"^from ((?:labs\.node|autograder|book)[\w.]*) import (?:\(([^)]*)\)|(.*))$", re.M
)
# Modules whose whole `__all__` is public.
_PUBLIC_MODULES = ("labs.node", "autograder.notebook", "autograder.checkers", "autograder.testing")
# Classes that a test or a chapter uses without importing them, such as `cluster.network`.
_REACHABLE = {
    "autograder.cluster": {"Cluster"},
    "autograder.cluster.disk": {"SimulatedDisk"},
    "autograder.cluster.member": {"Member"},
    "autograder.cluster.network": {"Network"},
    "autograder.cluster.sessions": {"Session"},
    "autograder.cluster.trace": {"Trace"},
}


def current_interface(released: Tree) -> Tree:
    """Return this checkout's interface, including the `released` imports that still exist."""
    makefile = (REPOSITORY / "Makefile").read_text(encoding="utf-8")
    context = click.Context(autograder, info_name="autograder")
    return {
        "commands": dict(sorted(_commands(autograder, context))),
        "pytest": _pytest_options(),
        "make": {name: [] for name in re.findall(r"^([a-z-]+):", makefile, re.M)},
        "imports": {
            module: _members(module, names)
            for module, names in sorted(_imports(released).items())
            if find_spec(module) is not None
        },
        "files": {lab.name: list(lab.files) for lab in LABS.values()},
        "tests": {lab.name: [test.name for test in list_tests(lab)] for lab in LABS.values()},
    }


def _commands(command: click.Command, context: click.Context) -> Iterator[tuple[str, list[str]]]:
    if isinstance(command, click.Group):
        for name in command.list_commands(context):
            if (inner := command.get_command(context, name)) is not None:
                yield from _commands(inner, click.Context(inner, context, info_name=name))
        return
    parameters = [
        option + "=" if isinstance(each, click.Option) or not each.required else option
        for each in command.params
        for option in (each.opts if isinstance(each, click.Option) else [each.human_readable_name])
    ]
    yield context.command_path, parameters


def _pytest_options() -> list[str]:
    parser = pytest.Parser(_ispytest=True)
    plugin.pytest_addoption(parser)
    return [
        f"{name}=" for option in parser.getgroup("autograder").options for name in option.names()
    ]


def _imports(released: Tree) -> dict[str, set[str]]:
    """Return the names to record, by module."""
    found = {module: {*names} for module, names in released.get("imports", {}).items()}
    for module, names in _REACHABLE.items():
        found.setdefault(module, set()).update(names)
    for module in _PUBLIC_MODULES:
        found.setdefault(module, set()).update(importlib.import_module(module).__all__)
    for pattern in _PAGES:
        for page in REPOSITORY.glob(pattern):
            for module, several, one in _IMPORT.findall(page.read_text(encoding="utf-8")):
                found.setdefault(module, set()).update(re.findall(r"\w+", several or one))
    return found


def _members(module_name: str, names: set[str]) -> Tree:
    module = __import__(module_name, fromlist=sorted(names))  # also imports named submodules
    found = {name: _describe(getattr(module, name)) for name in names if hasattr(module, name)}
    for name in _REACHABLE.get(module_name, set()) & found.keys():
        found[name].pop("__init__", None)  # only the cluster creates these objects
    return found


def _describe(value: Any) -> Any:
    """Return a function's parameters, or those of each public routine of a class or module."""
    if inspect.isroutine(value):
        return _parameters(value)
    if inspect.ismodule(value):
        return {
            name: _parameters(each)
            for name, each in inspect.getmembers(value, inspect.isfunction)
            if each.__module__ == value.__name__ and name[0] != "_"
        }
    if inspect.isclass(value) and _is_ours(value):
        names = {name for base in value.__mro__ if _is_ours(base) for name in vars(base)}
        has_fields = issubclass(value, tuple | msgspec.Struct)  # these have no `__init__`
        constructor = {"__new__": _parameters(value)} if has_fields else {}
        return constructor | {
            name: _parameters(each)
            for name in sorted(names)
            if name == "__init__" or name[0] != "_"
            if inspect.isroutine(each := getattr(value, name, None))
        }
    return []


def _is_ours(cls: type) -> bool:
    return cls.__module__.startswith(("labs.", "autograder.", "book."))


def _parameters(function: Any) -> list[str]:
    found = []
    for position, each in enumerate(inspect.signature(function).parameters.values()):
        if each.kind in (each.VAR_POSITIONAL, each.VAR_KEYWORD):
            found.append("*=" if each.kind is each.VAR_POSITIONAL else "**=")
        else:
            prefix = "" if each.kind is each.KEYWORD_ONLY else f"{position}:"
            found.append(prefix + each.name + ("" if each.default is each.empty else "="))
    return found


def breaking_changes(before: Any, now: Any, place: str = "") -> Iterator[str]:
    """Yield each name that is gone, and each parameter that moved or is newly required."""
    if isinstance(before, dict):
        for name, inner in before.items():
            where = f"{place}: {name}" if place else name
            if name not in now:
                yield f"{where} is gone"
            else:
                yield from breaking_changes(inner, now[name], where)
        return
    accepted = {name.rstrip("=") for name in now}
    accepted |= {re.sub(r"^\d+:", "", name) for name in accepted}
    yield from (f"{place}: {name} is gone" for name in before if name.rstrip("=") not in accepted)
    yield from (
        f"{place}: {name} is now required"
        for name in now
        if name[-1] != "=" and (name not in before or f"{name}=" in before)
    )


def _merge(before: Any, now: Any) -> Any:
    if isinstance(before, dict) and isinstance(now, dict):
        return before | {name: _merge(before.get(name), inner) for name, inner in now.items()}
    return list(dict.fromkeys([*before, *now])) if before else now


def _format(tree: Any, indent: str = "") -> str:
    """Return JSON with each list on one line."""
    if not tree or not isinstance(tree, dict):
        return json.dumps(tree, ensure_ascii=False)
    lines = (f'{indent} "{key}": {_format(tree[key], indent + " ")}' for key in sorted(tree))
    return "{\n" + ",\n".join(lines) + f"\n{indent}}}"


if __name__ == "__main__":
    recorded = json.loads(RELEASED.read_text(encoding="utf-8"))
    merged = _merge(recorded, current_interface(recorded))
    RELEASED.write_text(_format(merged) + "\n", encoding="utf-8")
