"""A wrong program's failing run, with its recorded statements."""

from contextlib import closing, suppress

from autograder.base.catalog import GIVEN
from autograder.base.verdict import TestVerdict, Verdict
from autograder.cluster.errors import Unsupported
from autograder.cluster.runner.recording import with_states
from autograder.cluster.runner.runs import Runner, seeds_for
from autograder.cluster.runner.settings import Settings
from autograder.grading.node_states import is_worth_replaying
from autograder.report.diagram_files import failure_scene
from autograder.testing import suite_of


def failed_run(lab, name, root, needs_processes=False):
    """Run a test on a student's first seed: inline if it fails there, and otherwise on processes."""
    if not needs_processes:
        with suppress(Unsupported):
            if (outcome := _run(lab, name, root, "inline")).verdict is Verdict.FAIL:
                return outcome
    return _run(lab, name, root, "process")


def _run(lab, name, root, host):
    test, [seed] = suite_of(lab, optional=True)[name], seeds_for(name, None, 1)
    with closing(Runner(Settings(root, GIVEN, host))) as runner:
        outcome = runner.run_once(test, seed)
        return (
            with_states(runner, test, outcome) if is_worth_replaying(runner, outcome) else outcome
        )


def scene_of(name, outcome):
    verdict = TestVerdict(name, 0, 1, Verdict.FAIL, "", outcome.seen, outcome.seed, "", 0, 0)
    return failure_scene(verdict, outcome)
