"""A command without `--root` runs the student's code once it is written, and names the directory."""

from __future__ import annotations

import json
import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest
from click.testing import CliRunner, Result

from autograder.__main__ import autograder
from autograder.base.catalog import GIVEN, LABS, REPOSITORY, SUITES
from autograder.grading import selection, solution_choice
from autograder.grading.solution_choice import REFERENCE, choose_solution_dir
from autograder.services.kv.stress.config import EXAMPLE
from labs.node.hosts import load

MINE = "raise RuntimeError('my code ran')\n"
NOWHERE = "--peers", "n1=127.0.0.1:0"
JOB = "--app", "word_count", "--out", "out", "input"
COMMANDS = [
    ("kv/server.py", ["kv", "serve", "--listen", "no port"]),
    ("kv/server.py", ["kv", "stress", str(EXAMPLE)]),
    ("kv/clerk.py", ["kv", "get", "k", "--server", "no port"]),
    ("kv/clerk.py", ["kv", "put", "k", "v", "--version", "0", "--server", "no port"]),
    ("storage/file.py", ["kv", "serve", "--folder", "data", "--listen", "no port"]),
    ("storage/file.py", ["kv", "conformance", "file"]),
    ("mapreduce/worker.py", ["mapreduce", "run", *JOB]),
    ("mapreduce/worker.py", ["mapreduce", "stress", "--runs", "1"]),
    ("raft/raft.py", ["store", "demo", "--seconds", "1"]),
    ("raft/raft.py", ["store", "serve", "--id", "n1", *NOWHERE]),
    ("replicated/clerk.py", ["store", "get", "k", *NOWHERE]),
    ("shards/mover.py", ["store", "groups", *NOWHERE]),
]


@pytest.fixture(autouse=True)
def labs(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Path]:
    """A student's untouched labs in the current directory, outside the clone."""
    for lab in ("kv", "storage", "mapreduce", "raft", "replicated", "shards"):
        shutil.copytree(GIVEN / lab, tmp_path / "labs" / lab)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr("autograder.cli.store.serve._configure_logging", lambda: None)
    outer = load.unload_lab_modules()
    yield tmp_path / "labs"
    load.unload_lab_modules()
    load.restore_lab_modules(outer)


def call(*arguments: str) -> Result:
    return CliRunner().invoke(autograder, arguments)


def write_cell(labs: Path, file: str, text: str) -> None:
    lab, name = file.split("/")
    path = labs / lab / f"{lab}.ipynb"
    notebook = json.loads(path.read_bytes())
    header = f"%%labfile {name}\n"
    [cell] = [cell for cell in notebook["cells"] if "".join(cell["source"]).startswith(header)]
    cell["source"] = [header, text]
    path.write_text(json.dumps(notebook), encoding="utf-8")


@pytest.mark.slow_variations
@pytest.mark.parametrize("in_cell", [False, True], ids=["file", "cell"])
@pytest.mark.parametrize(("file", "command"), COMMANDS, ids=[" ".join(c[:2]) for _, c in COMMANDS])
def test_written_code_runs(labs: Path, file: str, command: list[str], in_cell: bool) -> None:
    if in_cell:
        write_cell(labs, file, MINE)
    else:
        (labs / file).write_text(MINE)
    result = call(*command)
    assert (result.exit_code, result.stdout) == (2, "")
    assert result.stderr.startswith("Running your code in labs.")
    assert "my code ran" in result.stderr


def test_the_reference_runs_while_only_other_files_are_written(labs: Path) -> None:
    (labs / "kv" / "server.py").write_text(MINE)
    result = call("kv", "get", "k", "--server", "no port")
    assert result.stderr.startswith(f"Running the reference solution in {REFERENCE}.\n")


def test_a_cell_that_is_newer_than_its_file_is_named(labs: Path) -> None:
    (labs / "kv" / "clerk.py").write_text(MINE)
    write_cell(labs, "kv/clerk.py", "newer = True\n")
    assert "clerk.py and its cell" in call("kv", "get", "k", "--server", "no port").stderr


def test_unwritten_labs_are_named_and_not_replaced(labs: Path) -> None:
    shutil.copytree(REFERENCE / "raft", labs / "raft", dirs_exist_ok=True)
    result = call("store", "get", "k", *NOWHERE)
    assert (
        f"Not written yet: replicated. For the reference, add --root {REFERENCE}" in result.stderr
    )
    assert "NotImplementedError" in result.stderr


def test_the_nearest_labs_are_found_from_any_directory(
    labs: Path, tmp_path_factory: pytest.TempPathFactory, monkeypatch: pytest.MonkeyPatch
) -> None:
    files = LABS["kv"].files
    (labs / files[0]).write_text(MINE)
    (labs.parent / "notes").mkdir()
    for directory in (labs, labs / "raft", labs.parent / "notes"):
        monkeypatch.chdir(directory)
        assert choose_solution_dir(files) == labs
    monkeypatch.chdir(tmp_path_factory.mktemp("outside"))
    assert choose_solution_dir(files) == REFERENCE
    monkeypatch.setattr(solution_choice, "GIVEN", labs)  # the student works in the clone
    assert choose_solution_dir(files) == labs


def test_pytest_tests_written_code(labs: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (own_test := labs.parent / "test_mine.py").touch()
    monkeypatch.setattr(selection, "REPOSITORY", labs.parent)
    monkeypatch.setattr(selection, "is_clone", labs.parent.__eq__)
    paths = own_test, SUITES / "kv", SUITES / "raft" / "test_logs.py", REPOSITORY / "tests"
    assert [*map(selection.solution_dir_for, paths)] == [REFERENCE, REFERENCE, REFERENCE, None]
    (labs / "kv" / "server.py").write_text(MINE)
    assert [*map(selection.solution_dir_for, paths)] == [labs, labs, REFERENCE, None]


def test_explore_runs_a_saved_cell(labs: Path) -> None:
    write_cell(labs, "kv/server.py", MINE)
    result = call("explore", "--lab", "kv", "--faults", "0", "--diagram", "run.html")
    assert result.stderr.startswith("Running the code in labs.")
    assert "my code ran" in result.output
