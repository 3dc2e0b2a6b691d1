"""The cost of incorrect programs, an invalid history and a full store, next to that of correct input."""

from __future__ import annotations

import ast
import json
import shutil
import subprocess
import sys
import tempfile
from contextlib import suppress
from pathlib import Path
from xml.etree import ElementTree

import msgspec

from autograder.base.catalog import REPOSITORY
from autograder.base.verdict import PROPERTY, TestVerdict
from autograder.cluster.hosts.watchdog import CPU_LIMIT
from autograder.services.store.limits import MAX_DATA
from labs.node import Aborted
from tests.bench.commands import run_module
from tests.bench.results import Row, at_least, at_most
from tests.mutants.mutants import HERE, SOLUTIONS, apply, read
from tests.services.store.test_faults import Group

TYPICAL_BUGS = "kv/retry_without_maybe", "exactly_once/no_table", "raft/no_restriction"
_APPLY_STEP = "            self._last_applied += 1\n"
_SKIP_NO_OP = "            if self._log[self._last_applied + 1].command is None: continue\n"
_SUBMIT = "        place = self._raft.submit(command)\n"
_BYPASS_LOG = "        if self._raft.leads: return self._machine.do(command)\n"
_OWN_MODEL = """
from autograder.checkers import Model

def apply(state, operation):
    return (state, state) if operation.name == "get" else (state + operation.args[1], None)

Text = Model("text", {"extend": 2, "get": 1}, frozenset({"get"}), "", apply, str, str)
"""
# A child's peak memory starts at its parent's, so a small process must be in between.
_PEAK = """
import resource, subprocess, sys
code = subprocess.call([sys.executable, *sys.argv[1:]], stdout=subprocess.DEVNULL)
print(code, resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss)
"""


def measure(quick: bool) -> list[Row]:
    """Measure each kind of wrong input; with `quick`, on one seed, one bug and a small store."""
    with tempfile.TemporaryDirectory(prefix="wrong-") as name:
        directory = Path(name)
        rows = [_loop(_edited(directory / "loop", "raft/raft.py", _APPLY_STEP, _SKIP_NO_OP))]
        lazy = _edited(directory / "lazy", "replicated/rsm.py", _SUBMIT, _BYPASS_LOG)
        rows.append(_grade("a store that does not replicate", lazy, "replicated", 2, quick))
        for bug in TYPICAL_BUGS[:1] if quick else TYPICAL_BUGS:
            lab = bug.partition("/")[0]
            root = apply(read(HERE / f"{bug}.toml"), SOLUTIONS, directory / lab)
            rows.append(_grade(bug, root, lab, 1.2, quick))
        (directory / "text.py").write_text(_OWN_MODEL)
        rows.append(_stale_read(directory, "key-value", "append"))
        rows.append(_stale_read(directory, f"{directory}/text.py:Text", "extend"))
        return rows + _full_store(directory / "data", 1 << 20 if quick else MAX_DATA)


def _edited(root: Path, file: str, line: str, inserted: str) -> Path:
    shutil.copytree(SOLUTIONS, root)
    before, after = (root / file).read_text().split(line)
    (root / file).write_text(before + inserted + line + after)
    return root


def _loop(root: Path) -> Row:
    xml = root / "results.xml"
    cost = run_module("pytest", "-p", "no:cacheprovider", "--junitxml", xml, root / "raft", code=1)
    if "_commit" not in _looping_functions(xml):
        raise RuntimeError(f"the report does not locate the loop:\n{cost.output}")
    note = f"{cost.cpu / CPU_LIMIT:.2f} times the limit of one step; {cost.real:.1f} s of real time"
    return Row("pytest on a Raft that loops, CPU", cost.cpu, "s", at_most(10), note)


def _looping_functions(xml: Path) -> list[str]:
    """Return the functions on the stack of each infinite loop in a JUnit XML report."""
    properties = ElementTree.parse(xml).iterfind(f".//property[@name='{PROPERTY}']")
    verdicts = [ast.literal_eval(each.attrib["value"]) for each in properties]
    return [
        frame.function
        for verdict in msgspec.convert(verdicts, list[TestVerdict])
        if verdict.infinite_loop and verdict.failure and verdict.failure.traceback
        for frame in verdict.failure.traceback.raised.frames
    ]


def _grade(label: str, root: Path, lab: str, target: float, quick: bool) -> Row:
    command = ["autograder", "grade", "--lab", lab, *(["--seeds=1"] if quick else [])]
    right, wrong = run_module(*command, SOLUTIONS).cpu, run_module(*command, root, code=1).cpu
    note = f"{wrong:.1f} CPU s; the reference: {right:.1f}"
    return Row(f"grading {label}", wrong / right, "times", None if quick else at_most(target), note)


def _stale_read(directory: Path, model: str, append: str) -> Row:
    parts, file, peaks = [f"<{n}>".ljust(100, ".") for n in range(63)], directory / "history", []
    for missed in (0, 1):
        calls: list[dict[str, object]] = [{"name": append, "args": ["k", part]} for part in parts]
        calls.append({"name": "get", "args": ["k"], "result": "".join(parts[: 63 - missed])})
        for n, call in enumerate(calls):
            call.update(client=f"c{n % 5}", invoked=n, returned=n + 0.5)
        file.write_text(json.dumps(calls))
        check = ["-m", "autograder", "check", "--model", model, str(file)]
        output = subprocess.check_output([sys.executable, "-c", _PEAK, *check], cwd=REPOSITORY)
        code, peak = map(int, output.split())
        if code != missed:
            raise RuntimeError(f"check --model {model} exited with {code} instead of {missed}")
        peaks.append(peak / (1 << 20 if sys.platform == "darwin" else 1 << 10))
    note = f"exit code 1; {peaks[1] / peaks[0]:.2f} times the valid history"
    return Row(f"check on a stale read, {Path(model).name}", peaks[1], "MB", at_most(100), note)


def _full_store(folder: Path, limit: int) -> list[Row]:
    """Offer a server a quarter more than its limit, and then restart it with half of that limit."""
    group, value, stored = Group(folder, ("n1",)), "x" * (limit // 64), 0
    try:
        group.start(("n1",), "--max-data", limit)
        with suppress(Aborted):
            while stored < 80:
                group.put({str(stored): value})
                stored += 1
        group.kill("n1")
        group.start(("n1",), "--max-data", limit // 2)
        kept = sum(group.get(str(key)) == value for key in range(stored))
    finally:
        group.kill(*group.processes)
    return [
        Row("data accepted before a refusal", stored / 64, "of the limit", at_most(1)),
        Row("oversized data that still opens", kept / stored, "", at_least(1), f"{stored} values"),
    ]
