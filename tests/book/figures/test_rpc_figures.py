"""The figures that show a server's state follow a reader's edits, or give way to the full diagram."""

import pytest

from autograder.course.stubs.myst import cells_of
from tests.book.site import BOOK

pytestmark = pytest.mark.slow
GATHER = 'await asyncio.gather(ann.invoke("buy"), bob.invoke("buy"))'
IN_TURN = '[await ann.invoke("buy"), await bob.invoke("buy")]'
PAGES = {"sales": "intro", "both_enter": "lock", "raced": "exactly_once"}


def edited(figure, old, new):
    """Run a figure's cell with some text replaced, and return its text alternative."""
    cells = cells_of((BOOK / f"{PAGES[figure]}.md").read_text("utf-8"))
    names = {}
    for source in (cell.source for cell in cells if cell.is_code and "_rpcs" in cell.source):
        if f"\n{figure} = " in source:
            assert old in source
            exec(source.replace(old, new), names)
            break
        exec(source, names)
    return repr(names[figure])


@pytest.mark.parametrize(
    ("figure", "old", "new", "ending"),
    [
        ("sales", GATHER, IN_TURN, "Ann: gets a ticket\nBob: gets no ticket"),
        ("sales", "the_last_seat,", "the_last_seat, seed=30,", "gets no ticket"),
        ("raced", "0.005", "0.02", "#1; Appended(0); journal: table: Appended(0), '1187 paid'"),
    ],
)
def test_edit_from_a_question_passes(figure, old, new, ending):
    assert edited(figure, old, new).endswith(f"{ending}\nThe run passes")


@pytest.mark.parametrize(
    ("figure", "old", "new", "verdict"),
    [
        ("sales", GATHER, f"{IN_TURN}; assert False", "FAIL"),
        ("both_enter", "clients=2", "clients=3", "FAIL"),
        ("both_enter", "maybe=True", "maybe=False", "PASS"),
        ("raced", "(0, DELAY)", "()", "PASS"),
        ("raced", ', show=["table", "lines"]', "", "FAIL"),
    ],
)
def test_other_runs_get_the_full_message_diagram(figure, old, new, verdict):
    assert edited(figure, old, new).startswith(verdict)
