"""The mapping between the store's errors and gRPC status codes, as documented in `wire/kv.proto`.

Each of the store's definite errors has its own status code, so that a client in any language can
tell them apart. The trailing metadata also carries the error's numeric code. Two status codes are
definite only with that metadata, because gRPC can generate them itself, even after the server has
executed the request.
"""

from __future__ import annotations

from typing import Any, cast

from grpc import StatusCode
from grpc.aio import AioRpcError

from labs.node import (
    Aborted,
    CallTimeout,
    Crashed,
    KeyAlreadyExists,
    KeyDoesNotExist,
    MalformedRequest,
    NotSupported,
    PreconditionFailed,
    RPCError,
    Unavailable,
)

ERROR_CODE = "error-code"  # the key in the trailing metadata

DEFINITE: dict[StatusCode, type[RPCError]] = {
    StatusCode.NOT_FOUND: KeyDoesNotExist,
    StatusCode.FAILED_PRECONDITION: PreconditionFailed,
    StatusCode.INVALID_ARGUMENT: MalformedRequest,
    StatusCode.UNIMPLEMENTED: NotSupported,
    StatusCode.ALREADY_EXISTS: KeyAlreadyExists,
    StatusCode.ABORTED: Aborted,
    # Not UNAVAILABLE, which gRPC generates when a connection breaks after the request was sent.
    StatusCode.RESOURCE_EXHAUSTED: Unavailable,
}
_STATUS_BY_CODE = {error.code: status for status, error in DEFINITE.items()}

# These are definite only with `ERROR_CODE` metadata, because gRPC also generates them, for
# example for an oversized or surplus reply. It never generates the other five (see
# doc/statuscodes.md in gRPC).
AMBIGUOUS = (StatusCode.RESOURCE_EXHAUSTED, StatusCode.UNIMPLEMENTED)

# gRPC generates these when no reply arrives. The request may or may not have been executed.
NO_REPLY = (
    StatusCode.DEADLINE_EXCEEDED,
    StatusCode.UNAVAILABLE,
    StatusCode.CANCELLED,
    StatusCode.INTERNAL,
)


class NotAStore(NotSupported):
    """The peer is not a key/value store: it lacks the method or replies in another format.

    The error is indefinite, because the peer may still have acted on the request.
    """

    definite = False


def status_of(error: RPCError) -> StatusCode:
    """Return the status code with which to send an error."""
    if error.definite:
        return _STATUS_BY_CODE.get(error.code, StatusCode.ABORTED)
    return StatusCode.UNKNOWN


def error_of(problem: AioRpcError) -> RPCError:
    """Convert a failed gRPC call to an `RPCError`, which is `CallTimeout` if no reply arrived."""
    text = problem.details() or ""
    metadata: dict[Any, Any] = dict(iter(cast(Any, problem.trailing_metadata())))
    code = str(metadata.get(ERROR_CODE, ""))
    if code.isdecimal() and len(code) < 10:
        return RPCError.from_code(int(code), text)
    if problem.code() in NO_REPLY:
        return CallTimeout(f"no reply: {text or problem.code().name}")
    return meaning_of(problem.code())(text)


def meaning_of(status: StatusCode) -> type[RPCError]:
    """Return the error class for a status code that arrives without `ERROR_CODE` metadata."""
    if status is StatusCode.UNIMPLEMENTED:
        return NotAStore
    return Crashed if status in AMBIGUOUS else DEFINITE.get(status, Crashed)
