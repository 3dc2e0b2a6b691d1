"""Error messages for mistakes in handlers and tasks."""

from __future__ import annotations

import pytest

from autograder.cluster.runner.runs import Runner
from tests.node.error_cases import (
    FILE,
    assert_fails_with_message,
    failure_lines,
    in_handler,
    in_main,
    with_messages,
)

SIGNATURES = {
    "a handler that is not async": with_messages(
        """
        class Server(Node):
            @handler  # here
            def ping(self, request: Ping) -> Pong:
                return Pong(request.text)
        """,
        "{}: the handler ping is not async. Write async def ping",
    ),
    "a handler that yields": with_messages(
        """
        class Server(Node):
            @handler  # here
            async def ping(self, request: Ping) -> Pong:
                yield Pong(request.text)
        """,
        "{}: the handler ping uses yield. Send the reply with return instead",
    ),
    "a handler without an argument": with_messages(
        """
        class Server(Node):
            @handler  # here
            async def ping(self) -> Pong:
                return Pong("")
        """,
        "{}: the handler ping must take self and one message. "
        "Write async def ping(self, request: TheMessage)",
    ),
    "a handler with a keyword-only argument": with_messages(
        """
        class Server(Node):
            @handler  # here
            async def ping(self, request: Ping, *, loud=False) -> Pong:
                return Pong("")
        """,
        "{}: the handler ping must take self and one message. "
        "Write async def ping(self, request: TheMessage)",
    ),
    "a handler with variadic arguments": with_messages(
        """
        class Server(Node):
            @handler  # here
            async def ping(self, request: Ping, *others) -> Pong:
                return Pong("")
        """,
        "{}: the handler ping must take self and one message. "
        "Write async def ping(self, request: TheMessage)",
    ),
    "a handler without self": with_messages(
        """
        class Server(Node):
            @handler  # here
            async def ping(request: Ping) -> Pong:
                return Pong("")
        """,
        "{}: the handler ping must take self and one message. "
        "Write async def ping(self, request: TheMessage)",
    ),
    "an argument without annotation": with_messages(
        """
        class Server(Node):
            @handler  # here
            async def ping(self, request) -> Pong:
                return Pong("")
        """,
        "{}: the handler ping does not declare its message type. Write request: TheMessage",
    ),
    "a reply without annotation": with_messages(
        """
        class Server(Node):
            @handler  # here
            async def ping(self, request: Ping):
                return Pong("")
        """,
        "{}: the handler ping has no return annotation. Write -> Pong",
    ),
    "an undefined annotation": with_messages(
        """
        class Server(Node):
            @handler  # here
            async def ping(self, request: "Pin") -> Pong:
                return Pong("")
        """,
        "{}: the handler ping has an annotation that cannot be resolved: name 'Pin' is not defined. "
        "Import or define it first",
    ),
    "an annotation that is not a message": with_messages(
        """
        class Server(Node):
            @handler  # here
            async def ping(self, request: str) -> Pong:
                return Pong("")
        """,
        "{}: the handler ping has an invalid annotation: str is not a message class. "
        "Subclass Message or Request[TheReply]",
    ),
    "a reply type that the request does not declare": with_messages(
        """
        class Server(Node):
            @handler  # here
            async def ping(self, request: Ping) -> Ping:
                return request
        """,
        "{}: the handler ping returns Ping, but its message declares Pong. "
        "Change one of them so that they match",
    ),
    "two handlers for one message": with_messages(
        """
        class Server(Node):
            @handler  # here
            async def ping(self, request: Ping) -> Pong:
                return Pong("")

            @handler  # here
            async def other(self, request: Ping) -> Pong:
                return Pong("")
        """,
        "{1}: other is a second handler for 'ping'; the first is ping at {0}. Remove one of them",
    ),
    "two handlers with the same name": with_messages(
        """
        class Server(Node):
            @handler  # here
            async def ping(self, request: Ping) -> Pong:
                return Pong("")

            async def ping(self):
                pass
        """,
        "{}: the handler ping can never be called, because Server redefines that name further down. "
        "Rename one of them",
    ),
    "a handler outside the class": with_messages(
        """
        class Server(Node):
            pass

        @handler  # here
        async def ping(self, request: Ping) -> Pong:
            return Pong("")
        """,
        "{}: the handler ping can never be called, because it is not in a Node class. "
        "Move it into the body of Server",
    ),
    "a decorator above another": with_messages(
        """
        class Server(Node):
            @handler  # here
            @staticmethod
            async def ping(request: Ping) -> Pong:
                return Pong("")
        """,
        "{}: @handler must be directly above an async def, not <staticmethod(",
    ),
}

