"""The command that redraws the stale pictures in Chromium, and regenerates the notebooks."""

from __future__ import annotations

import shutil
from pathlib import Path

import msgspec
from playwright.sync_api import Page, sync_playwright

from autograder.base.catalog import GIVEN, REPOSITORY
from autograder.course.stubs import build
from autograder.course.stubs.pictures import PICTURE_INDEX, Picture, picture_file, read_pictures
from book.figures.page import Figure
from book.pictures import digest, stale_figures

BOOK = REPOSITORY / "book"
BROWSERS = ("chromium-headless-shell", "chromium", "chromium-browser", "google-chrome")
SCALES = (1.5, 1.25, 1)  # a picture gets the sharpest one that keeps its notebook small
MAX_BYTES = 59_000
# The picture keeps its white background, so it is readable in a dark theme too.
STYLE = """<style>
body > .book-figure { width: min-content; border: 0; border-radius: 0 }
.figure-panels { width: 620px }
figcaption, .figure-controls { display: none !important }
</style>"""
NATURAL_WIDTH = """drawings => drawings.forEach(svg => {
  if (!svg.closest(".figure-panels")) svg.style.width = `${svg.viewBox.baseVal.width}px`;
})"""


def draw(page: Page, figure: Figure, file: Path) -> Picture:
    """Save a picture of a figure without its caption, which the notebook has as text."""
    page.set_content(f"<!doctype html>{figure._repr_html_()}{STYLE}")
    page.locator("svg").evaluate_all(NATURAL_WIDTH)
    element = page.locator("body > :first-child")
    element.screenshot(path=file)
    caption = " ".join(element.locator("figcaption").all_text_contents())
    lines = filter(None, figure.words.replace(caption, "").splitlines())
    alt = " ".join(f"{line.rstrip('.')}." for line in lines)
    return Picture(alt, caption, element.evaluate("each => each.offsetWidth"), digest(figure))


def main() -> None:
    """Update the pictures, their index and `labs/`."""
    pictures, stale = read_pictures(BOOK), stale_figures(BOOK)
    program = next(filter(None, map(shutil.which, BROWSERS)), None)
    with sync_playwright() as playwright:
        browser = playwright.chromium.launch(executable_path=program, args=["--disable-lcd-text"])
        for lab, figure in stale.items():
            file = picture_file(BOOK, lab)
            for scale in SCALES:
                with browser.new_page(device_scale_factor=scale, color_scheme="light") as page:
                    pictures[lab] = draw(page, figure, file)
                if file.stat().st_size <= MAX_BYTES:
                    break
    index = msgspec.json.format(msgspec.json.encode(pictures, order="sorted"))
    (BOOK / PICTURE_INDEX).write_bytes(index + b"\n")
    for change in build(REPOSITORY / "solutions", GIVEN):
        print(change.done)


if __name__ == "__main__":
    main()
