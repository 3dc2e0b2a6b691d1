"""An application whose `reduce` uses most of Python's recursion limit."""

DEPTH = 780  # the default limit is 1,000


class Deep:
    """A MapReduce application that joins the values of a key, with a deeply recursive `reduce`."""

    def map(self, filename: str, contents: str) -> list[tuple[str, str]]:
        """Emit the first word as a key, and the rest as its value."""
        key, _, value = contents.partition(" ")
        return [(key, value)]

    def reduce(self, key: str, values: list[str]) -> str:
        """Join the values with `|`."""
        return "|".join(values[: count(values, DEPTH)])


def count(values: list[str], depth: int) -> int:
    """Return the number of values after recursing `depth` times."""
    return count(values, depth - 1) if depth else len(values)
