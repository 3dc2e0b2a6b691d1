"""The paper's distributed grep (section 2.3): all lines that contain a word."""

import re
from collections.abc import Iterator

from mapreduce.apps.words import combining_marks, normalize


class WordSearch:
    """An app that finds the lines containing `word`, as a case-sensitive whole word.

    The key is the line's location, `file:number` with numbers from 1, and the value is its text.
    """

    def __init__(self, word: str) -> None:
        self._word = re.escape(normalize(word))

    def map(self, filename: str, contents: str) -> Iterator[tuple[str, str]]:
        """Emit the location and text of each matching line."""
        inside = rf"[\w{combining_marks(normalize(contents))}]"  # a character that continues a word
        word = re.compile(f"(?<!{inside}){self._word}(?!{inside})")
        for number, line in enumerate(contents.splitlines(), start=1):
            if word.search(normalize(line)):
                yield f"{filename}:{number}", line

    def reduce(self, key: str, values: list[str]) -> str:
        """Return the line unchanged, since each location has only one."""
        return values[0]
