"""The outputs of `play` in a plain page, which has none of JupyterLab's classes."""

import pytest

from autograder.base.catalog import REPOSITORY
from autograder.grading.notebook import lab_directory, live_play, play_process
from autograder.notebook import play
from tests.grading.notebook.players import LOOP, student
from tests.play.controls import select
from tests.report.conftest import browser

__all__ = ["browser", "student"]
RENDER = """async (state) => {
  const address = URL.createObjectURL(new Blob([state._esm], { type: "text/javascript" }));
  const { render } = (await import(address)).default;
  const handlers = {};
  const send = async (content) => window.losesMessages || handlers["msg:custom"](await toKernel(content));
  const layout = { on: (event, handler) => (handlers[event] = handler), off: () => {} };
  const model = { get: (name) => ({ ...state, layout })[name], on: () => {}, send };
  window.removeView = render({ model, el: document.querySelector("main") });
}"""


@pytest.fixture
def expect():
    expect = pytest.importorskip("playwright.sync_api").expect
    expect.set_options(timeout=120_000)
    return expect


@pytest.fixture
def page(browser, student):
    with browser.new_context(reduced_motion="reduce") as context:
        context.set_default_timeout(120_000)
        context.route("**", lambda route: route.fulfill(body="", content_type="text/html"))
        context.expose_function("toKernel", student.receive)
        page, errors = context.new_page(), []
        page.on("pageerror", lambda error: errors.append(error.stack))
        yield page
        page.goto("about:blank")  # ends its polls
    assert errors == []


def show(page, student):
    """Load a page with the outputs of the last call of `play`."""
    state, advice = student.widget.get_state(), student.outputs[-2]["text/html"]
    page.goto("http://127.0.0.1/")
    page.set_content(f"<style>{state['_css']}</style>{advice}<main></main>")
    page.evaluate(RENDER, state)


def press(page, label):
    page.get_by_role("button", name=label, exact=True).first.click()


def submit_x(page):
    select(page, "n1")
    page.get_by_label("n1 command").fill("x")
    page.keyboard.press("Enter")


def test_a_game_follows_edits_and_outlasts_the_page_and_the_kernel(
    page, student, expect, monkeypatch
):
    monkeypatch.setattr(play_process, "TIME_LIMIT", 3_600)
    student.start_over()
    play("raft", seed=7, challenge="split-vote")
    show(page, student)
    main = page.locator("main")
    expect(main).to_contain_text("This is a recording of our solution. To play on your own code")
    assert student.widget.session._process is None

    (student.lab / "log.py").write_bytes((REPOSITORY / "solutions/raft/log.py").read_bytes())
    student.edit(LOOP)
    expect(page.get_by_role("button", name="Split vote")).to_have_attribute("aria-pressed", "true")
    expect(page.locator(".play")).to_contain_class("is-live")
    submit_x(page)
    press(page, "Stop")
    expect(main).to_contain_text("Stopped. Your moves are kept.")
    student.edit("1 / 0")
    expect(main).to_contain_text("ZeroDivisionError")
    student.edit("pass")
    expect(main).not_to_contain_text("ZeroDivisionError")

    with page.expect_download() as download:
        press(page, "Share this game")
        page.get_by_role("link", name="Download").click()
    expect(main).to_contain_text(f"Saved {student.lab / 'raft-game.html'}")
    assert download.value.path().read_bytes() == (student.lab / "raft-game.html").read_bytes()

    assert ["submit", "n1", "x"] in student.widget.game["moves"]
    page.goto("about:blank")
    live_play._close_game("raft")  # like a restart
    play("raft")
    show(page, student)
    expect(main).to_contain_text('Move 1: submit("n1", "x")')
    expect(page.get_by_label("Seed")).to_have_value("7")


def test_advice_appears_only_without_a_game_or_without_replies(page, student, expect):
    play("raft")
    show(page, student)
    advice, silence = page.get_by_text("reload the page"), page.get_by_text("does not answer")
    expect(advice).to_have_css("display", "none")
    expect(page.locator(".play")).to_contain_class("is-live")
    page.evaluate("window.losesMessages = true")
    submit_x(page)
    expect(silence).to_be_visible()
    page.evaluate("window.losesMessages = false")
    expect(page.locator("main")).to_contain_text('Move 1: submit("n1", "x")')
    expect(silence).to_be_hidden()
    page.evaluate("removeView()")
    expect(advice).to_be_visible()


def test_a_page_of_the_book_shows_two_recordings_that_wait(page, student, expect, monkeypatch):
    monkeypatch.setattr(lab_directory, "_chosen", REPOSITORY / "book")
    play("raft")
    page.emulate_media(reduced_motion="no-preference")
    page.set_content(student.outputs[0]["text/html"] * 2)
    expect(page.locator(".play-run")).to_have_text(["Run", "Run"])
    expect(page.get_by_text("To play")).to_have_count(0)
