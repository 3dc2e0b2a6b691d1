"""The entry point of `autograder COMMAND` and `python -m autograder COMMAND`."""

from __future__ import annotations

import os
import sys
from typing import Any

import click

from autograder.base.catalog import LabError, MissingSuite
from autograder.base.garbage import collect_less_often
from autograder.base.shell import WINDOWS, escape_unencodable_output
from autograder.base.version import current_version
from autograder.cli.lazy_group import SectionedGroup

# The commands by audience, in the order of `--help` and of the book's command reference.
SECTIONS = {
    "For students": {
        "start": "autograder.cli.handout:start_command",
        "next": "autograder.cli.next.command:next_command",
        "update": "autograder.cli.update:update_command",
        "labs": "autograder.cli.grade:labs_command",
        "grade": "autograder.cli.grade:grade_command",
        "explore": "autograder.cli.explore:explore_command",
    },
    "For instructors": {
        "handout": "autograder.cli.handout:handout_command",
        "new-lab": "autograder.cli.new_lab:new_lab_command",
        "add-lab": "autograder.cli.add_lab:add_lab_command",
        "secret": "autograder.cli.secret:secret",
        "import": "autograder.cli.import_:import_command",
        "grade-class": "autograder.cli.grade_class:grade_class_command",
        "confirm-time": "autograder.cli.confirm_time:confirm_time_command",
        "marks": "autograder.cli.marks:marks_command",
        "feedback": "autograder.cli.feedback:feedback_command",
        "class-report": "autograder.cli.feedback:class_report_command",
        "checkoff": "autograder.cli.checkoff:checkoff_command",
        "exam": "autograder.cli.exam:exam_command",
        "similarity": "autograder.cli.similarity:similarity_command",
        "gradescope": "autograder.cli.gradescope:gradescope_command",
    },
    "Running and testing real systems": {
        "kv": "autograder.cli.kv:kv",
        "store": "autograder.cli.store:store",
        "mapreduce": "autograder.cli.mapreduce.commands:mapreduce",
        "gossip": "autograder.cli.gossip:gossip",
        "check": "autograder.cli.check:check_command",
    },
    "For course authors": {"stubs": "autograder.cli.stubs:stubs_command"},
}
_WINDOWS_COMMANDS = (*SECTIONS["For students"], "check")
COMMANDS = {name: target for section in SECTIONS.values() for name, target in section.items()}


def _print_version(context: click.Context, option: click.Parameter, requested: bool) -> None:
    if requested:
        click.echo(f"autograder {current_version()}")
        context.exit()


@click.group(
    cls=SectionedGroup,
    targets=COMMANDS,
    sections=SECTIONS,
    context_settings={"help_option_names": ["-h", "--help"]},
)
@click.option(
    "--version",
    is_flag=True,
    is_eager=True,
    expose_value=False,
    callback=_print_version,
    help="Show the version and exit.",
)
def autograder(**options: Any) -> None:
    """Grade distributed systems labs, and run them as real services.

    Run `autograder COMMAND --help` for a command's options.
    """
    escape_unencodable_output()
    context = click.get_current_context()
    if WINDOWS and (name := context.invoked_subcommand) not in _WINDOWS_COMMANDS:
        message = f"`autograder {name}` does not run on Windows; use Linux, macOS or WSL2."
        click.echo(f"Error: {message}", err=True)
        context.exit(2)


def _fix_hash_seed() -> None:
    """Restart Python with a fixed hash seed, so that sets of strings have the same order each time."""
    if not WINDOWS and "PYTHONHASHSEED" not in os.environ:
        environment = {**os.environ, "PYTHONHASHSEED": "1"}
        os.execve(sys.executable, [sys.executable, *sys.orig_argv[1:]], environment)


def main() -> None:
    """Run the command line."""
    if sys.argv[1:2] == ["explore"]:  # its nodes run in this process, and its runs must replay
        _fix_hash_seed()
    collect_less_often()
    try:
        autograder(prog_name="autograder")
    except (LabError, MissingSuite) as error:
        click.echo(f"Error: {error}", err=True)
        sys.exit(2)


if __name__ == "__main__":
    main()
