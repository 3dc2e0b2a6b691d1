"""Chapters have reproducible outputs and offer their lab's files."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest
from nbformat import NotebookNode

from autograder.base.catalog import LABS, REPOSITORY
from autograder.course.stubs.notebook import pages_of
from book.tooling.cache_key import code_of, dependencies
from book.tooling.import_graph import SOURCE_DIRS
from tests.book.chapter import SKIP, executed
from tests.book.site import BOOK, SAMPLE_PAGES, Site, chapters, environment
from tests.course.fork_server import run_python
from tests.tiers import sampled

WATCH = Path(__file__).with_name("watch") / "sitecustomize.py"
RUN_CELLS = "import sys; from tests.book.shell import run_cells; run_cells(*sys.argv[1:])"
KERNEL_CHAPTERS = ("grpc",)  # it needs top-level `await` and the kernel's settings
# Two chapters record the same figure in hundreds of runs, so the build has already repeated it.
# Their second run makes only the first of those runs, to see which files they open.
RECORDING_CHAPTERS = ("intro", "raft")
RECORDING_IMPORT = "from book.programs.raft_group.night import nights\n"
SHORT_RECORDING = """
def nights(raft, root):
    from book.figures.seat.moments import _Recorder, run

    recorder = _Recorder(raft)
    for _ in range(10):
        run(recorder.explore, root=root).must_pass()
"""


# --- cells ----------------------------------------------------------------------------------------


@pytest.fixture(scope="module")
def preloaded(site: Site, tmp_path_factory: pytest.TempPathFactory) -> set[Path]:
    """The files that `import book.figures` opens, which a forked shell does not open again."""
    opened = tmp_path_factory.mktemp("figures") / "opened"
    command = [sys.executable, "-c", "import book.figures"]
    subprocess.run(command, env=_logging_environment(opened, site), check=True)
    return _opened_sources(opened)


@pytest.mark.parametrize(
    "name", sampled([name for name in chapters() if code_of(BOOK / f"{name}.md")], *SAMPLE_PAGES)
)
def test_outputs_are_reproducible(
    site: Site, preloaded: set[Path], tmp_path: Path, name: str
) -> None:
    """A second run has the same outputs and opens only files that the cache key covers."""
    chapter, opened = BOOK / f"{name}.md", tmp_path / "opened"
    env, code = _logging_environment(opened, site), code_of(chapter)
    published, covered = _cells(site.notebook(name)), dependencies(code, REPOSITORY)
    if name in RECORDING_CHAPTERS:
        recording = _recording_cell(published)
        recording.source = recording.source.replace(
            RECORDING_IMPORT, RECORDING_IMPORT + SHORT_RECORDING
        )
        recording.outputs = []
    if "from book.figures" in code and name not in KERNEL_CHAPTERS:
        assert preloaded - covered == set()
        rerun = _run_in_shell([cell.source for cell in published], tmp_path / "outputs", env)
    else:
        rerun = [cell.outputs for cell in _cells(executed(chapter, env=env))]
    assert [*map(_contents, rerun)] == [_contents(cell.outputs) for cell in published]
    assert _opened_sources(opened) - covered == set()


def test_the_recording_is_reproducible(site: Site) -> None:
    first, second = (_recording_cell(_cells(site.notebook(name))) for name in RECORDING_CHAPTERS)
    assert _contents(first.outputs) == _contents(second.outputs) != []


def _recording_cell(cells: list[NotebookNode]) -> NotebookNode:
    [cell] = (cell for cell in cells if RECORDING_IMPORT in cell.source)
    return cell


def _run_in_shell(cells: list[str], outputs: Path, env: dict[str, str]) -> list[Any]:
    """Return the outputs of each cell."""
    result = run_python("tests.book.shell", ["-c", RUN_CELLS, outputs, *cells], BOOK, env)
    assert (result.returncode, result.stdout, result.stderr) == (0, "", ""), result.stderr
    return json.loads(outputs.read_bytes())


def _logging_environment(opened: Path, site: Site) -> dict[str, str]:
    """Return variables that configure a kernel as in the build and make it log the files it opens."""
    path = os.pathsep.join([str(Path(__file__).with_name("watch")), str(REPOSITORY)])
    return environment(REPOSITORY) | {
        "IPYTHONDIR": str(site.directory / ".ipython"),
        "PYTHONPATH": path,
        "OPENED": str(opened),
    }


def _opened_sources(opened: Path) -> set[Path]:
    """Return the project's files in the log, with each .pyc file replaced by its source."""
    directories = tuple(f"{REPOSITORY / name}{os.sep}" for name in SOURCE_DIRS)
    lines = opened.read_text(encoding="utf-8").splitlines()
    paths = {Path(line) for line in lines if line.startswith(directories)}
    paths = {
        path.parents[1] / f"{path.name.partition('.')[0]}.py" if path.suffix == ".pyc" else path
        for path in paths
    }
    return {path for path in paths if path.is_file()} - {WATCH}


def _cells(notebook: NotebookNode | None) -> list[NotebookNode]:
    """Return the cells that the book runs."""
    assert notebook is not None
    code = (cell for cell in notebook.cells if cell.cell_type == "code")
    return [cell for cell in code if SKIP not in cell.metadata.get("tags", [])]


def _contents(outputs: list[dict[str, Any]]) -> list[dict[str, Any]]:
    keys = ("output_type", "name", "text", "data", "evalue")
    return [{key: output.get(key) for key in keys} for output in outputs]


# --- texts ----------------------------------------------------------------------------------------


def test_every_page_is_in_the_table_of_contents() -> None:
    assert sorted(chapters()) == sorted(path.stem for path in BOOK.glob("*.md"))


@pytest.mark.parametrize("lab", LABS)
def test_lab_pages_link_to_the_notebook_and_stubs(lab: str) -> None:
    pages = "".join(page.read_text(encoding="utf-8") for page in pages_of(lab, BOOK))
    files = [f"{lab}.ipynb", *(file.partition("/")[2] for file in LABS[lab].files)]
    assert [file for file in files if f"<../labs/{lab}/{file}>`" not in pages] == []
