"""The report of a game that the program's failure has stopped."""

from __future__ import annotations

from autograder.base.failure import Failure, Kind
from autograder.base.verdict import TestVerdict
from autograder.cluster.runner.outcome import Outcome
from autograder.play.game import TIME_MOVES
from autograder.report.code_text import format_excerpt
from autograder.report.failure_text import split_fields
from autograder.report.page import render_fields
from autograder.report.states.failed_run import quote_calls, summarize_state
from autograder.report.viewer.recording import Recording, Stop

_PICTURE_ROWS = 10  # of text, which the report leaves free for the picture


def stop_of(outcome: Outcome, recording: Recording, move: int) -> Stop:
    """Describe a run that failed after one of its moves, or for `move` 0 without any."""
    if (failure := outcome.failure) and failure.stub:
        return Stop("stub", f"Not written yet: {failure.stub}.")
    when = _when(recording, move)
    if failure is None:
        return Stop("error", f"Stopped {when}, by an error of the game itself.", _report(outcome))
    return Stop("failure", f"Stopped {when}: {_cause(failure)}.", _report(outcome))


def _when(recording: Recording, move: int) -> str:
    if move:
        return f"after move {move} of {sum(name not in TIME_MOVES for name, *_ in recording.moves)}"
    has_run = recording.end - recording.begin >= recording.latency
    return f"at {recording.end / 1e6:.3f} s" if has_run else "at the start"


def _cause(failure: Failure) -> str:
    """Name the cause without the failure's message, which can quote the code and its output."""
    if failure.kind is Kind.SAFETY:
        return "a safety rule is broken"
    return "the program failed" if failure.kind is Kind.ERROR else "a rule is broken"


def _report(outcome: Outcome) -> str:
    excerpt = quote_calls(outcome)
    verdict = TestVerdict(
        name="", points=0, max_points=0, verdict=outcome.verdict, promise="", evidence=outcome.seen,
        seed=outcome.seed, command="play", virtual_seconds=0, real_seconds=0, failure=outcome.failure,
        code=format_excerpt(excerpt), excerpt=excerpt,
    )  # fmt: skip
    shown, folded = split_fields(verdict)
    del shown["test"], shown["repeat"]
    # The player has made the faults, and a list that is cut to fit would stress the wrong ones.
    faults = shown.pop("faults", "")
    folded = {
        "faults": faults,
        "details": folded.get("details", ""),
        "state": summarize_state(outcome),
    }
    return render_fields(
        verdict, shown, {name: text for name, text in folded.items() if text}, "", _PICTURE_ROWS
    )
