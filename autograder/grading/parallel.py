"""The pytest plugin that grades on several cores, in workers that are forked after collection.

Each worker of pytest-xdist would import and collect everything again, which costs as much as a small lab.
"""

from __future__ import annotations

import os
import signal
from collections.abc import Iterator
from contextlib import suppress
from multiprocessing.connection import Connection, Pipe, wait
from typing import Any, NoReturn

import pytest

from autograder.base.verdict import TROUBLE
from autograder.cluster.hosts.machine import describe_signal, starting_process
from autograder.cluster.runner.decorators import WITHOUT_FALLBACK
from autograder.cluster.runner.interrupts import interrupts_deferred
from labs.node.hosts.confinement import OUTSIDE_SIGNALS
from labs.node.hosts.zygote import die_with_parent


class ForkedWorkers:
    """A plugin that runs the tests in up to `jobs` processes, and logs their reports in this one.

    If a worker dies, its current test gets no verdict, and a new worker takes its place.
    """

    def __init__(self, jobs: int) -> None:
        self._jobs = jobs
        self._workers: dict[Connection, tuple[int, int]] = {}  # each worker's number and PID
        self._queues: dict[int, list[int]] = {}  # the rest of each worker's batch, by its number
        self._running: dict[Connection, int] = {}  # the index of each worker's test

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtestloop(self, session: pytest.Session) -> bool | None:
        if session.testsfailed:  # pytest reports the errors of the collection
            return None
        batches = _batches(session.items)
        waiting = iter(batches)
        try:
            for number in range(min(self._jobs, len(batches))):
                self._assign(self._fork(session, number), waiting)
            while self._workers and not session.shouldstop:
                ready = wait(list(self._workers))
                for link in [link for link in self._workers if link in ready]:
                    self._receive(session, link, waiting)
        finally:
            with interrupts_deferred():
                for link, (_, pid) in list(self._workers.items()):
                    os.kill(pid, signal.SIGTERM)
                    self._reap(link)
        return True

    def _fork(self, session: pytest.Session, number: int) -> Connection:
        link, theirs = Pipe()
        with interrupts_deferred(), starting_process():
            if (pid := os.fork()) == 0:
                _serve(session, number, theirs, [link, *self._workers])
            self._workers[link] = number, pid
        theirs.close()
        return link

    def _assign(self, link: Connection, waiting: Iterator[list[int]]) -> None:
        """Give a worker the next test, or stop it if none is left."""
        number, _ = self._workers[link]
        queue = self._queues[number] = self._queues.get(number) or next(waiting, [])
        if not queue:
            self._reap(link)
        else:
            self._running[link] = queue.pop(0)
            with suppress(ConnectionError):  # `_receive` replaces a dead worker
                link.send(self._running[link])

    def _receive(
        self, session: pytest.Session, link: Connection, waiting: Iterator[list[int]]
    ) -> None:
        config = session.config
        try:
            reports = link.recv()
        except (EOFError, ConnectionError):
            number, _ = self._workers[link]
            if (ending := -self._reap(link)) in OUTSIDE_SIGNALS:
                _log_killed(session.items[self._running[link]], ending)
            reports, link = [], self._fork(session, number)
        for data in reports:
            report = config.hook.pytest_report_from_serializable(config=config, data=data)
            config.hook.pytest_runtest_logreport(report=report)
        self._assign(link, waiting)

    def _reap(self, link: Connection) -> int:
        """Disconnect a worker, wait until it has exited, and return its exit code."""
        with interrupts_deferred():
            _, pid = self._workers.pop(link)
            link.close()
            return os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])


def _log_killed(item: pytest.Item, number: int) -> None:
    cause = f"the process that ran this test got {describe_signal(number)}"
    report = pytest.TestReport(
        item.nodeid, item.location, {}, "failed", cause, "call", user_properties=[(TROUBLE, cause)]
    )
    item.config.hook.pytest_runtest_logreport(report=report)


def _batches(items: list[pytest.Item]) -> list[list[int]]:
    """Group the tests' indexes, so that one worker gets a test and the test that can reuse its runs."""
    batches: dict[str, list[int]] = {}
    for index, item in enumerate(items):
        batches.setdefault(item.nodeid.removesuffix(WITHOUT_FALLBACK), []).append(index)
    return [*batches.values()]


class _Forwarder:
    """A worker's plugin that collects the reports of the current test."""

    def __init__(self, config: pytest.Config) -> None:
        self._config = config
        self.reports: list[Any] = []

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        config = self._config
        self.reports.append(config.hook.pytest_report_to_serializable(config=config, report=report))


def _serve(
    session: pytest.Session, number: int, link: Connection, unused: list[Connection]
) -> NoReturn:
    """Run tests until the parent disconnects or sends SIGTERM. SIGINT stays blocked."""
    config, is_terminated = session.config, False
    try:
        die_with_parent()
        signal.signal(signal.SIGTERM, signal.default_int_handler)
        for connection in unused:
            connection.close()
        for plugin in config.invocation_params.plugins or ():  # the parent handles the reports
            config.pluginmanager.unregister(plugin)
        config.pluginmanager.register(forwarder := _Forwarder(config))
        vars(config)["workerinput"] = {"workerid": f"gw{number}"}  # as under pytest-xdist
        while True:
            config.hook.pytest_runtest_protocol(item=session.items[link.recv()], nextitem=None)
            link.send(forwarder.reports)
            forwarder.reports = []
    except KeyboardInterrupt:
        is_terminated = True
    finally:
        try:
            signal.signal(signal.SIGTERM, signal.SIG_IGN)
            config.hook.pytest_sessionfinish(session=session, exitstatus=0)  # stops the nodes
        finally:
            if is_terminated:  # shows the cause to the parent
                signal.signal(signal.SIGTERM, signal.SIG_DFL)
                signal.raise_signal(signal.SIGTERM)
            os._exit(0)
