"""A student works from the stubs with `autograder next`, and with `pytest --step`."""

import os
import shutil
import subprocess
import sys

import msgspec
import pytest

from autograder.base.catalog import LABS, REPOSITORY
from autograder.base.steps import steps_of
from autograder.grading.progress.memory import Record
from autograder.report.short_report import count_rows
from tests.course.fork_server import run_python
from tests.helpers import write_root
from tests.steps.programs import write_program
from tests.tiers import sampled
from tests.warm import run_pytest

FIXED_TIMEOUT = "uniform(*ELECTION_TIMEOUT)", "uniform(0.4, 0.4)"
KV_SAMPLE = """[labs.kv.milestones.few]
tests = ["test_put_and_get", "test_lost_reply", "test_slow_server"]
"""


def milestone(*tests):
    return f"[labs.raft.milestones.first]\ntests = {list(tests)}\n"


def autograder(cwd, *arguments, code=0):
    env = {name: value for name, value in os.environ.items() if not name.startswith("PYTEST")}
    done = run_python(
        "tests.preload", ["-m", "autograder", *arguments], cwd, env | {"COLUMNS": "100"}
    )
    assert done.returncode == code, done.stdout + done.stderr
    return done.stdout + done.stderr


def screen(cwd, *arguments, code=1):
    """Run `autograder next`, and return its output, which must fit one screen, as one line."""
    output = autograder(cwd, "next", *arguments, code=code)
    assert count_rows(output, 100) <= 38, output
    return " ".join(output.split())


def start(tmp_path, *options):
    autograder(tmp_path, "start", "work", *options)
    return tmp_path / "work"


def replace(file, old, new):
    text = file.read_text()
    assert old in text
    file.write_text(text.replace(old, new))


def read_record(lab):
    """Decode a lab's record, whose bytes vary with the order of its sets."""
    return msgspec.json.decode((lab / "__pycache__/progress.json").read_bytes(), type=Record)


def test_warm_up_comes_first(tmp_path):
    work = start(tmp_path, "--lab", "gossip", "--lab", "kv")
    first = screen(work)
    assert first.startswith("Warm-up (0 of 2 steps finished) Next: challenge 1 (echo)")
    assert "labs/gossip/echo.py" in first
    assert "autograder next --hint" in first

    echo = work / "labs/gossip/echo.py"
    replace(
        echo, 'raise NotImplementedError("EchoNode.echo is not implemented")', "return EchoOk(1)"
    )
    assert "Failing: challenge 1 (echo) Problem 1" in screen(work)
    assert "warm-up, step 1: 0 of 2" in run_pytest("labs/gossip", "--step", "1", cwd=work).stdout
    replace(echo, "EchoOk(1)", "EchoOk(request.echo)")
    assert "Finished: challenge 1 (echo) Next: challenge 2" in screen(work / "labs/gossip")


@pytest.mark.nightly
def test_finished_warm_up_leads_to_the_first_lab(tmp_path):
    work = start(tmp_path, "--lab", "gossip", "--lab", "kv")
    screen(work)
    for name in ("echo.py", "unique_ids.py"):
        shutil.copy(REPOSITORY / "solutions/gossip" / name, work / "labs/gossip")
    ending = screen(work, code=0)
    assert "Finished: warm-up" in ending
    assert ending.endswith("`autograder next kv`")
    assert screen(work).startswith("Lab 2: Versioned key/value store (0 of 3 steps finished)")


def test_run_resumes_but_finishes_only_after_the_earlier_steps(tmp_path):
    write_root(
        tmp_path, {"course.toml": milestone("test_tries_again", "test_later_term_frees_the_vote")}
    )
    work = start(tmp_path, "--lab", "raft")
    raft = write_program("raft", "3A.1", work / "labs") / "raft/raft.py"
    assert "Finished: step 3A.1 (start elections) Next:" in screen(work, "raft-first")
    replace(raft, *FIXED_TIMEOUT)
    assert "older code or tests, and not run again: step 3A.1" in (
        text := screen(work, "raft-first")
    )
    assert "finished" not in text.lower()
    write_program("raft", "3A.2", work / "labs")
    replace(raft, *FIXED_TIMEOUT)
    text = screen(work, "raft-first")
    assert "Failing: step 3A.1 (start elections). This test passed before this edit:" in text
    assert "changed since this test passed: Raft." in text
    repeated = run_pytest("labs/raft::test_tries_again", cwd=work).stdout
    assert "edit      This test passed before this edit:" in repeated
    write_program("raft", "3A.2", work / "labs")
    assert "python -m zipfile -c raft-first.zip labs/raft" in screen(work, "raft-first", code=0)


def test_half_written_raft_with_a_milestone(tmp_path):
    write_root(tmp_path, {"course.toml": milestone("test_tries_again")})
    work = start(tmp_path, "--lab", "raft")
    write_program("raft", "3A.1", work / "labs")
    assert "Next: step 3A.2 (vote)" in (text := screen(work))
    assert "`autograder next raft-first`" in text
    assert "Rule 1: Elections" in autograder(work, "next", "--task")

    part = run_pytest("labs/raft", "--step", "3a", "--seeds", "1", cwd=work)
    report = part.stdout.partition("= points =")[2]
    assert part.returncode == 1
    assert "Finished: step 3A.1.\nNext: step 3A.2 (vote)" in report
    assert "Not written yet: Raft.request_vote (raft/raft.py:" in report
    assert "breaks" not in report
    assert "Problem" not in report
    assert "1 failed in" in run_pytest("--step", "3A.2", cwd=work / "labs/raft").stdout
    assert "only 3A.1, 3A.2," in run_pytest("labs/raft", "--step", "1a", cwd=work).stderr
    assert (
        "needs one whole lab"
        in run_pytest("labs/raft::test_tries_again", "--step=1", cwd=work).stderr
    )
    assert "not one of your labs: raft" in screen(work, "kv", code=2)
    (work / "labs/draft").mkdir()
    assert "draft is not a student's lab" in screen(work, "labs/draft", code=2)
    assert "has no labs" in screen(tmp_path, code=2)


