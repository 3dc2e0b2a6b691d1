"""Tests that a partial Raft passes each step's tests before the next step is begun."""

from __future__ import annotations

import ast
import re
import shutil
from pathlib import Path

import pytest

from autograder.catalog import GIVEN, LABS, REPOSITORY
from autograder.grading import tests as suites
from autograder.verdict import Verdict
from tests.helpers import USUAL_SEED
from tests.mutants.runner import HybridRunner

pytestmark = pytest.mark.lab("raft")

SOLUTION = REPOSITORY / "solutions" / "raft"
ELECTIONS_ONLY = Path(__file__).parent / "designs" / "elections_alone" / "raft"
STEP = re.compile(r"^\| \d\. .* `.*-k \"(\w+) or (\w+)\"` \|$", re.MULTILINE)
STEPS = STEP.findall((GIVEN / "raft" / "README.md").read_text(encoding="utf-8"))
SNAPSHOT_METHODS = "compact", "install", "install_snapshot", "_send_snapshot", "size", "log_size"


def stub_out(file: Path, *names: str) -> None:
    """Replace the bodies of the methods with these names by `raise NotImplementedError`."""
    tree = ast.parse(file.read_text(encoding="utf-8"))
    for node in ast.walk(tree):
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef) and node.name in names:
            node.body = ast.parse("raise NotImplementedError").body
    file.write_text(ast.unparse(tree), encoding="utf-8")


def write_partial_raft(steps: int, root: Path) -> None:
    """Write a Raft that implements only the first `steps` steps into the solution directory."""
    shutil.copytree(ELECTIONS_ONLY if steps == 1 else SOLUTION, root / "raft")
    if steps > 1:
        for name in ("raft.py", "log.py"):
            stub_out(root / "raft" / name, *SNAPSHOT_METHODS)
    if steps == 2:  # persistence is not implemented yet
        log = root / "raft" / "log.py"
        text = log.read_text(encoding="utf-8")
        assert text.count("self._journal.append(record)") == 1
        log.write_text(text.replace("self._journal.append(record)", "pass"), encoding="utf-8")


@pytest.mark.parametrize("steps", [1, 2, 3])
def test_a_step_passes_before_the_next_is_begun(steps: int, tmp_path: Path) -> None:
    root = tmp_path / "root"
    write_partial_raft(steps, root)
    names = [name for pair in STEPS[:steps] for name in pair]
    assert len(names) == 2 * steps
    stage = HybridRunner(tmp_path, None)
    try:
        for name in names:
            for test in suites.tests_in(suites.module_of(LABS["raft"], name)):
                outcome = stage.run(test.function, USUAL_SEED, root, inline=True)
                assert outcome.verdict is Verdict.PASS, f"{test.name}: {outcome.seen}"
    finally:
        stage.close()


def test_the_page_and_the_handout_split_step_1_into_the_same_tests() -> None:
    handout = (GIVEN / "raft" / "README.md").read_text(encoding="utf-8")
    page = (REPOSITORY / "book" / "raft_lab.md").read_text(encoding="utf-8")
    in_handout = re.findall(r'^- \*\*1\w\. .*?-k "(.*?)"', handout, re.MULTILINE | re.DOTALL)
    on_page = re.findall(r"tests=(\[.*?\])", page, re.DOTALL)
    parts = [selection.split(" or ") for selection in in_handout]
    assert len(parts) == 5
    assert parts == [ast.literal_eval(names) for names in on_page]
    module = suites.module_of(LABS["raft"], "test_elections")
    existing = {test.function.__name__ for test in suites.tests_in(module)}
    assert {name for part in parts for name in part} <= existing
