"""A puzzle in which the reader plays the network and breaks a wrong program.

All runs are made in advance. The figure's script only walks through their tree. The page therefore
responds without loading Python, and the best score is the result of a search with the explorer's
simulator. The price is a small budget of faults, and one move for each message. Figure 8 needs five
faults, so its reader controls only the leaders' messages.

A link to a solution holds only the names of moves, and the page follows it only if all of them are in
the tree. A challenge link holds only a score. The programs are toys, and their fixed versions exist
only in the tests, so that no lab's solution is published.

Puzzles have their own renderer, because a message diagram shows one finished trace, whereas a puzzle
draws a position in a tree of runs, with messages that are still in flight or held.
"""

from __future__ import annotations

from autograder.base.sanitize import script_json
from autograder.explorer.schedule import DELAY
from book.figures.page import Figure, assets, prose, text
from book.figures.puzzle_runs import Puzzle
from book.figures.puzzle_tree import Tree, game_tree


def puzzle(definition: Puzzle) -> Figure:
    """Build a puzzle's figure.

    Raises:
        ValueError: If no run within the budget breaks the guarantee, or if one without faults does.
    """
    tree = game_tree(definition)
    if not tree.wins or 0 in tree.wins:
        problem = "fails without any fault" if tree.wins else "has no solution within its budget"
        raise ValueError(f"the puzzle {definition.scenario.name} {problem}")
    best, title = min(tree.wins), text(f"Puzzle: {definition.title}")
    score = f"The best possible score is {best} fault{'s' * (best > 1)}."
    return Figure(
        f'<figure class="book-figure book-puzzle" id="puzzle-{definition.scenario.name}" '
        f'role="group" aria-label="{title}">'
        f'<p class="figure-title">{title}</p>'
        f'<p class="puzzle-goal"><b>Your goal:</b> {prose(definition.goal)}</p>'
        '<div class="puzzle-live"></div>'
        f'<p class="puzzle-hint"><b>Hint:</b> {prose(definition.hint)}</p>'
        f'<details class="puzzle-answer"><summary>{score} Show the answer</summary>'
        f"<p><b>The bug:</b> {prose(definition.bug)}</p>"
        f"<p><b>The fix:</b> {prose(definition.fix)}</p></details>"
        f'<script type="application/json" class="puzzle-data">{_data(definition, tree)}</script>'
        "</figure>",
        f"Puzzle: {definition.title}\n{definition.goal}\n{score}",
        assets("puzzle"),
    )


def _data(definition: Puzzle, tree: Tree) -> str:
    scenario, best = definition.scenario, min(tree.wins)
    return script_json(
        {
            "name": scenario.name,
            "guarantee": scenario.description,
            "budget": scenario.faults,
            "best": best,
            "solution": tree.wins[best],
            "delays": DELAY in scenario.kinds,
            "copies": definition.late_copies,
            "nodes": tree.nodes,
            "rows": tree.rows.values(),
            "states": tree.states.values(),
            "positions": [[*each[:3], dict(each.moves)] for each in tree.positions.values()],
        }
    )
