"""A task's Markdown as rows of a terminal."""

import random

from autograder.base.catalog import LABS
from autograder.base.steps import steps_of
from autograder.report.plain_markdown import markdown_rows

TEXT = """\
Read **the
[paper](https://example.org/a)** and [rule 2](../README.md), but keep `**kwargs`.

- An item that is long enough to be wrapped
  twice.
10. Ten

| a | long heading |
|---|---|
| wide cell | b |

```python
if x:

    y()
```
"""


def test_each_kind_of_block_keeps_its_shape():
    assert markdown_rows(TEXT, 36) == [
        "Read the paper",
        "(https://example.org/a) and rule 2,",
        "but keep `**kwargs`.",
        "",
        "- An item that is long enough to be",
        "  wrapped twice.",
        "10. Ten",
        "",
        "  a           long heading",
        "  wide cell   b",
        "",
        "    if x:",
        "",
        "        y()",
    ]


def test_wide_table_becomes_a_list():
    table = "| budget | limit |\n|---|---|\n| requests of one clerk | 20 per second |"
    assert markdown_rows(table, 30) == ["- requests of one clerk: 20", "  per second"]


def test_every_task_fits_a_narrow_terminal():
    steps = [step for lab in LABS.values() for step in steps_of(lab)]
    assert [row for step in steps for row in markdown_rows(step.text, 80) if len(row) > 80] == []


def test_random_text_keeps_its_words():
    pieces = ["```", "`", "|", "|---|", "- ", "1. ", "**", "[", "]", " ", "  ", "\n", "\n", "\n\n"]
    chance = random.Random(1)
    for _ in range(2000):
        text = "".join(chance.choices(pieces, k=chance.randrange(25)))
        assert "\n".join(markdown_rows(f"{text}\n\nlast", 30)).endswith("last")
