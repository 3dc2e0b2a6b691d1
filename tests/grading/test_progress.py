"""A failing step counts as written, unwritten or unknown only on the evidence of stubs and earlier runs."""

from dataclasses import replace
from itertools import pairwise

import msgspec
import pytest

from autograder.base.catalog import GIVEN, LABS, REPOSITORY
from autograder.base.failure import Failure, Kind, Traceback
from autograder.base.main_path import MAIN_LABS
from autograder.base.steps import steps_named, steps_of
from autograder.base.verdict import TestVerdict, Verdict
from autograder.grading.progress.checklist import checklist_of
from autograder.grading.progress.memory import Memory
from autograder.grading.progress.stages import is_premature, progress_of_run
from autograder.grading.progress.unwritten import find_stubs, may_use
from autograder.grading.tests import all_tests, list_tests, sum_up
from autograder.report.progress import Stage, describe_own_layers, progress_report, progress_total
from tests.helpers import write_root
from tests.steps.programs import FIRST_STAGES, first_stage, write_program

RAFT = LABS["raft"]
UNSAFE = Failure(Kind.SAFETY, guarantee="Log Matching")


def verdicts(lab, failing_from, failure=UNSAFE):
    """Return a run in which the tests of the steps before `failing_from` pass, and the others fail."""
    steps = steps_of(lab)
    done = {t for step in steps[: [s.name for s in steps].index(failing_from)] for t in step.tests}
    passed = [
        TestVerdict(test.name, test.points, test.points, Verdict.PASS, "", "", 0, "", 0, 0)
        for test in list_tests(lab)
    ]
    wrong = {"points": 0, "verdict": Verdict.FAIL, "evidence": "wrong", "failure": failure}
    return [
        test if test.name in done else msgspec.structs.replace(test, **wrong) for test in passed
    ]


def stop_at(root, step):
    """Record that `autograder next` has passed the steps before this one, and shown its task."""
    memory = Memory(checklist_of(RAFT), root)
    for test in verdicts(RAFT, step):
        memory.add(test)
    memory.stop_at(*steps_named(memory.checklist.steps, step), Stage.UNWRITTEN)
    memory.save()


@pytest.mark.parametrize(
    ("written", "failing", "stage"),
    [
        ("3B.2", "3B.3", Stage.UNWRITTEN),  # all of its stubs remain
        ("3A.6", "3B.1", Stage.UNWRITTEN),  # it has no stubs, but nothing reads `leader_commit`
        ("3A.3", "3A.3", Stage.WRITTEN),
        ("3A.3", "3A.4", Stage.UNWRITTEN),  # it has no stubs, but nothing counts a vote
        ("3A.4", "3A.4", Stage.UNKNOWN),
        ("3A.4", "3A.5", Stage.UNKNOWN),
        ("3B.3", "3A.4", Stage.WRITTEN),  # a later step is written
        ("3A.5", "3A.6", Stage.WRITTEN),  # it needs no new code
    ],
)
def test_stage_without_an_earlier_run(tmp_path, written, failing, stage):
    tests = verdicts(RAFT, failing)
    progress = progress_of_run(RAFT, write_program("raft", written, tmp_path), tests)
    assert (progress.step.name, progress.stage) == (failing, stage)
    total = progress_total(sum_up("raft", tests, []), progress)
    assert ("breaks Log Matching" in total) == (stage is Stage.WRITTEN)
    report = progress_report("raft", total, progress, [], 100)
    assert ("Problem 1" in report) == (stage is Stage.WRITTEN)
    assert ("observed  wrong" in report) == (stage is not Stage.UNWRITTEN)


@pytest.mark.parametrize(("is_routine", "stage"), [(False, Stage.WRITTEN), (True, Stage.UNKNOWN)])
def test_python_error_needs_written_code(tmp_path, is_routine, stage):
    raised = Failure(Kind.ERROR, traceback=Traceback("n1", 0, (), is_routine=is_routine))
    tests = verdicts(RAFT, "3A.5", raised)
    assert progress_of_run(RAFT, write_program("raft", "3A.4", tmp_path), tests).stage is stage


