"""Two versions of a program differ in the definitions whose code changed, and in nothing else."""

import pytest

from autograder.grading.progress.changes import Edit, describe_changes, diff_lines

OLD = '''\
import asyncio

POLL = 1


class Lock:
    """A lock."""

    def acquire(self):
        """Wait."""
        return 1

    def release(self):
        return 2
'''


@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        ("return 1", "return 3", "Lock.acquire in lock/lock.py"),
        ("POLL = 1", "POLL = 2", "POLL in lock/lock.py"),
        ("def release", "def free", "Lock.free and Lock.release (deleted) in lock/lock.py"),
        ("POLL = 1", "POLL = 1\nprint(POLL)", "the code outside functions in lock/lock.py"),
        ("return 1", "return (\n1)  # one", ""),
        ("Wait.", "Block.", ""),
        ("import asyncio", "import time\n\n\n", ""),
        ("return 1", "return (", ""),
    ],
)
def test_changed_definitions_are_named(old, new, expected):
    edited = OLD.replace(old, new)
    assert describe_changes({"lock/lock.py": OLD}, {"lock/lock.py": edited}) == expected


def test_long_list_is_counted():
    text = "".join(f"def f{number}(): pass\n" for number in range(9))
    assert describe_changes({}, {"a/b.py": text}).endswith("f4 and f5 in a/b.py; 3 more")


def test_diff_has_the_place_and_no_escape_codes():
    edited = OLD.replace("return 1", "return '\x1b[2J'")
    assert [*diff_lines({"a/b.py": OLD}, {"a/b.py": edited}, context=1)] == [
        "a/b.py:11",
        '          """Wait."""',
        "-         return 1",
        "+         return ''",
        "  ",
    ]


@pytest.mark.parametrize(
    ("old", "new", "lines"),
    [
        ("return 1", "x = 1\n        return x", [11, 12]),
        ("        return 1\n", "", [10]),
        ("POLL = 1", "# Seconds.\n\nPOLL = 1 ", []),
    ],
)
def test_an_edit_marks_its_lines_of_code_and_the_line_above_a_deletion(old, new, lines):
    edit = Edit({"a.py": OLD}, {"a.py": OLD.replace(old, new)}, step="2")
    assert edit.marks() == ("step 2 passed", {"a.py": lines} if lines else {})
