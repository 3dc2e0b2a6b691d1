"""Tests of the node that makes its calls over gRPC."""

from __future__ import annotations

import asyncio
import socket
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from grpc import aio

from autograder.services.kv.client import NO_PROXY, open_channel
from autograder.services.kv.solution import Solution
from autograder.services.kv.status_codes import NotAStore
from book.programs.grpc_service import order
from labs.node import CallTimeout, KeyDoesNotExist, RPCError, UsageError
from tests.services.kv.services import (
    DEADLINE,
    connected_caller,
    connected_clerk,
    messages,
    node_of,
    raw_server,
    run,
    served,
    serving,
)


@pytest.mark.parametrize("key", ["", "水", "\0", "\n", "a" * 1_000, "é", "e\u0301"])
def test_any_string_can_be_a_key_or_value(lab: Solution, tmp_path: Path, key: str) -> None:
    async def body() -> None:
        async with serving(lab, tmp_path) as address, connected_clerk(lab, address) as clerk:
            await clerk.put(key, key, 0)
            assert await clerk.get(key) == (key, 1)

    run(body())


def test_large_value_round_trips(lab: Solution, tmp_path: Path) -> None:
    async def body() -> None:
        value = "\N{SNOWMAN}" * (10 << 20)
        async with serving(lab, tmp_path) as address, connected_caller(lab, address) as caller:
            await caller.call("server", make.put("k", value, 0), DEADLINE)
            assert await caller.call("server", make.get("k"), DEADLINE) == make.got(value, 1)

    make = messages(lab)
    run(body())


def test_unreachable_server_times_out(lab: Solution) -> None:
    """The call must take its full timeout, or a clerk would retry in a tight loop."""

    async def body() -> None:
        with socket.create_server(("127.0.0.1", 0)) as free:
            address = f"127.0.0.1:{free.getsockname()[1]}"
        async with connected_caller(lab, address) as caller:
            loop = asyncio.get_running_loop()
            began = loop.time()
            with pytest.raises(CallTimeout):
                await caller.call("server", make.get("k"), timeout=0.3)
            assert loop.time() - began >= 0.29

    make = messages(lab)
    run(body())


def test_server_crash_during_a_call_times_out(lab: Solution, tmp_path: Path, backends: str) -> None:
    async def body() -> None:
        with served("--storage", f"{backends}:Hangs", "--folder", tmp_path) as (process, address):
            async with connected_caller(lab, address) as caller:
                with pytest.raises(KeyDoesNotExist):  # connect before the put's timeout starts
                    await caller.call("server", make.get("k"), DEADLINE)
                call = caller.call("server", make.put("k", "v", 0), timeout=3)
                put = asyncio.create_task(call)
                while not (tmp_path / "entered").exists():
                    assert not put.done(), "the put never reached the backend"
                    await asyncio.sleep(0.01)
                process.kill()
                with pytest.raises(CallTimeout):
                    await put

    make = messages(lab)
    run(body())


def test_error_generated_by_grpc_is_indefinite(lab: Solution) -> None:
    """The put is executed, but its reply exceeds the client's size limit."""
    done = []

    async def put(request: bytes, context: Any) -> bytes:
        done.append(request)
        return b"\x0a\x08too long"

    async def body() -> None:
        async with raw_server({"Put": put}) as address:
            small = [("grpc.max_receive_message_length", 4), NO_PROXY]
            async with aio.insecure_channel(address, small) as channel:
                caller = node_of(lab, channel)
                with pytest.raises(RPCError, match="larger than max") as caught:
                    await caller.call("server", make.put("k", "v", 0), DEADLINE)
                assert not caught.value.definite
                assert len(done) == 1
                with pytest.raises(NotAStore, match="Method not found"):
                    await caller.call("server", make.get("k"), DEADLINE)

    make = messages(lab)
    run(body())


CHANNELS = {"clerk": open_channel, "plain": order.plain, "retrying": order.retrying}


@pytest.mark.parametrize("channel_to", CHANNELS.values(), ids=CHANNELS)
def test_channels_ignore_http_proxies(
    lab: Solution, tmp_path: Path, deaf_proxy: None, channel_to: Callable[[str], aio.Channel]
) -> None:
    async def body() -> None:
        async with serving(lab, tmp_path) as address, channel_to(address) as channel:
            await order.order(channel, "tea")
            assert await order.read(channel) == ("tea\n", 1)

    run(body())


def test_unserializable_request_is_a_usage_error(lab: Solution, tmp_path: Path) -> None:
    async def body() -> None:
        async with serving(lab, tmp_path) as address, connected_caller(lab, address) as caller:
            for request in (make.get("\ud800"), make.get(7), make.put("k", "v", 1 << 70)):
                with pytest.raises(UsageError, match="cannot be sent"):
                    await caller.call("server", request)
            with pytest.raises(UsageError, match=r"kv\.proto has no GetOk"):
                await caller.call("server", make.got("v", 1))

    make = messages(lab)
    run(body())
