"""Command groups that import a subcommand's module only when it is needed."""

from __future__ import annotations

import importlib
from collections.abc import Mapping
from typing import Any

import click


class LazyGroup(click.Group):
    """A group that imports a subcommand only to run it or to list it in the group's help.

    `targets` maps each subcommand's name to its location, written as `"package.module:function"`.
    """

    def __init__(self, *arguments: Any, targets: Mapping[str, str], **settings: Any) -> None:
        super().__init__(*arguments, **settings)
        self._targets = targets

    def list_commands(self, context: click.Context) -> list[str]:
        return sorted(self._targets)

    def get_command(self, context: click.Context, name: str) -> click.Command | None:
        if name not in self._targets:
            return None
        module, _, function = self._targets[name].partition(":")
        command: click.Command = getattr(importlib.import_module(module), function)
        return command


class SectionedGroup(LazyGroup):
    """A `LazyGroup` whose help lists the subcommands under headings, without importing them.

    `sections` maps each heading to its subcommands, in order. A subcommand has its location within
    `autograder.cli`, and its summary.
    """

    def __init__(
        self,
        *arguments: Any,
        sections: Mapping[str, Mapping[str, tuple[str, str]]],
        **settings: Any,
    ) -> None:
        targets = {
            name: f"autograder.cli.{location}"
            for commands in sections.values()
            for name, (location, _) in commands.items()
        }
        super().__init__(*arguments, targets=targets, **settings)
        self._sections = sections

    def format_commands(self, context: click.Context, formatter: click.HelpFormatter) -> None:
        width = max(map(len, self._targets))  # aligns the summaries of all sections
        for heading, commands in self._sections.items():
            with formatter.section(heading):
                formatter.write_dl(
                    [(name.ljust(width), summary) for name, (_, summary) in commands.items()]
                )
