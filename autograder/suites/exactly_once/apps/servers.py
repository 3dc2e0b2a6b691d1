"""A subclass of the student's server that wraps its handlers for the memory tests."""

import gc
from collections.abc import Awaitable, Callable
from functools import wraps
from typing import Any

from labs.node.handlers import handlers_of
from labs.node.hosts.load import load

Handle = Callable[[Any, Any], Awaitable[Any]]


def tidy(handle: Handle) -> Handle:
    """Wrap a handler so that it runs the garbage collector before each request of the client "test"."""

    @wraps(handle)
    async def wrapper(self: Any, request: Any) -> Any:
        if request.client == "test":
            gc.collect()
        return await handle(self, request)

    return wrapper


StudentServer: Any = load("exactly_once/server.py:Server")
handlers = [entry.function for entry in handlers_of(StudentServer).values()]

# For memory tests, whose measurements must not depend on when Python collects garbage.
Tidy = type("Server", (StudentServer,), {handle.__name__: tidy(handle) for handle in handlers})
