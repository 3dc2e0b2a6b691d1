"""The stored picture of each lab's main figure, which `python -m book.pictures` draws.

A notebook has it as a PNG attachment, which Jupyter shows offline and in an untrusted notebook.
"""

from __future__ import annotations

import base64
import re
from pathlib import Path

import msgspec

from autograder.course.stubs.markers import StubsError

FIGURE_TAG = "notebook-figure"  # on the code cell that draws a lab's main figure
PICTURE_INDEX = Path("pictures", "index.json")  # in the book, next to each `LAB.png`


class Picture(msgspec.Struct, frozen=True):
    """An entry of the index. `width` is in CSS pixels, and `digest` is a hash of the figure's HTML."""

    alt: str
    caption: str
    width: int
    digest: str


def picture_file(book: Path, lab: str) -> Path:
    """Return the path of a lab's picture."""
    return book / PICTURE_INDEX.with_name(f"{lab}.png")


def read_pictures(book: Path) -> dict[str, Picture]:
    """Return the index's entries by lab, except those whose picture is missing."""
    index = book / PICTURE_INDEX
    data = index.read_bytes() if index.is_file() else b"{}"
    pictures = msgspec.json.decode(data, type=dict[str, Picture])
    return {lab: each for lab, each in pictures.items() if picture_file(book, lab).is_file()}


def render_picture(book: Path, lab: str) -> tuple[str, dict[str, dict[str, str]]]:
    """Return the source and the attachments of the cell that shows a lab's picture."""
    picture, file = read_pictures(book).get(lab), picture_file(book, lab)
    if picture is None:
        raise StubsError(f"the picture of {lab} is missing. Run `python -m book.pictures`.")
    alt = re.sub(r"[\[\]]", r"\\\g<0>", picture.alt)
    # nbconvert finds no attachment in an <img> tag, so the width is on an element around the image.
    source = (
        f'<div style="max-width: {picture.width}px">\n\n![{alt}](attachment:{file.name})\n\n</div>'
        f"\n\n{picture.caption}"
    )
    return source.strip(), {file.name: {"image/png": base64.b64encode(file.read_bytes()).decode()}}
