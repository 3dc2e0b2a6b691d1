"""Import rules that import-linter does not check: the imports of labs and nodes, and start-up cost."""

from __future__ import annotations

import subprocess
import sys
from graphlib import CycleError, TopologicalSorter
from pathlib import Path

import grimp
import pytest

from autograder.base.catalog import LABS, REPOSITORY, own_files
from book.tooling.import_graph import (
    SOLUTION_DIRS,
    SOURCE_DIRS,
    imports_of,
    module_name,
    project_files,
)
from tests.helpers import write_root

LAB_ORDER = tuple(LABS)
JUPYTER = {"IPython", "anywidget", "ipywidgets", "jupytext", "nbclient", "nbformat", "nbgrader"}
HEAVY = {"dateparser", "grpc", "google", "lmdb", "multiprocess", "openpyxl", "playwright", *JUPYTER}
PRINT_MODULES = "lambda: print('\\n', *(name for name in sys.modules if '.' not in name))"


def may_import(path: Path, target: str) -> bool:
    """Return whether a file may import a module. Third-party modules are always allowed."""
    top, *rest = path.parts
    if top in ("book", "tests") or target.partition(".")[0] not in (*SOURCE_DIRS, *LABS):
        return True
    if top in SOLUTION_DIRS and is_student_file_of_another_lab(target, rest[0]):
        return False
    return any(f"{target}.".startswith(f"{package}.") for package in allowed_packages(path))


def is_student_file_of_another_lab(target: str, lab: str) -> bool:
    """Return whether a module is the student's work in another lab, which may be broken."""
    file, own = target.replace(".", "/") + ".py", LABS[lab].files if lab in LABS else ()
    return file in own_files() and file not in own


def allowed_packages(path: Path) -> tuple[str, ...]:
    top, *rest = path.parts
    if top == "labs" and rest[0] == "node":
        return ("labs.node",)
    if top in SOLUTION_DIRS and rest[0] in LABS:
        return ("labs.node", *LAB_ORDER[: LAB_ORDER.index(rest[0]) + 1])
    if path.match("autograder/suites/support/apps/*.py"):
        return ("labs.node",)
    if path.match("autograder/suites/*/apps/*.py"):  # these run in a node, with the submission
        return ("labs.node", *LAB_ORDER[: LAB_ORDER.index(rest[1]) + 1])
    return ("autograder", "labs.node") if top == "autograder" else ()


def import_graph(project: Path) -> dict[Path, set[str]]:
    files = project_files(project)
    modules = {module_name(path) for path in files}
    return {path: imports_of(path, project, modules) for path in files}


def forbidden_imports(graph: dict[Path, set[str]]) -> list[str]:
    return [
        f"{path} imports {target}"
        for path, targets in graph.items()
        for target in sorted(targets)
        if not may_import(path, target)
    ]


def check_acyclic(graph: dict[Path, set[str]]) -> None:
    """Raise `CycleError` if modules of the autograder import each other, even within one layer."""
    modules = {module_name(path): path for path in graph if path.parts[0] == "autograder"}
    TopologicalSorter({name: graph[path] - {name} for name, path in modules.items()}).prepare()


def test_project_has_no_forbidden_imports_or_cycles() -> None:
    graph = import_graph(REPOSITORY)
    assert {"autograder.plugin", "labs.node.node", "mapreduce.worker"} < set(
        map(module_name, graph)
    )
    assert forbidden_imports(graph) == []
    check_acyclic(graph)


def test_type_annotations_hide_no_cycle() -> None:
    graph = grimp.build_graph("autograder", cache_dir=None)
    imports = {name: graph.find_modules_directly_imported_by(name) for name in graph.modules}
    imports["autograder.testing"] -= graph.find_matching_modules("autograder.suites.*.public")
    assert "autograder.cluster.context" in imports["autograder.cluster.network"]
    TopologicalSorter(imports).prepare()


