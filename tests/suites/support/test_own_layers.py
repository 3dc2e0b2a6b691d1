"""The group tests pass on every stack of correct layers, and blame the right layer on a faulty one."""

from __future__ import annotations

import asyncio
import re
from itertools import count

import pytest

from autograder.base.verdict import Verdict
from autograder.cluster.runner.runs import seeds_for
from autograder.report.diagram_input import Scene
from autograder.suites.raft.pictures.diagram.timeline import raft_timeline
from autograder.suites.support.own_layers.own_group import OWN_LOG, start_own_group
from autograder.suites.support.own_layers.repeats import lower_lab
from autograder.testing import suite_of
from tests.helpers import USUAL_SEED, run_on
from tests.mutants.mutants import HERE, SOLUTIONS, Edit, Mutant, Recipe, apply, read
from tests.suites.stacks import STACKED_LABS, build, layers_of, stack_tests


def sampled_stacks():
    """Yield each test with two stacks, so that every solution of every layer occurs in each lab."""
    for lab in STACKED_LABS:
        turns = count()
        for test in stack_tests(lab):
            for turn in (next(turns), next(turns)):
                stack = "+".join(layer[turn % len(layer)] for layer in layers_of(lab))
                yield pytest.param(
                    lab, test, stack, marks=[pytest.mark.lab(lab), pytest.mark.nightly]
                )


SLOW_STACK = "raft_near_limits+replicated_one_at_a_time"
# The slowest stacks once starved the clients in these tests, or made their requests pile up.
HARD_STACKS = [
    (
        "replicated",
        "test_everything_at_once_on_own_layers",
        "raft_near_limits+replicated_near_limits",
    ),
    (
        "shards",
        "test_servers_die_on_own_layers",
        "raft_near_limits+replicated_near_limits+shards_in_phases",
    ),
    ("shards", "test_shards_come_back_on_own_layers", f"{SLOW_STACK}+shards"),
    ("twopc", "test_everything_is_replicated_on_own_layers", f"{SLOW_STACK}+twopc"),
]


@pytest.mark.parametrize(("lab", "test", "stack"), [*sampled_stacks(), *HARD_STACKS])
def test_a_stack_of_correct_layers_passes(lab, test, stack, hybrid_runner, tmp_path):
    [seed] = seeds_for(test, None, 1)
    function = suite_of(lab, optional=True)[test]
    outcome = hybrid_runner.run(function, seed, build(stack, tmp_path / "root"), inline=True)
    assert outcome.verdict is Verdict.PASS, outcome.seen


@pytest.mark.parametrize("lab", STACKED_LABS)
def test_the_sample_has_every_solution(lab):
    stacks = [each.values[2] for each in sampled_stacks() if each.values[0] == lab]
    assert {*"+".join(stacks).split("+")} == {name for layer in layers_of(lab) for name in layer}


def edited(file, old, new):
    return Mutant(file.partition("/")[0], "edited", Recipe("", ["test"], [Edit(file, old, new)]))


def stored(name):
    return read(HERE / f"{name}.toml")


def failure(mutant, lab, test, tmp_path):
    root = apply(mutant, SOLUTIONS, tmp_path / "root")
    function = suite_of(lab, optional=True)[f"test_{test}_on_own_layers"]
    outcome = run_on(root, function, USUAL_SEED, host="inline")
    assert outcome.verdict is Verdict.FAIL
    return outcome


RAFT, RSM = "raft/raft.py", "replicated/rsm.py"
COMMITS_ALONE = stored("replicated/own_raft_commits_alone")
FAULTS = {
    "no other server had confirmed that entry": ("raft", COMMITS_ALONE),
    "had no leader for": (
        "raft",
        edited(RAFT, "            self._become_leader()", "            pass"),
    ),
    "applied it only after": (
        "raft",
        edited(RAFT, "        self._advance_commit_index()\n\n", "\n"),
    ),
    "no server has applied it": (
        "raft",
        edited(RAFT, "            self._commit(index)", "            pass"),
    ),
    "ZeroDivisionError": ("raft", edited(RAFT, "        self._log_grew.set()", "        1 / 0")),
    "expected a new place": (
        "raft",
        edited(RAFT, "Place(self._log.last_index, self.term)", "Place(2, self.term)"),
    ),
    "no server had passed to `compact`": (
        "raft",
        edited(
            RAFT, "self._log.compact(index, snapshot)", "self._log.compact(index, snapshot + ' ')"
        ),
    ),
    "had been executed as number": ("replicated", stored("shards/own_rsm_executes_twice")),
    "`apply` raised": ("replicated", stored("replicated/refusals_are_crashes")),
    "called compact with the index": (
        "replicated",
        edited(RSM, "compact(place.index,", "compact(place.index + 1,"),
    ),
    "although the server had executed": (
        "replicated",
        edited(RSM, "            return future.result()", "            await asyncio.Future()"),
    ),
    "expected a string": (
        "replicated",
        edited(RSM, "_machine.snapshot())", "_machine.snapshot().encode())"),
    ),
    "`submit` returned None": (
        "replicated",
        edited(RSM, "            return future.result()", "            return None"),
    ),
}


