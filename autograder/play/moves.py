"""The validation of the moves and options that a front end sends, which include typed and stored text."""

from __future__ import annotations

import inspect
from collections.abc import Mapping, Sequence
from typing import Any

from autograder.play.game import TIME_MOVES, Game
from autograder.report.viewer.recording import Choice, Move

MAX_TEXT = 40  # characters that a player types into one field
_MESSAGE_MOVES = "drop_message", "hold_message", "release_message"
_TYPES: dict[str, tuple[type, ...]] = {
    "str": (str,),
    "int": (int,),
    "float": (int, float),
    "int | None": (int, type(None)),
}


def valid_moves(game: type[Game], moves: Sequence[Move]) -> tuple[list[Move], str]:
    """Return the valid moves, and the problem with the last invalid one or ""."""
    valid, problem = [], ""
    for move in moves:
        try:
            valid.append(_parse(game, move))
        except ValueError as error:
            problem = str(error)
    return valid, problem


def valid_options(game: type[Game], chosen: Mapping[str, Any]) -> dict[str, Choice]:
    """Return a value for each of a game's options: the chosen one if it is offered, or else the default."""
    offered = {option.name: [value for value, _ in option.choices] for option in game.OPTIONS}
    return {
        name: next((each for each in values if each == chosen.get(name)), values[0])
        for name, values in offered.items()
    }


def _parse(game: type[Game], move: Move) -> Move:
    name, arguments = move[0] if move else "", [*move[1:]]
    if name not in (*TIME_MOVES, *_MESSAGE_MOVES, *game.MOVES):
        raise ValueError(f"This game has no move {name!r}.")
    typed = () if name in _MESSAGE_MOVES else arguments
    if any(isinstance(each, str) and len(each) > MAX_TEXT for each in typed):
        raise ValueError(f"A key, value or command may have at most {MAX_TEXT} characters.")
    if name == "put" and len(arguments) == 4 and isinstance(arguments[3], str):
        arguments[3:] = _parse_version(arguments[3])
    if not _fits(inspect.signature(getattr(game, name)), arguments):
        raise ValueError(f"The move {name!r} has the wrong arguments.")
    return name, *arguments


def _parse_version(typed: str) -> list[int]:
    if (version := typed.strip()) in ("", "auto"):
        return []
    if not (version.isdecimal() and len(version) < 10):
        raise ValueError(f"A version is a number, such as 0 or 3, not {typed!r}.")
    return [int(version)]


def _fits(method: inspect.Signature, arguments: Sequence[object]) -> bool:
    try:
        _, *bound = method.bind(None, *arguments).arguments.items()
    except TypeError:
        return False
    is_negative = any(isinstance(each, int | float) and each < 0 for each in arguments)
    types = (type(value) in _TYPES[method.parameters[name].annotation] for name, value in bound)
    return all(types) and not is_negative
