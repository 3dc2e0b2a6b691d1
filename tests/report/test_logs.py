"""The log of a run, as text and as a page in a real browser."""

from __future__ import annotations

import msgspec
import pytest

from autograder.base.verdict import Verdict
from autograder.checkers.history import History
from autograder.cluster.trace import Message, Trace
from autograder.cluster.transcript import RUN_LIMIT, Transcript
from autograder.report.logs import page
from autograder.report.logs.page import log_page
from autograder.report.logs.rows import Row, all_rows
from autograder.report.logs.text import Log, log_lines
from labs.node.hosts import limits
from labs.node.hosts.control import Note
from tests.keyboard import assert_gets_every_key
from tests.report.conftest import Reader

HOSTILE = "</script><img src=x onerror=hacked(1)>"


def log_of(rows: list[Row]) -> Log:
    return Log("test_put, seed 7", "pytest labs/kv", Verdict.FAIL, HOSTILE, rows)


def long_log(lines: int) -> Log:
    kinds = ("print", "send")
    return log_of([Row(n, f"n{n % 5 + 1}", kinds[n % 2], f"line {n};") for n in range(lines)])


def test_text_interleaves_output_messages_operations_and_faults() -> None:
    transcript = Transcript(Trace(), History())
    put = Message(1, "p1", "n1", "put", 1, None, msgspec.Raw(b'{"src":"p1","body":{"type":"put"}}'))
    transcript.history.end(transcript.history.begin("c1", "put", ("x",), 1, "p1"), 9, error=0)
    transcript.history.begin("c1", "get", ("x",), 9, "p1")
    transcript.trace.add(2, "send", "p1", put)
    transcript.trace.add(3, "deliver", "n1", put)
    transcript.record("n1", [Note(5, "out", "\x1b[31mred\x07"), Note(10**30, "err", "a\nb\n")], 5)
    transcript.trace.add(4, "crash", "n1")
    transcript.trace.add(6, "cut", "", detail="n1 is isolated")
    assert [*log_lines(log_of(all_rows(transcript)))][4:] == [
        "   0.000001 c1     call    put('x')\n",
        '   0.000002 p1     send    p1->n1 #1 {"type":"put"}\n',
        '   0.000003 n1     recv    p1->n1 #1 {"type":"put"}\n',
        "   0.000005 n1     print   red\N{REPLACEMENT CHARACTER}\n",
        "   0.000005 n1     stderr  a\n",
        "   0.000005 n1     stderr  b\n",
        "   0.000005 n1     crash\n",
        "   0.000006 -      fault   begins: n1 is isolated\n",
        "   0.000009 c1     return  put('x') raised CallTimeout\n",
        "   0.000009 c1     call    get('x')\n",
    ]


def test_a_run_that_prints_too_much_returns_to_the_usual_limit() -> None:
    transcript = Transcript(Trace(), History())
    assert transcript.output_limit() > limits.OUTPUT
    transcript.record("n1", [Note(0, "out", "x" * 1024)] * (RUN_LIMIT // 1024), 0)
    assert transcript.output_limit() == limits.OUTPUT


def test_a_page_over_the_limit_omits_the_middle(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(page, "MAX_ROWS", 10)
    assert "omitted." not in log_page(long_log(10), "run.log")
    html = log_page(long_log(30), "run.log")
    assert "20 lines in the middle of the run are omitted. run.log has all of them." in html
    assert [n for n in range(30) if f"line {n};" in html] == [*range(5), *range(25, 30)]


def test_the_search_field_gets_every_key(reader: Reader) -> None:
    with reader.opens(log_page(long_log(10), "run.log")) as watched:
        assert_gets_every_key(watched.page.get_by_label("Search the log"), keeps_escape=False)


def test_a_long_page_is_searched_and_filtered_by_keyboard(reader: Reader) -> None:
    with reader.opens(log_page(long_log(100_000), "run.log")) as watched:
        tab = watched.page
        status, detail = tab.locator("#log-status"), tab.locator("#log-detail")
        assert tab.locator("#log-head b").all_inner_texts() == [
            "seconds",
            "n1",
            "n2",
            "n3",
            "n4",
            "n5",
        ]
        watched.press("/")
        tab.keyboard.type("LINE 7777")
        watched.press("Enter")
        assert status.inner_text() == "Showing 100,000 of 100,000 lines. Match 1 of 11."
        watched.press("Escape")
        watched.press("N")
        assert detail.inner_text() == "0.077779 s  n5 send line 77779;"
        watched.press("End")
        assert tab.locator("[aria-selected=true]").inner_text().endswith("line 99999;")
        assert tab.locator(".log-row").count() < 100
        for name in ("messages", "n1"):
            tab.get_by_label(name, exact=True).press("Space")
        assert status.inner_text() == "Showing 40,000 of 100,000 lines. 4 matches."
        tab.get_by_label("only matches").press("Space")
        assert tab.locator(".log-row mark").count() == 4
        tab.get_by_label("Search the log").fill("(")
        tab.get_by_label("regular expression").press("Space")
        assert status.inner_text().endswith("The regular expression is invalid.")


@pytest.mark.parametrize("scheme", ["light", "dark"])
def test_a_page_is_accessible_and_shows_markup_as_text(reader: Reader, scheme: str) -> None:
    from axe_playwright_python.sync_playwright import Axe

    kinds = ("print", "error", "send", "drop", "call", "fault", "crash", "verdict")
    html = log_page(log_of([Row(0, HOSTILE, kind, HOSTILE) for kind in kinds]), HOSTILE)
    with reader.opens(html, color_scheme=scheme) as watched:
        watched.page.get_by_label("Search the log").fill("<img")
        watched.page.get_by_role("button", name="Next").click()
        assert watched.page.locator("#log-detail").inner_text().endswith(HOSTILE)
        assert watched.page.evaluate("[window.ran, document.images.length]") == [[], 0]
        assert Axe().run(watched.page).response["violations"] == []
