"""Links to moved sections and pages reach their new addresses, unless an edition omits those."""

from __future__ import annotations

import subprocess
import sys

from autograder.base.catalog import REPOSITORY
from tests.book.site import environment, served
from tests.helpers import write_root

LESSONS = "raft_log", "raft_crashes", "raft_snapshots"
FILES = {
    "conf.py": 'extensions = ["book.tooling.redirects"]\n',
    "index.rst": "Front\n=====\n",
    "readings.rst": "Readings\n========\n",
    "instructors_grading.rst": "Grading\n=======\n",
    "storage.rst": "Storage\n=======\n",
    **{f"{name}.rst": "Lesson\n======\n\nBoth\n----\n" for name in LESSONS},
    **{f"{name}_lab.rst": "Lab\n===\n\nStep\n----\n\nBoth\n----\n" for name in LESSONS},
}
LINKS = {
    "references.html": "readings.html",
    "references.html#transactions": "readings.html#transactions",
    "references.html#storage": "storage.html#key-terms",
    "references.html#partitioning": "readings.html#partitioning",  # that chapter is omitted
    **{f"{name}.html#step": f"{name}_lab.html#step" for name in LESSONS},
    "instructors_grades.html": "instructors_grading.html#return-the-grades",
    "instructors_grades.html#which-cells-change": "instructors_grading.html#which-cells-change",
    "raft_log.html#both": "raft_log.html#both",
}


def build(source, *options):
    command = [sys.executable, "-m", "sphinx", "-q", *options, source, source / "html"]
    subprocess.run(command, check=True, env=environment(REPOSITORY))
    return source / "html"


def test_links_are_forwarded_only_to_pages_of_the_edition(browser, tmp_path):
    write_root(tmp_path, FILES)
    with served(build(tmp_path)) as address, browser.new_page() as page:
        for old, new in LINKS.items():
            page.goto(address + old, wait_until="commit")
            page.wait_for_url(address + new)

    html = build(tmp_path, "-D", "exclude_patterns=readings.rst,*_lab.rst")
    assert not (html / "references.html").exists()
    assert "raft_log_lab" not in (html / "raft_log.html").read_text("utf-8")
