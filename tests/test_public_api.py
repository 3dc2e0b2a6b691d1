"""The public modules: they work, the reference covers them, and the book imports no others."""

from __future__ import annotations

import ast
import re
import shutil
import subprocess
import sys
from importlib import import_module
from pathlib import Path

import pytest

from autograder import checkers, notebook, testing
from autograder.course.distribution.suite_files import without_other_suites
from autograder.testing import LABS, REPOSITORY, Cluster, Verdict, kv, run_test
from labs.node import RPCError

BOOK = REPOSITORY / "book"
HARNESSES = sorted(path.parent.name for path in REPOSITORY.glob("autograder/suites/*/public.py"))
PUBLIC_MODULES = {"labs.node", "autograder.testing", "autograder.checkers", "autograder.notebook"}
IMPORT = re.compile(
    r"^[ >]*((?:from|import) (?:autograder|labs|tests)\b[^(\n]*(?:\([^)]*\))?)", re.MULTILINE
)
INCLUDED_PROGRAM = re.compile(r"\{literalinclude\} (programs/\S+\.py)")
DIRECTIVE = re.compile(r"^\.\. (?!module|automodule)\w+:: (?:\S+::)?([\w.]+)", re.MULTILINE)


def _internal_imports(text: str) -> list[str]:
    """Return the internal modules and names that a page or program imports."""
    found: list[str] = []
    for line in IMPORT.findall(text):
        [statement] = ast.parse(line).body
        assert isinstance(statement, ast.Import | ast.ImportFrom)
        prefix = f"{statement.module}." if isinstance(statement, ast.ImportFrom) else ""
        found += [prefix + alias.name for alias in statement.names]
    return [name for name in found if not _is_public(name)]


def _is_public(name: str) -> bool:
    module, _, member = name.rpartition(".")
    if module == "autograder.testing" and member in HARNESSES:
        return True
    if re.fullmatch(r"labs\.\w+\.messages", module):  # a demo catches a lab's own errors
        return issubclass(getattr(import_module(module), member), RPCError)
    return name in PUBLIC_MODULES or (
        module in PUBLIC_MODULES and member in sys.modules[module].__all__
    )


def _documented(page: str) -> set[str]:
    return set(DIRECTIVE.findall((BOOK / page).read_text(encoding="utf-8")))


def _python(code: str, directory: Path) -> str:
    command = [sys.executable, "-c", code]
    return subprocess.check_output(command, cwd=directory, text=True)


def test_pages_and_displayed_programs_import_only_public_names() -> None:
    patterns = ("*.md", "book/*.md", "docs/*.md", "solutions/*/*.md")
    pages = [path for pattern in patterns for path in REPOSITORY.glob(pattern)]
    text = "\n".join(path.read_text(encoding="utf-8") for path in pages)
    programs = [BOOK / name for name in INCLUDED_PROGRAM.findall(text)]
    assert programs
    internal = {
        str(path.relative_to(REPOSITORY)): names
        for path in (*pages, *programs)
        if (names := _internal_imports(path.read_text(encoding="utf-8")))
    }
    assert internal == {}


@pytest.mark.parametrize(
    ("line", "internal"),
    [
        (
            "from autograder.testing import (\n    raft,\n    Runner,\n)",
            ["autograder.testing.Runner"],
        ),
        ("    import labs.node.hosts.load", ["labs.node.hosts.load"]),
        ("from autograder import cluster, testing", ["autograder.cluster"]),
        ("from labs.node import Node  # the base class", []),
    ],
)
def test_internal_import_is_detected(line: str, internal: list[str]) -> None:
    assert _internal_imports(line) == internal


@pytest.mark.slow
def test_suites_import_the_building_blocks_from_the_testkit() -> None:
    bypassed = [
        f"{path.relative_to(REPOSITORY)}: {statement.module}.{alias.name}"
        for path in REPOSITORY.glob("autograder/suites/**/*.py")
        for statement in ast.parse(path.read_bytes()).body
        if isinstance(statement, ast.ImportFrom)
        if statement.module not in {*PUBLIC_MODULES, "autograder.testkit"}
        for alias in statement.names
        if alias.name in testing.__all__
        and getattr(sys.modules.get(statement.module), alias.name, None)
        is vars(testing)[alias.name]
    ]
    assert bypassed == []


def test_reference_lists_exactly_the_public_names() -> None:
    namespaces = {
        f"{namespace}.{name}"
        for namespace in ("rules", *HARNESSES)
        for name in getattr(testing, namespace).__all__
    }
    documented = _documented("api_testing.md") | _documented("api_harnesses.md")
    assert documented == {*testing.__all__, *namespaces} - {"rules"}
    models_unqualified = {name.rpartition(".")[2] for name in _documented("api_checkers.md")}
    assert models_unqualified == {*checkers.__all__}
    assert _documented("api_notebook.md") >= {*notebook.__all__}


def test_harness_loads_no_other_suite_and_no_heavy_library() -> None:
    code = "import sys; from autograder.testing import raft; print(*sys.modules)"
    loaded = set(_python(code, REPOSITORY).split())
    assert {lab for lab in LABS if f"autograder.suites.{lab}" in loaded} == {"raft"}
    assert not loaded & {"networkx", "grpc"}


@pytest.mark.slow
def test_handout_has_only_the_harness_of_its_lab(tmp_path: Path) -> None:
    sources = [*REPOSITORY.glob("autograder/**/*.py"), *REPOSITORY.glob("labs/**/*.py")]
    files = without_other_suites(
        [path.relative_to(REPOSITORY) for path in sources], [LABS["lease"]]
    )
    assert [path.parent.name for path in files if path.name == "public.py"] == ["lease"]
    for path in files:
        (tmp_path / path).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(REPOSITORY / path, tmp_path / path)
    code = """
from autograder.testing import *
from autograder.testing import lease
try:
    from autograder.testing import raft
except MissingSuite as error:
    print(error)
"""
    assert "the tests of lab raft were not handed out" in _python(code, tmp_path)


async def _put_and_get(cluster: Cluster) -> None:
    [clerk] = (await kv.start(cluster)).clerks
    await clerk.must_put("x", "a", 0)
    await clerk.must_get("x", "a", 1)


@pytest.mark.parametrize(("root", "verdict"), [("solutions", Verdict.PASS), ("labs", Verdict.FAIL)])
def test_run_test_returns_the_verdict(root: str, verdict: Verdict) -> None:
    outcome = run_test(_put_and_get, str(REPOSITORY / root), seed=7)
    assert (outcome.verdict, outcome.seed) == (verdict, 7), outcome.seen


def test_run_test_rejects_bad_arguments(tmp_path: Path) -> None:
    with pytest.raises(NotADirectoryError, match="missing"):
        run_test(_put_and_get, tmp_path / "missing")
    with pytest.raises(ValueError, match="unknown host 'cloud'"):
        run_test(_put_and_get, tmp_path, host="cloud")
