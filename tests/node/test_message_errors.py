"""Error messages for mistakes in defining and sending messages."""

from __future__ import annotations

from textwrap import dedent

import pytest

from autograder.cluster.runner.runs import Runner
from tests.node.error_cases import (
    MESSAGES,
    SERVER,
    Case,
    assert_fails_with_message,
    assert_warns,
    in_file,
    in_handler,
    in_main,
)


def with_class(code: str, message: str, name: str = "Ping", reply: str = "None") -> Case:
    """Build a case from a message class and a server that handles it."""
    server = SERVER.replace("Ping", name).replace("-> Pong", f"-> {reply}")
    return in_file(dedent(code) + server, message)


CLASSES = {
    "a message that is not frozen": with_class(
        """
        @dataclass  # here
        class Ping(Message):
            text: str
        """,
        "{}: Ping must be a frozen dataclass. Write @dataclass(frozen=True) above it",
    ),
    "a message that is not a dataclass": with_class(
        """
        class Ping(Message):  # here
            text: str
        """,
        "{}: Ping must be a frozen dataclass. Write @dataclass(frozen=True) above it",
    ),
    "a subclass without its own @dataclass": with_class(
        MESSAGES
        + """
class Loud(Ping):  # here
    volume: int
""",
        "{}: Loud must be a frozen dataclass. Write @dataclass(frozen=True) above it",
        name="Loud",
        reply="Pong",
    ),
    "a message without a base class": with_class(
        """
        @dataclass(frozen=True)  # here
        class Ping:
            text: str
        """,
        "{}: Ping is not a message class. Subclass Message or Request[TheReply]",
    ),
    "a request without a reply type": with_class(
        """
        @dataclass(frozen=True)  # here
        class Ping(Request):
            text: str
        """,
        "{}: Ping has no reply type. Write class Ping(Request[TheReply])",
    ),
    "a reply type in a string": with_class(
        """
        @dataclass(frozen=True)  # here
        class Ping(Request["Pong"]):
            text: str

        @dataclass(frozen=True)
        class Pong(Message):
            text: str
        """,
        "{}: the reply type must not be a string. Define Pong first, and write Request[Pong]",
        reply="Pong",
    ),
    "a field named msg_id": with_class(
        """
        @dataclass(frozen=True)  # here
        class Ping(Message):
            msg_id: int
        """,
        "{}: Ping has a field 'msg_id', which the protocol reserves. Rename the field",
    ),
    "a message named Error": with_class(
        """
        @dataclass(frozen=True)  # here
        class Error(Message):
            text: str
        """,
        "{}: the message name Error is reserved by the protocol. Rename the class",
        name="Error",
    ),
    "a field type that JSON cannot represent": with_class(
        """
        @dataclass(frozen=True)  # here
        class Ping(Message):
            text: list[int] | set[int]
        """,
        "{}: Ping has a field type that cannot be sent as JSON: Type unions may not contain",
    ),
}

CALLS = {
    "a call without await": in_handler(
        "self.call('n2', Ping(''))  # here",
        "{}: self.call() was never awaited, so it never ran. Put await before the call",
    ),
    "a sleep without await": in_handler(
        "asyncio.sleep(1)  # here",
        "{}: sleep() was never awaited, so it never ran. Put await before the call",
    ),
    "a call with a dict": in_main(
        "await self.call('n1', {'type': 'ping'})  # here",
        "{}: call('n1', {{'type': 'ping'}}) was not given a message. "
        "Pass an instance of a Request subclass",
    ),
    "a call with a class": in_main(
        "await self.call('n1', Ping)  # here",
        "{}: call('n1', <class 'lab.server.Ping'>) was given a class instead of an instance. "
        "Write Ping(...)",
    ),
    "a call with a one-way message": in_main(
        "await self.call('n1', Pong('x'))  # here",
        "{}: call('n1', Pong(text='x')) was given a one-way message. Use send(), or subclass "
        "Request[TheReply]",
    ),
    "a zero timeout": in_main(
        "await self.call('n1', Ping(''), timeout=0)  # here",
        "{}: call(..., timeout=0): the timeout must be a positive number of seconds",
    ),
    "an infinite timeout": in_main(
        "await self.call('n1', Ping(''), timeout=float('nan'))  # here",
        "{}: call(..., timeout=nan): the timeout must be a positive number of seconds",
    ),
    "a send of a str": in_main(
        "self.send('n1', 'hello')  # here",
        "{}: str is not a message class. Subclass Message or Request[TheReply]",
    ),
    "a send to None": in_main(
        "self.send(None, Ping(''))  # here",
        "{}: None is not a node name. Pass the destination's name as a str",
    ),
    "a field of a wrong type": in_main(
        "await self.call('n1', Ping(3))  # here",
        "{}: Ping(text=3) cannot be sent: Ping.text is an int, but must be str",
    ),
    "a field that holds a function": in_main(
        "await self.call('n1', Ping(len))  # here",
        "{}: Ping(text=<built-in function len>) cannot be sent: Ping.text is a "
        "builtin_function_or_method, but must be str",
    ),
    "a field that is not Unicode": in_main(
        "await self.call('n1', Ping('\\ud800'))  # here",
        "{}: Ping(text='\\ud800') cannot be sent: 'utf-8' codec can't encode character",
    ),
}

WARNINGS = {
    "an unknown destination": in_main(
        "await self.call('n9', Ping(''))  # here",
        "{}: CallTimeout: n9 did not answer 'ping' within 1 s",
    ),
    "a message without handler": in_main(
        "await self.call('n1', Ping('x'))  # here",
        "{}: NotSupported: Server has no handler for 'ping': "
        "write @handler above an async def that takes it",
    ),
}

ERRORS = {**CLASSES, **CALLS}


@pytest.mark.parametrize("name", ERRORS)
def test_an_error_fails_the_test_with_its_message(session: Runner, name: str) -> None:
    assert_fails_with_message(session, ERRORS[name])


@pytest.mark.parametrize("name", WARNINGS)
def test_a_warning_is_shown_when_the_test_fails(session: Runner, name: str) -> None:
    assert_warns(session, WARNINGS[name])
