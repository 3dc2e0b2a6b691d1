"""The viewer's page and its stored figures, as data and in a real browser."""

from contextlib import contextmanager
from dataclasses import replace
from itertools import combinations

import msgspec
import pytest

from autograder.base.failure import Action, Failure, Kind, Rejected
from autograder.base.sanitize import attributes
from autograder.checkers.history import History
from autograder.cluster.states import States
from autograder.cluster.trace import Trace
from autograder.cluster.transcript import Transcript
from autograder.report.diagram import draw
from autograder.report.render.html import document
from autograder.report.viewer.pages import SCRIPT, STYLE, drawing_in, run_figure, run_page
from labs.node.hosts.control import Note
from tests.keyboard import assert_gets_every_key
from tests.report import scenes
from tests.report.viewer.runs import COMMAND, failing_page

VIEWS = ("Stage", "Sequence", "Log")


class Viewer:
    def __init__(self, page):
        self.page = page
        page.locator(".run-viewer[data-live]").first.wait_for()

    def press(self, *names):
        for name in names:
            self.page.get_by_role("button", name=name, exact=True).click()

    def text(self, selector):
        return " ".join(" ".join(self.page.locator(selector).all_text_contents()).split())

    def selections(self):
        """Return the highlighted message or event of each view."""
        selectors = ".play-packet[aria-pressed=true]", ".row.selected title", ".log-detail"
        found = []
        for view, selector in zip(VIEWS, selectors, strict=True):
            self.press(view)
            found.append(self.text(selector))
        return found

    @property
    def micros(self):
        return int(self.page.get_by_role("slider", name="Time").input_value())


@pytest.fixture
def opened(reader):
    @contextmanager
    def opened(html, width=1280, height=800, **options):
        with reader.opens(html, width, **options) as watched:
            watched.page.set_viewport_size({"width": width, "height": height})
            yield Viewer(watched.page)

    return opened


@pytest.fixture(scope="module")
def failure(tmp_path_factory):
    return failing_page(tmp_path_factory.mktemp("mutant"))


def pings():
    """Return a run with a quick and a slow message, whose check rejects the handling of the first."""
    story = scenes.started("n1", "n2")
    story.sends(1, "n1", "n2", {"type": "quick"}, 1.1)
    story.sends(2, "n2", "n1", {"type": "slow"}, 42)
    story.sends(50, "n1", "n2", {"type": "last"}, 50.1)
    rejected = (Rejected(Action.RECEIVED, "n2", 1_100, message=1),)
    return story.scene(
        "test_pings", seen="n2 ignored it", failure=Failure(Kind.SAFETY, rejected=rejected)
    )


def page_with_prints(count):
    scene, trace = scenes.started("n1", "n2").scene("test_prints"), Trace()
    trace.events = scene.events
    transcript = Transcript(trace, History())
    for n in range(count):
        transcript.record(f"n{n % 2 + 1}", [Note(n, "out", f"line {n};")], n)
    return run_page("", scene, transcripts=[transcript])


def test_drawing_is_read_from_a_figure_of_either_format():
    scene = scenes.stale_read()
    expected = msgspec.json.encode(draw(scene).drawing)
    for figure in (run_figure("kv", scene), draw(scene).figure()):
        assert msgspec.json.encode(drawing_in(figure)) == expected
    assert drawing_in(run_figure("kv", scene).replace(">H4sI", ">AAAA")) is None
    assert drawing_in("<p>") is None


def test_pages_are_small_and_reproducible(failure):
    assert len(failure.encode()) < 500_000
    assert run_page("kv", scenes.stale_read()) == run_page("kv", scenes.stale_read())


