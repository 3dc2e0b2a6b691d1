"""The definition of a word, which the provided applications share."""

import re
import unicodedata

LETTER = r"[^\W\d_]"  # of any alphabet


def find_words(text: str) -> list[str]:
    """Return the runs of letters in a text, with their accents and vowel signs."""
    text = normalize(text)
    marks = combining_marks(text)
    return re.findall(f"{LETTER}+(?:[{marks}]+{LETTER}*)*" if marks else f"{LETTER}+", text)


def normalize(text: str) -> str:
    """Spell equal text in one way: Unicode has `ü` as one character, and as `u` plus a mark."""
    return unicodedata.normalize("NFC", text)


def combining_marks(text: str) -> str:
    """Return the marks that occur in a text. `re` does not count them as parts of words."""
    characters = () if text.isascii() else sorted(set(text))
    return "".join(each for each in characters if unicodedata.category(each).startswith("M"))
