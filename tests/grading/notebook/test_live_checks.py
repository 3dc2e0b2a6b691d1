"""`check` outside a notebook: test selection, the runner process, and the display."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import psutil
import pytest

from autograder.base.catalog import GIVEN, LABS, REPOSITORY
from autograder.base.verdict import TestVerdict, Verdict
from autograder.grading.child_process import RunnerCrashed
from autograder.grading.notebook import check_run, live_checks
from autograder.grading.notebook.check_run import RunnerProcess
from autograder.grading.notebook.display import Failure, ResultsTable, TextScreen
from autograder.grading.notebook.events import Checks, Decided, Event
from autograder.grading.notebook.runner import SelectionError, select_tests
from autograder.grading.progress.checklist import checklist_of
from autograder.grading.progress.memory import Memory
from autograder.notebook import check
from autograder.report.progress import UNFINISHED
from tests.helpers import write_root
from tests.recordings import unpacked
from tests.steps.programs import first_stage, program, write_program

LAB = LABS["lock"]
SOLUTIONS = REPOSITORY / "solutions"


def verdict(name: str, found: Verdict, points: int = 0) -> TestVerdict:
    return TestVerdict(name, points, 4, found, "A promise.", "seen", 1, "pytest x", 0.0, 0.0)


def order(root: Path, figures: Path, lab: str = "lock") -> Checks:
    return Checks(str(root), lab, "pace", str(figures), "..", 1)


# --- selection ------------------------------------------------------------------------------------


@pytest.mark.parametrize("part", ["pace", "test_pace"])
def test_a_module_is_selected_by_name(part: str) -> None:
    (module,) = select_tests(LAB, part)
    assert module.stem == "test_pace"
    assert len(select_tests(LAB, part)[module]) == 2


def test_all_tests_are_selected_by_default() -> None:
    assert [path.stem for path in select_tests(LAB, "")] == [path.stem for path in LAB.suite]


@pytest.mark.parametrize("part", ["release", "by another"])
def test_tests_are_selected_by_substring(part: str) -> None:
    names = [test.name for tests in select_tests(LAB, part).values() for test in tests]
    assert "test_release_by_another" in names
    assert all(part.replace(" ", "_") in name for name in names)


def test_an_unknown_part_is_rejected_with_the_valid_ones() -> None:
    with pytest.raises(SelectionError, match="locks, maybe, holders, pace, own_store"):
        select_tests(LAB, "speed")


# --- outside of a notebook ------------------------------------------------------------------------


def test_check_saves_a_page_with_the_state(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(REPOSITORY / "book/programs/first/kv")
    with pytest.raises(live_checks.ChecksFailed):
        check("kv", "clients_race_on_one_key", pictures=tmp_path / "out")
    [page] = (tmp_path / "out").iterdir()
    assert f"debugger  {page}" in capsys.readouterr().out
    assert "self.entries[request.key] =" in unpacked(page.read_text("utf-8"))


def test_check_prints_text_outside_a_notebook(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.chdir(SOLUTIONS / "lock")
    check("lock", "pace")
    lines = capsys.readouterr().out.splitlines()
    assert sorted(lines[:2]) == [
        "PASS       4/4  test_pace",
        "PASS       4/4  test_waiting_costs_little",
    ]
    assert lines[2:] == ["lock: 2 of 2 tests passed, 8 of 8 points"]


def test_a_stub_fails_with_one_line(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    (tmp_path / "lock").mkdir()
    (tmp_path / "lock" / "lock.py").write_bytes((GIVEN / "lock" / "lock.py").read_bytes())
    monkeypatch.chdir(tmp_path)
    with pytest.raises(live_checks.ChecksFailed, match=r"0 of 4 points; not written yet\.\n"):
        check("lock", "test_waiting_costs_little")
    output = capsys.readouterr().out
    [problem] = output.splitlines()[2:]
    assert problem.startswith("Not written yet: Lock.__init__ (lock/lock.py:")


@pytest.mark.slow
def test_a_failure_quotes_the_edit_since_its_pass_and_names_a_misspelling(tmp_path):
    def run_check(code):
        write_root(tmp_path, {"lock/lock.py": code})
        request = Checks(str(tmp_path), "lock", "acquire_and_release", "", "..", 1, output=True)
        run = check_run.CheckRun(request)
        run.execute(TextScreen(run.table))
        return run

    code = program("lock", "1")["lock/lock.py"]
    code = code.replace("str(uuid4())", "str(uuid4()); self.version = 0")
    assert not run_check(code).table.failed
    run = run_check(code.replace("self.version = version + 1", "self.verison = version + 1"))
    failure = run.details("test_acquire_and_release")
    for text in (failure.words, failure.html):
        assert text.index("This test passed before this edit:") < text.index("observed")
        assert "since this test passed: Lock.acquire in lock/lock.py" in text
    assert "assigns `verison`, which is never read" in repr(run.table)


@pytest.mark.slow
def test_a_check_ahead_of_the_code_breaks_nothing_and_keeps_earlier_passes(tmp_path):
    def summary():
        run = check_run.CheckRun(Checks(str(tmp_path), "kv", "", "", "..", 1, tests, output=True))
        run.execute(TextScreen(run.table))
        return "\n".join(run.table.overview())

    write_root(tmp_path, first_stage("kv"))
    tests = ("test_put_and_get", "test_clients_race_on_one_key")
    assert UNFINISHED in (text := summary())
    assert "breaks" not in text
    write_root(tmp_path, {"kv/clerk.py": "EDIT = 1"})
    assert [*Memory(checklist_of(LABS["kv"]), tmp_path).verdicts()] == ["test_put_and_get"]
    write_program("kv", "1", tmp_path, "await_before_the_write")
    assert "breaks linearizability" in summary()


@pytest.mark.slow
def test_a_pass_shows_advice_once_and_no_unreached_rules(tmp_path):
    code = (SOLUTIONS / "lock/lock.py").read_text().replace("await asyncio.sleep", "time.sleep")
    write_root(tmp_path, {"lock/lock.py": f"{code}\nimport time"})
    run = check_run.CheckRun(Checks(str(tmp_path), "lock", "nested", "", "..", 1, output=True))
    run.execute(TextScreen(run.table))
    for text in (repr(run.table), run.table._repr_html_()):
        assert [text.count(each) for each in ("time.sleep", "FAIL", "Not reached")] == [1, 0, 0]


def test_an_unknown_lab_or_part_is_rejected(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(SOLUTIONS)
    with pytest.raises(live_checks.CannotCheck, match="no lab 'paxos'"):
        check("paxos")
    with pytest.raises(live_checks.CannotCheck, match="no tests that match 'speed'"):
        check("lock", "speed")


def test_the_wrong_working_directory_is_rejected(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    with pytest.raises(live_checks.CannotCheck, match="is not the directory of lab lock"):
        check("lock")


def test_student_files_do_not_shadow_standard_modules(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "lock").mkdir()
    (tmp_path / "lock" / "lock.py").write_bytes((SOLUTIONS / "lock" / "lock.py").read_bytes())
    (tmp_path / "lock" / "random.py").write_text("raise SystemExit('not this one')")
    monkeypatch.chdir(tmp_path / "lock")
    check("lock", "acquire_and_release")


def test_a_sync_warning_is_printed_first(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    (tmp_path / "lock").mkdir()
    notebook = (GIVEN / "lock" / "lock.ipynb").read_text(encoding="utf-8")
    changed = notebook.replace("POLL = 0.02", "POLL = 0.01")
    (tmp_path / "lock" / "lock.ipynb").write_text(changed, encoding="utf-8")
    (tmp_path / "lock" / "lock.py").write_bytes((SOLUTIONS / "lock" / "lock.py").read_bytes())
    monkeypatch.chdir(tmp_path / "lock")
    check("lock", "acquire_and_release")
    assert "lock.py and its cell were both edited" in capsys.readouterr().out.splitlines()[0]


@pytest.mark.slow
def test_seeds_and_the_output_of_a_cell_that_was_never_run(tmp_path, monkeypatch, capsys):
    """The program fails on a tenth of the seeds."""
    gamble = "n = uuid4().int % 10; print('drew', n); assert n; self._name = name"
    code = (SOLUTIONS / "lock/lock.py").read_text().replace("self._name = name", gamble)
    cell = {"cell_type": "code", "source": f"%%labfile lock.py\n{code}"}
    monkeypatch.chdir(write_root(tmp_path, {"lock/mine.ipynb": json.dumps({"cells": [cell]})}))
    check("lock", "acquire_and_release", seed=1, output=True)
    assert "drew" in capsys.readouterr().out
    with pytest.raises(live_checks.ChecksFailed, match="AssertionError"):
        check("lock", "acquire_and_release", seed=1, seeds=30)
    assert sorted(os.listdir("lock")) == ["__pycache__", "mine.ipynb"]


@pytest.mark.parametrize("seeds", [{"seeds": 0}, {"seeds": [1, 2]}, {"seed": "7"}, {"seed": 1.5}])
def test_invalid_seeds_are_rejected(seeds, monkeypatch):
    monkeypatch.chdir(SOLUTIONS)
    with pytest.raises(live_checks.CannotCheck, match=r"^seed"):
        check("lock", **seeds)


# --- the runner process ---------------------------------------------------------------------------


def test_a_runner_crash_is_reported_with_its_output(tmp_path: Path) -> None:
    with RunnerProcess(order(SOLUTIONS, tmp_path)) as child:
        os.kill(child.pid, signal.SIGKILL)
        with pytest.raises(RunnerCrashed):
            list(child.events())
    with (
        RunnerProcess(order(SOLUTIONS, tmp_path, lab="paxos")) as child,
        pytest.raises(RunnerCrashed) as lost,
    ):
        list(child.events())
    assert "paxos is not a directory" in str(lost.value)


def test_an_interrupt_kills_all_processes(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    children: list[psutil.Process] = []

    class Watched(RunnerProcess):
        def events(self) -> Iterator[Event]:
            for event in super().events():
                process = psutil.Process(self.pid)
                children[:] = [process, *process.children(recursive=True)]
                if isinstance(event, Decided):
                    raise KeyboardInterrupt
                yield event

    monkeypatch.setattr(check_run, "RunnerProcess", Watched)
    monkeypatch.chdir(SOLUTIONS)
    with pytest.raises(check_run.ChecksInterrupted):
        check("lock", "holders")
    assert "interrupted" in capsys.readouterr().out
    assert len(children) > 1
    assert psutil.wait_procs(children, timeout=20)[1] == []


def test_the_runner_exits_when_its_kernel_dies(tmp_path: Path) -> None:
    """A killed kernel cannot clean up, so the runner only sees its pipe close."""
    script = (
        "import sys; from pathlib import Path\n"
        "from autograder.grading.notebook.check_run import RunnerProcess\n"
        "from autograder.grading.notebook.events import Checks\n"
        f"child = RunnerProcess(Checks({str(SOLUTIONS)!r}, 'lock', '', {str(tmp_path)!r}, '..', 1))\n"
        "next(child.events()); print(child.pid, flush=True); sys.stdin.read()\n"
    )
    kernel = subprocess.Popen(
        [sys.executable, "-c", script],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        cwd=REPOSITORY,
    )
    assert kernel.stdout is not None
    process = psutil.Process(int(kernel.stdout.readline()))
    processes = [process, *process.children(recursive=True)]
    kernel.kill()
    kernel.communicate()
    assert psutil.wait_procs(processes, timeout=20)[1] == []


# --- display --------------------------------------------------------------------------------------


def test_the_table_shows_progress() -> None:
    board = ResultsTable("lock", ["Careful."])
    assert repr(board) == "Careful.\nlock: starting"
    board.tests, board.state = {"test_a": 4, "test_b": 4}, "running"
    assert board._repr_html_().count("<tr>") == 3
    assert "0 of 8 points; running" in repr(board)
    board.verdicts["test_b"] = verdict("test_b", Verdict.PASS, 4)
    assert "1 of 2 tests passed, 4 of 8 points; running" in repr(board)
    board.verdicts["test_a"] = verdict("test_a", Verdict.UNKNOWN)
    board.state = "done"
    assert repr(board).splitlines() == [
        "Careful.",
        "lock: 1 of 2 tests passed, 4 of 8 points",
        "Undecided: test_a: seen",
        "UNKNOWN    0/4  test_a",
        "PASS       4/4  test_b",
    ]
    assert [each.name for each in board.failed] == ["test_a"]
    assert "Careful." in board._repr_html_()


@pytest.mark.parametrize("found", [Verdict.PASS, Verdict.FAIL])
def test_a_check_of_only_optional_tests_shows_its_result(found: Verdict) -> None:
    test = TestVerdict("test_a", 0, 0, found, "A promise.", "seen", 1, "", 0.0, 0.0, optional=True)
    board = ResultsTable("lock", [], {"test_a": 0}, {"test_a": test}, "done", optional=["test_a"])
    assert f">{found.name}<" in board._repr_html_().partition("<table")[0]


def test_html_output_is_escaped() -> None:
    evil = "<script>alert(1)</script>"
    board = ResultsTable(evil, [evil], {evil: 1}, {evil: verdict(evil, Verdict.FAIL)})
    assert "<script" not in board._repr_html_()
    assert "<script" not in Failure(evil, evil, None)._repr_html_()
    assert "<script" not in Failure(evil, evil, evil)._repr_html_()  # in an attribute


def test_errors_are_shown_without_a_traceback() -> None:
    for error in (
        live_checks.ChecksFailed("a"),
        live_checks.CannotCheck("b"),
        check_run.ChecksInterrupted("c"),
    ):
        assert error._render_traceback_() == [f"{type(error).__name__}: {error}"]


def test_check_runs_only_the_named_tests(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.chdir(SOLUTIONS / "lock")
    check("lock", tests=["test_many_clients"])
    assert "1 of 1 tests passed" in capsys.readouterr().out


def test_unknown_test_name_is_rejected_with_a_suggestion() -> None:
    with pytest.raises(
        SelectionError, match=r"'test_many_client'\. Did you mean 'test_many_clients'"
    ):
        select_tests(LAB, "", ["test_many_client"])


def selected_names(lab, part="", names=()):
    modules = select_tests(LABS[lab], part, names)
    return [test.name for tests in modules.values() for test in tests]


def test_a_check_of_an_earlier_release_skips_its_removed_tests():
    assert selected_names("kv", names=["test_nonsense", "test_pace"]) == ["test_pace"]
    with pytest.raises(SelectionError, match="no longer has test_nonsense"):
        selected_names("kv", names=["test_nonsense"])


def test_hardening_tests_run_in_their_own_check_and_not_in_their_modules():
    assert "test_release_twice" not in selected_names("lock", "holders")
    assert "test_release_twice" in selected_names("lock", "hardening")
    assert "test_long_hold" not in selected_names("lock", "hardening")
    assert "test_many_losses" in selected_names("mapreduce", "network")  # which has no others
