"""A node's calls, handlers and background tasks, and its error reports."""

from __future__ import annotations

import asyncio
from dataclasses import dataclass
from typing import Any

import pytest
from syrupy.assertion import SnapshotAssertion

from labs.node import (
    CallTimeout,
    KeyDoesNotExist,
    MalformedRequest,
    Message,
    Node,
    NotSupported,
    Request,
    RPCError,
    UsageError,
    handler,
)
from labs.node.hosts.virtual_loop import SECOND
from tests.node.fake_host import FakeHost


@dataclass(frozen=True)
class PutOk(Message):
    version: int


@dataclass(frozen=True)
class Busy(Message):
    pass


@dataclass(frozen=True)
class Put(Request[PutOk | Busy]):
    key: str


@dataclass(frozen=True)
class Rumor(Message):
    text: str


class Server(Node):
    def __init__(self, first: int = 1) -> None:
        self.version = first
        self.heard: list[str] = []
        self.known = (self.id, self.peers, self.random.random(), self.disk.names())

    @handler
    async def put(self, request: Put) -> PutOk | Busy:
        if request.key == "missing":
            raise KeyDoesNotExist("no such key")
        if request.key == "own":
            raise RPCError("later", 1000)
        if request.key == "bug":
            raise ZeroDivisionError("oh")
        if request.key == "none":
            return None  # type: ignore[return-value]
        if request.key == "busy":
            return Busy()
        if request.key == "wrong":
            return PutOk("1")  # type: ignore[arg-type]
        if request.key == "slow":
            await asyncio.sleep(1)
        return PutOk(self.version)

    @handler
    async def rumor(self, message: Rumor) -> None:
        self.heard.append(message.text)


def reply(number: int = 1, **fields: Any) -> dict[str, Any]:
    return {"type": "put_ok", "in_reply_to": number, "version": 3, **fields}


# ---- calls ---------------------------------------------------------------------------------------


def test_attributes_are_set_before_init() -> None:
    host = FakeHost(Server, first=5)
    number = host.random.random()
    assert host.node.known[:2] == ("n1", ("n2", "n3"))
    assert 0 <= host.node.known[2] < 1 != number
    assert (host.node.known[3], host.node.version) == ([], 5)


def test_a_call_returns_its_reply() -> None:
    host = FakeHost(Server)
    call = host.start(host.node.call("n2", Put("x")))
    assert host.sent == [
        {"src": "n1", "dest": "n2", "body": {"type": "put", "msg_id": 1, "key": "x"}}
    ]
    assert not call.done()
    host.deliver(reply())
    assert call.result() == PutOk(3)


def test_replies_are_matched_by_message_id() -> None:
    host = FakeHost(Server)
    calls = [host.start(host.node.call("n2", Put(key))) for key in "abc"]
    for number in (3, 1, 2):
        host.deliver(reply(number, version=number))
    assert [call.result().version for call in calls] == [1, 2, 3]


def test_a_reply_may_have_any_declared_type() -> None:
    host = FakeHost(Server)
    call = host.start(host.node.call("n2", Put("x")))
    host.deliver({"type": "busy", "in_reply_to": 1})
    assert call.result() == Busy()


def test_a_call_times_out_after_a_second() -> None:
    host = FakeHost(Server)
    call = host.start(host.node.call("n2", Put("x")))
    host.wait(0.999999)
    assert not call.done()
    host.wait(0.000001)
    error = call.exception()
    assert (type(error), error.definite) == (CallTimeout, False)
    assert str(error) == "n2 did not answer 'put' within 1 s"


def test_a_call_uses_the_given_timeout() -> None:
    host = FakeHost(Server)
    call = host.start(host.node.call("n2", Put("x"), timeout=0.25))
    host.wait(0.25)
    assert "within 0.25 s" in str(call.exception())


def test_a_reply_cancels_the_timeout() -> None:
    host = FakeHost(Server)
    call = host.start(host.node.call("n2", Put("x")))
    host.deliver(reply())
    host.wait(5)
    assert call.result() == PutOk(3)
    assert host.loop.next_timer() is None


@pytest.mark.parametrize("number", [1, 2, 10**30, -1])
def test_late_and_unknown_replies_are_ignored(number: int) -> None:
    host = FakeHost(Server)
    call = host.start(host.node.call("n2", Put("x"), timeout=0.5))
    host.wait(1)
    host.deliver(reply(number))
    assert isinstance(call.exception(), CallTimeout)
    assert (len(host.sent), host.reports) == (1, [])


