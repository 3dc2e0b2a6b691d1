"""Every way through the course follows the main path, and everything else is marked as an extra."""

import json
import re
import runpy

import pytest
from bs4 import BeautifulSoup
from click.testing import CliRunner

from autograder.__main__ import autograder
from autograder.base.catalog import LABS, REPOSITORY
from autograder.base.main_path import MAIN_PATH
from autograder.course.distribution import export
from book.tooling.contents import main_path_first, reading_paths
from book.tooling.prerequisites import with_prerequisites
from tests.book.session import WIDE
from tests.book.site import contents

MIT = {"mapreduce": 1, "kv": 2, "lock": 2, "raft": 3, "replicated": 4, "shards": 5}
LABELS = [(lab, f"Lab {n}") for lab, n in MIT.items()]
LABELS += [(lab, "Extra") for lab in LABS if lab not in MIT]
PAGES = [page for stage in MAIN_PATH for page in stage.pages]


def targets(page, selector):
    return [link["href"].removesuffix(".html") for link in page.select(selector)]


def test_path_has_the_five_labs_and_only_the_chapters_that_it_needs():
    assert reading_paths(contents())[0] == ["intro", *PAGES]
    labs = [page for page in PAGES if page.endswith("_lab")]
    assert [*dict.fromkeys(page.split("_")[0] for page in labs)] == [*MIT]
    assert PAGES[PAGES.index("lock_lab") + 1] == "lease"
    assert PAGES[-2:] == ["real_store", "project"]
    assert with_prerequisites(labs + PAGES[-2:]) == set(PAGES)
    assert main_path_first(contents()) == contents()


@pytest.mark.parametrize("before", ["replicated", "project"])
def test_lab_that_is_added_as_the_guide_says_is_no_extra(tmp_path, before):
    guide = (REPOSITORY / "book/instructors_book.md").read_text("utf-8")
    [added] = re.findall(r"`(Chapter\(.*?\))`", guide)
    source = (REPOSITORY / "autograder/base/main_path.py").read_text("utf-8")
    place, file = f'Chapter("{before}"', tmp_path / "edited.py"
    file.write_text(source.replace(place, f"{added}, {place}"), "utf-8")
    edited = runpy.run_path(str(file))
    assert edited["lab_label"](LABS["twopc"]) == "Lab"
    order = [lab.name for lab in edited["in_path_order"](LABS.values())]
    assert order[order.index("twopc") - 1] == {"replicated": "raft", "project": "shards"}[before]


def test_labs_command_follows_the_path(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    output = CliRunner().invoke(autograder, ["labs"], env={"COLUMNS": "80"}).output
    assert "…" not in output
    assert re.findall(r"(?m)^(\w+)  +(.*?): .* 100$", output) == LABELS


def test_students_readmes_follow_the_path(monkeypatch):
    monkeypatch.setattr(export, "exported_files", list)
    files = export.workspace_contents([*LABS.values()])
    [readme] = (data.decode() for path, data in files.items() if path.name == "README.md")
    assert re.findall(r"(?m)^\| \[`(\w+)`.*? \| (.*?):", readme) == LABELS


def test_front_page_and_sidebar_follow_the_path(site):
    front = site.page("intro")
    assert targets(front, ".main-labs a") == [lab for lab in MIT if lab != "lock"]
    assert targets(front, ".course-map [class*=stage-] a") == PAGES
    assert targets(front, ".main-path a") == PAGES
    assert targets(front, ".bd-docs-nav a") == [*site.pages][1:]
    assert not front.select(".other-pages[open]")
    assert not set(targets(front, ".elective a")) & set(PAGES)


def test_exactly_the_extras_are_marked(site):
    marked = [name for name, page in site.pages.items() if page.select("h1 ~ .extra-note")]
    assert marked == [name for path in reading_paths(contents())[1:] for name in path]
    assert {"storage_lab", "gossip", "twopc"} <= set(marked)


def test_workspaces_lead_on_along_the_path(site):
    for name in ("first", *MIT):
        page = BeautifulSoup((site.html / f"workspace-{name}.html").read_bytes(), "html.parser")
        lab = json.loads(page.select_one("#lab").string)
        last = lab["steps"][-1]["page"].removesuffix(".html")
        assert lab["next"]["address"] == f"{PAGES[PAGES.index(last) + 1]}.html"
        assert lab["title"].startswith(f"Lab {MIT[name]}:" if name in MIT else "Warm-up")
        assert any(step["group"].startswith("Part 3D:") for step in lab["steps"]) == (
            name == "raft"
        )
    assert PAGES[0] == "gossip_begin"  # so the main button skips nothing


def test_warm_up_has_only_its_part_of_the_handout(site):
    sections = site.page("workspace-first").select("section[data-label]")
    ids = [each["id"].removeprefix("handout-") for each in sections]
    assert ids == ["echo", "unique-ids", "general-rules"]


def test_main_labs_name_their_counterparts(site):
    for lab, number in MIT.items():
        notes = site.pages[f"{lab}_lab"].select(".admonition-title")
        assert any(re.match(f"MIT.s Lab {number}", note.get_text()) for note in notes), lab


def test_sidebar_fits_one_screen_and_shows_the_progress_and_the_current_page(tab):
    saved = {"gossip": ["test_echo"], "raft": ["test_long_detours", "test_removed_long_ago"]}
    page = tab.page
    page.set_viewport_size({"width": WIDE, "height": 800})
    tab.open("project.html")  # a page without cells
    assert page.locator(".page-progress > *").count() == 0
    for lab, tests in saved.items():
        item = [f"course-records/progress/{lab}", json.dumps(tests)]
        page.evaluate("(item) => localStorage.setItem(...item)", item)
    tab.open("project.html")
    counts = page.locator(".page-progress > *").all_inner_texts()
    assert [count.split("/")[0] for count in counts] == ["1", "1"]
    assert counts[0] == "1/5 old"  # because the code that passed is unknown
    assert page.locator(".other-pages").last.bounding_box()["y"] < 780
    tab.open("syllabus.html")
    assert 0 < page.locator(".bd-docs-nav a.active").bounding_box()["y"] < 780
    tab.open("intro.html")
    assert page.locator(".main-action a").get_attribute("href") == "workspace-raft.html"
