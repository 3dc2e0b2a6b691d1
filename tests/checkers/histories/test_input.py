"""Ordinary files are read, and contradictory ones are rejected or come with a note."""

from __future__ import annotations

import bz2
import gzip
import json
import lzma
import re
import tracemalloc
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from random import Random
from typing import Any

import pytest

from autograder.checkers.histories import parsing
from autograder.checkers.histories.entries import BadHistory
from autograder.checkers.histories.judge import judge
from autograder.checkers.histories.models import MODELS
from autograder.cli import check_output
from tests.checkers.histories import test_values
from tests.checkers.histories.helpers import CASES, asked, check, lines, run, sequential

WRITE, STALE = asked("a", "write", 1, at=(0.1, 0.2)), asked("b", "read", at=(0.3, 0.4))


def events(*rows: tuple[Any, ...], field: str = "time") -> str:
    """Write rows `(process, type, f, value)`, with `field` as an optional fifth column."""
    names = ("process", "type", "f", "value", field)
    return lines(*(dict(zip(names, row, strict=False)) for row in rows))


def stale_read(*times: Any, field: str = "time") -> str:
    """Write a read of null and then a write, as two logs that were joined."""
    rows = [
        (1, "invoke", "read", None),
        (1, "ok", "read", None),
        (0, "invoke", "write", 1),
        (0, "ok", "write", 1),
    ]
    return events(*((*row, time) for row, time in zip(rows, times, strict=True)), field=field)


@pytest.mark.parametrize(
    ("file", "model", "code", "expected"),
    [
        ("nan-time.jsonl", "register", 2, "line 1: time is NaN"),
        ("independent-keys.edn", "cas-register", 2, "--model cas-store"),
        ("independent-keys.edn", "register", 2, "--model cas-store"),
        ("independent-keys.edn", "cas-store", 0, "RIGHT: 3 operations"),
        ("namespaced-map.edn", "register", 0, "RIGHT: 1 operation"),
        ("no-process.edn", "serializable", 0, "RIGHT: 1 operation"),
        ("no-process.edn", "strong-session-serializable", 2, "needs a process"),
        ("no-serial-order.jsonl", "serializable", 1, "line 3: T2 of c"),
        ("no-serial-order.jsonl", "snapshot-isolation", 1, "line 3: T2 of c"),
        ("no-serial-order.jsonl", "read-committed", 0, "this is not a proof"),
        ("set-as-value.edn", "register", 0, "RIGHT: 2 operations"),
        ("joined-logs-right.jsonl", "register", 0, "sorted by time"),
        ("joined-logs-wrong.jsonl", "register", 1, "read -> null  (3.000 s to 4.000 s)"),
    ],
)
def test_sample_files(file: str, model: str, code: int, expected: str) -> None:
    result = check(CASES / file, "--model", model)
    assert result.exit_code == code, result.output
    assert expected in result.output


@pytest.mark.parametrize(
    "times",
    [
        (3, 4, 1, 2),
        (0.3, 0.4, 0.1, 0.2),
        ("3", "4", "1", "2"),
        tuple(1766397600_000_000_000 + n for n in (3, 4, 1, 2)),
        tuple(f"2026-12-22T10:00:00.00000000{n}Z" for n in (3, 4, 1, 2)),
    ],
    ids=["nanoseconds", "seconds", "strings", "epoch", "dates"],
)
def test_times_outrank_the_order_of_lines(tmp_path: Path, times: tuple[Any, ...]) -> None:
    result = run(tmp_path, stale_read(*times), "register")
    assert result.exit_code == 1, result.output
    assert "sorted by time" in result.output
    whole = lines(asked("b", "read", at=times[:2]), asked("a", "write", 1, at=times[2:]))
    unit = "ns" if isinstance(times[0], int) else "s"
    assert run(tmp_path, whole, "register", "--unit", unit).exit_code == 1


def test_equal_times_in_joined_logs_are_concurrent(tmp_path: Path) -> None:
    assert run(tmp_path, stale_read(2, 4, 1, 2), "register").exit_code == 0