@pytest.mark.parametrize("lab", MAIN_LABS)
def test_names_of_a_step_appear_with_it_and_in_the_reference(tmp_path, lab):
    for before, step in pairwise(steps_of(LABS[lab])):
        if step.uses:
            assert not may_use(write_program(lab, before.name, tmp_path), step.files, step.uses)
            for root in (write_program(lab, step.name, tmp_path), REPOSITORY / "solutions"):
                assert may_use(root, step.files, step.uses), (step.name, root)


@pytest.mark.parametrize("lab", FIRST_STAGES)
def test_first_stage_of_a_step_is_unfinished_and_breaks_nothing(tmp_path, lab):
    def report(failing):
        tests = [t if t.name in failing else passed(t) for t in verdicts(LABS[lab], "1")]
        progress = progress_of_run(LABS[lab], tmp_path, tests)
        return progress, progress and progress_total(sum_up(lab, tests, []), progress)

    step, *_ = steps = steps_of(LABS[lab])
    [early], later = step.first_stage, {*step.tests} - {*step.first_stage}
    write_root(tmp_path, first_stage(lab))
    progress, total = report(later)
    assert (progress.stage, "breaks" in total) == (Stage.UNKNOWN, False)
    progress, total = report(step.tests)  # the first stage has a bug of its own
    assert (progress.stage, [test.name for test in progress.shown]) == (Stage.WRITTEN, [early])
    for root in (write_program(lab, "1", tmp_path), REPOSITORY / "solutions"):
        assert not any(is_premature(t, steps[:1], root) for t in verdicts(LABS[lab], "1"))


@pytest.mark.parametrize("is_routine", [False, True])
def test_python_error_is_shown_before_a_step_uses_its_names(tmp_path, is_routine):
    raised = Failure(Kind.ERROR, traceback=Traceback("n1", 0, (), is_routine=is_routine))
    tests = verdicts(RAFT, "3B.1", raised)
    root = write_program("raft", "3A.6", tmp_path)
    assert any(is_premature(test, steps_of(RAFT), root) for test in tests) == is_routine
    stage = progress_of_run(RAFT, root, tests).stage
    assert stage is (Stage.UNWRITTEN if is_routine else Stage.UNKNOWN)


def passed(test):
    return msgspec.structs.replace(test, verdict=Verdict.PASS, failure=None)


def test_step_is_unwritten_on_arrival_and_written_after_an_edit(tmp_path):
    stop_at(write_program("raft", "3A.3", tmp_path), "3A.4")
    tests = verdicts(RAFT, "3A.5")
    write_program("raft", "3A.4", tmp_path)
    assert progress_of_run(RAFT, tmp_path, tests).stage is Stage.UNWRITTEN
    stop_at(tmp_path, "3A.5")
    assert progress_of_run(RAFT, tmp_path, tests).stage is Stage.UNWRITTEN
    write_program("raft", "3A.5", tmp_path)
    assert progress_of_run(RAFT, tmp_path, tests).stage is Stage.WRITTEN


def test_edit_of_another_steps_file_leaves_the_stage_unknown(tmp_path):
    stop_at(write_program("raft", "3A.4", tmp_path), "3A.5")
    with (tmp_path / "raft/log.py").open("a") as file:
        file.write("EDIT = 1\n")
    assert progress_of_run(RAFT, tmp_path, verdicts(RAFT, "3A.5")).stage is Stage.UNKNOWN


def test_syntax_error_in_a_file_that_no_test_has_loaded_is_reported(tmp_path):
    with (write_program("raft", "3A.6", tmp_path) / "raft/log.py").open("a") as file:
        file.write("def broken(:\n")
    tests = verdicts(RAFT, "3B.1", Failure(Kind.ERROR, stub="Raft.start"))
    report = progress_report("raft", "", progress_of_run(RAFT, tmp_path, tests), [], 100)
    assert report.index("Syntax error: raft/log.py:") < report.index("Not written yet")