@pytest.mark.parametrize(
    ("file", "line", "wrong"),
    [
        ("labs/node/node.py", "import labs", "labs"),
        ("labs/node/node.py", "from autograder import points", "autograder.points"),
        ("labs/node/node.py", "import mapreduce.worker", "mapreduce.worker"),
        ("labs/mapreduce/worker.py", "from autograder.points import points", "autograder.points"),
        ("solutions/mapreduce/worker.py", "def f():\n    import autograder", "autograder"),
        ("solutions/mapreduce/worker.py", "import solutions.mapreduce", "solutions.mapreduce"),
        ("autograder/points.py", "import mapreduce.worker as w", "mapreduce.worker"),
        ("autograder/points.py", "try:\n    import tests\nfinally: pass", "tests"),
        ("autograder/points.py", "from labs import mapreduce", "labs"),
        ("autograder/cluster/a.py", "from ...labs import mapreduce", "labs"),
        ("autograder/suites/kv/apps/a.py", "import lock.lock", "lock.lock"),
        ("solutions/lock/lock.py", "from kv.clerk import Clerk", "kv.clerk"),
        ("labs/exactly_once/server.py", "import kv.server", "kv.server"),
        ("autograder/suites/mapreduce/apps/a.py", "from ..job import Job", "autograder"),
    ],
)
def test_forbidden_import_is_detected(file: str, line: str, wrong: str, tmp_path: Path) -> None:
    write_root(tmp_path, {"autograder/points.py": "", file: line})
    (message,) = forbidden_imports(import_graph(tmp_path))
    assert message.startswith(f"{file} imports {wrong}")


@pytest.mark.parametrize(
    ("file", "line"),
    [
        ("labs/node/hosts/tcp.py", "from labs.node import node"),
        ("labs/node/node.py", "from . import errors"),
        ("labs/node/node.py", "import asyncio, msgspec"),
        ("solutions/mapreduce/worker.py", "from labs.node import Node\nimport mapreduce.app"),
        ("solutions/lock/lock.py", "from kv.messages import Maybe"),
        ("autograder/suites/lock/apps/a.py", "import labs.node, lock.lock, kv.clerk"),
        ("autograder/points.py", "from labs import node\nfrom autograder import run"),
        ("autograder/points.py", "if TYPE_CHECKING:\n    import tests"),
        ("tests/helpers.py", "import book.figures, autograder.run, labs.node, mapreduce.worker"),
        ("tests/golden/root/a/b.py", "import autograder"),
    ],
)
def test_allowed_import_is_accepted(file: str, line: str, tmp_path: Path) -> None:
    write_root(tmp_path, {"labs/node/__init__.py": "", file: line})
    assert forbidden_imports(import_graph(tmp_path)) == []


@pytest.mark.slow_variations
@pytest.mark.parametrize(
    "start",
    [
        "import autograder.plugin",
        "import autograder.cli.import_, autograder.cli.marks",
        "from autograder.__main__ import autograder as run; run(['--help'], standalone_mode=False)",
        "from autograder.__main__ import autograder as run; run(['labs'], standalone_mode=False)",
        "from autograder.__main__ import autograder as run; run(['grade', '--help'], 'autograder')",
    ],
)
def test_heavy_libraries_are_not_imported_at_startup(start: str) -> None:
    process = subprocess.run(
        [sys.executable, "-c", f"import atexit, sys; atexit.register({PRINT_MODULES}); {start}"],
        cwd=REPOSITORY,
        stdout=subprocess.PIPE,
        check=True,
        text=True,
    )
    loaded = set(process.stdout.splitlines()[-1].split())
    assert "click" in loaded or "pytest" in loaded
    assert loaded & HEAVY == set()


def test_cycle_is_detected(tmp_path: Path) -> None:
    write_root(
        tmp_path,
        {
            "autograder/a.py": "from autograder import b",
            "autograder/b.py": "def f():\n    from autograder.c import g",
            "autograder/c.py": "import autograder.a",
        },
    )
    with pytest.raises(CycleError):
        check_acyclic(import_graph(tmp_path))
