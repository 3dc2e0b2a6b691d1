"""Helpers that replay games and read their recordings."""

from autograder.play.replay import Question, answer, record
from tests.mutants import mutants
from tests.mutants.mutants import SOLUTIONS
from tests.report.viewer.stages import actors_at, rows_at

WAIT, NEXT = ("wait", 1), ("next_message",)


def play(lab, moves, root=SOLUTIONS, seed=1, **options):
    """Return the recording of some moves, all of which must be valid."""
    recording = record(Question(lab, [*moves], seed, options), root)
    assert recording.notice == ""
    return recording


def actors(recording, time=None):
    """Return the actors by ID, at a time in microseconds or at the end."""
    return {each.id: each for each in actors_at(recording, recording.end if time is None else time)}


def rows(recording, table, time=None):
    """Return the chips of a table's rows by label, at a time in microseconds or at the end."""
    shown = rows_at(recording, recording.end if time is None else time)
    return {e.label: e.chips for e in shown if e.table == table}


def said(recording):
    return [line.text for line in recording.narration]


def reached(recording):
    return {goal.id for goal in recording.goals if goal.reached is not None}


def listed_messages(recording):
    """Return the messages that are not routine, as in `p1 → n1 get x`."""
    shown = (each for each in recording.flights if not each.is_routine)
    return [
        f"{each.src} → {each.dest} {recording.labels[each.label].description}" for each in shown
    ]


def saved_test(recording):
    """Return the test function that Save as a test writes for a recording's game."""
    request = Question(
        recording.lab, recording.moves, recording.seed, recording.options, wants="test"
    )
    exec(answer(request, SOLUTIONS).text, module := {"__name__": "test_my_game"})
    return module["test_my_game"]


def mutant_root(name, folder):
    return mutants.apply(mutants.read(mutants.HERE / f"{name}.toml"), SOLUTIONS, folder / "labs")
