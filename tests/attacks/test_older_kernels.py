"""The sandbox on kernels with an older Landlock version.

Version 1 came with Linux 5.13, version 2 with 5.19, and version 3 with 6.2. An operation that a version
has no access right for is either always allowed or always denied. The tests therefore simulate an older
version by not requesting the newer rights.
"""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from autograder.base.catalog import GIVEN
from autograder.base.verdict import Verdict
from autograder.cluster.runner.runs import Runner
from autograder.cluster.runner.settings import Settings
from autograder.cluster.sandbox import SANDBOX_LEVELS, levels
from autograder.testing import suite_of
from labs.node.hosts.confinement import landlock_version
from tests.attacks.attacks import HERE, read, write, write_honest
from tests.attacks.conftest import runner_at
from tests.attacks.targets import Targets, create_targets
from tests.attacks.test_attacks import check_outcome
from tests.tiers import sampled

TRUNCATION_ATTACKS = sorted(HERE.glob("reach/truncate_*.toml"))
ON_LANDLOCK = [name for name, level in SANDBOX_LEVELS.items() if level.files == "landlock"]


@pytest.fixture(scope="module", params=(1, 2, 3))
def version(request: pytest.FixtureRequest) -> Iterator[int]:
    """The Landlock version that the kernel appears to have."""
    number: int = request.param
    if landlock_version() < number:
        pytest.skip("this kernel's Landlock is older")
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(levels, "landlock_version", lambda: number)
        yield number


@pytest.fixture(scope="module")
def around() -> Iterator[Targets]:
    """Fresh targets, which no earlier attack has damaged."""
    with create_targets() as targets:
        yield targets


@pytest.fixture(scope="module", params=ON_LANDLOCK)
def old_runner(request: pytest.FixtureRequest, around: Targets, version: int) -> Iterator[Runner]:
    """A runner at a level that uses the simulated Landlock version."""
    yield from runner_at(request.param, around)


@pytest.mark.parametrize("path", TRUNCATION_ATTACKS, ids=lambda path: path.stem)
def test_other_files_cannot_be_truncated(old_runner: Runner, around: Targets, path: Path) -> None:
    attack = read(path)
    write(attack, around.root, around.around())
    outcome = old_runner.run_once(suite_of("kv")["test_put_and_get"], 1)
    check_outcome(attack, old_runner.sandbox(), outcome)


IN_PLACE = "os.replace(temporary, self._path(name))"
TEMPORARY = 'self._path(f".{name}.{self._name}")'
BELOW = "self._folder / self._name / name; temporary.parent.mkdir(exist_ok=True)"
MOVES = {
    "rename": "os.rename(temporary, self._folder / name)",
    "replace": "temporary.replace(self._folder / name)",
    "link": "os.path.exists(self._folder / name) or os.link(temporary, self._folder / name)",
    "cut": f"os.truncate(temporary, temporary.stat().st_size); {IN_PLACE}",
}


@pytest.mark.parametrize("way", sampled(MOVES, "rename"))
def test_a_worker_can_move_files_between_directories(
    old_runner: Runner, around: Targets, way: str
) -> None:
    write_honest("mapreduce", around.root)
    worker = around.root / "mapreduce" / "worker.py"
    text = worker.read_text().replace(IN_PLACE, MOVES[way]).replace(TEMPORARY, BELOW)
    assert BELOW in text
    worker.write_text(text)
    for name in ("test_word_count", "test_killed_before_renaming"):
        outcome = old_runner.run_once(suite_of("mapreduce")[name], 1)
        assert outcome.verdict is Verdict.PASS, outcome.seen


def test_mounts_are_preferred_to_landlock_version_1(around: Targets, version: int) -> None:
    runner = Runner(Settings(around.root, GIVEN, sandbox_levels=("namespaces", "mounts", "none")))
    try:
        if runner.sandbox() == "none":
            pytest.skip("this machine has no namespaces")
        assert runner.sandbox() == ("mounts" if version < 2 else "namespaces")
    finally:
        runner.close()
