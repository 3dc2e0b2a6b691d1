"""A reader and a writer for EDN, the notation of Clojure and of Jepsen's histories.

`Reader` keeps every distinction that EDN makes, so a keyword is not a string and a set is not a vector.
It also accepts the forms that Clojure prints beyond the specification, such as namespaced maps and regular
expressions. `read` and `to_python` return ordinary Python values instead.
"""

from __future__ import annotations

import decimal
import json
import math
import re
from collections.abc import Iterator, Mapping
from functools import lru_cache
from json.decoder import scanstring  # type: ignore[attr-defined]
from typing import Any

from msgspec import Struct

# A string with escapes is left to `scanstring`: a regular expression needs memory for each repetition.
TOKEN = re.compile(
    r"""[\s,\ufeff]* (?:
      (?P<word>[^\s,\ufeff;"\\(){}\[\]\#^][^\s,;"\\(){}\[\]]*)
    | (?P<open>\#?\{|\(|\[) | (?P<close>[\]})]) | (?P<string>") | (?P<comment>;[^\n]*|\Z)
    | (?P<discard>\#_|\^) | (?P<regex>\#") | (?P<namespace>\#:[^\s,;"\\(){}\[\]]+)
    | (?P<special>\#\#-?\w+) | (?P<unreadable>\#<[^>\n]*>) | (?P<tag>\#['=]|\#[^\s,;"\\(){}\[\]\#]+)
    | (?P<character>\\(?:\w+|.)) | (?P<other>.))""",
    re.VERBOSE | re.DOTALL,
)
PLAIN_WORDS = re.compile(r"[a-z0-9:._/, -]+(?=[ ,\[\]})])")
# These are compiled on use, because most files need few of them.
REGEX_END = r'(?s)\\.|(")'
INTEGER = r"[+-]?[0-9]+N?"
HEXADECIMAL = r"[+-]?0[xX][0-9a-fA-F]+N?"
FLOAT = r"[+-]?[0-9]+(?:\.[0-9]*)?(?:[eE][+-]?[0-9]+)?M?"
RATIO = r"([+-]?[0-9]+)/([0-9]*[1-9][0-9]*)"
NAME = r"[A-Za-z*+!_?<>=.-][\w*+!?<>=./-]*"
CONSTANTS = {"nil": None, "true": True, "false": False}
SPECIAL_FLOATS = {"##Inf": math.inf, "##-Inf": -math.inf, "##NaN": math.nan}
CHARACTERS = {
    "newline": "\n", "space": " ", "tab": "\t", "return": "\r", "formfeed": "\f", "backspace": "\b",
}  # fmt: skip
CLOSING = {"{": "}", "#{": "}", "(": ")", "[": "]"}
MAX_DEPTH = 100  # levels of nesting
MAX_DIGITS = 1_000  # of a number; converting more takes quadratic time


class BadEdn(ValueError):
    """Input that is not valid EDN. The message names the line."""


class Atom:
    """An opaque value that equals only the atoms with the same canonical `text`.

    The reader uses atoms for keywords, symbols, characters, decimals and ratios. `source` is the closest
    ordinary value, for example the name of a keyword.
    """

    __slots__ = ("source", "text")

    def __init__(self, text: str, source: Any) -> None:
        self.text = text
        self.source = source

    def __eq__(self, other: object) -> bool:
        return self.text == other.text if isinstance(other, Atom) else NotImplemented

    def __hash__(self) -> int:
        return hash(self.text)

    def __repr__(self) -> str:
        return self.text


class Map(Struct, eq=False):
    """The entries of a map, in file order. A `dict` would merge the keys 1, 1.0 and true."""

    pairs: list[tuple[Any, Any]]


class Set(Struct, eq=False):
    """The members of a set, in file order."""

    members: list[Any]


class Tagged(Struct, eq=False):
    """A tagged value, such as `#uuid "..."`."""

    tag: str
    value: Any


def read(text: str) -> Iterator[Any]:
    """Yield the values in `text`, converted by `to_python`. Raises `BadEdn`."""
    reader = Reader(text)
    while (token := reader.next()) is not None:
        value = reader.value(*token)
        try:
            yield to_python(value)
        except TypeError:
            raise reader.bad("a map is used as the key of a map") from None


