"""The clerk: the client library that applications use to call the versioned store."""

# Your imports here.
from labs.node import CallTimeout, KeyDoesNotExist, Node, PreconditionFailed, RPCError, Unavailable
from kv.messages import Get, Maybe, Put

FIRST_TIMEOUT = 0.1  # seconds to wait for the reply to the first attempt
LONGEST_TIMEOUT = 1.6  # seconds; from step 3 on, the longest wait for the reply to a retry

# Your code here.


class Clerk:
    """A client of the server with the ID `server`. It sends RPCs with `node.call` and retries them."""

    def __init__(self, node: Node, server: str) -> None:
        raise NotImplementedError("Clerk.__init__ is not implemented")

    async def get(self, key: str) -> tuple[str, int]:
        """Return the key's value and version, or raise `KeyDoesNotExist`."""
        # In step 1, send the request once. From step 2 on, retry it.
        raise NotImplementedError("Clerk.get is not implemented")

    async def put(self, key: str, value: str, version: int) -> None:
        """Set the key's value if its version is `version`. Version 0 creates the key.

        The put is applied at most once.

        Raises:
            KeyDoesNotExist: The key is missing and `version` is not 0. Nothing changed.
            PreconditionFailed: The key has a different version. Nothing changed.
            Maybe: A retry was rejected, but an earlier attempt may have been applied.
        """
        # In step 1, send the request once. Retries and `Maybe` come in step 2.
        raise NotImplementedError("Clerk.put is not implemented")
