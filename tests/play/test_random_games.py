"""No sequence of moves makes a correct solution fail, even with moves whose buttons are disabled."""

import inspect
from random import Random

import pytest

from autograder.play.replay import game_of, playable_labs
from tests.mutants.mutants import DESIGNS, SOLUTIONS
from tests.play.games import NEXT, WAIT, elements, screen_of, text_of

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


@pytest.mark.slow
@pytest.mark.parametrize(("lab", "root"), CORRECT)
def test_correct_solution_never_fails(lab, root):
    for seed in range(4):
        screen = screen_of(lab, random_moves(lab, f"{root.name} {seed}"), root, seed)
        assert text_of(screen, "failure") == "", screen.test
        keys = [each.key for each in elements(screen.tree)]
        assert len(keys) == len(set(keys))