@lru_cache(maxsize=4_000)
def first_value(text: str) -> Any:
    """Return the first value in `text`, as `Reader` does. Raises `BadEdn`, or `EOFError` if there is none.

    Most values of a history appear again soon, and then this returns the same object.
    """
    if _is_plain_integer(text):
        return int(text)
    if text[:1] == '"' and "\\" not in text and (end := text.find('"', 1)) > 0:
        return text[1:end]
    reader = Reader(text)
    if (token := reader.next()) is None:
        raise EOFError
    return reader.value(*token)


def to_python(value: Any) -> Any:
    """Convert keywords, symbols and characters to strings, sets to sorted tuples, and drop tags.

    Raises `TypeError` if a map is the key of another map.
    """
    if isinstance(value, Atom):
        return to_python(value.source)
    if isinstance(value, tuple):
        return tuple(map(to_python, value))
    if isinstance(value, Map):
        return {to_python(key): to_python(item) for key, item in value.pairs}
    if isinstance(value, Set):
        return tuple(sorted(map(to_python, value.members), key=repr))
    return to_python(value.value) if isinstance(value, Tagged) else value


class Reader:
    """A cursor over EDN text. Lists and vectors are read as tuples, because EDN compares them as equal."""

    def __init__(self, text: str) -> None:
        self._text = text
        self._at = self._depth = self._counted = 0
        self._line = 1  # at `_counted`, so that each line is counted once
        self._words: dict[str, Any] = dict(CONSTANTS)

    @property
    def line(self) -> int:
        """The line that the cursor is in."""
        self._line += self._text.count("\n", self._counted, self._at)
        self._counted = self._at
        return self._line

    def peek(self, length: int) -> str:
        """Return the characters at the cursor, up to `length` of them."""
        return self._text[self._at : self._at + length]

    def skip(self, length: int) -> None:
        """Move the cursor past characters that the caller has read."""
        self._at += length

    def next(self) -> tuple[str, str] | None:
        """Return the kind and the text of the next token, or None at the end of the input."""
        while self._at < len(self._text):
            match = TOKEN.match(self._text, self._at)
            assert match is not None
            self._at, kind = match.end(), match.lastgroup or ""
            if kind == "discard":  # `#_ value`, or Clojure's metadata
                self._required_value()
            elif kind != "comment":
                return kind, match[kind]
        return None

    def value(self, kind: str, token: str) -> Any:
        """Read the value that starts with this token."""
        match kind:
            case "word":
                return self._word(token)
            case "open":
                return self._collection(token)
            case "string":
                return self._string()
            case "tag":
                return Tagged(token, self._required_value())
            case "namespace":
                return self._namespaced_map(token[2:])
            case "close":
                raise self.bad(f"{token!r} closes nothing")
            case _:
                return self._rare_value(kind, token)

    def _rare_value(self, kind: str, token: str) -> Any:
        if kind == "character":
            return self._character(token[1:])
        if kind == "regex":
            return self._regex()
        if kind == "unreadable":
            return Atom(token, token)
        if token in SPECIAL_FLOATS:
            return SPECIAL_FLOATS[token]
        raise self.bad(f"unexpected {token[:40]!r}")

    def _descend(self) -> None:
        if self._depth == MAX_DEPTH:
            raise self.bad(f"values are nested more than {MAX_DEPTH} levels deep")
        self._depth += 1

    def _required_value(self) -> Any:
        self._descend()
        if (token := self.next()) is None:
            raise self.bad("the text ends before a value")
        value = self.value(*token)
        self._depth -= 1
        return value

    def _collection(self, opened: str) -> Any:
        self._descend()
        items, end = self._plain_words(), ("close", CLOSING[opened])
        while (token := self.next()) != end:
            if token is None:
                raise self.bad(f"{opened!r} is never closed")
            items.append(self.value(*token))
        self._depth -= 1
        if opened != "{":
            return Set(items) if opened == "#{" else tuple(items)
        if len(items) % 2:
            raise self.bad("a map has a key without a value")
        return Map(list(zip(items[::2], items[1::2], strict=True)))

    def _plain_words(self) -> list[Any]:
        """Read the words that begin a collection in one step, because most collections have no more."""
        words = PLAIN_WORDS.match(self._text, self._at)
        if words is None:
            return []
        self._at = words.end()
        return list(map(self._word, words[0].replace(",", " ").split()))

    def _namespaced_map(self, namespace: str) -> Map:
        inner = self._required_value()
        if not isinstance(inner, Map):
            raise self.bad(f"expected a map after #:{namespace:.40}")
        return Map([(_qualified(key, namespace), item) for key, item in inner.pairs])

    def _string(self) -> str:
        try:
            string, self._at = scanstring(self._text, self._at, False)
        except json.JSONDecodeError as error:
            problem = "has an invalid escape" if "escape" in error.msg else "is never closed"
            raise self.bad(f"a string {problem}") from None
        return str(string)

    def _regex(self) -> Atom:
        marks = re.compile(REGEX_END).finditer(self._text, self._at)
        end = next((each for each in marks if each[1]), None)
        if end is None:
            raise self.bad("a regular expression is never closed")
        pattern, self._at = self._text[self._at : end.start()], end.end()
        return Atom(f'#"{pattern}"', pattern)

    def _character(self, name: str) -> Atom:
        if re.fullmatch(r"u[0-9a-fA-F]{4}|o[0-7]{1,3}", name):
            character = chr(int(name[1:], 16 if name[0] == "u" else 8))
        elif len(character := CHARACTERS.get(name, name)) != 1:
            raise self.bad(f"\\{name:.40} is not a character")
        visible = character.isprintable() and not character.isspace()
        return Atom(f"\\{character}" if visible else f"\\u{ord(character):04x}", character)

    def _word(self, word: str) -> Any:
        if _is_plain_integer(word):
            return int(word)
        if word in self._words:
            return self._words[word]
        if word.lstrip("+-")[:1].isdigit():
            if len(word) > MAX_DIGITS:
                raise self.bad(f"a number has more than {MAX_DIGITS:,} digits")
            try:
                if (number := _number(word)) is not None:
                    return number
            except ArithmeticError:
                raise self.bad(f"the number {word:.40} is out of range") from None
        atom = self._words[word] = Atom(word, word.removeprefix(":"))
        return atom

    def bad(self, why: str) -> BadEdn:
        """Build an error that names the current line."""
        return BadEdn(f"line {self.line}: {why}")


