"""The output formats and the layout of a diagram."""

from __future__ import annotations

import itertools
import subprocess
import sys
import xml.etree.ElementTree as ET
from collections import Counter
from pathlib import Path

import msgspec
import pytest

from autograder.base.catalog import REPOSITORY
from autograder.base.verdict import Verdict
from autograder.cluster.runner.task_report import WAITING_HEADING
from autograder.report.diagram import MAX_SVG_BYTES, Scene, draw
from autograder.report.render.diagram_data import Drawing
from autograder.report.render.html import render_failure
from autograder.report.render.layout import compute_layout
from autograder.suites.mapreduce.test_network import test_unreliable_network as unreliable_network
from tests.helpers import USUAL_SEED, run_on
from tests.mutants.mutants import HERE, SOLUTIONS, apply, read
from tests.report import scenes
from tests.report.helpers import SVG, rows, with_changes

SCENES = [scenes.stale_read, scenes.lock_held_by_two, scenes.duplicate_append]


DRAWN = """
import hashlib, sys
from autograder.report.diagram import draw
from tests.report import scenes
picture = draw(scenes.stale_read())
print(hashlib.sha256("".join((picture.svg(), picture.page(), picture._repr_html_())).encode()).hexdigest())
"""


@pytest.mark.slow
def test_the_same_run_gives_the_same_bytes() -> None:
    found = {
        subprocess.run(
            [sys.executable, "-c", DRAWN], cwd=REPOSITORY, text=True, capture_output=True, check=True,
            env={"PYTHONHASHSEED": seed},
        ).stdout
        for seed in ("1", "2")
    }  # fmt: skip
    assert len(found) == 1


def test_svg_is_self_contained() -> None:
    drawn = draw(scenes.stale_read()).svg()
    root = ET.fromstring(drawn)
    assert root.tag == f"{SVG}svg"
    assert not [element for element in root.iter() if element.tag == f"{SVG}script"]
    assert "var(" not in drawn
    assert "light-dark" not in drawn
    assert drawn.count("http") == 1, "the SVG namespace is the only URL"


def test_diagram_of_a_real_run(tmp_path: Path) -> None:
    root = tmp_path / "root"
    apply(read(HERE / "mapreduce" / "done_when_given.toml"), SOLUTIONS, root)
    outcome = run_on(root, unreliable_network, USUAL_SEED)
    assert outcome.verdict is Verdict.FAIL
    scene = Scene("test", seen=outcome.seen, events=outcome.trace.events)
    kinds = Counter(event.kind for event in outcome.trace.events)
    assert kinds["drop"] > 0
    assert len(rows(scene, "lost")) == kinds["drop"]
    in_flight = len(rows(scene, "pending"))
    assert len(rows(scene, "message")) == kinds["drop"] + kinds["deliver"] + in_flight
    lanes = [f"{lane.name} {lane.id}".strip() for lane in draw(scene).drawing.lanes]
    assert lanes == ["coordinator", "worker w1", "worker w2"]
    assert len(draw(scene).svg().encode()) <= MAX_SVG_BYTES


@pytest.mark.parametrize("width", [340.0, 760.0, 1150.0])
@pytest.mark.parametrize("scene", [*SCENES, lambda: scenes.many(400)])
def test_labels_do_not_overlap(scene: object, width: float) -> None:
    assert callable(scene)
    layout = compute_layout(with_changes(draw(scene())).drawing, width)
    labels = [label for item in layout.items for label in item.labels]
    assert all(above.bottom < below.y for above, below in itertools.pairwise(labels))
    assert all(layout.text <= label.x <= width - label.width for label in labels)
    assert max(layout.lanes.values()) + layout.apart / 2 == pytest.approx(width)


def test_labels_are_at_their_arrows_and_changes_at_their_lanes() -> None:
    drawing = with_changes(draw(scenes.duplicate_append()), "n = 1").drawing
    first = next(n for n in drawing.open if drawing.rows[n].has("message"))
    drawing.rows[first] = msgspec.structs.replace(drawing.rows[first], look="message lost")
    layout = compute_layout(drawing, 1150)
    arrows = [(item, drawing.rows[item.row]) for item in layout.items if not item.folded]
    arrows = [(item, row) for item, row in arrows if row.has("message")]
    assert {row.has("lost") for _, row in arrows} == {True, False}
    for item, row in arrows:
        label, change = item.labels
        src, dest = layout.lanes[row.src], layout.lanes[row.dest]
        assert label.x + label.width / 2 == pytest.approx((src + dest) / 2)
        assert change.x + change.width / 2 == pytest.approx(src)
        assert label.bottom < item.y < change.y


def test_drawing_of_an_earlier_release_still_loads() -> None:
    drawing = draw(scenes.stale_read()).drawing
    stored = msgspec.json.decode(msgspec.json.encode(drawing))
    stored |= {"rows": [row[:10] for row in stored["rows"]], "states": {"steps": []}}
    rows = [msgspec.structs.replace(row, message=-1) for row in drawing.rows]
    loaded = msgspec.json.decode(msgspec.json.encode(stored), type=Drawing)
    assert loaded == msgspec.structs.replace(drawing, rows=rows)


def test_backticks_in_the_expected_line_become_code() -> None:
    html = render_failure("The clerk raises `Maybe`, not `<b>`, or ` alone.", "`seen`", "")
    assert "raises <code>Maybe</code>, not <code>&lt;b&gt;</code>, or ` alone." in html
    assert "`seen`" in html


@pytest.mark.parametrize("seen", ["wrong value", f"timed out\n{WAITING_HEADING}\n  n1: ..."])
def test_a_failure_shows_its_state_as_text_and_only_if_it_has_one(seen):
    assert "<dt>state</dt>" not in render_failure("", seen, "")
    html = render_failure("", seen, "", state="n1 at the end:\n  role = <b>\x1b")
    assert "<dt>state</dt><dd><pre>n1 at the end:\n  role = &lt;b&gt;" in html
    assert "\x1b" not in html
