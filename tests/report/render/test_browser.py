"""The Sequence alone, as in the book and for a history, in a real browser."""

from __future__ import annotations

import re
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from autograder.base.failure import Failure, Kind
from autograder.cli import check_page
from autograder.report.diagram import Scene, draw
from book.figures.figure_8 import lost_entry
from tests.report import scenes
from tests.report.conftest import Reader, Watched
from tests.report.helpers import with_changes

LIVE = ".run-live .run-window > svg"
Elements = list[tuple[str, list[float], str]]


def test_diagram_renders_without_errors(reader: Reader) -> None:
    with reader.opens(draw(scenes.stale_read()).page()) as watched:
        assert watched.rows("evidence") == 4
        assert watched.page.locator(".run-static").is_hidden()
        watched.page.set_viewport_size({"width": 700, "height": 700})
        watched.settle()
        assert watched.rows("evidence") == 4


def test_folded_history_is_drawn_when_it_is_opened(reader: Reader) -> None:
    html = draw(scenes.stale_read()).figure()
    figures = [check_page.Figure(Path(name), "WRONG", html, is_wrong=True) for name in "ab"]
    with reader.opens(check_page.page(figures)) as watched:
        assert watched.page.locator(LIVE).count() == 1
        watched.page.get_by_text("b: WRONG").click()
        watched.page.locator(LIVE).nth(1).wait_for()
        assert watched.rows("evidence") == 8


# Returns the class, coordinates and text of every element, for comparing two renderings.
ELEMENTS = """(selector) => [...document.querySelectorAll(`${selector} :is(path, text)`)]
  .filter((each) => !each.matches(".hit, .here, .box > *"))
  .map((each) => [each.parentNode.getAttribute("class").replace(" selected", "")
                    + `/${each.getAttribute("class")}`,
                  (each.getAttribute("d") ?? `${each.getAttribute("x")} ${each.getAttribute("y")}`),
                  each.textContent])"""


SCENES: dict[str, Callable[[], Scene]] = {
    "stale_read": scenes.stale_read,
    "lock_held_by_two": scenes.lock_held_by_two,
    "duplicate_append": scenes.duplicate_append,
    "a_part_of_many": lambda: scenes.many(400),
    "figure_8": lambda: lost_entry().picture.scene,
}


@pytest.mark.parametrize("name", SCENES)
@pytest.mark.parametrize("has_changes", [False, True])
def test_static_and_interactive_diagrams_match(
    reader: Reader, name: str, has_changes: bool
) -> None:
    diagram = draw(SCENES[name]())

    def elements(watched: Watched, selector: str) -> Elements:
        found = watched.page.evaluate(ELEMENTS, selector)
        number = re.compile(r"-?\d+(?:\.\d+)?")
        return [(look, [float(n) for n in number.findall(d)], text) for look, d, text in found]

    with reader.opens((with_changes(diagram) if has_changes else diagram).page()) as watched:
        watched.page.evaluate("document.querySelector('.run-live').style.width = '760px'")
        watched.settle()
        watched.settle()
        static = elements(watched, ".run-static > svg")
        live = elements(watched, LIVE)
        for look in ("", ".at-fault"):
            names = watched.page.locator(f".run-static .box{look}").all_text_contents()
            boxes = watched.page.locator(f".run-box{look}").all_text_contents()
            assert ["".join(name.split()) for name in names] == [
                "".join(name.split()) for name in boxes
            ]
    assert len(static) > 30
    assert [(look, text) for look, _, text in static] == [(look, text) for look, _, text in live]
    for (look, drawn, _), (_, redrawn, _) in zip(static, live, strict=True):
        assert drawn == pytest.approx(redrawn, abs=0.11), look


# ---- stepping and folds --------------------------------------------------------------------------


def counter(watched: Watched) -> str:
    return watched.page.locator(".run-counter").inner_text()


def cursor(watched: Watched) -> int:
    return int(counter(watched).split()[1]) - 1


