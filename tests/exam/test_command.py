"""`autograder exam`, and the agreement between the problem bank and the book."""

import hashlib
import re

import pytest
from click.testing import CliRunner

from autograder.__main__ import autograder
from autograder.base.catalog import REPOSITORY
from autograder.exam.bank import PROBLEMS, TOPICS, entries
from autograder.exam.generators import GENERATORS, generate
from autograder.exam.paper import select


@pytest.fixture(autouse=True)
def directory(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    return tmp_path / "exam"


def exam(*arguments):
    return CliRunner().invoke(autograder, ["exam", *arguments])


def pages(directory):
    return [(directory / name).read_text(encoding="utf-8") for name in ("exam.html", "key.html")]


def test_exam_has_every_question_but_no_answer_or_seed(directory):
    everything = "--with-fixed", "--problems", str(len(entries()))
    result = exam("--seed", "918273645", *everything, "--title", "<b>Q&A</b>")
    assert result.exit_code == 0, result.output
    paper, key = pages(directory)
    for entry in entries():
        problem = entry.problem(918273645)
        assert problem.question in paper
        assert problem.answer in key
        assert problem.answer not in paper
    assert "918273645" in key
    assert "918273645" not in paper
    assert re.findall(r"Version \w{4}\.", paper) == re.findall(r"Version \w{4}\.", key) != []
    assert "<h1>&lt;b&gt;Q&amp;A&lt;/b&gt;</h1>" in paper


@pytest.mark.parametrize("arguments", [[], ["--topics", "raft,storage"], ["--generated-only"]])
def test_a_plain_exam_has_no_answer_from_the_book(directory, arguments):
    output = exam(*arguments).output
    used = re.findall(r"problem (\S+)\. (?:Its|Generated)", pages(directory)[1])
    assert used
    assert set(used) <= set(GENERATORS)
    assert ("storage" in output) == ("--topics" in arguments)


def test_the_list_has_the_fixed_problems_too():
    assert len(re.findall(r"^  \S", exam("--list").output, re.MULTILINE)) == len(entries())


def test_a_seed_gives_the_same_variants_and_selection_everywhere():
    """Update the digest only after a deliberate change to the problems."""
    problems = [generate(name, 1) for name in GENERATORS]
    names = [entry.name for entry in select(entries(), 8, 1)]
    text = repr([names, *((problem.question, problem.answer) for problem in problems)])
    assert hashlib.sha256(text.encode()).hexdigest()[:16] == "a027406ff006571b"


def test_another_exam_is_replaced_only_on_request(directory):
    assert exam("--topics", "history").exit_code == 0
    first = pages(directory)
    [seed] = re.findall(r"Seed (\d+)", first[1])
    assert exam("--topics", "history", "--seed", seed).exit_code == 0
    rejected = exam("--topics", "history")
    assert (rejected.exit_code, pages(directory)) == (2, first)
    assert "--overwrite" in rejected.output
    assert exam("--topics", "history", "--overwrite").exit_code == 0
    assert pages(directory) != first


def test_an_edited_exam_keeps_its_key(directory):
    directory.mkdir()
    (directory / "exam.html").write_text("edited", encoding="utf-8")
    assert exam("--topics", "rpc").exit_code == 2
    assert [path.name for path in directory.iterdir()] == ["exam.html"]


def test_options_narrow_the_problems(directory):
    arguments = "--topics", "Raft, ring", "--skip", "lost_entry", "--generated-only"
    expected = ["election", "append-entries", "commit", "ring"]
    assert re.findall(r"^  (\S+)", exam(*arguments, "--list").output, re.MULTILINE) == expected
    assert not directory.exists()
    assert exam(*arguments).exit_code == 0
    assert re.findall(r"problem (\S+)\. Generated", pages(directory)[1]) == expected


def test_every_named_problem_is_on_the_exam(directory):
    names = [entry.name for entry in entries() if entry.fixed][:10]
    assert exam("--topics", ",".join(names)).exit_code == 0
    assert re.findall(r"problem (\S+)\. Its", pages(directory)[1]) == names


def test_problems_are_spread_over_the_topics():
    for seed in range(10):
        assert [entry.topic for entry in select(entries(), len(TOPICS), seed)] == list(TOPICS)


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (["--topics", "rafts"], "Did you mean raft?"),
        (["--skip", "zzz"], "The topics are why-distribute, rpc,"),
        (["--topics", ","], "names no topic"),
        (["--topics", "storage", "--with-fixed", "--problems", "3"], "2 problems, but the exam"),
        (["--topics", "storage"], "--with-fixed adds 2 problems"),
        (["--topics", "storage", "--generated-only"], "leave 0 problems"),
        (["--topics", "raft", "--skip", "raft", "--list"], "leave 0 problems"),
        (["--problems", "0"], "--problems"),
        (["--topics", "rpc", "--output", f"{__file__}/below"], "cannot write"),
    ],
)
def test_invalid_options_are_explained(directory, arguments, message):
    result = exam(*arguments)
    assert (result.exit_code, directory.exists()) == (2, False)
    assert message in result.output


def test_every_fixed_problem_is_read_and_answers_each_part():
    texts = [path.read_text(encoding="utf-8") for path in PROBLEMS.glob("*.md")]
    fixed = [entry for entry in entries() if entry.fixed]
    assert len(fixed) == sum(text.count("### ") for text in texts)
    for entry in fixed:
        parts = re.compile(r"<p>\((\w)\) ").findall
        assert parts(entry.fixed.question) == parts(entry.fixed.answer) != [], entry.name
    names = [*TOPICS, *(entry.name for entry in entries())]
    assert len(set(names)) == len(names)


def test_book_has_every_problem():
    page, guide = (
        (REPOSITORY / "book" / name).read_text(encoding="utf-8")
        for name in ("problems.md", "instructors_exams.md")
    )
    assert re.findall(r"exam/problems/(\S+)\.md", page) == list(TOPICS)
    shown = re.findall(r'^### ([^\n]+)\n.*?^variant\("(\S+)"', page, re.MULTILINE | re.DOTALL)
    assert shown == [(entry.title, entry.name) for entry in entries() if not entry.fixed]
    assert f"These {len(entries())} problems" in page
    assert f"The {len(GENERATORS)} generated" in guide
    assert f"The {len(entries()) - len(GENERATORS)} fixed" in guide
