"""A single-process MapReduce. A distributed run must produce the same result."""

from collections.abc import Iterable
from pathlib import Path

import labs.node  # prints how to run the tests if you run this file
from mapreduce.app import App, format_line, parse_line, read_input


def sequential(app: App, files: Iterable[str], folder: str | Path) -> str:
    """Return the job's output: exactly the `mr-out-0` of a run with one reduce task.

    `files` are absolute paths or paths relative to `folder`.
    """
    if isinstance(files, str):
        raise TypeError(f"sequential received the string {files!r}; expected a list of file names")
    groups: dict[str, list[str]] = {}
    for file in files:
        for key, value in app.map(file, read_input(Path(folder, file))):
            groups.setdefault(key, []).append(value)
    return "".join(format_line(key, app.reduce(key, groups[key])) for key in sorted(groups))


def merged(folder: str | Path) -> str:
    """Merge the output files in `folder`, sorted by key, for comparison with `sequential`.

    Raises:
        ValueError: An output line is malformed.
    """
    lines: list[str] = []
    for path in Path(folder).glob("mr-out-*"):
        if not path.name.removeprefix("mr-out-").isdecimal():
            continue  # a killed worker's temporary file
        # newline="\n" stops Python from treating a carriage return as a line ending.
        with path.open(encoding="utf-8", newline="\n") as file:
            lines += file
    return "".join(sorted(lines, key=parse_line))