def test_indexes_order_events_without_times(tmp_path: Path) -> None:
    result = run(tmp_path, stale_read(2, 3, 0, 1, field="index"), "register")
    assert (result.exit_code, "sorted by index" in result.output) == (1, True)
    assert "line 1 (index 2) to line 2 (index 3)" in result.output
    result = run(tmp_path, stale_read(0, 1, 0, 1, field="index"), "register")
    assert (result.exit_code, "order of the lines was used" in result.output) == (0, True)


def test_the_unit_applies_to_events(tmp_path: Path) -> None:
    assert (
        "(0.003 s to 0.004 s)"
        in run(tmp_path, stale_read(3, 4, 1, 2), "register", "--unit", "ms").output
    )


def test_the_operations_of_a_session_are_ordered_by_time(tmp_path: Path) -> None:
    write = asked("a", "txn", ["w", "x", 1], at=(0, 1))
    for value, code in ((1, 0), (None, 1)):
        read = asked("a", "txn", ["r", "x"], at=(2, 3), gives=[["r", "x", value]])
        assert run(tmp_path, lines(read, write), "strong-session-serializable").exit_code == code


@pytest.mark.parametrize(
    ("reader", "value", "code"), [(1, 1, 0), (0, None, 1), (1, 2, 1), (1, None, 2)]
)
def test_completions_without_invocations(
    tmp_path: Path, reader: int, value: Any, code: int
) -> None:
    """Another process may have started its read before the write, so a stale read is undecided."""
    text = events((0, "ok", "write", 1), (reader, "ok", "read", value))
    assert run(tmp_path, text, "register").exit_code == code
    text = events((0, "ok", "txn", [["w", 5, 1]]), (reader, "ok", "txn", [["r", 5, value]]))
    assert run(tmp_path, text, "strict-serializable").exit_code == code
    assert run(tmp_path, text, "serializable").exit_code == (value == 2)


def test_overlapping_events_without_processes_are_paired_by_their_steps(tmp_path: Path) -> None:
    text = """{:type :invoke :value [[:append :x 1] [:r :y]]}
        {:type :invoke :value [[:append :y 1] [:r :x]]}
        {:type :ok :value [[:append :y 1] [:r :x []]]}
        {:type :ok :value [[:append :x 1] [:r :y []]]}"""
    assert run(tmp_path, text, "snapshot-isolation").exit_code == 0
    assert "line 1 to line 4" in run(tmp_path, text, "serializable").output


@pytest.mark.parametrize("model", ["snapshot-isolation", "serializable"])
def test_only_real_time_models_forbid_reading_from_a_later_transaction(
    tmp_path: Path, model: str
) -> None:
    text = sequential(("txn", "[[:r :z]]", "[[:r :z [1]]]"), ("txn", "[[:append :z 1]]", "nil"))
    result = run(tmp_path, text, model)
    assert (result.exit_code, "before its writer was invoked" in result.output) == (0, True)
    assert run(tmp_path, text, f"strong-session-{model}").exit_code == 1
    assert run(tmp_path, text, f"strong-{model}").exit_code == 1


@pytest.mark.parametrize(
    "error",
    [
        '#"a\\d+\\""',
        "#:rpc{:code 4}",
        "#::{:a 1}",
        '#object[java.net.Socket 0x1f "x"]',
        "#'a/b",
        "#<Foo bar>",
        "{{:a 1} #{1 1}}",
        "^{:line 1} [a]",
        "1/3",
        "#error {:via [{:at [a$b_fn__1 invoke]}]}",
        "[\\( \\space]",
    ],
)
def test_clojure_forms_in_unused_fields(tmp_path: Path, error: str) -> None:
    text = sequential(
        ("write", "1", f"1, :error {error}, :exception {error}"), ("read", "nil", "1")
    )
    assert "RIGHT: 2 operations" in run(tmp_path, text, "register").output


