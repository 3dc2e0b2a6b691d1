"""Inline nodes change shared files exactly as processes do, and never after they are killed."""

from __future__ import annotations

import asyncio
import atexit
import builtins
import gc
import os
import shutil
import sys
import tempfile
import weakref
from itertools import count
from pathlib import Path
from textwrap import dedent, indent

import psutil
import pytest

from autograder.base.catalog import REPOSITORY
from autograder.cluster.hosts.speculation import SpeculativeHandle, SpeculativeHost
from autograder.suites.mapreduce import test_killed
from autograder.testing import DIE, GO, Unsupported, tear
from tests.helpers import run_on, write_root

PROGRAM = "it/node.py:Program"
TEMPLATE = """\
import asyncio, atexit, contextlib, gc, gzip, io, json, os, shutil, sys, tempfile, time, weakref
from dataclasses import dataclass
from pathlib import Path
from labs.node import Message, Node

@dataclass(frozen=True)
class Note(Message):
    text: str

class Program(Node):
    def say(self, *values):
        self.send("nobody", Note(repr(values)))

    def spoil(self, *ignored):
        Path("old").write_text("spoiled")
        self.say("spoiled")

    async def main(self):
{}
        self.say("done")
"""


def run(root, body, faults, host="inline"):
    """Run a program while `faults` acts on it. Return the trace and the directory's final contents."""
    write_root(root, {"it/node.py": TEMPLATE.format(indent(dedent(body), " " * 8))})
    files = {}

    async def test(cluster):
        def close_and_read():
            close()
            for path in cluster.folder.rglob("*"):
                files[str(path.relative_to(cluster.folder))] = path.is_dir() or path.read_bytes()

        close, cluster.close = cluster.close, close_and_read
        cluster.shares_folder = True
        (cluster.folder / "old").write_text("old contents")
        await faults(cluster)
        await asyncio.sleep(20)

    outcome = run_on(root, test, host=host)
    assert outcome.seen == ""
    return outcome.trace.lines(), files


def on_both_hosts(root, body, faults):
    trace, files = run(root, body, faults)
    assert (trace, files) == run(root, body, faults, "process")
    return b"\n".join(trace), files


async def no_fault(cluster):
    await cluster.start(PROGRAM)


def at_operation(number, decision):
    async def faults(cluster):
        numbers = count()
        cluster.on_file(lambda access: decision if next(numbers) == number else GO)
        await cluster.start(PROGRAM)

    return faults


WAYS = {
    "open": "with open('new', 'w') as f: print('é' * 9000, file=f); os.rename('new', 'old')",
    "append": "with open('old', 'a+') as f: f.write('more'); f.seek(0); self.say(f.read())",
    "pathlib": "Path('d').mkdir(); Path('d/f').write_text('contents'); Path('d').rename('e')",
    "touch": "Path('new').touch(); self.say(sorted(map(str, Path().glob('*'))), list(os.walk('.')))",
    "fdopen": """
        with os.fdopen(os.open('new', os.O_WRONLY | os.O_CREAT), 'w') as f:
            json.dump(list(range(9)), f); f.flush(); os.fsync(f)
        os.link('new', 'linked'); os.truncate('old', 2)
        os.fsync(os.open('.', os.O_RDONLY))""",
    "gzip": "with gzip.open('new', 'wt') as f: f.write('contents')",
    "shutil": "shutil.copyfile('old', 'new'); shutil.move('new', 'moved')",
    "named temporary": "with tempfile.NamedTemporaryFile(dir='.') as f: f.write(b'contents')",
    "unnamed temporary": """
        os.mkdir('d')
        with tempfile.TemporaryFile(dir='d') as f:
            f.write(b'contents'); f.seek(0); self.say(f.read())""",
    "temporary directory": """
        with tempfile.TemporaryDirectory(dir='.') as d: Path(d, 'f').write_text('contents')""",
    "disk": """
        Path('new').write_text('contents')
        with self.disk.open('f', 'wb') as f: f.write(b'saved')
        self.say(self.disk.open('f').read())""",
}


@pytest.mark.parametrize("way", WAYS)
def test_a_crash_at_each_operation_leaves_the_same_files(tmp_path, way):
    on_both_hosts(tmp_path, WAYS[way], at_operation(0, tear(3)))
    for number in count():
        if b"done" in on_both_hosts(tmp_path, WAYS[way], at_operation(number, DIE))[0]:
            break
    assert number


