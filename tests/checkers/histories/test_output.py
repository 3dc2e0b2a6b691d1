"""The output and the exit code of `autograder check`."""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
from pathlib import Path
from random import Random
from typing import Any

import pytest

from autograder.base.catalog import REPOSITORY
from autograder.checkers.histories.judge import judge
from autograder.checkers.search_space import SearchSpace
from autograder.cli import check as command
from tests.checkers.histories.helpers import CASES, asked, check, lines, run, sequential

RIGHT, WRONG = CASES / "joined-logs-right.jsonl", CASES / "joined-logs-wrong.jsonl"
UNUSABLE = CASES / "nan-time.jsonl"


def concurrent_register(operations: int, clients: int) -> str:
    """Write a linearizable history of one register in which no value is written twice."""
    random, free, planned = Random(1), [0.0] * clients, []
    for _ in range(operations):
        client = free.index(min(free))
        invoked = free[client] + 0.001
        effect = invoked + random.random()
        free[client] = effect + random.random()
        planned.append((effect, f"c{client}", (invoked, free[client])))
    value, history = None, []
    for number, (_, name, interval) in enumerate(sorted(planned)):
        if random.random() < 0.5:
            value = number
            history.append(asked(name, "write", value, at=interval))
        else:
            history.append(asked(name, "read", at=interval, gives=value))
    return lines(*history)


