"""The pictures of reports in the instructors' guide, which `make snapshots` retakes.

Pixels depend on a machine's fonts. So each picture has a text file with the headings and findings that
it shows, and is stale if those have changed. To retake it for another reason, delete that file.
"""

from __future__ import annotations

from pathlib import Path

import pytest

from autograder.base.catalog import REPOSITORY

SCREENSHOTS = REPOSITORY / "book" / "screenshots"
WORDS = ":is(h1, h2, .run-observed, .reason, .bars tr):visible"
# The example class's code would show parts of the reference solution, so it is hidden.
# A student's report ends at its first failure, and a class report's screen at its content.
STYLE = """
.play-code, .play-fields, main > :has(.run-picture) ~ * { display: none !important }
.run-viewer { --viewer-height: 580px }
main:has(.bars) > section { min-height: 0; padding: 1em; margin: 0 -1em }
"""


def check_screenshot(name: str, report: Path, part: str, request: pytest.FixtureRequest) -> None:
    """Check that a picture shows the element `part` of a report, or retake it."""
    size, stored = {"width": 860, "height": 600}, SCREENSHOTS / f"{name}.txt"
    with request.getfixturevalue("browser").new_page(viewport=size, bypass_csp=True) as page:
        page.goto(report.as_uri())
        if page.locator(".run-viewer").count():
            page.wait_for_selector(".run-viewer[data-live]")
        page.add_style_tag(content=STYLE)
        element = page.locator(part)
        words = "".join(f"{text}\n" for text in element.locator(WORDS).all_text_contents())
        shown = stored.read_text(encoding="utf-8") if stored.exists() else None
        if words != shown and request.config.option.update_snapshots:
            element.screenshot(path=stored.with_suffix(".png"))
            stored.write_text(words, encoding="utf-8")
        else:
            assert words == shown, f"{name}.png is out of date; `make snapshots` retakes it."
