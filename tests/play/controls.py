"""The controls of a game, as a player reaches them. `game` is a Playwright page or locator."""

import re


def select(game, node):
    """Click a node on the stage, so that the action bar shows its moves."""
    game.get_by_role("button", name=re.compile(f"^{node},")).click()


def press(game, name):
    """Press a button. For a node's move, such as "Crash n1", select the node first."""
    if node := re.fullmatch(r"[A-Z][a-z ]+ ([cnw]\d|[A-C]|coord|mover)", name):
        select(game, node[1])
    game.get_by_role("button", name=name, exact=True).click()
