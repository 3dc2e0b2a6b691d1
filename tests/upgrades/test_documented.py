"""The Python names, commands and options in the user docs of 95f45b68 and 5eaeed2d still exist.

The two lists record what those docs show, so never change a line to follow a rename.
"""

from __future__ import annotations

import inspect
import pkgutil
import re
from pathlib import Path

import click
import pytest

from autograder.__main__ import autograder
from autograder.base.catalog import REPOSITORY

HERE = Path(__file__).parent
# Each line is a `module`, a `module:name.member`, or a `file.py:Class` in `book/programs`.
NAMES = (HERE / "documented_names.txt").read_text(encoding="utf-8").split()
# Each line is a command, followed by its options.
COMMANDS = (HERE / "documented_commands.txt").read_text(encoding="utf-8").splitlines()


def exists(name: str) -> bool:
    module, _, path = name.partition(":")
    if module.endswith(".py"):  # only a node can import it
        source = (REPOSITORY / "book/programs" / module).read_text(encoding="utf-8")
        return bool(re.search(rf"^(class |def |async def )?{path}\b", source, re.MULTILINE))
    parent, _, member = path.rpartition(".")
    owner = pkgutil.resolve_name(f"{module}:{parent}")
    return not member or hasattr(owner, member) or member in instance_attributes(owner)


def instance_attributes(owner: object) -> set[str]:
    """Return the attributes that a class annotates, or that its constructor mentions."""
    names: set[str] = set()
    for cls in getattr(owner, "__mro__", ()):
        names.update(inspect.get_annotations(cls))
        if inspect.isfunction(cls.__init__):
            names.update(cls.__init__.__code__.co_names)
    return names


@pytest.mark.slow
def test_every_documented_name_exists() -> None:
    assert [name for name in NAMES if not exists(name)] == []


@pytest.mark.parametrize("line", COMMANDS, ids=lambda line: line.partition(" -")[0])
def test_a_documented_command_has_its_options(line: str, pytestconfig: pytest.Config) -> None:
    program, *words = line.split()
    options = {word for word in words if word.startswith("-")}
    if program == "pytest":
        for option in options:
            pytestconfig.getoption(option)  # raises `ValueError` for an unknown option
        return
    command: click.Command | None = autograder
    for name in (word for word in words if word not in options):
        assert isinstance(command, click.Group)
        command = command.get_command(click.Context(command), name)
    assert command is not None
    assert options <= {name for each in command.params for name in each.opts + each.secondary_opts}
