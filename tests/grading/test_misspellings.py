"""The warning about an attribute that is assigned under a misspelled name.

`python -m tests.grading.test_misspellings` prints the recall on generated misspellings.
"""

from __future__ import annotations

import ast
import random
import re
import string
import time
from collections import Counter
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path

import pytest

from autograder.base.catalog import GIVEN, LABS, REPOSITORY
from autograder.grading.misspellings import find_misspellings, is_similar
from autograder.grading.source_warnings import find_notices
from autograder.grading.sources import read_program
from tests.helpers import write_root
from tests.steps.programs import program, step_files

DESIGNS = sorted((REPOSITORY / "tests/suites/designs").iterdir())
LOG = """\
class Log:
    def __init__(self):
        self.current_term, self.voted_for = 0, None

    def state(self):
        return self.current_term, self.voted_for
"""
RAFT = """\
class Raft(Part):
    def __init__(self, node):
        self.log, self.commit_index, self.acked = Log(), 0, 0
        {init}

    def step(self, n):
        {step}
        return self.log, self.commit_index, self.acked, self.peers
"""


def notices(root: Path, step: str = "pass", init: str = "pass") -> list[str]:
    write_root(root, {"raft/raft.py": RAFT.format(init=init, step=step), "raft/log.py": LOG})
    return find_notices(root, ["raft"])


def found_in(sources: Mapping[str, str]) -> list[tuple[str, str]]:
    return [(each.name, each.intended) for each in find_misspellings(sources, str)]


@pytest.mark.parametrize(
    ("statement", "name", "intended"),
    [
        ("self.commit_idx = n", "commit_idx", "commit_index"),
        ("self._commit_index = n", "_commit_index", "commit_index"),
        ("self.comit_index += 1", "comit_index", "commit_index"),
        ("self.commit_indxe: int = n", "commit_indxe", "commit_index"),
        ("n, self.committed_index = 0, n", "committed_index", "commit_index"),
        ("self.log.currentTerm = n", "currentTerm", "current_term"),
        ("self.log.votedfor = self.log.votedfor = n", "votedfor", "voted_for"),
        ("log = self.log; log.votd_for = n", "votd_for", "voted_for"),
    ],
)
def test_misspelling_is_named(tmp_path: Path, statement: str, name: str, intended: str) -> None:
    assert notices(tmp_path, statement) == [
        f"raft/raft.py:7 assigns `{name}`, which is never read. Did you mean `{intended}`?"
    ]


def test_misspelling_in_a_constructor_is_named() -> None:
    log = LOG.replace("self.voted_for = 0", "self.votd_for = 0")
    assert found_in({"log.py": log}) == [("votd_for", "voted_for")]


@pytest.mark.parametrize(
    ("step", "init"),
    [
        pytest.param("self.match_index = n", "pass", id="not read yet"),
        pytest.param("self.asked = n", "self.asked = 0", id="both are initialized"),
        pytest.param("self.votd_for = n", "pass", id="a field of another class"),
        pytest.param("self._step = self.step(n)", "pass", id="a method"),
        pytest.param("self.wait = self.WAIT", "pass", id="a constant"),
        pytest.param("pass", "self._peers = node.peers", id="an inherited field"),
        pytest.param("self.asked = getattr(self, 'asked', 0)", "pass", id="read by its name"),
        pytest.param("self.commit_idx = (", "pass", id="a syntax error"),
    ],
)
def test_unread_attribute_is_not_enough(tmp_path: Path, step: str, init: str) -> None:
    assert notices(tmp_path, step, init) == []


@pytest.mark.parametrize("name", ["leads", "records", "definite"])  # suite, provided, library
def test_attribute_that_the_course_reads_is_not_unread(tmp_path: Path, name: str) -> None:
    step = f"self.{name} = self._{name} = self._{name} + 1"
    assert found_in({"raft.py": RAFT.format(init="pass", step=step)})
    assert notices(tmp_path, step) == []


def test_attribute_that_an_own_test_reads_is_not_unread(tmp_path: Path) -> None:
    assert notices(tmp_path, "self.asked = n")
    write_root(tmp_path, {"raft/test_mine.py": "assert raft.asked"})
    assert find_notices(tmp_path, ["raft"], [tmp_path / "raft/test_mine.py"]) == []


@pytest.mark.parametrize(
    "pair",
    [
        "match_index next_index",
        "snapshot snapshot_term",
        "next_id next_index",
        "map_task map_tasks",
        "phase1_done phase2_done",
        "lock clock",
        "time timer",
        "_ x",
    ],
)
def test_different_words_are_not_similar(pair: str) -> None:
    assert not is_similar(*pair.split())


