"""A printed repeat command works in the directory in which it was printed."""

import re
import shlex
import subprocess
import sys

import pytest

from tests.mutants.mutants import HERE, SOLUTIONS, apply, read
from tests.warm import run_pytest


def test_command_works_inside_a_lab_outside_the_clone(tmp_path):
    root = apply(read(HERE / "lock/maybe_taken_for_acquired.toml"), SOLUTIONS, tmp_path / "work")
    command = "pytest lock::test_acquire_was_refused --seed 1 --host inline"
    for _ in range(2):
        words = [sys.executable, "-m", *shlex.split(command)]
        run = subprocess.run(words, cwd=root / "lock", capture_output=True, text=True, check=False)
        assert run.returncode == 1, run.stdout + run.stderr
        [command] = re.findall(r"^repeat +(.*)", run.stdout, re.MULTILINE)


@pytest.mark.parametrize(
    ("options", "count"), [("--seed 7", 1), ("--seed 6", 0), ("--seed 7 --seeds 2", 0)]
)
def test_a_seed_without_random_faults_gets_one_line(options, count):
    test = "solutions/kv::test_unreliable_network"
    done = run_pytest(test, "-q", "--host=inline", *options.split())
    assert done.returncode == 0, done.stdout
    end = done.stdout.partition("5 of 5 points")[2]  # the start of a long run scrolls away
    assert end.count("This seed turns the random network faults off") == count
