"""The student's commands without the modules and functions that Windows lacks, simulated on POSIX."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest
from click.testing import CliRunner

from autograder import __main__ as entry_point
from autograder.base import shell
from autograder.base.catalog import REPOSITORY
from autograder.cli import grade, grade_sandbox
from autograder.cluster.hosts import posix_files
from tests.steps.programs import write_program

# Runs the module in `sys.argv[1]`. Setting `os.name` would break pathlib, so the two flags are set.
WITHOUT_POSIX = """
import asyncio, os, runpy, signal, socket, sys
import click, psutil, pytest

for module in ("fcntl", "grp", "pty", "pwd", "resource", "termios"):
    sys.modules[module] = None
for owner, names in {
    os: "fork killpg getpgid geteuid pread pwrite sched_getaffinity sched_setaffinity O_DIRECTORY",
    signal: "SIGALRM SIGHUP SIGKILL SIGSTOP SIGUSR1 SIGUSR2 SIGXCPU SIGXFSZ pthread_sigmask setitimer",
    socket: "AF_UNIX",
}.items():
    for name in names.split():
        vars(owner).pop(name, None)

import autograder.base.shell
autograder.base.shell.WINDOWS = True
import autograder.cluster.runner.cpu_affinity
autograder.cluster.runner.cpu_affinity.CAN_FORK = False

del sys.argv[0]
runpy.run_module(sys.argv[0], run_name="__main__")
"""


def on_windows(*command: str | Path, cwd: Path = REPOSITORY) -> tuple[int, str]:
    done = subprocess.run(
        [sys.executable, "-c", WITHOUT_POSIX, *command],
        cwd=cwd,
        env={**os.environ, "PYTHONIOENCODING": "cp1252", "COLUMNS": "200"},
        capture_output=True,
        encoding="cp1252",
    )
    return done.returncode, done.stdout + done.stderr


@pytest.mark.slow
def test_tests_that_need_processes_are_undecided_and_named(tmp_path: Path) -> None:
    result = tmp_path / "grade.json"
    options = ("--lab", "exactly_once", "--seeds", "1", "--jobs", "1", "--json", result)
    code, output = on_windows("autograder", "grade", "solutions", *options)
    tests = json.loads(result.read_bytes())["labs"][0]["tests"]
    others = [test for test in tests if test["verdict"] != "PASS"]
    assert (code, [test["verdict"] for test in others]) == (3, ["UNKNOWN"] * 2), output
    assert f"Not run in exactly_once: {', '.join(test['name'] for test in others)}." in output
    assert "Practice grade" in output
    assert "internal error" not in output


@pytest.mark.slow
def test_next_goes_past_the_tests_that_cannot_run(tmp_path: Path) -> None:
    code, output = on_windows("autograder", "next", write_program("kv", "2", tmp_path) / "kv")
    assert code == 0, output
    assert "Not run in kv: test_memory_of_many_clients" in output


@pytest.mark.slow
def test_pytest_lists_the_tests_that_cannot_run() -> None:
    suites = "autograder/suites/mapreduce/test_killed.py", "autograder/suites/kv/test_values.py"
    # The simulation imports the autograder before pytest can rewrite its assertions.
    options = ("--root=solutions", "--seeds", "1", "--assert=plain")
    code, output = on_windows("pytest", *suites, "-k", "killed or memory", *options)
    assert code == 0, output
    assert "host: inline" in output
    assert output.partition("tests that cannot run on this system")[2].count("\ntest_") == 1


@pytest.mark.slow
def test_a_report_keeps_its_lines_in_a_legacy_encoding(tmp_path: Path) -> None:
    (tmp_path / "my labs" / "lock").mkdir(parents=True)
    program = 'raise ValueError("\u2192")\r\n'
    (tmp_path / "my labs" / "lock" / "lock.py").write_bytes(program.encode())
    test = "my labs/lock::test_acquire_and_release"
    options = ("--seed", "1", "--minimize", "0", "--assert=plain")
    code, output = on_windows("pytest", test, *options, cwd=tmp_path)
    assert code == 1, output
    assert "ValueError: \\u2192" in output
    assert f'\nrepeat    pytest "{test}" --seed 1 --host inline\n' in output


@pytest.mark.parametrize("name", ["store", "kv", "gossip", "mapreduce", "grade-class", "import"])
def test_other_commands_fail_in_one_sentence(name: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(entry_point, "WINDOWS", True)
    result = CliRunner().invoke(entry_point.autograder, [name])
    expected = f"Error: `autograder {name}` does not run on Windows; use Linux, macOS or WSL2.\n"
    assert (result.exit_code, result.output) == (2, expected)


@pytest.mark.parametrize("option", [("--clock", "wall"), ("--sandbox", "landlock")])
def test_grade_rejects_settings_that_need_processes(
    option: tuple[str, str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(grade_sandbox, "CAN_FORK", False)
    result = CliRunner().invoke(grade.grade_command, ["labs", *option])
    assert result.exit_code == 2
    assert f"{' '.join(option)} is not available on Windows" in result.output


def test_commands_are_quoted_for_windows_shells(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(shell, "WINDOWS", True)
    assert shell.quote_test("labs\\kv", "test_put") == "labs/kv::test_put"
    assert shell.quote_test("C:\\my labs\\kv", "test_put") == '"C:/my labs/kv::test_put"'
    assert shell.quote("0:1,3") == '"0:1,3"'


def test_nodes_open_text_files_as_on_linux(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(posix_files, "_real_open", lambda *args: (args[3], args[5]))
    replacement = posix_files._open
    assert replacement("f", "w") == ("utf-8", "\n")
    assert replacement("f", encoding="locale") == ("utf-8", None)
    assert replacement("f", "w", encoding="ascii", newline="") == ("ascii", "")
    assert replacement("f", "wb") == (None, None)
