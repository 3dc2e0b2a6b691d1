"""The demo cells of the main labs, on the reference, on the stubs and on faulty code."""

from __future__ import annotations

import json
import sys

import pytest

from autograder.base.catalog import GIVEN, REPOSITORY
from autograder.base.main_path import MAIN_LABS
from autograder.cluster.hosts import watchdog
from autograder.grading.notebook import demos
from autograder.suites.shards.harness.groups import Caller
from autograder.suites.support.clerks.versioned_clerk import Clerk
from tests.helpers import write_root

SOLUTIONS = REPOSITORY / "solutions"
LOCK = """
import asyncio
class Lock:
    def __init__(self, clerk, name): self.clerk = clerk
    async def release(self): pass
    async def acquire(self):
        {}
"""


def demos_of(lab: str) -> list[str]:
    cells = json.loads((GIVEN / lab / f"{lab}.ipynb").read_bytes())["cells"]
    sources = ("".join(cell["source"]) for cell in cells)
    return [source for source in sources if "\ndemo(" in source]


@pytest.fixture
def run(monkeypatch, capsys):
    """A function that runs a cell on a solution directory, and returns its lines of output."""

    def run_cell(source, root, in_processes=False):
        monkeypatch.setattr(demos, "lab_directory", lambda: root / "lab")
        monkeypatch.setattr(demos, "CAN_FORK", in_processes)
        exec(source, {})
        return capsys.readouterr().out.splitlines()

    return run_cell


@pytest.fixture
def run_lock(run, tmp_path):
    """A function that runs the lock's first demo with this body of `acquire`."""

    def run_with(body, **options):
        write_root(tmp_path, {"lock/lock.py": LOCK.format(body)})
        return run(demos_of("lock")[0], tmp_path, **options)

    return run_with


@pytest.fixture
def wrapper_calls(monkeypatch):
    """The harness methods that a cell calls, which return an outcome where a student's would raise."""
    calls = []

    def watched(method):
        def call(*args, **keywords):
            if sys._getframe(1).f_code.co_filename == "<string>":
                calls.append(method.__qualname__)
            return method(*args, **keywords)

        return call

    for cls in (Clerk, Caller):
        for name in ("get", "put", "must_get", "must_put"):
            monkeypatch.setattr(cls, name, watched(getattr(cls, name)))
    return calls


@pytest.mark.parametrize("lab", MAIN_LABS)
def test_demos_call_methods_as_an_application_would(lab):
    assert [source for source in demos_of(lab) if ".invoke(" in source] == []


@pytest.mark.slow
@pytest.mark.parametrize("lab", MAIN_LABS)
def test_demos_finish_on_the_reference_and_name_the_missing_code_on_the_stubs(
    run, lab, wrapper_calls
):
    assert len(demos_of(lab)) >= 4
    for source in demos_of(lab):
        lines = run(source, SOLUTIONS)
        assert wrapper_calls == [], f"use proxy in this demo:\n{source}"
        assert 0 < len(lines) <= 20
        assert all(line[6:10] == " s  " for line in lines), lines
        assert "is not written yet" in run(source, GIVEN)[-1]


def test_lost_reply_shows_the_messages_before_their_outcome(run):
    [source] = (each for each in demos_of("kv") if "lost_reply" in each)
    assert [line[10:].strip() for line in run(source, SOLUTIONS)][:5] == [
        "c1 -> n1: put",
        "n1 -> c1: put_ok (lost)",
        "c1 -> n1: put",
        "n1 -> c1: PreconditionFailed",
        "c1: put('x', 'a', 0) raised Maybe",
    ]


def test_long_output_of_a_node_is_cut_visibly(run_lock):
    lines = run_lock("for n in range(100): print('line', n)")
    assert lines[0].endswith("c1: line 0")
    assert lines[30].endswith("... 44 more lines ...")
    assert len(lines) == 61


def test_exception_names_the_students_line(run_lock):
    output = "\n".join(run_lock("1 / 0"))
    assert "ZeroDivisionError" in output
    assert 'lock.py", line 7' in output


def test_endless_wait_is_stopped(run_lock):
    output = "\n".join(run_lock("while True: await asyncio.sleep(1)"))
    assert output.startswith("The demo stopped")
    assert "lock.py:7" in output


@pytest.mark.slow
def test_infinite_loop_is_stopped(run_lock, monkeypatch):
    monkeypatch.setattr(watchdog, "CPU_LIMIT", 0.5)
    assert "infinite loop" in "\n".join(run_lock("while True: pass", in_processes=True))


def test_mistake_in_the_cell_is_not_called_an_internal_error(run):
    lines = run(demos_of("lock")[0].replace("locks.clients", "typo"), SOLUTIONS)
    assert lines[0] == "The scenario raised an exception."
    assert lines[-1].startswith("NameError")


@pytest.mark.slow
def test_guest_list_also_runs_on_raft_as_its_text_suggests(run):
    source = demos_of("replicated")[-1].replace("start_group", "start_own")
    assert run(source, SOLUTIONS)[-1].endswith("returned 'Ada Bo Cy '")
