"""A lab's page: the reader's mode, the clauses of its rules, and its folded handout."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from autograder.base.catalog import BUILT_IN, GIVEN, LABS
from autograder.base.steps import STEPS_FILE, steps_of
from autograder.course.stubs.guidance import APPROACH_TITLES
from autograder.grading.handout_rules import rules_in
from tests.book.browser.workspace.test_pages import IS_IN_VIEW, described
from tests.book.session import PHONE, open_session

GUIDED, DESIGN = "Guided", "Design it yourself"
STEP = "section[id^=step-1]"
# Records the position of the switch, and whether the first approach is displayed, once that is parsed.
WATCH_LOAD = """new MutationObserver((_, observer) => {
  const approach = document.querySelector("div.approach");
  if (!approach) return;
  window.atFirst = [document.querySelector(".mode-switch").offsetTop, approach.checkVisibility()];
  observer.disconnect();
}).observe(document, { childList: true, subtree: true })"""
DENY_STORAGE = """Storage.prototype.getItem = Storage.prototype.setItem = (key) => {
  if (key.endsWith("course-mode")) throw new DOMException("denied");
  return null;
}"""


def shown(page, selector):
    return [text.strip() for text in page.locator(f"{selector}:visible").all_inner_texts()]


def downloaded(page, name):
    with page.expect_download() as download:
        page.get_by_role("link", name=name).click()
    return download.value.suggested_filename, Path(download.value.path()).read_text("utf-8")


@pytest.mark.parametrize("lab", BUILT_IN)
def test_every_page_has_one_switch_and_both_forms_of_each_approach(site, lab):
    pages = [site.pages[name] for name in {step.page for step in steps_of(LABS[lab])}]
    for page in (*pages, site.page(f"workspace-{lab}")):
        assert len(page.select(".mode-switch")) == 1
    approaches = [each for page in pages for each in page.select("div.approach")]
    assert len(approaches) == (GIVEN / lab / STEPS_FILE).read_text("utf-8").count('"approach":')
    for approach in approaches:
        hint = next(each for each in approach.find_next_siblings("details") if "Hint:" in each.text)
        assert hint.get_text().split() == ["Hint:", "the", "approach", *approach.text.split()[1:]]


def test_design_mode_folds_the_rest_of_a_section_after_a_spoiler(tab):
    tab.open("lock.html")
    page = tab.page
    solution = page.get_by_text("So instead of a flag")
    assert (solution.is_visible(), shown(page, ".spoiler")) == (True, [])
    page.get_by_label(DESIGN).check()
    assert not solution.is_visible()
    assert page.get_by_text("so they have to poll").is_visible()
    page.get_by_text("solves step 2 of the lab").click()
    assert solution.is_visible()


def test_each_step_shows_its_commands_once_except_in_the_workspace(site):
    for lab in LABS.values():
        for page in {step.page for step in steps_of(lab)}:
            lines = [each.get_text() for each in site.pages[page].select(".terminal-commands")]
            names = [re.search(rf"pytest labs/{lab.name} --step (\w[\w.]*\b)", s)[1] for s in lines]
            assert names == [step.name for step in steps_of(lab) if step.page == page]
            assignment = "warm-up" if page == "gossip_begin" else lab.name
            assert f"autograder next {assignment} --watch" in lines[0]
        assert "In a terminal:" not in str(described(site, lab.name)["steps"])


def test_the_mode_moves_the_approach_folds_the_notes_and_selects_the_notebook(tab):
    page = tab.page
    tab.open("lock_lab.html")
    assert page.get_by_label(GUIDED).is_checked()
    for label, mode, hint in ((DESIGN, "design", "the approach"), (GUIDED, "guided", "a question")):
        page.get_by_label(label).check()
        assert shown(page, f"{STEP} .approach-label") == ["Approach"] * (mode == "guided")
        assert shown(page, f"{STEP} summary:has-text('Hint:')")[0] == f"Hint: {hint}"
        assert ("ticket lock" in tab.text("#after-you-pass")) == (mode == "guided")
        assert tab.text("#after-you-pass").count("After you pass") == 1
        name, notebook = downloaded(page, "lock.ipynb")
        assert name == "lock.ipynb"
        assert [each for each, title in APPROACH_TITLES.items() if f">{title}<" in notebook] == [
            mode
        ]


def test_open_tabs_and_later_pages_share_the_mode_without_a_flash(tab):
    tab.enter("lock.html")
    assert shown(tab.page, "#step .approach-label") == ["Approach"]
    with tab.page.context.new_page() as book:
        book.add_init_script(WATCH_LOAD)
        book.goto(f"{tab.address}lock_lab.html")
        book.get_by_label(GUIDED).press("ArrowRight")
        tab.page.locator("#step .approach-label").wait_for(state="hidden")
        assert shown(tab.page, "#step .hint > summary")[:2] == ["The approach", "A question"]
        book.reload()
        book.get_by_role("link", name="Open the workspace").wait_for()
        top = book.locator(".mode-switch").evaluate("each => each.offsetTop")
        assert book.evaluate("atFirst") == [top, False]
        tab.page.get_by_label(GUIDED).check()
        book.locator(f"{STEP} .approach-label").wait_for()


@pytest.mark.parametrize("has_scripts", [True, False])
def test_the_switch_works_without_storage_or_scripts(browser, address, has_scripts):
    with open_session(browser, address, PHONE, java_script_enabled=has_scripts) as session:
        session.page.add_init_script(DENY_STORAGE)
        session.open("lock_lab.html")
        assert shown(session.page, f"{STEP} .approach-label") == ["Approach"]
        session.page.get_by_label(DESIGN).check()
        assert shown(session.page, ".approach-label") == []


def test_a_rule_shows_some_clauses_and_counts_the_others(site):
    handout = (GIVEN / "mapreduce/README.md").read_text("utf-8")
    clauses = {rule.label: [*rule.clauses] for rule in rules_in(handout)}
    titles = set()
    for rule in site.pages["mapreduce_lab"].select(".step-rule"):
        found = [each.text.removesuffix(".") for each in rule.select("ul > li strong:first-child")]
        if expected := clauses[rule.summary.text.strip()]:
            assert sorted(found) == sorted(expected)
        for fold in rule.select(".other-clauses:not([open])"):
            number, title = fold.summary.text.split(maxsplit=1)
            assert int(number) == len(fold.select("ul > li"))
            assert title.startswith("more") == (int(number) < len(expected))
            titles.add(re.sub(r"s?\s*$", "", title))
    assert titles == {"special case", "more special case"}


@pytest.mark.parametrize("anchor", ["lock-handout", "handout", "budgets", "tests-and-points"])
def test_a_released_link_opens_its_fold(tab, anchor):
    tab.open(f"lock_lab.html#{anchor}")
    fold = ".handout-tests" if anchor == "tests-and-points" else ".handout"
    tab.page.locator(f"details{fold}[open]").wait_for()
    target = ":target:not(details), :target > summary"
    tab.page.wait_for_function(IS_IN_VIEW, arg=tab.page.query_selector(target))


def test_the_handout_is_folded_until_it_is_linked_to_or_printed(tab):
    page, folds = tab.page, "details:is(.handout, .handout-tests)[open]"
    tab.open("lock_lab.html")
    assert page.locator(folds).count() == 0
    for event, count in (("beforeprint", 2), ("afterprint", 0)):
        page.evaluate("(type) => dispatchEvent(new Event(type))", event)
        assert page.locator(folds).count() == count
    for _ in range(2):  # the second click doesn't change the address
        page.locator("details.handout").evaluate("fold => (fold.open = false)")
        page.locator("article a[href='#lock-handout']").first.click()
        page.locator("details.handout[open]").wait_for()
    assert downloaded(page, "limits on memory")[0] == "LIMITS.md"
