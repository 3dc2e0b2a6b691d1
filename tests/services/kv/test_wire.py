"""Tests of the generated code, and of clients that know only `kv.proto`."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path
from typing import Any

import grpc
import pytest
from grpc import StatusCode, aio

from autograder.base.catalog import REPOSITORY
from autograder.services.kv.client import NO_PROXY, open_channel
from autograder.services.kv.wire import generated, kv_pb2
from autograder.services.kv.wire.__main__ import DIRECTORY
from tests.services.kv.services import loaded, run, served, serving


def descriptor(root: Path) -> str:
    """Return the line that encodes the definition, which does not depend on protoc's version."""
    lines = (root / DIRECTORY / "kv_pb2.py").read_text().splitlines()
    [line] = (line for line in lines if line.startswith("DESCRIPTOR = "))
    return line


def test_generated_code_is_up_to_date(tmp_path: Path) -> None:
    """If this fails, run `python -m autograder.services.kv.wire`."""
    protoc = [sys.executable, "-m", "grpc_tools.protoc", "-I.", f"--python_out={tmp_path}"]
    subprocess.run([*protoc, DIRECTORY / "kv.proto"], cwd=REPOSITORY, check=True)
    assert descriptor(REPOSITORY) == descriptor(tmp_path)


def test_plain_stub_can_rely_on_status_codes(tmp_path: Path) -> None:
    async def body(address: str) -> None:
        async with open_channel(address) as channel:
            stub = generated.KVStub(channel)

            async def status_of(call: str, **fields: object) -> grpc.StatusCode:
                with pytest.raises(aio.AioRpcError) as caught:
                    await getattr(stub, call)(getattr(kv_pb2, f"{call}Request")(**fields))
                status: grpc.StatusCode = caught.value.code()
                return status

            assert await status_of("Get", key="k") is StatusCode.NOT_FOUND
            assert await status_of("Put", key="k", value="v", version=1) is StatusCode.NOT_FOUND
            await stub.Put(kv_pb2.PutRequest(key="k", value="水", version=0))
            assert await stub.Get(kv_pb2.GetRequest(key="k")) == kv_pb2.GetReply(
                value="水", version=1
            )
            assert await status_of("Put", key="k", value="w") is StatusCode.FAILED_PRECONDITION
            assert (await stub.Get(kv_pb2.GetRequest(key="k"))).value == "水"

    with served() as (_, address):
        run(body(address))


def test_raw_bytes_follow_the_protobuf_encoding() -> None:
    """Each string field is encoded as its number and type, its length, and its bytes."""
    key, value = b"\x0a\x01k", b"\x12\x05hello"
    with served() as (_, address), grpc.insecure_channel(address, [NO_PROXY]) as channel:
        bare: Any = channel
        put, get = bare.unary_unary("/kv.KV/Put"), bare.unary_unary("/kv.KV/Get")
        assert put(key + value, timeout=20, wait_for_ready=True) == b""
        assert get(key, timeout=20) == b"\x0a\x05hello\x10\x01"
        with pytest.raises(grpc.RpcError) as caught:
            put(key + value + b"\x18\x07", timeout=20)  # version 7
        assert caught.value.code() is StatusCode.FAILED_PRECONDITION
        trailing: Any = caught.value.trailing_metadata()
        assert dict(trailing)["error-code"] == "22"
        with pytest.raises(grpc.RpcError) as caught:
            get(b"\xff\xff\xff", timeout=20)
        assert caught.value.code() is StatusCode.INVALID_ARGUMENT
        with pytest.raises(grpc.RpcError) as caught:
            bare.unary_unary("/kv.KV/Append")(key, timeout=20)
        assert caught.value.code() is StatusCode.UNIMPLEMENTED
        assert get(key, timeout=20) == b"\x0a\x05hello\x10\x01"


def test_negative_version_is_rejected(tmp_path: Path) -> None:
    async def body() -> None:
        with loaded() as lab:
            async with (
                serving(lab, tmp_path) as address,
                open_channel(address) as channel,
            ):
                stub = generated.KVStub(channel)
                with pytest.raises(aio.AioRpcError) as caught:
                    await stub.Put(kv_pb2.PutRequest(key="k", value="v", version=-1))
                assert caught.value.code() is StatusCode.NOT_FOUND

    run(body())
