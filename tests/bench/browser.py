"""The cost of a lab's suite on Pyodide, the browser's Python, and the speed of a game in the workspace."""

from __future__ import annotations

import json
import shutil
import subprocess
import sys
import tempfile
from importlib.util import find_spec
from pathlib import Path
from statistics import median

from autograder.base.catalog import LABS, REPOSITORY
from book.browser.pack import SITE_DIRECTORY, pack
from tests.bench.browser_start import cpu_seconds_by_thread
from tests.bench.harness import children_cpu_seconds
from tests.bench.play import MOVES, SECONDS, SOLUTIONS
from tests.bench.results import Row, at_least, at_most, ratio
from tests.play.controls import select
from tests.pyodide.unpack import unpack

MODULE, SUITE = "tests.pyodide.traces", "solutions/kv"
LAPTOP = {"width": 1366, "height": 768}
END = SECONDS * 1_000_000 + 100_000  # microseconds; shortly after the last of `MOVES`
TIME_CLICK = """async (button) => {
  const began = performance.now(), pane = document.getElementById("play-pane");
  button.click();
  do await new Promise(requestAnimationFrame); while (pane.ariaBusy === "true");
  return (performance.now() - began) / 1000;
}"""
# Only a frame in which the clock advances counts, so waiting for Python lowers the rate.
COUNT_FRAMES = """async (seconds) => {
  const clock = () => parseFloat(document.querySelector(".play-clock").textContent);
  const began = performance.now(), first = clock();
  let frames = 0, last = first;
  while (performance.now() - began < seconds * 1000) {
    await new Promise(requestAnimationFrame);
    if (last < (last = clock())) frames++;
  }
  const elapsed = (performance.now() - began) / 1000;
  return [frames / elapsed, (last - first) / elapsed];
}"""


def measure(quick: bool) -> list[Row]:
    """Measure CPU time, including startup. Return no rows if Node.js is not installed."""
    node = shutil.which("node")
    if node is None:
        return []
    with tempfile.TemporaryDirectory(prefix="browser-") as name:
        folder = Path(name)
        unpack(folder)
        pyodide = [node, "tests/pyodide/run.mjs", name, MODULE, "/out/pyodide.txt", SUITE]
        native = [sys.executable, "-m", MODULE, str(folder / "native.txt"), SUITE]
        rounds = [
            (command_cpu_seconds(pyodide), command_cpu_seconds(native))
            for _ in range(1 if quick else 3)
        ]
    slowdown = ratio([one for one, _ in rounds], [other for _, other in rounds])
    return [Row("CPU time, Pyodide / native Python", slowdown, "times", at_most(3), SUITE)]


def measure_play(quick: bool) -> list[Row]:
    """Run Raft's game in its workspace. Return no rows without Linux and Chromium."""
    from tests.report.conftest import found_browser

    chromium = find_spec("playwright") and found_browser()
    if sys.platform != "linux" or not chromium:
        return []
    from playwright.sync_api import sync_playwright

    from tests.book.site import served

    with tempfile.TemporaryDirectory(prefix="browser-") as name, sync_playwright() as playwright:
        write_site(Path(name))
        with served(Path(name)) as address:
            page = playwright.chromium.launch(executable_path=chromium).new_page(viewport=LAPTOP)
            page.set_default_timeout(300_000)
            open_game(page, address)
            _, *rounds = (time_move(page) for _ in range(2 if quick else 10))
            page.get_by_label("Speed").select_option(label="Real speed")
            page.get_by_role("button", name="Run", exact=True).click()
            frames, speed = page.evaluate(COUNT_FRAMES, 3 if quick else 15)
    return [
        Row("frames of a running Raft in Chromium", frames, "per s", at_least(30), "real speed"),
        Row("virtual time in those frames", speed, "s per s"),
        *(
            Row(f"move 30 of Raft in Chromium, {clock}", median(e[clock] for e in rounds), "s")
            for clock in rounds[0]
        ),
    ]


def write_site(html: Path) -> None:
    """Write Raft's workspace with one empty step, because building the book takes minutes."""
    from book.browser.workspace.pages import Workspace, write_workspaces
    from book.browser.workspace.steps import Step

    step = Step("step", "Step", "", "raft_lab.html", "Raft", "", "", page_files=LABS["raft"].files)
    pack(REPOSITORY, html)
    write_workspaces([Workspace("raft", "raft", [step])], REPOSITORY / "labs", html, "Benchmark")


def open_game(page, address: str) -> None:
    """Open the reference's game after the last of `MOVES`."""
    game = {"seed": 1, "options": {}, "moves": MOVES, "time": END, "horizon": END}
    stored = {
        f"course/{file}": (SOLUTIONS / file).read_text("utf-8") for file in LABS["raft"].files
    }
    stored["course-records/results/game/raft"] = json.dumps(game)
    page.goto(f"{address}{SITE_DIRECTORY}/lock.json")
    page.evaluate("(stored) => Object.assign(localStorage, stored) && null", stored)
    page.goto(f"{address}workspace-raft.html?play")
    page.locator(".play-title", has_text="restart").wait_for()


def time_move(page) -> dict[str, float]:
    """Submit a command. Return the seconds from the click until its picture is drawn, by clock."""
    select(page, "n3")
    before = cpu_seconds_by_thread()
    elapsed = page.get_by_role("button", name="Submit n3").evaluate(TIME_CLICK)
    after = cpu_seconds_by_thread()
    assert "submit" in page.locator(".play-title").inner_text()
    used = sum(after[each] - before.get(each, 0) for each in after if each[1] == "DedicatedWorker")
    return {"elapsed time": elapsed, "CPU time of Python's thread": used}


def command_cpu_seconds(command: list[str]) -> float:
    """Run a command and return its CPU time. Raise `CalledProcessError` if it fails."""
    before = children_cpu_seconds()
    subprocess.run(command, cwd=REPOSITORY, check=True, stdout=subprocess.DEVNULL)
    return children_cpu_seconds() - before
