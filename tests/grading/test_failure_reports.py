"""Pytest shows one failure in short, but counts and exports all of them."""

from __future__ import annotations

import json
import re
import shutil

import pytest

from autograder.base.catalog import REPOSITORY
from tests.grading.test_grade import autograder
from tests.warm import run_pytest

pytestmark = pytest.mark.slow


TESTS = "-k", "test_acquire_and_release or test_nested", "--seeds=1", "--host=inline"


def edited_lock(root, old, new):
    shutil.copytree(REPOSITORY / "solutions/lock", root / "lock")
    source = (root / "lock/lock.py").read_text()
    assert old in source
    (root / "lock/lock.py").write_text(source.replace(old, new))
    return root / "lock"


@pytest.mark.parametrize(("option", "shown"), [("-n1", 0), ("-v", 2)])
def test_a_stub_takes_one_line_but_every_failure_counts(option, shown, tmp_path):
    junit = tmp_path / "junit.xml"
    result = run_pytest("labs/lock", *TESTS, option, f"--junitxml={junit}")
    assert result.returncode == 1
    assert "\nNot written yet: Lock.__init__ (lock/lock.py:" in result.stdout
    assert ("Not reached" in result.stdout) == bool(shown)
    assert len(re.findall("^observed ", result.stdout, re.MULTILINE)) == shown
    assert len(re.findall("^FAILED ", result.stdout, re.MULTILINE)) == 2
    assert "2 failed" in result.stdout
    assert junit.read_text().count("<failure ") == 2


@pytest.mark.parametrize("option", ["-q", "-x", "-n1"])
def test_the_last_rows_have_the_failure_its_code_and_its_test(option, tmp_path, monkeypatch):
    monkeypatch.setenv("COLUMNS", "100")
    lock = edited_lock(tmp_path, "await self._clerk.put", "self._clerk.put")
    output = run_pytest(lock, *TESTS, option).stdout
    screen = "\n".join(output.splitlines()[-39:])
    assert output.count("\nobserved ") == 1
    assert all(text in screen for text in ("lock: 0 of", "never awaited", "self._clerk.put("))
    [(file, number)] = re.findall(r"^test +(.+):(\d+)$", screen, re.MULTILINE)
    [name] = re.findall(r"^repeat .*::(\w+)", screen, re.MULTILINE)
    source = (REPOSITORY / file).read_text().splitlines()[int(number) - 1 :]
    assert next(line for line in source if "def " in line).startswith(f"async def {name}(")


def test_only_the_shown_failure_is_replayed(tmp_path):
    lock = edited_lock(tmp_path, "await self._clerk.put", "self._clerk.put")
    done = autograder("grade", lock, "--seeds=1", "--jobs=2", f"--json={tmp_path}/grade.json")
    tests = json.loads((tmp_path / "grade.json").read_text())["labs"][0]["tests"]
    [replayed] = [test for test in tests if test["code"]]
    assert replayed["command"] in done.stdout
    assert len(done.stdout.splitlines()) < 40


def test_advice_appears_once_on_a_pass(tmp_path):
    lock = edited_lock(tmp_path, "await asyncio.sleep", "__import__('time').sleep")
    result = run_pytest(lock, *TESTS)
    assert result.returncode == 0
    assert len(re.findall(r"^Advice: lock/lock.py:\d+: time.sleep", result.stdout, re.M)) == 1
