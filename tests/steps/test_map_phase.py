"""The check of MapReduce's step 2a needs a map phase of any design, and nothing after it."""

from pathlib import Path

import pytest

from tests.helpers import write_root
from tests.mutants.runner import HybridRunner
from tests.steps.programs import failures, program

pytestmark = [pytest.mark.slow, pytest.mark.lab("mapreduce")]
_IF_DONE = 'if all(task.state == "completed" for task in self.maps):'
_WAIT = "        return Wait()"
_WRITE = 'self.write(f"mr-{task.number}-{y}", part)'
VARIANTS = {
    "coordinator_fails_after_the_maps": (_WAIT, f"        {_IF_DONE} raise ValueError\n{_WAIT}"),
    "coordinator_exits_after_the_maps": (_WAIT, f"        {_IF_DONE} self.done.set()\n{_WAIT}"),
    "last_input_first": ("for task in self.maps:", "for task in reversed(self.maps):"),
    "compressed_files": ('-{y}", part)', '-{y}", zlib.compress(part, 9))'),
    "large_headers": ('-{y}", part)', '-{y}", bytes(65_536) + part)'),
    "no_empty_files": (_WRITE, f"part and {_WRITE}"),
    "slow_worker": ("while True:", "while await asyncio.sleep(5, True):"),
}


def failures_of(runner: HybridRunner, root: Path) -> list[str]:
    return list(failures(runner, "mapreduce", ["test_map_phase"], root))


@pytest.mark.parametrize(("old", "new"), VARIANTS.values(), ids=VARIANTS)
def test_another_design_passes(
    old: str, new: str, hybrid_runner: HybridRunner, tmp_path: Path
) -> None:
    before = program("mapreduce", "2a")
    files = {name: text.replace(old, new) for name, text in before.items()}
    assert files != before
    assert failures_of(hybrid_runner, write_root(tmp_path, files)) == []


def test_the_program_of_step_1_fails(hybrid_runner: HybridRunner, tmp_path: Path) -> None:
    [failure] = failures_of(hybrid_runner, write_root(tmp_path, program("mapreduce", "1")))
    assert "expected n_reduce=8" in failure