def test_unique_writes_need_no_general_search(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.delattr(SearchSpace, "settle")
    text = concurrent_register(2_000, 20)
    assert (
        run(tmp_path, text, "register").output
        == "RIGHT: 2,000 operations, linearizable as a register\n"
    )
    order = judge(text.encode(), "register").order
    assert len(order) == 2_000
    value, latest_start = None, 0
    for operation in order:
        latest_start = max(latest_start, operation.invoked)
        assert latest_start <= (operation.returned or 0)
        value = operation.args[0] if operation.name == "write" else value
        assert operation.name == "write" or operation.result == value


@pytest.mark.parametrize(
    "error", [ZeroDivisionError, MemoryError, KeyboardInterrupt, SystemExit(1)]
)
def test_the_verdict_comes_first_and_survives_an_error_in_minimizing(
    monkeypatch: pytest.MonkeyPatch, error: Any
) -> None:
    def fail(*arguments: object) -> None:
        raise error

    monkeypatch.setattr(command, "with_evidence", fail)
    result = check(WRONG, "--model", "register")
    assert result.stdout.startswith("WRONG: 2 operations, not linearizable as a register\n")
    code, text = (2, "Error: interrupted") if error is KeyboardInterrupt else (1, "not minimized")
    assert result.exit_code == code
    assert text in result.output
    monkeypatch.setattr(command, "decide", fail)
    assert check(WRONG, "--model", "register").exit_code == 2


def test_a_failed_write_is_shown_with_the_read_that_saw_it(tmp_path: Path) -> None:
    repeated = sequential(("write", "1", "1"), ("write", "1", "1"))
    text = """{:process 1 :type :invoke :f :write :value 3}
        {:process 2 :type :invoke :f :read :value nil}
        {:process 2 :type :ok :f :read :value 3}
        {:process 1 :type :fail :f :write :value 3}"""
    for effort in ("0", "100000"):
        output = run(tmp_path, repeated + text, "cas-register", "--effort", effort).output
        assert "line 5 to line 8: process 1: write 3 -> failed\n" in output
        assert "line 6 to line 7: process 2: read -> 3\n" in output
        assert " s" not in output.replace(" so", "")  # the file has no times


@pytest.mark.parametrize(
    ("files", "code", "summary"),
    [
        ([RIGHT, RIGHT], 0, "2 histories: 2 right"),
        ([UNUSABLE, RIGHT], 2, "2 histories: 1 error, 1 right"),
        ([CASES / "missing", WRONG, RIGHT], 1, "3 histories: 1 wrong, 1 error, 1 right"),
    ],
)
def test_several_files(files: list[Path], code: int, summary: str) -> None:
    result = check(*files, "--model", "register")
    assert (result.exit_code, result.stdout.splitlines()[-1]) == (code, summary)
    assert f"{RIGHT}: RIGHT: 3 operations" in result.stdout


def test_json_goes_to_the_output_or_to_a_file(tmp_path: Path) -> None:
    words = [RIGHT, WRONG, UNUSABLE, "--model", "register", "--order", "--json"]
    report = json.loads(check(*words).stdout)
    right, wrong, unusable = report["histories"]
    assert [each["verdict"] for each in (report, right, unusable)] == ["wrong", "right", "error"]
    assert [each["lines"] for each in right["order"]] == [[1, 2], [5, 6], [3, 4]]
    assert wrong["evidence"][1] == {"client": "1", "operation": "read -> null", "lines": [1, 2]}
    for _ in range(2):
        assert "WRONG" in check(*words, tmp_path / "report.json").stdout
    assert json.loads((tmp_path / "report.json").read_bytes()) == report


def test_the_page_has_every_counterexample(tmp_path: Path) -> None:
    second, page = tmp_path / "<b>.jsonl", tmp_path / "page.html"
    second.write_text(lines(asked("a", "read", at=(0, 1), gives=77)))
    for _ in range(2):
        result = check(RIGHT, WRONG, UNUSABLE, second, "--model", "register", "--html", page)
        assert (result.exit_code, "77" in result.stdout.rpartition(": WRONG")[2]) == (1, False)
    assert f"The others are in {page}." in result.stdout
    text = page.read_text(encoding="utf-8")
    assert re.findall("<details( open)?><summary [^>]*>[^<]*: ([A-Z]+): ", text) == [
        ("", "RIGHT"),
        (" open", "WRONG"),
        ("", "WRONG"),
    ]
    assert "a read 77 (line 1), but no client could have written that value" in text
    assert "nan-time.jsonl: Error: " in text
    assert "<b>.jsonl" not in text


@pytest.mark.parametrize(
    "words", ["--json A B", "--json A", "A --json A", "A --html A", "--html A B B"]
)
def test_no_option_overwrites_a_history(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, words: str
) -> None:
    monkeypatch.chdir(tmp_path)
    for name in "AB":
        Path(name).write_bytes(RIGHT.read_bytes())
    assert check("--model", "register", *words.split()).exit_code == 2
    assert Path("A").read_bytes() == RIGHT.read_bytes()


@pytest.mark.parametrize(
    ("model", "words", "expected"),
    [
        ("serializable", ["--unit", "ms"], "note: --unit has no effect"),
        ("serializable", ["--effort", "5"], "note: --effort has no effect"),
        ("read-committed", ["--order"], "note: --order needs"),
        ("serializable", ["--order"], "line 2 (index 1): T0 of client 1: append 1 1 -> ok"),
    ],
)
def test_no_option_is_ignored_silently(model: str, words: list[str], expected: str) -> None:
    assert expected in check(CASES / "no-process.edn", "--model", model, *words).output


@pytest.mark.parametrize(
    ("text", "hint"),
    [
        (
            sequential(("write", ":a", ":a"), ("read", "nil", '"a"')),
            'EDN distinguishes "a" in line 4',
        ),
        (sequential(("write", "[1 2]", "nil"), ("read", "nil", "[2 nil]")), "--model cas-store"),
        (
            lines(asked("a", "write", 1, at=(0, 1)), asked("a", "read", at=(2, 3))).replace(
                "result", "out"
            ),
            "line 2 has neither 'result' nor 'value'",
        ),
        (
            sequential(("write", "1", "1 :error :timed-out"), ("read", "nil", "1")).replace(
                ":ok", ":fail", 1
            ),
            "line 2 is a fail event",
        ),
    ],
    ids=["type", "keys", "field", "timeout"],
)
def test_an_invalid_history_gets_hints_about_recording_mistakes(
    tmp_path: Path, text: str, hint: str
) -> None:
    result = run(tmp_path, text, "register", "--html", str(tmp_path / "page.html"))
    assert (result.exit_code, hint in result.output) == (1, True), result.output


def test_an_exhausted_budget_does_not_claim_serializability() -> None:
    result = check(CASES / "no-serial-order.jsonl", "--model", "serializable", "--budget", "1")
    assert result.exit_code == 2
    assert result.output.startswith("UNDECIDED: no anomaly was found")


COMMAND = [sys.executable, "-m", "autograder", "check", "-", "--model", "register"]


def test_output_in_another_encoding_keeps_the_exit_code() -> None:
    text = lines(asked("\u4e2d", "write", "\u2192", at=(0, 1))).encode()
    environment = {**os.environ, "PYTHONIOENCODING": "cp1252"}
    done = subprocess.run(COMMAND, input=text, capture_output=True, cwd=REPOSITORY, env=environment)
    assert (done.returncode, done.stderr) == (0, b"")
    assert b'\\u4e2d: write "\\u2192"' in done.stdout


def test_a_closed_pipe_keeps_the_exit_code() -> None:
    reader, writer = os.pipe()
    os.close(reader)
    done = subprocess.run(COMMAND, input=RIGHT.read_bytes(), stdout=writer, cwd=REPOSITORY)
    os.close(writer)
    assert done.returncode == 0


@pytest.mark.parametrize(
    ("file", "model"), [(WRONG, "register"), (CASES / "no-process.edn", "PL-3")]
)
def test_slow_modules_are_not_imported(file: Path, model: str) -> None:
    words = [
        sys.executable,
        "-X",
        "importtime",
        "-m",
        "autograder",
        "check",
        file,
        "--model",
        model,
    ]
    imports = subprocess.run(words, capture_output=True, text=True, cwd=REPOSITORY).stderr.split()
    assert "autograder.checkers.histories.judge" in imports
    assert not {"networkx", "rich", "autograder.cluster"} & {*imports}