def test_half_written_step_lists_its_stubs_beside_its_failure(tmp_path):
    raft = write_program("raft", "3A.1", tmp_path) / "raft/raft.py"
    stub = 'raise NotImplementedError("Raft.term is not implemented")'
    raft.write_text(raft.read_text().replace("return self.log.current_term", stub))
    progress = progress_of_run(RAFT, tmp_path, verdicts(RAFT, "3A.1"))
    report = progress_report("raft", "", progress, [], 1000)
    assert "Problem 1" in report
    assert "Raft.term (raft/raft.py:" in report


def test_step_that_passed_before_is_broken_unless_the_student_starts_over(tmp_path):
    stop_at(write_program("raft", "3A.6", tmp_path), "3B.1")
    tests = verdicts(RAFT, "3A.4")
    assert progress_of_run(RAFT, tmp_path, tests).stage is Stage.WRITTEN
    write_program("raft", "3A.2", tmp_path)
    assert progress_of_run(RAFT, tmp_path, verdicts(RAFT, "3A.3")).stage is Stage.UNWRITTEN


@pytest.mark.parametrize("damage", [b"", b"[", b"\xff", b'{"stops": 1}'])
def test_damaged_record_is_ignored(tmp_path, damage):
    stop_at(write_program("raft", "3A.4", tmp_path), "3A.4")
    [file] = tmp_path.glob("raft/__pycache__/*")
    file.write_bytes(damage)
    assert progress_of_run(RAFT, tmp_path, verdicts(RAFT, "3A.4")).stage is Stage.UNKNOWN


def test_undecided_test_is_never_hidden_behind_a_task(tmp_path):
    tests = verdicts(RAFT, "3B.1", failure=None)
    assert progress_of_run(RAFT, write_program("raft", "3A.6", tmp_path), tests).shown


def test_finished_program_and_partial_run_get_the_ordinary_report(tmp_path):
    tests = verdicts(RAFT, "3B.1")
    assert progress_of_run(RAFT, write_program("raft", "3D.5", tmp_path), tests) is None
    failed = [test for test in tests if test.failure]
    assert progress_of_run(RAFT, write_program("raft", "3A.6", tmp_path), failed) is None


@pytest.mark.parametrize("lab", LABS.values(), ids=list(LABS))
def test_steps_have_every_test_and_stub(lab):
    steps = steps_of(lab)
    assert {name for step in steps for name in step.tests} == {t.name for t in all_tests(lab)}
    assert sorted(s for step in steps for s in step.stubs) == sorted(find_stubs(GIVEN, lab.files))
    assert all(
        step.text and step.files and steps_named(steps, step.name) == [step] for step in steps
    )


@pytest.mark.parametrize(
    ("lab", "name", "expected"),
    [
        ("raft", "3c", "3C.1 3C.2 3C.3 3C.4"),
        ("raft", "3", ""),
        ("mapreduce", "2", "2a 2b"),
        ("replicated", "2", "2a 2b 2c"),
        ("shards", "1", "1"),
    ],
)
def test_name_selects_a_step_or_a_part(lab, name, expected):
    assert [step.name for step in steps_named(steps_of(LABS[lab]), name)] == expected.split()


def test_step_is_required_only_if_one_of_its_tests_counts():
    def names(lab, **changes):
        return [step.name for step in checklist_of(replace(LABS[lab], **changes)).steps]

    assert names("mapreduce") == ["1", "2a", "2b", "3", "4", "5"]
    assert names("mapreduce", selected=("test_word_count",)) == ["2b"]
    assert names("mapreduce", selected=("test_one_input",)) == ["1"]
    assert names("mapreduce", selected=("test_inverted_index",)) == ["4"]
    assert "own_layers" not in names("replicated", own_layers=True)


def test_own_layers_are_reported_only_if_their_tests_ran():
    def result(name, verdict=Verdict.PASS):
        return TestVerdict(name, 0, 0, verdict, "", "", 0, "", 0, 0)

    own = [result("test_a_on_own_layers"), result("test_b_on_own_layers")]
    assert describe_own_layers("replicated", [result("test_a")]) == ""
    assert describe_own_layers("replicated", own).startswith("All 2 tests passed on your own Raft")
    unknown = result("test_c_on_own_layers", Verdict.UNKNOWN)
    assert describe_own_layers("shards", [*own, unknown]).startswith(
        "2 of 3 tests passed on your own Rsm"
    )