def test_misspelling_precedes_an_edited_provided_file(tmp_path: Path) -> None:
    write_root(tmp_path, {"raft/messages.py": "EDITED = True"})
    misspelled, edited = notices(tmp_path, "self.commit_idx = n")
    assert "commit_idx" in misspelled
    assert edited.startswith("You edited")


def labs_in(root: Path) -> list[str]:
    return [path.name for path in sorted(root.iterdir()) if path.is_dir() and path.name != "node"]


@pytest.mark.slow
def test_correct_programs_get_no_warning() -> None:
    for root in (REPOSITORY / "solutions", GIVEN, REPOSITORY / "book/programs", *DESIGNS):
        for lab in labs_in(root):
            assert not [each for each in find_notices(root, [lab]) if "never read" in each], root


@pytest.mark.slow
@pytest.mark.parametrize("lab", [lab for lab in LABS if step_files(lab)])
def test_half_written_programs_get_no_warning(lab: str) -> None:
    for step, file in step_files(lab).items():
        for mistake in ("", *file.mistakes):
            assert found_in(program(lab, step, mistake)) == [], (step, mistake)


HOSTILE = {
    "many names": lambda n: f"o.name_{n:x}_a = o.name_{n:x}_b\n",
    "many classes": lambda n: f"class C{n}(C{n - 1}):\n def __init__(self): self.a_b = self.ab\n",
    "long names": lambda n: f"o.{'A' * 5000}{n} = o.{'A' * 5000}_{n}\n",
    "deep": lambda n: f"o.a_b = o{'.ab' * 900}\n",
}


@pytest.mark.slow
@pytest.mark.parametrize("kind", HOSTILE)
def test_hostile_file_takes_little_time(tmp_path: Path, kind: str) -> None:
    for size in (3_000, 190_000, 1_000_000):
        lines = map(HOSTILE[kind], range(size // len(HOSTILE[kind](0xFFFF)) + 1))
        write_root(tmp_path, {"raft/raft.py": "".join(lines)})
        start = time.process_time()
        assert len(find_notices(tmp_path, ["raft"])) <= 11
        assert time.process_time() - start < 3


# ---- recall --------------------------------------------------------------------------------------

# Each takes a name, a random position in it and a random letter.
SLIPS: dict[str, Callable[[str, int, str], str]] = {
    "dropped": lambda name, i, _: name[:i] + name[i + 1 :],
    "added": lambda name, i, letter: name[:i] + letter + name[i:],
    "replaced": lambda name, i, letter: name[:i] + letter + name[i + 1 :],
    "swapped": lambda name, i, _: name[:i] + name[i : i + 2][::-1] + name[i + 2 :],
    "private": lambda name, *_: name[1:] if name[0] == "_" else f"_{name}",
    "camel case": lambda name, *_: re.sub(r"(?<=.)_(.)", lambda match: match[1].upper(), name),
    "no vowels": lambda name, *_: re.sub(r"(?<=[a-z])[aeiou](?=[a-z]*$)", "", name),
}


def misspelled_programs(seed: int, count: int) -> Iterator[tuple[str, dict[str, str], str, str]]:
    """Yield a kind of slip, an alternative solution with one, and the wrong and the right name."""
    rng = random.Random(seed)
    targets = [
        (sources, file, node)
        for root in DESIGNS
        for sources in [read_program(root, labs_in(root))]
        for file, text in sources.items()
        for node in ast.walk(ast.parse(text))
        if isinstance(node, ast.Attribute) and isinstance(node.ctx, ast.Store)
    ]
    while count:
        (sources, file, node), kind = rng.choice(targets), rng.choice(list(SLIPS))
        name, letter = node.attr, rng.choice(string.ascii_lowercase)
        if (wrong := SLIPS[kind](name, rng.randrange(len(name)), letter)) in (name, ""):
            continue
        lines, row, end = sources[file].encode().split(b"\n"), node.lineno - 1, node.end_col_offset
        assert end is not None
        lines[row] = lines[row][: end - len(name)] + wrong.encode() + lines[row][end:]
        yield kind, {**sources, file: b"\n".join(lines).decode()}, wrong, name
        count -= 1


def count_results(seed: int, count: int) -> Counter[tuple[str, str]]:
    """Count the slips of each kind that are named, missed, or named with a wrong suggestion."""
    results: Counter[tuple[str, str]] = Counter()
    for kind, sources, wrong, right in misspelled_programs(seed, count):
        found = found_in(sources)
        results[kind, "named" if found == [(wrong, right)] else "wrong" if found else "missed"] += 1
    return results


@pytest.mark.slow
def test_most_generated_misspellings_are_named() -> None:
    results = count_results(seed=1, count=200)
    assert sum(results[kind, "named"] for kind in SLIPS) >= 120


if __name__ == "__main__":
    for (slip, result), number in sorted(count_results(seed=2, count=2000).items()):
        print(f"{slip:12}{result:8}{number:5}")
