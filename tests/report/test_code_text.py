"""The format of a verdict's `code`, and its layout in a limited space."""

import random
import re
from itertools import pairwise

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


def test_comments_give_way_before_code():
    texts = ["def f():", '    """One.', "", '    Two."""', "    # three", "    return"]
    code = [function([Line(n, text, True) for n, text in enumerate(texts, 1)], 6)]
    assert fit_excerpt(code, 7, 90) == format_excerpt(code)
    assert fit_excerpt(code, 6, 90).splitlines()[1:] == [
        ">   1| def f():",
        "  ...|",
        ">   6|     return",
    ]


def test_a_huge_function_is_cut_around_its_focus():
    cut = bounded(
        function([Line(n, "x" * 80, True) for n in range(1, 400)], 300), MAX_EVIDENCE // 2
    )
    code = format_excerpt([cut])
    assert len(code) < MAX_EVIDENCE / 2
    for text in (code, fit_excerpt([cut], 9, 90)):
        assert (text.count("...|"), text.count(" 300|")) == (2, 1)


def test_any_function_fits_keeps_its_focus_and_shows_its_cuts():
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
        numbers = ["0", *re.findall(r"([\d.]+)\|", "\n".join(shown)), str(size + 1)]
        assert str(whole.focus) in numbers
        assert all("..." in (a, b) or int(a) + 1 == int(b) for a, b in pairwise(numbers))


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