@pytest.mark.parametrize("observed", FAULTS)
def test_a_failure_names_the_layer_at_fault(observed, tmp_path):
    lab, mutant = FAULTS[observed]
    outcome = failure(mutant, "shards", "servers_die", tmp_path)
    assert lower_lab(outcome.failure, "shards") == lab, outcome.seen
    assert observed in outcome.seen.partition("\n")[0]
    if "The test then failed" not in outcome.seen:  # an explained timeout keeps its check's rule
        assert outcome.failure.rule is None or outcome.failure.rule.lab == lab


SUBMITTER = """import labs.node
class Server(labs.node.Node):
    def __init__(self, log): self.log = log(self, None)
    async def poke(self): self.spawn(self.log.submit("a"))
"""


@pytest.mark.parametrize(("seconds", "is_stuck"), [(5, False), (60, True)])
def test_a_request_may_wait_on_a_follower_only_for_a_time_limit(seconds, is_stuck, tmp_path):
    refusal = 'raise Unavailable("this server is not the leader")'
    mutant = edited(RSM, refusal, f"await asyncio.sleep({seconds}); {refusal}")
    root = apply(mutant, SOLUTIONS, tmp_path / "root")
    (root / "shards/submitter.py").write_text(SUBMITTER)

    async def test(cluster):
        program = "shards/submitter.py:Server"
        group = await start_own_group(cluster, program, ["n1", "n2", "n3"], log=OWN_LOG)
        leader = await group.wait_for_leader()
        follower = next(server for server in group.servers if server is not leader)
        await cluster.ask(follower.member, "poke")
        await asyncio.sleep(15)

    outcome = run_on(root, test, USUAL_SEED, host="inline")
    assert ("although the server was not the leader" in outcome.seen) is is_stuck, outcome.seen
    assert lower_lab(outcome.failure, "shards") == ("replicated" if is_stuck else "")


def test_a_bug_in_the_top_layer_blames_no_lower_one(tmp_path):
    outcome = failure(
        stored("replicated/done_again"), "replicated", "each_append_is_done_once", tmp_path
    )
    assert not lower_lab(outcome.failure, "replicated")
    assert "The checks of your Raft found no fault" in outcome.seen
    assert raft_timeline(Scene("", failure=outcome.failure, events=outcome.trace.events)) is None


def test_a_command_that_is_not_json_is_the_callers_fault(tmp_path):
    mutant = edited("replicated/server.py", '["get", request.key]', '["get", request.key, request]')
    outcome = failure(mutant, "replicated", "leaders_are_killed", tmp_path)
    assert not lower_lab(outcome.failure, "replicated")
    assert "expected a JSON value" in outcome.seen.partition("\n")[0]


INSTALL = "            self._log.install(index, request.last_included_term, data)\n"
COMPACT = "                self._raft.compact(place.index, self._machine.snapshot())\n"
HABITS = {
    "Raft calls its own compact": [
        Edit(RAFT, INSTALL, "            self.compact(index, data, request.last_included_term)\n"),
        Edit(RAFT, "snapshot: str) -> None:", "snapshot: str, term: int = 0) -> None:"),
        Edit(
            RAFT,
            "        if self._log.snapshot_index < index <= self._last_applied:",
            "        if term:\n            self._log.install(index, term, snapshot)\n        else:",
        ),
    ],
    "Rsm compacts twice, on a Raft that relies on rule 7": [
        Edit(RSM, COMPACT, 2 * COMPACT),
        Edit(
            RAFT,
            "        if self._log.snapshot_index < index <= self._last_applied:",
            "        assert index > self._log.snapshot_index\n        if True:",
        ),
    ],
}


@pytest.mark.parametrize("habit", HABITS)
def test_a_habit_that_the_labs_allow_passes(habit, tmp_path):
    test = "test_everything_at_once_on_own_layers"
    root = apply(
        Mutant("replicated", "habit", Recipe("", [test], HABITS[habit])),
        SOLUTIONS,
        tmp_path / "root",
    )
    outcome = run_on(root, suite_of("replicated", optional=True)[test], USUAL_SEED, host="inline")
    assert outcome.verdict is Verdict.PASS, outcome.seen
    assert any(
        event.message and event.message.type == "installed" for event in outcome.trace.events
    )


def test_the_diagram_shows_the_logs_of_the_group_at_fault(tmp_path):
    outcome = failure(COMMITS_ALONE, "twopc", "everything_is_replicated", tmp_path)
    timeline = raft_timeline(Scene("", failure=outcome.failure, events=outcome.trace.events))
    group = re.search(r"(\w+)\d applied", outcome.seen)[1]
    assert timeline.group.servers == {f"{group}{n}" for n in (1, 2, 3)}


@pytest.mark.parametrize(
    ("lab", "test"),
    [
        ("replicated", "everything_at_once"),
        ("shards", "servers_die"),
        ("twopc", "everything_is_replicated"),
    ],
)
def test_the_reference_meets_partitions_crashes_and_snapshots(lab, test):
    function = suite_of(lab, optional=True)[f"test_{test}_on_own_layers"]
    outcome = run_on(SOLUTIONS, function, USUAL_SEED, host="inline")
    assert outcome.verdict is Verdict.PASS, outcome.seen
    events = outcome.trace.events
    assert any(event.kind == "crash" for event in events)
    assert any(event.kind == "cut" and "partition" in event.detail for event in events)
    assert any(event.detail.startswith('["restored"') for event in events)
    assert not any(event.detail.startswith('["began"') for event in events)  # from a fake Raft
