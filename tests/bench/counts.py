"""A pytest plugin that prints each test's node starts and steps, which load cannot change.

    pytest solutions/lock -q -p tests.bench.counts --host inline

The grading benchmark copies it into other commits, so it must import nothing else from `tests`.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Generator
from typing import Any

import pytest

from autograder.cluster.member import Member
from autograder.cluster.scheduler import Scheduler

_PROPERTY = "counts"
_tests: dict[str, Any] = {}


@pytest.hookimpl(wrapper=True)
def pytest_runtest_call(item: pytest.Item) -> Generator[None]:
    counts = Counter[str]()

    def counting(name: str, method: Callable[..., Any]) -> Callable[..., Any]:
        def call(*args: Any) -> Any:
            counts[name] += 1
            return method(*args)

        return call

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(Member, "begin_incarnation", counting("starts", Member.begin_incarnation))
        patch.setattr(Scheduler, "handle_report", counting("steps", Scheduler.handle_report))
        try:
            yield
        finally:
            item.user_properties.append((_PROPERTY, (counts["starts"], counts["steps"])))


def pytest_runtest_logreport(report: pytest.TestReport) -> None:
    if counts := dict(report.user_properties).get(_PROPERTY):
        _tests[report.nodeid] = counts


def pytest_unconfigure() -> None:
    total = [sum(counts[column] for counts in _tests.values()) for column in (0, 1)]
    for test, (starts, steps) in [*_tests.items(), ("in total", total)]:
        print(f"{starts:5} starts {steps:7} steps  {test.rpartition('::')[2]}")
