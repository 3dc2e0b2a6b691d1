"""The pytest plugin that turns a hanging test into a failure with the stack of every thread.

It ends the test's worker, which pytest-xdist reports and replaces. pytest's `faulthandler_timeout`
is not used, because a forked process inherits that timer's lock but not its thread.
"""

from __future__ import annotations

import faulthandler
import os
import sys
from collections.abc import Generator
from threading import Timer

import pytest

TIME_LIMIT = 1_500  # seconds; above the limit of the book's build, which is the slowest fixture


@pytest.hookimpl(wrapper=True)
def pytest_runtest_protocol(item: pytest.Item) -> Generator[None, object, object]:
    if not hasattr(item.config, "workerinput"):  # the test may be waiting in a debugger
        return (yield)
    timer = Timer(TIME_LIMIT, _end_worker, [item])
    timer.start()
    try:
        return (yield)
    finally:
        timer.cancel()
        timer.join()


def _end_worker(item: pytest.Item) -> None:
    try:
        item.config.pluginmanager.getplugin("capturemanager").suspend()
        print(f"\n{item.nodeid} did not end in {TIME_LIMIT} s", file=sys.__stderr__, flush=True)
        faulthandler.dump_traceback(sys.__stderr__)
    finally:
        os._exit(1)
