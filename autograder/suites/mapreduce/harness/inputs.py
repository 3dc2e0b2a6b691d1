"""Job inputs, most of them random, and the outputs expected for them."""

from __future__ import annotations

import json
import re
import tomllib
from collections import Counter
from collections.abc import Iterable, Mapping
from pathlib import Path
from random import Random

from autograder.testkit import Cluster

Pair = tuple[str, str]

WORDS = (
    *("the", "of", "and", "a", "to", "in", "he", "that", "was", "it", "his", "is", "with", "as"),
    *("for", "had", "you", "not", "be", "her", "on", "at", "by"),
)

# Strings that can break a line, field, quoting or file name format, characters that some Python
# functions treat as line ends, and lookalike strings.
_TRICKY_STRINGS = (
    *("", " ", "  ", "\t", "\n", "\r", "\r\n", "\\", "\\n", "\\t", "\\\\n", "a\tb", "a\nb", "a\\"),
    *("\0", "\x0b", "\x0c", "\x1c", "\x1e", "\x7f", "\x85", "\u2028", "\u2029", "\ufeff", "\xa0"),
    *('"', "'", ",", ":", ";", "[", "]", "{}", "%s", "null", "0", "00", "-1", "1e3", "#", "|", "/"),
    *("../x", "mr-0-0", "mr-out-0", "key", "Key", "KEY", " key", "key ", "a b", "a  b"),
    *(
        "\xe9",
        "e\u0301",
        "\u0301",
        "\xdf",
        "\u0130",
        "\u03c2",
        "\u05d0\u05d1",
        "\u0915\u094d\u0937",
    ),
    *("\u4e2d", "\uff21", "\U0001f600", "\U0001f469\u200d\U0001f469\u200d\U0001f467", "\U0010ffff"),
)


def texts(cluster: Cluster, number: int = 4, words: int = 60) -> dict[str, str]:
    """Generate small inputs of common words."""
    choose = cluster.random.choice
    return {f"book-{n}.txt": " ".join(choose(WORDS) for _ in range(words)) for n in range(number)}


def alice_chapters() -> dict[str, str]:
    """Return three chapters of *Alice's Adventures in Wonderland*, in lowercase without punctuation."""
    chapters = tomllib.loads(Path(__file__).with_name("alice.toml").read_text("utf-8"))["chapters"]
    return {
        f"chapter-{n}.txt": " ".join(re.findall(r"[a-z]+(?:'[a-z]+)*", text.lower()))
        for n, text in enumerate(chapters, start=1)
    }


def count_words(files: Mapping[str, str | bytes]) -> dict[str, str]:
    """Return the expected word counts for inputs of whitespace-separated words."""
    texts = (
        text if isinstance(text, str) else text.decode(errors="replace") for text in files.values()
    )
    counts = Counter(word for text in texts for word in text.split())
    return {word: str(count) for word, count in counts.items()}


def word_pairs(files: Mapping[str, str | bytes]) -> list[list[Pair]]:
    """Return the pairs that a word count's `map` emits for each input."""
    return [list(count_words({name: text}).items()) for name, text in files.items()]


def many_words(cluster: Cluster, number: int, files: int = 1) -> dict[str, str]:
    """Generate identical inputs that contain about `number` distinct random words."""
    letters = "abcdefghijklmnopqrstuvwxyz"
    words = {"".join(cluster.random.choices(letters, k=6)) for _ in range(number)}
    return {f"book-{n}.txt": " ".join(sorted(words)) for n in range(files)}


def few_words(cluster: Cluster) -> dict[str, str]:
    """Generate four inputs from a vocabulary of six words."""
    words = cluster.random.sample(WORDS, 6)
    return {f"book-{n}.txt": " ".join(cluster.random.choices(words, k=30)) for n in range(4)}


def tricky_pairs(random: Random) -> list[Pair]:
    """Generate key/value pairs from strings that are hard to encode, such as tabs and newlines.

    Each of `_TRICKY_STRINGS` occurs as a key and as a value, and further pairs concatenate them.
    """
    values = random.sample(_TRICKY_STRINGS, len(_TRICKY_STRINGS))
    mixed = [
        ("".join(random.sample(_TRICKY_STRINGS, 3)), "".join(random.sample(_TRICKY_STRINGS, 3)))
        for _ in "x" * 20
    ]
    pairs = [*zip(_TRICKY_STRINGS, values, strict=True), *mixed]
    random.shuffle(pairs)
    return pairs


def to_json(pairs: Iterable[Pair]) -> str:
    """Encode pairs as an input for the `Pairs` application."""
    return json.dumps(list(pairs), ensure_ascii=False)


def group_pairs(pairs: Iterable[Pair]) -> dict[str, list[str]]:
    """Return the values of each key, in order."""
    values: dict[str, list[str]] = {}
    for key, value in pairs:
        values.setdefault(key, []).append(value)
    return values


def expected_pairs_output(pairs: Iterable[Pair]) -> dict[str, str]:
    """Return the expected output of the `Pairs` application."""
    return {key: "|".join(sorted(values)) for key, values in group_pairs(pairs).items()}