@pytest.mark.nightly
def test_finished_part_of_raft_breaks_nothing_except_for_an_instructor(tmp_path):
    work = start(tmp_path, "--lab", "raft")
    write_program("raft", "3A.6", work / "labs")
    report = run_pytest("labs/raft", "--seeds", "1", cwd=work).stdout.partition("= points =")[2]
    graded = autograder(work, "grade", "labs", "--seeds", "1", code=1)
    for text in (report, graded):
        assert "raft: 25 of 100 points\nFinished: steps 3A.1 to 3A.6.\nNext: step 3B.1" in text
        assert "Problem" not in text
    program = "from autograder.notebook import check; check('raft', seeds=1)"
    checked = subprocess.run(
        [sys.executable, "-c", program], cwd=work, capture_output=True, text=True, check=False
    )
    assert "25 of 100 points\nFinished: steps 3A.1 to 3A.6.\nNext: step 3B.1" in checked.stdout
    assert "Problem" not in checked.stdout + checked.stderr
    official = autograder(tmp_path, "grade", "work/labs", "--seeds", "1", code=1)
    assert "raft: 25 of 100 points; breaks" in official


@pytest.mark.parametrize(
    "lab", sampled(["mapreduce", "kv", "lock", "raft", "replicated", "shards"])
)
def test_each_step_shows_the_task_of_the_following_one(tmp_path, lab):
    work = start(tmp_path, "--lab", lab)
    steps = [step for step in steps_of(LABS[lab]) if step.name != "own_layers"]
    text = screen(work, lab)
    for step in steps:
        if f"Next: {step.label}" in text:  # or else its tests passed without new code
            write_program(lab, step.name, work / "labs")
            assert "Failing" not in text
            done = run_python("tests.preload", ["-m", "autograder", "next"], work, dict(os.environ))
            text = " ".join(done.stdout.split())
    assert f"Finished: {lab}, with 100 of 100 points." in text


def test_hints_come_one_at_a_time_in_the_students_mode(tmp_path):
    work = start(tmp_path, "--lab", "lock", "--mode", "design")
    hints = [screen(work, "lock", "--hint", code=0) for _ in range(2)]
    assert hints[0].startswith("Hint 1 of 4 for step 1 (mutual exclusion): the approach Start with")
    assert hints[1].startswith("Hint 2 of 4 for step 1 (mutual exclusion): a question Two clients")
    assert "Start with" not in hints[1]
    assert "Give only one of" in screen(work, "--hint", "--task", code=2)
    assert "Use plain `autograder next lock` here" in screen(work, "lock", "--watch", code=2)


def test_course_without_outlines_has_none_among_the_hints(tmp_path):
    write_root(tmp_path, {"course.toml": "outlines = false"})
    work = start(tmp_path, "--lab", "lock")
    *_, last, again = (screen(work, "lock", "--hint", code=0) for _ in range(3))
    assert last.startswith("Hint 2 of 2 for step 1 (mutual exclusion): the idea")
    assert last.endswith("That was the last hint.")
    assert again.startswith("Hint 1 of 2")
    assert "outline" not in again


def test_slips_are_named_while_stubs_remain(tmp_path):
    work = start(tmp_path, "--lab", "kv")
    server, clerk = work / "labs/kv/server.py", work / "labs/kv/clerk.py"
    stub = server.read_text()
    server.write_text(f"{stub}\ndef broken(:\n")
    text = screen(work, "kv")
    assert "Failing: step 1" in text
    assert "SyntaxError" in text
    assert "Not written yet: KVServer.__init__ (kv/server.py:" in text

    server.write_bytes(stub.encode("utf-16"))
    assert "kv/server.py: this file is in UTF-16" in screen(work, "kv")
    server.unlink()
    clerk.unlink()
    assert "kv/server.py is missing" in screen(work, "kv")


def test_step_without_new_code_is_shown_once_and_a_finished_lab_runs_no_test(tmp_path):
    write_root(tmp_path, {"course.toml": KV_SAMPLE})
    work = start(tmp_path, "--lab", "kv")
    write_program("kv", "1", work / "labs")
    assert "Next: step 2" in screen(work, "kv-few")
    write_program("kv", "2", work / "labs")
    text = screen(work, "kv-few", code=0)
    assert text.startswith("Passes already: step 3 (a slow network).")
    assert "exponential backoff" in text
    assert "of fresh seeds. Grading uses other seeds" in text
    record = read_record(work / "labs/kv")
    assert screen(work, "kv-few", code=0) == text[text.index("Lab 2: Versioned") :]
    assert read_record(work / "labs/kv") == record  # it has each test's time


@pytest.mark.nightly
def test_own_lab_has_a_hint_for_each_heading(tmp_path):
    autograder(tmp_path, "new-lab", "election")
    (tmp_path / "source").mkdir()
    autograder(tmp_path, "add-lab", "./election")
    hints = [screen(tmp_path, "source/election", "--hint", code=0) for _ in range(2)]
    assert "A question If all nodes knew" in hints[0]
    assert "The idea Send heartbeats" in hints[1]
