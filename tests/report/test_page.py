"""The HTML grade report."""

from __future__ import annotations

import dataclasses
import re

import msgspec

from autograder.base.verdict import Function, Grade, LabVerdict, Line, TestVerdict, Verdict
from autograder.report.code_text import format_excerpt
from autograder.report.diagram import Scene, draw
from autograder.report.page import grade_page
from autograder.report.render.diagram_data import MAX_EMBEDDED_EVENTS
from autograder.report.summary import undecided_suffix
from tests.report import scenes
from tests.report.conftest import Reader


def verdict(scene: Scene, found: Verdict = Verdict.FAIL, evidence: str = "") -> TestVerdict:
    points = 3 if found is Verdict.PASS else 0
    seen = "" if found is Verdict.PASS else evidence or scene.seen
    return TestVerdict(
        scene.title, points, 3, found, scene.promise, seen, 1, scene.command, 1.0, 1.0
    )


def named(title: str) -> Scene:
    return dataclasses.replace(scenes.stale_read(), title=title)


def report() -> str:
    stale, lock = scenes.stale_read(), scenes.lock_held_by_two()
    tests = [
        verdict(named("test_that_passes"), Verdict.PASS), verdict(stale), verdict(lock),
        verdict(named("test_like_the_first")),
        verdict(named("test_undecided"), Verdict.UNKNOWN, "our fault: x"),
    ]  # fmt: skip
    grade = Grade("submissions/one", [LabVerdict("kv", 3, 15, tests)], ["kv/clerk.py is missing"])
    return grade_page(
        grade, {("kv", s.title): draw(s, MAX_EMBEDDED_EVENTS).figure() for s in (stale, lock)}
    )


def test_page_includes_the_verdicts() -> None:
    page = report()
    text = re.sub(
        r"<[^>]*>", " ", re.sub(r"<(script|style|svg).*?</\1>", "", page, flags=re.DOTALL)
    )
    for expected in (
        "submissions/one", "kv/clerk.py is missing", "3 of 15 points", "3 undecided: internal error",
        "Once a value was read, no later get returns an older one.", "Also in 1 more test",
        "autograder grade solutions --lab lock --seed 3", "that passes", "our fault: x",
    ):  # fmt: skip
        assert expected in text


def test_page_describes_minimized_run() -> None:
    failed = verdict(named("test_lost"))
    minimized = msgspec.structs.replace(failed, smaller="10 messages, of 457")
    page = grade_page(Grade("labs", [LabVerdict("kv", 0, 3, [minimized])]), {})
    assert "minimized 10 messages, of 457" in page
    assert ">minimized" not in grade_page(Grade("labs", [LabVerdict("kv", 0, 3, [failed])]), {})


def test_exhausted_time_limit_is_not_an_internal_error() -> None:
    loops = verdict(named("test_last"), Verdict.UNKNOWN, "not run: the program spins in 2 tests")
    ours = verdict(named("test_late"), Verdict.UNKNOWN, "our fault: x")
    assert undecided_suffix(LabVerdict("kv", 0, 3, [loops])) == ", 3 undecided"
    assert undecided_suffix(LabVerdict("kv", 0, 3, [])) == ""
    assert undecided_suffix(LabVerdict("kv", 0, 6, [loops, ours])).startswith(
        ", 6 undecided: internal error"
    )


def test_failures_come_before_the_table() -> None:
    page = report()
    assert page.index("test_reads_are_never_stale</p>") < page.index("<table")
    assert page.count("<figure") == 2


def test_assets_are_included_once() -> None:
    page = report()
    assert page.count("<style>") == 1
    assert page.count('"use strict"') == 1


def test_every_link_of_a_page_leads_somewhere() -> None:
    page = report()
    links = set(re.findall(r'href="#([^"]*)"', page))
    assert len(links) == 4
    assert links <= set(re.findall(r'id="([^"]*)"', page))
    assert len(re.findall(r'id="', page)) == len(set(re.findall(r'id="([^"]*)"', page)))


def test_a_page_without_failures_is_a_table() -> None:
    lab = LabVerdict("kv", 3, 3, [verdict(named("test_that_passes"), Verdict.PASS)])
    page = grade_page(Grade("solutions", [lab]), {})
    assert "Problem 1" not in page
    assert "<table" in page


def test_page_fits_a_phone_and_is_interactive(reader: Reader) -> None:
    for width in (390, 1100):
        with reader.opens(report(), width) as watched:
            assert watched.page.evaluate("document.documentElement.scrollWidth") == width
            assert watched.page.locator("figure[data-live]").count() == 2


def test_only_one_failure_is_unfolded_and_the_table_opens_the_others(reader: Reader) -> None:
    with reader.opens(report(), 1366) as watched:
        page = watched.page
        assert page.locator(".run-finding:visible, table:visible").count() == 1
        page.get_by_text("All tests and rules").click()
        page.get_by_role("link", name="like the first").click()
        page.locator("[id='kv.test_like_the_first']").wait_for()


def test_code_is_unfolded_marked_and_escaped() -> None:
    lines = [Line(1, "if a<b:", True), Line(2, "    skipped()", False)]
    code = format_excerpt([Function("", "c1 ran f in lock/lock.py", tuple(lines), 1)])
    failed = msgspec.structs.replace(verdict(named("test_nested")), code=code)
    grade = Grade("labs", [LabVerdict("lock", 0, 3, [failed])])
    page = grade_page(grade, {}, advice={"lock": ["<wait>"]}, is_local=True)
    unfolded = page.partition("<body")[2].partition("<details")[0]
    assert re.findall(r"\| (.*)</mark>", unfolded) == ["if a&lt;b:"]
    assert all(text in unfolded for text in ("skipped()", "test_locks.py:", "&lt;wait&gt;"))
    assert "test_locks.py" not in grade_page(grade, {}, "ada")  # a path on the grader's machine


def test_page_names_the_student() -> None:
    """Warnings about a submission are not displayed as problems."""
    lab = LabVerdict("kv", 3, 3, [verdict(named("test_that_passes"), Verdict.PASS)])
    page = grade_page(Grade("labs", [lab]), {}, "ada", ["Only .py files were handed in."])
    assert "<h1>Grade of ada</h1><p>Only .py files were handed in.</p>" in page
    assert "problem</b>" not in page
