"""Runs a chapter as a notebook and prints its outputs: `python -m tests.book.chapter book/NAME.md`."""

from __future__ import annotations

import sys
import time
from pathlib import Path
from typing import Any

import jupytext
import nbformat
from nbclient import NotebookClient
from nbclient.exceptions import CellExecutionError
from nbformat import NotebookNode

from autograder.base.catalog import REPOSITORY
from book.tooling.kernel_manager import UnixSocketKernelManager

SKIP = "skip-execution"
TIMEOUT = 600  # seconds for a cell on a busy machine


def notebook_of(chapter: Path) -> NotebookNode:
    """Return a chapter as a notebook, without the cells that the book skips."""
    notebook: NotebookNode = jupytext.reads(chapter.read_text(encoding="utf-8"), fmt="md:myst")
    notebook.cells = [cell for cell in notebook.cells if SKIP not in cell.metadata.get("tags", [])]
    return notebook


def executed(chapter: Path, **options: Any) -> NotebookNode:
    """Run a chapter and return it with its outputs. `options` are passed to the kernel's startup."""
    notebook = notebook_of(chapter)
    resources = {"metadata": {"path": str(REPOSITORY / "book")}}
    client = NotebookClient(
        notebook,
        resources=resources,
        timeout=TIMEOUT,
        kernel_name="python3",
        kernel_manager_class=UnixSocketKernelManager,
        coalesce_streams=True,
    )
    client.execute(**options)
    return notebook


def _output_text(output: NotebookNode) -> str:
    if output.output_type == "stream":
        return f"{output.name}: {output.text}"
    return str(output.get("data", {}).get("text/plain", output.get("evalue", "")))


def main() -> None:
    started = time.monotonic()
    try:
        notebook = executed(Path(sys.argv[1]))
    except CellExecutionError as error:
        sys.exit(str(error))
    for cell in notebook.cells:
        if cell.cell_type == "code":
            print("-" * 100, cell.source, *map(_output_text, cell.outputs), sep="\n")
    print(f"{time.monotonic() - started:.1f} s")
    if len(sys.argv) > 2:
        nbformat.write(notebook, sys.argv[2])


if __name__ == "__main__":
    main()
