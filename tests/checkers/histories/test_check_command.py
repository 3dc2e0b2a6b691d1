"""`autograder check` on files in the formats that other systems write."""

from __future__ import annotations

import json
import re
import time
from pathlib import Path
from typing import Any

import pytest
from syrupy.assertion import SnapshotAssertion

from autograder.checkers import Operation
from autograder.checkers.histories.parsing import parse_entries
from autograder.cli.gossip_files import history_txt_lines
from labs.node import KeyDoesNotExist, PreconditionFailed
from tests.checkers import large
from tests.checkers.histories.helpers import asked, check, lines, run

JEPSEN = """\
{:process 0, :type :invoke, :f :write, :value 3}
{:process 1, :type :invoke, :f :cas, :value [3 4]}
{:process 0, :type :ok, :f :write, :value 3}
{:process 1, :type :ok, :f :cas, :value [3 4]}
{:process :nemesis, :type :info, :f :kill, :value nil}
{:process 2, :type :invoke, :f :write, :value 5}
{:process 2, :type :info, :f :write, :value 5, :error :timeout}
{:process 0, :type :invoke, :f :cas, :value [7 8]}
{:process 0, :type :fail, :f :cas, :value [7 8]}
{:process 0, :type :invoke, :f :read, :value nil}
{:process 0, :type :ok, :f :read, :value READ}
"""


ASKS = "{:process 0 :type :invoke :f :read}"
WRITE, STALE = asked("a", "write", 1, at=(0.1, 0.2)), asked("b", "read", at=(0.3, 0.4))


@pytest.mark.parametrize(("read", "code"), [("4", 0), ("5", 0), ("3", 1), ("8", 1)])
@pytest.mark.parametrize("form", ["{}", "[{}]", "; by a test\n{}", "#jepsen.history.Op{}"])
def test_jepsen_events(tmp_path: Path, form: str, read: str, code: int) -> None:
    """A write with no response may have taken effect, but a failed write has not."""
    text = JEPSEN.replace("READ", read)
    text = form.replace(
        "{}", text if "Op" not in form else text.replace("\n{", "\n#jepsen.history.Op{")
    )
    result = run(tmp_path, text, "cas-register")
    assert result.exit_code == code, result.output
    assert ("RIGHT: 5 operations" if code == 0 else "WRONG: 5 operations") in result.output


@pytest.mark.parametrize(("read", "code"), [("4", 0), ("3", 1)])
@pytest.mark.parametrize(
    "before", ["", "2026-12-22 10:00:00,123{GMT}\tINFO\t[worker 0] jepsen.util: "]
)
def test_jepsen_logs(tmp_path: Path, before: str, read: str, code: int) -> None:
    """Both `history.txt` and `jepsen.log`, which also contains unrelated lines, are accepted."""
    event = r"{:process (\S+), :type (\S+), :f (\S+), :value (.*?)(?:, :error (.*))?}"
    text = re.sub(event, rf"{before}\1\t\2\t\3\t\4\t\5", JEPSEN.replace("READ", read))
    result = run(tmp_path, f"{before}Analyzing...\n{text}" if before else text, "cas-register")
    assert result.exit_code == code, result.output
    assert "5 operations" in result.output


@pytest.mark.parametrize(("read", "code"), [("4", 0), ("3", 1)])
def test_a_log_may_have_spaces_for_tabs(tmp_path: Path, read: str, code: int) -> None:
    event = r"{:process (\S+), :type (\S+), :f (\S+), :value (.*?)(?:, :error (.*))?}"
    text = re.sub(event, r"INFO  jepsen.util - \1\t\2\t\3\t\4\t\5", JEPSEN.replace("READ", read))
    result = run(tmp_path, text.expandtabs(), "cas-register")
    assert result.exit_code == code, result.output
    assert "5 operations" in result.output


