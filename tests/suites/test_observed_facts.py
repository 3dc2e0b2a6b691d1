"""Failure messages of the smaller labs state the observation that separates similar bugs."""

import pytest

from autograder.testing import suite_of
from tests.helpers import USUAL_SEED, run_on
from tests.mutants.mutants import SOLUTIONS, Edit, Mutant, Recipe, apply

FACTS = {
    "paused_server": ("exactly_once/server", "if old is None", "if not old", "that was not empty"),
    "put_append_get": (
        "exactly_once/server",
        "Ok(self._values.get",
        "Ok(self._values.pop",
        "get('k') number 2: 'a'",
    ),
    "waiting_costs_little": ("lease/lease", "uuid4().hex", "'held'", "get: 'held', version 1"),
    "written_by_others": ("storage/file", "remove(_NEW)", "remove(FILE)", "remove store.json;"),
    "broadcast_reaches_every_node": (
        "gossip/broadcast",
        "neighbor != sender",
        "not sender",
        "1 delivered",
    ),
    "exact_after_losses_and_copies": (
        "gossip/counter_crdt",
        "+= request",
        "= request",
        "after its own adds",
    ),
}


@pytest.mark.parametrize("test", FACTS)
def test_message_has_the_fact(test, tmp_path):
    module, old, new, fact = FACTS[test]
    lab, recipe = module.partition("/")[0], Recipe("", [], [Edit(f"{module}.py", old, new)])
    root = apply(Mutant(lab, "edited", recipe), SOLUTIONS, tmp_path / "root")
    assert fact in run_on(root, suite_of(lab)[f"test_{test}"], USUAL_SEED, host="inline").seen
