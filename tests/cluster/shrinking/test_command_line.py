"""The pytest options `--minimize` and `--plan`, and the `smaller` setting in `course.toml`."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from autograder.base.catalog import LABS
from autograder.course.runner.grade_one import build_request
from autograder.course.settings.course_toml import parse_settings
from tests.grading.test_plugin import run_in_new_interpreter
from tests.mutants.mutants import HERE, SOLUTIONS, apply, read
from tests.warm import run_pytest

TEST = "test_everything_twice"


def run(*arguments: str | Path) -> str:
    """Run pytest and return its output."""
    done = run_pytest(*arguments)
    return done.stdout + done.stderr


def report_lines(printed: str) -> dict[str, str]:
    """Return the lines of a failure report, by label."""
    return dict(re.findall(r"^(observed|repeat|minimized) +(.+)$", printed, re.MULTILINE))


@pytest.fixture(scope="module")
def root(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Return a solution that does not detect duplicate requests."""
    wrong = read(HERE / "exactly_once/no_table.toml")
    return apply(wrong, SOLUTIONS, tmp_path_factory.mktemp("wrong") / "root")


def run_seed(root: Path, *options: str) -> str:
    """Run seed 1 without minimizing it."""
    return run(
        f"{root}/exactly_once::{TEST}", "--seed=1", "--minimize=0", "--host=inline", *options
    )


@pytest.fixture(scope="module")
def whole_seed(root: Path) -> dict[str, str]:
    return report_lines(run_seed(root))


def test_printed_command_reproduces_the_minimized_run(root: Path) -> None:
    first = report_lines(run(f"{root}/exactly_once::{TEST}", "--seeds", "1", "-v"))
    assert re.search(r"this run has \d+ messages", first["minimized"])
    again = report_lines(run_in_new_interpreter(*first["repeat"].split()[1:]).stdout)
    assert again == {"observed": first["observed"], "repeat": first["repeat"]}


@pytest.mark.parametrize(
    ("plan", "why"), [("0:0/abcdef=lost", "did not occur"), ("none", "no longer fails")]
)
def test_a_plan_that_no_longer_fits_runs_the_whole_seed(
    root: Path, whole_seed: dict[str, str], plan: str, why: str
) -> None:
    printed = run_seed(root, "--plan", plan)
    assert re.search(f"{TEST}: --plan no longer fits this run: .*{why}.* whole of seed 1", printed)
    assert report_lines(printed) == whole_seed != {}


def test_original_run_is_shown_when_minimization_is_off(whole_seed: dict[str, str]) -> None:
    assert whole_seed.keys() == {"observed", "repeat"}
    assert "--plan" not in whole_seed["repeat"]


@pytest.mark.parametrize(
    ("options", "why"),
    [
        (("--plan", "0:1"), "--plan requires the --seed that was printed with it"),
        (("--seed", "1", "--plan", "soon"), "invalid element in the plan: 'soon'"),
        (("--seed", "1", "--plan", "0:1", "--clock", "wall"), "--plan needs virtual time"),
    ],
)
def test_invalid_plan_options_are_rejected(options: tuple[str, ...], why: str) -> None:
    assert why in run(f"solutions/exactly_once::{TEST}", *options)


@pytest.mark.parametrize("options", [[], ["--forked-workers=2"]], ids=str)
def test_the_failure_that_is_shown_gets_the_search(root: Path, options: list[str]) -> None:
    tests = (f"{root}/exactly_once::{name}" for name in ("test_late_answers", "test_slow_server"))
    printed = run(*tests, "--seeds=1", "--host=inline", *options)
    assert ", in 2 tests" in printed
    assert re.search("test_slow_server .*--plan", report_lines(printed)["repeat"])


@pytest.mark.parametrize(("table", "number"), [({}, "0"), ({"smaller": True}, "1")])
def test_course_setting_enables_minimization(
    table: dict[str, bool], number: str, tmp_path: Path
) -> None:
    config = parse_settings(dict(table), ".").grading_config(LABS["kv"])
    line = build_request(tmp_path, LABS["kv"], config, None).arguments()
    assert line[line.index("--minimize") + 1] == number
