"""The Sphinx directives that generate the command reference from the commands' own help.

`autograder-commands` describes every `autograder` command, and `pytest-options` describes the
options that the autograder adds to pytest.
"""

from __future__ import annotations

import argparse
import inspect
import re
from collections.abc import Iterable, Iterator

import click
import pytest
from docutils import nodes
from sphinx.application import Sphinx
from sphinx.util.docutils import SphinxDirective

from autograder import plugin
from autograder.__main__ import SECTIONS, autograder
from autograder.base.catalog import REPOSITORY

# Code in help text: `quoted`, or a bare --option or --, which Sphinx would turn into a dash.
_CODE = re.compile(r"`([^`]+)`|(?<![\w-])(--[a-z-]*)")


def setup(app: Sphinx) -> dict[str, bool]:
    """Register the directives with Sphinx."""
    app.add_directive("autograder-commands", _Commands)
    app.add_directive("pytest-options", _PytestOptions)
    return {"parallel_read_safe": True, "parallel_write_safe": True}


class _Commands(SphinxDirective):
    def run(self) -> list[nodes.Node]:
        # Help texts quote defaults from all over the package.
        for path in (REPOSITORY / "autograder").rglob("*.py"):
            self.env.note_dependency(str(path))
        return [*command_sections()]


class _PytestOptions(SphinxDirective):
    def run(self) -> list[nodes.Node]:
        self.env.note_dependency(plugin.__file__)
        return [pytest_options()]


def command_sections() -> Iterator[nodes.section]:
    """Yield a section for each audience in `autograder --help`, with its commands."""
    context = click.Context(autograder, info_name="autograder")
    for heading, names in SECTIONS.items():
        yield _section(heading, _describe_subcommands(autograder, names, context))


def pytest_options() -> nodes.definition_list:
    """Return the list of the plugin's options, without the hidden ones."""
    parser = pytest.Parser(_ispytest=True)
    plugin.pytest_addoption(parser)
    rows = []
    for option in parser.getgroup("autograder").options:
        attrs, name = option.attrs(), option.names()[0]
        if attrs["help"] == argparse.SUPPRESS:
            continue
        if attrs.get("choices"):
            name += f" [{'|'.join(attrs['choices'])}]"
        elif attrs.get("nargs") != 0 and attrs.get("action") != "store_true":
            name += f" {attrs.get('metavar') or option.dest.upper()}"
        rows.append((name, f"{attrs['help'][0].upper()}{attrs['help'][1:]}."))
    return _option_list(rows)


def _describe_subcommands(
    group: click.Group, names: Iterable[str], parent: click.Context
) -> Iterator[nodes.section]:
    for name in names:
        command = group.get_command(parent, name)
        assert command is not None
        context = click.Context(command, parent, info_name=name, **command.context_settings)
        yield _section(context.command_path, _describe(command, context))
        if isinstance(command, click.Group):
            yield from _describe_subcommands(command, command.list_commands(context), context)


def _describe(command: click.Command, context: click.Context) -> Iterator[nodes.Node]:
    """Yield a command's usage, description and options."""
    usage = " ".join([context.command_path, *command.collect_usage_pieces(context)])
    yield nodes.literal_block(usage, usage, language="text")
    yield from _paragraphs(command.help or "")
    options = [param for param in command.params if isinstance(param, click.Option)]
    if rows := [row for option in options if (row := option.get_help_record(context))]:
        yield _option_list(rows)
    yield from _paragraphs(command.epilog or "")


def _paragraphs(text: str) -> Iterator[nodes.Node]:
    """Convert help text, in which a form feed ends the text and a backspace disables wrapping."""
    for block in filter(None, inspect.cleandoc(text.partition("\f")[0]).split("\n\n")):
        if block.startswith("\b\n"):
            yield nodes.literal_block(block, block.removeprefix("\b\n"), language="text")
        else:
            yield _paragraph(block)


def _paragraph(text: str) -> nodes.paragraph:
    paragraph, end = nodes.paragraph(), 0
    for match in _CODE.finditer(text):
        paragraph += nodes.Text(text[end : match.start()])
        paragraph += nodes.literal(text=match[1] or match[2])
        end = match.end()
    paragraph += nodes.Text(text[end:])
    return paragraph


def _option_list(rows: Iterable[tuple[str, str]]) -> nodes.definition_list:
    options = nodes.definition_list(classes=["simple"])
    for signature, description in rows:
        term = nodes.term("", "", nodes.literal(text=signature))
        options += nodes.definition_list_item(
            "", term, nodes.definition("", _paragraph(description))
        )
    return options


def _section(title: str, body: Iterable[nodes.Node]) -> nodes.section:
    return nodes.section("", nodes.title(text=title), *body, ids=[nodes.make_id(title)])
