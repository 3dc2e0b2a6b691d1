"""The entry point of `autograder COMMAND` and `python -m autograder COMMAND`."""

from __future__ import annotations

import os
import sys
from typing import Any

import click

from autograder.base.catalog import LabError, MissingSuite
from autograder.base.garbage import collect_less_often
from autograder.base.shell import WINDOWS, escape_unencodable_output
from autograder.cli.lazy_group import SectionedGroup

# The commands by audience, in the order of `--help` and of the book's command reference. Each has its
# location in `autograder.cli`, and the first sentence of its docstring, so that `--help` imports none.
SECTIONS = {
    "For students": {
        "start": ("handout:start_command", "Create a directory in which to work on the labs."),
        "next": ("next.command:next_command", "Show your next step, or why it fails."),
        "update": (
            "update:update_command",
            "Refresh your labs from the installed version, and keep your work.",
        ),
        "labs": ("grade:labs_command", "List the labs, or the tests, points and files of LAB."),
        "grade": ("grade:grade_command", "Grade your labs and print a report."),
        "explore": (
            "explore:explore_command",
            "Find the fewest faults that break your program in a small scenario.",
        ),
    },
    "For instructors": {
        "handout": ("handout:handout_command", "Export the labs and the autograder for students."),
        "new-lab": ("new_lab:new_lab_command", "Create a small working lab to edit into your own."),
        "add-lab": ("add_lab:add_lab_command", "Add labs to an existing nbgrader course."),
        "secret": ("secret:secret", "Create a course secret or show its fingerprint."),
        "import": (
            "import_:import_command",
            "Sort downloaded submissions into one directory per student.",
        ),
        "grade-class": (
            "grade_class:grade_class_command",
            "Grade every student's submission for one lab.",
        ),
        "confirm-time": (
            "confirm_time:confirm_time_command",
            "Release a held grade by confirming the student's files and time.",
        ),
        "marks": (
            "marks:marks_command",
            "Write a lab's grades into a gradebook, for upload to the platform that exported it.",
        ),
        "feedback": (
            "feedback:feedback_command",
            "Pack the students' reports into a zip for bulk upload to Canvas or Moodle.",
        ),
        "class-report": (
            "feedback:class_report_command",
            "Write a page for the next lecture, with the scores and the most often broken rules.",
        ),
        "checkoff": (
            "checkoff:checkoff_command",
            "Write questions about each student's own code, with answer keys.",
        ),
        "exam": ("exam:exam_command", "Write a printable exam and a separate answer key."),
        "similarity": (
            "similarity:similarity_command",
            "List copied submissions, and export the code for similarity detectors.",
        ),
        "gradescope": (
            "gradescope:gradescope_command",
            "Create Gradescope's autograder zip for a lab or milestone.",
        ),
    },
    "Running and testing real systems": {
        "kv": ("kv:kv", "Serve, query and test the key/value store over gRPC."),
        "store": ("store:store", "Run the Raft-replicated store as real processes."),
        "mapreduce": ("mapreduce.commands:mapreduce", "Run MapReduce jobs on real files."),
        "gossip": ("gossip:gossip", "Test any program that implements Maelstrom's protocol."),
        "check": (
            "check:check_command",
            "Check recorded histories for linearizability or transaction isolation.",
        ),
    },
    "For course authors": {
        "stubs": ("stubs:stubs_command", "Generate the stubs in labs/ from solutions/."),
    },
}
_WINDOWS_COMMANDS = (*SECTIONS["For students"], "check")


def _print_version(context: click.Context, option: click.Parameter, requested: bool) -> None:
    if requested:
        from autograder.base.version import current_version  # slow to import

        click.echo(f"autograder {current_version()}")
        context.exit()


@click.group(
    cls=SectionedGroup,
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