def test_edn_is_read_in_linear_time() -> None:
    """The same entries take about as long after a long comment as before it."""

    def seconds(text: str) -> float:
        began = time.process_time()
        assert len(parse_entries(text.encode())) == 3_000
        return time.process_time() - began

    entries, comment = f"{ASKS}\n" * 3_000, f";{'x' * 3_000_000}\n"
    assert seconds(comment + entries) < 5 * seconds(entries + comment)


@pytest.mark.parametrize("value", [[1, [2]], {"b": [1], "a": 2}], ids=["list", "object"])
@pytest.mark.parametrize(
    ("model", "write", "read", "around"),
    [
        ("register", "write V", "read", "V"),
        ("cas-store", "write 7 V", "read 7", "V"),
        ("key-value", "put 7 V", "get 7", "V"),
        ("versioned-store", "put 7 V 0", "get 7", "[V,1]"),
        ("set", "add V", "read", "[V]"),
        ("log", "append V", "read", "[V]"),
    ],
)
def test_composite_values(
    tmp_path: Path, model: str, write: str, read: str, around: str, value: Any
) -> None:
    def filled(text: str, value: Any) -> Any:
        return json.loads(text.replace("V", json.dumps(value)))

    def done(text: str, at: tuple[int, int], gives: Any = None) -> dict[str, Any]:
        name, *args = text.split()
        return asked("a", name, *(filled(each, value) for each in args), at=at, gives=gives)

    for found, verdict in ((value, "RIGHT"), ([3], "WRONG")):
        text = lines(done(write, (0, 1)), done(read, (2, 3), filled(around, found)))
        assert f"{verdict}: 2 operations" in run(tmp_path, text, model).output


def test_append_without_a_result_observes_nothing(tmp_path: Path) -> None:
    text = lines(asked("a", "append", "k", "x", at=(0, 1)), asked("b", "get", "k", at=(2, 3)))
    assert "a's append of 'x' to 'k' was acknowledged" in run(tmp_path, text, "key-value").output


def test_a_set_may_begin_with_members(tmp_path: Path) -> None:
    text = lines(asked("a", "add", 1, at=(0, 1)), asked("a", "read", at=(2, 3), gives=[1, 0]))
    assert run(tmp_path, text, "set", "--initial", "[0]").exit_code == 0
    assert run(tmp_path, text, "set", "--initial", "0").exit_code == 2


def test_long_number_is_not_an_error_code(tmp_path: Path) -> None:
    text = f"0\t:invoke\t:read\tnil\n0\t:fail\t:read\tnil\t{'9' * 5_000}\n"
    assert run(tmp_path, text, "register").exit_code == 0


def test_multi_register_initial_state_is_an_object(tmp_path: Path) -> None:
    text = TWICE.replace("FOUND", "0")
    result = run(tmp_path, text, "multi-register", "--initial", "0")
    assert result.exit_code == 2
    assert "--initial 0 is not a state of the model multi-register" in " ".join(
        result.output.split()
    )


def test_history_from_gossip_test_can_be_checked(tmp_path: Path) -> None:
    """The history that `gossip test` writes can be checked again, including its error codes."""
    made = [
        Operation("c1", "write", (7, 4), 0, 10),
        Operation("c1", "cas", (7, 5, 3), 20, 30, error=PreconditionFailed.code),
        Operation("c2", "read", (7,), 40, 50, 4),
    ]
    assert run(tmp_path, "\n".join(history_txt_lines(made)), "cas-store").exit_code == 0
    made.append(Operation("c2", "read", (7,), 60, 70, error=KeyDoesNotExist.code))
    result = run(tmp_path, "\n".join(history_txt_lines(made)), "cas-store")
    assert result.exit_code == 1
    assert "c2 read nil" in result.output


def test_history_from_gossip_test_may_have_a_one_step_transaction(tmp_path: Path) -> None:
    made = [
        Operation("c1", "txn", (("w", 7, 4),), 0, 10, [["w", 7, 4]]),
        Operation("c2", "txn", (("r", 7, None),), 20, 30, [["r", 7, 4]]),
    ]
    assert (
        "RIGHT: 2 operations"
        in run(tmp_path, "\n".join(history_txt_lines(made)), "serializable").output
    )


