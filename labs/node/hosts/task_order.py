"""Versions of `asyncio.wait` and `asyncio.as_completed` that don't depend on the addresses of tasks.

The originals iterate over sets, whose order follows those addresses. A replay allocates differently, so
it would start the tasks, or handle the finished ones, in another order than the run that it repeats.
"""

from __future__ import annotations

import asyncio
import sys
from collections.abc import Awaitable, Coroutine, Iterable, Iterator
from typing import Any, Self

Future = asyncio.Future[Any]
_wait = asyncio.wait


def name_order(each: object) -> tuple[int, str]:
    """Return a key that sorts tasks by their creation, because their default names are numbered."""
    name = each.get_name() if isinstance(each, asyncio.Task) else ""
    return len(name), name


def _in_order(awaitables: Iterable[Any]) -> list[Any]:
    """Return the distinct awaitables in the caller's order or, for a plain set, in that of their names."""
    is_unordered = type(awaitables) in (set, frozenset)
    return sorted(awaitables, key=name_order) if is_unordered else [*dict.fromkeys(awaitables)]


class FutureSet(set[Future]):
    """A result of `wait`. It iterates in the order of `wait`'s argument, and then over later additions."""

    def __init__(self, members: Iterable[Future] = (), order: Iterable[Future] = ()) -> None:
        super().__init__(members)
        self._order = dict.fromkeys(each for each in order if each in self)

    def __iter__(self) -> Iterator[Future]:
        added = sorted((e for e in super().__iter__() if e not in self._order), key=name_order)
        return iter([*(each for each in self._order if each in self), *added])

    def pop(self) -> Future:
        for each in self:
            self.remove(each)
            return each
        return super().pop()  # raises `KeyError`


async def wait(fs: Iterable[Future], **options: Any) -> tuple[FutureSet, FutureSet]:
    """See `asyncio.wait`."""
    is_single = asyncio.isfuture(fs) or asyncio.iscoroutine(fs)  # which the original rejects
    futures = fs if is_single else _in_order(fs)
    done, pending = await _wait(futures, **options)
    return FutureSet(done, futures), FutureSet(pending, futures)


def as_completed(fs: Iterable[Awaitable[Any]], *, timeout: float | None = None) -> _Completions:
    """See `asyncio.as_completed`."""
    if asyncio.isfuture(fs) or asyncio.iscoroutine(fs):
        raise TypeError(f"expect an iterable of futures, not {type(fs).__name__}")
    return _Completions([*map(asyncio.ensure_future, _in_order(fs))], timeout)


class _Completions:
    """An iterator of coroutines, each of which returns the result of the next future to finish."""

    def __init__(self, futures: list[Future], timeout: float | None) -> None:
        self._pending, self._left = dict.fromkeys(futures), len(futures)
        self._finished = asyncio.Queue[Future | None]()  # None stands for the timeout
        self._timer = None
        for each in futures:
            each.add_done_callback(self._on_done)
        if futures and timeout is not None:
            self._timer = asyncio.get_running_loop().call_later(timeout, self._on_timeout)

    def __iter__(self) -> Self:
        return self

    def __next__(self) -> Coroutine[Any, Any, Any]:
        if not self._left:
            raise StopIteration
        self._left -= 1
        return self._next_result()

    if sys.version_info >= (3, 13):

        def __aiter__(self) -> Self:
            return self

        async def __anext__(self) -> Future:
            if not self._left:
                raise StopAsyncIteration
            self._left -= 1
            return await self._next_future()

    async def _next_result(self) -> Any:
        return (await self._next_future()).result()

    async def _next_future(self) -> Future:
        if (future := await self._finished.get()) is None:
            raise TimeoutError
        return future

    def _on_done(self, future: Future) -> None:
        if future in self._pending:
            del self._pending[future]
            self._finished.put_nowait(future)
        if self._timer and not self._pending:
            self._timer.cancel()

    def _on_timeout(self) -> None:
        for _ in self._pending:
            self._finished.put_nowait(None)
        self._pending.clear()
