"""`autograder similarity`: the export, and the search for exact copies."""

from __future__ import annotations

import ast
import csv
import random
import re
from pathlib import Path

import pytest
from click.testing import CliRunner

from autograder.base.catalog import GIVEN, LABS, REPOSITORY
from autograder.cli.similarity import similarity_command
from autograder.course.similarity.canonical import digest, parse
from autograder.course.similarity.copies import Copies, CopyFinder
from tests.course.classes import SOLVED
from tests.course.lms.imports import run_import
from tests.helpers import write_root
from tests.line_counts import lines_executed

STUB = (GIVEN / "lock" / "lock.py").read_text()
OWN = SOLVED.replace("POLL = 0.02", "POLL = 0.03")
EXPORT = Path("results/lock/similarity")


@pytest.fixture(autouse=True)
def in_empty_directory(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def disguised(source: str) -> str:
    """Rename the constant, variables and private attributes, and drop comments and formatting."""
    text = re.sub(r"\b(POLL|version|holder|value)\b", r"my_\1", ast.unparse(ast.parse(source)))
    return re.sub(r"\b_([a-z])", r"_other_\1", text) + "\n'''All my own work.'''\n"


def run(files: dict[str, str], lab: str = "lock") -> str:
    write_root(Path(), {f"submitted/{name}": text for name, text in files.items()})
    done = CliRunner().invoke(similarity_command, ["submitted", "--lab", lab])
    assert done.exit_code == 0, done.output
    return done.output


def groups(directory: Path = EXPORT) -> set[tuple[str, ...]]:
    members: dict[str, list[str]] = {}
    with open(directory / "copies.csv", encoding="utf-8-sig", newline="") as file:
        for row in csv.DictReader(file):
            members.setdefault(row["group"], [row["files"]]).append(row["student"])
    return set(map(tuple, members.values()))


def digest_of(source: str) -> bytes:
    module = parse(source.encode())
    assert module is not None
    return digest([module])


def test_disguised_copies_match_but_stubs_do_not() -> None:
    texts = {"ann": OWN, "=ben": disguised(OWN), "cleo": disguised(SOLVED), "dan": STUB}
    texts |= {"eve": STUB, "fay": f"# Fay\n{STUB}", "gus": STUB.replace("raise Not", "pass  #")}
    texts |= {"hal": texts["gus"], "ida": SOLVED.replace("POLL = 0.02", "POLL = 0.04")}
    output = run({f"{name}/lock/lock.py": text for name, text in texts.items()})
    assert groups() == {("all", "'=ben", "ann"), ("all", "_reference", "cleo")}
    assert "the reference solution = cleo" in output
    assert "not exported: dan, eve" in output


def test_the_export_has_the_graded_files_and_runs_none() -> None:
    trap = f"open({str(Path('ran').absolute())!r}, 'w')\n{OWN}"
    files = {"a b/lock/lock (1).py": trap, "a b/kv/server.py": "x = 1", "c/lock.py": "def f(:\n"}
    write_root(EXPORT, {"submissions/gone/lock.py": OWN, "report.html": "A detector's report."})
    assert "not compared: c: lock/lock.py" in run(files)
    assert {str(path.relative_to(EXPORT)) for path in EXPORT.rglob("*.*")} == {
        *("base.py", "base/lock.py", "copies.csv", "report.html"),
        *(f"joined/{name}.py" for name in ("_reference", "a%20b", "c")),
        *(f"submissions/{name}/lock.py" for name in ("_reference", "a%20b", "c")),
    }
    assert (EXPORT / "submissions/a%20b/lock.py").read_text() == trap
    assert (EXPORT / "base/lock.py").read_text() == STUB
    assert not Path("ran").exists()


def test_one_copied_file_is_found() -> None:
    raft, log = ((REPOSITORY / "solutions" / file).read_text() for file in LABS["raft"].files)
    run({"ann/raft/raft.py": disguised(raft), "ann/raft/log.py": f"{log}\nx = 1\n"}, "raft")
    assert groups(Path("results/raft/similarity")) == {("raft/raft.py", "_reference", "ann")}


def test_a_team_is_not_a_group_of_copies() -> None:
    roster = "Username,Name,Group\nann,Ann Lee,Red\nben,Ben Kim,Red\n"
    run_import({"Red_7_assignsubmission_file/lock.py": OWN}, roster)
    assert "1 team" in run({})
    assert groups() == set()
    run({"cleo/lock/lock.py": OWN})
    assert groups() == {("all", "ann", "ben", "cleo")}


@pytest.mark.parametrize(
    ("one", "other", "equal"),
    [
        ("def f(a): return a\ndef g(a): return a", "def p(x): return x\ndef q(y): return y", True),
        ("def f(a): pass\nf(a=1)", "def g(b): pass\ng(b=1)", True),
        ("class A:\n def f(s): s.x = s.f", "class B:\n def g(t): t.y = t.g", True),
        ("n = 0\ndef f():\n global n\n n += 1", "m = 0\ndef f():\n global m\n m += 1", True),
        ("x = ('a'), 0x10", 'y = "a", 16', True),
        ("def f(a, b): return a - b", "def f(a, b): return b - a", False),
        ("x = min(1, 2)", "x = max(1, 2)", False),
        ("x = []\nx.append(1)", "x = []\nx.remove(1)", False),
        ("x = 1", "x = '1'", False),
        ("x = 1", "x = True", False),
        ("x = u'a'", "x = 'a'", True),
        ("x = 1\ndef f():\n x = 2", "x = 1\ndef f():\n y = 2", True),
        ("x = 1\ndef f():\n global x\n x = 2", "x = 1\ndef f():\n global y\n y = 2", False),
        ("class A:\n x = 1\n def f(s): x", "class A:\n y = 1\n def f(s): y", False),
        ("class A:\n def __eq__(s): 1", "class A:\n def __lt__(s): 1", False),
        ("if a:\n b\n c", "if a:\n b\nc", False),
    ],
)
def test_only_names_and_formatting_are_ignored(one: str, other: str, equal: bool) -> None:
    assert (digest_of(one) == digest_of(other)) == equal


def test_a_name_may_be_defined_in_another_file() -> None:
    finder = CopyFinder()
    for author, name in (("ann", "wait"), ("ben", "pause")):
        texts = {"lock/a.py": f"def {name}(): pass\n" * 3, "lock/b.py": f"{name}()\n"}
        finder.add(author, {file: text.encode() for file, text in texts.items()})
    assert finder.groups() == [Copies(("ann", "ben"), [], 7)]


def test_a_submission_costs_about_one_traversal() -> None:
    finder, files = CopyFinder(), {"lock/lock.py": OWN.encode()}
    finder.add("ann", files)  # this also parses the stub
    one_walk = lines_executed(lambda: [*ast.walk(ast.parse(OWN))])
    assert lines_executed(lambda: finder.add("ben", files)) < 2 * one_walk


def test_no_file_breaks_the_comparison() -> None:
    rng, source = random.Random(1), SOLVED.encode()
    odd = [b"\0", b"\xff", b"(" * 999, b"-" * 99_999 + b"1", b"x" + b"+x" * 900, b"'\\d'"]
    odd += [b"x = 0x" + b"f" * 9_999, b"# coding: unknown\n"]
    for _ in range(100):
        at = rng.randrange(len(source))
        odd.append(source[:at] + source[at + rng.randrange(40) :])
    finder = CopyFinder()
    for number, text in enumerate(odd):
        finder.add(str(number), {"lock/lock.py": text})
    assert len(finder.unparsed) == sum(parse(text) is None for text in odd) < len(odd)
