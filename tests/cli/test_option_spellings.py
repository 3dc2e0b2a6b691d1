"""An option that has a standard spelling also accepts its released one."""

from __future__ import annotations

import click
import pytest

from autograder import plugin
from autograder.cli import gossip_test
from autograder.cli.grade import grade_command
from autograder.cli.grade_class import grade_class_command
from autograder.cli.import_ import import_command


@pytest.mark.parametrize(
    ("command", "required", "standard", "released"),
    [
        (grade_command, "", "--minimize=3", "--smaller=3"),
        (grade_command, "", "--display-name=work", "--shown=work"),
        (grade_class_command, ". --lab=kv", "--minimize", "--smaller"),
        (grade_class_command, ". --lab=kv", "--retry-undecided", "--again"),
        (import_command, ". --lab=kv", "--owners=a.csv", "--whose=a.csv"),
        (gossip_test.test_command, "--bin=a", "--recovery-time=3", "--calm=3"),
    ],
)
def test_commands(command: click.Command, required: str, standard: str, released: str) -> None:
    def parse(option: str) -> dict[str, object]:
        return command.make_context(None, f"{required} {option}".split()).params

    assert parse(released) == parse(standard) != parse("")


@pytest.mark.parametrize("line", ["--minimize=3 --display-name=work", "--smaller=3 --shown=work"])
def test_pytest(line: str) -> None:
    parser = pytest.Parser(_ispytest=True)
    plugin.pytest_addoption(parser)
    options = parser.parse_known_args(line.split())
    assert (options.minimize, options.display_name) == (3, "work")
    assert parser.parse_known_args([]).minimize == 1


def test_a_printed_command_has_the_standard_spelling() -> None:
    context = gossip_test.test_command.make_context(None, ["-w", "echo", "--bin=a", "--calm=3"])
    assert gossip_test._reproduce_command(context, 1) == (
        "autograder gossip test --workload echo --bin a --recovery-time 3.0 --seed 1"
    )