def is_selection_in_view(watched: Watched) -> bool:
    row, window = (watched.page.locator(each).bounding_box() for each in (".here", ".run-window"))
    assert row
    assert window
    return window["y"] - 1 <= row["y"] <= window["y"] + window["height"] - row["height"] + 1


def test_only_step_buttons_are_visible_initially(reader: Reader) -> None:
    with reader.opens(draw(scenes.stale_read()).page()) as watched:
        buttons = watched.page.locator(".run-picture button:visible")
        assert buttons.all_inner_texts() == ["Start", "◂ Back", "Forward ▸"]
        assert watched.page.locator(".run-detail").is_hidden(), "no empty box"
        watched.page.locator(".run-more summary").click()
        assert buttons.last.inner_text() == "Show all"


def test_forward_and_back_step_through_the_rows(reader: Reader) -> None:
    with reader.opens(draw(scenes.stale_read()).page()) as watched:
        forward = watched.page.get_by_role("button", name="Step forward")
        watched.page.get_by_role("button", name="Start").click()
        first, future = watched.detail, watched.rows("future")
        assert future > 5
        forward.click()
        assert watched.detail != first
        assert counter(watched).startswith("event 2 of ")
        watched.page.get_by_role("button", name="Step back").click()
        assert watched.detail == first
        watched.page.locator(LIVE).focus()
        for _ in range(40):
            watched.press("ArrowDown")
        assert watched.rows("future") == 0
        assert "client c3 read version 1 of x" in watched.detail


def test_stepping_shows_the_logs_at_each_row(reader: Reader) -> None:
    with reader.opens(draw(SCENES["figure_8"]()).page()) as watched:
        watched.page.get_by_role("button", name="Start").click()
        cells = watched.page.locator(".run-detail .cell:not(.broken) text")
        seen = []
        for _ in range(60):
            watched.press("ArrowDown") if _ else watched.page.locator(LIVE).focus()
            seen.append(tuple(cells.all_text_contents()))
        assert [*dict.fromkeys(seen)][:7] == [
            *(("a t1",) * servers for servers in range(6)),
            ("a t1✓", "a t1", "a t1", "a t1", "a t1"),
        ], "the entry reaches one server after another, and then the leader applies it"


def test_stepping_moves_the_window_along(reader: Reader) -> None:
    with reader.opens(draw(scenes.many(400)).page()) as watched:
        watched.show_all()
        watched.page.get_by_role("button", name="Start").click()
        window = watched.page.locator(".run-window")
        assert window.evaluate("(each) => each.scrollHeight > 5 * each.clientHeight")
        for _ in range(60):
            watched.press("ArrowDown") if _ else watched.page.locator(LIVE).focus()
        assert window.evaluate("(each) => each.scrollTop") > 100
        assert watched.page.locator(f"{LIVE} .here").count() == 1


def test_a_fold_opens_by_click_and_by_key(reader: Reader) -> None:
    with reader.opens(draw(scenes.many(40)).page()) as watched:
        before, folds = watched.rows(), watched.rows("fold")
        watched.page.locator(f"{LIVE} .fold").first.click()
        watched.settle()
        assert watched.rows("fold") == folds - 1
        assert watched.rows() > before
        watched.page.locator(f"{LIVE} .fold").first.focus()
        watched.press("Enter")
        assert watched.rows("fold") == folds - 2


@pytest.mark.parametrize(("width", "height"), [(1280, 800), (700, 800), (390, 844)])
def test_failure_opens_at_its_end_and_fits_the_screen(
    reader: Reader, width: int, height: int
) -> None:
    diagram = draw(replace(SCENES["figure_8"](), failure=Failure(Kind.SAFETY, at_fault="n1")))
    rows = diagram.drawing.rows
    with reader.opens(diagram.page(), width) as watched:
        page = watched.page
        page.set_viewport_size({"width": width, "height": height})
        watched.settle()
        watched.settle()
        assert counter(watched) == f"event {len(rows)} of {len(rows)}"
        assert (watched.rows("found", "selected"), watched.rows("future")) == (1, 0)
        assert page.locator(".run-window").evaluate("(each) => each.scrollTop") > 0
        assert is_selection_in_view(watched)
        assert page.locator(".run-box.at-fault").get_attribute("data-lane") == str(rows[-1].src)
        assert page.evaluate("document.documentElement.scrollHeight") == height


