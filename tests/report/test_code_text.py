"""The format of a verdict's `code`, and its layout in a limited space."""

import random
import re

from autograder.base.sanitize import MAX_EVIDENCE
from autograder.base.verdict import Function, Line, TestVerdict, Verdict
from autograder.report.code_text import bounded, excerpt_of, fit_excerpt, format_excerpt

RELEASED = """\
at 4.000 s, n1 ran the end of add in app/bank.py:
  12|     self.balance += amount
      -> balance = 0 (was -1)
   9| if amount < 0:"""


def function(lines, focus):
    return Function("kv/a.py", "at 0.100 s, c1 ran f in kv/a.py", tuple(lines), focus)


def stored(code="", excerpt=()):
    """Return the functions that a report reads from a verdict."""
    return excerpt_of(
        TestVerdict("", 0, 1, Verdict.FAIL, "", "", 1, "", 0, 0, code=code, excerpt=excerpt)
    )


def test_a_released_excerpt_is_still_shown():
    [add] = stored(RELEASED)
    assert add.file == "app/bank.py"
    assert fit_excerpt([add], 9, 90).splitlines()[1:] == [
        ">  12|     self.balance += amount  <- balance = 0 (was -1)",
        ">   9| if amount < 0:",
    ]


def test_lines_get_the_rows_in_order_of_rank():
    first = function([Line(1, "a", True, rank=0), Line(2, "b", True, rank=3)], 1)
    second = Function("kv/a.py", "g", (Line(8, "c", True, rank=1), Line(9, "d", True, rank=2)), 8)
    shown = [re.findall(r"\| (.)", fit_excerpt([first, second], rows, 90)) for rows in range(1, 7)]
    assert ["".join(each) for each in shown] == ["", "a", "ab", "ac", "acd", "abcd"]


def test_a_huge_function_is_cut_around_its_focus():
    cut = bounded([function([Line(n, "x" * 80, True) for n in range(1, 400)], 300)])
    code = format_excerpt(cut)
    assert len(code) < MAX_EVIDENCE
    assert " 300|" in code
    assert " 300|" in fit_excerpt(cut, 9, 90)


def test_any_function_fits_and_keeps_its_focus():
    draw = random.Random(1).randint
    for _ in range(30):
        size, rows, width = draw(1, 25), draw(9, 24), draw(60, 100)
        lines = [
            Line(n, "x " * draw(0, 35) + "y", n == 1 or bool(draw(0, 1)), "v" * draw(-60, 60))
            for n in range(1, size + 1)
        ]
        whole = function(lines, draw(1, size))
        assert stored(format_excerpt([whole])) == [whole]
        shown = fit_excerpt([whole], rows, width).splitlines()
        assert len(shown) <= rows
        assert max(map(len, shown)) <= width
        assert any(f" {whole.focus}|" in row for row in shown)


def test_any_text_is_sanitized_and_fits():
    rng = random.Random(2)
    parts = [
        "\n",
        "\n> 1|",
        "\n 0|",
        "\n  ...|",
        "\n ^- ",
        "f in a.py:2",
        "\x1b",
        "\t",
        " " * 50,
        '"""',
        ":",
    ]
    for _ in range(300):
        rows = rng.randrange(8)
        code = "".join(rng.choices(parts, k=rng.randrange(20)))
        data = Function("", code, (Line(1, code, True, code),), 1)
        for functions in (stored(code), stored(excerpt=(data,))):
            text = fit_excerpt(functions, rows, 40)
            assert len(text.splitlines()) <= rows
            assert "\x1b" not in text
