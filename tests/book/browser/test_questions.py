"""A question's "Try it here" button opens the cells that the question links to."""

from __future__ import annotations

import re

from book.tooling.cache_key import CELL
from tests.book.session import PYTHON_TIMEOUT, Session
from tests.book.site import BOOK, chapters

NAME = re.compile(r"\btry-[\w-]+")
ATTRIBUTES = re.compile(r"\{\.try-.*?\}")
# Docutils would rewrite a class that has capitals or underscores.
LINK = re.compile(r"^\d+\. (\{(?: ?\.try(?:-[a-z0-9]+)+)+\})$", re.MULTILINE)
QUESTIONS = re.compile(r"^## Questions\n.*?(?=^## |\Z)", re.MULTILINE | re.DOTALL)
TAGS = re.compile(r"^:tags: .*", re.MULTILINE)
NOT_EDITABLE = re.compile("skip-execution|remove-cell|remove-input")


def test_every_link_resolves_to_exactly_one_cell() -> None:
    """Links begin a numbered question, and no cell has a tag that no question uses."""
    linked_pages = []
    for page in chapters():
        text = (BOOK / f"{page}.md").read_text(encoding="utf-8")
        links = LINK.findall("".join(QUESTIONS.findall(text)))
        assert links == ATTRIBUTES.findall(text), f"{page} has a misplaced or malformed link"
        tags = [line for cell in CELL.findall(text) for line in TAGS.findall(cell)]
        targets = [
            name for line in tags if not NOT_EDITABLE.search(line) for name in NAME.findall(line)
        ]
        assert sorted(targets) == sorted(set(NAME.findall(" ".join(links)))), page
        if links:
            linked_pages.append(page)
    assert "causal" in linked_pages


def test_no_answer_counts_the_failing_tests() -> None:
    """Such a count becomes stale whenever a suite changes."""
    count = re.compile(r"(?i)\b(?:\d+|one|two|three|four|five|six) tests? (?:in `\w+` )?fail")
    for page in chapters():
        questions = "".join(QUESTIONS.findall((BOOK / f"{page}.md").read_text(encoding="utf-8")))
        assert count.findall(" ".join(questions.split())) == [], page


def test_question_opens_its_cell_and_not_the_definition_of_run(session: Session) -> None:
    session.open("causal.html")
    question = session.page.locator("#questions > ol > li").first
    session.press("Try it here")
    session.wait_for("Done.")
    code = question.get_by_role("textbox").inner_text()
    assert code.startswith("QUESTION, REPLY = ")
    session.write("This cell", 'run(question_and_reply, "Causal", delays=())')
    question.get_by_role("button", name="Run", exact=True).click()
    output = question.locator(".live-output", has_text="Perth shows []")
    output.wait_for(timeout=PYTHON_TIMEOUT)


def test_question_with_two_links_runs_both_cells(session: Session) -> None:
    session.open("own_system.html")
    question = session.page.locator("#questions > ol > li").first
    session.press("Try it here")
    session.wait_for("Done.")
    assert question.get_by_role("textbox").inner_text().startswith("LOG = ")
    assert "FAIL" in question.locator(".live-output").inner_text()
