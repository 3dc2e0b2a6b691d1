"""A job passes on the verdicts of its batches in order, up to the first batch with a failure."""

from contextlib import closing

import pytest

from autograder.base.catalog import LABS
from autograder.base.verdict import Verdict
from autograder.grading.grade import GradingRequest
from autograder.grading.progress.tester import Job
from autograder.grading.progress.tester_process import TesterProcess
from tests.grading.test_findings import OTHERS, OWN
from tests.mutants.mutants import HERE, SOLUTIONS, apply, read
from tests.steps.programs import write_program

pytestmark = pytest.mark.slow


def run(root, lab, batches, jobs=1):
    verdicts, job = [], Job(GradingRequest(root, [LABS[lab]], jobs=jobs), batches)
    with closing(TesterProcess(job)) as tester:
        tester.run(job, lambda verdict, *_: verdicts.append(verdict))
    return verdicts


@pytest.mark.parametrize("jobs", [1, 2])
def test_later_batches_give_no_verdict_after_a_failure(tmp_path, jobs):
    batches = [["test_missing_key"], ["test_any_text", "test_lost_reply"], ["test_put_and_get"]]
    first, *others = run(write_program("kv", "1", tmp_path), "kv", batches, jobs)
    assert (first.name, first.verdict) == ("test_missing_key", Verdict.PASS)
    assert {test.name: test.verdict for test in others} == {
        "test_any_text": Verdict.PASS,
        "test_lost_reply": Verdict.FAIL,
    }


def test_single_failure_arrives_before_and_after_its_replay(tmp_path):
    before, after = run(write_program("kv", "1", tmp_path), "kv", [["test_lost_reply"]])
    assert before.failure
    assert not before.excerpt
    assert after.excerpt


def test_safety_finding_is_charged_within_its_batch_and_never_passed_on_as_a_pass(tmp_path):
    mutant = read(HERE / "mapreduce" / "intermediates_written_in_place.toml")
    batches = [OTHERS, [OWN]]  # the later test would pay, if it counted
    verdicts = run(apply(mutant, SOLUTIONS, tmp_path / "root"), "mapreduce", batches)
    assert sorted(test.name for test in verdicts) == sorted(batches[0])
    assert [test.charged for test in verdicts if test.verdict is Verdict.FAIL] == [True]
