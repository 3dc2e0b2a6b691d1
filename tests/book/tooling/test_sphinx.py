"""Tests of the book's Sphinx extension on one-chapter books."""

from __future__ import annotations

import shutil
from pathlib import Path
from urllib.parse import parse_qs, urlsplit

import pytest
from bs4 import BeautifulSoup

from autograder.base.catalog import REPOSITORY
from tests.book.site import BuildResult, build
from tests.helpers import write_root

pytest.importorskip("jupyter_book")

CHAPTER = """\
---
jupytext:
  text_representation:
    extension: .md
    format_name: myst
kernelspec:
  display_name: Python 3
  name: python3
---

# A chapter

Of two, $L(a) < \\frac{1}{2}$, and

$$
V(e)_i = \\max_j V(j)_i
$$
"""


def build_small_book(
    directory: Path,
    chapter: str,
    files: dict[str, str] | None = None,
    source: str = "book",
    **settings: str,
) -> BuildResult:
    """Build a small book with the real configuration, changed by the replacements in `settings`."""
    config = (REPOSITORY / "_config.yml").read_text(encoding="utf-8")
    for old, new in {"execute_notebooks: cache": "execute_notebooks: off", **settings}.items():
        assert old in config
        config = config.replace(old, new)
    (directory / "book").mkdir(parents=True)
    modules = [path.name for path in (REPOSITORY / "book").glob("*.py")]
    for name in (*modules, "prerequisites.toml", "static", "browser", "tooling"):
        copy = shutil.copytree if (REPOSITORY / "book" / name).is_dir() else shutil.copy2
        copy(REPOSITORY / "book" / name, directory / "book" / name)
    toc = "format: jb-book\nroot: intro\n"
    write_root(directory, {"book/_toc.yml": toc, **(files or {})})
    (directory / "_config.yml").write_text(config, encoding="utf-8")
    (directory / "book" / "intro.md").write_text(chapter, encoding="utf-8")
    shutil.copy(REPOSITORY / "_toc.yml", directory)
    return build(directory, directory, forked=True, source=source)


CHUNKED_OUTPUT = """
```{code-cell} ipython3
print("one and ", end="", flush=True)
print("the same line", flush=True)
print("\\nthe third", flush=True)
```
"""
# Takes each port that Jupyter picks before the kernel can bind it, as another process might.
TAKE_PORTS = """
import socket
from jupyter_client.connect import LocalPortCache

taken = []

def pick_and_take(cache, ip):
    taken.append(socket.create_server((ip, 0)))
    return taken[-1].getsockname()[1]

LocalPortCache.find_available_port = pick_and_take
"""


@pytest.fixture(scope="module")
def page(tmp_path_factory: pytest.TempPathFactory) -> BeautifulSoup:
    """The page of a chapter with a cell, in a fork that has configured its repository and hubs.

    It is built with `jupyter-book build .`, whereas the other tests run `jupyter-book build book`.
    """
    settings = {
        '  url: ""': '  url: "https://github.com/somebody/fork"',
        '  binderhub_url: ""': '  binderhub_url: "https://hub.example.org"',
        '  jupyterhub_url: ""': '  jupyterhub_url: "https://hub.example.org"',
        "use_repository_button: false": "use_repository_button: true",
        "execute_notebooks: off": "execute_notebooks: cache",
    }
    built = build_small_book(
        tmp_path_factory.mktemp("fork"), CHAPTER + CHUNKED_OUTPUT, source=".", **settings
    )
    assert not built.failed, built.output
    return BeautifulSoup(
        (built.directory / "html" / "intro.html").read_text("utf-8"), "html.parser"
    )


def test_a_fork_gets_buttons(page: BeautifulSoup) -> None:
    links = [str(link.get("href")) for link in page.select(".article-header-buttons a")]
    binder, hub = (urlsplit(link) for link in links if link.startswith("https://hub.example.org/"))
    assert binder.path == "/v2/gh/somebody/fork/main"
    assert parse_qs(binder.query) == {"urlpath": ["notebooks/book/intro.md?factory=Notebook"]}
    assert parse_qs(hub.query)["urlpath"] == ["notebooks/fork/book/intro.md?factory=Notebook"]
    assert "https://github.com/somebody/fork" in links


def test_formulas_need_no_script(page: BeautifulSoup) -> None:
    assert [formula.get("display") for formula in page.find_all("math")] == ["inline", "block"]
    assert [script for script in page.find_all("script") if "mathjax" in str(script).lower()] == []
    assert "\\" not in "".join(formula.get_text() for formula in page.find_all("math"))


def test_flushed_output_gains_no_line_breaks(page: BeautifulSoup) -> None:
    """Each flush sends a chunk of the output in a separate message."""
    [output] = page.select(".cell_output pre")
    assert output.get_text() == "one and the same line\n\nthe third\n"


def test_a_kernel_starts_although_its_ports_are_taken(tmp_path: Path) -> None:
    settings = {"execute_notebooks: off": "execute_notebooks: cache"}
    files = {"sitecustomize.py": TAKE_PORTS}
    built = build_small_book(tmp_path, CHAPTER + CHUNKED_OUTPUT, files, **settings)
    assert not built.failed, built.output


def test_warnings_are_errors(tmp_path: Path) -> None:
    built = build_small_book(tmp_path, CHAPTER + "\nSee [](nowhere.md), $\\nosuchcommand$.\n")
    assert built.failed
    assert "nowhere.md" in built.output
    assert "Cannot convert this formula to MathML: \\nosuchcommand" in built.output
