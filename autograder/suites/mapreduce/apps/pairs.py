"""An application whose inputs list the key/value pairs, so that a test controls every character."""

import json
import time
from collections.abc import Iterator


class Pairs:
    """An application that reads JSON lists of `[key, value]` and joins each key's values with `|`.

    The values are sorted if `sort` is set, and otherwise keep the order in which `reduce` got them.
    """

    _is_test_equipment = True  # omitted from the worker's recorded state

    def __init__(self, sort: bool) -> None:
        self._sort = sort

    def map(self, filename: str, contents: str) -> Iterator[tuple[str, str]]:
        """Emit the pairs of the input."""
        for key, value in json.loads(contents):  # noqa: UP028 - converts lists to tuples
            yield key, value

    def reduce(self, key: str, values: list[str]) -> str:
        """Join the values, using `len` and indexing because applications may rely on a list."""
        listed = [values[n] for n in range(len(values))]
        return "|".join(sorted(listed) if self._sort else listed)


class Straggling(Pairs):
    """An unsorted `Pairs` whose `map` takes `seconds` for the input named `slow`."""

    def __init__(self, slow: str, seconds: float) -> None:
        super().__init__(sort=False)
        self._slow, self._seconds = slow, seconds

    def map(self, filename: str, contents: str) -> Iterator[tuple[str, str]]:
        """Emit the pairs of the input, after a sleep if it is the slow one."""
        if filename == self._slow:
            time.sleep(self._seconds)
        return super().map(filename, contents)


class Traced(Pairs):
    """A `Pairs` whose output shows a call of `map` or `reduce` that was skipped, cached or added.

    If `named` is set, the output also lists the file names.
    """

    def __init__(self, sort: bool, named: bool) -> None:
        super().__init__(sort)
        self._named = named

    def map(self, filename: str, contents: str) -> Iterator[tuple[str, str]]:
        """Emit the pairs of the input, and then its name if required."""
        yield from super().map(filename, contents)
        if self._named:
            yield "file names", filename

    def reduce(self, key: str, values: list[str]) -> str:
        """Join the values, and append their number and the end of the key."""
        return f"{super().reduce(key, values)}|{len(values)} for {key[-8:]}"
