"""Recorded state in diagrams and figures, as data and in a real browser."""

import asyncio
from dataclasses import replace

import pytest

from autograder.base.failure import Failure, Kind
from autograder.course.class_report.anonymize import Anonymizer
from autograder.report.diagram import draw
from autograder.report.states.page_data import Position, page_data
from book.figures import run

SITES = ("Oslo", "Perth")
MARKUP = "<img src=x onerror=alert(1)></script>"


async def two_posts(cluster):
    oslo, _ = [await cluster.start("causal/forum.py:Fifo", id, SITES) for id in SITES]
    cluster.note("a note", "at the time of the first post")
    for text in ("first", MARKUP):
        await cluster.ask(oslo, "publish", text)
        await asyncio.sleep(0.01)
    raise AssertionError("Perth is wrong")


@pytest.fixture(scope="module")
def figure():
    return run(two_posts, show=["page"]).picture


@pytest.fixture(scope="module")
def diagram(figure):
    return draw(replace(figure.scene, fields=(), failure=Failure(Kind.SAFETY, at_fault="Perth")))


def test_a_figure_shows_each_change_at_the_event_that_made_it(figure):
    changed = [(row.text, *row.changes) for row in figure.drawing.rows if row.changes]
    assert len(changed) == 4
    assert changed[0] == ("the test calls publish('first')", (0, "page = ['first']"))
    assert changed[1][0].startswith("post")
    assert changed[1][1:] == ((1, "page = ['first']"),)
    assert "delivered" not in figure.drawing.states["texts"]


def test_a_figure_cannot_name_a_field_that_does_not_exist():
    with pytest.raises(LookupError, match="no node has a field named 'pages'"):
        run(two_posts, show=["pages"]).figure()


def test_a_small_page_keeps_the_last_steps(figure):
    states = figure.scene.states
    data = page_data(states, [Position(0, 0), Position(len(states.steps) - 1)], limit=300)
    assert data["rows"][:2] == [-1, -1]
    assert data["rows"][2] == len(data["steps"]) - 1
    assert f"['first', {MARKUP!r}]" in data["texts"]


def test_the_class_report_has_no_state(figure):
    drawing = Anonymizer(frozenset()).drawing(figure.drawing)
    assert drawing.states is None
    assert not any(row.changes for row in drawing.rows)


@pytest.mark.parametrize("width", [1280, 390])
def test_a_field_leads_to_its_changes_and_can_be_pinned(reader, diagram, width):
    with reader.opens(diagram.page(), width) as watched:
        page = watched.page
        step, box = page.locator(".state-step"), page.locator(".run-box.at-fault .run-fields")
        assert page.locator(".state-tabs [aria-pressed=true]").inner_text() == "Perth"
        page.locator(".state-tree .state-value", has_text="page =").click()
        assert "ran receive (causal/forum.py:" in step.inner_text()
        assert f"page[1] = {MARKUP!r}" in step.inner_text()
        assert "self.page.append(post.text)" in step.inner_text()
        page.get_by_role("button", name="Earlier").click()
        assert "page[0] = 'first'" in step.inner_text()
        assert "first" in page.locator(".run-detail").inner_text()
        assert box.locator("[title='page = [\\'first\\']'].changed").count() == 1
        page.get_by_role("button", name="Pin page").click()
        assert box.locator("[title^=page]").count() == 0
        page.get_by_role("button", name="Pin page").click()
        assert page.locator(".run-fields [title^=page]").count() == 2
        assert page.locator("img").count() == 0
        assert page.evaluate("document.documentElement.scrollWidth") <= width
