"""Every model compares values by the rules of the file's format."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.checkers.histories.helpers import asked, lines, run, sequential

# An update and a read as (f, invoked value, completed value). W is written, R is read and N is null.
MODELS = {
    "register": [("write", "W", "W"), ("read", "N", "R")],
    "cas-register": [("write", "W", "W"), ("cas", "[R, 7]", "[R, 7]")],
    "cas-store": [("write", "[5, W]", "[5, W]"), ("read", "[5, N]", "[5, R]")],
    "cas-store keys": [("write", "[W, 5]", "[W, 5]"), ("read", "[R, N]", "[R, 5]")],
    "key-value": [("put", "[5, W]", "[5, W]"), ("get", "[5, N]", "[5, R]")],
    "versioned-store": [("put", "[5, W, 0]", "N"), ("get", "5", "[R, 1]")],
    "lock": [("acquire", "[W, N]", "N"), ("release", "[R, N]", "N")],
    "set": [("add", "W", "W"), ("read", "N", "[R]")],
    "log": [("append", "W", "W"), ("read", "N", "[R]")],
    "multi-register": [("txn", '[["w", 5, W]]', "N"), ("txn", '[["r", 5]]', '[["r", 5, R]]')],
    "serializable": [("txn", '[["w", 5, W]]', "N"), ("txn", '[["r", 5]]', '[["r", 5, R]]')],
    "serializable keys": [("txn", '[["w", W, 5]]', "N"), ("txn", '[["r", R]]', '[["r", R, 5]]')],
    "list-append": [("txn", '[["append", 5, W]]', "N"), ("txn", '[["r", 5]]', '[["r", 5, [R]]]')],
}
JSON = [
    ("1", "1.0", True),
    ("100", "1e2", True),
    ("1e23", "1" + "0" * 23, True),
    ("0", "-0.0", True),
    ("NaN", "NaN", True),
    ('{"a": 1, "b": [2]}', '{"b": [2.0], "a": 1}', True),
    ("[1, [2]]", "[1, [2]]", True),
    ("1", "true", False),
    ("0", "false", False),
    ("1", '"1"', False),
    ("[1]", "[true]", False),
    ('{"a": 1}', '[["a", 1]]', False),
    ("{}", "[]", False),
    ('{"a": 0}', '{"a": false}', False),
    ("[1, 2]", "[2, 1]", False),
    ('":a"', '"a"', False),
    ("true", '"true"', False),
]
EDN = [
    ("#{1 2}", "#{2 1}", True),
    ("[#{:a #{1 2}}]", "(#{#{2 1} :a})", True),
    ("1", "1N", True),
    (r"\A", r"\u0041", True),
    (r"\newline", r"\u000a", True),
    ("1.0M", "1.00M", True),
    ("1/2", "2/4", True),
    ("{1 :a, true :b}", "{true :b, 1 :a}", True),
    ("#:a{:b 1 :_/c 2}", "{:a/b 1 :c 2}", True),
    ("{{:a 1} 2}", "{{:a 1} 2}", True),
    ("##NaN", "##NaN", True),
    ('#uuid "AB"', '#uuid "ab"', True),
    ('#inst "2026-01-01T01:00:00+01:00"', '#inst "2026-01-01T00:00:00.000Z"', True),
    ("1", "1.0", False),
    ("1", "true", False),
    ("1.0", "1.0M", False),
    (":a", '"a"', False),
    (":a", "a", False),
    (r"\a", '"a"', False),
    ("#{1 2}", "[1 2]", False),
    ("{:a 1}", '{"a" 1}', False),
    ("{1 2}", "[[1 2]]", False),
    ('#uuid "ab"', '"ab"', False),
    ("#{1 true}", "#{1}", False),
    (":a/b", ":b", False),
]


@pytest.mark.slow_variations
@pytest.mark.parametrize("model", MODELS)
@pytest.mark.parametrize("edn", [False, True], ids=["json", "edn"])
def test_equality_follows_the_format(tmp_path: Path, model: str, edn: bool) -> None:
    for written, read, equal in EDN if edn else JSON:
        table = {ord("W"): written, ord("R"): read, ord("N"): "nil" if edn else "null"}
        calls = [(f, a.translate(table), b.translate(table)) for f, a, b in MODELS[model]]
        result = run(tmp_path, sequential(*calls, edn=edn), model.split()[0])
        assert result.exit_code == (0 if equal else 1), (written, read, result.output)


@pytest.mark.parametrize(
    ("deltas", "total", "code"),
    [([1, 1], 2.0, 0), ([1], True, 1), ([0.1, 0.2], 0.3, 0), ([0.1, 0.2], 0.31, 1), ([True], 1, 2)],
)
def test_a_counter_adds_numbers(
    tmp_path: Path, deltas: list[float], total: float, code: int
) -> None:
    adds = [asked("a", "add", delta, at=(i, i)) for i, delta in enumerate(deltas)]
    text = lines(*adds, asked("a", "read", at=(8, 9), gives=total))
    assert run(tmp_path, text, "counter").exit_code == code


def test_a_set_may_be_read_as_a_set_and_include_an_unanswered_add(tmp_path: Path) -> None:
    text = "{:process 1 :type :invoke :f :add :value 2}\n" + sequential(
        ("read", "nil", "nil"), ("add", "1", "1"), ("read", "nil", "#{2 1}")
    )
    assert run(tmp_path, text, "set").exit_code == 0
    assert run(tmp_path, text.replace("#{2 1}", "#{2}"), "set").exit_code == 1


@pytest.mark.parametrize(
    ("model", "calls"),
    [
        ("cas-register", [("cas", "[nil 1]", "[nil 1]"), ("read", "nil", "1")]),
        ("cas-store", [("read", "[5 nil]", "[5 nil]"), ("cas", "[5 [nil 1]]", "[5 [nil 1]]")]),
    ],
)
def test_a_cas_may_expect_nil(
    tmp_path: Path, model: str, calls: list[tuple[str, str, str]]
) -> None:
    assert run(tmp_path, sequential(*calls), model).exit_code == 0
    assert run(tmp_path, sequential(*calls, *calls), model).exit_code == 1


@pytest.mark.parametrize(
    ("result", "read", "code"), [(True, 2, 0), ("OK", 2, 0), (False, 1, 1), (9, 2, 2)]
)
def test_the_result_of_a_cas(tmp_path: Path, result: object, read: int, code: int) -> None:
    text = lines(
        asked("a", "cas", 5, 6, at=(0, 1), gives=False),
        asked("a", "write", 1, at=(2, 3), gives="ok"),
        asked("a", "cas", 1, 2, at=(4, 5), gives=result),
        asked("a", "read", at=(6, 7), gives=read),
    )
    assert run(tmp_path, text, "cas-register").exit_code == code


def test_an_acquire_that_returns_false_has_failed(tmp_path: Path) -> None:
    for second, code in ((False, 0), (True, 1)):
        text = lines(
            asked("a", "acquire", "k", at=(0, 1), gives=True),
            asked("b", "acquire", "k", at=(2, 3), gives=second),
        )
        assert run(tmp_path, text, "lock").exit_code == code


def test_anyone_may_release_a_mutex(tmp_path: Path) -> None:
    text = sequential(("acquire", "nil", "nil"))
    release = sequential(("release", "nil", "nil")).replace(":process 0", ":process 1")
    assert run(tmp_path, text + release + text, "mutex").exit_code == 0
    assert run(tmp_path, text + release + text, "lock").exit_code == 1
    assert run(tmp_path, text + text, "mutex").exit_code == 1


def test_a_get_that_timed_out_did_not_find_the_key_missing(tmp_path: Path) -> None:
    get = {**asked("a", "get", "k", at=(2, 3)), "error": 0}
    text = lines(asked("a", "put", "k", "v", 0, at=(0, 1)), get)
    assert run(tmp_path, text, "versioned-store").exit_code == 0


@pytest.mark.parametrize(
    ("model", "initial", "call", "code"),
    [
        ("register", ":a", ("read", "nil", ":a"), 0),
        ("register", "true", ("read", "nil", "1"), 1),
        ("register", "#{1 2}", ("read", "nil", "#{2 1}"), 0),
        ("cas-store", "0", ("read", "[1 nil]", "[1 0]"), 0),
        ("key-value", '"a"', ("get", "[1 nil]", '[1 "a"]'), 0),
        ("counter", "5", ("read", "nil", "5"), 0),
        ("log", "[1]", ("read", "nil", "[1]"), 0),
        ("lock", "0", ("release", "nil", "nil"), 0),
        ("versioned-store", '["v", 3]', ("get", "1", '["v" 3]'), 0),
        ("multi-register", '{"x": 1, "2": 3}', ("txn", "nil", "[[:r :x 1] [:r 2 3]]"), 0),
        ("counter", "null", ("read", "nil", "0"), 2),
        ("counter", "true", ("read", "nil", "1"), 2),
        ("set", '"ab"', ("read", "nil", '["a" "b"]'), 2),
        ("log", "0", ("read", "nil", "[]"), 2),
        ("versioned-store", "0", ("get", "1", "nil"), 2),
        ("register", "1 2", ("read", "nil", "1"), 2),
        ("serializable", '{"x": 1}', ("txn", "nil", "[[:r :x 1]]"), 2),
    ],
)
def test_the_initial_state_is_used_or_rejected(
    tmp_path: Path, model: str, initial: str, call: tuple[str, str, str], code: int
) -> None:
    result = run(tmp_path, sequential(call), model, "--initial", initial)
    assert result.exit_code == code, result.output
    assert ("--initial" in result.output) is (code == 2)


def test_a_users_model_gets_plain_values(tmp_path: Path) -> None:
    (tmp_path / "model.py").write_text(
        "from autograder.checkers import Model\n"
        "def apply(state, operation):\n"
        "    return state, operation.args == ((('a', (1, 2)),),)\n"
        "M = Model('m', {'is': 1}, frozenset(), 0, apply, str, str, response=bool, keyed=False)\n",
        encoding="utf-8",
    )
    text = sequential(("is", "{:a #{2 1}}", "nil"))
    assert run(tmp_path, text, f"{tmp_path}/model.py:M").exit_code == 0


@pytest.mark.parametrize(("first", "second"), [("1", "2"), ("[1]", "[2]"), (":a", ":b")])
def test_concurrent_puts_may_have_values_that_are_not_strings(
    tmp_path: Path, first: str, second: str
) -> None:
    events = [
        (0, "invoke", "put", first),
        (1, "invoke", "put", second),
        (0, "ok", "put", first),
        (1, "ok", "put", second),
        (0, "invoke", "get", "nil"),
        (0, "ok", "get", first),
    ]
    form = "{{:process {}, :type :{}, :f :{}, :key 5, :value {}}}\n"
    result = run(tmp_path, "".join(form.format(*event) for event in events), "key-value")
    assert result.exit_code == 0, result.output
