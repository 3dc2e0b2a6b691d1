"""The order of `autograder next`'s runs, and its memory, with a scripted tester in place of the suites."""

import shutil
from dataclasses import replace

import pytest

from autograder.base.catalog import LABS
from autograder.base.failure import Failure, Kind
from autograder.base.verdict import TestVerdict, Verdict
from autograder.grading.progress.checklist import checklist_of
from autograder.grading.progress.memory import Memory
from autograder.grading.progress.standing import State, Task
from autograder.grading.progress.walk import MAX_ROUNDS, Edited, Walk
from tests.helpers import write_root

CHECKLIST = checklist_of(LABS["lock"])
FIRST, SECOND, THIRD = (step.tests[0] for step in CHECKLIST.steps)
OTHER = CHECKLIST.steps[1].tests[1]
USUAL_SEED = 3


class Student:
    """A student whose `lock.py` lists the tests that it fails. It is also the tester.

    As in `Tester`, a job ends after the first batch with a failure.
    """

    def __init__(self, root):
        self.root, self.runs, self.during_job = root, [], lambda: None
        self.save('raise NotImplementedError("Lock.acquire is not implemented")')

    def save(self, *lines):
        body = "".join(f"    {line}\n" for line in lines or ["pass"])
        write_root(self.root, {"lock/lock.py": f"def acquire():\n{body}"})

    def next(self, *lines, checklist=CHECKLIST):
        if lines:
            self.save(*lines)
        self.runs, self.announced = [], []
        self.walk = Walk(Memory(checklist, self.root), self, self.announced.append)
        self.standing = self.walk.run()
        return self.standing

    def think(self):
        self.runs = []
        return [self.standing, *self.walk.look_further(self.standing)][-1]

    def run(self, job, receive):
        self.during_job()
        text, seed = (job.request.root / "lock/lock.py").read_text(), job.request.seed or USUAL_SEED
        for batch in job.batches:
            verdicts = [verdict(name, seed, text) for name in batch]
            for each in verdicts:
                self.runs.append((each.name, seed))
                receive(each, [], ["lock/lock.py"])
            if any(each.failure for each in verdicts):
                return


def verdict(name, seed, text):
    failure = None
    if "NotImplementedError" in text or f"stub({name})" in text:
        failure = Failure(Kind.ERROR, stub="Lock.acquire")
    elif f"fails({name})" in text or (f"rare({name})" in text and seed != USUAL_SEED):
        failure = Failure(Kind.SAFETY)
    result = Verdict.FAIL if failure else Verdict.PASS
    return TestVerdict(name, 1, 1, result, "", "", seed, "repeat", 0, 0, state="-", failure=failure)


@pytest.fixture
def student(tmp_path):
    student = Student(tmp_path)
    student.next()
    return student


def test_shown_failure_runs_first_and_alone(student):
    shown = student.next(f"fails({SECOND})", f"fails({OTHER})").shown.name
    assert student.next(f"fails({SECOND})", f"fails({OTHER})", "edit").shown.name == shown
    assert student.runs == [(shown, USUAL_SEED)]
    assert student.standing.states == [State.OLD, State.OPEN, State.OPEN]
    assert student.think().states == [State.PASSED, State.OPEN, State.OPEN]


def test_edit_of_a_file_that_no_test_uses_leaves_passes_current(student):
    write_root(student.root, {"lock/used.py": "", "lock/notes.py": ""})
    student.next("from . import used", f"fails({SECOND})")
    write_root(student.root, {"lock/notes.py": "EDIT = 1"})
    assert student.next().states[0] is State.PASSED
    write_root(student.root, {"lock/used.py": "EDIT = 1"})
    assert student.next().states[0] is State.OLD


def test_changes_count_from_the_end_of_the_step_before_even_after_a_recheck(student):
    student.next(f"fails({SECOND})")
    student.next(f"fails({SECOND})", "edit")
    student.think()
    assert student.next().edit.describe() == "since step 1 passed: acquire in lock/lock.py"


def test_broken_test_comes_first_and_its_fix_returns_to_the_later_step(student):
    student.next(f"fails({THIRD})")
    assert student.next(f"fails({THIRD})", f"fails({FIRST})").shown.name == THIRD
    standing = student.think()
    assert (standing.shown.name, standing.edit.is_regression) == (FIRST, True)
    assert standing.edit.quote()[-2:] == [f"+     fails({FIRST})", "  "]
    assert student.next(f"fails({THIRD})", "fixed").shown.name == THIRD
    assert (SECOND, USUAL_SEED) not in student.runs


def test_broken_test_replaces_the_shown_failure_of_its_own_step(student):
    student.next(f"fails({SECOND})")
    student.next(f"fails({SECOND})", f"fails({OTHER})")
    assert student.think().shown.name == OTHER


