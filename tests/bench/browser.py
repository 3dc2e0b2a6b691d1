"""The cost of a lab's suite and of a game's move on Pyodide, the browser's Python."""

from __future__ import annotations

import json
import shutil
import subprocess
import sys
import tempfile
import time
from importlib.util import find_spec
from pathlib import Path
from statistics import median

from autograder.catalog import LABS, REPOSITORY
from book.browser.pack import SITE_DIRECTORY, pack
from tests.bench.browser_start import cpu_seconds_by_thread
from tests.bench.harness import children_cpu_seconds
from tests.bench.play import MOVES, SOLUTIONS
from tests.bench.results import Row, at_most, ratio
from tests.pyodide.unpack import unpack

MODULE, SUITE = "tests.pyodide.traces", "solutions/kv"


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
    """Time the worker's answer to the thirtieth move. Return no rows without Linux and Chromium."""
    from tests.report.conftest import found_browser

    chromium = find_spec("playwright") and found_browser()
    if sys.platform != "linux" or not chromium:
        return []
    from playwright.sync_api import sync_playwright

    from tests.book.site import served

    with tempfile.TemporaryDirectory(prefix="browser-") as name, sync_playwright() as playwright:
        pack(REPOSITORY, Path(name))
        with served(Path(name, SITE_DIRECTORY)) as address:
            page = playwright.chromium.launch(executable_path=chromium).new_page()
            page.goto(address)
            _, *rounds = (time_move(page) for _ in range(2 if quick else 10))  # one loads Python
    return [
        Row(f"move 30 of Raft in Chromium, {clock}", median(each[clock] for each in rounds), "s")
        for clock in rounds[0]
    ]


def time_move(page) -> dict[str, float]:
    """Replay the game in the page's worker. Return the seconds that this took, by clock."""
    from tests.book.test_worker import Worker

    request = json.dumps({"lab": "raft", "moves": MOVES})
    files = {file: (SOLUTIONS / file).read_text("utf-8") for file in LABS["raft"].files}
    before, began = cpu_seconds_by_thread(), time.perf_counter()
    messages = Worker(page).call("run_game", request, files, False)
    elapsed, after = time.perf_counter() - began, cpu_seconds_by_thread()
    assert "Move 30" in dict(messages)["screens"]
    used = sum(after[each] - before.get(each, 0) for each in after if each[1] == "DedicatedWorker")
    return {"elapsed time": elapsed, "CPU time of Python's thread": used}


def command_cpu_seconds(command: list[str]) -> float:
    """Run a command and return its CPU time. Raise `CalledProcessError` if it fails."""
    before = children_cpu_seconds()
    subprocess.run(command, cwd=REPOSITORY, check=True, stdout=subprocess.DEVNULL)
    return children_cpu_seconds() - before