def test_first_impossible_completion(tmp_path: Path, snapshot: SnapshotAssertion) -> None:
    """If minimization would take too long, the first impossible completion is reported."""
    again = JEPSEN.replace("READ", "5") * 2  # in which values are written twice
    later = (
        "{:process 3 :type :invoke :f :read :value nil}\n{:process 3 :type :ok :f :read :value 4}\n"
    )
    result = run(tmp_path, again + later * 2 + JEPSEN, "cas-register", "--effort", "0")
    output_lines = result.output.splitlines()
    assert output_lines[1:4] == snapshot
    assert "  line 17 to line 18: process 2: write 5 -> unknown outcome" in output_lines
    assert "--effort" in output_lines[-1]


def test_independent_keys_of_jepsen(tmp_path: Path) -> None:
    text = """[{:process 0 :type :invoke :f :write :value [x 1]}
        {:process 0 :type :ok :f :write :value [x 1]}
        {:process 0 :type :invoke :f :read :value [y nil]}
        {:process 0 :type :ok :f :read :value [y nil]}
        {:process 0 :type :invoke :f :read :value [x nil]}
        {:process 0 :type :ok :f :read :value [x FOUND]}]"""
    assert run(tmp_path, text.replace("FOUND", "1"), "cas-store").exit_code == 0
    assert run(tmp_path, text.replace("FOUND", "nil"), "cas-store").exit_code == 1


@pytest.mark.parametrize("right", [True, False])
def test_events_of_the_original_labs(tmp_path: Path, right: bool) -> None:
    """In these histories, appends return no value and events have no times."""
    made = large.silent(400, 8, keys=3)
    events = []
    for each in made if right else large.stale(made, "get"):
        key, value = each.args[0], each.args[1] if each.args[1:] else None
        output_lines = {"process": int(each.client[1:]), "f": each.name, "key": key}
        events.append((each.invoked, 1, {**output_lines, "type": "invoke", "value": value}))
        events.append(
            (each.returned, 0, {**output_lines, "type": "ok", "value": each.result or value})
        )
    text = lines(*(each for _, _, each in sorted(events, key=lambda each: each[:2])))
    result = run(tmp_path, text, "key-value")
    assert result.exit_code == (0 if right else 1), result.output


@pytest.mark.parametrize("name", [":f :txn", ""])
def test_transactions(tmp_path: Path, name: str) -> None:
    """Elle's histories need not label their operations as transactions."""
    text = """{:process 0 :type :invoke :f :txn :value [[:append x 1] [:r y nil]]}
        {:process 1 :type :invoke :f :txn :value [[:append y 1] [:r x nil]]}
        {:process 0 :type :ok :f :txn :value [[:append x 1] [:r y nil]]}
        {:process 1 :type :ok :f :txn :value [[:append y 1] [:r x nil]]}"""
    text = text.replace(":f :txn", name)
    assert run(tmp_path, text, "snapshot-isolation").exit_code == 0
    result = run(tmp_path, text, "PL-3")
    assert result.exit_code == 1
    assert "write skew" in result.output
    assert "not valid for a serializable database" in result.output


TWICE = """{:process 0 :type :invoke :f :txn :value [[:write x 1] [:read y nil]]}
    {:process 1 :type :invoke :f :txn :value [[:write y 0] [:write x 1]]}
    {:process 0 :type :ok :f :txn :value [[:write x 1] [:read y 0]]}
    {:process 1 :type :ok :f :txn :value [[:write y 0] [:write x 1]]}
    {:process 0 :type :invoke :f :txn :value [[:read x nil] [:read y nil]]}
    {:process 0 :type :ok :f :txn :value [[:read x 1] [:read y FOUND]]}"""