def _is_plain_integer(word: str) -> bool:
    return word.isdigit() and word.isascii() and len(word) <= MAX_DIGITS


def _number(word: str) -> Any:
    if re.fullmatch(INTEGER, word):
        return int(word.removesuffix("N"))
    if re.fullmatch(HEXADECIMAL, word):
        return int(word.removesuffix("N"), 16)
    if re.fullmatch(FLOAT, word):
        if not word.endswith("M"):
            return float(word)
        exact = decimal.Decimal(word[:-1]).normalize(decimal.Context(prec=len(word)))
        return Atom(f"{exact or 0}M", float(exact))
    if ratio := re.fullmatch(RATIO, word):
        divisor = math.gcd(int(ratio[1]), int(ratio[2]))
        top, bottom = int(ratio[1]) // divisor, int(ratio[2]) // divisor
        return top if bottom == 1 else Atom(f"{top}/{bottom}", top / bottom)
    return None


def _qualified(key: Any, namespace: str) -> Any:
    """Apply the namespace of `#:namespace{...}` to one key. The namespace `_` means none."""
    if not isinstance(key, Atom) or not re.fullmatch(NAME, key.text.removeprefix(":")):
        return key
    name = key.source.removeprefix("_/") if "/" in key.source else f"{namespace}/{key.source}"
    return Atom(f":{name}" if key.text.startswith(":") else name, name)


def write(value: Any, indent: int = 0) -> str:
    """Serialize a value as EDN, with one line for each key of a map."""
    if isinstance(value, Mapping):
        inner = " " * (indent + 1)
        pairs = (f"{name_of(name)} {write(each, indent + 1)}" for name, each in value.items())
        return "{" + f",\n{inner}".join(pairs) + "}"
    if isinstance(value, list | tuple):
        if {*map(type, value)} == {int}:  # the reads of a set hold millions of integers in all
            return str([*value]).replace(",", "")
        return f"[{' '.join(write(each, indent) for each in value)}]"
    if value is None:
        return "nil"
    if isinstance(value, float) and not math.isfinite(value):
        return "##NaN" if math.isnan(value) else "##Inf" if value > 0 else "##-Inf"
    return json.dumps(value, ensure_ascii=False, default=str)


def name_of(name: Any) -> str:
    """Serialize a map key, as a keyword if possible."""
    return f":{name}" if isinstance(name, str) and re.fullmatch(NAME, name) else write(name)
