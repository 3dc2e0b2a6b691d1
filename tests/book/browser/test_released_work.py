"""Work that a reader saved or shared on the pages of a release still opens."""

from __future__ import annotations

import json
import re
from pathlib import Path
from zipfile import ZipFile

import pytest

from autograder.base.catalog import LABS
from autograder.cluster.runner.decorators import cite_rules
from autograder.grading.tests import list_tests
from tests.book.figures.samples import opened
from tests.book.figures.test_puzzles import PROMPT, figure, follow
from tests.book.session import WIDE, open_session
from tests.book.workspace import KV_FILES, PROGRESS_FILE, SERVER
from tests.upgrades.archives import extract


@pytest.fixture
def saved(tmp_path: Path) -> Path:
    return extract("ca305d57.tar.xz", tmp_path / "release") / "browser"


@pytest.fixture
def workspace_data(tmp_path: Path) -> Path:
    return extract("2e497e52.tar.xz", tmp_path / "release") / "browser"


def test_saved_code_results_and_progress_are_restored(tab, saved, tmp_path):
    storage = json.loads((saved / "local_storage.json").read_bytes())
    tab.open("intro.html")
    tab.page.evaluate("(items) => { Object.assign(localStorage, items); }", storage)
    tab.open("kv_lab.html")
    assert "8 of " in tab.text(".live-progress")
    tab.page.get_by_role("link", name="Open the workspace").click()
    tab.editor.wait_for()
    files = {f"labs/{file}": storage[f"course/{file}"] for file in KV_FILES}
    assert tab.export(tmp_path / "work.zip") == files
    assert tab.page.locator("#checklist .score").all_inner_texts()[:2] == ["5/5 ✓", "3/12"]
    assert tab.text("#summary") == "This step: 3 of 12 tests passed"  # and none is old
    current = {test.name: test for test in list_tests(LABS["kv"], optional=True)}
    results = json.loads(storage["course-records/results/kv:losses"])["tests"]
    for test in sorted(results, key=lambda result: current[result["name"]].is_hardening):
        is_hardening = current[test["name"]].is_hardening
        if is_hardening:
            tab.page.evaluate("location.hash = 'optional-hardening'")
        tab.select(test["name"])
        shown = tab.page.locator("#details").text_content()
        assert current[test["name"]].promise.replace("`", "") in shown
        assert test["observed"] in shown
        assert ("optional" if is_hardening else f"{test['max_points']} point") in shown
        linked = " ".join(tab.page.locator("#details .help button").all_inner_texts())
        rules = cite_rules(current[test["name"]].function, "kv")
        assert re.findall(r"Rule (\d+)", linked) == re.findall(r"\d+", rules)
        assert tab.page.locator("#details .observed").count() == (test["verdict"] == "FAIL")


def test_shared_puzzle_links_still_win(reader, saved):
    links = json.loads((saved / "puzzle_links.json").read_bytes())
    figures = [figure(link.split("-")[1]) for link in links]
    with opened(reader, *figures, reduced_motion="reduce") as watched:
        prompts = watched.page.locator(PROMPT).all()
        for (link, result), prompt in zip(links.items(), prompts, strict=True):
            follow(watched.page, link)
            assert prompt.text_content().startswith(result.partition(",")[0]), link


def test_a_workspace_and_puzzle_scores_are_restored(tab, workspace_data, tmp_path):
    storage = json.loads((workspace_data / "local_storage.json").read_bytes())

    def records(prefix):
        keys = sorted(key for key in storage if key.startswith(f"course-records/{prefix}"))
        assert keys
        return [json.loads(storage[key]) for key in keys]

    page = tab.page
    tab.open("puzzles.html")
    page.evaluate("(items) => { Object.assign(localStorage, items); }", storage)
    page.reload()
    marks = " ".join(page.locator(".puzzle-solved").all_inner_texts())
    assert sorted(map(int, re.findall(r"(\d+) fault", marks))) == sorted(records("puzzles/"))

    tab.enter("kv.html")
    assert tab.text("#step h2").startswith("Step 2")
    still_counted = {*records("progress/kv")[0]} & {test.name for test in list_tests(LABS["kv"])}
    assert tab.text("#progress").startswith(f"{len(still_counted)} of ")
    width = page.locator(".divider[data-side=left]").get_attribute("aria-valuenow")
    assert int(width) > records("panes")[0]["left"] == 26, "the old default is too narrow now"
    files = {f"labs/{file}": storage[f"course/{file}"] for file in KV_FILES}
    assert tab.export(tmp_path / "work.zip") == files
    (failure,) = records("results/kv#test_lost_reply")[0]["tests"]
    tab.select("test_lost_reply")
    assert failure["observed"] in page.locator("#details .observed").text_content()
    assert "This result is old" not in tab.text("#details")

    tab.click("server.py")
    tab.click("Versions")
    versions = [key for key in sorted(storage, reverse=True) if key.endswith(f" {SERVER}")]
    assert len(versions) == 2
    for index, key in enumerate(versions):
        page.select_option("dialog select", index=index)
        assert page.text_content("dialog .preview") == json.loads(storage[key])["text"]


def test_an_exported_zip_is_imported(tab, workspace_data, tmp_path):
    storage = json.loads((workspace_data / "local_storage.json").read_bytes())
    tab.enter("kv.html")
    tab.upload({"my-labs.zip": (workspace_data / "my-labs.zip").read_bytes()})
    tab.click("Import selected files")
    files = {f"labs/{file}": storage[f"course/{file}"] for file in KV_FILES}
    assert tab.export(tmp_path / "work.zip") == files


@pytest.mark.parametrize("source", ["local_storage.json", "my-labs.zip"])
def test_passes_are_restored_with_their_code(tab, source, tmp_path):
    def work(archive):
        with ZipFile(archive) as zipped:
            passes = json.loads(zipped.read(PROGRESS_FILE))["passes"]["kv"]
            return zipped.read(f"labs/{SERVER}"), passes

    released = extract("ba1f809d.tar.xz", tmp_path / "release") / "browser"
    data = (released / source).read_bytes()
    tab.enter("kv.html")
    if source == "my-labs.zip":
        tab.upload({source: data})
        tab.click("Import selected files")
    else:
        tab.page.evaluate("(items) => { Object.assign(localStorage, items); }", json.loads(data))
        tab.enter("kv.html")
    tab.export(tmp_path / "work.zip")
    assert work(tmp_path / "work.zip") == work(released / "my-labs.zip")


def test_challenges_and_solutions_open_on_their_pages(browser, address, workspace_data):
    with open_session(browser, address, WIDE, reduced_motion="reduce") as session:
        for name, shared in json.loads((workspace_data / "links.json").read_bytes()).items():
            puzzle, score = session.page.locator(f"#puzzle-{name}"), f"{shared['faults']} fault"
            session.open(shared["challenge"])
            puzzle.locator(".puzzle-challenge", has_text=score).wait_for()
            session.open(shared["solution"])
            puzzle.locator(PROMPT, has_text=shared["result"].partition(",")[0]).wait_for()
