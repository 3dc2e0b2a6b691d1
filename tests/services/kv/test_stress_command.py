"""End-to-end tests of `autograder kv stress`."""

from __future__ import annotations

import json
import re
import signal
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import psutil
import pytest
from click.testing import CliRunner, Result

from autograder.base.catalog import REPOSITORY
from autograder.cli.kv import kv
from autograder.services.kv.stress.config import EXAMPLE, read_config
from labs.node.hosts import load
from tests.services.kv.services import DEADLINE, make_root, started

LOSSY: dict[str, Any] = {
    "test_duration_seconds": 1,
    "server_packet_loss_rate": 10,
    "client_packet_loss_rate": 10,
    "clients": [{"name": name, "keys": ["x", name]} for name in ("anna", "bela", "carl", "dora")],
}
LOSSLESS = {**LOSSY, "server_packet_loss_rate": 0, "client_packet_loss_rate": 0}
CONTENDED = {
    **LOSSY,
    "test_duration_seconds": 3,
    "clients": [{"name": name, "keys": ["x"]} for name in ("anna", "bela", "carl", "dora")],
}


@pytest.fixture(autouse=True)
def modules() -> Iterator[None]:
    """Unload the lab modules, so that each command loads its own solution."""
    outer = load.unload_lab_modules()
    yield
    load.restore_lab_modules(outer)


@pytest.fixture
def config(tmp_path: Path) -> Path:
    return write_config(tmp_path, LOSSY)


def write_config(tmp_path: Path, config: dict[str, Any]) -> Path:
    file = tmp_path / "config.json"
    file.write_text(json.dumps(config), encoding="utf-8")
    return file


def stress(*arguments: str | Path) -> Result:
    return CliRunner().invoke(kv, ["stress", *map(str, arguments)])


def test_reference_is_linearizable_and_durable(tmp_path: Path, config: Path) -> None:
    result = stress(config, "--storage", "file", "--seed", "7", "--json", tmp_path / "found.json")
    assert result.exit_code == 0, result.output
    assert "verdict: linearizable" in result.output
    assert re.search(r"all \d+ acknowledged writes survived", result.output)
    (record,) = json.loads((tmp_path / "found.json").read_bytes())
    assert (record["storage"], record["seed"], record["verdict"]) == ("file", 7, "PASS")
    tallies = record["clients"].values()
    assert list(record["clients"]) == ["anna", "bela", "carl", "dora"]
    answered = sum(tally["gets"] + tally["puts"] + tally["conflicts"] + tally["maybe"]
                   for tally in tallies)  # fmt: skip
    assert answered == record["operations"] - record["unanswered"] > 0
    assert record["persistence"]["acknowledged"] == sum(tally["puts"] for tally in tallies)
    assert record["throughput"] == pytest.approx(answered / record["seconds"])
    sides = ("lost_by_server", "lost_by_clients")
    assert all(record[side]["requests"] > 0 for side in sides)
    lost = sum(record[side][kind] for side in sides for kind in ("requests", "replies"))
    assert record["sent_again"] >= lost - len(tallies)  # a last loss may have no retry
    maybe = sum(tally["maybe"] for tally in tallies)
    settled = sum(tally["recovered"] + tally["not_done"] + tally["unclear"] for tally in tallies)
    assert 0 <= maybe - settled <= len(tallies)  # some reads were in flight at the kill
    for kind in ("get_ms", "put_ms"):
        latency = record[kind]
        assert 0 < latency["p50"] <= latency["p90"] <= latency["p99"] <= latency["max"]


def test_missing_lmdb_is_reported_before_any_run(config: Path, monkeypatch) -> None:
    monkeypatch.setattr("autograder.services.kv.solution.find_spec", lambda name: None)
    result = stress(config, "--storage", "all")
    assert result.exit_code == 2
    _, message = result.output.splitlines()  # the first line names the solution
    assert "pip install lmdb" in message


@pytest.mark.nightly
def test_all_backends_are_compared(tmp_path: Path, config: Path) -> None:
    result = stress(config, "--storage", "all", "--json", tmp_path / "found.json")
    assert result.exit_code == 0, result.output
    results = json.loads((tmp_path / "found.json").read_bytes())
    assert [record["storage"] for record in results] == ["memory", "file", "lmdb"]
    memory, file, lmdb = (record["persistence"] for record in results)
    assert memory["lost"] == memory["acknowledged"] > 0
    assert (file["lost"], lmdb["lost"]) == (0, 0)
    text = " ".join(result.output.rpartition("measured")[2].split())
    for record in results:
        alone, together = (record["concurrency"][key] for key in ("alone", "together"))
        assert f"{alone:.0f}" in text
        assert f"{together:.0f} ({together / alone:.1f} times" in text
    assert f"{file['acknowledged']} of {file['acknowledged']}" in text


def test_custom_backend_can_be_tested(tmp_path: Path, config: Path) -> None:
    backend = f"{REPOSITORY}/solutions/storage/file.py:FileStorage"
    result = stress(config, "--storage", backend)
    assert result.exit_code == 0, result.output
    assert re.search(r"all \d+ acknowledged writes survived", result.output)


def test_total_loss_is_not_a_violation(tmp_path: Path) -> None:
    for side in ("server", "client"):
        rate = {f"{side}_packet_loss_rate": 100, "test_duration_seconds": 0.5}
        result = stress(write_config(tmp_path, {**LOSSLESS, **rate}))
        assert result.exit_code == 0, result.output
        assert re.search(r"4 operations in \S+ s, 0 completed per second", result.output)


