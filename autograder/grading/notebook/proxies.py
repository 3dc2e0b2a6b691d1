"""Proxies, through which a demo calls the student's client as an application would.

A harness's handle turns exceptions into results or failures. That suits a test, but a student who copied
such a demo would write code without the `except` that a real caller needs.
"""

from __future__ import annotations

import traceback
from collections.abc import Awaitable, Callable
from typing import Any

from autograder.cluster.sessions import AsReturned


class Proxy:
    """A stand-in for an object in a client process. See `autograder.notebook.proxy`."""

    def __init__(self, client: Any, bound: tuple[Any, ...]) -> None:
        self._session, self._bound = getattr(client, "session", client), bound
        if not hasattr(type(self._session), "invoke"):
            raise TypeError(
                f"proxy takes one client, such as store.clerks[0], but got {client!r:.80}"
            )

    def __getattr__(self, name: str) -> Any:
        if name.startswith("_"):
            raise AttributeError(name)
        return getattr(self._session, name) if name in ("id", "member") else self._method(name)

    def __repr__(self) -> str:
        return str(self._session.id)

    def _method(self, name: str) -> Callable[..., Awaitable[Any]]:
        async def call(*args: Any, **keywords: Any) -> Any:
            if keywords:
                names = ", ".join(keywords)
                raise TypeError(f"in a demo, pass the arguments of {name} by position: {names}")
            return await self._session.invoke(name, *self._bound, *args, type=AsReturned)

        call.__qualname__ = name  # for the warning about a forgotten `await`
        return call


def calling_frame(error: BaseException) -> traceback.FrameSummary | None:
    """Return the frame whose use of a proxy raised an exception, or None if it has another origin."""
    frames = traceback.extract_tb(error.__traceback__)
    first = next((n for n, each in enumerate(frames) if each.filename == __file__), 0)
    is_constructor = frames[first].name == Proxy.__init__.__name__  # which `proxy` has called
    return frames[first - 1 - is_constructor] if first else None
