"""A harmless deviation in lab `replicated` costs points only in its own test."""

from __future__ import annotations

import pytest

from autograder.base.verdict import Verdict
from autograder.cluster.replay import Loop
from autograder.testing import Cluster, Kind, suite_of
from tests.helpers import USUAL_SEED, run_on
from tests.mutants.mutants import SOLUTIONS, apply
from tests.suites.support.test_own_layers import edited

ASK = "            await self._group.ask(Put(key, value, version), doubts)\n"
NEEDLESS_MAYBE = """\
            first = self._group._current
            try:
                await self._group.ask(Put(key, value, version), doubts)
            except RPCError:
                raise Maybe("the put was rejected") from None
            if self._group._current != first:
                raise Maybe("the put was retried")
"""


@pytest.mark.slow
@pytest.mark.lab("replicated")
def test_a_needless_maybe_fails_one_test(tmp_path):
    root = apply(edited("replicated/clerk.py", ASK, NEEDLESS_MAYBE), SOLUTIONS, tmp_path / "root")
    outcomes = {
        name: run_on(root, test, USUAL_SEED, host="inline")
        for name, test in suite_of("replicated").items()
        if test.__module__.endswith(("test_clerk", "test_groups"))
    }
    failed = {name: o.failure.kind for name, o in outcomes.items() if o.verdict is not Verdict.PASS}
    assert failed == {"test_what_is_a_maybe": Kind.DEVIATION}


@pytest.mark.lab("replicated")
@pytest.mark.parametrize(("seconds", "verdict"), [(0.02, Verdict.FAIL), (0.11, Verdict.PASS)])
def test_a_server_may_give_up_only_after_a_tenth_of_a_second(seconds, verdict, tmp_path):
    wait = "await asyncio.wait([future], timeout=_POLL_INTERVAL)"
    give_up = f"if (await asyncio.wait([future], timeout={seconds}))[1]: raise Deposed('late')"
    root = apply(edited("replicated/rsm.py", wait, give_up), SOLUTIONS, tmp_path / "root")
    outcome = run_on(root, suite_of("replicated")["test_put_waits_for_its_entry"], host="inline")
    assert outcome.verdict is verdict, outcome.seen


@pytest.mark.lab("replicated")
def test_a_late_snapshot_passes_a_minimized_run(tmp_path, monkeypatch):
    late = edited("replicated/rsm.py", "0 < self._max_log <", "0 < 1.5 * self._max_log <")
    monkeypatch.setattr(Cluster, "loop", lambda _: Loop(()))
    test = suite_of("replicated")["test_snapshot_takes_the_place_of_all"]
    outcome = run_on(apply(late, SOLUTIONS, tmp_path / "root"), test, host="inline")
    assert outcome.verdict is Verdict.PASS, outcome.seen


@pytest.mark.slow
@pytest.mark.lab("replicated")
def test_a_snapshot_may_overwrite_the_keys_one_by_one(tmp_path):
    # The store deletes no keys, so a real Raft's snapshot has every key that a server has applied.
    merging = edited("replicated/server.py", "self._entries = {\n", "self._entries |= {\n")
    test = suite_of("replicated")["test_snapshot_takes_the_place_of_all"]
    outcome = run_on(apply(merging, SOLUTIONS, tmp_path / "root"), test, host="inline")
    assert outcome.verdict is Verdict.PASS, outcome.seen


@pytest.mark.slow
@pytest.mark.lab("replicated")
def test_a_timeout_may_grow_slowly(tmp_path):
    slow = edited("replicated/clerk.py", "2 * timeout", "timeout + 0.025")
    test = suite_of("replicated", optional=True)["test_far_servers"]
    outcome = run_on(apply(slow, SOLUTIONS, tmp_path / "root"), test, host="inline")
    assert outcome.verdict is Verdict.PASS, outcome.seen
