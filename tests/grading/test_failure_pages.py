"""A student's failing run links to its page in a cache, and grading leaves no page."""

import os
import re
import shutil
from pathlib import Path
from urllib.parse import urlparse
from urllib.request import url2pathname

import msgspec
import pytest

from autograder.base.catalog import REPOSITORY
from autograder.base.verdict import TestVerdict, Verdict
from autograder.grading.progress.page_cache import MAX_PAGES, PageCache
from tests.cli.test_next import autograder, replace
from tests.helpers import write_root
from tests.recordings import unpacked
from tests.warm import run_module, run_pytest

ECHO = "labs/gossip::test_echo", "--host", "inline"
RIGHT, WRONG = "return EchoOk(request.echo)", "print('about', 'to', 'err'); return EchoOk(1)"
STUB = 'raise NotImplementedError("EchoNode.echo is not implemented")'
OPEN_LOCK = """class Lock:
    def __init__(self, *arguments): pass
    async def acquire(self): pass
    async def release(self): pass
"""
FAILURE = TestVerdict("test_a", 0, 1, Verdict.FAIL, "", "wrong", 1, "pytest a", 0, 0)


def write_echo(root, statement=WRONG):
    ignored = shutil.ignore_patterns("__pycache__")
    shutil.copytree(REPOSITORY / "labs/gossip", root / "gossip", ignore=ignored)
    replace(root / "gossip/echo.py", STUB, statement)
    return root / "gossip"


def linked_pages(output):
    links = re.findall(r"(?m)^ *debugger  (file:\S+)$", output)
    return [Path(url2pathname(urlparse(link).path)) for link in links]


def linked_page(output):
    [page] = linked_pages(output)
    return page


def pages_in(directory):
    return [*directory.rglob("*.html")]


def test_pytest_links_to_a_page_on_one_line(tmp_path, monkeypatch):
    monkeypatch.setenv("COLUMNS", "40")
    work = tmp_path / "my work"
    lab = write_echo(work / "labs")
    output = run_pytest(*ECHO, cwd=work).stdout
    assert pages_in(work) == [page := linked_page(output)]
    assert page.parent == lab / "__pycache__"
    assert all(text in unpacked(page.read_text()) for text in ("n1 echoed 1", "about to err"))
    assert "prints a link" not in run_pytest(*ECHO, "-v", cwd=work).stdout


@pytest.mark.slow
def test_only_the_shown_failure_gets_a_page(tmp_path):
    shutil.copytree(REPOSITORY / "book/programs/first/kv", tmp_path / "labs/kv")
    output = run_pytest("labs/kv", "--seeds=1", "--minimize=0", cwd=tmp_path).stdout
    assert "Problem 2" in output
    assert pages_in(tmp_path) == [linked_page(output)]


@pytest.mark.parametrize("statement", [STUB, "return ("])
def test_a_stub_or_a_syntax_error_needs_no_page(tmp_path, statement):
    write_echo(tmp_path / "labs", statement)
    result = run_pytest(*ECHO, cwd=tmp_path)
    assert (result.returncode, pages_in(tmp_path)) == (1, [])
    assert "debugger" not in result.stdout


def test_an_unwritable_cache_does_not_hide_the_failure(tmp_path):
    write_root(write_echo(tmp_path / "labs"), {"__pycache__": "a file"})
    result = run_pytest(*ECHO, cwd=tmp_path)
    assert result.returncode == 1
    assert "observed  n1 echoed 1" in result.stdout
    assert "debugger  not written:" in result.stdout


def test_a_submissions_page_goes_to_the_cache_of_pytest(tmp_path):
    lab = write_echo(tmp_path / "submitted/ann")
    cache = f"-ocache_dir={tmp_path / 'cache'}"
    output = run_module("pytest", f"{lab}::test_echo", "--host=inline", cache, cwd=tmp_path).stdout
    assert pages_in(tmp_path) == [page := linked_page(output)]
    assert page.is_relative_to(tmp_path / "cache")


@pytest.mark.slow
def test_grade_links_only_in_ones_own_labs(tmp_path):
    shutil.copytree(REPOSITORY / "labs/lock", tmp_path / "ann/lock")
    write_root(tmp_path, {"ann/lock/lock.py": OPEN_LOCK})
    options = "--lab=lock", "--seeds=1", "--minimize=0"
    assert "debugger  " not in autograder(tmp_path, "grade", "ann", *options, code=1)
    assert pages_in(tmp_path) == []
    (tmp_path / "ann").rename(tmp_path / "labs")
    for verbosity in ((), ("-v",)):
        output = autograder(tmp_path, "grade", *options, *verbosity, code=1)
        assert {*pages_in(tmp_path)} == {*linked_pages(output)} != set()
        for page in pages_in(tmp_path):  # the next report may show another failure
            page.unlink()


@pytest.mark.slow
@pytest.mark.nightly
def test_next_links_to_the_page_of_the_present_code(tmp_path):
    echo = write_echo(tmp_path / "labs", RIGHT) / "echo.py"
    shutil.copy(REPOSITORY / "solutions/gossip/unique_ids.py", echo.parent)
    autograder(tmp_path, "next", "warm-up")
    replace(echo, RIGHT, WRONG)
    first = linked_page(autograder(tmp_path, "next", "warm-up", code=1))
    replace(echo, "'err'", "'fail'")
    second = linked_page(autograder(tmp_path, "next", "warm-up", code=1))
    assert first != second
    assert "this test passed" in unpacked(second.read_text())


def test_the_cache_keeps_the_newest_pages(tmp_path):
    (tmp_path / "progress.json").write_text("{}")
    cache = PageCache(tmp_path, {"a.py": "1"})
    tests = [msgspec.structs.replace(FAILURE, command=str(n)) for n in range(MAX_PAGES + 2)]
    for time, test in enumerate(tests):
        os.utime(cache.store(test, "page"), (time, time))
    assert [test for test in tests if cache.find(test)] == tests[2:]
    assert (tmp_path / "progress.json").exists()
    assert PageCache(tmp_path, {"a.py": "2"}).find(tests[-1]) is None
