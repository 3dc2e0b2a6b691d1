"""A step's task, as a terminal shows it, and the files that the task names."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from pathlib import PurePosixPath

from autograder.grading.handout_rules import FENCE_OR_HEADING

_CODE_SPAN = re.compile(r"`([^`\n]+)`")
_CONTINUATION = re.compile(r"\n(?!- |\d+\. |\|) *")  # of a paragraph or a list item
_RUN_THE_CHECK = "Now run the check."


def paragraphs_in(text: str) -> Iterator[str]:
    """Yield the paragraphs, lists, tables and code blocks of MyST text, without its directives."""
    start = 0
    for block in [*FENCE_OR_HEADING.finditer(text), None]:
        prose = text[start : block.start()] if block else text[start:]
        for paragraph in filter(None, map(str.strip, re.split(r"\n{2,}", prose))):
            if paragraph != _RUN_THE_CHECK:
                yield _CONTINUATION.sub(" ", paragraph)
        if block and block["fence"] and not block["info"].lstrip().startswith("{"):
            yield block[0]
        start = block.end() if block else start


def files_named(text: str, files: Sequence[str]) -> list[str]:
    """Return those of `files` whose names the text has in code spans, in the text's order."""
    by_name = {PurePosixPath(file).name: file for file in files}
    return [*dict.fromkeys(by_name[span] for span in _CODE_SPAN.findall(text) if span in by_name)]
