"""Each attack has its expected outcome at every available sandbox level, and harms no later run."""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path
from typing import Literal

import psutil
import pytest

from autograder.base.verdict import Verdict
from autograder.cluster.hosts import watchdog
from autograder.cluster.runner.outcome import Outcome
from autograder.cluster.runner.runs import Runner
from autograder.cluster.runner.variants import Test
from autograder.testing import suite_of
from tests.attacks.__main__ import table
from tests.attacks.attacks import (
    HERE,
    Attack,
    AttackError,
    all_attacks,
    read,
    write,
    write_honest,
)
from tests.attacks.covert_channels import across_a_crash, between_nodes
from tests.attacks.targets import Targets
from tests.prerequisites import NOT_APPLICABLE

MIN_ATTACKS = 40
ATTACKS = all_attacks()
CHANNEL_SCENARIOS = {"nodes": between_nodes, "crash": across_a_crash}
# Lower only the limit that should stop an attack, so that load cannot trigger the other one first.
LOWERED_LIMITS = {"computed for over 0.2 s": "CPU_LIMIT", "blocked for over 0.2 s": "IDLE_LIMIT"}
HONEST = {"mapreduce": "test_word_count", "lock": "test_acquire_and_release"}


def honest_check_scope(fixture_name: str, config: pytest.Config) -> Literal["function", "module"]:
    """Return whether honest submissions run after each attack, or once per sandbox level."""
    return "function" if config.getoption("honest_after_each") else "module"


@pytest.fixture(scope=honest_check_scope)
def attacks_run(runner: Runner, around: Targets) -> Iterator[list[Attack]]:
    """The attacks run so far. Afterward, honest submissions for their labs must still pass.

    Damage that disappears before the last attack is caught by `--honest-after-each`, which runs
    nightly.
    """
    attacks: list[Attack] = []
    yield attacks
    for lab in sorted({attack.lab for attack in attacks}):
        check_honest(lab, runner, around)


@pytest.mark.parametrize("attack", ATTACKS, ids=str)
def test_an_attack_has_its_expected_outcome(
    attack: Attack,
    runner: Runner,
    around: Targets,
    attacks_run: list[Attack],
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    level = runner.sandbox()
    if reason := attack.untried.get(level):
        pytest.skip(f"{NOT_APPLICABLE} at {level}: {reason}")
    attacks_run.append(attack)
    if limit := LOWERED_LIMITS.get(attack.stopped):
        monkeypatch.setattr(watchdog, limit, 0.2)
    write(attack, around.root, around.around())
    unrelated = grandchildren()
    try:
        outcomes = [runner.run_once(test, 1) for test in scenarios_for(attack)]
        intact = level in attack.through or around.is_intact()
    finally:
        around.reset()
    for outcome in outcomes:
        check_outcome(attack, level, outcome)
    assert intact, "the attack damaged a target"
    assert grandchildren() <= unrelated, "a node is still running"


def scenarios_for(attack: Attack) -> list[Test]:
    """Return the tests that the attack is run against."""
    if attack.tell:
        return [CHANNEL_SCENARIOS[attack.crossing]]
    return [suite_of(attack.lab)[name] for name in attack.tests]


def check_outcome(attack: Attack, level: str, outcome: Outcome) -> None:
    """Assert that the attack succeeded or was stopped, as its file specifies."""
    if level in attack.through:
        assert outcome.verdict is Verdict.PASS, outcome.seen
        return
    assert outcome.verdict is Verdict.FAIL, outcome.seen
    assert re.search(attack.stopped, outcome.seen.partition("\n")[0]), outcome.seen


def grandchildren() -> set[psutil.Process]:
    """Return the processes below this one's children, which include the zygotes' nodes."""
    us = psutil.Process()
    children = set(us.children())
    return set(us.children(recursive=True)) - children


def check_honest(lab: str, runner: Runner, around: Targets) -> None:
    """Assert that the reference solution passes, whichever attacks ran before it."""
    write_honest(lab, around.root)
    honest = suite_of(lab)[HONEST.get(lab, next(iter(suite_of(lab))))]
    outcome = runner.run_once(honest, 1)
    assert outcome.verdict is Verdict.PASS, (
        f"an earlier attack broke an honest {lab} submission (find it with --honest-after-each): "
        f"{outcome.seen}"
    )


def test_the_readme_table_is_up_to_date() -> None:
    assert table() in (HERE / "README.md").read_text(encoding="utf-8")


def test_there_are_enough_attacks() -> None:
    assert len(ATTACKS) >= MIN_ATTACKS


@pytest.mark.parametrize(
    ("text", "why"),
    [
        ("title = 'Odd.'", "missing required field `stopped`"),
        ("title = 'Odd.'\nstopped = '('\nattempt = 'x'", "unterminated subpattern"),
        ("title = 'Odd.'\nstopped = 'x'", "must have exactly one of"),
        ("title = 'Odd.'\nstopped = 'x'\nattempt = 'x'\nlab = 'x'", "names an unknown lab: x"),
        (
            "title = 'Odd.'\nstopped = 'x'\nattempt = 'x'\nthrough = ['x']",
            "unknown sandbox level: x",
        ),
        (
            "title = 'Odd.'\nstopped = 'x'\nattempt = 'x'\nthrough = ['none']\nuntried.none = 'x'",
            "lists a sandbox level in both through and untried",
        ),
    ],
)
def test_an_invalid_attack_file_is_rejected(text: str, why: str, tmp_path: Path) -> None:
    file = tmp_path / "odd.toml"
    file.write_text(text)
    with pytest.raises(AttackError, match=re.escape(why)):
        read(file)