def test_a_duplicate_reply_is_ignored() -> None:
    host = FakeHost(Server)
    call = host.start(host.node.call("n2", Put("x")))
    for version in (1, 2):
        line = b'{"src":"n2","dest":"n1","body":{"type":"put_ok","in_reply_to":1,"version":%d}}'
        host.loop.call_soon(host.node._wiring.receive, line % version)
    host.loop.run_ready()
    assert call.result() == PutOk(1)
    assert host.reports == []


def test_a_canceled_call_ignores_its_reply() -> None:
    host = FakeHost(Server)
    call = host.start(host.node.call("n2", Put("x")))
    call.cancel()
    host.loop.run_ready()
    host.deliver(reply())
    assert call.cancelled()
    assert host.reports == []
    assert host.loop.next_timer() is None


def fail(body: dict[str, Any], *warnings: str) -> Any:
    host = FakeHost(Server)
    call = host.start(host.node.call("n2", Put("x")))
    host.deliver({"in_reply_to": 1, **body})
    assert tuple(map(str, host.reports)) == warnings
    return call.exception()


def test_a_built_in_error_is_raised_as_its_class() -> None:
    error = fail({"type": "error", "code": 20, "text": "no x"})
    assert (type(error), error.text, error.definite) == (KeyDoesNotExist, "no x", True)


def test_a_custom_error_is_raised_with_its_code() -> None:
    error = fail({"type": "error", "code": 1234, "text": "later"})
    assert (type(error), error.code, error.text, error.definite) == (RPCError, 1234, "later", False)


def test_error_text_is_optional() -> None:
    assert str(fail({"type": "error", "code": 11})) == ""


@pytest.mark.parametrize(
    ("body", "message"),
    [
        ({"type": "get_ok"}, "n2 replied with 'get_ok' instead of 'put_ok' or 'busy'"),
        ({"type": "error"}, "'error' from n2 does not fit its type: Object missing required"),
        ({"type": "error", "code": "x"}, "'error' from n2 does not fit its type"),
    ],
)
def test_an_invalid_reply_raises_malformed_request(body: dict[str, Any], message: str) -> None:
    error = fail(body)
    assert isinstance(error, MalformedRequest)
    assert message in str(error)


@pytest.mark.parametrize(
    ("fields", "message", "warning"),
    [
        ({}, "Object missing required field `version`", "is missing"),
        (
            {"version": "x"},
            "Expected `int`, got `str` - at `$.version`",
            "is a str, but must be int",
        ),
    ],
)
def test_a_reply_with_invalid_fields_also_causes_a_warning(
    fields: dict[str, Any], message: str, warning: str
) -> None:
    start = "'put_ok' from n2 does not fit its type: "
    error = fail({"type": "put_ok", **fields}, f"{start}PutOk.version {warning}")
    assert (type(error), str(error)) == (MalformedRequest, start + message)


@pytest.mark.parametrize("body", [Rumor("x"), Put, {"type": "put"}, None])
def test_calling_with_a_non_request_is_a_usage_error(body: Any) -> None:
    host = FakeHost(Server)
    call = host.start(host.node.call("n2", body))
    assert isinstance(call.exception(), UsageError)
    assert host.sent == []


# ---- handlers ------------------------------------------------------------------------------------


def test_a_handlers_result_is_sent_as_the_reply() -> None:
    host = FakeHost(Server, first=7)
    assert host.ask({"type": "put", "msg_id": 9, "key": "x"}) == {
        "type": "put_ok",
        "in_reply_to": 9,
        "version": 7,
    }
    assert (host.sent[0]["src"], host.sent[0]["dest"]) == ("n1", "n2")


def test_handlers_run_concurrently() -> None:
    host = FakeHost(Server)
    for number, key in ((1, "slow"), (2, "x")):
        host.deliver({"type": "put", "msg_id": number, "key": key})
    host.wait(1)
    assert [message["body"]["in_reply_to"] for message in host.sent] == [2, 1]


