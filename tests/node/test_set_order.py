"""The rewriting that makes a program iterate over its sets in sorted order."""

import asyncio
import string
import traceback

import pytest

from labs.node.hosts.set_order import compile_in_order

LETTERS = [*string.ascii_lowercase]
IDS = "result = [each.id for each in {*map(Peer, LETTERS)}]"
HEADER = '''"""A docstring."""
from __future__ import annotations
import collections, dataclasses, itertools
letters = set("abcdefghijklmnopqrstuvwxyz")
'''


def run(source, **names):
    exec(compile_in_order(HEADER + source, "program.py"), names)
    assert names["__doc__"] == "A docstring."
    return names["result"]


@pytest.mark.parametrize(
    "source",
    [
        "result = []\nfor each in letters: result.append(each)",
        "result = [each for each in dict.fromkeys(letters).keys() - {1}]",
        "result = [*frozenset(letters)]",
        "*result, = letters",
        "result = []; result += letters",
        "result = []; result.extend(letters)",
        "def members(): yield from letters\nresult = list(members())",
        "result = sorted(letters, key=len)",
        "result = [each for _, each in zip(range(26), letters)]",
        "result = list(itertools.chain(collections.deque(letters)))",
        "result = list(''.join(letters))",
        "result = [letters.pop() for _ in range(26)]",
        "result = [min(letters - set(LETTERS[:n]), key=len) for n in range(26)]",
        "result = [name for name, _ in {(each, None) for each in LETTERS}]",
        f"class Peer:\n  def __init__(self, id): self.id, self.me = id, self\n{IDS}",
        f"Peer = dataclasses.make_dataclass('Peer', ['id'], frozen=True, slots=True)\n{IDS}",
    ],
)
def test_each_way_of_iterating_is_sorted(source):
    assert run(source, LETTERS=LETTERS) == LETTERS


def test_tasks_and_their_futures_are_in_the_order_of_the_tasks():
    async def wait_for(future):
        await future

    async def main():
        futures = [asyncio.Future() for _ in range(20)]
        tasks = [asyncio.create_task(wait_for(each)) for each in futures]
        await asyncio.sleep(0)
        for members in tasks, futures:
            assert run("result = [*members]", members={*members}) == members

    asyncio.run(main())


@pytest.mark.parametrize(
    "source",
    [
        "result = max(letters, set(), key=len) is letters",
        "result = dict.fromkeys('a', letters)['a'] is letters",
        "result = dict(a=letters)['a'] is letters",
        "def join(members): return members\nresult = join(letters) is letters",
        "result = [1, 2].pop() == {1: 2}.pop(1) == 2",
        "result = len([*{1, 'a', None, (1, 'a'), ('a', 1), b'', frozenset(), object(), len}]) == 9",
    ],
)
def test_a_set_that_is_not_iterated_over_stays_itself(source):
    assert run(source, __name__="program") is True


@pytest.mark.parametrize(
    "source",
    [
        "for each in letters: letters.remove(each)",
        "for each in None: pass",
        "letters += letters",
        "set().pop()",
        "list = []; list(letters)",
        "min(set())",
    ],
)
def test_an_error_keeps_its_text_and_its_frames(source):
    def error_of(code):
        with pytest.raises((RuntimeError, TypeError, KeyError, ValueError)) as raised:
            exec(code, {})
        return traceback.format_exception(raised.value)

    plain = compile(HEADER + source, "program.py", "exec")
    assert error_of(compile_in_order(HEADER + source, "program.py")) == error_of(plain)
