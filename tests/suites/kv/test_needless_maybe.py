"""A needless `Maybe` costs only the tests of `Maybe`, unless a clerk always raises it."""

import pytest

from autograder.base.verdict import Verdict
from autograder.suites.kv.harness.store import start_clerks
from autograder.suites.support.clerks.versioned_clerk import Result
from autograder.testing import First, is_request, suite_of
from tests.helpers import USUAL_SEED, run_on, write_root
from tests.mutants.mutants import HERE, read
from tests.suites.test_allowed_variations import replaced, solution

AT_A_REJECTION = "if retried:", "if True:"
AFTER_A_RETRY = " return\n", " if retried: raise Maybe()\n                return\n"
AFTER_SUCCESS = " return\n", " raise Maybe()\n"
AT_A_TIMEOUT = "timeout, retried = _backoff(timeout), True", "raise Maybe()"


def root_with(tmp_path, edit):
    clerk = replaced(solution("kv/clerk.py"), edit)
    return write_root(tmp_path, {"kv/clerk.py": clerk, "kv/server.py": solution("kv/server.py")})


@pytest.mark.slow
def test_maybe_at_a_first_rejection_fails_only_the_tests_of_maybe(tmp_path):
    root, modules = root_with(tmp_path, AT_A_REJECTION), ("doubt", "network", "pace")
    tests = [test for test in suite_of("kv").values() if test.__module__.endswith(modules)]
    failed = [test.__name__ for test in tests if run_on(root, test, USUAL_SEED, "inline").seen]
    assert failed == read(HERE / "kv/maybe_at_the_first_try.toml").recipe.caught_by


@pytest.mark.parametrize(
    ("edit", "verdict"),
    [
        (AT_A_REJECTION, Verdict.PASS),
        (AFTER_A_RETRY, Verdict.PASS),
        (AFTER_SUCCESS, Verdict.FAIL),
        (AT_A_TIMEOUT, Verdict.FAIL),
    ],
)
def test_a_tolerant_handle(edit, verdict, tmp_path):
    async def scenario(cluster):
        [clerk] = (await start_clerks(cluster)).clerks
        clerk.tolerates_maybe = True
        await clerk.must_put("x", "a", 0)
        await clerk.must_put("x", "b", 0, Result.REJECTED)
        with cluster.network.rule(First(1, is_request)):
            await clerk.must_put("x", "c", 1)

    assert run_on(root_with(tmp_path, edit), scenario, host="inline").verdict is verdict
