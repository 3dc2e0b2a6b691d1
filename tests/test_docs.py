"""The README and the docs refer to files, headings and code that exist."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from autograder.base.catalog import LABS, REPOSITORY
from autograder.base.main_path import MAIN_LABS

DOCS = REPOSITORY / "docs"
PAGES = [
    *(REPOSITORY / name for name in ("README.md", "CONTRIBUTING.md", "CHANGELOG.md")),
    REPOSITORY / ".github" / "SECURITY.md",
    REPOSITORY / "tests" / "README.md",
    REPOSITORY / "book" / "recordings" / "README.md",
    *sorted(DOCS.glob("*.md")),
]


def read(path: Path) -> str:
    return path.read_text(encoding="utf-8")


def prose(page: Path) -> str:
    """Return a page's text without its code blocks."""
    return re.sub(r"^ *```.*?^ *```", "", read(page), flags=re.MULTILINE | re.DOTALL)


def anchors(page: Path) -> set[str]:
    """Return the anchors that GitHub generates for a page's headings."""
    headings = re.findall(r"^#+ (.+)$", prose(page), re.MULTILINE)
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings}


@pytest.mark.parametrize("page", PAGES, ids=lambda page: str(page.relative_to(REPOSITORY)))
def test_relative_links_resolve(page: Path) -> None:
    for path, anchor in re.findall(r"\]\((?!https?:)([^)#]*)#?([^)]*)\)", prose(page)):
        target = page.parent / path if path else page
        assert target.exists(), path
        assert not anchor or anchor in anchors(target), f"{path}#{anchor}"


def test_tour_names_existing_definitions() -> None:
    steps = re.findall(r"\]\(([^)]+)\) `(\w+)`", read(DOCS / "tour.md"))
    assert len(steps) > 30
    for link, name in steps:
        definition = rf"^ *(async def|def|class) {name}\b"
        assert re.search(definition, read(DOCS / link), re.MULTILINE), (link, name)


def test_readme_lists_all_labs() -> None:
    assert set(re.findall(r"\(labs/(\w+)/README", read(REPOSITORY / "README.md"))) == set(LABS)


def test_readme_has_the_main_labs_in_order_with_their_guarantees() -> None:
    rows = re.findall(r"(?m)^\| (\d)\. .*?`(\w+)`.* \| (.*) \|$", read(REPOSITORY / "README.md"))
    assert rows == [(str(stage.number), lab, LABS[lab].promise) for lab, stage in MAIN_LABS.items()]


def test_design_quotes_a_real_suite_test() -> None:
    [example] = re.findall(r"```python\n(@points.*?\n)```", read(DOCS / "design.md"), re.DOTALL)
    assert example in read(REPOSITORY / "autograder/suites/kv/test_doubt.py")
