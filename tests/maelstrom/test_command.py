"""Tests of the options, results and exit codes of `autograder gossip test`."""

from __future__ import annotations

import json
import os
import re
import shutil
import signal
import subprocess
import sys
import time
from pathlib import Path

import pytest
from click.testing import CliRunner, Result
from syrupy.assertion import SnapshotAssertion

from autograder.__main__ import autograder
from autograder.base.catalog import REPOSITORY
from autograder.checkers import Operation
from autograder.checkers.histories import edn
from autograder.checkers.transactions.levels import LEVELS, SYNONYMS
from autograder.cli import gossip_test
from autograder.cli.gossip_files import as_edn, history_txt_lines, with_edn_keys
from autograder.cli.gossip_output import summarize_faults
from autograder.maelstrom.nemesis import FAULTS
from autograder.maelstrom.options import WITHOUT_FINAL_READS, workload_class
from tests.cluster.hosts.machine_trouble.scenario import pid_of
from tests.helpers import runner
from tests.maelstrom.foreign.programs import HERE

pytestmark = pytest.mark.usefixtures("temporary_store", "shared_zygotes")

ECHO = str(REPOSITORY / "solutions/gossip/echo.py:EchoNode")
UNIQUE = str(HERE / "shell/unique_ids.sh")
SHORT = ["--time-limit", "1", "--rate", "20", "--recovery-time", "0", "--node-count", "2"]
WRONG_ECHO = """
from labs.node import Message, Node, Request, handler
from dataclasses import dataclass
from typing import Any

@dataclass(frozen=True)
class EchoOk(Message):
    echo: Any

@dataclass(frozen=True)
class Echo(Request[EchoOk]):
    echo: Any

class WrongEcho(Node):
    @handler
    async def echo(self, request: Echo) -> EchoOk:
        print("told", request.echo)
        return EchoOk("what?")
"""


def run(*words: str) -> Result:
    return CliRunner().invoke(autograder, ["gossip", "test", *words])


def wrong_echo(tmp_path: Path) -> str:
    file = tmp_path / "gossip" / "echo.py"
    file.parent.mkdir()
    file.write_text(WRONG_ECHO, encoding="utf-8")
    return f"{file}:WrongEcho"


@pytest.mark.slow
def test_a_node_that_the_machine_kills_leaves_the_run_undecided(monkeypatch) -> None:
    with runner(REPOSITORY / "solutions") as probe:
        if probe.sandbox() == "none":
            pytest.skip("needs a sandbox")
    killed = []

    def kill_a_node(self, cluster) -> None:
        if cluster.now > 0.3 and not killed:
            killed.append(pid_of(cluster.members["n1"]))
            os.kill(killed[0], signal.SIGKILL)

    monkeypatch.setattr(gossip_test.LiveLog, "look", kill_a_node)
    result = run("-w", "echo", "--bin", ECHO, *SHORT)
    assert result.exit_code == 2, result.output
    assert "n1 got SIGKILL from outside" in " ".join(result.output.split())


@pytest.mark.slow
def test_the_verdict_is_the_first_and_the_last_line(tmp_path: Path) -> None:
    printed = run("-w", "echo", "--bin", wrong_echo(tmp_path), *SHORT).stdout.splitlines()
    assert (printed[0], printed[-1]) == ("verdict: INVALID", "echo: INVALID")