ERRORS = {
    "an RPCError": ("missing", 20, "no such key", ""),
    "a custom error": ("own", 1000, "later", ""),
    "an exception": ("bug", 13, "ZeroDivisionError in n1", "oh"),
    "a reply of a wrong type": ("none", 13, "UsageError in n1", "returned None, but must return"),
    "a reply with a wrong field": ("wrong", 13, "UsageError in n1", "cannot be sent"),
}


@pytest.mark.parametrize("name", ERRORS)
def test_a_failing_handler_replies_with_an_error(name: str) -> None:
    key, code, text, report = ERRORS[name]
    host = FakeHost(Server)
    assert host.ask({"type": "put", "msg_id": 9, "key": key}) == {
        "type": "error",
        "in_reply_to": 9,
        "code": code,
        "text": text,
    }
    assert len(host.reports) == (1 if report else 0)
    assert all(report in str(problem) for problem in host.reports)


def test_a_message_without_a_handler_gets_not_supported(snapshot: SnapshotAssertion) -> None:
    host = FakeHost(Server)
    body = host.ask({"type": "pot", "msg_id": 9})
    assert (body["code"], body["in_reply_to"]) == (10, 9)
    assert body["text"] == snapshot
    assert [type(problem) for problem in host.reports] == [NotSupported]


def test_invalid_fields_get_malformed_request() -> None:
    host = FakeHost(Server)
    body = host.ask({"type": "put", "msg_id": 9, "key": 3})
    assert (body["code"], body["in_reply_to"]) == (12, 9)
    assert [type(problem) for problem in host.reports] == [MalformedRequest]


@pytest.mark.parametrize("key", ["x", "missing", "bug", "busy"])
def test_a_message_without_msg_id_gets_no_reply(key: str) -> None:
    host = FakeHost(Server)
    host.deliver({"type": "put", "key": key})
    assert host.sent == []


def test_a_one_way_handler_sends_no_reply() -> None:
    host = FakeHost(Server)
    host.deliver({"type": "rumor", "text": "hello"})
    host.deliver({"type": "rumor", "msg_id": 1, "text": "again"})
    assert (host.sent, host.node.heard) == ([], ["hello", "again"])


def test_send_does_not_wait_for_a_reply() -> None:
    host = FakeHost(Server)
    host.node.send("n3", Rumor("x"))
    assert host.sent == [{"src": "n1", "dest": "n3", "body": {"type": "rumor", "text": "x"}}]
    assert host.loop.next_timer() is None


def test_handlers_are_inherited_and_may_be_overridden() -> None:
    class Louder(Server):
        @handler
        async def rumor(self, message: Rumor) -> None:
            self.heard.append(message.text.upper())

    host = FakeHost(Louder)
    host.deliver({"type": "rumor", "text": "hello"})
    assert host.node.heard == ["HELLO"]
    assert host.ask({"type": "put", "msg_id": 1, "key": "x"})["type"] == "put_ok"


def test_a_stray_handler_is_reported_once() -> None:
    @handler
    async def stray(self: Server, request: Put) -> PutOk:
        return PutOk(1)

    class Empty(Node):
        pass

    with pytest.raises(UsageError, match="the handler stray can never be called"):
        FakeHost(Empty)
    assert FakeHost(Empty).reports == []


# ---- tasks ---------------------------------------------------------------------------------------


def test_spawn_keeps_its_task_and_returns_it() -> None:
    host = FakeHost(Server)

    async def work() -> int:
        await asyncio.sleep(1)
        return 5

    async def main() -> int:
        task = host.node.spawn(work())
        assert task in host.node._wiring.tasks
        return await task

    result = host.start(main())
    host.wait(1)
    assert result.result() == 5
    assert (host.node._wiring.tasks, host.reports) == (set(), [])


def test_spawn_reports_the_tasks_exception() -> None:
    host = FakeHost(Server)

    async def work() -> None:
        raise ValueError("no")

    async def main() -> None:
        host.node.spawn(work())

    host.start(main())
    assert [str(problem) for problem in host.reports] == ["no"]


def test_a_canceled_task_is_not_reported() -> None:
    host = FakeHost(Server)

    async def main() -> None:
        host.node.spawn(asyncio.sleep(1)).cancel()

    host.start(main())
    assert host.reports == []


def test_the_default_main_never_returns() -> None:
    host = FakeHost(Server)
    main = host.start(host.node.main())
    host.wait(100)
    assert not main.done()
    assert host.loop.now == 100 * SECOND
    main.cancel()
    host.loop.run_ready()
