"""The recording of `print` and `logging` output on every host, and its effect on a run."""

from __future__ import annotations

import asyncio
import logging
from contextlib import closing
from pathlib import Path
from textwrap import indent
from typing import Any

import pytest

from autograder.base.catalog import GIVEN
from autograder.base.verdict import Verdict
from autograder.cluster import Cluster
from autograder.cluster.hosts import watchdog
from autograder.cluster.runner.outcome import Outcome
from autograder.cluster.runner.settings import CLOCKS, Settings
from autograder.cluster.runner.variants import Test
from autograder.report.logs.rows import all_rows, printed_rows
from labs.node.hosts import limits, output
from labs.node.hosts.output import LineStream
from tests.helpers import BorrowingRunner, write_root

NODE = """
import asyncio, logging, sys
from dataclasses import dataclass
from labs.node import Message, Node, Request, handler

@dataclass(frozen=True)
class Pong(Message): ...

@dataclass(frozen=True)
class Ping(Request[Pong]): ...

{setup}

class Talker(Node):
    @handler
    async def ping(self, request: Ping) -> Pong:
{body}
        return Pong()
"""
PROGRAM = "talk/node.py:Talker"
CONFIGURE = "logging.basicConfig(level=logging.INFO, format='%(levelname)s %(message)s')"
SLOW_HOSTS = [pytest.param(host, marks=pytest.mark.slow) for host in ("process", "command")]


async def ping_in_turn(cluster: Cluster) -> None:
    one, two = await cluster.start(PROGRAM), await cluster.start(PROGRAM)
    for node in (one, two, one):
        await cluster.call(node, {"type": "ping"}, 60)
        await asyncio.sleep(0.05)


def run(
    root: Path,
    body: str,
    setup: str = "",
    host: str = "inline",
    test: Test = ping_in_turn,
    **options: Any,
) -> Outcome:
    """Run a test on a node whose handler executes `body`."""
    write_root(root, {"talk/node.py": NODE.format(setup=setup, body=indent(body, " " * 8))})
    settings = Settings(root, GIVEN, host, CLOCKS[host][0], **{"transcripts": True, **options})
    with closing(BorrowingRunner(settings)) as runner:
        return runner.run_once(test, 1)


def printed(outcome: Outcome) -> list[str]:
    return [f"{row.node} {row.text}" for row in printed_rows(outcome.transcripts[0])]


@pytest.mark.parametrize("host", ["inline", "thread", *SLOW_HOSTS])
def test_print_and_logging_are_merged_in_time_order(tmp_path: Path, host: str) -> None:
    before = logging.getLogger(), [*logging.getLogger().handlers], logging.lastResort
    body = "print('out', self.id)\nlogging.getLogger('talk').info('log %s', self.id)"
    lines = printed(run(tmp_path, body, CONFIGURE, host))
    assert lines == [f"{n} {text} {n}" for n in ("n1", "n2", "n1") for text in ("out", "INFO log")]
    assert (logging.getLogger(), logging.getLogger().handlers, logging.lastResort) == before


@pytest.mark.parametrize("host", ["inline", "thread", SLOW_HOSTS[0]])
def test_log_level_applies_to_a_node_that_does_not_configure_logging(
    tmp_path: Path, host: str
) -> None:
    body = "log = logging.getLogger('talk')\nlog.debug('d'); log.info('i'); log.warning('w')"
    assert printed(run(tmp_path, body, host=host, log_level=logging.INFO))[:2] == ["n1 i", "n1 w"]
    assert printed(run(tmp_path, body, host=host)) == ["n1 w", "n2 w", "n1 w"]


