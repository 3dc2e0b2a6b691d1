"""An interrupt, such as a notebook's stop button, leaves no node's settings in the interpreter."""

import asyncio
import logging
import sys
import time
import warnings
from contextlib import suppress
from itertools import count

import pytest

from autograder.testing import REPOSITORY, run_test


def settings():
    return (
        sys.stdout,
        sys.stderr,
        list(warnings.filters),
        list(logging.getLogger().handlers),
        time.sleep,
        sys.get_coroutine_origin_tracking_depth(),
        asyncio._get_running_loop(),
    )


def interrupt_at(position):
    """Interrupt a step at one line of the switch to the node or back, unless it has fewer lines."""
    lines, previous = count(), sys.gettrace()

    def trace(frame, event, argument):
        names = frame.f_code.co_name, frame.f_back.f_code.co_name
        if "run_as" not in names:
            return None
        if event == "line" and next(lines) == position:
            raise KeyboardInterrupt
        return trace

    async def scenario(cluster):
        node = await cluster.start("gossip/echo.py:EchoNode")
        sys.settrace(trace)
        try:
            await cluster.call(node, {"type": "echo", "echo": "x"})
        finally:
            sys.settrace(previous)

    with suppress(KeyboardInterrupt):
        run_test(scenario, REPOSITORY / "solutions", seed=1, host="inline")
        return False
    return True


@pytest.mark.slow
def test_an_interrupt_during_the_switch_to_a_node_restores_the_interpreter():
    before = settings()
    for position in count():
        if not interrupt_at(position):
            break
        assert settings() == before, position
    assert position > 20
