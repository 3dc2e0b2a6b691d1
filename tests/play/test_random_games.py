"""No sequence of moves makes a correct solution fail, even with moves whose buttons are disabled."""

import inspect
from random import Random

import pytest

from autograder.play.replay import game_of, playable_labs
from tests.mutants.mutants import DESIGNS, SOLUTIONS
from tests.play.games import NEXT, WAIT, play

CORRECT = [
    pytest.param(lab, root, id=f"{lab}-{root.name}")
    for lab in playable_labs()
    for root in (SOLUTIONS, *sorted(DESIGNS.glob(f"{lab}_*")))
]
ARGUMENTS = {
    "client": ["c1", "c2"],
    "server": ["n1", "n2", "n3"],
    "worker": ["w1", "w2", "w3", "w4"],
    "group": "ABC",
    "key": ["x", "x", "y", " é'"],
    "value": ["a", "b", "0", "<b>"],
    "command": ["a", "b", "0", "?"],
    "version": ["auto", "auto", "0", "1"],
}
REPAIRS = "restart", "restart_mover", "heal", "resume", "add_worker"


def random_moves(lab, seed, number=60):
    """Yield moves. Each game has its own mix, so that some games get far and others stay broken."""
    random, game = Random(seed), game_of(lab)
    weights = [4 if name in REPAIRS else random.choice([0.2, 1, 4]) for name in game.MOVES]
    waits = [NEXT, NEXT, ("wait", 0.005), WAIT, ("wait", 6 if lab == "mapreduce" else 0.2)]
    for name in random.choices(game.MOVES, weights, k=number):
        _, *parameters = inspect.signature(getattr(game, name)).parameters
        move = name, *(random.choice(ARGUMENTS[each]) for each in parameters)
        yield move if random.random() < 0.5 else random.choice(waits)


def with_message_faults(moves, flights, seed):
    """Follow some moves with faults on routes of an earlier run, of which few have a message underway."""
    random, routes = Random(seed), sorted({(each.src, each.dest, each.type) for each in flights})
    for move in moves:
        yield move
        if routes and random.random() < 0.25:
            verb = random.choice(["drop", "hold", "release", "release"])
            yield from (
                (f"{verb}_message", *each) for each in random.sample(routes, min(8, len(routes)))
            )


def random_options(lab, seed):
    random = Random(seed)
    return {option.name: random.choice(option.choices)[0] for option in game_of(lab).OPTIONS}


@pytest.mark.slow
@pytest.mark.parametrize(("lab", "root"), CORRECT)
def test_correct_solution_never_fails(lab, root):
    """Every second game also drops, holds and releases messages."""
    flights = []
    for seed in range(4):
        name = f"{root.name} {seed}"
        moves = with_message_faults(random_moves(lab, name), flights if seed % 2 else [], name)
        recording = play(lab, moves, root, seed, **random_options(lab, name))
        assert recording.stop is None or recording.stop.kind == "limit", recording.moves
        flights = recording.flights
