"""A chapter is an ordinary notebook: nbval can run it and gets the outputs that the site shows."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import nbformat

from autograder.base.catalog import REPOSITORY
from book.tooling.sphinx import KERNEL
from tests.book.site import Site, environment

CHAPTER = "networks"
# nbval runs a notebook in its own directory, but the book's cells expect to run in `book/`.
CHANGE_DIRECTORY = (
    f'c.IPKernelApp.exec_lines = ["import os; os.chdir({str(REPOSITORY / "book")!r}); del os"]\n'
)


def test_nbval_reproduces_the_outputs(site: Site, tmp_path: Path) -> None:
    notebook = site.notebook(CHAPTER)
    assert notebook is not None
    nbformat.write(notebook, tmp_path / f"{CHAPTER}.ipynb")
    (tmp_path / "pytest.ini").write_text("[pytest]\n", encoding="utf-8")
    profile = tmp_path / ".ipython" / "profile_default" / "ipython_kernel_config.py"
    profile.parent.mkdir(parents=True)
    profile.write_text(KERNEL + CHANGE_DIRECTORY, encoding="utf-8")
    options = ["--nbval", "--nbval-cell-timeout=600", "-q", "--tb=short", "--color=no"]
    result = subprocess.run(
        [sys.executable, "-m", "pytest", "-p", "nbval.plugin", "-p", "no:nbval", *options],
        cwd=tmp_path,
        env=environment(REPOSITORY) | {"IPYTHONDIR": str(tmp_path / ".ipython")},
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        timeout=1_200,
    )
    assert result.returncode == 0, result.stdout[-6000:]
    assert " passed" in result.stdout
