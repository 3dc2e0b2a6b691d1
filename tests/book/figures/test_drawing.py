"""Illustrations are drawn to scale, and their labels stay text."""

import pytest
from bs4 import BeautifulSoup

from book.figures.drawing import captioned, panels
from book.figures.steps import Step, steps
from book.figures.timeline import Span, instant, timeline


def parsed(figure):
    return BeautifulSoup(figure.html, "html.parser")


def test_spans_are_drawn_to_scale():
    first, second = parsed(timeline({"a": [Span(10, 20)], "b": [Span(20, 50)]}, "s"))("rect")
    assert float(second["width"]) == pytest.approx(3 * float(first["width"]), abs=0.2)
    assert float(second["x"]) == pytest.approx(float(first["x"]) + float(first["width"]), abs=0.2)


def test_only_neighboring_labels_get_separate_rows():
    lane = [instant(0, "sends"), instant(1, "crashes"), instant(100, "restarts")]
    y = {label.text: label["y"] for label in parsed(timeline({"a": lane}, "s"))("text")}
    assert y["sends"] == y["restarts"] != y["crashes"]


def test_only_a_changed_state_is_bold():
    rows = [Step("start", {"a": 1, "b": 2}), Step("write", {"a": 1, "b": 3})]
    assert [box.text for box in parsed(steps(rows)).select(".bold")] == ["3"]


def test_markup_in_labels_stays_text():
    words = '"><img src=x>'
    frames = {
        words: steps([Step(words, {words: words})]),
        "time": timeline({words: [instant(0, words)]}, words, [Span(0, 1, words)]),
    }
    page = parsed(captioned(words, panels(frames), words))
    assert page("img") == []
    assert page.text.count(words) == 10
