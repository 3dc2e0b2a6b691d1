"""The lab notebook in a real kernel: a solution passes its checks, and a stub fails with a clear error."""

from __future__ import annotations

import json
import re
import shlex
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Any

import nbformat
import psutil
import pytest
from jupyter_client.manager import KernelManager
from nbclient import NotebookClient
from nbformat.v4 import new_code_cell, new_notebook

from autograder.base.catalog import GIVEN, LABS, REPOSITORY
from autograder.testing import suite_of
from book.tooling.kernel_manager import UnixSocketKernelManager, socket_options
from tests.course.nbgrader.courses import contents
from tests.helpers import write_root
from tests.warm import UNUSED, run_module

KV = LABS["kv"].files
UNGRADED = re.compile(r'(?m)^(?:demo\(|play\(|check\("lock"(?:\)|, part=))')  # only cost time
# A script that runs nbgrader's validation on each notebook in its arguments.
VALIDATE = """
import sys
from nbgrader.validator import Validator
for path in sys.argv[1:]:
    print(path, file=sys.stderr)
    Validator().validate_and_print(path)
"""

pytestmark = [
    pytest.mark.filterwarnings("default"),  # Jupyter's libraries emit deprecation warnings
    pytest.mark.usefixtures("short_lock_suite"),
]


@pytest.fixture
def labs(tmp_path: Path) -> Path:
    """Create a student's labs: kv is solved, and lock is the stub."""
    for lab in ("kv", "lock"):
        (tmp_path / "labs" / lab).mkdir(parents=True)
    for file in KV:
        (tmp_path / "labs" / file).write_bytes((REPOSITORY / "solutions" / file).read_bytes())
    for name in ("lock.ipynb", "lock.py"):
        (tmp_path / "labs" / "lock" / name).write_bytes((GIVEN / "lock" / name).read_bytes())
    return tmp_path / "labs"


def released(*checks: str) -> Any:
    """Return the lock notebook with only these graded cells."""
    text = (GIVEN / "lock" / "lock.ipynb").read_text(encoding="utf-8")
    text = text.replace('explore(\\"lock\\")', 'explore(\\"lock\\", seconds=0.5)')
    notebook = nbformat.reads(text, as_version=4)
    others = [f"check-{path.stem}" for path in LABS["lock"].suite if path.stem not in checks]
    notebook.cells = [cell for cell in notebook.cells if cell.id not in others]
    notebook.cells = [cell for cell in notebook.cells if not UNGRADED.search(cell.source)]
    return notebook


def solve(notebook: Any) -> Any:
    text = (REPOSITORY / "solutions" / "lock" / "lock.py").read_text(encoding="utf-8")
    cell_of(notebook, "file-lock").source = f"%%labfile lock.py\n{text.rstrip()}"
    return notebook


def cell_of(notebook: Any, id: str) -> Any:
    (found,) = (cell for cell in notebook.cells if cell.id == id)
    return found


def execute(notebook: Any, folder: Path) -> Any:
    """Run all cells, continuing after errors."""
    metadata = {"metadata": {"path": str(folder)}}
    NotebookClient(
        notebook,
        timeout=120,
        allow_errors=True,
        resources=metadata,
        kernel_manager_class=UnixSocketKernelManager,
    ).execute()
    return notebook


def displays(cell: Any) -> list[Any]:
    return [output.data for output in cell.outputs if output.get("data", {}).get("text/plain")]


def errors(cell: Any) -> list[Any]:
    return [output for output in cell.outputs if output.output_type == "error"]


def test_a_solution_in_a_downloaded_notebook_passes_its_checks(labs: Path) -> None:
    shutil.rmtree(labs / "lock")
    checks = ("test_holders", "test_own_store")
    notebook = execute(solve(released(*checks)), labs.parent)
    for check in checks:
        cell = cell_of(notebook, f"check-{check}")
        assert errors(cell) == []
        (board,) = displays(cell)
        points = cell.metadata["nbgrader"]["points"]
        assert f"{points} of {points} points" in board["text/plain"]
        assert "FAIL" not in board["text/html"]
        assert board["text/html"].count(">PASS<") == board["text/plain"].count("PASS") + 1
    solution = (REPOSITORY / "solutions" / "lock" / "lock.py").read_bytes()
    assert (labs / "lock" / "lock.py").read_bytes() == solution


def test_without_widgets_a_failure_has_a_table_diagram_and_command(labs: Path) -> None:
    (labs / "lock/lock.py").write_text("class Lock:\n    def __init__(*args, **options): 1 / 0\n")
    notebook = released("test_pace")
    notebook.cells.insert(0, new_code_cell("import sys; sys.modules['ipywidgets'] = None"))
    execute(notebook, labs / "lock")
    cell = cell_of(notebook, "check-test_pace")
    board, *failures = displays(cell)
    assert "lock: 0 of 2 tests passed, 0 of 8 points" in board["text/plain"]
    assert board["text/html"].count(">FAIL<") == 3
    assert "<iframe" in failures[0]["text/html"]
    assert 'sandbox="allow-scripts"' in failures[0]["text/html"]
    (error,) = errors(cell)
    assert error.ename == "ChecksFailed"
    (shown,) = error.traceback
    assert "test_pace.py:" in "".join(shown.split())
    assert "ZeroDivisionError" in shown
    assert "pytest ../lock::test_" in shown
    assert len(shown) < 2_000
    repeat = shown.partition("\nrepeat")[2].replace("\\\n", "")
    ran = run_module(*shlex.split(repeat), *UNUSED, cwd=labs / "lock")
    assert "ZeroDivisionError" in ran.stdout
    *_, explored = next(cell.outputs for cell in notebook.cells if "import explore" in cell.source)
    assert "ZeroDivisionError" in explored.data["text/plain"]
    assert "<iframe" in explored.data["text/html"]