def test_failure_picture_and_code_fit_a_laptop(opened, failure):
    with opened(failure) as viewer:
        page = viewer.page
        assert viewer.text(".run-observed").startswith("FAIL ")
        assert "clerk.py" in viewer.text(".play-code")
        for view in VIEWS:
            viewer.press(view)
            for part in (".play-night", ".play-fields", ".play-code"):
                box = page.locator(part).bounding_box()
                assert box["y"] + box["height"] <= 800
            assert page.evaluate("document.documentElement.scrollHeight") == 800
        assert page.get_by_text(COMMAND).is_hidden()
        viewer.press("More")
        assert page.get_by_text(COMMAND).is_visible()


def test_command_is_copied(opened, failure):
    with opened(failure) as viewer:
        viewer.press("Copy the command", "Log")
        search = viewer.page.get_by_label("Search the log")
        search.press("ControlOrMeta+v")
        assert search.input_value() == COMMAND


def test_code_and_views_move_each_other(opened, failure):
    with opened(failure) as viewer:
        moment, place = viewer.micros, viewer.text(".debug-place")
        viewer.page.keyboard.press("[")
        assert viewer.micros < moment
        viewer.press("Go to the failure")
        assert (viewer.micros, viewer.text(".debug-place")) == (moment, place)
        viewer.press("Log")
        viewer.page.locator(".log-row", has_text=" send ").first.click()
        assert viewer.micros < moment
        assert viewer.text(".debug-place") != place


def test_every_view_opens_at_the_rejected_message_although_it_has_arrived(opened):
    with opened(run_page("", pings())) as viewer:
        assert viewer.micros == 1_100
        assert viewer.text(".is-selected > .play-disc b") == "n2"
        assert all("quick" in each for each in viewer.selections())
        assert viewer.page.locator(".play-pictures").bounding_box()["width"] == 1280, "no code"


@pytest.mark.parametrize("view", VIEWS)
def test_a_step_in_one_view_moves_the_others(opened, view):
    with opened(run_page("", pings())) as viewer:
        viewer.press(view)
        viewer.page.keyboard.press("ArrowRight")
        assert all("slow" in each for each in viewer.selections())
        viewer.press(view, "Previous event")
        assert viewer.micros == 1_100


def test_a_message_travels_for_its_own_time(opened):
    with opened(run_page("", pings())) as viewer:

        def place(micros):
            viewer.page.get_by_role("slider", name="Time").fill(str(micros))
            box = viewer.page.locator(".play-packet", has_text="slow").bounding_box()
            return complex(box["x"], box["y"])

        first, middle, last = map(place, (12_000, 22_000, 32_000))
        assert abs(last - first) > 40
        assert abs((first + last) / 2 - middle) < 1


def test_search_field_gets_every_key(opened):
    with opened(page_with_prints(10)) as viewer:
        viewer.press("Log")
        assert_gets_every_key(viewer.page.get_by_label("Search the log"), keeps_escape=False)


def test_long_log_is_searched_and_filtered_by_keyboard(opened):
    with opened(page_with_prints(100_000)) as viewer:
        page, keys = viewer.page, viewer.page.keyboard
        viewer.press("Log", "Filters")
        page.get_by_label("a column per node").press("Space")
        assert viewer.text(".log-head b") == "seconds n1 n2"
        keys.press("/")
        keys.type("LINE 7777\n")
        assert viewer.text(".log-status") == "Showing 100,003 of 100,003 lines. Match 1 of 11."
        keys.press("Escape")
        keys.press("N")
        assert viewer.text(".log-detail") == "0.077779 s n2 print line 77779;"
        keys.press("End")
        keys.press("ArrowUp")
        assert viewer.text("[aria-selected=true]").endswith("line 99999;")
        assert page.locator(".log-row").count() < 100
        for name in ("faults", "n1"):
            page.get_by_label(name, exact=True).press("Space")
        assert viewer.text(".log-status") == "Showing 50,001 of 100,003 lines. 6 matches."
        page.get_by_label("only matches").press("Space")
        assert page.locator(".log-row mark").count() == 6
        page.get_by_label("Search the log").fill("(")
        page.get_by_label("regular expression").press("Space")
        assert viewer.text(".log-status").endswith("The regular expression is invalid.")


