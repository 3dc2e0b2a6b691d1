"""Each step of a lab has up to three folded hints, in a fixed order and without code blocks.

A step is a section of a page in `book/` that directly contains a `check` cell. An instructor's
edition finds the outlines by their title, so a hint with another title would stay in it.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path

import pytest
from markdown_it import MarkdownIt
from markdown_it.token import Token
from mdit_py_plugins.colon_fence import colon_fence_plugin

from autograder.base.catalog import REPOSITORY

TITLES = ("Hint: a question", "Hint: the idea", "Hint: an outline")
CHECK = re.compile(r"^check\(", re.MULTILINE)
HINT = re.compile(r"\s*\{dropdown\}\s+(Hint.*?)\s*", re.IGNORECASE)
BLOCKS = ("fence", "colon_fence", "code_block")
PARSER = MarkdownIt().use(colon_fence_plugin)
PAGES = [
    page
    for page in sorted((REPOSITORY / "book").glob("*.md"))
    if CHECK.search(page.read_text("utf-8"))
]


def steps_of(source: str) -> list[tuple[str, list[Token]]]:
    """Return the heading of each step, with its directives and code blocks."""
    sections: list[tuple[str, list[Token]]] = [("", [])]
    tokens = PARSER.parse(source)
    for position, token in enumerate(tokens):
        if token.type == "heading_open":
            sections.append((tokens[position + 1].content, []))
        elif token.type in BLOCKS:
            sections[-1][1].append(token)
    return [(heading, blocks) for heading, blocks in sections if any(map(_is_check, blocks))]


def _is_check(block: Token) -> bool:
    is_shown = block.info.startswith("{code-cell}") and "remove-cell" not in block.content
    return is_shown and bool(CHECK.search(block.content))


def problems_in(source: str) -> Iterator[str]:
    """Yield a message for each way in which a page's hints are malformed."""
    for heading, blocks in steps_of(source):
        hints = [(hint[1], block) for block in blocks if (hint := HINT.fullmatch(block.info))]
        titles = [title for title, _ in hints]
        if not titles:
            yield f"{heading} has no hint"
        if titles != [title for title in TITLES if title in titles]:
            yield f"{heading} has the hints {titles}; expected some of {TITLES}, in that order"
        for title, block in hints:
            if any(token.type in BLOCKS for token in PARSER.parse(block.content)):
                yield f"{heading} has a code block in {title!r}"


@pytest.mark.parametrize("page", PAGES, ids=lambda page: page.stem)
def test_each_step_has_well_formed_hints(page: Path) -> None:
    source = page.read_text("utf-8")
    assert steps_of(source)
    assert list(problems_in(source)) == []


def _hint(title: str, text: str = "Think.") -> str:
    return f":::{{dropdown}} {title}\n{text}\n:::\n"


@pytest.mark.parametrize(
    ("hints", "problem"),
    [
        ("### Another section\n" + _hint(TITLES[0]), "has no hint"),
        (_hint("Hint: the timeout"), "has the hints"),
        (_hint(TITLES[1]) + _hint(TITLES[0]), "has the hints"),
        (2 * _hint(TITLES[0]), "has the hints"),
        (_hint(TITLES[2], "1. Write:\n   ```python\n   pass\n   ```"), "has a code block"),
        (_hint(TITLES[2], "Write:\n\n    pass"), "has a code block"),
    ],
    ids=["absent", "other title", "out of order", "repeated", "fenced code", "indented code"],
)
def test_malformed_hints_are_reported(hints: str, problem: str) -> None:
    step = '## Step 1\n```{code-cell} ipython3\n# a comment\ncheck("kv")\n```\n'
    [message] = problems_in(step + hints)
    assert message.startswith(f"Step 1 {problem}")