def test_failure_that_was_noticed_late_opens_at_its_moment(reader: Reader) -> None:
    scene = SCENES["figure_8"]()
    moment = next(event.now for event in scene.events if event.kind == "send")
    diagram = draw(replace(scene, failure=Failure(Kind.SAFETY, at_fault="n1", moment=moment)))
    with reader.opens(diagram.page()) as watched:
        assert watched.rows("moment", "evidence", "selected") == 1
        assert is_selection_in_view(watched)


def test_short_diagram_does_not_scroll(reader: Reader) -> None:
    with reader.opens(draw(scenes.duplicate_append()).page(), 700) as watched:
        watched.press("ArrowLeft")
        assert watched.page.locator(".run-window").evaluate(
            "(each) => each.scrollHeight === each.clientHeight"
        )


@pytest.mark.parametrize("width", [1280, 390])
def test_step_buttons_stay_under_the_mouse(reader: Reader, width: int) -> None:
    figure = draw(SCENES["figure_8"]()).html()
    html = f'<!doctype html><meta charset=utf-8><p style="height: 50vh"></p>{figure}'
    with reader.opens(html, width) as watched:
        page = watched.page
        for name, direction in (("Step back", -1), ("Step forward", 1)):
            page.evaluate("scrollTo(0, document.body.scrollHeight)")
            button = page.get_by_role("button", name=name)
            button.hover()
            place, first = button.bounding_box(), cursor(watched)
            for step in range(1, 13):
                page.mouse.down()
                page.mouse.up()
                watched.settle()
                assert button.bounding_box() == place
                assert cursor(watched) == first + direction * step
                assert is_selection_in_view(watched)


@pytest.mark.parametrize("part", [".run-title", ".run-box", ".run-steps button", f"{LIVE} .fold"])
def test_arrow_keys_work_after_a_click_in_the_figure(reader: Reader, part: str) -> None:
    html = f"<!doctype html><meta charset=utf-8>{draw(scenes.many(40)).html()}"
    with reader.opens(html) as watched:
        watched.page.locator(part).first.click()
        watched.press("ArrowRight")
        watched.press("ArrowRight")
        before = cursor(watched)
        watched.press("ArrowLeft")
        assert cursor(watched) == before - 1


def test_arrow_keys_work_at_once_but_not_in_a_filter(reader: Reader) -> None:
    with reader.opens(draw(scenes.stale_read()).page()) as watched:
        last = cursor(watched)
        watched.press("ArrowLeft")
        assert cursor(watched) == last - 1
        watched.page.locator(".run-more summary").click()
        watched.page.get_by_role("combobox", name="key").focus()
        watched.press("ArrowUp")
        assert cursor(watched) == last - 1


def test_stepping_into_a_fold_reveals_one_event(reader: Reader) -> None:
    with reader.opens(draw(scenes.many(40)).page()) as watched:
        watched.page.get_by_role("button", name="Start").click()
        before = watched.rows() - watched.rows("fold")
        for _ in range(3):
            watched.press("ArrowRight")
        assert watched.rows() - watched.rows("fold") == before + 3
        assert watched.page.locator(f"{LIVE} .row.selected").get_attribute("data-row") == "3"


def test_click_shows_message_body(reader: Reader) -> None:
    with reader.opens(draw(scenes.stale_read()).page(), 390, has_touch=True) as watched:
        watched.page.locator(f"{LIVE} .evidence.reply").first.tap()
        assert "c1: ① get → b, version 2" in watched.detail
        assert '"version": 2' in watched.detail