# ---- faulty programs -----------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("file", "old", "new", "config"),
    [
        ("kv/server.py", "GetOk(request.value, version + 1)", "GetOk('', version + 1)", LOSSLESS),
        ("kv/server.py", "return self._entries[request.key]", "return GetOk('', 1)", LOSSLESS),
        ("kv/clerk.py", "raise Maybe(", "return  # ", CONTENDED),
    ],
)
def test_nonlinearizable_store_is_detected(
    tmp_path: Path, file: str, old: str, new: str, config: dict[str, Any]
) -> None:
    root = make_root(tmp_path / "root", {file: (old, new)})
    result = stress(write_config(tmp_path, config), "--root", root)
    assert result.exit_code == 1, result.output
    assert re.search(r"verdict: not linearizable: \S+", result.output)


@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        ("        self._replace()\n", "", r"([1-9]\d*) of \1 acknowledged writes were lost$"),
        ("file.write(data)", "file.write(data[1:])", "store.json"),
    ],
)
def test_lost_acknowledged_writes_are_detected(
    tmp_path: Path, old: str, new: str, expected: str
) -> None:
    root = make_root(tmp_path / "root", {"storage/file.py": (old, new)})
    result = stress(write_config(tmp_path, LOSSLESS), "--root", root, "--storage", "file")
    assert result.exit_code == 1, result.output
    assert re.search(f"after a restart: .*{expected}", result.output, re.MULTILINE), result.output


@pytest.mark.parametrize(
    ("file", "old", "new", "expected"),
    [
        ("kv/server.py", "return PutOk()", "__import__('os')._exit(9)", "exited with code 9"),
        ("kv/clerk.py", "timeout, retried = FIRST_TIMEOUT, False", "1 / 0", r"clerk\.py:.*ZeroDiv"),
        ("kv/clerk.py", "return entry.value, entry.version", "return 7", r"clerk\.py:.*returned 7"),
    ],
)
def test_program_failure_ends_the_run_with_an_error(
    tmp_path: Path, file: str, old: str, new: str, expected: str
) -> None:
    root = make_root(tmp_path / "root", {file: (old, new)})
    result = stress(
        write_config(tmp_path, {**LOSSLESS, "test_duration_seconds": 60}), "--root", root
    )
    assert result.exit_code == 1, result.output
    assert re.search(f"Error: .*{expected}", result.output), result.output


# ---- invalid input -------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ([], "Missing argument 'CONFIG.json'"),
        (["none.json"], "cannot read none.json: No such file"),
        (["BAD"], "bad.json: clients: expected a list of length >= 1"),
        (["GOOD", "--storage", "cloud"], "unknown storage backend 'cloud'"),
        (["GOOD", "--root", "EMPTY"], "has no kv/ subdirectory"),
        (["GOOD", "--json", "EMPTY"], "--json .*empty is a directory, not a file"),
        (["GOOD", "--json", "EMPTY/no/found.json"], "the directory .*empty/no does not exist"),
        (["GOOD", "--seed", "x"], "'x' is not a valid integer"),
    ],
)
def test_invalid_arguments_are_rejected(
    tmp_path: Path, config: Path, arguments: list[str], message: str
) -> None:
    (tmp_path / "empty").mkdir()
    bad = {"test_duration_seconds": 1, "clients": []}
    (tmp_path / "bad.json").write_text(json.dumps(bad), encoding="utf-8")
    names = {"GOOD": config, "BAD": tmp_path / "bad.json", "EMPTY": tmp_path / "empty"}
    words = [re.sub("[A-Z]{3,}", lambda name: str(names[name[0]]), word) for word in arguments]
    result = stress(*words)
    assert result.exit_code == 2
    assert isinstance(result.exception, SystemExit)
    assert re.search(message, result.output), result.output


def test_failed_run_keeps_earlier_results(tmp_path: Path) -> None:
    record = tmp_path / "found.json"
    record.write_text("earlier")
    assert stress(tmp_path / "none.json", "--json", record).exit_code == 2
    assert record.read_text() == "earlier"


def test_printed_example_is_valid(tmp_path: Path) -> None:
    result = stress("--example")
    assert result.exit_code == 0
    (tmp_path / "example.json").write_text(result.output, encoding="utf-8")
    assert read_config(tmp_path / "example.json") == read_config(EXAMPLE)


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM, signal.SIGKILL])
def test_interrupted_run_leaves_no_process(tmp_path: Path, number: signal.Signals) -> None:
    config = write_config(tmp_path, {**LOSSY, "test_duration_seconds": 10})
    with started("stress", config) as run:
        assert run.stdout is not None
        assert run.stdout.readline().startswith("kv/server.py, 1.")
        children = psutil.Process(run.pid).children(recursive=True)
        assert len(children) == 1
        run.send_signal(number)
        code = run.wait(DEADLINE)
    assert code == (-number if number is signal.SIGKILL else 128 + number)
    wait_until_dead(children)


def wait_until_dead(processes: list[psutil.Process]) -> None:
    """Wait until every process has exited. Zombies count, because init may reap them late."""
    deadline = time.monotonic() + DEADLINE
    for process in processes:
        while is_alive(process):
            assert time.monotonic() < deadline, process


def is_alive(process: psutil.Process) -> bool:
    try:
        return process.is_running() and process.status() != psutil.STATUS_ZOMBIE
    except psutil.NoSuchProcess:
        return False