@pytest.mark.parametrize("host", ["inline", SLOW_HOSTS[0]])
def test_output_does_not_change_the_run(tmp_path: Path, host: str) -> None:
    async def test(cluster: Cluster) -> None:
        node = await cluster.start(PROGRAM)
        reply = asyncio.create_task(cluster.call(node, {"type": "ping"}))
        # Nothing announces this condition, so only the crash below should make the test see it.
        waiting = asyncio.create_task(cluster.until(lambda: cluster.now > 0, 9))
        waiting.add_done_callback(lambda _: cluster.note("case", "woken"))
        await reply
        await cluster.crash(node)
        await waiting

    setup = "logging.basicConfig(level=10, format='%(asctime)s %(relativeCreated)d %(message)s')"
    loud = "for n in range(1500): print('x' * 800); logging.info('line %d', n)"
    quiet = run(tmp_path / "a", "pass", host=host, test=test, transcripts=False)
    cut = run(tmp_path / "b", loud, setup, host, test, transcripts=False)
    whole = run(tmp_path / "c", loud, setup, host, test)
    assert quiet.verdict is Verdict.PASS
    assert quiet.digest == cut.digest == whole.digest
    assert len(printed(whole)) == 3000
    assert printed(whole)[-1].endswith(":00,000 0 line 1499")


def test_a_test_can_wait_for_output(tmp_path: Path) -> None:
    async def test(cluster: Cluster) -> None:
        node = await cluster.start(PROGRAM)
        reply = asyncio.create_task(cluster.call(node, {"type": "ping"}))
        await cluster.until(lambda: node.printed() == ["no newline"], 1)
        await reply

    assert run(tmp_path, "print('no newline', end='')", test=test).seen == ""


def test_lines_precede_the_send_and_the_crash_of_their_step(tmp_path: Path) -> None:
    async def test(cluster: Cluster) -> None:
        node = await cluster.start(PROGRAM)
        cluster.crash_sending(node, "pong")
        await cluster.call(node, {"type": "ping"})

    rows = all_rows(run(tmp_path, "print('last words')", test=test).transcripts[0])
    assert [row.kind for row in rows if row.node == "n1"] == [
        "start",
        "recv",
        "print",
        "send",
        "crash",
    ]


@pytest.mark.slow
def test_output_of_a_step_that_never_ends_is_kept(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(watchdog, "CPU_LIMIT", 0.2)
    outcome = run(tmp_path, "print('entering the loop')\nwhile True: pass", host="process")
    assert outcome.infinite_loop
    assert printed(outcome) == ["n1 entering the loop"]


@pytest.mark.parametrize(
    ("body", "notice"),
    [
        ("print('short')", None),
        ("for n in range(10): print(n)", "last 8 lines of each node; 14 earlier lines are not"),
        ("print('x' * 201)", "long lines are truncated to 200 characters"),
    ],
)
def test_a_truncated_report_has_a_notice(tmp_path: Path, body: str, notice: str | None) -> None:
    async def test(cluster: Cluster) -> None:
        await ping_in_turn(cluster)
        raise AssertionError("wrong")

    seen = run(tmp_path, body, test=test, transcripts=False).seen
    assert ("add -s or --logs DIR" in seen) is (notice is not None)
    assert (notice or "short") in seen


@pytest.mark.slow
def test_logging_to_a_file_suggests_the_logs_option(tmp_path: Path) -> None:
    setup = f"logging.basicConfig(filename={str(tmp_path / 'debug.log')!r})"
    outcome = run(tmp_path, "pass", setup, "process")
    assert outcome.verdict is Verdict.FAIL
    assert "pytest --logs DIR" in outcome.seen.splitlines()[0]


class Notes(list[str]):
    def note(self, kind: str, text: str) -> None:
        self.append(text)


def test_the_limit_never_hides_a_line_from_the_tests_own_program() -> None:
    notes = Notes()
    stream = LineStream(notes, "out")
    for text in ("incomplete", "@0123abcd one\n", "x" * limits.OUTPUT, "lost\n", "@0123abcd two\n"):
        stream.write(text)
    one, kept, notice, two = notes
    assert (one, two, len(kept)) == ("@0123abcd one", "@0123abcd two", limits.OUTPUT)
    assert notice.startswith("this node printed over 1,048,576 characters to stdout; the rest is")


def test_the_number_of_lines_is_limited(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(output, "MAX_LINES", 2)
    notes = Notes()
    print("a\nb\nc\nd", file=LineStream(notes, "err"))
    assert notes == ["a", "b", "this node printed over 2 lines to stderr; the rest is dropped"]
