"""`autograder explore` as a student uses it."""

from __future__ import annotations

import re
import shlex
import shutil
import subprocess
import sys

import pytest
from click.testing import CliRunner

from autograder.base.catalog import GIVEN, REPOSITORY
from autograder.base.shell import WINDOWS
from autograder.cli.explore import explore_command
from tests.explorer.conftest import frozen_heap
from tests.mutants import mutants

__all__ = ["frozen_heap"]  # a fixture

SOLUTIONS = REPOSITORY / "solutions"
GUIDE = (REPOSITORY / "book" / "after_passing.md").read_text("utf-8")
OWN_TESTS = (REPOSITORY / "book" / "own_tests.md").read_text("utf-8")
[EXAMPLE] = [
    code for code in re.findall(r"```python\n(.*?)```", OWN_TESTS, re.S) if "@scenario" in code
]


@pytest.fixture(autouse=True)
def workspace(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr("tempfile.tempdir", str(tmp_path))


def explore(*arguments):
    result = CliRunner().invoke(explore_command, [*map(str, arguments)])
    return result.exit_code, result.output


def replay_of(output):
    [command] = re.findall(r"^replay +autograder explore (.*)", output, re.M)
    return shlex.split(command)


def test_a_pass_names_the_scenario_the_faults_and_its_limits():
    code, output = explore(SOLUTIONS, "--lab", "kv", "--faults", 1, "--no-random", "--seconds", 600)
    text = " ".join(output.split())
    assert code == 0
    assert re.search(r"all \d\d schedules with up to 1 fault passed", text)
    for part in ("two_clerks", "duplicated requests (except put)", "not a proof", "your own code"):
        assert part in text


def test_the_counterexample_of_the_guide_replays_until_it_is_fixed(tmp_path):
    recipe = mutants.read(REPOSITORY / "tests/mutants/kv/retry_without_maybe.toml")
    mutants.apply(recipe, SOLUTIONS, tmp_path / "labs")
    code, output = explore("labs/kv", "--seconds", 600, "--diagram", "run.html")
    assert code == 1
    for line in re.findall(r"^(?:FAIL: a schedule|fault 1 |replay  ).*", GUIDE, re.M):
        assert line in output
    assert "the network drops" in (tmp_path / "run.html").read_text("utf-8")
    assert f"debugger  {(tmp_path / 'run.html').as_uri()}" in output
    code, log = explore(*replay_of(output))
    assert code == 1
    assert re.search(r"p1 +drop +n1->p1 .*put_ok", log)
    shutil.copy(SOLUTIONS / "kv/clerk.py", "labs/kv")
    assert explore(*replay_of(output))[0] == 0
    code, output = explore("labs/kv", "--replay", "drop:n1.p1.put_ok.9")
    assert (code, "did not happen" in output) == (2, True)


@pytest.mark.slow
@pytest.mark.skipif(WINDOWS, reason="the command cannot replace its process")
def test_sets_have_the_same_order_in_every_process(tmp_path, monkeypatch):
    monkeypatch.delenv("PYTHONHASHSEED", raising=False)
    monkeypatch.setenv("PYTHONPATH", str(REPOSITORY))
    (tmp_path / "mine.py").write_text("raise ValueError(set('abcdefghijklmnop'))")
    command = sys.executable, "-m", "autograder", "explore", "--scenario", "mine.py"
    first, second = (subprocess.run(command, capture_output=True, text=True) for _ in range(2))
    assert "ValueError: {" in first.stderr
    assert first.stderr == second.stderr


def test_the_lock_does_not_need_a_kv_solution(tmp_path):
    shutil.copytree(SOLUTIONS / "lock", "labs/lock")
    shutil.copytree(GIVEN / "kv", "labs/kv")
    assert explore("labs/lock", "--faults", 0, "--no-random")[0] == 0


def test_a_stub_fails_without_any_fault():
    code, output = explore(GIVEN / "kv")
    assert code == 1
    assert "without any fault" in output
    assert "KVServer.__init__ is not implemented" in output


@pytest.mark.slow
@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_the_scenario_of_the_guide(tmp_path, encoding):
    file = tmp_path / "my scenarios.py"
    options = SOLUTIONS, "--scenario", file.name, "--no-random", "--seconds", 600
    file.write_text(EXAMPLE, encoding, newline="\r\n")
    code, output = explore(*options)
    assert (code, "Warning" in output) == (0, False)
    file.write_text(EXAMPLE.replace('"delay"', '"delay", "duplicate"'), encoding)
    code, output = explore(*options)
    assert (code, explore(*replay_of(output))[0]) == (1, 1)


@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        ("import asyncio", "import", "SyntaxError"),
        ('"delay"', '"dealy"', "mine.py:6: ValueError: name the faults"),
        ("@scenario(", "@scenario\n# (", "name the faults"),
        ("@scenario", "# ", "mine.py has no scenario"),
        ("store.clerks", "store.clerk", "the scenario itself raised an exception"),
        ("store.check()", "raise asyncio.CancelledError", "the scenario itself raised"),
        ("store.check()", "import pytest; pytest.fail('no')", "the scenario itself raised"),
        ("store.check()", "cluster.memory(store.server)", "the scenario itself raised"),
        ("twice(cluster)", "twice()", "must take one argument"),
        (
            '"delay"',
            '"delay", never_duplicate=[kv.Clerk]',
            "never_duplicate must list message types",
        ),
        ('"delay"', '"delay", max_faults="3"', "max_faults must be"),
        ('"delay"', '"delay", downtime=-1', "downtime must be"),
    ],
)
def test_a_mistake_in_a_scenario_is_explained(tmp_path, old, new, message):
    (tmp_path / "mine.py").write_text(EXAMPLE.replace(old, new))
    code, output = explore(SOLUTIONS, "--scenario", "mine.py")
    assert code == 2
    assert message in output
    assert "runs.py" not in output


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ([SOLUTIONS], "choose a lab with --lab"),
        ([SOLUTIONS, "--lab", "mapreduce"], "no scenario for 'mapreduce'"),
        (["--lab", "kv"], "has no directory kv"),
        ([SOLUTIONS / "kv", "--scenario", "other"], "It has: two_clerks"),
        ([SOLUTIONS / "kv", "--scenario", "missing.py"], "cannot read missing.py"),
        ([SOLUTIONS / "kv", "--replay", "drop:n1"], "'drop:n1' is not a fault"),
        ([SOLUTIONS / "kv", "--seconds", "nan"], "is not a number"),
        ([SOLUTIONS / "kv", "--seed", 3], "only to --replay"),
    ],
)
def test_invalid_arguments_are_rejected(arguments, message):
    code, output = explore(*arguments)
    assert (code, message in output) == (2, True), output
