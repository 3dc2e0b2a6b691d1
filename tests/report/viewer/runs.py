"""A real failure with recorded state, for the tests of the viewer's page."""

from contextlib import closing

from autograder.base.catalog import GIVEN
from autograder.base.verdict import TestVerdict, Verdict
from autograder.cluster.runner.recording import with_states
from autograder.cluster.runner.runs import Runner
from autograder.cluster.runner.settings import Settings
from autograder.report.diagram_files import failure_scene
from autograder.report.viewer.pages import run_page
from autograder.testing import suite_of
from tests.play.games import mutant_root

COMMAND = "pytest labs/kv::test_lost_reply --seed 1"


def failing_page(folder):
    """Return the page of a clerk that takes the rejection of its retry for an answer."""
    name, root = "test_lost_reply", mutant_root("kv/retry_without_maybe", folder)
    test = suite_of("kv")[name]
    with closing(Runner(Settings(root, GIVEN, "inline"))) as runner:
        outcome = with_states(runner, test, runner.run_once(test, 1))
    assert outcome.verdict is Verdict.FAIL
    promise = "An outcome is accurate."
    verdict = TestVerdict(name, 0, 1, Verdict.FAIL, promise, outcome.seen, 1, COMMAND, 0, 0)
    return run_page("kv", failure_scene(verdict, outcome), transcripts=outcome.transcripts)
