"""An application whose inputs list the key/value pairs, so that a test controls every character."""

import json
from collections.abc import Iterator


class Pairs:
    """An application that reads JSON lists of `[key, value]`, and joins a key's sorted values with `|`."""

    _is_test_equipment = True  # omitted from the worker's recorded state

    def map(self, filename: str, contents: str) -> Iterator[tuple[str, str]]:
        """Emit the pairs of the input."""
        for key, value in json.loads(contents):  # noqa: UP028 - converts lists to tuples
            yield key, value

    def reduce(self, key: str, values: list[str]) -> str:
        """Join the values, using `len` and indexing because applications may rely on a list."""
        return "|".join(sorted(values[n] for n in range(len(values))))


class Traced(Pairs):
    """A `Pairs` whose output shows a call of `reduce` that was skipped, cached or added."""

    def reduce(self, key: str, values: list[str]) -> str:
        """Join the values, and append their number and the end of the key."""
        return f"{super().reduce(key, values)}|{len(values)} for {key[-8:]}"
