"""Cells of released chapters still run, although directories of `book/programs` were renamed."""

from __future__ import annotations

import sys
from importlib import import_module

import pytest

from autograder.catalog import LABS
from autograder.testing import lock
from book import _compat
from book.figures.everywhere import ALL, everywhere
from book.figures.runs import PROGRAMS, run


def start_counter(directory):
    async def scenario(cluster):
        server = await cluster.start(f"{directory}/counter.py:Counter")
        await cluster.clients(1, program=f"{directory}/counter.py:Once", server=server.id)

    return scenario


def test_aliases_lead_to_directories_that_shadow_no_module():
    directories = {file.relative_to(PROGRAMS).parts[0] for file in PROGRAMS.rglob("*.py")}
    assert directories >= {*_compat.DIRECTORIES.values()}
    assert not directories & {*_compat.DIRECTORIES, *LABS, *sys.stdlib_module_names}


def test_paths_that_cells_pass_to_other_processes_exist():
    assert (PROGRAMS / "first/kv/server.py").is_file()
    assert (PROGRAMS / "words/busy.py").is_file()


def test_a_released_import_gives_the_current_object():
    old, new = (import_module(f"book.programs.{name}.votes") for name in ("crown", "raft_group"))
    assert old.winners is new.winners


def test_a_released_program_gives_the_same_run():
    old, new = (run(start_counter(name)).must_pass() for name in ("counter", "retries"))
    assert old.outcome.digest == new.outcome.digest


def test_a_released_absolute_path_works_with_another_root(tmp_path):
    run(start_counter(PROGRAMS / "counter"), root=tmp_path).must_pass()


def test_an_option_may_name_a_released_program():
    async def scenario(cluster):
        options = {
            "store": lock.FakeStore(cluster).id,
            "clerk": {"$class": "shelf/clerks.py:Denying"},
        }
        await cluster.clients(1, "shelf/docks.py:Dock", **options)

    run(scenario).must_pass()


def test_a_released_root_works():
    async def scenario(cluster):
        await lock.start(cluster, lock.FakeStore(cluster), 1)

    run(scenario, root=PROGRAMS / "boaster").must_pass()


@pytest.mark.slow
def test_a_released_program_starts_on_every_host():
    async def scenario(cluster):
        await cluster.start("counter/counter.py:Counter")

    assert everywhere({"old": scenario}) == {"old": dict.fromkeys(ALL, "passes")}


def test_a_readers_own_file_takes_precedence(tmp_path, monkeypatch):
    monkeypatch.setattr(_compat, "PROGRAMS", tmp_path)
    old, new = tmp_path / "oven", tmp_path / "virtual_time"
    (old / "__pycache__").mkdir(parents=True)
    assert _compat.current_path(old) == new
    (old / "mine.py").touch()
    assert _compat.current_path(old / "mine.py") == old / "mine.py"
    assert _compat.current_path(old / "oven.py") == new / "oven.py"


def test_a_released_class_name_works():
    async def scenario(cluster):
        await cluster.start("rumour/gathering.py:Gathering", wait=0.1)

    run(scenario).must_pass()
