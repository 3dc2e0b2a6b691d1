"""`autograder check` against porcupine, as whole processes on the same files.

    PORCUPINE=porcupine.test PORCUPINE_DATA=test_data make bench ARGS=porcupine

Porcupine is a library, so `PORCUPINE` is the binary of its tests (`go test -c`), which contain its
parsers and models. A test reads a fixed path under the working directory. To check another file, we
put that file at the path of a test that expects a linearizable history.
"""

from __future__ import annotations

import json
import os
import shutil
import subprocess
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory
from typing import NamedTuple

from tests.bench.commands import run_module
from tests.bench.harness import children_cpu_seconds
from tests.bench.results import Row, at_most, interleave, ratio
from tests.checkers import large
from tests.checkers.etcd_logs import register_log

PATIENCE = 10  # the seconds after which porcupine is stopped


class Slot(NamedTuple):
    """One of our models, with a test of porcupine's that expects its file to be linearizable."""

    model: str
    test: str
    file: str


REGISTER = Slot("cas-register", "TestEtcdJepsen002", "jepsen/etcd_002.log")
KEY_VALUE = Slot("key-value", "TestKv50ClientsOk", "kv/c50-ok.txt")


def measure(quick: bool) -> list[Row]:
    """Compare the verdicts and the CPU times. Without the two paths, there is nothing to measure."""
    if not {"PORCUPINE", "PORCUPINE_DATA"} <= os.environ.keys():
        print("The porcupine benchmark was skipped: set PORCUPINE and PORCUPINE_DATA.")
        return []
    data, rounds = Path(os.environ["PORCUPINE_DATA"]).absolute(), 5 if quick else 21
    logs = sorted(file for file in data.glob("jepsen/*.log") if file.stat().st_size)
    require_agreement(REGISTER, logs)
    require_agreement(KEY_VALUE, sorted(data.glob("kv/*.txt")))
    with TemporaryDirectory() as directory:
        many = Path(directory, "many.txt")
        many.write_text(key_value_events(20_000), encoding="utf-8")
        ok, bad = data / "kv/c50-ok.txt", data / "kv/c50-bad.txt"
        return [
            compare(f"{len(logs)} etcd logs", REGISTER, logs, 1, 0.5, rounds),
            compare("c50-ok", KEY_VALUE, [ok], 0, 0.8, rounds),
            compare("c50-bad, with our counterexample", KEY_VALUE, [bad], 1, 3, rounds),
            compare("20,000 key/value operations", KEY_VALUE, [many], 0, 1.5, rounds),
            *(impossible_read(Path(directory), size) for size in (400, 8_500)),
        ]


def compare(label: str, slot: Slot, files: list[Path], code: int, bound: float, rounds: int) -> Row:
    """Divide our CPU time by porcupine's. Several files must be all of its etcd logs."""

    def theirs() -> float:
        began = children_cpu_seconds()
        if len(files) > 1:
            is_right = passes("TestEtcdJepsen.*", files[0].parent.parent)
        else:
            is_right = is_linearizable(slot, files[0]) is (code == 0)
        if not is_right:
            raise RuntimeError(f"Porcupine has another verdict on {label}.")
        return children_cpu_seconds() - began

    command = ["autograder", "check", "--model", slot.model, *files]
    ours, other = interleave(rounds, lambda: run_module(*command, code=code).cpu, theirs)
    note = f"{median(ours) * 1e3:.0f} ms against {median(other) * 1e3:.0f} ms"
    return Row(label, ratio(ours, other), "times", at_most(bound), note)


def impossible_read(directory: Path, operations: int) -> Row:
    """Time our WRONG on a log with timeouts, in which one late read finds the register empty."""
    file = directory / "impossible.log"
    file.write_text(register_log(operations, seed=1, impossible="nil"), encoding="utf-8")
    cost = run_module("autograder", "check", "--model", REGISTER.model, file, code=1)
    outcomes = {False: "agrees", None: f"was stopped after {PATIENCE} s"}
    note = f"porcupine {outcomes[is_linearizable(REGISTER, file)]}"
    return Row(f"one impossible read in {operations:,} operations", cost.cpu, "s", note=note)


def require_agreement(slot: Slot, files: list[Path]) -> None:
    """Raise `RuntimeError` unless both checkers give each file the same verdict. One must be wrong."""
    report = run_module("autograder", "check", "--model", slot.model, *files, "--json", code=1)
    for file, result in zip(files, json.loads(report.output)["histories"], strict=True):
        if result["verdict"] != {True: "right", False: "wrong"}.get(is_linearizable(slot, file)):
            raise RuntimeError(f"Porcupine does not find {file} {result['verdict']}.")


def is_linearizable(slot: Slot, file: Path) -> bool | None:
    """Return porcupine's verdict on a file, or None if it does not finish."""
    with TemporaryDirectory() as directory:
        copy = Path(directory, "test_data", slot.file)
        copy.parent.mkdir(parents=True)
        shutil.copyfile(file, copy)
        try:
            return passes(slot.test, copy.parent.parent)
        except subprocess.TimeoutExpired:
            return None


def passes(tests: str, data: Path) -> bool:
    """Run porcupine's matching tests on the directory `data`, which must be named `test_data`."""
    command = [os.path.abspath(os.environ["PORCUPINE"]), "-test.run", f"^{tests}$"]
    done = subprocess.run(
        command, cwd=data.parent, capture_output=True, text=True, timeout=PATIENCE
    )
    if done.stdout != "PASS\n" and "expected output" not in done.stdout:
        raise RuntimeError(f"Porcupine failed:\n{done.stdout}{done.stderr}")
    return done.returncode == 0


def key_value_events(operations: int) -> str:
    """Return a linearizable history of ten clients on 50 keys, in the form of porcupine's files."""
    events = []
    for number, each in enumerate(large.silent(operations, 10, keys=50)):
        key, *value = map(json.dumps, each.args)
        request = value[0] if value else "nil"
        response = value[0] if value else json.dumps(each.result)
        for time, kind, text in (
            (each.invoked, "invoke", request),
            (each.returned, "ok", response),
        ):
            fields = f":process {each.client[1:]}, :type :{kind}, :f :{each.name}, :key {key}"
            events.append((time, number, f"{{{fields}, :value {text}}}\n"))
    return "".join(text for _, _, text in sorted(events, key=lambda event: event[:2]))
