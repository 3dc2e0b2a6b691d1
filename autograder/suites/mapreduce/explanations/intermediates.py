"""Parsing of intermediate files. Students choose the format, so only the usual ones are known."""

from __future__ import annotations

import json
import re

from autograder.suites.mapreduce.checks.output import WrongOutput, read_file
from autograder.suites.mapreduce.harness.inputs import Pair
from autograder.suites.mapreduce.harness.observations import Observations

_MAX_BYTES = 1 << 26  # for all of a job's files
_MAX_PARSED_BYTES = 6 << 20
_PLAIN = re.compile(r"[\w .:-]+", re.ASCII)  # text that needs no escaping


def read_bytes(run: Observations) -> dict[tuple[int, int], bytes]:
    """Return each file mr-X-Y by (X, Y), or nothing if some data may be elsewhere or deleted."""
    if any(change.operation == "os.remove" and change.is_final for change in run.changes):
        return {}
    files, size = {}, 0
    for path in sorted(run.job.folder.glob("mr-[0-9]*")):
        try:
            content = read_file(path)
        except WrongOutput:
            return {}
        size += len(content)
        if size > _MAX_BYTES or not (name := re.fullmatch(r"mr-(\d+)-(\d+)", path.name)):
            return {}
        files[int(name[1]), int(name[2])] = content
    return files if all(x < len(run.inputs) and y < run.n_reduce for x, y in files) else {}


def read_pairs(run: Observations) -> dict[tuple[int, int], list[Pair]]:
    """Return the pairs in each file mr-X-Y by (X, Y), or nothing if the format is unknown."""
    emitted = {pair for pairs in run.pairs for pair in pairs}
    is_plain = all(_PLAIN.fullmatch(key + value) for key, value in emitted)
    contents = read_bytes(run)
    if sum(map(len, contents.values())) > _MAX_PARSED_BYTES:
        return {}
    try:
        files = {place: _parse(data.decode(), is_plain) for place, data in contents.items()}
    except (ValueError, RecursionError):
        return {}
    return files if any(emitted.intersection(pairs) for pairs in files.values()) else {}


def _parse(text: str, is_plain: bool) -> list[Pair]:
    lines = filter(None, text.split("\n"))
    return _flatten(
        [line.split("\t") if is_plain and "\t" in line else json.loads(line) for line in lines]
    )


def _flatten(data: object) -> list[Pair]:
    match data:
        case [str(key), str(value)] | {"key": str(key), "value": str(value)}:
            return [(key, value)]
        case [str(key), list(values)]:
            return _flatten([[key, value] for value in values])
        case dict():
            return _flatten(list(data.items()))
        case list():
            return [pair for item in data for pair in _flatten(item)]
    raise ValueError("unknown format")
