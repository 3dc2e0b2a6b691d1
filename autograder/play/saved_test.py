"""The moves of a game as the source of a pytest test."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import groupby

from autograder.play.game import Move

_TEST = '''\
from autograder.testing import Cluster, {lab}, with_seed


@with_seed({seed})
async def test_my_game(cluster: Cluster) -> None:
    """These moves break no safety rule and raise no exception."""
    game = await {lab}.Game.start(cluster)
'''


def source_of_test(lab: str, seed: int, moves: Sequence[Move]) -> str:
    """Return a test module that repeats the moves."""
    return _TEST.format(lab=lab, seed=seed) + "".join(f"    {each}\n" for each in _lines(moves))


def format_move(move: Move) -> str:
    """Return a move as a call in Python."""
    name, *arguments = move
    return f"{name}({', '.join(_literal(each) for each in arguments if each is not None)})"


def _lines(moves: Sequence[Move]) -> Iterator[str]:
    """Yield the statements, with consecutive waits added up and repeated moves in a loop."""
    for key, group in groupby(moves, lambda move: "wait" if move[0] == "wait" else move):
        same = [*group]
        if key == "wait":
            yield f"await game.wait({sum(move[1] for move in same):g})"
        elif len(same) > 2:
            yield f"for _ in range({len(same)}):"
            yield f"    await game.{format_move(same[0])}"
        else:
            yield from (f"await game.{format_move(move)}" for move in same)


def _literal(value: object) -> str:
    text = repr(value)
    return text if '"' in text else text.replace("'", '"')
