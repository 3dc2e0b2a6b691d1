"""Two ways to handle a corrupted file at startup. A complete note ends with a period."""

from durability.notes import FILE
from durability.stores import InPlace
from labs.node import RPCError


class Damaged(RPCError):
    """The file is corrupted."""

    code = 1003


class Strict(InPlace):
    """Reports the corruption and does not start."""

    def load(self) -> bytes:
        data = super().load()
        if self.disk.exists(FILE) and not data.endswith(b"."):
            raise Damaged(f"the file {FILE} is incomplete: {data!r}")
        return data


class Lenient(Strict):
    """Starts with an empty note if the file is corrupted."""

    def load(self) -> bytes:
        try:
            return super().load()
        except Damaged:
            return b""