@pytest.mark.parametrize(("scheme", "width"), [("light", 1280), ("dark", 390)])
def test_every_view_is_accessible_and_fits_the_width(opened, failure, scheme, width):
    from axe_playwright_python.sync_playwright import Axe

    with opened(failure, width, color_scheme=scheme) as viewer:
        for view in VIEWS:
            viewer.press(view)
            found = Axe().run(viewer.page).response["violations"]
            assert [(each["id"], each["nodes"][0]["html"]) for each in found] == []
            assert viewer.page.evaluate("document.documentElement.scrollWidth") == width


def test_frame_reports_its_height_escape_and_a_line_to_edit(reader, failure):
    inside = failure.replace("<body ", "<body data-editor ")
    frame = attributes(srcdoc=inside, sandbox="allow-scripts", width=1000, height=700)
    listener = "<script>got = {}; onmessage = ({ data }) => Object.assign(got, data)</script>"
    with reader.opens(
        f"<!doctype html><meta charset=utf-8>{listener}<iframe{frame}></iframe>"
    ) as watched:
        watched.page.frame_locator("iframe").get_by_role("button", name="Edit").click()
        watched.press("Escape")
        watched.page.wait_for_function("got.escape")
        got = watched.page.evaluate("got")
        assert got["pictureHeight"] == 700
        assert got["location"].startswith("kv/")
        watched.trouble[:] = [each for each in watched.trouble if each != "about:srcdoc"]


def test_report_shows_folded_figures_and_the_svg_of_an_earlier_release(opened):
    first, second = run_figure("", pings()), run_figure("", replace(pings(), title="other"))
    inside = f"{first}<details><summary>Folded</summary>{second}</details>{draw(pings()).figure()}"
    with opened(document("Report", inside, STYLE, SCRIPT)) as viewer:
        viewer.page.get_by_text("Folded").click()
        viewer.page.get_by_label("Next event", exact=True).nth(1).click()
        assert viewer.text(".play-packet[aria-pressed=true]") == "quick slow"
        assert viewer.page.locator(".run-static:visible").count() == 1


def test_static_svg_is_shown_in_print_and_without_scripts(reader):
    html = run_page("kv", scenes.stale_read())
    for options in ({"java_script_enabled": False}, {"media": "print"}):
        with reader.opens(html, **options) as watched:
            assert watched.page.locator(".run-static > svg .evidence").first.is_visible()
            assert watched.page.locator(".run-finding").is_visible()
            assert watched.page.locator(".run-panes").is_hidden()


def test_no_label_covers_another(opened):
    story = scenes.started("n1", "n2", "n3")
    for name in ("first_request", "second_request"):
        story.sends(1, "n1", "n2", {"type": name}, 9)
        story.sends(1, "n1", "n3", {"type": name}, 9)
    rejected = (Rejected(Action.SENT, "n1", 1_000, message=1),)
    scene = story.scene("test", seen="wrong", failure=Failure(Kind.SAFETY, rejected=rejected))
    with opened(run_page("", scene)) as viewer:
        labels = viewer.page.locator(".play-packet:not(.is-routine)").all()
        boxes = [each.bounding_box() for each in labels]
        assert viewer.page.locator(".play-packet").count() == 4
        assert viewer.text(".play-packet[aria-pressed=true]:not(.is-routine)") == "first_request"
    for a, b in combinations(boxes, 2):
        axes = ("x", "width"), ("y", "height")
        assert any(a[at] + a[size] <= b[at] or b[at] + b[size] <= a[at] for at, size in axes)


def test_a_page_without_code_gives_the_reason(opened):
    with opened(run_page("", replace(pings(), states=States(notice="It <b>differed.")))) as viewer:
        assert viewer.text(".play-legend") == "This page has no code. It <b>differed."
