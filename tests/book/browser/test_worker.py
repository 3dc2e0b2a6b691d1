"""The browser's Python, tested through the messages of `worker.js` without a page."""

from __future__ import annotations

import json
from collections.abc import Iterator
from dataclasses import dataclass
from textwrap import dedent, indent
from typing import TYPE_CHECKING, Any

import pytest

from autograder.base.catalog import REPOSITORY
from autograder.explorer.loading import lab_scenarios
from book.browser import pack
from tests.book.site import served

if TYPE_CHECKING:
    from playwright.sync_api import Browser, Page

CALL = """([name, args]) => new Promise((resolve, reject) => {
  window.worker ??= new Worker("worker.js", { type: "module" });
  const messages = [];
  setTimeout(() => reject(new Error(`${name} did not end`)), 300_000);
  worker.onmessage = ({ data: { kind, text } }) => {
    if (kind === "crashed" || kind === "unavailable") reject(new Error(text));
    else if (kind === "ended") resolve(messages);
    else if (kind !== "loading" && kind !== "ready") messages.push([kind, text]);
  };
  worker.postMessage({ name, args });
})"""
LOWER_LIMITS = """
from autograder.cluster.hosts import inline, loop_guard
from labs.node.hosts import virtual_loop
loop_guard.MIN_SECONDS, loop_guard.MIN_ITERATIONS, virtual_loop.MAX_BUSY_STEPS = 0, 20_000, 10
inline.MAX_RUN_AHEAD = 1_000
"""
# Prints the size of each library module that was imported from source.
COMPILED_LIBRARIES = """
import json, os, sys
specs = [getattr(module, "__spec__", None) for module in sys.modules.values()]
print(json.dumps({
    spec.name: len(spec.loader.get_data(spec.origin))
    for spec in specs
    if spec and str(spec.origin).endswith(".py") and not os.path.exists(spec.cached)
    and not spec.origin.startswith(("/course/autograder", "/course/book", "/course/labs"))
}))
"""
SERVER, CLERK = "kv/server.py", "kv/clerk.py"
FILES = {name: (REPOSITORY / "solutions" / name).read_text("utf-8") for name in (SERVER, CLERK)}
TESTS = ["test_missing_key", "test_keys_are_independent", "test_put_and_get"]
NEVER_ENDED, NEVER_WAITS = "this loop never ended or awaited", "this loop never waits"
# The lines before which a loop is inserted.
IMPORT, INIT, HANDLER = "class KVServer", "        self._entries: ", "        entry = self._entries"
LOOPS = {
    "at import": (IMPORT, "while True: pass  # here", NEVER_ENDED),
    "swallowed in __init__": (
        INIT,
        """
        try:
            while self:  # here
                pass
        except:
            pass
        """,
        NEVER_ENDED,
    ),
    "with bare excepts and inner loops": (
        HANDLER,
        """
        for _ in range(2):
            while True:  # here
                try:
                    sum(n for n in range(50))
                    for n in range(50):
                        pass
                    continue
                except:
                    continue
        """,
        NEVER_ENDED,
    ),
    "that blocks": (HANDLER, "import time\nwhile True: time.sleep(1)  # here", NEVER_ENDED),
    "with awaits that take no time": (
        HANDLER,
        """
        import asyncio
        while True:
            await asyncio.sleep(0)  # here
        """,
        NEVER_WAITS,
    ),
    "that catches the event loop's error": (
        HANDLER,
        """
        import asyncio
        while True:  # here
            try: await asyncio.gather(asyncio.sleep(0))
            except Exception: pass
        """,
        NEVER_ENDED,
    ),
}


@dataclass
class Worker:
    page: Page

    def call(self, name: str, *args: Any) -> list[list[str]]:
        """Call a function of `runner.py`, and return the kind and text of each message."""
        return self.page.evaluate(CALL, [name, args])

    def evaluate(self, cell: str) -> str:
        """Run a cell, and return the text of its value or error."""
        return self.call("run_cell", dedent(cell), {})[-1][1]

    def run_tests(self, files: dict[str, str], names: list[str] = TESTS) -> list[list[str]]:
        request = json.dumps({"lab": "kv", "names": names, "seed": "1"})
        return self.call("run_tests", request, FILES | files)


@pytest.fixture(scope="module")
def worker(browser: Browser, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Worker]:
    html = tmp_path_factory.mktemp("html")
    pack.pack(REPOSITORY, html)
    with served(html / pack.SITE_DIRECTORY) as address, browser.new_context() as context:
        page = context.new_page()
        page.goto(address)
        started = Worker(page)
        assert started.call("run_cell", LOWER_LIMITS, {}) == [["text", ""]]
        yield started


def server_with(before: str, code: str) -> tuple[str, str]:
    """Insert code into the server. Return the source, and the location of the line with `# here`."""
    margin = before.removesuffix(before.lstrip())
    source = FILES[SERVER].replace(before, f"{indent(dedent(code), margin)}\n{before}")
    line = source.partition("# here")[0].count("\n") + 1
    return source, f"{SERVER}:{line}"


@pytest.mark.parametrize("name", LOOPS)
def test_infinite_loop_fails_its_test_and_ends_the_run(worker: Worker, name: str) -> None:
    before, code, message = LOOPS[name]
    source, place = server_with(before, code)
    messages = [each for each in worker.run_tests({SERVER: source}) if each[0] != "advice"]
    assert [kind for kind, _ in messages] == ["planned", "started", "result", "text"]
    result = json.loads(messages[2][1])
    assert result["verdict"] == "FAIL"
    assert f"{place}: {message}" in result["observed"].splitlines()[0]


