"""Pages, students' directories and the package's description work with and without an address."""

from __future__ import annotations

import json
import re
import runpy
from pathlib import Path

import pytest

from autograder.base.catalog import LABS, REPOSITORY
from autograder.base.version import SERIES
from autograder.course.distribution import address, export
from autograder.course.distribution.dev_container import CONTAINER_FILE
from tests.publishing.project import NAME, URL, set_address

PLACEHOLDER = re.compile(r"git\+URL|clone URL|`URL`")


@pytest.fixture(autouse=True)
def _only_generated_files(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(export, "_workspace_files", lambda _: [])
    monkeypatch.setattr(export, "_handout_files", lambda _: [])


def readme_and_setup(contents=export.workspace_contents) -> tuple[str, str]:
    files = contents([LABS["kv"]])
    container = json.loads(files[Path(CONTAINER_FILE)])
    return files[Path("README.md")].decode(), container["postCreateCommand"]


@pytest.mark.parametrize(("suffix", "source"), [("", NAME), (".1+gabc", f"git+{URL}")])
def test_students_install_releases_from_pypi_and_commits_from_git(monkeypatch, suffix, source):
    set_address(monkeypatch, Repository=URL, Documentation=f"{URL}/book")
    monkeypatch.setattr(address, "current_version", lambda: SERIES + suffix)
    readme, setup = readme_and_setup()
    assert f"pip install --upgrade {source}\n" in readme
    assert f"]({URL}/book)" in readme
    assert not PLACEHOLDER.search(readme)
    assert setup.endswith(f"pip install {source}")


def test_without_an_address_nothing_is_installed_by_name(monkeypatch):
    set_address(monkeypatch)
    monkeypatch.setattr(address, "current_version", lambda: SERIES)
    readme, setup = readme_and_setup()
    assert address.UNSET_NOTE in readme
    assert "pip install" not in setup
    [section] = re.findall('"(.+)"', setup)
    assert f"## {section}\n" in readme


def test_handouts_container_installs_the_handout(monkeypatch):
    set_address(monkeypatch, Repository=URL)
    readme, setup = readme_and_setup(export.handout_contents)
    assert setup.endswith("pip install -c requirements.txt -e .")
    assert "@BOOK@" not in readme


def test_pages_explain_the_placeholder_until_it_is_replaced(monkeypatch):
    set_address(monkeypatch, Repository=URL)
    pages = {page.name: page.read_text("utf-8") for page in (REPOSITORY / "book").glob("*.md")}
    names = [name for name, text in pages.items() if PLACEHOLDER.search(text)]
    assert "instructors.md" in names
    for name in names:
        assert address.UNSET_NOTE in pages[name], f"{name} needs this sentence on one line"
        assert not PLACEHOLDER.search(address.with_address(pages[name])), name


@pytest.mark.slow
@pytest.mark.parametrize(("url", "has_button"), [(URL, False), ("https://github.com/O/N", True)])
def test_built_page_has_the_address(tmp_path, monkeypatch, url, has_button):
    from sphinx.application import Sphinx
    from sphinx.util.docutils import docutils_namespace

    set_address(monkeypatch, Repository=url)
    (tmp_path / "index.rst").write_text("``pip install git+URL``")
    settings = {"extensions": ["book.tooling.address"], "html_theme_options": {}}
    with docutils_namespace():
        app = Sphinx(tmp_path, None, tmp_path / "out", tmp_path / "trees", "text", settings, None)
        app.build()
    assert f"pip install git+{url}" in (tmp_path / "out" / "index.txt").read_text()
    assert app.config.html_theme_options.get("use_repository_button", False) == has_button


@pytest.mark.parametrize(
    ("url", "version", "expected"),
    [
        (URL, "1.0.0", f"[a]({URL}/blob/v1.0.0/a.md#x) ![b]({URL}/raw/v1.0.0/b.svg) {NAME}"),
        (URL, "0.3.1+gabc", f"[a]({URL}/blob/abc/a.md#x) ![b]({URL}/raw/abc/b.svg) git+{URL}"),
        ("", "1.0.0", f"a *(b)* git+{URL}"),
    ],
)
def test_description_links_to_the_files_of_its_version(url, version, expected):
    description = runpy.run_path(str(REPOSITORY / "setup.py"))["description"]
    unchanged = " [c](#c) [d](https://example.com/)"
    readme = f"[a](a.md#x) ![b](b.svg) git+{URL}{unchanged}"
    assert description(readme, url, NAME, version) == expected + unchanged