@pytest.mark.slow
def test_verdict_is_printed_before_files_are_written(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def full_disk(*args: object) -> None:
        raise OSError("no space left")

    monkeypatch.setattr("autograder.cli.gossip_test.write_files", full_disk)
    file = tmp_path / "result.json"
    result = run("-w", "echo", "--bin", ECHO, *SHORT, "--out", str(tmp_path), "--json", str(file))
    assert (result.exit_code, result.stdout) == (2, "verdict: valid\n")
    assert json.loads(file.read_text(encoding="utf-8"))["valid"] is True


def test_a_valid_run(tmp_path: Path) -> None:
    file = tmp_path / "result.json"
    result = run("-w", "echo", "--bin", ECHO, *SHORT, "--seed", "5", "--json", str(file))
    assert result.exit_code == 0, result.output
    assert "echo: valid" in result.output
    report = json.loads(file.read_text(encoding="utf-8"))
    count = report["stats"]["count"]
    assert count > 5
    assert report["valid"] is True
    assert report["seed"] == 5
    assert report["stats"]["by-f"]["echo"]["ok-count"] == report["stats"]["ok-count"] == count
    assert report["availability"] == {"valid": True, "ok-fraction": 1.0}
    counts = dict.fromkeys(("send-count", "recv-count", "msg-count"), 2 * count)
    assert report["net"]["all"] == {**counts, "msgs-per-op": 2.0}
    assert report["net"]["servers"]["send-count"] == 0
    assert report["workload"]["valid"] is True


def test_invalid_run_reports_reason_and_reproduce_command(tmp_path: Path) -> None:
    program, out = wrong_echo(tmp_path), tmp_path / "out"
    result = run("-w", "echo", "--bin", program, *SHORT, "--out", str(out))
    assert result.exit_code == 1, result.output
    assert "echoed 'what?'" in result.output
    report = json.loads((out / "results.json").read_text(encoding="utf-8"))
    assert report["valid"] is report["workload"]["valid"] is False
    assert report["evidence"][0]["result"] == "what?"
    assert report["command"].endswith(f"--seed {report['seed']}")
    assert report["command"] in result.output.replace("\n", "")
    assert "<svg" in (out / "picture.html").read_text(encoding="utf-8")
    assert "told Please echo" in (out / "node-logs" / "n1.log").read_text(encoding="utf-8")
    assert len((out / "messages.jsonl").read_bytes().splitlines()) > report["stats"]["count"]


@pytest.mark.slow
def test_printed_command_reproduces_the_run(tmp_path: Path) -> None:
    program, outs = wrong_echo(tmp_path), [tmp_path / "one", tmp_path / "two"]
    words = ["-w", "echo", "--bin", program, *SHORT, "--nemesis", "loss,partition"]
    run(*words, "--out", str(outs[0]))
    first = json.loads((outs[0] / "results.json").read_text(encoding="utf-8"))
    repeated = first["command"].split()[3:]
    run(*repeated, "--out", str(outs[1]))
    traces = [(out / "messages.jsonl").read_bytes() for out in outs]
    assert traces[0] == traces[1]


@pytest.mark.slow
def test_a_cycle_of_transactions_is_drawn(tmp_path: Path) -> None:
    stores = str(REPOSITORY / "solutions/gossip/transactions.py:TransactionStore")
    words = ["--consistency-models", "serializable", "--seed", "3", "--out", str(tmp_path)]
    words += ["--node-count", "3", "--rate", "40", "--time-limit", "5"]
    result = run("-w", "txn-rw-register", "--bin", stores, *words)
    assert result.exit_code == 1, result.output
    printed = " ".join(result.output.split())
    page = (tmp_path / "picture.html").read_text(encoding="utf-8")
    drawn = re.findall(r'<text class="name"[^>]*>(T\d+ of c\d)</text>', page)
    assert len(drawn) >= 2
    assert all(f"{name} read" in printed for name in drawn)
    assert page.count('class="cycle-arrow rw"') == len(drawn)


LOUD = """\
import json, sys
sys.stderr.write("*" * 3_000_000)
sys.stderr.flush()
for number, line in enumerate(sys.stdin):
    asked = json.loads(line)
    kind, to = asked["body"]["type"], asked["body"]["msg_id"]
    body = {**asked["body"], "type": kind + "_ok", "in_reply_to": to if number else FIRST(to)}
    print(json.dumps({"src": asked["dest"], "dest": asked["src"], "body": body}), flush=True)
"""


@pytest.mark.parametrize(("first", "code"), [("int", 0), ("str", 1), ("float", 1)])
def test_a_node_may_write_anything_to_standard_error_but_not_to_output(
    tmp_path: Path, first: str, code: int
) -> None:
    """3 MB on stderr without a newline is fine, but a non-integer `in_reply_to` is not."""
    program = tmp_path / "loud.py"
    program.write_text(LOUD.replace("FIRST", first), encoding="utf-8")
    result = run("-w", "echo", "--bin", sys.executable, *SHORT, "--", str(program))
    assert result.exit_code == code, result.output
    assert ("answered init with" in result.output) is bool(code)


@pytest.mark.slow
def test_diagram_is_written_without_out(tmp_path: Path) -> None:
    result = run("-w", "echo", "--bin", wrong_echo(tmp_path), *SHORT)
    [line] = [line for line in result.output.splitlines() if line.startswith("diagram: ")]
    page = Path(line.removeprefix("diagram: "))
    assert page.is_file()
    shutil.rmtree(page.parent)


@pytest.mark.slow
def test_log_options_print_output_and_messages(tmp_path: Path) -> None:
    words = ["-w", "echo", "--bin", wrong_echo(tmp_path), *SHORT]
    result = run(*words, "--log-stderr", "--log-net-send", "--log-net-recv")
    assert "n0: told Please echo" in result.output
    assert 'send {"src":"c1","dest":"n0"' in result.output
    assert 'deliver {"src":"c1","dest":"n0"' in result.output


@pytest.mark.slow
@pytest.mark.parametrize(
    ("words", "expected"),
    [
        (
            ["--nemesis", "partition", "--node-count", "3", "--rate", "0.0001"],
            "no operation was executed",
        ),
        (["--time-limit", "0.00001"], "no operation was executed"),
    ],
)
def test_run_without_operations_is_unknown(words: list[str], expected: str) -> None:
    result = run("-w", "echo", "--bin", ECHO, *SHORT, *words)
    assert result.exit_code == 2, result.output
    assert expected in " ".join(result.output.split())
    assert "echo: UNKNOWN" in result.output


@pytest.mark.slow_variations
@pytest.mark.parametrize(
    ("seconds", "verdict"), [("0.5", "lin-kv: UNKNOWN"), ("3", "lin-kv: valid")]
)
def test_correct_store_is_not_invalid_if_the_seed_draws_no_write(
    seconds: str, verdict: str
) -> None:
    """This seed draws fourteen operations in three seconds, none of which is a write."""
    store = str(Path(__file__).with_name("cases") / "forward_for_client.py")
    words = ["--node-count", "3", "--time-limit", seconds, "--seed", "1587868031"]
    assert verdict in run("-w", "lin-kv", "--bin", store, *words).output


def test_store_that_also_rejects_writes_is_invalid(tmp_path: Path) -> None:
    store = tmp_path / "store.py"
    right = (Path(__file__).with_name("cases") / "forward_for_client.py").read_text("utf-8")
    store.write_text(right.replace('== "write"', '== "other"'), encoding="utf-8")
    store.chmod(0o755)
    result = run("-w", "lin-kv", "--bin", str(store), *SHORT)
    assert result.exit_code == 1, result.output
    assert "operations succeeded, although no fault was injected" in " ".join(result.output.split())


def test_run_is_valid_if_every_fault_overlaps_operations() -> None:
    words = [
        *SHORT,
        "--nemesis",
        "partition,loss",
        "--nemesis-interval",
        "0.1",
        "--node-count",
        "3",
    ]
    result = run("-w", "echo", "--bin", ECHO, *words)
    assert result.exit_code == 0, result.output


def test_help_describes_each_fault() -> None:
    printed = run("--help").output
    for name in FAULTS:
        assert re.search(rf"^ +{name} +[A-Z].*\.$", printed, re.MULTILINE), name


def test_consistency_models_accept_synonyms() -> None:
    models = workload_class("txn-list-append")("PL-3, strong-serializable").models
    assert models == ["serializable", "strict-serializable"]
    assert {*SYNONYMS.values()} <= {*LEVELS}


def test_valid_run_summarizes_its_faults() -> None:
    """One fault that overlaps operations is enough, so Maelstrom's published commands are valid."""
    result = run("-w", "echo", "--bin", ECHO, *SHORT, "--nemesis", "partition")
    assert result.exit_code == 0, result.output
    assert re.search(r"echo: valid; 1 partition, overlapping [1-9]\d* operations\n", result.output)


def test_fault_summary_uses_plurals(snapshot: SnapshotAssertion) -> None:
    faults = {"kill": 1, "power": 2, "loss": 3}
    result = {"faults": faults, "met": {"kill": 1, "power": 1_200, "loss": 2}}
    assert summarize_faults(result) == snapshot


@pytest.mark.slow
@pytest.mark.parametrize("wanted", ["total", "0.999"])
def test_availability_is_checked_on_request(wanted: str) -> None:
    """Each client uses one node, so its requests fail while that node is down."""
    words = ["--nemesis", "kill", "--nemesis-interval", "0.3", "--time-limit", "20"]
    result = run("-w", "echo", "--bin", ECHO, *SHORT, *words, "--availability", wanted)
    assert result.exit_code == 1, result.output
    assert re.search(
        r"expected at least .* First failure: n\d did not reply", " ".join(result.output.split())
    )


@pytest.mark.slow_variations
@pytest.mark.parametrize(
    ("words", "names"),
    [
        (["--nodes", "alpha,beta"], ["alpha", "beta"]),
        (["--node", "alpha", "--node", "beta"], ["alpha", "beta"]),
        (["--node-count", "2", "--nodes", "alpha"], ["n0", "n1"]),
    ],
)
def test_names_of_nodes(words: list[str], names: list[str], tmp_path: Path) -> None:
    words = [*words, "--time-limit", "1", "--out", str(tmp_path)]
    assert run("-w", "echo", "--bin", ECHO, *words).exit_code == 0
    assert sorted(path.stem for path in (tmp_path / "node-logs").iterdir()) == names
    repeated = json.loads((tmp_path / "results.json").read_text(encoding="utf-8"))["command"]
    assert " ".join(words[:-4]) in repeated


def test_output_files_use_maelstroms_layout(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    run("-w", "echo", "--bin", ECHO, *SHORT)
    assert [*tmp_path.iterdir()] == []
    (tmp_path / "store").mkdir()
    for _ in range(2):
        assert run("-w", "echo", "--bin", ECHO, *SHORT, "--node-count", "2").exit_code == 0
    assert len([*(tmp_path / "store" / "echo").iterdir()]) == 2
    latest = tmp_path / "store" / "latest"
    (printed,) = edn.read((latest / "results.edn").read_text(encoding="utf-8"))
    result = with_edn_keys(json.loads((latest / "results.json").read_text(encoding="utf-8")))
    assert json.loads(json.dumps(printed)) == result
    assert printed["valid?"] is True
    assert ":msgs-per-op" in (latest / "results.edn").read_text(encoding="utf-8")
    history = (latest / "history.txt").read_text(encoding="utf-8").splitlines()
    assert re.fullmatch(r'c\d+\t:invoke\t:echo\t"Please echo \d+"', history[0])
    assert len(history) == 2 * printed["stats"]["count"]
    assert {path.name for path in (latest / "node-logs").iterdir()} == {"n0.log", "n1.log"}


def test_each_event_of_a_history_has_one_line() -> None:
    poll = Operation("c1", "poll", ({"1": 0, "2": 3},), 0, 10, {"1": [[0, 9]], "2": []})
    assert [*history_txt_lines([poll])] == [
        'c1\t:invoke\t:poll\t{"1" 0, "2" 3}',
        'c1\t:ok\t:poll\t{"1" [[0 9]], "2" []}',
    ]


def test_unknown_is_a_keyword_as_in_maelstrom() -> None:
    assert as_edn({"valid": "unknown"}) == "{:valid? :unknown}\n"


@pytest.mark.slow
def test_test_count_stops_at_the_first_invalid_run(tmp_path: Path) -> None:
    assert (
        run("-w", "echo", "--bin", ECHO, *SHORT, "--test-count", "3").output.count("echo: valid")
        == 3
    )
    words = ["-w", "echo", "--bin", wrong_echo(tmp_path), *SHORT, "--test-count", "3"]
    assert run(*words).output.count("echo: INVALID") == 1


def test_rate_zero_runs_nodes_without_operations() -> None:
    """The default workload is lin-kv."""
    result = run("--bin", ECHO, "--rate", "0", "--time-limit", "2")
    assert (result.exit_code, "lin-kv: UNKNOWN" in result.output) == (2, True)
    assert "no operation was executed" in " ".join(result.output.split())


@pytest.mark.parametrize("name", sorted(WITHOUT_FINAL_READS))
def test_workloads_without_recovery_time_have_no_final_reads(name: str) -> None:
    assert list(workload_class(name)().last(None)) == []


def test_an_executable_with_arguments(tmp_path: Path) -> None:
    bash = shutil.which("bash")
    if bash is None:
        pytest.skip("there is no bash on this machine")
    words = ["-w", "unique-ids", "--bin", "bash", *SHORT, "--seed", "3", "--", UNIQUE]
    result = run(*words)
    assert result.exit_code == 0, result.output
    assert "unique-ids: valid" in result.output


def test_an_executable_in_the_current_directory(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    bash = shutil.which("bash")
    if bash is None:
        pytest.skip("there is no bash on this machine")
    program = tmp_path / "ids.sh"
    program.write_text(f"#!{bash}\n{Path(UNIQUE).read_text()}")
    program.chmod(0o755)
    monkeypatch.chdir(tmp_path)
    result = run("-w", "unique-ids", "--bin", "ids.sh", *SHORT)
    assert result.exit_code == 0, result.output


@pytest.mark.parametrize(
    ("words", "expected"),
    [
        (["-w", "nothing"], "Invalid value for '-w'"),
        (["--bin", "./no-such"], "--bin ./no-such: there is no such program."),
        (["--bin", "/"], "this is a directory"),
        (["--bin", ""], "--bin : the program name is empty"),
        (["--rate", "inf"], "inf is not a number"),
        (["--out", "/dev/null/out"], "--out /dev/null/out: "),
        (["--json", "/proc/version"], "--json /proc/version: "),
        (["--nemesis", "one-way", "--node-count", "1"], "a partition needs at least two nodes"),
        (["--bin", str(REPOSITORY / "pyproject.toml")], "not executable: chmod +x"),
        (["--bin", "no.py:Node"], "there is no file no.py"),
        (["--bin", ECHO, "--", "more"], "a class takes no arguments"),
        (
            ["--bin", f"{ECHO}r"],
            "does not define EchoNoder. Its classes: EchoOk, Echo, EchoNode.",
        ),
        (["--bin", "true", "--clock", "virtual"], "only FILE.py:Class runs in virtual time"),
        (["--concurrency", "4m"], "--concurrency 4m: expected a number"),
        (["--concurrency", "0"], "--concurrency 0: expected a number"),
        (["--availability", "half"], "--availability half: expected total or a fraction"),
        (["--availability", "1.5"], "--availability 1.5: expected total or a fraction"),
        (["--nemesis", "flood"], "--nemesis flood: unknown fault. Choose from "),
        (["--nodes", "n1,c2"], "--nodes c2: reserved or invalid node name"),
        (["--nodes", "seq-kv"], "--nodes seq-kv: reserved or invalid node name"),
        (["--nodes", ","], "--nodes ,: expected 1 to 200 comma-separated names"),
        (["--node-count", "0"], "Invalid value for '--node-count'"),
        (["--rate", "-1"], "Invalid value for '--rate'"),
        (["\u2013-nemesis", "partition"], "typographic dash; type --nemesis"),
        (["--rate", "nan"], "nan is not a number"),
        (["--time-limit", "inf"], "Invalid value for '--time-limit'"),
        (["--topology", "ring"], "Invalid value for '--topology'"),
        (
            ["-w", "txn-list-append", "--consistency-models", "hope"],
            "'hope' is not a consistency model",
        ),
        (["--json", "/no/such/file"], "the directory /no/such does not exist"),
    ],
)
def test_invalid_option_is_explained(words: list[str], expected: str) -> None:
    result = run("-w", "echo", "--bin", ECHO, *words)
    assert result.exit_code == 2
    assert expected in " ".join(result.output.split())


def test_ctrl_c_reports_partial_results(tmp_path: Path) -> None:
    out = tmp_path / "out"
    command = [sys.executable, "-m", "autograder", "gossip", "test", "-w", "unique-ids"]
    words = [
        "--bin",
        UNIQUE,
        "--node-count",
        "1",
        "--rate",
        "50",
        "--out",
        str(out),
        "--log-net-recv",
    ]
    with subprocess.Popen(
        [*command, *words],
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
        cwd=REPOSITORY,
        start_new_session=True,
    ) as process:
        assert process.stderr is not None
        assert any('"type":"generate_ok"' in line for line in process.stderr)
        os.kill(process.pid, signal.SIGINT)
        began = time.monotonic()
        output, errors = process.communicate(timeout=60)
    assert process.returncode == 2, output + errors
    assert time.monotonic() - began < 30
    assert "the run was interrupted" in " ".join(output.split())
    assert "Traceback" not in errors
    report = json.loads((out / "results.json").read_text(encoding="utf-8"))
    assert report["valid"] == "unknown"
    assert report["stats"]["ok-count"] >= 1