@pytest.mark.parametrize(
    ("save", "line"),
    [
        (lambda text: gzip.compress(text.encode()), 2),
        (lambda text: bz2.compress(text.encode()), 2),
        (lambda text: lzma.compress(text.encode()), 2),
        (lambda text: "\n".join(json.dumps(each, indent=2) for each in (WRITE, STALE)), 11),
        (lambda text: json.dumps([WRITE, STALE], indent=2), 12),
        (lambda text: f"[{json.dumps(WRITE)}]\n[{json.dumps(STALE)}]", 2),
        (lambda text: "".join(f"\ufeff{each}\n\n" for each in text.splitlines()), 3),
    ],
    ids=["gzip", "bzip2", "xz", "jq", "indented", "joined-arrays", "joined-marks"],
)
def test_evidence_names_the_line_in_every_layout(
    tmp_path: Path, save: Callable[[str], Any], line: int
) -> None:
    result = run(tmp_path, save(lines(WRITE, STALE)), "register")
    assert result.exit_code == 1, result.output
    assert f"  line {line}: b: read -> null" in result.output


REJECTED = {
    "a list written among appends": (
        sequential(("txn", "[[:w 1 []] [:append 2 2]]", "nil")),
        "serializable",
        "line 1: this transaction writes a register",
    ),
    "own-times-go-back": (stale_read(4, 3, 5, 6), "register", "line 2: the events of one process"),
    "some-times-missing": (stale_read(3, None, 1, 2), "register", "line 2: this event has no time"),
    "time-is-a-flag": (stale_read(1, True, 3, 4), "register", "line 2: time is true"),
    "time-is-huge": (stale_read(1, 2, 3, 10**400), "register", "line 4: time is 1000"),
    "mixed-clocks": (
        stale_read(1, "2026-12-22T10:00:00Z", 3, 4),
        "register",
        "line 2: the time is a date",
    ),
    "other-value": (
        sequential(("write", "1", "2")),
        "register",
        "line 2: write(1) completed with 2",
    ),
    "other-member": (sequential(("add", "1", "2")), "set", "line 2: add(1) completed with 2"),
    "other-key": (
        sequential(("read", "[1 nil]", "[2 5]")),
        "cas-store",
        "line 2: this completion has the key 2",
    ),
    "no-key": (sequential(("write", "3", "3")), "cas-store", "--model cas-register"),
    "keyed-set": (sequential(("read", "[1 nil]", "[1 #{}]")), "set", "check each key separately"),
    "key-fields": (
        lines({**WRITE, "key": 1}, {**STALE, "key": 2}),
        "register",
        "line 2: the key is 2 here",
    ),
    "no-args": (
        '{"client": 1, "name": "write", "input": 1, "invoked": 0}',
        "register",
        "neither 'value' nor",
    ),
    "no-return": (
        lines(asked("a", "read", at=(0, None), gives=1)),
        "register",
        "has a result, but no",
    ),
    "result-and-error": (
        lines({**STALE, "result": 1, "error": 11}),
        "register",
        "both a result and",
    ),
    "error-is-a-flag": (lines({**WRITE, "error": True}), "register", "line 1: error is true"),
    "field-twice": (
        lines(STALE).replace("}", ', "result": 1}'),
        "register",
        "'result' appears twice",
    ),
    "key-twice": (
        sequential(("write", "{:a 1 :a 2}", "nil")),
        "register",
        "line 1: a map contains the key :a",
    ),
    "numbers-appended": (
        sequential(("append", "[1 2]", "nil")),
        "key-value",
        "append takes a string",
    ),
    "unknown-step": (
        sequential(("txn", "[[:cas 1 2]]", "nil")),
        "serializable",
        "line 1: [:cas 1 2] is not",
    ),
    "mixed-steps": (
        sequential(("txn", "[[:w 1 2] [:append 2 2]]", "nil")),
        "serializable",
        "also appends",
    ),
    "no-reads": (
        sequential(("txn", "[[:r 1]]", "nil")),
        "serializable",
        "line 2: this transaction succeeded",
    ),
    "cut-log": ("0\t:invoke\t:read\tnil\n0\t:ok\t:re", "register", "line 2: expected a process"),
    "cut-gzip": (
        gzip.compress(lines(WRITE).encode())[:-9],
        "register",
        "compressed file is damaged",
    ),
    "zip": (b"PK\x03\x04\xff", "register", "zip archive"),
    "deep-array": ("[" * 100_000, "register", "nested too deeply"),
    "deep-value": (
        sequential(("write", "[" * 200 + "]" * 200, "null"), edn=False),
        "register",
        "100 levels",
    ),
    "long-edn-number": (
        sequential(("write", "9" * 5_000, "nil")),
        "register",
        "line 1: a number has more",
    ),
    "long-json-number": (
        sequential(("write", "9" * 5_000, "null"), edn=False),
        "register",
        "many digits",
    ),
}