def test_filters_get_their_keys(reader: Reader) -> None:
    with reader.opens(draw(scenes.stale_read()).page()) as watched:
        watched.show_all()
        menu = watched.page.get_by_role("combobox", name="key")
        for key, value in ("ArrowDown", "x"), ("ArrowUp", ""), ("y", "y"):
            menu.press(key)
            assert menu.input_value() == value


def test_filters_keep_matching_rows(reader: Reader) -> None:
    with reader.opens(draw(scenes.stale_read()).page()) as watched:
        watched.show_all()
        everything = watched.rows()
        watched.page.get_by_role("combobox", name="key").select_option("y")
        watched.settle()
        assert 0 < watched.rows() < everything
        assert watched.rows("evidence") == 0
        watched.page.get_by_role("combobox", name="key").select_option("")
        watched.page.get_by_role("combobox", name="client or node").select_option("client c2")
        watched.settle()
        assert 0 < watched.rows() < everything


# ---- everywhere ----------------------------------------------------------------------------------


@pytest.mark.parametrize("name", ["stale_read", "lock_held_by_two", "duplicate_append"])
@pytest.mark.parametrize("script", [True, False])
def test_a_phone_shows_it_without_scrolling_sideways(
    reader: Reader, name: str, script: bool
) -> None:
    html = draw(getattr(scenes, name)()).page()
    with reader.opens(html, 390, java_script_enabled=script) as watched:
        width = watched.page.locator("html").bounding_box()
        assert width is not None
        assert width["width"] == 390
        if script:
            assert watched.page.evaluate("document.documentElement.scrollWidth") == 390


# Returns the contrast of each text with its background (WCAG 2.2, section 1.4.3).
CONTRAST = """() => {
  const channel = (v) => (v /= 255) <= 0.04045 ? v / 12.92 : ((v + 0.055) / 1.055) ** 2.4;
  const rgb = (colour) => colour.match(/[\\d.]+/g).map(Number);
  const light = ([r, g, b]) => 0.2126 * channel(r) + 0.7152 * channel(g) + 0.0722 * channel(b);
  const clear = (colour) => colour === "none" || (rgb(colour)[3] ?? 1) === 0;
  const behind = (each) => {
    if (each.tagName === "text") {
      const bar = each.parentNode.matches("g.operation, g.band") && each.parentNode.querySelector("path");
      if (bar && !clear(getComputedStyle(bar).fill)) return getComputedStyle(bar).fill;
    }
    for (let at = each; at; at = at.parentElement) {
      const colour = getComputedStyle(at).backgroundColor;
      if (!clear(colour)) return colour;
    }
    return "rgb(255, 255, 255)";
  };
  const own = (each) => [...each.childNodes].some((node) => node.nodeType === 3 && node.data.trim());
  return [...document.querySelectorAll(".run-page *")]
    .filter((each) => own(each) && each.getClientRects().length)
    .filter((each) => !each.matches("script, style, title, option"))
    .map((each) => {
      const style = getComputedStyle(each);
      const colour = each.tagName === "text" ? style.fill : style.color;
      const [a, b] = [light(rgb(colour)), light(rgb(behind(each)))].sort((x, y) => y - x);
      return [each.textContent.slice(0, 40), (a + 0.05) / (b + 0.05)];
    });
}"""


def contrasts(watched: Watched) -> list[tuple[str, float]]:
    watched.page.locator(".run-more summary").click()
    found: list[Any] = watched.page.evaluate(CONTRAST)
    return [(text, ratio) for text, ratio in found]


@pytest.mark.parametrize("scheme", ["light", "dark"])
@pytest.mark.parametrize("name", ["stale_read", "lock_held_by_two"])
def test_text_has_contrast(reader: Reader, scheme: str, name: str) -> None:
    with reader.opens(draw(getattr(scenes, name)()).page(), color_scheme=scheme) as watched:
        found = contrasts(watched)
    assert len(found) > 40
    assert [(text, ratio) for text, ratio in found if ratio < 4.5] == []


