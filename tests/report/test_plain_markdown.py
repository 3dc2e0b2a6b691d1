"""A task's Markdown as rows of a terminal."""

from autograder.base.catalog import LABS
from autograder.base.steps import steps_of
from autograder.report.plain_markdown import markdown_rows

TEXT = """\
Read **the
[paper](https://example.org/a)** and [rule 2](../README.md), but keep `**kwargs` and <key>.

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
    rows = [" ".join(row.split()) for row in markdown_rows(TEXT, 36)]
    assert [row for row in rows if row.strip("─━")] == [
        "Read the paper",
        "(https://example.org/a) and rule 2,",
        "but keep `**kwargs` and <key>.",
        "• An item that is long enough to be",
        "wrapped twice.",
        "10 Ten",
        "a long heading",
        "wide cell b",
        "if x:",
        "y()",
    ]


def test_a_command_stays_on_one_line():
    assert markdown_rows("Run it as `autograder next`.", 24) == ["Run it as", "`autograder next`."]


def test_a_wide_table_loses_nothing():
    table = f"| request | reply |\n|---|---|\n| `{'x' * 40}` | `{'z' * 40}` |"
    rows = markdown_rows(table, 30)
    assert ("".join(rows).count("x"), "".join(rows).count("z")) == (40, 40)
    assert max(map(len, rows)) <= 30


def test_every_task_fits_a_narrow_terminal():
    steps = [step for lab in LABS.values() for step in steps_of(lab)]
    assert [row for step in steps for row in markdown_rows(step.text, 80) if len(row) > 80] == []
