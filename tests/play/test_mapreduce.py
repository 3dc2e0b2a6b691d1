"""The game of the `mapreduce` lab follows the calls and the files, whatever the messages are."""

import math
import os

import pytest

from autograder.play.replay import game_of
from autograder.testing import GIVEN, Verdict, run_test
from tests.mutants.mutants import SOLUTIONS
from tests.play.games import WAIT, actors, play, reached, rows, said, saved_test
from tests.play.watching import designs_of, events_between, false_pictures, root_of, texts

LAB = "mapreduce"
KILL, PAUSE, RESUME = (("kill", "w1"), ("pause", "w1"), ("resume", "w1"))
CORRECT = ["reference", *designs_of(LAB)]
FILES = {
    **{f"map {name}.txt": [f"mr-{x}-0", f"mr-{x}-1"] for x, name in enumerate("abc")},
    **{f"reduce {y}": [f"mr-out-{y}"] for y in range(2)},
}
GOALS = {
    "no fault": ([], set()),
    "busy worker is killed": ([WAIT, KILL], {"killed-worker"}),
    "killed before its assignment arrives": ([KILL], {"killed-worker"}),
    "idle worker is killed": ([("wait", 3), ("kill", "w2")], set()),
    "killed after the takeover": ([WAIT, PAUSE, ("wait", 10), KILL], set()),
    "pause until the takeover": ([WAIT, PAUSE, ("wait", 10), RESUME], {"slow-worker"}),
    "short pause": ([WAIT, PAUSE, WAIT, RESUME], set()),
    "endless pause": ([WAIT, PAUSE], set()),
}
BUGS = {
    "done_when_given": [WAIT, KILL, ("wait", 20)],
    "output_written_in_place": [("wait", 4.5), KILL, ("wait", 20)],
}


def tasks(recording, seconds=None):
    time = None if seconds is None else seconds * 1e6
    return {label: texts(chips) for label, chips in rows(recording, "task", time).items()}


@pytest.mark.parametrize("case", GOALS)
def test_goal_needs_its_move(case):
    moves, goals = GOALS[case]
    assert reached(play(LAB, [*moves, ("wait", 18)])) == {"word-counts", *goals}


@pytest.mark.slow
@pytest.mark.parametrize("program", CORRECT)
def test_every_goal_can_be_reached(program, tmp_path):
    root = root_of(LAB, program, tmp_path)
    assert not reached(play(LAB, [], root))
    start = play(LAB, [("wait", 8)], root)
    second, busy = next(
        (second, id)
        for second in range(8)
        for id, actor in actors(start, second * 1e6 + 1e5).items()
        if actor.note == "map"
    )
    until_busy = "wait", second + 0.1
    moves = [until_busy, ("pause", busy), ("wait", 16), ("resume", busy), ("wait", 20)]
    assert reached(play(LAB, moves, root)) == {"word-counts", "slow-worker"}
    recording = play(LAB, [until_busy, ("kill", busy), ("add_worker",), ("wait", 36)], root)
    assert recording.stop is None
    assert reached(recording) == {"word-counts", "killed-worker"}
    assert tasks(recording)["word counts"] == ["big 1", "fox 3", "hen 1", "old 2", "owl 2", "red 3"]
    for task, files in FILES.items():
        *attempts, done = [each for each in tasks(recording)[task] if each not in files]
        assert attempts
        assert done == "✓"


def test_killed_workers_task_counts_down_until_it_is_taken_over():
    recording = play(LAB, [WAIT, KILL, ("wait", 12)])
    assert tasks(recording, 0.5)["map a.txt"] == ["w1 running"]
    assert tasks(recording, 7.5)["map a.txt"] == ["w1 killed", "■■■■■■■□□□ 7 s of 10"]
    assert tasks(recording, 11)["map a.txt"] == ["w1 killed", "w2 running"]
    assert tasks(recording)["map a.txt"] == ["w1 killed", "w2", "mr-0-0", "mr-0-1", "✓"]
    assert "w1 is killed in the middle of map a.txt" in said(recording)
    assert "The whole job now waits for map a.txt" in said(recording)
    assert events_between(recording, 4.1, 11)[0] == "After 10.0 s, w2 takes over map a.txt from w1"


# The workers of that design rest for so long that they are still busy when the timeout ends.
@pytest.mark.parametrize("program", [each for each in CORRECT if each != "mapreduce_near_limits"])
def test_polls_are_routine_during_the_timeout(program, tmp_path):
    recording = play(LAB, [WAIT, KILL, ("wait", 15)], root_of(LAB, program, tmp_path))
    assert any(each.is_routine and 5e6 < each.sent < 10e6 for each in recording.flights)
    assert events_between(recording, 5, 10) == []
    assert any("w2 takes over map" in each for each in events_between(recording, 10, 16))


