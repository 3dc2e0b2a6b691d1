"""A run's log as plain text, with one row per line, for the terminal and for `grep`."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from autograder.base.sanitize import MAX_EVIDENCE, MAX_SENTENCE, line
from autograder.base.verdict import Verdict
from autograder.cluster.runner.failure_parts import parts_of
from autograder.cluster.runner.outcome import Outcome
from autograder.cluster.states import States
from autograder.report.logs.rows import Row, all_rows, printed_rows


@dataclass(frozen=True)
class Log:
    """The log of one run.

    Attributes:
        title: The test and the seed.
        command: The command that repeats the run.
        verdict: The verdict.
        failure: The failure message without the excerpt of the output, or "".
        rows: The rows. Time restarts at each `variant` row, where a new cluster begins.
        states: The nodes' states in the last cluster, if they were recorded.
    """

    title: str
    command: str
    verdict: Verdict
    failure: str
    rows: Sequence[Row]
    states: States | None = None


def build_log(title: str, command: str, outcome: Outcome) -> Log:
    """Build the log of a run that kept its transcripts."""
    failure = parts_of(outcome.seen, outcome.failure).without_output().text
    rows: list[Row] = []
    states = outcome.states
    for transcript in outcome.transcripts:
        if transcript.title:
            rows.append(Row(0, "", "variant", line(transcript.title, MAX_SENTENCE)))
        rows += all_rows(transcript, states if transcript.trace is outcome.trace else None)
    end = rows[-1].now if rows else 0
    verdict = f"{outcome.verdict.value} {failure}".split("\n")[0].strip()
    rows.append(Row(end, "", "verdict", verdict))
    title, command = line(title, MAX_SENTENCE), line(command, MAX_EVIDENCE)
    return Log(title, command, outcome.verdict, failure, rows, states)


def log_lines(log: Log) -> Iterator[str]:
    """Yield the lines of a log file: a header of comments, then the time, node, kind and text."""
    yield f"# {log.title}: {log.verdict.value}\n"
    yield f"# repeat: {log.command}\n"
    for text in log.failure.splitlines():
        yield f"# {text}\n"
    if log.states and log.states.notice:
        yield f"# {log.states.notice}\n"
    width = _name_width(log.rows)
    yield f"# {'seconds':>9} {'node':<{width}} {'kind':<7} text\n"
    for row in log.rows:
        text = f"{row.now / 1e6:11.6f} {row.node or '-':<{width}} {row.kind:<7} {row.text}"
        yield f"{text.rstrip()}\n"


def _name_width(rows: Sequence[Row], least: int = 6) -> int:
    return max([least, *map(len, {row.node for row in rows})])


def printed_lines(outcome: Outcome) -> Iterator[str]:
    """Yield the lines that the nodes printed in a run, each with its time and node."""
    for transcript in outcome.transcripts:
        rows = printed_rows(transcript)
        width = _name_width(rows, least=4)
        if rows and transcript.title:
            yield f"[{line(transcript.title, MAX_SENTENCE)}]\n"
        for row in rows:
            label = "" if row.kind in ("print", "stderr") else f"{row.kind}: "
            yield f"{row.now / 1e6:11.6f} s  {row.node:<{width}} {label}{row.text}\n"
