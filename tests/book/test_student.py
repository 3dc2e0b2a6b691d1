"""A student downloads a lab from its page, fills in the stubs, and gets the points."""

from __future__ import annotations

import json
import subprocess
import sys
from pathlib import Path
from typing import TYPE_CHECKING, Any

import pytest

from autograder.base.catalog import GIVEN, LABS, REPOSITORY
from tests.book.session import WIDE, Session, open_session
from tests.book.site import environment
from tests.helpers import write_root

if TYPE_CHECKING:
    from playwright.sync_api import Browser

LAB = LABS["kv"]
FILES = [file.partition("/")[2] for file in LAB.files]
NOTEBOOK = f"{LAB.name}.ipynb"
SOLUTIONS = {file: REPOSITORY / "solutions" / LAB.name / file for file in FILES}


def download(session: Session, name: str, directory: Path) -> Path:
    """Download a file of the lab from its page."""
    link = session.page.locator(f"article a.download[href$='/{name}']").first
    with session.page.expect_download() as download:
        link.evaluate("link => { link.closest('details')?.setAttribute('open', ''); }")
        link.click()
    assert download.value.suggested_filename == name
    file = directory / name
    download.value.save_as(file)
    return file


def fill_in(notebook: Path) -> None:
    """Write the solutions into the notebook's `%%labfile` cells."""
    content = json.loads(notebook.read_text("utf-8"))
    for file, solution in SOLUTIONS.items():
        magic = f"%%labfile {file}\n"
        (cell,) = [cell for cell in content["cells"] if cell["source"][:1] == [magic]]
        cell["source"] = [magic, solution.read_text("utf-8")]
    notebook.write_text(json.dumps(content), encoding="utf-8")


def grade(directory: Path) -> dict[str, Any]:
    """Grade the submissions in `directory` and return the results by student."""
    write_root(directory, {"course.toml": "seeds = 1"})
    options = ["submitted", "--lab", LAB.name, "--jobs", "2", "--course", "course.toml"]
    result = subprocess.run(
        [sys.executable, "-m", "autograder", "grade-class", *options],
        cwd=directory,
        env=environment(REPOSITORY),
        capture_output=True,
        text=True,
        timeout=300,
    )
    assert result.returncode == 1, result.stdout + result.stderr  # the stubs have no points
    table = json.loads((directory / "results" / LAB.name / "class.json").read_text("utf-8"))
    return {each["student"]: each for each in table["students"]}


@pytest.mark.nightly
def test_downloaded_lab_can_be_completed_and_graded(
    browser: Browser, address: str, tmp_path: Path
) -> None:
    by_files, by_notebook, untouched = (
        tmp_path / "submitted" / name / LAB.name for name in ("files", "notebook", "untouched")
    )
    with open_session(browser, address, WIDE, accept_downloads=True) as session:
        session.open(f"{LAB.name}_lab.html")
        for name in FILES:
            stub = download(session, name, by_files).read_bytes()
            assert stub == (GIVEN / LAB.name / name).read_bytes()
            (untouched / name).parent.mkdir(parents=True, exist_ok=True)
            (untouched / name).write_bytes(stub)
            (by_files / name).write_bytes(SOLUTIONS[name].read_bytes())
        fill_in(download(session, NOTEBOOK, by_notebook))
    results = grade(tmp_path)
    assert {name: each["points"] for name, each in results.items()} == {
        "files": 100,
        "notebook": 100,
        "untouched": 0,
    }
