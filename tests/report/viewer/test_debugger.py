"""The code panel and the fields panel, in a real browser."""

import asyncio
from dataclasses import replace

import pytest

from autograder.report.states.edits import Edits
from autograder.report.viewer import code
from autograder.report.viewer.pages import run_page
from tests.report.viewer.relay import SOURCE, WRONG, line_of, run, scene_of
from tests.report.viewer.test_pages import opened as opened


@pytest.fixture(scope="module")
def scene(tmp_path_factory):
    return scene_of(run(tmp_path_factory.mktemp("relay")))


@pytest.fixture
def viewer(scene, opened):
    edits = Edits("3 passed", {"app/relay.py": [line_of("self.total += ")]})
    with opened(run_page("", scene, edits=edits)) as viewer:
        yield viewer


def current(viewer):
    return int(viewer.text(".debug-line.is-current .debug-number"))


def follow(viewer, name, line=None):
    """Follow a link below the current line, or below another one."""
    row = (
        viewer.page.locator(".debug-line")
        .nth((line or current(viewer)) - 1)
        .locator("+ .debug-values")
    )
    row.get_by_role("button", name=name, exact=True).click()


def select_line(viewer, text):
    viewer.page.locator(".debug-line").nth(line_of(text) - 1).click()


def test_links_lead_from_a_result_across_nodes_and_a_restart(viewer):
    assert current(viewer) == line_of("return reply.total")
    late, visited = viewer.micros, []
    for name in ("reply.total", "total from n1", "total", "where total was saved"):
        follow(viewer, name)
        visited.append(current(viewer))
    texts = "wait_for", "return Total", "int(saved)", "file.write"
    assert visited == [*map(line_of, texts)]
    assert "total = 7" in viewer.text(".debug-values.is-current")
    assert viewer.micros < late
    assert viewer.page.locator(".debug-trail li").count() == 5
    viewer.press("Back")
    viewer.page.keyboard.press("Backspace")
    assert current(viewer) == line_of("return Total")


def test_the_whole_file_shows_what_this_call_ran_and_what_changed(viewer):
    select_line(viewer, "return Total")
    assert viewer.page.locator(".debug-line code").all_text_contents() == SOURCE.splitlines()
    ran = viewer.text(".has-run code")
    assert "if request.amount:" in ran
    assert "self.save()" not in ran  # which other calls ran
    assert viewer.text(".debug-number.is-changed") == str(line_of("self.total += "))
    assert viewer.text(".debug-since") == "changed since 3 passed"


def test_a_line_goes_to_its_runs_or_says_that_it_has_none(viewer):
    select_line(viewer, "self.total += ")
    assert "ran 3 times. This is number 3." in viewer.text(".debug-remark")
    viewer.press("Earlier")
    assert "total 3 → 7" in viewer.text(".debug-values.is-current")
    select_line(viewer, "never runs")
    assert viewer.text(".debug-remark").endswith("never ran, on any node.")
    select_line(viewer, "import asyncio")
    assert viewer.text(".debug-remark").endswith("is not a statement in a function.")


def test_keys_step_by_statement_and_by_a_nodes_events(viewer):
    select_line(viewer, "return Total")
    viewer.page.keyboard.press("ArrowUp")
    assert current(viewer) == line_of("if request.amount:")
    viewer.page.keyboard.press("[")
    assert "as it restarted" in viewer.text(".debug-place")
    viewer.page.keyboard.press("[")
    assert viewer.text(".debug-place").startswith("n1 crashed")


def test_a_restart_lists_the_fields_that_came_back_different(viewer):
    select_line(viewer, "int(saved)")
    assert viewer.text(".debug-restart li b") == "requests by_amount"
    viewer.page.locator(".debug-restart").get_by_role("button", name="2", exact=True).click()
    assert current(viewer) == line_of("self.requests += 1")


def test_a_restart_before_the_recorded_fields_is_not_compared(scene, opened):
    states = replace(scene.states, recorded_from=scene.states.steps[-1].begin)
    with opened(run_page("", replace(scene, states=states))) as viewer:
        select_line(viewer, "return Total")
        assert viewer.page.locator(".debug-restart").count() == 0


def test_a_field_unfolds_has_a_history_and_goes_to_its_change(viewer):
    select_line(viewer, "self.save()")
    fields = viewer.page.locator(".debug-grid")
    assert fields.locator(".debug-history").count() >= 2
    viewer.press("Items of disk")
    assert "1 bytes" in fields.inner_text()
    fields.get_by_role("button", name="by_amount[3]", exact=True).click()
    assert "by_amount[3] = 0" in viewer.text(".debug-values.is-current")


def test_a_sent_message_links_to_its_handling_or_its_loss(viewer):
    follow(viewer, "add to n1", line_of("wait_for"))
    assert viewer.text(".debug-place").startswith("n1 in add")
    select_line(viewer, "len(text)")
    assert "<img src=x" in viewer.text(".debug-values.is-current")
    follow(viewer, "total to nobody")
    assert "no such node" in viewer.text(".debug-remark")
    assert viewer.page.evaluate("window.ran") == []


def test_a_page_without_room_keeps_what_the_opening_links_to(scene, opened, monkeypatch):
    monkeypatch.setattr(code, "PAGE_SIZE", 40)
    with opened(run_page("", scene)) as viewer:
        assert viewer.text(".debug-notice").startswith("This run is long")
        for name in ("reply.total", "total from n1"):
            follow(viewer, name)
        assert current(viewer) == line_of("return Total")
        select_line(viewer, "never runs")
        assert viewer.text(".debug-remark").endswith("did not run in the part that is recorded.")


def test_the_trail_offers_the_previous_request_of_another_kind(viewer):
    viewer.page.get_by_role("button", name="Or begin where c1 ran shout earlier").click()
    assert current(viewer) == line_of('send("nobody"')


def test_the_trail_describes_a_file_operation_as_the_diagram_does(tmp_path):
    async def test(cluster):
        await cluster.start("app/relay.py:Store")
        [client] = await cluster.clients(1, "app/relay.py:Client")
        await client.invoke("add", 1)
        raise WRONG.broken("wrong", rejected=[e for e in cluster.trace.events if e.access][-1])

    assert code.code_of(scene_of(run(tmp_path, test))).openings[0][1] == "n1 began to fsync total"


def test_a_read_of_a_file_links_to_its_last_write(viewer):
    select_line(viewer, '"rb"')
    follow(viewer, "where the file was saved")
    assert current(viewer) == line_of("file.write")


def test_a_statement_links_to_the_task_that_it_woke(tmp_path, opened):
    async def test(cluster):
        await cluster.ask(await cluster.start("app/relay.py:Worker"), "submit")
        await asyncio.sleep(1)
        raise WRONG.broken("wrong")

    with opened(run_page("", scene_of(run(tmp_path, test)))) as viewer:
        select_line(viewer, "put_nowait")
        follow(viewer, "main")
        assert current(viewer) == line_of("jobs.get")


def test_the_code_is_beside_the_picture_in_a_notebooks_frame(viewer):
    expect = pytest.importorskip("playwright.sync_api").expect
    viewer.page.set_viewport_size({"width": 760, "height": 620})
    for selector in (".play-stage", ".debug-line.is-current"):
        expect(viewer.page.locator(selector)).to_be_in_viewport(ratio=0.99)
