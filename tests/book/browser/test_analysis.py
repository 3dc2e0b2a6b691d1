"""The completions, signatures and syntax errors that the editor gets from Python."""

from __future__ import annotations

import asyncio
import json

import pytest

from autograder.base.catalog import REPOSITORY, own_files
from book.browser import analysis
from book.browser.analysis import Cursor, Project, syntax_error

pytest.importorskip("jedi")

RAFT, VOTE = "raft/raft.py", "Raft.request_vote"


@pytest.fixture(scope="module")
def typed(tmp_path_factory):
    """A function that replaces a stub with some text, and returns the cursor after that text."""
    project = Project(tmp_path_factory.mktemp("project"))

    def typed(text, file=RAFT, stub=VOTE, files=None):
        source = (REPOSITORY / "labs" / file).read_text("utf-8")
        before, after = source.split(f'raise NotImplementedError("{stub} is not implemented")')
        return Cursor(project, files or {}, file, before + text.replace("\n", "\n        "), after)

    return typed


@pytest.mark.parametrize(
    ("text", "offered", "missing"),
    [
        ("self.", "node term submit", "call send spawn disk id peers random main __init__"),
        ("self._votes = set()\nself.", "_votes", ""),
        ("self.node.", "call send spawn disk id peers random", "node"),
        ("self.vote = Vote(1, True)\nself.vote.", "term vote_granted", "candidate_id"),
        ("reply = await self.node.call('n1', request)\nreply.", "vote_granted", "candidate_id"),
        ("Role.", "FOLLOWER CANDIDATE LEADER", "name value"),
        ("Role.LEADER.", "name value", "str"),
        ("'😀', self.no", "node", ""),
        ("Vote(t", "term= True tuple", ""),
        ("w", "while Warning", "WindowsError"),
        ("import w", "weakref", "winreg"),
        ("from raft.messages import ", "Vote", ""),
    ],
)
def test_only_existing_names_are_offered(typed, text, offered, missing):
    names = {*typed(text).completions()}
    assert {*offered.split()} <= names
    assert not {*missing.split()} & names


def test_request_has_only_its_own_fields(typed):
    assert typed("request.", "kv/server.py", "KVServer.get").completions() == ["key"]
    assert typed("self.unknown.").completions() == []


@pytest.mark.parametrize("text", ["asyncio.", "from asyncio import "])
def test_standard_module_has_the_names_of_this_python(typed, text):
    assert {"sleep", "Event"} <= {*typed(text).completions()} <= {*dir(asyncio)}


def test_own_module_is_followed_but_never_run(typed):
    text = "from raft import timers\ntimers."
    assert typed(text).completions() == []
    for name in ("first", "second"):
        files = {"raft/timers.py": f"{name} = 1\nraise SystemExit"}
        assert typed(text, files=files).completions() == [name]
    assert typed(text).completions() == []


def test_signatures_and_docstrings(typed):
    assert typed("Vote(1,").signature() == "Vote(term: int, vote_granted: bool)"
    found = typed("self.node.").documentation("call")
    assert found["signature"].startswith("call(dest: str, body:")
    assert found["docstring"].startswith("Send a request")
    assert typed("asyncio.").documentation("sleep")["signature"] == "sleep(delay, result=None)"


@pytest.mark.parametrize(
    ("source", "line", "marked", "message"),
    [
        ("x = 'é' $ 1", 1, "$", "invalid syntax"),
        ("x = 1\ny = f(x\n", 2, "", "'(' was never closed"),
        ("x = 1\n  y = 2", 2, "", "unexpected indent"),
        ("def f():\n    return 'é', await g(), 1", 2, "await g()", "'await' outside async"),
    ],
)
def test_syntax_error_is_located(source, line, marked, message):
    error = syntax_error(source)
    assert error
    assert error["line"] == line
    assert error["message"].startswith(message)
    assert source.split("\n")[line - 1][error["start"] : error["end"]].strip() == marked


def test_valid_code_has_no_syntax_error():
    sources = [(REPOSITORY / "solutions" / file).read_text("utf-8") for file in own_files()]
    answers = set()
    for source in (*sources, "", "\ufeffx = 1", r"x = '\d' is 1"):
        request = json.dumps({"query": "syntax_error", "source": source})
        analysis.answer(request, lambda kind, text: answers.add(text))
    assert answers == {"null"}


def test_exception_becomes_an_empty_answer(monkeypatch):
    def overflow(source):
        raise RecursionError

    monkeypatch.setattr(analysis, "syntax_error", overflow)
    sent = []
    analysis.answer('{"query": "syntax_error", "source": ""}', lambda *each: sent.append(each))
    assert sent == [("answer", "null")]
