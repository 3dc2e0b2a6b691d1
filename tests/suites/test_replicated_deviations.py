"""A harmless deviation in lab `replicated` costs points only in its own test."""

from __future__ import annotations

import pytest

from autograder.testing import Kind, suite_of
from autograder.verdict import Verdict
from tests.helpers import USUAL_SEED, run_on
from tests.mutants.mutants import SOLUTIONS, apply
from tests.suites.test_own_layers import edited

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
