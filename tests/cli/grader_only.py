"""A script that runs commands as if only the project's required packages were installed.

Each argument is a command line. It runs these and every command's `--help`, and prints their exit codes
and outputs as JSON. An unexpected exception ends the script.
"""

import json
import sys
import tomllib
from importlib.metadata import packages_distributions, requires

import click
from click.testing import CliRunner
from packaging.requirements import Requirement
from packaging.utils import canonicalize_name

from autograder.base.project import metadata_path


def with_dependencies(requirements):
    for each in map(Requirement, requirements or ()):
        if not each.marker or each.marker.evaluate({"extra": ""}):
            yield canonicalize_name(each.name)
            yield from with_dependencies(requires(each.name))


def hide_optional_packages():
    project = tomllib.loads(metadata_path("pyproject.toml").read_text("utf-8"))["project"]
    required = {"pip", project["name"], *with_dependencies(project["dependencies"])}
    for module, distributions in packages_distributions().items():
        if required.isdisjoint(map(canonicalize_name, distributions)):
            sys.modules.setdefault(module, None)


def help_lines(command, prefix=""):
    yield f"{prefix}--help"
    context = click.Context(command)
    for name in command.list_commands(context) if isinstance(command, click.Group) else ():
        yield from help_lines(command.get_command(context, name), f"{prefix}{name} ")


if __name__ == "__main__":
    hide_optional_packages()
    from autograder.__main__ import autograder

    lines = [*help_lines(autograder), *sys.argv[1:]]
    runs = {line: CliRunner().invoke(autograder, line, catch_exceptions=False) for line in lines}
    print(json.dumps({line: [run.exit_code, run.output] for line, run in runs.items()}))