@pytest.mark.parametrize(
    ("program", "labels"),
    [
        ("reference", {"get task", "map a.txt", "map a.txt done", "wait", "reduce 1", "exit"}),
        ("mapreduce_with_goodbyes", {"get task", "map a.txt", "wait", "goodbye"}),
        ("mapreduce_pushes_tasks", {"status", "alive", "run a.txt", "run"}),
        ("mapreduce_reports_ride_along", {"task a.txt", "next map", "task wait", "task reduce"}),
    ],
)
def test_messages_are_labeled_in_any_design(program, labels, tmp_path):
    recording = play(LAB, [("wait", 10)], root_of(LAB, program, tmp_path))
    assert labels <= {*events_between(recording, -1, 10)}


def test_job_with_other_messages_shows_workers_and_files(tmp_path):
    recording = play(LAB, [("wait", 3)], root_of(LAB, "mapreduce_pushes_tasks", tmp_path))
    assert "mapping a.txt" in [each.status for each in actors(recording).values()]
    for task in ("map b.txt", "map c.txt"):
        assert tasks(recording)[task][1:] == [*FILES[task], "✓"]


def test_file_that_is_written_in_place_proves_nothing_until_it_is_complete(tmp_path):
    root = root_of(LAB, "output_written_in_place", tmp_path)
    recording = play(LAB, [("wait", 8)], root)
    assert rows(recording, "task", 4.3e6)["reduce 0"][-1].look == "unconfirmed"
    assert tasks(recording)["reduce 0"][-2:] == ["mr-out-0", "✓"]


def test_killed_worker_leaves_its_temporary_file():
    recording = play(LAB, [("wait", 4.3), KILL, ("wait", 15)])
    [leftover] = tasks(recording)["other files"]
    assert leftover.startswith(".mr-out-0")


def test_directory_is_not_listed_for_polls(monkeypatch):
    listings, listdir = [], os.listdir
    monkeypatch.setattr(os, "listdir", lambda path: listings.append(path) or listdir(path))
    counts = []
    for seconds in (4, 4, 8):  # the first game also imports modules
        listings.clear()
        play(LAB, [WAIT, KILL, ("wait", seconds)])
        counts.append(len(listings))
    assert counts[1] == counts[2]


def test_job_that_never_reassigns_only_waits(tmp_path):
    recording = play(LAB, [WAIT, KILL, ("wait", 30)], root_of(LAB, "no_reassignment", tmp_path))
    assert recording.stop is None
    assert said(recording)[-1] == "No worker has taken over map a.txt yet"
    assert tasks(recording, 12.5)["map a.txt"] == ["w1 killed", "■■■■■■■■■■ 12 s, overdue"]


class Comparison:
    """A comparison of pictures with the directory, the calls, and each file's final contents."""

    def __init__(self):
        self.game, self.sizes = None, {}

    def __call__(self, game, drawn_actors, drawn_rows):
        if game is not self.game:
            self.game, self.sizes = game, {}
        folder = game.cluster.folder
        sizes = {e.name: e.stat().st_size for e in os.scandir(folder) if e.name.startswith("mr-")}
        for task, files in FILES.items():
            drawn = texts(drawn_rows[task])
            if [each for each in drawn if each in files] != [e for e in files if e in sizes]:
                yield f"{task} shows {drawn}, but the files are {sorted(sizes)}"
            if "✓" in drawn:
                now = [sizes.get(each) for each in files]
                if None in now or self.sizes.setdefault(task, now) != now:
                    yield f"{task} is done, but its files have the sizes {now}"
        for worker in game._job.active_workers():
            calls = [each for each in game._job.calls_on(worker) if each.end == math.inf]
            status = drawn_actors[worker.id].status
            if status.split()[-1] != (calls[-1].name if calls else "idle"):
                yield f"{worker.id} is drawn as {status} during {calls}"


WRONG = [
    *("step 1", "step 2a", "step 2b", "step 3", "done_when_given", "output_written_in_place"),
    *("intermediates_written_in_place", "map_files_opened_first", "reassignment_at_once"),
    *("intermediates_deleted_when_read", "reduces_before_maps_are_done", "salted_hash"),
]
QUICK = ["reference", "mapreduce_pushes_tasks", "step 2b", "map_files_opened_first"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("program", "games"),
    [
        *((each, 2) for each in QUICK),
        *(pytest.param(each, 4, marks=pytest.mark.nightly) for each in [*CORRECT, *WRONG]),
    ],
)
def test_picture_agrees_with_the_files_and_the_calls(program, games, tmp_path, monkeypatch):
    root = root_of(LAB, program, tmp_path)
    assert false_pictures(LAB, root, range(games), Comparison(), monkeypatch) == []


def test_stub_is_named_without_a_traceback():
    assert play(LAB, game_of(LAB).EXAMPLE, GIVEN).stop.headline.startswith("Not written yet: ")


@pytest.mark.slow
@pytest.mark.parametrize("mutant", BUGS)
def test_saved_test_fails_only_on_the_mutant(mutant, tmp_path):
    root = root_of(LAB, mutant, tmp_path)
    recording = play(LAB, BUGS[mutant], root)
    assert "observed" in recording.stop.report
    assert play(LAB, BUGS[mutant]).stop is None
    assert run_test(saved_test(recording), root).verdict is Verdict.FAIL
    assert run_test(saved_test(recording), SOLUTIONS).verdict is Verdict.PASS
