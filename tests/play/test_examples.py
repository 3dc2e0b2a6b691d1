"""The stored recordings of our solutions, which `make snapshots` regenerates."""

import msgspec
import pytest

from autograder.course.distribution.export import sources
from autograder.play.examples import example_path
from autograder.play.replay import Question, demonstrate, game_of, playable_labs, record
from autograder.play.shared_page import without_code
from autograder.report.viewer.recording import Recording
from tests.mutants.mutants import SOLUTIONS
from tests.play.games import actors, reached

STALE = "is out of date; `make snapshots ARGS=tests/play/test_examples.py` regenerates it."


def record_all(lab):
    """Return the lab's recordings by the ID of their goal, which is "" for its example."""
    game = game_of(lab)
    recordings = {"": record(Question(lab, [*game.EXAMPLE]), SOLUTIONS)}
    for goal in (each for each in game.GOALS if each.script):
        recordings[goal.id] = demonstrate(Question(lab, subject=goal.id), SOLUTIONS)
        assert goal.id in reached(recordings[goal.id])
    assert {(each.stop, each.notice) for each in recordings.values()} == {(None, "")}
    return {goal: without_code(each) for goal, each in recordings.items()}


def outline(recording, goal):
    """Return the parts of a recording that do not depend on the timing of its run."""
    fields = "title", "options", "offered", "legend", "pace", "height", "latency", "prints", "stop"
    parts = {name: getattr(recording, name) for name in fields} | {
        "moves": None if goal else recording.moves,  # a script's moves follow the run
        "goals": [msgspec.structs.replace(each, reached=None) for each in recording.goals],
        "actors": actors(recording, recording.begin),
    }
    return msgspec.json.decode(msgspec.json.encode(parts))  # without tuples


@pytest.mark.slow
@pytest.mark.snapshot
@pytest.mark.parametrize("lab", playable_labs())
def test_stored_recordings_are_up_to_date_and_exported(lab, request):
    recordings, folder = record_all(lab), example_path(lab).parent
    if request.config.getoption("--snapshot-update"):
        folder.mkdir(exist_ok=True)
        for file in folder.glob("*.json"):
            file.unlink()
        for goal, recording in recordings.items():
            example_path(lab, goal).write_bytes(msgspec.json.encode(recording) + b"\n")
    assert {*sources(folder)} == {example_path(lab, g) for g in recordings}, f"{folder} {STALE}"
    for goal, recording in recordings.items():
        file = example_path(lab, goal)
        stored = msgspec.json.decode(file.read_bytes(), type=Recording)
        assert msgspec.json.encode(stored) + b"\n" == file.read_bytes(), f"{file} {STALE}"
        assert outline(stored, goal) == outline(recording, goal), f"{file} {STALE}"
