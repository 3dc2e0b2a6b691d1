"""Support for `pytest --nbval` on the labs' notebooks.

nbval runs a notebook's cells in the notebook's directory, where they would write a student's files.
Here it runs them in a temporary copy of the labs instead. nbval tests a notebook, so the copy omits the
files whose cells were edited.
"""

from __future__ import annotations

import importlib.util
import os
import re
import shutil
import tempfile
from pathlib import Path
from typing import Any

import pytest

from autograder.base.catalog import LABS
from autograder.base.project import install_command
from autograder.grading.locations import labs_in
from autograder.grading.notebook.file_sync import read_saved_notebook

# Cells whose output differs between runs: the state of a file, and progress with timings.
_VARYING_OUTPUT = re.compile(r"(?m)^(?:%%(?:lab|write)file |%load_ext |(?:check|demo|explore)\()")
_PLAY = re.compile(r"(?m)^play\(.*\)$")


def enable_nbval(config: pytest.Config, args: list[str]) -> None:
    """Load nbval, and replace the labs' directories in the arguments with their notebooks.

    The project's pytest settings disable nbval, because importing it slows down every run.
    """
    if importlib.util.find_spec("nbval") is None:
        raise pytest.UsageError(f"--nbval needs the package nbval: {install_command('nbval')}")
    if not config.pluginmanager.has_plugin("nbval"):
        config.pluginmanager.import_plugin("nbval.plugin")
    config.pluginmanager.register(LabNotebooks())
    named = config.known_args_namespace.file_or_dir
    replacements = {name: found for name in named if (found := _notebooks_in(Path(name)))}
    default = [] if named else _notebooks_in(Path())
    for arguments in (args, named):
        arguments[:] = [new for old in arguments for new in replacements.get(old, [old])] + default


def _notebooks_in(path: Path) -> list[str]:
    """Return the lab notebooks of a lab's directory, a solution directory or a workspace."""
    directory = Path(os.path.abspath(path))
    root = labs_in(directory) or directory
    candidates = [directory] if directory.name in LABS else []
    candidates += [root / name for name in LABS]
    notebooks = (each / f"{each.name}.ipynb" for each in candidates)
    return [str(notebook) for notebook in notebooks if os.path.isfile(notebook)]


class LabNotebooks:
    """A pytest plugin that adapts nbval's tests of notebooks in a lab's directory."""

    def __init__(self) -> None:
        self._moved: set[pytest.Collector] = set()

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_setup(self, item: pytest.Item) -> None:
        """Before the kernel starts, point a notebook at a copy of its own and the neighboring labs."""
        notebook, directory = item.parent, item.path.parent
        if item.path.suffix != ".ipynb" or directory.name not in LABS:
            return
        assert isinstance(notebook, pytest.Collector)
        cell: Any = item  # nbval has no types
        cell.cell.source, games = _PLAY.subn("", cell.cell.source)  # later cells may need the rest
        if games or _VARYING_OUTPUT.search(cell.cell.source):
            cell.options["check"] = False
        if notebook not in self._moved:
            copy = tempfile.TemporaryDirectory(prefix="nbval-", ignore_cleanup_errors=True)
            item.config.add_cleanup(copy.cleanup)
            root = Path(copy.name, directory.parent.name)
            for name in LABS:
                if (lab := directory.parent / name).is_dir():
                    ignore = shutil.ignore_patterns(".*", "__pycache__")
                    shutil.copytree(lab, root / name, ignore=ignore, ignore_dangling_symlinks=True)
            saved = read_saved_notebook(directory, LABS[directory.name], item.path.name)
            for file in saved.edited_cells():
                (root / file).unlink(missing_ok=True)
            notebook.path = root / directory.name / item.path.name
            self._moved.add(notebook)
