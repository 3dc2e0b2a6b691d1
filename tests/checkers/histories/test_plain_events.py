"""The shortcut through plain lines reads exactly what the general EDN reader does."""

from __future__ import annotations

from random import Random

import msgspec
import pytest

from autograder.checkers.histories import edn, parsing, plain_events
from autograder.checkers.histories.entries import BadHistory
from autograder.checkers.histories.values import Notation, brief

FIELDS = ("process", "type", "f", "key", "value", "time", "index", "error", "node", "ok", "result")
WORDS = ("0", "7", "007", "-3", "1.5", "1e5", "1/2", "4/2", "nil", "true", ":ok", ":a/b", "a", ":")
STRINGS = ('""', '"x"', '"a, :f 1}"', '"[;"', '"é"')
ODD = (
    r'"a\"b"',
    '"a\nb"',
    "1e9999999M",
    "7N",
    "9" * 1_001,
    "#{1}",
    "{:f 1}",
    r"\a",
    "[1",
    "#_ 1 2",
)
PIECES = (*'{}[]()"\\#:,; \n^', "", ":node 1", ":f :read", "\n{:f 1}\n")


def random_value(random: Random, depth: int = 0) -> str:
    chance = random.random()
    if chance < 0.25 and depth < 5:
        items = [random_value(random, depth + 1) for _ in range(random.randrange(3))]
        return f"[{random.choice((' ', ', ')).join(items)}]"
    return random.choice(ODD if chance > 0.98 else STRINGS if chance > 0.8 else WORDS)


def random_history(random: Random) -> str:
    lines = []
    for _ in range(random.randint(2, 6)):
        choose = random.choices if random.random() < 0.1 else random.sample  # some fields repeat
        pairs = [
            f":{name} {random_value(random) if name == 'value' else random.choice(WORDS)}"
            for name in choose(FIELDS, k=random.randint(1, 6))
        ]
        tag = random.choice(("", "", "#jepsen.history.Op"))
        lines.append(f"{tag}{{{random.choice((' ', ', ')).join(pairs)}}}")
    text = random.choice(("{}\n", "{}", "[{}]")).format(random.choice(("\n", "\n ")).join(lines))
    for _ in range(random.randrange(3)):
        at = random.randrange(3, len(text))
        text = text[:at] + random.choice(PIECES) + text[at + random.randrange(2) :]
    return text


def outcome(text: str) -> object:
    try:
        entries = parsing.parse_entries(text.encode())
    except BadHistory as error:
        return str(error)
    return [
        [(type(each), brief(each, Notation.EDN, 10_000)) for each in msgspec.structs.astuple(entry)]
        for entry in entries
    ]


@pytest.mark.slow_variations
@pytest.mark.parametrize(("seed", "batch"), [(0, 150), (1, 1 << 16), (2, 1 << 16), (3, 40)])
def test_the_shortcut_changes_no_entry_and_no_error(monkeypatch, seed: int, batch: int) -> None:
    monkeypatch.setattr(plain_events, "_BATCH", batch)
    random = Random(seed)
    texts = [random_history(random) for _ in range(600)]
    found = list(map(outcome, texts))
    monkeypatch.setattr(parsing, "plain_events", lambda reader: [])
    for text, fast in zip(texts, found, strict=True):
        assert fast == outcome(text), text


def test_jepsens_usual_lines_take_the_shortcut() -> None:
    reader = edn.Reader(
        '\n{:process 6, :type :invoke, :f :append, :key "0", :value "x 6 0 y"}'
        "\n{:type :fail, :f :cas, :value [3 [1 2]], :time 19, :process 2, :error :timeout, :index 7}"
        '\n#jepsen.history.Op{:node "n1", :index 8, :time 25,'
        " :type :ok, :process 1, :f :txn, :value [[:r 1 [2 3]] [:append 1 4]]}"
        "\n{:type :info, :f :start, :value {:cut #{}}, :process :nemesis}"
    )
    assert [entry.line for entry in plain_events.plain_events(reader)] == [2, 3, 4]
    assert reader.peek(13) == "\n{:type :info"
