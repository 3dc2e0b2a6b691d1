"""Builds the book and serves it locally."""

from __future__ import annotations

import os
import subprocess
import sys
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from functools import cached_property, partial
from http import HTTPStatus
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from threading import Thread
from typing import Any

import nbformat
from bs4 import BeautifulSoup
from jupyter_cache import get_cache
from nbformat import NotebookNode

from autograder.base.catalog import REPOSITORY
from autograder.course.stubs.notebook import pages_in
from book.tooling.contents import main_path_first, read_contents
from book.tooling.sphinx import output_cache
from tests.course.fork_server import run_python

BOOK = REPOSITORY / "book"
BUILD = "from jupyter_book.cli.main import main; main()"
TIMEOUT = 1_200  # seconds
# The gate's sample of pages, for the checks that repeat on every page. Each of these has code cells.
SAMPLE_PAGES = ("intro", "networks", "linearizability", "kv_lab", "raft")


@dataclass(frozen=True)
class BuildResult:
    directory: Path  # the site is in its `html` subdirectory
    output: str
    failed: bool


def build(
    project: Path, directory: Path, forked: bool = False, source: str = "book"
) -> BuildResult:
    """Build the book of a project, as `make book` does. A `forked` build skips most imports."""
    options = ["--path-output", str(directory), "-W", "-n", "--keep-going", "-q"]
    arguments, env = ["-c", BUILD, "build", str(project / source), *options], environment(project)
    if forked:
        result = run_python("tests.book.preload_sphinx", arguments, project, env, merge_output=True)
    else:
        result = subprocess.run(
            [sys.executable, *arguments],
            cwd=project,
            env=env,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=TIMEOUT,
        )
    return BuildResult(directory / "_build", result.stdout, result.returncode != 0)


def environment(project: Path) -> dict[str, str]:
    """Return the environment that `book.tooling.sphinx` gives its kernels, without the variables of this
    test run.
    """
    inherited = {k: v for k, v in os.environ.items() if not k.startswith(("PYTEST", "AUTOGRADER"))}
    return inherited | {"PYTHONPATH": str(project), "BOOK_STATIC": "1"}


@dataclass(frozen=True)
class Site:
    """A built book."""

    directory: Path

    @property
    def html(self) -> Path:
        return self.directory / "html"

    @cached_property
    def pages(self) -> Mapping[str, BeautifulSoup]:
        """The parsed pages by name, in book order."""
        return {name: self.page(name) for name in chapters()}

    def page(self, name: str) -> BeautifulSoup:
        return BeautifulSoup((self.html / f"{name}.html").read_text("utf-8"), "html.parser")

    def notebook(self, name: str) -> NotebookNode | None:
        """Return a chapter with the outputs that the site shows, or None if it has no cells.

        The outputs come from the cache, because Sphinx's copy has them only if the cells have just run.
        """
        plain = self.directory / "jupyter_execute" / f"{name}.ipynb"
        if not plain.exists():
            return None
        cache = get_cache(output_cache(BOOK / f"{name}.md"))
        notebook = nbformat.read(plain, as_version=4)
        merged: NotebookNode = cache.merge_match_into_notebook(notebook)[1]
        return merged


def chapters() -> list[str]:
    """Return the names of the pages in book order."""
    toc = contents()
    return [toc["root"], *pages_in(toc)]


def contents() -> dict[str, Any]:
    """Return the table of contents in the site's order."""
    return main_path_first(read_contents(BOOK / "_toc.yml"))


class QuietHandler(SimpleHTTPRequestHandler):
    """A file server that does not log."""

    def do_GET(self) -> None:
        # Full Chromium requests this for any document that names no icon, such as a JSON file.
        if self.path == "/favicon.ico":
            self.send_response(HTTPStatus.NO_CONTENT)
            self.end_headers()
        else:
            super().do_GET()

    def log_message(self, format: str, *args: Any) -> None:
        pass


@contextmanager
def served(directory: Path, handler: type[QuietHandler] = QuietHandler) -> Iterator[str]:
    """Serve a directory and yield its URL."""
    server = ThreadingHTTPServer(("127.0.0.1", 0), partial(handler, directory=str(directory)))
    thread = Thread(target=server.serve_forever, daemon=True)
    thread.start()
    try:
        yield f"http://127.0.0.1:{server.server_port}/"
    finally:
        server.shutdown()
        server.server_close()
        thread.join()
