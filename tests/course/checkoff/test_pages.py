"""Tests of the printed sheet and key."""

from __future__ import annotations

import msgspec

from autograder.base.catalog import LABS
from autograder.course.checkoff.pages import document, render_key, render_sheet
from autograder.course.checkoff.questions import EXCERPT_LINES
from autograder.course.checkoff.sheet import QUESTIONS, Evidence, Excerpt, Question, Sheet

RAFT = LABS["raft"]


def test_text_from_a_submission_is_escaped():
    text = "<img src=x>`\x1b[2J\u202e"
    question = Question(
        "Voting",
        "Suppose.",
        "Because.",
        Excerpt(text, text, [(1, text, text, text)]),
        Evidence("test_x", 1, "A guarantee.", text, ""),
    )
    for render in (render_sheet, render_key):
        page = "".join(document(text, [render(RAFT, text, Sheet([question], text))]))
        assert "&lt;img" in page
        assert not any(unsafe in page for unsafe in ("<img", "\x1b", "\u202e"))


def test_only_the_key_warns_about_wrong_code():
    stored = '{"questions": [{"topic": "Voting", "text": "Why?", "answer": "Because."}]}'
    unchecked = msgspec.json.decode(stored, type=Sheet)
    wrong = Sheet(unchecked.questions, failed_tests={"Voting": "test_x"})
    assert "not checked" in render_key(RAFT, "ada", unchecked)
    assert "fails <code>test_x" in render_key(RAFT, "ada", wrong)
    assert render_sheet(RAFT, "ada", wrong) == render_sheet(RAFT, "ada", unchecked)


def test_the_key_offers_a_spare_only_if_there_is_one():
    for number in range(1, QUESTIONS + 1):
        key = render_key(RAFT, "ada", Sheet([Question("Voting", "Why?", "Because.")] * number))
        assert ("Ask three" in key) == (number == QUESTIONS)


def test_each_of_the_longest_sheets_prints_on_one_page(browser):
    lines = [(1000, "x" * 40, "y" * 100, "z" * 40)]
    lines += [(1001 + number, "x " * 200, "", "") for number in range(EXCERPT_LINES - 1)]
    text = (
        "Suppose the marked condition on line 1000 is evaluated, but always counts as false. "
        "Which guarantee breaks, and in what scenario?"
    )
    sheet = Sheet([Question("Voting", text, "", Excerpt("raft/raft.py", "f", lines))] * QUESTIONS)
    page = browser.new_page()
    page.set_content("".join(document("", [render_sheet(RAFT, "ada", sheet)] * 2)))
    counts = [page.pdf(format=paper).count(b"/Type /Page\n") for paper in ("Letter", "A4")]
    page.close()
    assert counts == [2, 2]