def test_a_run_leaves_no_tasks_to_slow_down_the_next(worker: Worker) -> None:
    source, _ = server_with(
        HANDLER,
        "import asyncio\nwhile [self.spawn(asyncio.sleep(1)), *(n for n in range(20))]: pass",
    )
    assert NEVER_ENDED in dict(worker.run_tests({SERVER: source}))["result"]
    count = """
        import asyncio, gc, pytest
        sum(issubclass(type(each), asyncio.Task | pytest.Session) for each in gc.get_objects())
    """
    assert worker.evaluate(count) == "0"


def test_libraries_of_a_run_are_precompiled(worker: Worker) -> None:
    """If this fails, add the modules to `precompile.MODULES` and rebuild the runtime."""
    worker.run_tests({})
    sizes = json.loads(worker.evaluate(COMPILED_LIBRARIES))
    assert sum(sizes.values()) < 200_000, sizes


def test_tracebacks_quote_precompiled_modules(worker: Worker) -> None:
    assert "return _default_decoder.decode(s)" in worker.evaluate("import json; json.loads('')")


def test_the_next_worker_reuses_bytecode_unless_the_source_changed(worker: Worker) -> None:
    cell = """
        import importlib, pathlib, sys, warnings
        for name, number in ("kept", 1), ("edited", {}):  # compiling these causes a warning
            pathlib.Path(f"/course/{{name}}.py").write_text(f"number = {{number}}; number is 0")
        importlib.invalidate_caches()
        with warnings.catch_warnings(record=True, action="always") as compiled:
            import kept, edited
        kept.number, edited.number, len(compiled)
    """
    assert worker.evaluate(cell.format(2)) == "(1, 2, 2)"
    worker.evaluate("")  # the worker saves the cache between calls
    with worker.page.context.new_page() as page:
        page.goto(worker.page.url)
        assert Worker(page).evaluate(cell.format(3)) == "(1, 3, 1)"


def test_infinite_loop_outside_a_node_ends_its_cell(worker: Worker) -> None:
    files = {"kv/loop.py": "def count(n):\n    while n:\n        n -= 1\n"}
    cell = "exec(compile(open(path := '/course/solutions/kv/loop.py').read(), path, 'exec'))\n"
    assert worker.call("run_cell", f"{cell}for _ in range(100): count(900)", files) == [
        ["text", ""]
    ]
    kind, text = worker.call("run_cell", "count(-1)", files)[-1]
    assert kind == "error"
    assert text.startswith(f"kv/loop.py:2: {NEVER_ENDED}")


def test_infinite_loop_ends_an_exploration(worker: Worker) -> None:
    source, place = server_with(HANDLER, "while True: pass  # here")
    scenario = next(iter(lab_scenarios("kv")))
    messages = worker.call("run_exploration", "kv", scenario, 1, 60, FILES | {SERVER: source})
    assert f"{place}: {NEVER_ENDED}" in dict(messages)["html"]


def test_correct_program_passes_the_named_tests_in_order(worker: Worker) -> None:
    """Its loops exceed the limit in total but not in one step, and one of them catches everything."""
    code = """
        import asyncio
        async def tick():
            while True:
                try:
                    await asyncio.sleep(60)
                except:
                    pass
        self.spawn(tick())
        for _ in range(15_000):
            pass
    """
    planned, *messages = worker.run_tests({SERVER: server_with(INIT, code)[0]})
    assert planned == ["planned", "3"]
    assert messages[::2] == [["started", name] for name in TESTS]
    results = [json.loads(text) for _, text in messages[1::2]]
    assert [(each["name"], each["verdict"]) for each in results] == [(n, "PASS") for n in TESTS]


def test_the_clearest_failure_has_its_state_and_the_lines_that_ran(worker):
    faulty = (REPOSITORY / "book/programs/first" / SERVER).read_text("utf-8")
    results = [
        json.loads(text) for kind, text in worker.run_tests({SERVER: faulty}) if kind == "result"
    ]
    failures = [each for each in results if each["problem"]]
    clearest = min(failures, key=lambda each: each["problem"]["preference"])
    assert "entries = {" in clearest["state"]
    assert clearest["problem"]["functions"][0]["file"] == SERVER


def test_a_failure_names_its_clause(worker):
    call = "entry = await self._node.call(self._server, Get(key), timeout)"
    twice = FILES[CLERK].replace(call, f"{call}; {call}")
    messages = worker.run_tests({CLERK: twice}, ["test_one_request_is_enough"])
    [problem] = (json.loads(text)["problem"] for kind, text in messages if kind == "result")
    assert (problem["rule"]["key"], problem["clause"]) == ("3", "No losses")


def test_an_exception_has_its_frames_and_a_hint(worker):
    source, place = server_with(INIT, 'shards = {"1": 0}\nshards[1]  # here')
    results = [
        json.loads(text) for kind, text in worker.run_tests({SERVER: source}) if kind == "result"
    ]
    assert results[0]["problem"]["traceback"].splitlines() == [
        f"{place} in __init__: shards[1]  # here",
        "shards has 1 key: '1'.",
    ]
