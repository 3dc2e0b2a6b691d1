"""A node's `wait` and `as_completed` give asyncio's results, in an order that no address affects."""

import asyncio
import random
import sys

import pytest

from labs.node.hosts import task_order
from labs.node.hosts.virtual_loop import VirtualLoop, running


def run(coroutine):
    loop = VirtualLoop(lambda context: None)
    with running(loop):
        task = loop.create_task(coroutine)
        while not task.done():
            loop.step()
            loop.now += 1_000
    return task.result()


async def finish(milliseconds):
    await asyncio.sleep(milliseconds / 1000)
    if milliseconds % 5 == 0:
        raise ValueError(milliseconds)
    return milliseconds


async def completions(module, delays, timeout):
    tasks, results = [asyncio.create_task(finish(each)) for each in delays], []
    for each in module.as_completed([*tasks, *tasks[:1]], timeout=timeout):
        try:
            results.append(await each)
        except (ValueError, TimeoutError) as error:
            results.append(repr(error))
    await asyncio.gather(*tasks, return_exceptions=True)
    return results


async def waited(module, delays, timeout):
    tasks = {asyncio.create_task(finish(each)): each for each in delays or [1]}
    sets = await module.wait(tasks, timeout=timeout, return_when=asyncio.FIRST_EXCEPTION)
    await asyncio.gather(*tasks, return_exceptions=True)
    return [sorted(tasks[task] for task in each) for each in sets]


@pytest.mark.parametrize("use", [completions, waited])
def test_results_are_those_of_asyncio(use):
    for seed in range(50):
        chance = random.Random(seed)
        delays = chance.sample(range(2, 40, 2), chance.randrange(6))
        timeout = chance.choice([None, 0.001, 0.021])
        assert run(use(task_order, delays, timeout)) == run(use(asyncio, delays, timeout)), seed


def test_sets_iterate_in_the_order_of_their_tasks():
    async def main():
        tasks = [asyncio.create_task(asyncio.sleep(number % 2 / 100)) for number in range(40)]
        done, pending = await task_order.wait(set(tasks[:20]), timeout=0.005)
        pending.update(tasks[21::2])
        assert ([*done], [*pending]) == (tasks[:20:2], tasks[1::2])
        assert [done.pop() for _ in range(10)] == tasks[:20:2]
        with pytest.raises(KeyError):
            done.pop()
        assert [*(await task_order.wait(tasks[::-1]))[0]] == tasks[::-1]
        if sys.version_info >= (3, 13):
            assert [each async for each in task_order.as_completed(tasks)] == tasks

    run(main())
