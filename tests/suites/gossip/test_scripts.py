"""A generated failure of the gossip suite is minimized to the steps that cause it."""

from __future__ import annotations

from contextlib import closing
from pathlib import Path

from autograder.base.catalog import GIVEN
from autograder.cluster.runner.runs import Runner
from autograder.cluster.runner.settings import Settings
from autograder.cluster.runner.variants import variants_of
from autograder.cluster.shrinking.shrinker import Shrinker
from autograder.suites.gossip import test_broadcast
from tests.mutants.mutants import HERE, SOLUTIONS, apply, read


def test_a_sequence_loses_its_needless_steps(tmp_path: Path) -> None:
    mutant = read(HERE / "gossip" / "broadcast_gossip_kept_in_memory.toml")
    root = apply(mutant, SOLUTIONS, tmp_path / "root")
    test = variants_of(test_broadcast.test_broadcast_when_nodes_crash)[-1].test
    with closing(Runner(Settings(root, GIVEN, "inline"), None)) as runner:
        found = Shrinker(runner, 1, seconds=30).smaller(test, runner.run_once(test, 1))
    assert found is not None
    assert found.outcome.trace.script[1:] == [
        "n1 receives broadcast(0)",
        "2.5 s pass",
        "n3 loses power and restarts",
        "the test reads the state of every node",
    ]
