"""An application for large inputs that reports the peak memory of its process."""

import sys
from collections.abc import Iterator

WIDTH = 8  # characters per key


class Records:
    """An application that splits each line into an eight-character key and a value.

    It prints `@nonce peak N`, the peak memory in bytes, at startup before any input is read and
    whenever the peak has grown.
    """

    _is_test_equipment = True  # omitted from the worker's recorded state

    def __init__(self, nonce: str) -> None:
        self._nonce = nonce
        self._peak = 0
        self._report_peak()

    def map(self, filename: str, contents: str) -> Iterator[tuple[str, str]]:
        """Emit the records of the input."""
        self._report_peak()
        for line in contents.split("\n"):
            yield line[:WIDTH], line[WIDTH:]
        self._report_peak()

    def reduce(self, key: str, values: list[str]) -> str:
        """Return the value of the record."""
        self._report_peak()
        return "".join(values)

    def _report_peak(self) -> None:
        peak = most_memory()
        if peak > self._peak:
            self._peak = peak
            print(f"@{self._nonce} peak {peak}\n", end="")  # in one piece; see `LineStream`


def most_memory() -> int:
    """Return the peak resident memory of this process in bytes, or 0 if it is unavailable."""
    try:
        import resource
    except ImportError:  # on Windows, and in a browser
        return 0

    unit = 1 if sys.platform == "darwin" else 1024
    return resource.getrusage(resource.RUSAGE_SELF).ru_maxrss * unit
