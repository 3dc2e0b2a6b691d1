"""The engine that runs a test in real time."""

import asyncio
import gc
import signal

import pytest

from autograder.cluster.engine import WallEngine


def test_ctrl_c_inside_a_background_task_prints_no_traceback(caplog):
    async def press():
        signal.raise_signal(signal.SIGINT)

    async def test():
        task = asyncio.ensure_future(press())
        await asyncio.sleep(30)
        return task

    previous = signal.signal(
        signal.SIGINT, signal.default_int_handler
    )  # a background job ignores it
    try:
        with pytest.raises(KeyboardInterrupt):
            WallEngine(60).run(test())
    finally:
        signal.signal(signal.SIGINT, previous)
    gc.collect()
    assert caplog.text == ""
