"""Pytest as an editor runs it: from VS Code's Testing panel, and under its debugger."""

from __future__ import annotations

import shutil
import subprocess
import sys
from functools import partial
from pathlib import Path

import pytest

from autograder.base.catalog import REPOSITORY
from tests.grading.debug_client import Client, debug
from tests.warm import UNUSED, run_pytest

PUT = "labs/kv::test_put_and_get"
WRITE = "GetOk(request.value, version + 1)"
INLINE = "debugger attached: nodes run inline, without a sandbox"
NOT_INLINE = "debugger attached: breakpoints in nodes need --host inline"

debug_pytest = partial(debug, "pytest", *UNUSED, "-q", "--capture=no")

# The decisions of vscode-python's `vscode_pytest`: it identifies a test by its module's absolute path,
# and takes a `skipif` mark with any truthy argument for a skip, whatever the result.
PANEL = """
def pytest_collection_finish(session):
    for item in session.items:
        marks = item.own_markers
        if not any(m.name == "skip" or (m.name == "skipif" and any(m.args)) for m in marks):
            print(f"shown {item.path}::{item.name}")
"""


@pytest.fixture
def server(tmp_path: Path) -> Path:
    """Return the correct kv server of a student whose directory is `tmp_path`."""
    shutil.copytree(REPOSITORY / "solutions/kv", tmp_path / "labs/kv")
    return tmp_path / "labs/kv/server.py"


def break_versions(server: Path) -> None:
    server.write_text(server.read_text().replace("version + 1", "version + 2"))


def line_of_write(server: Path) -> tuple[Path, int]:
    return server, server.read_text().partition(WRITE)[0].count("\n") + 1


@pytest.mark.slow
def test_the_panel_shows_every_result(server: Path, tmp_path: Path) -> None:
    break_versions(server)
    (tmp_path / "panel.py").write_text(PANEL)
    options = f"--rootdir={tmp_path}", "--strict-markers"
    found = run_pytest("-p", "panel", "--collect-only", *options, cwd=tmp_path).stdout
    shown = [
        line.removeprefix("shown ") for line in found.splitlines() if line.startswith("shown ")
    ]
    assert f"collected {len(shown)} items" in found
    [test] = [each for each in shown if each.endswith("::test_keys_are_independent")]
    assert "1 failed" in run_pytest(*options, test, "--minimize=0", cwd=tmp_path).stdout


@pytest.mark.slow_variations
@pytest.mark.parametrize(
    ("test", "option", "reason"),
    [
        ("kv::test_memory_of_many_clients", "--host=inline", "a separate process for each node"),
        ("kv::test_two_hundred_losses", "--clock=wall", "too long in real time"),
        ("mapreduce::test_killed_before_writing", "--host=thread", "in the middle of a step"),
    ],
)
def test_a_test_that_cannot_run_is_skipped(test: str, option: str, reason: str) -> None:
    output = run_pytest(f"solutions/{test}", option, "-rs").stdout
    assert "1 skipped" in output
    assert reason in output


@pytest.mark.slow
def test_a_breakpoint_shows_locals_and_changes_no_run(server: Path, tmp_path: Path) -> None:
    stops = []

    def pause_beyond_the_limit(client: Client) -> None:
        stops.append(client.local_variables())
        if len(stops) == 1:
            client.evaluate("from autograder.cluster.hosts import watchdog; watchdog.CPU_LIMIT = 0")
            client.evaluate("[abs(n) and None for n in range(5_000_000)].clear()")

    stop_at, run = line_of_write(server), (PUT, "--seed=3")
    output = debug_pytest(
        *run, "--logs=debugged", cwd=tmp_path, stop_at=stop_at, on_stop=pause_beyond_the_limit
    )
    assert (output.count(INLINE), "1 passed" in output) == (1, True)
    assert stops[0]["request"] == "Put(key='x', value='a', version=0)"
    run_pytest(*run, "--logs=plain", "--host=inline", cwd=tmp_path)
    assert events_in(tmp_path / "debugged") == events_in(tmp_path / "plain")


def events_in(logs: Path) -> list[str]:
    """Return the lines of a log except for the states, whose locations need a trace function."""
    [log] = logs.glob("*.log")
    return [line for line in log.read_text().splitlines() if " state " not in line]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("arguments", "writes"),
    [
        (["labs/kv::test_clients_race_on_one_key"], 2),  # a failure that would be minimized
        pytest.param([PUT, "--seeds=4"], 4, marks=pytest.mark.nightly),
    ],
)
def test_a_failing_run_stops_once_per_write(
    server: Path, tmp_path: Path, arguments: list[str], writes: int
) -> None:
    stop_at, stops = line_of_write(server), list[Client]()
    break_versions(server)
    output = debug_pytest(
        *arguments, "--seed=3", cwd=tmp_path, stop_at=stop_at, on_stop=stops.append
    )
    assert ("1 failed" in output, len(stops)) == (True, writes)


@pytest.mark.nightly
def test_a_test_that_needs_processes_gives_the_reason(server: Path, tmp_path: Path) -> None:
    output = debug_pytest("labs/kv::test_memory_of_many_clients", cwd=tmp_path)
    assert "skipped test_memory_of_many_clients: this test needs a separate process" in output


@pytest.mark.slow
@pytest.mark.parametrize(
    ("directory", "options"),
    [
        ("labs", ["--host=process"]),
        pytest.param("labs", ["--clock=wall"], marks=pytest.mark.nightly),
        ("alice", []),
    ],
)
def test_nodes_stay_in_processes(
    server: Path, tmp_path: Path, directory: str, options: list[str]
) -> None:
    shutil.copytree(tmp_path / "labs", tmp_path / "alice")
    stop_at, stops = line_of_write(tmp_path / directory / "kv/server.py"), list[Client]()
    test = f"{directory}/kv::test_put_and_get"
    output = debug_pytest(
        test, "--seed=3", *options, cwd=tmp_path, stop_at=stop_at, on_stop=stops.append
    )
    assert (NOT_INLINE in output, "1 passed" in output, stops) == (True, True, [])


@pytest.mark.slow
@pytest.mark.parametrize(
    "start",
    [
        "import debugpy.server.api",
        "import debugpy; debugpy.listen(('127.0.0.1', 0))",
        "sys.settrace(lambda *event: None)",  # as coverage.py does
    ],
)
def test_other_tools_are_no_attached_debugger(server: Path, tmp_path: Path, start: str) -> None:
    code = f"import sys, pytest; {start}; pytest.main({[*UNUSED, PUT, '--collect-only']})"
    output = subprocess.check_output([sys.executable, "-c", code], cwd=tmp_path, text=True)
    assert ("host: process" in output, "debugger attached" in output) == (True, False)
