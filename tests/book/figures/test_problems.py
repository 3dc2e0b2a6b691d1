"""The practice page generates new variants in the browser."""

from __future__ import annotations

from typing import TYPE_CHECKING

from bs4 import BeautifulSoup

from autograder.exam.generators import GENERATORS
from book.figures.problems import variant
from tests.book.session import PYTHON_TIMEOUT, Session

if TYPE_CHECKING:
    pass


def test_one_press_shows_a_new_variant_with_a_folded_answer(session: Session) -> None:
    session.open("problems.html")
    page = session.page
    assert page.get_by_role("button", name="New variant").count() == len(GENERATORS)
    cell = page.locator(".cell:has([data-problem=history])")
    for fraction, seed in ((0.5, 500_000), (0.25, 250_000)):
        page.evaluate(f"() => {{ Math.random = () => {fraction}; }}")
        cell.get_by_text("Answer", exact=True).click()
        cell.get_by_role("button", name="New variant").click()
        cell.get_by_text(f"Variant {seed}.").wait_for(timeout=PYTHON_TIMEOUT)
        expected = BeautifulSoup(variant("history", seed).html, "html.parser").get_text()
        assert cell.locator(".exam-problem").text_content() == expected
        assert cell.locator(".exam-problem details[open]").count() == 0
