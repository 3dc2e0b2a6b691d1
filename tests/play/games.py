"""Helpers that replay games and read their screens."""

import html
import re

from autograder.play.replay import Request, replay
from autograder.play.screen import static_html
from tests.mutants import mutants
from tests.mutants.mutants import SOLUTIONS

WAIT, NEXT = ("wait", 1), ("next_message",)


def screen_of(lab, moves, root=SOLUTIONS, seed=1):
    [screen] = replay(Request(lab, [*moves], seed), root)
    return screen


def elements(element):
    yield element
    for child in element.children:
        yield from elements(child)


def text_of(screen, key="play"):
    [element] = (each for each in elements(screen.tree) if each.key == key)
    return html.unescape(" ".join(re.sub("<[^>]*>", " ", static_html(element)).split()))


def mutant_root(name, folder):
    return mutants.apply(mutants.read(mutants.HERE / f"{name}.toml"), SOLUTIONS, folder / "labs")
