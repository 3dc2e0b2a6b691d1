"""The clerk: the client library that applications use to call the versioned store."""

# BEGIN SOLUTION
import asyncio

# END SOLUTION
from labs.node import CallTimeout, KeyDoesNotExist, Node, PreconditionFailed, RPCError, Unavailable
from kv.messages import Get, Maybe, Put

FIRST_TIMEOUT = 0.1  # seconds to wait for the reply to the first attempt
LONGEST_TIMEOUT = 1.6  # seconds; from step 3 on, the longest wait for the reply to a retry

# BEGIN SOLUTION


def _backoff(timeout: float) -> float:
    """Return the next attempt's timeout, which is longer in case the server is just slow."""
    return min(2 * timeout, LONGEST_TIMEOUT)


# END SOLUTION


class Clerk:
    """A client of the server with the ID `server`. It sends RPCs with `node.call` and retries them."""

    def __init__(self, node: Node, server: str) -> None:
        # BEGIN SOLUTION
        self._node = node
        self._server = server
        # END SOLUTION

    async def get(self, key: str) -> tuple[str, int]:
        """Return the key's value and version, or raise `KeyDoesNotExist`."""
        # BEGIN SOLUTION: In step 1, send the request once. From step 2 on, retry it.
        timeout = FIRST_TIMEOUT
        while True:
            try:
                entry = await self._node.call(self._server, Get(key), timeout)
                return entry.value, entry.version
            except CallTimeout:
                timeout = _backoff(timeout)
        # END SOLUTION

    async def put(self, key: str, value: str, version: int) -> None:
        """Set the key's value if its version is `version`. Version 0 creates the key.

        The put is applied at most once.

        Raises:
            KeyDoesNotExist: The key is missing and `version` is not 0. Nothing changed.
            PreconditionFailed: The key has a different version. Nothing changed.
            Maybe: A retry was rejected, but an earlier attempt may have been applied.
        """
        # BEGIN SOLUTION: In step 1, send the request once. Retries and `Maybe` come in step 2.
        request = Put(key, value, version)
        timeout, retried = FIRST_TIMEOUT, False
        while True:
            try:
                await self._node.call(self._server, request, timeout)
                return
            except CallTimeout:
                timeout, retried = _backoff(timeout), True
            except (KeyDoesNotExist, PreconditionFailed) as rejection:
                # Only this attempt was rejected. An earlier one may be applied or in flight.
                if retried:
                    raise Maybe(f"a retry was rejected: {rejection}") from None
                raise
            except Unavailable:
                # This attempt was not applied, but an earlier one may have been: keep retrying.
                if not retried:
                    raise
                await asyncio.sleep(timeout)
            except RPCError as failure:
                # Make the error indefinite. `Maybe` is reserved for a rejected version.
                if retried and failure.definite:
                    raise RPCError(f"a retry failed: {failure}") from None
                raise
        # END SOLUTION
