"""An inverted index: the inputs in which each word occurs."""

from collections.abc import Iterator

from mapreduce.apps.words import find_words


class InvertedIndex:
    """An app that lists, for each word, the inputs that contain it (section 2.3)."""

    def map(self, filename: str, contents: str) -> Iterator[tuple[str, str]]:
        """Emit `(word, filename)` once for each distinct word."""
        # A dict preserves insertion order, whereas a set's order differs between processes.
        for word in dict.fromkeys(find_words(contents)):
            yield word, filename

    def reduce(self, key: str, values: list[str]) -> str:
        """Return the number of inputs and their names, for example `2 a.txt,b.txt`."""
        names = sorted(set(values))
        return f"{len(names)} {','.join(names)}"
