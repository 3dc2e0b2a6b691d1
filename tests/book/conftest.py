"""Fixtures for the built book and the browser."""

from __future__ import annotations

import fcntl
import os
from collections.abc import Iterator
from importlib.util import find_spec
from pathlib import Path
from typing import TYPE_CHECKING

import pytest

from autograder.base.catalog import REPOSITORY
from tests.book.session import WIDE, Session, open_session
from tests.book.shared_python import share_python
from tests.book.site import Site, build, served
from tests.book.workspace import Workspace, open_workspace
from tests.report.conftest import Reader, Watched, launched, watch

if TYPE_CHECKING:
    from playwright.sync_api import Browser

# One browser for the whole package. As in a notebook, tests can run their own event loop next
# to Playwright's.
browser = pytest.fixture(scope="package", name="browser")(launched)


@pytest.fixture(scope="package")
def shared_tab(browser: Browser) -> Watched:
    """The tab that most figure tests share."""
    return watch(browser.new_page())


@pytest.fixture
def reader(browser: Browser, shared_tab: Watched, tmp_path: Path) -> Reader:
    return Reader(browser, tmp_path, shared_tab)


@pytest.fixture(scope="session")
def site(tmp_path_factory: pytest.TempPathFactory) -> Site:
    """The built site. With parallel workers, the first one builds it and the others wait."""
    if find_spec("jupyter_book") is None:
        message = "this test needs jupyter-book"
        (pytest.fail if os.environ.get("REQUIRE_BROWSER") else pytest.skip)(message)
    base = tmp_path_factory.getbasetemp()
    shared = base.parent if "PYTEST_XDIST_WORKER" in os.environ else base
    log = shared / "book.txt"
    with (shared / "book.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not log.exists():
            built = build(REPOSITORY, shared / "book")
            log.write_text(f"{built.failed}\n{built.output}", encoding="utf-8")
    failed, _, message = log.read_text("utf-8").partition("\n")
    assert failed == "False", message[-20_000:]
    return Site(shared / "book" / "_build")


@pytest.fixture(scope="session")
def address(site: Site) -> Iterator[str]:
    """The URL of the served site."""
    with served(site.html) as url:
        yield url


@pytest.fixture(scope="package")
def python_session(browser: Browser, address: str) -> Iterator[Session]:
    with open_session(browser, address, WIDE, reduced_motion="reduce") as session:
        share_python(session.page.context, address)
        yield session
        session.errors.clear()  # each test has checked its own


@pytest.fixture
def session(python_session: Session) -> Iterator[Session]:
    """A tab with empty storage, which shares its Python with other tests."""
    tabs = python_session.page.context.pages
    python_session.errors.clear()
    python_session.resize(WIDE)
    yield python_session
    for opened in python_session.page.context.pages[len(tabs) :]:
        opened.close()
    python_session.clear()
    assert python_session.errors == []


@pytest.fixture(scope="package")
def session_without_python(browser: Browser, address: str) -> Iterator[Workspace]:
    with open_workspace(browser, address, python=False) as session:
        yield session
        session.errors.clear()  # each test has checked its own


@pytest.fixture
def tab(session_without_python: Workspace) -> Iterator[Workspace]:
    """A tab with empty storage, in which Python never starts."""
    tab = session_without_python
    tab.errors.clear()
    tab.resize(WIDE)
    tab.page.emulate_media(color_scheme="light", reduced_motion="reduce")
    yield tab
    tab.clear()
    assert tab.errors == []
