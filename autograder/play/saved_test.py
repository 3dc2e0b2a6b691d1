"""The moves of a game as the source of a pytest test."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from itertools import groupby

from autograder.report.viewer.recording import Choice, Move

_TEST = '''\
from autograder.testing import Cluster, {lab}, with_seed


@with_seed({seed})
async def test_my_game(cluster: Cluster) -> None:
    """These moves break no safety rule and raise no exception."""
    game = await {lab}.Game.start(cluster{options})
'''


def source_of_test(
    lab: str, seed: int, moves: Sequence[Move], options: Mapping[str, Choice] | None = None
) -> str:
    """Return a test module that repeats the moves."""
    keywords = "".join(f", {name}={value}" for name, value in (options or {}).items())
    header = _TEST.format(lab=lab, seed=seed, options=keywords)
    return header + "".join(f"    {each}\n" for each in _lines(moves))


def format_move(move: Move) -> str:
    """Return a move as a call in Python."""
    name, *arguments = move
    return f"{name}({', '.join(_literal(each) for each in arguments if each is not None)})"


def _lines(moves: Sequence[Move]) -> Iterator[str]:
    """Yield the statements, with consecutive waits added up and repeated moves in a loop."""
    for key, group in groupby(moves, lambda move: "wait" if move[0] == "wait" else move):
        same = [*group]
        if key == "wait":
            yield f"await game.wait({round(sum(move[1] for move in same), 6):.12g})"
        elif len(same) > 2:
            yield f"for _ in range({len(same)}):"
            yield f"    await game.{format_move(same[0])}"
        else:
            yield from (f"await game.{format_move(move)}" for move in same)


def _literal(value: object) -> str:
    text = repr(value)
    return text if '"' in text else text.replace("'", '"')
