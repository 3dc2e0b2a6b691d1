"""Word count: the number of occurrences of each word across all inputs."""

from collections import Counter
from collections.abc import Iterator

from mapreduce.apps.words import find_words


class WordCount:
    """An app that counts the words in each input and then sums the counts.

    Counting in `map` acts as the paper's combiner (section 4.3): a thousand occurrences of "the"
    in one input become a single intermediate pair.
    """

    def map(self, filename: str, contents: str) -> Iterator[tuple[str, str]]:
        """Emit each distinct word with its count in this input."""
        for word, count in Counter(find_words(contents)).items():
            yield word, str(count)

    def reduce(self, key: str, values: list[str]) -> str:
        """Sum the word's counts from all inputs."""
        return str(sum(map(int, values)))
