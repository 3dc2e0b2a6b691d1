"""Work that a reader saved or shared on the pages of release ca305d57 still opens."""

from __future__ import annotations

import json
import re
from pathlib import Path

import pytest

from tests.book.figures import opened
from tests.book.test_puzzles import PROMPT, figure, follow
from tests.book.workspace import KV_FILES, open_workspace
from tests.upgrades.archives import extract


@pytest.fixture
def saved(tmp_path: Path) -> Path:
    return extract("ca305d57.tar.xz", tmp_path / "release") / "browser"


def test_saved_code_results_and_progress_are_restored(browser, address, saved, tmp_path):
    storage = json.loads((saved / "local_storage.json").read_bytes())
    with open_workspace(browser, address, python=False) as tab:
        tab.open("intro.html")
        tab.page.evaluate("(items) => { Object.assign(localStorage, items); }", storage)
        tab.open("kv_lab.html")
        assert "8 of " in tab.text(".live-progress")
        tab.page.get_by_role("link", name="Open the workspace").click()
        tab.editor.wait_for()
        files = {f"labs/{file}": storage[f"course/{file}"] for file in KV_FILES}
        assert tab.export(tmp_path / "work.zip") == files
        assert tab.page.locator("#checklist .score").all_inner_texts()[:2] == ["5/5 ✓", "3/17"]
        assert tab.text("#summary").strip() == "3 of 17 passed"  # and not "before your last edit"
        for test in json.loads(storage["course-records/results/kv:losses"])["tests"]:
            tab.page.get_by_role("button", name=f"{test['name']}, ").click()
            shown = tab.page.locator("#details").text_content()
            assert test["guarantee"].replace("`", "") in shown
            assert test["observed"] in shown
            assert f"{test['points']} of {test['max_points']} point" in shown
            linked = " ".join(tab.page.locator("#details .help button").all_inner_texts())
            assert re.findall(r"Rule (\d+)", linked) == re.findall(r"\d+", test["rule"])
            assert tab.page.locator("#details .observed").count() == (test["verdict"] == "FAIL")


def test_shared_puzzle_links_still_win(reader, saved):
    links = json.loads((saved / "puzzle_links.json").read_bytes())
    figures = [figure(link.split("-")[1]) for link in links]
    with opened(reader, *figures, reduced_motion="reduce") as watched:
        prompts = watched.page.locator(PROMPT).all()
        for (link, result), prompt in zip(links.items(), prompts, strict=True):
            follow(watched.page, link)
            assert prompt.text_content().startswith(result.partition(",")[0]), link