PAPER = "getComputedStyle(document.querySelector('.run-picture')).backgroundColor"


def test_enclosing_theme_overrides_system_setting(reader: Reader) -> None:
    html = draw(scenes.stale_read()).page()
    papers = {}
    for theme in ("", "light", "dark"):
        for scheme in ("light", "dark"):
            themed = html.replace("<html", f'<html data-theme="{theme}"' if theme else "<html", 1)
            with reader.opens(themed, color_scheme=scheme) as watched:
                papers[theme, scheme] = watched.page.evaluate(PAPER)
    assert papers["", "light"] != papers["", "dark"]
    assert papers["light", "light"] == papers["light", "dark"] == papers["", "light"]
    assert papers["dark", "light"] == papers["dark", "dark"] == papers["", "dark"]


def test_diagrams_on_one_page_are_independent(reader: Reader) -> None:
    pictures = [
        draw(scene()).html()
        for scene in (scenes.stale_read, scenes.duplicate_append, scenes.stale_read)
    ]
    with reader.opens(f"<!doctype html><meta charset=utf-8>{''.join(pictures)}") as watched:
        page = watched.page
        assert page.locator("figure[data-live]").count() == 3
        drawings = page.locator(LIVE)
        before = [drawings.nth(n).inner_html() for n in range(3)]
        drawings.nth(0).focus()
        page.locator("figure").nth(0).get_by_role("button", name="Step back").click()
        watched.press("ArrowLeft")
        watched.settle()
        after = [drawings.nth(n).inner_html() for n in range(3)]
        assert after[0] != before[0]
        assert after[1:] == before[1:]


def test_a_notebook_shows_it_in_a_frame_of_its_own(reader: Reader) -> None:
    cells = draw(scenes.stale_read())._repr_html_() + draw(scenes.duplicate_append())._repr_html_()
    with reader.opens(
        f"<!doctype html><meta charset=utf-8><style>path {{ display: none; }}</style>{cells}"
    ) as watched:
        watched.trouble[:] = [message for message in watched.trouble if message != "about:srcdoc"]
        watched.page.locator("iframe").nth(1).scroll_into_view_if_needed()
        for number, title in enumerate(("test_reads_are_never_stale", "test_appends_happen_once")):
            frame = watched.page.frame_locator("iframe").nth(number)
            assert title in frame.locator(".run-title").inner_text()
            assert frame.locator(".run-live .evidence path").first.is_visible()
        assert watched.page.locator("figure").count() == 0
        watched.trouble[:] = [message for message in watched.trouble if message != "about:srcdoc"]


def test_static_svg_is_shown_without_scripts(reader: Reader) -> None:
    with reader.opens(draw(scenes.stale_read()).page(), java_script_enabled=False) as watched:
        assert watched.page.locator(".run-static > svg .evidence").first.is_visible()
        assert watched.page.locator(".run-live").is_hidden()


def test_print_shows_the_static_drawing(reader: Reader) -> None:
    with reader.opens(draw(scenes.stale_read()).page()) as watched:
        watched.page.emulate_media(media="print")
        assert watched.page.locator(".run-static > svg .evidence").first.is_visible()
        assert watched.page.locator(".run-live").is_hidden()


def test_no_animations(reader: Reader) -> None:
    with reader.opens(draw(scenes.stale_read()).page()) as watched:
        watched.page.get_by_role("button", name="Step forward").click()
        assert watched.page.evaluate("document.getAnimations().length") == 0


def test_ten_thousand_messages_stay_smooth(reader: Reader) -> None:
    with reader.opens(draw(scenes.many(10_000)).page()) as watched:
        assert watched.rows() < 30
        watched.show_all()
        assert watched.rows() < 150, "of a long run, only what is in view is drawn"
        height = watched.page.locator(LIVE).get_attribute("height")
        assert float(height or 0) > 100_000
        watched.page.locator(".run-window").evaluate("(each) => { each.scrollTop = 50_000; }")
        watched.settle()
        assert 10 < watched.rows() < 150