def test_a_file_edited_outside_the_notebook_is_tested(labs: Path) -> None:
    solution = (REPOSITORY / "solutions" / "lock" / "lock.py").read_bytes()
    (labs / "lock" / "lock.py").write_bytes(solution)
    notebook = execute(released("test_pace"), labs / "lock")
    assert cell_of(notebook, "file-lock").outputs == []
    assert (labs / "lock" / "lock.py").read_bytes() == solution
    assert errors(cell_of(notebook, "check-test_pace")) == []


def test_an_import_gets_the_current_code_before_and_after_exploring(labs: Path) -> None:
    show = "from lock import A; import mine; from kv.server import KVServer; print(A, mine.B)"
    sources = [
        # As in the released notebook of MapReduce, a provided file is imported before the setup.
        f"import sys; sys.path.append({str(GIVEN)!r}); import lock\n%load_ext autograder.notebook",
        "%%labfile mine.py\nB = 1",
        "%%writefile lock.py\nfrom lock.mine import B as A",
        show,
        "from autograder.notebook import explore; print(explore('kv', faults=0, random=False))",
        "import pathlib; pathlib.Path('mine.py').write_text('B = 2\\n')",
        show,
        "%reload_ext autograder.notebook",
        "%%file mine.py\nB = 3",
        "pathlib.Path('mine.py').write_text('B = 4\\n')",
        show,
    ]
    cells = execute(new_notebook(cells=[*map(new_code_cell, sources)]), labs / "lock").cells
    assert [error.ename for cell in cells for error in errors(cell)] == ["FileConflict"]
    printed = ["".join(each.get("text", "") for each in cell.outputs) for cell in cells]
    assert (printed[3], printed[6], printed[-1]) == ("1 1\n", "2 2\n", "4 4\n")
    assert "FAIL" not in printed[4]


def test_the_table_updates_live_and_an_interrupt_stops_the_run(labs: Path) -> None:
    """The interrupt is sent as soon as the first verdict is displayed."""
    manager = KernelManager(kernel_name="python3", **socket_options())
    manager.start_kernel(cwd=str(labs / "lock"))
    client = manager.client()
    boards: list[str] = []
    error: dict[str, Any] = {}
    kernel: Any = manager.provisioner
    interrupted = False
    try:
        client.start_channels()
        client.wait_for_ready(timeout=60)
        client.execute('from autograder.notebook import check\ncheck("lock")')
        while not error:
            message = client.get_iopub_msg(timeout=60)
            content = message["content"]
            if message["msg_type"] in ("display_data", "update_display_data") and content["data"][
                "text/plain"
            ].count("lock: "):
                boards.append(content["data"]["text/plain"])
                if "FAIL" in boards[-1] and not interrupted:
                    interrupted = True
                    manager.interrupt_kernel()
            elif message["msg_type"] == "error":
                error = content
        assert psutil.Process(kernel.pid).children(recursive=True) == []
    finally:
        client.stop_channels()
        manager.shutdown_kernel(now=True)
    assert error["traceback"] == ["ChecksInterrupted: the checks were interrupted."]
    assert boards[0] == "lock: starting"
    tests = len(suite_of("lock"))
    optional = f"0 of {len(suite_of('lock', optional=True)) - tests} optional tests passed"
    assert boards[1] == f"lock: 0 of {tests} tests passed, 0 of 100 points; {optional}; running"
    assert boards[-1].splitlines()[0].endswith("interrupted")
    assert boards[-1].count("FAIL") < tests


def test_validate_tests_the_copy_that_counts_and_changes_no_file(tmp_path: Path) -> None:
    solution = (REPOSITORY / "solutions/lock/lock.py").read_text("utf-8")
    stub = (GIVEN / "lock/lock.py").read_text("utf-8")
    students = {
        "cell": (solution, stub),
        "finished-in-the-file": (f"{stub}# begun", solution),
        "unfinished-file": (solution, f"{stub}# begun"),
    }
    for name, (cell, file) in students.items():
        notebook = released("test_pace", *["test_holders"] * (name == "unfinished-file"))
        cell_of(notebook, "file-lock").source = f"%%labfile lock.py\n{cell}"
        notebook.cells.append(new_code_cell("%%writefile notes.txt\nolder"))
        write_root(tmp_path / name, {"lock/notes.txt": "newer"})
        write_root(tmp_path / name, {"lock/lock.ipynb": json.dumps(notebook), "lock/lock.py": file})
    before = contents(tmp_path)
    command = [sys.executable, "-c", VALIDATE, *(f"{name}/lock/lock.ipynb" for name in students)]
    ran = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=True)
    *passed, failed = ran.stdout.split("Success! Your notebook passes all the tests.")
    assert [text.strip() for text in passed] == ["", ""]
    assert "VALIDATION FAILED ON 2 CELL(S)" in failed
    assert "Not written yet: Lock.__init__" in failed
    assert (failed.count("both edited"), ran.stderr.count("both edited")) == (1, 1)
    assert contents(tmp_path) == before
