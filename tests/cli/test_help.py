"""Tests of `autograder --help` and of the book's command reference."""

from __future__ import annotations

import argparse
import re
import subprocess
import sys
from collections.abc import Iterator

import click
import pytest
from click.testing import CliRunner
from docutils import nodes

from autograder import plugin
from autograder.__main__ import SECTIONS, autograder
from autograder.base.catalog import REPOSITORY
from book.tooling.cli_reference import command_sections, pytest_options


def all_commands(group: click.Group, path: str) -> Iterator[tuple[str, click.Command]]:
    context = click.Context(group)
    for name in group.list_commands(context):
        command = group.get_command(context, name)
        assert command is not None
        yield f"{path} {name}", command
        if isinstance(command, click.Group):
            yield from all_commands(command, f"{path} {name}")


def visible_options(command: click.Command) -> list[click.Option]:
    return [p for p in command.params if isinstance(p, click.Option) and not p.hidden]


def listed_options(node: nodes.Element) -> set[str]:
    terms = " ".join(term.astext() for term in node.findall(nodes.term))
    return set(re.findall(r"(?<!\S)--?[\w-]+", terms))


def test_help_lists_each_command_once_under_its_audience() -> None:
    output = CliRunner().invoke(autograder, ["--help"]).output
    blocks = dict(re.findall(r"^(\S.*):\n((?:  .*\n)+)", output, re.MULTILINE))
    del blocks["Options"]
    listed = {title: re.findall(r"^  (\S+)", rows, re.MULTILINE) for title, rows in blocks.items()}
    assert listed == {title: [*names] for title, names in SECTIONS.items()}
    names = sorted(name for section in listed.values() for name in section)
    assert names == autograder.list_commands(click.Context(autograder))
    assert "..." not in "".join(blocks.values())


def test_help_gives_each_commands_own_summary() -> None:
    context = click.Context(autograder)
    for commands in SECTIONS.values():
        for name, (_, summary) in commands.items():
            assert summary == autograder.get_command(context, name).get_short_help_str(200)


@pytest.mark.parametrize(
    ("words", "unneeded"),
    [
        (["--help"], "msgspec"),
        (["check", "--model=register", "-"], "asyncio"),
        (["check", "--model=register", "-"], "autograder.checkers.transactions.judge"),
    ],
)
def test_a_command_imports_only_what_it_needs(words: list[str], unneeded: str) -> None:
    done = subprocess.run(
        [sys.executable, "-X", "importtime", "-m", "autograder", *words],
        input="{:process 0, :type :invoke, :f :read, :value nil}",
        cwd=REPOSITORY,
        capture_output=True,
        text=True,
        check=True,
    )
    imported = re.findall(r"\| +(\S+)$", done.stderr, re.MULTILINE)
    assert "click" in imported
    assert unneeded not in imported


def test_reference_has_every_command_and_option() -> None:
    sections = {
        section[0].astext(): section
        for audience in command_sections()
        for section in audience.findall(nodes.section, include_self=False)
    }
    commands = dict(all_commands(autograder, "autograder"))
    assert sections.keys() == commands.keys()
    for path, command in commands.items():
        names = {name for option in visible_options(command) for name in option.opts}
        assert names <= listed_options(sections[path]), path


def test_every_command_and_option_has_help() -> None:
    commands = dict(all_commands(autograder, "autograder"))
    assert [path for path, command in commands.items() if not command.help] == []
    assert [
        f"{path} {option.opts[0]}"
        for path, command in commands.items()
        for option in visible_options(command)
        if not option.help
    ] == []


def test_reference_has_every_visible_pytest_option() -> None:
    parser = pytest.Parser(_ispytest=True)
    plugin.pytest_addoption(parser)
    options = parser.getgroup("autograder").options
    visible = [option for option in options if option.attrs()["help"] != argparse.SUPPRESS]
    assert listed_options(pytest_options()) == {name for o in visible for name in o.names()}


def test_reference_page_uses_both_directives() -> None:
    page = (REPOSITORY / "book" / "cli_reference.md").read_text(encoding="utf-8")
    assert re.findall(r"^```\{(.+)\}", page, re.MULTILINE) == [
        "autograder-commands",
        "pytest-options",
    ]
