"""The table of contents and both syllabi put each chapter after its prerequisites."""

import re

import pytest

from autograder.course.stubs.notebook import pages_in
from book.tooling.contents import REFERENCE_PARTS, fold_of, is_extra
from book.tooling.prerequisites import PREREQUISITES
from tests.book.site import BOOK, contents
from tests.book.test_syllabus import section

PARTS = [part for part in contents()["parts"] if fold_of(part) not in REFERENCE_PARTS]
CHAPTERS = [name for name in pages_in({"parts": PARTS}) if not name.endswith("_lab")]


def unmet(order):
    """Return each chapter with a prerequisite that does not come before it."""
    return [
        (name, needed)
        for position, name in enumerate(order)
        for needed in PREREQUISITES[name]
        if needed not in order[:position]
    ]


def assigned(weeks):
    """Return whether each chapter of a syllabus is required, in reading order."""
    cells = re.findall(r"^\| \d+ \|(.*?)\|", section(weeks), re.MULTILINE)
    links = re.findall(r"\]\((\w+)\.md\)(\*?)", " ".join(cells))
    return {name: not italic for name, italic in links if name in CHAPTERS}


def test_every_chapter_declares_its_prerequisites():
    assert sorted(PREREQUISITES) == sorted(CHAPTERS)


def test_contents_are_in_order_with_and_without_optional_chapters():
    assert unmet(CHAPTERS) == []
    assert unmet([name for name in CHAPTERS if not is_extra(BOOK / f"{name}.md")]) == []
    assert ("spanner", "twopc") in unmet(CHAPTERS[::-1])


@pytest.mark.parametrize("weeks", [14, 6])
def test_syllabus_is_in_order_with_and_without_optional_chapters(weeks):
    is_required = assigned(weeks)
    assert unmet(list(is_required)) == []
    assert unmet([name for name in is_required if is_required[name]]) == []
    assert is_required["failure_models"]


def test_extra_links_to_its_prerequisites(site):
    links = site.page("spanner").select("article h1 + p a")[1:]
    assert [link["href"] for link in links] == [f"{name}.html" for name in PREREQUISITES["spanner"]]