def test_transactions_that_write_a_value_again(tmp_path: Path) -> None:
    """Dependency inference needs unique writes, but the multi-register search does not."""
    text = TWICE.replace("FOUND", "0")
    refused = run(tmp_path, text, "strict-serializable")
    assert refused.exit_code == 2
    assert "--model multi-register accepts values that repeat" in " ".join(refused.output.split())
    assert run(tmp_path, text, "multi-register").exit_code == 0
    wrong = run(tmp_path, TWICE.replace("FOUND", "5"), "multi-register", "--initial", '{"y": 5}')
    assert wrong.exit_code == 1
    assert "0's r x → 1, r y → 5 committed" in wrong.output
    odd = run(tmp_path, text.replace("[:read y nil]", "[:cas y 1]"), "multi-register")
    assert "[:cas y 1] is not a step" in odd.output


def test_an_invalid_history_is_explained_and_drawn(
    tmp_path: Path, snapshot: SnapshotAssertion
) -> None:
    page = tmp_path / "page.html"
    result = run(tmp_path, lines(WRITE, STALE), "register", "--html", str(page))
    assert result.exit_code == 1
    assert result.output.splitlines() == snapshot
    assert "b read null" in page.read_text(encoding="utf-8")


def test_a_valid_history_has_an_order(tmp_path: Path) -> None:
    made = [
        asked("a", "write", 1, at=(0, 9)),
        asked("b", "read", at=(1, 2)),
        asked("c", "read", at=(3, 4), gives=1),
    ]
    result = run(tmp_path, lines(*made), "register")
    assert [each.split(":")[1].strip() for each in result.output.splitlines()[2:]] == [
        "b",
        "a",
        "c",
    ]
    many = [asked("a", "write", n, at=(n, n + 0.5)) for n in range(30)]
    assert "and 10 more" in run(tmp_path, lines(*many), "register").output
    assert "more" not in run(tmp_path, lines(*many), "register", "--order").output


def test_user_defined_model(tmp_path: Path) -> None:
    (tmp_path / "queue_model.py").write_text(
        """
from autograder.checkers import Model

def apply(state, operation):
    if operation.name == "push":
        return (*state, operation.args[0]), None
    return (state[1:], state[0]) if state else (state, None)

Queue = Model("queue", {"push": 1, "pop": 0}, frozenset(), (), apply, str, str, keyed=False)
broken = 1
""",
        encoding="utf-8",
    )
    pushed = [asked("a", "push", 1, at=(0, 1)), asked("a", "push", 2, at=(2, 3))]
    model = f"{tmp_path}/queue_model.py:Queue"
    for gives, code in ((1, 0), (2, 1)):
        text = lines(*pushed, asked("b", "pop", at=(4, 5), gives=gives))
        assert run(tmp_path, text, model).exit_code == code
    assert (
        "has no broken that is"
        in run(tmp_path, lines(*pushed), model.replace("Queue", "broken")).output
    )


def test_custom_initial_state(tmp_path: Path) -> None:
    text = lines(asked("a", "read", at=(0, 1), gives=0))
    assert run(tmp_path, text, "cas-register").exit_code == 1
    assert run(tmp_path, text, "cas-register", "--initial", "0").exit_code == 0


def dated(text: str) -> str:
    """Replace the times of a history with dates in several formats."""
    dates = {
        "0.1": "2026-12-22T10:00:00.1Z",
        "0.2": "2026-12-22T10:00:00.2+00:00",
        "0.3": "2026-12-22T11:00:00.3+01:00",
        "0.4": "2026-12-22 10:00:00.4Z",
    }
    for number, date in dates.items():
        text = text.replace(f": {number}", f': "{date}"')
    return text


