"""Recorded state in the book's figures, as data and in a real browser."""

import asyncio

import pytest

from autograder.course.class_report.anonymize import Anonymizer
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


def test_a_figure_shows_each_change_at_the_event_that_made_it(figure):
    changed = [(row.text, *row.changes) for row in figure.drawing.rows if row.changes]
    assert len(changed) == 4
    assert changed[0] == ("the test calls publish('first')", (0, "page = ['first']"))
    assert changed[1][0].startswith("post")
    assert changed[1][1:] == ((1, "page = ['first']"),)
    assert [field.label for field in figure.drawing.fields] == ["page", "page"]


def test_a_figure_cannot_name_a_field_that_does_not_exist():
    with pytest.raises(LookupError, match="no node has a field named 'pages'"):
        run(two_posts, show=["pages"]).figure()


def test_the_class_report_has_no_state(figure):
    drawing = Anonymizer(frozenset()).drawing(figure.drawing)
    assert not drawing.fields
    assert not any(row.changes for row in drawing.rows)


@pytest.mark.parametrize("width", [1280, 390])
def test_a_figure_shows_its_fields_at_the_selected_row(reader, figure, width):
    with reader.opens(figure.page(), width) as watched:
        page = watched.page
        oslo = page.locator(".run-box", has_text="Oslo").locator(".run-fields")
        assert oslo.text_content() == f"page['first', {MARKUP!r}]"
        page.locator(".run-live .row", has_text="publish('first')").click()
        assert oslo.locator(".changed").text_content().endswith("['first']")
        watched.press("ArrowRight")
        assert (oslo.text_content(), oslo.locator(".changed").count()) == ("page['first']", 0)
        assert page.locator("img").count() == 0
        assert page.evaluate("document.documentElement.scrollWidth") <= width
