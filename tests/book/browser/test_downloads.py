"""Every download that fails is reported, and works on request once the server has recovered."""

from __future__ import annotations

import re
from collections.abc import Iterator
from http import HTTPStatus
from pathlib import Path

import pytest

from book.browser.pack import STARTUP_FILES
from tests.book.session import PYTHON_TIMEOUT
from tests.book.site import QuietHandler, served
from tests.book.workspace import Workspace, open_workspace

WASM = STARTUP_FILES[0]
FAULTS = ("cut", "503")


class Server(QuietHandler):
    """Sends half of a file, or an error, if `faults` has its name."""

    faults: dict[str, str]

    def do_GET(self) -> None:  # noqa: N802
        file = Path(self.translate_path(self.path))
        match self.faults.get(file.name):
            case "503":
                self.send_error(HTTPStatus.SERVICE_UNAVAILABLE)
            case "cut":
                body = file.read_bytes()
                self.send_response(HTTPStatus.OK)
                self.send_header("Content-Type", self.guess_type(str(file)))
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body[: len(body) // 2])
            case _:
                super().do_GET()


@pytest.fixture
def faults() -> dict[str, str]:
    return {}


@pytest.fixture
def tab(browser, site, faults) -> Iterator[Workspace]:
    handler = type("Server", (Server,), {"faults": faults})
    with served(site.html, handler) as address, open_workspace(browser, address) as tab:
        yield tab
        tab.errors[:] = [each for each in tab.errors if each.startswith("error:")]


def retry(tab, faults, report, file):
    """Wait for the report of a failure, let the server recover for one file, and try again."""
    tab.page.get_by_text(report).wait_for(timeout=PYTHON_TIMEOUT)
    del faults[file]
    tab.click("Try again")


def test_workspace_recovers_from_a_failure_at_each_stage(tab, faults):
    faults |= {"results.js": "503", "editor.js.gz": "cut", WASM: "cut"}
    tab.open("workspace-first.html")
    retry(tab, faults, "Part of this page could not be loaded", "results.js")
    tab.wait_for(re.compile("editor and Python could not|Python and the editor could not"))
    retry(tab, faults, "could not be loaded", "editor.js.gz")
    tab.editor.wait_for()
    assert tab.run() == f"Python could not be loaded ({WASM}: incomplete download)."
    retry(tab, faults, WASM, WASM)
    tab.wait_for("Ready.")
    assert not tab.page.get_by_role("button", name="Try again").is_visible()


@pytest.mark.nightly
@pytest.mark.parametrize("fault", FAULTS)
def test_each_file_of_python_is_reported(tab, faults, fault):
    files = ["worker.js", "pyodide.js", "unpack.js", "files.json", "lock.json", *STARTUP_FILES]
    for file in files:
        faults[file] = fault
        tab.page.context.new_cdp_session(tab.page).send("Network.clearBrowserCache")
        tab.enter("first.html")
        tab.wait_for("a script is missing" if file.endswith(".js") else f"loaded ({file}: ")
        faults.clear()
    tab.click("Try again")
    tab.wait_for("Ready.")


@pytest.mark.nightly
@pytest.mark.parametrize("fault", FAULTS)
def test_later_downloads_of_a_chapter_are_reported(tab, faults, fault):
    faults |= dict.fromkeys(["page.css", "labs.json.gz", "networkx.zip", "jedi.zip.gz"], fault)
    tab.open("networks.html")
    retry(tab, faults, "Part of this page could not be loaded", "page.css")
    tab.press("Change and run")
    retry(tab, faults, "The editor could not be loaded", "labs.json.gz")
    tab.wait_for("Done.")
    tab.write("This cell", "import networkx")
    tab.press("Run")
    retry(tab, faults, "Python could not be loaded (networkx.zip: ", "networkx.zip")
    tab.wait_for("Ready.")
    tab.press("Run")
    tab.wait_for("Done.")
    tab.page.get_by_role("textbox", name="This cell").press_sequentially("; pri")
    with tab.page.expect_response(
        lambda reply: reply.url.endswith("jedi.zip.gz") and not faults, timeout=PYTHON_TIMEOUT
    ):
        retry(tab, faults, "Code completion could not be loaded (jedi.zip.gz: ", "jedi.zip.gz")
    assert tab.status.inner_text() == "Done."


@pytest.mark.nightly
@pytest.mark.parametrize("fault", FAULTS)
def test_missing_recording_is_reported(tab, faults, fault):
    faults["example.json"] = fault
    tab.enter("kv.html?play")
    retry(tab, faults, "The recording could not be loaded", "example.json")
    tab.page.get_by_text("This is a recording of our solution.").wait_for(timeout=PYTHON_TIMEOUT)
    assert not tab.page.get_by_role("button", name="Try again").is_visible()
