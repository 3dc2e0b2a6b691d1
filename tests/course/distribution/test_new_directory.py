"""`start`, `handout` and `new-lab` can be run again after any interruption."""

import os
import signal
import subprocess
import sys
from pathlib import Path

import pytest
from click.testing import CliRunner

from autograder.__main__ import autograder
from autograder.course.distribution import export
from tests.course.classes import environment
from tests.course.nbgrader.courses import contents

COMMANDS = [("start", "--lab=lock", "--mode=design"), ("handout", "--lab=lock"), ("new-lab",)]
# This kills itself at the second call of a method.
KILLED = """
import os, pathlib, signal, sys
from autograder.course.distribution.new_directory import write_new_directory

method, calls = getattr(pathlib.Path, sys.argv[1]), []
def kill(*arguments):
    if calls:
        os.kill(os.getpid(), signal.SIGKILL)
    calls.append(method(*arguments))
whole = pathlib.Path("../whole/mine")
files = {path.relative_to(whole): path.read_bytes() for path in whole.rglob("*") if path.is_file()}
setattr(pathlib.Path, sys.argv[1], kill)
write_new_directory(pathlib.Path(), files)
"""


@pytest.fixture(autouse=True)
def in_an_empty_directory(tmp_path, monkeypatch):
    monkeypatch.setattr(export, "_check_stubs", lambda: None)  # slow, and tested elsewhere
    (tmp_path / "mine").mkdir()
    monkeypatch.chdir(tmp_path / "mine")


def run(command, directory, code=0):
    done = CliRunner().invoke(autograder, [*command, directory])
    assert done.exit_code == code, done.output
    return done.output


@pytest.mark.parametrize("command", COMMANDS, ids=lambda command: command[0])
@pytest.mark.parametrize(
    ("directory", "error", "code"),
    [("mine", OSError(28, "No space left on device"), 2), (".", KeyboardInterrupt(), 1)],
)
def test_a_failed_attempt_leaves_nothing(command, directory, error, code, monkeypatch):
    write = Path.write_bytes

    def fail(file, data):
        write(file, data[:10])
        if file.suffix == ".py":
            raise error

    with monkeypatch.context() as patch:
        patch.setattr(Path, "write_bytes", fail)
        run(command, directory, code)
    assert os.listdir(directory) == []
    run(command, directory)
    run(command, "../whole/mine")
    assert contents(Path(directory)) == contents(Path("../whole/mine"))


def kill_during(method):
    done = subprocess.run([sys.executable, "-c", KILLED, method], env=environment())
    assert done.returncode == -signal.SIGKILL


@pytest.mark.parametrize("command", [COMMANDS[0], COMMANDS[2]], ids=lambda command: command[0])
@pytest.mark.parametrize("method", ["write_bytes", "rename"])
def test_a_killed_attempt_is_completed(command, method):
    run(command, "../whole/mine")
    kill_during(method)
    run(command, ".")
    assert contents(Path()) == contents(Path("../whole/mine"))
    assert sorted(os.listdir()) == sorted(os.listdir("../whole/mine"))


def test_a_file_beside_a_killed_attempt_is_kept():
    run(COMMANDS[0], "../whole/mine")
    kill_during("rename")
    Path("README.md").write_text("Mine.")
    before = contents(Path())
    assert "update" not in run(COMMANDS[0], ".", code=2)
    assert contents(Path()) == before
