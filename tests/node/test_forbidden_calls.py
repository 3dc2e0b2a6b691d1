"""Error messages for threads, processes, sockets and other forbidden calls, and for stuck programs."""

from __future__ import annotations

import pytest

from autograder.cluster import Cluster
from autograder.cluster.hosts import process, watchdog
from autograder.cluster.runner.runs import Runner
from tests.helpers import runner, write_root
from tests.node.error_cases import (
    FILE,
    assert_fails_with_message,
    assert_warns,
    expected_message,
    failure_lines,
    in_handler,
    in_main,
)

THREADS = "a node cannot start threads. Use the node's spawn() instead"
PROCESSES = "a node cannot start processes. Do the work in the node itself"
SOCKETS = "a node cannot open sockets. Use the node's call() or send() instead"

ERRORS = {
    "a thread": in_handler(
        """
        import threading
        threading.Thread(target=print).start()  # here
        """,
        "{}: " + THREADS,
    ),
    "a thread pool": in_handler(
        """
        from concurrent.futures import ThreadPoolExecutor
        ThreadPoolExecutor().submit(print)  # here
        """,
        "{}: " + THREADS,
    ),
    "subprocess": in_handler(
        """
        import subprocess
        subprocess.run(["true"])  # here
        """,
        "{}: " + PROCESSES,
    ),
    "asyncio's subprocess": in_handler(
        "await asyncio.create_subprocess_exec('true')  # here", "{}: " + PROCESSES
    ),
    "multiprocessing": in_handler(
        """
        import multiprocessing
        multiprocessing.get_context("fork").Process(target=print).start()  # here
        """,
        "{}: " + PROCESSES,
    ),
    "os.fork": in_handler("os.fork()  # here", "{}: " + PROCESSES),
    "os.system": in_handler("os.system('true')  # here", "{}: " + PROCESSES),
    "a socket": in_handler(
        """
        import socket
        socket.create_connection(("127.0.0.1", 0))  # here
        """,
        "{}: " + SOCKETS,
    ),
    "an asyncio server": in_handler(
        "await asyncio.start_server(print, '127.0.0.1', 0)  # here", "{}: " + SOCKETS
    ),
    "asyncio.run": in_handler(
        "asyncio.run(asyncio.sleep(1))  # here",
        "{}: the event loop is already running. Use the node's spawn(), or await in an async def",
    ),
    "run_until_complete": in_handler(
        "asyncio.get_running_loop().run_until_complete(asyncio.sleep(1))  # here",
        "{}: the event loop is already running. Use the node's spawn(), or await in an async def",
    ),
    "a signal handler": in_handler(
        "asyncio.get_running_loop().add_signal_handler(15, print)  # here",
        "{}: a node cannot handle signals. It exits when main() returns",
    ),
    "input": in_handler(
        "input('name? ')  # here",
        "{}: input() needs a terminal. A node receives input only as messages",
    ),
    "breakpoint": in_handler(
        "breakpoint()  # here",
        "{}: breakpoint() needs a terminal. Run the test with --host inline",
    ),
    "a loop that polls": in_main(
        """
        while True:
            await asyncio.sleep(0)  # here
        """,
        "{}: this loop never waits, so time cannot advance. Add await asyncio.sleep(0.01), "
        "or wait for an asyncio.Event",
    ),
    "a loop that polls in a spawned task": in_main(
        """
        async def poll():
            while not self.peers:
                await asyncio.sleep(0)  # here
        self.spawn(poll())
        await asyncio.sleep(1)
        """,
        "{}: this loop never waits, so time cannot advance. Add await asyncio.sleep(0.01)",
    ),
}

WARNINGS = {
    "sys.exit in a handler": in_handler("sys.exit(3)  # here", "{}: sys.exit(3) ended this node"),
    "time.sleep": in_handler(
        "time.sleep(1)  # here",
        "{}: time.sleep() blocks the whole node. Use await asyncio.sleep() instead",
    ),
}


@pytest.mark.parametrize("name", ERRORS)
def test_an_error_fails_the_test_with_its_message(session: Runner, name: str) -> None:
    assert_fails_with_message(session, ERRORS[name])


@pytest.mark.parametrize("name", WARNINGS)
def test_a_warning_is_shown_when_the_test_fails(session: Runner, name: str) -> None:
    assert_warns(session, WARNINGS[name])


def test_a_warning_survives_log_truncation(session: Runner) -> None:
    case = in_handler(
        "time.sleep(1); [print(n) for n in range(99)]  # here", "{}: time.sleep() blocks"
    )
    lines = failure_lines(session, case)
    assert sum(expected_message(case) in line for line in lines) == 1
    assert sum(line.endswith(" 98") for line in lines) == 1
    assert not any(line.endswith(" 50") for line in lines)


# ---- stuck programs ------------------------------------------------------------------------------

COMPUTES = (
    "{}: computed for over 0.3 s without yielding: it is in an infinite loop, or needs an await"
)
BLOCKS = "{}: blocked for over 0.3 s outside the event loop: use await instead of a blocking call"
STUCK = {
    "a loop without await": (
        in_main(
            """
            await asyncio.sleep(1)
            while True: pass  # here
            """,
            COMPUTES,
        ),
        "CPU_LIMIT",
    ),
    "a lock that is never released": (
        in_main(
            """
            import threading
            lock = threading.Lock()
            lock.acquire()
            await asyncio.sleep(1)
            lock.acquire()  # here
            """,
            BLOCKS,
        ),
        "IDLE_LIMIT",
    ),
    "a read of a pipe": (
        in_main(
            """
            await asyncio.sleep(1)
            os.read(os.pipe()[0], 1)  # here
            """,
            BLOCKS,
        ),
        "IDLE_LIMIT",
    ),
}


@pytest.mark.parametrize("name", STUCK)
def test_a_stuck_program_is_reported_with_its_location(
    session: Runner, monkeypatch: pytest.MonkeyPatch, name: str
) -> None:
    case, limit = STUCK[name]
    monkeypatch.setattr(process, "POLL_INTERVAL", 0.05)
    monkeypatch.setattr(watchdog, limit, 0.3)
    first, *rest = failure_lines(session, case)
    assert first == f"n1: {expected_message(case)}"
    assert rest[0] == "Traceback (most recent call last):"
    assert rest[1].startswith(f'  File "{FILE}", line ')


@pytest.mark.slow
def test_a_blocked_loop_causes_a_warning_in_real_time(session: Runner) -> None:
    case = in_handler(
        "time.sleep(0.4)  # here",
        "{}: this line blocks the whole node for over 0.25 s. Await slow operations in an async def",
    )
    write_root(session.settings.root, {FILE: case.code})
    logs = []

    async def ask(cluster: Cluster) -> None:
        node = await cluster.start(f"{FILE}:Server", id="n1")
        await cluster.call(node, {"type": "ping", "text": "hello"}, timeout=5)
        logs.append(node.printed("advice"))

    with runner(session.settings.root, clock="wall") as instance:
        assert instance.run_once(ask, 1).seen == ""
    assert logs == [[expected_message(case)]]