LAST_WISHES = {
    "with": "with open('old', 'r+') as f: f.write('spoiled'); WAIT",
    "buffer in a cycle": "f = open('old', 'r+'); f.write('spoiled'); f.me = f; del f; WAIT",
    "finally": "try: WAIT\nfinally: self.spoil()",
    "except": "try: WAIT\nexcept BaseException: self.spoil()",
    "stubborn": """
        for _ in range(3):
            try: WAIT
            except BaseException: self.spoil()""",
    "exit stack": "with contextlib.ExitStack() as s: s.callback(os.remove, 'old'); WAIT",
    "task": "self.task = asyncio.create_task(asyncio.sleep(2)); "
    "self.task.add_done_callback(self.spoil); WAIT",
    "finalizer of a timer": """
        thing = type('Thing', (), {'__del__': self.spoil})
        asyncio.get_running_loop().call_later(9, print, thing()); WAIT""",
    "finalizer of the node": "weakref.finalize(self, os.remove, os.path.abspath('old')); WAIT",
    "finalizer of garbage": "t = type('T', (), {'__del__': self.spoil})(); t.me = t; del t; WAIT",
    "temporary file": "self.f = tempfile.NamedTemporaryFile(dir='.'); self.f.write(b'x'); WAIT",
    "temporary directory": "self.d = tempfile.TemporaryDirectory(dir='.'); WAIT",
    "atexit": "atexit.register(self.spoil); WAIT",
}


@pytest.mark.parametrize("wait", ["time.sleep(5)", "await asyncio.sleep(5)"])
@pytest.mark.parametrize("wish", LAST_WISHES)
def test_a_killed_node_has_no_further_effect(tmp_path, monkeypatch, wish, wait):
    async def kill(cluster):
        node = await cluster.start(PROGRAM)
        await asyncio.sleep(1)
        await cluster.crash(node)
        if wish == "finalizer of garbage":
            gc.collect(0)

    handlers = []
    monkeypatch.setattr(atexit, "register", lambda function: handlers.append(function.__name__))
    monkeypatch.chdir(tmp_path)
    trace, files = on_both_hosts(tmp_path, LAST_WISHES[wish].replace("WAIT", wait), kill)
    gc.collect(1)
    assert (files["old"], b"nobody" in trace) == (b"old contents", False)
    assert not Path("old").exists()
    assert "spoil" not in handlers


async def pause(cluster):
    node = await cluster.start(PROGRAM)
    await asyncio.sleep(0.5)
    await cluster.pause(node)
    await asyncio.sleep(7)
    await cluster.resume(node)


def test_a_node_sees_a_pause_in_a_blocking_call_and_repeats_no_effect(tmp_path):
    body = """
        for _ in range(2):
            with open('old', 'a') as f: f.write('!')
            self.say(self.random.random()); await asyncio.sleep(0.1)
        time.sleep(1); self.say(int(time.monotonic()))"""
    trace, files = on_both_hosts(tmp_path, body, pause)
    assert (b"(7,)" in trace, files["old"]) == (True, b"old contents!!")


@pytest.mark.parametrize("name", ["id(self)", "hash(self)"])
def test_a_name_made_from_an_address_survives_a_pause(tmp_path, monkeypatch, name):
    uncached = [object()]  # a library may call `id` only the first time that it is used
    monkeypatch.setattr(sys, "library", lambda: uncached and id(uncached.pop()), raising=False)
    _, files = run(tmp_path, f"sys.library(); Path(str({name})).touch(); time.sleep(1)", pause)
    assert len(files) == 2


def test_nodes_see_each_others_changes_in_the_middle_of_a_step(tmp_path):
    async def two_nodes(cluster):
        for _ in range(2):
            await cluster.start(PROGRAM)
            await asyncio.sleep(0.3)
        # Windows could not rename or replace a file that is really open.
        assert not [f for f in psutil.Process().open_files() if str(cluster.folder) in f.path]

    body = """
        with open('old') as replaced, open('new', 'w') as f:
            time.sleep(1); f.write(self.id)
            try: os.replace('new', 'old')
            except FileNotFoundError as error: self.say(str(error), replaced.read())"""
    trace, files = on_both_hosts(tmp_path, body, two_nodes)
    assert (b"old contents" in trace, files) == (True, {"old": b"n2"})