@pytest.mark.parametrize(
    "save",
    [
        lambda text: b"\xef\xbb\xbf" + text.encode(),
        lambda text: text.replace("\n", "\r\n").encode(),
        lambda text: text.encode("utf-16"),
        lambda text: f"[{','.join(text.splitlines())}]".encode(),
        lambda text: ("\n\n" + dated(text)).encode(),
    ],
    ids=["mark", "windows", "utf-16", "list", "dates"],
)  # fmt: skip
def test_file_format_variants(tmp_path: Path, save: Any) -> None:
    result = run(tmp_path, save(lines(WRITE, STALE)), "register")
    assert result.exit_code == 1
    assert "100 ms after a's write of 1 was acknowledged" in result.output


@pytest.mark.parametrize(
    ("text", "model", "said"),
    [
        ("", "register", "the file contains no entries"),
        ("{}\n", "register", "line 1 has no 'client'"),
        ("\n[1]x", "register", "line 2: found 1, but expected an object"),
        ('{"client": 1}\n{', "register", "line 2 is not valid JSON"),
        ("3\n", "register", "line 1: found 3, but expected an object"),
        ("{:a 1} }", "register", "line 1: '}' closes nothing"),
        (b'{"client": "\xff"}', "register", "line 1 is not UTF-8 text"),
        (lines(asked("a", "get", 1, at=(0, 1))), "register", "line 1: this model has no operation"),
        (lines(asked("a", "read", at=(2, 1))), "register", "line 1: this operation returned before"),
        (
            lines(asked("a", "read", at=(0, 2)), asked("a", "read", at=(1, 3))),
            "register",
            "line 2: client a invokes read before its read in line 1",
        ),
        (lines(asked("a", "read", at=(1766397600000, None))), "register", "pass --unit ms"),
        (lines({**WRITE, "invoked": "soon"}), "register", 'line 1: invoked is "soon"'),
        (lines({**WRITE, "error": "late"}), "register", 'line 1: error is "late"'),
        (JEPSEN.replace("READ", "1"), "register", 'line 2: this model has no operation "cas"'),
        ("{:process 0 :type :invoke}", "register", "line 1: this event has no 'f'"),
        (f"{ASKS[:-1]}", "register", "line 1: '{' is never closed"),
        (f"{ASKS}\n{ASKS}", "register", "line 2: process 0 invokes an operation while"),
        (ASKS.replace("invoke", "ok") + f"\n{ASKS}", "register", "line 1: this ok event"),
        (f"[{ASKS} {ASKS}]", "register", "line 1, entry 2: process 0 invokes"),
        (f"[{ASKS}\n", "register", "line 2: '[' is never closed"),
        (
            lines(asked("a", "add", 1, at=(0, 1)), asked("a", "add", "1", at=(2, 3))),
            "counter",
            "line 2: add takes a number",
        ),
        (lines(asked("a", "txn", 7, at=(0, 1))), "serializable", "line 1: 7 is not a step"),
        (lines(WRITE), "registers", "there is no model 'registers': choose one of register,"),
        (lines(WRITE), "absent.py:Model", "there is no file absent.py"),
    ],
)  # fmt: skip
def test_bad_input_is_reported_with_its_line(
    tmp_path: Path, text: str | bytes, model: str, said: str
) -> None:
    result = run(tmp_path, text, model)
    assert result.exit_code == 2, result.output
    assert said in " ".join(result.output.split())


def test_the_terminal_explains_one_wrong_history_and_json_all(tmp_path: Path) -> None:
    files = [tmp_path / name for name in "abc"]
    for file, read in zip(files, "434", strict=True):
        file.write_text(JEPSEN.replace("READ", read))
    report = tmp_path / "report.json"
    words = [*files, files[1], "--model", "cas-register"]
    plain, with_report = check(*words), check(*words, "--json", report)
    assert plain.output == with_report.output
    *_, last_wrong, advice, total = plain.output.splitlines()
    assert last_wrong.startswith(f"{files[1]}: WRONG")
    assert "check it alone" in advice
    assert total == "4 histories: 2 wrong, 2 right"
    _, first, _, second = json.loads(report.read_text())["histories"]
    assert first == second
    assert all(f"line {each['lines'][-1]}" in plain.output for each in first["evidence"])