def test_stub_that_an_earlier_test_reaches_does_not_lead_back(student):
    student.next(f"fails({SECOND})")
    student.next(f"fails({SECOND})", f"stub({FIRST})")
    standing = student.think()
    assert (standing.shown.name, standing.states[0]) == (SECOND, State.OLD)


def test_rare_failure_is_not_blamed_on_an_edit_and_its_seed_is_kept(student):
    student.next(f"rare({FIRST})", f"fails({THIRD})")
    standing = student.next(f"rare({FIRST})")
    seed = standing.shown.seed
    assert (standing.shown.name, standing.edit, standing.is_on_kept_seed) == (FIRST, None, True)
    student.next(f"rare({FIRST})", "edit")
    assert student.runs == [(FIRST, seed)]

    memory = Memory(CHECKLIST, student.root)  # as when a notebook's check passes on the usual seeds
    memory.add(verdict(FIRST, USUAL_SEED, ""))
    memory.save()
    assert student.next().shown.seed == seed
    assert student.next("fixed").progress is None
    assert student.runs[0] == (FIRST, seed)


def test_finished_lab_runs_again_only_with_other_code_or_tests(student, tmp_path):
    assert student.next("done").progress is None
    seeds = {seed for _, seed in student.runs}
    assert (student.next().progress, student.runs) == (None, [])
    assert student.think().rounds == MAX_ROUNDS
    assert seeds.isdisjoint(seed for _, seed in student.runs)
    student.next("done", "edit")
    assert {name for name, _ in student.runs} >= CHECKLIST.required
    assert seeds.isdisjoint(seed for _, seed in student.runs)

    added = write_root(tmp_path / "added", {"helper.py": ""})
    student.next(checklist=replace(CHECKLIST, lab=replace(LABS["lock"], visible_tests=str(added))))
    assert {name for name, _ in student.runs} >= CHECKLIST.required


def test_edit_of_an_imported_lab_makes_results_old(student):
    student.next("import kv.clerk")
    write_root(student.root, {"kv/clerk.py": "x = 1"})
    assert Memory(CHECKLIST, student.root).rounds() == 0


def test_status_names_the_running_step_and_counts_only_its_tests(student):
    checklist = checklist_of(LABS["raft"])  # its step 3A.6 repeats the tests of earlier steps
    steps = {step.name: step for step in checklist.steps}
    failing = {name: f"fails({step.tests[0]})" for name, step in steps.items()}
    write_root(student.root, {"raft/raft.py": 'raise NotImplementedError("x is not implemented")'})
    student.next(failing["3A.2"], checklist=checklist)
    write_root(student.root, {"raft/raft.py": "edit"})
    student.next(failing["3A.4"], checklist=checklist)
    running = [each.activity for each in student.announced if each.activity.task is Task.STEP]
    assert [*dict.fromkeys(each.step.name for each in running)] == ["3A.2", "3A.3", "3A.4"]
    assert all(each.total == len(each.step.tests) for each in running)


def test_lessons_are_shown_once(student):
    assert [step.name for step in student.next(f"fails({THIRD})").lessons] == ["2"]
    assert student.next().lessons == []


def test_stubs_that_come_back_briefly_bring_no_lesson_back(student):
    student.next(f"fails({SECOND})")
    student.next(f"fails({THIRD})")
    student.next('raise NotImplementedError("Lock.acquire is not implemented")')
    assert student.next(f"fails({THIRD})").lessons == []


def test_lesson_waits_for_the_fix_of_an_earlier_step(student):
    student.next(f"fails({SECOND})")
    assert student.next(f"rare({FIRST})").lessons == []
    assert [step.name for step in student.next("done").lessons] == ["3"]


def test_save_during_a_run_records_nothing_for_the_old_code(student):
    student.save(f"fails({FIRST})")
    student.during_job = lambda: student.save("done")
    with pytest.raises(Edited):
        student.next()
    student.during_job = lambda: None
    assert student.next(f"fails({FIRST})").shown.name == FIRST
    assert not Memory(CHECKLIST, student.root).record.finished


def test_record_keeps_only_the_versions_that_it_needs(student):
    for number in range(20):
        student.next(f"fails({SECOND})", f"edit{number}")
        student.think()
    assert len(Memory(CHECKLIST, student.root).record.texts) == 3


def test_unwritable_cache_only_costs_time(tmp_path):
    student = Student(write_root(tmp_path, {"lock/__pycache__": ""}))
    assert student.next(f"fails({SECOND})").shown.name == SECOND


def test_copy_of_a_directory_has_passed_nothing(student, tmp_path_factory):
    student.next("done")
    copy = shutil.copytree(student.root, tmp_path_factory.mktemp("other") / "labs")
    assert Memory(CHECKLIST, student.root).rounds() > Memory(CHECKLIST, copy).rounds() == 0