FAILURES = {
    "an exception in a handler": in_handler(
        "1 / 0  # here", "{}: ZeroDivisionError: division by zero"
    ),
    "an exception whose __str__ fails": in_handler(
        """
        class Bad(Exception):
            def __str__(self): return 1 / 0
        raise Bad  # here
        """,
        "{}: Bad: (its __str__ method failed)",
    ),
    "a missing return": with_messages(
        """
        class Server(Node):
            @handler  # here
            async def ping(self, request: Ping) -> Pong:
                Pong(request.text)
        """,
        "{}: the handler ping returned None, but must return Pong or raise an RPCError",
    ),
    "a reply that is a str": with_messages(
        """
        class Server(Node):
            @handler  # here
            async def ping(self, request: Ping) -> Pong:
                return request.text
        """,
        "{}: the handler ping returned 'hello', but must return Pong or raise an RPCError",
    ),
    "a reply with a wrong field": with_messages(
        """
        class Server(Node):
            @handler  # here
            async def ping(self, request: Ping) -> Pong:
                return Pong(None)
        """,
        "{}: Pong(text=None) cannot be sent: Pong.text is None, but must be str",
    ),
    "an exception in main": in_main("raise ValueError('no')  # here", "{}: ValueError: no"),
    "an exception in a spawned task": in_main(
        """
        async def work():
            raise ValueError('no')  # here
        self.spawn(work())
        await asyncio.sleep(1)
        """,
        "{}: ValueError: no",
    ),
    "an exception in a task that is never awaited": in_main(
        """
        async def work():
            raise ValueError('no')  # here
        asyncio.create_task(work())
        await asyncio.sleep(1)
        """,
        "{}: ValueError: no",
    ),
    "an exception in a task group": in_main(
        """
        async def work():
            raise ValueError('no')  # here
        async with asyncio.TaskGroup() as group:
            group.create_task(work())
        """,
        "{}: ValueError: no",
    ),
    "a task that is garbage collected": in_main(
        """
        import gc
        async def work():  # here
            await asyncio.get_running_loop().create_future()
        asyncio.create_task(work())
        await asyncio.sleep(1)
        gc.collect()
        await asyncio.sleep(1)
        """,
        "{}: the task work() was garbage collected. Start it with the node's spawn()",
    ),
    "infinite recursion": in_main(
        """
        def again():
            again()  # here
        again()
        """,
        "{}: RecursionError: maximum recursion depth exceeded",
    ),
}

ERRORS = {**SIGNATURES, **FAILURES}


@pytest.mark.parametrize("name", ERRORS)
def test_an_error_fails_the_test_with_its_message(session: Runner, name: str) -> None:
    assert_fails_with_message(session, ERRORS[name])


def test_a_traceback_starts_in_the_students_file(session: Runner) -> None:
    case = in_handler(
        """
        import json
        try:
            json.loads("{")
        except ValueError as error:
            raise RuntimeError("no") from error
        """,
        "",
    )
    lines = failure_lines(session, case)
    starts = [lines[n + 1] for n, line in enumerate(lines) if line.startswith("Traceback")]
    assert [start.split(",")[0] for start in starts] == [f'  File "{FILE}"'] * 2
    assert not any("node/" in line or "/lib/" in line for line in lines)
