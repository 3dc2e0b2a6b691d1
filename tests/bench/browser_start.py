"""The time from starting the browser's Python to its first test result."""

from __future__ import annotations

import json
import subprocess
import sys
import tempfile
import time
from contextlib import suppress
from importlib.util import find_spec
from pathlib import Path
from statistics import median
from typing import TYPE_CHECKING

import psutil

from autograder.base.catalog import REPOSITORY
from book.browser.pack import SITE_DIRECTORY
from tests.bench.baseline import BASELINE, projects_to_measure
from tests.bench.results import Row, ratio

if TYPE_CHECKING:
    from playwright.sync_api import Page

PACK = "import sys; from book.browser.pack import Path, pack; pack(Path.cwd(), Path(sys.argv[1]))"
ECHO = "gossip/echo.py"


def measure(quick: bool) -> list[Row]:
    """Alternate with the commit in `$BASELINE`, if any. Return no rows without Linux and Chromium."""
    from tests.report.conftest import found_browser

    chromium = find_spec("playwright") and found_browser()
    if sys.platform != "linux" or not chromium:
        return []
    with projects_to_measure() as projects, tempfile.TemporaryDirectory(prefix="sites-") as name:
        sites = {project: Path(name, str(number)) for number, project in enumerate(projects)}
        for project, site in sites.items():
            subprocess.run([sys.executable, "-c", PACK, site], cwd=project, check=True)
        rounds = [
            [visit_twice(chromium, site) for site in sites.values()]
            for _ in range(1 if quick else 3)
        ]
    rows = []
    for label in rounds[0][0]:
        new, *old = ([each[side][label] for each in rounds] for side in range(len(sites)))
        note = f"{BASELINE}: {median(old[0]):.1f} s; ratio {ratio(new, old[0]):.2f}" if old else ""
        rows.append(Row(label, median(new), "s", note=note))
    return rows


def visit_twice(chromium: str, site: Path) -> dict[str, float]:
    """Measure a first visit and a reload in a new browser."""
    from playwright.sync_api import sync_playwright

    from tests.book.site import served

    times = {}
    with sync_playwright() as playwright, served(site / SITE_DIRECTORY) as address:
        page = playwright.chromium.launch(executable_path=chromium).new_page()
        for visit in ("first visit", "reload"):
            page.goto(address)
            times |= {f"{visit}, {clock}": value for clock, value in first_result(page).items()}
    return times


def first_result(page: Page) -> dict[str, float]:
    """Start Python and run `test_echo`. Return the seconds that this took, by clock."""
    from tests.book.browser.test_worker import Worker

    worker = Worker(page)
    request = json.dumps({"lab": "gossip", "names": ["test_echo"]})
    files = {ECHO: (REPOSITORY / "solutions" / ECHO).read_text("utf-8")}
    before, began = cpu_seconds_by_thread(), time.perf_counter()
    messages = worker.call("run_tests", request, files)
    elapsed, after = time.perf_counter() - began, cpu_seconds_by_thread()
    used = {thread: seconds - before.get(thread, 0) for thread, seconds in after.items()}
    assert json.loads(dict(messages)["result"])["verdict"] == "PASS"
    worker.call("run_cell", "", {})  # waits until the worker is idle
    return {
        "elapsed time": elapsed,
        "CPU time of Python's thread": sum(
            seconds for (_, name), seconds in used.items() if name == "DedicatedWorker"
        ),
        "CPU time of all threads": sum(used.values()),
    }


def cpu_seconds_by_thread() -> dict[tuple[int, str], float]:
    """Return the CPU time of each thread of this process's descendants, by its ID and name."""
    seconds = {}
    for process in psutil.Process().children(recursive=True):
        with suppress(psutil.NoSuchProcess):
            for thread in process.threads():
                with suppress(OSError):  # it has just ended
                    name = Path(f"/proc/{thread.id}/comm").read_text("utf-8").strip()
                    seconds[thread.id, name] = thread.user_time + thread.system_time
    return seconds
