"""Helpers that compare each picture of a game with the memory of its nodes, which run inline."""

from autograder.play.replay import game_of
from autograder.report.viewer.picture import Actor, Row
from tests.mutants.mutants import DESIGNS, SOLUTIONS
from tests.play.games import mutant_root, play
from tests.play.test_random_games import random_moves, with_message_faults
from tests.steps.programs import write_program


def root_of(lab, name, folder):
    """Return the directory of "reference", a design, "step N" or a mutant."""
    if name == "reference":
        return SOLUTIONS
    if name.startswith("step "):
        return write_program(lab, name.removeprefix("step "), folder / "labs")
    return DESIGNS / name if name.startswith(f"{lab}_") else mutant_root(f"{lab}/{name}", folder)


def designs_of(lab):
    return sorted(path.name for path in DESIGNS.glob(f"{lab}_*"))


def false_pictures(lab, root, seeds, find, monkeypatch):
    """Play random games, and return what `find(game, actors, rows)` yields for their pictures."""
    picture, found, flights = game_of(lab).picture, [], []

    def compared(game):
        parts = [*picture(game)]
        actors = {each.id: each for each in parts if isinstance(each, Actor)}
        rows = {each.label: each.chips for each in parts if isinstance(each, Row)}
        found.extend(f"seed {seed}, {game.cluster.now} s: {e}" for e in find(game, actors, rows))
        return iter(parts)

    with monkeypatch.context() as patch:
        patch.setattr(game_of(lab), "picture", compared)
        for seed in seeds:
            moves = with_message_faults(random_moves(lab, seed), flights if seed % 2 else [], seed)
            recording = play(lab, moves, root, seed)
            assert recording.stop is None or recording.stop.kind != "error", recording.stop.report
            flights = recording.flights
    return found


def texts(chips):
    return [each.text for each in chips]


def events_between(recording, first, last):
    """Return the sentences and listed messages, at which Next event stops, between two seconds."""
    events = [(each.time, each.text) for each in recording.narration]
    events += [
        (e.sent, recording.labels[e.label].text) for e in recording.flights if not e.is_routine
    ]
    return [text for time, text in sorted(events, key=lambda e: e[0]) if first < time / 1e6 < last]