def test_errors_are_the_same(tmp_path):
    body = """
        for call in (
            "open('no')", "open('no/f', 'w')", "open('old', 'x')", "open('.')", "open('old', 'rw')",
            "open('old', 'rb', encoding='utf-8')", "open('old').write('')", "os.mkdir('old')",
            "os.listdir('old')", "os.remove(Path('no'))", "os.rmdir('old')", "os.stat('')",
        ):
            try: eval(call)
            except Exception as error: self.say(type(error))"""
    assert on_both_hosts(tmp_path, body, no_fault)[0].count(b"<class") >= 12


def test_a_syntax_error_is_not_an_access_to_a_shared_file(tmp_path):
    body = "import ast\nwith contextlib.suppress(SyntaxError): ast.parse('for x in y:')"
    on_both_hosts(tmp_path, body, no_fault)


def test_a_new_file_does_not_look_abandoned(tmp_path):
    body = "time.sleep(15); Path('new').touch(); assert time.time() - os.path.getmtime('new') < 10"
    on_both_hosts(tmp_path, body, no_fault)


def test_a_node_cannot_change_the_callers_files(tmp_path):
    body = f"with contextlib.suppress(OSError): open({str(tmp_path / 'outside')!r}, 'w').close()"
    run(tmp_path, body, no_fault)
    assert not (tmp_path / "outside").exists()


@pytest.mark.parametrize(
    ("body", "reason"),
    [
        ("io.FileIO('new', 'w')", "uses io.FileIO"),
        ("import mmap\nwith open('old', 'r+') as f: mmap.mmap(f.fileno(), 0)", "uses mmap"),
        ("self.say(next(sys.executions)); time.sleep(1)", "acted differently"),
    ],
)
def test_a_run_that_cannot_be_simulated_gets_no_verdict(tmp_path, monkeypatch, body, reason):
    monkeypatch.setattr(sys, "executions", count(), raising=False)
    with pytest.raises(Unsupported, match=reason):
        run(tmp_path, body, pause)


def test_a_debugger_on_a_nodes_stack_uses_real_files(tmp_path):
    write = f"open({str(tmp_path / 'history')!r}, 'w').close(); open('seen', 'w').close()"
    trace, files = run(tmp_path, f"exec({write!r}, dict(__name__='pdb'))", at_operation(0, DIE))
    assert ((tmp_path / "history").exists(), files["seen"]) == (True, b"")
    assert b"done" in b"".join(trace)


def interpreter_state():
    functions = builtins.open, hash, os.stat, os.rename, shutil.copymode, shutil.copystat
    return *functions, tempfile.gettempdir(), gc.isenabled()


def test_a_run_without_shared_files_patches_no_file_function(tmp_path):
    async def check(cluster):
        cluster.shares_folder = False
        await cluster.start(PROGRAM)
        assert interpreter_state() == before

    before = interpreter_state()
    run(tmp_path, "pass", check)


@pytest.mark.parametrize(
    ("owner", "method"), [(SpeculativeHandle, "end"), (SpeculativeHost, "_collect_garbage")]
)
def test_an_interrupt_during_cleanup_restores_the_interpreter(tmp_path, monkeypatch, owner, method):
    real = getattr(owner, method)

    def interrupt(self):
        real(self)
        raise KeyboardInterrupt

    monkeypatch.setattr(owner, method, interrupt)
    before = interpreter_state()
    with pytest.raises(KeyboardInterrupt):
        run(tmp_path, "await asyncio.sleep(99)", no_fault)
    assert interpreter_state() == before


def test_the_callers_garbage_is_finalized_with_real_files(tmp_path):
    async def leave_garbage(cluster):
        gc.collect(0)  # so that the next collection is not due
        cycle = type("Cycle", (), {})  # every class refers to itself
        weakref.finalize(cycle, shutil.rmtree, tmp_path / "scratch")
        del cycle
        await cluster.start(PROGRAM)

    (tmp_path / "scratch/inner").mkdir(parents=True)
    run(tmp_path, "pass", leave_garbage)
    assert not (tmp_path / "scratch").exists()


def test_the_caller_is_unaffected_by_a_mounted_directory(tmp_path):
    async def test(cluster):
        await test_killed.test_killed_while_writing(cluster)
        (source := tmp_path / "source").touch(0o700)
        original = source.stat()
        assert shutil.copy(source, tmp_path / "copy").stat().st_mode == original.st_mode
        assert shutil.move(source, tmp_path / "moved").stat().st_ino == original.st_ino

    before = interpreter_state()
    assert run_on(REPOSITORY / "solutions", test, host="inline").seen == ""
    assert interpreter_state() == before