@pytest.mark.parametrize("name", REJECTED)
def test_unusable_input_is_rejected(tmp_path: Path, name: str) -> None:
    text, model, expected = REJECTED[name]
    result = run(tmp_path, text, model)
    assert result.exit_code == 2, result.output
    assert expected in result.output


def test_the_size_limit_applies_after_decompression(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(parsing, "MAX_HISTORY_BYTES", 1_000)
    with pytest.raises(BadHistory, match="larger than the limit"):
        parsing.parse_entries(gzip.compress(b" " * 2_000))


def test_a_long_edn_string_takes_little_memory() -> None:
    data = ('{:value "' + "x\\n" * 300_000 + '"}').encode()
    tracemalloc.start()
    try:
        parsing.parse_entries(data)
        assert tracemalloc.get_traced_memory()[1] < 5 * len(data)
    finally:
        tracemalloc.stop()


def fuzz_samples() -> list[tuple[str, str]]:
    samples = [("register", lines(WRITE, STALE)), ("register", stale_read(3, 4, 1, 2))]
    samples.append(("cas-store", "0\t:invoke\t:cas\t[1 [2 3]]\n0\t:fail\t:cas\t[1 [2 3]]\t22\n"))
    for model, calls in test_values.MODELS.items():
        for null in ("nil", "null"):
            table = {ord("W"): "1", ord("R"): "2", ord("N"): null}
            filled = [(f, a.translate(table), b.translate(table)) for f, a, b in calls]
            samples.append((model.split()[0], sequential(*filled, edn=null == "nil")))
    return samples


@pytest.mark.slow_variations
@pytest.mark.parametrize("seed", range(3))
def test_damaged_files_get_a_verdict_or_a_message(seed: int) -> None:
    random, samples = Random(seed), fuzz_samples()
    pieces = [
        *'{}[]()"\\#:,;^\n\t',
        "",
        "nil",
        "null",
        "true",
        "false",
        "1",
        "5",
        "-1",
        "1.5",
        "1e999",
        "1e99999999M",
        "[]",
        "{}",
        "#{}",
        "[1, 2]",
        '{"a": 1}',
        '"a"',
        ":a",
        "#a 1",
        "NaN",
        '"\\ud800"',
        ":fail",
        '"info"',
        ":ok",
    ]
    verdicts = 0
    for _ in range(1_000):
        model, text = random.choice(samples)
        tokens = re.findall(r'"[^"]*"|[\w:.]+|.', text, re.DOTALL)
        for _ in range(random.randint(1, 2)):
            words = [i for i, token in enumerate(tokens) if token in ("1", "2", "5", "nil", "null")]
            tokens[
                random.choice(words if words and random.random() < 0.7 else range(len(tokens)))
            ] = random.choice(pieces)
        model = model if random.random() < 0.8 else random.choice([*MODELS])
        with suppress(BadHistory):
            judged = judge("".join(tokens).encode(), model)
            assert json.dumps(check_output.as_json(judged))
            verdicts += bool(
                [check_output.verdict_line(judged), *check_output.detail_lines(judged)]
            )
    assert verdicts > 100
