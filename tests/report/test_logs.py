"""The log of a run, as text and as the viewer's table."""

from __future__ import annotations

from itertools import accumulate

import msgspec
import pytest

from autograder.base.verdict import Verdict
from autograder.checkers.history import History
from autograder.cluster.trace import Message, Trace
from autograder.cluster.transcript import RUN_LIMIT, Transcript
from autograder.report.logs.rows import Row, all_rows
from autograder.report.logs.table import log_table
from autograder.report.logs.text import Log, log_lines
from labs.node.hosts import limits
from labs.node.hosts.control import Note

HOSTILE = "</script><img src=x onerror=hacked(1)>"


def log_of(rows: list[Row]) -> Log:
    return Log("test_put, seed 7", "pytest labs/kv", Verdict.FAIL, HOSTILE, rows)


def test_text_interleaves_output_messages_operations_and_faults() -> None:
    transcript = Transcript(Trace(), History())
    put = Message(1, "p1", "n1", "put", 1, None, msgspec.Raw(b'{"src":"p1","body":{"type":"put"}}'))
    transcript.history.end(transcript.history.begin("c1", "put", ("x",), 1, "p1"), 9, error=0)
    transcript.history.begin("c1", "get", ("x",), 9, "p1")
    transcript.trace.add(2, "send", "p1", put)
    transcript.trace.add(3, "deliver", "n1", put)
    transcript.record("n1", [Note(5, "out", "\x1b[31mred\x07"), Note(10**30, "err", "a\nb\n")], 5)
    transcript.trace.add(4, "crash", "n1")
    transcript.trace.add(6, "cut", "", detail="n1 is isolated")
    assert [*log_lines(log_of(all_rows(transcript)))][4:] == [
        "   0.000001 c1     call    put('x')\n",
        '   0.000002 p1     send    p1->n1 #1 {"type":"put"}\n',
        '   0.000003 n1     recv    p1->n1 #1 {"type":"put"}\n',
        "   0.000005 n1     print   red\N{REPLACEMENT CHARACTER}\n",
        "   0.000005 n1     stderr  a\n",
        "   0.000005 n1     stderr  b\n",
        "   0.000005 n1     crash\n",
        "   0.000006 -      fault   begins: n1 is isolated\n",
        "   0.000009 c1     return  put('x') raised CallTimeout\n",
        "   0.000009 c1     call    get('x')\n",
    ]


def test_a_run_that_prints_too_much_returns_to_the_usual_limit() -> None:
    transcript = Transcript(Trace(), History())
    assert transcript.output_limit() > limits.OUTPUT
    transcript.record("n1", [Note(0, "out", "x" * 1024)] * (RUN_LIMIT // 1024), 0)
    assert transcript.output_limit() == limits.OUTPUT


@pytest.mark.parametrize(
    ("moment", "kept"), [(0, range(8)), (15, range(10, 18)), (29, range(22, 30))]
)
def test_a_table_over_the_limit_keeps_the_rows_around_the_moment(moment: int, kept: range) -> None:
    rows = [Row(n, "n1", "print", f"{n:60}") for n in range(30)]
    assert log_table(rows, moment, 3_000).notice == ""
    table = log_table(rows, moment, 800)
    assert [*map(int, table.text)] == [*accumulate(table.delay)] == [*kept]
    assert table.notice.startswith("22 more ")
