"""The first lab, a shared game and the viewer in Firefox, which Playwright drives only in its own build."""

from __future__ import annotations

import gc
import os
import shutil
import socket
from importlib.util import find_spec

import pytest

from autograder.play.replay import Question, answer, game_of
from tests.book.session import PYTHON_TIMEOUT
from tests.book.workspace import ECHO, UNIQUE_IDS
from tests.mutants.mutants import SOLUTIONS
from tests.report.viewer.runs import failing_page

# marionette_driver imports telnetlib, and leaves a socket open each time that it polls for Firefox.
pytestmark = pytest.mark.filterwarnings("ignore:.telnetlib. is dep", "ignore::ResourceWarning")
CSS = "css selector"


@pytest.fixture
def firefox(tmp_path):
    binary = shutil.which("firefox-esr") or shutil.which("firefox")
    if binary is None or find_spec("marionette_driver") is None:
        (pytest.fail if os.environ.get("REQUIRE_BROWSER") else pytest.skip)(
            "this test needs Firefox on Linux"
        )
    from marionette_driver.marionette import Marionette

    with socket.create_server(("127.0.0.1", 0)) as unused:
        port = unused.getsockname()[1]
    log = str(tmp_path / "firefox.log")
    driver = Marionette(
        bin=binary, port=port, headless=True, workspace=str(tmp_path), gecko_log=log
    )
    try:
        driver.start_session()
        driver.set_window_rect(width=1280, height=800)
        driver.timeout.implicit = PYTHON_TIMEOUT / 1000
        yield driver
    finally:
        driver.cleanup()
        gc.collect()  # while its warnings are ignored


@pytest.mark.nightly
def test_first_lab(firefox, address):
    from marionette_driver.keys import Keys

    def type_over_stub(name, text):
        line = f"//*[contains(@class, 'cm-activeLine') and contains(., '{name} is not')]"
        firefox.find_element("xpath", line)
        firefox.execute_script(
            "document.querySelector('#editors > :not([hidden]) .cm-content').focus()"
        )
        keys = firefox.actions.sequence("key", "keyboard")
        keys.key_down(Keys.SHIFT).send_keys(Keys.END).key_up(Keys.SHIFT).send_keys(text).perform()

    def run():
        firefox.find_element(CSS, "#run").click()
        firefox.find_element(CSS, "body:not(.live-busy)")
        return firefox.find_element(CSS, "#finished").text

    firefox.navigate(f"{address}workspace-first.html")
    type_over_stub("EchoNode.echo", ECHO)
    assert "You finished this step." in run()
    firefox.find_element(CSS, "#finished a").click()
    type_over_stub("UniqueIds.__init__", UNIQUE_IDS[0])
    firefox.find_element(CSS, "#file-tabs [aria-current=true]").click()
    type_over_stub("UniqueIds.generate", UNIQUE_IDS[1])
    assert "You finished the lab." in run()


@pytest.mark.nightly
def test_shared_game_plays_from_a_file(firefox, tmp_path):
    from marionette_driver.keys import Keys

    page = answer(Question("raft", [*game_of("raft").EXAMPLE], wants="page"), SOLUTIONS)
    (file := tmp_path / page.name).write_text(page.text, "utf-8")
    firefox.navigate(file.as_uri())
    firefox.find_element("xpath", "//*[contains(@class, 'play-said') and contains(., 'term 1')]")
    firefox.find_element(CSS, "input[type=range]").send_keys(Keys.END)
    assert len(firefox.find_elements(CSS, ".play-chip.is-done")) == 6, "two commands on each server"


@pytest.mark.nightly
def test_viewer_opens_from_a_file(firefox, tmp_path):
    (file := tmp_path / "run.html").write_text(failing_page(tmp_path), "utf-8")
    firefox.navigate(file.as_uri())
    assert "clerk.py" in firefox.find_element(CSS, ".run-viewer[data-live] .play-code").text
    for view, selected in {"Sequence": ".row.selected", "Log": "[aria-selected=true]"}.items():
        firefox.find_element("xpath", f"//button[. = '{view}']").click()
        firefox.find_element(CSS, "[aria-label='Previous event']").click()
        assert firefox.find_element(CSS, f".play-view {selected}").is_displayed()
